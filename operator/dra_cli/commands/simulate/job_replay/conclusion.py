"""What came of a replay, in the one sentence that opens the terminal's output and the report.

It is about the best of the changes if any were asked for, else about the run as given. That is compared with kube-like
if there is such a run; else a change is compared with the run as given.
Waits are of finished jobs, so two runs are compared by their waits only if the same jobs finish in both. Among several
changes the best is the one that finishes most jobs, then the one with the shortest mean wait, then the cheapest.
"""

from collections.abc import Iterator, Sequence

from dra_cli.commands.simulate.job_replay.flags import KUBE_LIKE, OBSERVED
from dra_cli.commands.simulate.job_replay.time_units import HOUR
from dra_cli.simulation.job_replay.baseline import ReplayBaseline
from dra_cli.simulation.job_replay.result import ReplayResult
from dra_reports.text.blocks import span_text


def conclusion_of(runs: Sequence[tuple[str, ReplayResult]], baseline: ReplayBaseline | None = None) -> str:
    """Return the sentence about the runs, of which the first has no changes."""
    (first, given), *compared = runs
    if compared:
        name, best = min(compared, key=lambda run: _rank(run[1]))
        among = f" (the best of {len(compared)} changes by finished jobs and wait)" if compared[1:] else ""
        called, before = (KUBE_LIKE, baseline.kube_like) if baseline else (f"the run {first}", given)
        clauses = [*_jobs(before, best, baseline), *_lost_work(before, best), *_cost(before, best)]
        return f"With {name}{among}, compared with {called}, {_joined(clauses)}."
    if baseline:
        clauses = [*_jobs(baseline.kube_like, given, baseline), *_lost_work(baseline.kube_like, given)]
        observed = f"the {OBSERVED} mean wait was {span_text(baseline.observed.waits.mean)}"
        return f"With this scheduler in place of {KUBE_LIKE}, {_joined(clauses)}; {observed}."
    sentence = _alone(given)
    return f"{sentence[0].upper()}{sentence[1:]}."


def _rank(result: ReplayResult) -> tuple[float, ...]:
    return -result.waits.jobs, result.waits.mean, result.nodes.cost or 0, result.nodes.seconds


def _alone(result: ReplayResult) -> str:
    waits, gpus = result.waits, result.gpus
    if not waits.jobs:
        return "no job starts" if all(one.start is None for one in result.jobs) else "no job finishes"
    waited = f"after a mean wait of {span_text(waits.mean)} (longest: {span_text(waits.longest)})"
    use = f", and {gpus.overall:.1%} of the GPU time is used" if gpus.present else ""
    return f"{_finishing(result)} {waited if waits.longest else 'without waiting'}{use}"


def _finishing(result: ReplayResult) -> str:
    finished, jobs = result.waits.jobs, len(result.jobs)
    if not finished:
        return "no job finishes"
    if finished == jobs:
        return "the job finishes" if jobs == 1 else f"all {jobs:,} jobs finish"
    return f"only {finished:,} of {jobs:,} jobs {'finishes' if finished == 1 else 'finish'}"


def _jobs(before: ReplayResult, after: ReplayResult, baseline: ReplayBaseline | None) -> Iterator[str]:
    """Yield what changes for the jobs: first whether they finish, then how long they wait."""
    old, new = before.waits, after.waits
    if [one.end is None for one in before.jobs] != [one.end is None for one in after.jobs]:
        instead = f" instead of {old.jobs:,}" if old.jobs != new.jobs else ", as many as before but not the same"
        yield _finishing(after) + instead + ", so the waits cannot be compared" * bool(old.jobs and new.jobs)
        return
    if not new.jobs:
        yield "still no job finishes"
        return
    first, then = span_text(old.mean), span_text(new.mean)
    if first == then:
        yield f"the mean wait stays at {'' if old.mean == new.mean else 'about '}{then}"
    else:
        evidence = f" ({_evidence(abs(new.mean - old.mean), baseline)})" if baseline else ""
        yield f"the mean wait {_direction(old.mean, new.mean)} from {first} to {then}{evidence}"
    if left := len(after.unfinished):
        yield f"{left:,} of {len(after.jobs):,} jobs still {'does' if left == 1 else 'do'} not finish"


def _evidence(change: float, baseline: ReplayBaseline) -> str:
    """Return how a change of the mean wait compares with the replay's error."""
    if baseline.is_of_a_larger_cluster:
        return "no evidence: the jobs ran on more GPUs than the files have"
    if (gap := baseline.gap) is None:
        return "the replay's error is unknown"
    error = span_text(abs(gap.mean_wait))
    if change <= abs(gap.mean_wait):
        return f"no evidence: the replay's error is {error}"
    # Mistakes in both directions cancel out in the mean.
    doubt = f", but within its {span_text(gap.per_job)} for one job" if change <= gap.per_job else ""
    return f"a change beyond the replay's error of {error}{doubt}"


def _lost_work(before: ReplayResult, after: ReplayResult) -> Iterator[str]:
    old, new = (round((one.lost + one.failure_costs.lost) / HOUR, 1) for one in (before, after))
    if old != new:
        yield f"lost work {_direction(old, new)} from {old:,.1f} to {new:,.1f} GPU hours"


def _cost(before: ReplayResult, after: ReplayResult) -> Iterator[str]:
    """Yield the change of the cost, or of the node time unless every node has a price."""
    name, old, new = "the node time", before.nodes.seconds, after.nodes.seconds
    is_priced = not (before.nodes.unpriced_seconds or after.nodes.unpriced_seconds)
    if is_priced and before.nodes.cost and after.nodes.cost is not None:
        name, old, new = "the node cost", before.nodes.cost, after.nodes.cost
    if old and (percent := round(100 * abs(new - old) / old)):
        yield f"{name} {_direction(old, new)} by {percent:,}%"


def _direction(old: float, new: float) -> str:
    return "falls" if new < old else "rises"


def _joined(clauses: Sequence[str]) -> str:
    *others, last = clauses
    return f"{', '.join(others)}, and {last}" if others else last
