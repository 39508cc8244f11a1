"""The map of all devices, by rack and node. A large cluster is summed up by rack, and drawn page by page."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import groupby
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.device_filters import DeviceFilter, model_figures
from dra_cli.ui.map_cells import CellGrid, CellPart, cell_grid, most_parts
from dra_cli.ui.page_contract import Paged, PageRequest, Rendering, SortKeys
from dra_cli.ui.queue_marks import QueueMarks, queue_marks_of
from dra_reports.listings.claim_report import claim_report
from dra_reports.listings.device_census import (
    CORDONED,
    COUNTED_STATES,
    FAULTY,
    NOT_READY,
    DeviceCounts,
    DeviceHolder,
    added_counts,
    closed_state,
)
from dra_reports.listings.device_racks import NodeRack, natural_order, node_racks
from dra_reports.listings.device_report import NETWORK, DevicesOfNode, device_report, node_devices
from dra_reports.listings.fault_rows import REPAIR
from dra_reports.listings.job_list.overruns import idleness
from dra_reports.status.fault_messages import faulty_nodes_text
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.state.maintenance_window import MaintenanceWindow

IN_MAINTENANCE, MAINTENANCE_AHEAD = "in maintenance", "maintenance ahead"
PARTS_A_PAGE = 1_200
NODE_WEIGHT = 4
"""A node's name and frame are as long as so many cells."""
CELLS_A_NODE = 64
RACKS_A_PAGE = 120
NO_RACK, NETWORK_RACK = NodeRack("", "No rack"), NodeRack("", "Network-attached")
CLAIM_KEYS: SortKeys[ResourceClaim] = {"claim": lambda one: str(one.key), "state": lambda one: claim_report(one).state}


class NodeTile(NamedTuple):
    """A node on the map, or a pool whose devices belong to no node. `notes` are pairs of a word and its tone."""

    devices: DevicesOfNode
    is_pool: bool
    grid: CellGrid
    notes: Sequence[tuple[str, str]]


class RackPanel(NamedTuple):
    """A rack with the sums of all its selected nodes, and the tiles of those on this page."""

    rack: NodeRack
    nodes: int
    counts: DeviceCounts
    tiles: Sequence[NodeTile] = ()


Placed = tuple[NodeRack, DevicesOfNode]


def devices_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the map."""
    wanted, rack_name = DeviceFilter(snapshot, request), request.query.get("rack", "")
    placed = [
        (rack, node)
        for rack, node in _placed(snapshot)
        if rack_name in {"", rack.name}
        and wanted.has_node(node)
        and (not request.search or request.finds(rack.name, node.node, node.words))
    ]
    racks = {}
    for rack, members in groupby(placed, key=lambda one: one[0]):
        counts = [node.counts for _, node in members]
        racks[rack] = RackPanel(rack, len(counts), added_counts(counts))
    paged = _paged(placed, request)
    panels = [
        racks[rack]._replace(tiles=[_tile(snapshot, rack, node) for _, node in members])
        for rack, members in groupby(paged.rows, key=lambda one: one[0])
    ]
    has_none = not device_report(snapshot).nodes
    claims = request.paged(snapshot.of(ResourceClaim) if has_none else (), parameter="claims", keys=CLAIM_KEYS)
    values = {
        "figures": model_figures(snapshot, request),
        "panels": panels,
        "paged": paged,
        "racks": request.paged(list(racks.values()), RACKS_A_PAGE, "racks"),
        "states": COUNTED_STATES,
        "has_none": has_none,
        "faults": faults_note(snapshot, (node.node for _, node in placed)),
        "claims": claims.of(list(map(claim_report, claims.rows))),
    }
    passes = partial(_passes, wanted, request, node_racks(snapshot))
    return Rendering("devices.html", values | map_values(snapshot, [node for _, node in paged.rows], passes))


def _passes(wanted: DeviceFilter, request: PageRequest, racks: Mapping[str, NodeRack], part: CellPart) -> bool:
    entry, holder = part.entry, part.holder
    if not request.search:
        return wanted.has_part(part)
    names = (holder.queue, *(f"{holder.namespace}/{one}" for one in (holder.claim, *holder.pods))) if holder else ()
    rack = racks.get(entry.node, NO_RACK) if entry.node else NETWORK_RACK
    texts = (rack.name, entry.node or entry.pool, entry.model or entry.driver, *names, *entry.faults, *entry.notes)
    return wanted.has_part(part) and request.finds(*texts)


def map_values(
    snapshot: CommandSnapshot, nodes: Sequence[DevicesOfNode], passes: Callable[[CellPart], bool]
) -> dict[str, object]:
    """Return what the macros that draw cells need. A cluster without Queues is coloured by namespace."""
    field = "queue" if snapshot.cluster.queues.objects else "namespace"
    names = sorted({getattr(user, field) for node in nodes for user in node.users}, key=natural_order)
    # By all namespaces, so that one keeps its colour from page to page.
    everyone = () if field == "queue" else device_report(snapshot).nodes.values()
    namespaces = sorted({user.namespace for node in everyone for user in node.users})
    marks = snapshot.kept(queue_marks_of, Queue) if field == "queue" else QueueMarks(namespaces)
    idle = partial(_idle_since, snapshot) if snapshot.cluster.idle_jobs.pods else None
    return {"colours": {"by": field, "mark": marks, "names": names, "passes": passes, "idle_since": idle}}


def idle_devices(snapshot: CommandSnapshot, wanted: DeviceFilter) -> float:
    """Return how many of the devices that pass the filter the idle jobs have."""
    cluster, nodes = snapshot.cluster, device_report(snapshot).nodes
    names = {pod.spec.node_name for pod in filter(None, map(cluster.pod, cluster.idle_jobs.pods))}
    entries = (one for name in names & nodes.keys() for one in nodes[name].entries if wanted.is_of_model(one))
    holders = (holder for one in entries for holder in one.holders if wanted.has_holder(holder))
    return sum(one.amount for one in holders if _idle_since(snapshot, one))


def broken_nodes(snapshot: CommandSnapshot, wanted: DeviceFilter) -> list[tuple[str, str]]:
    """Return the dead and faulty nodes with devices that pass the filter, each with its state."""
    nodes = (one for one in device_report(snapshot).nodes.values() if one.entries[0].closed in {NOT_READY, FAULTY})
    found = [(one.node, one.entries[0].closed) for one in nodes if wanted.counts_on(one).broken]
    return sorted(found, key=lambda one: natural_order(one[0]))


def _idle_since(snapshot: CommandSnapshot, holder: DeviceHolder) -> str:
    """Return since when the jobs of all the holder's pods are idle; empty if one is not."""
    cluster = snapshot.cluster
    pods = (cluster.pod(ObjectKey(holder.namespace, name)) for name in holder.pods)
    found = [idleness(cluster, (pod,)) if pod else None for pod in pods]
    return time_of(max(one.since for one in found if one)) if found and all(found) else ""


def faults_note(snapshot: CommandSnapshot, names: Iterable[str]) -> str:
    """Return which of these nodes are faulty, and the remedy; empty if none is."""
    if not (faulty := sorted(snapshot.cluster.faults.nodes.keys() & names)):
        return ""
    return f"The {faulty_nodes_text(snapshot.cluster, faulty)}. {REPAIR}"


def maintenance_of(snapshot: CommandSnapshot, name: str) -> MaintenanceWindow | None:
    """Return the maintenance of the node of this name, unless it is over."""
    window = snapshot.cluster.maintenance.by_node.get(name)
    return window if window and seconds_of(snapshot.now) < window.end else None


def node_notes(snapshot: CommandSnapshot, name: str) -> Iterator[tuple[str, str]]:
    """Yield what keeps pods from the node's free devices, each with its tone."""
    cluster = snapshot.cluster
    if name not in cluster.nodes:
        yield from [] if Node in snapshot.unseen else [("no Node", "bad")]
    elif closed := closed_state(cluster.nodes[name].node, cluster.faults.nodes):
        yield closed, "warn" if closed == CORDONED else "bad"
    if window := maintenance_of(snapshot, name):
        yield IN_MAINTENANCE if window.start <= seconds_of(snapshot.now) else MAINTENANCE_AHEAD, "warn"
    if any(one.reservation or one.is_whole_node for one in cluster.holds.on(name)):
        yield "reserved", "warn"


def _placed(snapshot: CommandSnapshot) -> Iterator[Placed]:
    nodes, racks = device_report(snapshot).nodes, node_racks(snapshot)
    yield from ((rack if rack.name else NO_RACK, nodes[name]) for name, rack in racks.items() if name in nodes)
    yield from ((NO_RACK, nodes[name]) for name in sorted(nodes.keys() - racks.keys() - {NETWORK}, key=natural_order))
    pools = groupby(nodes[NETWORK].entries if NETWORK in nodes else (), key=lambda one: one[:2])
    yield from ((NETWORK_RACK, node_devices(pool, members)) for (_, pool), members in pools)


def _paged(placed: Sequence[Placed], request: PageRequest) -> Paged[Placed]:
    """Return a page of nodes. Pages have about the same number of cells, however many devices a node has."""
    starts, weight = [0], 0
    for number, (_, node) in enumerate(placed):
        if weight >= PARTS_A_PAGE:
            starts.append(number)
            weight = 0
        weight += NODE_WEIGHT + most_parts(node.entries, CELLS_A_NODE)
    page = request.paged(starts, 1).number
    start, end = [*starts, len(placed)][page - 1 : page + 1]
    return Paged(placed[start:end], page, len(starts), len(placed), start + 1, "page")


def _tile(snapshot: CommandSnapshot, rack: NodeRack, node: DevicesOfNode) -> NodeTile:
    is_pool = rack is NETWORK_RACK
    grid = cell_grid(node.entries, CELLS_A_NODE, is_partial=snapshot.is_partial)
    return NodeTile(node, is_pool, grid, () if is_pool else tuple(node_notes(snapshot, node.node)))
