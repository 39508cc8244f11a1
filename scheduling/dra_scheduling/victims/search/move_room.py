"""Finds the pods to reclaim so that moved pods have a place.

The borrowers of the cheapest node are tried, then those of twice as many nodes in each round. Once all moved pods fit,
victims are put back, the most important first. So the victims are irreducible, but not always the cheapest.
Nodes are left out where counting shows that no moved pod would get its devices.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import islice

from msgspec.structs import replace

from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.topology.pod_terms import TermKind, terms_of
from dra_scheduling.victims.eviction_units import Unit, may_have_surplus, occupants_of, units_of
from dra_scheduling.victims.lost_work import loss_of
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove
from dra_scheduling.victims.search.candidates import COUNT_STEPS
from dra_scheduling.victims.search.domain_search import FEW_UNITS, Solution
from dra_scheduling.victims.search.trials import Trials

Offenders = Callable[[Sequence[Unit]], Mapping[Unit, str]]


class MoveRoom:
    """The room for moves in one search. `allowed` returns those of some units that may be reclaimed, each alone."""

    def __init__(
        self, occupants: Occupants, rights: ReclaimAndMove, trials: Trials, allowed: Callable[[list[Unit]], list[Unit]]
    ) -> None:
        self._occupants, self._trials, self._allowed = occupants, trials, allowed
        self._tiers, self._targets = rights.reclaim.tiers, rights.targets

    def added_to(self, solution: Solution, moved: Sequence[Unit], offenders: Offenders) -> Solution | None:
        """Return the solution with the victims that give the moved units a place; None if none are found."""
        pods, taken = occupants_of(moved), occupants_of(solution.units)
        rest, nodes = self._nodes_for(pods, set(taken)), list[str]()
        refused: set[tuple[Occupant, ...]] = set()
        while not self._trials.is_spent and (more := list(islice(rest, len(nodes) or 1))):
            nodes += more
            units = [unit for unit in self._units_on(nodes, taken) if set(pods).isdisjoint(unit.occupants)]
            while found := self._fewest(solution, pods, [unit for unit in units if unit.occupants not in refused]):
                if not (wrong := offenders(found.units)):
                    return self._without_moves(found, moved, offenders) or found
                # If the job's own victims are refused, the added ones have used up their queue's excess.
                added = [unit for unit in found.units if unit not in solution.units]
                if not added or self._trials.is_spent:
                    return None
                refused.update(unit.occupants for unit in [one for one in added if one in wrong] or added[-1:])
        return None

    def _fewest(self, solution: Solution, moved: Sequence[Occupant], units: list[Unit]) -> Solution | None:
        """Return the solution with those of the units that the moved pods need."""
        placed, own = solution.assignments, list(solution.units)

        def destinations(some: Sequence[Unit]) -> set[str]:
            places = self._trials.places_of(moved, placed, occupants_of(some))
            return {one.node for one in places.values()} if len(places) == len(moved) else set()

        if not units or not (used := destinations(own + units)):
            return None
        near = [unit for unit in units if any(one.node in used for one in unit.occupants)]
        kept = near if near == units or destinations(own + near) else units
        for unit in kept[::-1]:
            self._trials.check()
            if (fewer := [other for other in kept if other is not unit]) and destinations(own + fewer):
                kept = fewer
        return self._without_needless(Solution(own + kept, placed), moved, kept)

    def _without_needless(self, found: Solution, moved: Sequence[Occupant], added: Sequence[Unit]) -> Solution:
        """Put back the job's own victims that the `added` ones have made needless. A member may take their room."""
        trials, nodes = self._trials, {one.node for one in found.assignments}
        freed = {one.node for one in occupants_of(added)}
        doubtful = found.units
        if nodes.isdisjoint(freed):
            doubtful = [unit for unit in found.units if unit.occupants[0] in moved and found.assignments[1:]]
        for unit in doubtful[::-1]:
            pods = occupants_of(fewer := [other for other in found.units if other is not unit])
            with trials.undone():
                trials.evict_only(pods)
                placed = trials.place(nodes | freed)
            left = [one for one in moved if one in pods]
            if placed and len(trials.places_of(left, placed, pods)) == len(left):
                found = Solution(fewer, placed)
        return found

    def _without_moves(self, found: Solution, moved: Sequence[Unit], offenders: Offenders) -> Solution | None:
        """Return the solution in which the job itself takes the room that was made for the moved units, if it can."""
        trials, rest = self._trials, [unit for unit in found.units if unit not in moved]
        nodes, best = {one.node for one in occupants_of(found.units)}, None
        for unit in (None, *rest[::-1]):
            fewer = [other for other in (best.units if best else rest) if other is not unit]
            with trials.undone():
                trials.evict_only(occupants_of(fewer))
                placed = trials.place(nodes)
            if placed and not offenders(fewer):
                best = Solution(fewer, placed)
            elif best is None:
                break
        return best

    def _units_on(self, nodes: Sequence[str], taken: Sequence[Occupant]) -> list[Unit]:
        """Return the units that would add victims. With those `taken`, a job may have to go as a whole."""
        tiers, pods = self._tiers, dict.fromkeys([*taken, *(one for node in nodes for one in self._occupants.on[node])])
        for job in sorted({one.job.key for one in pods if may_have_surplus(self._occupants, one)}):
            # A head on these nodes would take its workers along, though those alone might do.
            members = [one for leaf in self._occupants.groups.get(job, {}).values() for one in leaf]
            pods |= dict.fromkeys(sorted(members, key=lambda one: one.pod.key) if len(members) <= FEW_UNITS else ())
        self._trials.steps += len(pods)
        candidates = [(one, tiers[one.attributes]) for one in pods if one.attributes in tiers]
        units = units_of(self._occupants, candidates, tiers)
        units = [unit for unit in units if any(one not in taken for one in unit.occupants)]
        # As substitutes they count against the surplus that the job's own victims have left.
        return self._allowed([replace(unit, is_substitute=unit.is_surplus) for unit in units])

    def _nodes_for(self, moved: Sequence[Occupant], taken: Collection[Occupant]) -> Iterator[str]:
        cluster = self._occupants.cluster
        pods = [replace(one.pod, spec=replace(one.pod.spec, node_name="")) for one in moved]
        tests = [None if self._may_gain_from_afar(one) else self._targets.opens_to(one, taken) for one in moved]
        for node in self._cheapest_first:
            self._trials.steps += COUNT_STEPS
            hopeful = (pod for pod, opens in zip(pods, tests, strict=True) if opens is None or opens(node))
            if any(is_usable(cluster, node, pod) for pod in hopeful):
                yield node

    def _may_gain_from_afar(self, moved: Occupant) -> bool:
        """Whether a victim on one node could open another to the pod, by way of a queue's limit or of other pods."""
        cluster, own = self._occupants.cluster, terms_of(moved.pod)
        if own.anti_affinity or own.hard_spread or cluster.limits.has_ceiling(moved.pod):
            return True
        others = cluster.topology.terms.selecting(moved.pod, cluster.topology.namespaces)
        return any(term.kind is TermKind.ANTI_AFFINITY for term in others)

    @cached_property
    def _cheapest_first(self) -> list[str]:
        tiers, now = self._tiers, self._occupants.now
        pods = self._occupants.having(tiers)
        prices = sorted((tiers[one.attributes], loss_of((one,), now), one.node) for one in pods)
        return list(dict.fromkeys(node for _, _, node in prices))
