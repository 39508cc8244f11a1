"""Finds new places for a gang, or for the subgroups of it, that cannot be made whole where they run.

The innermost subgroups with a loss are tried first, then ever larger parts, so that as few pods move as possible. Only
free room counts, and only pods move that their controller replaces at no cost.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.members.reached_minimums import running_members
from dra_scheduling.jobs.staleness import stale_parts
from dra_scheduling.model.crds.holds import COOLDOWN, REPLACEMENT, HoldCharge
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Unschedulable


class NewPlace(NamedTuple):
    """The place for the next pod like `member`, which is running, pending or a stand-in."""

    member: Pod
    subgroup: str
    place: Assignment
    charge: HoldCharge


class Relocation(NamedTuple):
    """The running pods that have to go, and the places that make their parts whole."""

    pods: Sequence[Pod]
    places: Sequence[NewPlace]


def find_relocation(cluster: Cluster, job: Job, pending: Sequence[Pod], budget: SearchBudget) -> Relocation | None:
    """Return the smallest move onto free room that gives the gang what it lacks. Nothing stays assumed.

    There is none if the `pending` members will fit beside the running ones, or if that is not known.
    """
    jobs = cluster.jobs
    reached = cluster.reached_minimums.get(job.key)
    parts = stale_parts(jobs, job, running_members(jobs, job), reached)
    broken = [one for one in job.root.walk() if one.name in parts]
    # A move jumps the queue, and a gang must not grow that way.
    if not broken or (
        reached and any(one.minimum > reached.minimums.get(one.name, one.minimum) for one in job.root.walk())
    ):
        return None
    leaving = [pod for pod in jobs.members(job) if pod.metadata.is_deleting and pod.spec.node_name]
    leaves = {leaf.name for one in broken for leaf in one.leaves()}
    pending = [pod for pod in pending if jobs.leaf_of(job, pod) in leaves]
    with cluster.reservations.waived(), cluster.statement() as trial:
        cluster.holds.lift([one for one in cluster.holds.held_for(job.key) if one.kind == REPLACEMENT])
        for pod in leaving:
            trial.evict(pod, EvictedAs.GONE)
        start = trial.checkpoint()
        cluster.holds.lift(cluster.holds.of_kind(COOLDOWN))
        if not pending or not isinstance(place_job(cluster, trial, pending, budget).refusal, Unschedulable):
            return None
        for pods in _choices(cluster, job, broken, parts):
            trial.rollback(start)
            places = _places(cluster, trial, job, (pods, pending), broken, budget)
            if all(one.is_satisfied(jobs.tally(job).counts) for one in broken):
                return Relocation(pods, places)
    return None


def _choices(
    cluster: Cluster, job: Job, broken: Sequence[MemberGroup], parts: Mapping[str, Sequence[Pod]]
) -> list[list[Pod]]:
    """Return the sets of pods that could move: those of the innermost subgroups with a loss first."""
    jobs, counts = cluster.jobs, cluster.jobs.counts(job)
    running = [pod for pods in parts.values() for pod in pods]
    found: list[list[Pod]] = []
    for leaves in _leaves_by_depth(broken, counts):
        pods = [pod for pod in running if jobs.leaf_of(job, pod) in leaves]
        if pods and pods not in found and all(map(jobs.comes_back, pods)):
            found.append(pods)
    return found[::-1]


def _leaves_by_depth(groups: Sequence[MemberGroup], counts: Counter[str]) -> Iterator[set[str]]:
    """Yield the leaves of the groups, then those of their children that lack members, and so on."""
    while True:
        yield {leaf.name for one in groups for leaf in one.leaves()}
        if not any(one.children for one in groups):
            return
        groups = [child for one in groups for child in one.children or (one,) if not child.is_satisfied(counts)]


def _places(
    cluster: Cluster,
    trial: Statement,
    job: Job,
    pods: tuple[Sequence[Pod], Sequence[Pod]],
    broken: Sequence[MemberGroup],
    budget: SearchBudget,
) -> list[NewPlace]:
    """Place successors of the running pods and the pending ones until the parts are whole, or nothing more fits."""
    running, pending = pods
    members = {pod.key: pod for pod in (*pending, *running)}
    for pod in running:
        trial.evict(pod, EvictedAs.GONE)
    left = [*pending, *map(trial.recreate, running)]
    places: list[Assignment] = []
    while left and (found := place_job(cluster, trial, left, budget).assignments):
        places += found
        placed = {one.pod.key for one in found}
        is_whole = all(one.is_satisfied(cluster.jobs.tally(job).counts) for one in broken)
        left = [] if is_whole else [pod for pod in left if pod.key not in placed]
    return [
        NewPlace(members[one.pod.key], cluster.jobs.leaf_of(job, one.pod), one, charge_for(cluster, one.pod))
        for one in places
    ]
