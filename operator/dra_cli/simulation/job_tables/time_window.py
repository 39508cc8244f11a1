"""The time that a table covers in full.

`sacct --starttime` selects the jobs "in any state after the specified time", with their own times. So the days before
hold only the jobs that outlasted them, and would count as nearly idle. The output does not name that time.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_cli.simulation.job_tables.rows import DAY, JobRow, JobTable, ReplayNote
from dra_reports.text.blocks import counted, span_text
from dra_scheduling.basics.times import time_of

LEAST_LEAD_SECONDS = 3_600
LEAST_LEAD_PART = 0.01
"""A shorter time before the window hardly changes a figure, so the table stays as it is."""


def window_start(rows: Sequence[JobRow]) -> float | None:
    """Return about when the window began: at the last arrival or start before the first end, which lies in it."""
    first_end = min(map(_end, rows), default=0.0)
    return max((time for one in rows for time in (one.submit, _start(one)) if time < first_end), default=None)


def from_window_start(table: JobTable) -> JobTable:
    """Return a table of `sacct` from the start of its window on."""
    if table.begin is None or not table.is_of_sacct:
        return table
    first, first_end = min(one.submit for one in table.rows), min(map(_end, table.rows))
    advice = "pass that time as --since, or --since all if the table lacks no earlier job"
    if table.begin - first > max(LEAST_LEAD_SECONDS, LEAST_LEAD_PART * (table.end - first)):
        return from_time(table, table.begin, f". The --starttime of sacct seems to be about then: {advice}")
    if first_end - first <= DAY:
        return table
    note = f"no job ends in the first {span_text(first_end - first)}, which lower the use if they are before the"
    return replace(table, notes=(*table.notes, ReplayNote(f"{note} --starttime of sacct: {advice}")))


def from_time(table: JobTable, since: float, why: str = "") -> JobTable:
    """Return what is left of the jobs at that time. Those that ran then come first."""
    rows = tuple(_rests(sorted(table.rows, key=lambda one: (max(one.submit, since), _start(one) >= since)), since))
    backlog = tuple(replace(one, submit=max(one.submit, since)) for one in table.backlog)
    cut, gone = sum(one.submit < since < _end(one) for one in table.rows), len(table.rows) - len(rows)
    note = f"measured from {time_of(since)}, with the rest of the wait and run time of {counted(cut, 'earlier job')}"
    note += f", and without {counted(gone, 'job')} that had ended" * bool(gone)
    return replace(table, rows=rows, backlog=backlog, notes=(*table.notes, ReplayNote(note + why)))


def _rests(rows: Sequence[JobRow], since: float) -> Iterator[JobRow]:
    for one in rows:
        if one.submit >= since:
            yield one
        elif _end(one) > since:
            done = max(since - _start(one), 0.0)
            start = None if one.start is None else max(one.start, since)
            limit = one.time_limit and max(one.time_limit - done, 1.0)
            yield replace(one, submit=since, start=start, duration=one.duration - done, time_limit=limit)


def _start(row: JobRow) -> float:
    return row.submit if row.start is None else row.start


def _end(row: JobRow) -> float:
    return _start(row) + row.duration
