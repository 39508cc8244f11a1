"""Worlds with work in given places, in each of which a release did more harm than it had to, or left a job waiting."""

import pytest

from dra_guarantee.judge import judge
from dra_histories.checker.events import Evicted, ModelTerms, NodeSet, QueueSet
from dra_histories.plans import INFERENCE, PLACEHOLDER, TRAIN, Plan, Step, Wish

pytestmark = pytest.mark.slow


def on(nodes: str, name: str, kind: str, queue: str, gpus: int, **fields) -> Wish:
    """Return work with a pod on the node of each digit."""
    return Wish(name, kind, queue, gpus=gpus, size=len(nodes), places=tuple((f"n{one}", 0) for one in nodes), **fields)


def world(nodes, quotas, *story, **terms) -> Plan:
    """Return so many nodes of 8 GPUs, and a plan in which a wish is submitted or a step happens every hour."""
    nodes = tuple(NodeSet(f"n{at}", 8) for at in range(nodes)) if isinstance(nodes, int) else nodes
    queues = tuple(one if isinstance(one, QueueSet) else QueueSet(*one) for one in quotas)
    acts = (("submit", one.name) if isinstance(one, Wish) else one for one in story)
    steps = tuple(Step(3600 * at, *one) for at, one in enumerate(acts, 1))
    wishes, classes = tuple(one for one in story if isinstance(one, Wish)), (TRAIN, INFERENCE, PLACEHOLDER)
    return Plan(nodes, queues, wishes, steps, rest_seconds=300, optional_classes=classes, **terms)


def of_models(name: str, h100: int, l4: int) -> QueueSet:
    return QueueSet(name, h100 + l4, models=(ModelTerms("h100", h100), ModelTerms("l4", l4)))


INTERLEAVED = (
    on("1111", "oldb", "Job", "b", 2),
    on("2222", "oldc", "Job", "c", 2),
    on("00", "youngb", "Job", "b", 2),
    on("00", "youngc", "Job", "c", 2),
    Wish("new", "Gang", "a", gpus=8, size=2),
)
WORLDS = {
    "each of two teams can give one node": world(3, [("a", 16), ("b", 4), ("c", 4)], *INTERLEAVED),
    "they can, beside a gang that borrows one GPU": world(
        5, [("a", 17), ("b", 4), ("c", 4), ("d", 15)], on("34", "train", "Gang", "d", 8), *INTERLEAVED
    ),
    "a team borrows one GPU beside another's gang": world(
        3,
        [("a", 8), ("b", 10)],
        on("01", "train", "Gang", "b", 8),
        on("2", "own", "Job", "a", 8),
        Wish("new", "Pod", "a"),
    ),
    "the NodePool has one of a gang's two nodes": world(
        (NodeSet("n0", 4), NodeSet("n1", 4)),
        [("a", 8), ("b", 0)],
        on("01", "lent", "Job", "b", 4),
        Wish("new", "Gang", "a", gpus=4, size=2),
        machines=1,
    ),
    "a model's quota takes borrowers and a placeholder": world(
        (NodeSet("n0", 3, model="h100"), NodeSet("n1", 4, model="l4")),
        [of_models("a", 3, 0), of_models("b", 0, 4), of_models("c", 0, 0)],
        on("00", "lent", "Job", "b", 1, model="h100"),
        on("1", "own", "Job", "b", 3, model="l4"),
        Wish("more", "Job", "b", gpus=4, model="l4"),
        on("0", "spare", "Deployment", "c", 1, priority=PLACEHOLDER, model="h100"),
        Wish("new", "Gang", "a", size=3),
    ),
    "a sibling fills the department's limit with another model": world(
        (NodeSet("n0", 4, model="h100"), NodeSet("n1", 4, model="l4")),
        [
            QueueSet("lab", 4, limit=4),
            of_models("a", 0, 4)._replace(parent="lab"),
            of_models("b", 0, 0)._replace(parent="lab"),
            of_models("c", 4, 0),
        ],
        on("00", "lent", "Job", "b", 2, model="h100"),
        Wish("new", "Pod", "a", gpus=2, model="l4"),
    ),
    "a placeholder and a job go rather than a service": world(
        2,
        [("a", 8), ("b", 0), ("c", 8)],
        on("1", "chat", "Deployment", "b", 8),
        on("0", "spare", "Deployment", "c", 4, priority=PLACEHOLDER),
        on("0", "lent", "Job", "b", 4),
        Wish("new", "Pod", "a", gpus=8),
    ),
    "a bare pod of a higher priority goes rather than a quota": world(
        1,
        [("a", 1), ("b", 7)],
        on("0", "large", "Job", "b", 7),
        on("0", "small", "Pod", "b", 1, priority="high"),
        Wish("new", "Pod", "a"),
    ),
    "a service's node is drained": world(
        4,
        [("a", 8), ("b", 24)],
        on("001122", "sweep", "Job", "b", 4),
        on("3", "chat", "Deployment", "a", 4, priority=""),
        ("drain", "n3"),
    ),
}


@pytest.mark.parametrize("name", WORLDS)
def test_the_promise_holds(name):
    assert judge(WORLDS[name])[1] == []


@pytest.mark.parametrize(("borrowed", "evicted"), [(1, {"lent"}), (4, set())])
def test_only_a_team_that_borrows_nothing_in_sum_takes_another_model_from_its_sibling(borrowed, evicted):
    limit = borrowed + 2
    plan = world(
        (NodeSet("n0", 8, model="h100"), NodeSet("n1", 4, model="l4")),
        [
            QueueSet("lab", limit, limit=limit),
            of_models("a", 0, 3)._replace(parent="lab"),
            of_models("b", 0, 0)._replace(parent="lab"),
            of_models("c", 8, 0),
        ],
        on("0", "own", "Job", "a", borrowed, model="h100"),
        on("0", "lent", "Job", "b", 2, model="h100"),
        Wish("new", "Pod", "a", gpus=2, model="l4"),
    )

    history, _ = judge(plan)

    assert {one.pod.partition("-")[0] for _, one in history if isinstance(one, Evicted)} == evicted
