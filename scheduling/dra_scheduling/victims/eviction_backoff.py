"""The eviction back-off: a job that keeps returning and being evicted is spared for a growing time.

The third eviction of a job within an hour starts a pause of five minutes. Each further one within an hour of a pause
starts one of twice the length, up to an hour. This limits the harm of an eviction loop, whatever its cause. The counts
are in the job's EvictionRecord, and so survive a restart. The setting `brake` turns it off.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from hashlib import sha256

from msgspec.structs import replace

from dra_scheduling.basics.times import doubling_pause, seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.eviction_records import EvictionRecordSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod

MOST_EVICTIONS = 3
"""After so many within `WINDOW_SECONDS` the first pause begins."""
WINDOW_SECONDS = 3_600.0
FIRST_PAUSE = 300.0
LONGEST_PAUSE = 3_600.0


class EvictionBackoff:
    """The eviction back-off at one moment: which pods are spared, and until when."""

    def __init__(self, cluster: Cluster, now: float) -> None:
        self._cluster, self._now = cluster, now

    def spared_until(self, pods: Iterable[Pod]) -> float:
        """Return when the pause ends that holds for any of these running pods; 0 if there is none."""
        records = self._cluster.eviction_records
        for pod in pods if records else ():
            record = records.get(record_key(self._cluster, pod))
            if record is None or not record.spec.pauses or not pod.spec.node_name:
                continue
            until = seconds_of(record.spec.spared_until)
            if self._now < until and _started(pod) >= seconds_of(record.spec.spared_since):
                return until
        return 0.0


def spared_message(until: float) -> str:
    """Return why a pod stays during a pause."""
    return f"evicted too often, and spared until {time_of(until)}"


def record_key(cluster: Cluster, pod: Pod) -> ObjectKey:
    """Return the name of the record of the pod's job. It has no UID in it, since controllers recreate their Jobs."""
    group = cluster.jobs.get(member.job) if (member := cluster.jobs.membership(pod)) else None
    job = _owner(pod) if group is None else group.key
    return ObjectKey(pod.metadata.namespace, _record_name(job.kind, job.name))


def group_record_key(group: JobKey) -> ObjectKey:
    """Return the name of the record of a group."""
    return ObjectKey(group.namespace, _record_name(group.kind, group.name))


def is_being_evicted(cluster: Cluster, group: JobKey) -> bool:
    """Whether an eviction of the group's members is decided, and neither complete nor given up."""
    record = cluster.eviction_records.get(group_record_key(group))
    return record is not None and record.spec.under_way is not None


def job_reference(cluster: Cluster, pod: Pod) -> OwnerReference:
    """Return the object that stands for the pod's job: its group, else its controller, else the pod."""
    group = cluster.jobs.groups.get(member.job) if (member := cluster.jobs.membership(pod)) else None
    if group is None:
        owner = _owner(pod)
        return OwnerReference(owner.api_version, owner.kind, owner.name, owner.uid)
    kind = KIND_OF[type(group)]
    return OwnerReference(kind.api_versions[0], kind.name, group.metadata.name, group.metadata.uid)


def is_another_time(spec: EvictionRecordSpec, victims: Iterable[Pod]) -> bool:
    """Whether the job is evicted once more. A large one that loses one old pod after the other is not in a loop."""
    return not spec.evictions or any(_started(pod) >= seconds_of(spec.evictions[-1]) for pod in victims)


def with_eviction(spec: EvictionRecordSpec, time: str) -> EvictionRecordSpec:
    """Return the record after one more eviction. Within an hour of a pause, that starts one of twice the length."""
    now = seconds_of(time)
    recent = (*(one for one in spec.evictions if now < seconds_of(one) + WINDOW_SECONDS), time)
    if spec.pauses and now < seconds_of(spec.spared_until) + WINDOW_SECONDS:
        pauses, since = spec.pauses + 1, spec.spared_since
    elif len(recent) >= MOST_EVICTIONS:
        pauses, since = 1, recent[0]
    else:
        return replace(spec, evictions=recent, pauses=0, spared_since="", spared_until="")
    until = time_of(now + doubling_pause(pauses, FIRST_PAUSE, LONGEST_PAUSE))
    return replace(spec, evictions=recent, pauses=pauses, spared_since=since, spared_until=until)


def is_forgotten(spec: EvictionRecordSpec, now: float) -> bool:
    """Whether the record has no effect any more."""
    last = max(map(seconds_of, (spec.spared_until, *spec.evictions)))
    return spec.under_way is None and spec.readiness is None and (not spec.evictions or last + WINDOW_SECONDS <= now)


def _owner(pod: Pod) -> OwnerReference:
    return pod.metadata.controller or OwnerReference("v1", "Pod", pod.metadata.name, pod.metadata.uid)


def _started(pod: Pod) -> float:
    return seconds_of(pod.status.start_time or pod.metadata.creation_timestamp)


@lru_cache(maxsize=16_384)
def _record_name(kind: str, name: str) -> str:
    readable = re.sub(r"[^a-z0-9]+", "-", f"{kind.partition('.')[0]}-{name}".lower())[:54]
    return f"{readable}-{sha256(f'{kind}/{name}'.encode()).hexdigest()[:8]}".lstrip("-")
