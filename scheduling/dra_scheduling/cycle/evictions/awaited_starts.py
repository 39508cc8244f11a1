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
        self.reindex()

    def reindex(self) -> None:
        """Forget the starts that are awaited no longer."""
        self._by_pod.clear()
        for key, record in self._records.items():
            self.index(key, record.spec)

    def index(self, key: ObjectKey, spec: EvictionRecordSpec) -> None:
        """Watch the pods that a record awaits."""
        for name in spec.awaited_start.pods if spec.awaited_start else ():
            self._by_pod.setdefault(key_in(name), set()).add(key)

    def take_over(self) -> None:
        """Judge what has happened while there was no leader."""
        self.verdicts.clear()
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
        return sorted(key for key in self._by_pod.get(pod.key, ()) if str(pod.key) in self._names(key))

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
            and not set(awaited.pods).isdisjoint(str(pod.key) for pod in beneficiaries)
        ):
            self.verdicts.setdefault(key, False)

    def opened(
        self,
        key: ObjectKey,
        spec: EvictionRecordSpec,
        beneficiaries: Sequence[Pod],
        now: float,
        names: tuple[str, ...] | None = None,
    ) -> EvictionRecordSpec:
        """Return the record after an eviction for these pods of one job was decided. `names` are `names_of` them."""
        if spec.awaited_start is not None and spec.awaited_start.pods:
            return spec
        other = record_key(self._cluster, beneficiaries[0])
        is_in_turn = was_evicted_for(self._cluster, other, key, now)
        job = EvictedFor(record=str(other), time=time_of(now), is_in_turn=is_in_turn)
        if is_in_turn:
            return replace(spec, awaited_start=AwaitedStart(beneficiary=job))
        if names := self.names_of(beneficiaries) if names is None else names:
            return replace(spec, awaited_start=AwaitedStart(beneficiary=job, pods=names))
        # The room is held for a pod that is yet to be created.
        return with_beneficiary(replace(spec, awaited_start=None), job)

    def judged(self, key: ObjectKey, spec: EvictionRecordSpec, *, has_begun: bool) -> EvictionRecordSpec:
        """Return the record with its verdict. `has_begun` says whether a victim is seen to go."""
        has_started, awaited = self.verdicts.pop(key, None), spec.awaited_start
        if awaited is None:
            return spec
        job = awaited.beneficiary
        if has_begun and not awaited.has_begun:
            spec, awaited = with_beneficiary(spec, job), replace(awaited, has_begun=True)
        if has_started:
            return replace(spec, awaited_start=None)
        if has_started is not None:
            awaited = replace(awaited, pods=())
        if awaited.pods or not awaited.has_begun:
            return replace(spec, awaited_start=awaited)
        return with_eviction(replace(spec, awaited_start=None), job.time, is_in_vain=not job.is_in_turn)

    def names_of(self, pods: Iterable[Pod]) -> tuple[str, ...]:
        """Return the pods of a job whose start is awaited: some of those with a promise."""
        real = (pod for pod in pods if self._cluster.placements.promise_of(pod.metadata.uid) and not is_stand_in(pod))
        return tuple(sorted(str(pod.key) for pod in real)[:AWAITED_PODS])

    def _judge(self, key: ObjectKey, removed: Pod | None = None) -> None:
        pods = self._pods(key)
        is_used = removed is not None and _is_admitted(removed)
        if is_used or any(map(_has_used_its_place, pods)):
            self.verdicts.setdefault(key, True)
        elif all(pod.is_finished or pod.metadata.is_deleting for pod in pods):
            self.verdicts.setdefault(key, False)

    def _names(self, key: ObjectKey) -> tuple[str, ...]:
        record = self._records.get(key)
        return record.spec.awaited_start.pods if record and record.spec.awaited_start else ()

    def _pods(self, key: ObjectKey) -> list[Pod]:
        return [pod for name in self._names(key) if (pod := self._cluster.pod(key_in(name)))]


def _is_admitted(pod: Pod) -> bool:
    """Whether the pod is bound and not rejected by kubelet. One that crashes at once may never be seen running."""
    return bool(pod.spec.node_name) and (pod.status.phase != "Failed" or bool(pod.status.container_statuses))


def _has_used_its_place(pod: Pod) -> bool:
    """Whether the pod has run, or had its node until it was deleted."""
    return _is_admitted(pod) and (pod.status.phase != "Pending" or pod.metadata.is_deleting)
