"""Which job a pod belongs to, and on which terms. Of lone pods, only the jobs are kept that were asked for last."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.jobs.job import (
    Job,
    JobKey,
    MemberGroup,
)
from dra_scheduling.jobs.job_names import WorkloadName, job_name, with_job_names
from dra_scheduling.jobs.kept_queues import KeptQueues, is_loose
from dra_scheduling.jobs.members.grants import as_bound
from dra_scheduling.jobs.members.leftover_names import LeftoverNames
from dra_scheduling.jobs.members.membership import (
    NOT_CREATED,
    Grouping,
    GroupSource,
    Membership,
    is_under_kueue,
    lone_job,
    member_rank,
    membership_of,
    missing_group,
    unread_group,
)
from dra_scheduling.jobs.members.raised_minimums import RaisedMinimums
from dra_scheduling.jobs.members.remainder_terms import RemainderTerms
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage, OwnerIndex
from dra_scheduling.jobs.sources.kai_podgroups import INVALID_GROUP
from dra_scheduling.jobs.sources.kueue_workloads import KUEUE, KueueWorkloads, managed
from dra_scheduling.jobs.workload_lifecycle import WorkloadLifecycles
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.podgroups import (
    MOVED_ANNOTATION,
    NAMED_QUEUE_ANNOTATION,
    GroupObject,
    PodGroup,
    PriorityClass,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import GRANT
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE
from dra_scheduling.model.metadata.workload_descriptions import NO_DESCRIPTION, Description
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.commitments import Commitments

KEPT_LONE_JOBS = 4_096


class JobLookup:
    """The questions about a pod's job, and the state that all parts read. `JobIndex` makes and explains it."""

    _placements: Commitments
    _grouping: Grouping
    _unread_kinds: frozenset[str]
    _has_queues: bool
    _owners: OwnerIndex
    _lifecycles: WorkloadLifecycles
    _leftovers: LeftoverNames
    _jobs: dict[JobKey, Job]
    _memberships: dict[ObjectKey, Membership]
    _members: dict[JobKey, dict[ObjectKey, Job]]
    _stand_ins: dict[JobKey, set[ObjectKey]]
    _lone_jobs: dict[str, tuple[Pod, int, Lineage, Job]]
    groups: dict[JobKey, GroupObject]
    priority_classes: dict[str, PriorityClass]
    kept_queues: KeptQueues
    kueue: KueueWorkloads
    raised: RaisedMinimums
    remainder: RemainderTerms

    def __iter__(self) -> Iterator[Job]:
        """Yield the jobs that are groups."""
        return iter(self._jobs.values())

    def get(self, key: JobKey) -> Job | None:
        """Return the job of a group, None if there is no such group."""
        return self._jobs.get(key)

    def group_of(self, pod: Pod) -> Job | None:
        """Return the pod's job, None for a lone pod. This costs next to nothing in a cluster without groups."""
        membership = self._memberships.get(pod.key) if self._memberships else None
        if membership is None or (GUEST_ANNOTATION in pod.metadata.annotations and self.remainder.is_lone_guest(pod)):
            return None
        job = self._jobs.get(membership.job)
        if job is not None:
            if pod.spec.node_name:
                return job
            # Pending members share the fate of the stand-ins.
            if job.key in self._stand_ins:
                return self.with_later(job)
            return self.raised.for_pending(job) if job.key in self.raised.reached else job
        # Such a pod waits if it is pending, and counts as a lone pod if it runs.
        alone = replace(self._lone_job(pod), fault=missing_group(membership))
        if membership.job.kind in self._unread_kinds:
            alone = replace(alone, is_unread=True, fault=unread_group(membership.job.kind))
        return managed(alone) if self.kueue.has(pod.key) else alone

    def job_of(self, pod: Pod) -> Job:
        """Return the job of any pod."""
        job = (self._memberships and self.group_of(pod)) or self._lone_job(pod)
        if not (pod.spec.node_name and self._has_queues):
            return job
        job = self.remainder.applied_to(job, pod) if job.borrows_by_default else job
        if GRANT not in (notes := pod.metadata.annotations):
            return job
        has_strayed = notes.get(KEPT_QUEUE, job.queue) != job.queue and self._is_derived(job.key)
        return as_bound(job, pod, has_strayed=has_strayed)

    def is_safe_to_disrupt(self, pod: Pod) -> bool:
        """Whether the pod may be evicted only to run elsewhere. Its workload's word wins over its own."""
        terms, job = self._owners.lineage(pod).terms.over(OwnerTerms.of(pod.metadata)), self.group_of(pod)
        return terms.safe_to_disrupt != "false" and (job is None or job.is_safe_to_disrupt)

    def membership(self, pod: Pod) -> Membership | None:
        """Return the group that the pod belongs to, whether or not it exists."""
        return self._memberships.get(pod.key) if self._memberships else None

    def whole(self, job: Job) -> Job:
        """Return the job with its `later_members` in the minimum, and an exclusive topology as a required level."""
        stage = self._lifecycles.stages.get(job.key)
        return job if stage is None else stage.whole

    def with_later(self, job: Job) -> Job:
        """Return all that the job keeps room for: the `whole`, and a helper that has no node yet."""
        stage = self._lifecycles.stages.get(job.key)
        return job if stage is None else stage.with_helper or stage.whole

    def helped_by(self, pod: Pod) -> JobKey | None:
        """Return the gang that keeps room for a pod which is not its member, as for a RayJob's submitter."""
        return self._lifecycles.helped.get(pod.key) if self._lifecycles.helped else None

    def helpers_of(self, job: Job) -> list[Pod]:
        """Return the pods that the gang keeps room for, or has kept it for."""
        return self._pods(self._lifecycles.helpers_of(job.key))

    def wanted_minimum(self, job: Job) -> MemberGroup | None:
        """Return the minimum that a service asks for although it works below that; None for any other job."""
        stage = self._lifecycles.stages.get(job.key)
        return None if stage is None else stage.wanted

    def manager_of(self, pod: Pod) -> str:
        """Return the `manager` of the pod's job by the pod's own marks, for a pod that may be gone."""
        return KUEUE if is_under_kueue(pod.metadata) else ""

    def is_stopped(self, pod: Pod) -> bool:
        """Whether the pod's manager has taken its job back, so that no pod replaces it."""
        return bool(self.manager_of(pod)) and self.kueue.is_stopped(pod, self._owners.former_lineage(pod))

    def excess(self, pod: Pod) -> Refusal | None:
        """Return why the pod waits, if its job has all the pods that its manager has admitted."""
        return self.kueue.excess(pod.key)

    def admitted_template(self, pod: Pod) -> Pod | None:
        """Return the pod that the job's manager has admitted in this one's place, None if that is unknown."""
        return self.kueue.template_of(pod.key)

    def name_of(self, key: JobKey) -> WorkloadName:
        """Return the name that people know a job by: that of its workload, if its group was made for one."""
        return job_name(key, self.owner_of(key))

    def owner_of(self, key: JobKey) -> OwnerReference | None:
        """Return the workload that a job's group was made for, also if no PodGroup is stored."""
        if (group := self.groups.get(key)) is not None:
            return next(iter(group.metadata.owner_references), None)
        member = next(iter(self._members.get(key, ())), None)
        return None if member is None else self._memberships[member].owner

    def named(self, text: str, namespace: str = "", reason: str = "") -> str:
        """Return a text of the loop with workloads in place of derived PodGroups, for a reader in this namespace."""
        is_about_group = reason in {NOT_CREATED, INVALID_GROUP, UNKNOWN_FIELD}
        return with_job_names(text, self.name_of, namespace, "the PodGroup of " if is_about_group else "")

    def top_owner(self, pod: Pod) -> OwnerReference | None:
        """Return the topmost of the pod's owners that are known."""
        return self._owners.lineage(pod).top

    def workload_of(self, pod: Pod) -> OwnerReference | None:
        """Return the same below any CronJob, whose Jobs have nothing to do with each other."""
        top = self.top_owner(pod)
        return pod.metadata.controller if top is None or top.kind == "CronJob" else top

    def labelled_for(self, pod: Pod) -> str:
        """Return the object whose shard label wins: the group that the pod names, else its top owner, else the pod."""
        member, top = self.membership(pod), self.top_owner(pod)
        if member is not None and member.source is GroupSource.USER:
            return job_name(member.job, None).short
        return "the pod" if top is None else f"{top.kind} {top.name}"

    def queue_to_keep(self, pod: Pod) -> str:
        """Return the queue that a pending pod keeps once it is bound."""
        membership = self.membership(pod)
        # Otherwise the pods of a rolling update to another queue would inherit the old one.
        job = self._lone_job(pod) if membership and is_loose(membership) else self.job_of(pod)
        return job.charged_queue

    def _is_derived(self, key: JobKey) -> bool:
        """Whether the group has its queue from pods and their owners. An edit of any other moves it on purpose."""
        if not isinstance(group := self.groups.get(key), PodGroup):
            return group is None
        notes = group.metadata.annotations
        return (
            group.is_managed
            and notes.get(NAMED_QUEUE_ANNOTATION) == group.spec.queue
            and not notes.get(MOVED_ANNOTATION)
        )

    def _lone_job(self, pod: Pod) -> Job:
        if GUEST_ANNOTATION in pod.metadata.annotations and self.remainder.is_guest(pod):
            return lone_job(pod, self._owners.lineage(pod), {}).as_guest()
        return self._job_by_labels(pod)

    def _job_by_labels(self, pod: Pod) -> Job:
        known, revision = self._lone_jobs.get(pod.metadata.name), self._owners.revision
        if known is not None and known[0] is pod and known[1] == revision:
            job = known[3]
        else:
            lineage = self._owners.lineage(pod)
            if known is not None and known[0] is pod and known[2] is lineage:
                job = known[3]
            else:
                job = lone_job(pod, lineage, self.priority_classes if self._has_queues else {})
                job = self.remainder.applied_to(job, pod)
            keep_bounded(self._lone_jobs, pod.metadata.name, (pod, revision, lineage, job), KEPT_LONE_JOBS)
        kept = pod.spec.node_name and self.kept_queues.of(pod)
        return self.remainder.applied_to(replace(job, queue=kept), pod) if kept and kept != job.queue else job

    def _former_membership(self, pod: Pod) -> Membership | None:
        lineage = self._owners.former_lineage(pod)
        return self._leftovers.resolved(pod, lineage, membership_of(pod, lineage, Grouping.SNAPSHOT), Grouping.SNAPSHOT)

    def _description(self, member: Membership | None) -> Description:
        stages = self._lifecycles.described(member.job) if member else None
        return NO_DESCRIPTION if stages is None else stages.description

    def _pods(self, keys: Iterable[ObjectKey]) -> list[Pod]:
        return sorted(filter(None, map(self._placements.pods.get, keys)), key=member_rank)
