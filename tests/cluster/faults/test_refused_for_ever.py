import itertools

import pytest

from dra_builders import manifests
from dra_cluster.admission import REASON, refused
from dra_cluster.faults import Match, answer
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.waiting import wait_until
from dra_scheduling.cycle.pending.scheduling_queue import backoff

TRIES = 4
# Statuses say when something failed in whole seconds.
COARSE = 1.0
WRITES_A_TRY = 12


@pytest.mark.controlplane
@pytest.mark.smoke
def test_a_pod_that_nobody_may_bind_neither_blocks_others_nor_floods_the_server(world: World, proxy: Proxy) -> None:
    world.gpu_node("n1", 1)
    world.gpu_template(world.gpu_class(extended=world.resource))
    with refused(world, "hopeless", "Binding"):
        world.pod("hopeless", limits={world.resource: 1})
        world.told("hopeless", "BindFailed", REASON)
        world.pending("hopeless", REASON)

        world.pod("hopeful", manifests.from_template("gpu", "gpus"))
        world.bound("hopeful")

        assert REASON in world.failed("hopeless")["status"]["reason"]
        world.remove("v1/pods", "hopeless")


def three_pods_beside_two_nodes(world: World) -> list[str]:
    """Creates a pod with a claim, one with an extended resource and a plain one, all of which would prefer n1."""
    world.gpu_node("n1", 2)
    world.gpu_node("n2", 4)
    world.gpu_template(world.gpu_class(extended=world.resource))
    world.pod("claim", manifests.from_template("gpu", "gpus"))
    world.pod("extended", limits={world.resource: 1})
    world.pod("plain")
    return ["claim", "extended", "plain"]


@pytest.mark.controlplane
def test_pods_leave_a_node_to_which_admission_refuses_bindings(world: World) -> None:
    with refused(world, "probe", "Binding", world.named("n1")):
        pods = three_pods_beside_two_nodes(world)

        assert {world.bound(pod) for pod in pods} == {world.named("n2")}
        world.told("claim", "BindFailed", REASON)


@pytest.mark.parametrize(("code", "node"), [(500, "n2"), (503, "n1"), (429, "n1"), (409, "n1")])
def test_only_an_answer_that_may_be_about_the_node_moves_pods(world: World, proxy: Proxy, code: int, node: str) -> None:
    with proxy.disturbed(Match(method="POST", path="/binding", body=f'"{world.named("n1")}"'), answer(code)):
        pods = three_pods_beside_two_nodes(world)
        for pod in pods:
            world.told(pod, "BindFailed", str(code))

    assert {world.bound(pod) for pod in pods} == {world.named(node)}


def test_a_pod_whose_dry_runs_are_refused_evicts_on_another_node(world: World, proxy: Proxy) -> None:
    world.gpu_class(extended=world.resource)
    for rank, node in enumerate(("n1", "n2", "urgent")):
        priority = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "value": rank + 1}
        world.create(priority | {"metadata": {"name": world.named(node)}})
    for node in ("n1", "n2"):
        world.gpu_node(node, 1)
        world.pod(node, limits={world.resource: 1}, priorityClassName=world.named(node))
        world.bound(node)

    with proxy.disturbed(Match(method="POST", path="/binding", body=f'"{world.named("n1")}"'), answer(403)) as rule:
        world.pod("urgent", limits={world.resource: 1}, priorityClassName=world.named("urgent"))

        assert world.bound("urgent", seconds=120) == world.named("n2")
        assert world.node_of("n1") == world.named("n1")
        assert rule.hits


def test_retries_of_a_refused_pod_grow_apart(world: World, proxy: Proxy) -> None:
    world.gpu_node("n1", 1)
    world.gpu_class(extended=world.resource)
    tries = Match(method="POST", path=f"{world.namespace}/pods/hopeless/binding")
    with proxy.disturbed(tries, answer(403)):
        world.pod("hopeless", limits={world.resource: 1})
        wait_until(lambda: len(proxy.writes(tries)) >= TRIES, "some tries")
        moments = [one.moment for one in proxy.writes(tries)][:TRIES]
        writes = proxy.writes(Match(path=world.namespace))

    pauses = [after - before for before, after in itertools.pairwise(moments)]
    assert [pause >= backoff(tries) - COARSE for tries, pause in enumerate(pauses, start=1)] == [True] * len(pauses)
    assert len(writes) <= WRITES_A_TRY * TRIES
    assert world.bound("hopeless") == world.named("n1")
