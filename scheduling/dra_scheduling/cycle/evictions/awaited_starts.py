"""Finds out whether evictions serve their purpose: whether the job that they are for starts.

A record awaits one start at a time, which stands for all evictions of its job until then.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import ObservedChange
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.crds.eviction_records import AwaitedStart, EvictedFor, EvictionRecordSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import (
    has_started_since,
    key_in,
    record_alias,
    record_key,
    was_evicted_for,
    with_beneficiary,
    with_eviction,
)

AWAITED_PODS = 4
"""A gang starts as a whole, so a few of its members show that."""


class AwaitedStarts:
    """The pods that records await, and what has become of them."""

    def __init__(self, cluster: Cluster, verdicts: Iterable[tuple[ObjectKey, bool]]) -> None:
        self._cluster, self._records = cluster, cluster.eviction_records
        self.verdicts = dict(verdicts)
        """By record, whether the job has started or never will on that room. The record does not show it yet."""
        self._by_pod: dict[ObjectKey, set[ObjectKey]] = {}
        """The records that await a pod, or did at the last `reindex`."""
        self._keys: dict[str, ObjectKey] = {}
        """By UID, the awaited pods of other namespaces than that of the record."""
        self.reindex()

    def reindex(self) -> None:
        """Forget the starts that are awaited no longer."""
        self._by_pod.clear()
        self._keys = {uid: self._keys[uid] for uid in self._awaited_names() & self._keys.keys()}
        for key, record in self._records.items():
            self.index(key, record.spec)

    def index(self, key: ObjectKey, spec: EvictionRecordSpec) -> None:
        """Watch the pods that a record awaits."""
        for name in spec.awaited_start.pods if spec.awaited_start else ():
            self._by_pod.setdefault(self._key_of(name), set()).add(key)

    def take_over(self) -> None:
        """Judge what has happened while there was no leader."""
        self.verdicts.clear()
        self._keys.clear()
        self.reindex()
        for key in sorted(set().union(*self._by_pod.values())):
            self._judge(key)

    def observe(self, change: ObservedChange) -> None:
        """Judge by a pod that is awaited, or by one of an evicted job that is back."""
        pod, before = change.value, change.before
        if not self._by_pod or not isinstance(pod, Pod):
            return
        for key in self.awaiting(pod):
            self._judge(key, pod if change.is_removed else None)
        if pod.spec.node_name and not (isinstance(before, Pod) and before.spec.node_name):
            key = record_key(self._cluster, pod)
            if (pods := self._pods(key)) and not any(self._cluster.placements.commitment_of(one.key) for one in pods):
                self.verdicts.setdefault(key, False)

    def awaiting(self, pod: Pod) -> list[ObjectKey]:
        """Return the records that await the pod."""
        return sorted(key for key in self._by_pod.get(pod.key, ()) if pod.key in self._awaited(key))

    def conclude(self, key: ObjectKey, victims: Sequence[Pod], beneficiaries: Sequence[Pod]) -> None:
        """Judge a start that is still awaited when the record's job is evicted again, unless it is on its way."""
        if (record := self._records.get(key)) is None or (awaited := record.spec.awaited_start) is None:
            return
        at, pods = self._cluster.placements, self._pods(key)
        known = {uid for unit in record.spec.under_way.units for uid in unit} if record.spec.under_way else ()
        new = (pod for pod in victims if pod.metadata.uid not in known and not pod.metadata.is_deleting)
        if any(map(_is_admitted, pods)):
            self.verdicts.setdefault(key, True)
        elif not any(at.commitment_of(pod.key) for pod in pods) or (
            has_started_since(awaited.beneficiary.time, new)
            and not set(self._awaited(key)).isdisjoint(pod.key for pod in beneficiaries)
        ):
            self.verdicts.setdefault(key, False)

    def opened(
        self,
        key: ObjectKey,
        spec: EvictionRecordSpec,
        beneficiaries: Sequence[Pod],
        now: float,
        awaited: Sequence[Pod] | None = None,
    ) -> EvictionRecordSpec:
        """Return the record after an eviction for these pods of one job was decided; see `to_await`."""
        if spec.awaited_start is not None and spec.awaited_start.pods:
            return spec
        other = record_key(self._cluster, beneficiaries[0])
        is_in_turn = was_evicted_for(self._cluster, other, key, now)
        record = str(other) if other.namespace == key.namespace else record_alias(self._cluster, other)
        job = EvictedFor(record=record, time=time_of(now), is_in_turn=is_in_turn)
        if is_in_turn:
            return replace(spec, awaited_start=AwaitedStart(beneficiary=job))
        if names := self.names_of(self.to_await(beneficiaries) if awaited is None else awaited, key.namespace):
            return replace(spec, awaited_start=AwaitedStart(beneficiary=job, pods=names))
        # The room is held for a pod that is yet to be created.
        return with_beneficiary(self._cluster, replace(spec, awaited_start=None), job)

    def judged(self, key: ObjectKey, spec: EvictionRecordSpec, *, has_begun: bool) -> EvictionRecordSpec:
        """Return the record with its verdict. `has_begun` says whether a victim is seen to go."""
        has_started, awaited = self.verdicts.pop(key, None), spec.awaited_start
        if awaited is None:
            return spec
        job = awaited.beneficiary
        if has_begun and not awaited.has_begun:
            spec, awaited = with_beneficiary(self._cluster, spec, job), replace(awaited, has_begun=True)
        if has_started:
            return replace(spec, awaited_start=None)
        if has_started is not None:
            awaited = replace(awaited, pods=())
        if awaited.pods or not awaited.has_begun:
            return replace(spec, awaited_start=awaited)
        return with_eviction(replace(spec, awaited_start=None), job.time, is_in_vain=not job.is_in_turn)

    def to_await(self, pods: Iterable[Pod]) -> list[Pod]:
        """Return the pods of a job whose start is awaited: some of those with a promise."""
        real = (pod for pod in pods if self._cluster.placements.promise_of(pod.metadata.uid) and not is_stand_in(pod))
        return sorted(real, key=lambda pod: pod.key)[:AWAITED_PODS]

    def names_of(self, pods: Sequence[Pod], namespace: str) -> tuple[str, ...]:
        """Return what stands for these pods in a record of that namespace."""
        self._keys |= {pod.metadata.uid: pod.key for pod in pods if pod.key.namespace != namespace}
        return tuple(str(pod.key) if pod.key.namespace == namespace else pod.metadata.uid for pod in pods)

    def _judge(self, key: ObjectKey, removed: Pod | None = None) -> None:
        pods = self._pods(key)
        is_used = removed is not None and _is_admitted(removed)
        if is_used or any(map(_has_used_its_place, pods)):
            self.verdicts.setdefault(key, True)
        elif all(pod.is_finished or pod.metadata.is_deleting for pod in pods):
            self.verdicts.setdefault(key, False)

    def _awaited(self, key: ObjectKey) -> list[ObjectKey]:
        record = self._records.get(key)
        return list(map(self._key_of, record.spec.awaited_start.pods)) if record and record.spec.awaited_start else []

    def _awaited_names(self) -> set[str]:
        starts = filter(None, (record.spec.awaited_start for record in self._records.values()))
        return {name for start in starts for name in start.pods}

    def _key_of(self, name: str) -> ObjectKey:
        """Return the key for an awaited `NAMESPACE/NAME` or UID; for the UID of a pod that is gone, one of no pod."""
        if "/" in name:
            return key_in(name)
        if name not in self._keys:
            # Pending pods have no index by UID. One pass finds all that an earlier leader has awaited.
            unknown = {name, *self._awaited_names()} - self._keys.keys()
            pods = self._cluster.placements.pods.values()
            self._keys |= {uid: key_in(uid) for uid in unknown}
            self._keys |= {pod.metadata.uid: pod.key for pod in pods if pod.metadata.uid in unknown}
        return self._keys[name]

    def _pods(self, key: ObjectKey) -> list[Pod]:
        return list(filter(None, map(self._cluster.pod, self._awaited(key))))


def _is_admitted(pod: Pod) -> bool:
    """Whether the pod is bound and not rejected by kubelet. One that crashes at once may never be seen running."""
    return bool(pod.spec.node_name) and (pod.status.phase != "Failed" or bool(pod.status.container_statuses))


def _has_used_its_place(pod: Pod) -> bool:
    """Whether the pod has run, or had its node until it was deleted."""
    return _is_admitted(pod) and (pod.status.phase != "Pending" or pod.metadata.is_deleting)
