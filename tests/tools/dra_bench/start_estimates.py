"""How good expected starts are: what jobs are first told in a week of a trace, against when they start."""

import argparse
import math
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from dra_bench.report import Table
from dra_bench.weeks import HOUR, JOBS, TRACE, Week, objects_of, rows_of, week_of
from dra_cli.simulation.job_replay.player import JobReplay
from dra_loop.replays import play
from dra_reports.status.queue_positions import find_positions
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import JobKey

ROWS = (2201, 9401, 3898)
INTERVAL = 1_800.0
"""Between two forecasts. The operator has more of them; these are a sample."""
ON_TIME = 60.0
"""So much later a job still counts as starting no later than told."""


class Estimates(msgspec.Struct, frozen=True, kw_only=True):
    """For each job that was told a time: the seconds by which it started later, and those that it still waited."""

    week: str
    run_times: str
    waiting: int
    errors: tuple[float, ...]
    waits: tuple[float, ...]
    cpu_seconds: tuple[float, ...]


class _Observer:
    """Keeps the first expected start of each job, with the time at which it was told."""

    def __init__(self) -> None:
        self.told: dict[int, tuple[float, float]] = {}
        self.waiting: set[int] = set()
        self.cpu_seconds: list[float] = []
        self._due = 0.0

    def __call__(self, replay: JobReplay) -> None:
        if replay.time < self._due or not (groups := replay.waiting()):
            return
        if groups.keys() <= self.told.keys():
            return
        self._due, began = replay.time + INTERVAL, time.process_time()
        places = find_positions(replay.cluster, replay.time, replay.scheduler.settings.reservation_seconds).places
        self.cpu_seconds.append(time.process_time() - began)
        for index, group in groups.items():
            if (place := places.get(JobKey(*group.key))) is not None:
                self.waiting.add(index)
                if place.expected_start:
                    self.told.setdefault(
                        index, (replay.time - replay.start, seconds_of(place.expected_start) - replay.start)
                    )


def estimates(week: Week, title: str, *, is_exact: bool) -> Estimates:
    """Return the estimates of a week with time limits, or with `is_exact` with limits that equal the run times."""
    rows = [replace(row, time_limit=max(math.ceil(row.duration), 1)) for row in week.rows] if is_exact else week.rows
    seen = _Observer()
    jobs = play(rows, objects_of(week), watch=seen).jobs
    # A victim that waits again is told about its next start, and the result has only the first.
    starts = {index: start for index in seen.told if (start := jobs[index].start) is not None}
    first = {index: start for index, start in starts.items() if start >= seen.told[index][0]}
    return Estimates(
        week=title,
        run_times="exact" if is_exact else "limits",
        waiting=len(seen.waiting) - (len(starts) - len(first)),
        errors=tuple(start - seen.told[index][1] for index, start in first.items()),
        waits=tuple(start - seen.told[index][0] for index, start in first.items()),
        cpu_seconds=tuple(seen.cpu_seconds),
    )


def measure(
    folder: Path, say: Callable[[str], object], rows: Iterable[int] = ROWS, jobs: int = JOBS, *, queues: bool = False
) -> list[Estimates]:
    """Return the estimates of the weeks from these rows, with exact run times and with rounded-up limits."""
    trace, found = rows_of(folder / TRACE), []
    for row in rows:
        title = f"{row}, queues" if queues else str(row)
        for is_exact in (True, False):
            say(f"expected starts of the week from row {title}, with {'exact run times' if is_exact else 'limits'}")
            found.append(estimates(week_of(trace, row, jobs, queues=queues), title, is_exact=is_exact))
    return found


def table(results: Sequence[Estimates]) -> Table:
    """Return one row for each week and kind of run times."""
    headers = ("week from row", "run times", "jobs told", "wait, h p50/p90", "error, h p50/p90")
    return Table((*headers, "no later than told, %", "CPU ms a forecast, p50/max"), tuple(map(_cells, results)))


def _cells(one: Estimates) -> tuple[str, ...]:
    on_time = 100 * sum(error <= ON_TIME for error in one.errors) / max(len(one.errors), 1)
    return (
        one.week,
        one.run_times,
        f"{len(one.errors)} of {one.waiting}",
        _quantiles((wait / HOUR for wait in one.waits), 0.9, 2),
        _quantiles((abs(error) / HOUR for error in one.errors), 0.9, 2),
        f"{on_time:.0f}",
        _quantiles((seconds * 1000 for seconds in one.cpu_seconds), 1.0, 0),
    )


def _quantiles(values: Iterable[float], upper: float, digits: int) -> str:
    ordered = sorted(values)
    places = (min(int(len(ordered) * share), len(ordered) - 1) for share in (0.5, upper))
    return "/".join(f"{ordered[place]:.{digits}f}" for place in places) if ordered else ""


def main() -> None:
    """Print the figures of some weeks."""
    parser = argparse.ArgumentParser(prog="python -m dra_bench.start_estimates", description=__doc__)
    parser.add_argument("traces", type=Path, help=f"the folder of {TRACE}")
    parser.add_argument("--row", type=int, nargs="+", default=ROWS, help="the first job of each week")
    parser.add_argument("--jobs", type=int, default=JOBS)
    parser.add_argument("--queues", action="store_true", help="give each team a Queue")
    given = parser.parse_args()
    print(table(measure(given.traces, lambda _: None, given.row, given.jobs, queues=given.queues)).markdown())


if __name__ == "__main__":
    main()
