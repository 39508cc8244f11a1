"""Sets of equal jobs that wait for room. What the first of a set is refused, the others would be refused too.

Only the first has attempts, and a release wakes it only if counting finds room or it may evict. An attempt for every
waiting job would make the cost grow with the square of the backlog.
"""

from collections.abc import Iterator, Sequence
from math import inf

from dra_deprecated.old_members import OldAttribute
from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.basics.mappings import grouped, move_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.pending.queue_state import EquivalenceKey, QueueEntry, SetSeat, SetTerms
from dra_scheduling.cycle.pending.sort_keys import JobSortKey
from dra_scheduling.jobs.members.membership import member_rank

MOST_SETS = 256
"""Every release costs a look at each set. Jobs of further kinds wait by themselves."""
_HELPS_ANY_JOB = ~(ClusterEvent.POD | ClusterEvent.MEMBERS | ClusterEvent.CLAIMS | ClusterEvent.VOLUMES)
_NEW_TERMS = ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.CLASSES | ClusterEvent.QUEUES | ClusterEvent.SUPPLY


class WaitingSet:
    """Equal jobs that wait as one. `jobs` has the entries of each by the UID of its first pod."""

    __slots__ = ("jobs", "likeness", "order", "terms")

    def __init__(self, likeness: EquivalenceKey, terms: SetTerms) -> None:
        self.likeness, self.terms = likeness, terms
        self.jobs: dict[str, list[QueueEntry]] = {}
        self.order: KeyedHeap[str, JobSortKey] = KeyedHeap()

    @property
    def first(self) -> list[QueueEntry]:
        """The entries of the job that is first in the order of the loop."""
        return self.jobs[self.order.peek()[1]]

    def add(self, seat: SetSeat, entries: list[QueueEntry]) -> None:
        """Take in a job."""
        self.jobs[seat.first] = entries
        self.order.push(seat.first, seat.turn)


class WaitingSets:
    """The sets of one queue of pods. `change` is what has happened since they were last looked at."""

    is_stirred = OldAttribute("is_dirty")

    def __init__(self, terms: Sequence[tuple[EquivalenceKey, SetTerms]], entries: Sequence[QueueEntry]) -> None:
        self._sets = {likeness: WaitingSet(likeness, one.copy()) for likeness, one in terms}
        self._by_owner: dict[tuple[str, str, str], set[tuple[EquivalenceKey, str]]] = {}
        self.change = ClusterEvent.NOTHING
        self.new_terms = ClusterEvent.NOTHING
        """The part of `change` that is rare, and may change why a job waits."""
        for seat, own in grouped((one.seat, one) for one in entries if one.seat is not None).items():
            self.join(seat, own)

    def __len__(self) -> int:
        return len(self._sets)

    def __iter__(self) -> Iterator[WaitingSet]:
        return iter(self._sets.values())

    @property
    def state(self) -> tuple[tuple[EquivalenceKey, SetTerms], ...]:
        """With the seats of the entries, the state from which they can be made again."""
        return tuple((one.likeness, one.terms.copy()) for one in self)

    def next_time(self) -> float:
        """Return when the sets are to be looked at; infinite if there are none."""
        return 0.0 if self.is_dirty else min([one.terms.due for one in self._sets.values()], default=inf)

    def note(self, change: ClusterEvent, *, is_of_object: bool = False) -> None:
        """Take note of a change. The end of a hold may pass for that of a node, but leaves the nodes as they are."""
        if self._sets:
            self.change |= change & _HELPS_ANY_JOB
            self.new_terms |= change & _NEW_TERMS if is_of_object else ClusterEvent.NOTHING

    def take_changes(self) -> tuple[ClusterEvent, ClusterEvent]:
        """Return `change` and `new_terms`, and start both again."""
        found = self.change, self.new_terms
        self.change = self.new_terms = ClusterEvent.NOTHING
        return found

    @property
    def is_dirty(self) -> bool:
        """Whether a change may have helped a job."""
        return bool(self.change and self._sets)

    def of(self, entry: QueueEntry) -> WaitingSet | None:
        """Return the set in which the pod waits."""
        return None if entry.seat is None else self._sets[entry.seat.likeness]

    def of_owner(self, owner: tuple[str, str, str]) -> list[QueueEntry]:
        """Return one entry of each job with this key or controller."""
        found = self._by_owner.get(owner)
        return [self._sets[likeness].jobs[uid][0] for likeness, uid in sorted(found)] if found else []

    def has_room_for(self, likeness: EquivalenceKey) -> bool:
        """Whether such a job can join."""
        return likeness in self._sets or len(self._sets) < MOST_SETS

    def join(self, seat: SetSeat, entries: Sequence[QueueEntry]) -> WaitingSet:
        """Let the pods of a job, which are in no set, wait with equal jobs; return their set."""
        if (found := self._sets.get(seat.likeness)) is None:
            found = self._sets[seat.likeness] = WaitingSet(seat.likeness, SetTerms())
        for entry in entries:
            entry.seat = seat
        for owner in seat.owners:
            move_member(self._by_owner, (seat.likeness, seat.first), None, owner)
        found.add(seat, sorted(entries, key=lambda one: (one.uid != seat.first, member_rank(one.pod))))
        return found

    def leave(self, seat: SetSeat) -> list[QueueEntry]:
        """Take a job out of its set, and return its entries."""
        found = self._sets[seat.likeness]
        entries = found.jobs.pop(seat.first)
        found.order.discard(seat.first)
        for entry in entries:
            entry.seat = None
        for owner in seat.owners:
            move_member(self._by_owner, (seat.likeness, seat.first), owner, None)
        if not found.jobs:
            del self._sets[seat.likeness]
        return entries


keep_old_names(__name__)
