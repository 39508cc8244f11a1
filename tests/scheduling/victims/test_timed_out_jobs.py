"""The ban on evicting follows a job that has given way, whatever its group, and no other job."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec, Overrun

HOUR = 3600
LIMITS = pytest.mark.parametrize(("limit", "field"), [("maxRunTime", "overrun"), ("maxIdleTime", "idle")])


def world_with_record(namespace, limit, field):
    """The job `a` could preempt. Its record is named after the group that it had under another queue."""
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "a", "uid": "a", "controller": True}
    again = merged({"gpus": 4, "queue": "own", "priority": 50}, {"metadata": {"ownerReferences": [owner]}})
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a", "namespace": "default", "uid": "a"}}
    quotas, pods = {"own": {"quota": 0, "spec": {limit: "99h"}}}, {"low": {"gpus": 4, "queue": "own", "runs": "a"}}
    said = {"nodes": {"a": {"gpus": 4}}, "quotas": quotas, "pods": pods, "objects": {"a": job}}
    world = VictimWorld(objects_of(said), SchedulerSettings())
    spec = EvictionRecordSpec(**{field: Overrun(uid="a", time=time_of(NOW), has_yielded=True)})
    world.put(EvictionRecord(ObjectMeta(name="job-a-of-old", namespace=namespace, uid="record"), spec))
    world.put(*objects({"pods": {"again": again}}))
    return world


@LIMITS
def test_a_job_in_another_group_evicts_nobody_for_as_long_as_it_waits(limit, field):
    world = world_with_record("default", limit, field)
    for _ in range(4):
        world.run(HOUR)
        world.put(*objects({"nodes": {f"cpu{world.now:.0f}": {"gpus": 0}}}))
        world.run(3)
        assert world.victims == []
    assert "not tried, because it was evicted for" in world.says["again"]


@LIMITS
def test_an_owner_with_the_same_uid_in_another_namespace_takes_no_rights_away(limit, field):
    world = world_with_record("rival", limit, field)
    world.run(3)
    assert world.victims == ["low"]
