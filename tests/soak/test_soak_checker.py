"""The test plays the operator, and makes the mistakes that no planted fault leads to."""

import json
from collections import Counter
from random import Random

import pytest

from dra_apiserver.server import MemoryServer
from dra_cases.written_pods import wait_status
from dra_histories.checker.books import Books
from dra_histories.checker.events import (
    Bound,
    Created,
    Deleted,
    Evicted,
    Needs,
    NodeSet,
    Nominated,
    QueueSet,
    Submitted,
)
from dra_histories.checker.rest import rest_begins
from dra_histories.controllers.jobs import BatchJob
from dra_histories.controllers.jobset import JobSet
from dra_histories.controllers.pods import LonePod
from dra_histories.manifests import DRIVER, RESOURCES, claim_spec, manifest, queue_object
from dra_histories.plans import Wish
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.metadata.wait_reason import WaitReason
from dra_soak.checker.eviction_rights import EvictionRights
from dra_soak.checker.loose_ends import idle_jobs, loose_ends
from dra_soak.checker.quiet import WATCHED_SECONDS, QuietJudge
from dra_soak.checker.soak_checker import SoakChecker
from dra_soak.checker.trouble import Trouble
from dra_soak.checker.volumes import has_needed_attachment
from dra_soak.cluster_objects import node_pool
from dra_soak.stored import Stored
from dra_soak.virtual_loop import EPOCH, VirtualLoop
from dra_soak.world import SoakWorld

PODS = "/api/v1/namespaces/default/pods"


class Site:
    def __init__(self) -> None:
        self.loop = loop = VirtualLoop()
        self.server = MemoryServer(loop.wall_time)
        self.stored = Stored(self.server, loop.wall_time)
        self.world = SoakWorld(loop, self.stored, Random(0))
        self.checker = SoakChecker(self.world, Counter())
        self.world.set_node(NodeSet("node", 2, has_dra=True))
        for name in "pq":
            LonePod(self.world, Wish(name, "Pod")).sync()

    def allocate(self, name: str, device: str, pool: str = "node") -> None:
        pod = self.stored.get("Pod", "default", name)
        results = [{"request": "gpu", "driver": DRIVER, "pool": pool, "device": device}]
        status = {"allocation": {"devices": {"results": results}}}
        status["reservedFor"] = [{"resource": "pods", "name": name, "uid": pod["metadata"]["uid"]}]
        meta = {"namespace": "default"}
        self.stored.put(manifest(RESOURCES, "ResourceClaim", name, meta, spec=claim_spec(1), status=status))
        self.stored.patch(pod, {"status": {"extendedResourceClaimStatus": {"resourceClaimName": name}}}, "status")

    def bind(self, name: str, device: str, pool: str = "node") -> None:
        self.allocate(name, device, pool)
        self.server.call("POST", f"{PODS}/{name}/binding", {"metadata": {"name": name}, "target": {"name": "node"}})

    def add_machine(self, name: str, *replaced: str) -> None:
        notes = {"dra-scheduler.dev/replaces": json.dumps({"nodeClaims": replaced})} if replaced else {}
        spec = node_pool(1)["spec"]["template"]["spec"]
        meta = {"annotations": notes, "finalizers": ["dra-scheduler.dev/instance"]}
        self.stored.create(manifest("karpenter.sh/v1", "NodeClaim", name, meta, spec=spec))

    @property
    def broken(self) -> str:
        return f"{found.invariant}: {found.text}" if (found := self.checker.violation) else ""


@pytest.mark.parametrize(
    ("device", "pool", "broken"),
    [
        ("gpu-1", "node", ""),
        ("gpu-0", "node", "device: node/gpu-0 is in use by p and q"),
        ("gpu-1", "other", "device: q is bound to node with a GPU of other"),
    ],
)
def test_a_second_pod_needs_a_device_of_its_own_on_its_node(device: str, pool: str, broken: str) -> None:
    site = Site()
    site.bind("p", "gpu-0")
    site.bind("q", device, pool)

    assert site.broken == broken


def test_the_operator_may_not_end_a_pod_without_a_reason_though_a_user_may() -> None:
    site = Site()
    site.bind("p", "gpu-0")
    site.bind("q", "gpu-1")
    site.world.delete(site.world.pods["p"])
    assert not site.broken

    site.server.call("POST", f"{PODS}/q/eviction", {"metadata": {"name": "q"}})

    assert site.broken.startswith("right: q is evicted, though no promise names it")


def test_a_pod_that_waits_beside_a_free_device_is_named() -> None:
    site = Site()
    site.bind("p", "gpu-0")

    assert list(idle_jobs(site.stored, site.world.books, ())) == [("start", "q stays pending, though it has room")]


@pytest.mark.parametrize(
    ("replaced", "broken"),
    [
        (["old"], ""),
        ([], "limit: new takes the NodePool over its limit"),
        (["gone"], "limit: new takes the NodePool over its limit"),
    ],
)
def test_only_a_replacement_may_exceed_the_limit_of_a_node_pool_and_not_for_good(replaced: list, broken: str) -> None:
    site = Site()
    site.world.save(node_pool(1))
    site.add_machine("old")
    site.add_machine("new", *replaced)
    site.checker.look()

    assert site.broken == broken
    assert ("limit", "the NodePool stays over its limit") in site.checker.loose


@pytest.mark.parametrize(
    ("is_undone", "broken"), [(True, ""), (False, "leak: the bind of p has failed, and keeps claim p")]
)
def test_a_bind_whose_binding_was_refused_fails_only_after_its_undo(*, is_undone: bool, broken: str) -> None:
    site = Site()
    spec = {"podName": "p", "podUID": site.stored.get("Pod", "default", "p")["metadata"]["uid"], "selectedNode": "node"}
    request = manifest("scheduling.run.ai/v1alpha2", "BindRequest", "p", {"namespace": "default"}, spec=spec)
    site.stored.create(request)
    site.allocate("p", "gpu-0")
    site.checker.safety.answered("POST", f"{PODS}/p/binding", None, 403)
    if is_undone:
        site.stored.patch(site.stored.get("ResourceClaim", "default", "p"), {"status": {"reservedFor": None}}, "status")
    site.stored.patch(request, {"status": {"phase": "Failed"}}, "status")

    assert site.broken == broken


@pytest.mark.parametrize(("fault_at", "is_whole"), [(110, True), (200, False)])
def test_an_earlier_minimum_counts_only_if_the_fault_can_have_hidden_the_edit(fault_at: int, *, is_whole: bool) -> None:
    site = Site()
    books = site.world.books
    books.add(Needs("g", {"": 1}))
    books.add(Created("member", "p", "g", 1))
    books.now = 100
    books.add(Needs("g", {"": 2}))
    site.checker.trouble.add(fault_at, 60)
    books.now, books.down_until = fault_at + 30, site.checker.trouble.ends_at
    books.add(Bound("member", "node"))

    assert books.gangs["g"].is_whole == is_whole


@pytest.mark.parametrize(
    ("fault_at", "decided_at", "floor"),
    [(95, 90, 1), (95, 105, 2), (-300, 90, 2)],
    ids=["hidden", "decided after", "seen"],
)
def test_a_gang_without_members_keeps_its_earlier_minimum_only_if_a_fault_hid_that(fault_at, decided_at, floor) -> None:
    site = Site()
    books = site.world.books
    first = [Needs("g", {"": 1}), Created("old", "p", "g", 1), Bound("old", "node"), Created("new", "p", "g", 1)]
    later = [(50, Needs("g", {"": 2})), (100, Deleted("old")), (decided_at, Nominated("new", "node"))]
    site.checker.trouble.add(fault_at, 20)
    books.down_until = site.checker.trouble.ends_at
    for time, event in sorted(
        [*((0, one) for one in first), *later, (112, Bound("new", "node"))], key=lambda one: one[0]
    ):
        books.now = time
        books.add(event)

    assert books.gangs["g"].floor == {"": floor}


@pytest.mark.parametrize(
    ("is_decided", "broken"), [(True, ""), (False, "part: g-1-1 is bound, though the minimum of g was never decided")]
)
def test_a_new_member_may_be_bound_alone_only_beside_the_earlier_minimum(*, is_decided: bool, broken: str) -> None:
    site = Site()
    gang = BatchJob(site.world, Wish("g", "Gang"))
    gang.sync()
    site.world.note(Nominated("g-0-0", "node" * is_decided))
    gang.scale(3)
    gang.sync()
    site.bind("g-1-1", "gpu-0")

    assert site.broken == broken


@pytest.mark.parametrize("decided", [1, 2])
def test_the_earlier_minimum_needs_no_member_that_is_created_later(decided: int) -> None:
    site = Site()
    gang = JobSet(site.world, Wish("g", "JobSet", size=2, is_staged=True))
    gang.sync()
    for name in ("g-work-0-0-0", "g-work-0-1-1")[:decided]:
        site.world.note(Nominated(name, "node"))
    gang.scale(4)
    gang.sync()
    site.bind("g-work-0-2-2", "gpu-0")

    assert site.broken.partition(":")[0] == ("" if decided == 2 else "part")


@pytest.mark.parametrize("is_carried_out", [True, False])
def test_a_withdrawn_request_counts_in_an_old_view_unless_it_was_only_a_promise(*, is_carried_out: bool) -> None:
    site = Site()
    gang = BatchJob(site.world, Wish("g", "Gang"))
    gang.scale(2)
    gang.sync()
    spec = {"podName": "g-1-1", "podUID": site.stored.get("Pod", "default", "g-1-1")["metadata"]["uid"]}
    spec |= {"selectedNode": "node", "promise": {"reason": "Preempt", "expires": "2030-01-01T00:00:00Z"}}
    request = manifest("scheduling.run.ai/v1alpha2", "BindRequest", "g-1-1", {"namespace": "default"}, spec=spec)
    site.stored.create(request)
    if is_carried_out:
        site.stored.patch(request, {"spec": {"promise": None}})
    site.stored.delete(request)
    site.bind("g-0-0", "gpu-0")

    assert site.broken == ("" if is_carried_out else "part: g-0-0 is bound, though the minimum of g was never decided")


def replaced_beside_a_failure(*, decided=(0, 1), lost=(0,), end="failed", has_fault=True, **spec) -> str:
    """The second member's request ends, and the first one's replacement is bound. Return what that breaks."""
    site = Site()
    gang = BatchJob(site.world, Wish("g", "Gang"))
    gang.scale(2)
    gang.sync()
    names = ["g-0-0", "g-1-1"]
    for name in (names[index] for index in decided):
        pod = site.stored.get("Pod", "default", name)
        spec |= {"podName": name, "podUID": pod["metadata"]["uid"], "selectedNode": "node"}
        request = manifest("scheduling.run.ai/v1alpha2", "BindRequest", name, {"namespace": "default"}, spec=dict(spec))
        site.stored.create(request)
    if has_fault:
        site.checker.trouble.add(0, 60)
    if end == "withdrawn":
        site.stored.delete(request)
    else:
        site.stored.patch(request, {"status": {"phase": "Failed"}}, "status")
    if end == "reported":
        condition = {"type": "PodScheduled", "status": "False", "reason": "BindFailed"}
        site.stored.patch(pod, {"status": {"conditions": [condition]}}, "status")
    for index in lost:
        site.world.force(site.world.pods[names[index]])
    gang.sync()
    site.loop.advance(30)
    gang.sync()
    site.bind("g-0-2", "gpu-0")
    return site.broken


def test_a_replacement_may_count_on_a_bind_whose_failure_a_fault_can_hide() -> None:
    assert replaced_beside_a_failure() == ""


@pytest.mark.parametrize(
    "story",
    [
        {"has_fault": False},
        {"end": "reported"},
        {"end": "withdrawn"},
        {"promise": {"reason": "Preempt", "expires": "2030-01-01T00:00:00Z"}},
        {"decided": [0]},
        {"decided": [1]},
        {"lost": [0, 1]},
    ],
    ids=str,
)
def test_a_replacement_may_count_on_no_other_member_without_a_decision(story: dict) -> None:
    assert replaced_beside_a_failure(**story) == "part: g-0-2 is bound, though the minimum of g was never decided"


@pytest.mark.parametrize(
    ("is_never_stale", "gpus", "found"), [(True, 1, ["start"]), (True, 2, []), (False, 2, ["part"])]
)
def test_a_gang_that_is_never_stale_may_stay_in_part_while_its_replacement_does_not_fit(is_never_stale, gpus, found):
    site = Site()
    events = [Deleted("p"), Deleted("q"), Submitted("g", is_never_stale=is_never_stale), Needs("g", {"": 2})]
    for one in (*events, Created("g-0", "g", "g", 1), Bound("g-0", "node", ("gpu-0",)), Created("g-1", "g", "g", gpus)):
        site.world.note(one)
    faults = [*loose_ends(site.stored, site.world.books), *idle_jobs(site.stored, site.world.books, ())]

    assert [invariant for invariant, _ in faults] == found


@pytest.mark.parametrize(
    ("fault_at", "earlier", "is_surplus"), [(95, {"": 1}, True), (150, {"": 1}, False), (95, {"init": 1}, False)]
)
def test_a_member_is_surplus_only_beyond_a_minimum_whose_edit_a_fault_can_have_hidden(fault_at, earlier, is_surplus):
    why = "" if is_surplus else "g-1 is evicted (Preempt) within the min-runtime of its queue"
    first = [QueueSet("a", 2, preempt_after=600), NodeSet("n", 2), Submitted("g", "a"), Submitted("high", "a", 75)]
    first += [Needs("g", earlier), Created("g-0", "g", "g", 1), Bound("g-0", "n")]
    scaled = [Needs("g", {"": 2}), Created("g-1", "g", "g", 1), Bound("g-1", "n"), Created("high", "high", "high", 1)]
    history, books, trouble = [*((0, one) for one in first), *((100, one) for one in scaled)], Books(), Trouble()
    for _, one in history:
        books.add(one)
    books.now = 160
    trouble.add(fault_at, 100)
    rights = EvictionRights(history, books, trouble)
    promise = {"reason": "Preempt", "victims": [{"name": "g-1", "uid": "1"}]}
    rights.see(160, None, {"metadata": {"uid": "r", "generation": 1}, "spec": {"podName": "high", "promise": promise}})

    assert rights.judge(books.pods["g-1"], "1")[1] == why


def deleted_beside_an_eviction(minimum: dict, named: list[str], named_earlier: list[str]) -> list[str]:
    """A worker is evicted for a job, and a second later somebody else deletes its head. Return the wrongs."""
    site = Site()
    site.checker.judge_waits(0, (), None)
    events = [Deleted("p"), Deleted("q"), QueueSet("a", 2), QueueSet("b", 0), Submitted("g", "b"), Needs("g", minimum)]
    events += [Created("head", "g", "g", 0, "head"), Created("worker", "g", "g", 2, "worker")]
    events += [Bound("head", "node"), Bound("worker", "node", ("gpu-0", "gpu-1"))]
    events += [Submitted("job", "a"), Created("job", "job", "job", 2)]
    for one in events:
        site.world.note(one)
    request = manifest("scheduling.run.ai/v1alpha2", "BindRequest", "job", {"namespace": "default"})
    for victims in (named_earlier, named):
        site.loop.advance(5)
        site.stored.delete(request)
        promise = {
            "reason": "Reclaim",
            "victims": [{"namespace": "default", "name": one, "uid": one} for one in victims],
        }
        site.stored.create(request | {"spec": {"podName": "job", "selectedNode": "node", "promise": promise}})
    for one in (Nominated("job", "node"), Evicted("worker", "Reclaim", "job"), Deleted("head")):
        site.world.note(one)
        site.loop.advance(1)
    return [text for invariant, text in site.checker.waiting.faults(site.world.now + 5) if invariant == "promise"]


@pytest.mark.parametrize(
    ("minimum", "named", "named_earlier", "wrongs"),
    [
        ({"head": 1}, ["worker"], [], []),
        ({"head": 1}, ["worker"], ["worker", "head"], []),
        ({"head": 1}, ["worker", "head"], [], ["needless: job would also have room if head stayed"]),
        ({"head": 1, "worker": 1}, ["worker", "head"], [], []),
        ({"head": 1, "worker": 1}, ["worker"], [], ["part: the evictions leave a part of g running"]),
    ],
)
def test_a_pod_that_others_delete_is_a_victim_only_if_a_promise_names_it(minimum, named, named_earlier, wrongs) -> None:
    assert deleted_beside_an_eviction(minimum, named, named_earlier) == wrongs


@pytest.mark.parametrize(("spared", "is_excused"), [("pg-gang-1", True), ("victim", True), ("other", False)])
def test_a_back_off_excuses_a_gang_in_part_only_if_it_spares_the_gang_or_its_victims(spared, is_excused) -> None:
    site = Site()
    events = [Needs("gang", {"": 2}), NodeSet("far", 1, is_cordoned=True)]
    events += (Submitted(name, priority=priority) for name, priority in (("gang", 50), ("victim", 10), ("other", 90)))
    events += (Created(f"gang-{index}", "gang", "gang", 1) for index in range(3))
    events += (Created(name, name, name, 1) for name in ("victim", "other"))
    events += Bound("gang-0", "node"), Bound("gang-1", "node"), Bound("other", "far")
    for one in (*events, Deleted("gang-1"), Bound("victim", "node")):
        site.world.note(one)
    spec = {"job": {"name": spared}, "sparedUntil": time_of(EPOCH + 600)}
    meta = {"namespace": "default"}
    site.stored.create(manifest("dra-scheduler.dev/v1alpha1", "EvictionRecord", "record", meta, spec=spec))

    assert list(loose_ends(site.stored, site.world.books)) == [("part", "gang runs in part: gang-0")] * (not is_excused)


@pytest.mark.parametrize(
    ("of_default", "of_east", "broken"),
    [
        (120, 120, ""),
        (118, 120, "hours: the days of a/default in default are off by -2 GPU seconds"),
        (120, 122, "hours: the days of a/default in shard-east are off by 2 GPU seconds"),
    ],
)
def test_a_shard_s_days_are_compared_with_its_own_total(of_default: int, of_east: int, broken: str) -> None:
    site = Site()

    def store(kind: str, name: str, until: int, seconds: int) -> None:
        entry = {"queue": "a", "namespace": "default", "deviceSeconds": seconds, "devices": 2}
        entry |= {"model": "h100"} if kind == "DailyUsage" else {"resource": "gpu"}
        status = {"since": time_of(EPOCH), "until": time_of(EPOCH + until), "entries": [entry]}
        site.stored.put(manifest("dra-scheduler.dev/v1alpha1", kind, name, {}, status=status))

    store("DailyUsage", "default.2026-01-01", 0, 0)
    store("DailyUsage", "shard-east.2026-01-01", 60, of_east)
    store("DeviceUsage", "default", 60, 120)
    assert not site.broken
    store("DailyUsage", "default.2026-01-01", 60, of_default)
    store("DeviceUsage", "shard-east", 60, 120)

    assert site.broken == broken


@pytest.mark.parametrize(
    ("limit", "held", "wanted", "is_needed"),
    [(1, "a", "b", True), (2, "a", "b", False), (1, "a", "a", False), (1, "a", "", False), (1, "", "bc", False)],
)
def test_a_victim_is_in_the_way_by_a_volume_only_at_the_attach_limit(limit, held, wanted, is_needed) -> None:
    stored = Stored(MemoryServer(lambda: EPOCH), lambda: EPOCH)
    driver = {"name": "disk.example.com", "nodeID": "node", "allocatable": {"count": limit}}
    stored.create(manifest("storage.k8s.io/v1", "CSINode", "node", spec={"drivers": [driver]}))
    for name, claims, place in (("victim", held, {"nodeName": "node"}), ("job", wanted, {})):
        volumes = [{"name": one, "persistentVolumeClaim": {"claimName": one}} for one in claims]
        spec = {"containers": [{"name": "main", "image": "x"}], "volumes": volumes, **place}
        stored.create(manifest("v1", "Pod", name, {"namespace": "default"}, spec=spec))

    assert has_needed_attachment(stored, "victim", "job") == is_needed


@pytest.mark.parametrize(
    ("queue", "seconds", "beside", "is_work"),
    [
        ("busy", 60, {}, False),
        ("busy", 30, {}, True),
        ("busy", 60, {"allocated": {"gpu": "1"}}, True),
        ("idle", 60, {}, True),
        ("idle", 3600, {}, False),
    ],
)
def test_at_rest_a_queue_may_get_only_the_averages_of_its_users_and_only_when_due(queue, seconds, beside, is_work):
    site = Site()
    for one in (Submitted("job", "busy"), Created("job", "job", "job", 1), Bound("job", "node")):
        site.world.note(one)

    def store(time: int, **status: dict) -> None:
        users = {"lastUpdateTime": time_of(EPOCH + time), "average": {"ann": {"gpu": time}}}
        site.stored.put(queue_object(QueueSet(queue, 1, fair_by="user")) | {"status": {"users": users, **status}})

    store(0)
    judge = QuietJudge(site.world, 0, set())
    site.loop.advance(rest_begins(site.world.history, 0, WATCHED_SECONDS) + 1)
    store(seconds, **beside)
    judge.answered("PUT", f"/apis/scheduling.run.ai/v2/queues/{queue}/status", b"")
    site.loop.advance(WATCHED_SECONDS)

    assert [invariant for invariant, _ in judge.faults()] == ["quiet"] * is_work


def test_at_rest_a_write_is_work_even_if_it_changes_only_the_stored_reason_of_a_pod():
    site = Site()

    def store(cause: str) -> bytes:
        body = {"status": wait_status(WaitReason(cause=cause), "waits")}
        site.stored.patch(site.stored.get("Pod", "default", "p"), body, "status")
        return json.dumps(body).encode()

    store("Unschedulable")
    judge = QuietJudge(site.world, 0, set())
    site.loop.advance(rest_begins(site.world.history, 0, WATCHED_SECONDS) + 1)
    # The reasons of the second condition look like a turn at asking autoscalers.
    judge.answered("PATCH", f"{PODS}/p/status", store("NotScheduled"))
    site.loop.advance(WATCHED_SECONDS)

    assert [invariant for invariant, _ in judge.faults()] == ["quiet"]
