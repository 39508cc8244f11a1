"""What a table says happened, beside a replay that is to resemble it. The gap between them is the replay's error."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import itemgetter

import msgspec

from dra_cli.simulation.job_replay.result import JobOutcome, LoopCost, NodeUse, ReplayResult, waits_of
from dra_cli.simulation.job_replay.use_meter import UseSample, gpu_use

_NO_NODES = NodeUse(first=0, most=0, launched=0, removed=0, seconds=0.0, unpriced_seconds=0.0, cost=None)


class ReplayGap(msgspec.Struct, frozen=True, kw_only=True):
    """The kube-like replay minus the observation, for the `jobs` that have a start in the table and finish in it."""

    jobs: int
    mean_wait: float
    p50_wait: float
    p99_wait: float
    per_job: float
    """The mean distance between the two waits of one job. Unlike in `mean_wait`, errors do not cancel out."""
    use: float | None
    """None unless both have the same jobs and a fixed number of GPUs."""


class ReplayBaseline(msgspec.Struct, frozen=True, kw_only=True):
    """What a replay is compared with. `peak` is the most GPUs that the table has in use at once.

    Jobs played by `--backlog` count in both replays, but neither in `observed` nor in `gap`.
    """

    observed: ReplayResult
    kube_like: ReplayResult
    gap: ReplayGap | None
    peak: float

    @property
    def is_of_a_larger_cluster(self) -> bool:
        """Whether the table has more GPUs in use at once than the replay has."""
        return bool(self.observed.gpus.present) and self.peak > self.kube_like.gpus.most_gpus


def baseline_of(kube_like: ReplayResult) -> ReplayBaseline:
    """Return the baseline from the kube-like replay of a table with at least one start."""
    jobs = kube_like.jobs
    pairs = [(_as_observed(one, one.row.start), one) for one in jobs if one.row.start is not None]
    seen = tuple(one for one, _ in pairs)
    # No table says how many nodes an autoscaler had.
    present = 0 if kube_like.nodes.launched or kube_like.nodes.removed else kube_like.gpus.most_gpus
    samples = list(_samples(seen, present))
    gpus, timeline, _ = gpu_use(lambda: iter(samples), jobs[-1].submit, samples[-1].time)
    observed = ReplayResult(
        jobs=seen,
        evictions=(),
        seconds=samples[-1].time,
        gpus=gpus,
        nodes=_NO_NODES,
        timeline=timeline,
        loop=LoopCost(cpu_seconds=0.0, calls=0, steps=0),
        is_observed=True,
    )
    both = [(one, played) for one, played in pairs if played.end is not None]
    use = kube_like.gpus.overall - gpus.overall if present and len(both) == len(jobs) else None
    return ReplayBaseline(
        observed=observed,
        kube_like=kube_like,
        gap=_gap(both, use) if both else None,
        peak=max(one.allocated for one in samples),
    )


def _as_observed(job: JobOutcome, start: float) -> JobOutcome:
    row, wait = job.row, start - job.row.submit
    began = job.submit + wait
    return JobOutcome(
        row=row, group=job.group, queue=job.queue, submit=job.submit, wait=wait, start=began, end=began + row.duration
    )


def _samples(jobs: Sequence[JobOutcome], present: int) -> Iterator[UseSample]:
    changes = [(0.0, "waiting", 0.0, 0)]
    for job in jobs:
        start = job.submit + job.wait
        for state, since, until in (("waiting", job.submit, start), ("running", start, start + job.row.duration)):
            changes += (since, state, job.gpus, 1), (until, state, job.gpus, -1)
    gpus = {"waiting": 0.0, "running": 0.0}
    counts: Counter[str] = Counter()
    for time, together in groupby(sorted(changes), key=itemgetter(0)):
        for _, state, amount, sign in together:
            gpus[state] = round(gpus[state] + sign * amount, 3)
            counts[state] += sign
        there = max(present, gpus["running"]) if present else 0
        yield UseSample(time, gpus["running"], there, gpus["waiting"], 0.0, counts["waiting"])


def _gap(both: Sequence[tuple[JobOutcome, JobOutcome]], use: float | None) -> ReplayGap:
    seen, played = waits_of(one for one, _ in both), waits_of(one for _, one in both)
    return ReplayGap(
        jobs=len(both),
        mean_wait=played.mean - seen.mean,
        p50_wait=played.p50 - seen.p50,
        p99_wait=played.p99 - seen.p99,
        per_job=sum(abs(one.wait - other.wait) for one, other in both) / len(both),
        use=use,
    )
