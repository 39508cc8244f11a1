"""Small plans in which the random histories have found faults of reclaim, with the pods that are rightly evicted."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish


def plan(gpus, queues, wishes, *steps):
    """Nodes with so many GPUs, and workloads that arrive a minute apart."""
    nodes = tuple(ev.NodeSet(f"n{index}", count, rack=index // 2) for index, count in enumerate(gpus))
    first = (Step(60 * index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(nodes, tuple(queues), tuple(wishes), (*first, *steps))


def tree(a, b, c):
    """Queues with these quotas, of which a and b have a parent."""
    children = ev.QueueSet("a", a, parent="ab"), ev.QueueSet("b", b, parent="ab")
    return [ev.QueueSet("ab", a + b), *children, ev.QueueSet("c", c)]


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
}


@pytest.mark.parametrize(("played", "evicted"), CASES.values(), ids=list(CASES))
def test_all_invariants_hold_and_only_these_pods_are_evicted(played, evicted):
    history, found = judged(played)

    assert found == []
    assert sorted(one.pod for _, one in history if isinstance(one, ev.Evicted)) == evicted
