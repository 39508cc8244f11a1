"""Gives the quota that non-preemptible pods leave to replicas, in their order. One that does not fit is skipped.

The result depends only on the replicas and on the room. Most changes show by themselves that nobody else's answer
changes; after the others, all replicas below the same top queue are judged again.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from operator import attrgetter
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.model.ids import ObjectKey

Needs = dict[tuple[str, str], int]
"""By queue and resource, for the quotas that are not unlimited."""


class ReplicaRank(NamedTuple):
    """The lowest gets quota first."""

    role: RolloutRole
    is_further: bool
    """Whether another replica of its service comes before it."""
    is_unready: bool
    founded: str
    """When the service of a first replica was created, so that it keeps its quota when its pods are replaced."""
    created: str
    job: tuple[str, ...]
    part: int


class PlacedReplica(NamedTuple):
    """Pods that are protected together, and only if the pod `after` is. `shared` has the claims with several users."""

    rank: ReplicaRank
    top_queue: str
    pods: tuple[ObjectKey, ...]
    own: Needs
    shared: dict[ObjectKey, Needs]
    after: ObjectKey | None = None


class ReplicaQuota:
    """The replicas below one top queue, each by its first pod."""

    def __init__(self, flip: Callable[[tuple[ObjectKey, ...]], object]) -> None:
        """`flip` is called with the pods that gain or lose their protection."""
        self.replicas: dict[ObjectKey, PlacedReplica] = {}
        self.protected: dict[ObjectKey, PlacedReplica] = {}
        self._flip = flip
        self._new: dict[ObjectKey, PlacedReplica] = {}
        self._room: dict[str, dict[str, int]] = {}
        self.used = Counter[tuple[str, str]]()
        self._claims: dict[ObjectKey, int] = {}
        self._last: tuple[object, ...] = ()
        """No protected replica has a higher rank."""
        self._has_freed = False

    def add(self, replica: PlacedReplica) -> None:
        """Let a replica take part from the next `settle` on."""
        self.replicas[replica.pods[0]] = self._new[replica.pods[0]] = replica

    def remove(self, replica: PlacedReplica) -> None:
        """Forget a replica that was settled."""
        del self.replicas[replica.pods[0]]
        if replica.pods[0] in self.protected:
            self._count(replica, -1)
            self._has_freed = True

    def settle(self, queues: Collection[str], left: Callable[[str, str], int]) -> None:
        """Follow the changes. `left` returns the unused part of a quota, which may have changed in these queues."""
        new, self._new = sorted(self._new.values(), key=attrgetter("rank")), {}
        quotas = {key for one in new for needs in (one.own, *one.shared.values()) for key in needs}
        is_outdated = any(one.shared for one in new)
        quotas.update((queue, name) for queue in queues for name in self._room.get(queue, ()))
        for queue, name in quotas:
            room, used = self._room.setdefault(queue, {}), self.used[queue, name]
            now = max(left(queue, name) + used, 0)
            self._has_freed |= now > room.get(name, now)
            is_outdated |= now < used
            room[name] = now
        is_outdated |= self._has_freed and len(self.protected) + len(new) < len(self.replicas)
        self._has_freed = False
        if is_outdated or not all(self._admit(one) or one.rank > self._last for one in new):
            for one in list(self.protected.values()):
                self._count(one, -1)
            self._last = ()
            for one in sorted(self.replicas.values(), key=attrgetter("rank")):
                self._admit(one)

    def _admit(self, replica: PlacedReplica) -> bool:
        if replica.after is not None and replica.after not in self.protected:
            return False
        needs = sum(map(Counter, self._unpaid(replica)), Counter(replica.own)) if replica.shared else replica.own
        if any(self.used[key] + amount > self._room[key[0]][key[1]] for key, amount in needs.items()):
            return False
        self._count(replica, 1)
        self._last = max(self._last, replica.rank)
        return True

    def _unpaid(self, replica: PlacedReplica) -> Iterator[Needs]:
        return (needs for claim, needs in replica.shared.items() if claim not in self._claims)

    def _count(self, replica: PlacedReplica, sign: int) -> None:
        # A shared claim comes with its first user, and goes with its last.
        parts = [replica.own, *self._unpaid(replica)]
        for claim in replica.shared:
            add_count(self._claims, claim, sign)
        for needs in (*parts, *self._unpaid(replica)):
            for key, amount in needs.items():
                self.used[key] += sign * amount
        if sign > 0:
            self.protected[replica.pods[0]] = replica
        else:
            del self.protected[replica.pods[0]]
        self._flip(replica.pods)
