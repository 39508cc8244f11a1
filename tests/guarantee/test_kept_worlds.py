"""Shrunk worlds in which the scheduler once broke the promise. Seeds would change with the table of kinds."""

import pytest

from dra_guarantee.judge import judge
from dra_histories.checker.events import MOVED as MOVE
from dra_histories.checker.events import UNLIMITED, Bound, Evicted, NodeSet, QueueSet
from dra_histories.plans import RIVAL, Plan, Rival, Step, Wish

TWO_NODES = NodeSet("n0", 4), NodeSet("n1", 4)


def world(nodes, queues, *story, **terms) -> Plan:
    """Return the plan in which a wish is submitted, or a verb and its target happen, every 15 seconds."""
    acts = (("submit", one.name) if isinstance(one, Wish) else one for one in story)
    steps = tuple(Step(15 * at, *one) for at, one in enumerate(acts, 1))
    wishes = tuple(one for one in story if isinstance(one, Wish))
    return Plan(nodes, queues, wishes, steps, rest_seconds=300, **terms)


WORLDS = {
    "no further guest goes to spare a nominee that waits for a slow pod": world(
        TWO_NODES,
        (QueueSet("a", 5), QueueSet("b", 3), QueueSet("c", 0)),
        Wish("guest", "Deployment", "default-queue", size=3, source="guest"),
        Wish("slow", "Deployment", "b", size=2, linger=5000, surge=1),
        Wish("gang", "Gang", "c", size=2),
        ("roll", "slow"),
        *[("restart", "")] * 2,
        Wish("new", "Job", "a", gpus=2),
    ),
    "a job stays beside a service that stops for the second of two replicas in any case": world(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 6), QueueSet("b", 0)),
        Wish("web", "Deployment", "b", gpus=4),
        Wish("job", "Job", "b", gpus=2),
        Wish("new", "Deployment", "a", gpus=2, size=2),
    ),
    "a gang's raised minimum does not raise its queue's fair share": Plan(
        TWO_NODES,
        (QueueSet("a", 4), QueueSet("b", 1), QueueSet("c", 3)),
        (
            Wish("serve", "RayService", "a"),
            Wish("semi", "Gang", "c", gpus=2, size=4, surplus=3, is_semi=True),
            Wish("first", "Job", "b"),
            Wish("second", "Gang", "b"),
            Wish("third", "Pod", "b"),
        ),
        (
            *(Step(5, "submit", "serve"), Step(10, "submit", "semi"), Step(20, "raise", "semi")),
            *(Step(55, "submit", "first"), Step(65, "submit", "second"), Step(75, "submit", "third")),
        ),
        rest_seconds=300,
    ),
    "a head stays if its worker alone makes room for a move": world(
        TWO_NODES,
        (QueueSet("a", 5), QueueSet("b", 2)),
        Wish("large", "RayService", "b", gpus=2),
        Wish("own", "RayService", "a", size=2),
        Wish("firm", "Deployment", "b", priority="build", size=2, surge=1),
        Wish("small", "RayService", "b"),
        ("misroll", "firm"),
        Wish("new", "Pod", "a", gpus=3),
    ),
    "nobody moves into room that the job could take itself": Plan(
        TWO_NODES,
        (QueueSet("a", 3), QueueSet("b", 4)),
        (
            Wish("spare", "Deployment", "default-queue", priority="placeholder", source="guest"),
            Wish("small", "Job", "b"),
            Wish("low", "Job", "b", priority="low", gpus=2),
            Wish("pod", "Pod", "b", gpus=2),
            Wish("large", "Gang", "a", priority="high", gpus=4),
            Wish("one", "Job", "a"),
            Wish("two", "Job", "a", gpus=2),
        ),
        (
            *(Step(10 * at, "submit", name) for at, name in enumerate(("spare", "small", "low", "pod", "large"), 1)),
            Step(1023, "submit", "one"),
            Step(1026, "submit", "two"),
        ),
        optional_classes=("train", "inference", "placeholder"),
        rest_seconds=300,
    ),
    "a service keeps its quota from a later one while its head is replaced": world(
        (NodeSet("n0", 8),),
        (QueueSet("a", 1), QueueSet("b", 4)),
        Wish("first", "RayService", "b", gpus=3, is_semi=True, linger=100),
        Wish("later", "Deployment", "b", priority="", gpus=2, surge=1),
        ("misroll", "later"),
        ("delete", "first"),
        Wish("small", "Job", "a"),
        Wish("new", "RayService", "a"),
    ),
    "a job within quota starts in time, also behind a large job of its queue": Plan(
        (NodeSet("n0", 8),),
        (QueueSet("a", 4), QueueSet("b", 4)),
        (
            Wish("own", "Pod", "a", gpus=3),
            Wish("equal", "Pod", "b", gpus=2),
            Wish("low", "Job", "b", priority="low"),
            Wish("large", "Pod", "b", gpus=4),
            Wish("small", "Job", "b"),
            Wish("within", "Job", "a"),
            Wish("borrower", "Job", "a"),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("own", "equal", "low", "large"), 1)),
            *(Step(95, "submit", name) for name in ("small", "within", "borrower")),
        ),
        rest_seconds=300,
    ),
    "a service that displaces a nominee of its queue reclaims before it preempts": Plan(
        (NodeSet("n0", 8),),
        (QueueSet("a", 4), QueueSet("b", 4)),
        (
            Wish("low", "Gang", "a", priority="low", size=2, surplus=1),
            Wish("lent", "Job", "default-queue", gpus=2, size=2),
            Wish("nominee", "Job", "a", gpus=3),
            Wish("serve", "RayService", "a", priority=""),
            Wish("other", "Gang", "b", size=2),
        ),
        (
            Step(10, "submit", "low"),
            Step(25, "submit", "lent"),
            *(Step(155, "submit", name) for name in ("nominee", "serve", "other")),
        ),
        rest_seconds=300,
    ),
    "a gang whose head is being replaced can be reclaimed": world(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 3), QueueSet("b", 0)),
        Wish("whole", "Ray", "b", size=2),
        Wish("headless", "Ray", "b", size=3, surplus=2, linger=250),
        ("delete", "headless"),
        Wish("new", "Ray", "a", size=2),
    ),
    "an executor goes without its driver, though that runs beside another victim": world(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 5), QueueSet("b", 3)),
        Wish("serve", "RayService", "b", size=3),
        Wish("pod", "Pod", "b"),
        Wish("ray", "Ray", "b", priority="low", size=3, surplus=2),
        Wish("spark", "Spark", "b", priority="low", size=2),
        Wish("small", "Pod", "a"),
        Wish("new", "RayService", "a", gpus=4),
    ),
    "a Job does not move as a whole where one of its pods would do": world(
        TWO_NODES,
        (QueueSet("a", 1), QueueSet("b", 0)),
        Wish("low", "Job", "b", priority="low"),
        Wish("sweep", "Job", "a", size=2),
        Wish("first", "Pod", "b", gpus=2),
        Wish("serve", "RayService", "b", size=2),
        Wish("new", "Pod", "b", gpus=2),
    ),
    "a moved gang keeps the place that a terminating pod is leaving": world(
        TWO_NODES,
        (QueueSet("a", 5), QueueSet("b", 2)),
        Wish("moved", "Gang", "a", size=2),
        Wish("other", "Pod", gpus=2, source=RIVAL),
        Wish("lent", "Gang", "b", size=2),
        Wish("slow", "Gang", "b", size=2, linger=60),
        ("delete", "slow"),
        Wish("new", "Job", "a", gpus=3),
        rival=Rival((0.03,)),
    ),
    "no pod moves whose place the job's own victim would take back by fair share": world(
        TWO_NODES,
        (QueueSet("a", 3), QueueSet("dept", 5), QueueSet("b", 4, parent="dept"), QueueSet("c", 1, parent="dept")),
        Wish("lent", "Job", "c", gpus=2),
        Wish("own", "Job", "b", priority="low", gpus=2),
        Wish("other", "Pod", "a", gpus=2),
        Wish("large", "Gang", "b", gpus=3),
    ),
    "no granted member goes for another that would find the lowered quota used up": world(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 0), QueueSet("b", 6)),
        Wish("elastic", "Gang", "b", priority="low", size=3, surplus=1, is_semi=True),
        Wish("other", "Gang", "b", gpus=3, is_semi=True),
        ("quota", "b", 2),
        ("quota", "a", 4),
        Wish("new", "Pod", "a"),
        Wish("own", "Pod", "b", priority="high"),
    ),
    "a job within its quota stops a borrowing service rather than preempt its own queue": Plan(
        (NodeSet("n0", 4),),
        (QueueSet("a", 3), QueueSet("b", 0)),
        (
            Wish("lent", "RayService", "b"),
            Wish("own", "Gang", "a", size=2, surplus=1, is_semi=True),
            Wish("unqueued", "Job", "default-queue"),
            Wish("job", "Pod", "a"),
            Wish("new", "RayService", "a", priority=""),
        ),
        (
            *(Step(10 * at, "submit", name) for at, name in enumerate(["lent", "own", "unqueued"], 1)),
            Step(68, "submit", "job"),
            Step(68, "submit", "new"),
        ),
        optional_classes=("train", "inference", "placeholder"),
        rest_seconds=300,
    ),
    "nobody is reclaimed for a move whose place it would take back by fair share": world(
        TWO_NODES,
        (QueueSet("a", 6), QueueSet("b", 2), QueueSet("c", 0)),
        Wish("cpu", "Job", "a", gpus=0, cpus=60),
        Wish("small", "Job", "c"),
        Wish("medium", "Job", "c", gpus=2),
        Wish("large", "Job", "b", gpus=4),
        Wish("new", "Job", "a", gpus=4, cpus=30),
    ),
    "a Job does not go as a whole for the sake of its queue's share": Plan(
        TWO_NODES,
        (QueueSet("a", 6), QueueSet("b", 0)),
        (
            Wish("group", "Group", "a", gpus=3, size=2, head_gpus=1),
            Wish("many", "Job", "b", size=5),
            Wish("new", "Job", "a", gpus=2),
        ),
        (
            Step(5, "submit", "group"),
            Step(15, "submit", "many"),
            Step(25, "finish", "group"),
            Step(25, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "a borrower goes instead of a quota, though a lower priority of its queue was in the first choice": world(
        TWO_NODES,
        (QueueSet("a", 5), QueueSet("b", 0), QueueSet("c", 3)),
        Wish("cpu", "Job", "b", priority="low", gpus=0, size=2, cpus=60),
        Wish("lent", "Deployment", "b", cpus=40),
        Wish("gang", "Gang", "c", gpus=2, size=2),
        Wish("new", "Gang", "a", size=2, cpus=30),
    ),
    "a nominee that loses its place a moment later makes no victim needless": world(
        (NodeSet("n0", 4),),
        (QueueSet("a", 3), QueueSet("b", 1)),
        Wish("slow", "Deployment", "b", size=2, linger=250),
        Wish("lent", "StatefulSet", "b", size=2),
        Wish("low", "Job", "a", priority="low", gpus=2),
        Wish("new", "StatefulSet", "a", size=2),
    ),
    "a driver stays if its executors give the job the right to reclaim": Plan(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 2, max_run_time=600), QueueSet("c", 0)),
        (
            Wish("spark", "Spark", "a", size=2),
            Wish("lent", "Job", "c", gpus=0, cpus=40),
            Wish("pod", "Pod", "a"),
            Wish("web", "Deployment", "a", gpus=0, size=2, cpus=40),
            Wish("new", "Pod", "a", cpus=30),
        ),
        (
            *(Step(10 * at, "submit", name) for at, name in enumerate(("spark", "lent", "pod", "web"), 1)),
            Step(750, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "only the surplus of a gang moves if a victim of the same node makes the other room": world(
        TWO_NODES,
        (QueueSet("b", 3), QueueSet("c", 0)),
        Wish("mpi", "MPI", "c"),
        Wish("elastic", "Gang", "c", size=2, surplus=1),
        Wish("new", "Gang", "b", gpus=3, size=2),
    ),
    "a queue reclaims within its quota while one of its pods moves": Plan(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 9), QueueSet("dept", 3), QueueSet("b", 3, parent="dept")),
        (
            Wish("job", "Job", "b"),
            Wish("web", "Deployment", "b", gpus=2),
            Wish("lws", "LWS", "b", size=2),
            Wish("pod", "Pod", "b"),
            Wish("moved", "Job", "a"),
            Wish("own", "Deployment", "a", gpus=3),
            Wish("new", "Deployment", "a", priority="", gpus=2, size=2),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("job", "web", "lws", "pod", "moved", "own"), 2)),
            Step(90, "submit", "new"),
        ),
        optional_classes=("train", "inference"),
        rest_seconds=300,
    ),
    "a granted member that is being replaced keeps its place in a raised minimum": Plan(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 2), QueueSet("b", 10)),
        (
            Wish("semi", "Gang", "a", size=4, surplus=2, linger=60, is_semi=True),
            Wish("one", "Job", "b", gpus=3),
            Wish("two", "Job", "b", gpus=3),
            Wish("mover", "Job", "b", gpus=2),
            Wish("new", "Pod", "a", priority="high"),
        ),
        (
            *(Step(at, "submit", name) for at, name in ((10, "semi"), (15, "one"), (25, "two"), (30, "mover"))),
            Step(40, "raise", "semi"),
            Step(80, "delete", "semi"),
            Step(80, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "the place of the only granted member shields none of the others under a raised minimum": Plan(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 4), QueueSet("b", 3)),
        (
            Wish("semi", "Gang", "b", gpus=2, size=4, surplus=3, linger=60, is_semi=True),
            Wish("fixed", "Pod", "b", priority="build"),
            Wish("new", "Pod", "a", gpus=4),
        ),
        (
            Step(15, "submit", "semi"),
            Step(30, "submit", "fixed"),
            Step(35, "raise", "semi"),
            Step(75, "delete", "semi"),
            Step(75, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "a replica that started without quota gains no protection when the quota is lowered": Plan(
        (NodeSet("n0", 4),),
        (QueueSet("a", 3), QueueSet("b", 1)),
        (
            Wish("first", "StatefulSet", "b", priority="", budget=1),
            Wish("own", "Gang", "a", priority="low", size=2),
            Wish("later", "Deployment", "b", priority=""),
            Wish("new", "Pod", "a", priority="high"),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("first", "own", "later"), 1)),
            Step(35, "edit", "b", fields=(("quota", 0),)),
            Step(50, "restart"),
            Step(90, "submit", "new"),
        ),
        optional_classes=("train", "inference"),
        rest_seconds=300,
    ),
    "victims that will return are weighed while room is reserved": Plan(
        TWO_NODES,
        (QueueSet("a", 6), QueueSet("b", 1), QueueSet("c", 1)),
        (
            Wish("high", "Job", "b", priority="high", gpus=2, ignores_disruptions=True),
            Wish("gang", "Gang", "b", size=2, has_pod_group=True, ignores_disruptions=True),
            Wish("job", "Job", "b", ignores_disruptions=True),
            Wish("fixed", "Pod", "b", priority="high"),
            Wish("pod", "Pod", "b"),
            Wish("large", "Gang", "c", gpus=4, has_pod_group=True, ignores_disruptions=True),
            Wish("new", "Job", "a", gpus=3),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("high", "gang", "job", "fixed", "pod"), 1)),
            Step(55, "submit", "large"),
            Step(1125, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "the moves of a displaced nominee hold no room against the job that displaces it": Plan(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 3), QueueSet("b", 3), QueueSet("default-queue", -1)),
        (
            *(Wish(name, "Job", "default-queue") for name in ("one", "two")),
            Wish("lws", "LWS", "b", size=2, copies=2),
            Wish("early", "Job", "a", gpus=2),
            Wish("new", "LWS", "a", priority="", size=2),
        ),
        tuple(
            Step(at, "submit", name) for at, name in ((5, "one"), (15, "lws"), (20, "two"), (70, "early"), (70, "new"))
        ),
        optional_classes=("train", "inference"),
        rest_seconds=300,
    ),
    "a sweep does not move as a whole where one of its pods would do": world(
        TWO_NODES,
        (QueueSet("a", 6), QueueSet("b", 2), QueueSet("c", 0), QueueSet("default-queue", -1)),
        Wish("borrower", "Job", "c", ignores_disruptions=True),
        Wish("sweep", "Job", "b", priority="low", size=2, ignores_disruptions=True, is_sweep=True),
        Wish("wide", "Job", "default-queue", gpus=2, ignores_disruptions=True),
        ("finish", "wide"),
        Wish("own", "Job", "b", ignores_disruptions=True),
        Wish("plain", "Job", "default-queue", gpus=2, ignores_disruptions=True),
        Wish("late", "Job", "c", ignores_disruptions=True),
        Wish("new", "Job", "a", gpus=3, size=2, is_sweep=True),
    ),
    "a small member takes the room that was made for a moved pod, which then stays": world(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 5), QueueSet("b", 7)),
        Wish("fixed", "Pod", "b", priority="build", gpus=2),
        *(Wish(name, "Pod", "default-queue") for name in ("one", "two")),
        Wish("single", "Deployment", "b"),
        Wish("pair", "Deployment", "b", size=2),
        Wish("gap", "Pod", "a"),
        Wish("alone", "Job", "b"),
        ("finish", "gap"),
        Wish("beside", "Job", "b"),
        Wish("new", "Group", "a", gpus=4, size=2, head_gpus=1),
        optional_classes=("train", "inference"),
    ),
    "a service that displaces a nominated gang has that gang's quota, whichever member lists the victims": Plan(
        TWO_NODES,
        (QueueSet("a", 3), QueueSet("c", 3)),
        (
            Wish("guest", "Job", "default-queue", gpus=2, size=4),
            Wish("other", "RayService", "c"),
            Wish("running", "MPI", "a"),
            Wish("gang", "MPI", "a", size=2),
            Wish("new", "RayService", "a", priority=""),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("other", "running", "guest"), 1)),
            *(Step(50, "submit", name) for name in ("new", "gang")),
        ),
        optional_classes=("train", "inference"),
        rest_seconds=300,
    ),
    "a move is no way round a reserved limit": Plan(
        (NodeSet("n0", 8),),
        (QueueSet("dept", 8), QueueSet("a", 4, parent="dept"), QueueSet("b", 3, parent="dept")),
        (
            Wish("low", "Job", "b", priority="low", gpus=2),
            Wish("wide", "Job", "b", gpus=2),
            Wish("small", "Job", "b"),
            Wish("pod", "Pod", "b", gpus=2),
            Wish("meek", "Pod", "a", may_evict=False),
            Wish("new", "Job", "a", gpus=3),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("low", "wide", "small", "pod"), 2)),
            Step(35, "edit", "dept", fields=(("limit", 7),)),
            Step(75, "submit", "meek"),
            Step(1055, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "a borrower moves nobody to a place that a slow pod has yet to leave": Plan(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 4), QueueSet("b", 2), QueueSet("c", 0)),
        (
            Wish("low", "Job", "c", priority="low"),
            Wish("moved", "Job", "b"),
            Wish("slow", "Job", "c", gpus=2, ignores_disruptions=True, linger=5000),
            Wish("gang", "Gang", "c", gpus=2),
            Wish("new", "Job", "a", gpus=3),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("low", "moved", "slow", "gang"), 1)),
            Step(1005, "submit", "new"),
        ),
        has_brake=True,
        rest_seconds=300,
    ),
    "a pod without GPUs gives way where the GPUs are those of an overrun": world(
        (NodeSet("n0", 5),),
        (QueueSet("a", 2), QueueSet("b", 3, max_run_time=40)),
        Wish("own", "Pod", "a"),
        Wish("other", "Pod", source=RIVAL),
        Wish("overrun", "Job", "b", gpus=3),
        Wish("cpu", "Deployment", "b", gpus=0, cpus=60),
        *[("restart", "")] * 3,
        Wish("new", "Pod", "a", cpus=30),
        rival=Rival((0.03,)),
    ),
    "a reservation for pods without GPUs shields no borrower from their own queue": Plan(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 3), QueueSet("b", 3)),
        (
            Wish("lent", "Job", "b", size=2, cpus=40),
            Wish("cpu", "Job", "a", gpus=0, size=2, cpus=60),
            Wish("own", "Job", "b", gpus=3),
            Wish("new", "Gang", "a", size=3, cpus=30),
        ),
        (
            *(Step(10 * at, "submit", name) for at, name in enumerate(("lent", "cpu", "own"), 1)),
            Step(1041, "submit", "new"),
        ),
        rest_seconds=300,
    ),
    "a raised minimum does not hide that a gang is idle": world(
        (NodeSet("n0", 2), NodeSet("n1", 2), NodeSet("n2", 4)),
        (QueueSet("a", 6, max_idle_time=40),),
        Wish("semi", "Gang", "a", priority="high", size=3, surplus=2, is_semi=True),
        Wish("guest", "Pod", "default-queue", gpus=3),
        ("raise", "semi"),
        ("idle", "semi"),
        *[("restart", "")] * 6,
        Wish("new", "Job", "a", gpus=2),
    ),
    "of two victims of one size, that with a surplus counts as taken first": world(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 4), QueueSet("b", 2)),
        Wish("elastic", "Gang", "b", size=2, surplus=1),
        Wish("gang", "Gang", "b", size=2),
        Wish("web", "Deployment", "b", is_semi=True),
        Wish("new", "Gang", "a", gpus=2, size=2),
    ),
    "a larger victim counts as taken first if most of it is surplus": world(
        (NodeSet("n0", 3), NodeSet("n1", 5)),
        (QueueSet("a", 6), QueueSet("b", 2)),
        Wish("elastic", "Gang", "b", size=3, surplus=2),
        Wish("gang", "Gang", "b", size=2),
        Wish("web", "Deployment", "b", is_semi=True),
        Wish("new", "Gang", "a", gpus=3, size=2),
    ),
    "a job that has displaced a nominee starts beside one that waits for a slow pod": Plan(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 3), QueueSet("b", 0)),
        (
            Wish("small", "Job", "b"),
            Wish("whole", "Job", "b", gpus=4, budget=1),
            Wish("pod", "Pod", "b", gpus=2),
            Wish("spare", "Deployment", "a", priority="placeholder", gpus=2, linger=5000),
            Wish("high", "Job", "b", priority="high", gpus=3),
            Wish("late", "Job", "b"),
            Wish("new", "Job", "a", gpus=2),
            Wish("next", "Job", "a"),
        ),
        (
            *(Step(5 * at, "submit", name) for at, name in enumerate(("small", "whole", "pod", "spare", "high"), 1)),
            *(Step(160, "submit", name) for name in ("late", "new")),
            Step(260, "submit", "next"),
        ),
        optional_classes=("train", "inference", "placeholder"),
        rest_seconds=300,
    ),
    "a leader waits for the pod that is leaving its worker's place": world(
        TWO_NODES,
        (QueueSet("a", 5), QueueSet("b", 0)),
        Wish("first", "LWS", "b", size=2),
        Wish("slow", "Deployment", "default-queue", gpus=3, linger=150, source="guest"),
        Wish("second", "LWS", "b", size=2),
        ("delete", "slow"),
        Wish("new", "LWS", "a", size=2, is_staged=True),
    ),
    "no borrower is moved to a GPU that a later member needs": world(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 4), QueueSet("b", 7)),
        Wish("cpu", "Job", "b", gpus=0, cpus=40),
        Wish("elastic", "Gang", "b", size=4, surplus=3, is_semi=True),
        Wish("web", "Deployment", "b", priority="", gpus=2, size=3),
        Wish("own", "Deployment", "a", gpus=0, cpus=40),
        Wish("wide", "Deployment", "b", size=2, cpus=60),
        Wish("new", "Gang", "a", size=4, surplus=3, cpus=30, is_semi=True),
        has_brake=True,
    ),
    "idle GPUs of another model do not make a move safe": world(
        (NodeSet("n0", 4, model="y"), NodeSet("n1", 4, model="x"), NodeSet("n2", 4, model="x")),
        (QueueSet("a", 5), QueueSet("b", 0), QueueSet("c", 0)),
        Wish("small", "Gang", "b"),
        Wish("filler", "Pod", "c", gpus=2),
        Wish("first", "Job", "b", priority="low", gpus=2),
        Wish("other", "Pod", "c", gpus=2),
        Wish("second", "Gang", "b", priority="low", gpus=2),
        ("delete", "filler"),
        ("delete", "other"),
        Wish("new", "Job", "a", gpus=3, size=2, model="x"),
    ),
    "a gang that has its quota by displacing a nominee reclaims before it preempts": world(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 10), QueueSet("b", 0), QueueSet("c", 0)),
        Wish("slow", "Gang", "b", linger=100),
        Wish("filler", "Pod", "c", gpus=2),
        Wish("lent", "Job", "b", gpus=2),
        ("delete", "filler"),
        Wish("own", "Deployment", "a", gpus=4, size=2),
        Wish("new", "Gang", "a", priority="high", gpus=3, size=2),
    ),
    "a nominee that completes a raised minimum needs its quota only once": world(
        (*TWO_NODES, NodeSet("n2", 4)),
        (QueueSet("a", 7, max_idle_time=200), QueueSet("b", 5)),
        Wish("semi", "Gang", "b", gpus=2, size=4, surplus=3, is_semi=True),
        Wish("set", "StatefulSet", "b"),
        Wish("elastic", "Gang", "a", size=4, surplus=1),
        ("raise", "semi"),
        ("idle", "elastic"),
    ),
    "an idle gang of a higher priority that does not come back goes to keep its queue's quota": world(
        (NodeSet("n0", 2), NodeSet("n1", 4)),
        (QueueSet("a", 3), QueueSet("b", 3)),
        Wish("small", "Ray", "b"),
        Wish("bare", "Group", "b", priority="high", size=2),
        ("idle", "bare"),
        Wish("large", "Ray", "b", priority="low", size=3),
        Wish("new", "Ray", "a", size=2),
    ),
}
RETURNING = {
    "a foreign launcher": Wish("large", "MPI", "b", gpus=2, size=3, leaves_launcher=True),
    "a head": Wish("large", "RayService", "b", gpus=2, copies=3),
    "a head with a GPU": Wish("large", "RayService", "b", gpus=2, copies=3, surplus=1, head_gpus=1),
}
for staying, large in RETURNING.items():
    WORLDS[f"workers pass no eviction on because {staying} has stayed"] = world(
        TWO_NODES,
        (QueueSet("a", 1), QueueSet("b", 2)),
        *[Wish("firm", "Pod", "b", priority="build")] * (not large.head_gpus),
        large,
        Wish("cpu", "Job", "b", gpus=0, size=2, cpus=60),
        Wish("low", "Job", "b", priority="low", cpus=30),
        Wish("one", "Job", "a", cpus=30),
        Wish("two", "Job", "a", cpus=30),
        rival=Rival((0.03,)),
        has_brake=True,
    )
WITH_RUNNING_MEMBERS = {
    "a foreign launcher": Wish("new", "MPI", "a", gpus=4, size=3, leaves_launcher=True),
    "its minimum": Wish("new", "Gang", "a", gpus=4, size=3, surplus=1),
    "a head and two workers": Wish("new", "RayService", "a", gpus=4, size=3),
}
for running, new in WITH_RUNNING_MEMBERS.items():
    WORLDS[f"replicas move in turn for a job with {running}"] = world(
        (*TWO_NODES, NodeSet("n2", 4), NodeSet("n3", 4)),
        (QueueSet("a", 12), QueueSet("b", 4)),
        Wish("filler", "Pod", "a", gpus=2),
        Wish("web", "Deployment", "b", size=2),
        Wish("other", "Pod", "a", gpus=2),
        Wish("api", "Deployment", "b", size=2),
        new,
        ("delete", "filler"),
        ("delete", "other"),
        rival=Rival((0.03,)),
    )
MOVED = WORLDS["a moved gang keeps the place that a terminating pod is leaving"]
WORLDS["it keeps that place under a new leader"] = MOVED._replace(steps=(*MOVED.steps, Step(125, "restart")))


@pytest.mark.parametrize("name", WORLDS)
def test_the_promise_holds(name):
    assert judge(WORLDS[name])[1] == []


def starts(history, name):
    return [time for time, one in history if isinstance(one, Bound) and one.pod.startswith(name)]


def evictions(history):
    return [one for _, one in history if isinstance(one, Evicted)]


@pytest.mark.parametrize("kind", ["Gang", "Job", "Deployment"])
@pytest.mark.parametrize(("size", "quota", "moves"), [(4, 4, 0), (4, 3, 0), (3, 4, 1)])
def test_a_borrower_is_moved_unless_further_pods_need_the_idle_gpu(kind, size, quota, moves):
    plan = WORLDS["no borrower is moved to a GPU that a later member needs"]
    new = Wish("new", kind, "a", size=size, surplus=(size - 1) * (kind == "Gang"), cpus=30)
    queues = QueueSet("a", quota), QueueSet("b", 11 - quota)

    history, found = judge(plan._replace(queues=queues, wishes=(*plan.wishes[:-1], new)))

    assert (found, [one.reason for one in evictions(history)].count(MOVE)) == ([], moves)


@pytest.mark.parametrize("kind", ["Gang", "MPI"])
@pytest.mark.parametrize(("linger", "may_evict", "victims"), [(5000, True, 1), (1500, True, 0), (5000, False, 0)])
def test_a_gang_with_a_running_member_evicts_instead_of_awaiting_a_slow_pod(kind, linger, may_evict, victims):
    member = {"Gang": {"has_pod_group": True, "added_member": "networked"}, "MPI": {"size": 2, "leaves_launcher": True}}
    plan = world(
        (NodeSet("n0", 4),),
        (QueueSet("a", 2), QueueSet("b", 0)),
        Wish("slow", "Deployment", "b", gpus=2, linger=linger),
        Wish("lent", "Job", "b", gpus=2),
        ("cancel", "slow"),
        Wish("new", kind, "a", may_evict=may_evict, **member[kind]),
        rival=Rival((0.03,)),
    )

    history, found = judge(plan._replace(rest_seconds=5200))

    assert (found, len(evictions(history))) == ([], victims)
    assert round(starts(history, "new")[-1]) == (61 if victims else 45 + linger)


@pytest.mark.parametrize(
    ("limit", "before", "size"),
    [(7, (), 2), (8, (Wish("never", "Pod", "a", gpus=4, may_evict=False),), 1)],
    ids=["above the limit", "of a job that may not evict"],
)
def test_a_borrower_is_moved_if_the_further_pod_could_not_take_its_place(limit, before, size):
    plan = world(
        TWO_NODES,
        (QueueSet("a", limit, limit=limit), QueueSet("b", 0)),
        *(Wish("filler", "Pod", "b", gpus=3), Wish("first", "Job", "b")),
        *(Wish("other", "Pod", "b", gpus=3), Wish("second", "Job", "b")),
        *(("delete", "filler"), ("delete", "other")),
        *before,
        Wish("new", "Job", "a", gpus=4, size=size),
    )

    assert [one.reason for one in evictions(judge(plan)[0])] == [MOVE]


def test_an_earlier_job_within_quota_gets_the_room_that_a_later_one_has_waited_for():
    plan = world(
        TWO_NODES,
        (QueueSet("a", 8), QueueSet("c", 0, reclaim_after=100)),
        Wish("lent", "Pod", "c", gpus=4),
        Wish("slow", "Pod", "c", gpus=4, linger=200),
        Wish("early", "Gang", "a", gpus=4, size=2),
        ("delete", "slow"),
        Wish("later", "Pod", "a", gpus=2),
    )

    assert starts(judge(plan)[0], "early") == [261, 261]


def test_a_gang_that_loses_a_member_does_not_idle_while_replicas_move_in_turn():
    plan = WORLDS["replicas move in turn for a job with its minimum"]
    wishes = tuple(one._replace(warm_up=1500) if one.kind == "Deployment" else one for one in plan.wishes)

    history, _ = judge(plan._replace(wishes=wishes, steps=(*plan.steps, Step(1550, "lose", "n3"))))

    assert [round(time) for time, one in history if isinstance(one, Evicted) and one.pod.startswith("new")] == [1620]


def test_a_service_stops_at_once_if_a_second_spare_replica_would_come_back_for_its_place():
    plan = world(
        (NodeSet("n0", 8),),
        (QueueSet("a", 6), QueueSet("b", 2), QueueSet("c", 0)),
        Wish("lone", "StatefulSet", "c"),
        Wish("four", "StatefulSet", "b", size=4),
        Wish("own", "Job", "a", size=3),
        Wish("new", "Job", "a", size=2),
    )

    history, found = judge(plan)

    assert found == []
    assert sorted(one.pod for one in evictions(history)) == ["four-3", "lone-0"]


@pytest.mark.parametrize(
    "service",
    [Wish("web", "LWS", "b", size=2), *(Wish("web", kind, "b", gpus=2) for kind in ("Deployment", "StatefulSet"))],
)
def test_a_service_stays_that_is_too_large_for_the_other_victims_to_reclaim(service):
    queues = QueueSet("a", 4), QueueSet("b", 0), QueueSet("default-queue", UNLIMITED)
    story = service, Wish("sweep", "Job", "default-queue", size=5), Wish("new", "Pod", "a", gpus=2)

    history, found = judge(world((NodeSet("n0", 4),), queues, *story))

    assert (found, sorted(one.pod for one in evictions(history))) == ([], ["sweep-0-0", "sweep-1-1"])
