"""A number of a service's replicas is safe, not particular ones: a safe one may go if an equal one gets its quota.

Nothing is handed over. `ReplicaQuota` gives the freed quota to the next in line, as it does after a restart of the
scheduler. So a safe replica may go only if the next in line is a *spare*: a ready replica of its service that borrows,
and needs the same quota. Where another service's replica is next, the service would be left with one safe replica less.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import chain
from operator import attrgetter

from dra_scheduling.basics.mappings import discard_member, exchange, grouped, grouped_by, move_member
from dra_scheduling.charges.replicas.replica_quota import Needs, PlacedReplica, ReplicaQuota
from dra_scheduling.jobs.services import ServiceKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

_Kind = tuple[ServiceKey | None, frozenset[object]]
"""Equal replicas have the same service and the same needs."""


class EqualReplicas:
    """The safe and the spare replicas of each kind, as of the last `settle`. Each is known by its first pod."""

    def __init__(self, quotas: Mapping[str, ReplicaQuota]) -> None:
        self._quotas = quotas
        self.exchangeable: dict[ObjectKey, PlacedReplica] = {}
        """By each of their pods, the safe replicas that have a spare. `beyond_spares` limits how many go."""
        self._known: dict[ObjectKey, PlacedReplica] = {}
        self._of_service: dict[ServiceKey, set[ObjectKey]] = {}
        self._safe: dict[_Kind, set[ObjectKey]] = {}
        self._spare: dict[_Kind, set[ObjectKey]] = {}
        self._touched: dict[ObjectKey, str] = {}

    def touch(self, replica: PlacedReplica) -> None:
        """Note that a replica has come or gone, or has gained or lost its quota."""
        if replica.service:
            self._touched[replica.pods[0]] = replica.top_queue

    def settle(self) -> set[ObjectKey]:
        """Follow the quotas, which are settled. Return the pods that have become exchangeable, or ceased to be."""
        touched, self._touched = self._touched, {}
        had_spare: dict[_Kind, bool] = {}
        flipped: set[ObjectKey] = set()
        for key, top in touched.items():
            quota = self._quotas.get(top)
            now = one if quota and (one := quota.replicas.get(key)) and one.service else None
            before = exchange(self._known, key, now)
            for one in filter(None, (before, now)):
                had_spare.setdefault(_kind(one), _kind(one) in self._spare)
            if before:
                flipped ^= self._mark(before, is_exchangeable=False)
            self._index(key, before, now, is_safe=bool(quota and key in quota.protected))
        changed = (self._safe.get(kind, ()) for kind, had in had_spare.items() if had != (kind in self._spare))
        for key in (self._known.keys() & touched.keys()).union(*changed):
            kind = _kind(one := self._known[key])
            flipped ^= self._mark(one, is_exchangeable=kind in self._spare and key in self._safe.get(kind, ()))
        return flipped

    def spares(self, replica: PlacedReplica) -> Iterator[PlacedReplica]:
        """Yield the ready replicas that are equal to it, and borrow."""
        return map(self._known.__getitem__, self._spare.get(_kind(replica), ()))

    def replicas_of(self, pods: Iterable[ObjectKey]) -> list[PlacedReplica]:
        """Return the exchangeable replicas that these pods belong to, each once."""
        return list({one.pods[0]: one for one in map(self.exchangeable.get, pods) if one}.values())

    def beyond_spares[Part](
        self,
        parts: Mapping[Part, Sequence[Pod]],
        safe: Collection[ObjectKey],
        leaving: Callable[[ServiceKey], Collection[ObjectKey]],
        service_of: Callable[[Pod], ServiceKey | None],
    ) -> Iterator[Part]:
        """Yield the last parts with `safe` pods, so that the eviction of the others leaves each service its number.

        `leaving` returns a service's pods that go in any case.
        """
        lost = self.replicas_of(safe)
        freed = sum((Counter(one.own) for one in lost), Counter[tuple[str, str]]())
        by_service = grouped((one, part) for part, pods in parts.items() for one in set(map(service_of, pods)))
        for service in filter(None, dict.fromkeys(one.service for one in lost)):
            order = sorted(by_service.get(service, ()), key=lambda part: any(pod.key in safe for pod in parts[part]))
            keys = [[pod.key for pod in parts[part]] for part in order]
            is_too_many = partial(self._lowers_number, keys, safe, leaving(service), freed)
            if is_too_many(len(order)):
                yield from order[bisect_left(range(1, len(order)), 1, key=is_too_many) :]

    def _lowers_number(
        self,
        parts: Sequence[Sequence[ObjectKey]],
        safe: Container[ObjectKey],
        leaving: Collection[ObjectKey],
        freed: Counter[tuple[str, str]],
        count: int,
    ) -> bool:
        """Whether the first so many parts of one service take a safe replica whose quota no spare gets."""
        gone = [key for part in parts[:count] for key in part]
        if not (taken := [key for key in gone if key in safe]):
            return False
        freed = sum((Counter(one.own) for one in self.replicas_of(leaving)), freed)
        lost = grouped_by(self.replicas_of((*taken, *leaving)), attrgetter("top_queue"))
        return not all(self._are_replaced(some, {*gone, *leaving}, freed) for some in lost.values())

    def _are_replaced(self, lost: Collection[PlacedReplica], gone: Container[ObjectKey], freed: Needs) -> bool:
        """Whether spares get the quota of these safe replicas of one service, once the pods that are `gone` have left.

        `freed` is the quota of all safe replicas that leave, also of other services: it may add up for a larger one.
        """
        first = min(lost, key=attrgetter("rank"))
        quota, owed = self._quotas[first.top_queue], Counter(map(_kind, lost))
        vacated, ahead = [one.rank for one in lost if one.rank.is_further], list[PlacedReplica]()

        def stays(replica: PlacedReplica) -> bool:
            return not any(key in gone for key in replica.pods)

        if first.service and first.rank.is_first:
            # Another replica becomes the service's first, and so passes the further ones of all services.
            others = filter(stays, map(self._known.__getitem__, self._of_service[first.service]))
            heir = min(others, key=attrgetter("rank"), default=None)
            if heir is None or not quota.would_cede_alike(first.rank, heir.rank.created):
                return False
            if heir.pods[0] in quota.protected:
                vacated.append(heir.rank)
            else:
                ahead.append(heir)
        line = (one for one in quota.next_in_line(freed, min(vacated, default=None)) if one not in ahead)
        for one in filter(stays, chain(ahead, line)):
            if not (owed[kind := _kind(one)] and one.pods[0] in self._spare.get(kind, ())):
                return False
            owed[kind] -= 1
            if not owed.total():
                return True
        return False

    def _index(self, key: ObjectKey, before: PlacedReplica | None, now: PlacedReplica | None, *, is_safe: bool) -> None:
        move_member(self._of_service, key, before and before.service, now and now.service)
        for index in (self._safe, self._spare):
            if before and _kind(before) in index:
                discard_member(index, _kind(before), key)
        # The quota of a shared claim stays with its other users, and that of a rollout follows the revisions.
        if now and not (now.shared or now.rank.role) and (is_safe or not now.rank.is_unready):
            move_member(self._safe if is_safe else self._spare, key, None, _kind(now))

    def _mark(self, replica: PlacedReplica, *, is_exchangeable: bool) -> set[ObjectKey]:
        """Return the pods for which that is new."""
        value = replica if is_exchangeable else None
        return {key for key in replica.pods if (exchange(self.exchangeable, key, value) is None) == is_exchangeable}


def _kind(replica: PlacedReplica) -> _Kind:
    return replica.service, frozenset(replica.own.items())
