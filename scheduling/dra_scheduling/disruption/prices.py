"""What nodes cost, and how a planned node is held to something cheaper."""

from collections.abc import Iterable, Mapping
from functools import reduce
from math import inf
from operator import or_

from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.devices.bits import members
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, INSTANCE_TYPE_LABEL, ZONE_LABEL, offering_requirements
from dra_scheduling.inventory import Inventory
from dra_scheduling.provisioning.planned_node import PlanContext, PlannedNode
from kube_cel.quantity import NANO_PER_UNIT


class Prices:
    """What nodes that are there cost by the hour, whether or not they can be had now."""

    __slots__ = ("_kinds", "_known")

    def __init__(self, inventory: Inventory) -> None:
        found = (inventory.expanded(name) for name in sorted(inventory.instance_types))
        self._kinds = {one.name: one for one in found if one is not None}
        self._known: dict[tuple[str | None, ...], float | None] = {}

    def of(self, labels: Mapping[str, str]) -> float | None:
        """Return the price of a node with these labels, None if nobody knows it."""
        key = tuple(map(labels.get, (INSTANCE_TYPE_LABEL, ZONE_LABEL, CAPACITY_TYPE_LABEL)))
        if key not in self._known:
            self._known[key] = self._price(labels)
        return self._known[key]

    def _price(self, labels: Mapping[str, str]) -> float | None:
        kind = self._kinds.get(labels.get(INSTANCE_TYPE_LABEL, ""))
        node = Requirements.of_labels(labels)
        offerings = kind.offerings if kind is not None else ()
        within = (one for one in offerings if node.conflict(offering_requirements(one)) is None)
        return next((one.price.nano / NANO_PER_UNIT for one in within), None)


def price_of(host: PlannedNode) -> float:
    """Return the lowest price by the hour of what the host may still become, 0 where there is none."""
    cheapest = host.spec.table.by_price(host.types, host.requirements)
    return (cheapest[0].price_within(host.requirements) or 0.0) if cheapest else 0.0


def lowest_price(host: PlannedNode, *, but_not: Iterable[str] = ()) -> float:
    """Return the lowest price by the hour of the host without these capacity types, infinity where there is none."""
    offered = host.spec.table.values_of(CAPACITY_TYPE_LABEL, host.types, host.requirements)
    allowed = Requirement(key=CAPACITY_TYPE_LABEL, values=frozenset(offered - set(but_not)))
    within = host.requirements.narrowed((allowed,))
    cheapest = host.spec.table.by_price(host.types, within) if allowed.values else ()
    return (cheapest[0].price_within(within) or 0.0) if cheapest else inf


def keep_cheaper(host: PlannedNode, limit: float, context: PlanContext, *, but_not: Iterable[str] = ()) -> bool:
    """Hold the host to types and capacity types that cost less than `limit` by the hour; return whether any is left.

    Capacity types in `but_not` are taken away. One under which no type is cheap enough goes as well, or else a node
    could come out that costs more than the one that it replaces.
    """
    offered = host.spec.table.values_of(CAPACITY_TYPE_LABEL, host.types, host.requirements)
    cheaper = {value: _cheaper(host, value, limit) for value in offered - set(but_not)}
    kept = frozenset(value for value, mask in cheaper.items() if mask)
    types = reduce(or_, cheaper.values(), 0)
    requirements = host.requirements.narrowed((Requirement(key=CAPACITY_TYPE_LABEL, values=kept),))
    return bool(types) and host.narrow(types, requirements, context)


def _cheaper(host: PlannedNode, capacity_type: str, limit: float) -> int:
    within = host.requirements.narrowed((Requirement(key=CAPACITY_TYPE_LABEL, values=frozenset((capacity_type,))),))
    prices = {number: host.spec.table.machines[number].price_within(within) for number in members(host.types)}
    return sum(1 << number for number, price in prices.items() if price is not None and price < limit)
