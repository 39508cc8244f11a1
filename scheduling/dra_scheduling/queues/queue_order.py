"""Which queue is served next, and which one gives up a job next. Both are decided level by level, from the top."""

import heapq
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TypeVar

from dra_scheduling.queues.amounts import Amounts, plus
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.queue_tree import QueueTree

T = TypeVar("T")
Rank = tuple[float, ...]


class _Tournament:
    """One heap of children for every parent. A change in one queue costs O(log n) on each level above it."""

    def __init__(self, tree: QueueTree, queues: Iterable[str], rank: Callable[[str, str], Rank]) -> None:
        """`rank` is given a queue, and the queue at or below it that has won so far. The lowest rank wins."""
        self._rank = rank
        self._tree = tree
        self._heaps: dict[tuple[str, ...], list[tuple[Rank, str]]] = {}
        for queue in queues:
            # In its own heap, too: a queue that was given children may still have pods.
            self._heaps[tree.path(queue)] = [((), queue)]
        paths = {path[level:] for path in self._heaps for level in range(len(path))}
        self._entrants = Counter([*self._heaps, *(path[1:] for path in paths)])
        """The most entries that each heap can have. A queue without a rival needs no rank."""
        for path in sorted(paths, key=len, reverse=True):
            self._promote(path)

    @property
    def winner(self) -> str | None:
        top = self._heaps.get(())
        return top[0][1] if top else None

    def retire(self, winner: str) -> None:
        heapq.heappop(self._heaps[self._tree.path(winner)])
        self.replay(winner)

    def replay(self, winner: str) -> None:
        path = self._tree.path(winner)
        for level in range(len(path)):
            heapq.heappop(self._heaps[path[level + 1 :]])
            self._promote(path[level:])

    def _promote(self, path: tuple[str, ...]) -> None:
        if heap := self._heaps[path]:
            best, rivals = heap[0][1], self._heaps.setdefault(path[1:], [])
            heapq.heappush(rivals, (self._rank(path[0], best) if self._entrants[path[1:]] > 1 else (), best))


def in_serving_order(
    table: ShareTable, queues: Iterable[str], next_demand: Callable[[str], Amounts | None]
) -> Iterator[str]:
    """Yield the queue whose next job is to be decided, until none has one. Decide the job before asking again.

    `next_demand` returns what a queue's next job asks for, None if there is no job. First come queues that stay within
    their quota with that job, then those within their fair share, then higher priority, lower dominant share with and
    without the job, the smaller entitlement, the older queue.
    """
    demands = {queue: demand for queue in queues if (demand := next_demand(queue)) is not None}

    def rank(queue: str, leaf: str) -> Rank:
        held, entitled = table.charges.staying(queue), table.entitled(queue)
        then = plus(held, demands[leaf])
        wanted = {name: then[name] for name, amount in demands[leaf].items() if amount}
        return (
            _exceeds(wanted, table.deserved(queue)),
            _exceeds(wanted, entitled),
            -table.tree.terms(queue).priority,
            table.dominant_share(then, entitled),
            table.dominant_share(held, entitled),
            *entitled.values(),
            table.tree.age(queue),
        )

    tournament = _Tournament(table.tree, demands, rank)
    while (winner := tournament.winner) is not None:
        yield winner
        if (demand := next_demand(winner)) is None:
            tournament.retire(winner)
        else:
            demands[winner] = demand
            tournament.replay(winner)


def in_victim_order(
    table: ShareTable, units: Mapping[str, Iterable[T]], amounts_of: Callable[[T], Amounts]
) -> Iterator[T]:
    """Yield the units of all queues lazily, each queue's in their given order, as if the earlier ones were evicted.

    First come queues above their fair share, then those above their quota, then lower priority, higher dominant share,
    the younger queue. Charges are read when the first unit is asked for.
    """
    tree = table.tree
    held: dict[str, Amounts] = {name: table.charges.staying(name) for queue in units for name in tree.path(queue)}
    bounds = {name: (table.entitled(name), table.deserved(name)) for name in held}

    def rank(queue: str, _leaf: str) -> Rank:
        entitled, deserved = bounds[queue]
        share = table.dominant_share(held[queue], entitled)
        return (share <= 1, not _exceeds(held[queue], deserved), tree.terms(queue).priority, -share, -tree.age(queue))

    left = {queue: iter(own) for queue, own in units.items()}
    tournament = _Tournament(tree, left, rank)
    while len(left) > 1 and (winner := tournament.winner) is not None:
        unit = next(left[winner], None)
        if unit is None:
            del left[winner]
            tournament.retire(winner)
            continue
        amounts = amounts_of(unit)
        yield unit
        for name in tree.path(winner):
            held[name] = plus(held[name], amounts, -1)
        tournament.replay(winner)
    for rest in left.values():
        yield from rest


def _exceeds(amounts: Amounts, bound: Amounts) -> bool:
    return any(amount > bound.get(name, 0) for name, amount in amounts.items())
