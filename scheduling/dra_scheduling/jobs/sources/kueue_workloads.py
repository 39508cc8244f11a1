"""Reads Kueue's Workloads into jobs whose quota and eviction are Kueue's.

A Workload does not say in which order its pod sets are created. Where the pods' owner does, as a JobSet, the job stays
the owner's PodGroup with its stages, and the admission is laid over it. Any other Workload is a job by itself.

Kueue counts a Ray group's `replicas` as written. The gang has only those that KubeRay creates: none of a suspended
group, and at most `maxReplicas`. KubeRay's Redis cleanup pod outlives the Workload, so it is placed and charged like a
pod outside Kueue.

In a flavor with a `topologyName`, no room is held for later pod sets. A lost member's room is held for its replacement
only if the pod has an owner.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_count, count_member, exchange, move_member
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.families.built_in import JOB, is_sweep, unreplaced_pods
from dra_scheduling.jobs.families.family import GroupedBy, whole_number
from dra_scheduling.jobs.job import KUEUE_WORKLOAD, NEVER_STALE, Job, JobKey, LaterMembers, MemberGroup
from dra_scheduling.jobs.members.admitted_pods import AdmittedPods, PodSetKey
from dra_scheduling.jobs.members.membership import (
    UNNAMED,
    GroupSource,
    Membership,
    is_under_kueue,
    named_membership,
    unread_group,
)
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.jobs.sources.kai_podgroups import invalid_group
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds import kueue
from dra_scheduling.model.crds.kueue import NO_REQUEST, POD_SET_LABEL, KueueWorkload, PodSet, TopologyRequest
from dra_scheduling.model.crds.podgroups import NO_CONSTRAINT, TopologyConstraint
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob

KUEUE = "Kueue"
NOT_ADMITTED = "WorkloadNotAdmitted"
CHOSEN_NODES = (
    "Kueue's topology has chosen the nodes, and does not count the devices of claims: "
    "if those are lacking, use a ResourceFlavor without a topologyName"
)
_CHOSEN_IN_SHORT = "if the nodes that Kueue chose lack devices, use a ResourceFlavor without a topologyName"


class _Member(NamedTuple):
    """What a pod adds to its Workload. Most pods of a set add the same."""

    workload: str
    pod_set: str
    is_plain: bool
    """Whether it is of a group of plain pods, which all exist before the admission."""
    stateful_set: str
    request: TopologyRequest
    constraint: TopologyConstraint
    batch_job: str
    minimum: int
    """How many pods of a sweep start together; 0 for all."""


class KueueWorkloads:
    """The Workloads and their pods, which may arrive in any order."""

    def __init__(self, is_placed: Callable[[ObjectKey], bool], *, is_unread: bool = False) -> None:
        self._is_unread = is_unread
        """Whether Workloads cannot be listed, so that the marks of pods have to be trusted."""
        self.refuses_fractions = False
        """Whether a pod waits whose fraction of a GPU is in no quota."""
        self._workloads: dict[ObjectKey, KueueWorkload] = {}
        self._answering: dict[ObjectKey, set[str]] = {}
        """By alias, the Workloads that have it."""
        self._asking: dict[ObjectKey, set[ObjectKey]] = {}
        """By alias, the pods that look for their Workload under it."""
        self._aliases: dict[ObjectKey, Sequence[ObjectKey]] = {}
        self._joined: dict[ObjectKey, tuple[JobKey, _Member]] = {}
        self._members: dict[JobKey, dict[_Member, int]] = {}
        self._jobs_of: dict[ObjectKey, dict[JobKey, int]] = {}
        self._parallel: set[ObjectKey] = set()
        self._unreplaced: dict[ObjectKey, int] = {}
        """By Job. Before 0.18.5 and 0.19.1, Kueue goes on counting the indexes that have failed for good."""
        self._sweeps: dict[ObjectKey, bool] = {}
        self._of_batch_job: dict[ObjectKey, set[tuple[JobKey, _Member]]] = {}
        self._admitted = AdmittedPods(is_placed)
        self._may_start: set[ObjectKey] = set()
        self._outsiders: dict[ObjectKey, JobKey] = {}
        """The members that run in a queue of ours. No marks on another member take their job out of it."""
        self._outsider_counts: dict[JobKey, int] = {}

    def has(self, pod: ObjectKey) -> bool:
        """Whether the pod counts as admitted by Kueue."""
        return pod in self._joined

    def excess(self, pod: ObjectKey) -> Refusal | None:
        """Return why the pod waits, if its pod set has as many other pods as Kueue has admitted."""
        pod_set = self._pod_set_of(pod) if self._joined else None
        if pod_set is None or not self._admitted.is_beyond(pod, pod_set, count := self._most_pods(pod_set)):
            return None
        message = JobKey(*pod_set.workload, KUEUE_WORKLOAD).sentence(
            f'has no admission left for this pod: its pod set "{pod_set.name}" is limited to {count}; '
            "submit the pod to a LocalQueue, without Kueue's labels for admitted pods"
        )
        return Refusal(reason=NOT_ADMITTED, message=message, wake=ClusterEvent.POD)

    def take_may_start(self) -> set[ObjectKey]:
        """Return the pods whose `excess` may have ended since the last call."""
        found, self._may_start = self._may_start, set()
        return found

    def template_of(self, pod: ObjectKey) -> Pod | None:
        """Return the pod that Kueue has reserved quota for in the pod's set, None if that is unknown."""
        pod_set = self._pod_set_of(pod)
        workload = self._workloads.get(pod_set.workload) if pod_set else None
        if pod_set is None or workload is None:
            return None
        found = (one.template for one in workload.spec.pod_sets if one.name == pod_set.name)
        return next((Pod(one.metadata, one.spec) for one in found if one.spec.containers), None)

    def lacks_template(self, pod: ObjectKey) -> bool:
        """Whether the pod's Workload is known, but shows nothing that Kueue could have counted for the pod."""
        pod_set = self._pod_set_of(pod)
        return pod_set is not None and pod_set.workload in self._workloads and self.template_of(pod) is None

    def flavors_of(self, pod: ObjectKey) -> list[str]:
        """Return the ResourceFlavors that Kueue has admitted the pod's set to."""
        pod_set = self._pod_set_of(pod)
        workload = self._workloads.get(pod_set.workload) if pod_set else None
        if pod_set is None or workload is None or workload.status.admission is None:
            return []
        assigned = (one for one in workload.status.admission.pod_set_assignments if one.name == pod_set.name)
        return sorted({name for one in assigned for name in one.flavors.values()})

    def is_reclaiming(self, pod: ObjectKey) -> bool:
        """Whether finished pods are taken off the count of the pod's set."""
        pod_set = self._pod_set_of(pod)
        workload = self._workloads.get(pod_set.workload) if pod_set else None
        if pod_set is None or workload is None:
            return False
        if ObjectKey(pod.namespace, self._joined[pod][1].batch_job) in self._unreplaced:
            return True
        return any(one.name == pod_set.name and one.count for one in workload.status.reclaimable_pods)

    def set_workload(self, key: ObjectKey, workload: KueueWorkload | None) -> tuple[set[ObjectKey], set[JobKey]]:
        """Take over a Workload, or with None forget it; return the pods to regroup and the jobs to settle."""
        before = exchange(self._workloads, key, workload)
        old, new = (set(_aliases_of_workload(one)) if one else set() for one in (before, workload))
        for alias in old ^ new:
            move_member(self._answering, key.name, alias if alias in old else None, alias if alias in new else None)
        is_same = before and workload and _terms(before) == _terms(workload)
        changed = old ^ new if is_same else old | new
        pods = {pod for alias in changed for pod in self._asking.get(alias, ())}
        return pods, {JobKey(*key, KUEUE_WORKLOAD), *self._jobs_of.get(key, ())}

    def set_stateful_set(self, key: ObjectKey, *, is_parallel: bool) -> set[JobKey]:
        """Note whether a StatefulSet creates all its pods at once; return the jobs to settle."""
        if is_parallel == (key in self._parallel):
            return set()
        self._parallel ^= {key}
        return {job for job, some in self._members.items() if any(one.stateful_set == key.name for one in some)}

    def set_batch_job(self, key: ObjectKey, job: BatchJob | None) -> set[JobKey]:
        """Note how many pods a Job no longer replaces, and whether it is a sweep; return the jobs to settle."""
        count = (unreplaced_pods(job) or None) if job else None
        sweep = (is_sweep(job) or None) if job else None
        if (exchange(self._unreplaced, key, count), exchange(self._sweeps, key, sweep)) == (count, sweep):
            return set()
        return {one for one, _ in self._of_batch_job.get(key, ())}

    def resolved(self, pod: Pod, lineage: Lineage, membership: Membership) -> Membership:
        """Return the membership with the name of the Workload, if the pod is a member of that."""
        if membership.source is not GroupSource.ADMISSION:
            return membership
        name = self._name_of(pod, lineage) or (UNNAMED + pod.metadata.name if _runs_in_queue(pod) else "")
        return membership._replace(job=membership.job._replace(name=name)) if name else membership

    def set_pod(self, pod: Pod, lineage: Lineage, job: JobKey | None) -> set[JobKey]:
        """Take over a pod with its job; return the jobs to settle."""
        meta = pod.metadata
        if job is None or not is_under_kueue(meta):
            return self.remove_pod(pod.key)
        self._set_aliases(pod.key, _aliases_of_pod(meta, lineage))
        name, owner = self._name_of(pod, lineage), meta.controller
        self._count(
            pod.key, pod, PodSetKey(ObjectKey(meta.namespace, name), meta.labels[POD_SET_LABEL]) if name else None
        )
        if not name and _runs_in_queue(pod) and not self._is_unread:
            return self._set_member(pod.key, None)
        terms = lineage.terms.over(OwnerTerms.of(meta))
        names_group = pod.spec.scheduling_group.pod_group_name or named_membership(meta)
        member = _Member(
            name,
            meta.labels[POD_SET_LABEL],
            kueue.GROUP_NAME_KEY in meta.labels or kueue.GROUP_NAME_KEY in meta.annotations,
            owner.name if owner and owner.kind == "StatefulSet" else "",
            _request_of(meta),
            terms.constraint,
            owner.name if owner and owner_kind(owner) is JOB else "",
            0 if names_group else whole_number(terms.min_member or "1"),
        )
        return self._set_member(pod.key, (job, member))

    def set_outsider(self, key: ObjectKey, pod: Pod | None, job: JobKey | None) -> list[JobKey]:
        """Take over any member after `set_pod`, or with None forget it; return the jobs to settle."""
        runs = pod and _runs_in_queue(pod) and not (key in self._joined or pod.is_finished or pod.metadata.is_deleting)
        if not (runs or key in self._outsiders):
            return []
        before = exchange(self._outsiders, key, now := job if runs else None)
        steps = ((now, 1), (before, -1)) if before != now else ()
        flipped = [one for one, step in steps if one and add_count(self._outsider_counts, one, step) == max(step, 0)]
        return [one for one in flipped if one in self._members]

    def remove_pod(self, key: ObjectKey) -> set[JobKey]:
        """Forget a pod; return the jobs to settle."""
        if key not in self._aliases:
            return set()
        self._set_aliases(key, None)
        self._count(key, None, None)
        return self._set_member(key, None)

    def is_stopped(self, pod: Pod, lineage: Lineage) -> bool:
        """Whether Kueue has taken the pod's quota back. The pod or its Workload may be the first to show that."""
        if any(one.type == kueue.TERMINATION_TARGET and one.status == "True" for one in pod.status.conditions):
            return True
        workload = self._workloads.get(ObjectKey(pod.metadata.namespace, self._name_of(pod, lineage)))
        return workload is None or bool(_why_stopped(workload))

    def job(self, key: JobKey) -> Job | None:
        """Return the job that a Workload is by itself, before `admitted`; None if its pods are in another job."""
        workload = self._workloads.get(ObjectKey(key.namespace, key.name)) if key.kind == KUEUE_WORKLOAD else None
        members = self._members.get(key, ())
        if workload is None or not (members or _outlasts_pods(workload)):
            return None
        unreplaced = Counter[str]()
        for pod_set, name in {(one.pod_set, one.batch_job) for one in members}:
            unreplaced[pod_set] += self._unreplaced.get(ObjectKey(key.namespace, name), 0)
        counts = _counts(workload, unreplaced)
        if any(not self._starts_together(workload, one) for one in members):
            counts = {"": 1}
        elif least := self._minimum_of_sweep(workload, members):
            counts = {name: min(count, least) for name, count in counts.items()}
        elif len(counts) > 1 and not any(one.is_plain for one in members):
            # An unknown controller may create a set only once another one runs.
            present = {one.pod_set for one in members}
            counts = {name: count * (name in present) for name, count in counts.items()}
        leaves = tuple(MemberGroup(name=name, minimum=count) for name, count in counts.items())
        root = MemberGroup(minimum=len(leaves), children=leaves) if leaves[1:] else None
        root = root or MemberGroup(minimum=max((1, *counts.values())))
        constraint = min((one.constraint for one in members if one.constraint.is_set), key=repr, default=NO_CONSTRAINT)
        meta, admitted = workload.metadata, condition_of(workload.status.conditions, "Admitted")
        return Job(
            key=key,
            uid=meta.uid,
            created=meta.creation_timestamp,
            priority_class="",
            root=replace(root, constraint=constraint),
            last_start=admitted.last_transition_time if admitted else "",
        )

    def admitted(self, job: Job) -> Job:
        """Return the job on the terms of its Workload; as it is if Kueue has admitted none of its pods."""
        if (job.key not in self._members or job.key in self._outsider_counts) and job.key.kind != KUEUE_WORKLOAD:
            return job
        job, workload = managed(job), self._workload_of(job.key)
        if self._is_unread:
            return replace(job, fault=unread_group(KUEUE_WORKLOAD))
        if workload is None:
            message = job.key.sentence("has pods with Kueue's labels, but their Workload has not been seen")
            return replace(job, fault=Refusal(reason=NOT_ADMITTED, message=message, wake=ClusterEvent.POD))
        requests = dict(_open_requests(workload, self._members.get(job.key, ())))
        root = job.root if job.key.kind == KUEUE_WORKLOAD else _raised(job.root, _counts(workload, {}))
        for pod_set in workload.spec.pod_sets:
            root = _constrained(root, pod_set, requests.get(pod_set.name, NO_REQUEST))
        return replace(
            job,
            priority=job.priority if workload.spec.priority is None else workload.spec.priority,
            names_priority=job.names_priority or bool(workload.spec.priority),
            root=root,
            deadline=_deadline(workload),
            claims_remark=(_CHOSEN_IN_SHORT, CHOSEN_NODES) if _assigned(workload) else (),
            fault=job.fault or _fault(workload, requests.values()),
        )

    def later_members(self, key: JobKey, later: Sequence[LaterMembers]) -> Sequence[LaterMembers]:
        """Return the later members as they will be once admitted; none if Kueue has chosen their domains itself."""
        if not later or key not in self._members:
            return later
        workload = self._workload_of(key)
        if workload is None or _why_stopped(workload) or _assigned(workload):
            return ()
        return [replace(one, template=_as_admitted(one.template)) for one in later]

    def workload_of(self, pod: ObjectKey) -> JobKey | None:
        """Return the pod's Workload, None if it has none that is known."""
        name = self._joined[pod][1].workload if pod in self._joined else ""
        return JobKey(pod.namespace, name, KUEUE_WORKLOAD) if name else None

    def _workload_of(self, key: JobKey) -> KueueWorkload | None:
        names = [key.name] if key.kind == KUEUE_WORKLOAD else [one.workload for one in self._members[key]]
        return self._current(key.namespace, names)

    def _name_of(self, pod: Pod, lineage: Lineage) -> str:
        names = next(filter(None, map(self._answering.get, _aliases_of_pod(pod.metadata, lineage))), set[str]())
        found = self._current(pod.metadata.namespace, names)
        if found is None:
            return ""
        # Marks alone must not take a running pod out of its queue.
        owners = (one.uid for one in found.metadata.owner_references)
        is_stranger = _runs_in_queue(pod) and set(_uids_of(pod.metadata, lineage)).isdisjoint(owners)
        return "" if is_stranger else found.metadata.name

    def _pod_set_of(self, pod: ObjectKey) -> PodSetKey | None:
        member = self._joined[pod][1] if pod in self._joined else None
        return (
            PodSetKey(ObjectKey(pod.namespace, member.workload), member.pod_set) if member and member.workload else None
        )

    def _most_pods(self, pod_set: PodSetKey) -> int:
        workload = self._workloads.get(pod_set.workload)
        return _limits(workload).get(pod_set.name, 0) if workload else 0

    def _count(self, key: ObjectKey, pod: Pod | None, pod_set: PodSetKey | None) -> None:
        left = self._admitted.set_pod(key, pod, pod_set)
        if left is not None and self._admitted.size(left) >= self._most_pods(left) > 0:
            self._may_start.update(self._admitted.unbound(left))

    def _current(self, namespace: str, names: Iterable[str]) -> KueueWorkload | None:
        """Return the newest of these Workloads that is admitted, or else the newest."""
        found = filter(None, (self._workloads.get(ObjectKey(namespace, name)) for name in names))
        return max(
            found, key=lambda one: (not _why_stopped(one), one.metadata.creation_timestamp, one.key), default=None
        )

    def _starts_together(self, workload: KueueWorkload, member: _Member) -> bool:
        """Whether all pods are created before any runs. By default a StatefulSet waits for each to be ready."""
        if not member.stateful_set:
            return True
        is_owner = any(one.name == member.stateful_set for one in workload.metadata.owner_references)
        return is_owner and ObjectKey(workload.metadata.namespace, member.stateful_set) in self._parallel

    def _minimum_of_sweep(self, workload: KueueWorkload, members: Collection[_Member]) -> int:
        """Return 0 unless the Workload is one sweep. A partial admission makes any Job look like one."""
        if [one.min_count for one in workload.spec.pod_sets] != [None]:
            return 0
        namespace = workload.metadata.namespace
        return min((one.minimum * (ObjectKey(namespace, one.batch_job) in self._sweeps) for one in members), default=0)

    def _set_aliases(self, pod: ObjectKey, aliases: Sequence[ObjectKey] | None) -> None:
        for alias in exchange(self._aliases, pod, aliases) or ():
            move_member(self._asking, pod, alias, None)
        for alias in aliases or ():
            move_member(self._asking, pod, None, alias)

    def _set_member(self, pod: ObjectKey, entry: tuple[JobKey, _Member] | None) -> set[JobKey]:
        before, changed = exchange(self._joined, pod, entry), set[JobKey]()
        for one, step in ((before, -1), (entry, 1)) if before != entry else ():
            if one is None:
                continue
            job, member = one
            count_member(self._jobs_of, ObjectKey(job.namespace, member.workload), job, step)
            if count_member(self._members, job, member, step):
                changed.add(job)
                owner = ObjectKey(job.namespace, member.batch_job) if member.batch_job else None
                move_member(self._of_batch_job, one, owner if step < 0 else None, owner if step > 0 else None)
        return changed


def managed(job: Job) -> Job:
    """Return the job outside our queues. Kueue's clock, not ours, ends it when it is broken."""
    return replace(job, manager=KUEUE, queue="", preemptibility="", preemption_delay=0.0, staleness_grace=NEVER_STALE)


def _aliases_of_workload(workload: KueueWorkload) -> Iterator[ObjectKey]:
    """Yield what pods find the Workload by. No name has a slash."""
    meta = workload.metadata
    names = (meta.name, meta.annotations.get(kueue.SLICE_ANNOTATION), *(f"/{one.uid}" for one in meta.owner_references))
    return (ObjectKey(meta.namespace, name) for name in names if name and name != "/")


def _aliases_of_pod(meta: ObjectMeta, lineage: Lineage) -> list[ObjectKey]:
    """Return the Workload that the pod names, or else those of its group, of itself and of its owners."""
    notes = meta.annotations
    named = notes.get(kueue.SLICE_ANNOTATION) or notes.get(kueue.WORKLOAD_ANNOTATION)
    if named:
        return [ObjectKey(meta.namespace, named)]
    group = notes.get(kueue.GROUP_NAME_KEY) or meta.labels.get(kueue.GROUP_NAME_KEY)
    names = (group, *(f"/{uid}" for uid in _uids_of(meta, lineage)))
    return [ObjectKey(meta.namespace, name) for name in dict.fromkeys(names) if name]


def _uids_of(meta: ObjectMeta, lineage: Lineage) -> tuple[str, ...]:
    return (meta.uid, *(one.uid for one in (meta.controller, lineage.subject, lineage.top) if one))


def _runs_in_queue(pod: Pod) -> bool:
    return bool(pod.spec.node_name and kept_queue(pod))


def _terms(workload: KueueWorkload) -> tuple[bool, dict[str, int]]:
    """Return what decides which pods are the Workload's, and which of them may start."""
    return bool(_why_stopped(workload)), _limits(workload)


def _why_stopped(workload: KueueWorkload) -> str:
    """Return what keeps the Workload's pods from starting, as a predicate; empty if it is admitted."""
    true = {one.type: one for one in workload.status.conditions if one.is_true}
    if "Finished" in true or workload.metadata.is_deleting:
        return "has finished or is being deleted"
    if not workload.spec.active:
        return "is deactivated; set its spec.active to run it again"
    if evicted := true.get("Evicted"):
        return f"was evicted by Kueue ({evicted.reason}), and waits to be admitted again"
    return "" if workload.status.admission and "Admitted" in true else "waits to be admitted by Kueue"


def _fault(workload: KueueWorkload, requests: Iterable[TopologyRequest]) -> Refusal | None:
    key = JobKey(*workload.key, KUEUE_WORKLOAD)
    if why := _why_stopped(workload):
        return Refusal(reason=NOT_ADMITTED, message=key.sentence(why), wake=ClusterEvent.POD)
    if any(one.pod_set_slice_required_topology for one in requests):
        return invalid_group(key, "only Kueue can place slices of a pod set; use a ResourceFlavor with a topologyName")
    return None


def _outlasts_pods(workload: KueueWorkload) -> bool:
    """Whether it is a job while it has no pods, so that the places of lost ones stay held."""
    is_of_gang = any(owner_kind(one).grouped_by is GroupedBy.SPEC for one in workload.metadata.owner_references)
    return len(workload.spec.pod_sets) == 1 and not is_of_gang and not _why_stopped(workload)


def pod_set_counts(workload: KueueWorkload) -> Iterator[tuple[str, int, int]]:
    """Yield the name of each pod set, its admitted count, and its size with the pods that had finished by then."""
    admission = workload.status.admission
    admitted = {one.name: one.count for one in (admission.pod_set_assignments if admission else ())}
    for one in workload.spec.pod_sets:
        count = given if (given := admitted.get(one.name)) is not None else one.count
        yield one.name, count, one.count if one.min_count is None else count


def _counts(workload: KueueWorkload, unreplaced: Mapping[str, int]) -> dict[str, int]:
    """Return, by pod set, how many admitted pods have yet to finish, by Kueue's count or by that of their Jobs."""
    finished = Counter({one.name: one.count for one in workload.status.reclaimable_pods}) | Counter(unreplaced)
    return {name: max(min(count, size - finished[name]), 0) for name, count, size in pod_set_counts(workload)}


def _limits(workload: KueueWorkload) -> dict[str, int]:
    """Return, by pod set, how many pods may run. A JobSet that restarts runs those again that had finished."""
    # A RayService starts a second cluster for an upgrade, under the same Workload.
    copies = 2 if any(one.kind == "RayService" for one in workload.metadata.owner_references) else 1
    limits = {name: size * copies for name, _, size in pod_set_counts(workload)}
    # Kueue has given the quota of reclaimed pods to others, and plain pods never run again. Of a Job it may reclaim
    # more than have ended, since it counts from the parallelism and admits at most the completions.
    if {one.kind for one in workload.metadata.owner_references} == {"Pod"}:
        for one in workload.status.reclaimable_pods:
            limits[one.name] = max(limits.get(one.name, 0) - one.count, 0)
    return limits


def _deadline(workload: KueueWorkload) -> float | None:
    """Return when Kueue deactivates the Workload. Its earlier admissions count."""
    status, limit = workload.status, workload.spec.maximum_execution_time_seconds
    admitted = condition_of(status.conditions, "Admitted")
    if limit is None or admitted is None or not admitted.is_true or not admitted.last_transition_time:
        return None
    used = status.accumulated_past_execution_time_seconds or status.accumulated_past_exexcution_time_seconds
    return seconds_of(admitted.last_transition_time) + limit - used


def _assigned(workload: KueueWorkload) -> set[str]:
    """Return the pod sets whose domains Kueue has chosen."""
    admission = workload.status.admission
    return {one.name for one in (admission.pod_set_assignments if admission else ()) if one.topology_assignment}


def _request_of(meta: ObjectMeta) -> TopologyRequest:
    keys = kueue.REQUIRED_ANNOTATION, kueue.PREFERRED_ANNOTATION, kueue.SET_GROUP_ANNOTATION
    return TopologyRequest(*(meta.annotations.get(key, "") for key in (*keys, kueue.SLICE_LEVEL_ANNOTATION)))


def _open_requests(workload: KueueWorkload, members: Collection[_Member]) -> Iterator[tuple[str, TopologyRequest]]:
    """Yield the requests that Kueue has left to the scheduler. With its feature gate off, only the pods have them."""
    assigned = _assigned(workload)
    for one in workload.spec.pod_sets:
        of_pods = sorted((each.request for each in members if each.pod_set == one.name), key=repr)
        request = next((each for each in (one.topology_request, *of_pods) if each != NO_REQUEST), None)
        if request is not None and one.name not in assigned:
            yield one.name, request


def _raised(group: MemberGroup, counts: Mapping[str, int]) -> MemberGroup:
    """Return an owner's tree with all admitted pods in its minimum: Kueue charges for them, needed or not."""
    if group.children:
        return replace(group, children=tuple(_raised(one, counts) for one in group.children))
    return replace(group, minimum=max(group.minimum, counts.get(group.name.lower(), 0)))


def _constrained(root: MemberGroup, pod_set: PodSet, request: TopologyRequest) -> MemberGroup:
    """Return the tree with the request on the subgroup of the pod set, or else on the whole job. Our own keys win."""
    wanted = TopologyConstraint("", request.required, request.preferred)
    if not wanted.is_set or (pod_set.count <= 1 and not request.pod_set_group_name):
        return root

    def within(group: MemberGroup) -> MemberGroup:
        return group if group.constraint.is_set else replace(group, constraint=wanted)

    # The set `worker` of a LeaderWorkerSet is its subgroup `workers`.
    names = [] if request.pod_set_group_name else [pod_set.name, f"{pod_set.name}s"]
    own = next((one for name in names for one in root.children if one.name.lower() == name), None)
    if own is None:
        return within(root)
    return replace(root, children=tuple(within(one) if one is own else one for one in root.children))


def _as_admitted(template: Pod) -> Pod:
    """Return the pod for a stand-in, which joins its group by name and not through a Workload."""
    meta, spec = template.metadata, template.spec
    if POD_SET_LABEL not in meta.labels:
        # Kueue adds the tolerations of its flavor only to the real pod.
        return replace(template, spec=replace(spec, tolerations=(Toleration(operator="Exists"),)))
    labels = {key: value for key, value in meta.labels.items() if key != POD_SET_LABEL}
    return replace(template, metadata=replace(meta, labels=labels))
