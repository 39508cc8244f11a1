"""A file to the jobs that it lists, whichever format it has."""

import os
import re
from collections.abc import Iterator, Sequence
from math import ceil, inf
from operator import attrgetter

from msgspec.structs import replace

from dra_cli.manifests.file_text import text_of
from dra_cli.manifests.input_limits import MOST_DAYS
from dra_cli.manifests.load import load, load_text
from dra_cli.manifests.syntax_errors import BrokenTextError
from dra_cli.simulation.job_tables.columns import GivenColumns
from dra_cli.simulation.job_tables.csv_and_sacct import SharesPerGpu, sheet_jobs
from dra_cli.simulation.job_tables.jobs_of_a_dump import finished_jobs
from dra_cli.simulation.job_tables.number_cells import DECIMALS
from dra_cli.simulation.job_tables.public_traces import PHILLY_LOG, philly_jobs
from dra_cli.simulation.job_tables.rows import DAY, JobRow, JobTable, ReplayNote
from dra_cli.simulation.job_tables.sheet import SACCT, JobSheet
from dra_cli.simulation.job_tables.time_window import from_time, from_window_start
from dra_cli.simulation.job_tables.workbooks import workbook_sheet
from dra_reports.text.blocks import counted, span_text
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.queues.amounts import DeviceResource

WORKBOOKS = (".xlsx", ".xlsm", ".xls", ".ods", ".numbers")
_OBJECTS = re.compile(
    r'\A\s*(?:\{|\[\s*\{)|^(?:apiVersion|kind|items) ?:(?: |\r?$)|^[-{ \t]*(?:\{|")apiVersion"?:', re.MULTILINE
)
_SACCT_OBJECT = re.compile(r'\s*(?:\{|%YAML[^\n]*\n---[^\n]*\n)\s*"?(?:meta|jobs)"?\s*:')
_LOOKED_AT = 2**16
_EARLY_PART = 20
"""One in so many jobs may be among those that arrive long before the rest."""


def read_job_table(  # noqa: PLR0913  one for each flag
    file: str,
    date_order: str = "",
    decimal: str = "",
    gpu: DeviceResource | None = None,
    columns: GivenColumns = (),
    *,
    backlog: float | None = None,
    shares: SharesPerGpu = (),
    gpu_jobs_only: bool = False,
    since: float | None = -inf,
    for_bill: bool = False,
) -> JobTable:
    """Return the jobs of a CSV, a workbook, the output of `sacct --parsable2` or a dump; `-` is standard input.

    `date_order` (`dmy`, `mdy`), `decimal` (`point`, `comma`) and `columns` settle what the table itself leaves open.
    `gpu` says which devices of a dump are GPUs, if not its Queues. `backlog` is the run time of the jobs that still
    wait, which are otherwise left out. What was over by `since` is left out too; None is the start of the window of
    `sacct`. A table `for_bill` may have holdings and no row. Raises `UnusableInputError`.
    """
    try:
        table = _table_of(file, date_order, DECIMALS.get(decimal, ""), gpu, columns, shares=shares)
    except BrokenTextError as error:
        raise UnusableInputError(InputProblem(file, error.place.strip("-"), "", error.message)) from error
    if for_bill and table.held and not table.rows:
        return table
    if since is None or since > -inf:
        table = from_window_start(table) if since is None else from_time(table, since)
    table = _with_backlog(_with_gpus(table) if gpu_jobs_only else table, backlog)
    if not table.rows:
        raise UnusableInputError(InputProblem(file, "", "", "; ".join(("expected a job that has run", *table.notes))))
    rows = sorted(table.rows, key=attrgetter("submit"))
    first, middle, last = rows[0], rows[len(rows) // 2], rows[-1]
    if (days := (last.submit - first.submit) / DAY) > MOST_DAYS:
        odd, other = (first, last) if middle.submit - first.submit > last.submit - middle.submit else (last, first)
        got = f"{days:,.0f} days between this and {other.place}"
        message = f"expected all arrivals within {MOST_DAYS:,} days, got {got}"
        raise UnusableInputError(InputProblem(file, odd.place, "", message))
    return replace(table, rows=tuple(rows), notes=(*table.notes, *_notes(rows)))


def _with_gpus(table: JobTable) -> JobTable:
    if not (count := sum(not one.gpus for one in (*table.rows, *table.backlog))):
        return table
    rows, backlog = (tuple(one for one in some if one.gpus) for some in (table.rows, table.backlog))
    note = f"left out: {counted(count, 'job')} without GPUs"
    return replace(table, rows=rows, backlog=backlog, notes=(*table.notes, note))


def _with_backlog(table: JobTable, seconds: float | None) -> JobTable:
    if not table.backlog:
        return table
    gpus, longest = sum(one.gpus for one in table.backlog), table.end - min(one.submit for one in table.backlog)
    jobs = f"{counted(len(table.backlog), 'job')} still waiting for {counted(ceil(gpus), 'GPU')}"
    jobs += f" (longest wait so far: {span_text(longest)})" if longest >= 1 else ""
    if seconds is None:
        note = f"left out: {jobs}. All waits shown are too low for that; --backlog 2h plays them with that run time"
        return replace(table, notes=(*table.notes, ReplayNote(note)))
    note = f"{jobs}: the replays give them the run time of --backlog, and the observed figures lack them"
    played = (replace(one, duration=min(seconds, one.time_limit or seconds)) for one in table.backlog)
    return replace(table, rows=(*table.rows, *played), notes=(*table.notes, ReplayNote(note)))


def _notes(rows: Sequence[JobRow]) -> Iterator[str]:
    if not any(row.gpus for row in rows):
        yield "no job asks for a GPU"
    elif count := sum(1 for row in rows if not row.gpus and (row.cpu or row.memory)):
        advice = "if such jobs ran on other nodes, pass --gpu-jobs-only"
        yield ReplayNote(f"{counted(count, 'job')} without GPUs may fill the CPUs and memory of GPU nodes: {advice}")
    rest = rows[max(len(rows) // _EARLY_PART, 1) :]
    if rest[1:] and (early := rest[0].submit - rows[0].submit) > max(rest[-1].submit - rest[0].submit, DAY):
        days = f"{early / DAY:,.1f} days"
        yield ReplayNote(f"{rows[0].place} arrives {days} before most jobs: the time between lowers the use")


def _table_of(
    file: str, date_order: str, decimal: str, gpu: DeviceResource | None, columns: GivenColumns, *, shares: SharesPerGpu
) -> JobTable:
    if os.path.isdir(file):  # noqa: PTH112  Path("") is "."
        _refuse_columns(columns)
        return finished_jobs(file, load([file]), gpu)
    if file.lower().endswith(WORKBOOKS):
        return sheet_jobs(file, workbook_sheet(file, columns), date_order, decimal, shares)
    text = text_of(file)
    if _SACCT_OBJECT.match(text, 0, _LOOKED_AT):
        raise BrokenTextError("", f"expected a table, got the output of sacct --json or --yaml: use `{SACCT}`")
    if _OBJECTS.search(text, 0, _LOOKED_AT):
        _refuse_columns(columns)
        is_philly = PHILLY_LOG.match(text, 0, _LOOKED_AT)
        return philly_jobs(file, text) if is_philly else finished_jobs(file, load_text(file, text), gpu)
    return sheet_jobs(file, JobSheet(text, columns), date_order, decimal, shares)


def _refuse_columns(columns: GivenColumns) -> None:
    if columns:
        raise BrokenTextError("", "expected a table with columns, got objects: leave out --column")
