"""`dra queues`: shows the queues of a cluster or of files as a tree, and changes nothing."""

import argparse
from collections.abc import Mapping, Sequence

import msgspec

from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.commands.queues.device_hours import run_usage
from dra_cli.emulation.ignored_input import other_schedulers
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope
from dra_reports.explain.quota_waits import quota_waits
from dra_reports.listings import queue_tables
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.listings.queue_positions import (
    SHOWN_PER_QUEUE,
    not_shown,
    position_columns,
    position_fields,
    positions_of,
)
from dra_reports.listings.queue_states import AS_WRITTEN, UNSEEN_QUEUES, seen_queue_states, viewed_queues
from dra_reports.snapshots.written_state import has_queues, several_default_queues
from dra_reports.status.waiting_jobs import WaitingJob
from dra_reports.text.blocks import Block, Table
from dra_reports.text.kind_words import bare_name
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QueuePosition
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWait
from dra_scheduling.wire import write_value

NO_QUEUES = "No Queues: pods are scheduled by priority and age."
NO_FIGURES = "its figures appear once a job of your namespace waits or holds devices there."


def run_queues(arguments: argparse.Namespace) -> int:
    """List all queues, or one with its descendants. Raises `UnusableInputError`."""
    if getattr(arguments, "usage", False):
        return run_usage(arguments)
    return run_listing(arguments, _listing, scope=ReadScope.PERMITTED)


def _listing(snapshot: CommandSnapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    if Queue in snapshot.unseen:
        return _without_queues(snapshot)
    labels = queue_tables.tree_labels(cluster, arguments.name and bare_name(arguments.name, "Queue"))
    if snapshot.is_partial:
        # No status has their amounts.
        labels.pop(GUEST_QUEUE, None)
    stored = {one.metadata.name: one.metadata for one in snapshot.of(Queue)}
    if arguments.selector.terms:
        # What is left is no tree.
        labels = {name: name for name in labels if name in stored and arguments.selector.matches(stored[name].labels)}
    lines: dict[str, list[WaitingJob]] = {name: [] for name in labels}
    found = positions_of(snapshot)
    for one in found.jobs.values():
        is_wanted = one.job.queue in lines and arguments.namespace in {None, one.job.key.namespace}
        if is_wanted and not cluster.jobs.access_refusal(one.pods[0]):
            lines[one.job.queue].append(one)
    records = {key: _line_record(one, found.places.get(key), snapshot) for key, one in found.jobs.items()}
    waiting = {name: {one.job.key: one.pods for one in line} for name, line in lines.items()}
    states = {one.name: one for one in seen_queue_states(snapshot, labels)}
    waits = {name: one for name, one in quota_waits(snapshot).items() if name in labels}
    items = {
        name: {
            **queue_tables.queue_record(one, waiting[name]),
            "created": one.created,
            "line": [records[each.job.key] for each in lines[name]],
            **({"withinQuota": msgspec.to_builtins(waits[name])} if name in waits else {}),
        }
        for name, one in states.items()
    }

    def blocks_of(names: Sequence[str]) -> list[Block]:
        ages = {name: age_text(states[name].created, snapshot.now) or "-" for name in names}
        most = None if arguments.output == "wide" else SHOWN_PER_QUEUE
        shown = [one for name in names for one in lines[name][:most]]
        return [
            *queue_tables.queue_blocks(
                queue_tables.QueueReport([states[name] for name in names], labels, waiting), ages, is_wide=most is None
            ),
            _waits_table({name: waits[name] for name in names if name in waits}),
            _line_table(shown, [records[one.job.key] for one in shown], snapshot.now),
            *not_shown(sum(len(lines[name]) for name in names) - len(shown)),
        ]

    notes = other_schedulers(cluster)
    partial = [AS_WRITTEN] if snapshot.is_partial and stored else []
    return Listing(items, blocks_of, [*notes, *partial], ["none" if cluster.queues else NO_QUEUES, *notes])


def _without_queues(snapshot: CommandSnapshot) -> Listing:
    """Return the queues that the user's jobs are in, as far as QueueViews have them. Raises `UnusableInputError`."""
    if Pod in snapshot.unseen:
        raise UnusableInputError(InputProblem("cluster", "queues", "-", "expected the ClusterRole dra-queue-reader"))
    if not has_queues(snapshot):
        return Listing({}, lambda _: (), nothing=[NO_QUEUES])
    arguments = snapshot.arguments
    wanted = arguments.name and bare_name(arguments.name, "Queue")
    found = queue_tables.waiting_jobs(snapshot.cluster, arguments.namespace)
    viewed, line = viewed_queues(snapshot, arguments.namespace), positions_of(snapshot)
    own = {one.queue for one in snapshot.of(Namespace) if one.queue}
    names = [name for name in sorted({*found, *viewed, *own}) if name == wanted or not wanted]
    lines = {name: [one for key, one in line.jobs.items() if key in found.get(name, ())] for name in names}
    records = {key: _line_record(one, line.places.get(key), snapshot) for key, one in line.jobs.items()}
    items = {
        name: {
            "name": name,
            "waiting": queue_tables.waiting_records({one.job.key: one.pods for one in lines[name]}),
            "line": [records[one.job.key] for one in lines[name]],
            **({"view": write_value(viewed[name])} if name in viewed else {}),
        }
        for name in names
    }

    def blocks_of(names: Sequence[str]) -> list[Block]:
        most = None if arguments.output == "wide" else SHOWN_PER_QUEUE
        shown = [one for name in names for one in lines[name][:most]]
        # A view counts only the jobs that have a position.
        counted = [
            msgspec.structs.replace(view, waiting=view.waiting + sum(not one.position for one in lines[name]))
            for name in names
            if (view := viewed.get(name))
        ]
        return [
            queue_tables.viewed_table(counted),
            *(f"Queue {name}: {NO_FIGURES}" for name in names if name not in viewed and not lines[name]),
            _line_table(shown, [_by_workload(snapshot, one, records[one.job.key]) for one in shown], snapshot.now),
            *not_shown(sum(len(lines[name]) for name in names) - len(shown)),
        ]

    nothing = f"You have no jobs in {f'queue {wanted}' if wanted else 'any queue'}."
    notes = several_default_queues(snapshot) if DEFAULT_QUEUE in names else []
    return Listing(items, blocks_of, [*notes, UNSEEN_QUEUES], [nothing, UNSEEN_QUEUES])


def _waits_table(waits: Mapping[str, QuotaWait]) -> Table:
    rows = ((name, one.job, one.cause.value, f"{one.detail}; {one.remedy}") for name, one in waits.items())
    return Table(headers=("QUEUE", "WAITS WITHIN QUOTA", "CAUSE", "DETAILS"), rows=tuple(rows))


def _line_record(one: WaitingJob, place: QueuePosition | None, snapshot: CommandSnapshot) -> Item:
    # The PriorityClasses may be hidden from the user.
    priority = None if snapshot.is_partial else one.job.priority
    return {**position_fields(place), "job": str(one.job.key), "priority": priority, "since": one.since}


def _by_workload(snapshot: CommandSnapshot, one: WaitingJob, record: Item) -> Item:
    """Return the record with the name that the job's owner knows. A derived PodGroup need not even be stored."""
    return {**record, "job": snapshot.cluster.jobs.named(str(one.job.key), one.job.key.namespace)}


def _line_table(jobs: Sequence[WaitingJob], records: Sequence[Item], now: str) -> Table:
    (position, *more), places = position_columns(records, now)
    rows = []
    for one, record, place in zip(jobs, records, places, strict=True):
        priority, age = "-" if record["priority"] is None else str(record["priority"]), age_text(one.since, now) or "-"
        rows.append(
            (one.job.queue, place[0], queue_tables.first_of(one.pods), priority, age, *place[1:], str(record["job"]))
        )
    headers = ("QUEUE", position, "WAITING", "PRIORITY", "AGE", *more, "JOB")
    shown = [at for at, one in enumerate(headers) if one != "PRIORITY" or any(row[at] != "-" for row in rows)]
    cells = tuple(tuple(row[at] for at in shown) for row in rows)
    return Table(headers=tuple(headers[at] for at in shown), rows=cells, wide=1)
