"""Gives the quota that non-preemptible pods leave to replicas, in their order. One that does not fit is skipped.

A service's first replica can also get the quota of later non-preemptible replicas, which then borrow: they *cede* it.

The result depends only on the replicas and on the room. Most changes show by themselves that nobody else's answer
changes. After the others, the replicas below the same top queue are judged again from the first that has no quota.
Where claims are shared or quota may be ceded, all of them are.

Each service's first replica comes before any second, and the service that ran first before the others, ready or not. A
waiting replica within quota that names no priority passes the reservations of its queue's training.

A service whose last pod is replaced within 5 minutes keeps its turn, unless the scheduler restarts in between.
"""

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from heapq import heapify, heappop, heappush, merge
from itertools import count
from operator import attrgetter
from typing import Any, NamedTuple

from dra_scheduling.basics.mappings import add_count, exchange, move_member
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.jobs.services import ServiceKey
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
    part: tuple[Any, ...]
    """Orders the replicas of one job."""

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
    service: ServiceKey | None = None
    """None if no other replica can take its place."""

    def cedes_to(self, first: ReplicaRank) -> bool:
        """Whether it started after the service of that first replica. If it is a first one too, also after the pod."""
        own = self.rank
        if own.is_further:
            return self.started >= first.founded[0]
        return own.founded >= first.founded and self.started >= first.created


_Turn = tuple[ReplicaRank, int, ObjectKey]
"""The rank of a replica, a number by which the earlier of two equal ones goes first, and its first pod."""


class _Lines:
    """Replicas in their order: those with quota, and the others by what they need."""

    def __init__(self) -> None:
        self.kept: list[_Turn] = []
        self.refused: dict[frozenset[object], list[_Turn]] = {}
        self.refused_firsts: set[ObjectKey] = set()
        self.turns: dict[ObjectKey, _Turn] = {}
        self._numbers = count()

    def enter(self, replica: PlacedReplica, *, is_kept: bool) -> None:
        key = replica.pods[0]
        turn = self.turns[key] = self.turns.get(key) or (replica.rank, next(self._numbers), key)
        insort(self.kept if is_kept else self.refused.setdefault(frozenset(replica.own.items()), []), turn)
        if not is_kept and replica.rank.is_first:
            self.refused_firsts.add(key)

    def leave(self, replica: PlacedReplica, *, is_kept: bool) -> None:
        key, needs = replica.pods[0], frozenset(replica.own.items())
        line = self.kept if is_kept else self.refused[needs]
        del line[bisect_left(line, self.turns[key])]
        if not (is_kept or line):
            del self.refused[needs]
        self.refused_firsts.discard(key)

    def is_passed(self, turn: _Turn) -> bool:
        """Whether a later replica has quota."""
        return bool(self.kept) and self.kept[-1] > turn

    def next_refused(self, needs: frozenset[object], after: _Turn) -> _Turn | None:
        line = self.refused.get(needs, [])
        at = bisect_left(line, (after[0], after[1] + 1))
        return line[at] if at < len(line) else None


class ReplicaQuota:
    """The replicas below one top queue, each by its first pod."""

    def __init__(self, flip: Callable[[PlacedReplica], object]) -> None:
        """`flip` is called with the replicas that gain or lose their protection."""
        self.replicas: dict[ObjectKey, PlacedReplica] = {}
        self.protected: dict[ObjectKey, PlacedReplica] = {}
        self._firm: dict[ObjectKey, PlacedReplica] = {}
        self._ceded: dict[ObjectKey, PlacedReplica] = {}
        self._borrowed: dict[ObjectKey, PlacedReplica] = {}
        self._borrowed_quotas: dict[tuple[str, str], int] = {}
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
        self._lines = _Lines()
        self._followers: dict[ObjectKey | None, int] = {}
        self._sharing = 0
        """How many of the `replicas` share claims."""
        self._has_freed = self._has_changed = self._may_cede_anew = False

    def __bool__(self) -> bool:
        return bool(self.replicas or self._firm)

    @property
    def covers_all(self) -> bool:
        """Whether no replica borrows."""
        return len(self.protected) == len(self.replicas) and not self._ceded

    def add(self, replica: PlacedReplica) -> None:
        """Let a replica take part from the next `settle` on."""
        key, self._has_changed = replica.pods[0], True
        for quota in replica.own if replica.started else ():
            move_member(self._may_cede, key, None, quota)
        if replica.is_firm:
            self._firm[key] = replica
            self._count_borrowed(replica, 1)
        else:
            self.replicas[key] = self._new[key] = replica
            self._lines.enter(replica, is_kept=False)
            self._sharing += bool(replica.shared)
            add_count(self._followers, replica.after, 1)

    def remove(self, replica: PlacedReplica) -> None:
        """Forget a replica that was settled."""
        key, self._has_changed = replica.pods[0], True
        for quota in replica.own if replica.started else ():
            move_member(self._may_cede, key, quota, None)
        if replica.is_firm:
            self._count_borrowed(self._firm.pop(key), -1)
            if key in self._ceded:
                self._cede(replica, -1)
                self._may_cede_anew = True
            return
        # Another replica may take its place as the one that others are protected after.
        self._has_freed |= key in self.protected or key in self._followers
        if key in self.protected:
            self._count(replica, -1)
        self._lines.leave(replica, is_kept=False)
        del self.replicas[key], self._lines.turns[key]
        self._sharing -= bool(replica.shared)
        add_count(self._followers, replica.after, -1)

    def settle(self, queues: Collection[str], left: Callable[[str, str], int]) -> None:
        """Follow the changes. `left` returns the unused part of a quota, which may have changed in these queues."""
        new, self._new = sorted(self._new.values(), key=attrgetter("rank")), {}
        quotas = {key for one in new for needs in (one.own, *one.shared.values()) for key in needs}
        quotas.update(self._borrowed_quotas)
        is_outdated = any(one.shared for one in new)
        quotas.update((queue, name) for queue in queues for name in self._room.get(queue, ()))
        for queue, name in quotas:
            room, used = self._room.setdefault(queue, {}), self.used[queue, name]
            now = left(queue, name) + used - self.ceded[queue, name]
            self._has_freed |= now > room.get(name, now)
            self._has_changed |= now != room.get(name)
            is_outdated |= max(now + self.ceded[queue, name], 0) < used
            if (queue, name) in self._borrowed_quotas and now != (before := room.get(name, 0)):
                self._may_cede_anew |= min(now, before) < 0
            room[name] = now
        is_outdated |= self._has_freed and len(self.protected) + len(new) < len(self.replicas)
        is_outdated = is_outdated or not all(self._admit(one) or not self._is_passed(one) for one in new)
        if is_outdated and not (self._sharing or self._may_cede_anew or self._lacking & self._may_cede.keys()):
            self._judge_end(new)
            is_outdated = False
        if is_outdated or self._may_cede_anew or (self._has_changed and self._lacking & self._may_cede.keys()):
            self._judge_all()
        self._has_freed = self._has_changed = self._may_cede_anew = False

    def next_in_line(self, freed: Needs, vacated: ReplicaRank | None) -> Iterator[PlacedReplica]:
        """Yield in order the replicas that might get the `freed` quota. `vacated` is the first rank that had it."""
        lines, replicas = self._lines, self.replicas
        helped = (line for line in lines.refused.values() if self._missing(replicas[line[0][2]]).keys() <= freed.keys())
        for turn in merge(*helped):
            one = replicas[turn[2]]
            # A large replica that was skipped also has the quota of the smaller ones behind it, once it fits.
            may_displace = vacated is not None and vacated < one.rank and lines.is_passed(turn)
            fits = all(amount <= freed.get(key, 0) for key, amount in self._missing(one).items())
            if (fits or may_displace) and (one.after is None or one.after in self.protected):
                yield one

    def would_cede_alike(self, first: ReplicaRank, created: str) -> bool:
        """Whether all that cede to a first replica would also cede to one of its service that was created then."""
        return all(one.cedes_to(first._replace(created=created)) for one in self._ceded.values() if one.cedes_to(first))

    def _count_borrowed(self, replica: PlacedReplica, sign: int) -> None:
        if replica.has_borrowed:
            exchange(self._borrowed, replica.pods[0], replica if sign > 0 else None)
            for queue, name in replica.own:
                add_count(self._borrowed_quotas, (queue, name), sign)
                self._may_cede_anew |= self._room.get(queue, {}).get(name, 0) < 0

    def _is_passed(self, replica: PlacedReplica) -> bool:
        return self._lines.is_passed(self._lines.turns[replica.pods[0]])

    def _judge_end(self, new: list[PlacedReplica]) -> None:
        """Do `_judge_all` where nobody shares or cedes. Replicas that fit together with all before them keep theirs."""
        lines = self._lines
        for one in new:
            may_follow = one.after is None or one.after in self.protected
            if may_follow and one.pods[0] not in self.protected and self._is_passed(one):
                self._count(one, 1)
        gap = min((line[0] for line in lines.refused.values()), default=None)
        overdrawn = [key for key in self.used if self._is_overdrawn(key)]
        while (gap and lines.is_passed(gap)) or any(map(self._is_overdrawn, overdrawn)):
            self._count(self.replicas[lines.kept[-1][2]], -1)
        heads = [(line[0], needs) for needs, line in lines.refused.items()]
        heapify(heads)
        while heads:
            turn, needs = heappop(heads)
            # What does not fit now does not fit later either.
            if not self._missing(one := self.replicas[turn[2]]):
                self._admit(one)
                if following := lines.next_refused(needs, turn):
                    heappush(heads, (following, needs))
        self._lacking = {quota for key in lines.refused_firsts for quota in self._missing(self.replicas[key])}
        self._has_changed = True

    def _is_overdrawn(self, quota: tuple[str, str]) -> bool:
        return self.used[quota] > 0 and self.used[quota] > self._room[quota[0]][quota[1]] + self.ceded[quota]

    def _judge_all(self) -> None:
        while self._lines.kept:
            self._count(self.replicas[self._lines.kept[-1][2]], -1)
        for one in list(self._ceded.values()):
            self._cede(one, -1)
        self._lacking = set()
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
        self._lines.leave(replica, is_kept=sign < 0)
        self._lines.enter(replica, is_kept=sign > 0)
        exchange(self.protected, replica.pods[0], replica if sign > 0 else None)
        self._flip(replica)
