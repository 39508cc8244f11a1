"""The capacity of nodes and of the cluster, in the resources that queues share.

A node has its device plugin's `allocatable` where that is above 0, and otherwise the untainted devices that it
reaches. A device, or a partitioned card, counts once however many nodes reach it.
"""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from dra_scheduling.allocation.claim_validation import class_selector_texts
from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure, drawn_from_cards, extended_names_of
from dra_scheduling.devices import PoolIndex, PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.devices.selections import DeviceCriteria, selection, wish
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import Device
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts, DeviceResource
from dra_scheduling.state.node_state import NodeState
from kube_cel import CompileError

ResourceView = tuple[DeviceResource, PoolOnNode]


class _Card(NamedTuple):
    """One unit of a resource: a device, or the counter set that partitions draw from."""

    resource: str
    pool: PoolKey
    device: str = ""
    counter_set: str = ""


class _NodeCapacity(NamedTuple):
    own: Amounts = NO_AMOUNTS
    views: tuple[ResourceView, ...] = ()


def has_capacity(node: Node) -> bool:
    """Whether the node counts: it is initialized, and not reported as anything but Ready."""
    return not node.is_being_set_up and (node.ready is None or node.ready.status == "True")


class Capacity:
    """The capacity under the present DeviceClasses. `refresh` looks only at the nodes that were touched."""

    def __init__(
        self, measure: DeviceMeasure, nodes: Mapping[str, NodeState], pools: PoolIndex, classes: ClassIndex
    ) -> None:
        self.pools = pools
        self.total: dict[str, int] = {}
        self._measure, self._nodes = measure, nodes
        self._wishes = {resource: tuple(wishes_of(resource, classes)) for resource in measure.resources}
        self._touched = set(nodes)
        self._by_node: dict[str, _NodeCapacity] = {}
        # Counted in two steps, so that a pool which thousands of nodes reach is walked once.
        self._viewers: dict[ResourceView, int] = {}
        self._cards_in: dict[ResourceView, frozenset[_Card]] = {}
        self._cards: dict[_Card, int] = {}
        self._is_all_touched = False

    def touch(self, reach: Reach) -> None:
        """Note that these nodes, or their slices, have changed."""
        self._touched |= reach.nodes
        self._is_all_touched |= reach.is_everywhere

    def refresh(self) -> bool:
        """Bring the figures up to date; return whether any node's capacity may have changed."""
        if not self._touched and not self._is_all_touched:
            return False
        names = self._touched | self._nodes.keys() if self._is_all_touched else self._touched
        self._touched, self._is_all_touched, is_changed = set(), False, False
        for name in names:
            now = self._read(name)
            before = exchange(self._by_node, name, now)
            if before != now:
                is_changed = True
                self._count(now or _NodeCapacity(), 1)
                self._count(before or _NodeCapacity(), -1)
        return is_changed

    def all_views(self) -> list[ResourceView]:
        """Return the `views` of all resources."""
        return [view for view, cards in self._cards_in.items() if cards]

    def views(self, resource: DeviceResource) -> Iterator[PoolOnNode]:
        """Yield the pools with devices of the resource, once for all nodes that reach the same of them."""
        return (view for own, view in self.all_views() if own is resource)

    def _read(self, name: str) -> _NodeCapacity | None:
        state = self._nodes.get(name)
        if state is None or not has_capacity(state.node):
            return None
        own, pools = self._measure.of_requests(state.allocatable.items()), self.pools.on_node(state.place)
        return _NodeCapacity(own, tuple((one, view) for one in self._wishes if one.name not in own for view in pools))

    def _count(self, node: _NodeCapacity, step: int) -> None:
        for name, amount in node.own.items():
            add_count(self.total, name, step * amount)
        for view in node.views:
            if view not in self._viewers:
                self._cards_in[view] = frozenset(self._cards_of(*view))
                self._count_cards(self._cards_in[view], 1)
            add_count(self._viewers, view, step)
            if view not in self._viewers:
                self._count_cards(self._cards_in.pop(view), -1)

    def _count_cards(self, cards: frozenset[_Card], step: int) -> None:
        for card in cards:
            was_counted = card in self._cards
            add_count(self._cards, card, step)
            if was_counted != (card in self._cards):
                add_count(self.total, card.resource, step * ONE_DEVICE)

    def _cards_of(self, resource: DeviceResource, view: PoolOnNode) -> Iterator[_Card]:
        for device in devices_for(self._wishes[resource], view):
            drawn = drawn_from_cards(resource, device)
            yield from (_Card(resource.name, view.key, counter_set=key[0]) for key, _ in drawn)
            if not drawn:
                yield _Card(resource.name, view.key, device.name)


def devices_for(wishes: Iterable[DeviceCriteria], view: PoolOnNode) -> Iterator[Device]:
    """Yield the usable devices of each wish."""
    return (view.device(number) for criteria in wishes for number in members(view.verdict(criteria).usable))


def wishes_of(resource: DeviceResource, classes: ClassIndex) -> Iterator[DeviceCriteria]:
    """Yield what the resource's classes select."""
    serving = {one.metadata.name: one for one in map(classes.serving, extended_names_of(resource)) if one is not None}
    for device_class in serving.values():
        # An invalid class has no devices; the pods that use it are told why.
        with suppress(CompileError):
            yield wish(selection(tuple(class_selector_texts(device_class))))
