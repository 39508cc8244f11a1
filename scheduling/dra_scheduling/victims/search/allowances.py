"""Chooses victims within allowances: what each queue, budget, elastic gang and service can give.

The cheapest nodes may use up a queue whose pods are also on the only other nodes that would do. So the nodes are taken
in turn, the cheapest first, and all partial choices are kept that differ in their room or in what they have taken.
If there are too many, the cheapest and the most frugal stay, and a failure is then no proof.
"""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import accumulate, chain, islice, zip_longest
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, grouped_by, summed
from dra_scheduling.victims.eviction_units import FREE, AllowanceDraw, Cost, Tier, Unit, loss_by
from dra_scheduling.victims.search.bounds import RoomBound
from dra_scheduling.victims.search.trials import Trials

MOST_NODES = 64
"""So many nodes take part, or four for each pod. Nodes whose pods are of other queues or sizes come first."""
MOST_SETS = 128
"""So many sets of one node's units are counted."""
WIDTHS = (6, 32, 160)
"""In each round, so many partial choices are kept of each sort, for each amount of room."""
MOST_LEVELS = 32
"""Partial choices are given up if they have room for so many pods less than the best."""
SET_STEPS = 5


class _Option(NamedTuple):
    """Units that make room for so many more pods on one node, none of them needless."""

    slots: int
    units: Sequence[Unit]


class _Choice(NamedTuple):
    """`taken` has the total and the ceiling of each allowance, `spread` the units that have pods on later nodes."""

    tier: Tier
    loss: int
    slots: int
    taken: Mapping[Hashable, tuple[int, int]]
    spread: frozenset[Unit]
    units: tuple[Unit, ...]


class AllowanceSearch:
    """The choice in one domain. `units` are in order, the first victim first."""

    def __init__(self, units: Sequence[Unit], draws: Iterable[AllowanceDraw], trials: Trials, now: float) -> None:
        self._trials, self._loss = trials, {unit: loss_by((unit,), now) for unit in units if unit.tier != FREE}
        by_key = grouped_by(draws, lambda one: one.key).values()
        binding = [some for some in by_key if sum(one.amount for one in some) > min(one.ceiling for one in some)]
        self._draws = grouped_by(chain(*binding), lambda one: one.unit)
        self._most = {some[0].key: max(1, *(one.ceiling for one in some)) for some in binding}
        self._nodes = {unit: Counter(one.node for one in unit.occupants) for unit in self._loss}
        self.is_exhaustive = True
        """Whether every set was considered."""

    @property
    def is_binding(self) -> bool:
        """Whether the units together would exceed any allowance."""
        return bool(self._draws)

    def added_to(self, chosen: Sequence[Unit], bound: RoomBound, known: Cost | None) -> Sequence[Unit] | None:
        """Return the victims among the `chosen` units, which are released, with the cheapest that meet the bound.

        Only those count that cost less than the `known` victims.
        """
        paid = [unit for unit in chosen if unit.tier != FREE]
        start = self._with(_Choice(FREE, 0, 0, {}, frozenset(), ()), _Option(0, paid))
        if start is None or bound.is_met:
            return start and start.units
        self.is_exhaustive &= not paid
        lacking, best = bound.count - bound.slots, None
        nodes = self._options_by_node(bound, lacking, set(paid))
        limit, has_all = None if known is None or known.violations else (known.tier, known.loss), self.is_exhaustive
        for width in WIDTHS:
            self.is_exhaustive = has_all
            best = self._cheapest(start, nodes, lacking, width, limit)
            if best or limit or self.is_exhaustive or self._trials.is_spent:
                break
        return best and best.units

    def _cheapest(
        self,
        start: _Choice,
        nodes: Mapping[str, list[_Option]],
        lacking: int,
        width: int,
        limit: tuple[Tier, int] | None,
    ) -> _Choice | None:
        """Return the cheapest choice below the limit that makes room for so many more pods, in one round."""
        # A choice is dropped if it fails even with all the `room` of later nodes, at the `least_price` among them.
        prices = [min(self._price(node, one)[1] for one in options) for node, options in nodes.items()]
        least_price = list(accumulate(reversed(prices), min))[::-1]
        room = sum(max(one.slots for one in options) for options in nodes.values())
        # By unit, its pods on the nodes that are still to come.
        ahead = {unit: sum(pods[node] for node in pods if node in nodes) for unit, pods in self._nodes.items()}
        choices, best = [start], None

        def credit(one: _Choice, measure: Mapping[Unit, float]) -> float:
            """Return the part of its gangs that has yet to pay off on later nodes."""
            return sum(measure[unit] * ahead[unit] / len(unit.occupants) for unit in one.spread)

        load = {unit: sum(one.amount / self._most[one.key] for one in self._draws.get(unit, ())) for unit in ahead}
        orders = (
            lambda one: (one.tier, one.loss - credit(one, self._loss)),
            lambda one: sum(total / self._most[key] for key, (total, _) in one.taken.items()) - credit(one, load),
        )
        for (node, options), price in zip(nodes.items(), least_price, strict=True):
            self._trials.check()
            self._trials.steps += len(choices) * (1 + len(options))
            if self._trials.is_spent:
                self.is_exhaustive = False
                break
            if limit:
                rest = ((one, (lacking - one.slots) * price - credit(one, self._loss)) for one in choices)
                choices = [one for one, more in rest if (one.tier, one.loss + max(more, 0)) < limit]
            room -= max(one.slots for one in options)
            for unit in {unit for one in options for unit in one.units}:
                ahead[unit] -= self._nodes[unit][node]
            different: dict[Hashable, _Choice] = {}
            grown = [found for one in choices for option in options if (found := self._with(one, option))]
            for one in sorted((*choices, *grown), key=lambda one: one[:2]):
                if one.slots >= lacking and (limit is None or one[:2] < limit):
                    best, limit = one, one[:2]
                elif one.slots < lacking <= one.slots + room:
                    spread = frozenset(unit for unit in one.spread if ahead[unit])
                    different.setdefault((one.slots, frozenset(one.taken.items()), spread), one)
            levels = sorted(grouped_by(different.values(), lambda one: one.slots).items(), reverse=True)[:MOST_LEVELS]
            kept = (one for _, some in levels for order in orders for one in sorted(some, key=order)[:width])
            choices = list({id(one): one for one in kept}.values())
            self.is_exhaustive &= len(choices) == len(different)
        return best

    def _with(self, choice: _Choice, option: _Option) -> _Choice | None:
        """Return the choice with the option; None if that exceeds an allowance."""
        units = [unit for unit in option.units if unit not in choice.spread]
        tier, loss, taken = choice.tier, choice.loss, dict(choice.taken)
        for unit in units:
            tier, loss = max(tier, unit.tier), loss + self._loss[unit]
            for _, key, amount, ceiling in self._draws.get(unit, ()):
                total, highest = taken.get(key, (0, 0))
                taken[key] = total + amount, max(highest, ceiling)
        if any(total > ceiling for total, ceiling in taken.values()):
            return None
        spread = choice.spread.union(unit for unit in units if len(self._nodes[unit]) > 1)
        return _Choice(tier, loss, choice.slots + option.slots, taken, spread, (*choice.units, *units))

    def _price(self, node: str, option: _Option) -> tuple[Tier, float]:
        """Return the tier, and the least loss for each pod. A gang's loss is divided among its pods."""
        losses = (self._loss[unit] * self._nodes[unit][node] / len(unit.occupants) for unit in option.units)
        return max(unit.tier for unit in option.units), sum(losses) / option.slots

    def _options_by_node(self, bound: RoomBound, lacking: int, chosen: set[Unit]) -> dict[str, list[_Option]]:
        """Return the options of the nodes that take part, the cheapest node first."""
        left = (unit for unit in self._nodes if unit not in chosen)
        by_node = grouped((node, unit) for unit in left for node in self._nodes[unit] if node in bound.nodes)

        def drawn(node: str) -> Hashable:
            draws = (one for unit in by_node[node] for one in self._draws.get(unit, ()))
            return frozenset(summed({one.key: one.amount} for one in draws).items())

        in_turn = filter(None, chain(*zip_longest(*grouped_by(by_node, drawn).values())))
        offers = (
            (node, some) for node in in_turn if (some := list(self._options(bound, node, by_node[node], lacking)))
        )
        found = dict(islice(offers, max(MOST_NODES, 4 * lacking)))
        self.is_exhaustive &= next(in_turn, None) is None
        return dict(sorted(found.items(), key=lambda item: min(self._price(item[0], one) for one in item[1])))

    def _options(self, bound: RoomBound, node: str, units: Sequence[Unit], lacking: int) -> Iterator[_Option]:
        """Yield the options of a node. Of units that free and draw the same, the cheapest go first."""
        pods, before = {unit: [one for one in unit.occupants if one.node == node] for unit in units}, bound.slots
        short = bound.short_on(node, chain(*pods.values()))

        def kind(unit: Unit) -> Hashable:
            gains = [(*(one.gain.get(name, 0) for name in short), *bound.gap_gain(one).items()) for one in pods[unit]]
            return unit if len(self._nodes[unit]) > 1 else (*gains, *(one[1:] for one in self._draws.get(unit, ())))

        kinds, slots = list(grouped_by(units, kind).values()), dict[tuple[int, ...], int]()
        untried = [tuple(map(len, kinds))]
        while untried and len(slots) < MOST_SETS:
            if (counts := untried.pop()) not in slots:
                gone = [one for unit in _first(kinds, counts) for one in pods[unit]]
                bound.release(gone)
                slots[counts] = min(bound.slots - before, lacking)
                bound.restore(gone)
                untried += _one_less(counts) if slots[counts] else ()
        self._trials.steps += SET_STEPS * len(slots)
        self.is_exhaustive &= slots.keys() >= set(untried)
        for counts, gained in slots.items():
            if gained and all(slots.get(fewer, 0) < gained for fewer in _one_less(counts)):
                yield _Option(gained, _first(kinds, counts))


def _first(kinds: Sequence[Sequence[Unit]], counts: Sequence[int]) -> list[Unit]:
    return [unit for some, count in zip(kinds, counts, strict=True) for unit in some[:count]]


def _one_less(counts: tuple[int, ...]) -> list[tuple[int, ...]]:
    return [(*counts[:at], count - 1, *counts[at + 1 :]) for at, count in enumerate(counts) if count]
