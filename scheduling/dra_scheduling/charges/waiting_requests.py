"""What pending pods can claim: nothing if they can never start, and otherwise only the cards that they could use.

A pod can never start if no node would hold it, its queues never have room for it, or the index of blocked pods
says so. A gang cannot if that is so of its minimum.

Nor can a gang whose minimum exceeds the devices, those of each required topology domain, or its queue's limit.
One that has reserved nodes and is to get new ones besides does not exceed the devices.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from operator import and_, or_
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_amounts, add_count, exchange, grouped_by, keep_bounded, move_member, plus
from dra_scheduling.charges.card_index import ALL_CARDS, KEPT_ANSWERS, CardFilter, CardIndex, Cards
from dra_scheduling.charges.card_users import CardUser, DeviceNeed, UserReader, count_user
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import ChargeRange
from dra_scheduling.charges.entries import PodEntry
from dra_scheduling.charges.queue_sums import ChargeEntry, Figure, Payer, QueueSums, Stage
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, OWN_PODS, Amounts
from dra_scheduling.queues.share_balance import WaitingJobs

NO_CARD = CardFilter()
Place = tuple[str, Cards]
"""A resource, and some of its cards."""
_Unit = tuple[str, JobKey | CardUser]
"""A queue with a gang, or with equal pods that start alone."""


class _Line(NamedTuple):
    """Requests of one queue that can use the same cards."""

    resource: str
    cards: Cards
    is_preemptible: bool
    is_optional: bool


class _Size(NamedTuple):
    """What a job needs of a resource at once, what its largest pod needs, and the cards that all its pods can use."""

    resource: str
    job: int
    pod: int
    cards: Cards


class WaitingRequests:
    """The sums of the pending pods. Work grows with the pods that change, and with the kinds of pods if nodes do."""

    def __init__(self, book: ChargeBook, index: CardIndex, reader: UserReader, is_stuck: Callable[[Pod], bool]) -> None:
        self._book, self._index, self._reader, self._is_stuck = book, index, reader, is_stuck
        self._sources, self._tree = book.reader.sources, book.reader.sources.tree
        self.users: dict[ObjectKey, CardUser] = {}
        self.confined: dict[Place, dict[str, int]] = {}
        """By queue, the claims of pods that can use only some cards of a resource."""
        self.optional, self.ruled_out = QueueSums(), QueueSums()
        """What pods request of the models that they may get, and the requests that claim no share."""
        self.restricted: set[str] = set()
        """The queues that may have a part in these sums."""
        self._units: dict[ObjectKey, _Unit] = {}
        self._members: dict[_Unit, dict[CardUser, int]] = {}
        self._users_of: dict[str, dict[CardUser, int]] = {}
        self._of_unit: dict[_Unit, dict[_Line, int]] = {}
        self._of_queue: dict[str, dict[_Line, int]] = {}
        self._sizes_of_unit: dict[_Unit, dict[_Size, int]] = {}
        self._sizes_of_queue: dict[str, dict[_Size, int]] = {}
        self._unsized: set[_Unit] = set()
        """Sizes are seldom needed, and are brought up to date only then."""
        self._confined_of: dict[str, dict[Place, int]] = {}
        self._doubtful: dict[str, set[_Unit]] = {}
        """By queue, the gangs that can start only without some of their pending members."""
        self._lines: dict[CardUser, list[tuple[_Line, DeviceNeed]]] = {}
        self._revisions: object = None
        self._mark = 0

    def refresh(self, pods: Iterable[ObjectKey]) -> None:
        """Follow these pods, the cards and the tree. Queues whose sums change count as touched in the book."""
        units = self._follow(pods)
        if self._revisions != (revisions := (self._index.revision, self._tree.revision)):
            self._revisions, self._lines = revisions, {}
            units.update(self._members)
            for sums in (self.optional, self.ruled_out):
                sums.set_paths(self._tree.attached)
        touched: list[str] = []
        if self.restricted or self._doubtful:
            self._mark, touched = self._book.touched_queues.since(self._mark)
        for queue in touched if self._doubtful else ():
            units.update(self._doubtful.get(queue, ()))
        for unit in units:
            is_known = unit in self._members or unit in self._sizes_of_unit
            (self._unsized.add if is_known else self._unsized.discard)(unit)
            now = self._claims_of(unit) if unit in self._members else {}
            if (before := exchange(self._of_unit, unit, now or None) or {}) != now:
                exchange(self._of_queue, unit[0], plus(plus(self._of_queue.get(unit[0], {}), before, -1), now) or None)
        for queue in {*touched, *(queue for queue, _ in units)}:
            self._sum_up(queue)

    def has_pods(self, queue: str) -> bool:
        """Whether pods of the queue wait for devices."""
        return queue in self._of_queue

    def smallest(self, queue: str, place: Place, placed: Iterable[CardUser]) -> int:
        """Return the least that one of the queue's pending or `placed` pods would take there; 0 if none can."""
        resource, cards = place
        lines = (one for user in (*self._users_of.get(queue, ()), *placed) for one in self._lines_of(user))
        return min((need.least for line, need in lines if line.resource == resource and line.cards & cards), default=0)

    def beside(self, pods: Sequence[ObjectKey], resource: str) -> Iterator[WaitingJobs]:
        """Yield the other jobs that could use any room which suits these pods: their pods are no larger or choosier.

        A job that asks for more makes its own case, and counts these pods then.
        """
        while self._unsized:
            unit = self._unsized.pop()
            now = self._sizes(unit, self._members.get(unit, {}))
            before = exchange(self._sizes_of_unit, unit, now or None) or {}
            step = plus(now, before, -1)
            exchange(self._sizes_of_queue, unit[0], plus(self._sizes_of_queue.get(unit[0], {}), step) or None)
        own = Counter(self.users[key] for key in pods if key in self.users)
        needs = [one for user in own for one in self._lines_of(user) if one[0].resource == resource]
        if not needs:
            return
        largest, cards = max(need.amount for _, need in needs), reduce(or_, (line.cards for line, _ in needs))
        unit = next(self._units[key] for key in pods if key in self._units)
        others = self._sizes(unit, plus(self._members[unit], own, -1), has_minimum=True)
        change = plus(others, self._sizes_of_unit.get(unit, {}), -1)
        for queue, sizes in self._sizes_of_queue.items():
            for size, count in (plus(sizes, change) if queue == unit[0] else sizes).items():
                if size.resource == resource and size.pod <= largest and not cards & ~size.cards:
                    yield WaitingJobs(size.job, queue, count)

    def _sizes(self, unit: _Unit, members: Mapping[CardUser, int], *, has_minimum: bool = False) -> dict[_Size, int]:
        """Return how many jobs of each size the members are. A gang below its minimum is one job with all of them."""
        job = self._sources.jobs.get(unit[1]) if isinstance(unit[1], JobKey) else None
        if job is not None and job.root.constraint.required_topology_level:
            # Only a search could tell whether the room is in one domain.
            return {}
        is_whole = job is not None and not has_minimum and not job.root.is_satisfied(self._sources.jobs.counts(job))
        found: dict[_Size, int] = {}
        for user, count in members.items():
            for line, need in self._lines_of(user):
                if count > 0 and need.amount and line.cards and line in self._of_unit.get(unit, ()):
                    add_count(found, _Size(need.resource, need.amount, need.amount, line.cards), count)
        if not is_whole:
            return found
        totals = add_amounts({}, ((size.resource, size.pod * count) for size, count in found.items()))
        return {
            _Size(name, totals[name], max(one.pod for one in some), reduce(and_, (one.cards for one in some))): 1
            for name, some in grouped_by(found, lambda one: one.resource).items()
        }

    def _follow(self, pods: Iterable[ObjectKey]) -> set[_Unit]:
        units, entries = set[_Unit](), self._book.pods
        for key in pods:
            if key in self.users:
                units.add(self._remove(key))
            entry = entries.get(key)
            if entry is not None and entry.own.payer.stage is Stage.PENDING and (unit := self._add(key, entry)):
                units.add(unit)
        return units

    def _remove(self, key: ObjectKey) -> _Unit:
        unit, user = self._units.pop(key), self.users.pop(key)
        count_user(self._users_of, user, -1)
        if not add_count(self._members[unit], user, -1) and not self._members[unit]:
            del self._members[unit]
            if self._doubtful:
                self._note_doubt(unit, is_doubtful=False)
        return unit

    def _add(self, key: ObjectKey, entry: PodEntry) -> _Unit | None:
        if (pod := self._sources.placements.pods.get(key)) is None:
            return None
        user, job = self._reader.of(key, entry), self._sources.jobs.group_of(pod)
        gang = job.key if job is not None and job.is_gang else None
        if not (user.needs or gang):
            return None
        if self._is_stuck(pod):
            user = replace(user, card_filter=NO_CARD)
        self.users[key] = user
        self._units[key] = unit = user.queue, gang or user
        add_count(self._members.setdefault(unit, {}), user, 1)
        count_user(self._users_of, user, 1)
        return unit

    def _note_doubt(self, unit: _Unit, *, is_doubtful: bool) -> None:
        queue = unit[0]
        was = unit in self._doubtful.get(queue, ())
        move_member(self._doubtful, unit, queue if was else None, queue if is_doubtful else None)

    def _lines_of(self, user: CardUser) -> list[tuple[_Line, DeviceNeed]]:
        if (found := self._lines.get(user)) is None:
            cards = {need: self._cards_for(user, need) for need in user.needs}
            can_start = all(some for need, some in cards.items() if need.least and not need.is_optional)
            found = [
                (_Line(need.resource, some if can_start else 0, user.is_preemptible, need.is_optional), need)
                for need, some in cards.items()
            ]
            keep_bounded(self._lines, user, found, KEPT_ANSWERS)
        return found

    def _cards_for(self, user: CardUser, need: DeviceNeed) -> Cards:
        index = self._index
        if need.least > user.bound(self._tree, need.resource):
            return 0
        if not index.of(need.resource):
            # There is nothing to divide, and new nodes may suit the pod.
            return 0 if need.resource in self._tree.models.by_name else ALL_CARDS
        cards = user.cards(need, index, self._tree)
        return ALL_CARDS if cards and not index.of(need.resource) & index.uncordoned() & ~cards else cards

    def _claims_of(self, unit: _Unit) -> dict[_Line, int]:
        members, can_start = self._members[unit], True
        if isinstance(gang := unit[1], JobKey):
            job = self._sources.jobs.get(gang)
            level = job.root.constraint.required_topology_level if job else ""
            grows = gang in self._book.reserving and bool(self._sources.instance_types)
            is_doubtful = not self._can_start(members, 0, level, grows=grows)
            self._note_doubt(unit, is_doubtful=is_doubtful)
            if is_doubtful and job is not None:
                # The members include the stand-ins of those that are created later.
                whole = self._sources.jobs.whole(job)
                surplus = sum(members.values()) - whole.root.lacking(self._sources.jobs.counts(job))
                can_start = self._can_start(members, max(surplus, 0), level, grows=grows)
        found: dict[_Line, int] = {}
        for user, count in members.items():
            for line, need in self._lines_of(user):
                add_count(found, line if can_start else line._replace(cards=0), count * need.amount)
        return found

    def _can_start(self, members: Mapping[CardUser, int], surplus: int, level: str, *, grows: bool) -> bool:
        """Whether the cards of one domain and the queues could hold a gang without so many of its members."""
        sizes: dict[str, list[tuple[int, int]]] = {}
        cards: dict[str, Cards] = {}
        for user, count in members.items():
            for line, need in self._lines_of(user):
                if need.least and not need.is_optional:
                    sizes.setdefault(need.resource, []).append((need.least if line.cards else INFINITE, count))
                    # `ALL_CARDS` would include those of cordoned nodes.
                    own = line.cards and user.cards(need, self._index, self._tree)
                    cards[need.resource] = cards.get(need.resource, 0) | own
        for resource, some in sizes.items():
            least, left_out = 0, surplus
            for size, count in sorted(some, reverse=True):
                least += size * max(count - left_out, 0)
                left_out = max(left_out - count, 0)
            usable = cards[resource] & self._index.of(resource)
            room = INFINITE if grows else self._index.most_in_domain(usable, level, resource) or INFINITE
            if least >= INFINITE or least > min(room, next(iter(members)).bound(self._tree, resource)):
                return False
        return True

    def _sum_up(self, queue: str) -> None:
        lines = self._of_queue.get(queue, {})
        if any(one.cards != ALL_CARDS or not one.is_preemptible or self._tree.models for one in lines):
            self.restricted.add(queue)
        elif queue in self.restricted:
            self.restricted.remove(queue)
        else:
            return
        claims = {line: amount for line, amount in lines.items() if line.cards}
        optional, ruled_out, confined = dict[str, int](), dict[str, int](), dict[Place, int]()
        for room, bounded in self._ceilings(queue, claims):
            _cut_to(room, claims, bounded)
        for line, amount in lines.items():
            if line.is_optional and line.cards:
                add_count(optional, line.resource, amount)
            if line.cards or not line.is_optional:
                add_count(ruled_out, line.resource, amount - claims.get(line, 0))
            if line.cards > 0:
                add_count(confined, line[:2], claims[line])
        self._set(self.optional, queue, optional)
        self._set(self.ruled_out, queue, ruled_out)
        before = exchange(self._confined_of, queue, confined or None)
        for place, step in plus(confined, before or {}, -1).items():
            if not add_count(self.confined.setdefault(place, {}), queue, step) and not self.confined[place]:
                del self.confined[place]

    def _ceilings(self, queue: str, lines: Mapping[_Line, int]) -> Iterator[tuple[int, list[_Line]]]:
        """Yield the room below each ceiling that the division knows nothing of, with the lines that it applies to."""
        tree, sums = self._tree, self._book.sums
        for resource in sorted({one.resource for one in lines if not one.is_preemptible}.union(tree.models.of_gpu)):
            terms = [tree.terms(one).allowance(resource) for one in tree.path(queue)]
            quota = min(tree.quota_to_keep(one, resource) for one in tree.path(queue))
            quota -= sums.kept(queue).get(resource, 0)
            if (pool := tree.remainder.unnamed.get((queue, resource))) and not all(one.is_preemptible for one in lines):
                quota = min(quota, tree.remainder.free(pool, sums.kept))
            yield quota, [one for one in lines if one.resource == resource and not one.is_preemptible]
            if resource in tree.models.of_gpu and (own := self._index.of(resource)):
                others = self._index.of(GPU) & ~own
                tied = [one for one in lines if one.resource == GPU and not one.cards & others]
                yield quota, [one for one in tied if not one.is_preemptible]
                yield min(one.limit for one in terms) - sums.get(queue, Figure.STAYING).get(resource, 0), tied

    def _set(self, sums: QueueSums, queue: str, amounts: Amounts) -> None:
        if (before := sums.get(queue + OWN_PODS, Figure.REQUESTED)) != amounts:
            payer = Payer(queue, Stage.PENDING)
            sums.replace(*(ChargeEntry(payer, ChargeRange.exactly(one)) for one in (before, amounts)))
            if queue in self._tree.attached:
                self._book.touched_queues.add(queue)


def _cut_to(room: int, claims: dict[_Line, int], lines: list[_Line]) -> None:
    """Let these lines claim no more than the room, those with most cards first."""
    for line in sorted(
        lines, key=lambda one: (one.cards > 0, -one.cards.bit_count(), one.is_preemptible, claims[one], one)
    ):
        claims[line] = min(claims[line], max(room, 0))
        room -= claims[line]
