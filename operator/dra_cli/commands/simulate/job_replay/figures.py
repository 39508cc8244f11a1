"""The figures of a run, each one number in one unit, so that two runs can be subtracted."""

from collections.abc import Iterator
from typing import NamedTuple

from dra_cli.commands.simulate.job_replay.time_units import HOUR, TimeUnit
from dra_cli.simulation.job_replay.result import ReplayResult


class RunFigure(NamedTuple):
    """A number, with its unit in the `name`. It is left out unless it `is_notable` in some run.

    `unknown` is shown where the run has no `value`.
    """

    name: str
    value: float | None
    digits: int = 0
    is_notable: bool = True
    unknown: str = "-"

    @property
    def text(self) -> str:
        """The value as a cell."""
        return self.unknown if self.value is None else f"{self.value:,.{self.digits}f}"

    def difference_from(self, other: RunFigure) -> tuple[str, str]:
        """Return the cells for this value minus the other, and for that in percent of the other."""
        if self.value is None or other.value is None:
            return "-", "-"
        if not round(change := self.value - other.value, self.digits):
            return "0", "-"
        # Percentages differ by points.
        has_ratio = other.value and "(%" not in self.name
        return signed(change, self.digits), signed(100 * change / other.value, 0) if has_ratio else "-"


def signed(number: float, digits: int) -> str:
    """Return a difference with its sign, which one that rounds to zero does not have."""
    return f"{number:+,.{digits}f}" if round(number, digits) else "0"


def time_figure(name: str, seconds: float | None, unit: TimeUnit) -> RunFigure:
    """Return a time in this unit."""
    value = None if seconds is None else seconds / unit.seconds
    return RunFigure(f"{name} ({unit.symbol})", value, unit.digits, is_notable=seconds is not None)


def figures_of(result: ReplayResult, wait_unit: TimeUnit, run_unit: TimeUnit) -> list[RunFigure]:
    """Return the figures of a run. Every run has the same ones, in the same order."""
    of_replay = [*_of_evictions(result), *_of_failures(result, wait_unit), *_of_nodes(result)]
    if result.is_observed:
        of_replay = [RunFigure(one.name, None, is_notable=False) for one in of_replay]
    return [*_of_jobs(result, wait_unit, run_unit), *_of_use(result), *of_replay]


def _of_jobs(result: ReplayResult, wait_unit: TimeUnit, run_unit: TimeUnit) -> Iterator[RunFigure]:
    waits, timed_out = result.waits, sum(one.is_timed_out for one in result.jobs)
    yield RunFigure("jobs finished", waits.jobs)
    yield _rare("jobs not finished", len(result.unfinished))
    yield _rare("ended by their time limit", None if result.is_observed else timed_out)
    yield time_figure("mean wait", waits.mean if waits.jobs else None, wait_unit)
    yield time_figure("longest wait", waits.longest if waits.jobs else None, wait_unit)
    yield time_figure("first arrival to last end", result.seconds, run_unit)


def _of_use(result: ReplayResult) -> Iterator[RunFigure]:
    gpus = result.gpus
    is_known = bool(gpus.present) or not result.is_observed
    waiting = 100 * gpus.while_waiting if is_known and gpus.while_waiting is not None else None
    yield RunFigure("use (%)", 100 * gpus.overall if is_known else None, 1)
    yield RunFigure("use while a job waits (%)", waiting, 1, is_notable=waiting is not None)


def _of_evictions(result: ReplayResult) -> Iterator[RunFigure]:
    is_any = bool(result.evictions)
    yield from _gpu_hours("stranded GPU hours", result.gpus.stranded, "all GPU hours", result.gpus.present)
    yield RunFigure("evictions", len(result.evictions))
    yield RunFigure("evictions in vain", sum(one.is_wasted for one in result.evictions), is_notable=is_any)
    yield from _gpu_hours("lost GPU hours", result.lost, "the work", result.work)
    yield from _gpu_hours("interrupted GPU hours", result.interrupted, "the work", result.work)


def _of_failures(result: ReplayResult, unit: TimeUnit) -> Iterator[RunFigure]:
    costs, is_any = result.failure_costs, bool(result.failures)
    yield RunFigure("GPU failures", len(result.failures), is_notable=is_any)
    yield RunFigure("failures that stopped a job", costs.stops, is_notable=is_any)
    yield _rare("failures that stopped a gang", costs.of_gangs)
    yield RunFigure("gangs repaired in place", costs.in_place, is_notable=bool(costs.of_gangs))
    yield time_figure("mean outage", costs.mean_outage if costs.outage else None, unit)
    for name, seconds in (
        ("GPU hours of outages", costs.outage),
        ("GPU hours idle after failures", costs.idle),
        ("GPU hours lost to failures", costs.lost),
    ):
        yield from _gpu_hours(name, seconds, "the work", result.work, is_notable=is_any)


def _of_nodes(result: ReplayResult) -> Iterator[RunFigure]:
    nodes = result.nodes
    is_changing = bool(nodes.launched or nodes.removed)
    yield RunFigure("nodes at first", nodes.first, is_notable=is_changing)
    yield RunFigure("nodes launched", nodes.launched, is_notable=is_changing)
    yield RunFigure("nodes removed", nodes.removed, is_notable=is_changing)
    yield RunFigure("nodes at most", nodes.most)
    yield RunFigure("GPUs at most", result.gpus.most_gpus)
    yield RunFigure("node hours", nodes.seconds / HOUR, 1)
    yield _rare("node hours without a price", None if nodes.cost is None else nodes.unpriced_seconds / HOUR, 1)
    yield RunFigure("node cost", nodes.cost, 2, unknown="no --node-price")


def _rare(name: str, value: float | None, digits: int = 0) -> RunFigure:
    return RunFigure(name, value, digits, is_notable=bool(value))


def _gpu_hours(name: str, seconds: float, of: str, whole: float, *, is_notable: bool = True) -> Iterator[RunFigure]:
    """Yield the hours, and in the row below them their part of the whole."""
    yield RunFigure(name, seconds / HOUR, 1, is_notable)
    yield _rare(f"  (% of {of})", 100 * seconds / whole if whole else None, 1)
