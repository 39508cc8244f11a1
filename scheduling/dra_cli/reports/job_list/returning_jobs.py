"""Jobs whose pods were evicted, and which Kubernetes' back-off leaves without new ones for a while."""

from typing import NamedTuple

from dra_cli.reports.explain.recorded_evictions import recorded_evictions
from dra_cli.reports.nodeclaim_progress import age_text
from dra_cli.sources.snapshots import Snapshot
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS, backoff_without_pods
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.eviction_records import EvictedFor, EvictionRecord, EvictionRecordSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.workloads import BatchJob

RECENT_SECONDS = LONGEST_BACKOFF_SECONDS + 60
"""The back-off begins when the pods have ended. An older eviction does not explain why there are none."""


class Return(NamedTuple):
    """The key of a Job's group, or its own without one, and in words why it has no pods."""

    job: JobKey
    text: str


def returning_jobs(snapshot: Snapshot) -> dict[ObjectKey, Return]:
    """Return the Jobs that were evicted lately. The caller knows whether they have pods again."""
    found: dict[ObjectKey, tuple[JobKey, EvictedFor, float]] = {}
    for key, record in snapshot.by_key(EvictionRecord).items():
        last = record.spec.evicted_for[-1] if record.spec.evicted_for else None
        if last is None or seconds_of(snapshot.now) - seconds_of(last.time) > RECENT_SECONDS:
            continue
        name = snapshot.cluster.jobs.name_of(own := JobKey(key.namespace, record.spec.job.name, record.spec.job.kind))
        job = snapshot.by_key(BatchJob).get(ObjectKey(key.namespace, name.name)) if name.kind == "Job" else None
        # A record outlives a Job that is created again under its name.
        if job and job.metadata.creation_timestamp <= last.time and (seconds := backoff_without_pods(job)):
            found[job.key] = own, last, seconds
    # One look at the jobs names all preemptors.
    named = recorded_evictions(snapshot, EvictionRecordSpec(evicted_for=tuple(one[1] for one in found.values())))
    return {
        key: Return(own, _text(preemptor.name, last.time, seconds, snapshot.now))
        for (key, (own, last, seconds)), preemptor in zip(found.items(), reversed(named), strict=True)
    }


def _text(preemptor: str, time: str, seconds: float, now: str) -> str:
    likely, latest = (seconds_of(time) + one for one in (seconds, RECENT_SECONDS))
    # Earlier failures lengthen the back-off, and no object counts the ignored ones.
    word, end = ("in about", likely) if likely > seconds_of(now) else ("within", latest)
    return f"evicted for {preemptor}; its pods return {word} {age_text(now, time_of(end))}, after Kubernetes' back-off"
