"""Places a job in an open statement: what it lacks to its minimum, or nothing."""

from collections.abc import Collection, Sequence

import msgspec

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, OutOfBudget, Unschedulable, Waiting


class JobPlacement(msgspec.Struct, frozen=True, kw_only=True):
    """Either `assignments` that stand or fall together, or a `refusal` for the first pod. `steps` were searched."""

    assignments: tuple[Assignment, ...] = ()
    refusal: Unschedulable | Waiting | OutOfBudget | None = None
    steps: int = 0


def place_job(
    cluster: Cluster, trial: Statement, pods: Sequence[Pod], budget: SearchBudget, within: Collection[str] | None = None
) -> JobPlacement:
    """Assume the smallest next step of a job in the statement, on any nodes or on those `within`.

    `pods` are pending members of one job. The step is what the job lacks to its minimum, and above the minimum one
    pod. After a refusal the statement is as it was.
    """
    job, start = cluster.jobs.job_of(pods[0]), trial.checkpoint()
    placed: list[Assignment] = []
    steps = 0
    for pod in pods:
        outcome, spent = decide_pod(cluster, pod, budget.after(steps), NodeHints(within=within))
        steps += spent
        if not isinstance(outcome, Assignment):
            trial.rollback(start)
            return JobPlacement(refusal=outcome, steps=steps)
        trial.assume(outcome)
        placed.append(outcome)
        if job.root.is_satisfied(cluster.jobs.counts(job)):
            break
    return JobPlacement(assignments=tuple(placed), steps=steps)
