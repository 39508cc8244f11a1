"""`dra usage`: sums up the DailyUsages of a cluster or of a dump, or a table of jobs, and changes nothing."""

import argparse
import re
import sys
from collections import defaultdict
from datetime import date, timedelta
from typing import NamedTuple

from dra_cli.commands.command import DONE
from dra_cli.reports.device_usage import UsagePeriod, hours_of, subtree_filter, today_of
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_cli.simulation.job_tables.rows import JobRow, ReplayNote
from dra_cli.sources.snapshots import snapshots
from dra_cli.terminal.label_selectors import parse_selector
from dra_cli.terminal.output import Table, chosen_format, emit, some_of, write_csv
from dra_cli.terminal.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.models_in_use import UNKNOWN
from dra_scheduling.model.crds.device_usage import DailyUsage
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.queues.daily_hours import DAY, date_of

NOT_COUNTED = (
    "no GPU hours are recorded by day. A running scheduler records them unless DRA_USAGE_DAYS is 0, which was the "
    "default before 0.21.0. `dra doctor` checks the scheduler and its CRDs, "
    "and `dra queues --usage` has the total so far"
)
_OTHER_MAKES = "By default only NVIDIA's and AMD's devices are GPUs. To count others from now on, give {}."
_ASKED = "Each job counts with all its GPUs for its whole run time. Partitions count as whole GPUs."
_MODEL_ASKED = "The model is the one that a job asked for: its GPU type, node selector, flavors or DeviceClass."
_MODEL_KEY = re.compile(r"(?<!cpu-)\b(product(-name)?|model|accelerator|gpu-(name|type))$")
"""Finds the node labels of NVIDIA, AMD and the clouds that name a model, and the likes of them."""


class _Bill(NamedTuple):
    first: date
    last: date
    hours: dict[tuple[str, ...], float]
    notes: list[str]


def _days(arguments: argparse.Namespace, today: date) -> tuple[date, date]:
    last = arguments.until or today
    first = arguments.since if isinstance(arguments.since, date) else last - timedelta(arguments.since - 1)
    if first > last:
        raise UnusableInputError(InputProblem("--since", "", "", f"expected {last} or earlier, got {first}"))
    return first, last


def _model_of(job: JobRow) -> str:
    terms = (one for one in parse_selector(job.node_selector).terms if one.operator in {"=", "==", "in"})
    selected = next((one.values for one in terms if _MODEL_KEY.search(one.key)), ())
    return job.gpu_type or "|".join(selected or job.flavors) or job.device_class or UNKNOWN


def _of_jobs(arguments: argparse.Namespace) -> _Bill:
    table = read_job_table(
        arguments.jobs,
        arguments.date_order or "",
        arguments.decimal or "",
        columns=arguments.column,
        shares=arguments.gres_per_gpu,
    )
    runs = [(one, one.submit if one.start is None else one.start) for one in table.rows]
    now = seconds_of(arguments.now or "") or max(table.end, *(start + one.duration for one, start in runs))
    first, last = _days(arguments, date.fromisoformat(date_of(now)))
    since, until = ((one - date(1970, 1, 1)).total_seconds() for one in (first, last))
    sums = defaultdict[tuple[str, ...], float](float)
    for one, start in runs:
        queue = one.queue or DEFAULT_QUEUE
        names = {"queue": queue, "user": one.user_or_namespace, "job": one.name, "model": _model_of(one)}
        seconds = min(start + one.duration, until + DAY) - max(start, since)
        sums[tuple(names[field] for field in arguments.by)] += one.gpus * max(seconds, 0)
    notes = [_ASKED, *(one for one in table.notes if not isinstance(one, ReplayNote))]
    if "model" in arguments.by:
        notes.append(_MODEL_ASKED)
    if not any(one.gpus for one in table.rows):
        notes.append(_OTHER_MAKES.format("`dra record` their DeviceClass by --gpu"))
    if table.running and table.end < until + DAY:
        end = time_of(table.end)
        notes.append(f"Counted only until {end}, where the table ends. Still running then: {some_of(table.running)}.")
    return _Bill(first, last, hours_of(sums), notes)


def _of_days(arguments: argparse.Namespace) -> _Bill:
    snapshot = next(snapshots(arguments, (DailyUsage, Queue) if arguments.name else (DailyUsage,)))
    raise_if_any(snapshot.problems)
    first, last = _days(arguments, today_of(snapshot))
    period = UsagePeriod(snapshot, first, last)
    if not period.records:
        raise UnusableInputError(InputProblem(snapshot.source, "", "", NOT_COUNTED))
    is_wanted = subtree_filter(snapshot, (one.queue for day in snapshot.of(DailyUsage) for one in day.status.entries))
    hours = period.hours(
        arguments.by, lambda one: arguments.namespace in {None, one.namespace} and is_wanted(one.queue)
    )
    notes = list(period.notes())
    if not any(day.status.entries for day in snapshot.of(DailyUsage)):
        notes.append(_OTHER_MAKES.format("the scheduler their DeviceClass in DRA_GPU (--gpu)"))
    return _Bill(first, last, hours, notes)


def run_period(arguments: argparse.Namespace) -> int:
    """Print the GPU hours of the period. Raises `UnusableInputError`, also if nothing was ever counted."""
    first, last, hours, notes = (_of_jobs if arguments.jobs else _of_days)(arguments)
    columns = (*arguments.by, "gpuHours", "since", "until")
    rows: list[tuple[str | float, ...]] = [(*names, one, str(first), str(last)) for names, one in hours.items()]
    form = chosen_format(arguments.output, sys.stdout)
    if form == "csv":
        # Of jobs the model comes last: scripts know the places of the other columns.
        order = sorted(range(len(columns)), key=lambda at: bool(arguments.jobs) and columns[at] == "model")
        write_csv([columns[at] for at in order], ([row[at] for at in order] for row in rows), sys.stdout)
    else:
        shown = tuple((*names, f"{one:.3f}") for names, one in hours.items())
        table = Table(headers=(*map(str.upper, arguments.by), "GPU HOURS"), rows=shown)
        total = f"{sum(hours.values()):,.3f} GPU hours from {first} through {last} (UTC)."
        emit([dict(zip(columns, row, strict=True)) for row in rows], [table, total, *notes], form, sys.stdout)
    if form not in {"table", "wide"}:
        sys.stderr.writelines(f"{one}\n" for one in notes)
    return DONE
