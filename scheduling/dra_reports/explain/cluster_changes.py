"""The changes outside of a job that could let it start. They are only proposed here; `advice` tries them."""

import math
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.explain.job_trial import Edit, JobTrial, TrialChange
from dra_reports.explain.lasting_refusals import is_only_busy, level_of, unserved_resources
from dra_reports.explain.node_rows import NodeGroup
from dra_reports.explain.own_changes import Proposal, RemedyKind, in_near_queue
from dra_reports.explain.request_counts import missing_of
from dra_reports.status.waiting_jobs import lacks_queue
from dra_reports.text.blocks import span_text
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.charges.queue_limits import OVER_LIMIT, Ceiling
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.attempts.stalled_rollouts import stalled_rollout
from dra_scheduling.cycle.holds.forced_deletions import cooldowns_to_await
from dra_scheduling.cycle.pending.sort_keys import JobPositions
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.remedies import MissingQueue
from dra_scheduling.jobs.run_times import last_end
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import COOLDOWN, Hold
from dra_scheduling.model.crds.queues import Queue, QueueResource, QueueResources
from dra_scheduling.model.metadata.gpu_idle import unmeasured_because
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pod_topology import NO_POD_AFFINITY
from dra_scheduling.model.pods import CORDON_TAINT, NODE_POOL_LABEL, Node, Pod
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, Amounts
from dra_scheduling.queues.queue_spec import SPEC_UNITS
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.state.node_state import DAEMON_SET
from dra_scheduling.victims.eviction_backoff import has_timed_out
from kube_cel.quantity import NANO_PER_UNIT

MOST_DOMAINS, MOST_CORDONED, SHOWN = 4, 50, 3


def mended_mistakes(trial: JobTrial, groups: Sequence[NodeGroup]) -> Iterator[Proposal]:
    """Yield the queue that is missing, and the classes that lack the name of their extended resource."""
    cluster = trial.cluster
    if missing := missing_queue(cluster, trial.lead):
        yield from in_near_queue(trial, missing.queue)
        created = Edit(None, Queue(metadata=ObjectMeta(name=missing.queue)))
        yield Proposal(RemedyKind.CREATE_QUEUE, f"create Queue {missing.queue}", TrialChange([created]))
    for one in unserved_resources(cluster, groups):
        if known := cluster.classes.classes.get(one.device_class):
            named = replace(known, spec=replace(known.spec, extended_resource_name=one.resource))
            yield Proposal(RemedyKind.SERVE_RESOURCE, one.remedy, TrialChange([Edit(known, named)]))


def missing_queue(cluster: Cluster, pod: Pod) -> MissingQueue | None:
    """Return the pod's queue if no shard has it."""
    is_missing = lacks_queue(cluster, pod) and not cluster.queues.elsewhere(cluster.jobs.job_of(pod).queue)
    return MissingQueue.of(cluster.jobs, pod) if is_missing else None


def old_replicas_first(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the `maxUnavailable` with which a rollout makes room for its new replica."""
    found = stalled_rollout(trial.cluster, trial.lead, lambda pods: trial.fits(TrialChange(ended=pods)))
    if found and found.max_unavailable:
        yield Proposal(RemedyKind.ALLOW_UNAVAILABLE, found.remedy, TrialChange(ended=found.ended))


def looser_budgets(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the PodDisruptionBudgets that keep the job from its victims."""
    cluster = trial.cluster
    edits = {key: Edit(one, _allowing_all(one, len(cluster.placements.pods))) for key, one in cluster.budgets.items()}
    victims = trial.victims(TrialChange(list(edits.values()))) if edits else ()
    refusals = budgets_left(cluster).refusals(victims).values()
    keys = sorted({one.key for refusal in refusals for one in refusal.budgets})
    for key in keys[:SHOWN]:
        # The scheduler passes a budget of borrowed GPUs by itself.
        if (others := [one for one in keys if one != key]) and trial.victims(
            TrialChange([edits[one] for one in others])
        ):
            keys = others
    if keys:
        names = in_short([str(key) for key in keys], SHOWN)
        text = f"let PodDisruptionBudget{'s' if keys[1:] else ''} {names} allow more disruptions"
        yield Proposal(RemedyKind.ALLOW_DISRUPTION, text, TrialChange([edits[key] for key in keys]))


def _allowing_all(budget: PodDisruptionBudget, pods: int) -> PodDisruptionBudget:
    # A status that is behind its spec allows nothing.
    status = replace(budget.status, disruptions_allowed=pods, observed_generation=budget.metadata.generation)
    return replace(budget, status=status)


def higher_limits(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the limits and quotas that the job exceeds, raised together by just enough, for each model."""
    cluster = trial.cluster
    demand = cluster.charges.demand(trial.pods[: _needed(trial)]) if cluster.queues else {}
    yield from _limits_for(trial, demand)
    models = cluster.queues.models.of_gpu
    for name in models if GPU in demand and demand.keys().isdisjoint(models) else ():
        yield from _limits_for(trial, {**demand, name: demand[GPU]})


def _limits_for(trial: JobTrial, demand: Amounts) -> Iterator[Proposal]:
    cluster = trial.cluster
    queues, texts = dict[str, Queue](), []
    for one in cluster.limits.ceilings(trial.lead, demand):
        path = cluster.queues.written_terms(one.queue).paths.get(one.resource, "")
        if one.is_exceeded_by(demand) and path.startswith("$.spec."):
            unit, field = SPEC_UNITS.get(one.resource, NANO_PER_UNIT), "limit" if one.reason == OVER_LIMIT else "quota"
            quota, limit, _ = cluster.queues.written_terms(one.queue).allowance(one.resource)
            # Whoever lifts a limit of 0 wants at least the quota.
            least = quota if not limit and quota < INFINITE else 0
            value = -(-max(least, one.used + demand[one.resource]) // unit)
            queues[one.queue] = _raised(queues.get(one.queue) or cluster.queues.objects[one.queue], one, field, value)
            texts.append(f"{path.removeprefix('$.')}.{field} of Queue {one.queue} to {value}")
    if queues:
        edits = [Edit(cluster.queues.objects[name], one) for name, one in queues.items()]
        yield Proposal(RemedyKind.RAISE_LIMIT, f"raise {' and '.join(texts)}", TrialChange(edits))


def _raised(queue: Queue, ceiling: Ceiling, field: str, value: int) -> Queue:
    spec, name, terms = queue.spec, ceiling.resource, {field: float(value)}
    if name in BUILT_IN_RESOURCES:
        own = spec.resources or QueueResources()
        resources = replace(own, **{name: replace(getattr(own, name) or QueueResource(), **terms)})
        return replace(queue, spec=replace(spec, resources=resources))
    devices = tuple(replace(one, **terms) if one.name == name else one for one in spec.device_resources)
    return replace(queue, spec=replace(spec, device_resources=devices))


def uncordoned(trial: JobTrial, groups: Sequence[NodeGroup]) -> Iterator[Proposal]:
    """Yield the cordoned nodes that the job would use. Those of a NodePool are cordoned to be removed."""
    nodes = (trial.cluster.nodes[name].node for group in groups for name in group.names)
    cordoned = [one for one in nodes if one.spec.unschedulable and NODE_POOL_LABEL not in one.metadata.labels]
    if used := _used(trial, cordoned, _without_cordon):
        yield Proposal(RemedyKind.UNCORDON, f"uncordon {_named(used)}", TrialChange(list(used.values())))


def repaired(trial: JobTrial) -> Iterator[Proposal]:
    """Yield the faulty nodes that the job would use."""
    cluster = trial.cluster
    faulty = [cluster.nodes[name].node for name in sorted(cluster.faults.nodes)]
    if used := _used(trial, faulty, cluster.faults.marks.repaired):
        verb = "repair and uncordon" if any(cluster.nodes[name].node.spec.unschedulable for name in used) else "repair"
        yield Proposal(RemedyKind.REPAIR_NODE, f"{verb} {_named(used)}", TrialChange(list(used.values())))


def _used(trial: JobTrial, nodes: Sequence[Node], edit: Callable[[Node], Node]) -> dict[str, Edit]:
    """Return the edits of those nodes on which the job would be placed if all were edited."""
    edits = {one.name: Edit(one, edit(one)) for one in nodes[:MOST_CORDONED]}
    placed = trial.placement(TrialChange(list(edits.values()))).assignments if edits else ()
    return {name: edits[name] for name in sorted({one.node for one in placed} & edits.keys())}


def _named(nodes: Collection[str]) -> str:
    return f"node{'s' if len(nodes) > 1 else ''} {in_short(list(nodes), MOST_CORDONED)}"


def _without_cordon(node: Node) -> Node:
    taints = tuple(one for one in node.spec.taints if one.key != CORDON_TAINT)
    return replace(node, spec=replace(node.spec, unschedulable=False, taints=taints))


def maintenance_cause(trial: JobTrial) -> str:
    """Return a sentence on the maintenance without which the job would have room, else nothing."""
    planned = trial.cluster.maintenance
    if not planned.windows:
        return ""
    with trial.cluster.clock.starting_at(-math.inf):
        placed = trial.placement().assignments
    if not (closed := sorted({one.node for one in placed if planned.refuses(one.node, one.pod, planned.now)})):
        return ""
    window = min(planned.by_node[name] for name in closed)
    why = "that is closed for" if window.start <= planned.now else "it is not known to end before"
    return f"there is room on {in_short(closed, SHOWN)}, but {why} the maintenance {window}"


class Room(NamedTuple):
    """Running jobs after whose end the job fits, in a required `domain` if it has one."""

    domain: str
    jobs: dict[JobKey, list[Pod]]

    @property
    def change(self) -> TrialChange:
        """The end of all of them."""
        return TrialChange(ended=[pod for pods in self.jobs.values() for pod in pods])


def nearest_room(trial: JobTrial, groups: Sequence[NodeGroup]) -> Room | None:
    """Return a few jobs whose end makes room, on the nodes that lack least. Most effort is left for other remedies."""
    cluster, needed, kept_effort = trial.cluster, _needed(trial), trial.effort * 2 // 3
    job = cluster.jobs.job_of(trial.lead)
    reserved = {one.node for one in cluster.holds.held_for(job.key)}
    usable = (one for one in groups if all(each.reason != NODE_RESERVED for each in one.view.refusals))

    def first_end(node: str) -> float:
        ends = (last_end(cluster.jobs, (pod,), cluster.clock.now) for pod in cluster.placements.pods_on(node))
        return min((one.time for one in ends if one), default=math.inf)

    lacks = {
        name: (name not in reserved, missing_of(one.view.requests), len(one.view.refusals), first_end(name))
        for one in usable
        if is_only_busy(cluster, trial.lead, one)
        for name in one.names
    }
    domains = required_domains(cluster, job) or {"": list(lacks)}
    nearest = {name: sorted(lacks.keys() & nodes, key=lambda n: (lacks[n], n)) for name, nodes in domains.items()}

    def distance(name: str) -> tuple[float, ...]:
        nodes = nearest[name][:needed]
        return -len(nodes), *map(sum, zip(*map(lacks.__getitem__, nodes), strict=True))

    for name in sorted(filter(nearest.get, nearest), key=distance)[:MOST_DOMAINS]:
        # More nodes than pods, since rules across nodes and the queue's limit may need other jobs to end too.
        room = Room(name, _jobs_on(trial, nearest[name][: 2 * needed]))
        if room.jobs and (placed := trial.placement(room.change).assignments):
            used = _jobs_on(trial, sorted({one.node for one in placed}))
            # These jobs may have pods in another domain too.
            room = room._replace(domain=next((one for one in domains if placed[0].node in domains[one]), name))
            smaller = Room(room.domain, {key: pods for key, pods in room.jobs.items() if key in used})
            # The last are kept: those whose end is nearest.
            ends = {key: _end_of(trial, pods) for key, pods in reversed(room.jobs.items())}
            is_soonest = all(ends[one] == min(ends.values()) for one in smaller.jobs)
            room = smaller if smaller.jobs and smaller != room and is_soonest and trial.fits(smaller.change) else room
            keys = sorted((one for one in ends if one in room.jobs), key=lambda one: -ends[one])
            return _without_needless(trial, room, keys, kept_effort)
    return None


def _end_of(trial: JobTrial, pods: Sequence[Pod]) -> float:
    """Return when a job is expected to end, or to give way for its idleness; infinite if that is unknown."""
    end = last_end(trial.cluster.jobs, pods, trial.cluster.clock.now)
    return min(end.time if end else math.inf, _gives_way_at(trial, pods) or math.inf)


def awaited_cooldowns(trial: JobTrial, *, has_victims: bool) -> list[Hold]:
    """Return the cool-downs that end first and with that make room for the job, in this order; else nothing.

    They may be more than it needs if the trial is spent afterwards.
    """
    cluster = trial.cluster
    is_repair = has_victims and JobPositions(cluster).sort_key(trial.lead, 0.0).is_repair
    ending = cooldowns_to_await(cluster, is_repair=is_repair) if has_victims else cluster.holds.of_kind(COOLDOWN)
    cooling = sorted(ending, key=lambda one: (one.until or math.inf, one.key))
    if not cooling or not trial.fits(TrialChange(holds=cooling)):
        return []
    last = bisect_left(range(len(cooling) - 1), 1, key=lambda end: trial.fits(TrialChange(holds=cooling[: end + 1])))
    return cooling[: last + 1]


def refusal_when_idle(cluster: Cluster, pod: Pod, effort: int) -> Unschedulable | None:
    """Return what would keep the pod or its gang out even after all other jobs; None if nothing is known to."""
    placements = cluster.placements
    if len(placements.pods) > 4 * effort:
        return None
    trial = JobTrial(cluster, [pod], effort)
    needs_others = any(one.spec.affinity.pod_affinity != NO_POD_AFFINITY for one in trial.pods)
    # No eviction frees room that is promised.
    if needs_others or placements.promised():
        return None
    with cluster.statement():
        cluster.holds.lift(list(cluster.holds))
        others, job = _jobs_on(trial, list(cluster.nodes)), cluster.jobs.job_of(pod)
        if not (job.is_one_run or cluster.jobs.serves(pod)):
            # The pods of a sweep take turns.
            others[job.key] = cluster.jobs.placed(job)
        refusal = trial.placement(Room("", others).change).refusal
    return refusal if isinstance(refusal, Unschedulable) else None


def jobs_ending(trial: JobTrial, room: Room) -> Proposal:
    """Return the end of these jobs as a proposal."""
    cluster, namespace = trial.cluster, trial.lead.key.namespace
    names = sorted({cluster.jobs.name_of(key).seen_from(namespace) for key in room.jobs})
    where = f", which makes room in {level_of(cluster.jobs.job_of(trial.lead))} {room.domain}" if room.domain else ""
    giving_way = {key: time for key, pods in room.jobs.items() if (time := _gives_way_at(trial, pods))}
    others = (pod for key, pods in room.jobs.items() if key not in giving_way for pod in pods)
    serving = (pod for pod in others if cluster.jobs.serves(pod) and not pod.metadata.is_deleting)
    exempt = set(map(cluster.jobs.is_exempt_from_idle_time, serving))
    remark = "; a service ends only if it is scaled down" * (True in exempt)
    remark += "; a notebook ends only if it is stopped" * (False in exempt) + _unmeasured(trial)
    if giving_way:
        idle = sorted({cluster.jobs.name_of(key).seen_from(namespace) for key in giving_way})
        wait = span_text(max(giving_way.values()) - cluster.clock.now)
        remark += f"; if still idle, {in_short(idle, SHOWN)} may be evicted in {wait}, by maxIdleTime"
    text = f"wait for the end of {in_short(names, SHOWN)}{where}{remark}"
    return Proposal(RemedyKind.JOBS_END, text, room.change, tuple(names))


def _unmeasured(trial: JobTrial) -> str:
    """Return a remark on the jobs that were idle when that was last known, and now do not give way to this one."""
    cluster, jobs, limits = trial.cluster, trial.cluster.jobs, trial.cluster.queues.idle_times
    if not (limits and jobs.job_of(trial.lead).charged_queue):
        return ""
    found = {
        jobs.name_of(job.key).seen_from(trial.lead.key.namespace): why
        for pod in cluster.placements.pods.values()
        if (why := unmeasured_because(pod)) and not jobs.is_exempt_from_idle_time(pod)
        if (job := jobs.job_of(pod)).charged_queue in limits
    }
    if not found:
        return ""
    names, why = in_short(sorted(found), SHOWN), min(found.values())
    return f"; the idleness of {names} cannot be measured ({why}), so maxIdleTime does not apply"


def _gives_way_at(trial: JobTrial, pods: Sequence[Pod]) -> float | None:
    """Return when these pods will have been idle for their `maxIdleTime`, if that is ahead and helps the job."""
    idle, job = trial.cluster.idle_jobs, trial.cluster.jobs.job_of(trial.lead)
    if not job.charged_queue or has_timed_out(trial.cluster, trial.lead):
        return None
    now = trial.cluster.clock.now
    runs = (idle.read(pod, now) for pod in pods if not pod.metadata.is_deleting)
    time = max((one.since + one.limit if one else math.inf for one in runs), default=math.inf)
    return time if now < time < math.inf else None


def _jobs_on(trial: JobTrial, nodes: Sequence[str]) -> dict[JobKey, list[Pod]]:
    """Return the other jobs on these nodes with all their placed pods. Daemons and system pods never end."""
    cluster, found = trial.cluster, dict[JobKey, list[Pod]]()
    own, replica = cluster.jobs.job_of(trial.lead).key, cluster.jobs.services.replica_of(trial.lead)
    # The service's other replicas would be replaced, or wait for this one in a rollout.
    siblings = set(cluster.jobs.services.pods(replica.service) if replica else ())
    pods = (pod for node in nodes for pod in cluster.placements.pods_on(node))
    for pod in (one for one in pods if one.key not in siblings or one.metadata.is_deleting):
        job, owner = cluster.jobs.job_of(pod), pod.metadata.controller
        if job.key != own and job.key not in found and not (is_system_pod(pod) or (owner and owner.kind == DAEMON_SET)):
            members = cluster.jobs.members(job) if cluster.jobs.get(job.key) else [pod]
            found[job.key] = [one for one in members if cluster.placements.takes_room(one.metadata.uid)]
    return found


def _without_needless(trial: JobTrial, room: Room, keys: Sequence[JobKey], kept_effort: int) -> Room:
    """Return the room without those of these jobs that may go on. They are tried by halves, down to `kept_effort`."""
    if trial.effort < kept_effort:
        return room
    smaller = Room(room.domain, {key: pods for key, pods in room.jobs.items() if key not in keys})
    if smaller.jobs and trial.fits(smaller.change):
        return smaller
    if len(keys) == 1:
        return room
    half = len(keys) // 2
    room = _without_needless(trial, room, keys[:half], kept_effort)
    return _without_needless(trial, room, keys[half:], kept_effort)


def _needed(trial: JobTrial) -> int:
    jobs = trial.cluster.jobs
    job = jobs.job_of(trial.lead)
    return max(job.root.lacking(jobs.counts(job)), 1) if job.is_gang else len(trial.pods)
