"""Counting stands in for the trials of moves only where it sees all that a pod takes."""

from random import Random

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import gpu_resource, objects_of
from dra_loop.loop import Loop
from dra_scheduling.basics.features import NODE_ALLOCATABLE, Features
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.search.candidates import Candidates
from dra_scheduling.victims.settings import DEFAULT_EVICTION

SETTINGS = SchedulerSettings(gpu=gpu_resource(), features=Features.of({NODE_ALLOCATABLE: True}))


def world_of(seed):
    """The GPUs of node a take cpus. Its pods could move to node b, which is too small for the borrower that waits."""
    dice = Random(seed)
    takes = {"cpu": {"mapping": {"deviceMultiplier": str(dice.randint(2, 5))}}}
    slices = [{"node": "a", "pool": "a", "devices": [{"name": f"g{at}", "of_node": takes} for at in range(4)]}]
    pods = {}
    for at in range(6):
        held = {"wants": {"requests": ["r"], "has": [f"a/g{at}"], "users": [f"m{at}"]}} if at < 3 else {}
        started = dice.randint(60, 3_000)
        pods[f"m{at}"] = {"runs": "a", "cpu": dice.randint(1, 6), "moves": True, "started": started, **held}
    cpus = sum(one["cpu"] for one in pods.values()) + dice.randint(0, 2)
    nodes = {"a": {"cpu": cpus, "labels": {"for": "w"}}, "b": {"gpus": dice.randint(1, 2), "cpu": dice.randint(6, 14)}}
    pods["w"] = {"gpus": 2, "selector": {"for": "w"}}
    pods = {name: one | {"queue": "a"} for name, one in pods.items()}
    return Loop(objects_of({"nodes": nodes, "slices": slices, "pods": pods, "quotas": {"a": 0}}), SETTINGS, NOW)


def moved_in(seed):
    world = world_of(seed)
    occupants = Occupants(world.cluster)
    occupants.refresh(world.now)
    job = waiting_preemptor(world.cluster, list(world.cluster.pending()))
    found = find_victims(occupants, job, DEFAULT_EVICTION, world.now).victims
    return found and sorted(victim.pod.metadata.name for victim in found.pods)


def test_the_cpus_that_devices_take_hide_no_moves(monkeypatch):
    seeds = range(40)
    found = {seed: moved_in(seed) for seed in seeds}
    monkeypatch.setattr(Candidates, "lacks_only_room", lambda *_: False)

    assert found == {seed: moved_in(seed) for seed in seeds}
    assert any(found.values())
