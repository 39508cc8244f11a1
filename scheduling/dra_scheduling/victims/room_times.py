"""When nodes will have room for a job, if their pods end as expected and no others start. Nobody is evicted for this.

Counting proposes the nodes, and the rules confirm them in a trial in which the awaited pods are gone.
"""

import heapq
from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from math import inf
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import plus
from dra_scheduling.gangs.node_counts import DEVICES, NodeCounts, pods_within
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.run_times import end_of, endless_from, run_time_of, start_of
from dra_scheduling.nodeclaims.termination import MIRROR
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.bounds import DemandRooms
from dra_scheduling.victims.search.trials import Trials

OVERDUE_SECONDS = 900.0
"""A pod that is overdue for longer has no known end."""
HORIZON_SECONDS = 14 * 86_400.0
"""A later end counts as unknown: such a limit is a formality, and room would stand idle until then."""
TRIAL_STEPS = 200_000
TRIED_DOMAINS = 4


class PodEnd(NamedTuple):
    """When an occupant is expected to leave; infinite if that is unknown."""

    time: float
    occupant: Occupant
    expected_until: float = inf
    """Until when the `time` is valid if the pod does not change."""
    stays: bool = False
    """Whether it is not expected to leave at all."""


class RoomSlot(NamedTuple):
    """Room for one more pod on a node: at minus infinity if it is free now, at infinity if the time is unknown.

    `awaited` are the pods that leave the node before. `weight` counts those without a known end, and their devices.
    """

    time: float
    weight: int
    awaited: tuple[PodEnd, ...]


class _KeptSlots(NamedTuple):
    """The slots of a node `until` some time. Beside old pods or its own holds or members, for one `job` alone."""

    slots: list[RoomSlot]
    until: float
    job: tuple[JobKey, float] | None


class DrainedDevices(NamedTuple):
    """The DRA devices of a node that are kept whole, and the `amounts` of its other resources."""

    names: Sequence[str]
    amounts: Mapping[str, int]


class FreeRoom(NamedTuple):
    """By node, how many pods of a job it will take, and which pods leave before.

    `assignments` are empty as long as only counting says so.
    """

    pods: Mapping[str, int]
    awaited: Mapping[str, Sequence[PodEnd]]
    assignments: tuple[Assignment, ...] = ()
    is_counted: bool = True
    """Whether counting alone finds this room."""
    draining: Mapping[str, DrainedDevices] = {}
    """By node, the devices that are kept because they may be free before those of the `assignments`."""
    opens_at: float = -inf
    """When the last of its closed nodes opens."""

    @property
    def ends(self) -> list[PodEnd]:
        """The awaited pods of all nodes."""
        return [one for some in self.awaited.values() for one in some]

    @property
    def time(self) -> float:
        """When all of it is free, as for a `RoomSlot`."""
        return max([self.opens_at, *(one.time for some in self.awaited.values() for one in some)])

    @property
    def known_time(self) -> float:
        """The `time` without the pods whose end is unknown."""
        return max([self.opens_at, *(one.time for one in self.ends if one.time < inf)])


class RoomTimes:
    """The answers for one job at one time. What is found out about a node is kept until it changes."""

    def __init__(
        self,
        occupants: Occupants,
        preemptor: Preemptor,
        now: float,
        staying: frozenset[str] = frozenset(),
        since: float = inf,
    ) -> None:
        """`staying` are the UIDs of pods that are not expected to end. The job has waited `since` then.

        The preemptor's classes must be those of `ReservedNodes.waived`. No statement may be open.
        If the cluster's clock has a start, no room is free before it, and all questions belong into that block.
        """
        occupants.refresh()
        cluster, demand, job = occupants.cluster, preemptor.demands[0], preemptor.job
        self._occupants, self._cluster, self._preemptor = occupants, cluster, preemptor
        self.now, self._staying, self._since = now, staying, since
        self.opens_at = max(cluster.clock.starts, default=-inf)
        self._rooms = DemandRooms(occupants, demand)
        self._counts = self._rooms.helpful(cluster.nodes)
        self._own = {one.node for one in cluster.holds.held_for(job.key) if one.quota is None}
        members = (one.node for one in occupants.of(cluster.jobs.members(job) if job.is_gang else ()))
        driver = cluster.jobs.drivers.driver_of(preemptor.pods[0])
        self._driver = driver.metadata.uid if driver else ""
        """It ends only after the job's pods have run."""
        self._special = self._own.union(members, (cluster.placements.node_of(driver.key),) if driver else ())
        self._job = job.key, since
        self._victims: frozenset[str] = frozenset()
        self._reclaims = True
        self._aged: set[str] = set()
        """The nodes with old pods, whose ends depend on how long the job has waited."""
        self._kept: dict[str, _KeptSlots] = occupants.table((RoomSlot, demand, staying))
        self._kept_for_job: dict[str, _KeptSlots] = occupants.table((JobKey, demand, staying))
        self._kept_ends: dict[str, tuple[list[PodEnd], float]] = occupants.table((PodEnd, staying))
        """The results of `_ends_until` that are the same for all jobs."""
        self._slots: dict[str, list[RoomSlot]] = {}
        self.steps = len(cluster.nodes)

    @property
    def nodes(self) -> Collection[str]:
        """The nodes that could take a pod of the job if they were empty."""
        return self._counts.keys()

    def assume_reserved(self, nodes: Collection[str]) -> bool:
        """Judge these nodes as if the job had reserved them, unless it has any; return whether it had none."""
        if self._own:
            return False
        self._own, self._special = set(nodes), self._special.union(nodes)
        # What follows from an assumption is not kept for the next review.
        self._slots, self._kept_for_job = {}, {}
        return True

    def assume_evicted(self, uids: Collection[str]) -> bool:
        """Count these pods as gone in place of those of the last call; return whether they are others."""
        if self._victims == (victims := frozenset(uids)):
            return False
        self._special |= {one.node for one in map(self._occupants.by_uid.get, victims) if one}
        self._victims, self._slots, self._kept_for_job = victims, {}, {}
        return True

    def assume_no_reclaim(self) -> bool:
        """Count the borrowers of other queues as gone no longer; return whether they were."""
        did, self._reclaims = self._reclaims, False
        self._slots, self._kept_for_job = {}, {}
        return did

    def slots(self) -> Mapping[str, Sequence[RoomSlot]]:
        """Return, by node, when it has room for the job's first, second ... pod. Counting errs towards early."""
        if not self._slots:
            self._slots = {node: self._slots_on(node, counts) for node, counts in self._counts.items()}
        return self._slots

    def counted(self, closed: Collection[str] = ()) -> Sequence[tuple[FreeRoom, Collection[str]]]:
        """Return the room that is free first by counting, with its domain's open nodes, for the best few domains."""
        slots, found = self.slots(), []
        for domain in (slots,) if self._preemptor.domains is None else self._preemptor.domains:
            nodes = [node for node in domain if node in slots and node not in closed]
            while (room := self._first_slots(nodes)) and (late := self._closed_by_then(room)):
                nodes = [node for node in nodes if node not in late]
            if room:
                found.append((room, nodes))
        # Of equal ones, the job keeps what it has.
        found.sort(key=lambda one: (one[0].time, _weight(one[0].ends), self._own.isdisjoint(one[0].pods)))
        return found[:TRIED_DOMAINS]

    def soonest(self, counted: Iterable[tuple[FreeRoom, Collection[str]]], *, may_search: bool) -> FreeRoom | None:
        """Return the first `counted` room that the rules confirm, or what a search of its domain finds instead."""
        for room, nodes in counted:
            if found := self._confirmed(room) or (self._searched(nodes) if may_search else None):
                is_same = (found.pods, found.time, _weight(found.ends)) == (room.pods, room.time, _weight(room.ends))
                # Which partitions or shares the job gets can change while its nodes stay the same.
                has_parts = self._rooms.gaps({node: self._counts[node] for node in room.pods})
                return found._replace(is_counted=is_same and self.opens_at == -inf and not has_parts)
        return None

    def _closed_by_then(self, room: FreeRoom) -> set[str]:
        """Return the nodes that close to the job before the room is free, if the room is on any."""
        if not self._cluster.depends_on_start:
            return set()
        closed = self._cluster.nodes_closed_at(self._preemptor.pods, max(self.now, room.known_time))
        return set() if closed.isdisjoint(room.pods) else closed

    def _confirmed(self, room: FreeRoom) -> FreeRoom | None:
        """Return the room with the job's placement in it, None if the rules refuse that."""
        with self._cluster.statement() as statement:
            trials = Trials(self._cluster, statement, self._preemptor.pods, SearchBudget(steps=TRIAL_STEPS))
            found = _tried(trials, room.ends, room.pods)
        self.steps += trials.steps
        return found and found._replace(opens_at=self.opens_at)

    def with_ends_elsewhere(self, counted: Iterable[tuple[FreeRoom, Collection[str]]]) -> FreeRoom | None:
        """Return the room that is free first if the ends of pods on other nodes count too, as they do for a limit."""
        return next(filter(None, (self._searched(nodes, is_local=False) for _, nodes in counted)), None)

    def _searched(self, nodes: Collection[str], *, is_local: bool = True) -> FreeRoom | None:
        """Return the room that is free first on these nodes by the rules alone, for jobs that counting misjudges."""
        ends = {node: self.ends_on(node) for node in (nodes if is_local else self._cluster.nodes)}
        # Where ends are unknown, one node after the other is emptied.
        order = {node: (node not in self._own, len(some), node) for node, some in ends.items()}
        leaving = sorted(
            (one for some in ends.values() for one in some), key=lambda one: (one.time, order[one.occupant.node])
        )
        with self._cluster.statement() as statement:
            trials = Trials(self._cluster, statement, self._preemptor.pods, SearchBudget(steps=TRIAL_STEPS))

            def fits(count: int) -> bool:
                return _tried(trials, leaving[:count], nodes) is not None

            low, high = 0, min(self._preemptor.count, len(leaving))
            while not (is_found := fits(high)) and high < len(leaving) and not trials.is_spent:
                low, high = high + 1, min(2 * high, len(leaving))
            found = _tried(trials, leaving[: bisect_left(range(high), 1, low, key=fits)], nodes) if is_found else None
            # Closing these nodes is of no use if the job also needs pods elsewhere to end.
            if found and is_local:
                awaited, own = found.ends, self._own.intersection(nodes)
                # Of equal places, the job keeps what it has.
                there = [one for one in awaited if one.occupant.node in own]
                kept = _tried(trials, there, own) if own and not own.issuperset(found.pods) else None
                found = kept or _tried(trials, awaited, found.pods)
            if found and (drivers := self._drivers_among(found.ends)):
                found = _tried(trials, [one for one in found.ends if one not in drivers], found.pods) or found
        self.steps += trials.steps
        found = found and found._replace(opens_at=self.opens_at)
        if found and (late := self._closed_by_then(found)):
            return self._searched([node for node in nodes if node not in late], is_local=is_local)
        return found

    def ends_on(self, node: str) -> list[PodEnd]:
        """Return the occupants of a node that will leave, the first one first."""
        return self.ends_of(self._occupants.on[node])

    def ends_of(self, occupants: Iterable[Occupant]) -> list[PodEnd]:
        """Return those of these occupants that will leave, the first one first."""
        return _leaving(map(self._end_if_lent, occupants))

    def uncertain_nodes(self, room: FreeRoom) -> Iterator[str]:
        """Yield the nodes that have `uncertain_resources`."""
        return (node for node in room.awaited if self.uncertain_resources(room, node))

    def uncertain_resources(self, room: FreeRoom, node: str) -> set[str]:
        """Return what the job awaits of pods with unknown ends, although by counting other pods could free it.

        Devices of any kind are `DEVICES`. Whether the job lacks those is not known by counting.
        """
        unknown, pods = [one.occupant for one in room.awaited[node] if one.time == inf], room.pods[node]
        if not (unknown and pods) or (counts := self._counts.get(node)) is None:
            return set()
        gains = [one.occupant.gain for one in self.ends_on(node)]
        most = {name: free + sum(one.get(name, 0) for one in gains) for name, free in counts.free.items()}
        # What is free once those pods have ended that the job needs gone in any case.
        certain, replaceable = Counter(counts.free), []
        for one in unknown:
            if pods_within(counts.need, {name: free - one.gain.get(name, 0) for name, free in most.items()}) < pods:
                certain.update(one.gain)
            else:
                replaceable.append(one)
        lacking = (name for name, need in counts.need.items() if need * pods > certain[name])
        found = {name for name in lacking if any(one.gain.get(name) for one in replaceable)}
        return found | {DEVICES} if any(one.size for one in replaceable) else found

    def stays(self, one: Occupant) -> bool:
        """Whether an occupant is not expected to leave by itself."""
        return self._end(one).stays

    def _first_slots(self, nodes: Iterable[str]) -> FreeRoom | None:
        count, own, slots = self._preemptor.count, self._own, self._slots
        every = [(one.time, one.weight, node not in own, node) for node in nodes for one in slots[node]]
        pods = Counter(one[-1] for one in heapq.nsmallest(count, every))
        if pods.total() < count:
            return None
        awaited = {node: slots[node][number - 1].awaited for node, number in pods.items()}
        return FreeRoom(dict(pods), awaited, opens_at=self.opens_at)

    def _slots_on(self, node: str, counts: NodeCounts) -> list[RoomSlot]:
        table, job = (self._kept_for_job, self._job) if node in self._special else (self._kept, None)
        if (kept := table.get(node)) and self.now <= kept.until and kept.job in {job, self._job}:
            return kept.slots
        (ends, until), free, count = self._ends_until(node), dict(counts.free), self._preemptor.count
        gaps, freed = self._rooms.gaps({node: counts}).get(node), dict[str, int]()

        def fitting() -> int:
            pods, each = min(pods_within(counts.need, free), count), counts.least.devices
            return int(min(gaps.served(freed), pods * each)) // each if gaps and pods else pods

        slots = [RoomSlot(-inf, 0, ())] * fitting()
        for number, end in enumerate(ends, start=1):
            if len(slots) == count:
                break
            gain = end.occupant.gain
            for name in free:
                free[name] += gain.get(name, 0)
            freed = plus(freed, gaps.gain(end.occupant)) if gaps else freed
            if (more := fitting() - len(slots)) > 0:
                awaited = self._without_spare_drivers(ends[:number], counts, free, len(slots) + more)
                slots += [RoomSlot(end.time, _weight(awaited), awaited)] * more
        table[node] = _KeptSlots(slots, until, self._job if node in self._aged else job)
        return slots

    def _ends_until(self, node: str) -> tuple[list[PodEnd], float]:
        """Return the occupants that will leave the node, the first one first, and until when that answer is valid."""
        is_ordinary = node not in self._special
        if is_ordinary and (kept := self._kept_ends.get(node)) and self.now <= kept[1]:
            return kept
        every = list(map(self._end_if_lent if node in self._own else self._end, self._occupants.on[node]))
        found = _leaving(every), min((one.expected_until for one in every), default=inf)
        if is_ordinary and node not in self._aged:
            self._kept_ends[node] = found
        return found

    def _without_spare_drivers(
        self, ends: list[PodEnd], counts: NodeCounts, free: Mapping[str, int], pods: int
    ) -> tuple[PodEnd, ...]:
        """Leave out the drivers beside which so many pods fit. The executors of an awaited one would pass the job."""
        for end in reversed(self._drivers_among(ends)):
            left = {name: amount - end.occupant.gain.get(name, 0) for name, amount in free.items()}
            if pods_within(counts.need, left) >= pods:
                ends, free = [one for one in ends if one is not end], left
        return tuple(ends)

    def _drivers_among(self, ends: Iterable[PodEnd]) -> list[PodEnd]:
        index = self._cluster.jobs.drivers
        return [one for one in ends if index.is_driver(one.occupant.pod)] if index.drivers else []

    def _end_if_lent(self, one: Occupant) -> PodEnd:
        """Return when an occupant leaves. Room that the job has lent is taken back once the rest is free."""
        reserved = self._cluster.reservations
        terms = reserved.terms.get(self._preemptor.job.key)
        is_exempt = one.hold is not None or one.is_leaving or one.attributes.is_infrastructure
        is_exempt |= not self._reclaims and one.job.queue != self._preemptor.job.queue
        time, end = inf if terms is None or is_exempt else reserved.evictable_from(one.pod, terms), self._end(one)
        return PodEnd(time, one, self.now) if time < end.time else end

    def _end(self, one: Occupant) -> PodEnd:
        """Return when an occupant leaves by itself."""
        jobs, pod, job, now = self._cluster.jobs, one.pod, self._preemptor.job, self.now
        if one.hold is not None or one.uid in self._victims:
            # The job's own places are lent to it for its attempt.
            return PodEnd(-inf if one.hold is None or tuple(one.hold.beneficiary) == job.key else inf, one)
        is_own = one.uid == self._driver or (job.is_gang and one.job.key == job.key)
        if one.uid in self._staying or (is_own and not pod.metadata.is_deleting):
            return PodEnd(inf, one, stays=True)
        # Until a pod has started, its end moves with the time.
        moves_at = inf if pod.status.start_time and one.started <= now else now
        end = end_of(jobs, pod, now)
        if end is not None and end.time > now + HORIZON_SECONDS:
            return self._unknown_end(one, min(end.time - HORIZON_SECONDS, moves_at))
        if one.node in self._own and not pod.metadata.is_deleting:
            first = run_time_of(jobs, pod).end(start_of(pod, now))
            # If the job gave up its nodes for every wrong estimate, or lent them anew, it might never start.
            if first is not None and now <= (until := first.time + max(first.time - self._since, OVERDUE_SECONDS)):
                return PodEnd(first.time, one, min(until, moves_at))
        if end is None:
            return self._unknown_end(one, inf)
        until = end.time if now <= end.time else end.time + OVERDUE_SECONDS
        return PodEnd(end.time, one, min(until, moves_at)) if now <= until else self._unknown_end(one, moves_at)

    def _unknown_end(self, one: Occupant, until: float) -> PodEnd:
        """Return the end of a pod that has no time to go by `until` then. It is awaited only if it may end soon."""
        meta, endless = one.pod.metadata, endless_from(self._cluster.jobs, one.pod, self.now)
        if meta.is_deleting:
            return PodEnd(inf, one, until)
        if self.now > endless > -inf:
            self._aged.add(one.node)
            endless = endless_from(self._cluster.jobs, one.pod, self.now, self._since)
        if MIRROR in meta.annotations or self.now > endless:
            return PodEnd(inf, one, until, stays=True)
        return PodEnd(inf, one, min(until, endless))


def _leaving(ends: Iterable[PodEnd]) -> list[PodEnd]:
    found = (one for one in ends if not one.stays)
    return sorted(found, key=lambda one: (one.time, one.occupant.started, one.occupant.uid))


def _tried(trials: Trials, leaving: Sequence[PodEnd], nodes: Collection[str]) -> FreeRoom | None:
    trials.evict_only(one.occupant for one in leaving)
    assignments = trials.place(nodes)
    pods = Counter(one.node for one in assignments)
    awaited: dict[str, list[PodEnd]] = {node: [] for node in pods}
    for one in leaving:
        if one.occupant.node in awaited:
            awaited[one.occupant.node].append(one)
    return FreeRoom(dict(pods), awaited, assignments) if assignments else None


def _weight(awaited: Iterable[PodEnd]) -> int:
    return sum(1 + one.occupant.size for one in awaited if one.time == inf)
