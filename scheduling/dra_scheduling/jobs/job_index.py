"""The jobs of a cluster and their members. Lone pods take no memory here."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import COMPOSITE_GROUP, LONE_POD, Job, JobKey
from dra_scheduling.jobs.kai_groups import job_of_group
from dra_scheduling.jobs.kubernetes_trees import KubernetesTrees
from dra_scheduling.jobs.member_tally import CountedMember, MemberTally
from dra_scheduling.jobs.membership import (
    Grouping,
    GroupSource,
    Membership,
    is_relay,
    lone_job,
    member_rank,
    membership_of,
    missing_group,
)
from dra_scheduling.jobs.owner_index import OwnerIndex
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import (
    CompositePodGroup,
    KubernetesGroup,
    KubernetesPodGroup,
    KubernetesWorkload,
)
from dra_scheduling.model.podgroups import JobObject, PodGroup, PriorityClass, Topology
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod, Rank
from dra_scheduling.model.workloads import MetadataObject, OwnerObject
from dra_scheduling.state.commitments import Commitments

JobWatcher = Callable[[Sequence[Pod]], object]


def has_completed(pod: Pod) -> bool:
    """Whether the pod has done its work.

    One that exits with 0 when it is deleted has the phase Succeeded, too. So has a server whose node shuts down.
    """
    if pod.status.phase != "Succeeded" or pod.metadata.is_deleting:
        return False
    was_stopped = any(one.type == DISRUPTION_TARGET and one.status == "True" for one in pod.status.conditions)
    return not (was_stopped and pod.spec.restart_policy == "Always")


class JobIndex:
    """Groups and their members. The state of members is read from the placements, so it follows an open statement."""

    def __init__(self, placements: Commitments, grouping: Grouping = Grouping.SNAPSHOT) -> None:
        self._grouping = grouping
        self._owners = OwnerIndex()
        self._has_queues = False
        self.groups: dict[JobKey, PodGroup | KubernetesGroup] = {}
        self.kubernetes = KubernetesTrees()
        self._placements = placements
        self.topologies: dict[str, Topology] = {}
        self.priority_classes: dict[str, PriorityClass] = {}
        self.watchers: list[JobWatcher] = []
        """Each is called with the pods whose job has changed although they have not."""
        self.group_watchers: list[Callable[[JobKey], object]] = []
        """Each is called with a group when it, or one of its members, changes."""
        self._described: dict[JobKey, Job] = {}
        self._jobs: dict[JobKey, Job] = {}
        self._memberships: dict[ObjectKey, Membership] = {}
        self._members: dict[JobKey, dict[ObjectKey, Job]] = {}
        """For each member, the group as that pod alone would define it."""
        self._implied: dict[JobKey, Counter[Job]] = {}
        """The same definitions, counted: most members agree."""
        self._tallies: dict[JobKey, MemberTally] = {}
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
        if membership is None:
            return None
        job = self._jobs.get(membership.job)
        if job is not None:
            return job
        # Such a pod waits if it is pending, and counts as a lone pod if it runs.
        return replace(self._lone_job(pod), fault=missing_group(membership))

    def membership(self, pod: Pod) -> Membership | None:
        """Return the group that the pod belongs to, whether or not it exists."""
        return self._memberships.get(pod.key) if self._memberships else None

    def job_of(self, pod: Pod) -> Job:
        """Return the job of any pod."""
        return self.group_of(pod) or self._lone_job(pod)

    def leaf_of(self, job: Job, pod: Pod) -> str:
        """Return the name of the leaf that a member belongs to; the job may have no leaf of that name."""
        if not job.root.children:
            return ""
        member, segments = self._memberships[pod.key], job.segments
        if segments is None or segments.subgroup != member.subgroup:
            return member.subgroup
        return f"{member.subgroup}-{(member.replica - segments.first) // segments.size}"

    def members(self, job: Job) -> list[Pod]:
        """Return the job's pods in any state, in scheduling order."""
        return self._pods(self._keys(job))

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
        if tally is None or tally.job is not job:
            tally = MemberTally(job, self._keys(job))
            if job.key in self._members:
                self._tallies[job.key] = tally
        tally.refresh(self._counted)
        return tally

    def started_at(self, job: Job) -> float:
        """Return when the job started, in seconds since 1970: by its group or its first pod; 0 if unknown."""
        times = [when for pod in self.placed(job) if (when := seconds_of(pod.status.start_time))] or [0.0]
        # The group's owner can write its time, and must not extend a min-runtime with that.
        return min(max(seconds_of(job.last_start), min(times)), max(times))

    def apply_pod(self, pod: Pod) -> ClusterEvent:
        """Take over the pod's membership, before the placements see it; return what pods this could help."""
        self.kubernetes.set_pod(pod.key, pod.spec.scheduling_group.pod_group_name)
        membership = membership_of(pod, self._owners.apply_pod(pod), self._grouping)
        membership = membership and self.kubernetes.in_tree(membership)
        if self._memberships and self._memberships.get(pod.key) != membership:
            self._leave(pod.key)
        if membership is not None:
            self._join(pod, membership)
            before = self._placements.pods.get(pod.key)
            if pod.spec.node_name and not (before and before.spec.node_name):
                return ClusterEvent.MEMBERS
        return ClusterEvent.NOTHING

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget the pod's membership."""
        self._owners.remove_pod(key)
        self.kubernetes.set_pod(key, "")
        self._leave(key)

    def set_owner(self, kind: type[OwnerObject], key: ObjectKey, meta: ObjectMeta | None) -> None:
        """Take over the metadata of an owner of pods, or with None forget it."""
        self._regroup(self._pods(self._owners.set_owner(kind, key, meta)))

    def set_queues(self, names: Collection[str]) -> None:
        """Note which Queues exist. Without any, a lone pod has its own priority, whatever its labels and owners say."""
        if bool(names) != self._has_queues:
            self._has_queues = bool(names)
            self._regroup(self._pods(self._placements.pods))

    def set_job(self, key: JobKey, job: Job | None) -> None:
        """Take over the description of a group from any source, or with None forget it."""
        if job is None:
            self._described.pop(key, None)
        else:
            self._described[key] = job
        self._settle(key)

    def apply(self, value: JobObject) -> ClusterEvent:
        """Take over an object. Only the watchers are told, since it concerns no pods but the members."""
        meta = value.metadata
        match value:
            case PodGroup():
                self._set_pod_group(value.key, value)
            case KubernetesPodGroup() | CompositePodGroup():
                self._set_kubernetes_group(JobKey(meta.namespace, meta.name, KIND_NAMES[type(value)]), value)
            case KubernetesWorkload():
                self._describe(self.kubernetes.set_workload(ObjectKey(meta.namespace, meta.name), meta))
            case Topology():
                self.topologies[meta.name] = value
                self._topology_changed(meta.name)
            case PriorityClass():
                self.priority_classes[meta.name] = value
                self._class_changed(meta.name)
            case _:
                self.set_owner(type(value), ObjectKey(meta.namespace, meta.name), meta)
        return ClusterEvent.NOTHING

    def remove(self, kind: type[JobObject], key: ObjectKey) -> ClusterEvent:
        """Forget an object."""
        if issubclass(kind, MetadataObject):
            self.set_owner(kind, key, None)
        elif kind is Topology:
            self.topologies.pop(key.name, None)
            self._topology_changed(key.name)
        elif kind is PriorityClass:
            self.priority_classes.pop(key.name, None)
            self._class_changed(key.name)
        elif kind is KubernetesWorkload:
            self._describe(self.kubernetes.set_workload(key, None))
        elif kind is PodGroup:
            self._set_pod_group(key, None)
        else:
            self._set_kubernetes_group(JobKey(*key, KIND_NAMES[kind]), None)
        return ClusterEvent.NOTHING

    def _set_pod_group(self, key: ObjectKey, value: PodGroup | None) -> None:
        """Take over a relay or a job. An edit of its owner references turns one into the other."""
        relay, group = (value.metadata, None) if value and is_relay(value.metadata) else (None, value)
        self._regroup(self._pods(self._owners.set_relay(key, relay)))
        if exchange(self.groups, JobKey(*key), group) or group:
            self.set_job(JobKey(*key), job_of_group(group) if group else None)

    def _set_kubernetes_group(self, key: JobKey, group: KubernetesGroup | None) -> None:
        exchange(self.groups, key, group)
        before = self.kubernetes.root_of(key)
        if self.kubernetes.set_group(key, group):
            self._describe((key, before))
            moved = self._members.get(before, ()) if key.kind == COMPOSITE_GROUP else ()
            self._regroup(self._pods({*moved, *self.kubernetes.pods.get(key, ())}))

    def _describe(self, groups: Iterable[JobKey]) -> None:
        for key in sorted({one for group in groups for one in (group, self.kubernetes.root_of(group))}):
            self._touch(key)
            self.set_job(key, self.kubernetes.job(key))

    def _lone_job(self, pod: Pod) -> Job:
        return lone_job(pod, self._owners.lineage(pod), self.priority_classes if self._has_queues else {})

    def _join(self, pod: Pod, membership: Membership) -> None:
        key, alone = membership.job, self._lone_job(pod)
        self._touch(key)
        created = alone.created if membership.source is GroupSource.MEMORY else ""
        implied = replace(alone, key=key, uid=membership.owner.uid, created=created)
        if self._members.get(key, {}).get(pod.key) == implied:
            return
        self._leave(pod.key)
        self._memberships[pod.key] = membership
        self._touch_member(pod.key)
        self._members.setdefault(key, {})[pod.key] = implied
        counts = self._implied.setdefault(key, Counter())
        counts[implied] += 1
        if counts[implied] == 1:
            self._settle(key)

    def _leave(self, pod: ObjectKey) -> None:
        self._touch_member(pod)
        membership = self._memberships.pop(pod, None)
        if membership is None:
            return
        key = membership.job
        self._touch(key)
        implied, counts = self._members[key].pop(pod), self._implied[key]
        counts[implied] -= 1
        if not counts[implied]:
            del counts[implied]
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
        if pod is None or pod.metadata.is_deleting or key not in self._keys(job):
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
        if self._has_queues:
            self._regroup(self._pods(self._placements.pods))
        for key, job in self._described.items():
            if job.priority_class == name:
                self._settle(key)

    def _settle(self, key: JobKey) -> None:
        before = self._jobs.get(key)
        implied = min(self._implied.get(key, ()), key=_precedence, default=None)
        sources = (self._memberships[pod].source for pod in self._members.get(key, ()))
        in_memory = implied if all(source is GroupSource.MEMORY for source in sources) else None
        if in_memory and isinstance(group := self.groups.get(key), PodGroup) and group.is_managed:
            # The owner no longer asks for a gang, so nobody keeps this object up to date.
            self._jobs[key] = replace(in_memory, uid=group.metadata.uid)
        elif key in self._described:
            self._jobs[key] = self._completed(self._described[key], implied or Job(key=key))
        elif in_memory:
            self._jobs[key] = in_memory
        else:
            self._jobs.pop(key, None)
        if self._jobs.get(key) != before:
            self._notify(key)

    def _completed(self, job: Job, implied: Job) -> Job:
        job = job if job.queue else replace(job, queue=implied.queue)
        if job.priority_class is None:
            return job
        named = self.priority_classes.get(job.priority_class)
        # A ResourceQuota can keep a system class from pods, but not from groups.
        if named is None or named.value >= SYSTEM_PRIORITY:
            priority, policy = implied.priority, implied.preemption_policy
        else:
            priority, policy = named.value, named.preemption_policy
        return replace(job, priority=priority, preemption_policy=job.preemption_policy or policy)

    def _touch(self, key: JobKey) -> None:
        for watcher in self.group_watchers:
            watcher(key)

    def _notify(self, key: JobKey) -> None:
        self._touch(key)
        pods = self._pods(self._members.get(key, ()))
        for watcher in self.watchers:
            watcher(pods)


def _precedence(job: Job) -> tuple[Rank, str, str, str, float]:
    """Order the definitions of members that disagree, so that their order of arrival does not matter."""
    return (job.rank, job.queue, job.preemptibility, job.preemption_policy, job.preemption_delay)
