"""Finds an irreducible set of victims in one domain: a node for a lone pod, a topology domain for a gang.

Counting proposes a set. If the job does not fit with it, the set is doubled until it does or all units are released.
Then units are put back, the most important first. Where counting is exact, all this takes one placement.

A placement after each victim would be quadratic. The set is not always minimal, which would be a covering problem. With
affinity or spread an eviction can make a node worse, so a failure is then no proof.
"""

import heapq
from bisect import bisect_left
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.eviction_units import FREE, Cost, Tier, Unit, cost_of, loss_by, occupants_of
from dra_scheduling.victims.occupants import Occupant
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.allowances import AllowanceSearch
from dra_scheduling.victims.search.bounds import RoomBound
from dra_scheduling.victims.search.limit_excess import LimitExcess
from dra_scheduling.victims.search.trials import Trials

FEW_UNITS = 10
"""The subsets of so many units are searched for a cheaper set."""
_is_bound_met = attrgetter("is_met")


class Solution(NamedTuple):
    """A set of units, and the job's placement once they are gone."""

    units: Sequence[Unit]
    assignments: tuple[Assignment, ...]


class Offer(NamedTuple):
    """Units of one node that make room: their highest tier, their loss for each member, and the last of them."""

    tier: Tier
    loss: int
    last: Unit


class DomainSearch:
    """The search in one domain, with the sets that were tried. Units are always in order, the first victim first."""

    def __init__(
        self, preemptor: Preemptor, trials: Trials, nodes: Collection[str], bounds: Sequence[RoomBound], now: float
    ) -> None:
        self._preemptor, self._trials, self._nodes, self._bounds = preemptor, trials, nodes, bounds
        self._now = now
        self.violations: Mapping[Unit, int] = {}
        """How many pods of a unit would go against a budget, where fewer of those come before any other price."""
        self._counted: set[Unit] = set()
        self._tried: dict[frozenset[Unit], tuple[Assignment, ...]] = {} if preemptor.is_undecided else {frozenset(): ()}

    @property
    def released(self) -> Collection[Unit]:
        """The units that count as gone."""
        return self._counted

    @property
    def is_met(self) -> bool:
        """Whether these meet the bounds."""
        return all(map(_is_bound_met, self._bounds))

    @property
    def has_gaps(self) -> bool:
        """Whether the job needs partitions or shares, which cannot simply be counted."""
        return any(bound.gaps for bound in self._bounds)

    def unmet_bound(self, units: Iterable[Unit]) -> RoomBound | None:
        """Return a bound that proves these units to be too few."""
        self._count_only(units)
        return next((bound for bound in self._bounds if not bound.is_met), None)

    def gap_gains(self, one: Occupant) -> Hashable:
        """Return a value that is equal for occupants that use the same of the same cards."""
        return tuple([frozenset(bound.gap_gain(one).items()) for bound in self._bounds if bound.gaps])

    def placement(self, units: Sequence[Unit]) -> tuple[Assignment, ...]:
        """Return the job's placement with exactly these units gone, empty if there is none."""
        key = frozenset(units)
        if key not in self._tried and self._evict_if_enough(units):
            self._tried[key] = self._trials.place(self._nodes)
        return self._tried.get(key, ())

    def proposal(self, units: Sequence[Unit]) -> list[Unit]:
        """Return the set that is tried first, without the pods that leave anyway; empty if the units are too few."""
        return [] if self.unmet_bound(units) else [unit for unit in self._guess(units) if unit.tier != FREE]

    def grow(self, units: Sequence[Unit]) -> Solution | None:
        """Return a set that makes room; None if not even all units do, or the budget is spent."""
        if self.unmet_bound(units):
            return None
        guess = self._guess(units)
        if found := self.placement(guess):
            return Solution(guess, found)
        order = list(units)
        if len(self._nodes) > 1 and len(units) > FEW_UNITS:
            # A few empty nodes are of more use than a little room on many.
            order = list(dict.fromkeys((*guess, *sorted(units, key=lambda one: (one.tier, one.occupants[0].node)))))
        low, high = 0, max(2 * len(guess), FEW_UNITS)
        while not self.placement(order[:high]):
            if high >= len(order) or self._trials.is_spent:
                return None
            low, high = high, 2 * high
        high = min(high, len(order))
        size = bisect_left(range(high), 1, lo=low, key=lambda size: bool(self.placement(order[:size])))
        chosen = set(order[:size])
        return Solution([unit for unit in units if unit in chosen], self.placement(order[:size]))

    def fill(self, units: Sequence[Unit], among: Collection[str] | None = None) -> list[Offer | None]:
        """Return the dearest offer that each bound takes to be met, of all nodes or of those `among`."""
        self._count_only(())
        return [self._fill(bound, units, among) for bound in reversed(self._bounds)][::-1]

    def pruned(self, units: Sequence[Unit]) -> list[Unit]:
        """Return those of the `released` units that the bounds need, after putting back the others."""
        return self._needed(units, lambda: self.is_met)

    def within(
        self, allowances: AllowanceSearch, units: Sequence[Unit], known: Cost | None, excesses: Iterable[LimitExcess]
    ) -> list[Unit]:
        """Return a set within the allowances that meets bounds and limits, and costs less than `known`; or nothing."""
        self._count_only(unit for unit in units if unit.tier == FREE)
        # The largest class of pods has the fewest choices. All pods together are counted by the smallest.
        for bound in (*self._bounds[1:], self._bounds[0]):
            if (added := allowances.added_to([unit for unit in units if unit in self._counted], bound, known)) is None:
                return []
            self._count_only((*self._counted, *added))
        chosen = self.pruned(units)
        for excess in excesses:
            if (added := allowances.below_limit(chosen, excess, known)) is None:
                return []
            # A terminating pod counts against the limit until it is gone, on whichever node.
            kept = {*chosen, *added}
            chosen = [unit for unit in units if unit in kept or (unit.tier == FREE and excess.counts(unit))]
        return chosen

    def shrink(self, found: Solution) -> Solution:
        """Return the solution without the units that it does not need. The end of the steps does not stop this."""
        before = len(found.units)
        used = {one.node for one in found.assignments}
        near = [unit for unit in found.units if any(one.node in used for one in unit.occupants)]
        if len(near) < len(found.units) and (placed := self.placement(near)):
            found = Solution(near, placed)
        if len(used) > 1 and not self._trials.has_steps_for(len(found.units)):
            found = self._put_back_in_place(found)
        found = self._put_back(found)
        if self._trials.undecided or self._trials.is_late():
            found = self._put_back_in_place(found)
        # With affinity or spread, a pod that was put back can make another victim needless.
        return found if self._preemptor.is_monotone or len(found.units) == before else self.shrink(found)

    def subsets(self, units: Sequence[Unit], known: Cost | None, *, with_spare: bool = True) -> list[list[Unit]]:
        """Return the subsets of the first units that meet the bounds and may cost less than `known`.

        Those `with_spare` units are for a job that may lack more than is counted. They are hundreds.
        """
        free = [unit for unit in units if unit.tier == FREE]
        limit = known.major if known is not None and not known.violations else None

        def is_cheaper(some: Sequence[Unit]) -> bool:
            return limit is None or cost_of(some, self._now).major < limit

        cheaper = [unit for unit in units if unit.tier != FREE and is_cheaper((unit,))]
        found: dict[tuple[Unit, ...], None] = {}

        def branch(paid: Sequence[Unit], undecided: int, chosen: list[Unit]) -> None:
            """Decide on the dearest of the first so many. These, the chosen and the free ones are released."""
            self._trials.steps += len(paid)
            if not undecided or (not with_spare and self._is_met_without(paid[:undecided])):
                found[tuple(chosen)] = None
                return
            unit = paid[undecided - 1]
            self._restore((unit,))
            if self.is_met:
                branch(paid, undecided - 1, chosen)
            self._release((unit,))
            if is_cheaper(more := [unit, *chosen]):
                branch(paid, undecided - 1, more)

        groups = list(self._by_device(cheaper, free))
        if with_spare or not (groups and self._bounds[0].lacks_one_device):
            groups.insert(0, cheaper)
        for paid in dict.fromkeys(tuple(one[:FEW_UNITS]) for one in groups):
            if not self.unmet_bound((*free, *paid)):
                branch(paid, len(paid), [])
        return [[*free, *chosen] for chosen in found if chosen]

    def _by_device(self, units: Sequence[Unit], free: Sequence[Unit]) -> Iterator[list[Unit]]:
        """Yield the units in the way of each partition or shared device. A node's cheapest are seldom on one card."""
        if (bound := self._bounds[0]).gaps:
            self._count_only(free)
            gains = {unit: set[str]().union(*map(bound.gap_gain, unit.occupants)) for unit in units}
            for lacking in bound.open_gaps():
                yield [unit for unit in units if not gains[unit].isdisjoint(lacking)]

    def _put_back(self, found: Solution) -> Solution:
        """Put back each unit without which the job has any placement."""
        unproven = self._unproven(found.units)
        if not unproven:
            return found
        self._trials.evict_only(occupants_of(found.units))
        may_fit = self._trials.room_check(self._nodes)
        for unit in unproven:
            if self._trials.is_late():
                break
            fewer = [other for other in found.units if other is not unit]
            if self._evict_if_enough(fewer) and may_fit() and (placed := self.placement(fewer)):
                found = Solution(fewer, placed)
        return found

    def _put_back_in_place(self, found: Solution) -> Solution:
        """Put units back while each member keeps its node, which takes no search however large the gang is."""
        kept = found.units
        for unit in self._unproven(found.units):
            nodes = {one.node for one in unit.occupants}
            fewer = [other for other in kept if other is not unit]
            beside = [one for one in found.assignments if one.node in nodes]
            if self._evict_if_enough(fewer) and self._trials.still_fit(beside):
                kept = fewer
        if kept is found.units:
            return found
        self._trials.evict_only(occupants_of(kept))
        placed = self._trials.place_again(self._nodes, found.assignments)
        return Solution(kept, placed) if placed else found

    def _unproven(self, units: Sequence[Unit]) -> list[Unit]:
        """Return the units that counting does not prove to be needed, the most important first."""
        self._count_only(units)
        return [unit for unit in reversed(units) if self._is_met_without((unit,))]

    def _evict_if_enough(self, units: Sequence[Unit]) -> bool:
        """Return whether the units meet the bounds, and if so, let exactly these be gone."""
        if self.unmet_bound(units):
            return False
        self._trials.evict_only(occupants_of(units))
        return True

    def _guess(self, units: Sequence[Unit]) -> list[Unit]:
        """Return an irreducible set that meets the bounds."""
        if len(self._nodes) > 1:
            self.fill(units)
        return self.pruned(units)

    def _fill(self, bound: RoomBound, units: Sequence[Unit], among: Collection[str] | None) -> Offer | None:
        """Release units until the bound is met, always on the node where room for another pod is cheapest."""
        places = {unit: place for place, unit in enumerate(units)}
        by_node = grouped((node, unit) for unit in units for node in {one.node for one in unit.occupants})
        heap: list[tuple[float, tuple[Tier, int, int], str, int]] = []
        dearest: tuple[Tier, int, int] | None = None

        def offer(node: str) -> None:
            before = bound.slots
            some = self._release_slot(bound, by_node[node])
            if some:
                gained = min(bound.slots, bound.count) - before
                price = max(unit.tier for unit in some), loss_by(some, self._now) // gained, places[some[-1]]
                violations = sum(self.violations.get(unit, 0) for unit in some) / gained if self.violations else 0
                heapq.heappush(heap, (violations, price, node, gained))
                self._restore(some)

        for node in () if bound.is_met else by_node:
            if among is None or node in among:
                offer(node)
        while heap and not bound.is_met:
            _, price, node, gained = heapq.heappop(heap)
            dearest = max(dearest or price, price)
            # A gang is dearer than it was if less of its room is needed by now.
            if gained <= bound.count - bound.slots:
                self._release_slot(bound, by_node[node])
            if bound.slots < bound.count:
                offer(node)
        return None if dearest is None else Offer(dearest[0], dearest[1], units[dearest[2]])

    def _release_slot(self, bound: RoomBound, units: Sequence[Unit]) -> list[Unit]:
        """Release and return the first units that make room for one more pod; none if all of them do not."""
        before, some = bound.slots, list[Unit]()
        for unit in units:
            if unit not in self._counted:
                some.append(unit)
                self._release((unit,))
                if bound.slots > before:
                    # Units on cards that did not become free are put back.
                    return self._needed(some, lambda: bound.slots > before) if bound.gaps else some
        self._restore(some)
        return []

    def _needed(self, units: Sequence[Unit], is_enough: Callable[[], bool]) -> list[Unit]:
        """Put back the released units without which there is enough room, the last first, and return the others."""
        for unit in reversed(units):
            if unit in self._counted:
                self._restore((unit,))
                if not is_enough():
                    self._release((unit,))
        return [unit for unit in units if unit in self._counted]

    def _is_met_without(self, units: Sequence[Unit]) -> bool:
        self._restore(units)
        is_met = self.is_met
        self._release(units)
        return is_met

    def _count_only(self, units: Iterable[Unit]) -> None:
        wanted = set(units)
        self._restore(self._counted - wanted)
        self._release(wanted - self._counted)

    def _release(self, units: Iterable[Unit]) -> None:
        for unit in units:
            self._trials.check()
            self._counted.add(unit)
            for bound in self._bounds:
                bound.release(unit.occupants)

    def _restore(self, units: Iterable[Unit]) -> None:
        for unit in units:
            self._counted.remove(unit)
            for bound in self._bounds:
                bound.restore(unit.occupants)
