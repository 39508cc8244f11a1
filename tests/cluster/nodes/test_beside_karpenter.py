"""The reason that Karpenter acts on, as the real server shows it. Karpenter itself runs in `tests/machines`."""

import pytest

from dra_builders.karpenter import CLASS
from dra_cluster.machines import POOLS
from dra_cluster.mirror import PODS
from dra_cluster.planning import Planning, nominated


@pytest.fixture
def add_their_pool(planning: Planning):
    name = planning.world.named("theirs")
    spec = {"template": {"spec": {"nodeClassRef": CLASS, "requirements": []}}}
    body = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": name}, "spec": spec}
    yield lambda: planning.api.create(body)
    planning.api.delete(POOLS, name)


def test_only_pods_that_we_bring_no_node_for_are_shown_to_karpenter(planning: Planning, add_their_pool) -> None:
    world = planning.world

    def shows(pod: str, reason: str) -> None:
        def reasons() -> list[str]:
            found = world.mirror.find(PODS, world.namespace, pod) or {}
            return [one.get("reason") for one in found.get("status", {}).get("conditions", ())]

        world.mirror.until(lambda: reason in reasons(), f"pod {pod} to show {reason}")

    planning.instance_type("large", cpu=1000)
    world.pod("early", limits={"cpu": 900})
    planning.waits("early")
    shows("early", "Unschedulable")

    add_their_pool()
    shows("early", "WaitingForNode")
    world.pod("late", limits={"cpu": 900})
    world.pod("huge", limits={"cpu": 2000})

    shows("late", "WaitingForNode")
    shows("huge", "Unschedulable")
    assert sorted(map(nominated, planning.claims())) == [["early"], ["late"]]
