"""The list of all nodes, with or without devices."""

from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.device_filters import DeviceFilter, state_keys
from dra_cli.ui.device_map import IN_MAINTENANCE, MAINTENANCE_AHEAD, node_notes
from dra_cli.ui.page_contract import PageRequest, Rendering, SortKeys
from dra_reports.listings.device_census import (
    CORDONED,
    COUNTED_STATES,
    FAULTY,
    NOT_READY,
    TAINTED,
    DeviceCounts,
    added_counts,
    present_states,
)
from dra_reports.listings.device_racks import node_racks
from dra_reports.listings.device_report import DevicesOfNode, device_report
from dra_reports.listings.fault_rows import node_faults
from dra_scheduling.basics.resources import CPU
from dra_scheduling.charges.restricted_nodes import has_capacity
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.queues.amounts import MEMORY
from dra_scheduling.state.node_state import NodeState

READY = "ready"
NODE_STATES = (READY, NOT_READY, FAULTY, CORDONED, IN_MAINTENANCE, MAINTENANCE_AHEAD, "reserved", TAINTED)
NO_DEVICES = DevicesOfNode("", (), DeviceCounts(), {}, {}, "")


class NodeLine(NamedTuple):
    """A node in the list, with the `counts` of its devices that pass the filters.

    `notes` are pairs of a word of `NODE_STATES` and its tone, and `remarks` its faults and taints.
    """

    state: NodeState
    rack: str
    devices: DevicesOfNode
    counts: DeviceCounts
    notes: tuple[tuple[str, str], ...]
    remarks: str

    @property
    def models(self) -> str:
        """The models of its devices."""
        return ", ".join(map(str, self.devices.models))

    def is_in(self, state: str) -> bool:
        """Whether the node is in this state, or any of its devices."""
        return state in dict(self.notes) or bool(self.counts.by_state.get(state))


def nodes_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the nodes that pass the filters, by rack and name."""
    cluster, report, state = snapshot.cluster, device_report(snapshot), request.query.get("state", "")
    wanted = DeviceFilter(snapshot, request)
    lines = [
        _line(snapshot, node, rack.name, report.nodes.get(name, NO_DEVICES), wanted)
        for name, rack in node_racks(snapshot).items()
        if (node := cluster.nodes.get(name))
    ]
    selected = [
        one
        for one in lines
        if (one.counts.total or not (request.model or wanted.is_by_holder))
        and (not request.search or request.finds(one.state.node.name, one.rack, one.devices.words, one.remarks))
    ]
    known = dict.fromkeys((*NODE_STATES, *COUNTED_STATES))
    passing = [one for one in selected if state not in known or one.is_in(state)]
    keys: SortKeys[NodeLine] = {
        "node": lambda one: one.state.node.name,
        "rack": lambda one: one.rack,
        "model": lambda one: one.models,
        **state_keys(lambda one: one.counts),
        "free-cpu": lambda one: one.state.free.get(CPU, 0),
        "free-memory": lambda one: one.state.free.get(MEMORY, 0),
        "state": lambda one: " ".join(dict(one.notes)),
    }
    whole = added_counts(one.counts for one in passing)
    found = {word for one in selected for word, _ in one.notes}
    found.update(present_states((one.counts for one in selected), always=()))
    elsewhere = (devices for name, devices in report.nodes.items() if name not in cluster.nodes)
    values = {
        "nodes": request.paged(passing, keys=keys),
        "whole": whole,
        "columns": present_states([whole]) if whole.total else [],
        "without_node": sum(wanted.counts_on(one).total for one in elsewhere),
        "has_nodes": bool(lines),
        "is_hidden": Node in snapshot.unseen,
        "models": report.model_names,
        "states": [one for one in known if one in found],
    }
    return Rendering("nodes.html", values)


def taints_of(node: Node) -> str:
    """Return the node's taints as kubectl writes them."""
    return ", ".join([one.text for one in node.spec.taints])


def _line(
    snapshot: CommandSnapshot, state: NodeState, rack: str, devices: DevicesOfNode, wanted: DeviceFilter
) -> NodeLine:
    name = state.node.name
    notes, stored = dict(node_notes(snapshot, name)), snapshot.by_key(Node)[ObjectKey("", name)]
    if notes.keys().isdisjoint((NOT_READY, FAULTY, CORDONED, IN_MAINTENANCE)):
        is_ready = has_capacity(state.node)
        notes = {READY if is_ready else NOT_READY: "good" if is_ready else "warn", **notes}
        notes |= {TAINTED: "plain"} if state.node.spec.taints else {}
    remarks = ", ".join(filter(None, (*node_faults(snapshot.cluster, name), taints_of(stored))))
    return NodeLine(state, rack, devices, wanted.counts_on(devices), tuple(notes.items()), remarks)
