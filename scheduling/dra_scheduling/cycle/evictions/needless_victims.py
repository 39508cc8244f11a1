"""Finds the victims that a later decision of the same call has made needless, before any promise is written.

Jobs search one after the other, and each takes the cheapest victims that are left. A later one may have to take a large
pod or a whole gang, and leave room that would have done for an earlier one. So the earlier jobs are asked again, the
last one first, since its victims are the dearest. A job gets other places only if that spares a victim and adds none.

A victim goes all the same if a later job's evictions rest on it: that job awaits its room too, needs its quota, or
stops the rest of its gang.
"""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped_by, summed
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import MOVE, Hold
from dra_scheduling.state.assignments import Assignment, Refused
from dra_scheduling.state.planned_placements import as_promise
from dra_scheduling.victims.eviction_units import FREE
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.promises import expiry, promised
from dra_scheduling.victims.search.victim_search import Victims

Search = Callable[[Preemptor], Victims | None]


@dataclass(frozen=True, eq=False)
class UnwrittenPlan:
    """The victims `found` for a job that was `refused`, and the `places` that were promised to it in this call."""

    job: Preemptor
    found: Victims
    refused: Sequence[Refused]
    lent: Mapping[str, Hold]
    places: Sequence[Assignment]

    @cached_property
    def evicted(self) -> list[Occupant]:
        """The victims that run, and would stay without this plan."""
        return [one for one in self.found.pods if _runs(one) and not one.is_leaving]

    @property
    def stopped(self) -> set[JobKey]:
        """The gangs that it evicts whole, or by subgroups. Members that were victims already are not listed again."""
        whole = (unit for unit in self.found.units if unit.tier != FREE and (unit.occupants[1:] or not unit.is_surplus))
        return {unit.job.key for unit in whole if not unit.job.is_evicted_singly}

    @property
    def is_local(self) -> bool:
        """Whether all its victims go for one pod's room on their own node, so that room elsewhere replaces none."""
        is_plain = len(self.places) == 1 and not (self.found.moves or self.job.is_over_limit)
        return is_plain and all(one.node == self.places[0].node for one in self.evicted)


Replacement = list[tuple[UnwrittenPlan, Victims]]
"""A plan and those that await its victims, each with what the job gets instead."""


class Doubt(NamedTuple):
    """A plan after which room was left over. That `is_nearby` if it may be on the plan's own nodes."""

    plan: UnwrittenPlan
    is_nearby: bool


class NeedlessVictims:
    """The plans of one call of `decide`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._plans: list[UnwrittenPlan] = []
        self._by_pod: dict[str, UnwrittenPlan] = {}

    def add(self, plan: UnwrittenPlan) -> None:
        """Take note of the next plan."""
        self._plans.append(plan)
        self._by_pod |= {one.pod.metadata.uid: plan for one in plan.places}

    @property
    def has_earlier_victims(self) -> bool:
        """Whether a plan that evicts pods is followed by another."""
        return any(one.evicted for one in self._plans[:-1])

    def doubts(self, occupants: Occupants) -> list[Doubt]:
        """Return the plans whose victims may be needless, the last one first."""
        occupants.refresh()
        path, found = self._cluster.queues.path, list[Doubt]()
        with_room, with_devices, reclaiming, stopped = set[str](), set[str](), set[str](), set[JobKey]()
        for plan in filter(self._stands, reversed(self._plans)):
            placed, victims = occupants.of(one.pod for one in plan.places), plan.evicted
            queues = {one.job.queue for one in victims}
            # Nearly every victim leaves some cpu or memory over, which does not help a job that lacks devices.
            nodes = with_devices if _weight(placed) and _weight(victims) else with_room
            may_stay = stopped.isdisjoint(one.job.key for one in victims)
            if victims and nodes and may_stay and all(reclaiming.isdisjoint(path(queue)) for queue in queues):
                found.append(Doubt(plan, any(one.node in nodes for one in plan.places)))
            for node, has_devices in _left_over(plan, placed):
                with_room.add(node)
                with_devices.update((node,) if has_devices else ())
            # This job's right to another queue's pods may rest on what its own side loses to earlier plans.
            reclaiming.update(one for queue in queues for one in path(plan.job.job.queue) if one not in path(queue))
            stopped |= plan.stopped
        return found

    def replacements(
        self, doubts: Sequence[Doubt], find_room: Search, find_victims: Search, now: float
    ) -> Iterator[Replacement]:
        """Yield what spares victims of these plans. Carry each out before asking for the next."""
        in_vain: set[Hashable] = set()
        for plan, is_nearby in doubts:
            if (group := self._with_heirs(plan)) is None:
                continue
            # An equal job answers for this one, unless it has room of its own to add to what was left over.
            if (key := (is_nearby and plan, *(one.job.signature for one in group))) not in in_vain:
                if found := self._without_victims(group, find_room, now):
                    yield found
                    continue
                in_vain.add(key)
            if not group[1:] and (is_nearby or not plan.is_local) and (fewer := self._with_fewer(plan, find_victims)):
                yield [(plan, fewer)]

    def _stands(self, plan: UnwrittenPlan) -> bool:
        """Whether the job still has these promises."""
        promises = (self._cluster.placements.promise_of(one.pod.metadata.uid) for one in plan.places)
        return all(one and one.assignment is made for one, made in zip(promises, plan.places, strict=True))

    def _with_heirs(self, plan: UnwrittenPlan) -> list[UnwrittenPlan] | None:
        """Return the plan and those that await its victims; None if one of these evicts too, or is written."""
        group = {plan: None}
        for promise in (one for victim in plan.evicted for one in self._cluster.placements.plans.awaiting(victim.uid)):
            heir = self._by_pod.get(promise.assignment.pod.metadata.uid)
            if heir is None or (heir.evicted and heir is not plan):
                return None
            group[heir] = None
        return list(group)

    def _without_victims(self, group: Sequence[UnwrittenPlan], find_room: Search, now: float) -> Replacement:
        cluster, found = self._cluster, Replacement()
        with cluster.statement():
            self._lift(group)
            for plan in group:
                if (job := waiting_preemptor(cluster, plan.job.pods)) is None or (room := find_room(job)) is None:
                    return []
                found.append((plan, room))
                for place in promised(cluster, room, expiry(room, now)):
                    cluster.placements.promise(as_promise(place))
        return found

    def _with_fewer(self, plan: UnwrittenPlan, find_victims: Search) -> Victims | None:
        """Return some of the plan's victims, if these are enough by now. One that was to move still has to."""
        if sum(unit.tier != FREE for unit in plan.found.units) <= 1:
            return None
        with self._cluster.statement():
            self._lift((plan,))
            job = waiting_preemptor(self._cluster, plan.job.pods)
            found = None if job is None else find_victims(job)
        before = {(one.uid, one.uid in plan.found.moves) for one in plan.evicted}
        if found and {(one.uid, one.uid in found.moves) for one in found.pods if not one.is_leaving} < before:
            return found
        return None

    def _lift(self, plans: Sequence[UnwrittenPlan]) -> None:
        """End the promises by trial, and the holds of their moves."""
        cluster = self._cluster
        for plan in plans:
            for place in plan.places:
                cluster.placements.set_plan(place.pod, None)
            cluster.holds.lift([one for one in cluster.holds.of_kind(MOVE) if one.id in plan.found.moves])


def _left_over(plan: UnwrittenPlan, placed: Sequence[Occupant]) -> Iterator[tuple[str, bool]]:
    """Yield each node on which the plan may free more than it takes, and whether that includes devices."""
    taken = grouped_by(placed, lambda one: one.node)
    for node, freed in grouped_by((one for one in plan.found.pods if not one.is_leaving), lambda one: one.node).items():
        own = taken.get(node, ())
        # A promise or a hold has ended, and its size can no longer be read.
        if not all(map(_runs, freed)) or _weight(freed) > _weight(own):
            yield node, True
        else:
            used = summed(one.gain for one in own)
            if any(amount > used.get(name, 0) for name, amount in summed(one.gain for one in freed).items()):
                yield node, False


def _runs(one: Occupant) -> bool:
    return bool(one.pod.spec.node_name) and one.hold is None


def _weight(pods: Sequence[Occupant]) -> int:
    return sum(one.weight for one in pods)
