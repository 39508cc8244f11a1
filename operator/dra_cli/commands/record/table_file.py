"""The file of a recording. Rows are only appended, and the last one of a job counts, but for `gpus_held`."""

import csv
import io
import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from dra_cli.simulation.job_tables.holdings import holdings_in, holdings_text
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob, ObservedState
from dra_cli.simulation.job_tables.pod_sets import pod_sets_in, pod_sets_text
from dra_cli.simulation.job_tables.workload_flavors import flavors_in
from dra_cli.terminal.output import write_rows
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.times import seconds_of, time_of

_EARLIER_HEADER = (
    b"job_uid,name,queue,state,submit,start,end,duration_s,time_limit_s,priority,preemptibility,device_class,"
    b"pod_sets,flavors,node_selector,as_of\n"
)
HEADER = _EARLIER_HEADER.replace(b"\n", b",gpus_held\n")


class RecordedTable:
    """A table that this process alone appends to. All methods raise `UnusableInputError`."""

    def __init__(self, path: str, file: io.FileIO) -> None:
        self._path, self._file = path, file
        self.has_holdings = True
        """False once `rows` has found the columns of a release before 0.23.0. The table keeps them."""

    def rows(self) -> Iterator[tuple[ObservedJob, float]]:
        """Yield each row with its time. At the end, a line that a crash has cut off is removed."""
        with _reporting(self._path), open(self._file.fileno(), "rb", closefd=False) as lines:
            lines.seek(0)
            size = 0
            for number, line in enumerate(lines, 1):
                if number == 1 and line == _EARLIER_HEADER:
                    self.has_holdings = False
                elif number == 1 and not HEADER.startswith(line):
                    raise self._refusal(1, "expected a table that dra record has written: name a new file")
                if not line.endswith(b"\n"):
                    break
                size += len(line)
                if number > 1 and line.strip():
                    yield self._parsed(number, line)
            self._file.truncate(size)
        if not size:
            self._write(HEADER)

    def append(self, jobs: Iterable[ObservedJob], now: float) -> None:
        """Add a row for each job, and return when they are on the disk."""
        text = io.StringIO()
        write_rows((cells_of(job, now)[: None if self.has_holdings else -1] for job in jobs), text)
        self._write(text.getvalue().encode(errors="backslashreplace"))

    def _write(self, data: bytes) -> None:
        with _reporting(self._path):
            while data:
                data = data[self._file.write(data) :]
            os.fsync(self._file.fileno())

    def _parsed(self, number: int, line: bytes) -> tuple[ObservedJob, float]:
        try:
            uid, name, queue, state, submit, start, end, duration, limit, *terms = next(csv.reader([line.decode()]))
            priority, preemptibility, kind, sets, flavors, selector, time, held = terms + [""] * (not self.has_holdings)
            job = ObservedJob(
                uid=uid,
                name=name,
                queue=queue,
                state=ObservedState(state),
                submit=seconds_of(submit),
                start=seconds_of(start),
                end=seconds_of(end),
                duration=float(duration or 0),
                time_limit=float(limit or 0),
                priority=int(priority),
                preemptibility=preemptibility,
                device_class=kind,
                pod_sets=pod_sets_in(sets),
                flavors=flavors_in(flavors),
                node_selector=selector,
                held=holdings_in(held),
            )
        except (ValueError, csv.Error) as error:
            raise self._refusal(number, "expected a row as dra record writes it: mend or remove the line") from error
        return job, seconds_of(time)

    def _refusal(self, line: int, message: str) -> UnusableInputError:
        return UnusableInputError(InputProblem(self._path, f"line {line}", "", message))


def cells_of(job: ObservedJob, now: float) -> list[str | float]:
    """Return the row of a job, in the order of `HEADER`."""
    start = job.start and max(job.start, job.submit)
    # With an end, a duration that has no start would be read as the life of a job that never ran.
    end = 0.0 if job.duration else job.end and max(job.end, start)
    times = (time_of(one) if one else "" for one in (job.submit, start, end))
    spans = (f"{one:.0f}" if one else "" for one in (job.duration, job.limit(now)))
    terms = (job.preemptibility, job.device_class, pod_sets_text(job.pod_sets))
    nodes = ("|".join(job.flavors), job.node_selector)
    ending = (time_of(now), holdings_text(job.held))
    return [job.uid, job.name, job.queue, job.state, *times, *spans, job.priority, *terms, *nodes, *ending]


@contextmanager
def recorded_table(path: str) -> Iterator[RecordedTable]:
    """Open or create a table. Raises `UnusableInputError`, also if another recorder has it."""
    with _reporting(path):
        file = io.FileIO(path, "a+")
    with file:
        if sys.platform != "win32":
            import fcntl  # noqa: PLC0415  Windows has none

            with _reporting(path):
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield RecordedTable(path, file)


@contextmanager
def _reporting(path: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        why = "another dra record is writing it" if isinstance(error, BlockingIOError) else error.strerror
        message = f"expected a file that can be appended to: {why}"
        raise UnusableInputError(InputProblem(path, "file", "-", message)) from error
