"""A gang is not evicted as stale while its replacement waits only for a delay of the scheduler."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import racks
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import gpu_resource
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.victims.eviction_backoff import job_reference, record_key

pytestmark = pytest.mark.slow


def broken(restart="never", cooldown=0, **more):
    """Return a gang that has lost m1 with its node. `new` replaces it, and x has the only other GPU."""
    member = MEMBER | {"queue": "q"}
    low = {"gpus": 1, "runs": "n2", "priority": 10, "queue": "q", "started": 0}
    said = racks("1:a 1:a 1:a") | {
        "quotas": {"q": {"quota": 3}},
        "groups": {"g": {"min": 2, "queue": "q"}},
        "pods": {"m0": member | {"runs": "n0"}, "m1": member | {"runs": "n1"}, "x": low},
    }
    settings = SchedulerSettings(gpu=gpu_resource(), cooldown_seconds=cooldown)
    world = RestartedWorld(merged(said, more), settings, restart)
    world.step(2)
    world.ends("m1")
    world.drop(Node, "n1")
    world.adds("new", queue="q", metadata=MEMBER["metadata"] | {"creationTimestamp": time_of(world.now)})
    return world


def delay(time):
    return {"groups": {"g": {"spec": {"preemptionDelay": time}}}}


def min_runtime(time):
    return {"quotas": {"q": {"spec": {"preemptMinRuntime": time}}}}


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize(
    ("more", "seconds"),
    [(delay("1m"), 60), (delay("5m"), 300), (min_runtime("10m"), 600), (delay("2m") | min_runtime("10m"), 600)],
)
def test_only_the_victim_goes_once_the_delay_is_over(restart, more, seconds):
    world = broken(restart, **more)
    assert (world.step(seconds - 10), world.victims) == ([], [])
    assert (world.step(15), world.victims) == ([], ["x"])


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_gang_awaits_the_eviction_back_off_of_its_victim(restart):
    world = broken(restart)
    victim, since = world.pod("x"), time_of(world.now - 100)
    key, job = record_key(world.cluster, victim), job_reference(world.cluster, victim)
    spec = EvictionRecordSpec(
        job=job, evictions=(since,), pauses=1, spared_since=since, spared_until=time_of(world.now + 300), revision=1
    )
    world.put(EvictionRecord(ObjectMeta(name=key.name, namespace=key.namespace), spec))
    assert (world.step(290), world.victims) == ([], [])
    assert (world.step(15), world.victims) == ([], ["x"])


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_gang_awaits_a_cool_down(restart):
    status = {"containerStatuses": [{"name": "main", "state": {"running": {}}}]}
    world = broken(restart, cooldown=200, pods={"x": {"priority": 90, "status": status}})
    world.drop(Pod, "x")
    claim = next(one for one in world.objects if one.metadata.name == "x-gpu")
    world.put(replace(claim, status=type(claim.status)()))
    assert (world.step(190), world.placed) == ([], {})
    assert (world.step(15), world.placed) == ([], {"new": "n2"})


@pytest.mark.parametrize(
    "more",
    [
        delay("2h"),
        min_runtime("2h"),
        delay("5m") | {"pods": {"x": {"priority": 90}}},
        min_runtime("5m") | {"pods": {"x": {"budget": "b"}}, "budgets": {"b": 0}},
    ],
    ids=["a long delay", "a long min-runtime", "no victim afterwards", "a budget afterwards"],
)
def test_a_delay_that_is_too_long_or_not_the_only_obstacle_spares_nobody(more):
    world = broken(**more)
    assert (world.step(55), world.step(10), world.victims) == ([], ["m0"], [])
