"""The list of all nodes, with or without devices."""

from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.device_filters import DeviceFilter
from dra_cli.ui.device_map import IN_MAINTENANCE, MAINTENANCE_AHEAD, node_notes
from dra_cli.ui.page_contract import PageRequest, Rendering, SortKeys
from dra_reports.listings.device_census import CORDONED, FAULTY, NOT_READY, DeviceCounts
from dra_reports.listings.device_racks import node_racks
from dra_reports.listings.device_report import DevicesOfNode, device_report
from dra_scheduling.basics.resources import CPU
from dra_scheduling.charges.restricted_nodes import has_capacity
from dra_scheduling.model.pods import Node
from dra_scheduling.queues.amounts import MEMORY
from dra_scheduling.state.node_state import NodeState

READY = "ready"
NODE_STATES = (
    READY,
    NOT_READY,
    FAULTY,
    CORDONED,
    IN_MAINTENANCE,
    MAINTENANCE_AHEAD,
    "reserved",
    "tainted",
    "faulty devices",
)
NO_DEVICES = DevicesOfNode("", (), DeviceCounts(), {}, {}, "")


class NodeLine(NamedTuple):
    """A node in the list. `notes` are pairs of a word of `NODE_STATES` and its tone."""

    state: NodeState
    rack: str
    devices: DevicesOfNode
    notes: tuple[tuple[str, str], ...]

    @property
    def models(self) -> str:
        """The models of its devices."""
        return ", ".join(map(str, self.devices.models))


def nodes_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the nodes that pass the filters, by rack and name."""
    cluster, report, state = snapshot.cluster, device_report(snapshot), request.query.get("state", "")
    wanted = DeviceFilter(snapshot, PageRequest(request.route, query={"model": request.model}))
    lines = [
        _line(snapshot, node, rack.name, report.nodes.get(name, NO_DEVICES))
        for name, rack in node_racks(snapshot).items()
        if (node := cluster.nodes.get(name))
    ]
    passing = [
        one
        for one in lines
        if (not request.model or wanted.has_node(one.devices))
        and (state not in NODE_STATES or state in dict(one.notes))
        and (
            not request.search
            or request.finds(one.state.node.name, one.rack, one.devices.words, taints_of(one.state.node))
        )
    ]
    keys: SortKeys[NodeLine] = {
        "node": lambda one: one.state.node.name,
        "rack": lambda one: one.rack,
        "model": lambda one: one.models,
        "use": lambda one: one.devices.counts.used / total if (total := one.devices.counts.total) else None,
        "devices": lambda one: one.devices.counts.total,
        "free": lambda one: one.devices.counts.free,
        "free-cpu": lambda one: one.state.free.get(CPU, 0),
        "free-memory": lambda one: one.state.free.get(MEMORY, 0),
        "state": lambda one: " ".join(dict(one.notes)),
    }
    values = {
        "nodes": request.paged(passing, keys=keys),
        "has_nodes": bool(lines),
        "is_hidden": Node in snapshot.unseen,
        "models": report.model_names,
        "states": NODE_STATES,
        "taints_of": taints_of,
    }
    return Rendering("nodes.html", values)


def taints_of(node: Node) -> str:
    """Return the node's taints as kubectl writes them."""
    return ", ".join([one.text for one in node.spec.taints])


def _line(snapshot: CommandSnapshot, state: NodeState, rack: str, devices: DevicesOfNode) -> NodeLine:
    notes = dict(node_notes(snapshot, state.node.name))
    if notes.keys().isdisjoint((NOT_READY, FAULTY, CORDONED, IN_MAINTENANCE)):
        is_ready = has_capacity(state.node)
        notes = {READY if is_ready else NOT_READY: "good" if is_ready else "warn", **notes}
        notes |= {"tainted": "plain"} if state.node.spec.taints else {}
    notes |= {"faulty devices": "bad"} if devices.counts.faulty or devices.counts.tainted else {}
    return NodeLine(state, rack, devices, tuple(notes.items()))
