"""The pages of the queue tree, of one queue, and of the list of jobs."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from itertools import islice
from operator import attrgetter
from typing import NamedTuple

from dra_cli.emulation.ignored_input import other_schedulers
from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.page_contract import Paged, PageError, PageRequest, Rendering, SortKeys
from dra_cli.ui.plots.daily_plot import daily_plot
from dra_reports.explain.quota_waits import bounded_quota_waits
from dra_reports.listings import queue_states
from dra_reports.listings.device_report import device_report
from dra_reports.listings.device_usage import DeviceHours, parts_of_gpu, recorded_usage, summed_hours
from dra_reports.listings.job_list.eviction_risks import eviction_risk
from dra_reports.listings.job_list.job_notes import JobNote, job_notes
from dra_reports.listings.job_list.workload_rows import (
    WorkloadRow,
    counting,
    devices_of,
    listed_jobs,
    listed_waiting,
    queue_test,
    workload_rows,
)
from dra_reports.listings.job_summaries import (
    CauseTotal,
    JobSummaries,
    JobSummary,
    JobTrouble,
    cause_totals,
    job_summaries,
)
from dra_reports.listings.jobs_of_model import jobs_of_model
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.listings.queue_positions import bounded_positions
from dra_reports.listings.queue_states import AS_WRITTEN, UNSEEN_QUEUES, QueueAmounts, QueueSummary, viewed_queues
from dra_reports.snapshots.written_state import has_queues
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.model.crds.device_usage import DailyUsageEntry, DeviceUsageEntry
from dra_scheduling.model.crds.podgroups import QueuePosition
from dra_scheduling.model.crds.queue_views import ViewedQueue
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, figure
from dra_scheduling.queues.quota_waits import QuotaWait

LINE_ROWS, SHORT_ROWS = 50, 20
DEEPEST_INDENT = 6
MOST_COUNTED = 5_000
"""Where the Queues are hidden, each page charges all pods anew. With more pods, its rows show no devices."""
MOST_NOTED = 200
"""The notes of a row are those of so many of its pods."""
MOST_JUDGED = 20
"""So many pods of a row are asked whether they borrow. The page of the job asks all."""


class QueueBar(NamedTuple):
    """A resource of a queue, drawn on the `scale` that all bars of that resource have."""

    amounts: QueueAmounts
    scale: int

    def text(self, field: str) -> str:
        """Return one of the amounts as the terminal has it."""
        return figure(self.amounts.name, getattr(self.amounts, field))


class TreeRow(NamedTuple):
    """A queue, with the number of jobs that wait in it and below it."""

    queue: QueueSummary
    depth: int
    bars: Sequence[QueueBar]
    waiting: int


class JobLine(NamedTuple):
    """A job in a table. `devices` are those that it holds and asks for, empty where nothing counts them."""

    job: JobSummary
    age: str
    devices: str
    place: QueuePosition = QueuePosition()
    wait: str = ""
    troubles: Sequence[JobTrouble] = ()
    parts: int = 1
    borrows: bool = False
    notes: Sequence[JobNote] = ()


def _amount_of(field: str) -> Callable[[TreeRow], float | None]:
    return lambda row: getattr(row.bars[0].amounts, field) if row.bars else None


TREE_KEYS: SortKeys[TreeRow] = {
    "queue": lambda one: one.queue.name,
    "waiting": lambda one: one.waiting,
    **{one.replace("_", "-"): _amount_of(one) for one in ("allocated", "quota", "fair_share", "limit", "requested")},
}
REASON_KEYS: SortKeys[CauseTotal] = {
    "reason": lambda one: one.cause.title,
    "jobs": lambda one: one.jobs,
    "pods": lambda one: one.pods,
    "longest-wait": lambda one: seconds_of(one.oldest.since) or None,
}
HOURS_KEYS: SortKeys[DeviceHours] = {
    "queue": lambda one: one.names[0],
    "namespace": lambda one: one.names[1],
    "resource": lambda one: one.names[2],
    "hours": lambda one: one.hours,
    "in-use": lambda one: one.devices,
}


def queues_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the tree, who borrows from whom, the waiting jobs, and the device hours."""
    return Rendering("queues.html", _queue_values(snapshot, request) | {"queue": None})


def queue_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the same for one queue and those below it. Raises `PageError`."""
    name = request.path["name"]
    state = snapshot.kept(_states, object).get(name)
    named = {*job_summaries(snapshot).queues, *viewed_queues(snapshot)} if Queue in snapshot.unseen else ()
    if state is None and name not in named:
        hint = UNSEEN_QUEUES if Queue in snapshot.unseen else "No Queue has this name, and no job names it."
        raise PageError(f"No queue {name}", hint)
    values = _queue_values(snapshot, replace(request, query={**request.query, "queue": name}))
    bars = [QueueBar(one, _scale([one], snapshot)) for one in state.resources] if state else []
    return Rendering("queues.html", values | {"queue": name, "state": state, "bars": bars})


def jobs_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the jobs: the degraded ones first, then the waiting ones."""
    summaries, words = job_summaries(snapshot), request.search.casefold().split()
    jobs = _filtered(snapshot, request, listed_jobs(snapshot))
    for word in words:
        jobs = [one for one in jobs if word in job_text(one)]
    if workload := request.query.get("of"):
        jobs = [one._replace(workload=None) for one in jobs if str(one.workload) == workload]
    rows = workload_rows(snapshot, jobs)
    # Each figure links to as many rows.
    counts = Counter(state for row in rows for state in {row.state, *(one.phase for one in row.parts)})
    if state := request.query.get("state"):
        rows = [one for one in rows if one.is_in(state)]
    if reason := request.query.get("reason"):
        rows = [row for row in rows if any(one.cause and one.cause.reason == reason for one in row.parts)]
    by_key, devices = {one.whole.key: one for one in rows}, summaries.device_totals()
    keys: SortKeys[JobSummary] = {
        **_job_keys(snapshot),
        "devices": lambda job: sum(devices.get(one.key, 0) for one in by_key[job.key].parts) or None,
        "pods-placed": lambda one: one.placed,
        "age": _age,
        "state": lambda one: (
            some[0].title if (some := by_key[one.key].troubles) else _cause(one) or one.phase.capitalize()
        ),
    }
    paged = request.paged([one.whole for one in rows], keys=keys)
    values = {
        "jobs": paged.of(_job_lines(snapshot, [by_key[one.key] for one in paged.rows])),
        "parts": sum(len(one.parts) for one in rows),
        "counts": counts,
        "causes": cause_totals(jobs),
        "ignored": other_schedulers(snapshot.cluster, request.namespace or None),
        "has_jobs": bool(summaries.by_key),
        # That of a workload without pods is in its template, which is not read.
        "with_priority": summaries.by_key,
        "has_queues": has_queues(snapshot),
        "models": _models(snapshot),
    }
    return Rendering("jobs.html", values)


def job_text(job: JobSummary) -> str:
    """Return what a search looks at."""
    return f"{job.kind} {job.key.namespace}/{job.name} {job.key.name} {job.workload or ''}".casefold()


def waiting_reasons(snapshot: CommandSnapshot, request: PageRequest) -> list[CauseTotal]:
    """Return the waiting jobs that pass the filters, by cause."""
    return cause_totals(_filtered(snapshot, request, listed_waiting(snapshot)))


def waiting_rows(snapshot: CommandSnapshot, request: PageRequest) -> int:
    """Return how many rows of the list of jobs wait and pass the filters."""
    return len({one.row for one in _filtered(snapshot, request, listed_waiting(snapshot))})


def degraded_jobs(snapshot: CommandSnapshot, request: PageRequest) -> list[JobSummary]:
    """Return the jobs that pass the filters and need repair or have a faulty device or node."""
    summaries = job_summaries(snapshot)
    return _filtered(snapshot, request, map(summaries.by_key.__getitem__, sorted(summaries.troubles)))


def waits_within_quota(snapshot: CommandSnapshot, request: PageRequest) -> list[tuple[str, QuotaWait]]:
    """Return the queues that pass the filters and have a job which is kept from its quota."""
    is_wanted, waits = queue_test(snapshot, request.queue), bounded_quota_waits(snapshot)
    if request.namespace or request.model:
        queues = {one.queue for one in _filtered(snapshot, request, job_summaries(snapshot).waiting.values())}
        waits = {name: one for name, one in waits.items() if name in queues}
    return [(name, waits[name]) for name in sorted(waits) if not request.queue or is_wanted(name)]


def hidden_queues(snapshot: CommandSnapshot, request: PageRequest) -> list[ViewedQueue]:
    """Return the queues that pass the filters as QueueViews have them, for a user who may not list the Queues."""
    viewed = viewed_queues(snapshot, request.namespace or None) if Queue in snapshot.unseen else {}
    return [one for name, one in viewed.items() if request.queue in {"", name}]


def top_queues(snapshot: CommandSnapshot, request: PageRequest, most: int = 12) -> Sequence[TreeRow]:
    """Return as many levels of the tree as fit into so many rows, or the beginning of the first one."""
    rows = _tree(snapshot, request, _filtered(snapshot, request, job_summaries(snapshot).waiting.values()))
    if request.namespace or request.model:
        used = {one.queue for one in _filtered(snapshot, request, job_summaries(snapshot).by_key.values())}
        names = {name for queue in used for name in snapshot.cluster.queues.path(queue)}
        rows = [one for one in rows if one.queue.name in names]
    depths = sorted(one.depth for one in rows)
    return [one for one in rows if one.depth < max(depths[most], 1)][:most] if len(rows) > most else rows


def tree_page(request: PageRequest, rows: Sequence[TreeRow]) -> Paged[TreeRow]:
    """Return a page of a tree, with the order that it has."""
    return replace(request.paged(rows, parameter="tree"), order=request.order(TREE_KEYS, "tree"))


def _models(snapshot: CommandSnapshot) -> list[str]:
    return device_report(snapshot).model_names


def _states(snapshot: CommandSnapshot) -> dict[str, QueueSummary]:
    tree = snapshot.cluster.queues
    names = queue_states.tree_lines(tree, job_summaries(snapshot).queues) if tree else {}
    if snapshot.is_partial:
        # No status has their amounts.
        names.pop(GUEST_QUEUE, None)
    return {one.name: one for one in queue_states.seen_queue_states(snapshot, names)}


def _filtered(snapshot: CommandSnapshot, request: PageRequest, every: Iterable[JobSummary]) -> list[JobSummary]:
    jobs = list(every)
    if namespace := request.namespace:
        jobs = [one for one in jobs if one.key.namespace == namespace]
    if request.queue:
        is_wanted = queue_test(snapshot, request.queue)
        jobs = [one for one in jobs if is_wanted(one.queue)]
    if request.model:
        keys = jobs_of_model(snapshot, request.model)
        jobs = [one for one in jobs if one.key in keys]
    return jobs


def _queue_values(snapshot: CommandSnapshot, request: PageRequest) -> dict[str, object]:
    waiting = _filtered(snapshot, request, job_summaries(snapshot).waiting.values())
    top, is_wanted = request.queue, queue_test(snapshot, request.queue)
    loans = [
        one
        for one in queue_states.queue_loans(list(snapshot.kept(_states, object).values()))
        if not top or any(is_wanted(name) for name, _ in (*one.borrowers, *one.lenders))
    ]
    usage = recorded_usage(snapshot)

    def is_counted(one: DeviceUsageEntry | DailyUsageEntry) -> bool:
        return request.namespace in {"", one.namespace} and (not top or is_wanted(one.queue))

    wanted = filter(is_counted, usage.entries)
    hours = sorted(summed_hours(wanted, ("queue", "namespace", "resource")), key=lambda one: -one.hours)
    return {
        "tree": tree_page(request, _tree(snapshot, request, waiting)),
        "viewed": hidden_queues(snapshot, request),
        "within_quota": waits_within_quota(snapshot, request),
        "loans": request.paged(loans, SHORT_ROWS, "loans"),
        "line": _waiting_jobs(snapshot, request, waiting),
        "is_cut": bool(waiting) and bounded_positions(snapshot).forecast.is_cut,
        "hours": request.paged([one for one in hours if one.names[2] == GPU], SHORT_ROWS, "hours", HOURS_KEYS),
        "other_hours": request.paged([one for one in hours if one.names[2] != GPU], SHORT_ROWS, "parts", HOURS_KEYS),
        "parts_of_gpu": parts_of_gpu(snapshot),
        "most_hours": hours[0].hours if hours else 0,
        "usage": usage,
        "days": daily_plot(snapshot, is_counted),
        "has_queues": has_queues(snapshot),
        "hidden": UNSEEN_QUEUES if Queue in snapshot.unseen else AS_WRITTEN if snapshot.is_partial else "",
        "models": _models(snapshot),
        "figure": figure,
    }


def _tree(snapshot: CommandSnapshot, request: PageRequest, waiting: Iterable[JobSummary]) -> list[TreeRow]:
    tree, top = snapshot.cluster.queues, request.queue
    states = [one for one in snapshot.kept(_states, object).values() if not top or top in (one.name, *one.path)]
    counts = Counter[str]()
    for name, count in Counter(one.queue for one in waiting).items():
        counts.update(dict.fromkeys(tree.path(name), count))
    shown = {one.name: one.notable() for one in states}
    by_resource = grouped_by((each for some in shown.values() for each in some), attrgetter("name"))
    scales = {name: _scale(some, snapshot) for name, some in by_resource.items()}
    first = len(tree.path(top)) if top else 1
    rows = [
        TreeRow(
            state,
            min(max(len(state.path) - first, 0), DEEPEST_INDENT),
            [QueueBar(one, scales[one.name]) for one in shown[state.name]],
            counts[state.name],
        )
        for state in states
    ]
    order = request.order(TREE_KEYS, "tree")
    return list(_as_tree(order.applied(rows, TREE_KEYS))) if order.column else rows


def _as_tree(rows: Sequence[TreeRow]) -> Iterator[TreeRow]:
    """Yield each queue before those below it. Siblings keep their order."""
    names = {one.queue.name for one in rows}
    below = grouped_by(rows, lambda one: one.queue.parent if one.queue.path and one.queue.parent in names else None)
    left = list(reversed(below.get(None, ())))
    while left:
        yield (row := left.pop())
        left += reversed(below.get(row.queue.name, ()))


def _scale(some: Sequence[QueueAmounts], snapshot: CommandSnapshot) -> int:
    """Return the largest amount to draw. A limit far above the cluster would shrink every bar."""
    total = INFINITE - 1 if snapshot.is_partial else snapshot.cluster.charges.total().get(some[0].name, 0)
    amounts = (each for one in some for each in (one.allocated, one.fair_share, one.quota) if each < INFINITE)
    return max((*amounts, *(one.limit for one in some if one.limit <= total)))


def _waiting_jobs(snapshot: CommandSnapshot, request: PageRequest, waiting: Sequence[JobSummary]) -> Paged[JobLine]:
    """Return the fronts of all queues first. Where jobs are hidden, the positions are the published ones."""
    places = bounded_positions(snapshot).places if waiting else {}
    place = {one.key: places.get(one.key, QueuePosition()) for one in waiting}
    order = sorted(waiting, key=lambda one: (place[one.key].position or INFINITE, one.queue, one.since, one.key))
    keys: SortKeys[JobSummary] = {
        **_job_keys(snapshot),
        "place": lambda one: place[one.key].position or None,
        "pods": lambda one: one.pending,
        "waited": _age,
        "expected-start": lambda one: seconds_of(place[one.key].expected_start) or None,
        "why-it-waits": _cause,
    }
    paged, troubles = request.paged(order, LINE_ROWS, keys=keys), job_summaries(snapshot).troubles
    lines = _job_lines(snapshot, [WorkloadRow(job, (job,), troubles.get(job.key, ())) for job in paged.rows])
    rows = [
        line._replace(place=place[job.key], wait=age_text(snapshot.now, place[job.key].expected_start, is_rounded=True))
        for job, line in zip(paged.rows, lines, strict=True)
    ]
    return paged.of(rows)


def _job_keys(snapshot: CommandSnapshot) -> SortKeys[JobSummary]:
    devices = snapshot.kept(JobSummaries).device_totals()
    return {
        "job": lambda one: one.name,
        "queue": lambda one: one.queue,
        "priority": lambda one: one.priority,
        "devices": lambda one: devices.get(one.key),
    }


def _age(job: JobSummary) -> float | None:
    return -seconds_of(job.since) or None


def _cause(job: JobSummary) -> str:
    return job.cause.title if job.cause else ""


def _job_lines(snapshot: CommandSnapshot, rows: Sequence[WorkloadRow]) -> list[JobLine]:
    is_counted = rows and Queue in snapshot.unseen and len(snapshot.by_key(Pod)) <= MOST_COUNTED
    with counting(snapshot.cluster) if is_counted else nullcontext():
        amounts = [devices_of(snapshot, row.parts) for row in rows]
    return [_job_line(snapshot, *one) for one in zip(rows, amounts, strict=True)]


def _job_line(snapshot: CommandSnapshot, row: WorkloadRow, amounts: Mapping[str, str]) -> JobLine:
    devices = ", ".join(f"{amount} {name}" for name, amount in amounts.items())
    age = age_text(row.whole.since, snapshot.now)
    running = (pod for one in row.parts if one.placed for pod in job_summaries(snapshot).pods_of(one.key))
    risk = eviction_risk(snapshot, list(islice(running, MOST_JUDGED)))
    borrows = bool(risk and risk.borrows)
    pods = (pod for one in row.parts for pod in job_summaries(snapshot).pods_of(one.key))
    notes = job_notes(snapshot, list(islice(pods, MOST_NOTED)))
    return JobLine(row.whole, age, devices, troubles=row.troubles, parts=len(row.parts), borrows=borrows, notes=notes)
