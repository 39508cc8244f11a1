"""Searches new places for all members of a gang that cannot be repaired where it runs.

Its running members are evicted like those of a stale gang, and their new places are held for their replacements.
Lost members whose replacements do not exist yet take part as stand-ins. `repair` decides when this runs.

The innermost subgroups with a loss are tried first, then ever larger parts, so that as few pods move as possible. One
that can be repaired where it runs stays, even if that takes victims. Pods move only onto free room, and only if their
workload survives that.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for, place_hold
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.gang_health.spare_search import terminating
from dra_scheduling.cycle.holds.held_moves import is_moving
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import former_of, has_grown, is_alive, member_name, standing_in
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS, is_uncounted_loss
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.members.reached_minimums import running_members
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN, is_stand_in
from dra_scheduling.jobs.staleness import stale_parts
from dra_scheduling.model.crds import holds
from dra_scheduling.model.crds.holds import COOLDOWN, LONGEST_WAIT_SECONDS, MOVE, REPLACEMENT, Hold, HoldCharge
from dra_scheduling.model.eviction_events import EvictionCause, preempted_by, preempted_for_spare
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Unschedulable
from dra_scheduling.victims.eviction_backoff import is_being_evicted
from dra_scheduling.victims.occupants import Occupant
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS, end_of
from dra_scheduling.victims.search.victim_search import Victims

SHOWN_NODES = 3
MOST_SEARCHES = 8
"""For so many subgroups of one gang, victims are sought that would let them stay."""
VictimsFor = Callable[[Sequence[Pod], Sequence[Pod]], Victims | None]
"""Finds victims for pending members together with the successors of moving ones."""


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


class CombinedMove(Relocation):
    """A move with `victims`, which make room for the subgroups that stay."""

    victims: Victims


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


def repaired_member(cluster: Cluster, job: Job, found: CombinedMove) -> tuple[ObjectKey, str]:
    """Return a lost member, or its replacement, of a subgroup that stays, and the message for the victims."""
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    pod, _, place, _ = min((one for one in found.places if one.subgroup not in leaves), key=lambda one: one.member.key)
    key, reason = ObjectKey(job.key.namespace, member_name(pod)), found.victims.reason
    return key, preempted_for_spare(key, reason) if is_stand_in(pod) else preempted_by(pod, place.node, reason)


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

    There is none if the `pending` members will fit beside the running ones, or if that is not known.
    """
    jobs = cluster.jobs
    reached = cluster.reached_minimums.get(job.key)
    parts = stale_parts(jobs, job, running_members(jobs, job), reached)
    broken = [one for one in job.root.walk() if one.name in parts]
    # A move jumps the queue, and a gang must not grow that way.
    minimums = reached.minimums if reached else {}
    if not broken or any(one.minimum > minimums.get(one.name, one.minimum) for one in job.root.walk()):
        return None
    leaving = [pod for pod in jobs.members(job) if pod.metadata.is_deleting and pod.spec.node_name]
    leaves = {leaf.name for one in broken for leaf in one.leaves()}
    pending = [pod for pod in pending if jobs.leaf_of(job, pod) in leaves]
    if not (choices := _choices(cluster, job, broken, parts)):
        return None
    with cluster.reservations.waived(), cluster.statement() as trial:
        _lift_holds(cluster, job, pending)
        for pod in leaving:
            trial.evict(pod, EvictedAs.GONE)
        start = trial.checkpoint()
        cluster.holds.lift(cluster.holds.of_kind(COOLDOWN))
        if not pending or not isinstance(place_job(cluster, trial, pending, budget).refusal, Unschedulable):
            return None

        def moving(some: Iterable[Sequence[Pod]]) -> Relocation | None:
            trial.rollback(start)
            if not (pods := [pod for part in some for pod in part]):
                return None
            places = _places(cluster, trial, job, (pods, pending), broken, budget)
            is_whole = all(one.is_satisfied(jobs.tally(job).counts) for one in broken)
            return Relocation(pods, places) if is_whole else None

        found = next(filter(None, (_smallest_move(choice, moving) for choice in choices)), None)
    if victims_for is not None and len({jobs.leaf_of(job, pod) for pod in pending}) > 1:
        found = _move_with_victims(cluster, job, (choices[0], pending), found, victims_for, budget) or found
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


def _move_with_victims(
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
    lifted = _lift_holds(cluster, job, (*pending, *moving))
    try:
        with cluster.reservations.waived(), terminating(cluster, moving), standing_in(cluster, renewed) as successors:
            if any(jobs.job_of(pod).key != job.key for pod in successors) or not (
                found := victims_for(pending, successors)
            ):
                return None
            found = _off_victims(cluster, job, found, {jobs.leaf_of(job, pod) for pod in moving}, budget)
            members = {new.key: old for new, old in zip((*pending, *successors), (*pending, *moving), strict=True)}
            with cluster.statement() as trial:
                _take_away(trial, found.pods)
                for place in found.assignments:
                    trial.assume(place)
                counts = jobs.tally(job).counts
                is_whole = all(job.root.is_satisfied_above((jobs.leaf_of(job, pod),), counts) for pod in successors)
                move = CombinedMove(moving, _new_places(cluster, job, members, found.assignments))
            move.victims = found
            return move if is_whole else None
    finally:
        cluster.holds.put(*lifted)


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
        and not budgets_left(cluster).refusals((*running, *found.pods))
    )


def _lift_holds(cluster: Cluster, job: Job, pods: Iterable[Pod]) -> list[Hold]:
    """Free and return the places that are held for the subgroups of these pods. Other subgroups keep their spares."""
    others = {leaf.name for leaf in job.root.leaves()} - {cluster.jobs.leaf_of(job, pod) for pod in pods}
    held = [one for one in cluster.holds.held_for(job.key) if one.kind == REPLACEMENT and one.subgroup not in others]
    cluster.holds.lift(held)
    return held


def _choices(
    cluster: Cluster, job: Job, broken: Sequence[MemberGroup], parts: Mapping[str, Sequence[Pod]]
) -> list[list[list[Pod]]]:
    """Return the choices of parts that could move, each part as its pods: the innermost subgroups with a loss first."""
    jobs, by_leaf = cluster.jobs, dict[str, list[Pod]]()
    for pod in (pod for pods in parts.values() for pod in pods):
        by_leaf.setdefault(jobs.leaf_of(job, pod), []).append(pod)
    found: list[list[list[Pod]]] = []
    for groups in _by_depth(broken, jobs.counts(job)):
        members = ([pod for leaf in one.leaves() for pod in by_leaf.get(leaf.name, ())] for one in groups)
        choice = [pods for pods in members if pods and all(_may_come_back(cluster, pod) for pod in pods)]
        if choice and choice not in found:
            found.append(choice)
    return found[::-1]


def _may_come_back(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod is replaced at no cost, or for one of the retries of its Job."""
    jobs = cluster.jobs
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
    while True:
        yield groups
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
    _lift_holds(cluster, job, running)
    for pod in running:
        trial.evict(pod, EvictedAs.GONE)
    left = [*pending, *map(trial.recreate, running)]
    places: list[Assignment] = []
    while left and (found := place_job(cluster, trial, left, budget).assignments):
        places += found
        placed = {one.pod.key for one in found}
        is_whole = all(one.is_satisfied(cluster.jobs.tally(job).counts) for one in broken)
        left = [] if is_whole else [pod for pod in left if pod.key not in placed]
    return _new_places(cluster, job, members, places)


def _new_places(
    cluster: Cluster, job: Job, members: Mapping[ObjectKey, Pod], places: Iterable[Assignment]
) -> list[NewPlace]:
    return [
        NewPlace(members[one.pod.key], cluster.jobs.leaf_of(job, one.pod), one, charge_for(cluster, one.pod))
        for one in places
    ]
