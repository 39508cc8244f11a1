"""The requests of queues as far as devices can serve them, and the sets of cards that too many pods want.

Placed pods are read only once a pending pod can use just some of the cards, or there are partitions, so a uniform
cluster does not pay for them.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import reduce
from heapq import nlargest
from itertools import chain, product
from operator import and_, or_
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_amounts, add_count, exchange, keep_bounded, plus
from dra_scheduling.charges.card_index import ALL_CARDS, KEPT_ANSWERS, CardIndex, Cards
from dra_scheduling.charges.card_users import CardUser, UserReader, count_user
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.queue_sums import OTHER_SCHEDULERS, OUTSIDE_QUEUES, Figure, Stage
from dra_scheduling.charges.waiting_requests import Place, WaitingRequests
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, has_devices
from dra_scheduling.queues.bottlenecks import Bottleneck
from dra_scheduling.volumes.pod_volumes import bound_access
from dra_scheduling.volumes.topology import Access

MOST_BOTTLENECKS = 16
"""So many sets of cards are looked at, those with the largest pending requests."""
_Held = dict[tuple[str, Cards, bool], int]
"""Amounts by queue, by the cards that their pods could use, and by whether these can be evicted."""
_Limits = Mapping[str, Mapping[Cards, int]]
"""By queue, the models of which it may not have all cards, each with its limit."""
_Lines = Mapping[str, Mapping[Cards, int]]
"""By queue, its claims by the cards that their pods could use."""
_Requests = dict[tuple[str, Cards], int]


class _ModelUse(NamedTuple):
    """The answers of `models_of` for one pod, and the GPUs that its queues ever let it have."""

    optional: list[tuple[str, int, bool]]
    gpus: Cards


class UsableRequests:
    """Follows one book and one index of cards."""

    def __init__(self, book: ChargeBook, index: CardIndex, is_stuck: Callable[[Pod], bool]) -> None:
        self._book, self.index, self._tree = book, index, book.reader.sources.tree
        self._reader = UserReader(book)
        self._waiting = WaitingRequests(book, index, self._reader, is_stuck)
        book.changed_pods = set(book.pods)
        self._unread: set[ObjectKey] = set()
        self._placed: dict[ObjectKey, tuple[CardUser, str]] = {}
        self._nodes_of: dict[CardUser, dict[str, int]] = {}
        self._users_of: dict[str, dict[CardUser, int]] = {}
        """By queue, its placed pods."""
        self._held: dict[Place, _Held] = {}
        self._partitions: dict[tuple[str, bool], int] = {}
        self._limits: _Limits | None = None
        self._models: dict[tuple[CardUser, tuple[Access, ...]], _ModelUse] = {}
        self._revisions: object = None
        self._bottlenecks: list[Bottleneck] | None = None
        self.is_outdated = False
        """Set it if touched queues have other room, although no pod may have changed."""

    def waiting(self) -> WaitingRequests:
        """Return the sums of the pending pods, as the book is now."""
        book, revisions = self._book, (self.index.revision, self._tree.revision)
        if book.changed_pods or revisions != self._revisions or self.is_outdated:
            changed, book.changed_pods = book.changed_pods, set()
            if revisions != self._revisions or self.is_outdated or any(map(self._concerns_devices, changed)):
                self._bottlenecks = None
            if revisions != self._revisions:
                self._revisions, self._held, self._limits, self._models = revisions, {}, None, {}
            self.is_outdated = False
            self._waiting.refresh(changed)
            for key in changed:
                (self._unread.add if key in book.pods or key in self._placed else self._unread.discard)(key)
        return self._waiting

    def _concerns_devices(self, key: ObjectKey) -> bool:
        """Whether a changed pod has or had a part in the sums. The small pods of other schedulers have none."""
        if key in self._placed or key in self._waiting.users:
            return True
        if (entry := self._book.pods.get(key)) is None:
            return False
        return bool(entry.own.payer.queue != OTHER_SCHEDULERS or entry.claims or has_devices(entry.own.demand.most))

    def models_of(self, pods: Iterable[Pod]) -> Iterator[tuple[str, int, bool]]:
        """Yield each optional model of these pending pods with its amount, and whether the pod can use nothing else."""
        users = self.waiting().users
        for pod in pods:
            if user := users.get(pod.key):
                yield from self._model_use(user, pod).optional

    def models_anywhere(self, pod: Pod) -> dict[str, int]:
        """Return the optional models of a pending pod wherever its volumes are, since a new node may be beside them."""
        user = self.waiting().users.get(pod.key)
        return {name: amount for name, amount, _ in self._model_use(user, None).optional} if user else {}

    def _model_use(self, user: CardUser, pod: Pod | None) -> _ModelUse:
        """Return the user's models within reach of the pod's volumes. These are read anew: binding touches no entry."""
        accesses = bound_access(self._book.reader.sources.volumes, pod) if pod and pod.spec.volumes else ()
        if (known := self._models.get((user, accesses))) is not None:
            return known
        index = self.index
        near = reduce(and_, (index.meeting_any(terms) for terms in accesses if terms is not None), ALL_CARDS)
        cards = {need: near & index.usable(user.card_filter, need.resource, 1) for need in user.needs}
        allowed = near & next((user.cards(need, index, self._tree) for need in cards if need.resource == GPU), 0)
        gpus = allowed or near & index.usable(user.card_filter, GPU, 1)
        optional = [
            (need.resource, need.amount, bool(gpus) and not gpus & ~some)
            for need, some in cards.items()
            if need.is_optional and some and (some & gpus or not some & index.of(GPU))
        ]
        return keep_bounded(self._models, (user, accesses), _ModelUse(optional, allowed), KEPT_ANSWERS)

    def needs_one_of(self, pod: Pod, models: Iterable[str]) -> bool:
        """Whether a pending pod can use no GPUs but those of these models."""
        others = self._model_use(self.waiting().users[pod.key], pod).gpus
        for name in models:
            others &= ~self.index.of(name)
        return not others

    def held_partitions(self) -> Mapping[tuple[str, bool], int]:
        """Return the GPUs of the placed pods that ask for partitions, by queue and by whether they are preemptible."""
        self.waiting()
        self._read_placed()
        return self._partitions

    def takes_partitions(self, key: ObjectKey) -> bool:
        """Whether a pod asks for partitions, and for no other GPUs."""
        entry = self._book.pods.get(key)
        return entry is not None and self.index.asks_for_partitions(self._reader.of(key, entry).card_filter)

    def bottlenecks(self) -> list[Bottleneck]:
        """Return the sets of cards that pending pods or their rivals are confined to, and that cannot hold them."""
        waiting = self.waiting()
        if self._bottlenecks is None:
            self._bottlenecks, limits = [], self._model_limits()
            has_waiting = limits and (waiting.confined or any(map(waiting.has_pods, limits)))
            lines = self._lines_of(limits) if has_waiting else {}
            confined = {**self._beyond_limits(limits, lines), **waiting.confined} if limits else waiting.confined
            if confined:
                self._read_placed()
                asked = ((sum(some.values()), sorted(some.items()), place) for place, some in confined.items())
                places = [one[-1] for one in nlargest(MOST_BOTTLENECKS, asked)]
                places += sorted(self._widened(places) - {*places})[: MOST_BOTTLENECKS - len(places)]
                self._bottlenecks += filter(None, (self._bottleneck(*one, limits, lines) for one in places))
        return self._bottlenecks

    def _widened(self, places: Iterable[Place]) -> set[Place]:
        """Return each set of cards together with those that a pod on it could use, unless that makes all cards.

        A running pod may be confined too. If only waiting pods counted, its queue would have a share of cards that it
        cannot use, and that share would keep the pod from being reclaimed.
        """
        found = set[Place]()
        for resource, cards in places:
            everything = self.index.of(resource) & self.index.uncordoned()
            wider = (cards | some for _, some, may_go in self._held_on((resource, cards)) if may_go)
            found.update((resource, one) for one in wider if everything & ~one)
        return found

    def _model_limits(self) -> _Limits:
        tree, found = self._tree, dict[str, dict[Cards, int]]()
        if self._limits is None:
            for name, queue in product(tree.models.of_gpu, tree.attached):
                limit = min(tree.terms(one).allowance(name).limit for one in tree.path(queue))
                cards = self.index.of(name)
                if limit < self.index.amount(cards):
                    found.setdefault(queue, {})[cards] = limit
            self._limits = found
        return self._limits

    def _beyond_limits(self, limits: _Limits, lines: _Lines) -> dict[Place, dict[str, int]]:
        """Return the cards that are left to waiting queues at their limit of one model or of all, with the amounts."""
        found: dict[Place, dict[str, int]] = {}
        for queue in filter(self._waiting.has_pods, limits):
            for closed in (*limits[queue], reduce(or_, limits[queue])):
                cards = self.index.of(GPU) & self.index.uncordoned() & ~closed
                if cards and (amount := self._needed_of(cards, lines[queue], limits[queue])) > 0:
                    found.setdefault((GPU, cards), {})[queue] = amount
        return found

    def _lines_of(self, queues: Iterable[str]) -> _Lines:
        """Return what these queues claim of GPUs, for placed and pending pods alike."""
        self._read_placed()
        everything, found = self.index.of(GPU), {queue: dict[Cards, int]() for queue in queues}
        waiting = (
            (queue, cards, amount)
            for (name, cards), by_queue in self._waiting.confined.items()
            for queue, amount in (by_queue.items() if name == GPU else ())
        )
        placed = ((queue, cards, amount) for (queue, cards, _), amount in self._held_on((GPU, everything)).items())
        for queue, cards, amount in chain(waiting, placed):
            if queue in found:
                add_count(found[queue], cards, amount)
        for queue, lines in found.items():
            asked, ruled_out = (
                one.get(self._tree.leaf(queue), Figure.REQUESTED).get(GPU, 0)
                for one in (self._book.sums, self._waiting.ruled_out)
            )
            add_count(lines, everything, max(asked - ruled_out - sum(lines.values()), 0))
        return found

    def _needed_of(self, cards: Cards, lines: Mapping[Cards, int], limits: Mapping[Cards, int]) -> int:
        """Return how much of a queue's claim needs these cards, since no other GPUs can serve it within the limits."""

        def room(some: Iterable[Cards]) -> int:
            others, found = reduce(or_, some, 0) & self.index.of(GPU) & ~cards, 0
            for model, limit in limits.items():
                found += min(limit, self.index.amount(others & model))
                others &= ~model
            return found + self.index.amount(others)

        able, apart = [one for one in lines if one & cards], [one for one in lines if not one & cards]
        # Pods that cannot use these cards need none of them, but take their part of the others.
        left = room(lines) - min(sum(lines[one] for one in apart), room(apart))
        return sum(lines[one] for one in able) - min(room(able), left)

    def _bottleneck(self, resource: str, cards: Cards, limits: _Limits, lines: _Lines) -> Bottleneck | None:
        size, others = self.index.amount(cards, resource), ~cards
        confined: _Requests = {}
        visitors: _Requests = {}
        fixed: dict[str, dict[Cards, int]] = {}
        for (name, some), by_queue in self._waiting.confined.items():
            if name == resource and not some & others:
                confined.update({(queue, some): one for queue, one in by_queue.items() if queue in self._tree.attached})
        for (queue, some, may_go), amount in self._held_on((resource, cards)).items():
            if queue in self._tree.attached and (may_go or not some & others):
                add_count(visitors if some & others else confined, (queue, some), amount)
            elif not may_go:
                size -= amount
                add_count(fixed.setdefault(queue, {}), some, amount)
        for queue, own in lines.items() if resource == GPU else ():
            able = {some: amount for some, amount in own.items() if some & cards}
            flexible = plus({some: able[some] for some in able if some & others}, fixed.get(queue, {}), -1)
            counted = sum(able.values()) - sum(flexible.values())
            _confine(queue, self._needed_of(cards, own, limits[queue]) - counted, flexible, confined, visitors)
        if sum(confined.values()) + sum(visitors.values()) <= size:
            return None
        idle = {some: self._idle(resource, some & others) for some in {some for _, some in visitors}}
        movable: dict[str, int] = {}
        for (queue, some), amount in visitors.items():
            add_count(movable, queue, min(amount, idle[some]))
        visiting = add_amounts({}, ((queue, amount) for (queue, _), amount in visitors.items()))
        outside = {queue for queue, _ in confined} - {queue for queue, *_ in self._held_on((resource, cards))}
        # A pod that runs elsewhere counts too, or its eviction could raise the share, and be undone by its replacement.
        smallest = {one: self._waiting.smallest(one, (resource, cards), self._users_of.get(one, ())) for one in outside}
        return Bottleneck(resource, cards, max(size, 0), confined, visiting, movable, smallest)

    def _idle(self, resource: str, cards: Cards) -> int:
        size = self.index.amount(cards, resource)
        return max(size - sum(self._held_on((resource, cards)).values()), 0) if size < INFINITE else 0

    def _held_on(self, place: Place) -> _Held:
        if (found := self._held.get(place)) is None:
            found = keep_bounded(self._held, place, {}, 16 * MOST_BOTTLENECKS)
            for user, nodes in self._nodes_of.items():
                self._count(user, nodes, {place: found})
        return found

    def _read_placed(self) -> None:
        sources = self._book.reader.sources
        while self._unread:
            key, now = self._unread.pop(), None
            if (entry := self._book.pods.get(key)) is not None and entry.own.payer.stage <= Stage.PROMISED:
                place = sources.placements.commitment_of(key) or (sources.holds.get(key) if sources.holds else None)
                now = (user, place.node) if place and (user := self._reader.of(key, entry)).needs else None
            if (before := exchange(self._placed, key, now)) != now:
                for (user, node), step in ((one, step) for one, step in ((before, -1), (now, 1)) if one):
                    if not add_count(self._nodes_of.setdefault(user, {}), node, step) and not self._nodes_of[user]:
                        del self._nodes_of[user]
                    count_user(self._users_of, user, step)
                    self._count(user, {node: step}, self._held)
                    if self.index.asks_for_partitions(user.card_filter):
                        amount = sum(need.amount for need in user.needs if need.resource == GPU)
                        add_count(self._partitions, (user.queue, user.is_preemptible), step * amount)

    def _count(self, user: CardUser, nodes: Mapping[str, int], sums: Mapping[Place, _Held]) -> None:
        """Add pods to the sums of the cards that they are on. One that could not start there again is in no sum."""
        may_go = user.is_preemptible and user.queue not in OUTSIDE_QUEUES
        for need in user.needs if sums else ():
            usable = user.cards(need, self.index, self._tree)
            for (resource, cards), held in sums.items():
                if resource == need.resource and (inside := usable & cards):
                    count = sum(count for node, count in nodes.items() if self.index.on(node) & inside)
                    add_count(held, (user.queue, usable, may_go), count * need.amount)


def _confine(queue: str, needed: int, lines: Mapping[Cards, int], confined: _Requests, visitors: _Requests) -> None:
    """Count so much of a queue's lines as confined to a bottleneck's cards, those with the least choice first.

    Each part keeps the cards of its line. A cut then counts in every bottleneck that has a part of that line.
    """
    for cards in sorted(lines, key=lambda one: (one.bit_count(), one)):
        if (part := min(lines[cards], needed)) > 0:
            needed -= part
            add_count(confined, (queue, cards), part)
            add_count(visitors, (queue, cards), -min(part, visitors.get((queue, cards), 0)))
