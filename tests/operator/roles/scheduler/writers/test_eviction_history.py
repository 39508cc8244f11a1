"""A workload's evictions are stored once, for ten days, whoever evicts and whatever becomes of single writes."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from msgspec.structs import replace

from dra_apiserver.client import Fault, MemoryApi
from dra_kube.errors import UnclearError
from dra_operating.loop import on_virtual_clock, running
from dra_operator.api_resources import EVICTION_RECORDS, NODES
from dra_operator.host import HOST, OperatorHost, wall_time
from dra_operator.roles.scheduler.writers import eviction_history
from dra_operator.roles.scheduler.writers.eviction_history import EvictionHistoryWriter
from dra_operator.roles.scheduler.writers.eviction_records import EvictionRecordWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions, EvictionNotice, EvictionRequest
from dra_scheduling.cycle.events import ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.evictions.past_evictions import KEPT_EVICTIONS, KEPT_PODS
from dra_scheduling.disruption.closed_nodes import EXPIRED
from dra_scheduling.disruption.methods import DRIFTED, UNDERUTILIZED
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.bindrequests import BindPromise, BindRequest, BindRequestSpec, Victim
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import EVICTION_DECIDED, Node, NodeSpec, Pod, PodCondition, PodSpec, PodStatus
from dra_scheduling.model.workloads import ReplicaSet
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, OWN_GROUP
from dra_scheduling.nodeclaims.decision_annotations import DecisionRecord
from dra_scheduling.victims.eviction_backoff import group_record_key
from dra_scheduling.wire import key_of, read, write

DAY = 86_400
BY_API = "EvictionByEvictionAPI"
CORDONED = Node(ObjectMeta(name="n1"), NodeSpec(unschedulable=True))


class VirtualHost(OperatorHost):
    def wall_time(self):
        return 1_800_000_000 + asyncio.get_running_loop().time()


class Replica:
    def __init__(self, api, *, is_leading):
        self.api, self.cache, self.is_leading, self.is_listed, self.loop_saw = api, Cache(), is_leading, True, []
        common = {"served": [EVICTION_RECORDS], "may_write": lambda: self.is_leading}
        self.events = []
        self.specs = EvictionRecordWriter(api, self.cache, self.events.append, **common)
        self.writer = EvictionHistoryWriter(
            api, self.cache, scheduler_names={"ours"}, is_listed=lambda: self.is_listed, **common
        )

    def see(self, *values):
        for value in values:
            self.cache.put(value)
            self.writer.changed(value)

    def lose(self, value):
        self.cache.drop(type(value), key_of(value), value.metadata.uid)
        self.writer.removed(value)

    async def records(self, seconds=0.0):
        """Let time pass, and the watch of records catch up with all writes."""
        for pause in (0.1, seconds, 0.1, 0.1):
            await asyncio.sleep(pause)
            stored = [read(raw) for raw in self.api.objects.values() if raw["kind"] == "EvictionRecord"]
            for gone in self.cache.outdated(EvictionRecord, {one.metadata.uid for one in stored}):
                self.lose(gone)
                self.loop_saw += filter(None, [self.specs.for_loop(gone, is_gone=True)])
            self.see(*stored)
            for each in stored:
                self.loop_saw += filter(None, [self.specs.displaced_by(each), self.specs.for_loop(each)])
        return stored

    async def history(self, seconds=0.0):
        return [entry for one in await self.records(seconds) for entry in one.status.history]

    def take_over(self):
        self.is_leading = self.is_listed = True
        self.writer.on_leadership(has_taken_over=True)


@asynccontextmanager
async def replica(api=None, *, is_leading=True):
    HOST.set(VirtualHost())
    one = Replica(api or MemoryApi(), is_leading=is_leading)
    async with running(one.writer.run(), one.specs.run()):
        yield one


def pod(name, job="train", *, age=60, scheduler="ours"):
    owners = (OwnerReference("batch/v1", "Job", job, job, controller=True),)
    created = time_of((wall_time() - age) // 1)
    meta = ObjectMeta(name=name, namespace="default", uid=name, creation_timestamp=created, owner_references=owners)
    return Pod(meta, PodSpec(node_name="n1", scheduler_name=scheduler), PodStatus("Running"))


def deleted(one, reason=BY_API):
    meta = replace(one.metadata, deletion_timestamp=time_of(wall_time() // 1 + 30))
    conditions = (PodCondition("DisruptionTarget", "True", reason, "said"),) if reason else ()
    return replace(one, metadata=meta, status=replace(one.status, conditions=conditions))


def promise(*victims, violates_budget=False):
    named = tuple(Victim(*one.key, one.metadata.uid, violates_budget) for one in victims)
    spec = BindRequestSpec("urgent-0", "n1", "urgent-0", promise=BindPromise(reason="Reclaim", victims=named))
    return BindRequest(ObjectMeta(name="urgent-0", namespace="default"), spec)


@pytest.mark.parametrize(
    ("node", "condition", "expected"),
    [
        (CORDONED.spec, BY_API, ["NodeDrained"]),
        (NodeSpec(taints=(Taint(key="karpenter.sh/disrupted", effect="NoSchedule"),)), BY_API, ["NodeDrained"]),
        (NodeSpec(), BY_API, [BY_API]),
        (CORDONED.spec, "DeletionByTaintManager", ["DeletionByTaintManager"]),
        (CORDONED.spec, "", []),
    ],
)
@on_virtual_clock
async def test_the_evictions_of_others_are_named_and_a_deletion_is_none(node, condition, expected):
    async with replica() as one:
        one.see(replace(CORDONED, spec=node), deleted(pod("a"), condition), deleted(pod("b", "x", scheduler="other")))
        assert [entry.reason for entry in await one.history()] == expected


@pytest.mark.parametrize(("seconds", "expected"), [(1, "NodeDrained"), (600, BY_API)])
@on_virtual_clock
async def test_a_cordon_that_the_watch_has_not_shown_explains_a_recent_eviction(seconds, expected):
    async with replica(is_leading=False) as one:
        one.see(replace(CORDONED, spec=NodeSpec()), deleted(pod("a")))
        await one.api.request("POST", NODES.path, write(CORDONED))
        await asyncio.sleep(seconds)
        one.take_over()
        assert [entry.reason for entry in await one.history()] == [expected]


@pytest.mark.parametrize(
    ("age", "expected"),
    [(1, ("Stale", "it lacks a member")), (600, ("NodeDrained", "Node n1 was cordoned and drained."))],
)
@on_virtual_clock
async def test_the_next_leader_reads_the_cause_from_the_pod_unless_that_decision_came_to_nothing(age, expected):
    async with replica(is_leading=False) as one:
        noted = PodCondition(EVICTION_DECIDED, "True", "Stale", "it lacks a member", time_of(wall_time() // 1 - age))
        victim = deleted(pod("a"))
        one.see(CORDONED, replace(victim, status=PodStatus("Running", (noted, *victim.status.conditions))))
        one.take_over()
        assert [(entry.reason, entry.message) for entry in await one.history()] == [expected]


TAINTED = replace(CORDONED, spec=NodeSpec(taints=(DISRUPTED_TAINT,)))


def node_claim(disruption="", *, is_deleting=True, grace=""):
    record = DecisionRecord(reason=disruption, message="", since="", node_claims=("c",))
    meta = {"name": "c", "annotations": {DISRUPTION: record.text} if disruption else {}}
    meta |= {"deletionTimestamp": time_of(wall_time() // 1)} if is_deleting else {}
    spec = {"nodeClassRef": {"group": OWN_GROUP, "kind": "K", "name": "k"}, "requirements": []}
    spec |= {"terminationGracePeriod": grace} if grace else {}
    raw = {"metadata": meta, "spec": spec, "status": {"nodeName": "n1"}}
    return read({"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", **raw})


@pytest.mark.parametrize(
    ("disruption", "why"),
    [
        (UNDERUTILIZED, "to save its cost"),
        (DRIFTED, "because it had drifted from its NodePool"),
        (EXPIRED, "because it had expired"),
        ("", "because it or its NodeClaim was deleted"),
    ],
)
@on_virtual_clock
async def test_the_drain_of_a_nodeclaim_says_why_it_goes(disruption, why):
    async with replica() as one:
        one.see(TAINTED, node_claim(disruption), deleted(pod("a")))
        assert [entry.message for entry in await one.history()] == [f"Node n1 was drained, {why}."]


@on_virtual_clock
async def test_a_node_that_only_takes_no_new_pods_is_not_being_drained():
    async with replica() as one:
        one.see(TAINTED, node_claim(is_deleting=False), deleted(pod("a")))
        assert [entry.reason for entry in await one.history()] == [BY_API]


@pytest.mark.parametrize(("seconds", "expected"), [(60, []), (570, ["NodeDrained"])])
@on_virtual_clock
async def test_a_deletion_counts_as_the_drain_once_the_nodes_grace_period_ends(seconds, expected):
    async with replica() as one:
        one.see(TAINTED, node_claim(EXPIRED, grace="10m"))
        await asyncio.sleep(seconds)
        one.see(deleted(pod("a"), ""))
        assert [entry.reason for entry in await one.history()] == expected


@on_virtual_clock
async def test_a_new_leader_tells_each_victim_of_a_stored_promise_its_own_cause():
    async with replica(is_leading=False) as one:
        one.is_listed, details = False, {"a": "Borrowed", "b": "ParentBorrowed", "c": "MissingNodes", "d": "Unheard"}
        victims = tuple(Victim("default", name, name, detail=detail) for name, detail in details.items())
        terms, request = BindPromise(reason="Reclaim", victims=victims, missing_nodes=("x", "y")), promise()
        one.see(replace(request, spec=replace(request.spec, promise=terms)), *(deleted(pod(name)) for name in details))
        one.take_over()
        assert {entry.pods[0].name: (entry.reason, entry.message[:24]) for entry in await one.history()} == {
            "a": ("Reclaim", "Its queue had borrowed, "),
            "b": ("Reclaim", "A parent of its queue ha"),
            "c": ("MissingNodes", "Nodes x, y were missing,"),
            "d": ("Reclaim", "No quota covered it, and"),
        }


@on_virtual_clock
async def test_a_pod_that_had_ended_is_not_evicted_by_a_drain():
    async with replica() as one:
        one.see(CORDONED, done := replace(pod("a"), status=PodStatus("Failed")), deleted(done))
        assert await one.history() == []


@pytest.mark.parametrize(("seconds", "expected"), [(1, ("Reclaim", "Job default/urgent")), (60, ("NodeDrained", ""))])
@on_virtual_clock
async def test_a_withdrawn_promise_explains_only_an_eviction_that_was_in_flight(seconds, expected):
    async with replica() as one:
        one.see(CORDONED, pod("urgent-0", "urgent"), request := promise(pod("a")))
        one.lose(request)
        await asyncio.sleep(seconds)
        one.see(deleted(pod("a")))
        assert [(entry.reason, entry.made_room_for) for entry in await one.history()] == [expected]


@pytest.mark.parametrize("violates_budget", [False, True])
@on_virtual_clock
async def test_a_victim_is_deleted_without_a_condition_only_against_its_budget(violates_budget):
    async with replica() as one:
        one.see(promise(pod("a"), violates_budget=violates_budget), deleted(pod("a"), ""))
        assert len(await one.history()) == violates_budget


@pytest.mark.parametrize("violates_budget", [False, True])
@on_virtual_clock
async def test_the_binders_deletion_is_told_from_a_preemption_by_kube_scheduler(violates_budget):
    async with replica() as one:
        one.see(promise(pod("a"), violates_budget=violates_budget), deleted(pod("a"), "PreemptionByScheduler"))
        assert [bool(entry.made_room_for) for entry in await one.history()] == [violates_budget]


@on_virtual_clock
async def test_the_rest_of_a_gang_names_the_drain_that_broke_it():
    async with replica() as one:
        one.see(CORDONED, rest := pod("b"), deleted(pod("a")))
        await one.history(60)
        one.writer.submit(Decisions(stale=(EvictionRequest(JobKey("default", "g"), (rest,), "it lacks a member"),)))
        one.see(deleted(rest))
        last, _ = await one.history()
        assert (last.reason, last.message) == (
            "Stale",
            "it lacks a member. Before that: Node n1 was cordoned and drained.",
        )


@pytest.mark.parametrize("is_applied", [False, True])
@on_virtual_clock
async def test_failed_and_repeated_writes_and_a_restart_store_each_pod_once(is_applied):
    async with replica() as one:
        for verb in ("create", "replace"):
            error = UnclearError(verb, 500)
            one.api.faults.append(Fault(verb=verb, path="evictionrecords", error=error, is_applied=is_applied))
        victims = [deleted(pod(f"p{number}")) for number in range(40)]
        for some in (victims[:2], victims[2:]):
            one.see(promise(*some), *some)
            await one.history(10)
        (entry,) = await one.history(10)
        assert (len({each.uid for each in entry.pods}), entry.has_more_pods, one.api.faults) == (KEPT_PODS, True, [])

    async with replica(one.api, is_leading=False) as later:
        later.is_listed, writes = False, len(one.api.writes())
        later.see(*victims[:2], *some)
        await later.history()
        later.take_over()
        assert (await later.history(), len(one.api.writes())) == ([entry], writes)


@on_virtual_clock
async def test_a_new_leader_stores_what_began_before_its_start():
    async with replica(is_leading=False) as one:
        one.is_listed, began = False, time_of(wall_time() // 1)
        one.see(deleted(pod("a")), promise(pod("a")))
        assert await one.history(20) == []
        one.take_over()
        assert [(entry.reason, entry.time) for entry in await one.history()] == [("Reclaim", began)]


@on_virtual_clock
async def test_an_eviction_from_before_the_start_has_its_own_time_and_without_a_promise_no_cause():
    async with replica(is_leading=False) as one:
        one.is_listed, began, stopped = False, time_of(wall_time() // 1 - 10), pod("a")
        # kubelet has stopped it, which brings the time of deletion forward, and a finalizer keeps it.
        said = PodCondition("DisruptionTarget", "True", BY_API, last_transition_time=began)
        meta = replace(stopped.metadata, deletion_timestamp=began)
        one.see(replace(stopped, metadata=meta, status=PodStatus("Failed", conditions=(said,))))
        one.take_over()
        assert [(entry.time, "cause is unknown" in entry.message) for entry in await one.history()] == [(began, True)]


@pytest.mark.parametrize(("seconds", "entries"), [(60, 1), (DAY, 0)])
@on_virtual_clock
async def test_a_standby_stores_what_it_has_seen_lately(seconds, entries):
    async with replica(is_leading=False) as one:
        one.see(gone := deleted(pod("a")))
        one.lose(gone)
        assert await one.history(seconds) == []
        one.take_over()
        assert len(await one.history()) == entries


@on_virtual_clock
async def test_only_a_start_after_the_eviction_ends_it():
    async with replica() as one:
        one.see(deleted(pod("a")), pod("sibling"))
        assert [entry.resumed_at for entry in await one.history(60)] == [""]
        one.see(new := pod("b", age=0))
        assert [entry.resumed_at for entry in await one.history()] == [new.metadata.creation_timestamp]


@on_virtual_clock
async def test_a_history_is_bounded_and_goes_after_ten_days():
    async with replica() as one:
        for number in range(KEPT_EVICTIONS + 2):
            one.see(deleted(pod(f"p{number}", age=5)))
            await one.history(30)
        assert [entry.pods[0].name for entry in await one.history(9 * DAY)] == [f"p{n}" for n in range(11, 1, -1)]
        assert (await one.records(DAY + 7_200), one.loop_saw) == ([], [])


@on_virtual_clock
async def test_the_oldest_of_too_many_histories_go(monkeypatch):
    monkeypatch.setattr(eviction_history, "MOST_HISTORIES", 2)
    async with replica() as one:
        for name in "abc":
            one.see(deleted(pod(name, name)))
            await one.history(30)
        assert sorted(record.spec.job.name for record in await one.records(3_600)) == ["b", "c"]


@on_virtual_clock
async def test_the_loop_sees_only_its_spec_come_and_go_and_the_history_outlasts_that():
    async with replica() as one:
        one.see(deleted(pod("a")))
        (record,) = await one.records()
        spec = EvictionRecordSpec(job=record.spec.job, pauses=1, revision=1)
        one.specs.submit(Decisions(eviction_records=(EvictionRecord(record.metadata, spec),)))
        one.see(deleted(pod("b")))
        assert [each.spec for each in await one.records(10)] == [spec]

        one.specs.submit(Decisions(expired_records=(record.key,)))

        assert [len(entry.pods) for entry in await one.history(10)] == [2]
        assert [(type(each), each.value.status.history) for each in one.loop_saw] == [
            (ObjectChanged, ()),
            (ObjectRemoved, ()),
        ]


@on_virtual_clock
async def test_a_warning_is_an_event_of_each_related_object_and_makes_no_record():
    async with replica() as one:
        group, *related = (OwnerReference("v1", kind, "train", kind) for kind in ("PodGroup", "Job", "Pod"))
        one.specs.submit(Decisions(notices=(EvictionNotice("default", group, "GPUsIdle", "idle", tuple(related)),)))
        assert [each.regarding.uid for each in one.events] == ["PodGroup", "Job", "Pod"]
        assert await one.records() == []


def group_with_record(name, pauses=1):
    """Return a PodGroup of the Job `train`, and the loop's record of it."""
    group = PodGroup(
        ObjectMeta(name=name, namespace="default", uid=name, owner_references=pod("a").metadata.owner_references)
    )
    job, key = (
        OwnerReference("scheduling.run.ai/v2alpha2", "PodGroup", name, name),
        group_record_key(JobKey("default", name)),
    )
    spec = EvictionRecordSpec(job=job, pauses=pauses, revision=pauses)
    return group, EvictionRecord(ObjectMeta(name=key.name, namespace=key.namespace), spec)


@pytest.mark.parametrize("is_history_first", [True, False])
@on_virtual_clock
async def test_a_workload_and_its_group_share_one_record_which_decisions_know_as_the_groups(is_history_first):
    async with replica() as one:
        (group, record), cluster = group_with_record("pg"), Cluster()
        one.see(group, *[deleted(pod("a"))] * is_history_first)
        await one.records()
        one.specs.submit(Decisions(eviction_records=(record,)))
        await one.records()
        one.see(deleted(pod("a")))
        one.lose(group)
        one.specs.submit(Decisions(eviction_records=(record := group_with_record("pg", 2)[1],)))

        (stored,) = await one.records(10)
        cluster.apply(stored)
        assert (stored.spec.job.name, stored.spec.pauses, len(stored.status.history)) == ("train", 2, 1)
        assert {key: each.spec for key, each in cluster.eviction_records.items()} == {record.key: record.spec}
        assert (one.loop_saw[-1].value.key, one.loop_saw[-1].value.spec) == (record.key, record.spec)

        one.specs.submit(Decisions(expired_records=(record.key,)))
        (stored,) = await one.records(10)
        cluster.apply(stored)
        assert (stored.affects_decisions, stored.metadata.annotations, len(stored.status.history)) == (False, {}, 1)
        assert record.key not in cluster.eviction_records
        assert (type(one.loop_saw[-1]), one.loop_saw[-1].value.key) == (ObjectRemoved, record.key)


@on_virtual_clock
async def test_a_second_group_and_one_that_an_earlier_release_has_stored_have_their_own_records():
    async with replica() as one:
        groups, records = zip(*map(group_with_record, ("old", "first", "second")), strict=True)
        one.specs.submit(Decisions(eviction_records=records[:1]))
        await one.records()
        one.see(*groups)
        one.specs.submit(Decisions(eviction_records=(group_with_record("old", 2)[1], *records[1:])))

        stored = await one.records(10)

        assert {each.spec.job.name: each.spec.pauses for each in stored} == {"old": 2, "train": 1, "second": 1}
        assert {each.of_job.key for each in stored} == {each.key for each in records}
        one.specs.submit(Decisions(expired_records=tuple(each.key for each in records)))
        assert await one.records(10) == []


@pytest.mark.parametrize(("uid", "kind"), [("set", "Deployment"), ("with a space", "ReplicaSet")])
@on_virtual_clock
async def test_the_back_off_of_a_replicaset_is_in_the_record_of_its_deployment(uid, kind):
    async with replica() as one:
        owner = OwnerReference("apps/v1", "Deployment", "web", "web", controller=True)
        one.see(ReplicaSet(ObjectMeta(name="web-1", namespace="default", uid="set", owner_references=(owner,))))
        key = group_record_key(JobKey("default", "web-1", "ReplicaSet"))
        spec = EvictionRecordSpec(job=OwnerReference("apps/v1", "ReplicaSet", "web-1", uid), pauses=1)
        record = EvictionRecord(ObjectMeta(name=key.name, namespace="default"), spec)
        one.specs.submit(Decisions(eviction_records=(record,)))

        (stored,) = await one.records(10)

        assert (stored.spec.job.kind, stored.of_job.key, stored.of_job.spec) == (kind, key, spec)


@on_virtual_clock
async def test_a_shared_record_expires_before_the_watch_has_shown_it():
    async with replica() as one:
        group, record = group_with_record("pg")
        one.see(group)
        one.specs.submit(Decisions(eviction_records=(record,)))
        await asyncio.sleep(0.1)
        assert one.api.objects
        one.specs.submit(Decisions(expired_records=(record.key,)))
        await asyncio.sleep(0.1)
        assert not one.api.objects


@on_virtual_clock
async def test_the_name_of_a_preemptor_cannot_fill_its_victims_record():
    async with replica() as one:
        one.see(pod("urgent-0", "x" * 100_000), promise(pod("a")), deleted(pod("a")))
        assert [len(past.made_room_for) for past in await one.history()] == [512]


@on_virtual_clock
async def test_a_group_keeps_its_back_off_when_its_workload_needs_the_record_for_lone_pods():
    async with replica() as one:
        group, record = group_with_record("pg", 3)
        one.see(group)
        one.specs.submit(Decisions(eviction_records=(record,)))
        (shared,) = await one.records()
        meta = ObjectMeta(name=shared.key.name, namespace=shared.key.namespace)
        lone = EvictionRecord(meta, EvictionRecordSpec(job=shared.spec.job, pauses=1, revision=1))

        one.specs.submit(Decisions(eviction_records=(lone,)))

        stored = [each.of_job for each in await one.records(10)]
        assert {each.key: each.spec for each in stored} == {record.key: record.spec, lone.key: lone.spec}
        assert not any(isinstance(event, ObjectRemoved) for event in one.loop_saw)


@on_virtual_clock
async def test_a_standby_that_misses_the_time_between_two_groups_forgets_the_first():
    async with replica() as leader, replica(leader.api, is_leading=False) as standby:
        (old, ended), (new, record) = map(group_with_record, ("old", "new"))
        leader.see(old, new, deleted(pod("a")))
        await leader.records()
        leader.specs.submit(Decisions(eviction_records=(ended,)))
        await leader.records()
        await standby.records()
        for decisions in (Decisions(expired_records=(ended.key,)), Decisions(eviction_records=(record,))):
            leader.specs.submit(decisions)
            await leader.records()

        await standby.records()

        seen = [(type(event), event.value.key) for event in standby.loop_saw]
        assert seen == [(ObjectChanged, ended.key), (ObjectRemoved, ended.key), (ObjectChanged, record.key)]


def test_a_view_of_the_cluster_keeps_a_record_that_was_moved_out_of_its_workloads():
    record, cluster = group_with_record("pg")[1], Cluster()
    workload = EvictionRecord(ObjectMeta(name="train", namespace="default", uid="outer"), EvictionRecordSpec(pauses=1))

    for stored in (workload.with_spec_of(record), record, workload):
        cluster.apply(stored)

    assert cluster.eviction_records.keys() == {record.key, workload.key}
