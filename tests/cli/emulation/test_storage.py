"""`dra simulate` on storage as people write it: without status, UIDs or the claims that controllers create."""

import json

import pytest

from dra_builders import manifests
from dra_builders.storage_manifests import (
    ZONE,
    accessible_from,
    csi_node,
    csi_volume,
    ephemeral,
    mounts,
    storage_class,
    volume_claim,
)
from dra_cases.command import as_list, dra
from dra_kube.api import Json

DRIVER = "disk.example.com"
NODES = [manifests.node(f"{zone}1", labels={ZONE: zone}) for zone in "ab"]
POD = manifests.pod("p", volumes=mounts("data"))
DELAYED = storage_class("std", DRIVER)
IMMEDIATE = storage_class("std", DRIVER, volumeBindingMode=None)


def simulated(objects: list[Json], *words: str) -> Json:
    ended = dra("simulate", "-", *words, text=as_list([*NODES, *objects]))
    assert (ended.code, ended.err) == (0, "")
    result: Json = json.loads(ended.out)
    return result


def volumes(result: Json, *fields: str) -> list[tuple[str, ...]]:
    return [tuple(row[field] for field in fields) for row in result.get("volumes", ())]


def nodes(result: Json) -> list[str]:
    return [one["spec"]["selectedNode"] for one in result["bindRequests"]]


def with_metadata(manifest: Json, **fields: object) -> Json:
    return {**manifest, "metadata": manifest["metadata"] | fields}


def claim(**spec: object) -> Json:
    return volume_claim("data", "std", "2Gi", **spec)


def disk(name: str, size: str = "2Gi", **spec: object) -> Json:
    return csi_volume(name, "std", DRIVER, size, **spec)


def stateful_set(template: Json, **spec: object) -> Json:
    pod = {"spec": manifests.pod("db", volumes=[{"name": "data", "emptyDir": {}}])["spec"]}
    whole = {"replicas": 2, "template": pod, "volumeClaimTemplates": [template], **spec}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": whole}


RESERVED = {"namespace": "default", "name": "data"}
BINDINGS = {
    "smallest that fits": ([IMMEDIATE, claim(), disk("a", "1Gi"), disk("b", "9Gi"), disk("c", "3Gi")], "Bound c"),
    "fewest access modes": ([claim(), disk("a", accessModes=["ReadWriteOnce", "ReadOnlyMany"]), disk("b")], "Bound b"),
    "named by the claim": ([DELAYED, claim(volumeName="b"), disk("a"), disk("b")], "Bound b"),
    "named but too small": ([claim(volumeName="a"), disk("a", "1Gi"), disk("b")], None),
    "named but of another claim": ([claim(volumeName="a"), disk("a", claimRef=RESERVED | {"name": "x"})], None),
    "reserved by the volume": ([DELAYED, claim(), disk("a"), disk("b", claimRef=RESERVED)], "Bound b"),
    "taken by another claim": ([claim(), volume_claim("before", "std"), disk("a")], None),
    "left to the scheduler": ([DELAYED, claim(), disk("a")], "ToBind a"),
    "provisioned for the node": ([DELAYED, claim()], "ToProvision None"),
    "left to a provisioner": ([IMMEDIATE, claim()], None),
    "both from a dump": ([with_metadata(claim(), uid="c"), with_metadata(disk("a"), uid="v")], None),
    "a new volume for a dump": ([with_metadata(claim(), uid="c"), disk("a")], "Bound a"),
}


@pytest.mark.parametrize(("objects", "expected"), BINDINGS.values(), ids=BINDINGS)
def test_a_claim_gets_the_volume_that_it_would_get_in_a_cluster(objects: list[Json], expected: str | None) -> None:
    result = simulated([*objects, POD])

    found = [f"{state} {name}" for state, name in volumes(result, "state", "persistentVolume")]
    reasons = [one["reasons"][0]["reason"] for one in result["pending"]]
    assert (found, reasons) == (([expected], []) if expected else ([], ["VolumeClaimUnbound"]))


@pytest.mark.parametrize(("written", "expected"), [(None, [("y2026",)]), ("std", [("std",)]), ("", [])])
def test_a_claim_without_a_class_gets_the_newest_default(written: str | None, expected: list[tuple[str]]) -> None:
    marked = {"storageclass.kubernetes.io/is-default-class": "true"}
    defaults = [
        with_metadata(DELAYED, name=f"y{year}", annotations=marked, creationTimestamp=f"{year}-01-01T00:00:00Z")
        for year in (2025, 2026)
    ]

    assert volumes(simulated([*defaults, DELAYED, claim(storageClassName=written), POD]), "storageClass") == expected


def test_a_stateful_set_keeps_the_claims_that_exist_and_creates_the_others() -> None:
    kept = [volume_claim("data-db-5", "std", volumeName="old"), disk("old", nodeAffinity=accessible_from(ZONE, "b"))]

    result = simulated([DELAYED, *kept, stateful_set(claim(), ordinals={"start": 5})])

    assert volumes(result, "claim", "state") == [("data-db-5", "Bound"), ("data-db-6", "ToProvision")]
    assert nodes(result)[0] == "b1"


def test_each_pod_owns_a_claim_for_its_ephemeral_volume() -> None:
    pod = manifests.pod("p", volumes=[ephemeral("tmp", "std")])
    job = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "j"},
        "spec": {"template": {"spec": pod["spec"]}},
    }

    assert volumes(simulated([DELAYED, pod, job]), "claim") == [("j-0-tmp",), ("p-tmp",)]


@pytest.mark.parametrize(
    ("manifest", "problem"),
    [
        (stateful_set(claim(accessModes=3)), "StatefulSet default/db: $.spec.volumeClaimTemplates[0].spec.accessModes"),
        (stateful_set({"spec": claim()["spec"]}), "StatefulSet default/db: $.spec.volumeClaimTemplates[0].metadata"),
        (
            manifests.pod("p", volumes=[{"name": "v", "ephemeral": {"volumeClaimTemplate": claim(selector=[])}}]),
            "Pod default/p: $.spec.volumes[0].ephemeral.volumeClaimTemplate.spec.selector",
        ),
    ],
)
def test_a_broken_template_is_refused_with_its_path_and_others_are_scheduled(manifest: Json, problem: str) -> None:
    ended = dra("simulate", "-", text=as_list([*NODES, manifest, manifests.pod("other")]))

    assert (ended.code, len(nodes(json.loads(ended.out)))) == (2, 1)
    assert problem in ended.err


def test_launch_provisions_immediate_claims_within_the_allowed_topologies() -> None:
    only_b = {"allowedTopologies": [{"matchLabelExpressions": [{"key": ZONE, "values": ["b"]}]}]}

    assert nodes(simulated([IMMEDIATE | only_b, stateful_set(claim())], "--launch")) == ["b1", "b1"]


def test_launch_provisions_immediate_claims_in_the_zones_of_the_driver_in_turn() -> None:
    drivers = [csi_node(name, {DRIVER: 9}) for name in ("a1", "b1")]
    for one in drivers:
        one["spec"]["drivers"][0]["topologyKeys"] = [ZONE]

    result = simulated([IMMEDIATE, *drivers, stateful_set(claim())], "--launch")

    assert nodes(result) == ["a1", "b1"]
    assert all(ZONE in access for (access,) in volumes(result, "accessibleFrom"))


@pytest.mark.parametrize(("zone", "moves"), [("a", ["new"]), ("b", [])])
def test_without_its_node_a_pod_can_move_only_within_the_zone_of_its_volume(zone: str, moves: list[str]) -> None:
    running = with_metadata(
        manifests.pod("p", volumes=mounts("data"), nodeName="a1"),
        ownerReferences=[{"kind": "StatefulSet", "name": "db", "uid": "u", "controller": True}],
    )
    storage = [claim(), disk("old", nodeAffinity=accessible_from(ZONE, "a"))]

    result = simulated([*storage, running, manifests.node("new", labels={ZONE: zone})], "--without-node", "a1")

    assert [one["node"] for one in result["withoutNodes"]["moves"]] == moves
    assert moves or 'node affinity: volume "data" (PVC data, PV old)' in result["withoutNodes"]["stuck"][0]["message"]
