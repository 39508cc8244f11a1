"""Says whether the change of one member leaves the rest of a serving gang as it was divided by `minimum_and_surplus`.

That is so for a pod without a place, for one that is a part of the surplus by itself, and for a member of the minimum
that is bound, starts or becomes ready. After anything else the gang has to be divided again.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from dra_scheduling.basics.mappings import exchange, grouped_by
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.membership import member_rank
from dra_scheduling.jobs.members.minimum_and_surplus import Parts, seniority
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.tenures import NOT_YET
from dra_scheduling.jobs.services import Replica
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod


class ServingMember(NamedTuple):
    """A pod of the gang. `terms` are all that its quota depends on but its state; None unless it has a place."""

    pod: Pod
    terms: object = None
    has_devices: bool = False


class _Entry(NamedTuple):
    """What was read of a member."""

    member: ServingMember
    replica: Replica | None
    leaf: str
    seniority: tuple[Any, ...]


class ServingGang:
    """The members of one gang. Its `lead` is the first of all, and the placed ones serve for the same owner."""

    def __init__(
        self, jobs: JobIndex, job: Job, members: Sequence[ServingMember], parts: Parts, joined: list[Pod]
    ) -> None:
        """`joined` is the part of the surplus that shares the quota of a minimum without devices."""
        self._jobs, self.job, self.whole = jobs, job, jobs.whole(job)
        self.lead = members[0].pod
        self._owner = self._owner_of(self.lead)
        self._entries: dict[ObjectKey, _Entry] = {}
        self._ready: dict[Replica, bool] = {}
        self._down: set[ObjectKey] = set()
        self._unbound: set[ObjectKey] = set()
        self._since: dict[ObjectKey, str] = {}
        for one in members:
            self._set_entry(one.pod.key, self._read(one))
        self.is_uniform = all(one.terms is None or self._owner_of(one.pod) == self._owner for one in members)
        self._minimum, self._joined = {pod.key for pod in parts[0]}, {pod.key for pod in joined}
        self._has_surplus = len(parts) > 1
        self._has_devices = any(self._entries[key].member.has_devices for key in self._minimum | self._joined)
        self._unready = {key for key in self._minimum | self._joined if not self._is_ready(key)}
        self._starts = {pod.key: pod.status.start_time or NOT_YET for pod in (*parts[0], *joined)}
        self._floors = self._floors_of(parts) if parts[0] else {}

    @property
    def is_up(self) -> bool:
        """Whether it has several members, and all are bound and ready."""
        return len(self._entries) > 1 and not self._down

    @property
    def started(self) -> str:
        """When the first pod of its first replica started."""
        return min(self._starts.values())

    @property
    def since(self) -> str:
        """From when it counts as running."""
        times, tenures = [min(self._since.values(), default=NOT_YET)], self._jobs.services.tenures
        if (key := next(iter(self._unbound), None)) and (replica := self._entries[key].replica):
            times.append(tenures.since(self._entries[key].member.pod, replica.service))
        return min(times)

    def is_first(self, key: ObjectKey) -> bool:
        """Whether the pod is of the gang's first replica."""
        return key in self._starts

    def follow(self, key: ObjectKey, member: ServingMember | None) -> bool:
        """Take over the pod's state, None if it is gone. Return False if others may be affected, and this is stale."""
        before, now = self._entries.get(key), self._read(member) if member else None
        if not self._keeps_lead(before, now) or not self._keeps_readiness(key, before, now):
            return False
        if now and now.member.terms is not None and self._owner_of(now.member.pod) != self._owner:
            return False
        self._set_entry(key, now)
        if self.is_first(key):
            return before is not None and now is not None and self._follow_first(key, before, now)
        return all(one is None or one.member.terms is None or self._is_loose(one) for one in (before, now))

    def _follow_first(self, key: ObjectKey, before: _Entry, now: _Entry) -> bool:
        was_ready = not self._unready
        (self._unready.discard if self._is_ready(key) else self._unready.add)(key)
        self._starts[key] = now.member.pod.status.start_time or NOT_YET
        rises = now.seniority < before.seniority and key in self._minimum
        stays = rises or now.seniority == before.seniority or not self._has_surplus
        is_same = (before.member.terms, before.leaf) == (now.member.terms, now.leaf)
        return stays and is_same and was_ready == (not self._unready)

    def _is_loose(self, one: _Entry) -> bool:
        """Whether the pod is a part by itself, and no other part depends on it."""
        floor = self._floors.get(one.leaf)
        return floor is not None and one.seniority > floor and (self._has_devices or not one.member.has_devices)

    def _floors_of(self, parts: Parts) -> Mapping[str, tuple[Any, ...]]:
        """Return the seniority behind which further pods go one by one, for the leaves that show this."""
        entries = self._entries
        placed = grouped_by((entries[pod.key] for part in parts for pod in part), lambda one: one.leaf)
        # One alone may be the beginning of an optional subgroup's minimum.
        alone = Counter(entries[part[0].key].leaf for part in parts[1:] if not part[1:])
        joined = [entries[key].seniority for key in self._joined]
        return {
            leaf.name: max((*sorted(one.seniority for one in placed[leaf.name])[: leaf.minimum], *joined), default=())
            for leaf in self.whole.root.leaves()
            if alone[leaf.name] > 1
        }

    def _keeps_lead(self, before: _Entry | None, now: _Entry | None) -> bool:
        if before is None or before.member.pod.key != self.lead.key:
            return now is None or member_rank(now.member.pod) > member_rank(self.lead)
        if now is None or now.replica != before.replica:
            return False
        return member_rank(now.member.pod) == member_rank(self.lead) and self._owner_of(now.member.pod) == self._owner

    def _keeps_readiness(self, key: ObjectKey, *entries: _Entry | None) -> bool:
        """Whether no other pod is in a replica that has become ready through this one, or has ceased to be."""
        services = self._jobs.services
        for replica in {one.replica for one in entries if one and one.replica}:
            pods, is_ready = services.replicas(replica.service).get(replica, ()), services.is_ready(replica)
            was_ready = exchange(self._ready, replica, is_ready if pods else None)
            if was_ready not in {None, is_ready} and len(pods) > (key in pods):
                return False
        return True

    def _is_ready(self, key: ObjectKey) -> bool:
        replica = self._entries[key].replica
        return key not in self._down and (replica is None or self._ready[replica])

    def _owner_of(self, pod: Pod) -> object:
        replica = self._jobs.services.replica_of(pod)
        return replica and replica.service, self._jobs.service_created(pod)

    def _read(self, member: ServingMember) -> _Entry:
        jobs, pod = self._jobs, member.pod
        return _Entry(member, jobs.services.replica_of(pod), jobs.leaf_of(self.whole, pod), seniority(jobs, pod))

    def _set_entry(self, key: ObjectKey, now: _Entry | None) -> None:
        exchange(self._entries, key, now)
        self._down.discard(key)
        self._unbound.discard(key)
        self._since.pop(key, None)
        if now is None:
            return
        pod, services = now.member.pod, self._jobs.services
        if not (pod.spec.node_name and is_up(pod)):
            self._down.add(key)
        if now.replica is None:
            return
        self._ready[now.replica] = services.is_ready(now.replica)
        if now.member.terms is not None and pod.spec.node_name:
            self._since[key] = services.tenures.since(pod, now.replica.service)
        elif now.member.terms is not None:
            self._unbound.add(key)
