"""The turn of a gang: its next step is placed as a whole, and marked so that the binder keeps it together."""

from collections.abc import Sequence
from contextlib import nullcontext

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, waiting
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome


def allocate_gang(
    cluster: Cluster, job: Job, pods: Sequence[Pod], budget: SearchBudget, hints: HintsOf
) -> tuple[Sequence[Outcome], int]:
    """Return what becomes of pending members, counted in the cluster at once, and the search steps."""
    leader = _awaited_member(cluster, job)
    if leader and not cluster.jobs.has_minimum(job):
        # A bind has failed, or a restart found only some BindRequests. The others are about to be undone, so members
        # that were bound now would run below the minimum.
        message = f"{job.key} waits until the BindRequests of its last attempt have ended"
        refusal = Refusal(reason="GangBeingBound", message=message, wake=ClusterEvent.MEMBERS | ClusterEvent.ROOM)
        return [waiting(pod, refusal) for pod in pods], 0
    outer = cluster.open_statement
    with cluster.statement() if outer is None else nullcontext(outer) as trial:
        start = trial.checkpoint()
        found = place_job(cluster, trial, pods, budget, hints=hints)
        trial.rollback(start)
    names = tuple(sorted(one.pod.metadata.name for one in found.assignments))
    placed = [
        replace(
            one,
            gang=names if len(names) > 1 else (),
            follows=leader,
            was_promised=cluster.placements.promise_of(one.pod.metadata.uid) is not None,
        )
        for one in found.assignments
    ]
    for assignment in placed:
        cluster.assume(assignment)
    return (*placed, *found.refusals), found.steps


def _awaited_member(cluster: Cluster, job: Job) -> str:
    """Return the name of a member that is being bound while none is bound yet; empty if there is none to wait for."""
    tally = cluster.jobs.tally(job)
    return min(tally.being_bound, default="") if not tally.bound and (job.root.minimum > 1 or job.root.children) else ""
