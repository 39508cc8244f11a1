"""Finds the cheapest victims over all domains, under one kind of rights. It leaves the cluster as it was.

Domains are searched in the order of a lower bound of their cost. The search ends when no bound is below the best
solution, after `COMPARED_DOMAINS` solutions, or with its steps. For a gang, a closer bound may end it sooner, but
does not change the order. Units that a budget or the rights forbid as a set are dropped, and the domain is searched
again. A solution that stops a gang gives way to a single pod that would do.
If the rights forbid all solutions, pods of the job's own queue on any node may be added to give it the right.

The victims are irreducible, but not always the cheapest possible. If a placement runs out of steps or time, another
arrangement of a gang might need fewer.
"""

from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property, partial
from itertools import islice
from math import inf

import msgspec

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import AT_THE_LIMIT, ClusterEvent, Refusal, fold, in_short
from dra_scheduling.jobs.services import ServiceKey
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, PREEMPT
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.consolidation import NO_PLACE, Consolidate
from dra_scheduling.victims.eviction_units import (
    FREE,
    AllowanceDraw,
    Cost,
    Tier,
    Unit,
    beyond_surplus,
    cost_of,
    counted_units,
    occupants_of,
)
from dra_scheduling.victims.lost_work import SLOW_SECONDS, end_of
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.protections import Protections
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove, reclaim_of
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.allowances import AllowanceSearch
from dra_scheduling.victims.search.bounds import NOT_HELPFUL
from dra_scheduling.victims.search.budget_rule import BudgetRule
from dra_scheduling.victims.search.candidates import FEW_NODES, Candidates, Domain
from dra_scheduling.victims.search.domain_search import FEW_UNITS, DomainSearch, Solution
from dra_scheduling.victims.search.limit_excess import LimitExcess, limit_excesses
from dra_scheduling.victims.search.move_room import MoveRoom
from dra_scheduling.victims.search.shortlist import Shortlist
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.undone_moves import UNDONE, undone_moves

COMPARED_DOMAINS = 8
"""The search ends after so many different solutions, even if the bounds leave room for a better one."""
SUBSET_TRIALS = 24
LONE_STEPS = 20_000
"""What the search for one pod in place of a gang may spend, even if no other steps are left."""
CHOICE_STEPS = 50_000
"""The same for the choice within allowances."""
UNIT_STEPS = 10
NONE_FOUND = "no victims found"
ALL_GONE, STAYING = "no room even with every allowed victim gone", "pods that stay on"
SHOWN = 4
OF_MINIMUM = "needed for the minimum of their gang"
NO_VICTIMS = Refusal(reason="NoVictims", message="No preemption victims found for incoming pod", wake=ClusterEvent.ROOM)
NOT_TOGETHER = Refusal(
    reason="NoVictims", message="the pods in its way cannot all be evicted together", wake=ClusterEvent.ROOM
)


class Victims(msgspec.Struct, frozen=True, kw_only=True):
    """The `pods` to evict, and the job's `assignments` then. `moves` has the new places of victims, by UID."""

    reason: str
    pods: Sequence[Occupant]
    units: Sequence[Unit]
    assignments: tuple[Assignment, ...]
    cost: Cost
    violating: frozenset[Occupant]
    moves: Mapping[str, Assignment]
    spared: Mapping[str, int] = {}
    """The number of other placed pods, by why they stay."""
    outages: Sequence[ServiceKey] = ()
    """The services that lose their last ready replica."""
    grounds: Mapping[str, str] = {}
    """Why pods go that neither move nor go for the `reason`, by UID."""
    later: frozenset[str] = frozenset()
    """The UIDs of the replicas that are not evicted yet. Each moves in its turn."""
    is_last_resort: bool = False
    """Whether the `violating` pods go because they are borrowed, and not by `BudgetPolicy.BEST_EFFORT`."""
    details: Mapping[str, str] = {}
    """By UID, the `EvictionDetail` that the final check has found."""
    missing_nodes: tuple[str, ...] = ()
    """Is given if a victim goes because they are missing."""
    damage: tuple[int, ...] = ()
    """The `weighty_damage` of its plan, which the search could not avoid."""

    @property
    def cause(self) -> str:
        """The `EvictionCause` that stands for all of them."""
        return EvictionCause.MISSING_NODES.value if self.missing_nodes else self.reason

    def ground_of(self, uid: str) -> str:
        """Return the right by which one of the pods goes."""
        return CONSOLIDATE if uid in self.moves else self.grounds.get(uid, self.reason)

    def reason_for(self, uid: str) -> str:
        """Return its reason in the promise. Only the `details` tell that it is preempted to complete a reclaim."""
        return self.reason if (ground := self.ground_of(uid)) == PREEMPT else ground

    @property
    def lost(self) -> list[Unit]:
        """The units that do not move."""
        return [unit for unit in self.units if unit.occupants[0].uid not in self.moves]

    @property
    def stops_gang(self) -> bool:
        """Whether a job of several pods goes as a whole."""
        return any(unit.is_gang for unit in self.units)


class NoVictims(msgspec.Struct, frozen=True, kw_only=True):
    """Why none were found. If it `is_cut` short, there are more domains than the first `searched`."""

    message: str
    retry_at: float = inf
    searched: int = 0
    is_cut: bool = False
    forms: tuple[str, ...] = ()
    """The wordings of the message, the shortest first."""
    steady: str = ""
    """What the message says apart from its figures."""
    gave_up: bool = False
    """Whether there may be victims even in the domains that were searched."""
    is_proof: bool = False
    """Whether no domain has room even with every allowed victim gone."""
    refused_on: frozenset[str] | None = None
    """The nodes on which victims would have made room, but may not go together; None if the search was not finished."""


class VictimSearch:
    """One search, the most promising domain first."""

    def __init__(  # noqa: PLR0913 - the terms of one search
        self,
        occupants: Occupants,
        preemptor: Preemptor,
        rights: Rights,
        trials: Trials,
        rule: BudgetRule,
        now: float,
        *,
        brake: bool = True,
    ) -> None:
        self._preemptor, self._rights, self._trials = preemptor, rights, trials
        self._candidates = Candidates(occupants, preemptor, rights, trials.check)
        self._protections = Protections(occupants, preemptor, rights, now, brake=brake)
        self._occupants, self._on, self._now = occupants, occupants.on, now
        self._rule, self._budgets = rule, rule.budgets
        self._is_moving = rights.reason == CONSOLIDATE
        self._unavoidable = int(rule.is_last_resort)
        """The violations of budgets that every solution has, since the search for one without any has failed."""
        self._move_room: MoveRoom | None = None
        self._without_room: set[frozenset[Unit]] = set()
        self._lone_tier: Tier | None = None
        """That of a single pod that makes room, once a gang has called for the search of one."""
        self._without_lone = FREE
        """Up to this tier there is none."""
        self._is_proof = preemptor.is_monotone
        self._refusals, self._gave_up = 0, False
        """How many sets made room and were refused, and whether others might have done where none was found."""
        self._is_limited = preemptor.is_undecided or not self._candidates.is_complete

    @property
    def steps(self) -> int:
        """What the search has cost. Counting is outside of the budget, or it would leave none in a large cluster."""
        return self._trials.steps + self._candidates.steps

    def run(self, skip: int, share: int) -> Victims | NoVictims:
        """Return the cheapest victims that were found, leaving out the first `skip` domains.

        Without any after `share` steps, no further domain is begun.
        """
        found: list[Victims] = []
        different: set[frozenset[Occupant]] = set()
        read: list[Domain] = []
        self._is_limited |= bool(skip)
        if isinstance(self._rights, Consolidate) and self._candidates.are_of_one_node:
            self._rights.for_one_node(self._trials.closed, self._trials.is_only_kept_out)
        for least, nodes in islice(self._candidates.domains(), skip, None):
            if found:
                is_enough = len(different) >= COMPARED_DOMAINS or self._trials.is_spent
                if is_enough or min(map(self._avoidable, found)) <= least:
                    break
            elif self._trials.is_spent or self._trials.steps >= share:
                self._is_limited = True
                return self._failure(skip + len(read), is_cut=bool(skip or read))
            read.append(nodes)
            result = self._among_cheapest(nodes) or self._in_domain(self._worth_reading(nodes), least)
            if isinstance(result, Victims):
                found = self._sparing_gangs([*found, result])
                different.update(() if self._avoidable(result).violations else (frozenset(result.pods),))
            else:
                self._candidates.refused.append((nodes, result))
            if found and not self._candidates.may_undercut(min(map(self._avoidable, found)), read):
                break
        best = min(found, key=lambda one: one.cost) if found else self._freeing_quota()
        if best is None:
            return self._failure(skip + len(read))
        return msgspec.structs.replace(best, spared=self._protections.spared(best.pods, best.cost.tier))

    def _avoidable(self, found: Victims) -> Cost:
        """Return the cost that is compared with bounds, which know no budgets."""
        cost = found.cost
        return cost._replace(violations=max(cost.violations - self._unavoidable, 0)) if cost.violations else cost

    def _sparing_gangs(self, found: list[Victims]) -> list[Victims]:
        """Return the solutions so far, without those that stop a gang where evicting one pod would do.

        A young gang can lose less work than one old pod, and so be cheaper. Many pods would then restart in place of
        one.
        """
        tier = found[-1].cost.tier
        if not found[-1].stops_gang or self._lone_tier is not None or tier <= self._without_lone:
            return found
        self._trials.limit = max(self._trials.limit, self._trials.steps + LONE_STEPS)
        if (lone := self._lone_victim(tier)) is None:
            self._without_lone = tier
            return found
        self._lone_tier = lone.cost.tier
        return [lone, *(one for one in found if not one.stops_gang or one.cost.tier < lone.cost.tier)]

    def _lone_victim(self, tier: Tier) -> Victims | None:
        """Return the cheapest single pod up to this tier that makes room and violates no budget needlessly."""
        best: Victims | None = None
        for rough, nodes in self._candidates.domains():
            least = rough if rough.pods > 1 else self._candidates.closest(nodes, rough)
            if least.tier > tier or self._trials.is_spent or (best is not None and best.cost <= least):
                break
            if least.pods > 1:
                continue
            search, units = self._begin(nodes)
            free = [unit for unit in units if unit.tier == FREE]
            lone = (unit for unit in units if FREE < unit.tier <= tier and not unit.occupants[1:])
            sets = ([*free, unit] for unit in lone)
            found = self._first_of(search, (one for one in sets if not search.unmet_bound(one)))
            if found is not None and not self._avoidable(found).violations:
                best = found if best is None or found.cost < best.cost else best
        return best

    def _freeing_quota(self) -> Victims | None:
        """Return victims that include pods of the job's own queue on other nodes.

        Lower priorities of the queue may use its quota on nodes that are of no use to the job. Unless they go too, the
        job is above its quota, and may not reclaim the node that it needs.
        """
        for nodes, refusal in self._candidates.refused if self._rights.may_free_quota else ():
            if refusal is NOT_TOGETHER and not self._trials.is_spent:
                search, units = self._begin(nodes, frees_quota=True)
                usual = [unit for unit in units if not unit.is_substitute]
                if isinstance(found := self._irreducible(search, usual, nodes, frees_quota=True), Victims):
                    return found
        return None

    def _with_own(self, search: DomainSearch, found: Solution, units: Sequence[Unit]) -> Solution:
        """Return the solution with the units of the job's queue that justify it; unchanged if none are found."""
        queue, chosen = self._preemptor.job.queue, set(found.units)

        def offenders(more: Iterable[Unit]) -> dict[Unit, str]:
            self._trials.steps += UNIT_STEPS * len(some := [*found.units, *more])
            return self._offenders(some, found.assignments)

        own = [unit for unit in units if unit.job.queue == queue and unit.tier != FREE and unit not in chosen]
        forbidden = offenders(own)
        own = [unit for unit in own if unit not in forbidden]
        if offenders(own):
            return found
        chosen.update(own[: bisect_left(range(len(own)), 1, key=lambda size: not offenders(own[:size]))])
        return self._least_allowed(search, [unit for unit in units if unit in chosen]) or found

    def _least_allowed(self, search: DomainSearch, units: list[Unit]) -> Solution | None:
        """Return the units that room or rights call for; None if all are no solution, or the steps run out."""

        def solution(some: list[Unit]) -> Solution | None:
            self._trials.steps += len(some)
            with self._trials.undone():
                placed = search.placement(some)
            return Solution(some, placed) if placed and not self._offenders(some, placed) else None

        best, untried = solution(units), list(units)
        while best is not None and untried:
            if self._trials.is_spent:
                return None
            unit = untried.pop()
            if (fewer := solution([other for other in best.units if other is not unit])) is not None:
                # With a victim less, one that was needed for the right to it may be needless too.
                best, untried = fewer, list(fewer.units)
        return best

    def _begin(self, nodes: Domain, *, frees_quota: bool = False) -> tuple[DomainSearch, list[Unit]]:
        """Return the search of a domain, and the units that may go, the first victim first."""
        bounds = self._candidates.bounds(nodes)
        units = self._candidates.units(self._candidates.with_excluding(bounds[0].nodes, nodes), frees_quota=frees_quota)
        self._trials.check()
        units = self._allowed(units)
        self._count_reading(nodes, len(units))
        units = self._protections.without(units, self._rights.hopeless(units, nodes))
        search = DomainSearch(self._preemptor, self._trials, frozenset(nodes), bounds, self._now)
        if self._rule.is_last_resort:
            violating = self._budgets.violations(occupants_of(units))
            search.violations = {unit: sum(one in violating for one in unit.occupants) for unit in units}
        return search, units

    def _allowed(self, units: list[Unit]) -> list[Unit]:
        units, tier = self._by_budgets(self._protections.unprotected(units)), self._lone_tier
        return units if tier is None else [unit for unit in units if not unit.is_gang or unit.tier < tier]

    def _count_reading(self, nodes: Domain, units: int) -> None:
        self._trials.steps += UNIT_STEPS * (units + sum(map(len, map(self._on.__getitem__, nodes)))) // 2

    def _among_cheapest(self, nodes: Domain) -> Victims | None:
        """Return victims from a part of the domain, if it is large and the first set will do. Else no steps count."""
        candidates, trials = self._candidates, self._trials
        # Which pods violate a budget depends on all that come before them.
        if not candidates.is_large(nodes) or (self._rule.may_violate and self._occupants.cluster.budgets):
            return None
        before = trials.steps, trials.placements, trials.undecided, candidates.steps
        bounds = candidates.bounds(nodes)
        helpful = bounds[0].nodes
        if len(candidates.with_excluding(helpful, nodes)) == len(helpful):
            search = DomainSearch(self._preemptor, trials, frozenset(nodes), bounds, self._now)
            if search.has_gaps:
                found = self._on_cheapest_nodes(search, helpful)
            else:
                shortlist = Shortlist(
                    self._occupants, self._rights, self._budgets, candidates.prices, helpful, self._allowed
                )
                found = self._from_shortlist(search, shortlist, nodes)
            if found:
                return found
        trials.steps, trials.placements, trials.undecided, candidates.steps = before
        return None

    def _on_cheapest_nodes(self, search: DomainSearch, nodes: Domain) -> Victims | None:
        """Return victims where one member's room costs least. A shortlist cannot price partitions and shares."""
        cheapest = self._cheapest_nodes(nodes, 2 * self._preemptor.count)
        units = self._allowed(self._candidates.units(cheapest))
        if not units or any(unit.is_substitute for unit in units):
            return None
        self._count_reading(cheapest, len(units))
        found = self._irreducible(search, units, nodes)
        # Above that tier, other nodes may have better victims.
        return found if isinstance(found, Victims) and found.cost.tier <= max(cheapest.values()).tier else None

    def _cheapest_nodes(self, nodes: Domain, count: int) -> dict[str, Cost]:
        demand = msgspec.structs.replace(self._preemptor.demands[0], count=1)
        member = msgspec.structs.replace(self._preemptor, demands=(demand,), domains=None)
        ranked = Candidates(self._occupants, member, self._rights, self._trials.check).domains()
        return dict(islice(((node, one) for one, (node,) in ranked if node in nodes), count))

    def _worth_reading(self, nodes: Domain) -> Domain:
        """Return the domain, or its cheapest nodes if the job has victims and only seeks fairer ones among partitions.

        A node has dozens of such pods. Reading those of a whole cluster would take seconds, mostly in vain.
        """
        if not (self._rights.limits.keeps_shares and self._candidates.is_large(nodes)):
            return nodes
        has_gaps = any(bound.gaps for bound in self._candidates.bounds(nodes))
        return self._cheapest_nodes(nodes, FEW_NODES + 2 * self._preemptor.count) if has_gaps else nodes

    def _from_shortlist(self, search: DomainSearch, shortlist: Shortlist, nodes: Domain) -> Victims | None:
        if not (guess := shortlist.first_guess(search, with_substitutes=False)):
            return None
        self._count_reading(nodes, shortlist.all_units)
        if (found := self._within(search, guess)) is None:
            return None
        if self._trials.is_spent or not found.cost.jobs or not any(unit.is_substitute for unit in shortlist.units):
            return found
        guess = shortlist.first_guess(search, with_substitutes=True)
        if not guess or (other := self._within(search, guess)) is None:
            return None
        return self._keeping_minimums(search, min(found, other, key=lambda one: one.cost), shortlist.units)

    def _within(self, search: DomainSearch, units: list[Unit]) -> Victims | None:
        """Return the victims among these units, if all of them make room and those that are needed may go."""
        with self._trials.undone():
            placed = search.placement(units)
            solution = search.shrink(Solution(units, placed)) if placed else None
        return found if solution is not None and isinstance(found := self._accepted(solution), Victims) else None

    def _in_domain(self, nodes: Domain, least: Cost) -> Victims | Refusal:
        search, units = self._begin(nodes)
        usual = [unit for unit in units if not unit.is_substitute]
        found = self._among(search, usual, nodes, least)
        found = self._keeping_minimums(search, found, usual) if isinstance(found, Victims) else found
        if len(usual) == len(units) or self._trials.is_spent or (isinstance(found, Victims) and not found.cost.jobs):
            return found
        counted = counted_units(self._occupants, units, search.gap_gains)
        if not isinstance(found, Victims) and (bound := search.unmet_bound(counted)):
            return bound.shortage()
        # Before a whole job goes, elastic gangs may lose other members than their youngest.
        other = self._among(search, units, nodes, least)
        solutions = [one for one in (found, other) if isinstance(one, Victims)]
        if not solutions:
            return other
        return self._keeping_minimums(search, min(solutions, key=lambda one: one.cost), units)

    def _among(self, search: DomainSearch, units: list[Unit], nodes: Domain, least: Cost) -> Victims | Refusal:
        if bound := search.unmet_bound(units):
            return bound.shortage()
        if not units:
            return NO_VICTIMS
        refusals, found = self._refusals, self._irreducible(search, units, nodes)
        if len(units) > FEW_UNITS and refusals < self._refusals and self._may_choose_anew:
            # Reading a large domain may have taken all the steps.
            with self._trials.with_steps(CHOICE_STEPS):
                found = self._within_allowances(search, units, found)
        if len(nodes) > 1 and len(units) > FEW_UNITS:
            return found
        if isinstance(found, Victims):
            is_settled = self._avoidable(found).major <= self._candidates.closest(nodes, least).major
        else:
            is_settled = found is not NOT_TOGETHER and self._preemptor.is_monotone
        if is_settled:
            return found
        if not isinstance(found, Victims):
            return self._cheaper(search, units, nodes, None) or found
        other = self._cheaper(search, units, nodes, found.cost)
        # No further pod is evicted only to spare a nominee.
        return found if other is None or _running(found) < _running(other) else other

    @property
    def _may_choose_anew(self) -> bool:
        """Whether allowances are worth their cost. Sets with moves mostly fail for the places of the moved pods."""
        return not self._rights.has_moves or (bool(reclaim_of(self._rights)) and self._is_within_quota)

    @cached_property
    def _is_within_quota(self) -> bool:
        return self._preemptor.is_within_quota(self._occupants.cluster)

    def _goes_by_counts(self, nodes: Domain) -> bool:
        """Whether a borrower that moves pods lacks only what is counted. A trial then asks for no other victims."""
        return self._rights.has_moves and not self._is_within_quota and self._candidates.lacks_only_room(nodes)

    @cached_property
    def _excesses(self) -> list[LimitExcess]:
        return limit_excesses(self._occupants.cluster, self._preemptor)

    def _within_allowances(
        self, search: DomainSearch, units: list[Unit], found: Victims | Refusal
    ) -> Victims | Refusal:
        """Choose the victims anew, knowing how much each queue, budget, gang and service can lose.

        The first node that was chosen may have used up what a queue borrows. Dropping the refused units keeps that
        node, although two others would have done.
        """
        if search.has_gaps and (isinstance(found, Victims) or self._rights.limits.keeps_shares):
            # A node has hundreds of sets of partitions or shares. Less lost work or a fair share is not worth them.
            return found
        allowances = AllowanceSearch(units, self._draws(units), self._trials, self._now)
        known = found.cost if isinstance(found, Victims) else None
        if not allowances.is_binding and (known is not None or self._rights.has_moves):
            return found
        chosen = search.within(allowances, units, known, self._excesses)
        if chosen and (other := self._within(search, chosen)) and (known is None or other.cost < known):
            return other
        self._gave_up |= known is None and (bool(chosen) or self._rights.has_moves or not allowances.is_exhaustive)
        return found

    def _draws(self, units: list[Unit]) -> Iterator[AllowanceDraw]:
        """Yield what the units take from queues and budgets, and from what their gangs and services can spare."""
        paid, replica_of = (
            [unit for unit in units if unit.tier != FREE],
            self._occupants.cluster.jobs.services.replica_of,
        )
        if reclaim := reclaim_of(self._rights):
            yield from reclaim.draws([unit for unit in paid if not self._rights.must_move(unit)])
        yield from self._rule.draws(paid)
        surplus = grouped((unit.job.key, unit) for unit in paid if unit.is_surplus)
        for key, some in surplus.items():
            spare = len(some) - len(list(beyond_surplus(self._occupants, some)))
            yield from (AllowanceDraw(unit, key, 1, spare) for unit in some)
        replicas = (
            (replica_of(unit.occupants[0].pod), unit) for unit in paid if unit.is_surplus or unit.job.key not in surplus
        )
        for service, some in grouped((one.service, unit) for one, unit in replicas if one).items():
            spare = len(some) - len(self._rights.against_services(some))
            yield from (AllowanceDraw(unit, (service,), 1, spare) for unit in some)

    def _keeping_minimums(self, search: DomainSearch, found: Victims, units: list[Unit]) -> Victims:
        """Return the victims with only the surplus of each gang whose minimum need not go.

        A whole gang is one unit, and `shrink` puts back only whole units. So a Spark driver would be evicted where some
        of its executors would do.
        """
        spare = grouped((one.job.key, one) for one in units if one.is_surplus) if found.stops_gang else {}
        for gang in [unit for unit in found.units if unit.is_gang and unit.job.key in spare]:
            used = {one.node for one in found.assignments}
            free = (unit for unit in units if unit.tier == FREE and unit.occupants[0].node in used)
            some = sorted(spare[gang.job.key], key=lambda unit: used.isdisjoint(one.node for one in unit.occupants))
            kept = sorted({*some, *free, *found.units} - {gang}, key=lambda one: one.order(self._now))
            other = None if found.moves else self._within(search, kept)
            if other is None:
                # Counting cannot see who is needed for a right or a move. The surplus on the job's nodes is tried.
                beyond = set(beyond_surplus(self._occupants, some))
                with self._moving_only(found.moves), self._trials.with_steps(LONE_STEPS * bool(found.moves)):
                    fewer = self._least_allowed(search, [unit for unit in kept if unit not in beyond])
                    other = accepted if fewer and isinstance(accepted := self._accepted(fewer), Victims) else None
            found = other if other and other.cost < found.cost else found
        return found

    @contextmanager
    def _moving_only(self, moved: Collection[str]) -> Iterator[None]:
        """Settle within the block which pods move, if the rights leave a choice."""
        rights = self._rights
        self._rights = rights.moving(moved) if isinstance(rights, ReclaimAndMove) else rights
        try:
            yield
        finally:
            self._rights = rights

    def _by_budgets(self, units: list[Unit]) -> list[Unit]:
        """Return the units without those that a budget forbids; if it may be violated, with these last."""
        if not self._occupants.cluster.budgets:
            return units
        if any(map(self._budgets.is_about_to_guard, occupants_of(units))):
            units = sorted(units, key=self._budgets.order)
        units = self._protections.without(units, self._rule.forbidden(units))
        if not self._rule.may_violate:
            return units
        violating = self._budgets.violations(occupants_of(units))
        return sorted(units, key=lambda unit: any(one in violating for one in unit.occupants))

    def _irreducible(
        self, search: DomainSearch, units: list[Unit], nodes: Domain, *, frees_quota: bool = False
    ) -> Victims | Refusal:
        """Return victims that the rights allow as a set. Units that spoil a set are dropped, and it starts again."""
        left, asks_first = units, self._is_moving or self._goes_by_counts(nodes)
        while True:
            chosen: Sequence[Unit] = search.proposal(left) if asks_first else ()
            # This is known before any trial, and trials of moves are slow.
            offenders = self._rights.refused_moves(chosen, nodes) if chosen else {}
            if offenders and self._is_moving:
                self._is_proof = False
                self._protections.without(left, offenders)
                return NOT_TOGETHER
            if not offenders:
                with self._trials.undone():
                    if (grown := search.grow(left)) is None:
                        # Asked while the victims are still gone, the refusal names what they cannot mend.
                        return self._trials.refusal(nodes) if left is units else NOT_TOGETHER
                    solution = search.shrink(grown)
                found = self._accepted(self._with_own(search, solution, left) if frees_quota else solution)
                if isinstance(found, Victims):
                    return found
                chosen, offenders = solution.units, found
            self._is_proof, self._refusals = False, self._refusals + 1
            left = self._without_offenders(left, chosen, offenders)
            if self._trials.is_spent:
                return NOT_TOGETHER

    def _without_offenders(self, units: list[Unit], tried: Sequence[Unit], offenders: Mapping[Unit, str]) -> list[Unit]:
        left = self._protections.without(units, offenders)
        if self._trials.is_spent:
            # No round follows, and judging all that is left can take as long as the search did.
            return left
        if len(left) > FEW_UNITS and not self._rights.has_moves:
            # Drop at once what an exhausted queue or budget would refuse in the next rounds.
            chosen = [unit for unit in tried if unit not in offenders]
            refused, causes = self._offenders(list(dict.fromkeys(chosen + left))), set(offenders.values())
            left = [unit for unit in left if refused.get(unit) not in causes]
        self._trials.steps += UNIT_STEPS * len(left)
        return left

    def _cheaper(self, search: DomainSearch, units: list[Unit], nodes: Domain, known: Cost | None) -> Victims | None:
        """Return the cheapest allowed subset of a few units. The greedy choice can miss it, or find none."""
        sets = search.subsets(units, known, with_spare=not self._goes_by_counts(nodes))
        priced = [(cost_of(one, self._now, len(self._budgets.violations(occupants_of(one)))), one) for one in sets]
        priced.sort(key=lambda pair: pair[0])
        cheaper = (one for cost, one in priced if known is None or cost.major < known.major)
        found = self._first_of(search, (one for one in cheaper if not any(its.without(one) for its in self._excesses)))
        # Room for moved pods can add victims to a set that was cheaper.
        return found if found and (known is None or found.cost < known) else None

    def _first_of(self, search: DomainSearch, sets: Iterable[list[Unit]]) -> Victims | None:
        """Return the victims of the first set that is allowed and makes room. Only a few are tried."""
        for tried, some in enumerate(islice(self._permitted(sets), SUBSET_TRIALS), 1):
            if not self._trials.is_spent and (found := self._within(search, some)):
                return found
            self._gave_up |= tried == SUBSET_TRIALS and not self._rights.has_moves
        return None

    def _permitted(self, sets: Iterable[list[Unit]]) -> Iterator[list[Unit]]:
        """Yield the sets without offenders. Ten units have a thousand sets, so those are skipped that add in vain.

        More evictions in a queue that has paid all it may do not mend a set. Those of other queues than the job's
        hardly ever mend one with moves: only if a pod that runs on joins pods that are about to end. A borrower skips
        these too, since in a backlog it searches every minute.
        """
        refused: list[tuple[set[Unit], set[str]]] = []
        skips_moves = self._rights.has_moves and not self._is_within_quota
        for some in sets:
            units = set(some)
            if any(less < units and all(one.job.queue in queues for one in units - less) for less, queues in refused):
                continue
            self._trials.check()
            if not (offenders := self._offenders(some)):
                yield some
            elif skips_moves:
                refused.append((units, self._occupants.other_queues(self._preemptor.job)))
            elif not self._rights.has_moves:
                payers = {one.job.queue for one in some if one not in offenders and one.tier != FREE}
                if exhausted := payers.intersection(one.job.queue for one in offenders):
                    refused.append((units, exhausted))

    def _offenders(self, units: Sequence[Unit], placed: Sequence[Assignment] = ()) -> dict[Unit, str]:
        return self._offenders_under(self._rights_for(placed), units, placed)

    def _rights_for(self, placed: Sequence[Assignment]) -> Rights:
        return self._rights.at(placed) if placed else self._rights

    def _offenders_under(
        self, rights: Rights, units: Sequence[Unit], placed: Sequence[Assignment] = ()
    ) -> dict[Unit, str]:
        found = dict.fromkeys(beyond_surplus(self._occupants, units), OF_MINIMUM)
        paid = [unit for unit in units if unit.tier != FREE and unit not in found]
        later = rights.later_among(paid)
        due = [unit for unit in paid if unit not in later] if later else paid
        found |= {} if self._rule.is_last_resort else self._rule.kept(rights, due)
        found |= rights.against_services([unit for unit in due if unit not in found])
        found |= rights.unjustified([unit for unit in paid if unit not in found])
        if self._rule.is_last_resort:
            # What takes too much from its queue is not borrowed either, but the budget would be the wrong reason.
            found |= self._rule.kept(rights, [unit for unit in due if unit not in found], placed)
        return found

    def _accepted(self, solution: Solution) -> Victims | Mapping[Unit, str]:
        """Return the solution as victims, or the units that may not be among them."""
        rights = self._rights_for(solution.assignments)
        if offenders := self._offenders_under(rights, solution.units, solution.assignments):
            return offenders
        moved = rights.moved_among(solution.units)
        if unmovable := self._unmovable(moved, rights):
            return unmovable
        moves = self._places_of(moved, solution)
        if stuck := [unit for unit in moved if any(one.uid not in moves for one in unit.occupants)]:
            if other := self._rearranged(moved, solution):
                solution, moves = other
            elif larger := self._with_room_for(moved, solution, rights):
                solution, moves = larger, self._places_of([unit for unit in moved if unit in larger.units], larger)
            else:
                return dict.fromkeys(stuck, NO_PLACE)
        cluster = self._occupants.cluster
        if undone := undone_moves(cluster, self._preemptor, solution.assignments, solution.units, moves):
            return dict.fromkeys(undone, UNDONE)
        pods = occupants_of(solution.units)
        later = frozenset(one.uid for one in occupants_of(rights.later_among(solution.units)))
        due = [one for one in pods if one.uid not in later] if later else pods
        if later and (blocked := _awaiting_later(moved, moves, later)):
            return dict.fromkeys(blocked, NO_PLACE)
        violating = self._rule.violating(due)
        reason, grounds = rights.grounds_of([unit for unit in solution.units if unit not in moved])
        return Victims(
            reason=reason,
            grounds=grounds,
            pods=pods,
            units=solution.units,
            assignments=solution.assignments,
            cost=cost_of(solution.units, self._now, len(self._budgets.violations(due)) if violating else 0),
            violating=violating,
            moves=moves,
            outages=rights.outages.caused_by_victims(one.pod for one in due),
            later=later,
            is_last_resort=self._rule.is_last_resort and bool(violating),
        )

    def _unmovable(self, moved: Sequence[Unit], rights: Rights) -> dict[Unit, str]:
        """Return the units of which it is known without a trial that they cannot move."""
        pinned = {unit: why for unit in moved if (why := self._protections.pin(unit))}
        if pinned or not isinstance(rights, ReclaimAndMove) or rights.targets.any_has_place(occupants_of(moved)):
            return pinned
        return dict.fromkeys(moved, NO_PLACE)

    def _rearranged(self, moved: Sequence[Unit], solution: Solution) -> tuple[Solution, dict[str, Assignment]] | None:
        """Return other places for a gang of unequal members, and the moves.

        A small member may have been placed in the only room that a moved pod fits into. Without a second try, the order
        of the members would decide whether the gang starts.
        """
        if not self._preemptor.classes[1:]:
            return None
        nodes = next((one for one in self._preemptor.domains or () if solution.assignments[0].node in one), ())
        found = self._trials.around_moves(occupants_of(moved), occupants_of(solution.units), frozenset(nodes))
        if found is None:
            return None
        placed, moves = found
        rights = self._rights_for(placed)
        is_same = rights.moved_among(solution.units) == moved
        is_allowed = is_same and not self._offenders_under(rights, solution.units, placed)
        return (Solution(solution.units, placed), moves) if is_allowed else None

    def _places_of(self, moved: Sequence[Unit], solution: Solution) -> dict[str, Assignment]:
        if not moved:
            return {}
        return self._trials.places_of(occupants_of(moved), solution.assignments, occupants_of(solution.units))

    def _with_room_for(self, moved: Sequence[Unit], solution: Solution, rights: Rights) -> Solution | None:
        """Return the solution with more pods reclaimed, whose places the moved ones get."""
        if not isinstance(rights, ReclaimAndMove) or (tried := frozenset(solution.units)) in self._without_room:
            return None

        def reclaimable(units: list[Unit]) -> list[Unit]:
            if not self._is_within_quota:
                # A moved pod would not wait for that room, but take its old place back from the borrower.
                due = self._now + SLOW_SECONDS
                units = [unit for unit in units if all(end_of(one.pod, self._now) <= due for one in unit.occupants)]
            return self._allowed([unit for unit in units if unit.tier == FREE or not self._rights.must_move(unit)])

        self._move_room = self._move_room or MoveRoom(self._occupants, rights, self._trials, reclaimable)
        settled = rights.moving({one.uid for one in occupants_of(moved)})
        offenders = partial(self._offenders_under, settled, placed=solution.assignments)
        if (found := self._move_room.added_to(solution, moved, offenders)) is None:
            self._without_room.add(tried)
        return found

    def _failure(self, searched: int, *, is_cut: bool = False) -> NoVictims:
        refused, trials = self._candidates.refused, self._trials
        gave_up = self._gave_up or bool(trials.undecided) or (trials.is_spent and not is_cut)
        refused_on = frozenset(node for nodes, refusal in refused if refusal is NOT_TOGETHER for node in nodes)
        if is_limited := self._is_limited or gave_up:
            forms = [f"{NONE_FOUND} {AT_THE_LIMIT}"]
        elif self._is_proof:
            folded = fold(refusal for _, refusal in refused)
            texts = [f"on {one.nodes}: {one.message}" if len(refused) > 1 else one.message for one in folded]
            lacking = in_short(texts, SHOWN, "; ") or "there is no eligible node"
            forms = [ALL_GONE, f"{ALL_GONE}: {lacking}"]
        else:
            forms = [NONE_FOUND]
        helpful = [(nodes, refusal) for nodes, refusal in refused if refusal is not NOT_HELPFUL]
        if helpful:
            # Domains that counting could not rule out were the closest.
            nodes, _ = min(helpful, key=lambda one: (-inf if one[1].found is None else -one[1].found, min(one[0])))
            if self._is_moving and len(nodes) == 1:
                # It may have been ruled out without reading its pods.
                self._protections.unprotected(self._candidates.units(nodes))
            if staying := self._protections.staying(nodes):
                place = f"node {min(nodes)}" if len(nodes) == 1 else f"{len(nodes)} nodes"
                stay = f"{STAYING} {place}: {in_short(staying, SHOWN)}"
                forms = [forms[0], stay, f"{forms[0]}; {stay}", f"{forms[-1]}; {stay}"]
        retry_at = min(self._protections.retry_at, self._rights.retry_at)
        return NoVictims(
            message=forms[-1],
            retry_at=retry_at,
            searched=searched,
            is_cut=is_cut,
            forms=tuple(forms),
            steady=forms[-2] if forms[1:] else "",
            gave_up=gave_up,
            is_proof=self._is_proof and not is_limited,
            refused_on=None if is_limited else refused_on,
        )


def _awaiting_later(moved: Sequence[Unit], moves: Mapping[str, Assignment], later: Collection[str]) -> list[Unit]:
    """Return the units whose new place may be that of a later replica, which would in turn wait for them."""
    nodes = {one.node for one in occupants_of(moved) if one.uid in later}
    return [unit for unit in moved if any(moves[one.uid].node in nodes for one in unit.occupants)]


def _running(found: Victims) -> set[Occupant]:
    return {one for one in found.pods if one.attributes.state is OccupantState.RUNNING}
