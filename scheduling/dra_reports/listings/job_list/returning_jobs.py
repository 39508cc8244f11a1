"""Jobs whose pods were evicted, and which Kubernetes' back-off leaves without new ones for a while."""

from collections.abc import Iterator
from typing import NamedTuple

from dra_reports.explain.recorded_evictions import readable, recorded_evictions
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.evictions.past_evictions import FOLLOW_UPS
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS, backoff_without_pods
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.eviction_records import EvictedFor, EvictionRecord, EvictionRecordSpec, PastEviction
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.workloads import BatchJob

RECENT_SECONDS = LONGEST_BACKOFF_SECONDS + 60
"""The back-off begins when the pods have ended. An older eviction does not explain why there are none."""


class Return(NamedTuple):
    """The key of a Job's group, or its own without one, and in words why it has no pods."""

    job: JobKey
    text: str


def returning_jobs(snapshot: Snapshot) -> dict[ObjectKey, Return]:
    """Return the Jobs that were evicted lately, and have not run since. The caller knows whether they have pods."""
    found, recent = _without_history(snapshot), dict[ObjectKey, list[PastEviction]]()
    for key, entry in _recent_entries(snapshot):
        recent.setdefault(key, []).append(entry)
    for key, entries in recent.items():
        older, job = found.pop(key, None), snapshot.by_key(BatchJob).get(key)
        # A record outlives a Job that is created again under its name.
        own = [one for one in entries if job and job.metadata.creation_timestamp <= one.until and not one.resumed_at]
        if job and own and (seconds := backoff_without_pods(job)):
            cause = _cause(next((one for one in own if one.reason not in FOLLOW_UPS), own[0]))
            text = _text(cause, own[0].until, seconds, snapshot.now)
            found[key] = Return(older.job if older else JobKey(*key, "Job"), text)
    return found


def _recent_entries(snapshot: Snapshot) -> Iterator[tuple[ObjectKey, PastEviction]]:
    since = time_of(seconds_of(snapshot.now) - RECENT_SECONDS)
    for key, record in snapshot.by_key(EvictionRecord).items():
        for entry in record.status.history:
            owners = {pod.owner.partition("/")[::2] for pod in entry.pods} if since <= entry.until else set()
            yield from (
                (ObjectKey(key.namespace, name), readable(snapshot, entry)) for kind, name in owners if kind == "Job"
            )


def _cause(entry: PastEviction) -> str:
    if entry.reason == EvictionCause.NODE_DRAINED:
        return f"by the drain of node {entry.pods[0].node}"
    return f"for {entry.made_room_for}" if entry.made_room_for else f"({entry.reason})"


def _without_history(snapshot: Snapshot) -> dict[ObjectKey, Return]:
    """Return them by the specs, which is all that an earlier release or an older CRD stores."""
    found: dict[ObjectKey, tuple[JobKey, EvictedFor, float]] = {}
    for key, stored in snapshot.by_key(EvictionRecord).items():
        record = stored.of_job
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
        key: Return(own, _text(f"for {preemptor.name}", last.time, seconds, snapshot.now))
        for (key, (own, last, seconds)), preemptor in zip(found.items(), reversed(named), strict=True)
    }


def _text(cause: str, time: str, seconds: float, now: str) -> str:
    likely, latest = (seconds_of(time) + one for one in (seconds, RECENT_SECONDS))
    # Earlier failures lengthen the back-off, and no object counts the ignored ones.
    word, end = ("in about", likely) if likely > seconds_of(now) else ("within", latest)
    return f"evicted {cause}; its pods return {word} {age_text(now, time_of(end))}, after Kubernetes' back-off"
