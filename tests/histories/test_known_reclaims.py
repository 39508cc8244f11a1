"""Small plans in which the random histories have found faults of reclaim, with the pods that are rightly evicted."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import SYSTEM_CLASS, Plan, Step, Wish


def plan(gpus, queues, wishes, *steps):
    """Nodes with so many GPUs, and workloads that arrive a minute apart."""
    nodes = tuple(ev.NodeSet(f"n{index}", count, rack=index // 2) for index, count in enumerate(gpus))
    first = (Step(60 * index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(nodes, tuple(queues), tuple(wishes), (*first, *steps))


def tree(a, b, c):
    """Queues with these quotas, of which a and b have a parent."""
    children = ev.QueueSet("a", a, parent="ab"), ev.QueueSet("b", b, parent="ab")
    return [ev.QueueSet("ab", a + b), *children, ev.QueueSet("c", c)]


def short_of_two(holder, *queues, steps=()):
    """Of ten GPUs, two are kept for good. With them, the fair share of b would hold both of its jobs."""
    wishes = [
        Wish("lws", "LWS", "b", "low", size=4),
        holder,
        Wish("small", "JobSet", "a", "low", size=2),
        Wish("staged", "JobSet", "b", size=2, head_gpus=1, is_staged=True),
        Wish("ray", "Ray", "a", size=2, copies=2),
    ]
    queues = [ev.QueueSet("a", 6), ev.QueueSet("b", 6, weight=2), *queues]
    return plan([4, 2, 4], queues, wishes, *steps, Step(1500, "quota", "a", 3))


SYSTEM_POD = Wish("system", "System", priority=SYSTEM_CLASS, gpus=2)
KEPT = {
    "a system pod without a queue": short_of_two(SYSTEM_POD),
    "a system pod above the quota": short_of_two(SYSTEM_POD, ev.QueueSet("default-queue", 0)),
    "a system pod above the limit": short_of_two(SYSTEM_POD, ev.QueueSet("default-queue", 0, limit=0)),
    "a non-preemptible pod above a lowered quota": short_of_two(
        Wish("pod", "Pod", "c", "build", gpus=2), ev.QueueSet("c", 2), steps=[Step(500, "quota", "c", 0)]
    ),
}
CASES = {
    "held places that are taken too justify no eviction of another job": (
        plan(
            [4, 4, 4],
            tree(4, 6, 6),
            [
                Wish("other", "LWS", "b", size=2),
                Wish("broken", "LWS", "a", size=4),
                Wish("elastic", "Gang", "a", size=2, surplus=1),
                Wish("mpi", "MPI", "c", size=2),
                Wish("large", "Ray", "b", gpus=2, copies=2, head_gpus=1),
            ],
            Step(1000, "lose", "n0"),
        ),
        [],
    ),
    "the places held in a sibling do not take the parent over its quota": (
        plan(
            [4, 2, 4],
            tree(3, 3, 5),
            [
                Wish("web", "Deployment", "c", size=2),
                Wish("mpi", "MPI", "a", size=3),
                Wish("lws", "LWS", "b", size=2),
                Wish("gang", "Gang", "b", size=2),
            ],
            Step(1000, "finish", "mpi"),
            Step(1020, "scale", "web", 4),
        ),
        [],
    ),
    "a gang whose head is being replaced loses only the worker that is needed": (
        plan(
            [2, 4],
            [ev.QueueSet("a", 2), ev.QueueSet("b", 2)],
            [Wish("small", "Deployment", "b", gpus=2), Wish("serve", "RayService", "a", "high", gpus=2, size=2)],
            Step(400, "drain", "n0"),
        ),
        ["serve-gpu-1-0"],
    ),
    "a job preempts on a node that is too small for it, to reclaim within its quota": (
        plan(
            [4, 2],
            [ev.QueueSet("a", 4), ev.QueueSet("b", 0)],
            [
                Wish("own", "Pod", "a", "low", gpus=2),
                Wish("guest", "Pod", "b", "low"),
                Wish("large", "Pod", "a", "build", gpus=4),
            ],
        ),
        ["guest", "own"],
    ),
}


@pytest.mark.parametrize(("played", "evicted"), CASES.values(), ids=list(CASES))
def test_all_invariants_hold_and_only_these_pods_are_evicted(played, evicted):
    history, found = judged(played)

    assert found == []
    assert sorted(one.pod for _, one in history if isinstance(one, ev.Evicted)) == evicted


@pytest.mark.parametrize("played", KEPT.values(), ids=list(KEPT))
def test_gpus_that_nobody_can_reclaim_are_in_no_other_fair_share(played):
    history, found = judged(played)

    assert found == []
    assert [one for time, one in history if time >= 1500 and isinstance(one, ev.Evicted)] == []


@pytest.mark.parametrize(("slow_seed", "winner"), [(9_002_034, "filler-4"), (9_002_035, "mpi1-worker-0")])
def test_the_place_of_a_moved_pod_is_no_reason_to_reclaim_a_running_one(slow_seed, winner):
    """Both queues are within their quota once the node is lost, so the searches' speed decides who gets the room."""
    nodes = tuple(ev.NodeSet(f"n{index}", 4, has_dra=index % 2 == 1, rack=index // 3) for index in range(4))
    wishes = (
        Wish("jobset0", "JobSet", "a", "low", size=2, linger=1),
        Wish("filler", "Deployment", "a", "low", gpus=2, size=8, linger=1),
        Wish("large", "Gang", "b", gpus=3, size=2, retries=0, linger=1),
        Wish("mpi1", "MPI", "b", size=3, in_one_rack=True, linger=1),
    )
    submits = (Step(time, "submit", one.name) for time, one in zip((0, 5, 700, 705), wishes, strict=True))
    steps = sorted([*submits, Step(701, "taint", "filler", 3), Step(706, "lose", "n2")], key=lambda one: one.time)
    queues = ev.QueueSet("a", 8, 9), ev.QueueSet("b", 8)

    history, found = judged(Plan(nodes, queues, wishes, tuple(steps), slow_seed=slow_seed))

    reasons = {one.reason for _, one in history if isinstance(one, ev.Evicted)}
    assert (found, reasons) == ([], {ev.FAULTY, ev.MOVED})
    assert winner in {one.pod for time, one in history if time > 705 and isinstance(one, ev.Bound)}
