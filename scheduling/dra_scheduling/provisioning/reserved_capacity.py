"""No more nodes are planned on an offering than it has machines left, those of the same plan included.

A NodeClaim whose machine is not chosen yet may take one of every offering that it allows, so it holds one of each.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import NamedTuple

from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.inventory import MachineTable, PoolTemplate, capacity_reservations
from dra_scheduling.inventory.capacity_reservations import OfferingKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.placeholder_daemons import daemons_evicted_by
from dra_scheduling.provisioning.planned_node import PlannedNode


class LeftOffers(NamedTuple):
    """What nodes of a pool may still become, and in words which offerings are used up.

    `requirements` are the capacity types and zones that are left, so that nobody makes a machine of one that is not.
    """

    table: MachineTable
    used_up: tuple[str, ...] = ()
    requirements: tuple[Requirement, ...] = ()


class ReservedCapacity:
    """What is left of reservations in one plan."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._tables: dict[tuple[MachineTable, frozenset[OfferingKey]], MachineTable] = {}

    def left(self, template: PoolTemplate, hosts: Iterable[PlannedNode], pods: Iterable[Pod] = ()) -> LeftOffers:
        """Return what a new node for the pods may be, where these NodeClaims are planned or on their way already."""
        table = self._cluster.inventory.table(template, daemons_evicted_by(self._cluster, pods))
        limited = list(capacity_reservations.limited_offerings(table))
        if not limited:
            return LeftOffers(table)
        held = self._in_use + _held(hosts)
        used_up = {key: one.capacity for _, key, one in limited if held[key] >= (one.capacity or 0)}
        gone = frozenset(used_up)
        if not gone:
            return LeftOffers(table)
        known = self._tables.get((table, gone))
        if known is None:
            known = self._tables[table, gone] = capacity_reservations.without_offerings(table, gone)
        words = tuple(capacity_reservations.exhausted_message(key, used_up[key] or 0) for key in sorted(used_up))
        return LeftOffers(known, words, tuple(_places_left(known)))

    @cached_property
    def _in_use(self) -> Counter[OfferingKey]:
        nodes = (state.node for state in self._cluster.nodes.values())
        return capacity_reservations.machines_in_use(self._cluster.inventory.claims.values(), nodes)


def _places_left(table: MachineTable) -> Iterator[Requirement]:
    offered = [one.requirements for machine in table.machines for one in machine.offerings]
    for key in (CAPACITY_TYPE_LABEL, ZONE_LABEL):
        values = frozenset(value for some in offered for one in some if one.key == key for value in one.values)
        if values:
            yield Requirement(key=key, values=values)


def _held(hosts: Iterable[PlannedNode]) -> Counter[OfferingKey]:
    found: Counter[OfferingKey] = Counter()
    for host in hosts:
        for bit, key, offering in capacity_reservations.limited_offerings(host.spec.table):
            if host.types & bit and host.requirements.conflict(offering.requirements) is None:
                found[key] += 1
    return found
