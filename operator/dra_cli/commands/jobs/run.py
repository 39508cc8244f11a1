"""`dra jobs`: lists the jobs and services of a cluster or of files, and changes nothing."""

import argparse
from collections.abc import Iterable, Iterator, Mapping, Sequence

from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.commands.scheduler_absence import scheduler_absence
from dra_cli.emulation.ignored_input import other_schedulers
from dra_cli.sources.job_selection import job_selection
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope
from dra_reports.listings.job_list.eviction_risks import BORROWS_TITLE, eviction_risk
from dra_reports.listings.job_list.job_notes import job_notes
from dra_reports.listings.job_list.overruns import (
    IDLE_TITLE,
    OVERRUN_TEXT,
    OVERRUN_TITLE,
    has_overrun,
    idle_text,
    idleness,
)
from dra_reports.listings.job_list.workload_rows import (
    STATES,
    WorkloadRow,
    counting,
    devices_of,
    listed_jobs,
    queue_test,
    workload_rows,
)
from dra_reports.listings.job_summaries import FAILED, FINISHED, RUNNING, WAITING, job_summaries
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.listings.queue_positions import earliest_starts, position_fields, positions_of, start_text
from dra_reports.snapshots.written_state import has_queues, why_no_position, written_reason
from dra_reports.status.group_status import PENDING
from dra_reports.text.blocks import Table
from dra_reports.text.kind_words import Named
from dra_reports.text.near_names import unknown_name
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.membership import NOT_CREATED
from dra_scheduling.model.crds.podgroups import QueuePosition
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE
from dra_scheduling.queues.queue_access import QUEUE_NOT_ALLOWED
from dra_scheduling.queues.queue_tree import NO_QUEUE

HEADERS = ("NAMESPACE", "JOB", "STATE", "QUEUE", "PODS", "GPUS", "AGE", "POSITION", "START", "REASON")
ONLY_WIDE = ("PRIORITY", "MESSAGE")


def run_jobs(arguments: argparse.Namespace) -> int:
    """List the jobs that pass the filters. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing, (Pod,), (KubernetesEvent,), scope=ReadScope.PERMITTED)


def _listing(snapshot: CommandSnapshot) -> Listing:
    rows = _wanted(snapshot)
    is_any_pending = any(one.whole.pending for one in rows)
    found = positions_of(snapshot) if is_any_pending else None
    places, earliest = (found.places, earliest_starts(snapshot, found)) if found else ({}, {})
    with counting(snapshot.cluster):
        devices = [devices_of(snapshot, one.parts) for one in rows]
    created = _creation_times(snapshot, rows)
    records = [
        _item(snapshot, _line_fields(one[0], places, earliest), *one)
        for one in zip(rows, devices, created, strict=True)
    ]
    records.sort(key=lambda one: (STATES.index(one["state"]), one["queue"] or "", one["position"] or INFINITE))
    items: dict[str, Item] = {}
    for one in records:
        name = f"{one['kind']} {one['namespace']}/{one['name']}"
        # A relabelled workload has a row in each of its queues.
        items[f"{name} ({len(items)})" if name in items else name] = one

    def table_of(names: Sequence[str]) -> list[Table]:
        cells = tuple(_cells(items[name], snapshot.now) for name in names)
        return [Table(headers=(*HEADERS, *ONLY_WIDE), rows=cells, wide=len(ONLY_WIDE))]

    notes = list(other_schedulers(snapshot.cluster, snapshot.arguments.namespace))
    if is_any_pending and (absence := scheduler_absence(snapshot)):
        notes.append(f"Warning: {absence}; see `dra doctor`")
    unplaced = (one.whole for one in rows if one.whole.pending and not any(each.key in places for each in one.parts))
    in_line = (one for one in unplaced if snapshot.is_partial and not _is_in_no_line(snapshot, one.key))
    if job := next(in_line, None):
        why = why_no_position(snapshot, Job(key=job.key, queue=job.queue))
        notes.append(f"{job.kind.lower()}/{job.name}: {why}")
    return Listing(items, table_of, notes, ["No jobs.", *notes])


def _is_in_no_line(snapshot: CommandSnapshot, key: JobKey) -> bool:
    written = written_reason(job_summaries(snapshot).pods_of(key))
    return written is not None and written.reason in {NO_QUEUE, QUEUE_NOT_ALLOWED, NOT_CREATED}


def _wanted(snapshot: CommandSnapshot) -> list[WorkloadRow]:
    arguments, jobs, is_selected = snapshot.arguments, listed_jobs(snapshot), job_selection(snapshot)
    if queue := arguments.queue:
        known = {*snapshot.cluster.queues.objects, *(one.queue for one in jobs if one.queue)}
        if queue not in known and not snapshot.is_partial:
            raise unknown_name("Queue", queue, known)
        is_in_queue = queue_test(snapshot, queue)
        jobs = [one for one in jobs if is_in_queue(one.queue)]
    jobs = [one for one in jobs if arguments.namespace in {None, one.key.namespace} and is_selected(one.key)]
    every, named = workload_rows(snapshot, jobs), Named(arguments.name)
    rows = [one for one in every if named.fits(one.whole.kind, one.whole.key.namespace, one.whole.name)]
    if arguments.name and not rows:
        raise unknown_name("job or service", arguments.name, (one.whole.name for one in every))
    states = arguments.state or (("all",) if arguments.name else (WAITING, RUNNING))
    states = (*states, FAILED) if FINISHED in states else states
    return [
        one
        for one in rows
        if "all" in states or any(map(one.is_in, states)) or (not arguments.state and one.has_just_failed(snapshot.now))
    ]


def _creation_times(snapshot: CommandSnapshot, rows: Iterable[WorkloadRow]) -> Iterator[str]:
    """Yield when each workload was created, or if its kind is not read, its oldest group or pod."""
    times = {subject_of(one): one.metadata.creation_timestamp for one in snapshot.objects}
    for whole, parts, _ in rows:
        own = times.get(ManifestSubject(whole.kind, ObjectKey(whole.key.namespace, whole.name)))
        groups = (job.created for one in parts if (job := snapshot.cluster.jobs.get(one.key)))
        yield own or min(filter(None, (*groups, *(one.since for one in parts))), default="")


def _line_fields(row: WorkloadRow, places: Mapping[JobKey, QueuePosition], earliest: Mapping[JobKey, str]) -> Item:
    """Return the place of the workload's first job in line."""
    key = min((one.key for one in row.parts if one.key in places), key=lambda key: places[key].position, default=None)
    return {**position_fields(key and places[key]), "notBefore": key and earliest.get(key)}


def _item(snapshot: CommandSnapshot, line: Item, row: WorkloadRow, devices: Mapping[str, str], created: str) -> Item:
    job = row.whole
    title, message = (job.cause.title, job.message) if job.cause else row.troubles[0] if row.troubles else ("", "")
    pods = [pod for one in row.parts for pod in job_summaries(snapshot).pods_of(one.key)]
    is_overrun, idle = has_overrun(snapshot.cluster, pods), idleness(snapshot.cluster, pods)
    risk = eviction_risk(snapshot, pods)
    if idle and not title:
        title, message = IDLE_TITLE, f"it {idle_text(idle)}"
    if is_overrun and not title:
        title, message = OVERRUN_TITLE, f"it {OVERRUN_TEXT}"
    if risk and risk.borrows and not title:
        title, message = BORROWS_TITLE, risk.text
    return {
        "namespace": job.key.namespace,
        "kind": job.kind,
        "name": job.name,
        "state": row.state,
        "queue": (job.queue or None) if has_queues(snapshot) else None,
        "priority": None if snapshot.is_partial or job.key not in job_summaries(snapshot).by_key else job.priority,
        "placed": job.placed,
        "pending": job.pending,
        "devices": devices,
        "created": created or None,
        "since": job.since or None,
        **line,
        "reason": job.cause.reason if job.cause else None,
        "summary": title or None,
        "message": message or None,
        "overrun": is_overrun,
        "idleSince": time_of(idle.since) if idle else None,
        "borrows": bool(risk and risk.borrows),
        "notes": [one._asdict() for one in job_notes(snapshot, pods)],
    }


def _cells(item: Item, now: str) -> tuple[str, ...]:
    start = start_text(item["expectedStart"] or "", now, is_brief=True)
    if item["notBefore"]:
        start = f"in over {age_text(now, item['notBefore'], is_rounded=True)}"
    start = start or ("unknown" if item["position"] else "")
    others = ", ".join(f"{amount} {name}" for name, amount in item["devices"].items())
    summary, message = (
        "; ".join(dict.fromkeys(filter(None, (one[key] for one in (item, *item["notes"])))))
        for key in ("summary", "message")
    )
    cells = (
        *(item["namespace"], f"{item['kind'].lower()}/{item['name']}", item["state"], item["queue"]),
        *(f"{item['placed']}/{item['placed'] + item['pending']}", item["devices"].get(GPU) or others),
        *(age_text(item["created"] or "", now), item["position"]),
        # The forecast takes a pod that has just overrun its run time for gone.
        "soon" if start == "now" and item["reason"] != PENDING else start,
        *(summary, item["priority"], message),
    )
    return tuple("-" if cell in {None, ""} else str(cell) for cell in cells)
