"""Finds the victims that a later decision of the same call has made needless, before any promise is written.

Jobs search one after the other, and each takes the cheapest victims that are left. A later one may have to take a large
pod or a whole gang, and leave room that would have done for an earlier one. So the earlier jobs are asked again, the
last one first, since its victims are the dearest. A job gets other places only if that spares a victim and adds none.

The later jobs could not have what the earlier ones now give up, so they are asked again too. One may fit into the room
that is free again, or take a spared victim in place of its last resort, such as stopping a service.

A victim goes all the same if a later job's evictions rest on it: that job awaits its room too, needs its quota, or
stops the rest of its gang.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from itertools import zip_longest
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by, summed
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import MOVE, Hold
from dra_scheduling.queues.amounts import NO_AMOUNTS
from dra_scheduling.state.assignments import Assignment, Refused
from dra_scheduling.state.planned_placements import as_promise
from dra_scheduling.victims.eviction_units import FREE
from dra_scheduling.victims.handover import victims_staying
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


Replacement = list[tuple[UnwrittenPlan, Victims | None]]
"""A plan and those that await its victims, each with what the job gets instead. One above its quota may get nothing."""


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
        changeable, found, with_room, with_devices = self._changeable(), list[Doubt](), set[str](), set[str]()
        for plan in filter(self._stands, reversed(self._plans)):
            placed = occupants.of(one.pod for one in plan.places)
            # Nearly every victim leaves some cpu or memory over, which does not help a job that lacks devices.
            nodes = with_devices if _weight(placed) and _weight(plan.evicted) else with_room
            if nodes and plan in changeable:
                found.append(Doubt(plan, any(one.node in nodes for one in plan.places)))
            for node, has_devices in _left_over(plan, placed):
                with_room.add(node)
                with_devices.update((node,) if has_devices else ())
        return found

    def replacements(
        self, doubts: Sequence[Doubt], find_room: Search, find_victims: Search, now: float
    ) -> Iterator[Replacement]:
        """Yield what spares victims of these plans, then what that does for later ones. Carry each out at once."""
        ended: list[UnwrittenPlan] = []
        for found in self._in_left_over_room(doubts, find_room, find_victims, now):
            ended += (plan for plan, _ in found)
            yield found
        if ended:
            yield from self._in_place_of(ended, find_room, find_victims, now)

    def _in_left_over_room(
        self, doubts: Sequence[Doubt], find_room: Search, find_victims: Search, now: float
    ) -> Iterator[Replacement]:
        in_vain: set[Hashable] = set()
        for plan, is_nearby in doubts:
            if (group := self._with_heirs(plan)) is None:
                continue
            # An equal job answers for this one, unless it has room of its own to add to what was left over.
            if (key := (is_nearby and plan, *(one.job.signature for one in group))) not in in_vain:
                if found := self._anew(group, find_room, find_room, now):
                    yield found
                    continue
                in_vain.add(key)
            may_spare_some = not group[1:] and (is_nearby or not plan.is_local)
            if may_spare_some and (found := self._with_fewer(plan, find_victims, now)):
                yield found

    def _in_place_of(
        self, ended: Sequence[UnwrittenPlan], find_room: Search, find_victims: Search, now: float
    ) -> Iterator[Replacement]:
        """Yield better plans for the jobs that searched while the `ended` ones had their places and victims."""

        def find_either(job: Preemptor) -> Victims | None:
            return find_room(job) or find_victims(job)

        nodes = {one.node for plan in ended for one in (*plan.places, *plan.found.moves.values())}
        changeable, in_vain = self._changeable(), set[Hashable]()
        for plan in self._plans[min(map(self._plans.index, ended)) + 1 :]:
            if plan not in changeable or (group := self._with_heirs(plan)) is None:
                continue
            is_nearby, damage = any(one.node in nodes for one in plan.places), plan.found.damage
            if (key := (is_nearby and plan, damage, *(one.job.signature for one in group))) in in_vain:
                continue
            found = self._anew(group, find_either if damage else find_room, find_either, now, may_drop=True)
            if found and _is_better(found):
                yield found
                changeable = self._changeable()
            else:
                in_vain.add(key)

    def _changeable(self) -> set[UnwrittenPlan]:
        """Return the plans with victims whose quota or gang no later plan counts on."""
        path, found, reclaiming, stopped = self._cluster.queues.path, set[UnwrittenPlan](), set[str](), set[JobKey]()
        needs_victims = cache(self._needs_victims)
        for plan in filter(self._stands, reversed(self._plans)):
            queues = {one.job.queue for one in plan.evicted}
            may_stay = stopped.isdisjoint(one.job.key for one in plan.evicted)
            counted_on = reclaiming.intersection(one for queue in queues for one in path(queue))
            if queues and may_stay and not any(map(needs_victims, counted_on)):
                found.add(plan)
            # This job's right to another queue's pods may rest on what its own side loses to earlier plans.
            reclaiming.update(one for queue in queues for one in path(plan.job.job.queue) if one not in path(queue))
            stopped |= plan.stopped
        return found

    def _needs_victims(self, queue: str) -> bool:
        """Whether the queue would be above its quota with its promises, if all victims of this call stayed."""
        cluster = self._cluster
        with victims_staying(cluster, self._by_pod):
            table = cluster.shares.current()
            return bool(table.above_share(queue, cluster.charges.staying(queue), table.deserved(queue), NO_AMOUNTS))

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

    def _anew(
        self, group: Sequence[UnwrittenPlan], first: Search, heirs: Search, now: float, *, may_drop: bool = False
    ) -> Replacement:
        """Return what these jobs find one after the other; nothing if one finds no place, and has to keep one.

        With `may_drop`, an heir above its quota does not have to: no victim goes for its sake alone.
        """
        cluster, found = self._cluster, Replacement()
        with cluster.statement():
            self._lift(group)
            for plan in group:
                if (job := waiting_preemptor(cluster, plan.job.pods)) is None:
                    return []
                new = (heirs if found else first)(replace(job, takes_over=False))
                if new is None and not (may_drop and found and not job.is_within_quota(cluster)):
                    return []
                found.append((plan, new))
                if new is None:
                    continue
                # A displaced job would do harm that is not counted here, and a trial holds no place for a move.
                is_last = plan is group[-1]
                if not all(_runs(one) or one.is_leaving for one in new.pods) or (new.moves and not is_last):
                    return []
                for place in () if is_last else promised(cluster, new, expiry(new, now)):
                    cluster.placements.promise(as_promise(place))
        return found

    def _with_fewer(self, plan: UnwrittenPlan, find_victims: Search, now: float) -> Replacement:
        """Return some of the plan's victims, if these are enough by now."""
        if sum(unit.tier != FREE for unit in plan.found.units) <= 1:
            return []
        found = self._anew((plan,), find_victims, find_victims, now)
        return found if _losses(new for _, new in found) < _losses((plan.found,)) else []

    def _lift(self, plans: Sequence[UnwrittenPlan]) -> None:
        """End the promises by trial, and the holds of their moves."""
        cluster = self._cluster
        for plan in plans:
            for place in plan.places:
                cluster.placements.set_plan(place.pod, None)
            cluster.holds.lift([one for one in cluster.holds.of_kind(MOVE) if one.id in plan.found.moves])


def _is_better(found: Replacement) -> bool:
    """Whether the new plans do less damage together, or the first job needs no victim and the others no further one."""
    old, new = [plan.found for plan, _ in found], [one for _, one in found if one]
    before, after = ([*map(sum, zip_longest(*(one.damage for one in its), fillvalue=0))] for its in (old, new))
    return after < before or (after == before and not _losses(new[:1]) and _losses(new) <= _losses(old))


def _losses(plans: Iterable[Victims | None]) -> set[tuple[str, bool]]:
    """Return the UID of each victim, and whether it moves. To evict one for good that was to move is a new loss."""
    return {(one.uid, one.uid in plan.moves) for plan in plans if plan for one in plan.pods if not one.is_leaving}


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
