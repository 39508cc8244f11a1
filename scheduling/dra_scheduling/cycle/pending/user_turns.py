"""The order within a queue that has `fairSharing`: priority, then the user's share, then the usual sort key.

Each user has a heap, and only their first pods are compared. So a placement moves one user, and none of the backlog.

A pod for which a node was launched has had its turn, and stays ahead until it starts. Reservations go by turns too,
even to a new job, but a job that needs several devices, or none, keeps its reservation until it starts.
"""

from collections.abc import Container, Sequence
from typing import Any

from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.charges.device_measure import ONE_DEVICE
from dra_scheduling.charges.user_shares import UserShares
from dra_scheduling.cycle.pending.sort_keys import JobSortKey
from dra_scheduling.queues.amounts import NODE_RESOURCES, Amounts
from dra_scheduling.queues.users import NO_USER, User

Turn = tuple[Any, ...]
_SHARE_AT = JobSortKey._fields.index("fullness")


def turn_of(shares: UserShares, key: JobSortKey, user: User | None) -> Turn:
    """Return the sort key with the user's share in it."""
    share = -1.0 if user is None or user == NO_USER else shares.dominant(user)[0]
    return *key[:_SHARE_AT], share, *key[_SHARE_AT:]


def gathers_room(demand: Amounts) -> bool:
    """Whether a job keeps its reservation against other users. One that needs a single device has nothing to lose.

    Shares change with each pod that ends, so a larger job would lose the room again and again before it is complete.
    """
    return not 0 < max((one for name, one in demand.items() if name not in NODE_RESOURCES), default=0) <= ONE_DEVICE


class UserHeap(KeyedHeap[str, JobSortKey]):
    """A heap of pods in which users take turns. It is filled by `add`."""

    def __init__(self, shares: UserShares) -> None:
        super().__init__()
        self._shares = shares
        self._users: dict[str, User] = {}
        self._lines: dict[User, KeyedHeap[str, JobSortKey]] = {}
        self._firsts: KeyedHeap[User, Turn] = KeyedHeap()
        self._outdated: set[User] = set()
        self._changes: Sequence[User] = ()
        self._read = 0

    def add(self, uid: str, key: JobSortKey, user: User | None) -> None:
        """Add a pod, or move it."""
        self.discard(uid)
        self._current[uid] = key, uid
        user = self._users[uid] = user or NO_USER
        self._lines.setdefault(user, KeyedHeap()).push(uid, key)
        self._outdated.add(user)

    def discard(self, key: str) -> None:
        """Remove the pod if it is there."""
        if (user := self._users.pop(key, None)) is None:
            return
        super().discard(key)
        self._lines[user].discard(key)
        self._outdated.add(user)
        if not self._lines[user]:
            del self._lines[user]
            self._firsts.discard(user)
            self._outdated.discard(user)

    def peek(self) -> tuple[JobSortKey, str]:
        """Return the sort key and UID of the pod whose turn it is."""
        return self._lines[self._ranked().peek()[1]].peek()

    def first_except(self, users: Container[User | None]) -> tuple[JobSortKey, str] | None:
        """Like `peek`, among the pods of all other users."""
        return next((self._lines[user].peek() for _, user in self._ranked().in_order() if user not in users), None)

    def _ranked(self) -> KeyedHeap[User, Turn]:
        changes = self._shares.refresh()
        are_few = changes is self._changes and len(changes) - self._read < len(self._lines)
        self._outdated.update(changes[self._read :] if are_few else self._lines)
        self._changes, self._read = changes, len(changes)
        outdated, self._outdated = self._outdated, set()
        for user in outdated:
            if line := self._lines.get(user):
                self._firsts.push(user, turn_of(self._shares, line.peek()[0], user))
        return self._firsts


def with_pod(
    heap: KeyedHeap[str, JobSortKey] | None, shares: UserShares, uid: str, key: JobSortKey, user: User | None
) -> KeyedHeap[str, JobSortKey]:
    """Add a pod to the heap and return that. The first pod that has a user makes it a `UserHeap`."""
    if not isinstance(heap, UserHeap):
        plain: KeyedHeap[str, JobSortKey] = KeyedHeap() if heap is None else heap
        if user is None:
            plain.push(uid, key)
            return plain
        heap = UserHeap(shares)
        for its_key, other in plain:
            heap.add(other, its_key, None)
    heap.add(uid, key, user)
    return heap
