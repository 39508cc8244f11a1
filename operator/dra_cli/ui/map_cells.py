"""Lays out the devices of one node as cells. The partitions of a card and the shares of a device divide one cell."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from dra_reports.listings.device_census import (
    BROKEN,
    CORDONED,
    FREE,
    HELD,
    OVERLAPPED,
    STRANDED,
    TAINTED,
    USED,
    DeviceEntry,
    DeviceHolder,
)
from dra_scheduling.basics.mappings import grouped_by

UNKNOWN = "unknown"
SIDE, GAP, COLUMNS = 24, 3, 8
"""Pixels, and the plain cells in a row."""
MOST_PARTS = 8
SMALL_PARTITION = 0.25
"""A card with smaller partitions gets a wider cell."""


class CellPart(NamedTuple):
    """A rectangle that stands for a device, a partition or a share. Without a `holder`, `state` says what it is."""

    entry: DeviceEntry
    state: str
    holder: DeviceHolder | None = None
    start: float = 0.0
    size: float = 1.0
    others: int = 0
    """How many more holders or partitions it stands for."""

    @property
    def counted_state(self) -> str:
        """Which of `COUNTED_STATES` it stands for. A broken device in use still has the colour of its holder."""
        entry = self.entry
        if entry.broken == entry.total or (self.holder and self.holder.faulty):
            return BROKEN
        return FREE if self.state == UNKNOWN else self.state


class MapCell(NamedTuple):
    """A physical device. `width` is in pixels, and its parts divide that."""

    x: int
    y: int
    width: int
    parts: Sequence[CellPart]


class CellGrid(NamedTuple):
    """The cells of a node, and how many more there are."""

    cells: Sequence[MapCell]
    width: int
    height: int
    hidden: int


Drawing = tuple[int, Sequence[CellPart]]


def shown_state(entry: DeviceEntry, *, is_partial: bool) -> str:
    """Return the state of a published device as pages name it. Who sees few claims cannot know that it is free."""
    if entry.state == FREE:
        return UNKNOWN if is_partial else STRANDED if entry.stranded else FREE
    return BROKEN if entry.broken else entry.state


def most_parts(entries: Iterable[DeviceEntry], most_cells: int) -> int:
    """Return a measure of the grid's size that allocations do not change."""
    count = sum([3 if one.published and one.published.allow_multiple_allocations else one.total for one in entries])
    return min(count, most_cells * MOST_PARTS)


def cell_grid(entries: Sequence[DeviceEntry], most: int, *, is_partial: bool, columns: int = COLUMNS) -> CellGrid:
    """Return the first cells of these devices, row by row."""
    units = grouped_by(entries, lambda one: (one.driver, one.pool, one.card, "" if one.card else one.device))
    drawings = (one for unit in units.values() for one in _drawn(unit, UNKNOWN if is_partial else FREE))
    cells, column, row, widest = [], 0, 0, 0
    for span, parts in islice(drawings, most):
        if column + span > columns:
            column, row = 0, row + 1
        cells.append(MapCell(column * (SIDE + GAP), row * (SIDE + GAP), span * (SIDE + GAP) - GAP, parts))
        column += span
        widest = max(widest, column)
    hidden = sum(unit[0].total for unit in units.values()) - len(cells)
    return CellGrid(cells, widest * (SIDE + GAP) - GAP, (row + 1) * (SIDE + GAP) - GAP, hidden)


def _drawn(unit: Sequence[DeviceEntry], free: str) -> Iterator[Drawing]:
    def idle(entry: DeviceEntry) -> CellPart:
        return CellPart(entry, shown_state(entry, is_partial=free == UNKNOWN))

    first = unit[0]
    if first.published is None:
        yield from ((1, (part,)) for part in _plugin_parts(first, free))
    elif first.card:
        yield 4 if min(one.size for one in unit) < SMALL_PARTITION else 2, _partitions(unit, idle)
    elif first.published.allow_multiple_allocations and first.published.capacity:
        shares = [CellPart(first, USED, one, size=one.amount) for one in first.holders if one.amount]
        rest = CellPart(first, BROKEN if first.broken else TAINTED if first.is_tainted else first.closed or free)
        yield 2, _side_by_side(shares, rest if shares else idle(first))
    else:
        yield 1, (_taken(first) if first.used else idle(first),)


def _taken(entry: DeviceEntry) -> CellPart:
    holder, *others = (one for one in entry.holders if one.amount)
    return CellPart(entry, USED, holder, size=entry.size, others=len(others))


def _plugin_parts(entry: DeviceEntry, free: str) -> Iterator[CellPart]:
    sound = ((one._replace(faulty=0), int(one.amount) - one.faulty) for one in entry.holders)
    used = (CellPart(entry, USED, one) for one, count in sound for _ in range(count))
    yield from islice(used, entry.used - min(sum(one.faulty for one in entry.holders), entry.used))
    yield from islice((CellPart(entry, USED, one) for one in entry.holders for _ in range(one.faulty)), entry.used)
    counts = entry.counts.by_state | {BROKEN: entry.broken - entry.faulty}
    for state in (HELD, FREE, STRANDED, CORDONED, BROKEN):
        yield from (CellPart(entry, free if state == FREE else state) for _ in range(counts[state]))


def _partitions(unit: Sequence[DeviceEntry], idle: Callable[[DeviceEntry], CellPart]) -> list[CellPart]:
    """Return the partitions in use, and the rest of the card as the largest one that could still be had."""
    rest = [idle(one) for one in unit if not one.used]
    order = (FREE, UNKNOWN, STRANDED, HELD, CORDONED, TAINTED, OVERLAPPED, BROKEN)
    best = min(rest, key=lambda one: (order.index(one.state), -one.entry.size), default=None)
    taken = [_taken(one) for one in unit if one.used]
    if best is not None and best.state != HELD:
        taken += [one._replace(size=one.entry.size) for one in rest if one.state == HELD]
    return _side_by_side(taken, best)


def _side_by_side(parts: list[CellPart], rest: CellPart | None) -> list[CellPart]:
    if len(parts) > MOST_PARTS:
        small = parts[MOST_PARTS - 1 :]
        parts[MOST_PARTS - 1 :] = [small[0]._replace(size=sum(one.size for one in small), others=len(small) - 1)]
    whole, start, placed = max(sum(one.size for one in parts), 1.0), 0.0, []
    for one in parts:
        placed.append(one._replace(start=start, size=one.size / whole))
        start += one.size / whole
    # Less than this is a driver's rounding, and would be thinner than its outline.
    is_left = rest is not None and start < 1 - 1 / SIDE
    return [*placed, rest._replace(start=start, size=1 - start)] if rest and is_left else placed
