"""Nodes that Karpenter never calls initialized, because DRA serves an extended resource of their NodeClaim.

Karpenter waits for each requested resource to appear in `allocatable`, where only a device plugin puts it. Here such a
node counts as initialized while its drivers publish devices for these resources.
"""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from dra_scheduling.devices import NodePlace, PoolIndex, Reach
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.inventory import Inventory
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.pods import INITIALIZED_LABEL, Node
from dra_scheduling.model.slices import DeviceClass
from kube_cel import CompileError, compile_selector

RESOURCE_NOT_REGISTERED = "ResourceNotRegistered"


def awaited_resources(claim: NodeClaim, node: Node) -> list[str]:
    """Return the resources that `allocatable` lacks, if Karpenter says that it waits for nothing before these."""
    said = claim.condition("Initialized") if claim.spec.node_class_ref.group != OWN_GROUP else None
    if said is None or (said.status, said.reason) != ("Unknown", RESOURCE_NOT_REGISTERED):
        return []
    offered = {name for name, amount in node.status.allocatable.items() if not amount.is_zero()}
    wanted = claim.spec.resources.requests
    return [name for name in sorted(wanted) if name not in offered and not wanted[name].is_zero()]


class ServedNodes:
    """The nodes that are being set up, as the API has them and as scheduling is to see them."""

    def __init__(self, inventory: Inventory, classes: ClassIndex, pools: PoolIndex) -> None:
        self._inventory, self._classes, self._pools = inventory, classes, pools
        self._nodes: dict[str, Node] = {}

    def seen(self, node: Node) -> Node:
        """Take note of a node; return it, with the label that Karpenter withholds if its devices are there."""
        if not node.is_being_set_up:
            self.forget(node.name)
            return node
        self._nodes[node.name] = node
        claims = (self._inventory.claims[name] for name in self._inventory.claims_of_node(node))
        serving = [self._classes.serving(name) for claim in claims for name in awaited_resources(claim, node)]
        place = NodePlace(node.name, node.metadata.labels, node.status.declared_features)
        if not serving or not all(one is not None and _is_published(one, place, self._pools) for one in serving):
            return node
        labels = {**node.metadata.labels, INITIALIZED_LABEL: "true"}
        return replace(node, metadata=replace(node.metadata, labels=labels))

    def forget(self, name: str) -> None:
        """Forget a node."""
        self._nodes.pop(name, None)

    def within(self, reach: Reach) -> Iterator[Node]:
        """Yield the nodes that a change of this reach may concern, as they are to be seen now."""
        for name in tuple(self._nodes) if reach.is_everywhere else sorted(self._nodes.keys() & reach.nodes):
            yield self.seen(self._nodes[name])


def _is_published(device_class: DeviceClass, place: NodePlace, pools: PoolIndex) -> bool:
    views = (view for pool in pools.on_node(place) if pool.pool.problem is None for view in pool.slice_views)
    selected = selection_of(device_class)
    return any(selected(view.indexed_slice, view.visible) for view in views)


def selection_of(device_class: DeviceClass) -> Callable[[IndexedSlice, int], int]:
    """Return the function that says which of some devices of a slice are of the class."""
    try:
        programs = [compile_selector(one.cel.expression) for one in device_class.spec.selectors if one.cel is not None]
    except CompileError:
        return lambda _indexed, _among: 0

    def selected(indexed: IndexedSlice, among: int) -> int:
        for program in programs:
            among = indexed.evaluate(program, among)[0]
        return among

    return selected
