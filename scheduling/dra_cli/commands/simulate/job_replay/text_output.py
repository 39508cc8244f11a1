"""The results of replays as tables for people, side by side."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from dra_cli.commands.simulate.job_replay.flags import AS_GIVEN, KUBE_LIKE, OBSERVED
from dra_cli.simulation.job_replay.baseline import ReplayBaseline, ReplayGap
from dra_cli.simulation.job_replay.result import ReplayResult, WaitTimes
from dra_cli.terminal.output import Block, Table, counted, paragraph, span_text
from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.mappings import grouped_by

Runs = Sequence[tuple[str, ReplayResult]]
"""The name and the result of each run."""
HOUR = 3_600
SHOWN_UNFINISHED = 10
_OF_JOBS = ("jobs finished", "first arrival to last end", "mean wait", "longest wait")
_OF_USE = ("use", "use while a job waits")
_ABOUT = (
    f'"{OBSERVED}" is what the table says. Its use is measured against the GPUs of the files.',
    f'"{KUBE_LIKE}" is not kube-scheduler, Kueue or Slurm. It is this scheduler with the scores of kube-scheduler,',
    "and without reservations and consolidation. Gangs still start whole, and pods start at once. With Queues,",
    "jobs are admitted by quota as by Kueue, but none is evicted for quota.",
    f'"{AS_GIVEN}" is this scheduler. Compare it with "{KUBE_LIKE}", not with "{OBSERVED}": a difference that is',
    "smaller than the replay's error is no evidence of a gain or a loss.",
)


def replay_blocks(runs: Runs, baseline: ReplayBaseline | None = None) -> list[Block]:
    """Return the figures, the replay's error, the waits, and the jobs that could not finish."""
    shown = shown_runs(runs, baseline)
    figures, *waits = figure_tables(shown)
    gap = [_gap_table(baseline.gap)] if baseline and baseline.gap else []
    about = [paragraph(baseline_lines(baseline))] if baseline else []
    unfinished = (block for name, one in shown for block in _unfinished(name if shown[1:] else "", one))
    return [figures, *gap, *about, *waits, *unfinished]


def shown_runs(runs: Runs, baseline: ReplayBaseline | None) -> Runs:
    """Return all that people see side by side."""
    return [(OBSERVED, baseline.observed), (KUBE_LIKE, baseline.kube_like), *runs] if baseline else runs


def baseline_lines(baseline: ReplayBaseline) -> Iterator[str]:
    """Yield what the comparison is, and why it may mislead for this table."""
    yield from _ABOUT
    observed, played = baseline.observed, baseline.kube_like
    if unseen := len(played.jobs) - len(observed.jobs):
        yield f"Only the replays have the {counted(unseen, 'job')} without a start in the table."
    if observed.gpus.present and baseline.peak > played.gpus.most_gpus:
        peak = f"{baseline.peak:,g} GPUs in use at once"
        yield f"The table has {peak}, and the files only {played.gpus.most_gpus:,}: these jobs ran on another cluster."


def figure_tables(runs: Runs) -> list[Table]:
    """Return the figures with a column for each run, and the waits by size and by queue with a row for each."""
    columns = [_known_figures(result) for _, result in runs]
    rows = ((name, *(one[name] or "-" for one in columns)) for name in columns[0] if any(one[name] for one in columns))
    return [
        Table(headers=("FIGURE", *([name for name, _ in runs] if runs[1:] else ["VALUE"])), rows=tuple(rows)),
        _waits("GPUS OF JOB", runs, lambda one: {**one.waits_by_size, "all jobs": one.waits}),
        _waits("QUEUE", runs, lambda one: one.waits_by_queue),
    ]


def _known_figures(result: ReplayResult) -> dict[str, str]:
    figures = dict(_figures(result))
    if not result.is_observed:
        return figures
    known = (*_OF_JOBS, *(_OF_USE if result.gpus.present else ()))
    return {name: text if name in known else "" for name, text in figures.items()}


def _gap_table(gap: ReplayGap) -> Table:
    waits = {"mean wait": gap.mean_wait, "median wait": gap.p50_wait, "p99 wait": gap.p99_wait}
    rows = [(name, f"{'-' if one < 0 else '+'}{span_text(abs(one))}") for name, one in waits.items()]
    rows.append(("wait of one job, either way", span_text(gap.per_job)))
    rows += [] if gap.use is None else [("use", f"{100 * gap.use:+.1f} points")]
    return Table(
        headers=(f"REPLAY'S ERROR ({counted(gap.jobs, 'job')})", f"{KUBE_LIKE} minus {OBSERVED}"), rows=tuple(rows)
    )


def _figures(result: ReplayResult) -> Iterator[tuple[str, str]]:
    """Yield each figure by name. One that is empty in all runs is not shown."""
    gpus, nodes, waits, jobs = result.gpus, result.nodes, result.waits, result.jobs
    timed_out, wasted = sum(one.is_timed_out for one in jobs), sum(one.is_wasted for one in result.evictions)
    changes = nodes.launched or nodes.removed
    yield "jobs finished", f"{waits.jobs:,} of {len(jobs):,}"
    yield "ended by their time limit", f"{timed_out:,}" if timed_out else ""
    yield "first arrival to last end", span_text(result.seconds)
    yield "nodes", f"{nodes.first:,} at first, {nodes.most:,} at most" if changes else f"{nodes.most:,}"
    yield "nodes launched, removed", f"{nodes.launched:,}, {nodes.removed:,}" if changes else ""
    yield "GPUs", f"{gpus.most_gpus:,}{' at most' if changes else ''}"
    yield "use", _percent(gpus.overall)
    yield "use while a job waits", "" if gpus.while_waiting is None else _percent(gpus.while_waiting)
    yield "stranded GPU hours", _hours(gpus.stranded, gpus.present)
    yield "mean wait", span_text(waits.mean)
    yield "longest wait", span_text(waits.longest)
    yield "evictions", f"{len(result.evictions):,}" + (f" ({wasted:,} in vain)" if result.evictions else "")
    yield "lost GPU hours", _hours(result.lost, result.work)
    yield "interrupted GPU hours", _hours(result.interrupted, result.work)
    yield from ((name, text if result.failures else "") for name, text in _failure_figures(result))
    yield "node hours", f"{nodes.seconds / HOUR:,.0f}"
    unpriced = f" + {nodes.unpriced_seconds / HOUR:,.0f} hours without a price" if nodes.unpriced_seconds else ""
    yield "node cost", "unknown (see --node-price)" if nodes.cost is None else f"{nodes.cost:,.2f}{unpriced}"


def _failure_figures(result: ReplayResult) -> Iterator[tuple[str, str]]:
    costs = result.failure_costs
    yield "GPU failures", f"{len(result.failures):,} ({costs.stops:,} stopped a job)"
    yield "gangs repaired in place", f"{costs.in_place:,} of {costs.of_gangs:,}" if costs.of_gangs else ""
    yield "mean outage", span_text(costs.mean_outage) if costs.outage else ""
    yield "GPU hours of outages", _hours(costs.outage, result.work)
    yield "GPU hours idle after failures", _hours(costs.idle, result.work)
    yield "GPU hours lost to failures", _hours(costs.lost, result.work)


def _percent(part: float) -> str:
    return f"{100 * part:.1f}%"


def _hours(seconds: float, whole: float) -> str:
    return f"{seconds / HOUR:,.1f}" + (f" ({_percent(seconds / whole)})" if seconds and whole else "")


def _waits(header: str, runs: Runs, of: Callable[[ReplayResult], Mapping[str, WaitTimes]]) -> Table:
    found = [((name,) if runs[1:] else (), of(result)) for name, result in runs]
    groups = dict.fromkeys(group for _, waits in found for group in waits)
    rows = ((group, *name, *_wait_cells(waits[group])) for group in groups for name, waits in found if group in waits)
    headers = (header, *(("RUN",) if runs[1:] else ()), "FINISHED", "MEAN WAIT", "MEDIAN", "P99", "LONGEST")
    return Table(headers=headers, rows=tuple(rows))


def _wait_cells(waits: WaitTimes) -> Iterator[str]:
    yield f"{waits.jobs:,}"
    yield from (span_text(one) if waits.jobs else "-" for one in (waits.mean, waits.p50, waits.p99, waits.longest))


def _unfinished(run: str, result: ReplayResult) -> Iterator[Block]:
    """Yield the jobs that could not finish; those that ask for the same share a row."""
    equal = grouped_by(result.unfinished, lambda one: (one.queue, one.gpus, one.cause))
    rows = [
        (
            job.row.name + (f" (+{len(others)})" if others else ""),
            job.row.place,
            job.queue,
            str(job.gpus),
            job.reason if job.start is None else f"evicted, and then: {job.reason}",
        )
        for job, *others in equal.values()
    ]
    if rows:
        more = f"; the first {SHOWN_UNFINISHED} kinds are shown (-o json has all)" if rows[SHOWN_UNFINISHED:] else ""
        jobs = counted(len(result.unfinished), "job")
        yield f"{f'{run}: ' if run else ''}{jobs} could not finish (not counted as waiting){more}"
        yield Table(headers=("JOB", "AT", "QUEUE", "GPUS", "WHY"), rows=tuple(rows[:SHOWN_UNFINISHED]), style="yellow")


keep_old_names(__name__)
