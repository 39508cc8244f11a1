"""Gives the quota that non-preemptible pods leave to replicas, in their order. One that does not fit is skipped.

A service's first replica can also get the quota of later non-preemptible replicas, which then borrow: they *cede* it.

The result depends only on the replicas and on the room. Most changes show by themselves that nobody else's answer
changes; after the others, all replicas below the same top queue are judged again.

Each service's first replica comes before any second, and the service that ran first before the others, ready or not. A
waiting replica within quota that names no priority passes the reservations of its queue's training.

A service whose last pod is replaced within 5 minutes keeps its turn, unless the scheduler restarts in between.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from operator import attrgetter
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count, exchange, move_member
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
    """Never for a first replica: a service keeps its turn through a restart."""
    founded: tuple[str, ...]
    """Since when the service of a first replica has been running, through replaced pods, and when it was created."""
    created: str
    job: tuple[str, ...]
    part: int

    @property
    def is_first(self) -> bool:
        """Whether it is the first of its service, and takes part for another reason than a rollout."""
        return not (self.role or self.is_further)


class PlacedReplica(NamedTuple):
    """Pods that are protected together, and only if the pod `after` is. `shared` has the claims with several users."""

    rank: ReplicaRank
    top_queue: str
    pods: tuple[ObjectKey, ...]
    own: Needs
    shared: dict[ObjectKey, Needs]
    after: ObjectKey | None = None
    is_firm: bool = False
    """Whether it is non-preemptible whatever the quota is, unless it cedes."""
    started: str = ""
    """Empty if it never cedes."""
    has_borrowed: bool = False
    """Whether it ceded from its start. It then cedes to a lowered quota, too."""
    serves: bool = True
    """False for members that have moved up into the minimum of a semi-preemptible job."""

    def cedes_to(self, first: ReplicaRank) -> bool:
        """Whether it started after the service of that first replica. If it is a first one too, also after the pod."""
        own = self.rank
        if own.is_further:
            return self.started >= first.founded[0]
        return own.founded >= first.founded and self.started >= first.created


class ReplicaQuota:
    """The replicas below one top queue, each by its first pod."""

    def __init__(self, flip: Callable[[PlacedReplica], object]) -> None:
        """`flip` is called with the replicas that gain or lose their protection."""
        self.replicas: dict[ObjectKey, PlacedReplica] = {}
        self.protected: dict[ObjectKey, PlacedReplica] = {}
        self._firm: dict[ObjectKey, PlacedReplica] = {}
        self._ceded: dict[ObjectKey, PlacedReplica] = {}
        self._borrowed: dict[ObjectKey, PlacedReplica] = {}
        self._may_cede: dict[tuple[str, str], set[ObjectKey]] = {}
        self._lacking: set[tuple[str, str]] = set()
        """The quotas in which a first replica found too little."""
        self._flip = flip
        self._new: dict[ObjectKey, PlacedReplica] = {}
        self._room: dict[str, dict[str, int]] = {}
        self.used = Counter[tuple[str, str]]()
        self.ceded = Counter[tuple[str, str]]()
        self.of_minimums = Counter[tuple[str, str]]()
        """The part of `used` that does not serve, without shared claims."""
        self.lent = Counter[tuple[str, str]]()
        """The part of `used` by replicas that need no quota to run, without their shared claims."""
        self._claims: dict[ObjectKey, int] = {}
        self._last: tuple[object, ...] = ()
        """No protected replica has a higher rank."""
        self._has_freed = self._has_changed = False

    def __bool__(self) -> bool:
        return bool(self.replicas or self._firm)

    def add(self, replica: PlacedReplica) -> None:
        """Let a replica take part from the next `settle` on."""
        key, self._has_changed = replica.pods[0], True
        for quota in replica.own if replica.started else ():
            move_member(self._may_cede, key, None, quota)
        if replica.is_firm:
            self._firm[key] = replica
            exchange(self._borrowed, key, replica if replica.has_borrowed else None)
        else:
            self.replicas[key] = self._new[key] = replica

    def remove(self, replica: PlacedReplica) -> None:
        """Forget a replica that was settled."""
        key, self._has_changed = replica.pods[0], True
        for quota in replica.own if replica.started else ():
            move_member(self._may_cede, key, quota, None)
        del (self._firm if replica.is_firm else self.replicas)[key]
        self._borrowed.pop(key, None)
        if key in self._ceded:
            self._cede(replica, -1)
        elif key in self.protected:
            self._count(replica, -1)
            self._has_freed = True

    def settle(self, queues: Collection[str], left: Callable[[str, str], int]) -> None:
        """Follow the changes. `left` returns the unused part of a quota, which may have changed in these queues."""
        new, self._new = sorted(self._new.values(), key=attrgetter("rank")), {}
        quotas = {key for one in new for needs in (one.own, *one.shared.values()) for key in needs}
        quotas.update(key for one in self._borrowed.values() for key in one.own)
        is_outdated = any(one.shared for one in new)
        quotas.update((queue, name) for queue in queues for name in self._room.get(queue, ()))
        for queue, name in quotas:
            room, used = self._room.setdefault(queue, {}), self.used[queue, name]
            now = left(queue, name) + used - self.ceded[queue, name]
            self._has_freed |= now > room.get(name, now)
            self._has_changed |= now != room.get(name)
            is_outdated |= max(now + self.ceded[queue, name], 0) < used
            room[name] = now
        is_outdated |= self._has_freed and len(self.protected) + len(new) < len(self.replicas)
        is_outdated = is_outdated or not all(self._admit(one) or one.rank > self._last for one in new)
        if is_outdated or (self._has_changed and (self._borrowed or self._lacking & self._may_cede.keys())):
            self._judge_all()
        self._has_freed = self._has_changed = False

    def _judge_all(self) -> None:
        for one in list(self.protected.values()):
            self._count(one, -1)
        for one in list(self._ceded.values()):
            self._cede(one, -1)
        self._last, self._lacking = (), set()
        for one in sorted(self._borrowed.values(), key=lambda one: one.rank[1:])[::-1]:
            if any(self._room[queue][name] + self.ceded[queue, name] < 0 for queue, name in one.own):
                self._cede(one, 1)
        for one in sorted(self.replicas.values(), key=attrgetter("rank")):
            if not self._admit(one) and one.rank.is_first and (ceding := self._ceding_to(one)):
                for other in ceding:
                    if other.is_firm:
                        self._cede(other, 1)
                    else:
                        self._count(other, -1)
                self._admit(one)

    def _ceding_to(self, first: PlacedReplica) -> list[PlacedReplica]:
        """Return the last replicas whose quota makes room for it; none if that is too little."""
        missing, found = Counter(self._missing(first)), list[PlacedReplica]()
        keys = {key for quota in missing for key in self._may_cede.get(quota, ())} - self._ceded.keys()
        holders = filter(None, (self._firm.get(key) or self.protected.get(key) for key in keys))
        for one in sorted((one for one in holders if one.cedes_to(first.rank)), key=lambda one: one.rank[1:])[::-1]:
            if missing.keys() & one.own.keys():
                found.append(one)
                missing -= Counter(one.own)
        return [] if missing else found

    def _cede(self, replica: PlacedReplica, sign: int) -> None:
        self.ceded.update({key: sign * amount for key, amount in replica.own.items()})
        exchange(self._ceded, replica.pods[0], replica if sign > 0 else None)
        self._flip(replica)

    def _missing(self, replica: PlacedReplica) -> Needs:
        needs = sum(map(Counter, self._unpaid(replica)), Counter(replica.own)) if replica.shared else replica.own
        return {
            key: excess
            for key, amount in needs.items()
            if (excess := self.used[key] + amount - self.ceded.get(key, 0) - self._room[key[0]][key[1]]) > 0
        }

    def _admit(self, replica: PlacedReplica) -> bool:
        if replica.after is not None and replica.after not in self.protected:
            return False
        if missing := self._missing(replica):
            self._lacking.update(missing if replica.rank.is_first else ())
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
        for key, amount in () if replica.rank.role else replica.own.items():
            self.lent[key] += sign * amount
        for key, amount in () if replica.serves else replica.own.items():
            self.of_minimums[key] += sign * amount
        exchange(self.protected, replica.pods[0], replica if sign > 0 else None)
        self._flip(replica)
