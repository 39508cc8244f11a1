import json

import pytest

from dra_cluster.faults import Hold, Match, answer, answer_after_applying, reset, reset_after_applying
from dra_cluster.operators import RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.client import ApiError
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.metadata.wait_reason import LAST_WAIT, stored_reason
from dra_scheduling.wire import read

FAULTS = {
    "409": answer(409),
    "429": answer(429, retry_after=1),
    "lost request": reset(),
    "lost answer": reset_after_applying(),
    "500 after applying": answer_after_applying(500),
}
FULL = "pods"


@pytest.fixture
def node(world: World, scheduler: RunningOperator) -> str:
    """A node with room for one pod."""
    name = world.node("n1", resources={"pods": "1"})
    scheduler.wait_seen(world.api.get("v1/nodes", name))
    return name


def of_first(world: World, subresource: str) -> Match:
    return Match(path=f"{world.namespace}/pods/first/{subresource}")


@pytest.mark.controlplane
def test_a_plain_pod_costs_one_write_and_needs_no_binder(
    world: World, node: str, proxy: Proxy, binder: RunningOperator
) -> None:
    binder.pause()
    world.pod("first", on=node)

    world.told("first", "Scheduled", f"Successfully assigned {world.namespace}/first to {node}")
    written = [one.path.rpartition("/")[2] for one in proxy.writes(Match(path=world.namespace))]
    assert [name for name in written if name != "events"] == ["binding"]


@pytest.mark.parametrize("fault", FAULTS)
def test_a_pod_keeps_its_room_over_a_fault(world: World, node: str, proxy: Proxy, fault: str) -> None:
    rule = proxy.disturb(of_first(world, "binding"), FAULTS[fault])
    world.pod("first", on=node)
    rule.wait()
    world.pod("second", on=node)

    assert world.bound("first") == node
    world.pending("second", FULL)


def test_a_refusal_shows_on_the_pod_which_is_tried_again(world: World, node: str, proxy: Proxy) -> None:
    with proxy.disturbed(of_first(world, "binding"), answer(403)):
        world.pod("first", on=node)
        world.pending("first", f"Could not bind to {node}", "injected 403")
        world.told("first", "BindFailed", "injected 403")

    assert world.bound("first") == node


def test_room_is_held_until_a_binding_without_answer_is_revoked(world: World, node: str, proxy: Proxy) -> None:
    proxy.disturb(of_first(world, "binding"), answer(504), times=0)
    with proxy.disturbed(of_first(world, "status"), answer(500)):
        world.pod("first", on=node)
        world.told("first", "BindFailed", "injected 504", "injected 500")
        world.pod("second", on=node, priorityClassName="system-cluster-critical")
        world.pending("second", FULL)

    assert world.bound("second") == node
    late = proxy.writes(of_first(world, "binding"))[-1]
    with pytest.raises(ApiError, match="409"):
        world.api.request("POST", late.path, json.loads(late.body))


def test_a_scheduler_that_is_killed_after_a_binding_finds_it(
    world: World, node: str, proxy: Proxy, scheduler: RunningOperator
) -> None:
    hold = Hold()
    proxy.disturb(of_first(world, "binding"), hold.after())
    world.pod("first", on=node)
    hold.reached()
    scheduler.kill()
    hold.drop()
    world.pod("second", on=node)
    scheduler.run()

    world.pending("second", FULL)
    assert world.bound_pods() == ["first"]


@pytest.mark.controlplane
@pytest.mark.parametrize("is_gated", [False, True])
def test_pod_scheduled_stays_the_first_condition_and_the_second_one_does_no_harm(
    world: World, node: str, *, is_gated: bool
) -> None:
    def conditions() -> list[tuple[str, str]]:
        return [(one["type"], one["status"]) for one in world.api.request("GET", path)["status"]["conditions"]]

    path = f"/api/v1/namespaces/{world.namespace}/pods/first"
    # A gated pod has the server's PodScheduled before ours.
    world.pod("first", on=world.named("n2"), schedulingGates=[{"name": "example.com/gate"}] * is_gated)
    world.api.patch(path, {"spec": {"schedulingGates": None}})
    world.pending("first", "nodes")
    assert conditions() == [("PodScheduled", "False"), (LAST_WAIT, "True")]

    world.node("n2")
    world.bound("first")

    assert conditions() == [("PodScheduled", "True"), (LAST_WAIT, "True")]
    assert stored_reason(read(world.api.request("GET", path))) is None
    # Like kubelet, which sends all conditions back with its own.
    status = world.api.request("GET", path)["status"]
    ready = [*status["conditions"], {"type": "Ready", "status": "True"}]
    world.patch_status("v1/pods", "first", {"phase": "Running", "conditions": ready})
    assert conditions() == [("PodScheduled", "True"), (LAST_WAIT, "True"), ("Ready", "True")]


@pytest.mark.controlplane
def test_a_condition_that_the_binding_overtakes_is_not_written(world: World, proxy: Proxy) -> None:
    hold = Hold()
    proxy.disturb(of_first(world, "status"), hold.before())
    world.pod("first", on=world.named("n1"))
    hold.reached()
    world.node("n1")
    world.bound("first")

    hold.release()

    assert wait_until(lambda: proxy.writes(of_first(world, "status")), "the patch to arrive")[0].status == 409
