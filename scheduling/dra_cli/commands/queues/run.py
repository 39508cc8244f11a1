"""`dra queues`: shows the queues of a cluster or of files as a tree, and changes nothing."""

import argparse
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.commands.queues.device_hours import run_usage
from dra_cli.emulation.ignored_input import other_schedulers
from dra_cli.reports.nodeclaim_progress import age_text
from dra_cli.reports.queue_positions import SHOWN_IN_LINE, not_shown, place_columns, place_fields, places_of
from dra_cli.reports.queue_states import QueueSummary, queue_states, seen_queue_states, tree_lines
from dra_cli.sources.snapshots import ReadScope, Snapshot
from dra_cli.terminal.kind_words import bare_name
from dra_cli.terminal.output import Block, Table
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.reasons import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.status.waiting_jobs import WaitingJob
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import LinePlace
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import figure
from dra_scheduling.queues.queue_status import quantities

DONE = 0
HEADERS = ("QUEUE", "RESOURCE", "QUOTA", "LIMIT", "WEIGHT", "FAIR SHARE", "CHARGED", "REQUESTED")
AMOUNTS = {
    "deserved": "quota",
    "limit": "limit",
    "fairShare": "fair_share",
    "allocated": "allocated",
    "allocatedNonPreemptible": "non_preemptible",
    "requested": "requested",
}
SHOWN_JOBS = 3
NO_QUEUES = "No Queues: pods are scheduled by priority and age."
UNSEEN_QUEUES = "You may not list Queues. An administrator allows it by binding the ClusterRole dra-queue-reader."
AS_WRITTEN = "Amounts are from the status of the Queues. Only the waiting jobs that you may see are shown."
Jobs = dict[JobKey, list[Pod]]


class QueueReport(NamedTuple):
    """Some queues, each with its line of the tree and its waiting jobs."""

    queues: Sequence[QueueSummary] = ()
    labels: Mapping[str, str] = {}
    waiting: Mapping[str, Jobs] = {}

    @property
    def records(self) -> list[dict[str, object]]:
        """The queues as JSON has them."""
        return [_record(one, self.waiting.get(one.name, {})) for one in self.queues]

    @property
    def blocks(self) -> list[Block]:
        """The queues as tables."""
        return _blocks(self) if self.queues else []


def run_queues(arguments: argparse.Namespace) -> int:
    """List all queues, or one with its descendants. Raises `UnusableInputError`."""
    if getattr(arguments, "usage", False):
        return run_usage(arguments)
    return run_listing(arguments, _listing, scope=ReadScope.PERMITTED)


def _listing(snapshot: Snapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    if Queue in snapshot.unseen:
        return _without_queues(snapshot)
    labels = _labels(cluster, arguments.name and bare_name(arguments.name, "Queue"))
    stored = {one.metadata.name: one.metadata for one in snapshot.of(Queue)}
    if arguments.selector.terms:
        # What is left is no tree.
        labels = {name: name for name in labels if name in stored and arguments.selector.matches(stored[name].labels)}
    lines: dict[str, list[WaitingJob]] = {name: [] for name in labels}
    found = places_of(snapshot)
    for one in found.jobs.values():
        if one.job.queue in lines and arguments.namespace in {None, one.job.key.namespace}:
            lines[one.job.queue].append(one)
    records = {key: _line_record(one, found.places.get(key), snapshot) for key, one in found.jobs.items()}
    waiting = {name: {one.job.key: one.pods for one in line} for name, line in lines.items()}
    states = {one.name: one for one in seen_queue_states(snapshot, labels)}
    items = {
        name: {
            **_record(one, waiting[name]),
            "created": one.created,
            "line": [records[each.job.key] for each in lines[name]],
        }
        for name, one in states.items()
    }

    def blocks_of(names: Sequence[str]) -> list[Block]:
        ages = {name: age_text(states[name].created, snapshot.now) or "-" for name in names}
        most = None if arguments.output == "wide" else SHOWN_IN_LINE
        shown = [one for name in names for one in lines[name][:most]]
        return [
            *_blocks(QueueReport([states[name] for name in names], labels, waiting), ages),
            _line_table(shown, [records[one.job.key] for one in shown], snapshot.now),
            *not_shown(sum(len(lines[name]) for name in names) - len(shown)),
        ]

    notes = other_schedulers(cluster)
    return Listing(
        items,
        blocks_of,
        [*notes, *([AS_WRITTEN] if snapshot.is_partial and stored else [])],
        ["none" if cluster.queues else NO_QUEUES, *notes],
    )


def _without_queues(snapshot: Snapshot) -> Listing:
    """Return the queues that waiting jobs name, with nothing but those jobs. Raises `UnusableInputError`."""
    if Pod in snapshot.unseen:
        raise UnusableInputError(InputProblem("cluster", "queues", "-", f"expected a list: {UNSEEN_QUEUES}"))
    arguments = snapshot.arguments
    wanted = arguments.name and bare_name(arguments.name, "Queue")
    found = _waiting(snapshot.cluster, arguments.namespace)
    waiting = {name: found[name] for name in sorted(found) if name == wanted or not wanted}
    items = {name: {"name": name, "waiting": _waiting_records(jobs)} for name, jobs in waiting.items()}

    def blocks_of(names: Sequence[str]) -> list[Block]:
        rows = ((name, first_of(pods), str(key)) for name in names for key, pods in waiting[name].items())
        return [Table(headers=("QUEUE", "WAITING", "JOB"), rows=tuple(rows))]

    return Listing(items, blocks_of, [UNSEEN_QUEUES], ["No job waits.", UNSEEN_QUEUES])


def _waiting_records(jobs: Jobs) -> list[Item]:
    return [{"job": str(key), "pods": len(pods)} for key, pods in jobs.items()]


def _line_record(one: WaitingJob, place: LinePlace | None, snapshot: Snapshot) -> Item:
    # The PriorityClasses may be hidden from the user.
    priority = None if snapshot.is_partial else one.job.priority
    return {**place_fields(place), "job": str(one.job.key), "priority": priority, "since": one.since}


def _line_table(jobs: Sequence[WaitingJob], records: Sequence[Item], now: str) -> Table:
    (position, *more), places = place_columns(records, now)
    rows = []
    for one, record, place in zip(jobs, records, places, strict=True):
        priority, age = "-" if record["priority"] is None else str(record["priority"]), age_text(one.since, now) or "-"
        rows.append((one.job.queue, place[0], first_of(one.pods), priority, age, *place[1:], str(one.job.key)))
    return Table(headers=("QUEUE", position, "WAITING", "PRIORITY", "AGE", *more, "JOB"), rows=tuple(rows), wide=1)


def queue_report(
    cluster: Cluster, labels: Mapping[str, str] | None = None, namespace: str | None = None
) -> QueueReport:
    """Return all queues, or those that `labels` has a title for, with the waiting jobs of one namespace or of all."""
    if not cluster.queues:
        return QueueReport()
    labels = labels or _labels(cluster, None)
    return QueueReport(queue_states(cluster, labels), labels, _waiting(cluster, namespace))


def first_of(pods: Sequence[Pod]) -> str:
    """Return the name of the first pod, with the number of the others."""
    return f"{pods[0].key} (+{len(pods) - 1})" if len(pods) > 1 else str(pods[0].key)


def _waiting(cluster: Cluster, namespace: str | None) -> dict[str, Jobs]:
    """Return the pending pods by queue and job."""
    found: dict[str, Jobs] = {}
    for pod in cluster.pending():
        if namespace in {None, pod.metadata.namespace}:
            job = cluster.jobs.job_of(pod)
            found.setdefault(job.queue, {}).setdefault(job.key, []).append(pod)
    return found


def _labels(cluster: Cluster, top: str | None) -> dict[str, str]:
    """Return the queues to show, in order, each with its line of the tree. Missing ones that pods name come last."""
    tree = cluster.queues
    pods = cluster.placements.pods.values() if tree else ()
    ours = (pod for pod in pods if pod.spec.scheduler_name in cluster.scheduler_names and not pod.is_finished)
    names = {*tree.objects, *(cluster.jobs.job_of(pod).queue for pod in ours)}
    if top is not None and top not in names:
        message = f"expected an existing Queue: {in_short(sorted(tree.objects), 10) or 'there is none'}"
        raise UnusableInputError(InputProblem("queues", f"Queue {top}", "-", message))
    return tree_lines(tree, names, top)


def _record(queue: QueueSummary, jobs: Jobs) -> dict[str, object]:
    def written(field: str) -> dict[str, str]:
        amounts = quantities({one.name: getattr(one, field) for one in queue.resources})
        return {name: str(value) for name, value in amounts.items()}

    return {
        "name": queue.name,
        "parent": queue.parent,
        **{key: written(field) for key, field in AMOUNTS.items()},
        "pastUsage": {one.name: one.past_usage for one in queue.resources if one.past_usage is not None},
        "waiting": _waiting_records(jobs),
        "problems": list(queue.problems),
    }


def _blocks(report: QueueReport, ages: Mapping[str, str] | None = None) -> list[Block]:
    has_usage = any(each.past_usage is not None for one in report.queues for each in one.resources)
    headers = (*HEADERS, *(["PAST USAGE"] if has_usage else []), *(["AGE"] if ages else []), "WAITING")
    rows = (
        (*row[:-1], *(["" if number else ages[one.name]] if ages else []), row[-1])
        for one in report.queues
        for number, row in enumerate(_rows(one, report.labels[one.name], report.waiting.get(one.name, {})))
    )
    problems = ((one.name, text) for one in report.queues for text in one.problems)
    return [Table(headers=headers, rows=tuple(rows)), Table(headers=("QUEUE", "PROBLEM"), rows=tuple(problems))]


def _rows(queue: QueueSummary, label: str, jobs: Jobs) -> Iterator[tuple[str, ...]]:
    # By its first pod: the name of a job's group ends in a UID.
    waiting = in_short([first_of(pods) for pods in jobs.values()], SHOWN_JOBS)
    for one in queue.notable:
        quota, limit, *state = (
            figure(one.name, amount) for amount in (one.quota, one.limit, one.fair_share, one.allocated, one.requested)
        )
        terms = (quota, limit, f"{one.weight:g}") if queue.path else ("-", "-", "-")
        usage = [] if one.past_usage is None else [f"{one.past_usage:.0%}"]
        yield (label, one.name, *terms, *state, *usage, waiting)
        label, waiting = label.removesuffix(queue.name).replace("├─", "│ ").replace("└─", "  "), ""
