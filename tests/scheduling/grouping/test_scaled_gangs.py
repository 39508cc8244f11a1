"""A gang whose owner is scaled below its minimum has lost nobody."""

import pytest

from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read


def owner(kind, replicas):
    notes = {"kai.scheduler/batch-min-member": "4"}
    metadata = {"name": "o", "namespace": "default", "uid": "o", "annotations": notes}
    return read({"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": {"replicas": replicas}})


@pytest.mark.parametrize("kind", ["ReplicaSet", "StatefulSet"])
@pytest.mark.parametrize(
    ("steps", "left"),
    [
        (["m3"], ""),
        ([3, "m3"], "m0 m1 m2"),
        (["m3", 3], "m0 m1 m2"),
        ([3, "m3", 4], "m0 m1 m2"),
        ([3, "m3", "m2"], ""),
        ([1, "m3", "m2", "m1"], "m0"),
    ],
    ids=str,
)
def test_only_a_pod_that_the_owner_wants_is_lost(kind, steps, left):
    reference = {"apiVersion": "apps/v1", "kind": kind, "name": "o", "uid": "o", "controller": True}
    member = {"runs": "n", "metadata": {"ownerReferences": [reference]}}
    start = {
        "nodes": {"n": {}},
        "groups": {"pg-o-o": {"min": 4}},
        "pods": {f"m{number}": member for number in range(4)},
    }
    world = VictimWorld([owner(kind, 4), *objects_of(start)], SchedulerSettings())
    for step in steps:
        world.run(5)
        if isinstance(step, int):
            world.put(owner(kind, step))
        else:
            world.drop(Pod, step)
    world.run(5)
    world.run(200)
    assert {one.key.name for one in world.pods} - set(world.stranded) == set(left.split())
