"""`dra usage`: sums up the DailyUsages of a cluster or of a dump, or a table of jobs, and changes nothing."""

import argparse
import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import date, timedelta
from math import inf
from typing import NamedTuple

from dra_cli.commands.command import DONE
from dra_cli.simulation.job_tables.csv_and_sacct import names_mig, part_named
from dra_cli.simulation.job_tables.holdings import GpuHolding, HoldingDoubt
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_cli.simulation.job_tables.rows import JobHolding, JobRow, JobTable, ReplayNote
from dra_cli.sources.snapshots import CommandSnapshot, HiddenHoursError, ReadScope, snapshots
from dra_cli.terminal.label_selectors import parse_selector
from dra_cli.terminal.output import chosen_format, emit, write_csv
from dra_reports.listings.device_usage import UsagePeriod, hours_of, subtree_filter, today_of
from dra_reports.status.namespace_hours import VIEWED_DAYS
from dra_reports.text.blocks import Table, some_of
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.models_in_use import UNKNOWN
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageEntry
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.queues.daily_hours import DAY, date_of

HOUR = 3_600
NOT_COUNTED = (
    "no GPU hours are recorded by day. A running scheduler records them unless DRA_USAGE_DAYS is 0, which was the "
    "default before 0.21.0. `dra doctor` checks the scheduler and its CRDs, "
    "and `dra queues --usage` has the total so far"
)
_NO_OWN_HOURS = (
    "No GPU hours are published for namespace {}: it has used none in the last {} days, or they are not counted."
)
_UNSPLIT = "How many hours were borrowed was not recorded on {}."
_OTHER_MAKES = "By default only the known accelerators are GPUs. To count others from now on, give {}."
_ASKED = "Each job counts with all its GPUs for its whole run time."
_HELD = "Each pod counts while it had its GPUs, and a fraction as its part."
_MIG_ASKED = "A MIG device that a job asked for counts as a whole GPU, unless the table names its profile."
_EARLIER = "Left out: {} GPU hours before {}. To count the whole table, pass --since {}."
_WITHOUT_PODS = "No pods with GPUs are known of these jobs, so they count as they asked, for their whole run time: {}."
_BEFORE_WINDOW = "sacct lists no job that had ended by its --starttime, which may be as late as about {}."
_BEFORE_RECORDING = "The recording begins at {}. Jobs that had ended by then are missing, and so are deleted pods."
_DOUBTS = {
    HoldingDoubt.SIZE: "Parts of GPUs count as whole ones where their ResourceSlices were not known",
    HoldingDoubt.ASKED: "Where the allocation was gone, a pod counts in whole GPUs as it asked, under its DeviceClass",
    HoldingDoubt.END: "The end of a pod is not known, so the hours of these jobs may be wrong",
}
_MODEL_ASKED = "The model is the one that a job asked for: its GPU type, node selector, flavors or DeviceClass."
_MODEL_KEY = re.compile(r"(?<!cpu-)\b(product(-name)?|model|accelerator|gpu-(name|type))$")
"""Finds the node labels of NVIDIA, AMD and the clouds that name a model, and the likes of them."""


class _Bill(NamedTuple):
    first: date
    last: date
    hours: dict[tuple[str, ...], float]
    notes: list[str]
    borrowed: dict[tuple[str, ...], float] | None = None
    """Of the `hours`, where that is known. A table of jobs knows no quotas."""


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


def _holdings_of(table: JobTable, rows: Iterable[JobRow]) -> Iterator[JobHolding]:
    """Yield what pods held, and for these rows their one run."""
    yield from table.held
    for one in rows:
        start = one.submit if one.start is None else one.start
        gpus = one.gpus * part_named(one)
        run = GpuHolding(one.name, start, gpus, start + one.duration, _model_of(one), queue=one.queue)
        yield JobHolding(one.name, one.user, one.place, run)


def _of_jobs(arguments: argparse.Namespace) -> _Bill:
    table = read_job_table(
        arguments.jobs,
        arguments.date_order or "",
        arguments.decimal or "",
        columns=arguments.column,
        shares=arguments.gres_per_gpu,
        for_bill=True,
    )
    covered = {one.place for one in table.held if one.holding.gpus}
    rows = [one for one in table.rows if one.place not in covered]
    held = list(_holdings_of(table, rows))
    end = max((table.end, *(one.holding.until for one in held if one.holding.until < inf)))
    first, last = _days(arguments, date.fromisoformat(date_of(seconds_of(arguments.now or "") or end)))
    since, until = ((one - date(1970, 1, 1)).total_seconds() + more for one, more in ((first, 0), (last, DAY)))
    sums = defaultdict[tuple[str, ...], float](float)
    for name, user, _, one in held:
        names = {"queue": one.queue or DEFAULT_QUEUE, "user": user or name.rpartition("/")[0], "job": name}
        names["model"] = one.model or UNKNOWN
        seconds = min(one.until, end, until) - max(one.since, since)
        sums[tuple(names[field] for field in arguments.by)] += one.gpus * max(seconds, 0)
    notes = list(_notes_on_rows(table, rows, arguments.by))
    notes += _doubts([one for one in table.held if one.holding.since < until and one.holding.until >= since])
    if not isinstance(arguments.since, date):
        notes += _before_period(held, since, end)
    if not any(one.holding.gpus for one in held):
        notes.append(_OTHER_MAKES.format("`dra record` their DeviceClass by --gpu"))
    if table.begin is not None and since < table.begin:
        notes.append((_BEFORE_WINDOW if table.is_of_sacct else _BEFORE_RECORDING).format(time_of(table.begin)))
    running = list(dict.fromkeys((*table.running, *(one.name for one in held if one.holding.until == inf))))
    if running and table.end < until:
        time = time_of(table.end)
        notes.append(f"Counted only until {time}, where the table ends. Still running then: {some_of(running)}.")
    return _Bill(first, last, hours_of(sums), notes)


def _notes_on_rows(table: JobTable, rows: Sequence[JobRow], by: Sequence[str]) -> Iterator[str]:
    """Yield how the jobs count. Of the `rows` it is not known what their pods held."""
    asked = [one.name for one in rows if one.gpus]
    if table.held:
        yield _HELD
    if asked or not table.held:
        yield _WITHOUT_PODS.format(some_of(asked)) if table.held else _ASKED
        # Those of sacct have a note of their own.
        unsized = {f"{_model_of(one)} {one.device_class}" for one in rows if part_named(one) == 1}
        if not table.is_of_sacct and any(map(names_mig, unsized)):
            yield _MIG_ASKED
        if "model" in by:
            yield _MODEL_ASKED
    yield from table.bill_notes
    yield from (one for one in table.notes if not isinstance(one, ReplayNote))


def _before_period(held: Sequence[JobHolding], since: float, end: float) -> Iterator[str]:
    """Yield how much a period of the last days leaves out."""
    earlier = [one.holding for one in held if one.holding.gpus and one.holding.since < since]
    if seconds := sum(one.gpus * max(min(one.until, end, since) - one.since, 0) for one in earlier):
        first = date_of(max(min(one.since for one in earlier), 0))
        yield _EARLIER.format(f"{seconds / HOUR:,.3f}", date_of(since), first)


def _doubts(held: Sequence[JobHolding]) -> Iterator[str]:
    for doubt, note in _DOUBTS.items():
        if names := list(dict.fromkeys(one.name for one in held if one.holding.doubt is doubt)):
            yield f"{note}: {some_of(names)}."
    gaps = (one.holding for one in held if one.holding.doubt is HoldingDoubt.GAP)
    if times := [f"from {time_of(one.since)} until {time_of(one.until)}" for one in gaps]:
        yield f"Nothing was recorded {some_of(times)}. Pods that came and went meanwhile are missing."


def _snapshot_of_days(arguments: argparse.Namespace) -> CommandSnapshot:
    """Return the DailyUsages, or for a user who may not read them the QueueViews."""
    try:
        return next(snapshots(arguments, (DailyUsage, Queue) if arguments.name else (DailyUsage,)))
    except HiddenHoursError:
        snapshot = next(snapshots(arguments, (QueueView,), scope=ReadScope.NAMESPACE))
        snapshot.unseen |= {DailyUsage}
        return snapshot


def _of_days(arguments: argparse.Namespace) -> _Bill:
    snapshot = _snapshot_of_days(arguments)
    raise_if_any(snapshot.problems)
    # Before the days are checked: a backup without records may have no time at all.
    today, is_own = today_of(snapshot), DailyUsage in snapshot.unseen
    if not (is_own or UsagePeriod(snapshot, today, today).records):
        raise UnusableInputError(InputProblem(snapshot.source, "", "", NOT_COUNTED))
    first, last = _days(arguments, today)
    period = UsagePeriod(snapshot, first, last)
    if not period.records:
        return _Bill(first, last, {}, [_NO_OWN_HOURS.format(snapshot.namespace, VIEWED_DAYS)], {})
    queues = {one.queue for days in period.records.values() for day in days.values() for one in day.entries}
    is_below = subtree_filter(snapshot, snapshot.arguments.name, queues)

    def is_wanted(entry: DailyUsageEntry) -> bool:
        return arguments.namespace in {None, entry.namespace} and is_below(entry.queue)

    hours, borrowed = period.hours(arguments.by, is_wanted), period.borrowed_hours(arguments.by, is_wanted)
    notes = list(period.notes())
    if hours.keys() - borrowed.keys():
        notes.append(_UNSPLIT.format(some_of(period.unsplit_days())))
    if not queues:
        notes.append(_OTHER_MAKES.format("the scheduler their DeviceClass in DRA_GPU (--gpu)"))
    return _Bill(first, last, hours, notes, borrowed)


def _table(bill: _Bill, by: Sequence[str]) -> tuple[Table, str]:
    """Return the rows and their total. Borrowed hours have a column if any are known, and a total if all are."""
    borrowed = {names: one for names, one in (bill.borrowed or {}).items() if names in bill.hours}
    headers = (*map(str.upper, by), "GPU HOURS", "BORROWED")
    rows = [
        (*names, f"{one:.3f}", f"{borrowed[names]:.3f}" if names in borrowed else "-")
        for names, one in bill.hours.items()
    ]
    width = len(headers) if borrowed else -1
    total = f"{sum(bill.hours.values()):,.3f} GPU hours from {bill.first} through {bill.last} (UTC)"
    if borrowed and len(borrowed) == len(rows):
        total += f", of which {sum(borrowed.values()):,.3f} were borrowed"
    return Table(headers=headers[:width], rows=tuple(one[:width] for one in rows)), f"{total}."


def run_period(arguments: argparse.Namespace) -> int:
    """Print the GPU hours of the period. Raises `UnusableInputError`, also if nothing was ever counted."""
    first, last, hours, notes, borrowed = bill = (_of_jobs if arguments.jobs else _of_days)(arguments)
    columns = (*arguments.by, "gpuHours", "since", "until", *(() if borrowed is None else ("borrowedGpuHours",)))
    rows: list[tuple[str | float | None, ...]] = [
        (*names, one, str(first), str(last), *(() if borrowed is None else (borrowed.get(names),)))
        for names, one in hours.items()
    ]
    form = chosen_format(arguments.output, sys.stdout)
    if form == "csv":
        # Of jobs the model comes last: scripts know the places of the other columns.
        order = sorted(range(len(columns)), key=lambda at: bool(arguments.jobs) and columns[at] == "model")
        write_csv([columns[at] for at in order], ([row[at] for at in order] for row in rows), sys.stdout)
    else:
        emit(
            [dict(zip(columns, row, strict=True)) for row in rows],
            [*_table(bill, arguments.by), *notes],
            form,
            sys.stdout,
        )
    if form not in {"table", "wide"}:
        sys.stderr.writelines(f"{one}\n" for one in notes)
    return DONE
