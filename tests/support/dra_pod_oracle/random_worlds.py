"""Random worlds of a few nodes and pods. The cluster changes between cycles, so that stale caches show."""

from collections.abc import Iterator, Sequence

from dra_oracle.parts import Dice
from dra_oracle.world import Json
from dra_pod_oracle.random_labels import (
    HOSTNAME,
    NAMESPACE_LABELS,
    NAMESPACES,
    NODES,
    POD_LABELS,
    ZONE,
    label_selector,
    labels,
    one_label,
    sometimes,
)
from dra_pod_oracle.random_pods import OWNERS, TERMINATING, bound_pod, pending_pod, pod_labels, random_node
from dra_pod_oracle.random_storage import RandomVolumes, storage_setup
from dra_pod_oracle.world import Cycle, PodWorld, key_of, manifest

PROFILES = (
    "kube,storage=tightest,VolumeBinding=4",
    "kube,InterPodAffinity=7,NodeResourcesFit=3,TaintToleration=0",
    "kube,PodTopologySpread=0,ImageLocality=5,NodeAffinity=1",
)
TOPOLOGY_ARGS: tuple[Json, ...] = (
    {"hardPodAffinityWeight": 0},
    {"hardPodAffinityWeight": 40, "defaultConstraints": []},
    {"ignorePreferredTermsOfExistingPods": True},
    {
        "defaultConstraints": [
            {"topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule", "maxSkew": 1},
            {"topologyKey": HOSTNAME, "whenUnsatisfiable": "ScheduleAnyway", "maxSkew": 2},
        ]
    },
)


def random_world(seed: int) -> PodWorld:
    """Three cycles: a pod, another pod, and a replica of the first. Half of the worlds have volumes."""
    dice = Dice(seed, ())
    nodes = NODES[: dice.random.randint(4, len(NODES))]
    gates = sometimes(dice, 0.3, TaintTolerationComparisonOperators=True)
    operators = ("", "Equal", "Exists", *(("Gt", "Lt") if gates else ()))
    bound = [bound_pod(dice, f"b{number}", dice.one_of(nodes)) for number in range(dice.random.randint(0, 9))]
    first, second = (pending_pod(dice, name, operators) for name in ("first", "second"))
    objects = [*(random_node(dice, name) for name in nodes), *_namespaces_and_owners(dice), *bound]
    updates = [
        *(random_node(dice, name) for name in dice.some_of(NODES, 3)),
        *_namespaces_and_owners(dice),
        *(_updated(dice, pod) for pod in bound),
    ]
    if dice.luck(0.5):
        volumes = RandomVolumes(dice, nodes)
        for pod in (*bound, first, second):
            volumes.add_to(pod)
        objects += [*storage_setup(dice, nodes), *volumes.objects]
        updates += storage_setup(dice, nodes)
    replica = {**first, "metadata": {**first["metadata"], "name": "replica", "uid": "replica"}}
    later = (_later_cycle(dice, pod, objects, updates) for pod in (second, replica))
    return PodWorld(
        cycles=(Cycle(applied=tuple(dice.shuffled(objects)), pod=first), *later),
        gates=gates,
        settings=sometimes(dice, 0.3, topologyArgs=dice.one_of(TOPOLOGY_ARGS), profile=dice.one_of(PROFILES)),
    )


def _later_cycle(dice: Dice, pod: Json, objects: Sequence[Json], updates: Sequence[Json]) -> Cycle:
    removed = tuple(key_of(one) for one in objects if dice.luck(0.025))
    return Cycle(applied=tuple(one for one in updates if dice.luck(0.08)), removed=removed, pod=pod)


def _updated(dice: Dice, pod: Json) -> Json:
    change: Json = TERMINATING if dice.luck(0.4) else {"labels": pod_labels(dice)}
    return {**pod, "metadata": pod["metadata"] | change}


def _namespaces_and_owners(dice: Dice) -> Iterator[Json]:
    for name in NAMESPACES:
        yield manifest("v1", "Namespace", name, labels=labels(dice, NAMESPACE_LABELS))
    for number in range(dice.count((2, 2, 1))):
        service = manifest("v1", "Service", f"s{number}", namespace=NAMESPACES[dice.count((5, 1))])
        yield service | {"spec": sometimes(dice, 0.9, selector=one_label(dice, POD_LABELS))}
    for kind in dice.some_of(list(OWNERS), 3):
        selector = one_label(dice, POD_LABELS) if kind == "ReplicationController" else label_selector(dice, POD_LABELS)
        yield manifest(OWNERS[kind], kind, "owner", namespace="default") | {"spec": {"selector": selector}}
