"""Worlds in which every node has safe replicas, and teams ask for whole nodes. The usual worlds are seldom so."""

from random import Random

import pytest

from dra_guarantee.judge import judge
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.failures import judged
from dra_histories.plans import INFERENCE, TRAIN, Plan, Step, Wish

KINDS = "Deployment", "Deployment", "StatefulSet", "RayService", "LWS"


def spread_world(seed: int) -> Plan:
    dice = Random(seed)
    nodes = tuple(NodeSet(f"n{at}", 4) for at in range(dice.choice([2, 2, 3])))
    # Replicas spread only over nodes that are in use. A pod of three GPUs and one of one leave each node in use.
    gaps = [Wish(f"gap{at}", "Pod", "a", gpus=3, may_evict=False) for at in range(len(nodes))]
    anchors = [Wish(f"anchor{at}", "Pod", "a", may_evict=False) for at in range(len(nodes))]
    story = [("submit", one.name) for one in (*gaps, *anchors)] + [("delete", one.name) for one in gaps]
    services, free, count = [], 3 * len(nodes), dice.choice([1, 1, 2])
    for at in range(count):
        kind, gpus = dice.choice(KINDS), dice.choice([1, 1, 2]) if count == 1 else 1
        size = max(free // count // gpus - dice.choice([0, 0, 1]), 2) if gpus == 1 else len(nodes)
        shape = {"copies": max(size // 2, 2), "size": 2, "gpus": 1} if kind == "LWS" else {"size": size, "gpus": gpus}
        terms = {"is_semi": kind == "Deployment" or dice.random() < 0.7, "is_staged": dice.random() < 0.25}
        services.append(Wish(f"web{at}", kind, "b", "", warm_up=dice.choice([0, 4]), **shape, **terms))
    story += [("submit", one.name) for one in services] + [("delete", one.name) for one in anchors]
    story += [("scale", one.name, one.size + dice.randint(1, 3)) for one in services if one.kind in KINDS[:3]]
    quota = dice.choice([2, 3, 4, 4, 4 * len(nodes) - 4])
    jobs = [Wish("new", "Job", "a", gpus=4), Wish("next", "Job", dice.choice("aab"), "high", gpus=dice.randint(1, 4))]
    story += [("submit", "new"), *[("restart", "")] * dice.randint(0, 1), ("submit", "next")]
    steps = tuple(Step(15 * at, *one) for at, one in enumerate(story, 1))
    queues = QueueSet("a", 4 * len(nodes) - quota), QueueSet("b", quota)
    wishes = (*gaps, *anchors, *services, *jobs)
    return Plan(nodes, queues, wishes, steps, rest_seconds=300, optional_classes=(TRAIN, INFERENCE))


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(20), 39, 44, 52])
def test_the_promise_and_all_invariants_hold(seed):
    plan = spread_world(seed)
    assert not judge(plan)[1]
    assert not judged(plan)[1]
