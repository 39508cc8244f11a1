"""Rules out many combinations of alternatives at once, by a relaxed problem that is only counted.

The first requests keep their choice; each later one gets the devices of all its alternatives and the smallest count. If
even that fails, no later choice helps. A binary search finds the fewest first choices that fail like this.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

import msgspec

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.requests import ConstraintRule
from dra_scheduling.allocation.match_attribute import AttributeConflict, bound_by, constraint_of
from dra_scheduling.allocation.refusals import too_few
from dra_scheduling.allocation.solver.backtracking import Demand
from dra_scheduling.allocation.solver.device_masks import wanted_of
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.allocation.solver.shortage_proofs import shortage
from dra_scheduling.basics.refusals import Refusal

Candidates = Callable[[int, int], int | Refusal]
"""The devices of an alternative, by the place of its request and its position there."""
Wanted = tuple[FlatRequest, Demand]


class Doomed(msgspec.Struct, frozen=True):
    """A proof that the choices at the places `blamed` leave too few devices for the requests `named`."""

    blamed: tuple[int, ...]
    named: tuple[FlatRequest, ...]
    refusal: Refusal


@dataclass(slots=True, eq=False)
class Relaxation:
    """The requests of all claims, of which the first few have chosen and the others may have what any choice gives."""

    asks: Sequence[Sequence[FlatRequest]]
    rules: Sequence[ConstraintRule]
    candidates: Candidates
    search_space: SearchSpace
    _open: list[Wanted | None] | None = None

    def doomed(self, choice: Sequence[int], length: int) -> Doomed | None:
        """Return the proof that fewer than the first choices, of that number, fail already; None if that is not known.

        As few choices are blamed as can be. Requests that fail whatever they choose go by the name of the request.
        """
        least, most, found = 0, length - 1, None
        while least <= most:
            middle = most if found is None else (least + most) // 2
            conflict = self._conflict(choice, middle)
            if conflict is not None:
                found, most = conflict, middle - 1
            elif found is None:
                return None
            else:
                least = middle + 1
        return found

    def _conflict(self, choice: Sequence[int], length: int) -> Doomed | None:
        wanted = [self._wanted(self.asks[place][choice[place]], (choice[place],)) for place in range(length)]
        wanted += self._not_chosen()[length:]
        mixed = [one for one in wanted if one is not None]
        if len(mixed) < len(wanted):
            return None
        asks, demands = [ask for ask, _ in mixed], [demand for _, demand in mixed]
        conflict = self._shortage(asks, demands) or self._rule_broken(asks, demands)
        # What one request lacks by itself is said for each of its alternatives, which tells more.
        if conflict is None or len(conflict.members) == 1:
            return None
        blamed = tuple(place for place in conflict.members if place < length)
        return Doomed(blamed, tuple(asks[place] for place in conflict.members), conflict.refusal)

    def _shortage(self, asks: Sequence[FlatRequest], demands: Sequence[Demand]) -> AttributeConflict | None:
        short = shortage(demands, self.search_space.shareable)
        if short is None:
            return None
        named = [asks[place] for place in short.demands]
        return AttributeConflict(short.demands, too_few(named, short.wanted, short.found, self.search_space))

    def _rule_broken(self, asks: Sequence[FlatRequest], demands: Sequence[Demand]) -> AttributeConflict | None:
        for number, rule in enumerate(self.rules):
            members = tuple(place for place, ask in enumerate(asks) if number in ask.rules)
            if len(members) > 1:
                found = constraint_of(bound_by(rule, number, members, asks, demands), self.search_space)
                if isinstance(found, AttributeConflict) and len(found.members) > 1:
                    return found
        return None

    def _not_chosen(self) -> list[Wanted | None]:
        if self._open is None:
            self._open = [self._wanted(_as_request(every, self.search_space), range(len(every))) for every in self.asks]
        return self._open

    def _wanted(self, ask: FlatRequest, positions: Sequence[int]) -> Wanted | None:
        """Return what is met wherever one of these alternatives is, None where none of them can be had."""
        union, wanted = 0, []
        for position in positions:
            mask = self.candidates(ask.place, position)
            if not isinstance(mask, Refusal):
                union |= mask
                wanted.append(wanted_of(self.asks[ask.place][position], mask))
        return (ask, Demand(candidates=union, wanted=min(wanted), space=ask.space)) if wanted else None


def _as_request(alternatives: Sequence[FlatRequest], search_space: SearchSpace) -> FlatRequest:
    """Return the request under its own name, bound by the rules that bind each alternative alike.

    For the rest it is shown as the first alternative that matches something.
    """
    if len(alternatives) == 1:
        return alternatives[0]
    shown = next(
        (ask for ask in alternatives if search_space.verdict(ask.alternative.criteria).matching), alternatives[0]
    )
    bound = [
        one
        for one in zip(shown.rules, shown.sources, strict=True)
        if all(one in zip(ask.rules, ask.sources, strict=True) for ask in alternatives)
    ]
    return msgspec.structs.replace(
        shown,
        alternative=msgspec.structs.replace(shown.alternative, name=shown.request.name),
        rules=tuple(number for number, _ in bound),
        sources=tuple(source for _, source in bound),
    )
