"""Counts free devices of any kind, to rule out moves before anything is placed by trial."""

from math import inf

from dra_scheduling.devices.free_devices import NO_PROFILE
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.gangs.node_counts import DEVICES
from dra_scheduling.victims.occupants import Occupant, Occupants


class SpareDevices:
    """The most devices that each node could give; any number where they are shared, partitioned or attached."""

    def __init__(self, occupants: Occupants) -> None:
        self._occupants = occupants
        self._on: dict[str, float] = occupants.table(SpareDevices)
        for node in occupants.on.keys() - self._on.keys() if len(self._on) < len(occupants.on) else ():
            self._on[node] = self._count(node)
        self._most = max(self._on.values(), default=0)
        self.total = sum(self._on.values())

    def may_take(self, one: Occupant, displaced_by: int) -> bool:
        """Whether there may be devices for the pod's replacement, once a pod with so many has taken its place."""
        return one.size <= self._most or self._on[one.node] >= displaced_by or not one.is_size_fixed

    def after_moves(self, node: str, displaced_by: int) -> float:
        """Return the most devices that the node has once every pod is gone that `may_take` allows to."""
        pods = (one for one in self._occupants.on[node] if not one.is_leaving)
        return self._on[node] + sum([_freed(one) for one in pods if self.may_take(one, displaced_by)])

    def _count(self, node: str) -> float:
        cluster = self._occupants.cluster
        state = cluster.nodes[node]
        pools = cluster.pools.on_node(state.place)
        if node in self._occupants.shared_pools or any(one.shareable or one.profile is not NO_PROFILE for one in pools):
            return inf
        return (
            sum(pool.free_devices(cluster.ledger).free.bit_count() for pool in pools)
            + sum(max(amount, 0) for name, amount in state.free.items() if is_extended_name(name))
            + sum(_freed(one) for one in self._occupants.on[node] if one.is_leaving)
        )


def _freed(one: Occupant) -> int:
    return sum([amount for name, amount in one.gain.items() if name == DEVICES or is_extended_name(name)])
