"""The results of replays for people: the conclusion, and tables with the runs side by side."""

from collections.abc import Iterator, Mapping, Sequence

from dra_cli.commands.simulate.job_replay.conclusion import conclusion_of
from dra_cli.commands.simulate.job_replay.figures import RunFigure, figures_of, signed, time_figure
from dra_cli.commands.simulate.job_replay.flags import AS_GIVEN, KUBE_LIKE, OBSERVED
from dra_cli.commands.simulate.job_replay.time_units import TimeUnit, unit_for
from dra_cli.simulation.job_replay.baseline import ReplayBaseline, ReplayGap
from dra_cli.simulation.job_replay.result import SIZES, ReplayResult, WaitTimes
from dra_reports.text.blocks import Block, Table, counted, paragraph
from dra_scheduling.basics.mappings import grouped_by

Runs = Sequence[tuple[str, ReplayResult]]
"""The name and the result of each run."""
SHOWN_UNFINISHED = 10
_ALL = "all jobs"
_ABOUT = (
    f'"{OBSERVED}" is what the table says. Its use is measured against the GPUs of the files.',
    f'"{KUBE_LIKE}" is not kube-scheduler, Kueue or Slurm. It is this scheduler with the scores of kube-scheduler,',
    "and without reservations and consolidation. Gangs still start whole, and pods start at once. With Queues,",
    "jobs are admitted by quota as by Kueue, but none is evicted for quota.",
    f'"{AS_GIVEN}" is this scheduler. Compare it with "{KUBE_LIKE}", not with "{OBSERVED}": a difference that is',
    "smaller than the replay's error is no evidence of a gain or a loss.",
)


class TitledTable(Table, frozen=True, kw_only=True):
    """A table with the heading that it has in a page. Its first `labels` columns are text, the others numbers."""

    title: str
    labels: int = 1


def replay_blocks(runs: Runs, baseline: ReplayBaseline | None = None) -> list[Block]:
    """Return the conclusion, the figures, the replay's error, the waits, and the jobs that could not finish."""
    shown = shown_runs(runs, baseline)
    figures, *waits = figure_tables(shown)
    gap = [_gap_table(baseline.gap, _wait_unit(shown))] if baseline and baseline.gap else []
    about = [paragraph(baseline_lines(baseline))] if baseline else []
    unfinished = (block for name, one in shown for block in _unfinished(name if shown[1:] else "", one))
    return [conclusion_of(runs, baseline), figures, *gap, *about, *waits, *unfinished]


def shown_runs(runs: Runs, baseline: ReplayBaseline | None) -> Runs:
    """Return all that people see side by side."""
    return [(OBSERVED, baseline.observed), (KUBE_LIKE, baseline.kube_like), *runs] if baseline else runs


def baseline_lines(baseline: ReplayBaseline) -> Iterator[str]:
    """Yield what the comparison is, and why it may mislead for this table."""
    yield from _ABOUT
    observed, played = baseline.observed, baseline.kube_like
    if unseen := len(played.jobs) - len(observed.jobs):
        yield f"Only the replays have the {counted(unseen, 'job')} without a start in the table."
    if baseline.is_of_a_larger_cluster:
        peak = f"{baseline.peak:,g} GPUs in use at once"
        yield f"The table has {peak}, and the files only {played.gpus.most_gpus:,}: these jobs ran on another cluster."


def figure_tables(runs: Runs) -> list[Table]:
    """Return the figures with a column for each run, and the waits by size and by queue with a row for each."""
    by_size = [{**one.waits_by_size, _ALL: one.waits} for _, one in runs]
    by_queue = [one.waits_by_queue for _, one in runs]
    return [
        _figures(runs),
        _waits("Waits by size", "GPUS OF JOB", [*dict(SIZES), _ALL], runs, by_size),
        _waits("Waits of each queue", "QUEUE", sorted({name for one in by_queue for name in one}), runs, by_queue),
    ]


def _wait_unit(runs: Runs) -> TimeUnit:
    return unit_for(max(result.waits.mean for _, result in runs))


def _references(runs: Runs) -> dict[int, int]:
    """Return the index of the run that is subtracted from each: the first replay, as in the conclusion."""
    # Kube-like minus observed has a table of its own.
    first = int(runs[0][1].is_observed)
    return dict.fromkeys(range(first + 1, len(runs)), first)


def _figures(runs: Runs) -> Table:
    references, wait_unit = _references(runs), _wait_unit(runs)
    run_unit = unit_for(max(result.seconds for _, result in runs))

    def cells(figures: Sequence[RunFigure]) -> Iterator[str]:
        for at, one in enumerate(figures):
            yield one.text
            yield from one.difference_from(figures[references[at]]) if at in references else ()

    headers = ["FIGURE"]
    for at, (name, _) in enumerate(runs):
        headers.append(name if runs[1:] else "VALUE")
        headers += (f"vs {runs[references[at]][0]}", "in %") if at in references else ()
    found = zip(*(figures_of(result, wait_unit, run_unit) for _, result in runs), strict=True)
    rows = ((row[0].name, *cells(row)) for row in found if any(one.is_notable for one in row))
    return TitledTable(title="Figures", headers=tuple(headers), rows=tuple(rows))


def _gap_table(gap: ReplayGap, unit: TimeUnit) -> Table:
    waits = {"mean wait": gap.mean_wait, "median wait": gap.p50_wait, "p99 wait": gap.p99_wait}
    rows = [(f"{name} ({unit.symbol})", signed(one / unit.seconds, unit.digits)) for name, one in waits.items()]
    per_job = time_figure("wait of one job, either way", gap.per_job, unit)
    rows.append((per_job.name, per_job.text))
    rows += [] if gap.use is None else [("use (points)", signed(100 * gap.use, 1))]
    headers = (f"REPLAY'S ERROR ({counted(gap.jobs, 'job')})", f"{KUBE_LIKE} minus {OBSERVED}")
    return TitledTable(title="The replay's error", headers=headers, rows=tuple(rows))


def _waits(
    title: str, header: str, groups: Sequence[str], runs: Runs, waits: Sequence[Mapping[str, WaitTimes]]
) -> Table:
    references, unit = _references(runs), _wait_unit(runs)

    def times(at: int, group: str) -> list[RunFigure]:
        one = waits[at].get(group, WaitTimes())
        seconds = {"MEAN WAIT": one.mean, "MEDIAN": one.p50, "P99": one.p99, "LONGEST": one.longest}
        return [time_figure(name, value if one.jobs else None, unit) for name, value in seconds.items()]

    def row(at: int, group: str) -> tuple[str, ...]:
        mean, *others = times(at, group)
        change = mean.difference_from(times(references[at], group)[0])[0] if at in references else "-"
        return columns(
            group, runs[at][0], f"{waits[at][group].jobs:,}", mean.text, change, *(one.text for one in others)
        )

    def columns(group: str, run: str, jobs: str, mean: str, change: str, *others: str) -> tuple[str, ...]:
        return (group, run, jobs, mean, change, *others) if runs[1:] else (group, jobs, mean, *others)

    mean, *others = (one.name for one in times(0, ""))
    return TitledTable(
        title=title,
        labels=2 if runs[1:] else 1,
        headers=columns(header, "RUN", "FINISHED", mean, f"CHANGE ({unit.symbol})", *others),
        rows=tuple(row(at, group) for group in groups for at in range(len(runs)) if group in waits[at]),
    )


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
        title = f"{f'{run}: ' if run else ''}{jobs} could not finish (not counted as waiting){more}"
        headers = ("JOB", "AT", "QUEUE", "GPUS", "WHY")
        yield title
        yield TitledTable(
            title=title, labels=len(headers), headers=headers, rows=tuple(rows[:SHOWN_UNFINISHED]), style="yellow"
        )
