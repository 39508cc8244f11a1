"""Each cause of a wait within quota is named where it is the only obstacle, and finding it changes nothing."""

import re
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_loop.loop import Loop
from dra_reports.status.jobs_within_quota import jobs_within_quota
from dra_reports.status.quota_obstacles import quota_obstacles
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import REMAINDER_SINCE, DeviceUsage
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec
from dra_scheduling.model.crds.holds import COOLDOWN, Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWaitCause
from dra_scheduling.victims.eviction_backoff import job_reference, record_key
from dra_scheduling.victims.settings import BudgetPolicy, EvictionMode, EvictionSettings

CASES = yaml.safe_load(
    Path(__file__).with_name("quota_obstacles.yaml").read_text().replace("SOON", f'"{time_of(NOW + 3600)}"')
)
BASE = {
    "nodes": {"n": {"gpus": 8, "cpu": 32}},
    "quotas": {"a": 4, "b": 4},
    "pods": {"job": {"gpus": 4, "queue": "b"}},
    "pools": {},
    "types": {},
}
BORROWED = {"pods": {"x": {"gpus": 8, "queue": "a", "runs": "n"}}}


def patched(world, patch):
    if not (isinstance(world, dict) and isinstance(patch, dict)):
        return patch
    return {
        key: one
        for key in world | patch
        if (one := patched(world.get(key), patch.get(key, world.get(key)))) is not None
    }


def loop_of(*worlds, mode="on", remainder=True, budgets="within-quota"):
    world = BASE
    for one in worlds:
        world = patched(world, one)
    eviction = EvictionSettings(mode=EvictionMode(mode), budgets=BudgetPolicy(budgets))
    settings = replace(DEFAULT_SETTINGS, gpu=gpu_resource(), eviction=eviction)
    settings = replace(settings, plan=PlanSettings() if world["pools"] else None, quota_remainder=remainder)
    upgrade = ObjectMeta(name="default", annotations={REMAINDER_SINCE: time_of(NOW - 5000)})
    return Loop([DeviceUsage(metadata=upgrade), *objects_of(world)], settings, NOW)


def waits(loop):
    with quota_obstacles(loop.cluster, loop.settings.eviction, loop.now) as finder:
        return {name: finder.of(some[0]) for name, some in jobs_within_quota(loop.cluster).items()}


def gets_room(loop, seconds=20):
    return any(one.bind_groups or one.promises for one in list(loop.due(seconds)))


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["name"])
def test_the_only_obstacle_is_named_and_without_it_the_job_gets_room(case):
    loop = loop_of(case["world"], **case.get("settings", {}))
    list(loop.due(20))

    found = waits(loop)["b"]

    assert (found.cause.value, case.get("detail", "") in found.detail) == (case["cause"], True), found
    assert case.get("remedy", "") in found.remedy
    named = re.search(r"\bpods? (default/[-\w]+)(?:, (default/[-\w]+))?", found.detail)
    assert found.pods == (tuple(filter(None, named.groups())) if named else ())
    is_timed = found.cause in {QuotaWaitCause.MIN_RUNTIME, QuotaWaitCause.EVICTION_BACKOFF}
    assert found.protected_until == (found.detail.rpartition(" until ")[2] if is_timed else "")
    assert "mended" not in case or gets_room(loop_of(case["world"], case["mended"]))


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["name"])
def test_looking_for_the_cause_changes_no_decision(case):
    def decisions(*, looks):
        loop = loop_of(case["world"], **case.get("settings", {}))
        for change in (
            {},
            {"pods": {"late": {"gpus": 1, "queue": "b"}}},
            {"nodes": {"new": {"gpus": 2}}},
            {"quotas": {"a": 0}},
        ):
            loop.put(*objects({"pools": {}, "types": {}, **change}))
            for seconds in (0, 3):
                if looks:
                    waits(loop)
                for made in (one for one in loop.due(seconds) if not one.is_empty):
                    yield made
                    for group in made.bind_groups:
                        list(map(loop.bind, group.members))
        yield loop.scheduler.state

    assert list(decisions(looks=True)) == list(decisions(looks=False))


def test_a_job_that_is_about_to_evict_has_no_obstacle():
    assert waits(loop_of(BORROWED))["b"].cause is QuotaWaitCause.UNKNOWN


def test_a_refused_eviction_is_named_with_the_answer():
    loop = loop_of(BORROWED)
    loop.cluster.refused_evictions.note(loop.find(Pod, "x").metadata.uid, "denied by a webhook", NOW)

    found = waits(loop)["b"]

    assert (found.cause, found.detail) == (
        QuotaWaitCause.EVICTION_REFUSED,
        "the eviction of pod default/x was refused: denied by a webhook",
    )
    assert not gets_room(loop, 5)


def test_a_borrower_that_is_spared_is_named_until_its_pause_ends():
    loop = loop_of(BORROWED, {"pods": {"x": {"moves": True}}})
    key = record_key(loop.cluster, loop.find(Pod, "x"))
    job = job_reference(loop.cluster, loop.find(Pod, "x"))
    spec = EvictionRecordSpec(
        job=job,
        revision=1,
        evictions=(time_of(NOW),),
        pauses=1,
        spared_since=time_of(NOW - 2000),
        spared_until=time_of(NOW + 600),
    )
    loop.put(EvictionRecord(metadata=ObjectMeta(namespace=key.namespace, name=key.name, uid="record"), spec=spec))

    assert not gets_room(loop)
    assert waits(loop)["b"].detail == f"pod default/x was evicted too often, and spared until {time_of(NOW + 600)}"
    assert waits(loop)["b"].cause is QuotaWaitCause.EVICTION_BACKOFF
    assert gets_room(loop, 700)


def test_room_that_an_earlier_job_within_quota_has_reserved_is_named():
    pods = {"x": {"gpus": 4, "queue": "c", "runs": "n", "budget": "all"}, "job": None, "big": {"gpus": 8, "queue": "a"}}
    pods["x"]["spec"] = {"activeDeadlineSeconds": 9000}
    loop = loop_of(
        {"nodes": {"m": {"gpus": 4, "taints": ["other:NoSchedule"]}}, "budgets": {"all": 0}},
        {"quotas": {"a": 8, "c": 0}, "pods": pods},
        budgets="respect",
    )
    list(loop.due(1200))
    loop.put(*objects({"pools": {}, "types": {}, "pods": BASE["pods"]}))

    assert not gets_room(loop)
    found = waits(loop)
    assert (found["a"].cause, found["b"].cause) == (QuotaWaitCause.DISRUPTION_BUDGET, QuotaWaitCause.EARLIER_JOB)
    assert "default/big" in found["b"].detail


def test_devices_in_cool_down_are_named():
    loop = loop_of(BORROWED)
    claim = loop.cluster.claims.of_pod(pod := loop.find(Pod, "x"))[0]
    loop.api.delete(pod)
    hold = Hold(kind=COOLDOWN, id="x", node="n", reason="after a forced deletion", until=NOW + 600)
    loop.cluster.holds.put(replace(hold, allocations={"x": claim.status.allocation}))

    assert not gets_room(loop)
    found = waits(loop)["b"]
    assert (found.cause, found.detail) == (QuotaWaitCause.HELD_ROOM, "room on node n is held after a forced deletion")


@pytest.mark.parametrize(
    "world",
    [
        {"quotas": {"b": 3}},
        {"quotas": {"b": -1}},
        {"quotas": {"b": 0, "default-queue": -1}, "pods": {"job": {"queue": "default-queue"}}},
        {"pods": {"own": {"gpus": 1, "queue": "b", "runs": "n"}}},
        {"pods": {"job": {"gpus": 0}}},
        {"pods": {"job": {"spec": {"schedulingGates": [{"name": "later"}]}}}},
        {"groups": {"job": {"min": 2, "queue": "b"}}, "pods": {"job": {"group": "job", "gpus": 1}}},
        {"groups": {"job": {"min": 2, "queue": "b"}}, "pods": {"job": {"group": "job", "count": 2}}},
        {"quotas": {"b": {"quota": 3, "spec": {"stopPolicy": "Hold"}}}},
    ],
    ids=["above", "unlimited", "remainder", "used", "no gpus", "gated", "incomplete", "gang above", "paused and above"],
)
def test_a_job_to_which_no_quota_promises_anything_does_not_count(world):
    assert jobs_within_quota(loop_of(world).cluster) == {}


def test_no_pod_is_read_while_no_queue_asks_for_unused_quota():
    pods = {"own": {"gpus": 4, "queue": "b", "runs": "n"}, "job": {"count": 50}}
    cluster = loop_of({"pods": pods}).cluster
    cluster.shares.current()
    cluster.is_pending = None

    assert jobs_within_quota(cluster) == {}


def test_the_search_leaves_no_watchers_behind():
    loop = loop_of(BORROWED)
    lists = (loop.cluster.jobs.watchers, loop.cluster.jobs.services.watchers, loop.cluster.placements.pod_watchers)
    before = [list(one) for one in lists]

    waits(loop)

    assert list(lists) == before


def test_every_cause_has_a_case_and_a_row_in_the_manual():
    page = (Path(__file__).parents[2] / "docs/reference/messages.md").read_text()
    by_tests = {"EarlierJob", "HeldRoom", "EvictionBackoff", "EvictionRefused", "Unknown"}

    assert {case["cause"] for case in CASES} | by_tests == set(QuotaWaitCause)
    assert [
        one
        for one in QuotaWaitCause
        if f"| `{one}` |" not in page or f"| {one.remedy.lower()}. |" not in page.replace("`", "").lower()
    ] == []
