"""The sentence that opens a replay's output is true of its figures, also where they are no good news."""

import pytest
from msgspec.structs import replace

from dra_cli.commands.simulate.job_replay.conclusion import conclusion_of
from dra_cli.simulation.job_replay.baseline import baseline_of
from dra_cli.simulation.job_replay.result import GpuUse, JobOutcome, LoopCost, NodeUse, ReplayResult
from dra_cli.simulation.job_tables.rows import JobRow


def run(*waits, cost=None, hours=10, unpriced=0, observed=(), gpus=1):
    """A run on 8 GPUs whose jobs wait so many minutes. One with None never starts."""

    def job(wait, seen):
        row = JobRow(name="a", submit=0, duration=60, gpus=gpus, start=None if seen is None else 60 * seen)
        start, end = (None, None) if wait is None else (60 * wait, 60 * wait + 60)
        return JobOutcome(row=row, group="a", queue="a", submit=0, wait=start or 0, start=start, end=end)

    return ReplayResult(
        jobs=tuple(map(job, waits, observed or [None] * len(waits), strict=False)),
        evictions=(),
        seconds=3_600,
        gpus=GpuUse(present=100, allocated=80, stranded=0, most_gpus=8, while_waiting=None),
        nodes=NodeUse(
            first=1, most=1, launched=0, removed=0, seconds=hours * 3_600, unpriced_seconds=unpriced, cost=cost
        ),
        timeline=(),
        loop=LoopCost(cpu_seconds=0, calls=0, steps=0),
    )


@pytest.mark.parametrize(
    ("result", "said"),
    [
        (run(0, 20), "All 2 jobs finish after a mean wait of 10m (longest: 20m), and 80.0% of the GPU time is used."),
        (run(0), "The job finishes without waiting, and 80.0% of the GPU time is used."),
        (run(0, None), "Only 1 of 2 jobs finishes without waiting, and 80.0% of the GPU time is used."),
        (run(None, None), "No job starts."),
        (replace(run(0), jobs=(replace(run(0).jobs[0], end=None),)), "No job finishes."),
    ],
)
def test_one_run(result, said):
    assert conclusion_of([("as given", result)]) == said


@pytest.mark.parametrize(
    ("before", "after", "said"),
    [
        (run(234, cost=100), run(52, cost=129), "the mean wait falls from 3.9h to 52m, and the node cost rises by 29%"),
        (run(5), run(9, hours=5), "the mean wait rises from 5m to 9m, and the node time falls by 50%"),
        (run(5, cost=1), run(5, cost=1), "the mean wait stays at 5m"),
        (run(234), run(235), "the mean wait stays at about 3.9h"),
        (
            run(0, cost=9),
            run(0, cost=9, hours=20, unpriced=1),
            "the mean wait stays at 0s, and the node time rises by 100%",
        ),
        (run(0, cost=0, hours=0), run(0, cost=0), "the mean wait stays at 0s"),
        (run(9, None), run(5, None), "the mean wait falls from 9m to 5m, and 1 of 2 jobs still does not finish"),
        (run(0, 90), run(0, None), "only 1 of 2 jobs finishes instead of 2, so the waits cannot be compared"),
        (
            run(90, None),
            run(None, 0),
            "only 1 of 2 jobs finishes, as many as before but not the same, so the waits cannot be compared",
        ),
        (run(None, None), run(5, 5), "all 2 jobs finish instead of 0"),
        (run(5), run(None), "no job finishes instead of 1"),
        (run(None), run(None), "still no job finishes"),
    ],
)
def test_a_comparison(before, after, said):
    assert conclusion_of([("as given", before), ("x", after)]) == f"With x, compared with the run as given, {said}."


def test_a_short_wait_does_not_make_a_change_the_best_if_jobs_are_left_out():
    runs = {"as given": run(9, 9), "fewer": run(0, None), "slow": run(30, 30), "less slow": run(20, 20)}

    assert conclusion_of(list(runs.items())) == (
        "With less slow (the best of 3 changes by finished jobs and wait), compared with the run as given,"
        " the mean wait rises from 9m to 20m."
    )


@pytest.mark.parametrize(
    ("observed", "gpus", "said"),
    [
        ((22, 22), 1, "a change beyond the replay's error of 2m"),
        ((50, 50), 1, "no evidence: the replay's error is 30m"),
        ((10, 10), 1, "no evidence: the replay's error is 10m"),
        ((0, 40), 1, "a change beyond the replay's error of 0s, but within its 20m for one job"),
        ((20, 20), 8, "no evidence: the jobs ran on more GPUs than the files have"),
    ],
)
def test_a_gain_is_set_against_the_replays_error(observed, gpus, said):
    baseline = baseline_of(run(20, 20, observed=observed, gpus=gpus))
    gain = f"the mean wait falls from 20m to 10m ({said})"

    assert conclusion_of([("as given", run(10, 10))], baseline) == (
        f"With this scheduler in place of kube-like, {gain}; the observed mean wait was {sum(observed) // 2}m."
    )
    assert (
        conclusion_of([("as given", run(5, 5)), ("x", run(10, 10))], baseline)
        == f"With x, compared with kube-like, {gain}."
    )


def test_the_error_is_unknown_if_no_observed_job_finishes_in_the_replay():
    baseline = baseline_of(run(None, 20, observed=(5, None)))

    assert "to 10m (the replay's error is unknown)" in conclusion_of([("as given", run(None, 10))], baseline)
