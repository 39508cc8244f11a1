"""Makes the move of a gang smaller: some subgroups stay, because victims make room for their lost members."""

from collections.abc import Callable, Iterable, Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.gang_health.move_places import Relocation, lift_holds, new_places
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import member_name, standing_in
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.eviction_events import preempted_by, preempted_for_spare
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.victims.occupants import Occupant
from dra_scheduling.victims.search.victim_search import Victims

MOST_SEARCHES = 8
"""For so many subgroups of one gang, victims are sought that would let them stay."""
VictimsFor = Callable[[Sequence[Pod], Sequence[Pod]], Victims | None]
"""Finds victims for pending members together with the successors of moving ones."""


class CombinedMove(Relocation):
    """A move with `victims`, which make room for the subgroups that stay."""

    victims: Victims


def repaired_member(cluster: Cluster, job: Job, found: CombinedMove) -> tuple[ObjectKey, str]:
    """Return a lost member, or its replacement, of a subgroup that stays, and the message for the victims."""
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    pod, _, place, _ = min((one for one in found.places if one.subgroup not in leaves), key=lambda one: one.member.key)
    key, reason = ObjectKey(job.key.namespace, member_name(pod)), found.victims.reason
    return key, preempted_for_spare(key, reason) if is_stand_in(pod) else preempted_by(pod, place.node, reason)


def move_with_victims(
    cluster: Cluster,
    job: Job,
    pods: tuple[Sequence[Sequence[Pod]], Sequence[Pod]],
    free: Relocation | None,
    victims_for: VictimsFor,
    budget: SearchBudget,
) -> Relocation | None:
    """Return a smaller move than the `free` one, without the parts that victims repair. Large ones stay first."""
    choice, pending = pods
    found = None
    # The empty part is for subgroups that cannot move, and so are no choice.
    for part in [(), *sorted(choice, key=len, reverse=True)[:MOST_SEARCHES]]:
        others = [one for one in choice if one is not part]
        moving = [pod for one in others for pod in one]
        if moving and (smaller := _among_victims(cluster, job, moving, pending, victims_for, budget)):
            choice = others
            found = smaller if _may_combine(cluster, job, smaller) else found
    return found if found is not None and (free is None or len(found.pods) < len(free.pods)) else None


def _among_victims(
    cluster: Cluster,
    job: Job,
    moving: Sequence[Pod],
    pending: Sequence[Pod],
    victims_for: VictimsFor,
    budget: SearchBudget,
) -> CombinedMove | None:
    """Return the places that make the gang whole if these pods move, and victims may go anywhere."""
    jobs, created = cluster.jobs, max(pod.metadata.creation_timestamp for pod in pending)
    renewed = [replace(pod, metadata=replace(pod.metadata, creation_timestamp=created)) for pod in moving]
    with standing_in(cluster, renewed) as successors, cluster.reservations.waived(), cluster.statement() as trial:
        lift_holds(cluster, job, (*pending, *moving))
        for pod in moving:
            trial.evict(pod, EvictedAs.TERMINATING)
        if any(jobs.job_of(pod).key != job.key for pod in successors) or not (
            found := victims_for(pending, successors)
        ):
            return None
        found = _off_victims(cluster, job, found, {jobs.leaf_of(job, pod) for pod in moving}, budget)
        members = {new.key: old for new, old in zip((*pending, *successors), (*pending, *moving), strict=True)}
        _take_away(trial, found.pods)
        for place in found.assignments:
            trial.assume(place)
        counts = jobs.tally(job).counts
        is_whole = all(job.root.is_satisfied_above((jobs.leaf_of(job, pod),), counts) for pod in successors)
        move = CombinedMove(moving, new_places(cluster, job, members, found.assignments))
    move.victims = found
    return move if is_whole else None


def _off_victims(cluster: Cluster, job: Job, found: Victims, leaves: set[str], budget: SearchBudget) -> Victims:
    """Return the same victims, with the moving `leaves` on other nodes than theirs if there is free room."""
    nodes = {one.node for one in found.pods if one.job.key != job.key}
    moved = {one.pod.key: one for one in found.assignments if cluster.jobs.leaf_of(job, one.pod) in leaves}
    staying = [one for one in found.assignments if one.pod.key not in moved]
    if not staying or nodes.isdisjoint(one.node for one in moved.values()):
        return found
    nodes.update(one.node for one in found.moves.values())
    with cluster.statement() as trial:
        _take_away(trial, found.pods)
        for place in staying:
            trial.assume(place)
        # Not `trial.close`: the members on these nodes still count for topology and affinity.
        others = sorted(cluster.nodes.keys() - nodes)
        places = place_job(cluster, trial, [one.pod for one in moved.values()], budget, others).assignments
    is_good = len(places) == len(moved) and _are_all_needed(cluster, found, budget)
    return replace(found, assignments=(*staying, *places)) if is_good else found


def _are_all_needed(cluster: Cluster, found: Victims, budget: SearchBudget) -> bool:
    """Whether the gang is known not to fit if any one unit of the victims stays."""
    pods = [one.pod for one in found.assignments]
    for unit in found.units:
        with cluster.statement() as trial:
            _take_away(trial, (one for one in found.pods if one not in unit.occupants))
            if not isinstance(place_job(cluster, trial, pods, budget).refusal, Unschedulable):
                return False
    return True


def _take_away(trial: Statement, victims: Iterable[Occupant]) -> None:
    for pod in (one.pod for one in victims if one.hold is None):
        trial.evict(pod, EvictedAs.GONE)


def _may_combine(cluster: Cluster, job: Job, found: CombinedMove) -> bool:
    """Whether the victims serve only subgroups that stay, and the budgets allow both evictions together."""
    victims = [one for one in found.victims.pods if one.job.key != job.key]
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    nodes = {one.place.node for one in found.places if one.subgroup in leaves}
    running = (one.pod for one in victims if one.hold is None and one.pod.spec.node_name and not one.is_leaving)
    return (
        any(one.subgroup not in leaves for one in found.places)
        and nodes.isdisjoint(one.node for one in victims)
        and not any(map(cluster.is_closing, nodes))
        and not budgets_left(cluster).refusals((*running, *found.pods))
    )
