"""Finds the set that a gang tries first in a large domain, and judges only the pods on its cheapest nodes for that.

The nodes are read in the order of their `SlotPrices`, twice as many in each round. That ends once all that the set has
paid is below the bounds of the other nodes: with all their units, the set would be the same.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any

from dra_scheduling.victims.eviction_units import Unit, goes_alone, occupants_of, units_of
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState
from dra_scheduling.victims.protections import Budgets
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.domain_search import FEW_UNITS, DomainSearch, Offer
from dra_scheduling.victims.search.slot_prices import UNKNOWN, Price, SlotPrices


class Shortlist:
    """The units of one domain that have been judged. `nodes` are those whose pods are candidates."""

    def __init__(
        self,
        occupants: Occupants,
        rights: Rights,
        budgets: Budgets,
        prices: Sequence[SlotPrices],
        nodes: Collection[str],
        judge: Callable[[list[Unit]], list[Unit]],
    ) -> None:
        self._occupants, self._tiers, self._budgets, self._judge = occupants, rights.tiers, budgets, judge
        self._prices, self._nodes = prices, nodes
        self._lines = [one.lowest_first(nodes) for one in prices]
        self._heads = [next(line, None) for line in self._lines]
        """For each demand, a bound for all nodes but the cheapest."""
        self._cheapest: set[str] = set()
        self._listed: set[str] = set()
        """The nodes of which all units are judged: the cheapest, and those that share a cheap unit with them."""
        self._read: set[Occupant] = set()
        self._units_on: dict[str, list[Unit]] = {}
        self._judged: set[Unit] = set()
        self._ranks: dict[Unit, tuple[Any, ...]] = {}
        self.units: list[Unit] = []
        """Those that may go, the first victim first."""

    @property
    def all_units(self) -> int:
        """The number of units in the whole domain, if none of the others is protected."""
        known = self._prices[0].of(self._nodes)
        groups = {key for one in known for key in one.groups}
        return sum([one.single_pods for one in known]) + len(groups) - len(self._judged) + len(self.units)

    def first_guess(self, search: DomainSearch, *, with_substitutes: bool) -> list[Unit]:
        """Return the set; nothing if that would take half of the domain."""
        while 2 * len(self._listed) < len(self._nodes):
            units = [unit for unit in self.units if with_substitutes or not unit.is_substitute]
            paid = search.fill(units, self._listed)
            if not (
                search.is_met and len(units) > FEW_UNITS and all(map(self._is_below, paid, self._heads, strict=False))
            ):
                if not any(self._heads):
                    break
                self._add(self._next_nodes())
            # What is released for one demand changes the prices of the next.
            elif nodes := {one.node for one in occupants_of(search.released)} - self._cheapest:
                self._add(nodes)
            elif nodes := self._sharing_nodes(paid) - self._listed:
                self._list(nodes)
            else:
                return search.pruned(units)
        return []

    def _is_below(self, paid: Offer | None, head: tuple[Price, str] | None) -> bool:
        return paid is None or head is None or (paid.tier, paid.loss, self._ranks[paid.last]) < head[0]

    def _next_nodes(self) -> set[str]:
        found = set[str]()
        for number, (prices, line) in enumerate(zip(self._prices, self._lines, strict=True)):
            left = max(prices.count, len(self._cheapest))
            while (head := self._heads[number]) and (left > 0 or head[1] in self._cheapest):
                left -= head[0] != UNKNOWN
                found.add(head[1])
                self._heads[number] = next(line, None)
        return found

    def _sharing_nodes(self, paid: Sequence[Offer | None]) -> set[str]:
        """Return the nodes whose offers could make room on the cheapest ones, for no more than was paid."""
        limits = [(one, prices.count) for one, prices in zip(paid, self._prices, strict=True) if one]
        units = {unit for node in self._cheapest for unit in self._units_on.get(node, ()) if unit.occupants[1:]}
        return {
            one.node
            for unit in units & self._ranks.keys()
            if any((unit.tier, self._ranks[unit][1] // count) <= (offer.tier, offer.loss) for offer, count in limits)
            for one in unit.occupants
        }

    def _add(self, cheapest: set[str]) -> None:
        self._cheapest |= cheapest
        self._list(cheapest)

    def _list(self, more: set[str]) -> None:
        nodes, tiers = sorted(more - self._listed), self._tiers
        self._listed |= more
        pods = self._with_members(one for node in nodes for one in self._occupants.on[node] if one not in self._read)
        self._read.update(pods)
        candidates = [one for one in pods if one.node in self._nodes and one.attributes in tiers]
        for unit in units_of(self._occupants, [(one, tiers[one.attributes]) for one in candidates], tiers):
            for node in {one.node for one in unit.occupants}:
                self._units_on.setdefault(node, []).append(unit)
        new = {unit: None for node in nodes for unit in self._units_on.get(node, ()) if unit not in self._judged}
        self._judged.update(new)
        self._ranks |= {unit: self._budgets.order(unit) for unit in self._judge(list(new))}
        self.units = sorted(self._ranks, key=self._ranks.__getitem__)

    def _with_members(self, pods: Iterable[Occupant]) -> list[Occupant]:
        """Return those of the pods that have a tier, and all that may be in a unit with one of them."""
        occupants, tiers = self._occupants, self._tiers
        found = dict.fromkeys(one for one in pods if one.attributes in tiers)
        grouped = (one for one in found if not goes_alone(one, tiers[one.attributes]))
        for (key, state), one in {(one.job.key, one.attributes.state): one for one in grouped}.items():
            if state is OccupantState.NOMINATED:
                members = occupants.of(occupants.cluster.jobs.members(one.job))
                found.update({other: None for other in members if other.attributes.state is state})
            else:
                found.update({other: None for leaf in occupants.groups[key].values() for other in leaf})
        return [one for one in found if one not in self._read]
