"""Every role is killed at once at some write of a life from no node to none; the next ones go on where they stopped."""

import json
from collections.abc import Callable

import pytest

from dra_cluster.faults import Decisive, Exchange, Match, Rule
from dra_cluster.operators import Operators
from dra_cluster.proxy import Proxy
from dra_cluster.scene import Scene
from dra_cluster.whole import Whole

pytestmark = pytest.mark.slow

EXTENDED = "nvidia.com/gpu"
SETTINGS = {"disruption_interval_seconds": "0.3"}
AT_ONCE = {"consolidateAfter": "0s", "budgets": [{"nodes": "100%"}]}
CREATE = Match(method="POST", path=r"/nodeclaims$")


def kill_at(proxy: Proxy, match: Match, crash: Callable[[], None], *, skip: int = 0, is_applied: bool) -> Rule:
    """Lets processes crash at a write, before or after the server has seen it."""

    async def act(exchange: Exchange):
        if is_applied:
            await exchange.forward()
        crash()
        return exchange.reset()

    return proxy.disturb(match, act, skip=skip)


def live(scene: Scene) -> None:
    """Pods come, run on two nodes that are made for them, and go."""
    scene.pod("half", scene.wants("gpu", 4))
    scene.pod("whole", scene.wants("gpu", 8))
    scene.pod("two", limits={EXTENDED: 2})
    half, whole, two = scene.runs("half", "whole", "two")
    assert (half == two, half != whole) == (True, True)
    assert len(scene.claims()) == 2
    scene.remove_pods()


def live_and_end(scene: Scene) -> None:
    """The same, and somebody deletes the nodes."""
    live(scene)
    scene.end_machines()


# About 55 writes are all that there are.
@pytest.mark.parametrize("number", [1, 8, 15, 22, 29, 36, 43, 48, 51])
def test_a_life_that_is_cut_is_gone_on_with(scene: Scene, proxy: Proxy, whole: Whole, number: int) -> None:
    scene.open_pool()
    scene.machine("gpus", scene.group("gpu", 8))
    scene.world.gpu_class(stem="extended", extended=EXTENDED)
    before = len(proxy.writes(CREATE))
    rule = kill_at(proxy, Decisive(), whole.restart, skip=number - 1, is_applied=number % 2 == 0)

    live_and_end(scene)

    assert rule.hits
    assert len(made(proxy, before)) == 2


def test_a_replica_that_takes_over_goes_on_until_nodes_that_nobody_needs_are_gone(
    scene: Scene, proxy: Proxy, whole: Whole, operators: Operators
) -> None:
    whole.kill()
    settings = {**SETTINGS, "leader_elect": "true", "lease_seconds": "4"}
    first, second = (Whole(operators, settings, name) for name in ("first", "second"))
    scene.open_pool(disruption=AT_ONCE)
    scene.machine("gpus", scene.group("gpu", 8))
    scene.world.gpu_class(stem="extended", extended=EXTENDED)
    before = len(proxy.writes(CREATE))
    try:
        first.run()
        second.run()
        kill_at(proxy, CREATE, first.kill, is_applied=True)
        live(scene)
        assert not first["scheduler"].is_running
        scene.until_nothing_remains()
    finally:
        first.kill()
        second.kill()

    assert len(made(proxy, before)) == 2


def made(proxy: Proxy, before: int) -> set[str]:
    """The names of the NodeClaims that were ever made, those known before left out."""
    return {json.loads(one.body)["metadata"]["name"] for one in proxy.writes(CREATE)[before:]}
