"""Chooses victims within allowances: what each queue, budget, elastic gang and service can give.

The cheapest nodes may use up a queue whose pods are also on the only other nodes that would do. So the nodes are taken
in turn, the cheapest first, and all partial choices are kept that differ in their room or in what they have taken.
If there are too many, the cheapest and the most frugal stay, and a failure is then no proof.

If the job would still exceed a limit, further victims below that limit are chosen in the same way, job by job.
"""

from collections import Counter
from collections.abc import Container, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import accumulate, chain, combinations, islice, zip_longest
from math import prod
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, grouped_by, summed
from dra_scheduling.victims.eviction_units import FREE, AllowanceDraw, Cost, Tier, Unit, loss_by
from dra_scheduling.victims.occupants import Occupant
from dra_scheduling.victims.search.bounds import RoomBound
from dra_scheduling.victims.search.device_gaps import Bundle
from dra_scheduling.victims.search.limit_excess import LimitExcess
from dra_scheduling.victims.search.trials import Trials

MOST_NODES = 64
"""So many nodes take part, or four for each pod. Nodes whose pods are of other queues or sizes come first."""
MOST_SETS = 128
"""So many of the largest sets of one node's units are counted, and as many of the smallest: all sets of eight cards."""
MOST_GANGS = 3
"""For so many elastic gangs in one set, both the surplus and the whole gang are tried."""
WIDTHS = (6, 32, 160)
"""In each round, so many partial choices are kept of each sort, for each amount of room."""
MOST_LEVELS = 32
"""Partial choices are given up if they have room for so many pods less than the best."""
SET_STEPS = 5
_Counts = tuple[int, ...]
"""A set of one node's units: how many it has of each kind."""


class _Option(NamedTuple):
    """Units that make room for so many more pods on one node, none of them needless; or free so much of a limit."""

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
        start = self._start(chosen)
        if start is None or bound.is_met:
            return start and start.units
        lacking = bound.count - bound.slots
        return self._completed(start, self._options_by_node(bound, lacking, set(start.units)), lacking, known)

    def below_limit(self, chosen: Sequence[Unit], excess: LimitExcess, known: Cost | None) -> Sequence[Unit] | None:
        """Like `added_to`, but with the cheapest that leave the job within a limit."""
        start = self._start(chosen)
        if start is None or not (lacking := excess.without(chosen)):
            return start and start.units
        return self._completed(start, self._options_by_job(excess, start.units, lacking), lacking, known)

    def _start(self, chosen: Sequence[Unit]) -> _Choice | None:
        paid = [unit for unit in chosen if unit.tier != FREE]
        return self._with(_Choice(FREE, 0, 0, {}, frozenset(), ()), _Option(0, paid))

    def _completed(
        self, start: _Choice, nodes: Mapping[str, list[_Option]], lacking: int, known: Cost | None
    ) -> Sequence[Unit] | None:
        """Return the units of the cheapest choice, from ever wider rounds."""
        best, has_all = None, self.is_exhaustive and not start.units
        limit = None if known is None or known.violations else (known.tier, known.loss)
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

    def _in_turn[Place](self, units: Mapping[Place, Sequence[Unit]]) -> Iterator[Place]:
        """Yield the nodes or jobs in their order, but those first whose units draw otherwise than all before."""

        def drawn(place: Place) -> Hashable:
            return frozenset(summed({one.key: one.amount} for one in self._drawn_by(units[place])).items())

        return (one for some in zip_longest(*grouped_by(units, drawn).values()) for one in some if one is not None)

    def _drawn_by(self, units: Iterable[Unit]) -> Iterator[AllowanceDraw]:
        return (one for unit in units for one in self._draws.get(unit, ()))

    def _options_by_job(self, excess: LimitExcess, chosen: Sequence[Unit], lacking: int) -> dict[str, list[_Option]]:
        """Return what each job can free of a limit: all of it, or its first surplus. Its first pod names it."""
        taken = set(chosen)
        by_job = grouped_by((unit for unit in self._loss if unit not in taken), lambda unit: unit.job.key)
        found: dict[str, list[_Option]] = {}
        for key in self._in_turn({key: some for key, some in by_job.items() if excess.counts(some[0])}):
            if len(found) >= MOST_NODES:
                self.is_exhaustive = False
                break
            surplus, gone = [one for one in by_job[key] if one.is_surplus], [one for one in taken if one.job.key == key]
            ways = [surplus[:count] for count in range(1, len(surplus) + 1)]
            ways += ([one] for one in by_job[key] if not one.is_surplus)
            self._trials.steps += SET_STEPS * len(ways)
            before = excess.without(gone)
            options = (_Option(min(before - excess.without((*gone, *way)), lacking), way) for way in ways)
            if some := [one for one in options if one.slots]:
                found[by_job[key][0].occupants[0].uid] = some
        return found

    def _options_by_node(self, bound: RoomBound, lacking: int, chosen: set[Unit]) -> dict[str, list[_Option]]:
        """Return the options of the nodes that take part, the cheapest node first."""
        left = (unit for unit in self._nodes if unit not in chosen)
        by_node = grouped((node, unit) for unit in left for node in self._nodes[unit] if node in bound.nodes)
        found, most = dict[str, list[_Option]](), max(MOST_NODES, 4 * lacking)
        end = self._trials.steps + SET_STEPS * MOST_SETS * most
        for node in self._in_turn(by_node):
            if len(found) >= most or self._trials.steps >= end:
                self.is_exhaustive = False
                break
            if some := list(self._options(bound, node, by_node[node], lacking)):
                found[node] = some
        return dict(sorted(found.items(), key=lambda item: min(self._price(item[0], one) for one in item[1])))

    def _options(self, bound: RoomBound, node: str, units: Sequence[Unit], lacking: int) -> Iterator[_Option]:
        """Yield the options of a node, from the largest sets of its units and from the smallest."""
        pods, before = {unit: [one for one in unit.occupants if one.node == node] for unit in units}, bound.slots
        # Among shares and partitions each pod is counted once, or no two could be said to go only together.
        wholes = _wholes(units) if node in bound.gaps else {}
        for surplus, whole in wholes.items():
            pods[whole] = [one for one in pods[whole] if one not in surplus.occupants]
        kinds, slots = self._kinds(bound, node, pods, wholes.values()), dict[_Counts, int]()

        def count(counts: _Counts) -> int:
            gone = [one for unit in _first(kinds, counts) for one in pods[unit]]
            bound.release(gone)
            slots[counts] = min(bound.slots - before, lacking)
            bound.restore(gone)
            return slots[counts]

        untried = [every := tuple(map(len, kinds))]
        while untried and len(slots) < MOST_SETS:
            if (counts := untried.pop()) not in slots and count(counts):
                untried += _one_less(counts)
        if not slots.keys() >= set(untried):
            # Going down from all units has only left out the last kinds, so each of those sets draws on the first.
            for counts in islice((one for one in _smallest_first(every) if one not in slots), MOST_SETS):
                count(counts)
            self.is_exhaustive &= len(slots) == prod(one + 1 for one in every)
        self._trials.steps += SET_STEPS * len(slots)
        for counts, gained in slots.items():
            if gained and all(slots.get(fewer, 0) < gained for fewer in _one_less(counts)):
                yield from (_Option(gained, some) for some in self._ways_to_take(_first(kinds, counts), wholes))

    def _ways_to_take(self, units: Sequence[Unit], wholes: Mapping[Unit, Unit]) -> Iterator[list[Unit]]:
        """Yield the units with and without whole gangs in place of their surplus, which may not be enough."""
        gangs = list(dict.fromkeys(wholes[one] for one in units if one in wholes and wholes[one] not in units))
        self.is_exhaustive &= len(gangs) <= MOST_GANGS
        few = (some for size in range(min(len(gangs), MOST_GANGS)) for some in combinations(gangs[:MOST_GANGS], size))
        for stopped in (*few, gangs):
            both = [*units, *stopped]
            yield [one for one in both if wholes.get(one) not in both]

    def _kinds(
        self, bound: RoomBound, node: str, pods: Mapping[Unit, Sequence[Occupant]], wholes: Container[Unit]
    ) -> list[list[Bundle[Unit]]]:
        """Return the node's bundles by kind, the cheapest first. Those of a kind free and draw the same."""
        pods = {unit: some for unit, some in pods.items() if some}
        short, bundles = bound.short_on(node, [*chain(*pods.values())]), bound.bundles(node, pods)
        # A part of a bundle frees no device, but it may free the cpu that is lacking.
        self.is_exhaustive &= not (short and len(bundles) < len(pods))

        def kind(bundle: Bundle[Unit]) -> Hashable:
            if any(len(self._nodes[unit]) > 1 or unit in wholes for unit in bundle.members):
                return bundle.members
            gains = tuple(sum(one.gain.get(name, 0) for unit in bundle.members for one in pods[unit]) for name in short)
            return gains, bundle.frees, *(one[1:] for one in self._drawn_by(bundle.members))

        return list(grouped_by(bundles, kind).values())


def _wholes(units: Sequence[Unit]) -> dict[Unit, Unit]:
    """Return, for each surplus, the unit of its whole gang if that is among these."""
    wholes = {pod: unit for unit in units if unit.is_gang for pod in unit.occupants}
    return {one: wholes[one.occupants[0]] for one in units if one.is_surplus and one.occupants[0] in wholes}


def _first(kinds: Sequence[Sequence[Bundle[Unit]]], counts: _Counts) -> list[Unit]:
    return [unit for some, count in zip(kinds, counts, strict=True) for one in some[:count] for unit in one.members]


def _one_less(counts: _Counts) -> list[_Counts]:
    return [(*counts[:at], count - 1, *counts[at + 1 :]) for at, count in enumerate(counts) if count]


def _smallest_first(most: _Counts) -> Iterator[_Counts]:
    level: Iterable[_Counts] = [(0,) * len(most)]
    while level:
        yield from level
        growing = ((one, at) for one in level for at, count in enumerate(one) if count < most[at])
        level = dict.fromkeys((*one[:at], one[at] + 1, *one[at + 1 :]) for one, at in growing)
