"""The turn of a gang: its next step is placed as a whole, and marked so that the binder keeps it together."""

from collections.abc import Sequence
from contextlib import nullcontext

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, NodeHints, decide_pod, waiting
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.gangs.job_placement import JobPlacement, place_job
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome

SETTLED = ClusterEvent.MEMBERS | ClusterEvent.ROOM
"""Binds and promises end with one of these, whether they succeed or not."""


class PlaceSearch:
    """How a turn finds places. This one searches to the end; `turn_search` has one that may stop early."""

    def decide_pod(self, cluster: Cluster, pod: Pod, budget: SearchBudget, hints: NodeHints) -> tuple[Outcome, int]:
        """Return what the nodes say to the pod, and the steps."""
        return decide_pod(cluster, pod, budget, hints)

    def place_job(
        self, cluster: Cluster, trial: Statement, pods: Sequence[Pod], budget: SearchBudget, hints: HintsOf
    ) -> JobPlacement:
        """Return the places of a gang's next step, or the refusals."""
        return place_job(cluster, trial, pods, budget, hints=hints)


TO_THE_END = PlaceSearch()


def allocate_gang(
    cluster: Cluster,
    job: Job,
    pods: Sequence[Pod],
    budget: SearchBudget,
    hints: HintsOf,
    search: PlaceSearch = TO_THE_END,
) -> tuple[Sequence[Outcome], int]:
    """Return what becomes of pending members, counted in the cluster at once, and the search steps."""
    # Stand-ins are never bound, so alone they need not wait for any bind.
    leader = "" if all(map(is_stand_in, pods)) else _awaited_member(cluster, job)
    if isinstance(leader, Refusal):
        return [waiting(pod, leader) for pod in pods], 0
    outer = cluster.open_statement
    with cluster.statement() if outer is None else nullcontext(outer) as trial:
        start = trial.checkpoint()
        found = search.place_job(cluster, trial, pods, budget, hints)
        trial.rollback(start)
    names = tuple(sorted(one.pod.metadata.name for one in found.assignments if not is_stand_in(one.pod)))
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


def _awaited_member(cluster: Cluster, job: Job) -> str | Refusal:
    """Return a member of the minimum that is to be bound first, if any; or why no member may be placed now."""
    tally, root = cluster.jobs.tally(job), job.root
    # Victims go one by one. The replacement of the first must not be bound as if the others were staying.
    if tally.victims and not root.is_satisfied_above(tally.victims, tally.counts - tally.victims):
        return Refusal(reason="GangBeingEvicted", message=f"{job.key} is being evicted", wake=SETTLED)
    if tally.bound or not (tally.being_bound or tally.followers) or not (root.minimum > 1 or root.children):
        return ""
    # If a follower stood in for a lost member of the minimum, the two would wait for each other.
    if tally.being_bound and root.is_satisfied(tally.counts - tally.followers):
        return min(tally.being_bound)
    # A bind has failed, or a restart found only some BindRequests. The others are about to be undone, so members
    # that were bound now would run below the minimum.
    message = f"{job.key} waits until the BindRequests of its last attempt have ended"
    return Refusal(reason="GangBeingBound", message=message, wake=SETTLED)
