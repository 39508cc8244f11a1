"""Upper bounds by counting: for how many of a job's pods nodes could have room once some occupants are gone.

A bound only ever says no. Whether a job fits is for the rules to say.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

import msgspec

from dra_scheduling.allocation.claim_query import ClaimQuery
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.devices.free_devices import NO_PROFILE
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.node_resources_fit import insufficient
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import refusals
from dra_scheduling.state.node_state import NodeSignature, NodeState
from dra_scheduling.victims.occupants import DEVICES, Occupant, Occupants

NOT_HELPFUL = Refusal(
    reason="PreemptionNotHelpful", message="Preemption is not helpful for scheduling", wake=ClusterEvent.NODE
)


class PodDemand(msgspec.Struct, frozen=True):
    """At least `count` pods have to be placed, each of one of the classes."""

    classes: tuple[PodClass, ...]
    count: int
    shares_claims: bool = False


class NodeCounts(NamedTuple):
    """What one pod needs on a node at least, and what is free there, by resource.

    A node is not `is_helpful` if it would refuse the pod even when empty. `spare` is what is free, counted in pods.
    """

    need: Mapping[str, int]
    free: Mapping[str, int]
    spare: Mapping[str, float]
    is_helpful: bool


class _NodeDemand(NamedTuple):
    """What is equal for all nodes of one signature: the counts without DRA devices, and how many of those it takes."""

    counts: NodeCounts
    classes: Sequence[PodClass] = ()
    queries: Sequence[ClaimQuery] = ()
    devices: int = 0


class _DeviceCount(NamedTuple):
    """Devices in reach that match. Partitions, shares and devices of several nodes are not `is_countable`."""

    usable: int
    free: int
    is_countable: bool


def rooms_of(occupants: Occupants, demand: PodDemand, nodes: Iterable[str]) -> dict[str, NodeCounts]:
    """Return the room of each node for the demand."""
    known: dict[str, NodeCounts] = occupants.table((demand.classes, demand.shares_claims))
    alike: dict[NodeSignature, _NodeDemand] = {}

    def count(node: str) -> NodeCounts:
        state = occupants.cluster.nodes[node]
        if state.signature not in alike:
            alike[state.signature] = _demand_on(occupants, demand, state)
        return _room(occupants, alike[state.signature], state)

    return {node: known.get(node) or known.setdefault(node, count(node)) for node in nodes}


def is_spare(occupants: Occupants, demand: PodDemand) -> bool:
    """Whether the free resources of all nodes together would meet the demand."""
    known: dict[str, NodeCounts] = occupants.table((demand.classes, demand.shares_claims))
    rooms_of(occupants, demand, occupants.on.keys() - known.keys())
    rooms = [room.spare for room in known.values()]

    def suffices(name: str) -> bool:
        parts = [room[name] for room in rooms if name in room]
        return not parts or round(sum(parts), 6) >= demand.count

    # Devices come first because they are short most often.
    return suffices(DEVICES) and all(map(suffices, set[str]().union(*rooms)))


class RoomBound:
    """The bound of one demand in one domain, kept up to date while occupants are released and restored."""

    def __init__(self, occupants: Occupants, demand: PodDemand, nodes: Iterable[str]) -> None:
        self.count = demand.count
        self._rooms = {node: room for node, room in rooms_of(occupants, demand, nodes).items() if room.is_helpful}
        self._free = {node: dict(room.free) for node, room in self._rooms.items()}
        self._released: dict[Occupant, int] = {}
        self._slots = dict.fromkeys(self._rooms, 0)
        self._stale = set(self._rooms)
        self._total = 0

    @property
    def nodes(self) -> Collection[str]:
        """The nodes on which evictions could help."""
        return self._rooms.keys()

    @property
    def slots(self) -> int:
        """For how many pods there is room at most."""
        while self._stale:
            node = self._stale.pop()
            free = self._free[node]
            slots = max(0, min([self.count, *[free[name] // need for name, need in self._rooms[node].need.items()]]))
            self._total += slots - self._slots[node]
            self._slots[node] = slots
        return self._total

    @property
    def is_met(self) -> bool:
        """Whether there may be room for the demand."""
        return self.slots >= self.count

    def release(self, occupants: Iterable[Occupant]) -> None:
        """Count the occupants as gone. One that is released twice has to be restored twice."""
        for one in occupants:
            times = self._released[one] = self._released.get(one, 0) + 1
            if times == 1:
                self._add(one, 1)

    def restore(self, occupants: Iterable[Occupant]) -> None:
        """Undo a release."""
        for one in occupants:
            self._released[one] -= 1
            if not self._released[one]:
                self._add(one, -1)

    def fewest(self, occupants: Sequence[Occupant]) -> int:
        """Return how many of these occupants have to be released at least."""
        needs = [room.need for room in self._rooms.values()]
        most = 0
        for name in needs[0] if needs else ():
            free = [one.get(name, 0) for one in self._free.values()]
            lacking = self.count * min(need.get(name, 0) for need in needs)
            lacking -= free[0] if len(free) == 1 else sum(max(amount, 0) for amount in free)
            gains = sorted(one.gain.get(name, 0) for one in occupants) if lacking > 0 else []
            count = 0
            while lacking > 0 and gains:
                lacking -= gains.pop()
                count += 1
            most = max(most, count)
        return most

    def shortage(self) -> Refusal:
        """Return why the bound is not met."""
        if not self._rooms:
            return NOT_HELPFUL
        if self.count > 1 or len(self._rooms) > 1:
            return _too_few("pods", f"at most {{found}} of {self.count} would fit", self.slots)
        ((node, room),) = self._rooms.items()
        name, free = next((name, free) for name, free in self._free[node].items() if free < room.need[name])
        if name == DEVICES or is_extended_name(name):
            return _too_few(name, f"at most {{found}} of {room.need[name]} can be freed", max(free, 0))
        return insufficient(name, room.need[name], max(free, 0), ClusterEvent.ROOM)

    def _add(self, occupant: Occupant, sign: int) -> None:
        free = self._free.get(occupant.node)
        if free is not None:
            gain = occupant.gain
            for name in free:
                free[name] += sign * gain.get(name, 0)
            self._stale.add(occupant.node)


def _too_few(name: str, text: str, found: int) -> Refusal:
    message = "too little room for its pods" if name == "pods" else f"Insufficient {name}"
    return Refusal(reason="TooFewVictims", message=message, wake=ClusterEvent.ROOM, found=found, found_text=text)


def _demand_on(occupants: Occupants, demand: PodDemand, state: NodeState) -> _NodeDemand:
    served = {
        one: found
        for one in demand.classes
        if not isinstance(found := one.needs.on(state.offered, occupants.cluster.classes), Refusal)
    }
    if not served:
        return _NodeDemand(NodeCounts({}, {}, {}, is_helpful=False))
    first, *others = (one.node.amounts for one in served.values())
    least = {name: min([amount, *[other.get(name, 0) for other in others]]) for name, amount in first.items()}
    need = {name: amount for name, amount in least.items() if amount > 0}
    free = {name: state.free.get(name, 0) for name in need}
    spare = {DEVICES if is_extended_name(name) else name: max(free[name], 0) / need[name] for name in need}
    is_helpful = all(state.allocatable.get(name, 0) >= amount for name, amount in need.items())
    queries = [one.query for one in served.values()]
    wanted = 0 if demand.shares_claims else min(map(_least_devices, queries))
    return _NodeDemand(NodeCounts(need, free, spare, is_helpful), list(served), list(filter(None, queries)), wanted)


def _room(occupants: Occupants, demand: _NodeDemand, state: NodeState) -> NodeCounts:
    need, free, spare, is_large_enough = demand.counts
    is_helpful = is_large_enough and any(
        all(refusal.wake & ClusterEvent.ROOM for refusal in refusals(one.checks, state)) for one in demand.classes
    )
    if wanted := demand.devices:
        devices = _count_devices(occupants, demand.queries, state)
        is_helpful &= devices.usable >= (wanted if devices.is_countable else 1)
        spare = {**spare, DEVICES: devices.free / wanted}
        if devices.is_countable:
            need, free = {**need, DEVICES: wanted}, {**free, DEVICES: devices.free}
    return NodeCounts(need, free, spare, is_helpful)


def _least_devices(query: ClaimQuery | None) -> int:
    requests = () if query is None else query.asks
    return sum(min(0 if ask.alternative.is_admin else ask.alternative.wanted or 1 for ask in one) for one in requests)


def _count_devices(occupants: Occupants, queries: Sequence[ClaimQuery], state: NodeState) -> _DeviceCount:
    cluster, shared = occupants.cluster, occupants.shared_pools.get(state.node.name, ())
    usable, free, is_countable = 0, 0, True
    for pool in cluster.pools.on_node(state.place):
        mask = 0
        for wish in (wish for query in queries for wish in query.wishes):
            mask |= pool.verdict(wish).usable
        if mask:
            is_plain = not pool.shareable and pool.profile is NO_PROFILE
            is_countable &= is_plain and pool.key not in shared
            usable += mask.bit_count()
            # Moving pods frees nothing of a shared pool, while small free partitions may add up to a large one.
            if pool.key not in shared:
                free += (pool.free_devices(cluster.ledger).free & (mask if is_plain else -1)).bit_count()
    return _DeviceCount(usable, free, is_countable)
