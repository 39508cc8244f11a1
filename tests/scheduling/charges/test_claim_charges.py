"""An allocated claim is charged whatever the order of events, and whatever its user writes into its metadata."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import gpu_manifests, in_queues
from dra_builders.shorthand import Json, merged
from dra_cases.gpu_clusters import cluster_of, cluster_with, gpus, objects
from dra_loop.decide_pods import decide_pods
from dra_scheduling.model.claims import EXTENDED_CLAIM_ANNOTATION, ResourceClaim
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, key_of, read

CARD: list[Json] = [
    {"node": "n", "count": 2, "counters": [["s", {"m": 4}]]},
    {"node": "n", "count": 2, "devices": [{"name": "d0", "draws": {"s": {"m": 1}}}]},
]
ENTRY = {"name": "c", "resourceClaimName": "c"}
(GROUP,) = gpu_manifests({"native": {"g": {"resourceClaims": [ENTRY]}}})


def labelled(raw: Json, queue: str) -> KubernetesObject:
    return read(merged(raw, {"metadata": {"labels": {QUEUE_LABEL: queue}}}))


def group_claim() -> Json:
    (claim,) = gpu_manifests({"claims": {"c": {"has": ["p/d0"]}}})
    user = {"apiGroup": "scheduling.k8s.io", "resource": "podgroups", "name": "g", "uid": GROUP["metadata"]["uid"]}
    return merged(claim, {"status": {"reservedFor": [user]}})


@pytest.mark.parametrize("claim", [read(group_claim()), labelled(group_claim(), "q")])
def test_a_claim_of_a_group_without_pods_is_charged_after_a_restart(claim: KubernetesObject) -> None:
    nic = {"quotas": {"z": {"spec": {"deviceResources": [{"name": "nic", "deviceClasses": ["a"]}]}}}}
    for order in permutations([[claim], [labelled(GROUP, "q")], objects({"slices": CARD}), objects(nic)]):
        cluster = cluster_with(objects({"quotas": {"q": 0}}), counter="m")
        for value in (value for part in order for value in part):
            cluster.apply(value)
            cluster.charges.total()

        assert cluster.charges.charged("q") == {"gpu": 10**9 // 4, "nic": 10**9}


def test_a_group_takes_its_claim_along_to_another_queue() -> None:
    member = {"in": "g", "spec": {"resourceClaims": [ENTRY]}}
    cluster = cluster_of(in_queues({"pods": {"old": {**member, "runs": "n"}}}))
    for value in (read(GROUP), read(group_claim())):
        cluster.apply(value)
    old = cluster.named("old")
    cluster.remove(type(old), old.key)
    assert gpus(cluster.charges.charged("q")) == 1

    cluster.apply(*objects({"pods": {"new": {**member, "queue": "other"}}}))

    assert isinstance(decide_pods(cluster).outcomes[0], Assignment)
    assert [gpus(cluster.charges.charged(queue)) for queue in ("q", "other")] == [0, 1]


def test_a_partition_keeps_its_charge_while_its_counters_are_missing() -> None:
    old = {"runs": "n", "wants": {"has": ["p/d0"], "users": ["old"]}}
    cluster = cluster_of(in_queues({"measure": {"counter": "m"}, "slices": CARD, "pods": {"old": old}}))
    counters, devices = objects({"slices": CARD})
    assert gpus(cluster.charges.charged("q")) == 0.25

    cluster.remove(ResourceSlice, key_of(counters))
    cluster.apply(devices)

    assert gpus(cluster.charges.charged("q")) == 0.25


@pytest.mark.parametrize("by", ["template", "name"])
def test_the_annotation_of_special_claims_changes_no_charge(by: str) -> None:
    cluster = cluster_of(in_queues({"nodes": {"n": {"gpus": 2}}, "pods": {"p": {"runs": "n", "gpus": 2, "by": by}}}))
    (claim,) = cluster.claims.values()

    for annotations in 2 * [{}, {EXTENDED_CLAIM_ANNOTATION: "true"}]:
        cluster.apply(replace(claim, metadata=replace(claim.metadata, annotations=annotations)))
        assert gpus(cluster.charges.charged("q")) == 2

    cluster.remove(ResourceClaim, claim.key)
    assert gpus(cluster.charges.charged("q")) == 0


def test_the_claim_of_a_child_group_without_pods_is_charged_to_the_queue_of_its_root() -> None:
    child = read(merged(GROUP, {"spec": {"parentCompositePodGroupName": "mid"}}))
    top, mid = gpu_manifests({"composites": {"top": {}, "mid": {"parentCompositePodGroupName": "top"}}})
    for order in permutations([read(group_claim()), child, read(mid), labelled(top, "q")]):
        cluster = cluster_of({"quotas": {"q": 0}})
        for value in order:
            cluster.apply(value)
            cluster.charges.total()

        assert gpus(cluster.charges.charged("q")) == 1
