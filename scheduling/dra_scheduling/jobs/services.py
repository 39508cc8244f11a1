"""Services and their replicas. A workload's family says what one replica is."""

from collections.abc import Callable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count, count_member, exchange, move_member
from dra_scheduling.jobs.families.family import WHOLE, Replica, ServiceKey, TrafficShare
from dra_scheduling.jobs.members.readiness import is_available
from dra_scheduling.jobs.members.tenures import Tenures
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

__all__ = ["WHOLE", "Replica", "ServiceIndex", "ServiceKey"]


class _Member(NamedTuple):
    replica: Replica
    needed: int
    is_ready: bool
    state: tuple[str, str, bool]
    """What else the watchers hear of: its UID, its node, and whether it is terminating."""
    traffic: TrafficShare
    is_spare: bool
    """A scale-up can keep an extra group. That changes its rollout, but not its replica."""


class ServiceIndex:
    """The unfinished pods of each replica, as the API shows them. Trials and promised evictions do not count."""

    def __init__(self) -> None:
        self._members: dict[ObjectKey, _Member] = {}
        self._replicas: dict[ServiceKey, dict[Replica, set[ObjectKey]]] = {}
        self._ready: dict[ServiceKey, list[Replica]] = {}
        self._indispensable: dict[ServiceKey, set[ObjectKey]] = {}
        self._cohorts: dict[ServiceKey, dict[tuple[str, bool], int]] = {}
        self._ready_pods: dict[Replica, int] = {}
        self._needed: dict[Replica, dict[int, int]] = {}
        """For each replica, how many of its pods say that it needs so many."""
        self.tenures = Tenures()
        self.unbound: dict[ServiceKey, set[ObjectKey]] = {}
        self.watchers: list[Callable[[Replica], object]] = []
        """Each is called with a replica whose pods have changed, which may be before the placements see that."""

    def __bool__(self) -> bool:
        return bool(self._members)

    def __iter__(self) -> Iterator[ServiceKey]:
        return iter(self._replicas)

    def replica_of(self, pod: Pod) -> Replica | None:
        """Return the replica that a known pod is part of, None if it does not serve."""
        member = self._members.get(pod.key) if self._members else None
        return member.replica if member else None

    def is_whole_replica(self, pod: Pod) -> bool:
        """Whether a known pod is a replica by itself."""
        member = self._members.get(pod.key) if self._members else None
        return member is not None and member.needed == 1

    def traffic_of(self, key: ObjectKey) -> TrafficShare:
        """Return how many requests the revision of a pod gets."""
        return member.traffic if (member := self._members.get(key)) else TrafficShare.WHEN_READY

    def replicas(self, service: ServiceKey) -> Mapping[Replica, set[ObjectKey]]:
        """Return the pods of each replica, pending and terminating ones too."""
        return self._replicas.get(service, {})

    def pods(self, service: ServiceKey) -> list[ObjectKey]:
        """Return the pods of all its `replicas`."""
        return [key for keys in self.replicas(service).values() for key in keys]

    def cohorts(self, service: ServiceKey) -> int:
        """Return of how many cohorts the service has pods."""
        return len(self._cohorts.get(service, ()))

    def ready(self, service: ServiceKey) -> list[Replica]:
        """Return the replicas that take requests, in order. A head counts only while it has no workers."""
        if service not in self._ready and (replicas := self.replicas(service)):
            up = set(filter(self.is_ready, replicas))
            headless = {one.revision for one in replicas if one.name == WHOLE and one not in up}
            with_workers = {one.revision for one in replicas if one.name != WHOLE and not one.whole_serves}
            found = (one for one in up if one.revision not in (with_workers if one.name == WHOLE else headless))
            self._ready[service] = sorted(found)
        return self._ready.get(service, [])

    def survives(self, service: ServiceKey, is_lost: Callable[[ObjectKey], bool]) -> bool:
        """Whether a replica stays ready without the lost pods."""
        return any(all(self.is_ready(part, is_lost) for part in self._with_head(one)) for one in self.ready(service))

    def indispensable(self, service: ServiceKey) -> set[ObjectKey]:
        """Return the pods of which each alone would take the last ready replica with it."""
        if service not in self._indispensable and service in self._replicas:
            found = self._indispensable[service] = set()
            ready = [] if self._is_redundant(service) else self.ready(service)
            for part in self._with_head(ready[0]) if ready else ():
                keys = [key for key in self._replicas[service][part] if self._members[key].is_ready]
                found.update(() if self.survives(service, keys[:1].__contains__) else keys)
        return self._indispensable.get(service, set())

    def is_ready(self, replica: Replica, is_lost: Callable[[ObjectKey], bool] | None = None) -> bool:
        """Whether as many of its pods as it needs are ready, and not terminating."""
        if is_lost is None:
            return self._ready_pods.get(replica, 0) >= max(self._needed.get(replica, ()), default=1)
        members = [self._members[key] for key in self.replicas(replica.service).get(replica, ()) if not is_lost(key)]
        return sum(one.is_ready for one in members) >= max((one.needed for one in members), default=1)

    def set_pod(
        self,
        pod: Pod,
        replica: Replica,
        needed: int,
        traffic: TrafficShare = TrafficShare.WHEN_READY,
        *,
        is_spare: bool = False,
    ) -> None:
        """Take over a pod of a replica that works with `needed` pods."""
        meta, node = pod.metadata, pod.spec.node_name
        self.tenures.set_pod(pod, replica.service)
        state = meta.uid, node, meta.is_deleting
        self._set(pod.key, _Member(replica, needed, is_available(pod), state, traffic, is_spare))

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget a pod, if it is known."""
        if key in self._members:
            self.tenures.remove_pod(key)
            self._set(key, None)

    def _is_redundant(self, service: ServiceKey) -> bool:
        """Whether two replicas are ready that need no head. Mostly the first two are, and no other is read."""
        alone = (one for one in self._replicas[service] if one.name != WHOLE and len(self._with_head(one)) == 1)
        return any(islice((one for one in alone if self.is_ready(one)), 1, None))

    def _with_head(self, replica: Replica) -> set[Replica]:
        return self._replicas[replica.service].keys() & {replica, replica._replace(name=WHOLE)}

    def _set(self, key: ObjectKey, member: _Member | None) -> None:
        before = exchange(self._members, key, member)
        if before == member:
            return
        if before:
            move_member(self._replicas[before.replica.service], key, before.replica, None)
            move_member(self.unbound, key, None if before.state[1] else before.replica.service, None)
            add_count(self._cohorts[before.replica.service], before.replica.cohort, -1)
        if member:
            move_member(self._replicas.setdefault(member.replica.service, {}), key, None, member.replica)
            move_member(self.unbound, key, None, None if member.state[1] else member.replica.service)
            add_count(self._cohorts.setdefault(member.replica.service, {}), member.replica.cohort, 1)
        for one, step in ((before, -1), (member, 1)):
            if one:
                add_count(self._ready_pods, one.replica, step * one.is_ready)
                count_member(self._needed, one.replica, one.needed, step)
        changed = dict.fromkeys(one.replica for one in (before, member) if one)
        for service in {one.service for one in changed}:
            self._ready.pop(service, None)
            self._indispensable.pop(service, None)
            if not self._replicas[service]:
                del self._replicas[service], self._cohorts[service]
        for watcher in self.watchers:
            for replica in changed:
                watcher(replica)
