"""The replacement of a pod gets new generic ephemeral volumes."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.storage_worlds import with_objects, zoned_nodes
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption import simulate_without


@pytest.mark.parametrize(
    ("storage_class", "moves"),
    [
        pytest.param({}, ["n1"], id="anywhere"),
        pytest.param({"at": {"zone": "z0"}}, ["n2"], id="within the allowed topologies"),
        pytest.param({"static": True}, [], id="not without another static volume"),
        pytest.param({"mode": "Immediate"}, [], id="not with an Immediate class"),
    ],
)
def test_a_pod_with_a_local_ephemeral_volume_moves(storage_class: Json, moves: list[str]) -> None:
    cluster = with_objects(
        Cluster(),
        nodes=zoned_nodes(3),
        storageClasses={"std": storage_class},
        pvs={"v": {"claim": "p-tmp", "at": {"host": "n0"}, "spec": {"claimRef": {"uid": "uid-p-tmp"}}}},
        pvcs={"p-tmp": {"pv": "v", "of": "p", "node": "n0"}},
        attachments={"v": {"node": "n0"}},
        pods={"p": {"runs": "n0", "volumes": [{"scratch": "tmp"}]}},
    )
    claims = dict(cluster.volumes.claims)

    assert [move.node for move in simulate_without(cluster, ["n0"]).moves] == moves
    assert cluster.volumes.claims == claims
    assert [cluster.volumes.on_nodes.count(node, "csi") for node in sorted(cluster.nodes)] == [1, 0, 0]
