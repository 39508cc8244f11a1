"""The gangs that were freed because they did not get ready: which back off, and which nodes they avoid."""

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.eviction_records import EvictionRecord, GangReadiness
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

NEVER_READY = "NeverReady"
"""The reason of the eviction, and a condition of PodGroups."""
READY_BACKOFF = "ReadyBackoff"


def group_of_record(key: ObjectKey, readiness: GangReadiness) -> JobKey:
    """Return the group that the record with this key is about."""
    return JobKey(key.namespace, readiness.name, readiness.kind)


class FailedStarts:
    """An index of EvictionRecords. It needs no clock, since the loop takes out of a record what has ended."""

    def __init__(self, jobs: JobIndex) -> None:
        self._jobs = jobs
        self._by_record: dict[ObjectKey, JobKey] = {}
        self._by_job: dict[JobKey, GangReadiness] = {}

    def __bool__(self) -> bool:
        return bool(self._by_job)

    @property
    def last_retry(self) -> float:
        """When the last back-off ends, 0 if no gang backs off."""
        return max((seconds_of(one.retry_at) for one in self._by_job.values()), default=0.0)

    def set_record(self, key: ObjectKey, record: EvictionRecord | None) -> ClusterEvent:
        """Take in a record, or with None its removal; return whom that could help."""
        found = record.spec.readiness if record else None
        job = group_of_record(key, found) if found and found.failures else None
        former = exchange(self._by_record, key, job)
        before = None if former is None else self._by_job.pop(former, None)
        if job is not None and found is not None:
            self._by_job[job] = found
        if (changed := job or former) is not None and before != found:
            self._jobs.touch_group(changed)
        return ClusterEvent.NOTHING if before in {None, found} else ClusterEvent.NODE

    def of(self, job: Job) -> GangReadiness | None:
        """Return the failures of a gang. A new group of the same name has none."""
        found = self._by_job.get(job.key)
        return found if found is not None and found.uid == job.uid else None

    def avoided_by(self, pod: Pod) -> GangReadiness | None:
        """Return the failures of the pod's gang if it avoids nodes."""
        job = self._jobs.group_of(pod) if self._by_job else None
        return found if job is not None and (found := self.of(job)) is not None and found.nodes else None

    def refusal(self, job: Job) -> Refusal | None:
        """Return why the job waits, if it backs off."""
        if (found := self.of(job)) is None or not found.retry_at:
            return None
        message = f"{found.message}; it backs off until {found.retry_at}"
        return Refusal(reason=READY_BACKOFF, message=message, wake=ClusterEvent.NODE)

    def condition(self, job: Job) -> Condition | None:
        """Return the condition of a gang that was freed, and has not been ready since."""
        found = self.of(job)
        return None if found is None else Condition(NEVER_READY, "True", "ReadyTimeout", found.message)
