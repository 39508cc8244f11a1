"""The judge finds each planted fault, and accepts each excuse of the promise and no other."""

import pytest

from dra_guarantee.judge import FINDINGS, findings
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import violations
from dra_histories.checker.promise.borrowed import RESTART_SECONDS

NODE, SECOND = ev.NodeSet("n", 4), ev.NodeSet("m", 4)
A, B = ev.QueueSet("a", 2), ev.QueueSet("b", 2)
SERVICE = {"serves": True, "names_priority": False}


def history(*story):
    """Return the events on one node with two queues, and ten minutes more. A number lets so many seconds pass."""
    now, found = 0, []
    for one in (NODE, A, B, *story, 600, ev.Stopped()):
        if isinstance(one, int):
            now += one
        else:
            found.append((now, one))
    return found


def waiting(name, queue, *sizes, minimum=0, **terms):
    """Return a gang with this minimum, or else pods that are each a job."""
    pods = (ev.Created(f"{name}{at}", name, name if minimum else f"{name}{at}", one) for at, one in enumerate(sizes))
    return [ev.Submitted(name, queue, **terms), *[ev.Needs(name, {"": minimum})] * bool(minimum), *pods]


def running(name, queue, *sizes, on="n", **terms):
    bound = (ev.Bound(f"{name}{at}", on, is_ready=True) for at in range(len(sizes)))
    return [*waiting(name, queue, *sizes, **terms), *bound, 10]


def evicting(*pods, on="n", reason="Reclaim", seconds=1):
    """Return how new0 gets its place."""
    evicted, gone = (ev.Evicted(one, reason, "new0") for one in pods), map(ev.Gone, pods)
    return [ev.Nominated("new0", on), *evicted, seconds, *gone, ev.Bound("new0", on)]


def reserved(pod):
    return ev.Held((("n", (pod,)),))


NEW = waiting("new", "a", 2)
LENT = running("old", "b", 1, 1, 1, 1)
GUARDED = running("old", "b", 1, 1, 1, 1, budget=3)
LARGE_AND_SMALL = [B._replace(quota=3), A._replace(quota=1), *running("big", "b", 3), *running("small", "b", 1)]
SCATTERED = [SECOND, A._replace(quota=4), *running("x", "b", 1), *running("y", "b", 1, on="m"), *waiting("new", "a", 4)]
MOVE = [*SCATTERED, *evicting("x0", reason=ev.MOVED), ev.Created("x1", "x", "x1", 1)]
RAISED = [*running("old", "b", 1, 1, 1, 1, minimum=2, is_semi=True), ev.Needs("old", {"": 4}), 10]
AGAIN = [ev.Created("v0", "v", "v0", 1), 1, ev.Bound("v0", "n"), 1, ev.Evicted("v0", "Preempt", "p0"), ev.Gone("v0")]
MOVABLE = [SECOND, A._replace(quota=4), B._replace(quota=4), *running("y", "b", 1, on="m")]
WHOLE = waiting("new", "a", 4)
BORROWER = [*running("own", "a", 1), *waiting("big", "a", 4), reserved("big0"), 7200]
FOUR = [SECOND, A._replace(quota=4), B._replace(quota=4)]


def spread(unready=(), **terms):
    """Return four replicas on two nodes, of which the quota covers two, and a job that needs a whole node."""
    bound = (ev.Bound(f"old{at}", node, is_ready=at not in unready) for at, node in enumerate("nmnm"))
    return [*FOUR, *waiting("old", "b", 2, 2, 2, 2, **SERVICE, **terms), *bound, 10, *WHOLE]


ONE_NODE_LEFT = [SECOND._replace(is_cordoned=True), A._replace(quota=4), B._replace(quota=4), *LENT]
SPARING = [
    *LARGE_AND_SMALL[:2],
    *running("big", "b", 3),
    *running("small", "b", 1, priority=1, is_bare=True),
    *waiting("new", "a", 1),
]
BORROWING_SERVICE = [B._replace(quota=0), *running("chat", "b", 2, serves=True)]
POOL = ev.PoolSet(1, ev.NodeSet("new", 2), tells_orders=True)
MODELS = [
    NODE._replace(model="h100"),
    SECOND._replace(model="l4"),
    A._replace(quota=3, models=(ev.ModelTerms("h100", 3),)),
    B._replace(quota=5, models=(ev.ModelTerms("h100", 1), ev.ModelTerms("l4", 4))),
]
SHARED = [SECOND, A._replace(quota=1), B._replace(quota=1), *running("own", "a", 1, on="m")]
ONE_MORE = [*running("x", "", 3, on="m", is_rivals=True), *waiting("new", "a", 1)]
PLACE, GIB_56 = ev.Place("n", "b", 1, cpus=1, memory=200), {"cpus": 1, "memory": 56}
ONE_GPU = waiting("new", "a", 1)
DRAINED = [*FOUR, *running("old", "b", 1, 1, 1, 1, comes_back=True), SECOND._replace(is_cordoned=True)]
BESIDE_A_SERVICE = [*FOUR, *running("old", "b", 1, 1, 1, 1, serves=True), SECOND._replace(is_cordoned=True)]


def paying_on_l4(count):
    """Return how a borrower reclaims from a queue with so many of four L4s, a share of two, and four safe H100s."""
    queues = (
        ev.QueueSet(name, h100 + 1, models=(ev.ModelTerms("h100", h100), ev.ModelTerms("l4", 1)))
        for name, h100 in (("a", 0), ("b", 4))
    )
    pods = *running("fixed", "b", 4, priority=100), *running("old", "b", *[1] * count, on="m")
    own = running("own", "a", 4 - count, on="m")
    return [*MODELS[:2], *queues, *pods, *own, *waiting("new", "a", 1), *evicting("old0", on="m")]


def in_a_full_department(own):
    """Return how a job waits for an idle H100, while its team has so many of the four L4s and a sibling the rest."""
    models = (ev.ModelTerms("h100", 1), ev.ModelTerms("l4", 1))
    department = ev.QueueSet("dept", 4, limit=4, models=tuple(one._replace(quota=2) for one in models))
    teams = (ev.QueueSet(name, 2, parent="dept", models=models) for name in "ab")
    pods = *running("own", "a", *[1] * own, on="m"), *running("old", "b", *[1] * (4 - own), on="m")
    return [*MODELS[:2], department, *teams, *pods, *waiting("new", "a", 1, model="h100")]


def beside_a_gang_on_both_models():
    """Return how a job waits for the CPUs that a gang takes beside an idle H100. Both queues borrow L4s."""
    queues = (
        ev.QueueSet(name, h100, models=(ev.ModelTerms("h100", h100), ev.ModelTerms("l4", l4)))
        for name, h100, l4 in (("a", 1, 0), ("b", 3, 0), ("c", 0, 4))
    )
    bound = (ev.Bound(f"old{at}", node, is_ready=True) for at, node in enumerate("nm"))
    pods = *waiting("old", "b", 3, 3, minimum=2, cpus=60), *bound, *running("own", "a", 1, on="m")
    return [*MODELS[:2], *queues, *pods, *waiting("new", "a", 1, model="h100", cpus=60)]


def paying_a_surplus(count, *edits):
    """Return how a borrower reclaims from a queue with a share of two, and a gang of so many."""
    pods = *running("old", "b", *[1] * count, minimum=1, is_semi=True), *running("own", "a", 4 - count)
    return [A._replace(quota=1), B._replace(quota=1), *pods, *edits, *waiting("new", "a", 1), *evicting("old1")]


def beside_pods_of_the_parent(count, quota):
    """Return how a borrower reclaims from a sibling with so many of eight GPUs, while their parent runs two itself."""
    queues = ev.QueueSet("dept", quota), A._replace(quota=4, parent="dept"), B._replace(quota=0, parent="dept")
    own = *running("own", "a", 4, on="m"), *running("more", "a", *[1] * (2 - count))
    pods = *own, *running("direct", "dept", 2), *running("old", "b", *[1] * count)
    return [SECOND, *queues, *pods, *ONE_GPU, *evicting("old0")]


def beside_a_leader(quota):
    """Return how b loses one of its two pods, while a leader with one later worker is promised a slow pod's node."""
    slow = *running("slow", "", 4, on="m", is_rivals=True), ev.Deleted("slow0")
    pods = *running("x", "", 2, is_rivals=True), *running("old", "b", 1, 1), *slow
    needs = ev.Needs("lead", {"": 1, "worker": 1}, later={"worker": 1})
    leader = ev.Submitted("lead", "b"), needs, ev.Created("lead0", "lead", "lead", 1), ev.Nominated("lead0", "m"), 10
    end = ev.Gone("slow0"), ev.Bound("lead0", "m")
    return [SECOND, A._replace(quota=6), B._replace(quota=quota), *pods, *leader, *ONE_GPU, *evicting("old0"), *end]


def short_of_members(quota, pause=0, freed=3):
    """Return how a gang's last pod goes, so long after the room of its two lost members has come free again."""
    lost = ev.Gone("old0"), ev.Gone("old1"), *running("x", "", freed, is_rivals=True), ev.Gone("x0"), pause
    pods = *running("old", "b", 1, 1, 1, minimum=3), *lost, *WHOLE
    return [A._replace(quota=4), B._replace(quota=quota), *pods, *evicting("old2")]


def stopping_beside_a_victim(count):
    """Return how a service stops, while another job takes one of so many pods whose queue has a share of 2.5."""
    pods = *running("chat", "c", 1, serves=True), *running("old", "b", *[1] * count)
    cluster = NODE._replace(gpus=count + 1), A._replace(quota=count - 2), ev.QueueSet("c", 0)
    new = *waiting("new", "a", 1, 1), *waiting("later", "a", *[1] * (count - 4), may_evict=False)
    promised = ev.Nominated("new0", "n"), ev.Nominated("new1", "n")
    evicted = ev.Evicted("old0", "Reclaim", "new0"), ev.Evicted("chat0", "Reclaim", "new1")
    ends = ev.Gone("old0"), ev.Gone("chat0"), ev.Bound("new0", "n"), ev.Bound("new1", "n")
    return [*cluster, *pods, *new, *promised, *evicted, 1, *ends]


def beside_a_displaced_gang(*sizes):
    """Return how one pod takes a victim, and another the room that was promised to a gang of these sizes."""
    slow = *running("slow", "", 4, on="m", is_rivals=True), ev.Deleted("slow0")
    pods = *running("x", "", 1, is_rivals=True), *running("old", "b", 1), *slow
    gang, places = waiting("gang", "b", *sizes, 4, minimum=len(sizes) + 1), [*"n" * len(sizes), "m"]
    promised = [ev.Nominated(f"gang{at}", node) for at, node in enumerate(places)]
    withdrawn = (one._replace(node="") for one in promised)
    new = *waiting("new", "a", 1, 1), *withdrawn, ev.Nominated("new1", "n"), *evicting("old0"), ev.Bound("new1", "n")
    return [SECOND, B._replace(quota=0), *pods, *gang, *promised, 10, *new, ev.Gone("gang0")]


def beside_own_pod(priority):
    """Return how a gang goes for a job that fills its quota, beside a pod of the job's queue."""
    pods = *running("own", "a", 1, on="m", priority=priority), *running("old", "b", 4, 3, minimum=2)[:-2]
    return [*FOUR, *pods, ev.Bound("old1", "m", is_ready=True), 10, *WHOLE, *evicting("old0", "old1")]


def stopping(**terms):
    """Return how a service above its fair share stops, beside a job that borrows within its own."""
    pods = *running("chat", "c", 3, serves=True), *running("old", "b", 1, **terms)
    return [B._replace(quota=0), ev.QueueSet("c", 0), *pods, *ONE_GPU, *evicting("chat0")]


def stopping_beside_no_queue(count, **terms):
    """Return how a service stops beside so many pods of `default-queue`, which has no Queue and a share of 3.5."""
    pods = *running("chat", "c", 3, serves=True), *running("old", ev.DEFAULT_QUEUE, *[1] * count, **terms)
    cluster = NODE._replace(gpus=count + 3), A._replace(quota=count + 1), B._replace(quota=0), ev.QueueSet("c", 0)
    later, bound = [1] * (count - 3), (ev.Bound(f"later{at}", "n") for at in range(count - 3))
    return [*cluster, *pods, *waiting("later", "a", *later, may_evict=False), *ONE_GPU, *evicting("chat0"), *bound]


def stopping_for_two(*others, **terms):
    """Return how a service stops for one pod, and a second gets the rest of its room. Jobs of these sizes stay."""
    pods = *running("chat", "b", 4, serves=True), *running("old", "b", *others, on="m")
    cluster = SECOND._replace(gpus=sum(others)), A._replace(quota=4), B._replace(quota=0)
    new = *NEW, *waiting("heir", terms.pop("queue", "a"), 2, **terms), ev.Nominated("heir0", "n")
    return [*cluster, *pods, *new, *evicting("chat0"), ev.Bound("heir0", "n")]


def awaiting(seconds, **terms):
    """Return how new0 waits for a pod that is terminating anyway, beside a borrower with these terms."""
    pods = *running("slow", "b", 2, grace=seconds), *running("old", "b", 2, **terms), ev.Deleted("slow0")
    return [
        B._replace(quota=0),
        *pods,
        *NEW,
        ev.Nominated("new0", "n"),
        seconds,
        ev.Gone("slow0"),
        ev.Bound("new0", "n"),
    ]


def beside_a_pool(seconds):
    """Return the same without a promise."""
    return [POOL, *(one for one in awaiting(seconds) if not isinstance(one, ev.Nominated))]


def cooling(seconds, gpus=2):
    """Return a job that waits beside borrowers for as long as a force-deleted pod's GPUs are held."""
    pods = *running("old", "b", 1, 1, 1, 1), *running("slow", "", 4 - gpus, gpus, on="m", grace=seconds)
    forced = ev.Forced("slow1"), ev.Gone("slow1"), ev.Held(places=(ev.Place("m"),))
    return [SECOND, *pods, *forced, *NEW, seconds, ev.Held(), ev.Bound("new0", "m")]


def behind(*sizes, **terms):
    """Return a small job of a queue with a quota of 6, in which one with these pods has reserved for two hours."""
    first = *waiting("big", "a", *sizes, minimum=len(sizes), may_evict=False), reserved("big0"), 7200
    own = *running("own", "a", 1), *running("x", "b", 1)
    return [SECOND, A._replace(quota=6), *own, *first, *waiting("new", "a", 1, **terms)]


def evicting_behind(seconds):
    """Return how a gang takes one place on a node that its queue has had reserved for so long, and one elsewhere."""
    pods = *running("old", "b", 4), *running("small", "b", 1, on="m"), *running("own", "a", 3, on="m")
    first = *waiting("big", "a", 3, 3, minimum=2), reserved("big0"), seconds
    new = *waiting("new", "a", 1, 1, minimum=2), ev.Nominated("new1", "m"), *evicting("old0", "small0")
    return [SECOND, A._replace(quota=8), B._replace(quota=0), *pods, *first, *new, ev.Bound("new1", "m")]


def rolling_under_a_lowered_quota(**terms):
    """Return how a job waits beside a replica in a rollout, whose queue's quota now covers only another pod."""
    pods = *running("web", "b", 2, serves=True, priority=100, **terms), *running("fixed", "b", 2, priority=100)
    return [A._replace(quota=0), B._replace(quota=4), *pods, ev.Rolls("web", 1, 2), 10, B, A, *NEW]


PLANTED = {
    "a replica that names no priority keeps a lowered quota in a rollout": (
        "late",
        rolling_under_a_lowered_quota(names_priority=False),
    ),
    "a gang that nobody holds back yet leaves reserved room unused": ("needless", evicting_behind(3600)),
    "a budget keeps borrowed GPUs": ("late", [*GUARDED, *NEW]),
    "a budget is broken where another borrower would do": (
        "budget",
        [*running("old", "b", 1, 1, budget=2), *running("x", "b", 2), *NEW, *evicting("old0", "old1")],
    ),
    "a service stops though the other victim would not come back to reclaim": ("outage", stopping(is_bare=True)),
    "a service stops though work without a Queue is above its share": ("outage", stopping_beside_no_queue(5)),
    "it does so though that work would not come back": ("outage", stopping_beside_no_queue(4, is_bare=True)),
    "a semi-preemptible gang pays within its share": ("fair", paying_a_surplus(2)),
    "it does so with a raised minimum": ("fair", paying_a_surplus(2, ev.Needs("old", {"": 2}), 10)),
    "a team pays within the share that its parent's pods leave it": ("fair", beside_pods_of_the_parent(1, 4)),
    "a queue pays that is within its quota with a promised leader's worker": ("quota", beside_a_leader(4)),
    "a gang goes that is within its quota with its lost members": ("quota", short_of_members(3)),
    "a gang goes whose lost members got no places in the free room": ("quota", short_of_members(2, pause=5)),
    "a gang goes whose lost members got one place": ("quota", short_of_members(2, freed=1)),
    "a service stops though two other victims leave their queue its share": ("outage", stopping_beside_a_victim(5)),
    "a service stops for two pods though two jobs would do": ("outage", stopping_for_two(2, 2)),
    "one job would do, and the second pod is above its quota": ("outage", stopping_for_two(2, queue="b")),
    "one job would do, and the second pod may not evict": ("outage", stopping_for_two(2, may_evict=False)),
    "a service stops where another one's spare worker would do": (
        "outage",
        [*BORROWING_SERVICE, *running("ray", "b", 0, 1, 1, minimum=1, serves=True), *ONE_GPU, *evicting("chat0")],
    ),
    "a held place leaves the job its memory": ("late", [ev.Held(places=(PLACE,)), *waiting("new", "a", 1, **GIB_56)]),
    "a sibling's other model fills the limit against a team that borrows nothing": ("late", in_a_full_department(1)),
    "a team that borrows in sum meets no limit": ("late", beside_a_gang_on_both_models()),
    "a queue pays within its share of a model": ("fair", paying_on_l4(2)),
    "a queue loses its quota to spare a pod that would not come back": ("quota", [*SPARING, *evicting("big0")]),
    "a job waits an hour for a pod that is not its victim": ("late", awaiting(3600)),
    "it does so beside a NodePool": ("late", beside_a_pool(3600)),
    "it does so for a force-deleted pod": ("late", cooling(3600)),
    "it waits for a force-deleted pod's GPUs, which are too few": ("late", cooling(1200, gpus=1)),
    "a job is held back that leaves the earlier one its quota and nodes": ("late", behind(4)),
    "a higher priority is held back": ("late", behind(3, 3, priority=1)),
    "a job that could never start holds back": ("late", behind(6)),
    "a service stops where a job would do": (
        "outage",
        [*BORROWING_SERVICE, *running("old", "b", 2), *NEW, *evicting("chat0")],
    ),
    "borrowers go before a new node": ("unbought", [POOL, *LENT, *NEW, *evicting("old0", "old1")]),
    "borrowers of a model stay": ("late", [*MODELS, *LENT, *waiting("new", "a", 3, model="h100")]),
    "borrowers of memory stay": (
        "late",
        [B._replace(quota=0), *running("old", "b", 1, cpus=1, memory=200), *waiting("new", "a", 1, cpus=1, memory=99)],
    ),
    "a service bears the loss of a node alone": ("late", [*DRAINED, *waiting("new", "a", 2, serves=True)]),
    "a gang goes for a job that its queue's own work puts above quota": ("even", beside_own_pod(0)),
    "a gang goes for one borrowed GPU": ("even", [*SHARED, *running("old", "b", 4), *ONE_MORE, *evicting("old0")]),
    "a queue within its fair share pays a borrower": (
        "fair",
        [*SHARED, *running("old", "b", 2), *running("own2", "a", 2), *ONE_MORE, *evicting("old0")],
    ),
    "it does so beside a service that borrows": (
        "late",
        [*BESIDE_A_SERVICE, B._replace(quota=2), *waiting("new", "a", 2, serves=True)],
    ),
    "a batch job shares the loss of a node": ("quota", [*ONE_NODE_LEFT, *NEW, *evicting("old0", "old1")]),
    "a service takes a queue's part of the remaining nodes": (
        "quota",
        [*ONE_NODE_LEFT, *waiting("new", "a", 3, serves=True), *evicting("old0", "old1", "old2")],
    ),
    "it does so beside a promised pod of that queue": (
        "quota",
        [
            *ONE_NODE_LEFT,
            *waiting("next", "b", 1),
            ev.Nominated("next0", "n"),
            *waiting("new", "a", 3, serves=True),
            *evicting("old0", "old1", "old2", "old3"),
        ],
    ),
    "safe replicas pin every node": ("late", spread()),
    "a replica that is not ready stays in place of a ready one": (
        "protected",
        [*spread(unready=(3,)), *evicting("old0", "old2")],
    ),
    "a borrower holds back its queue beside another queue's pod": (
        "late",
        [*running("other", "b", 1), *BORROWER, *waiting("new", "a", 1)],
    ),
    "a small job is not moved": ("unmoved", [*MOVABLE, *running("x", "b", 1, comes_back=True), *WHOLE]),
    "an old job is not moved after a long wait": (
        "unmoved",
        [*MOVABLE, *running("x", "b", 1, comes_back=True), 36_000, *WHOLE, 86_400, ev.Acted("look")],
    ),
    "two replicas are not moved": (
        "unmoved",
        [*MOVABLE, *running("x", "b", 1, 1, comes_back=True, **SERVICE), *WHOLE],
    ),
    "borrowers stay": ("late", [*LENT, *NEW]),
    "idle room stays idle": ("late", NEW),
    "a guest stays": ("late", [*running("old", "", 4, is_guest=True), *NEW]),
    "the default queue stays": (
        "late",
        [ev.QueueSet(ev.DEFAULT_QUEUE, ev.UNLIMITED), *running("old", ev.DEFAULT_QUEUE, 2, 2), *NEW],
    ),
    "a placeholder stays": ("late", [*running("old", "b", 2), *running("spare", "a", 2, priority=-10), *NEW]),
    "an overrun and a borrower stay": (
        "late",
        [
            SECOND,
            ev.QueueSet("c", 2, max_run_time=60),
            A._replace(quota=4),
            *running("fixed", "b", 2, on="m", priority=100),
            *running("long", "c", 2),
            *running("old", "b", 2),
            *waiting("new", "a", 4),
        ],
    ),
    "replicas above the quota stay": ("late", [*running("old", "b", 1, 1, 1, 1, **SERVICE), *NEW]),
    "a raised minimum shields": ("late", [*RAISED, *NEW]),
    "pods without GPUs stay": ("late", [*running("old", "b", 0, cpus=60), *waiting("new", "a", 2, cpus=30)]),
    "a reservation above quota shields": ("late", [*LENT, *waiting("big", "a", 4), reserved("big0"), 10, *NEW]),
    "a reservation that may not evict shields": (
        "late",
        [*LENT, *waiting("meek", "a", 2, may_evict=False), reserved("meek0"), 10, *NEW],
    ),
    "a minimum runtime never ends": ("late", [B._replace(reclaim_after=300), *LENT, *NEW]),
    "a promise outlasts its victims": ("late", [*LENT, *NEW, *evicting("old0", "old1")[:-1]]),
    "a victim too many": (
        "needless",
        [B._replace(quota=0), *LENT, *NEW, *evicting("old0", "old1", "old2")],
    ),
    "a later pod displaces two members, and leaves the room of one": ("needless", beside_a_displaced_gang(1, 1)),
    "a whole gang for its surplus": (
        "needless",
        [B._replace(quota=0), *running("old", "b", 2, 2, minimum=1), *NEW, *evicting("old0", "old1")],
    ),
    "a non-preemptible victim": ("protected", [*running("old", "b", 4, priority=100), *NEW, *evicting("old0")]),
    "a granted replica goes for a later one": (
        "protected",
        [*running("old", "b", 2, **SERVICE), *running("late", "b", 2, **SERVICE), *NEW, *evicting("old0")],
    ),
    "an equal priority is preempted": (
        "protected",
        [*running("x", "b", 2), *running("old", "a", 2), *NEW, *evicting("old0", reason="Preempt")],
    ),
    "a queue within its quota pays": (
        "quota",
        [*running("old", "b", 2), *running("x", "", 2, is_rivals=True), *NEW, *evicting("old0")],
    ),
    "the large job goes where the small one would do": (
        "quota",
        [*LARGE_AND_SMALL, *waiting("new", "a", 1), *evicting("big0")],
    ),
    "a guest goes for a borrower": (
        "quota",
        [*running("old", "", 4, is_guest=True), *waiting("new", "a", 3), *evicting("old0")],
    ),
    "own work goes before a borrower": (
        "own",
        [
            *running("old", "b", 1, 1, 1),
            *running("own", "a", 1),
            *waiting("new", "a", 1, priority=1),
            *evicting("own0", reason="Preempt"),
        ],
    ),
    "half a gang goes": ("part", [*running("old", "b", 2, 2, minimum=2), *NEW, *evicting("old0")]),
    "a moved pod loses its place": ("moved", [*MOVE, *waiting("z", "b", 3), ev.Bound("z0", "m")]),
    "a pod is evicted again and again": (
        "endless",
        [*waiting("p", "b", 8, priority=1), ev.Submitted("v", "b"), *AGAIN * 3],
    ),
}
RIGHT = {
    "a non-preemptible replica keeps a lowered quota in a rollout": rolling_under_a_lowered_quota(),
    "a gang that is held back leaves reserved room unused": evicting_behind(7200),
    "a sibling's other model fills the limit against a team that borrows in sum": in_a_full_department(2),
    "a placeholder puts no job of its queue above quota": beside_own_pod(-10),
    "a later pod displaces a member that is larger than itself": beside_a_displaced_gang(2),
    "a placeholder has no fair share": [
        *SHARED,
        *running("old", "b", 2, priority=-10),
        *running("own2", "a", 2),
        *ONE_MORE,
        *evicting("old0"),
    ],
    "a service stops whose place the other victim would reclaim": stopping(),
    "it would do so because its queue loses another pod as well": stopping_beside_a_victim(4),
    "work without a Queue would reclaim a stopped service's place": stopping_beside_no_queue(4),
    "a service stops for two pods, and the only job has room for one": stopping_for_two(2),
    "its surplus does not raise its share": paying_a_surplus(3),
    "nor does a raised minimum": paying_a_surplus(3, ev.Needs("old", {"": 3}), 10),
    "a parent's own pods have the quota that its children leave": beside_pods_of_the_parent(2, 8),
    "they have a weight even without a quota": beside_pods_of_the_parent(2, 4),
    "a promised leader's worker takes its queue above the quota": beside_a_leader(3),
    "places that have just come free take a gang above the quota": short_of_members(2),
    "a service stops rather than another one's only worker": [
        *BORROWING_SERVICE,
        *running("ray", "b", 0, 2, minimum=1, serves=True),
        *ONE_GPU,
        *evicting("chat0"),
    ],
    "a held place takes the memory": [ev.Held(places=(PLACE._replace(memory=201),)), *waiting("new", "a", 1, **GIB_56)],
    "safe pods on another model are no part of the share": paying_on_l4(3),
    "a job waits 20 minutes for a pod that is not its victim": awaiting(1200),
    "it does so beside a NodePool": beside_a_pool(1200),
    "it does so for a force-deleted pod": cooling(1200),
    "it waits an hour rather than stop a service": awaiting(3600, serves=True),
    "a job is held back by an earlier one that needs its quota": behind(3, 3),
    "a service stops rather than a higher priority": [
        *BORROWING_SERVICE,
        *running("old", "b", 2, priority=1),
        *NEW,
        *evicting("chat0"),
    ],
    "the NodePool's nodes are all ordered": [POOL, ev.Ordered(1), *LENT, *NEW, *evicting("old0", "old1")],
    "the job has no quota of the model": [
        *MODELS,
        *running("old", "b", 4, on="m"),
        *waiting("new", "a", 1, model="l4"),
    ],
    "no service pays for another with its quota": [*BESIDE_A_SERVICE, *waiting("new", "a", 2, serves=True)],
    "a service takes no pods that would be lost": [*ONE_NODE_LEFT, *waiting("new", "a", 2, serves=True)],
    "a batch job waits for a drained node": [*DRAINED, *NEW],
    "a borrower holds back its queue, which alone is in its way": [*BORROWER, *waiting("new", "a", 1)],
    "the safe number of replicas stays": [*spread(), *evicting("old0", "old2")],
    "the spare replicas are not ready": spread(unready=(2, 3)),
    "a StatefulSet would wait for its first ordinals": spread(is_ordered=True),
    "borrowers go": [*LENT, *NEW, *evicting("old0", "old1")],
    "victims take their grace period": [*LENT, *NEW, *evicting("old0", "old1", seconds=3000)],
    "one indivisible job goes": [*running("old", "b", 2, 2, minimum=2), *NEW, *evicting("old0", "old1")],
    "the lower priority goes": [
        *LARGE_AND_SMALL[:2],
        *running("big", "b", 3),
        *running("small", "b", 1, priority=1),
        *waiting("new", "a", 1),
        *evicting("big0"),
    ],
    "what a raised minimum added goes": [*RAISED, *NEW, *evicting("old2", "old3")],
    "a place was held before a pod began to terminate": [
        *running("old", "b", 1, 1),
        *running("slow", "a", 1),
        B._replace(quota=0),
        ev.Held(places=(ev.Place("n", "b", 1),)),
        5,
        ev.Deleted("slow0"),
        *waiting("new", "a", 1),
        *evicting("old0"),
    ],
    "a parent's own pod keeps its quota under a lower limit": [
        SECOND,
        ev.QueueSet("dept", 3),
        B._replace(quota=0, parent="dept"),
        *running("own", "dept", 1),
        *running("old", "b", 3),
        *running("rival", "", 4, on="m", is_rivals=True),
        ev.QueueSet("dept", 3, limit=0),
        *waiting("new", "a", 1),
        *evicting("old0"),
    ],
    "a moved pod runs again": [*MOVE, ev.Bound("x1", "m")],
    "an earlier job's promise and its victim leave no CPU": [
        *running("cpu", "b", 0, cpus=60),
        *waiting("new", "a", 1, cpus=30),
        ev.Nominated("new0", "n"),
        ev.Evicted("cpu0", "Reclaim", "new0"),
        *waiting("late", "b", 1),
    ],
    "the idle room is for a pod that another job moves": [
        SECOND,
        A._replace(quota=5),
        B._replace(quota=1),
        *running("x", "b", 1),
        *running("y", "b", 3, on="m"),
        *waiting("new", "a", 4, 1),
        ev.Nominated("new0", "n"),
        ev.Nominated("new1", "m"),
        ev.Evicted("x0", ev.MOVED, "new0"),
        ev.Evicted("y0", "Reclaim", "new1"),
        1,
        *map(ev.Gone, ("x0", "y0")),
        ev.Created("x1", "x", "x1", 1),
        *map(ev.Bound, ("new0", "new1", "x1"), "nmm", strict=False),
    ],
    "only a move would help, of a pod that may not come back": SCATTERED,
    "a move would lose ten hours": [*MOVABLE, *running("x", "b", 1, comes_back=True), 36_000, *WHOLE],
    "the pod to move has a higher priority": [*MOVABLE, *running("x", "b", 1, comes_back=True, priority=9), *WHOLE],
    "the pod to move is the only replica": [*MOVABLE, *running("x", "b", 1, comes_back=True, **SERVICE), *WHOLE],
    "the job is above its quota": [*LENT, *waiting("new", "a", 3)],
    "the quotas do not fit": [A._replace(quota=3), *LENT, *NEW],
    "another scheduler has the room": [*running("old", "", 4, is_rivals=True), *NEW],
    "guests have only the remainder": [
        SECOND,
        *running("old", "", 3, is_guest=True),
        *running("old2", "", 1, on="m", is_guest=True),
        *running("x", "b", 2, on="m"),
        *NEW,
    ],
    "an earlier job within quota has reserved": [
        *running("old", "", 1, is_rivals=True),
        *running("x", "b", 1),
        A._replace(quota=1),
        B._replace(quota=1),
        ev.QueueSet("c", 2),
        *running("y", "", 1, is_rivals=True),
        *waiting("first", "c", 2),
        reserved("first0"),
        10,
        *waiting("new", "a", 1),
    ],
    "a budget is broken as the last resort": [*GUARDED, *NEW, *evicting("old0", "old1")],
    "a budget keeps a placeholder": [*running("old", "b", 1, 1, 1, 1, budget=3, priority=-1), *NEW],
    "a minimum runtime": [B._replace(reclaim_after=3000), *LENT, *NEW],
    "a pause": [A._replace(stop_policy=ev.HOLD), *LENT, *NEW],
    "a limit": [A._replace(limit=1), *LENT, *NEW],
    "a maintenance": [SECOND, *running("old", "", 4, is_rivals=True), SECOND._replace(is_cordoned=True), *NEW],
    "its owner forbids evictions": [*LENT, *waiting("new", "a", 2, may_evict=False)],
    "no scheduler runs": [*LENT, *NEW, ev.Down(1000)],
}


@pytest.mark.parametrize("name", PLANTED)
def test_a_planted_fault_is_found(name):
    finding, story = PLANTED[name]

    assert [one.invariant for one in findings(history(*story))] == [finding]


@pytest.mark.parametrize("name", RIGHT)
def test_what_the_promise_allows_is_no_finding(name):
    assert findings(history(*RIGHT[name])) == []


@pytest.mark.parametrize(("terms", "broken"), [({}, set()), ({"cpus": 60}, {"invert"})])
def test_a_job_that_lost_its_victims_room_pauses_only_while_an_equal_pod_of_the_other_scheduler_waits(terms, broken):
    theirs = *waiting("won", "", 2, is_rivals=True), *waiting("next", "", 2, is_rivals=True, **terms)
    lost = *evicting("old0", "old1")[:-1], ev.Bound("won0", "n"), ev.Nominated("new0", "")

    found = violations(history(B._replace(quota=0), *LENT, *NEW, *theirs, *lost))

    assert {one.invariant for one in found} == broken


def test_a_reclaim_is_compared_with_the_least_lost_work():
    story, losses = (B._replace(quota=0), *running("old", "b", 2), 7190, *running("young", "b", 2), *NEW), []

    findings(history(*story, *evicting("old0")), losses=losses)

    assert losses == [(1, 2 * (7210 + RESTART_SECONDS), 2 * (10 + RESTART_SECONDS), 0)]


def test_each_finding_has_a_planted_fault():
    assert {finding for finding, _ in PLANTED.values()} == FINDINGS.keys()
