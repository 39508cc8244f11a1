"""Remembers the ResourceSlices that a node has lost, for as long as they are expected back.

kubelet deletes all slices of its node when it starts, and running drivers take up to two minutes to publish them again.
No device is given out meanwhile, but plans count on these devices and disruption waits for them.
"""

from collections.abc import Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.pending_changes import VanishedPool


class VanishedSlices(LoopPart):
    """Pools of single nodes that were complete and then lost a slice. Times are seconds since 1970."""

    def __init__(self, cluster: Cluster, seconds: float, state: tuple[VanishedPool, ...] = ()) -> None:
        self._cluster = cluster
        self._seconds = seconds
        # In the order in which the waits end.
        self._pools = {one.key: one for one in state}

    @property
    def state(self) -> tuple[VanishedPool, ...]:
        """The state from which another one can be made."""
        return tuple(self._pools.values())

    @property
    def awaited(self) -> tuple[VanishedPool, ...]:
        """The pools whose nodes are Ready. The others are kept, since a starting kubelet may be NotReady at first."""
        return tuple(one for one in self._pools.values() if self._is_ready(one.node))

    def saved(self) -> Mapping[str, object]:
        """Return the pools."""
        return {"vanished_pools": self.state}

    @hears(ResourceSlice)
    def before_change(self, change: ObservedChange) -> None:
        """Remember a pool that is about to lose a slice."""
        if change.is_removed:
            self.removing(change.value, change.now)

    @hears(ResourceSlice, Node)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> ClusterEvent:  # noqa: ARG002  part of the protocol
        """Forget a pool that is back, or whose node is gone."""
        return self.changed(change.value)

    def removing(self, value: object, now: float) -> None:
        """Observe the removal of an object before the cluster does."""
        if not self._seconds or not isinstance(value, ResourceSlice):
            return
        key, node = _pool_of(value), value.spec.node_name
        pool, state = self._cluster.pools.find(key), self._cluster.nodes.get(node)
        if pool is not None and pool.problem is None and state is not None and not state.node.is_being_set_up:
            slices = tuple(one.content for _, one in sorted(pool.current.slices.items()))
            self._pools[key] = VanishedPool(key=key, node=node, slices=slices, until=now + self._seconds)

    def changed(self, value: object) -> ClusterEvent:
        """Observe a change or removal after the cluster has; return which waiting pods should be tried again."""
        if not self._pools:
            return ClusterEvent.NOTHING
        if isinstance(value, ResourceSlice):
            pool = self._cluster.pools.find(_pool_of(value))
            if pool is not None and pool.problem is None:
                self._pools.pop(pool.key, None)
        elif isinstance(value, Node) and not self._is_ready(value.name):
            others = {key: one for key, one in self._pools.items() if one.node != value.name}
            if len(others) < len(self._pools):
                if value.name not in self._cluster.nodes:
                    self._pools = others
                return ClusterEvent.SLICES
        return ClusterEvent.NOTHING

    def next_time(self) -> float | None:
        """Return when the next wait ends, None if there is none."""
        return next(iter(self._pools.values())).until if self._pools else None

    def advance(self, now: float) -> ClusterEvent:
        """Give up the pools whose time is over; return which waiting pods should be tried again."""
        wake = ClusterEvent.NOTHING
        while self._pools and (first := next(iter(self._pools.values()))).until <= now:
            del self._pools[first.key]
            wake = ClusterEvent.SLICES
        return wake

    def _is_ready(self, name: str) -> bool:
        state = self._cluster.nodes.get(name)
        ready = None if state is None or state.node.metadata.is_deleting else state.node.ready
        return ready is not None and ready.status == "True"


def _pool_of(value: ResourceSlice) -> PoolKey:
    return PoolKey(value.spec.driver, value.spec.pool.name)
