"""Devices of existing nodes that cannot be given out now, but are expected back sooner than a new node would come."""

from collections.abc import Mapping

import msgspec

from dra_scheduling.allocation.refusals import ANY_DEVICE_CHANGE
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.devices.ledger import Source
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.slices import ResourceSlice


class VanishedPool(Value, frozen=True, kw_only=True):
    """A node's pool as it was when it was last complete. It is waited for `until` then, in seconds since 1970."""

    key: PoolKey
    node: str
    slices: tuple[ResourceSlice, ...]
    until: float


class ExpectedDevices(msgspec.Struct, frozen=True):
    """Pools that drivers will publish again, and entries of the ledger that end with a cool-down, with their nodes."""

    pools: tuple[VanishedPool, ...] = ()
    cooldowns: Mapping[Source, str] = {}

    @property
    def nodes(self) -> frozenset[str]:
        """The nodes that will have more devices than now."""
        return frozenset((*(one.node for one in self.pools), *self.cooldowns.values()))

    def assume(self, statement: Statement) -> None:
        """Make the devices available until the statement ends."""
        for pool in self.pools:
            statement.publish(pool.key, pool.slices)
        for source in self.cooldowns:
            statement.release(source)

    def refusal(self, node: str) -> Refusal | None:
        """Return why a pod that is planned for this node gets no new one, None if nothing is expected there."""
        until = min((one.until for one in self.pools if one.node == node), default=None)
        if until is not None:
            message = f"waiting until {time_of(until)} for node {node} to publish its ResourceSlices again"
            return Refusal(reason="WaitingForResourceSlices", message=message, wake=ANY_DEVICE_CHANGE)
        if node in self.cooldowns.values():
            message = f"node {node} will fit after the cool-down"
            return Refusal(reason="WaitingForCooldown", message=message, wake=ANY_DEVICE_CHANGE)
        return None
