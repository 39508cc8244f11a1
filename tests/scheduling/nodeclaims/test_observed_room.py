"""The writes of an InstanceType's `status.observed` come to an end, and are few."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_builders.worlds import manifests
from dra_scheduling.instancetypes import expand
from dra_scheduling.model.crds.instancetypes import InstanceType, ObservedRoom
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.observed_room import observed_with
from dra_scheduling.wire import read

NOW = "2030-01-01T00:00:00Z"


def writes(memories: Sequence[str], *, is_pruned: bool = False) -> list[ObservedRoom]:
    """Return what is stored while nodes with so much memory are each reconciled three times, the oldest first."""
    nodes = {f"n{number:02}": {"cpu": 8, "memory": memory} for number, memory in enumerate(memories)}
    claims = {name: {"node": name, "conditions": {"Initialized": "True"}} for name in nodes}
    values = list(map(read, manifests({"types": {"t": {}}, "nodes": nodes, "nodeclaims": claims})))
    (value,), *of_kinds = ([one for one in values if isinstance(one, kind)] for kind in (InstanceType, NodeClaim, Node))
    stored = []
    for claim, node in list(zip(*of_kinds, strict=True)) * 3:
        if room := observed_with(value, expand(value), claim, node, selected=frozenset(), now=NOW):
            room = replace(room, nodes=()) if is_pruned else room
            stored += [room] if room != value.status.observed else []
            value = replace(value, status=replace(value.status, observed=room))
    return stored


def test_nodes_as_promised_cause_no_write() -> None:
    assert writes(["32Gi"] * 20) == []


def test_nodes_that_differ_by_some_pages_cause_few_writes() -> None:
    stored = writes([f"{31_000_000 + number % 3 * 4}Ki" for number in range(20)])

    assert len(stored) <= 6
    assert all(len(one.nodes) <= 2 for one in stored)


def test_older_nodes_with_more_room_do_not_overrule_the_two_newest() -> None:
    assert str(writes(["32Gi", "32Gi", "30Gi", "29Gi"])[-1].allocatable["memory"]) == "30Gi"


def test_two_nodes_do_not_overwrite_each_other_where_an_older_crd_prunes_the_list() -> None:
    stored = writes(["30Gi", "32Gi"], is_pruned=True)

    assert [str(one.allocatable["memory"]) for one in stored] == ["30Gi", "32Gi"]
