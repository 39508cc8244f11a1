"""What a decision takes of storage counts at once, survives a restart, and is given back when the decision ends."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.storage_worlds import place, pod_of, using, why_not, with_objects, zoned_nodes
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.disruption import simulate_without
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequestStatus, VolumeBinding
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

BASE: Json = {
    "nodes": zoned_nodes(2),
    "storageClasses": {"std": {}},
    "pvcs": {"c": {}, "d": {}},
    "pods": {"first": using("c"), "second": using("d")},
}
APART = {"first": using("c") | {"selector": {"host": "n0"}}, "second": using("c") | {"selector": {"host": "n1"}}}
ONCE = {"modes": ["ReadWriteOncePod"]}
CONTESTED: dict[str, Json] = {
    "has no provisioner": {"storageClasses": {"std": {"static": True}}, "pvs": {"v": {}}},
    "enough free storage": {"csiDrivers": {"csi": {"capacity": True}}, "capacities": {"all": {"size": "1Gi"}}},
    "max volume count": {"csiNodes": {"n0": {"limits": {"csi": 1}}, "n1": {"limits": {"csi": 0}}}},
    "being provisioned for node n0": {"pods": APART},
    "PersistentVolume v reserved": {"pods": APART, "pvs": {"v": {"at": {"host": "n0"}}, "w": {"at": {"host": "n1"}}}},
    "ReadWriteOncePod": {"pods": APART, "pvcs": {"c": ONCE | {"pv": "v"}}, "pvs": {"v": {"claim": "c"}}},
}
"""Worlds with room for only one of two pods, by what the second is told."""


def cluster_of(world: Json) -> Cluster:
    return with_objects(Cluster(), **BASE | world)


@pytest.mark.parametrize("reason", CONTESTED)
def test_a_decision_counts_until_it_is_forgotten(reason: str) -> None:
    cluster = cluster_of(CONTESTED[reason])
    place(cluster, "first")

    assert reason in why_not(cluster, "second")
    assert ClusterEvent.VOLUMES in cluster.forget("first")
    place(cluster, "second")


@pytest.mark.parametrize("reason", CONTESTED)
def test_a_bind_request_counts_after_a_restart_until_it_fails(reason: str) -> None:
    request = bind_request(place(cluster_of(CONTESTED[reason]), "first"))
    restarted = Cluster()
    restarted.apply(request)
    with_objects(restarted, **BASE | CONTESTED[reason])

    assert reason in why_not(restarted, "second")
    restarted.apply(replace(request, status=BindRequestStatus(phase=FAILED)))
    place(restarted, "second")


@pytest.mark.parametrize("reason", CONTESTED)
def test_an_eviction_frees_volumes_until_it_is_taken_back(reason: str) -> None:
    cluster = cluster_of(CONTESTED[reason])
    first = place(cluster, "first").pod

    with cluster.statement() as statement:
        statement.evict(first, EvictedAs.TERMINATING)
        assert reason in why_not(cluster, "second")
        statement.evict(first, EvictedAs.GONE)
        point = statement.checkpoint()
        place(cluster, "second")
        statement.rollback(point)
        statement.restore(first)
        assert reason in why_not(cluster, "second")
        statement.evict(first, EvictedAs.GONE)
    assert reason in why_not(cluster, "second")


def test_a_victim_takes_its_attachment_along_but_a_deleted_pod_has_to_be_detached() -> None:
    cluster = cluster_of(
        CONTESTED["max volume count"] | {"pvcs": {"c": {"pv": "v"}, "d": {}}, "pvs": {"v": {"claim": "c"}}}
    )
    place(cluster, "first")
    with_objects(cluster, pods={"first": using("c") | {"runs": "n0"}}, attachments={"v": {"node": "n0"}})

    with cluster.statement() as statement:
        statement.evict(pod_of(cluster, "first"), EvictedAs.GONE)
        place(cluster, "second")
    cluster.remove(Pod, ObjectKey("default", "first"))
    assert "max volume count" in why_not(cluster, "second")


def test_a_victim_in_another_namespace_frees_no_claim_of_the_same_name() -> None:
    running = using("c") | {"runs": "n0"}
    pods = {"user": running, "namesake": running | {"namespace": "other"}, "second": using("c")}
    cluster = cluster_of({"pvcs": {"c": ONCE, "other/c": ONCE}, "pods": pods})

    with cluster.statement() as statement:
        statement.evict(pod_of(cluster, "namesake", "other"), EvictedAs.GONE)
        assert "pod default/user uses c" in why_not(cluster, "second")


def test_each_unbound_claim_gets_the_smallest_volume_left_or_is_provisioned() -> None:
    claims = {"bound": {"pv": "old"}, "two": {"size": "2Gi"}, "one": {}, "huge": {"size": "1Ti"}}
    volumes = {"old": {"claim": "bound"}, "a": {"size": "9Gi"}, "b": {"size": "3Gi"}, "c": {"size": "2Gi"}}
    cluster = cluster_of({"pvcs": claims, "pvs": volumes, "pods": {"first": using(*claims), "second": using("two")}})

    two = VolumeBinding("two", "uid-two", "b")
    assert place(cluster, "first").volumes == (
        two,
        VolumeBinding("one", "uid-one", "c"),
        VolumeBinding("huge", "uid-huge"),
    )
    assert place(cluster, "second").volumes == (two,)


def test_a_stale_event_of_the_volume_does_not_free_it() -> None:
    cluster = cluster_of(CONTESTED["has no provisioner"])
    place(cluster, "first")

    with_objects(cluster, pvs={"v": {"labels": {"new": "label"}}})
    assert "has no provisioner" in why_not(cluster, "second")
    with_objects(cluster, pvcs={"c": {"pv": "v"}})
    cluster.forget("first")
    assert "has no provisioner" in why_not(cluster, "second")


def test_a_pending_pod_is_told_which_claim_pins_it() -> None:
    volumes = {"v": {"claim": "c", "at": {"host": "n0"}}}
    pods = {"first": using("c") | {"cpu": 99}}
    cluster = cluster_of({"nodes": zoned_nodes(5), "pvcs": {"c": {"pv": "v"}}, "pvs": volumes, "pods": pods})

    assert why_not(cluster, "first").startswith(
        "0/5 nodes fit: on 4: node(s) didn't match PersistentVolume's node affinity: "
        'volume "data0" (PVC c, PV v) needs kubernetes.io/hostname In n0; on 1: '
    )


@pytest.mark.parametrize(
    ("at", "limit", "moves", "zones"),
    [
        pytest.param({"zone": "z0"}, 2, ["n2", "n2"], [], id="within the zone"),
        pytest.param({"zone": "z0"}, 1, ["n2", ""], [("z0",)], id="within the attach limit"),
        pytest.param({"host": "n0"}, 2, [], [], id="not with a local volume"),
    ],
)
def test_pods_of_a_removed_node_move(at: Json, limit: int, moves: list[str], zones: list[tuple[str]]) -> None:
    cluster = with_objects(
        Cluster(),
        nodes=zoned_nodes(3),
        pools={"default": {}},
        types={"small": {"zones": ["z0", "z1"]}},
        csiNodes={"n2": {"limits": {"csi": limit}}},
        pvs={name: {"claim": name, "at": at} for name in "cd"},
        pvcs={name: ONCE | {"pv": name} for name in "cd"},
        pods={name: using(name) | {"runs": "n0"} for name in "cd"},
    )

    found = simulate_without(cluster, ["n0"])

    assert [move.node for move in found.moves] == moves
    assert len(found.stuck) == 2 - len(moves)
    assert [one.values for made in found.created for one in made.spec.requirements if "zone" in one.key] == zones
    assert [cluster.volumes.on_nodes.count(node, "csi") for node in ("n0", "n2")] == [2, 0]
