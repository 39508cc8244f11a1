"""Replaces the first devices that a search found by better ones of the same kinds: closer, or for a share fuller.

Before closeness comes that as few cards as possible are cut into partitions. A card is a set of shared counters.

A request without capacity means a whole card. Where the driver makes a share of that, an idle card is best.

This runs after the search, with its alternatives. It therefore changes neither whether claims fit nor any score, and
the answers that nodes share stay valid.

A device in cool-down is still taken if the pod's devices would otherwise be further apart.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from itertools import accumulate, groupby
from operator import or_

import msgspec

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.close_devices import DeviceChooser, Needs
from dra_scheduling.allocation.partitionable_devices import sheet_of
from dra_scheduling.allocation.solver.attempt import AttemptState, attempt
from dra_scheduling.allocation.solver.backtracking import NO_TWIN, Found
from dra_scheduling.allocation.solver.constraints import equivalent
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.devices.bits import members, smallest, union
from dra_scheduling.devices.consumable_capacity import shared_by_default
from dra_scheduling.devices.layout import DeviceLayout
from dra_scheduling.devices.ledger import Cooldown
from dra_scheduling.model.ids import DeviceID

STEPS_IN_GROUP = 200
"""For the search of another solution in one group. If they run out, the group is skipped."""
MAX_KEPT_CHOICES = 16_384
Picks = tuple[int, ...]


class DeviceOccupancy(msgspec.Struct, frozen=True, gc=False):
    """What a preference reads of a node beyond the search. `anchors` are devices that the pod has already.

    `uncut` has the devices of each card of which nothing is in use.
    """

    layout: DeviceLayout
    unused: int
    tiers: tuple[int, ...]
    anchors: int
    uncut: tuple[int, ...] = ()


def occupancy_of(
    search_space: SearchSpace, layout: DeviceLayout, cooldown: Cooldown, anchors: Iterable[DeviceID]
) -> DeviceOccupancy:
    """Return the occupancy. The tiers are shared devices, the fullest first, then those not in cool-down."""
    unused = cooling = held = 0
    shared: dict[float, int] = {}
    uncut: tuple[int, ...] = ()
    for offset, pool, free in search_space.pools:
        if free.left:
            uncut += tuple(card << offset for card in pool.profile.untouched(pool.pool.totals, free.left))
        unused |= (free.free & ~free.charged & ~pool.tainted) << offset
        for number in members(free.charged) if free.charged else ():
            room = pool.part_left(number, free)
            shared[room] = shared.get(room, 0) | 1 << offset + number
        if cooldown:
            cooling |= (pool.among(cooldown) & free.free & ~pool.shareable) << offset
        if anchors:
            held |= pool.among(set(anchors)) << offset
    tiers = tuple([shared[room] for room in sorted(shared)]) if shared else ()
    return DeviceOccupancy(
        layout, unused, (*tiers, ~cooling & ~search_space.charged) if cooling else tiers, held, uncut
    )


def preferred(
    query: ClaimQuery,
    choice: tuple[int, ...],
    picks: Picks,
    search_space: SearchSpace,
    use: DeviceOccupancy,
    seen: Hashable,
) -> Picks:
    """Return the best picks. Nodes with the same `use` and the same `seen` are decided once, unless that is None."""
    key = (seen, use, choice, picks)
    found = query.preferred.get(key)
    if found is None:
        found = _Preference(query, choice, search_space, use).best(picks)
        if seen is not None:
            keep_bounded(query.preferred, key, found, MAX_KEPT_CHOICES)
    return found


class _Preference:
    def __init__(
        self, query: ClaimQuery, choice: tuple[int, ...], search_space: SearchSpace, use: DeviceOccupancy
    ) -> None:
        self._query, self._choice, self._search_space, self._use = query, choice, search_space, use
        self._asks = [query.asks[place][position] for place, position in enumerate(choice)]
        self._chooser = DeviceChooser(use.layout, use.unused, use.tiers)
        self._drawing = union(
            (pool.profile.consumers | pool.profile.sharers) << at for at, pool, _ in search_space.pools
        )
        self._sides = [search_space.available(ask.alternative.criteria) for ask in self._asks]
        sources = dict.fromkeys(source for ask in self._asks for source in ask.sources)
        self._sides += (mask for source in sources for mask in search_space.groups(source).values())
        self._whole = self._whole_cards() if search_space.shareable else {}

    def _whole_cards(self) -> dict[int, int]:
        """Return by place the cards of which a request that names no capacity would get only a share."""
        cards = union(shared_by_default(pool.sizes) << at for at, pool, _ in self._search_space.pools if pool.shareable)
        return {
            place: self._sides[place] & cards
            for place, ask in enumerate(self._asks)
            if self._sides[place] & cards and _means_whole(ask)
        }

    def best(self, picks: Picks) -> Picks:
        solutions = dict.fromkeys((picks, *self._other_solutions(picks)))
        if self._whole:
            crowding = {one: self._crowding(one) for one in map(self._spread, solutions)}
            least = min(crowding.values())
            solutions = dict.fromkeys(one for one, count in crowding.items() if count == least)
        if self._use.uncut:
            fewest = min(len(self._cut_by(one)) for one in solutions)
            solutions = dict.fromkeys(one for one in solutions if len(self._cut_by(one)) == fewest)
        by_devices: dict[int, Picks] = {}
        for one in map(self._exchanged, solutions):
            by_devices.setdefault(self._used(one), one)
        return by_devices[self._chooser.best(by_devices)]

    def _cut_by(self, picks: Picks) -> list[int]:
        """Return the cards that are in use only because of these picks."""
        used = self._used(picks)
        return [card for card in self._use.uncut if card & used]

    def _crowding(self, picks: Picks) -> int:
        """Return how many of the whole cards have another user."""
        return sum(
            (picks[place] & cards & (self._search_space.charged | self._of_others(picks, place))).bit_count()
            for place, cards in self._whole.items()
        )

    def _of_others(self, picks: Picks, place: int) -> int:
        """Return the devices that the pod's other requests work with."""
        return self._used((*picks[:place], 0, *picks[place + 1 :]))

    def _spread(self, picks: Picks) -> Picks:
        """Return the picks with each whole card that has another user exchanged for the emptiest equivalent one."""
        charged = self._search_space.charged
        emptiest_first = (~charged, *(tier & charged for tier in reversed(self._use.tiers)))
        sides = (*self._sides[len(picks) :], *self._use.layout.kinds)
        for place, cards in self._whole.items():
            others, mine = self._of_others(picks, place), picks[place]
            for number in members(mine & cards & (charged | others) & ~self._drawing):
                rest = mine ^ 1 << number
                alike = equivalent(1 << number, sides, cards & ~(self._drawing | others | rest))
                mine = rest | next((smallest(alike & tier, 1) for tier in emptiest_first if alike & tier), 1 << number)
            picks = (*picks[:place], mine, *picks[place + 1 :])
        return picks

    def _used(self, picks: Picks) -> int:
        """Return the devices that the pod works with: admin access only watches."""
        mine = (picked for ask, picked in zip(self._asks, picks, strict=True) if not ask.alternative.is_admin)
        return union(mine) | self._use.anchors

    def _exchanged(self, picks: Picks) -> Picks:
        """Return the picks with devices exchanged only for equivalent ones, which needs no search."""
        fixed, taken = self._drawing | self._use.anchors | ~union(self._use.layout.kinds), 0
        for ask, picked in zip(self._asks, picks, strict=True):
            has_choice = ask.alternative.wanted and not ask.claim.has_admin_access
            fixed |= picked & taken if has_choice else picked
            taken |= picked
        sides = (*self._sides, *self._use.layout.kinds)
        if self._whole:
            # Such a card is exchanged only for one that is as empty.
            sides += tuple(tier & self._search_space.charged & union(self._whole.values()) for tier in self._use.tiers)
        classes = {equivalent(1 << number, sides, ~fixed) for number in members(taken & ~fixed)}
        needs = {devices: (devices & taken).bit_count() for devices in sorted(classes)}
        if not needs:
            return picks
        stay = self._used(picks) & fixed & union(self._use.layout.kinds)
        wanted = self._packed(needs) if len(needs) == 1 and not stay else needs
        chosen = self._chooser.closest({**wanted, stay: stay.bit_count()} if stay else wanted) & ~fixed
        found = list(picks)
        for place, devices in self._divided(chosen, self._asks, picks, classes):
            found[place] = picks[place] & fixed | devices
        return tuple(found)

    def _packed(self, needs: Needs) -> Needs:
        """Return the needs with shares kept to devices in use: a whole device is not opened just for being close."""
        ((devices, count),) = needs.items()
        used = devices & self._search_space.charged
        if used.bit_count() >= count:
            return {used: count}
        return {used: used.bit_count(), devices & ~used: count - used.bit_count()} if used else needs

    def _divided(
        self, chosen: int, asks: Sequence[FlatRequest], picks: Picks, classes: set[int]
    ) -> Iterator[tuple[int, int]]:
        """Yield the devices of each request by place, so that those of one claim and of one request are closest."""
        parts = [list(part) for _, part in groupby(asks, lambda ask: ask.claim_index)]
        if len(parts) == 1:
            parts = [[ask] for ask in asks]
        firsts = [(union(picks[ask.place] for ask in part), part) for part in parts]
        for first, part in sorted(firsts, key=lambda one: -one[0].bit_count()):
            needs = {devices & chosen: (devices & first).bit_count() for devices in sorted(classes) if devices & first}
            devices = DeviceChooser(self._use.layout, chosen).closest(needs) if len(parts) > 1 else chosen
            chosen &= ~devices
            if len(part) == 1:
                yield part[0].place, devices
            else:
                yield from self._divided(devices, part, picks, classes)

    def _other_solutions(self, picks: Picks) -> Iterator[Picks]:
        """Yield a solution in each group that has one, where constraints, selectors or counters limit exchanges."""
        query, layout, taken = self._query, self._use.layout, union(picks)
        sides = set(self._sides[: len(picks)])
        are_apart = sum(sides) == union(sides) and sum(picks) == taken
        is_simple = are_apart and not query.rules and not taken & self._drawing
        if is_simple or any(ask.claim.has_admin_access for ask in self._asks):
            return
        frame = query.frame(self._choice)
        # Requests that got devices of different kinds cannot change places any more.
        frame = msgspec.structs.replace(frame, twins=(NO_TWIN,) * len(picks))
        alike = [
            self._sides[ask.place] & union(kind for kind in layout.kinds if kind & picks[ask.place]) | picks[ask.place]
            for ask in frame.asks
        ]
        sheet = sheet_of(self._search_space)

        def within(region: int) -> Picks | None:
            candidates = tuple(
                mask & region if ask.alternative.wanted else mask for ask, mask in zip(frame.asks, alike, strict=True)
            )
            if any(mask.bit_count() < ask.alternative.wanted for ask, mask in zip(frame.asks, candidates, strict=True)):
                return None
            trial = AttemptState(
                frame=frame, candidates=candidates, rules=query.rules, search_space=self._search_space, sheet=sheet
            )
            found = attempt(trial, STEPS_IN_GROUP)
            if not isinstance(found, Found):
                return None
            by_place = dict(zip((ask.place for ask in frame.asks), found.picks, strict=True))
            other = tuple(by_place[place] for place in range(len(picks)))
            return other if self._by_kind(other) == self._by_kind(picks) else None

        regions = list(self._regions())
        if sparing := next(filter(within, self._sparing_regions(picks)), 0):
            regions += (sparing, *(sparing & one for one in regions))
        yield from filter(None, map(within, dict.fromkeys(regions)))

    def _sparing_regions(self, picks: Picks) -> Iterator[int]:
        """Yield the devices outside the uncut cards, then with one more each time of the cards that the picks cut."""
        if self._use.uncut:
            yield from accumulate(self._cut_by(picks), or_, initial=~union(self._use.uncut))

    def _regions(self) -> Iterator[int]:
        """Yield each group with the devices that its level says nothing about; the same for shared and idle ones."""
        for level in self._use.layout.levels:
            yield from (group | ~level.known for group in level.groups)
        used = 0
        for tier in self._use.tiers:
            used |= tier
            yield used | ~self._search_space.shareable
        if self._whole:
            yield ~(self._search_space.charged & union(self._whole.values()))

    def _by_kind(self, picks: Picks) -> list[int]:
        return [(picked & kind).bit_count() for picked in picks for kind in self._use.layout.kinds]


def _means_whole(ask: FlatRequest) -> bool:
    """Whether the request names no capacity, and has a choice of devices."""
    return bool(ask.alternative.wanted) and not (ask.alternative.criteria.capacity or ask.claim.has_admin_access)
