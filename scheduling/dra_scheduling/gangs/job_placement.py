"""Places a job in an open statement: what it lacks to its minimum, or nothing.

A gang first gets a quick search, which honours preferred levels and leaves a domain after a few retries. If members of
one kind found no room after others, it starts over with those in front. Only then comes the complete search, whose
failure is a proof. A gang that was placed on the first devices that fit gets its preferred ones in the end. If
members then meet on a shared GPU, one more quick search tries to keep them apart. A placement on a node on which the
gang has failed stands only if there is none without it, in whichever domain.

A claim that several members use is allocated once, within reach of them all.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent, FoldedReason, Refusal, as_reason, one_line
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import (
    NO_HINTS,
    HintsOf,
    NodeHints,
    assignment_of,
    decide_pod,
    no_hints,
    waiting,
)
from dra_scheduling.cluster.pod_prechecks import class_of, present_class, usable_claims
from dra_scheduling.cluster.statement import Checkpoint, Statement
from dra_scheduling.fit.evaluate import NodePlacement, find_placement
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.gang_proofs import room_shortage
from dra_scheduling.gangs.gang_search import GOAL_STEPS, PLACEMENT_STEPS, GangSearch, SearchPass
from dra_scheduling.gangs.partial_gang import PartialGang
from dra_scheduling.gangs.shared_gpus import gpu_shares, meet_on_a_gpu, shares_of_other_members
from dra_scheduling.gangs.shortfall import MemberKind, NextStep, Shortfall
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, OutOfBudget, Unschedulable, Waiting
from dra_scheduling.state.gang_refusals import GangRefusal, Obstacle, ObstacleKind
from dra_scheduling.topology.node_sets import NodeMask

GANG_STEPS = 200_000
"""For backtracking, about a second."""
RESTARTS = 3
MAY_HELP = ~(ClusterEvent.MEMBERS | ClusterEvent.SUPPLY | ClusterEvent.VICTIMS | ClusterEvent.NOMINATIONS)
MANY_PODS = 50


class JobPlacement(msgspec.Struct, frozen=True, kw_only=True):
    """Either `assignments` that stand or fall together, or `refusals`, one for each pod. `steps` were searched."""

    assignments: tuple[Assignment, ...] = ()
    refusals: tuple[Unschedulable | Waiting | OutOfBudget, ...] = ()
    steps: int = 0

    @property
    def refusal(self) -> Unschedulable | Waiting | OutOfBudget | None:
        """The first refusal, None if the job was placed. `OutOfBudget` proves nothing."""
        return self.refusals[0] if self.refusals else None


def place_job(  # noqa: PLR0913 - the terms of one placement
    cluster: Cluster,
    trial: Statement,
    pods: Sequence[Pod],
    budget: SearchBudget,
    within: Collection[str] | None = None,
    hints: HintsOf = no_hints,
    *,
    is_kept: bool = True,
) -> JobPlacement:
    """Assume the `NextStep` of a job in the statement, on any nodes or on those `within`.

    `pods` are pending members of one job. What was promised to them is free for this, and is tried first. After a
    refusal the statement is as it was. Unless the placement `is_kept`, the caller rolls it back at once.
    """
    step, start = _step_of(cluster, pods), trial.checkpoint()
    own = {pod.key: hints(pod) for pod in (step.pods if step else pods[:1])}
    promised = [
        (pod, plan) for pod in pods if pod.key in own and (plan := cluster.placements.promise_of(pod.metadata.uid))
    ]
    for pod, promise in promised:
        own[pod.key] = replace(own[pod.key], nominated=(promise.assignment.node,), only=None)
        cluster.placements.set_plan(pod, None)
    if step is None:
        outcome, steps = decide_pod(cluster, pods[0], budget, replace(own[pods[0].key], within=within))
        if isinstance(outcome, Assignment):
            if is_kept:
                trial.assume(outcome)
            return JobPlacement(assignments=(outcome,), steps=steps)
        found = JobPlacement(refusals=(outcome,), steps=steps)
    elif isinstance(root := step.shortfall(own), Refusal):
        found = JobPlacement(refusals=tuple(waiting(pod, step.unready.get(pod.key, root)) for pod in step.pods))
    else:
        sets = cluster.topology.nodes
        nodes = sets.everything if within is None else sets.known(within)
        unplaced, search = trial.checkpoint(), partial(_search, cluster, trial, step, root, budget)
        found = search(nodes)
        if cluster.failures.has_any:
            found = _off_failed_nodes(found, trial, unplaced, _sets_to_try(cluster, own, found, nodes), search)
    if found.refusals:
        trial.rollback(start)
    return found


def room_check(
    cluster: Cluster, trial: Statement, pods: Sequence[Pod], budget: SearchBudget, within: Collection[str]
) -> Callable[[], bool]:
    """Return a function that says whether a gang passes the first proof of `place_job`, as the statement is by then.

    The members are sorted into kinds only once, which is most of what such a refusal costs.
    """
    step, nodes = _step_of(cluster, pods), cluster.topology.nodes.known(within)
    if step is None or isinstance(root := step.shortfall({pod.key: NO_HINTS for pod in pods}), Refusal):
        return lambda: True

    def may_fit() -> bool:
        if any(present_class(cluster, kind.pods[0]) is not kind.pod_class for kind in step.kinds):
            return True
        gang = PartialGang(cluster, trial, step, root, budget)
        return not room_shortage(gang, root, nodes) or _is_undecided(gang, nodes)

    return may_fit


def may_ignore_room(cluster: Cluster, pods: Sequence[Pod], wake: ClusterEvent) -> bool:
    """Whether a job that the nodes refuse until `wake` is spared an attempt when a pod without devices ends.

    That happens all the time, and the attempts of large gangs or of many promised jobs would fill the loop.
    """
    if wake & ClusterEvent.ROOM or len(pods) + len(cluster.placements.plans.victims) < MANY_PODS:
        return False
    # The claims of a group, and a running gang, depend on pods that free no device themselves.
    job = cluster.jobs.job_of(pods[0])
    return not cluster.claims.of_groups and not (job.is_gang and cluster.jobs.tally(job).bound)


def _step_of(cluster: Cluster, pods: Sequence[Pod]) -> NextStep | None:
    job = cluster.jobs.group_of(pods[0])
    return NextStep(cluster, job, pods) if job is not None and job.is_gang and job.fault is None else None


def _search(
    cluster: Cluster, trial: Statement, step: NextStep, root: Shortfall, budget: SearchBudget, nodes: NodeMask
) -> JobPlacement:
    start, steps, budget = trial.checkpoint(), 0, replace(budget, steps=min(budget.steps, GANG_STEPS))
    # Placing each member once is free, so that no gang is too large for the budget.
    free = len(step.pods) * (PLACEMENT_STEPS + 4 * GOAL_STEPS)
    has_preferences = any(group.levels and group.levels.preferred for group in root.walk())
    mode, promoted = SearchPass.QUICK, set[MemberKind]()
    while True:
        share = budget.steps // 2 if mode is SearchPass.QUICK else budget.steps + free
        gang = PartialGang(
            cluster, trial, step, root, replace(budget, steps=share + free * (1 + len(promoted)) - steps)
        )
        search = GangSearch(gang, mode)
        is_found = search.run(nodes)
        steps += gang.effort.steps
        if is_found:
            placed = tuple(gang.placed.values())
            if gang.has_better_devices:
                placed = with_preferred_devices(cluster, trial, start, placed)
            return _on_different_gpus(gang, trial, start, JobPlacement(assignments=placed, steps=steps), nodes)
        trial.rollback(start)
        # A refusal must not be about a level that is only preferred.
        if mode is SearchPass.COMPLETE or not (search.is_cut or has_preferences):
            break
        has_steps = gang.effort.steps < gang.effort.budget.steps
        may_restart = search.is_cut and has_steps and len(promoted) < min(len(step.kinds) - 1, RESTARTS)
        if may_restart and gang.crowded_out and gang.crowded_out not in promoted:
            # Starting over with the hard members first beats moving the easy ones out of their way one by one.
            promoted.add(gang.crowded_out)
            root = root.with_first(gang.crowded_out)
        else:
            mode = SearchPass.COMPLETE
    return _not_placed(gang, search, nodes, budget, steps)


def _sets_to_try(
    cluster: Cluster, hints: Mapping[ObjectKey, NodeHints], found: JobPlacement, nodes: NodeMask
) -> Iterator[NodeMask]:
    """Yield the nodes without the failed ones, then with ever more of the oldest, until the placement is among them."""
    longest_first = sorted(dict.fromkeys(one.failed for one in hints.values()), key=len, reverse=True)
    failed = list(dict.fromkeys(node for some in longest_first for node in some))
    used, allowed = {one.node for one in found.assignments}, 0
    while not used.isdisjoint(failed[allowed:]):
        yield nodes & ~cluster.topology.nodes.known(failed[allowed:])
        allowed = max(2 * allowed, 1)


def _off_failed_nodes(
    found: JobPlacement,
    trial: Statement,
    start: Checkpoint,
    node_sets: Iterable[NodeMask],
    search: Callable[[NodeMask], JobPlacement],
) -> JobPlacement:
    """Return the placement on the first of these sets that holds the gang, or else the one that was found."""
    steps, is_assumed = found.steps, True
    for nodes in node_sets:
        trial.rollback(start)
        other, is_assumed = search(nodes), False
        steps += other.steps
        if other.assignments:
            return replace(other, steps=steps)
    for one in () if is_assumed else found.assignments:
        trial.assume(one)
    return replace(found, steps=steps)


def _on_different_gpus(
    first: PartialGang, trial: Statement, start: Checkpoint, found: JobPlacement, nodes: NodeMask
) -> JobPlacement:
    """Return a placement in which no two members share a GPU, or else the one that was found."""
    cluster = first.cluster
    shares = [gpu_shares(cluster, one) for one in found.assignments]
    if not any(shares):
        return found
    others = shares_of_other_members(cluster, first.step.job, found.assignments)
    if not meet_on_a_gpu(shares, others):
        return found
    trial.rollback(start)
    gang = PartialGang(cluster, trial, first.step, first.root, first.effort.budget)
    gang.avoided = frozenset(gpu for gpu, _ in others)
    if GangSearch(gang, SearchPass.QUICK).run(nodes):
        found = replace(found, assignments=tuple(gang.placed.values()))
    else:
        trial.rollback(start)
        for one in found.assignments:
            trial.assume(one)
    return replace(found, steps=found.steps + gang.effort.steps)


def _not_placed(
    gang: PartialGang, search: GangSearch, nodes: NodeMask, budget: SearchBudget, steps: int
) -> JobPlacement:
    step = gang.step
    optional = (kind for kind in step.kinds if isinstance(kind.pod_class, Refusal) and not gang.root.demand.get(kind))
    if gang.refused and gang.obstacle_depth >= 0 and any(gang.refused[0] in kind.pods for kind in optional):
        # The minimum can do without that pod, so more room would help.
        gang.refused = None
    needed = [pod for kind, count in gang.root.demand.items() for pod in kind.pods[:count]]
    if not gang.refused and (ceiling := gang.cluster.limits.too_low_for(needed)):
        # Full nodes have ended the search before it reached the ceiling.
        gang.refused = needed[-1], ceiling.refusal(gang.cluster.charges.least_demand(needed))
    refusal: Unschedulable | OutOfBudget = _refusal(gang)
    if not gang.refused and (search.is_cut or _is_undecided(gang, nodes)):
        ended = "ran out of time" if budget.is_late() else f"found no placement in {budget.steps} steps"
        cause = replace(_dead_end(gang), gave_up=ended)
        reasons = (replace(refusal.reasons[0], message=cause.text()),)
        refusal = OutOfBudget(
            pod=refusal.pod, message=cause.text(), reasons=reasons, wake=refusal.wake, steps=steps, gang=cause
        )
    refusals = (
        waiting(pod, step.unready[pod.key]) if pod.key in step.unready else replace(refusal, pod=pod)
        for pod in step.pods
    )
    return JobPlacement(refusals=tuple(sorted(refusals, key=lambda one: isinstance(one, Waiting))), steps=steps)


def _is_undecided(gang: PartialGang, nodes: NodeMask) -> bool:
    classes = (kind.pod_class for kind in gang.step.kinds if isinstance(kind.pod_class, PodClass))
    undecided = (node for one in classes for node in one.ordered.ranking.undecided())
    return gang.effort.is_undecided or bool(gang.cluster.topology.nodes.known(undecided) & nodes)


def _dead_end(gang: PartialGang) -> GangRefusal:
    step, later = gang.step, sum(map(is_stand_in, gang.step.pods))
    return GangRefusal(
        str(step.job.key), gang.obstacle, gang.obstacle_domain, gang.obstacle_depth, later, step.is_surplus
    )


def _refusal(gang: PartialGang) -> Unschedulable:
    pods, cause, wake, folded = gang.step.pods, _dead_end(gang), MAY_HELP, tuple[FoldedReason, ...]()
    if gang.refused is not None:
        pod, refusal = gang.refused
        reason = as_reason(refusal)
        cause = GangRefusal(cause.job, Obstacle(ObstacleKind.MEMBER, reason.message, pod.metadata.name))
        reason = replace(reason, message=cause.text(), nodes=gang.limited_nodes)
        wake = MAY_HELP if gang.misses or gang.limited_nodes else refusal.wake | ClusterEvent.CLAIMS
        return Unschedulable(pod=pods[0], message=reason.message, reasons=(reason,), wake=wake, gang=cause)
    for kind in gang.step.kinds:
        # If one kind fits nowhere, the nodes say why.
        if gang.root.demand.get(kind) and not gang.placed and (view := gang.view(kind)) and (summary := view.summary()):
            folded, member = summary.folded, view.pod.metadata.name if len(pods) > 1 else ""
            obstacle = Obstacle(ObstacleKind.NODES, one_line(folded, summary.nodes), member)
            cause = replace(cause, obstacle=obstacle, domain=None, placed=0)
            if may_ignore_room(gang.cluster, pods, summary.wake):
                wake &= ~ClusterEvent.ROOM
            break
    reason = FoldedReason(reason="GangDoesNotFit", message=cause.text(), nodes=max(len(gang.cluster.nodes), 1))
    is_tied_to_plan = any(kind.only is not None for kind in gang.step.kinds)
    wake = wake | ClusterEvent.SUPPLY if is_tied_to_plan else wake
    return Unschedulable(pod=pods[0], message=reason.message, reasons=(reason, *folded), wake=wake, gang=cause)


def with_preferred_devices(
    cluster: Cluster, trial: Statement, start: Checkpoint, placed: Sequence[Assignment]
) -> tuple[Assignment, ...]:
    """Return the members that were assumed since `start`, assumed again on the same nodes with preferred devices.

    If one of them would then not fit, or would get another alternative, all keep the devices that they had.
    """
    trial.rollback(start)
    better: list[Assignment] = []
    for first in placed:
        again = _on_same_node(cluster, first)
        if again is None or list(_requests(again)) != list(_requests(first)):
            trial.rollback(start)
            for one in placed:
                trial.assume(one)
            return tuple(placed)
        trial.assume(again)
        better.append(again)
    return tuple(better)


def _on_same_node(cluster: Cluster, first: Assignment) -> Assignment | None:
    resolved = usable_claims(cluster, first.pod)
    if isinstance(resolved, Refusal) or isinstance(pod_class := class_of(cluster, first.pod, resolved), Refusal):
        return None
    found = find_placement(pod_class, cluster.nodes[first.node], cluster.node_signatures.devices)
    return assignment_of(cluster, first.pod, first.node, resolved, found) if isinstance(found, NodePlacement) else None


def _requests(assignment: Assignment) -> Iterator[str]:
    return (result.request for claim in assignment.claims for result in claim.allocation.devices.results)
