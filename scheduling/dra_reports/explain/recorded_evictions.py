"""Why and for whom a job was evicted, by EvictionRecords. Those of earlier releases have no history, only a spec."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.listings.job_summaries import job_summaries
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.snapshots.known_uids import stored_pod, with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cycle.evictions.past_evictions import history_key, workload_of
from dra_scheduling.jobs.job import LONE_POD, POD_GROUP, JobKey
from dra_scheduling.jobs.job_names import UNKNOWN_KIND, Pseudonym
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec, PastEviction
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import alias_in, key_in, record_alias, record_key

SHOWN_PODS = 3


class RecordedEviction(NamedTuple):
    """The last eviction for one job. `job` is None if that is gone or hidden; `name` is then by the record."""

    time: str
    name: str
    job: JobKey | None = None


def recorded_evictions(snapshot: Snapshot, record: EvictionRecordSpec | None) -> list[RecordedEviction]:
    """Return the evictions that made room for other jobs, the last one first."""
    if record is None or not record.evicted_for:
        return []
    cluster, summaries = snapshot.cluster, job_summaries(snapshot)
    # An alias has no namespace, and may be of any.
    namespaces = {key_in(one.record).namespace for one in record.evicted_for}
    jobs: dict[str, tuple[str, JobKey]] = {}
    for key, job in summaries.by_key.items():
        for pod in summaries.pods_of(key)[:1] if namespaces & {key.namespace, ""} else ():
            jobs[record_alias(cluster, record_key(cluster, pod))] = f"{job.kind} {key.namespace}/{job.name}", key
    return [
        RecordedEviction(one.time, *known)
        if (known := jobs.get(alias_in(cluster, one)))
        else RecordedEviction(one.time, one.record.rpartition("-")[0] or Pseudonym().as_a(UNKNOWN_KIND))
        for one in reversed(record.evicted_for)
    ]


def history_of(snapshot: Snapshot, is_kind: Callable[[str], bool], key: ObjectKey) -> list[PastEviction]:
    """Return the evictions of a workload, controller, group or pod, which may be gone; the last one first."""
    found = (
        readable(snapshot, entry)
        for record in snapshot.by_key(EvictionRecord).values()
        if record.key.namespace == key.namespace
        for entry in record.status.history
        if any(name == key.name and is_kind(kind) for kind, name in _names(record, entry))
    )
    return sorted(found, key=lambda one: one.until, reverse=True)


def readable(snapshot: Snapshot, entry: PastEviction) -> PastEviction:
    """Return the entry with the names that the user may read in place of UIDs."""
    whom, message = (with_known_names(snapshot, text) for text in (entry.made_room_for, entry.message))
    preemptor = str(stored_pod(snapshot, entry.preemptor) or entry.preemptor)
    return replace(entry, made_room_for=whom, message=message, preemptor=preemptor)


def _names(record: EvictionRecord, entry: PastEviction) -> Iterator[tuple[str, str]]:
    yield record.spec.job.kind, record.spec.job.name
    for pod in entry.pods:
        kind, _, name = pod.owner.partition("/")
        yield from ((LONE_POD, pod.name), (kind, name), (POD_GROUP, pod.group))


def history_around(snapshot: Snapshot, pod: Pod) -> Sequence[PastEviction]:
    """Return the evictions of the pod's workload, the last one first."""
    workload = workload_of(pod, lambda kind, key: snapshot.by_key(kind).get(key))
    record = snapshot.by_key(EvictionRecord).get(history_key(pod.key.namespace, workload))
    return [readable(snapshot, one) for one in record.status.history] if record else ()


def eviction_text(entry: PastEviction, now: str) -> str:
    """Return one line with when, for whom, why, which pods, and whether the job has run since."""
    whom = f", for {entry.made_room_for}" if entry.made_room_for else ""
    names = [one.name for one in entry.pods]
    pods = f"{', '.join(names[:SHOWN_PODS])} and many more" if entry.has_more_pods else in_short(names, SHOWN_PODS)
    since = f" It ran again at {entry.resumed_at}." if entry.resumed_at else ""
    why = f"({entry.reason}): {entry.message.rstrip('.')}." if entry.message else f"({entry.reason})."
    return f"Evicted {age_text(entry.time, now)} ago, at {entry.time}{whom} {why} Pods: {pods}.{since}"
