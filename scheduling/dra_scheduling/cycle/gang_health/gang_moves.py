"""Searches new places for all members of a gang that cannot be repaired where it runs.

Its running members are evicted like those of a stale gang, and their new places are held for their replacements.
Lost members whose replacements do not exist yet take part as stand-ins. `repair` decides when this runs.

The innermost subgroups with a loss are tried first, then ever larger parts, so that as few pods move as possible. One
that can be repaired where it runs stays, even if that takes victims (`combined_moves`). Pods move only onto free room,
and only if their workload survives that.

A gang does not move if it is never stale, or its minimum was raised since it was last whole; if a pod to move has no
known controller, or is a head or launcher; if its Job has fewer retries left than pods to move; if the replacement will
fit once the lost member has ended; or if a PodDisruptionBudget or the eviction back-off protects it.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import place_hold
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.gang_health.combined_moves import VictimsFor, move_with_victims
from dra_scheduling.cycle.gang_health.move_places import NewPlace, Relocation, lift_holds, new_places
from dra_scheduling.cycle.holds.held_moves import is_moving
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import former_of, has_grown, hosts_left_behind, is_alive, member_name, standing_in
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS, is_uncounted_loss
from dra_scheduling.jobs.job import ALL_TASKS, Job, MemberGroup
from dra_scheduling.jobs.members.reached_minimums import running_members
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN, is_stand_in
from dra_scheduling.jobs.staleness import stale_parts
from dra_scheduling.model.crds import holds
from dra_scheduling.model.crds.holds import COOLDOWN, LONGEST_WAIT_SECONDS, MOVE, Hold
from dra_scheduling.model.eviction_events import EvictionCause
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Unschedulable
from dra_scheduling.victims.eviction_backoff import is_being_evicted
from dra_scheduling.victims.lost_work import end_of
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS

SHOWN_NODES = 3


def may_move(cluster: Cluster, job: Job) -> bool:
    """Whether nothing else is under way for the gang."""
    tally, members = cluster.jobs.tally(job), cluster.jobs.members(job)
    return (
        not (tally.victims or tally.being_bound or is_moving(cluster, job.key))
        and not any(is_stand_in(pod) or cluster.placements.promise_of(pod.metadata.uid) for pod in members)
        and not is_being_evicted(cluster, job.key)
        and not has_grown(cluster, job)
    )


def find_move(
    cluster: Cluster, job: Job, lost: Sequence[Hold], budget: SearchBudget, victims_for: VictimsFor | None = None
) -> Relocation | None:
    """Return the gang's new places, if there are any. `lost` are the holds of its lost members."""
    pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
    with standing_in(cluster, _not_replaced(cluster, job, lost, pending)) as stand_ins:
        own = [pod for pod in stand_ins if cluster.jobs.job_of(pod).key == job.key]
        return find_relocation(cluster, job, [*pending, *own], budget, victims_for)


def move_request(cluster: Cluster, job: Job, found: Relocation) -> EvictionRequest:
    """Return the eviction of the members that move."""
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    places = [one for one in found.places if one.subgroup in leaves] or found.places
    nodes = in_short(sorted({one.place.node for one in places}), SHOWN_NODES)
    message = f"{job.key} has lost a member that cannot be replaced where it runs, and moves to {nodes}"
    return EvictionRequest(job.key, tuple(found.pods), message, EvictionCause.GANG_MOVED)


def move_holds(cluster: Cluster, job: Job, found: Relocation, now: float) -> list[Hold]:
    """Return the holds of the new places. They last until the owner should have replaced all members."""
    jobs = cluster.jobs
    leaving = (pod for pod in jobs.members(job) if pod.metadata.is_deleting)
    gone = min(max(now, *(end_of(pod, now) for pod in (*found.pods, *leaving))), now + LONGEST_WAIT_SECONDS)
    # Each evicted pod doubles the back-off of a Job.
    backoff = max(map(jobs.replacement_seconds, found.pods)) * 2.0 ** min(len(found.pods), 10)
    until = gone + min(backoff, LONGEST_BACKOFF_SECONDS) + MARGIN_SECONDS + len(found.pods) // EVICTIONS_A_SECOND
    return [_hold_of(job, one, until) for one in found.places]


def _not_replaced(cluster: Cluster, job: Job, lost: Sequence[Hold], pending: Sequence[Pod]) -> Iterator[Pod]:
    """Yield the lost members whose replacements are awaited and do not exist yet."""
    there = Counter(cluster.jobs.leaf_of(job, pod) for pod in pending)
    for hold in lost:
        former = former_of(cluster, hold)
        if hold.pod is not None and not (former and is_alive(former)):
            there[hold.subgroup] -= 1
            if there[hold.subgroup] < 0:
                yield replace(hold.pod, spec=replace(hold.pod.spec, volumes=hold.volumes))


def _hold_of(job: Job, new: NewPlace, until: float) -> Hold:
    member, subgroup, place, charge = new
    uid, why = member.metadata.uid.removeprefix(STAND_IN), holds.gang_move_reason(job.key, member_name(member))
    hold = place_hold(MOVE, uid, place, beneficiary=job.key, reason=why, until=until, subgroup=subgroup, charge=charge)
    return replace(hold, former_pod=member.key if member.spec.node_name else None, is_gang_move=True)


def find_relocation(
    cluster: Cluster, job: Job, pending: Sequence[Pod], budget: SearchBudget, victims_for: VictimsFor | None = None
) -> Relocation | None:
    """Return the smallest move onto free room that gives the gang what it lacks. Nothing stays assumed.

    If the `pending` members will fit beside the running ones, or that is not known, only `hosts_left_behind` move.
    """
    jobs = cluster.jobs
    reached = cluster.reached_minimums.get(job.key)
    parts = stale_parts(jobs, job, running_members(jobs, job), reached)
    broken = [one for one in job.root.walk() if one.name in parts]
    # A move jumps the queue, and a gang must not grow that way.
    minimums = reached.minimums if reached else {}
    has_grown = job.root.total > minimums.get(ALL_TASKS, job.root.total)
    if not broken or has_grown or any(one.minimum > minimums.get(one.name, one.minimum) for one in job.root.walk()):
        return None
    leaving = [pod for pod in jobs.members(job) if pod.metadata.is_deleting and pod.spec.node_name]
    leaves = {leaf.name for one in broken for leaf in one.leaves()}
    pending = [pod for pod in pending if jobs.leaf_of(job, pod) in leaves]
    if not pending or not (choices := _choices(cluster, job, broken, parts)):
        return None
    left_behind = [pod for pod in hosts_left_behind(cluster, job) if _may_come_back(cluster, pod)]
    with cluster.reservations.waived(), cluster.statement() as trial:
        lift_holds(cluster, job, pending)
        for pod in leaving:
            trial.evict(pod, EvictedAs.GONE)
        start = trial.checkpoint()
        cluster.holds.lift(cluster.holds.of_kind(COOLDOWN))
        cluster.volumes.attachments.finish_detaching(pending)

        def moving(some: Iterable[Sequence[Pod]]) -> Relocation | None:
            trial.rollback(start)
            if not (pods := [pod for part in some for pod in part]):
                return None
            with cluster.clock.starting_at(is_move=True):
                places = _places(cluster, trial, job, (pods, pending), broken, budget)
            is_whole = all(one.is_satisfied(jobs.tally(job).counts) for one in broken)
            return Relocation(pods, places) if is_whole else None

        if not isinstance(place_job(cluster, trial, pending, budget).refusal, Unschedulable):
            return moving((left_behind,))
        found = next(filter(None, (_smallest_move(choice, moving) for choice in choices)), None)
    if victims_for is not None and len({jobs.leaf_of(job, pod) for pod in pending}) > 1:
        found = move_with_victims(cluster, job, (choices[0], pending), found, victims_for, budget) or found
    return found if found is not None and _has_retries(cluster, job, found.pods) else None


def _smallest_move(
    choice: Sequence[Sequence[Pod]], moving: Callable[[Sequence[Sequence[Pod]]], Relocation | None]
) -> Relocation | None:
    """Return the move of these parts, without those that can be repaired where they run. Large ones stay first."""
    found = moving(choice)
    for part in sorted(choice, key=len, reverse=True) if found else ():
        others = [one for one in choice if one is not part]
        if smaller := moving(others):
            found, choice = smaller, others
    return found


def _choices(
    cluster: Cluster, job: Job, broken: Sequence[MemberGroup], parts: Mapping[str, Sequence[Pod]]
) -> list[list[list[Pod]]]:
    """Return the choices of parts that could move, each part as its pods: the innermost subgroups with a loss first."""
    by_leaf = grouped((cluster.jobs.leaf_of(job, pod), pod) for pods in parts.values() for pod in pods)
    found: list[list[list[Pod]]] = []
    for groups in _by_depth(broken, cluster.jobs.counts(job)):
        members = ([pod for leaf in one.leaves() for pod in by_leaf.get(leaf.name, ())] for one in groups)
        choice = [pods for pods in members if pods and all(_may_come_back(cluster, pod) for pod in pods)]
        if choice and choice not in found:
            found.append(choice)
    return found[::-1]


def _may_come_back(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod is replaced by one of ours, at no cost or for one of the retries of its Job."""
    jobs = cluster.jobs
    if not cluster.opt_in.stays_ours(pod):
        return False
    return jobs.comes_back(pod) or (
        0 < jobs.retries_left(pod) < math.inf and jobs.is_replaced(pod) and not jobs.is_vital(pod)
    )


def _has_retries(cluster: Cluster, job: Job, moving: Sequence[Pod]) -> bool:
    """Whether each Job survives the loss of these pods, if only with its last retry: a stale gang loses no fewer."""
    jobs = cluster.jobs
    lost = Counter(pod.metadata.controller for pod in (*moving, *filter(is_uncounted_loss, jobs.members(job))))
    return all(jobs.comes_back(pod) or lost[pod.metadata.controller] <= jobs.retries_left(pod) for pod in moving)


def _by_depth(groups: Sequence[MemberGroup], counts: Counter[str]) -> Iterator[Sequence[MemberGroup]]:
    """Yield the groups, then their children that lack members, and so on."""
    yield groups
    while any(one.children for one in groups):
        groups = [child for one in groups for child in one.children or (one,) if not child.is_satisfied(counts)]
        yield groups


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
    lift_holds(cluster, job, running)
    for pod in running:
        trial.evict(pod, EvictedAs.GONE)
    left = [*pending, *map(trial.recreate, running)]
    places: list[Assignment] = []
    while left and (found := place_job(cluster, trial, left, budget).assignments):
        places += found
        placed = {one.pod.key for one in found}
        is_whole = all(one.is_satisfied(cluster.jobs.tally(job).counts) for one in broken)
        left = [] if is_whole else [pod for pod in left if pod.key not in placed]
    return new_places(cluster, job, members, places)
