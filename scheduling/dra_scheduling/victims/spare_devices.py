"""Counts free devices of any kind, to rule out moves before anything is placed by trial."""

from math import inf

from dra_scheduling.devices.free_devices import NO_PROFILE
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.model.claims import EXACT_COUNT
from dra_scheduling.victims.occupants import Occupant, Occupants


class SpareDevices:
    """The most devices that each node could give; any number where they are shared, partitioned or attached."""

    def __init__(self, occupants: Occupants) -> None:
        self._occupants = occupants
        self._on: dict[str, float] = occupants.table(SpareDevices)
        for node in occupants.on.keys() - self._on.keys():
            self._on[node] = self._count(node)
        self._most = max(self._on.values(), default=0)

    def may_take(self, one: Occupant, displaced_by: int) -> bool:
        """Whether there may be devices for the pod's replacement, once a pod with so many has taken its place."""
        return one.size <= self._most or self._on[one.node] >= displaced_by or not _needs_as_many(one)

    def _count(self, node: str) -> float:
        cluster = self._occupants.cluster
        state = cluster.nodes[node]
        pools = cluster.pools.on_node(state.place)
        if node in self._occupants.shared_pools or any(one.shareable or one.profile is not NO_PROFILE for one in pools):
            return inf
        return (
            sum(pool.free_devices(cluster.ledger).free.bit_count() for pool in pools)
            + sum(max(amount, 0) for name, amount in state.free.items() if is_extended_name(name))
            + sum(one.size for one in self._occupants.on[node] if one.is_leaving)
        )


def _needs_as_many(one: Occupant) -> bool:
    """Whether the pod's replacement needs as many devices of its own, on whichever node."""
    claims = one.claims
    requests = (request.exactly for claim in claims for request in claim.spec.devices.requests)
    is_exact = all(each is not None and each.mode == EXACT_COUNT and not each.admin_access for each in requests)
    return is_exact and not any(claim.reserving_group for claim in claims)
