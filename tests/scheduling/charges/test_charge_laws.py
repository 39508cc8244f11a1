"""Charges are a function of the objects: whatever came before, and whatever a statement tried."""

import os
from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME, in_queues
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import cluster_of, gpu_resource, gpus, objects_of
from dra_cases.recount import assert_charges
from dra_cases.sampling import sample_size
from dra_cases.trials import allocate_each
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, key_of

SEEDS = range(3000 if os.environ.get("DRA_HYPOTHESIS") == "long" else sample_size(60))
QUEUES = ("top", "q", "other")
ASKS: list[Json] = [
    {},
    {"asks": {GPU_NAME: 1}},
    {"asks": {"deviceclass.resource.kubernetes.io/a": 2}},
    {"wants": ["r"], "asks": {GPU_NAME: 1}},
    {"wants": [{"name": "r", "count": "all"}]},
    {"wants": [{"name": "r", "first": [{"name": "x", "count": 3}, {"name": "y"}]}]},
    {"wants": [{"name": "r", "takes": {"memory": 1}}]},
    {"claims": ["shared"]},
    {"claims": ["shared"], "wants": ["r"]},
]
PARTITIONS = [{"name": f"d{size}", "draws": {"s": {"m": size}}} for size in (1, 2, 4)]


def random_world(random: Random) -> Json:
    pods = [
        {**random.choice(ASKS), "queue": random.choice(QUEUES[1:]), "priority": random.choice((0, 100))}
        for _ in range(9)
    ]
    return {
        "measure": random.choice(({}, {"counter": "m", "capacity": "memory"})),
        "terms": {"limit": random.choice((0.5, 1, 2, 4)), "quota": random.choice((0, 1, 3))},
        "specs": {"top": {"resources": {"gpu": {"limit": random.randint(2, 9)}}}},
        "nodes": {"n": {}, "card": {}, "share": {}, "plugin": {"has": {GPU_NAME: 2}}},
        "slices": [
            {"node": random.choice(("n", "all")), "devices": ["d0", "d1", "d2"]},
            {"node": "card", "pool": "card", "count": 2, "counters": [["s", {"m": 7}]]},
            {"node": "card", "pool": "card", "count": 2, "devices": PARTITIONS},
            {"node": "share", "pool": "share", "devices": [{"name": "d", "shared": True, "has": {"memory": 3}}]},
        ],
        "claims": {"shared": ["r"]},
        "pods": {f"p{number}": pod for number, pod in enumerate(pods)},
    }


def figures(cluster: Cluster) -> object:
    charges = cluster.charges
    kinds = (charges.charged, charges.staying, charges.leaving, charges.non_preemptible, charges.requested)
    return charges.total(), [kind(queue) for queue in QUEUES for kind in kinds]


def placed(cluster: Cluster) -> list[Assignment]:
    return [one for one in allocate_each(cluster, cluster.pending()) if isinstance(one, Assignment)]


@pytest.mark.parametrize("seed", SEEDS)
def test_trials_keep_limits_and_the_recount_and_leave_nothing(seed: int) -> None:
    random = Random(seed)
    world = random_world(random)
    cluster = cluster_of(in_queues(world))
    charges, running = cluster.charges, [one.pod for one in placed(cluster)]
    before = figures(cluster)

    with cluster.statement() as trial:
        for pod in random.sample(running, len(running)):
            staying, freed = charges.staying("top").get("gpu", 0), charges.freed_by([pod]).values()
            trial.evict(pod, random.choice(list(EvictedAs)))
            assert charges.staying("top").get("gpu", 0) == staying - sum(one.get("gpu", 0) for one in freed)
            for assignment in placed(cluster):
                if not assignment.claims and random.getrandbits(1):
                    trial.promise(assignment, [pod])
            assert_charges(cluster)
            assert gpus(charges.charged("q")) <= world["terms"]["limit"]
            assert gpus(charges.non_preemptible("q")) <= world["terms"]["quota"]
            assert gpus(charges.charged("top")) <= world["specs"]["top"]["resources"]["gpu"]["limit"]

    assert figures(cluster) == before


@pytest.mark.parametrize("seed", SEEDS)
def test_a_restart_in_any_order_gives_the_same_figures_and_all_ends_at_zero(seed: int) -> None:
    random = Random(seed)
    world = random_world(random)
    first, second = cluster_of(in_queues(world)), Cluster(gpu=gpu_resource(**world["measure"]))
    objects: list[KubernetesObject] = [*objects_of(in_queues(world)), *map(bind_request, placed(first))]
    random.shuffle(objects)

    for value in objects:
        if isinstance(value, Pod):
            second.apply(replace(value, metadata=replace(value.metadata, labels={})))
        second.apply(value)
        second.charges.total()
    for value in random.sample(objects, 8):
        second.remove(type(value), key_of(value))
        second.charges.total()
        second.apply(value)
    assert figures(second) == figures(first)
    assert_charges(second)

    for value in objects:
        if isinstance(value, Pod | ResourceClaim):
            second.remove(type(value), value.key)
    assert figures(second) == (first.charges.total(), [{}] * 15)
