"""Places a job in an open statement: what it lacks to its minimum, or nothing."""

from collections.abc import Collection, Sequence

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, decide_pod, no_hints
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, OutOfBudget, Unschedulable, Waiting


class JobPlacement(msgspec.Struct, frozen=True, kw_only=True):
    """Either `assignments` that stand or fall together, or `refusals`, one for each pod. `steps` were searched."""

    assignments: tuple[Assignment, ...] = ()
    refusals: tuple[Unschedulable | Waiting | OutOfBudget, ...] = ()
    steps: int = 0

    @property
    def refusal(self) -> Unschedulable | Waiting | OutOfBudget | None:
        """The first refusal, None if the job was placed. `OutOfBudget` proves nothing."""
        return self.refusals[0] if self.refusals else None


def place_job(
    cluster: Cluster,
    trial: Statement,
    pods: Sequence[Pod],
    budget: SearchBudget,
    within: Collection[str] | None = None,
    hints: HintsOf = no_hints,
) -> JobPlacement:
    """Assume the smallest next step of a job in the statement, on any nodes or on those `within`.

    `pods` are pending members of one job. The step is what the job lacks to its minimum, and above the minimum one
    pod. After a refusal the statement is as it was.
    """
    job, start = cluster.jobs.job_of(pods[0]), trial.checkpoint()
    placed: list[Assignment] = []
    steps = 0
    for pod in pods:
        outcome, spent = decide_pod(cluster, pod, budget.after(steps), replace(hints(pod), within=within))
        steps += spent
        if not isinstance(outcome, Assignment):
            trial.rollback(start)
            return JobPlacement(refusals=tuple(replace(outcome, pod=one) for one in pods), steps=steps)
        trial.assume(outcome)
        placed.append(outcome)
        if job.root.is_satisfied(cluster.jobs.counts(job)):
            break
    return JobPlacement(assignments=tuple(placed), steps=steps)
