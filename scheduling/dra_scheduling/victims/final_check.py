"""The check that every eviction passes on the final decision: rights, whole units, budgets and the back-off.

Searches only propose. This reads the cluster again, and trusts nothing that they have concluded.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.collisions import Collision, Contested
from dra_scheduling.cluster.missing_nodes import MissingNodes
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.cluster.restarts import REFUSED_BY_QUEUE, ReturnRisk, first_lost_pod, queue_refusals
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.devices.taints import is_blocking
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.gangs.foreign_members import is_shared
from dra_scheduling.jobs.job import LONE_POD, DisruptionMode, Job, JobKey, MemberGroup
from dra_scheduling.jobs.members.readiness import has_been_ready
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, IDLE, OVERRUNS, PREEMPT, RECLAIM
from dra_scheduling.model.crds.queues import HOLD_AND_DRAIN
from dra_scheduling.model.device_faults import DeviceFault
from dra_scheduling.model.eviction_causes import EvictionDetail
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.provisioning.loop_guard import bought_in_vain
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.planner import Planner, PlanOptions
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_failures import controller_name
from dra_scheduling.state.unstarted_pods import REMEMBERED_SECONDS, StartMove, may_be_pulling, start_deadline
from dra_scheduling.victims.combined_rights import CombinedRights, overrun_grounds
from dra_scheduling.victims.consolidation import NO_PLACE, Consolidate
from dra_scheduling.victims.eviction_backoff import EvictionBackoff, spared_message
from dra_scheduling.victims.eviction_units import Tier, Unit, may_have_surplus, occupants_of
from dra_scheduling.victims.handover import evicting_nominees, victims_staying
from dra_scheduling.victims.mass_fault_guard import FaultWaves, MassFault, listed_faults
from dra_scheduling.victims.occupants import Occupant, Occupants, is_bystander
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.promises import missed_start
from dra_scheduling.victims.protections import Protections
from dra_scheduling.victims.reclaim import GUESSED, Reclaim
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove, reclaim_of
from dra_scheduling.victims.rights import FOREIGN, EvictOverruns, Preempt, Rights, preemption_rights
from dra_scheduling.victims.search.budget_rule import BudgetRule
from dra_scheduling.victims.search.undone_moves import UNDONE, undone_moves
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

IS_OFF = "eviction is off"
NOT_REPLACED = "no controller would replace it"
NOT_AGAINST_BUDGET = "it may not be deleted against a PodDisruptionBudget"
UNPROVEN = "the replacement of its controller's first moved pod has yet to start"
CLAIM_SHARED = "its claim is shared, and would keep the device"


class ForJob(msgspec.Struct, frozen=True):
    """Victims that make room for a job."""

    occupants: Occupants
    preemptor: Preemptor
    found: Victims


class Stranded(msgspec.Struct, frozen=True):
    """Members that run uselessly: their gang or subgroup is below its minimum, or its eviction `has_begun`.

    In a gang that `is_unready`, only the members count that have been ready.
    """

    job: Job
    pods: Sequence[Pod]
    has_begun: bool = False
    is_unready: bool = False


class OnFaultyDevice(msgspec.Struct, frozen=True):
    """A pod whose device has a listed taint, and the pods whose evictions for that are `under_way`."""

    pod: Pod
    waves: FaultWaves
    under_way: Sequence[Pod] = ()


class Drained(msgspec.Struct, frozen=True):
    """Pods of one job whose queue is drained, and the pods whose evictions for that are `under_way`."""

    job: Job
    pods: Sequence[Pod]
    under_way: Sequence[Pod] = ()


class OwnerLosses:
    """The pods that their controllers lose and may not have counted yet, in one state of the cluster."""

    def __init__(self, cluster: Cluster, decided: list[Pod]) -> None:
        self._cluster, self.decided = cluster, decided

    def with_pod(self, pod: Pod) -> int:
        """Return how many the pod's controller loses if this one goes too."""
        lost = (pod, *self.decided, *self._leaving)
        return len({one.metadata.uid for one in lost if one.metadata.controller == pod.metadata.controller})

    @cached_property
    def _leaving(self) -> list[Pod]:
        at = self._cluster.placements
        # A Job takes its finalizer off a failed pod once it has counted it.
        return [
            pod
            for key, pod in at.pods.items()
            if pod.metadata.is_deleting
            or (pod.status.phase == "Failed" and pod.metadata.finalizers)
            or at.is_victim(pod.metadata.uid)
            or key in self._cluster.faults.evicting
        ]


class GivingWay(msgspec.Struct, frozen=True):
    """Our pod in a collision with another scheduler's."""

    collision: Collision
    losses: OwnerLosses


class NeverStarted(msgspec.Struct, frozen=True):
    """A bound pod that its kubelet has not started in time. `plans` is None where no nodes are launched."""

    pod: Pod
    losses: OwnerLosses
    plans: PlanOptions | None = None


Eviction = ForJob | Stranded | OnFaultyDevice | GivingWay | Drained | NeverStarted


def eviction_refusal(cluster: Cluster, eviction: Eviction, settings: EvictionSettings, now: float) -> str:
    """Return why the eviction may not be carried out, empty if it may."""
    return str(eviction_obstacle(cluster, eviction, settings, now))


def eviction_obstacle(cluster: Cluster, eviction: Eviction, settings: EvictionSettings, now: float) -> str | MassFault:
    """Return the same, but a mass fault as a value."""
    if settings.mode is EvictionMode.OFF:
        return IS_OFF
    objections: Iterator[str | MassFault]
    match eviction:
        case OnFaultyDevice():
            objections = _of_faulty(cluster, eviction, settings, now)
        case GivingWay():
            objections = _of_colliding(cluster, eviction, settings, now)
        case Drained():
            objections = _of_drained(cluster, eviction, settings)
        case Stranded():
            objections = _of_stranded(cluster, eviction, settings, now)
        case NeverStarted():
            objections = _of_unstarted(cluster, eviction, settings, now)
        case ForJob():
            return why if isinstance(why := permitted_victims(cluster, eviction, settings, now), str) else ""
    return next(objections, "")


def permitted_victims(cluster: Cluster, eviction: ForJob, settings: EvictionSettings, now: float) -> Victims | str:
    """Return the victims with the details of their causes, or why they may not be evicted."""
    if settings.mode is EvictionMode.OFF:
        return IS_OFF
    if missed_start(cluster, eviction.found, now):
        return "a maintenance would close the node before the victims are gone"
    with victims_staying(cluster, evicting_nominees(cluster, (one.pod for one in eviction.found.pods))):
        return next(_of_victims(cluster, eviction, settings, now), eviction.found)


def staying_members(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the members that are bound, and neither terminating nor the victims of a promise."""
    return [pod for pod in _placed_members(cluster, job) if pod.spec.node_name]


def _placed_members(cluster: Cluster, job: Job) -> list[Pod]:
    return [pod for pod, _ in cluster.jobs.places(job) if not cluster.placements.is_victim(pod.metadata.uid)]


def left_behind(cluster: Cluster, job: Job, victims: Sequence[Pod]) -> list[Pod]:
    """Return the members, bound or being bound, that would have to go with these victims."""
    if victims and cluster.jobs.size(job) == 1 and cluster.jobs.group_of(victims[0]) is job:
        return []
    jobs, gone = cluster.jobs, {pod.key for pod in victims}
    rest = [pod for pod in _placed_members(cluster, job) if pod.key not in gone and not is_bystander(cluster, pod)]
    # A member whose node was deleted runs no more.
    rest = [pod for pod in rest if not pod.spec.node_name or pod.spec.node_name in cluster.nodes]
    if not rest or job.disruption is DisruptionMode.ALL:
        return rest
    lost = Counter(jobs.leaf_of(job, pod) for pod in victims)
    if job.disruption is DisruptionMode.SINGLE:
        return _members_of(cluster, job, [one for one in job.root.above(lost) if one.is_whole], rest)
    if not _keeps_minimum(cluster, job, victims) or any(map(jobs.is_vital, victims)):
        return rest
    tally = jobs.tally(job)
    placed = tally.counts - tally.victims
    # The binds under way may succeed or fail.
    weakened = job.root.weakened(placed, lost) + job.root.weakened(placed - tally.unbound, lost)
    return _members_of(cluster, job, [one for one in weakened if one.is_satisfied(placed)], rest)


def _keeps_minimum(cluster: Cluster, job: Job, victims: Sequence[Pod]) -> bool:
    tally, lost = cluster.jobs.tally(job), Counter(cluster.jobs.leaf_of(job, pod) for pod in victims)
    return job.root.can_spare(tally.counts - tally.victims, lost)


def below_minimum(cluster: Cluster, job: Job, pods: Sequence[Pod], counts: Mapping[str, int]) -> list[Pod]:
    """Return those of the members whose gang or subgroup lacks its minimum, given the number of pods by leaf."""
    return _members_of(cluster, job, [one for one in job.root.walk() if not one.is_satisfied(counts)], pods)


def _members_of(cluster: Cluster, job: Job, parts: Collection[MemberGroup], pods: Sequence[Pod]) -> list[Pod]:
    if any(part is job.root for part in parts):
        return list(pods)
    leaves = {leaf.name for part in parts for leaf in part.leaves()}
    return [pod for pod in pods if cluster.jobs.leaf_of(job, pod) in leaves]


def _of_victims(cluster: Cluster, eviction: ForJob, settings: EvictionSettings, now: float) -> Iterator[str | Victims]:
    """Yield each objection, and last the victims as the rights that have passed them explain them."""
    occupants, preemptor, found = eviction.occupants, eviction.preemptor, eviction.found
    occupants.refresh(now)
    victims = [one for one in occupants.of(one.pod for one in found.pods) if not one.is_leaving]
    if not victims:
        return
    manager = cluster.jobs.job_of(preemptor.pods[0]).admitted_by
    needs_queue = found.reason in {RECLAIM, CONSOLIDATE} or found.moves
    if manager and (manager != preemptor.job.manager or needs_queue):
        yield f"{preemptor.job.key} is admitted by {manager}, and only preempts pods of negative priority"
    if preemptor.job.is_guest and needs_queue:
        yield f"{preemptor.job.key} is a guest, and only preempts"
    rights = _rights(eviction, victims).at(found.assignments)
    yield from (f"{one.pod.key}: {why}" for one in victims if isinstance(why := rights.verdicts[one.attributes], str))
    units = _units(occupants, rights, found, victims)
    yield from (f"queue {queue} {GUESSED}" for queue in _guessed_full(cluster, eviction, rights, units))
    protections = Protections(occupants, preemptor, rights, now, brake=settings.brake)
    yield from (f"{unit.occupants[0].pod.key}: {why}" for unit in units if (why := protections.reason(unit)))
    yield from (f"{unit.occupants[0].pod.key}: {why}" for unit, why in rights.unjustified(units).items())
    due = [unit for unit in units if not all(one.uid in found.later for one in unit.occupants)]
    yield from (f"{unit.occupants[0].pod.key}: {why}" for unit, why in rights.against_services(due).items())
    running = [one for one in victims if one.pod.spec.node_name]
    moved = rights.moved_among(units)
    yield from (f"{one.pod.key}: {NO_PLACE}" for one in occupants_of(moved) if one.uid not in found.moves)
    going = [one.pod for one in occupants_of(moved) if one.pod.spec.node_name and one.hold is None]
    ended = (one.pod for one in running if one.uid not in found.moves)
    yield from (f"{key} {REFUSED_BY_QUEUE}" for key in queue_refusals(cluster, going, gone=ended))
    undone = undone_moves(cluster, preemptor, found.assignments, units, found.moves)
    yield from (f"{unit.occupants[0].pod.key}: {UNDONE}" for unit in undone)
    for unit in (unit for unit in units if unit not in moved):
        claimed, actual = found.ground_of(unit.occupants[0].uid), rights.reason_for(unit)
        if claimed != actual and (claimed in OVERRUNS or actual in OVERRUNS):
            limit = "maxIdleTime" if IDLE in {claimed, actual} else "maxRunTime"
            yield f"{unit.occupants[0].pod.key}: its {limit} has changed"
    idle = (one.pod for one in running if found.ground_of(one.uid) == IDLE and one.hold is None)
    yield from (f"{pod.key} is not idle for its maxIdleTime" for pod in cluster.idle_jobs.not_over(idle, now))
    for job, pods in _by_job(running):
        yield from (f"{pod.key} would be left behind by {job.key}" for pod in left_behind(cluster, job, pods))
    if cluster.budgets or found.violating:
        yield from _against_budgets(eviction, rights, due, settings)
    unasked = found.later.union(one.uid for one in found.violating)
    yield from _of_budgets(cluster, (one.pod for one in running if one.uid not in unasked))
    yield _explained(cluster, found, rights.details([unit for unit in units if unit not in moved]))


def _explained(cluster: Cluster, found: Victims, details: Mapping[Unit, str]) -> Victims:
    by_uid = {one.uid: str(detail) for unit, detail in details.items() for one in unit.occupants}
    if EvictionDetail.MISSING_NODES in details.values():
        demand = cluster.charges.demand_at(found.assignments)
        found = replace(found, missing_nodes=MissingNodes(cluster).lacked_by(demand))
    return replace(found, details=by_uid)


def _against_budgets(eviction: ForJob, rights: Rights, units: list[Unit], settings: EvictionSettings) -> Iterator[str]:
    """Yield why the binder may not delete the victims that are marked for it, or why further ones would need that."""
    found = eviction.found
    rule = BudgetRule(
        eviction.occupants, _as_placed(eviction), rights, settings.budgets, is_last_resort=found.is_last_resort
    )
    kept = rule.kept(rights, units, found.assignments)
    yield from (f"{unit.occupants[0].pod.key}: {why}" for unit, why in kept.items())
    marked, allowed = {one.uid for one in found.violating}, rule.may_delete(rights, units, found.assignments)
    refused = (one for one in occupants_of(units) if one.uid in marked and one not in allowed)
    yield from (f"{one.pod.key}: {NOT_AGAINST_BUDGET}" for one in refused)


def _guessed_full(cluster: Cluster, eviction: ForJob, rights: Rights, units: Sequence[Unit]) -> Iterator[str]:
    """Yield the preemptor's queues that are full only by a guess.

    While a ResourceSlice is missing, the size of a partition is guessed. Nobody is evicted for an excess that may not
    exist.
    """
    yield from (
        one.queue for one in cluster.limits.exceeded_by_guesses([one.pod for one in eviction.found.assignments])
    )
    moved, ends = set(rights.moved_among(units)), reclaim_of(rights)
    if isinstance(ends, CombinedRights) and ends.makes_up_for_guess([one for one in units if one not in moved]):
        yield eviction.preemptor.job.queue


def _of_stranded(cluster: Cluster, eviction: Stranded, settings: EvictionSettings, now: float) -> Iterator[str]:
    job, pods, jobs = eviction.job, eviction.pods, cluster.jobs
    yield from (f"{pod.key}: {FOREIGN}" for pod in pods if pod.spec.scheduler_name not in cluster.scheduler_names)
    yield from (f"{pod.key} is no member of {job.key}" for pod in pods if jobs.job_of(pod).key != job.key)
    if not eviction.has_begun:
        if is_shared(cluster, job):
            yield f"{job.key} has members of another scheduler"
        if settings.brake and (until := EvictionBackoff(cluster, now).spared_until(pods)):
            yield spared_message(until)
        staying = staying_members(cluster, job)
        working = filter(has_been_ready, staying) if eviction.is_unready else staying
        lacking = below_minimum(cluster, job, pods, Counter(jobs.leaf_of(job, pod) for pod in working))
        gone, allowed = {pod.key for pod in pods}, {pod.key for pod in lacking}
        yield from (f"{pod.key} belongs to a part that has its minimum" for pod in pods if pod.key not in allowed)
        leaves = {jobs.leaf_of(job, pod) for pod in pods}
        rest = (pod for pod in staying if pod.key not in gone and jobs.leaf_of(job, pod) in leaves)
        yield from (f"{pod.key} would be left behind by {job.key}" for pod in rest)
    yield from _of_budgets(cluster, (pod for pod in pods if not cluster.placements.is_victim(pod.metadata.uid)))


def _of_drained(cluster: Cluster, eviction: Drained, settings: EvictionSettings) -> Iterator[str]:
    job, pods = eviction.job, eviction.pods
    if not all(terms and terms.stop_policy == HOLD_AND_DRAIN for terms in map(cluster.pauses.paused_by, pods)):
        yield "its queue is not drained"
    for pod in () if job.is_evicted_singly else left_behind(cluster, job, pods):
        yield f"{pod.key} would be left behind by {job.key}"
    refusals = budgets_left(cluster).refusals((*eviction.under_way, *pods)) if cluster.budgets else {}
    yield from (f"{pod.key}: {refusals[pod.key]}" for pod in pods if pod.key in refusals)
    if settings.mode is EvictionMode.REPORT:
        yield "evictions are only reported"


def _of_faulty(
    cluster: Cluster, eviction: OnFaultyDevice, settings: EvictionSettings, now: float
) -> Iterator[str | MassFault]:
    pod = eviction.pod
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        yield FOREIGN
    yield from _of_taints(pod, listed_faults(cluster.faults.of(pod), settings), eviction.waves)
    if not cluster.jobs.is_replaced(pod):
        yield NOT_REPLACED
    owner, retries = pod.metadata.controller, cluster.jobs.retries_left(pod)
    if owner is not None and retries < math.inf and (lost := eviction.waves.losses[owner.uid]) > retries:
        yield f"its Job would fail: it has {retries:g} retries for {lost} faulty pods, and no podFailurePolicy for that"
    yield from _of_one_pod(cluster, pod, eviction.under_way, settings, now)


def _of_colliding(cluster: Cluster, eviction: GivingWay, settings: EvictionSettings, now: float) -> Iterator[str]:
    pod, is_of_node = eviction.collision.ours, eviction.collision.kind is Contested.NODE
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        yield FOREIGN
    if pod.has_started:
        yield "it has started"
    if is_of_node and pod.is_admitted:
        # It would keep its room while it terminates, so kubelet rejects the other pod either way.
        yield "kubelet has admitted it"
    if not cluster.jobs.is_replaced(pod):
        yield NOT_REPLACED
    if eviction.collision.is_claim_shared:
        yield CLAIM_SHARED
    job = cluster.jobs.job_of(pod)
    if job.disruption is not DisruptionMode.MINIMUM and left_behind(cluster, job, (pod,)):
        yield "its group may be evicted only as a whole"
    if (retries := cluster.jobs.retries_left(pod)) < math.inf and eviction.losses.with_pod(pod) > retries:
        yield "its Job would fail"
    yield from _of_one_pod(cluster, pod, (), settings, now)


def _of_unstarted(cluster: Cluster, eviction: NeverStarted, settings: EvictionSettings, now: float) -> Iterator[str]:
    pod, jobs = eviction.pod, cluster.jobs
    job, retries, move = (
        jobs.job_of(pod),
        jobs.retries_left(pod),
        cluster.failures.unstarted.moved.get(controller_name(pod)),
    )
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        yield FOREIGN
    if pod.metadata.is_deleting:
        yield "kubelet has yet to finish its deletion"
    yield from _doubts_of_node(cluster, pod, now)
    if job.is_gang or job.is_guest or job.admitted_by or left_behind(cluster, job, (pod,)):
        yield "it belongs to a gang, or another program manages its job"
    if any(entry.resource_claim_name for entry in pod.spec.resource_claims) or jobs.kubernetes.claims_of(pod):
        yield CLAIM_SHARED
    if lost := first_lost_pod(cluster, (pod,)):
        yield f"it {lost.why}"
    yield from _of_one_pod(cluster, pod, (), settings, now)
    if retries < math.inf and eviction.losses.with_pod(pod) >= retries:
        yield f"it {ReturnRisk.LAST_RETRY.value}"
    # The cause may be the pods' own. So only the first move may cost a retry or a machine before that is ruled out.
    is_in_doubt = move is not None and move.pod != pod.key and not move.has_helped
    if is_in_doubt and retries < math.inf:
        yield UNPROVEN
    yield from _of_next_place(cluster, pod, None if is_in_doubt else eviction.plans, now)


def _doubts_of_node(cluster: Cluster, pod: Pod, now: float) -> Iterator[str]:
    """Yield why the pod may be making progress, or might fare no better on another node."""
    state, unstarted, controller = (
        cluster.nodes.get(pod.spec.node_name),
        cluster.failures.unstarted,
        controller_name(pod),
    )
    if now < start_deadline(pod):
        yield "it is not overdue"
    if state is None or state.node.ready is None or state.node.ready.status != "True":
        yield "its node is not ready"
    elif not pod.is_admitted:
        yield "it may be running all the same"
    elif may_be_pulling(state.node):
        yield "a kubelet older than 1.36 says the same while it pulls an image"
    if pod.has_storage:
        yield "a volume may take that long, and would begin again"
    if controller and unstarted.nodes_of(controller) - {pod.spec.node_name}:
        yield "another node has not started its controller's pods either"
    if (move := unstarted.moved.get(controller)) and move.evicted_at // 1 <= seconds_of(pod.bound_at):
        yield "a pod of its controller was moved before"


def _of_next_place(cluster: Cluster, pod: Pod, plans: PlanOptions | None, now: float) -> Iterator[str]:
    """Yield an objection unless the pod's replacement would get a new node, or one where nothing like it has failed."""
    failed = tuple(failure.node for failure in cluster.failures.failed_nodes(pod))
    move = StartMove(pod.key, pod.spec.node_name, controller_name(pod), closed_until=now + REMEMBERED_SECONDS)
    with cluster.statement() as trial, cluster.failures.unstarted.assuming(move):
        trial.evict(pod, EvictedAs.GONE)
        successor = trial.recreate(pod)
        place, _ = decide_pod(cluster, successor, SearchBudget(), NodeHints(failed=failed))
        if isinstance(place, Assignment):
            has_place = place.node not in {*failed, move.node}
        else:
            has_place = plans is not None and _gets_new_node(cluster, successor, move, plans)
    if not has_place:
        yield "no other node has room for it" + (", and none would be launched" if plans else "")


def _gets_new_node(cluster: Cluster, successor: Pod, move: StartMove, plans: PlanOptions) -> bool:
    limits = Limits(cluster)
    if (claim := bought_in_vain(cluster, move)) and not is_kept(claim, cluster.nodes[move.node].node):
        limits = limits.without(frozenset({move.node}), frozenset({claim.name}))
    return any(found.node_claim for found in Planner(cluster, plans, limits=limits).run((successor,)).nominations)


def _of_one_pod(
    cluster: Cluster, pod: Pod, under_way: Sequence[Pod], settings: EvictionSettings, now: float
) -> Iterator[str]:
    if settings.brake and (until := EvictionBackoff(cluster, now).spared_until((pod,))):
        yield spared_message(until)
    if cluster.budgets and (refusal := budgets_left(cluster).refusals((*under_way, pod)).get(pod.key)):
        yield str(refusal)
    if settings.mode is EvictionMode.REPORT:
        yield "evictions are only reported"


def _of_taints(pod: Pod, faults: Sequence[DeviceFault], waves: FaultWaves) -> Iterator[str | MassFault]:
    """Yield why none of the listed taints calls for an eviction."""
    if not faults:
        yield "none of its devices has a listed taint"
    if not (faults := list(filter(is_blocking, faults))):
        yield "the taint has no effect on new claims"
    # In these two cases the replacement could get the same device.
    is_of_node = bool(faults) and all(one.node for one in faults)
    if not (faults := [one for one in faults if not one.is_tolerated]):
        yield "it tolerates the node's fault" if is_of_node else "its claim tolerates the taint"
    if not (faults := [one for one in faults if not one.is_claim_shared]):
        yield CLAIM_SHARED
    if not (faults := [one for one in faults if waves.is_hit(pod, one)]):
        yield "it does not have all of the node's GPUs, so its own may be healthy"
    if all(found := list(map(waves.mass_fault, faults))):
        yield from filter(None, found)


def _of_budgets(cluster: Cluster, pods: Iterable[Pod]) -> Iterator[str]:
    refusals = budgets_left(cluster).refusals(pods) if cluster.budgets else {}
    return (f"{key}: {refusal}" for key, refusal in refusals.items())


def _as_placed(eviction: ForJob) -> Preemptor:
    return replace(eviction.preemptor, minimum=[one.pod for one in eviction.found.assignments])


def _rights(eviction: ForJob, victims: Sequence[Occupant]) -> Rights:
    """Return the rights that the victims' grounds claim, for the pods that are really placed."""
    occupants, preemptor, found = eviction.occupants, _as_placed(eviction), eviction.found
    claimed = {found.ground_of(one.uid) for one in victims}
    if found.reason == CONSOLIDATE:
        return Consolidate(occupants, preemptor)
    if claimed.issubset(OVERRUNS):
        return EvictOverruns(occupants, preemptor)
    if claimed == {PREEMPT}:
        return preemption_rights(occupants, preemptor)
    if claimed == {RECLAIM}:
        return Reclaim(occupants, preemptor)
    grounds = [] if claimed.isdisjoint(OVERRUNS) else overrun_grounds(occupants, preemptor)
    grounds += [Preempt(occupants, preemptor)] if PREEMPT in claimed else []
    own = [one for one in victims if one.job.queue == preemptor.job.queue and one.uid not in found.moves]
    rights = CombinedRights(occupants, preemptor, own, grounds)
    return ReclaimAndMove(occupants, preemptor, rights).moving(found.moves) if found.moves else rights


def _units(occupants: Occupants, rights: Rights, found: Victims, victims: Sequence[Occupant]) -> list[Unit]:
    """Return the proposed units with the pods as they are now. A victim that is in none is a unit by itself."""
    tiers: dict[Occupant, Tier] = {one: rights.tiers[one.attributes] for one in victims}
    units = [
        replace(unit, occupants=members, tier=tiers[members[0]])
        for unit in found.units
        if (members := tuple(one for one in occupants.of(one.pod for one in unit.occupants) if one in tiers))
    ]
    listed = set(occupants_of(units))
    units += [Unit((one,), tier) for one, tier in tiers.items() if one not in listed]
    # What was surplus is none if other members have ended since, or if its gang is one no more.
    stopped = {unit.job.key for unit in units if not unit.is_surplus}
    shrunk = _by_job(one for one in victims if one.pod.spec.node_name and one.job.key not in stopped)
    short = {job.key for job, pods in shrunk if not _keeps_minimum(occupants.cluster, job, pods)}
    short.update(one.job.key for one in units if one.is_surplus and not may_have_surplus(occupants, one.occupants[0]))
    return [replace(unit, is_surplus=False) if unit.job.key in short else unit for unit in units]


def _by_job(victims: Iterable[Occupant]) -> Iterable[tuple[Job, list[Pod]]]:
    found: dict[JobKey, tuple[Job, list[Pod]]] = {}
    for one in victims:
        if one.job.key.kind != LONE_POD:
            found.setdefault(one.job.key, (one.job, []))[1].append(one.pod)
    return found.values()
