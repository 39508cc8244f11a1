import pytest

from dra_builders.manifests import from_template
from dra_cluster.faults import Hold, Match, answer
from dra_cluster.operators import Operators, RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.client import Json
from dra_controlplane.waiting import wait_until
from dra_operating.processes import ALL_ROLES

NAMESPACE = "dra-scheduler-system"
LEASES = "coordination.k8s.io/v1/leases"
ROLES = ("scheduler", "binder")


def pair(operators: Operators, *, lease_seconds: int = 4) -> tuple[RunningOperator, RunningOperator]:
    """Two replicas of both roles, the first of which leads with Leases of that duration.

    No test lets a Lease of the second run out, so no stall of the machine may do so.
    """
    first, second = (
        operators.add(name, roles=",".join(ROLES), account=ALL_ROLES, leader_elect="true", lease_seconds=str(seconds))
        for name, seconds in (("first", lease_seconds), ("second", 60))
    )
    first.run()
    wait_until(lambda: leads(first), "the first replica to lead")
    second.run()
    return first, second


def leads(operator: RunningOperator) -> bool:
    return all(operator.metric(f'dra_scheduler_leading{{role="{role}"}}') == 1 for role in ROLES)


def lease(ground: World, role: str) -> Json:
    found: Json = ground.api.get(LEASES, f"dra-{role}", namespace=NAMESPACE)["spec"]
    return found


def bind_one(ground: World, name: str) -> str:
    ground.pod(name, from_template("gpu", "gpus"))
    return ground.bound(name)


@pytest.fixture
def ready(ground: World) -> World:
    """A node with devices."""
    ground.gpu_node("n1", 4)
    ground.gpu_template(ground.gpu_class())
    return ground


def test_the_second_replica_stands_by_until_the_first_stops_and_hands_over(replicas: Operators, ready: World) -> None:
    first, second = pair(replicas, lease_seconds=60)

    assert bind_one(ready, "p")

    assert (leads(first), leads(second)) == (True, False)
    assert [lease(ready, role)["holderIdentity"] for role in ROLES] == ["first", "first"]

    assert first.terminate()[0] == 0

    assert "first" not in [lease(ready, role)["holderIdentity"] for role in ROLES]
    wait_until(lambda: leads(second), "the second replica to lead")
    assert bind_one(ready, "q")


def test_a_replica_that_is_killed_is_followed_when_its_lease_has_run_out(replicas: Operators, ready: World) -> None:
    first, second = pair(replicas)
    bind_one(ready, "before")

    first.kill()
    ready.pod("after", from_template("gpu", "gpus"))

    assert ready.bound("after")
    wait_until(lambda: leads(second), "the second replica to lead")


def test_a_binding_of_the_last_leader_cannot_arrive_after_the_takeover(
    replicas: Operators, proxy: Proxy, ready: World
) -> None:
    node = ready.node("small", resources={"pods": "1"})
    hold, binding = Hold(), Match(path="/pods/late/binding")
    # The Binding has to be the first one's, even if that is late with a renewal.
    with proxy.disturbed(Match(path="/leases", body='"holderIdentity": ?"second"'), answer(409)):
        first, second = pair(replicas, lease_seconds=6)
        proxy.disturb(binding, hold.before(), times=0)
        ready.pod("late", on=node)
        hold.reached()
        first.pause()
    # Its condition would revoke the Binding, too, but only some time after the other pod is bound.
    proxy.disturb(Match(path="/pods/late/status", body="Unschedulable"), answer(500), times=0)
    ready.pod("urgent", on=node, priorityClassName="system-cluster-critical")
    ready.bound("urgent")

    hold.release()

    assert wait_until(lambda: proxy.writes(binding), "the Binding to arrive")[0].status == 409
    ready.mirror.catch_up(ready.namespace)
    assert ready.bound_pods() == ["urgent"]
    # A plain pod needs no binder, and the first would rightly renew a Lease that is still its own.
    wait_until(lambda: leads(second), "the second replica to lead")

    first.resume()

    wait_until(lambda: first.ask("/healthz")[0] and not leads(first), "the first replica to know")
    assert bind_one(ready, "p")
    assert leads(second)
    assert [lease(ready, role)["holderIdentity"] for role in ROLES] == ["second", "second"]
