"""`dra usage`: sums up the DailyUsages of a cluster or of a dump, and changes nothing."""

import argparse
import sys
from datetime import date, timedelta

from dra_cli.commands.command import DONE
from dra_cli.reports.device_usage import UsagePeriod, subtree_filter, today_of
from dra_cli.sources.snapshots import snapshots
from dra_cli.terminal.output import Table, chosen_format, emit, write_csv
from dra_cli.terminal.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.model.crds.device_usage import DailyUsage
from dra_scheduling.model.crds.queues import Queue

NOT_COUNTED = (
    "no GPU hours are recorded by day. To count from now on and keep 13 months, give the scheduler DRA_USAGE_DAYS=400: "
    "add `--set DRA_USAGE_DAYS=400` to `dra install`, or `--set settings.DRA_USAGE_DAYS=400` to `helm upgrade`. "
    "If that is set, run `dra doctor`. `dra queues --usage` has the total so far"
)


def run_period(arguments: argparse.Namespace) -> int:
    """Print the GPU hours of the period. Raises `UnusableInputError`, also if nothing was ever counted."""
    snapshot = next(snapshots(arguments, (DailyUsage, Queue) if arguments.name else (DailyUsage,)))
    raise_if_any(snapshot.problems)
    last = arguments.until or today_of(snapshot)
    first = arguments.since if isinstance(arguments.since, date) else last - timedelta(arguments.since - 1)
    period = UsagePeriod(snapshot, first, last)
    if not period.records:
        raise UnusableInputError(InputProblem(snapshot.source, "", "", NOT_COUNTED))
    if first > last:
        raise UnusableInputError(InputProblem("--since", "", "", f"expected {last} or earlier, got {first}"))
    is_wanted = subtree_filter(snapshot, (one.queue for day in snapshot.of(DailyUsage) for one in day.status.entries))
    hours = period.hours(
        arguments.by, lambda one: arguments.namespace in {None, one.namespace} and is_wanted(one.queue)
    )
    columns = (*arguments.by, "gpuHours", "since", "until")
    rows: list[tuple[str | float, ...]] = [(*names, one, str(first), str(last)) for names, one in hours.items()]
    notes, form = list(period.notes()), chosen_format(arguments.output, sys.stdout)
    if form == "csv":
        write_csv(columns, rows, sys.stdout)
    else:
        shown = tuple((*names, f"{one:.3f}") for names, one in hours.items())
        table = Table(headers=(*map(str.upper, arguments.by), "GPU HOURS"), rows=shown)
        total = f"{sum(hours.values()):,.3f} GPU hours from {first} through {last} (UTC)."
        emit([dict(zip(columns, row, strict=True)) for row in rows], [table, total, *notes], form, sys.stdout)
    if form not in {"table", "wide"}:
        sys.stderr.writelines(f"{one}\n" for one in notes)
    return DONE
