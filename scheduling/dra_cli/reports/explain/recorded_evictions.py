"""For whom a job was evicted, by its EvictionRecord. That is all that is left where the Events have gone first."""

from typing import NamedTuple

from dra_cli.reports.job_summaries import job_summaries
from dra_cli.sources.snapshots import Snapshot
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.eviction_records import EvictionRecordSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.eviction_backoff import key_in, record_key


class RecordedEviction(NamedTuple):
    """The last eviction for one job. `job` is None if that is gone or hidden; `name` is then that of its record."""

    time: str
    name: str
    job: JobKey | None = None


def recorded_evictions(snapshot: Snapshot, record: EvictionRecordSpec | None) -> list[RecordedEviction]:
    """Return the evictions that made room for other jobs, the last one first."""
    if record is None or not record.evicted_for:
        return []
    summaries, namespaces = job_summaries(snapshot), {key_in(one.record).namespace for one in record.evicted_for}
    jobs: dict[ObjectKey, tuple[str, JobKey]] = {}
    for key, job in summaries.by_key.items():
        for pod in summaries.pods_of(key)[:1] if key.namespace in namespaces else ():
            jobs[record_key(snapshot.cluster, pod)] = f"{job.kind} {key.namespace}/{job.name}", key
    return [
        RecordedEviction(one.time, *known)
        if (known := jobs.get(key_in(one.record)))
        else RecordedEviction(one.time, one.record.rpartition("-")[0])
        for one in reversed(record.evicted_for)
    ]
