"""What a pod on a node would cost the pods that come later, in devices, given the mix of pods that the cluster gets.

Free devices are stranded as far as the node lacks the cpu or memory that pods usually ask for with them. A pod may
strand more of them, or fewer if it is frugal. Devices that other pods' selectors insist on have a price, too, and
so has an unused node that large pods need, once such nodes are getting scarce.

FGD (Weng et al., USENIX ATC 2023) tries every typical pod on every node, and is told the pods beforehand. A learned
mean for each device costs a few integer operations, and allocates more on FGD's own trace. The mix changes rarely,
because each change outdates all scores.
"""

from collections.abc import Iterable, Sequence

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.basics.resources import CPU, Resources
from dra_scheduling.devices import PoolIndex, PoolOnNode
from dra_scheduling.devices.device_criteria import DeviceCriteria, SelectorText, device_criteria, selection
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.devices.pool_shares import ONE, PoolShares
from dra_scheduling.model.base import Value
from dra_scheduling.queues.amounts import MEMORY
from dra_scheduling.state.node_state import NodeState

STEP = ONE // 10
"""Waste is rounded to tenths of a device: smaller differences are left to the later tiers."""
PRICE = 400
"""Taking a device under a pressure of 1 counts like stranding so many thousandths of one."""


class SoughtDevices(Value, frozen=True, kw_only=True):
    """Selectors that only some nodes satisfy. `pressure` is their part of the demand by their part of the devices."""

    expressions: tuple[str, ...]
    pressure: int
    """In thousandths."""

    def __post_init__(self) -> None:
        criteria_of(self.expressions)


class UsualNeed(Value, frozen=True, kw_only=True):
    """How pods use the devices of a DRA driver, or a device plugin's resource: the cpu and memory for one device."""

    source: str
    cpu: int = 0
    memory: int = 0
    sought: tuple[SoughtDevices, ...] = ()
    large: tuple[tuple[int, int], ...] = ()
    """Amounts of several devices with their parts of the demand, in thousandths; none while unused nodes abound."""

    def broken(self, devices: int, taken: int) -> int:
        """Return what is left of an unused node's devices, times the part of the demand that it no longer serves."""
        left = devices - taken
        return left * sum([part for size, part in self.large if left < size <= devices]) // ONE

    def stranded(self, devices: int, cpu: int, memory: int) -> int:
        """Return how much of the free devices this much cpu and memory cannot serve, in thousandths of a device."""
        served = devices
        if self.cpu > 0:
            served = min(served, cpu * ONE // self.cpu)
        if self.memory > 0:
            served = min(served, memory * ONE // self.memory)
        return devices - served if served > 0 else max(devices, 0)


PodMix = tuple[UsualNeed, ...]
BySource = tuple[tuple[int, int], ...]
"""Two figures for each entry of the mix."""


def criteria_of(expressions: Sequence[str]) -> DeviceCriteria:
    """Return what the expressions select together. Raises `CompileError`."""
    return device_criteria(selection(tuple(SelectorText("", text) for text in expressions)))


class DeviceWaste:
    """The waste on nodes under one mix. After `set_mix`, the change log must say that every node has changed."""

    __slots__ = ("_ledger", "_pools", "_pressures", "_shares", "mix", "sought")

    def __init__(self, pools: PoolIndex, ledger: Ledger) -> None:
        self._pools, self._ledger = pools, ledger
        self._shares: dict[str, tuple[tuple[PoolOnNode, ...], list[PoolShares]]] = {}
        self.set_mix(())

    def set_mix(self, mix: PodMix) -> None:
        """Judge by this mix from now on."""
        self.mix = mix
        self.sought = {
            use.source: [(criteria_of(one.expressions), one.pressure) for one in use.sought]
            for use in mix
            if use.sought
        }
        """By driver, the selectors that are put to its devices, with their pressure."""
        self._pressures: dict[PoolShares, int] = {}

    def shares_on(self, state: NodeState) -> list[PoolShares]:
        """Return the measures of the node's own pools."""
        name, pools = state.place.name, self._pools.on_node(state.place)
        known = self._shares.get(name)
        if known is not None and known[0] is pools:
            for shares in known[1]:
                if shares.version is not shares.pool.pool.version:
                    break
            else:
                return known[1]
        self.forget_node(name)
        found = [PoolShares(pool) for pool in pools if pool.pinned]
        self._shares[name] = pools, found
        return found

    def is_in_use(self, state: NodeState, resources: Iterable[str]) -> bool:
        """Whether any device of the node's own pools is taken, or any of these resources of its device plugins."""
        if any(state.free.get(name, 0) < state.allocatable.get(name, 0) for name in resources):
            return True
        return any(one.free(one.pool.free_devices(self._ledger)) < one.total for one in self.shares_on(state))

    def forget_node(self, name: str) -> None:
        """Let go of what was measured on a node."""
        for shares in self._shares.pop(name, ((), ()))[1]:
            self._pressures.pop(shares, None)

    def of(self, state: NodeState, need: Resources, query: ClaimQuery | None, chosen: Chosen | None) -> int:
        """Return the waste in tenths of a device, where the pod takes `need` of the node and `chosen` of its pools."""
        pools, free, amounts = self.shares_on(state), state.free, need.amounts
        cpu_left, memory_left = free.get(CPU, 0) - amounts.get(CPU, 0), free.get(MEMORY, 0) - amounts.get(MEMORY, 0)
        for use in self.mix:
            devices, total = self.amounts(state, use.source, pools)
            if use.sought or (use.large and devices == total) or use.stranded(devices, cpu_left, memory_left):
                return self.given(state, need, self.supply(state), self.takings(state, query, chosen))
        return 0

    def supply(self, state: NodeState) -> BySource:
        """Return how much of the node's devices is free, and how much there is. It holds for any pod."""
        pools = self.shares_on(state)
        return tuple([self.amounts(state, use.source, pools) for use in self.mix])

    def takings(self, state: NodeState, query: ClaimQuery | None, chosen: Chosen | None) -> BySource:
        """Return what claims take of the node's pools, and its price. It holds whatever cpu and memory there are."""
        if query is None or chosen is None:
            return ((0, 0),) * len(self.mix)
        return tuple([self._taken(state, use.source, query, chosen) for use in self.mix])

    def given(self, state: NodeState, need: Resources, supply: BySource, takings: BySource) -> int:
        """Return what `of` returns, for a caller that keeps these two."""
        free, amounts = state.free, need.amounts
        cpu, memory = free.get(CPU, 0), free.get(MEMORY, 0)
        cpu_left, memory_left = cpu - amounts.get(CPU, 0), memory - amounts.get(MEMORY, 0)
        waste = 0
        for use, (devices, total), (of_pools, price) in zip(self.mix, supply, takings, strict=True):
            taken = amounts.get(use.source, 0) * ONE + of_pools
            waste += price
            if use.large and devices == total:
                waste += use.broken(devices, taken)
            waste += use.stranded(devices - taken, cpu_left, memory_left) - use.stranded(devices, cpu, memory)
        return (waste + STEP // 2) // STEP

    def amounts(self, state: NodeState, source: str, pools: Iterable[PoolShares]) -> tuple[int, int]:
        """Return how much is free and how much there is, of a plugin's resource or of a driver among these pools."""
        free, total = state.free.get(source, 0) * ONE, state.allocatable.get(source, 0) * ONE
        for shares in pools:
            if shares.pool.key.driver == source:
                free += shares.free(shares.pool.free_devices(self._ledger))
                total += shares.total
        return free, total

    def _taken(self, state: NodeState, driver: str, query: ClaimQuery, chosen: Chosen) -> tuple[int, int]:
        """Return how much the requests take of the driver's pools, and its price. Each counts in its first pool."""
        pools = [shares for shares in self.shares_on(state) if shares.pool.key.driver == driver]
        taken = price = 0
        for asks, number in zip(query.asks, chosen.choice, strict=True):
            asked = asks[number].alternative
            for shares in () if asked.is_admin else pools:
                if amount := shares.taken(asked.criteria, asked.wanted, shares.pool.free_devices(self._ledger).free):
                    taken += amount
                    price += amount * self._pressure_on(shares) * PRICE // (ONE * ONE)
                    break
        return taken, price

    def _pressure_on(self, shares: PoolShares) -> int:
        found = self._pressures.get(shares)
        if found is None:
            sought = self.sought.get(shares.pool.key.driver, ())
            found = self._pressures[shares] = sum(pressure for wanted, pressure in sought if shares.matching(wanted))
        return found
