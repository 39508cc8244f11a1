"""The device of a pod that ends goes to the job that is first in order, however its end is seen."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.victims.settings import EvictionSettings

pytestmark = pytest.mark.slow


class Rollout(VictimWorld):
    """Four non-preemptible pods have all GPUs and their queue's whole quota. Pods of another queue wait.

    The node `far` has free GPUs but no free cpu, so the rivals search for victims.
    Without `moves` only they are promised the place of a terminating pod.
    """

    def __init__(self, by, is_gang, rival_quota, makes_nodes, *, moves=True):
        pod = {"gpus": 1, "by": by, "needs": {"kubernetes.io/hostname": ["n", "far"]}, "cpu": 1}
        self.member = {**pod, "queue": "own", "is": "non-preemptible", "priority": 125}
        self.member |= {"group": "g"} if is_gang else {}
        pods = {f"old{number}": {**self.member, "runs": "n"} for number in range(4)}
        pods |= {f"rival{number}": {**pod, "queue": "other", "priority": 50} for number in range(2)}
        groups = {"g": {"min": 2, "queue": "own", "spec": {"preemptibility": "non-preemptible"}}} if is_gang else {}
        node = {"has": {"nvidia.com/gpu": 4}} if by == "plugin" else {"gpus": 4}
        nodes = {"n": node, "far": node}
        pods |= {
            f"far{number}": {"gpus": 1, "by": by, "queue": "third", "runs": "far"} for number in range(2 * makes_nodes)
        }
        pods["hog"] = {"runs": "far", "cpu": 8 - 2 * makes_nodes, "scheduler": "other", "priority": 200}
        quotas = {"own": 4, "other": rival_quota, "third": 4}
        world = {"nodes": nodes, "quotas": quotas, "groups": groups, "pods": pods, "pools": {"default": {}}}
        super().__init__(
            objects_of(world),
            SchedulerSettings(
                plan=PlanSettings() if makes_nodes else None, eviction=EvictionSettings(consolidation=moves)
            ),
        )
        for _ in range(3):
            self.run(2)

    def surges(self):
        self.put(*objects({"pods": {"new": self.member}}))

    def terminates(self):
        pod = self.find(Pod, "old0")
        self.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=time_of(self.now + 30))))

    def ends(self):
        if pod := self.find(Pod, "old0"):
            self.put(replace(pod, status=replace(pod.status, phase="Failed")))

    def goes(self):
        self.drop(Pod, "old0")

    def releases_claim(self):
        for claim in self.api.of(ResourceClaim):
            if claim.key.name.startswith("old0-"):
                self.remove(claim)


ENDS = list(permutations(["ends", "goes", "releases_claim"]))
ORDERS = [
    *(("surges", "terminates", *end) for end in ENDS),
    *(("terminates", "surges", *end) for end in ENDS),
    ("terminates", "ends", "surges", "goes", "releases_claim"),
]


@pytest.mark.parametrize(
    ("by", "is_gang", "rival_quota", "makes_nodes", "seconds", "first"),
    [
        ("name", True, 0, False, 2, "new"),
        ("name", True, 0, True, 1, "new"),
        ("name", False, 0, True, 1, "new"),
        ("template", False, 0, False, 0, "new"),
        ("plugin", True, 0, False, 2, "new"),
        ("name", True, 4, True, 1, "rival0"),
        ("template", False, 4, False, 2, "rival0"),
    ],
)
def test_the_first_in_order_gets_the_device(by, is_gang, rival_quota, makes_nodes, seconds, first):
    found = {}
    # A device plugin's GPU is free as soon as its pod has ended.
    for order in ORDERS[:-1] if by == "plugin" else ORDERS:
        world = Rollout(by, is_gang, rival_quota, makes_nodes)
        for event in order:
            getattr(world, event)()
            world.run()
            world.run(seconds)
        world.run(2)
        found[order] = list(world.requests), list(world.placed), world.victims
    assert {order: one for order, one in found.items() if one != ([first], [first], [])} == {}


def test_the_device_may_become_free_while_no_scheduler_runs():
    world = Rollout("name", is_gang=True, rival_quota=0, makes_nodes=False, moves=False)
    for event in (world.surges, world.terminates):
        event()
        world.run(2)
    assert (list(world.requests), world.placed) == (["rival0"], {})
    world.goes()
    world.releases_claim()
    world.restart()
    world.run(2)
    assert (list(world.requests), world.placed, world.victims) == (["new"], {"new": "n"}, [])


@pytest.mark.parametrize(("was_evicted", "first"), [(False, "new"), (True, "rival0")])
def test_the_place_of_a_victim_does_not_go_back_to_its_owner(was_evicted, first):
    rollout = Rollout("name", is_gang=True, rival_quota=0, makes_nodes=False, moves=False)
    pod = rollout.find(Pod, "old0")
    conditions = (PodCondition("DisruptionTarget", "True", "EvictionByEvictionAPI"),) * was_evicted
    rollout.put(replace(pod, status=replace(pod.status, conditions=conditions)))
    for step in (rollout.surges, rollout.terminates, rollout.ends, rollout.goes, rollout.releases_claim):
        step()
        rollout.run(2)
    assert list(rollout.placed) == [first]
