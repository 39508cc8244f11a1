"""Cuts the requests of pods that can use only some devices, where the fair shares would not fit onto these.

Such devices are divided by themselves, and what a queue wants beyond its part is taken off its request. Running and
pending pods count alike, by the devices that they could use. So an eviction changes no share, and cannot be undone by
the next. Only if there is enough for all do pods count that could go to idle devices instead.

A part that is too small for any of a queue's pods is taken off too, while none of them is on these devices. A share is
one number, so the queue would otherwise keep that much more of other devices. An eviction can only lower a share by
this rule, which gives the victim no right to come back.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_amounts, add_count, plus
from dra_scheduling.queues.amounts import INFINITE

ByQueue = Mapping[str, int]
"""Amounts of one resource, each without the queue's descendants."""
Divide = Callable[[int, ByQueue], ByQueue]


class Bottleneck(NamedTuple):
    """Some `cards` of a resource, as bits, of which queues can have `size`.

    `confined` are the requests that can use no others, by queue and cards. Other pods that are `visiting` these cards
    are `movable` as far as there are idle ones for them.
    For the queues without a pod on these cards, `smallest` has the size of the smallest one that could use them.
    """

    resource: str
    cards: int
    size: int
    confined: Mapping[tuple[str, int], int]
    visiting: ByQueue
    movable: ByQueue
    smallest: ByQueue


def cuts_for(
    bottlenecks: Sequence[Bottleneck], total: int, requests: ByQueue, divide: Divide, quota: Callable[[str], int]
) -> dict[str, int]:
    """Return what is taken off each queue's request for one resource."""
    cuts = _Cuts()

    def excess_on(one: Bottleneck, wanted: ByQueue) -> dict[str, int]:
        # A quota counts once: what the queue asks for elsewhere uses it up first.
        elsewhere = plus(plus(requests, cuts.by_queue, -1), wanted, -1)
        used = {queue: max(min(elsewhere.get(queue, 0), quota(queue)), 0) for queue in wanted}
        excess = plus(both := plus(wanted, used), divide(one.size + sum(used.values()), both), -1)
        # Only a queue that borrows other devices could use its part to keep those.
        borrowers = (queue for queue in excess if queue in one.smallest and elsewhere.get(queue, 0) > quota(queue))
        too_small = (queue for queue in borrowers if wanted[queue] - excess[queue] < one.smallest[queue])
        return excess | {queue: wanted[queue] for queue in too_small}

    by_size = sorted(bottlenecks, key=lambda one: (one.cards.bit_count(), one.size, sum(one.confined.values())))
    for _ in by_size:
        asked = plus(requests, cuts.by_queue, -1)
        shares = divide(total, asked)
        overbooked = [one for one in by_size if _booked(cuts.left_on(one), asked, shares) > one.size]
        relieved: list[int] = []
        for one in overbooked:
            # A cut within these cards changes the shares, so their other parts are looked at again first.
            if all(cards & ~one.cards for cards in relieved) and cuts.take(one, excess_on(one, cuts.left_on(one))):
                relieved.append(one.cards)
        if not overbooked:
            break
    moving: dict[str, int] = {}
    if sum(divide(INFINITE, plus(requests, cuts.by_queue, -1)).values()) <= total:
        for one in (one for one in by_size if one.movable):
            for queue, excess in excess_on(one, plus(cuts.left_on(one), one.visiting)).items():
                moving[queue] = max(moving.get(queue, 0), min(excess, one.movable.get(queue, 0)))
    return plus(cuts.by_queue, moving)


def _booked(confined: ByQueue, asked: ByQueue, shares: ByQueue) -> int:
    """Return how much of the shares only the bottleneck's cards could serve."""
    return sum(max(amount - asked.get(queue, 0) + shares.get(queue, 0), 0) for queue, amount in confined.items())


class _Cuts:
    """What was taken off so far. It also counts for each larger set of cards."""

    def __init__(self) -> None:
        self.by_queue: dict[str, int] = {}
        self._taken: dict[tuple[str, int], int] = {}

    def left_on(self, one: Bottleneck) -> dict[str, int]:
        return add_amounts(
            {}, ((key[0], max(amount - self._taken.get(key, 0), 0)) for key, amount in one.confined.items())
        )

    def take(self, one: Bottleneck, excess: dict[str, int]) -> bool:
        """Return whether anything was taken."""
        before = sum(self.by_queue.values())
        for key, amount in sorted(one.confined.items(), key=lambda item: (item[0][1].bit_count(), item[1], item[0])):
            if (part := min(excess.get(key[0], 0), amount - self._taken.get(key, 0))) > 0:
                excess[key[0]] -= part
                add_count(self._taken, key, part)
                add_count(self.by_queue, key[0], part)
        return sum(self.by_queue.values()) > before
