"""The checker on histories with planted faults, each beside the nearest history that is right."""

import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

import dra_histories
import dra_scheduling
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import INVARIANTS, violations
from dra_histories.checker.promise.reader import PROMISE
from dra_histories.checker.waits import account

NODE = ev.NodeSet("n", 4)
OTHER_RACK = ev.NodeSet("m", 4, rack=1)
A, B = ev.QueueSet("a", 2), ev.QueueSet("b", 2)
TREE = [ev.QueueSet("top", 2), ev.QueueSet("a", 2, parent="top"), ev.QueueSet("c", 0, parent="top"), B]


def pending(name, size=1, gpus=1, minimum=None, **terms):
    """A gang with the pods name0, name1 and so on."""
    needs = ev.Needs(name, {"": size if minimum is None else minimum})
    return [ev.Submitted(name, **terms), needs, *(ev.Created(f"{name}{i}", name, name, gpus) for i in range(size))]


def bound(name, *indices):
    return [ev.Bound(f"{name}{index}", "n") for index in indices]


def running(name, size=1, **terms):
    return [*pending(name, size, **terms), *bound(name, *range(size))]


def evicted(*pods, reason="Preempt", by="p0"):
    return [ev.Evicted(one, reason, "" if reason == ev.STALE else by) for one in pods]


def reclaimed(*pods):
    return [*pending("p", queue="b"), *evicted(*pods, reason="Reclaim")]


def displacing(gpus, node, *pause, **terms):
    """Queue a runs two pods and is promised so many GPUs on n. That ends, and both are reclaimed for the node."""
    promised = [*pending("w", gpus=gpus, queue="a", **terms), ev.Nominated("w0", "n")]
    taken = [ev.Nominated("w0", ""), *pause, ev.Nominated("p0", node), *evicted("v0", "v1", reason="Reclaim")]
    return [A, B, OTHER_RACK, *running("v", 2, minimum=1, queue="a"), *promised, *pending("p", queue="b"), 1, *taken]


def preempted(*pods, priority=1, **terms):
    return [*pending("p", priority=priority, **terms), *evicted(*pods)]


def stale(*pods):
    return evicted(*pods, reason=ev.STALE)


def restarted(times):
    once = [ev.Created("v0", "v", "v", 1), ev.Bound("v0", "n"), *evicted("v0"), ev.Gone("v0")]
    return [*pending("p", priority=1), ev.Submitted("v"), 1, *once * times]


def crashed_with_tainted(*gpus):
    node = NODE._replace(has_dra=True)
    gang = [*pending("v", 2, queue="a"), *(ev.Bound(f"v{index}", "n", (str(index),)) for index in range(2))]
    return [A, node, *gang, 10, node._replace(tainted=gpus), ev.Acted("crash", "v1"), ev.Gone("v1"), 70, *stale("v0")]


def beside_place(**terms):
    return [*running("r", 3, **terms), ev.Held(places=(ev.Place("n", gpus=1),)), *pending("p"), ev.Stopped()]


def roles(*started):
    leaders = (ev.Created(role, "s", role, 1, role=role) for role in started)
    return [ev.Submitted("s"), *leaders, *(ev.Bound(role, "n") for role in started)]


SUBMITTING = [*running("r", 4, has_submitter=True), 10, ev.Created("submitter", "r", "r/submitter", 1, ev.SUBMITTER)]
GANG = running("v", 2, queue="a")
GUARDED = running("v", 3, minimum=1, queue="a", budget=3)
RAISED = [*running("v", 2, minimum=1), 10, ev.Needs("v", {"": 2})]
BROKEN = [*GANG, 10, ev.Acted("lose", "m"), ev.Gone("v1")]
CRASHED = [*GANG, 10, ev.Acted("crash", "v1"), ev.Gone("v1")]
MOVED = [*running("v", queue="a"), *pending("p", gpus=4, queue="b"), *evicted("v0", reason=ev.MOVED), ev.Gone("v0")]
LEADER = [
    ev.Submitted("v"),
    ev.Needs("v", {"leader": 1, "worker": 2}, {"worker": 1}),
    ev.Created("v0", "v", "v", 1, "leader"),
    1,
    *bound("v", 0),
]
REJECTED = [*pending("v", 4, minimum=1), *bound("v", 0, 1, 2), 1, *(ev.Acted(ev.REJECT, f"v{one}") for one in range(3))]
COLLIDED, YIELDED = [*running("v"), ev.Acted(ev.COLLIDE, "v0"), 2], ev.Evicted("v0", ev.COLLISION)
BOOTING = [*BROKEN, ev.Created("v2", "v", "v", 4), ev.Launched("new", 600, ("v2",))]
SECOND_LEADER = [
    ev.Submitted("w"),
    LEADER[1]._replace(gang="w"),
    ev.Created("w0", "w", "w", 3, "leader"),
    *bound("w", 0),
]
WORKERS = [ev.Created(f"v{index}", "v", "v", 1, "worker") for index in (1, 2)]
STAGE_LEAVES = [*LEADER[:3], *WORKERS, ev.Deleted("v1")]
ELASTIC = [A, B, *pending("p", gpus=5, queue="b"), *running("v", queue="a")]
SPARE = ev.Created("v1", "v", "v", 1)
GIVES_WAY = [*evicted("v0", reason=ev.MOVED), ev.Gone("v0"), ev.Stopped()]
HOSTS = [ev.Submitted("v"), *(ev.Created(f"v{index}", "v", "v", 1, "", f"r{index // 2}", 2) for index in range(4))]
DEVICES = [ev.NodeSet("n", 4, has_dra=True), *pending("v", 2, minimum=1), ev.Bound("v0", "n", ("gpu-0",))]
YOUNG = [A._replace(preempt_after=100), *running("v", 2, minimum=1, queue="a")]
SYSTEM = {"is_system": True, "priority": 10**9}


def reclaimed_leader(*places):
    """Its two workers lose their places, and these queues then have one each. It borrows only with both."""
    first = ev.Held(places=(ev.Place("m", "a", 1),) * 2)
    then = ev.Held(places=tuple(ev.Place("n", queue, 1) for queue in places))
    leader = [A, B._replace(quota=4), OTHER_RACK, ev.Submitted("v", queue="a"), *LEADER[1:], first]
    job = [*pending("p", gpus=4, queue="b"), *evicted("v0", reason="Reclaim")]
    return [*leader, 10, OTHER_RACK._replace(is_cordoned=True), then, 20, *job]


def reserved(pod):
    return ev.Held((("n", (pod,)),))


def driver(name, gpus=1):
    """A running driver, whose child of one GPU waits."""
    child = ev.Created(f"{name}1", name, name, 1, parent=f"{name}0")
    return [ev.Submitted(name, child_gpus=1), ev.Created(f"{name}0", name, name, gpus), *bound(name, 0), child]


def kept_out(awaited=None, large=4, **terms):
    """A small job waits for a while beside the room of a large one, which awaits a pod."""
    jobs = [*running("v", **awaited or {}), *pending("w", gpus=large), *pending("p", **terms)]
    return [*jobs, reserved("w0"), 400, LATER]


def kept_for_window(**terms):
    """A gang needs n and a node whose maintenance ends in an hour."""
    closed = NODE._replace(name="m", is_cordoned=True, maintenance=(0, 3600))
    return [closed, *pending("w", 2, NODE.gpus), *pending("p", **terms), reserved("w0"), 400, LATER]


def beside_borrower(awaited, kept, **holder):
    """The same with queues, of which `b` has no quota."""
    jobs = [*running("v", **awaited), *pending("w", gpus=4, **holder), *pending("p", **kept)]
    return [A._replace(quota=4), B._replace(quota=0), *jobs, reserved("w0"), 400, LATER]


def stream(seconds, *before, **terms):
    """A job of all GPUs waits behind small jobs that overlap."""
    events = [*before, *running("s0-", is_small=True, **terms), *pending("w", gpus=4, queue="a" if before else "")]
    for index in range(1, seconds // 500 + 1):
        events += [index * 500, *running(f"s{index}-", is_small=True, **terms), ev.Gone(f"s{index - 1}-0")]
    return events


def awaiting(seconds=1000, queue="a", priority=0, node="n"):
    """The replacement in a broken gang waits on a full node, and `w` has a min-runtime."""
    gang = [*running("v", 2, queue="a", priority=1), 10, ev.Acted("lose", "m"), ev.Gone("v1")]
    young = [*pending("w", queue=queue, priority=priority), ev.Bound("w0", node)]
    rest = running("x", gpus=2 if node == "n" else 3, queue="a", priority=100)
    queues = [one._replace(quota=9, preempt_after=seconds, reclaim_after=seconds) for one in (A, B)]
    return [*queues, ev.NodeSet("m", 1, is_cordoned=True), *gang, *young, *rest, ev.Created("v2", "v", "v", 1)]


def beside_stream(*events):
    """A starving job has reserved n. In the middle of its wait, these things happen, also on the small node m."""
    queues = A._replace(quota=1), B, ev.QueueSet("c", 1)
    found = stream(3000, *queues, SMALL_NODE, queue="a")
    at = found.index(1500) + 1
    return [*found[:at], reserved("w0"), *events, *found[at:]]


def on_m(name, **terms):
    return [*pending(name, **terms), ev.Bound(f"{name}0", "m")]


def idle_beside(*events):
    """A job waits for all of n."""
    return [SMALL_NODE, *pending("p", gpus=4), *events, 400, LATER]


def sharing(*others, gpus=2, weight=1):
    """Two queues have no quota. `a` runs four pods, and a job of `b` waits."""
    queues = ev.QueueSet("a", 0, weight=weight), ev.QueueSet("b", 0), ev.QueueSet("c", 0)
    pods = (event for name in "vwxy" for event in running(name, queue="a"))
    return [*queues, *pods, *pending("p", gpus=gpus, queue="b"), *others, 400, LATER]


def after_lowered_quota(queues, gpus):
    """A pod of each of these queues runs, a capital one safely. Then both have no quota, and a job of `b` waits."""
    terms = ({"queue": one.lower(), "priority": 100 * one.isupper()} for one in queues)
    pods = (event for name, its in zip("vwxy", terms, strict=True) for event in running(name, **its))
    return [A, B, *pods, A._replace(quota=0), B._replace(quota=0), *pending("p", gpus=gpus, queue="b"), 400, LATER]


def reserving_beside_service(**terms):
    """A service has a GPU of n, and four pods that need one each reserve it."""
    service = [*pending("v", is_service=True), ev.Bound("v0", "n", ("gpu-0",))]
    node = NODE._replace(has_dra=True, rack=1)
    return [node, *service, *pending("w", 4, **terms), *pending("p"), reserved("w0"), 400, LATER]


def with_h100(queue, **terms):
    return queue._replace(models=(ev.ModelTerms("h100", **terms),))


def beside_t4(*others, t4=None, **terms):
    """Queue a has all H100s, and its equal b wants two. Nobody has a quota."""
    pods = (event for name in "vwxy" for event in running(name, queue="a", model="h100"))
    job = pending("p", **{"gpus": 2, "queue": "b", "model": "h100"} | terms)
    return [H100, t4 or T4, *NO_QUOTAS, *pods, *job, *others, 400, LATER]


def stranded(gpus=2, cpus=10, **terms):
    """A pod without GPUs has nearly all CPUs, and a job of `b` waits."""
    return [A, B, *running("v", gpus=0, cpus=60, queue="a", **terms), *pending("p", gpus=gpus, cpus=cpus, queue="b")]


def beside_cordoned(*events):
    """Queue b reclaims the only open node from a, which has a third of all GPUs."""
    node = ev.NodeSet("m", 8)
    pods = [*running("v", gpus=4, queue="a"), *on_m("q", gpus=8, queue="c"), *pending("r", queue="b")]
    return [*NO_QUOTAS, node, *pods, node._replace(is_cordoned=True), *events, *reclaimed("v0")]


def beside_tainted(size):
    """Queue b reclaims from a, while a pod of c has one sound GPU and one tainted."""
    node = ev.NodeSet("m", 2, has_dra=True)
    faulty = [*pending("q", gpus=2, queue="c"), ev.Bound("q0", "m", ("0", "1")), node._replace(tainted=("0",))]
    pods = [*running("v", gpus=3, queue="a"), *faulty, *pending("r", 2, queue="b")]
    return [*NO_QUOTAS, NODE._replace(gpus=size - 2), node, *pods, *reclaimed("v0")]


def after_drain(**terms):
    """Queue a has all of its quota, and that of b was on a node that is cordoned."""
    pods = (event for name in "vwxy" for event in running(name, queue="a", comes_back=True))
    node = ev.NodeSet("m", 4, is_cordoned=True)
    return [A._replace(quota=4), B._replace(quota=4), node, *pods, *pending("p", queue="b", **terms)]


def short_of_nodes(**terms):
    """The same with one workload in queue a, and a service that waits."""
    return [*after_drain()[:3], *running("v", queue="a", **terms), *pending("p", queue="b", serves=True)]


def on_machine(template=None, **terms):
    """The pod v0 runs on a node of the NodePool, which costs 4 an hour."""
    template = template or ev.Template()
    machine = [ev.Upkeep(template), ev.Bought("pool", 0, 4, template), ev.NodeSet("pool", 4)]
    return [*machine, *pending("v", **terms), ev.Bound("v0", "pool")]


def both_replicas_consolidated(grace=None, **terms):
    """A node of the NodePool goes, on which the two ready replicas of a service run."""
    template = ev.Template(grace=grace)
    machine = [ev.Upkeep(template), ev.Bought("pool", 0, 4, template), ev.NodeSet("pool", 4)]
    pods = [(ev.Created(name, "s", name, 1), ev.Bound(name, "pool", is_ready=True)) for name in ("s0", "s1")]
    return [*machine, ev.Submitted("s", **SERVICE, **terms), *pods[0], *pods[1], CONSOLIDATED[0]]


FOR_NODES = ev.Evicted("v0", ev.MISSING_NODES, "p0", ("m",))
BLAMES_PARENT = ev.Evicted("v0", ev.RECLAIM, "p0", detail=ev.PARENT_BORROWED)
TIE = [A, *running("v", queue="a"), *pending("p", queue="a", serves=True, names_priority=False)]
TIE_WON = ev.Evicted("v0", ev.PREEMPT, "p0", detail=ev.SERVICE)
SERVICE = {"is_service": True, "serves": True}
STRICT = [A, *on_machine(queue="a", priority=100, **SERVICE)]
AGING, FREEZE = ev.Template(expire_after=1000), ev.Freeze("@daily", (0,), 3600)
DRAINED, MARKED = ev.Evicted("v0", ev.NODE_DRAINED), ev.Marked("pool", ev.EMPTY)
CONSOLIDATED = [ev.Removes("pool", ev.UNDERUTILIZED, ("pool",)), DRAINED]
EXPIRED = [ev.Removes("pool", ev.EXPIRED), DRAINED]
NEWCOMER = [*pending("p"), ev.Bound("p0", "pool")]
SUCCESSOR = ev.Bound("p0", "n", ("gpu-0",))
FORCED = [
    NODE._replace(has_dra=True),
    *pending("v", grace=240),
    SUCCESSOR._replace(pod="v0"),
    10,
    ev.Forced("v0"),
    ev.Gone("v0"),
    *pending("p"),
]


def trickle(seconds):
    """Small jobs without GPUs overlap, and keep the CPUs from a job that borrows."""
    events = stream(seconds, *NO_QUOTAS, queue="b", gpus=0, cpus=30)
    return [one._replace(cpus=40) if one == ev.Submitted("w", "a") else one for one in events]


H100, T4 = NODE._replace(model="h100"), ev.NodeSet("m", 4, model="t4")
NO_QUOTAS = [ev.QueueSet(name, 0) for name in "abc"]
ONE_H100 = [H100, T4, with_h100(A, limit=1)]
H100_QUOTAS = [H100, T4, with_h100(A._replace(quota=4), quota=2), with_h100(B, quota=2)]
SMALL_NODE = ev.NodeSet("m", 1)
IN_VAIN = [*running("w"), *preempted("w0"), ev.Gone("w0"), ev.Gone("p0")]
LATER = ev.Acted("restart")
FULL = [*running("v", gpus=4), *pending("p", priority=1)]
LOOPED = [*running("v", gpus=4), *preempted("v0"), ev.Gone("v0"), ev.Gone("p0"), ev.Braked(900, "pg-v")]
AGAIN = [ev.Created("v1", "v", "v", 4), *bound("v", 1), *pending("q", priority=1), 200, LATER]
SHARES = [ev.NodeSet("n", 1, has_dra=True, rack=1), *pending("v", 3, 0.5, minimum=1)]
HALVES = [ev.NodeSet("n", 2, has_dra=True, has_mig=True), *pending("v", gpus=0.5, needs_mig=True), *pending("w")]
TAINTED = [*DEVICES, ev.NodeSet("n", 4, has_dra=True, tainted=("gpu-0",)), ev.Evicted("v0", ev.FAULTY)]
BORROWS_TAINTED = [
    *(A._replace(quota=0), B, DEVICES[0], *pending("v", 2, queue="a"), *pending("w", queue="a")),
    *(ev.Bound(pod, "n", (f"gpu-{index}",)) for index, pod in enumerate(("v0", "v1", "w0"))),
    *TAINTED[-2:],
]
FAILS = ev.Ended("v", has_failed=True)
POOL = ev.PoolSet(1, ev.NodeSet("pool", 4))
BESIDE_QUOTA = [
    *(A._replace(quota=4), B, OTHER_RACK._replace(gpus=1), *running("x", queue="a")),
    *(*pending("v", queue="a"), *pending("w", gpus=4, queue="a")),
]
QUOTA_KEPT = ev.Stopped(reserved=((ev.IN_QUEUES, ("w0",)), ("n", ("w0",))))
QUOTA_HELD = ev.Held(QUOTA_KEPT.reserved)
BESIDE_BORROWED = [*BESIDE_QUOTA, ev.NodeSet("o", 3), *pending("y", gpus=3, queue="b"), ev.Bound("y0", "o")]


def replica(index, revision=0, *, is_ready=True):
    """The events of a pod of the service s: it is created, and bound."""
    name = f"s{index}"
    return [ev.Created(name, "s", name, 1, revision=revision), ev.Bound(name, "n", is_ready=is_ready)]


def service(size=1, **terms):
    return [ev.Submitted("s", serves=True, **terms), *(one for index in range(size) for one in replica(index))]


def rolling(queue=A, gpus=2):
    """A non-preemptible service of two replicas, whose first new pod waits."""
    return [queue, *service(2, queue="a", priority=100), ev.Rolls("s", 1, gpus), replica(2, 1)[0]]


def behind_surge(gpus, *later, others=()):
    """A job waits beside the room of a new replica, which awaits a pod. Beside the old one it has to borrow."""
    old = service(queue="a", priority=100, is_service=True)
    new = [ev.Rolls("s", 1, gpus), ev.Created("s1", "s", "s1", gpus, revision=1)]
    others = others or [*running("v", gpus=2, queue="b"), *pending("p", queue="b")]
    return [A, B, *old, *others, *new, *later, reserved("s1"), 400, LATER]


def moved(*pods):
    return [*pending("p", gpus=4), *evicted(*pods, reason=ev.MOVED)]


def moved_and_preempted(mover):
    jobs = [*pending("p", gpus=4, queue="a", priority=1), *pending("q", gpus=4, queue="a")]
    return [A, *service(2, queue="a"), *jobs, ev.Evicted("s0", ev.MOVED, mover), ev.Evicted("s1", "Preempt", "p0")]


def second_turn(name, **how):
    """Ann runs a pod. Her next one and Bob's first wait for the last GPU, until one of them gets it."""
    full = [*running("x", gpus=2), *running("y"), *running("v", queue="a", user="ann")]
    both = [*pending("ann", queue="a", user="ann"), *pending("bob", queue="a", user="bob")]
    return [A._replace(fair_by="user"), *full, *both, 100, ev.Gone("y0"), ev.Bound(f"{name}0", "n", **how), 200, LATER]


UNNAMED = {"queue": "a", "names_priority": False}
LOADING = [*service(), *replica(1, is_ready=False)]
IN_OWN_QUEUE = [*running("v", gpus=2, queue="b"), *pending("p", queue="a")]
SURGED = [B, *rolling(), ev.Bound("s2", "n")]
BESIDE_SERVICE = [A, B, *service(priority=125, **UNNAMED), 5, *running("w", serves=True, **UNNAMED), ev.Ready("w0"), 10]
SEMI_GANG = [A, *running("v", 3, minimum=2, queue="a", is_semi=True)]
# A number is the time of the events after it.
SERVICE_CASES = {
    "one replica of two is moved": ("", [*service(2), *moved("s0")]),
    "both replicas are moved": ("outage", [*service(2), *moved("s0", "s1")]),
    "one is moved for the job that preempts the other": ("", moved_and_preempted("p0")),
    "one is moved for a third job while the other is preempted": ("outage", moved_and_preempted("q0")),
    "a replica is moved while the other loads": ("outage", [*LOADING, *moved("s0")]),
    "a replica is moved once the other is ready": ("", [*LOADING, 9, ev.Ready("s1"), *moved("s0")]),
    "a service is preempted by the priority that it names": ("", [A, *service(queue="a"), *preempted("s0", queue="a")]),
    "one that names none is preempted": ("outage right", [A, *service(**UNNAMED), *preempted("s0", queue="a")]),
    "it has no quota": ("", [A._replace(quota=0), *service(**UNNAMED), *preempted("s0", queue="a")]),
    "it loses a replica above its quota": ("", [A, B, *service(3, **UNNAMED), *reclaimed("s2")]),
    "it loses those within its quota too": (
        "outage",
        [A, *service(3, **UNNAMED), *preempted("s0", "s1", "s2", queue="a")],
    ),
    "it pays for what training has borrowed": ("outage right", [A, B, *service(**UNNAMED), *GANG, *reclaimed("s0")]),
    "it pays for the scale-up of an older one": ("outage", [*BESIDE_SERVICE, *replica(1), *reclaimed("w0")]),
    "the added replica is reclaimed": ("", [*BESIDE_SERVICE, *replica(1), *reclaimed("s1")]),
    "that replica waits beside room": ("waste", [*BESIDE_SERVICE, replica(1)[0], 400, ev.Stopped()]),
    "without queues it goes for a named priority": ("", [*service(names_priority=False), *preempted("s0")]),
    "it goes for a default class": (
        "outage right",
        [*service(names_priority=False), *preempted("s0", names_priority=False)],
    ),
    "a rollout at the quota waits beside room": ("rollout", [*rolling(), 400, ev.Stopped()]),
    "a rollout waits at the limit": ("", [*rolling(A._replace(limit=2)), 400, ev.Stopped()]),
    "a rollout would end above the quota": ("", [*rolling(gpus=3), 400, ev.Stopped()]),
    "a rollout has no idle room": ("", [*rolling(), *GANG, 400, ev.Stopped()]),
    "room is kept for a surge": ("", behind_surge(2)),
    "it is kept for one that alone exceeds the quota": ("waste", behind_surge(3)),
    "a surge cannot reclaim the room that it would lend": ("", behind_surge(2, B._replace(quota=0))),
    "nor can it preempt for that room": ("", behind_surge(2, others=IN_OWN_QUEUE)),
    "a new replica within the quota can": ("waste", behind_surge(2, A._replace(quota=3), others=IN_OWN_QUEUE)),
    "a later revision overtakes the surge": ("", behind_surge(2, ev.Rolls("s", 2, 2))),
    "it overtakes one that exceeds the quota": ("waste", behind_surge(3, ev.Rolls("s", 2, 2))),
    "a child waits for a surge that fits beside its driver": ("", behind_surge(2, others=running("v") + driver("d"))),
    "the surge needs the driver's GPUs": ("deadlock", behind_surge(2, others=driver("d", 2))),
    "the surge of a stuck rollout is reclaimed": ("", [*SURGED, *reclaimed("s2")]),
    "a ready replica is reclaimed in its place": ("right", [*SURGED, *reclaimed("s0")]),
    "a stuck rollout keeps another queue's quota": (
        "invert",
        [*SURGED, *pending("p", gpus=2, queue="b"), 400, ev.Stopped()],
    ),
    "a semi-preemptible gang loses its surplus": ("", [*SEMI_GANG, *preempted("v2", queue="a")]),
    "a semi-preemptible gang loses its minimum": ("right", [*SEMI_GANG, *preempted("v0", "v1", "v2", queue="a")]),
    "a job of Kueue preempts a placeholder": ("", [*running("v", priority=-1), *preempted("v0", is_kueues=True)]),
}
NEXT_WEEK = NODE._replace(maintenance=(600_000, 601_000))
HELD, CLOSING = A._replace(stop_policy=ev.HOLD), NODE._replace(maintenance=(600, 900))
LIMITED = [A._replace(max_run_time=100), B, *running("v", gpus=4, queue="a"), *pending("p", gpus=4, queue="a")]
CASES = SERVICE_CASES | {
    "a job runs on in a paused queue": ("", [A, *GANG, HELD, 100, LATER]),
    "it does so in a drained one": ("pause", [A, *GANG, A._replace(stop_policy=ev.DRAIN), 100, LATER]),
    "a stranger starts in a team's queue": ("tenant", [A, ev.Trespassed("stranger", "a")]),
    "a job starts in a paused queue": ("pause", [HELD, 100, *GANG]),
    "the user who has least goes first": ("", second_turn("bob")),
    "the other user does": ("turn", second_turn("ann")),
    "that pod has had its turn in a plan for a node": ("", second_turn("ann", was_planned=True)),
    "a job ends before a maintenance": ("", [CLOSING, 10, *running("v", declared=500)]),
    "it runs into it": ("maintenance", [CLOSING, 10, *running("v", declared=600)]),
    "it runs into one next week": ("maintenance", [NEXT_WEEK, 10, *running("v", declared=700_000)]),
    "its run time is unknown": ("", [NEXT_WEEK, 10, *running("v")]),
    "it is unknown on the last day": ("maintenance", [CLOSING, 10, *running("v")]),
    "its queue's maximum ends it in time": ("", [A._replace(max_run_time=100), CLOSING, 10, *running("v", queue="a")]),
    "a replica starts before a maintenance": ("", [CLOSING, 10, *running("v", serves=True, is_service=True)]),
    "it starts during one": ("maintenance", [CLOSING, 700, *running("v", serves=True, is_service=True)]),
    "room is kept for the end of a maintenance": ("", kept_for_window()),
    "it is kept from a job that ends before": ("waste", kept_for_window(declared=500)),
    "a job yields after its maximum run time": ("", [*LIMITED, 100, *evicted("v0", reason=ev.OVERRUN)]),
    "it yields before that": ("right", [*LIMITED, 50, *evicted("v0", reason=ev.OVERRUN)]),
    "a higher priority preempts": ("", [*running("v"), *preempted("v0")]),
    "an equal priority preempts": ("cause right", [*running("v"), *preempted("v0", priority=0)]),
    "a non-preemptible job is preempted": (
        "right",
        [A, *running("v", queue="a", priority=100), *preempted("v0", priority=125, queue="a")],
    ),
    "a system pod preempts it": ("", [A, *running("v", queue="a", priority=100), *preempted("v0", **SYSTEM)]),
    "a surplus pod goes within the min-runtime": ("", [*YOUNG, 50, *preempted("v1", queue="a")]),
    "a whole job goes within it": ("right", [*YOUNG, 50, *preempted("v0", "v1", queue="a")]),
    "a whole job goes after it": ("", [*YOUNG, 100, *preempted("v0", "v1", queue="a")]),
    "a budget allows one victim": ("", [*running("v", 3, minimum=1, budget=2), *preempted("v2")]),
    "it does not allow two": ("right", [*running("v", 3, minimum=1, budget=2), *preempted("v1", "v2")]),
    "a budget keeps no borrowed GPUs": ("", [A, B, *GUARDED, *reclaimed("v2")]),
    "it keeps them from a job above its quota": ("right fair", [A, B._replace(quota=0), *GUARDED, *reclaimed("v2")]),
    "it keeps them from a move": ("right", [A, B, *GUARDED, *pending("p", queue="b"), *evicted("v2", reason=ev.MOVED)]),
    "a queue above its quota loses a gang": ("", [A, B, *running("v", 3, queue="a"), *reclaimed("v0", "v1", "v2")]),
    "a queue within its quota does": ("cause quota", [A, B, *GANG, *reclaimed("v0", "v1")]),
    "it is promised more": (
        "",
        [A, B, *GANG, *pending("w", queue="a"), ev.Nominated("w0", "n"), *reclaimed("v0", "v1")],
    ),
    "the job takes that promise too": ("", displacing(3, "n")),
    "the promise was too small to be the last victim": ("cause quota", displacing(2, "n")),
    "the promise could not be reclaimed": ("cause quota", displacing(3, "n", priority=100)),
    "the promise has ended before": ("cause quota", displacing(3, "n", 2)),
    "the job takes another node": ("cause quota", displacing(3, "m")),
    "a second victim is within the quota": (
        "cause quota",
        [A, B, *GANG, *running("w", queue="a"), *running("x", queue="a"), *reclaimed("w0", "x0", "v0", "v1")],
    ),
    "the queue that borrows pays for its parent": ("", [*TREE, *GANG, *running("w", queue="c"), *reclaimed("w0")]),
    "its sibling does": ("quota", [*TREE, *GANG, *running("w", queue="c"), *reclaimed("v0", "v1")]),
    "a job over its limit reclaims": (
        "right",
        [A, B._replace(limit=0), *running("v", 3, minimum=1, queue="a"), *reclaimed("v2")],
    ),
    "a broken gang goes after its grace period": ("", [*BROKEN, 70, *stale("v0")]),
    "it goes before that": ("right", [*BROKEN, 60, *stale("v0")]),
    "it goes while its owner backs off": ("right", [*BROKEN, ev.BacksOff("v", 90), 70, *stale("v0")]),
    "it stays": ("part", [*BROKEN, 1000, ev.Stopped()]),
    "it awaits the min-runtime of a victim": ("", [*awaiting(), 1000, LATER]),
    "it stays after that": ("invert part", [*awaiting(), 1400, LATER]),
    "it awaits one of two hours": ("part", [*awaiting(7200), 1000, LATER]),
    "it awaits a job of its own priority": ("part", [*awaiting(priority=1), 1000, LATER]),
    "it awaits a job within its quota": ("part", [*awaiting(queue="b"), 1000, LATER]),
    "it awaits a victim on a node of no use": ("part", [*awaiting(node="m"), 1000, LATER]),
    "it awaits a victim that has gone": ("waste part", [*awaiting(), 20, ev.Gone("w0"), 1000, LATER]),
    "it awaits the back-off of a victim": ("", [*IN_VAIN, *awaiting(0), ev.Braked(900, "pg-w"), 1000, LATER]),
    "it stays during its own back-off": ("", [*BROKEN, ev.Braked(900, "pg-v"), 1000, LATER]),
    "it stays during that of another job": ("part", [*BROKEN, *running("w"), ev.Braked(900, "pg-w"), 1000, LATER]),
    "it stays while its owner backs off": ("", [*BROKEN, ev.BacksOff("v", 610), 670, *stale("v0")]),
    "it stays while one of two Jobs backs off": (
        "",
        [*BROKEN, ev.BacksOff("v", 610), ev.BacksOff("v", 30), 670, *stale("v0")],
    ),
    "it goes while one of them does": (
        "right",
        [*BROKEN, ev.BacksOff("v", 610), ev.BacksOff("v", 30), 100, *stale("v0")],
    ),
    "a whole gang goes as stale": ("right", [*GANG, 100, *stale("v0", "v1")]),
    "a gang whose minimum was raised stays": ("", [*GANG, ev.Needs("v", {"": 3}), 1000, ev.Stopped()]),
    "it goes as stale": ("right", [*GANG, ev.Needs("v", {"": 3}), 100, *stale("v0", "v1")]),
    "it loses a member in the second of the edit, and stays": ("", [*RAISED, ev.Gone("v1"), 1000, ev.Stopped()]),
    "or goes": ("", [*RAISED, ev.Gone("v1"), 100, *stale("v0")]),
    "it loses one later, and stays": ("part", [*RAISED, 11, ev.Gone("v1"), 1000, ev.Stopped()]),
    "it returns by its old minimum": (
        "part",
        [*GANG, ev.Needs("v", {"": 3}), ev.Gone("v0"), ev.Gone("v1"), *pending("v", 3)[2:], *bound("v", 0, 1)],
    ),
    "it starts in the second of the edit": ("", [*pending("v", 2), ev.Needs("v", {"": 3}), *bound("v", 0, 1)]),
    "it starts by the old minimum later": ("part", [*pending("v", 2), ev.Needs("v", {"": 3}), 5, *bound("v", 0, 1)]),
    "half a gang is bound": ("part", [*pending("v", 2), *bound("v", 0)]),
    "half a gang is evicted": ("part", [*running("v", 2), *preempted("v1")]),
    "a replica is bound and evicted whole": ("", [*HOSTS, *bound("v", 0, 1, 2, 3), *preempted("v2", "v3")]),
    "half a replica is bound": ("part", [*HOSTS, *bound("v", 0, 1, 2)]),
    "half a replica is evicted": ("part", [*HOSTS, *bound("v", 0, 1, 2, 3), *preempted("v3")]),
    "workers follow their leader": ("", [*LEADER, 100, *WORKERS, *bound("v", 1, 2), 1000, ev.Stopped()]),
    "only one does": ("part", [*LEADER, 100, *WORKERS, *bound("v", 1)]),
    "the leader has started in vain": ("right", [*LEADER, *WORKERS, 100, *stale("v0")]),
    "a leader borrows the room that has moved": ("", reclaimed_leader("a", "a")),
    "that room is held no more": ("cause quota", reclaimed_leader()),
    "only another queue has places": ("cause quota", reclaimed_leader("b", "b")),
    "the leader's room was lost": ("", [*LEADER, *WORKERS, 5, ev.Acted("lose", "m"), 100, *stale("v0")]),
    "a job is evicted three times": ("", restarted(3)),
    "and a fourth time": ("rest", restarted(4)),
    "the history does not end": ("rest", [ev.Stopped(is_at_rest=False)]),
    "work goes on at rest": ("quiet", [ev.Stopped(work=((3000.0, "an attempt of v0"),))]),
    "a moved pod returns": ("", [A, B, *MOVED, ev.Created("v1", "v", "v", 1), *bound("v", 1), ev.Stopped()]),
    "it stays pending": ("moved", [A, B, *MOVED, *bound("p", 0), ev.Created("v1", "v", "v", 1), ev.Stopped()]),
    "a waiting member takes its new place at once": ("", [*ELASTIC, SPARE, 10, *bound("v", 1), *GIVES_WAY]),
    "that member is smaller": ("moved", [*ELASTIC, SPARE._replace(gpus=0), 10, *bound("v", 1), *GIVES_WAY]),
    "it had a place of its own": (
        "moved",
        [*ELASTIC, SPARE, ev.Nominated("v1", "n"), 10, *bound("v", 1), *GIVES_WAY],
    ),
    "it started together with the moved pod": ("moved", [*ELASTIC[:-1], SPARE, *bound("v", 0, 1), *GIVES_WAY]),
    "it started before the move was decided": (
        "moved",
        [*ELASTIC, SPARE, 10, *bound("v", 1), *pending("q", gpus=4, queue="b"), *GIVES_WAY],
    ),
    "a later stage awaits the replacement of its terminating pod": ("", [*STAGE_LEAVES, ev.Stopped()]),
    "the replacement exists": ("start", [*STAGE_LEAVES, WORKERS[0]._replace(pod="v3"), ev.Stopped()]),
    "the terminating pod is gone": ("start", [*STAGE_LEAVES, ev.Gone("v1"), ev.Stopped()]),
    "it is of the first stage": (
        "start",
        [*LEADER[:3], ev.Deleted("v0"), LEADER[2]._replace(pod="v3"), ev.Stopped()],
    ),
    "a moved workload fails": ("moved failure", [A, B, *MOVED, FAILS]),
    "a stranger takes the place of a failed pod": (
        "place",
        [A, B, *CRASHED, *running("p", queue="b"), 70, *stale("v0")],
    ),
    "it does so after another node was cordoned": (
        "place",
        [A, B, *CRASHED, ev.Acted("cordon", "m"), *running("p", queue="b"), 70, *stale("v0")],
    ),
    "it does so after a restart": (
        "place",
        [A, B, ev.Down(20), *CRASHED, 20, *running("p", queue="b"), 80, *stale("v0")],
    ),
    "all of the gang has ended unseen": (
        "",
        [A, B, ev.Down(20), *CRASHED, ev.Deleted("v0"), ev.Gone("v0"), 20, *running("p", queue="b"), ev.Stopped()],
    ),
    "the scheduler stops in the instant of the failure": (
        "",
        [A, B, *CRASHED, ev.Down(20), ev.Deleted("v0"), ev.Gone("v0"), 20, *running("p", queue="b"), ev.Stopped()],
    ),
    "it stops a second later": (
        "place",
        [A, B, *CRASHED, 1, ev.Down(20), ev.Deleted("v0"), ev.Gone("v0"), 20, *running("p", queue="b"), ev.Stopped()],
    ),
    "a higher priority takes it": ("", [A, B, *CRASHED, *running("p", queue="a", priority=1), 70, *stale("v0")]),
    "the failed pod's GPU is tainted": ("", crashed_with_tainted("1", "2")),
    "another GPU is tainted": ("place", crashed_with_tainted("2")),
    "a gang waits beside room": ("start", [*pending("v", 2, 2), ev.Stopped()]),
    "the room is reserved for another job": (
        "",
        [*pending("v", 2, 2), *pending("w", 3, 2), ev.Stopped(reserved=(("n", ("w0",)),))],
    ),
    "the room in its queue is reserved": (
        "",
        [
            A._replace(limit=4),
            *running("x", queue="a"),
            *pending("v", queue="a"),
            *pending("w", gpus=4, queue="a"),
            ev.Stopped(reserved=((ev.IN_QUEUES, ("w0",)),)),
        ],
    ),
    "its quota is kept for a job that nobody has passed": ("start", [*BESIDE_QUOTA, QUOTA_KEPT]),
    "another queue has passed it": ("", [*BESIDE_QUOTA, reserved("w0"), *running("y", queue="b"), QUOTA_KEPT]),
    "another queue only borrows elsewhere": ("start", [*BESIDE_BORROWED, QUOTA_HELD, QUOTA_KEPT]),
    "and that lasts": ("waste", [*BESIDE_BORROWED, QUOTA_HELD, 400, LATER]),
    "its own queue has passed it as well": ("", [*BESIDE_BORROWED, *running("z", queue="a"), QUOTA_HELD, 400, LATER]),
    "but it keeps no quota": ("waste", [*BESIDE_BORROWED, *running("z", queue="a"), reserved("w0"), 400, LATER]),
    "it is reserved for nobody": ("leak", [ev.Stopped(reserved=(("n", ()),))]),
    "it fits into no rack": ("", [OTHER_RACK, *pending("v", 3, 2, in_one_rack=True), ev.Stopped()]),
    "it is split over racks": (
        "part",
        [OTHER_RACK, *pending("v", 2, in_one_rack=True), *bound("v", 0), ev.Bound("v1", "m")],
    ),
    "it is too large": ("", [*pending("v", 3, 2), ev.Stopped()]),
    "it is over its limit": ("", [A._replace(limit=3), *pending("v", 2, 2, queue="a"), ev.Stopped()]),
    "it is bound over its limit": ("limit", [A._replace(limit=3), *running("v", 2, gpus=2, queue="a")]),
    "two pods have two devices": ("", [*DEVICES, ev.Bound("v1", "n", ("gpu-1",))]),
    "a terminating pod's device is given out": (
        "device",
        [*DEVICES, ev.Deleted("v0"), ev.Bound("v1", "n", ("gpu-0",))],
    ),
    "a pod gets no device": ("device", [*DEVICES, ev.Bound("v1", "n")]),
    "a device plugin is overdrawn": ("device", running("v", 5)),
    "two shares fill a GPU": ("", [*SHARES, *(ev.Bound(f"v{i}", "n", ("gpu-0",)) for i in range(2))]),
    "a third is added": ("device", [*SHARES, *(ev.Bound(f"v{i}", "n", ("gpu-0",)) for i in range(3))]),
    "a GPU is given beside a partition": (
        "",
        [*HALVES, ev.Bound("v0", "n", ("gpu-0-mig-0",)), ev.Bound("w0", "n", ("gpu-1",))],
    ),
    "it is that of the partition": (
        "device",
        [*HALVES, ev.Bound("v0", "n", ("gpu-0-mig-0",)), ev.Bound("w0", "n", ("gpu-0",))],
    ),
    "a NodePool reaches its limit": ("", [POOL, ev.NodeSet("pool-1", 4)]),
    "it exceeds it": ("limit", [POOL, ev.NodeSet("pool-1", 4), ev.NodeSet("pool-2", 4)]),
    "a reservation awaits a driver and keeps its child out": (
        "deadlock",
        [*driver("d"), *pending("w", gpus=4), reserved("w0"), 400, LATER],
    ),
    "the child passes": ("", [*driver("d"), *pending("w", gpus=4), reserved("w0"), 5, *bound("d", 1), 400, LATER]),
    "drivers fill the cluster": ("deadlock", [*driver("d", 2), *driver("e", 2), 400, LATER]),
    "a job that will end shares it with one": ("", [*driver("d", 2), *running("v", gpus=2), 400, LATER]),
    "small jobs pass a large one for a while": ("", stream(2500)),
    "they keep passing": ("starve", stream(3000)),
    "they have a higher priority": ("", stream(3000, priority=1)),
    "they are of another queue, and it has no quota": ("", stream(3000, A, B, queue="b")),
    "it has the quota": ("starve", stream(3000, A._replace(quota=4), B._replace(quota=1), queue="b")),
    "they use up the limit of its own queue": (
        "starve",
        stream(3000, OTHER_RACK, A._replace(quota=1, limit=4), queue="a"),
    ),
    "they are within its queue's quota, and it is not": ("", stream(3000, A, queue="a")),
    "room is kept from a job that might delay the large one": ("", kept_out()),
    "the large one awaits a service": ("waste", kept_out({"is_service": True})),
    "it awaits a pod that is a month old": ("waste", [*running("v"), 30 * 86_400, *kept_out()[4:-2], 2_592_400, LATER]),
    "it may evict the small job": ("waste", kept_out(priority=-1)),
    "a budget would protect that": ("", kept_out(priority=-1, budget=1)),
    "it may reclaim the small job": ("waste", beside_borrower({"queue": "a"}, {"queue": "b"}, queue="a")),
    "it is Kueue's, and may not": ("", beside_borrower({"queue": "a"}, {"queue": "b"}, is_kueues=True)),
    "it is Kueue's, and awaits a service that borrows": (
        "waste",
        beside_borrower({"queue": "b", "is_service": True}, {"queue": "a"}, is_kueues=True),
    ),
    "the small job ends before the awaited pod": ("waste", kept_out({"declared": 3000}, declared=600)),
    "it ends after it": ("", kept_out({"declared": 3000}, declared=3600)),
    "room is kept for nobody": ("waste", [*pending("p"), 400, LATER]),
    "a pod terminates in that room": ("", idle_beside(*running("v"), ev.Deleted("v0"))),
    "it terminates on another node": ("waste", idle_beside(*on_m("v"), ev.Deleted("v0"))),
    "a place is held in that room": ("", idle_beside(ev.Held(places=(ev.Place("n"),)))),
    "it is held for a moment": ("waste", idle_beside(200, ev.Held(places=(ev.Place("n"),)), 210, ev.Held())),
    "it is held on another node": ("waste", idle_beside(ev.Held(places=(ev.Place("m"),)))),
    "another node is promised": (
        "waste",
        idle_beside(*on_m("v"), *pending("q", priority=1), ev.Nominated("q0", "m"), *evicted("v0", by="q0")),
    ),
    "another node is reserved for an incomplete job": (
        "waste",
        idle_beside(*pending("w", minimum=2), ev.Held((("m", ("w0",)),))),
    ),
    "another node rejects pods": ("waste", idle_beside(*on_m("v"), *[ev.Acted(ev.REJECT, "v0")] * 3)),
    "another job crashes meanwhile": ("waste", idle_beside(*on_m("v"), 200, ev.Acted("crash", "v0"), ev.Gone("v0"))),
    "a surplus pod waits beside room": ("waste", [*pending("v", 2, minimum=1), *bound("v", 0), 400, LATER]),
    "a reservation keeps a higher priority out": ("waste", kept_out(priority=1)),
    "a borrower's keeps out a job within its quota": (
        "waste",
        beside_borrower({"queue": "a"}, {"queue": "a"}, queue="b"),
    ),
    "fractions reserve in vain": ("waste", reserving_beside_service(gpus=0.75)),
    "an LWS does": ("waste", reserving_beside_service(is_lws=True)),
    "a large job starts elsewhere while one starves": ("starve", beside_stream(*on_m("x", queue="b"))),
    "another node is cordoned": (
        "starve",
        beside_stream(ev.Acted("cordon", "m"), SMALL_NODE._replace(is_cordoned=True)),
    ),
    "another queue is edited": ("starve", beside_stream(ev.Acted("quota", "b"), B._replace(quota=1))),
    "its own queue is": ("", beside_stream(ev.Acted("quota", "a"), A._replace(quota=5))),
    "a job above its quota starves behind a queue above its share": (
        "starve",
        stream(3000, A._replace(weight=9), B._replace(quota=0), queue="b"),
    ),
    "a job waits within its fair share": ("share", sharing()),
    "it is larger than that": ("", sharing(gpus=3)),
    "the other queue's safe pod is part of that queue's share": ("share", after_lowered_quota("Aaaa", 2)),
    "its own queue's safe pods are its whole share": ("", after_lowered_quota("BBaa", 1)),
    "the other queue weighs more": ("", sharing(weight=3)),
    "a third queue asks for its share": ("", sharing(*pending("q", gpus=4, queue="c"))),
    "its pod fits no node": ("phantom", sharing(*pending("q", gpus=5, queue="c"))),
    "its replicas are non-preemptible, and beyond its quota": (
        "phantom",
        sharing(*pending("q", gpus=4, queue="c", priority=100)),
    ),
    "it asks for a model that nobody has": ("share", sharing(*pending("q", gpus=4, queue="c", model="h200"))),
    "a borrower reclaims from a queue above its share": (
        "",
        [*NO_QUOTAS, *running("v", gpus=3, queue="a"), *pending("q", 2, queue="b"), *reclaimed("v0")],
    ),
    "nobody else gains by it": ("even", [*NO_QUOTAS, *running("v", gpus=3, queue="a"), *reclaimed("v0")]),
    "that queue is within its share": ("fair", [*NO_QUOTAS, *running("v", gpus=2, queue="a"), *reclaimed("v0")]),
    "it is so by what others run on a cordoned node": ("fair", beside_cordoned()),
    "that node is drained": ("", beside_cordoned(ev.Deleted("q0"))),
    "it has 3 of 9 GPUs, of which one is tainted and in use": ("fair", beside_tainted(9)),
    "it has 3 of 8 such GPUs": ("", beside_tainted(8)),
    "a job waits for its part of one model, while another is idle": ("share", beside_t4()),
    "partitions are idle": ("share", beside_t4(t4=T4._replace(has_dra=True, has_mig=True, is_split=True), model="")),
    "it wants more than its part of the model": ("", beside_t4(gpus=3)),
    "its queue has all of the other model": ("", beside_t4(*on_m("q", gpus=4, queue="b"))),
    "both have half of that": ("share", beside_t4(*on_m("q", gpus=2, queue="b"), *on_m("r", gpus=2, queue="a"))),
    "it is at its limit of the idle model": (
        "share",
        beside_t4(ev.QueueSet("b", 0, models=(ev.ModelTerms("t4", limit=1),)), *on_m("q", queue="b"), model="", gpus=1),
    ),
    "it could use the idle model": ("waste", beside_t4(model="")),
    "its queue may not": ("share", beside_t4(ev.QueueSet("b", 0, models=(ev.ModelTerms("t4", limit=0),)), model="")),
    "a pod gets another model than it asks for": ("device", [H100, *running("v", model="t4")]),
    "a queue reaches its limit of a model": ("", [*ONE_H100, *running("v", queue="a"), *on_m("w", queue="a")]),
    "it exceeds that": ("limit", [*ONE_H100, *running("v", 2, queue="a")]),
    "its child does": ("limit", [*ONE_H100, B._replace(parent="a"), *running("v", 2, queue="b")]),
    "a gang waits at that limit": ("", [*ONE_H100, *pending("v", 6, queue="a"), 400, ev.Stopped()]),
    "it fits on both models together": ("waste start", [*ONE_H100, *pending("v", 5, queue="a"), 400, ev.Stopped()]),
    "a queue above its quota of a model loses it": (
        "",
        [*H100_QUOTAS, *running("v", gpus=3, queue="a"), *reclaimed("v0")],
    ),
    "it only borrows another model": (
        "cause quota",
        [*H100_QUOTAS, *running("v", gpus=2, queue="a"), *on_m("w", gpus=4, queue="a"), *reclaimed("v0")],
    ),
    "a job waits for its quota of a model": (
        "invert",
        [*H100_QUOTAS, *running("v", gpus=4, queue="a"), *pending("p", queue="b", model="h100"), 200, LATER],
    ),
    "a queue with a mistyped parent loses its quota": (
        "cause quota",
        [A, B, *GANG, A._replace(parent="x"), *reclaimed("v0", "v1")],
    ),
    "its next job waits": ("start", [A, *GANG, A._replace(parent="x"), *pending("p", queue="a"), ev.Stopped()]),
    "it was idle at the edit": ("", [A, A._replace(parent="x"), *pending("p", queue="a"), 400, ev.Stopped()]),
    "a service bears the loss of a node alone": ("loss", [*after_drain(serves=True), 200, LATER]),
    "a batch job does": ("", [*after_drain(), 200, LATER]),
    "the service shares it": ("", [*after_drain(serves=True), FOR_NODES]),
    "the batch job shares it": ("cause quota", [*after_drain(), FOR_NODES]),
    "the record says that its victim had borrowed": (
        "cause",
        [*after_drain(serves=True), *evicted("v0", reason="Reclaim")],
    ),
    "it names a node that is there": ("cause", [*after_drain(serves=True), FOR_NODES._replace(nodes=("n",))]),
    "it names no node": ("cause", [*after_drain(serves=True), FOR_NODES._replace(nodes=())]),
    "the service takes a bare pod": ("missing", [*short_of_nodes(is_bare=True, gpus=4), FOR_NODES]),
    "it stops a gang": ("missing", [*short_of_nodes(size=2, gpus=2), FOR_NODES, FOR_NODES._replace(pod="v1")]),
    "it takes a gang's surplus": ("", [*short_of_nodes(size=4, minimum=2), FOR_NODES]),
    "a cause is not on the list": (
        "cause",
        [A, *running("v", queue="a"), *pending("p", queue="a", priority=1), *evicted("v0", reason="New")],
    ),
    "a preemption is recorded as a reclaim": (
        "cause",
        [A, *running("v", gpus=3, queue="a"), *pending("p", queue="a", priority=1), *evicted("v0", reason="Reclaim")],
    ),
    "the record names a priority where a service has won a tie": (
        "cause",
        [*TIE, TIE_WON._replace(detail=ev.PRIORITY)],
    ),
    "it names the service": ("", [*TIE, TIE_WON]),
    "the record blames a parent that is within its quota": (
        "cause",
        [A, B, *running("v", gpus=3, queue="a"), *pending("p", queue="b"), BLAMES_PARENT],
    ),
    "a pod is moved whose queue is over its limit": (
        "refused",
        [A, B, *MOVED[:3], MOVED[3], A._replace(quota=0, limit=0), *MOVED[4:]],
    ),
    "a replica is drained whose queue has lost its quota": ("refused", [*STRICT, A._replace(quota=0), *CONSOLIDATED]),
    "it has kept it": ("", [*STRICT, *CONSOLIDATED]),
    "a job of unknown length restarts after two hours": ("saving", [*on_machine(), 7200, *CONSOLIDATED]),
    "it does so after ten minutes": ("", [*on_machine(), 600, *CONSOLIDATED]),
    "it has declared a day": ("", [*on_machine(declared=86_400), 7200, *CONSOLIDATED]),
    "the new node uses up the saving": (
        "saving",
        [*on_machine(), 600, ev.Bought("new", 600, 3.5, replaces=("pool",)), ev.NodeSet("new", 2), *CONSOLIDATED],
    ),
    "all replicas are drained for a saving": ("outage", both_replicas_consolidated()),
    "their budget lets them go one by one": ("", both_replicas_consolidated(budget=1)),
    "the node's grace period cuts that short": ("outage", both_replicas_consolidated(grace=200, budget=1)),
    "it does so because the pods need time to end": ("outage", both_replicas_consolidated(grace=1810, budget=1)),
    "a bare pod is lost for a saving": ("saving", [*on_machine(is_bare=True), *CONSOLIDATED]),
    "a pod is drained from a node that stays": ("cause", [*on_machine(), DRAINED]),
    "a node goes as expired before its time": ("cause", [*on_machine(**SERVICE), 500, *EXPIRED]),
    "a node goes as drifted, and has not": ("cause", [*on_machine(**SERVICE), ev.Removes("pool", ev.DRIFTED)]),
    "an expired node is drained of its service": ("", [*on_machine(AGING, **SERVICE), 1000, *EXPIRED]),
    "it is drained of its job": ("retire", [*on_machine(AGING), 1000, *EXPIRED]),
    "its grace period is over": ("", [*on_machine(AGING._replace(grace=600)), 1600, *EXPIRED]),
    "it outlasts its grace period": ("retire", [*on_machine(AGING._replace(grace=600)), 2600, LATER]),
    "it waits for its job": ("", [*on_machine(AGING), 9000, LATER]),
    "it stays after its job": ("retire", [*on_machine(AGING), 9000, ev.Gone("v0"), 10_000, LATER]),
    "it takes a new pod": ("retire", [*on_machine(AGING), 1200, *NEWCOMER]),
    "a drifted node does": ("retire", [*on_machine(), ev.Upkeep(ev.Template(1)), 200, *NEWCOMER]),
    "a budget keeps it from closing": ("", [*on_machine(), ev.Upkeep(ev.Template(1), FREEZE), 200, *NEWCOMER]),
    "a node is to go within a budget's schedule": ("freeze", [ev.Upkeep(freeze=FREEZE), 3599, MARKED]),
    "it is to go after that": ("", [ev.Upkeep(freeze=FREEZE), 3600, MARKED]),
    "a GPU is given away in the grace period of a forced deletion": ("forced", [*FORCED, 100, SUCCESSOR]),
    "that is over": ("", [*FORCED, 250, SUCCESSOR]),
    "one role starts without the other": ("roles", [*roles("decode"), 5, LATER]),
    "both start together": ("", [*roles("decode", "prefill"), 5, LATER]),
    "a submitter has no room beside its cluster": ("submit", [*SUBMITTING, 60, LATER]),
    "its node was cordoned": ("", [*SUBMITTING, NODE._replace(is_cordoned=True), 60, LATER]),
    "a job waits at rest for the place of a submitter": ("", beside_place(has_submitter=True)),
    "that place is for nobody": ("start", beside_place()),
    "a job within its quota waits for a pod without GPUs": ("strand", [*stranded(), 200, LATER]),
    "that pod is not preemptible": ("", [*stranded(priority=100), 400, ev.Stopped()]),
    "the job is above its quota": ("", [*stranded(gpus=3), 400, ev.Stopped()]),
    "the pod without GPUs goes": ("", [*stranded(), *evicted("v0", reason="Reclaim")]),
    "it goes, though the job has CPUs enough": ("right", [*stranded(cpus=0), *evicted("v0", reason="Reclaim")]),
    "it goes for a job without GPUs": ("right", [*stranded(gpus=0), *evicted("v0", reason="Reclaim")]),
    "both get the CPUs": ("device", [*stranded(), *bound("p", 0)]),
    "jobs without GPUs pass a borrower for a while": ("", trickle(2500)),
    "they never stop": ("starve", trickle(3000)),
    "the only victim would take its queue below the quota": (
        "invert",
        [A, B, *running("v", gpus=4, queue="a"), *pending("p", queue="b"), 200, LATER],
    ),
    "a promise awaits a pod that is not in its way": (
        "invert",
        idle_beside(*on_m("v"), ev.Deleted("v0"), ev.Nominated("p0", "n")),
    ),
    "a job waits, though it may preempt": ("invert", [*FULL, 200, LATER]),
    "it waits, though it may reclaim": (
        "invert",
        [A._replace(quota=0), B, *running("v", gpus=4, queue="a"), *pending("p", queue="b"), 200, LATER],
    ),
    "a budget protects the victim": ("", [*running("v", gpus=4, budget=1), *FULL[4:], 200, LATER]),
    "a budget does not protect a borrower": (
        "invert",
        [A._replace(quota=0), B, *running("v", gpus=4, queue="a", budget=1), *pending("p", queue="b"), 200, LATER],
    ),
    "a min-runtime does": (
        "",
        [
            A._replace(preempt_after=600),
            *running("v", gpus=4, queue="a"),
            *pending("p", priority=1, queue="a"),
            700,
            LATER,
        ],
    ),
    "the victim is terminating": ("", [*FULL, ev.Nominated("p0", "n"), *evicted("v0"), 200, LATER]),
    "it is gone": ("invert", [*FULL, ev.Nominated("p0", "n"), *evicted("v0"), ev.Gone("v0"), 200, LATER]),
    "the back-off spares a job that was evicted in vain": ("", [*LOOPED, *AGAIN]),
    "it spares one whose eviction was of use": ("invert", [*LOOPED[:-2], *bound("p", 0), *LOOPED[-2:], *AGAIN]),
    "a job survives the eviction from a faulty GPU": ("", TAINTED),
    "it fails of it": ("failure", [*TAINTED, FAILS]),
    "it fails at the end of a pod that was deleted before": (
        "",
        [*TAINTED[:-1], ev.Acted("delete", "v1"), ev.Deleted("v1"), TAINTED[-1], 10, ev.Gone("v1"), FAILS],
    ),
    "it fails of a reclaim in the same moment": ("", [*BORROWS_TAINTED, *reclaimed("v1"), FAILS]),
    "that reclaim takes another job": ("failure", [*BORROWS_TAINTED, *reclaimed("w0"), FAILS]),
    "it fails after another node was cordoned": ("failure", [*TAINTED, ev.Acted("cordon", "m"), FAILS]),
    "it fails of a crash": ("", [*TAINTED, ev.Acted("crash", "v1"), FAILS]),
    "a job fails as stale without a place for its replacement": (
        "",
        [*BROKEN, *running("w", gpus=3), ev.Created("v2", "v", "v", 1), 70, *stale("v0"), FAILS],
    ),
    "a gang is evicted while its node boots": ("launch", [*BOOTING, 70, *stale("v0")]),
    "it is evicted after that": ("", [*BOOTING, 700, *stale("v0")]),
    "it waits far beyond the launch": ("part", [*BOOTING, 1600, *stale("v0")]),
    "a leader waits alone beside an autoscaler": ("", [ev.Autoscaled(), *LEADER, 2000, ev.Stopped()]),
    "two leaders fill the last node": ("launch", [ev.Autoscaled(), *LEADER, *SECOND_LEADER, 2000, ev.Stopped()]),
    "a pod follows three rejected ones": ("reject", [*REJECTED, 200, *bound("v", 3)]),
    "it does so after twelve minutes": ("", [*REJECTED, 721, *bound("v", 3)]),
    "a pod gives way in a collision": ("", [*COLLIDED, YIELDED]),
    "so does its replacement of the same name": ("", [*COLLIDED, YIELDED, ev.Gone("v0"), *COLLIDED[2:-1], 4, YIELDED]),
    "the collision is over": ("right", [*COLLIDED, ev.Acted(ev.PART, "v0"), YIELDED]),
    "there is a place": ("failure", [*BROKEN, ev.Created("v2", "v", "v", 1), 70, *stale("v0"), FAILS]),
}


def timed(events):
    history, time = [(0, NODE)], 0
    for one in events:
        if isinstance(one, int):
            time = one
        else:
            history.append((time, one))
    return history


@pytest.mark.parametrize(("broken", "events"), CASES.values(), ids=list(CASES))
def test_the_checker_finds_the_planted_fault_and_no_other(broken, events):
    assert [one.invariant for one in violations(timed(events))] == broken.split()


def test_the_account_leaves_out_faults_and_names_what_was_not_judged():
    waited = Counter()
    events = [*running("v"), *pending("p", gpus=4), ev.Down(1800), 4500, ev.Deleted("v0"), 5400, ev.Gone("v0")]

    assert violations(timed(events), waited) == []
    assert account(waited).splitlines() == [
        "judged 75.0% of the 1.0 hours that jobs waited outside faults (0.5 more in faults)",
        "  75.0% judged: it has neither room nor victims",
        "  25.0% not judged: a pod terminates in its room",
    ]


def test_each_invariant_has_a_planted_fault():
    planted = {name for broken, _ in CASES.values() for name in broken.split()}

    assert planted >= INVARIANTS.keys() - {PROMISE}, "tests/guarantee plants the rest"


def test_the_checker_imports_nothing_of_the_scheduler_but_the_list_of_causes():
    support, library = (Path(one.__file__).parents[1] for one in (dra_histories, dra_scheduling))
    files = support.glob("dra_histories/checker/**/[a-z]*.py")
    modules = ", ".join(".".join(one.relative_to(support).with_suffix("").parts) for one in files)
    program = f"import sys; sys.path[:0] = {[str(support), str(library)]}; import {modules}; print(*sys.modules)"

    ended = subprocess.run([sys.executable, "-I", "-S", "-c", program], capture_output=True, text=True, check=True)

    ours = {name for name in ended.stdout.split() if name.partition(".")[0] not in sys.stdlib_module_names}
    causes = {"dra_scheduling", "dra_scheduling.model", "dra_scheduling.model.eviction_causes"}
    assert {name for name in ours if not name.startswith("dra_histories.checker")} == {
        "__main__",
        "dra_histories",
        *causes,
    }
