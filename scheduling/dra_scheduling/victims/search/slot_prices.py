"""Lower bounds of what room for one more member of a gang costs on each node, kept until the node changes.

They apply whichever pods are protected, so no pod is judged for them. Costs grow with time, so an old bound is raised
by the least that they have grown, and is renewed only when it is then the lowest. Pods of equal age stay in order.
"""

import heapq
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import Any, NamedTuple

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.gangs.node_counts import NodeCounts, pods_within
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.victims.eviction_units import FREE, Tier, Unit, goes_alone, key_of_tiers, units_of
from dra_scheduling.victims.lost_work import fractional_loss, loss_growth, loss_of
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState, VictimAttributes
from dra_scheduling.victims.search.bounds import DemandRooms, PodDemand

Price = tuple[Any, ...]
"""The highest tier of some units, their loss for each member that they make room for, and the `order` of the last."""
UNKNOWN: Price = ()
"""Lower than any price. It is that of a node with a held place, whose tier may differ from that of its gang."""


class _Rising(NamedTuple):
    """A loss, and by how much it grows at least in a second."""

    loss: int
    growth: int


class _Trend(NamedTuple):
    """Bounds for the parts of a `Price` in the future. Its loss is at least that of `all` units, and of the `last`."""

    all: _Rising
    last: _Rising
    order: tuple[Any, ...]
    order_growth: int

    def after(self, seconds: int) -> Price:
        """Return a bound for the price at that time."""
        (loss, growth), (of_last, last_growth), order, order_growth = self
        loss = max(loss + seconds * growth, of_last + seconds * last_growth)
        return order[0], loss, (order[0], order[1] + seconds * order_growth, *order[2:])


class NodePrice(NamedTuple):
    """What is known of a node's candidates at a `time`. Without a `least` price, they make no room there."""

    least: Price | None
    time: float
    single_pods: int = 0
    """How many of them may be a unit by themselves."""
    groups: tuple[JobKey, ...] = ()
    slots_after_leaving: int = 0
    """For how many members the node has room at most, once the pods are gone that leave anyway."""
    slots_by_one: int = 0
    """For how many more, if one candidate goes."""
    slots_after_all: int = 0
    trend: _Trend | None = None


class _Part(NamedTuple):
    """A unit's pods on one node. `price` is the unit's loss for each member at least; None if it is of no use here."""

    order: tuple[Any, ...]
    gain: Mapping[str, int]
    loss: _Rising
    price: _Rising | None
    order_growth: int


class SlotPrices:
    """The bounds for one demand under one kind of rights, during one search."""

    def __init__(
        self,
        occupants: Occupants,
        tiers: Mapping[VictimAttributes, Tier],
        demand: PodDemand,
        check: Callable[[], object],
    ) -> None:
        self._occupants, self._tiers, self._check = occupants, tiers, check
        self._rooms, self.count = DemandRooms(occupants, demand), demand.count
        self._known: dict[str, NodePrice] = occupants.cost_table(
            (key_of_tiers(tiers, occupants.attribute_counts), demand)
        )
        self._gangs: dict[JobKey, dict[str, _Part]] = {}

    def of(self, nodes: Iterable[str]) -> list[NodePrice]:
        """Return what is known of the nodes, however old."""
        known = self._known
        return [known[node] if node in known else self._read(node) for node in nodes]

    def lowest_first(self, nodes: Collection[str]) -> Iterator[tuple[Price, str]]:
        """Yield those of the nodes on which candidates could make room."""
        now = self._occupants.now
        heap = [
            (one.trend.after(int(now) - int(one.time)) if one.trend and one.time != now else one.least, node)
            for one, node in zip(self.of(nodes), nodes, strict=True)
            if one.least is not None
        ]
        heapq.heapify(heap)
        while heap:
            least, node = heapq.heappop(heap)
            if self._known[node].time == now:
                yield least, node
            elif (renewed := self._read(node).least) is not None:
                heapq.heappush(heap, (renewed, node))

    def _read(self, node: str) -> NodePrice:
        self._check()
        tiers, now = self._tiers, self._occupants.now
        if (counts := self._rooms.on(node)) is None:
            return self._known.setdefault(node, NodePrice(None, now))
        pods = [one for one in self._occupants.on[node] if one.attributes in tiers]
        lacking, parts, gangs, groups = _lacking(counts), list[_Part](), dict[JobKey, _Part](), set[JobKey]()
        for one in pods:
            tier = tiers[one.attributes]
            is_running = tier.state is OccupantState.RUNNING
            if not (is_alone := goes_alone(one, tier) or (is_running and not self._occupants.has_other_members(one))):
                groups.add(one.job.key)
                if is_running and (whole := self._gang(one, tier)):
                    gangs[one.job.key] = whole[node]
                    continue
            # No unit with a member of a group comes before that pod as surplus.
            order = Unit((one,), tier, is_surplus=not is_alone).order(now)
            slots = min(_most_slots(one.gain, lacking, counts), self.count)
            loss = _Rising(order[1], 0 if tier == FREE else loss_growth((one,), now))
            parts.append(_Part(order, one.gain, loss, _each(loss, slots), loss.growth))
        is_known = not any(one.hold for one in pods)
        least, trend = (
            _least_price([*parts, *gangs.values()], lacking, counts, self.count) if is_known else (UNKNOWN, None)
        )
        found = self._known[node] = NodePrice(least, now, len(parts), tuple(groups), *_slots(pods, counts), trend)
        return found

    def _gang(self, one: Occupant, tier: Tier) -> Mapping[str, _Part]:
        """Return the parts of the pod's gang by node; none unless it has only pods, and these all go together."""
        if (key := one.job.key) not in self._gangs:
            members = self._occupants.inseparable(one.job)
            is_plain = members and not any(other.hold for other in members)
            self._gangs[key] = self._parts(units_of(self._occupants, [(one, tier)], self._tiers)[0]) if is_plain else {}
        return self._gangs[key]

    def _parts(self, gang: Unit) -> dict[str, _Part]:
        now, found = self._occupants.now, dict[str, tuple[Mapping[str, int], _Rising, int]]()
        for node, pods in grouped_by(gang.occupants, attrgetter("node")).items():
            if counts := self._rooms.on(node):
                gain = _after(dict.fromkeys(counts.need, 0), pods)
                loss = _Rising(loss_of(pods, now), loss_growth(pods, now))
                found[node] = gain, loss, _most_slots(gain, _lacking(counts), counts)
        order, total = gang.order(now), min(sum([slots for _, _, slots in found.values()]), self.count)
        whole = _Rising(order[1], loss_growth(gang.occupants, now))
        return {
            node: _Part(order, gain, loss, _each(whole, total) if slots else None, whole.growth)
            for node, (gain, loss, slots) in found.items()
        }


def member_prices(pods: Sequence[tuple[Mapping[str, int], int]], counts: NodeCounts, count: int) -> list[int]:
    """Return a loss for each member that a node could take, given the gain and the loss of its candidates.

    Room for any number of members costs at least the sum of the first so many.
    """
    need = counts.need
    after = {name: counts.free[name] + sum([gain.get(name, 0) for gain, _ in pods]) for name in need}
    free, most = (min(pods_within(need, one), count) for one in (counts.free, after))
    price = max(
        fractional_loss([(gain.get(name, 0), loss) for gain, loss in pods], min(amount, need[name]), count * need[name])
        for name, amount in _lacking(counts).items()
    )
    return [0] * free + [price] * (most - free)


def _each(whole: _Rising, members: int) -> _Rising | None:
    return _Rising(whole.loss // members, whole.growth // members) if members else None


def _least_price(
    parts: list[_Part], lacking: Mapping[str, int], counts: NodeCounts, count: int
) -> tuple[Price | None, _Trend | None]:
    """Return a bound for the units that end with one which makes room on this node, and how it goes on."""
    parts.sort(key=attrgetter("order"))
    left = dict(lacking)
    for part in parts:
        left = {name: rest for name, amount in left.items() if (rest := amount - part.gain.get(name, 0)) > 0}
        if not left:
            break
    else:
        return None, None
    tier, first = part.order[0], part.order
    parts = [one for one in parts if one.order[0] <= tier]
    least = _Rising(0, 0)
    for name, amount in lacking.items():
        # Room for several members costs at least so many times as much.
        gains, need = [one.gain.get(name, 0) for one in parts], counts.need[name]
        columns = (zip(gains, column, strict=True) for column in zip(*(one.loss for one in parts), strict=True))
        least = max(least, _Rising(*(fractional_loss(one, min(amount, need), count * need) for one in columns)))
    last = [(one.price, max(first, one.order), one.order_growth) for one in parts if one.price and one.order[0] == tier]
    prices, orders, growths = zip(*last, strict=True)
    lowest = _Rising(min(one.loss for one in prices), min(one.growth for one in prices))
    trend = _Trend(least, lowest, min(orders), min(growths))
    return min([(tier, max(least.loss, price.loss), order) for price, order, _ in last]), trend


def _lacking(counts: NodeCounts) -> dict[str, int]:
    """Return what keeps the node from taking one more member, by resource."""
    wanted, free = pods_within(counts.need, counts.free) + 1, counts.free
    return {name: wanted * each - free[name] for name, each in counts.need.items() if wanted * each > free[name]}


def _most_slots(gain: Mapping[str, int], lacking: Iterable[str], counts: NodeCounts) -> int:
    """Return for how many members a gain makes room at most, if what went before it made none."""
    return max([-(-gain.get(name, 0) // counts.need[name]) for name in lacking])


def _slots(pods: Sequence[Occupant], counts: NodeCounts) -> tuple[int, int, int]:
    """Return the room without the leaving pods, what one more pod adds at most, and the room without all."""
    need, free = counts.need, _after(counts.free, [one for one in pods if one.is_leaving])
    more = {name: amount + max([one.gain.get(name, 0) for one in pods], default=0) for name, amount in free.items()}
    before = pods_within(need, free)
    return before, pods_within(need, more) - before, pods_within(need, _after(counts.free, pods))


def _after(free: Mapping[str, int], gone: Sequence[Occupant]) -> dict[str, int]:
    return {name: amount + sum([one.gain.get(name, 0) for one in gone]) for name, amount in free.items()}
