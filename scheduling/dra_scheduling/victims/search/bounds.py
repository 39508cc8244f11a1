"""Upper bounds by counting: for how many of a job's pods nodes could have room once some occupants are gone.

A bound only ever says no. Whether a job fits is for the rules to say.
"""

from collections.abc import Collection, Iterable, Mapping
from itertools import chain
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.mappings import plus, summed
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.plugins.node_resources_fit import insufficient
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import refusals
from dra_scheduling.gangs.node_counts import DEVICES, DRA_GONE, PLUGIN_GONE, NodeCounter, NodeCounts, pods_within
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.search.device_gaps import Bundle, DeviceGaps

NOT_HELPFUL = Refusal(
    reason="PreemptionNotHelpful", message="Preemption is not helpful for scheduling", wake=ClusterEvent.NODE
)
OTHER_WAY_STAYS = Refusal(
    reason="TooFewVictims",
    message="pods that got devices from the other of device plugin and DRA would stay",
    wake=ClusterEvent.ROOM,
)


class PodDemand(msgspec.Struct, frozen=True):
    """At least `count` pods have to be placed, each of one of the classes. `shared` is as for `NodeCounter`."""

    classes: tuple[PodClass, ...]
    count: int
    shared: frozenset[int]


class _Room(NamedTuple):
    """A node's `counts`, None if it would refuse the pod even when empty. `spare` is as `_spare` counts it."""

    counts: NodeCounts | None
    spare: Mapping[str, float]


class DemandRooms:
    """The room of nodes for one demand, kept until a node changes."""

    def __init__(self, occupants: Occupants, demand: PodDemand) -> None:
        self.count, self._classes = demand.count, demand.classes
        self._nodes = occupants.cluster.nodes
        self._counter = NodeCounter(occupants.cluster, demand.classes, demand.shared)
        self._known: dict[str, _Room] = occupants.table((demand.classes, demand.shared))
        self._occupants, self._on = occupants, occupants.on

    def helpful(self, nodes: Iterable[str]) -> dict[str, NodeCounts]:
        """Return the counts of those nodes on which evictions could help."""
        return {node: counts for node in nodes if (counts := (self._known.get(node) or self._read(node)).counts)}

    def on(self, node: str) -> NodeCounts | None:
        """Return the counts of a node; None if evictions could not help there."""
        return (self._known.get(node) or self._read(node)).counts

    def gaps(self, rooms: Mapping[str, NodeCounts]) -> dict[str, DeviceGaps]:
        """Return the gaps of those nodes whose devices cannot be counted."""
        return {
            node: gaps
            for node, counts in rooms.items()
            if DEVICES not in counts.need
            and counts.least.devices
            and (gaps := DeviceGaps.kept(self._occupants, node, counts.least.wanted))
        }

    def has_spare(self, first: Collection[str] = ()) -> bool:
        """Whether all nodes together would meet the demand with what is free, or being freed by leaving pods.

        If the `first` nodes do, no other is read.
        """
        sums: dict[str, float] = {}
        for node in chain(first, (one for one in self._nodes if one not in first)):
            for name, pods in (self._known.get(node) or self._read(node)).spare.items():
                sums[name] = sums.get(name, 0.0) + pods
            # Devices are short most often, so a yes has to have seen some.
            if DEVICES in sums and min(sums.values()) >= self.count:
                return True
        return all(round(amount, 6) >= self.count for amount in sums.values())

    def lacks_anywhere(self, names: Collection[str]) -> bool:
        """Whether a node on which evictions could help has too little of one of these resources for a pod."""
        rooms = self.helpful(self._nodes).values()
        return any(room.free[name] < room.need[name] for room in rooms for name in names if name in room.need)

    def _read(self, node: str) -> _Room:
        state = self._nodes[node]
        counts = self._counter.on(state)
        helpful = counts if counts and _fits_when_empty(counts, state) else None
        freed = sum_of([one.gain for one in self._on.get(node, ()) if one.is_leaving])
        spare = _spare(counts, freed) if counts else self._spare_elsewhere(state, freed)
        room = self._known[node] = _Room(helpful, spare)
        return room

    def _spare_elsewhere(self, state: NodeState, freed: Mapping[str, int]) -> dict[str, float]:
        """Return what is free on a node without the job's devices. Pods that need none can move there."""
        least = self._counter.least_need(frozenset[str]().union(*(one.needs.extended for one in self._classes)))
        needs = least.resources.items() if least else ()
        free = plus(state.free, freed) if freed else state.free
        return {name: max(free.get(name, 0), 0) / each for name, each in needs if not is_extended_name(name)}


class RoomBound:
    """The bound of one demand in one domain, kept up to date while occupants are released and restored."""

    def __init__(self, rooms: DemandRooms, nodes: Iterable[str]) -> None:
        self.count = rooms.count
        self._rooms = rooms.helpful(nodes)
        self._free = {node: dict(room.free) for node, room in self._rooms.items()}
        self.gaps = rooms.gaps(self._rooms)
        self._freed: dict[str, dict[str, int]] = {node: {} for node in self.gaps}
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
            slots = min(self.count, pods_within(self._rooms[node].need, self._free[node]))
            if slots and node in self.gaps:
                slots = self._by_gaps(node, slots)
            self._total += slots - self._slots[node]
            self._slots[node] = slots
        return self._total

    @property
    def is_met(self) -> bool:
        """Whether there may be room for the demand."""
        return self.slots >= self.count

    @property
    def lacks_one_device(self) -> bool:
        """Whether the demand is for a single device, and the domain has all else that is counted."""
        return self.count == 1 and all(room.least.devices == 1 for room in self._rooms.values()) and not self.lacking()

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

    def lacking(self) -> dict[str, int]:
        """Return, by resource, how much has to be released at least."""
        needs, found = [room.need for room in self._rooms.values()], dict[str, int]()
        for name in needs[0] if needs else ():
            free = [one.get(name, 0) for one in self._free.values()]
            lacking = self.count * min(need.get(name, 0) for need in needs)
            lacking -= free[0] if len(free) == 1 else sum(max(amount, 0) for amount in free)
            if lacking > 0:
                found[name] = lacking
        return found

    def short_on(self, node: str, candidates: Collection[Occupant]) -> list[str]:
        """Return the resources that the node lacks for as many pods as would fit without the candidates."""
        self.release(candidates)
        most = self.slots and self._slots[node]
        self.restore(candidates)
        return [name for name, each in self._rooms[node].need.items() if self._free[node][name] < each * most]

    def bundles[Member](self, node: str, pods: Mapping[Member, Iterable[Occupant]]) -> list[Bundle[Member]]:
        """Return the victims, which have these pods on the node, in sets that free a device only together."""
        if node not in self.gaps:
            return [Bundle((one,)) for one in pods]
        gains = {one: summed(map(self.gap_gain, some)) for one, some in pods.items()}
        return self.gaps[node].bundles(gains, self._freed[node])

    def open_gaps(self) -> list[dict[str, int]]:
        """Return, if the only node lacks a device, what each of its devices still lacks."""
        if len(self._rooms) > 1 or not self.gaps:
            return []
        ((node, freed),) = self._freed.items()
        if self._by_gaps(node, self.count) == self.count:
            return []
        return [rest for gap in self.gaps[node].gaps if (rest := gap.rest(freed))]

    def gap_gain(self, occupant: Occupant) -> Mapping[str, int]:
        """Return what the occupant uses of the gaps."""
        return self.gaps[occupant.node].gain(occupant) if occupant.node in self.gaps else {}

    def shortage(self) -> Refusal:
        """Return why the bound is not met."""
        if not self._rooms:
            return NOT_HELPFUL
        if self.count > 1 or len(self._rooms) > 1:
            return _too_few("pods", f"at most {{found}} of {self.count} would fit", self.slots)
        ((node, room),) = self._rooms.items()
        if pods_within(room.need, self._free[node]):
            found = int(self.gaps[node].served(self._freed[node]))
            return _too_few(DEVICES, f"at most {{found}} of {room.least.devices} can be freed", found)
        name, free = next((name, free) for name, free in self._free[node].items() if free < room.need[name])
        if name in {PLUGIN_GONE, DRA_GONE}:
            return OTHER_WAY_STAYS
        if name == DEVICES or is_extended_name(name):
            return _too_few(name, f"at most {{found}} of {room.need[name]} can be freed", max(free, 0))
        return insufficient(name, room.need[name], max(free, 0), ClusterEvent.ROOM)

    def _by_gaps(self, node: str, most: int) -> int:
        each = self._rooms[node].least.devices
        return int(min(self.gaps[node].served(self._freed[node]), most * each)) // each

    def _add(self, occupant: Occupant, sign: int) -> None:
        free = self._free.get(occupant.node)
        if free is not None:
            gain = occupant.gain
            for name, amount in gain.items():
                if name in free:
                    free[name] += sign * amount
            if self._freed and (freed := self._freed.get(occupant.node)) is not None:
                for name, amount in self.gap_gain(occupant).items():
                    freed[name] = freed.get(name, 0) + sign * amount
            self._stale.add(occupant.node)


def _too_few(name: str, text: str, found: int) -> Refusal:
    message = "too little room for its pods" if name == "pods" else f"Insufficient {name}"
    return Refusal(reason="TooFewVictims", message=message, wake=ClusterEvent.ROOM, found=found, found_text=text)


def _fits_when_empty(counts: NodeCounts, state: NodeState) -> bool:
    least = counts.least
    return (
        counts.usable_devices >= counts.need.get(DEVICES, min(least.devices, 1))
        and all(state.allocatable.get(name, 0) >= amount for name, amount in least.resources.items())
        and any(all(why.wake & ClusterEvent.ROOM for why in refusals(one.checks, state)) for one in least.queries)
    )


def _spare(counts: NodeCounts, freed: Mapping[str, int]) -> dict[str, float]:
    """Return what is free or `freed`, in pods. Pods move between a device plugin and DRA, so both are `DEVICES`."""
    least, free = counts.least, counts.free
    spare = {
        DEVICES if is_extended_name(name) else name: max(free[name] + freed.get(name, 0), 0) / each
        for name, each in least.resources.items()
    }
    return {**spare, DEVICES: (counts.free_devices + freed.get(DEVICES, 0)) / least.devices} if least.devices else spare
