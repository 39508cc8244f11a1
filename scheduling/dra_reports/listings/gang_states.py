"""The state of groups and other jobs as values. Tables, JSON and web pages are renderings of them."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from dra_reports.listings.fault_rows import FaultRecord, fault_records
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import reported_pod, written_reason, written_state
from dra_reports.status.fault_messages import NOT_HEALTHY, TAINTED
from dra_reports.status.group_status import (
    BEING_BOUND,
    INCOMPLETE,
    NO_PODS,
    PENDING,
    SCHEDULED,
    UNDECIDED,
    UNSCHEDULABLE,
    group_report,
)
from dra_reports.text.near_names import scheduler_hint
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey, MemberGroup
from dra_scheduling.jobs.job_names import WorkloadName
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.model.device_faults import DEVICE_FAULT
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import scheduler_of

MOVING, OTHER_SCHEDULER = "Moving", "OtherScheduler"
SHOWN = 5


class SubgroupState(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, rename="camel"):
    """A group or one of its subgroups. `required` and `preferred` are levels of a topology."""

    name: str
    minimum: int
    pods: int
    placed: int
    nodes: tuple[str, ...]
    required: str
    preferred: str
    sub_groups: tuple[SubgroupState, ...]
    total: int = 0


class GangState(msgspec.Struct, frozen=True, kw_only=True):
    """A job; `placed` and `pending` are pods. Only a valid group has a `tree`. `priority` is None if it is hidden."""

    key: JobKey
    queue: str
    priority: int | None
    status: str
    message: str
    workload: WorkloadName | None = None
    """What its group was made for, if anything."""
    owner: str = ""
    placed: int = 0
    pending: int = 0
    created: str = ""
    tree: SubgroupState | None = None
    faults: tuple[FaultRecord, ...] | None = None
    cause: str = ""
    """Why its pods wait, if the scheduler has stored that."""

    @property
    def shown_status(self) -> str:
        """The `status`, or the `cause` where that is only the word which autoscalers look for."""
        return (self.status == UNSCHEDULABLE and self.cause) or self.status


def gang_states(cluster: Cluster, waiting: Mapping[ObjectKey, PodCondition]) -> list[GangState]:
    """Return each PodGroup, and each that pods wait for; `waiting` are decisions about pending pods."""
    jobs = cluster.jobs
    listed = (job for job in jobs if job.key in jobs.groups and not _is_over(cluster, job))
    found = {job.key: _of_group(cluster, job, waiting) for job in listed}
    for pod in cluster.pending():
        membership = jobs.membership(pod)
        if membership is not None and membership.job not in jobs.groups and (job := jobs.job_of(pod)).fault is not None:
            known = found.get(membership.job) or _state(membership.job, job, job.fault.reason, job.fault.message)
            found[membership.job] = replace(known, pending=known.pending + 1)
    return [found[key] for key in sorted(found)]


def state_of_pods(cluster: Cluster, job: Job, pending: Sequence[Pod]) -> GangState:
    """Return a waiting job that has no PodGroup: a lone pod, or pods that only share an owner."""
    member, why = cluster.jobs.membership(pending[0]), written_reason([reported_pod(pending)]) or UNDECIDED
    owner = member.owner if member else pending[0].metadata.controller
    return replace(
        _state(job.key, job, why.reason, why.message),
        owner=f"{owner.kind}/{owner.name}" if owner and owner.name else "",
        placed=len(cluster.jobs.places(job)),
        pending=len(pending),
        cause=_cause(pending),
        created=min(pod.metadata.creation_timestamp for pod in pending),
    )


def job_state(snapshot: Snapshot, key: JobKey) -> GangState | None:
    """Return a PodGroup or a waiting job as `dra gangs` shows it, None for anything else."""
    cluster, jobs = snapshot.cluster, snapshot.cluster.jobs
    job = jobs.get(key)
    if job is not None and key in jobs.groups:
        return as_seen(snapshot, _of_group(cluster, job, {}))
    if key.kind == LONE_POD and (pod := cluster.pod(ObjectKey(key.namespace, key.name))):
        job = jobs.job_of(pod)
    pending = list(filter(cluster.is_pending, jobs.members(job))) if job and job.key == key else []
    if job is None or not pending:
        return None
    state = as_seen(snapshot, state_of_pods(cluster, job, pending))
    return state if job.fault is None else replace(state, status=job.fault.reason, message=job.fault.message)


def as_seen(snapshot: Snapshot, state: GangState) -> GangState:
    """Return a group as this user may know it, with the names that the user may read."""
    state = _as_written(snapshot, state)
    return replace(state, message=with_known_names(snapshot, state.message))


def _as_written(snapshot: Snapshot, state: GangState) -> GangState:
    """Return a group with what the scheduler wrote in place of what follows from objects that the user may not read."""
    jobs = snapshot.cluster.jobs
    job = jobs.get(state.key)
    if not snapshot.is_partial or job is None or job.key not in jobs.groups:
        return state
    if job.priority_class and PriorityClass in snapshot.unseen:
        state = replace(state, priority=None)
    noted = condition_of(jobs.groups[job.key].status.conditions, DEVICE_FAULT)
    if state.status in {SCHEDULED, TAINTED, NOT_HEALTHY} and noted is not None:
        return replace(state, status=noted.reason, message=noted.message)
    if state.status in {TAINTED, NOT_HEALTHY, SCHEDULED, BEING_BOUND, NO_PODS, MOVING, OTHER_SCHEDULER}:
        return state
    written = written_state(snapshot.cluster, job)
    return replace(state, status=written.reason, message=written.message)


def _cause(pending: Sequence[Pod]) -> str:
    stored = stored_reason(reported_pod(pending)) if pending else None
    return stored.cause if stored else ""


def _is_over(cluster: Cluster, job: Job) -> bool:
    """Whether only finished pods are left of a job that its manager has ended."""
    return bool(job.manager and job.fault) and all(pod.is_finished for pod in cluster.jobs.members(job))


def _state(key: JobKey, job: Job, status: str, message: str) -> GangState:
    return GangState(key=key, queue=job.charged_queue, priority=job.priority, status=status, message=message)


def _of_group(cluster: Cluster, job: Job, waiting: Mapping[ObjectKey, PodCondition]) -> GangState:
    jobs = cluster.jobs
    report, group = group_report(cluster, job, waiting), jobs.groups[job.key]
    state = report.stale or report.scheduled
    if report.fault is not None and state.is_true and report.stale is None:
        # Only the operator knows its settings, and so why a pod is not evicted.
        noted = condition_of(group.status.conditions, DEVICE_FAULT)
        state = noted if noted is not None and noted.reason == report.fault.reason else report.fault
    if state.reason == PENDING and (written := written_state(cluster, job)).reason != PENDING:
        state = written
    if state.reason in {NO_PODS, INCOMPLETE} and (move := _move_text(cluster, job)):
        state = replace(state, reason=MOVING, message=move)
    if foreign := _foreign_text(cluster, job, is_undecided=state.reason == PENDING):
        state = replace(state, reason=OTHER_SCHEDULER, message=foreign)
    nodes = grouped((jobs.leaf_of(job, pod), cluster.placements.node_of(pod.key)) for pod in jobs.placed(job))
    active = (pod for pod in jobs.members(job) if not (pod.is_finished or pod.metadata.is_deleting))
    pods = Counter(jobs.leaf_of(job, pod) for pod in active if not is_stand_in(pod))
    return replace(
        _state(job.key, job, state.reason, jobs.named(state.message, job.key.namespace)),
        workload=jobs.name_of(job.key) if group.metadata.owner_references else None,
        owner=next((f"{one.kind}/{one.name}" for one in group.metadata.owner_references), ""),
        placed=report.placed,
        pending=report.pending,
        cause=_cause(list(filter(cluster.is_pending, jobs.members(job)))) if report.pending else "",
        created=group.metadata.creation_timestamp,
        tree=None if job.fault else _tree(job.root, pods, nodes),
        faults=tuple(fault_records(cluster, jobs.members(job))) if report.fault else None,
    )


def _foreign_text(cluster: Cluster, job: Job, *, is_undecided: bool) -> str:
    """Return whose pods they are, if none is ours, or none of those that await a decision."""
    pods = [pod for pod in cluster.jobs.members(job) if not is_stand_in(pod)]
    pods = [pod for pod in pods if not pod.is_finished] or pods
    ours = [pod for pod in pods if scheduler_of(pod) in cluster.scheduler_names]
    has_say = any(not pod.spec.node_name for pod in ours) if is_undecided else bool(ours)
    return "" if has_say else left_to_others(cluster, pods)


def _move_text(cluster: Cluster, job: Job) -> str:
    """Return where places are held for pods of the job that do not exist yet; nothing if it is not being moved."""
    nodes = sorted({one.node for one in cluster.holds.held_for(job.key) if one.kind == MOVE})
    name = cluster.jobs.name_of(job.key)
    owner = name.kind if cluster.jobs.groups[job.key].metadata.owner_references else "controller"
    return f"moving to {in_short(nodes, SHOWN)}; waits for its {owner} to create the pods" if nodes else ""


def _tree(group: MemberGroup, pods: Counter[str], nodes: Mapping[str, list[str]]) -> SubgroupState:
    used = [node for leaf in group.leaves() for node in nodes.get(leaf.name, ())]
    return SubgroupState(
        name=group.name,
        minimum=group.minimum,
        total=group.total,
        pods=sum(pods[leaf.name] for leaf in group.leaves()),
        placed=len(used),
        nodes=tuple(sorted(set(used))),
        required=group.constraint.required_topology_level,
        preferred=group.constraint.preferred_topology_level,
        sub_groups=tuple(_tree(child, pods, nodes) for child in group.children),
    )


def left_to_others(cluster: Cluster, pods: Iterable[Pod]) -> str:
    """Return which of a job's pods are of which other schedulers, as a clause; nothing if all are ours."""
    every = [scheduler_of(pod) for pod in pods]
    if not (names := [one for one in every if one not in cluster.scheduler_names]):
        return ""
    verb = "is" if len(names) == 1 else "are"
    which = f"{len(names)} of its pods" if names != every else "its pods" if names[1:] else "its pod"
    hint = max(scheduler_hint(one, cluster.scheduler_names) for one in set(names))
    return f"{which} {verb} left to {in_short(sorted(set(names)), SHOWN)}{hint}"
