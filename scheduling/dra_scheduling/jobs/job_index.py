"""The jobs of a cluster and their members. Of lone pods, only the jobs are kept that were asked for last."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.mappings import add_count, exchange, keep_bounded, move_member
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.jobs.drivers import DriverIndex
from dra_scheduling.jobs.families.family import BUILD, Lifetime, MemberPlace, Replacement
from dra_scheduling.jobs.job import (
    COMPOSITE_GROUP,
    KUEUE_WORKLOAD,
    LONE_POD,
    VOLCANO_GROUP,
    Job,
    JobKey,
    LaterMembers,
    MemberGroup,
)
from dra_scheduling.jobs.job_names import WorkloadName, job_name, with_job_names
from dra_scheduling.jobs.kept_queues import KeptQueues, is_loose
from dra_scheduling.jobs.members.grants import GroupGrants, as_bound
from dra_scheduling.jobs.members.group_queues import GroupQueues
from dra_scheduling.jobs.members.leftover_names import LeftoverNames
from dra_scheduling.jobs.members.member_tally import CountedMember, MemberTally
from dra_scheduling.jobs.members.membership import (
    NOT_CREATED,
    Grouping,
    GroupSource,
    Membership,
    gang_by_owners,
    has_completed,
    is_relay,
    is_under_kueue,
    lone_job,
    member_rank,
    membership_of,
    missing_group,
    queue_relay,
    unread_group,
)
from dra_scheduling.jobs.members.raised_minimums import RaisedMinimums
from dra_scheduling.jobs.members.remainder_terms import RemainderTerms
from dra_scheduling.jobs.members.replicas import lifetime_of, replica_for, takes_requests
from dra_scheduling.jobs.members.rollouts import PodFacts, Rollouts
from dra_scheduling.jobs.members.siblings import Siblings
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in, uid_prefix_for
from dra_scheduling.jobs.members.sweep_limits import SweepLimits
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage, OwnerIndex, OwnerKey
from dra_scheduling.jobs.owners.owner_kinds import application_of, is_vital, owner_kind
from dra_scheduling.jobs.pod_replacements import (
    batch_job_of,
    evictions_survived,
    lacks_pods,
    may_back_off,
    replacement_of,
    replaces_alike,
    seconds_until_replaced,
)
from dra_scheduling.jobs.priority_classes import with_priority
from dra_scheduling.jobs.relatives import Relatives
from dra_scheduling.jobs.run_time_annotations import TimeTerms, deadline_terms, time_terms
from dra_scheduling.jobs.services import ServiceIndex
from dra_scheduling.jobs.sources.kai_podgroups import INVALID_GROUP, job_of_group
from dra_scheduling.jobs.sources.kubernetes_podgroups import KubernetesTrees
from dra_scheduling.jobs.sources.kueue_workloads import KUEUE, KueueWorkloads, managed
from dra_scheduling.jobs.sources.other_podgroups import job_of_other_group
from dra_scheduling.jobs.sources.unknown_group_fields import UnknownGroupFields
from dra_scheduling.jobs.workload_lifecycle import WorkloadLifecycles
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_scheduling.model.crds.other_podgroups import OtherPodGroup
from dra_scheduling.model.crds.podgroups import GroupObject, JobObject, PodGroup, PriorityClass, Topology
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import (
    KubernetesGroup,
    KubernetesWorkload,
)
from dra_scheduling.model.metadata.workload_descriptions import NO_DESCRIPTION, SURGE_ANNOTATION, Description
from dra_scheduling.model.pods import Pod, Rank
from dra_scheduling.model.workloads import (
    BatchJob,
    Deployment,
    MetadataObject,
    OwnerObject,
    ScalableObject,
    StatefulSet,
)
from dra_scheduling.queues.queue_tree import QueueRunTimes
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.wire import key_of

JobWatcher = Callable[[Sequence[Pod]], object]
KEPT_LONE_JOBS = 4_096


def _is_ending(pod: Pod) -> bool:
    return pod.metadata.is_deleting or pod.is_finished


def _was_spare(group: GroupObject | None) -> bool:
    return group is not None and SURGE_ANNOTATION in group.metadata.annotations


class JobIndex:
    """The index of groups and their members. Their state is read from the placements, so it follows a statement."""

    def __init__(
        self,
        placements: Commitments,
        grouping: Grouping = Grouping.SNAPSHOT,
        unread_kinds: frozenset[str] = frozenset(),
        is_ours: Callable[[Pod], bool] = lambda _pod: True,
        features: Features = DEFAULT_FEATURES,
    ) -> None:
        self._placements, self._grouping, self._unread_kinds = placements, grouping, unread_kinds
        self.is_ours, self._has_queues = is_ours, False
        self._owners, self._siblings = OwnerIndex(self._keep_queues, self.retime, placements.pods), Siblings()
        self._lifecycles = WorkloadLifecycles(awaits_confirmation=grouping is Grouping.WATCHED)
        self.drivers, self.kept_queues = DriverIndex(placements.pods), KeptQueues()
        self.services, self.sweeps, self._grants = ServiceIndex(), SweepLimits(), GroupGrants()
        facts = PodFacts(
            lambda pod: self._owners.former_lineage(pod).kind,
            lambda pod: self._description(self.membership(pod)).is_spare,
            self.membership,
        )
        self.rollouts = Rollouts(self.services, placements.pods, facts)
        self.relatives = Relatives(self._lifecycles.batch_jobs)
        self.raised = RaisedMinimums(self._lifecycles, self.tally)
        self.groups: dict[JobKey, GroupObject] = {}
        self._leftovers = LeftoverNames(self.groups, self._owners, unread_kinds)
        self.kubernetes, self._unknown = KubernetesTrees(), UnknownGroupFields(features)
        self.kueue = KueueWorkloads(placements.is_committed, is_unread=KUEUE_WORKLOAD in unread_kinds)
        self.topologies: dict[str, Topology] = {}
        self.priority_classes, self._queue_count = dict[str, PriorityClass](), 0
        self.remainder = RemainderTerms(self._owners.lineage)
        self._group_queues = GroupQueues(self.groups, self._owners.namespace_queue, self.remainder.ran_before)
        self.run_time_rules: Callable[[], Mapping[str, QueueRunTimes]] = dict
        self.watchers: list[JobWatcher] = []
        """Each is called with the pods whose job has changed although they have not."""
        self.replacement_watchers: list[JobWatcher] = []
        """Each is called with the pods for which `comes_back` may have changed, or that serve no more."""
        self.time_watchers: list[JobWatcher] = []
        """Each is called with the pods of which a group, an owner or a queue gives other run times."""
        self.group_watchers: list[Callable[[JobKey], object]] = []
        """Each is called with a group when it, or one of its members, changes."""
        self._described: dict[JobKey, Job] = {}
        self._jobs: dict[JobKey, Job] = {}
        self._by_namespace: dict[str, set[JobKey]] = {}
        self._memberships: dict[ObjectKey, Membership] = {}
        self._members: dict[JobKey, dict[ObjectKey, Job]] = {}
        """For each member, the group as that pod alone would define it."""
        self._implied: dict[JobKey, Counter[Job]] = {}
        """The same definitions, counted: most members agree."""
        self._tallies: dict[JobKey, MemberTally] = {}
        self._stand_ins, self._guests = dict[JobKey, set[ObjectKey]](), dict[JobKey, set[ObjectKey]]()
        self._lone_jobs: dict[str, tuple[Pod, Lineage, Job]] = {}
        """By pod name, with what each was derived from. One attempt asks for its job a dozen times."""
        placements.pod_watchers.append(self._touch_member)

    def __iter__(self) -> Iterator[Job]:
        """Yield the jobs that are groups."""
        return iter(self._jobs.values())

    def get(self, key: JobKey) -> Job | None:
        """Return the job of a group, None if there is no such group."""
        return self._jobs.get(key)

    def group_of(self, pod: Pod) -> Job | None:
        """Return the pod's job, None for a lone pod. This costs next to nothing in a cluster without groups."""
        membership = self._memberships.get(pod.key) if self._memberships else None
        if membership is None or self.remainder.is_lone_guest(pod):
            return None
        job = self._jobs.get(membership.job)
        if job is not None:
            if pod.spec.node_name:
                return job
            # Pending members share the fate of the stand-ins.
            return self.whole(job) if job.key in self._stand_ins else self.raised.for_pending(job)
        # Such a pod waits if it is pending, and counts as a lone pod if it runs.
        alone = replace(self._lone_job(pod), fault=missing_group(membership))
        if membership.job.kind in self._unread_kinds:
            alone = replace(alone, is_unread=True, fault=unread_group(membership.job.kind))
        return managed(alone) if self.kueue.has(pod.key) else alone

    def has_guests(self, job: Job) -> bool:
        """Whether a job that is no guest itself counts on members that are."""
        return job.key in self._guests and not job.is_guest

    def is_needed_guest(self, pod: Pod) -> bool:
        """Whether a gang with other members counts on the guest, as when its namespace has opted in since."""
        membership = self.membership(pod)
        job = self._jobs.get(membership.job) if membership else None
        return bool(job and job.is_gang and self.has_guests(job) and self.size(job) > len(self._guests[job.key]))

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

    def membership(self, pod: Pod) -> Membership | None:
        """Return the group that the pod belongs to, whether or not it exists."""
        return self._memberships.get(pod.key) if self._memberships else None

    def job_of(self, pod: Pod) -> Job:
        """Return the job of any pod."""
        job = self.group_of(pod) or self._lone_job(pod)
        if not (pod.spec.node_name and self._has_queues):
            return job
        return as_bound(self.remainder.applied_to(job, pod) if job.borrows_by_default else job, pod)

    def name_of(self, key: JobKey) -> WorkloadName:
        """Return the name that people know a job by: that of its workload, if its group was made for one."""
        if (group := self.groups.get(key)) is not None:
            return job_name(key, next(iter(group.metadata.owner_references), None))
        member = next(iter(self._members.get(key, ())), None)
        return job_name(key, None if member is None else self._memberships[member].owner)

    def named(self, text: str, namespace: str = "", reason: str = "") -> str:
        """Return a text of the loop with workloads in place of derived PodGroups, for a reader in this namespace."""
        is_about_group = reason in {NOT_CREATED, INVALID_GROUP, UNKNOWN_FIELD}
        return with_job_names(text, self.name_of, namespace, "the PodGroup of " if is_about_group else "")

    def batch_job_of(self, pod: Pod) -> BatchJob | None:
        """Return the Job that controls the pod, if there is one."""
        return batch_job_of(pod, self._lifecycles.batch_jobs)

    def pods_of_batch_job(self, key: ObjectKey) -> list[ObjectKey]:
        """Return the pods of a Job in any state."""
        return self._owners.pods_below(BatchJob, key)

    def top_owner(self, pod: Pod) -> OwnerReference | None:
        """Return the topmost of the pod's owners that are known."""
        return self._owners.lineage(pod).top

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

    def leaf_of(self, job: Job, pod: Pod) -> str:
        """Return the name of the leaf that a member belongs to; the job may have no leaf of that name."""
        if not job.root.children:
            return ""
        member = self._memberships.get(pod.key) or self._former_membership(pod)
        if member is None:
            return pod.metadata.labels.get(podgroups.SUBGROUP_LABEL, "")
        return job.leaf_at(member.subgroup, member.replica, member.place.replica)

    def members(self, job: Job) -> list[Pod]:
        """Return the job's pods in any state, in scheduling order."""
        return self._pods(self._keys(job))

    def size(self, job: Job) -> int:
        """Return the number of the job's pods in any state."""
        return len(self._keys(job))

    def placed(self, job: Job) -> list[Pod]:
        """Return the members that are bound or being bound, and neither terminating nor finished."""
        return sorted((pod for pod, _ in self.places(job)), key=lambda pod: pod.rank)

    def places(self, job: Job) -> list[tuple[Pod, str]]:
        """Return the `placed` members with their nodes, in no fixed order."""
        at = self._placements
        found = ((at.pods[key], at.node_of(key)) for key in filter(at.is_committed, self._keys(job)))
        return [one for one in found if not one[0].metadata.is_deleting]

    def counts(self, job: Job) -> Counter[str]:
        """Return, by leaf, how many members count towards the minimum: those that are placed or have succeeded."""
        return self.tally(job).counts.copy()

    def tally(self, job: Job) -> MemberTally:
        """Return the counts of the job's members. They hold until the next change of a pod."""
        tally = self._tallies.get(job.key)
        if tally is None or (tally.job is not job and not tally.counts_for(job)):
            tally = MemberTally(job, self._keys(job))
            if job.key in self._members:
                self._tallies[job.key] = tally
        tally.job = job
        tally.refresh(self._counted)
        tally.set_gone(self._lifecycles.members_of(job.key).gone)
        return tally

    def completed(self, job: Job) -> Counter[str]:
        """Return, by leaf, how many members have done their work, whether or not their pods still exist."""
        pods = filter(None, map(self._placements.pods.get, self._keys(job)))
        present = Counter(self.leaf_of(job, pod) for pod in pods if has_completed(pod) and not self.is_left_over(pod))
        return present + self.completed_and_gone(job)

    def completed_and_gone(self, job: Job) -> Counter[str]:
        """Return, by leaf, the completed members that only the status of their Jobs knows of."""
        found = Counter[str]()
        for subgroup, count in self._lifecycles.members_of(job.key).gone.items():
            found[job.leaf_at(subgroup, 0, "")] += count
        return found

    def is_left_over(self, pod: Pod) -> bool:
        """Whether the pod is of an earlier run of its workload, so that it no longer counts towards the minimum."""
        member = self._memberships.get(pod.key)
        if member is not None and member.source is GroupSource.ADMISSION:
            # The minimum has left out those that finished before the admission, and those that are not replaced.
            job = self._jobs.get(member.job) if pod.is_finished else None
            return job is not None and (
                "" < pod.status.start_time < job.last_start or self.kueue.is_reclaiming(pod.key)
            )
        return member is not None and not self._lifecycles.members_of(member.job).is_current(member.place)

    def started_at(self, job: Job) -> float:
        """Return when the job started, in seconds since 1970: by its group or its first pod; 0 if unknown."""
        times = [when for pod in self.placed(job) if (when := seconds_of(pod.status.start_time))] or [0.0]
        # The group's owner can write its time, and must not extend a min-runtime with that.
        return min(max(seconds_of(job.last_start), min(times)), max(times))

    def service_created(self, pod: Pod) -> str:
        """Return when the pod's topmost known owner was created; empty for a notebook, which may have been stopped."""
        lineage = self._owners.lineage(pod)
        return "" if lineage.default_class == BUILD else lineage.created

    def owner_times(self, pod: Pod) -> TimeTerms:
        """Return what the owners of a pod say about its run."""
        return self._owners.times(pod)

    def comes_back(self, pod: Pod) -> bool:
        """Whether the pod is known to be replaced, at no cost to its workload, if it is evicted."""
        return self._replacement(pod) is Replacement.FREE and not is_vital(pod)

    def keeps_a_retry(self, pod: Pod) -> bool:
        """Whether a pod that `comes_back` does so without the last retry of its Job."""
        return self._replacement(pod, spare=1) is Replacement.FREE

    def is_replaced(self, pod: Pod) -> bool:
        """Whether a controller creates another pod if this one is evicted, at a cost or not. It may be gone already."""
        return self._replacement(pod) is not Replacement.NONE

    @property
    def scalings(self) -> int:
        """How often the replicas of an owner have changed."""
        return self._owners.scalings

    def wanted_pods(self, pod: Pod) -> tuple[OwnerKey, int] | None:
        """Return the Deployment, ReplicaSet or StatefulSet that says how many pods like this run, and that number."""
        return self._owners.wanted_pods(pod)

    def replacement_seconds(self, pod: Pod) -> float:
        """Return how long the pod's owner may wait before it creates a replacement."""
        return seconds_until_replaced(pod, self._lifecycles.batch_jobs)

    def may_back_off(self, pod: Pod, unfinished: int) -> bool:
        """Whether the pod's owner may be delaying a new pod, while so many of its pods have not finished."""
        return may_back_off(pod, self._lifecycles.batch_jobs, unfinished)

    def lacks_pods(self, pod: Pod, unfinished: int) -> bool:
        """Whether the pod's Job surely has a pod to create, while so many of its pods have not finished."""
        return lacks_pods(pod, self._lifecycles.batch_jobs, unfinished)

    def retries_left(self, pod: Pod) -> float:
        """Return how many of its pods the pod's owner can lose to evictions before it fails."""
        return evictions_survived(pod, self._lifecycles.batch_jobs)

    def is_vital(self, pod: Pod) -> bool:
        """Whether the pod's workload cannot lose it: a driver, a head or a launcher."""
        return is_vital(pod)

    def lifetime(self, pod: Pod) -> Lifetime:
        """Return whether the pod ends by itself. A gang of no known kind is taken for a job."""
        found = lifetime_of(pod, self._owners.lineage(pod), self._description(self.membership(pod)))
        return found or (Lifetime.JOB if (job := self.group_of(pod)) and job.is_gang else Lifetime.UNKNOWN)

    def serves(self, pod: Pod) -> bool:
        """Whether a known pod is part of a replica of a service."""
        return self.services.replica_of(pod) is not None

    def is_needed_by_running_job(self, pod: Pod) -> bool:
        """Whether a job that runs may be unable to end without the pod, as a driver is without its executors."""
        return self.blocking_jobs_if_needed(pod) is not None

    def blocking_jobs_if_needed(self, pod: Pod) -> tuple[JobKey, ...] | None:
        """Return the reserving jobs that block the pod although a running job needs it; None if none needs it."""
        if self.remainder.is_guest(pod):
            return None
        if (driver := self.drivers.driver_of(pod)) is not None:
            return None if self.lifetime(driver) is Lifetime.SERVICE else self.drivers.blocking_jobs(pod, driver)
        return () if self.serves_running_job(pod) else self.relatives.older_reservations(pod)

    def serves_running_job(self, pod: Pod) -> bool:
        """Whether the pod works for another job that runs already, as the submitter of a RayJob does."""
        top = self._owners.lineage(pod).top
        return top is not None and owner_kind(top).serves_running_job

    def later_members(self, job: Job) -> Sequence[LaterMembers]:
        """Return the pods that the controller creates only once a leader is placed or ready."""
        return self.kueue.later_members(job.key, self._lifecycles.later_members(job.key, self._placements.pods))

    def starting_leaves(self, key: JobKey) -> set[str]:
        """Return the leaves whose pods follow the group's leader, and have yet to be created or bound."""
        return self._lifecycles.starting_leaves(key)

    def whole(self, job: Job) -> Job:
        """Return the job with its `later_members` in the minimum, and an exclusive topology as a required level."""
        stage = self._lifecycles.stages.get(job.key)
        return job if stage is None else stage.whole

    def wanted_minimum(self, job: Job) -> MemberGroup | None:
        """Return the minimum that a service asks for although it works below that; None for any other job."""
        stage = self._lifecycles.stages.get(job.key)
        return None if stage is None else stage.wanted

    def link_owners(self, pod: Pod) -> Lineage:
        """Note the pod's controller, and return its lineage. For a new pod that `has_no_ties`, that is `apply_pod`."""
        return self._owners.apply_pod(pod)

    def has_no_ties(self, pod: Pod, lineage: Lineage) -> bool:
        """Whether a bound pod names no group, is in none, and is neither a driver nor an executor."""
        if lineage.unseen is not None or application_of(pod.metadata) is not None:
            return False
        return membership_of(pod, lineage, self._grouping) is None

    def apply_pod(self, pod: Pod) -> ClusterEvent:
        """Take over the pod's membership, before the placements see it; return what pods this could help."""
        key = pod.key
        self.kubernetes.set_pod(key, pod.spec.scheduling_group.pod_group_name)
        if executors := self.drivers.set_pod(key, pod):
            # From now on they pass reservations.
            for watcher in self.watchers:
                watcher([one for one in self._pods(executors) if not one.spec.node_name])
        self.relatives.set_pod(key, pod)
        before = self._placements.pods.get(key)
        if before is not None and before.metadata.uid != pod.metadata.uid:
            self.kept_queues.forget(before)
        elif before is not None and before.metadata.owner_references != pod.metadata.owner_references:
            self.kept_queues.keep(before, self.job_of(before).queue)
        lineage = self._owners.apply_pod(pod)
        if lineage.unseen is not None and pod.spec.node_name:
            # An update deletes a controller before its pods have ended, and they are members until then.
            lineage = self._owners.former_lineage(pod)
        elif lineage.is_top_unseen and self._has_queues and self.remainder.may_name_queue_later(pod):
            lineage = replace(lineage, unseen=lineage.top)
        self.remainder.set_pod(key, pod)
        found = membership_of(pod, lineage, self._grouping, is_guest=self.remainder.is_guest(pod))
        membership = self._without_leftover(pod, lineage, found)
        if membership is None and not (self._memberships and key in self._memberships):
            self._set_replica(pod, lineage)
            return ClusterEvent.NOTHING
        membership = membership and self.kept_queues.regrouped(pod, lineage, membership)
        membership = membership and self.kueue.resolved(pod, lineage, membership)
        membership = self._with_siblings(pod, lineage, membership and self.kubernetes.in_tree(membership))
        admitted = self.kueue.set_pod(pod, lineage, membership.job if membership else None)
        if self._memberships.get(key) != membership:
            self._leave(key)
        if membership is not None:
            self._join(pod, membership)
        is_queued = self._has_queues and not self.remainder.is_guest(pod)
        self._follow_terms(key, pod, membership.job if membership and is_queued else None)
        self._follow_counts(self._lifecycles.set_pod(key, pod, membership))
        self._follow_admissions(admitted)
        self._set_replica(pod, lineage)
        is_newly_bound = pod.spec.node_name and not (before and before.spec.node_name)
        return ClusterEvent.MEMBERS if membership is not None and is_newly_bound else ClusterEvent.NOTHING

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget the pod's membership."""
        self._owners.remove_pod(key)
        self._leftovers.remove_pod(key)
        self.drivers.set_pod(key, None)
        self.relatives.set_pod(key, None)
        self._lone_jobs.pop(key.name, None)
        self.remainder.set_pod(key, None)
        if self.kept_queues.remembered and (pod := self._placements.pods.get(key)) is not None:
            self.kept_queues.forget(pod)
        self.kubernetes.set_pod(key, "")
        if key in self._memberships:
            admitted = self.kueue.remove_pod(key)
            self._leave(key)
            self._follow_terms(key, None, None)
            self._follow_counts(self._lifecycles.set_pod(key, None, None))
            self._follow_admissions(admitted)
            self._siblings.follow(key, None)
            self._regroup_siblings(self._siblings.set_naming(key, None, None), key)
        self.services.remove_pod(key)

    def _follow_terms(self, key: ObjectKey, pod: Pod | None, group: JobKey | None) -> None:
        self._settle_each([*self._grants.set_pod(key, pod, group), *self.remainder.set_member(key, pod, group)])
        self._settle_each(self._group_queues.set_pod(key, pod, group if pod and self.is_ours(pod) else None))

    def set_owner(
        self, kind: type[OwnerObject], key: ObjectKey, meta: ObjectMeta | None, replicas: int | None = None
    ) -> None:
        """Take over the metadata of an owner of pods, or with None forget it."""
        self._regroup(self._pods(self._owners.set_owner(kind, key, meta, replicas)))

    def set_namespace_queue(self, namespace: str, queue: str) -> None:
        """Take over the queue that a namespace gives its waiting pods that name none; empty for none."""
        if self._owners.set_namespace_queue(namespace, queue):
            self._regroup(self._pods(self._owners.pods_in(namespace)))
            self._settle_each(list(self._by_namespace.get(namespace, ())))

    def has_namespace_queue(self, pod: Pod) -> bool:
        """Whether the pod is in the queue of its namespace, and neither it nor its owners name one."""
        lineage, member = self._owners.lineage(pod), self.membership(pod)
        group = self.groups.get(member.job) if member else None
        if lineage.namespace_queue != self.job_of(pod).queue:
            return False
        if isinstance(group, PodGroup) and not group.is_managed:
            return not group.spec.queue
        return not lineage.terms.over(OwnerTerms.of(pod.metadata)).queue_name

    def set_queues(self, names: Collection[str], *, bounds_default: bool = False, spares_default: bool = False) -> None:
        """Note which Queues exist. Without any, a lone pod has its own priority, whatever its labels and owners say."""
        terms, count = self.remainder, self._queue_count
        terms.queues, self._queue_count = names, len(names)
        now = bool(names), bounds_default, spares_default
        if now != (self._has_queues, terms.bounds_default, terms.spares_default):
            self._has_queues, terms.bounds_default, terms.spares_default = now
            self._read_all_again()
        elif count != len(names):
            self._regroup(self._pods(terms.naming))

    def set_remainder(self, since: float, *, is_on: bool) -> None:
        """Note whether work without a written quota has only the remainder, and since when."""
        if (since, is_on) != (self.remainder.since, self.remainder.is_on):
            self.remainder.since, self.remainder.is_on = since, is_on
            self._read_all_again()

    def _read_all_again(self) -> None:
        self._lone_jobs.clear()
        self._regroup(self._pods(self._placements.pods))
        for key, job in list(self._jobs.items()):
            if self.remainder.applied_to(job) is not job:
                self._settle(key)

    def set_job(self, key: JobKey, job: Job | None) -> None:
        """Take over the description of a group from any source, or with None forget it."""
        exchange(self._described, key, job and self._unknown.applied_to(job, self.kubernetes))
        self._settle(key)

    def apply(self, value: JobObject) -> ClusterEvent:
        """Take over an object. Only the watchers hear of it, since it concerns no pods but the members."""
        return self._set_object(type(value), key_of(value), value)

    def remove(self, kind: type[JobObject], key: ObjectKey) -> ClusterEvent:
        """Forget an object."""
        return self._set_object(kind, key, None)

    def _set_object(self, kind: type[JobObject], key: ObjectKey, value: Any) -> ClusterEvent:  # noqa: ANN401  a `kind`
        if issubclass(kind, MetadataObject):
            self.set_controller(kind, key, value)
        elif kind is Topology:
            exchange(self.topologies, key.name, value)
            self._topology_changed(key.name)
        elif kind is PriorityClass:
            exchange(self.priority_classes, key.name, value)
            self._class_changed(key.name)
        elif kind is KubernetesWorkload:
            self._describe(self.kubernetes.set_workload(key, value and value.metadata))
        elif kind is PodGroup:
            self._set_pod_group(key, value)
        elif kind is KueueWorkload:
            self._set_kueue_workload(key, value)
        elif issubclass(kind, OtherPodGroup):
            self._set_other_group(JobKey(*key, KIND_NAMES[kind]), value)
        else:
            self._set_kubernetes_group(JobKey(*key, KIND_NAMES[kind]), value)
        return ClusterEvent.NOTHING

    def _set_pod_group(self, key: ObjectKey, value: PodGroup | None) -> None:
        """Take over a relay or a job. An edit of its owner references turns one into the other."""
        relay, group = (value.metadata, None) if value and is_relay(value.metadata) else (None, value)
        self._regroup(self._pods(self._owners.set_relay(key, relay or queue_relay(group))))
        if (before := self._exchange_group(JobKey(*key), group)) or group:
            job = job_of_group(group) if group else None
            is_new = self._lifecycles.set_group(JobKey(*key), group, job)
            self.set_job(JobKey(*key), job)
            if is_new or _was_spare(before) != _was_spare(group):
                self._set_replicas(JobKey(*key))
                self._replaced_otherwise(self._members.get(JobKey(*key), ()))
                self.touch_group(JobKey(*key))
            if not (before and group):
                self._regroup(self._pods(self._leftovers.pods_of(JobKey(*key))))

    def set_controller(self, kind: type[OwnerObject], key: ObjectKey, value: OwnerObject | None) -> None:
        """Take over an owner of pods, or with None forget it."""
        if kind is BatchJob:
            self._set_batch_job(key, value if isinstance(value, BatchJob) else None)
            return
        replicas = value.spec.replicas if isinstance(value, ScalableObject) else None
        self.set_owner(kind, key, value.metadata if value else None, replicas)
        if kind is Deployment:
            self.rollouts.set_deployment(key, value)
        if kind is StatefulSet:
            is_parallel = isinstance(value, StatefulSet) and value.spec.pod_management_policy == "Parallel"
            self._settle_each(self.kueue.set_stateful_set(key, is_parallel=is_parallel))

    def _set_other_group(self, key: JobKey, group: OtherPodGroup | None) -> None:
        before = self._exchange_group(key, group)
        self.set_job(key, job_of_other_group(group) if group else None)
        if not (before and group):
            self._regroup(self._pods(self._leftovers.pods_of(key)))

    def _set_kueue_workload(self, key: ObjectKey, workload: KueueWorkload | None) -> None:
        self._exchange_group(JobKey(*key, KUEUE_WORKLOAD), workload)
        pods, jobs = self.kueue.set_workload(key, workload)
        self._regroup(self._pods(pods))
        self._settle_each(jobs)

    def _follow_admissions(self, jobs: Collection[JobKey]) -> None:
        self._settle_each(jobs)
        if keys := self.kueue.take_may_start():
            for watcher in self.watchers:
                watcher(self._pods(keys))

    def _settle_each(self, keys: Collection[JobKey]) -> None:
        for key in sorted(keys) if keys else ():
            self._settle(key)

    def _exchange_group(self, key: JobKey, group: GroupObject | None) -> GroupObject | None:
        before = exchange(self.groups, key, group)
        self._unknown.set_group(key, group)
        old, new = (time_terms(one.metadata.annotations if one else {}) for one in (before, group))
        if old != new:
            self.retime(self._members.get(key, ()))
        return before

    def retime(self, keys: Iterable[ObjectKey]) -> None:
        """Follow new run times. A pod that waits may end in time for reserved room now."""
        pods, placements = self._pods(keys), self._placements
        placements.touch_nodes_of(pod.key for pod in pods)
        for watcher in self.time_watchers:
            watcher(pods)
        waiting = [pod for pod in pods if not (pod.spec.node_name or placements.takes_room(pod.metadata.uid))]
        for watcher in self.watchers if waiting else ():
            watcher(waiting)

    def _replaced_otherwise(self, keys: Collection[ObjectKey]) -> None:
        for watcher in self.replacement_watchers:
            watcher(self._pods(keys))

    def _set_batch_job(self, key: ObjectKey, job: BatchJob | None) -> None:
        if self.replacement_watchers and not replaces_alike(self._lifecycles.batch_jobs.get(key), job):
            self._replaced_otherwise(self.pods_of_batch_job(key))
        self._follow_counts(self._lifecycles.set_batch_job(key, job), is_by_job=True)
        self._settle_each(self.kueue.set_batch_job(key, job))
        if job is None:
            self.set_owner(BatchJob, key, None)
            return
        deadline = deadline_terms(
            job.spec.active_deadline_seconds, job.status.start_time, is_suspended=job.spec.suspend
        )
        self._regroup(self._pods(self._owners.set_owner(BatchJob, key, job.metadata, deadline=deadline)))

    def _follow_counts(self, changed: Mapping[JobKey, bool], *, is_by_job: bool = False) -> None:
        """Follow changes of member counts. Those of a Job can complete a minimum without any change of a pod."""
        for key, is_new_stage in changed.items():
            before = self._jobs.get(key)
            if is_new_stage and before is not None:
                self._tallies.pop(key, None)
                self._settle(key)
            if is_by_job and before is not None and self._jobs.get(key) is before:
                self.touch_group(key)
                if self._lifecycles.members_of(key).awaits_pods:
                    self._notify(key)

    def _without_leftover(self, pod: Pod, lineage: Lineage, membership: Membership | None) -> Membership | None:
        if membership is None:
            self._leftovers.remove_pod(pod.key)
            return None
        if others := self._leftovers.set_pod(pod, lineage, membership):
            self._regroup(self._pods(others))
        return self._leftovers.resolved(pod, lineage, membership, self._grouping)

    def _with_siblings(self, pod: Pod, lineage: Lineage, membership: Membership | None) -> Membership | None:
        """Return the group that the pod's siblings name in place of its owner's, and let them follow the pod."""
        meta, source = pod.metadata, membership and membership.source
        names_group = (
            lineage.subject and podgroups.POD_GROUP_ANNOTATION in meta.annotations and source is GroupSource.USER
        )
        is_naming = names_group and not (meta.is_deleting or pod.is_finished or self._grouping is Grouping.OFF)
        own = gang_by_owners(pod, lineage) if is_naming else None
        self._regroup_siblings(self._siblings.set_naming(pod.key, own, membership), pod.key)
        return self._siblings.follow(pod.key, membership if source is GroupSource.OWNER else None) or membership

    def _regroup_siblings(self, groups: Iterable[JobKey], but: ObjectKey) -> None:
        for key in groups:
            self._regroup(self._pods({*self._members.get(key, ()), *self._siblings.joined.get(key, ())} - {but}))

    def _description(self, member: Membership | None) -> Description:
        stages = self._lifecycles.described(member.job) if member else None
        return NO_DESCRIPTION if stages is None else stages.description

    def _leader_of(self, stand_in: Pod, job: JobKey) -> Pod:
        """Return the member that a stand-in was made for, or else the stand-in itself."""
        others = self._pods(set(self._members.get(job, ())) - self._stand_ins.get(job, set()))
        return next((one for one in others if stand_in.metadata.uid.startswith(uid_prefix_for(one))), stand_in)

    def _set_replica(self, pod: Pod, lineage: Lineage) -> None:
        member = self.membership(pod)
        description = self._description(member)
        # A later member has no owner yet that would show its service.
        is_later = self.services and not pod.metadata.owner_references and is_stand_in(pod)
        model = self._leader_of(pod, member.job) if member and is_later else pod
        lineage = lineage if model is pod else self._owners.lineage(model)
        if takes_requests(model, lineage, description) and self.is_ours(pod):
            job = self._jobs.get(member.job) if member else None
            replica, needed = replica_for(model, lineage, description, member, job)
            if description.is_spare or (member and _was_spare(self.groups.get(member.job))):
                replica = replica._replace(is_extra=True)
                self.rollouts.touch(replica.service)
            self.services.set_pod(pod, replica, needed)
        elif self.serves(pod):
            self.services.remove_pod(pod.key)
            self._replaced_otherwise((pod.key,))

    def _set_replicas(self, key: JobKey) -> None:
        for pod in filter(None, map(self._placements.pods.get, self._members.get(key, ()))):
            self._set_replica(pod, self._owners.former_lineage(pod))

    def _former_membership(self, pod: Pod) -> Membership | None:
        lineage = self._owners.former_lineage(pod)
        return self._leftovers.resolved(pod, lineage, membership_of(pod, lineage, Grouping.SNAPSHOT), Grouping.SNAPSHOT)

    def _replacement(self, pod: Pod, spare: int = 0) -> Replacement:
        if self.is_stopped(pod):
            return Replacement.NONE
        known = self._placements.pods.get(key := pod.key)
        if known is not None and known.metadata.uid != pod.metadata.uid:
            known = None
        member = None if known is None else self._memberships.get(key)
        source = member and member.source
        is_known = source is GroupSource.OWNER or (source is GroupSource.MEMORY and self._grouping is not Grouping.OFF)
        if not is_known and pod.metadata.owner_references:
            member = self._former_membership(pod)
        stages, place = (self._lifecycles.described(member.job), member.place) if member else (None, MemberPlace())
        # The copy in a hold does not show that the pod has ended.
        is_lost = known is None or _is_ending(known) or (pod is not known and _is_ending(pod))
        return replacement_of(pod, self._lifecycles.batch_jobs, stages, place, is_lost=is_lost, spare=spare)

    def _set_kubernetes_group(self, key: JobKey, group: KubernetesGroup | None) -> None:
        self._exchange_group(key, group)
        before = self.kubernetes.root_of(key)
        if self.kubernetes.set_group(key, group):
            self._describe((key, before))
            moved = self._members.get(before, ()) if key.kind == COMPOSITE_GROUP else ()
            self._regroup(self._pods({*moved, *self.kubernetes.pods.get(key, ())}))

    def _describe(self, groups: Iterable[JobKey]) -> None:
        for key in sorted({one for group in groups for one in (group, self.kubernetes.root_of(group))}):
            self.touch_group(key)
            self.set_job(key, self.kubernetes.job(key))

    def _lone_job(self, pod: Pod) -> Job:
        if self.remainder.is_guest(pod):
            return lone_job(pod, self._owners.lineage(pod), {}).as_guest()
        return self._job_by_labels(pod)

    def _job_by_labels(self, pod: Pod) -> Job:
        lineage, known = self._owners.lineage(pod), self._lone_jobs.get(pod.metadata.name)
        if known is not None and known[0] is pod and known[1] is lineage:
            job = known[2]
        else:
            job = lone_job(pod, lineage, self.priority_classes if self._has_queues else {})
            job = self.remainder.applied_to(job, pod)
            keep_bounded(self._lone_jobs, pod.metadata.name, (pod, lineage, job), KEPT_LONE_JOBS)
        kept = pod.spec.node_name and self.kept_queues.of(pod)
        return self.remainder.applied_to(replace(job, queue=kept), pod) if kept and kept != job.queue else job

    def _keep_queues(self, keys: Iterable[ObjectKey], before: Lineage) -> None:
        for pod in filter(None, map(self._placements.pods.get, keys)) if self._has_queues else ():
            group, queue = self.group_of(pod), lone_job(pod, before, {}).queue
            if queue != lone_job(pod, self._owners.lineage(pod), {}).queue:
                self.kept_queues.keep(pod, group.queue if group and group.fault is None else queue)

    def _join(self, pod: Pod, membership: Membership) -> None:
        key, is_guest = membership.job, self.remainder.is_guest(pod)
        alone = self._lone_job(pod) if is_guest and not self.remainder.is_lone_guest(pod) else self._job_by_labels(pod)
        self.touch_group(key)
        created = alone.created if membership.source is GroupSource.MEMORY else ""
        implied = replace(alone, key=key, uid=membership.owner.uid, created=created)
        if membership.source is GroupSource.MEMORY and membership.place.gang:
            implied = replace(implied, has_vital_pod=True)
        if self._members.get(key, {}).get(pod.key) == implied and is_guest == (pod.key in self._guests.get(key, ())):
            return
        self._leave(pod.key)
        self._memberships[pod.key] = membership
        self._touch_member(pod.key)
        if is_stand_in(pod):
            move_member(self._stand_ins, pod.key, None, key)
        if is_guest:
            move_member(self._guests, pod.key, None, key)
        self._members.setdefault(key, {})[pod.key] = implied
        counts = self._implied.setdefault(key, Counter())
        counts[implied] += 1
        kept = self.kept_queues.of(pod) if key.kind == VOLCANO_GROUP else ""
        if counts[implied] == 1 or (kept and key in self._jobs and self._jobs[key].queue != kept):
            self._settle(key, pod)

    def _leave(self, pod: ObjectKey) -> None:
        self._touch_member(pod)
        membership = self._memberships.pop(pod, None)
        if membership is None:
            return
        key = membership.job
        self.touch_group(key)
        for index in (self._stand_ins, self._guests):
            if pod in index.get(key, ()):
                move_member(index, pod, key, None)
        implied, counts = self._members[key].pop(pod), self._implied[key]
        if not add_count(counts, implied, -1):
            if not counts:
                del self._members[key], self._implied[key]
                self._tallies.pop(key, None)
            self._settle(key)

    def _regroup(self, pods: Sequence[Pod]) -> None:
        for pod in pods:
            self.apply_pod(pod)
        for watcher in self.watchers if pods else ():
            watcher(pods)

    def _keys(self, job: Job) -> Collection[ObjectKey]:
        key = job.key
        return [ObjectKey(key.namespace, key.name)] if key.kind == LONE_POD else self._members.get(key, ())

    def _counted(self, job: Job, key: ObjectKey) -> CountedMember | None:
        at, pod = self._placements, self._placements.pods.get(key)
        if pod is None or pod.metadata.is_deleting or key not in self._keys(job) or self.is_left_over(pod):
            return None
        if at.is_committed(key):
            return CountedMember(
                self.leaf_of(job, pod),
                at.node_of(key),
                bool(pod.spec.node_name),
                at.follows(pod),
                at.is_victim(pod.metadata.uid),
            )
        return CountedMember(self.leaf_of(job, pod)) if has_completed(pod) else None

    def _touch_member(self, pod: ObjectKey) -> None:
        membership = self._memberships.get(pod) if self._tallies else None
        if membership is not None and (tally := self._tallies.get(membership.job)):
            tally.touched.add(pod)
            # Members come and go, and nobody may ever ask again.
            if len(tally.touched) > 2 * len(self._members[membership.job]):
                del self._tallies[membership.job]

    def _pods(self, keys: Iterable[ObjectKey]) -> list[Pod]:
        return sorted(filter(None, map(self._placements.pods.get, keys)), key=member_rank)

    def _topology_changed(self, name: str) -> None:
        for job in self:
            if any(group.constraint.topology == name for group in job.root.walk()):
                self._notify(job.key)

    def _class_changed(self, name: str) -> None:
        self._lone_jobs.clear()
        if self._has_queues:
            self._regroup(self._pods(self._placements.pods))
        for key, job in self._described.items():
            if job.priority_class in {name, None}:
                self._settle(key)

    def _settle(self, key: JobKey, joining: Pod | None = None) -> None:
        """Derive a group's job again. The placements have not seen the member that is `joining`."""
        self.raised.forget(key)
        before = self._jobs.get(key)
        implied = min(self._implied.get(key, ()), key=_precedence, default=None)
        if implied is not None and any(one.queue != implied.queue for one in self._implied[key]):
            implied = replace(implied, queue=self._queue_of_members(key, joining) or implied.queue)
        sources = (self._memberships[pod].source for pod in self._members.get(key, ()))
        in_memory = implied if all(source is GroupSource.MEMORY for source in sources) else None
        if in_memory and isinstance(group := self.groups.get(key), PodGroup) and group.is_managed:
            # The owner no longer asks for a gang, so nobody keeps this object up to date.
            self._jobs[key] = replace(in_memory, uid=group.metadata.uid)
        elif (job := self._described.get(key) or self.kueue.job(key)) is not None:
            implied = implied or Job(key=key)
            queue = self._queue_of_running(key) or self._group_queues.of(key) or job.queue or implied.queue
            job = with_priority(
                job if queue == job.queue else replace(job, queue=queue), implied, self.priority_classes
            )
            job = job.as_guest() if any(one.is_guest for one in self._implied.get(key, ())) else job
            self._jobs[key] = self._lifecycles.now(self.kueue.admitted(job))
        elif in_memory:
            self._jobs[key] = in_memory
        else:
            self._jobs.pop(key, None)
        if (after := self._jobs.get(key)) is not None:
            after = self._jobs[key] = self._grants.applied_to(self.remainder.applied_to(after))
        if after == before:
            return
        move_member(self._by_namespace, key, key.namespace if before else None, key.namespace if after else None)
        if after and before and after.manager and (after.last_start, after.root) != (before.last_start, before.root):
            self._tallies.pop(key, None)
        if self.services and (after and after.root) != (before and before.root):
            self._set_replicas(key)
        if (after and after.deadline) != (before and before.deadline):
            self.retime(self._members.get(key, ()))
        self._notify(key)

    def _queue_of_members(self, key: JobKey, joining: Pod | None) -> str:
        """Return the queue of a group whose members disagree: that of its bound ones. Empty if any will do."""
        pods = self._pods(self._members[key])
        if joining is not None:
            pods = sorted((joining, *(pod for pod in pods if pod.key != joining.key)), key=member_rank)
        kept = next(filter(None, map(self.kept_queues.of, pods)), "")
        if kept or not self._owners.namespace_queue(key.namespace):
            return kept
        ours = list(filter(self.is_ours, pods))
        deciding = [pod for pod in ours if pod.spec.node_name] or ours
        return min((self._members[key][pod.key] for pod in deciding), key=_precedence).queue if ours else ""

    def _queue_of_running(self, key: JobKey) -> str:
        """Return the queue that the pods of a group of Volcano were bound in.

        Earlier releases did not read the group. Its queue may be only Volcano's, and there any job could evict them.
        """
        pods = map(self._placements.pods.get, self._members.get(key, ())) if key.kind == VOLCANO_GROUP else ()
        return min(filter(None, map(self.kept_queues.of, filter(None, pods))), default="")

    def touch_group(self, key: JobKey) -> None:
        """Report to the `group_watchers` that something about the group has changed."""
        for watcher in self.group_watchers:
            watcher(key)

    def touch_namespace(self, name: str) -> None:
        """Do `touch_group` for each job of a namespace."""
        for key in sorted(self._by_namespace.get(name, ())):
            self.touch_group(key)

    def _notify(self, key: JobKey) -> None:
        self.touch_group(key)
        pods = self._pods(self._members.get(key, ()))
        for watcher in self.watchers:
            watcher(pods)


def _precedence(job: Job) -> tuple[Rank, str, str, str, float, bool]:
    """Order the definitions of members that disagree, so that their order of arrival does not matter."""
    return (job.rank, job.queue, job.preemptibility, job.preemption_policy, job.preemption_delay, job.names_priority)


keep_old_names(__name__)
