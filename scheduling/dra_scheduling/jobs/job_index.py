"""The jobs of a cluster and their members. Lone pods take no memory here."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.jobs.kai_groups import job_of_group
from dra_scheduling.jobs.membership import Membership, job_without_group, lone_job, membership_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.podgroups import JobObject, PodGroup, PriorityClass, Topology
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.commitments import Commitments

JobWatcher = Callable[[Sequence[Pod]], object]


class JobIndex:
    """Groups and their members. The state of members is read from the placements, so it follows an open statement."""

    def __init__(self, placements: Commitments) -> None:
        self._placements = placements
        self.topologies: dict[str, Topology] = {}
        self.priority_classes: dict[str, PriorityClass] = {}
        self.watchers: list[JobWatcher] = []
        """Each is called with the pods whose job has changed although they have not."""
        self._described: dict[JobKey, Job] = {}
        self._jobs: dict[JobKey, Job] = {}
        self._memberships: dict[ObjectKey, Membership] = {}
        self._members: dict[JobKey, dict[ObjectKey, int]] = {}
        """The priority of each member."""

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
        return self._jobs.get(membership.job) or job_without_group(pod, membership.job)

    def job_of(self, pod: Pod) -> Job:
        """Return the job of any pod."""
        return self.group_of(pod) or lone_job(pod)

    def leaf_of(self, job: Job, pod: Pod) -> str:
        """Return the name of the leaf that a member belongs to; the job may have no leaf of that name."""
        return self._memberships[pod.key].subgroup if job.root.children else ""

    def members(self, job: Job) -> list[Pod]:
        """Return the job's pods in any state, in scheduling order."""
        key = job.key
        return self._pods([ObjectKey(key.namespace, key.name)] if key.kind == LONE_POD else self._members.get(key, ()))

    def placed(self, job: Job) -> list[Pod]:
        """Return the members that are bound or being bound, and neither terminating nor finished."""
        return list(filter(self._is_placed, self.members(job)))

    def counts(self, job: Job) -> Counter[str]:
        """Return, by leaf, how many members count towards the minimum: those that are placed or have succeeded."""
        counted = (pod for pod in self.members(job) if self._is_placed(pod) or pod.status.phase == "Succeeded")
        return Counter(self.leaf_of(job, pod) for pod in counted)

    def started_at(self, job: Job) -> float:
        """Return when the job started, in seconds since 1970: by its group or its first pod; 0 if unknown."""
        times = (seconds_of(pod.status.start_time) for pod in self.placed(job))
        return max(seconds_of(job.last_start), min(filter(None, times), default=0.0))

    def apply_pod(self, pod: Pod) -> ClusterEvent:
        """Take over the pod's membership, before the placements see it; return what pods this could help."""
        membership = membership_of(pod)
        if self._memberships and self._memberships.get(pod.key) != membership:
            self.remove_pod(pod.key)
        if membership is not None:
            self._memberships[pod.key] = membership
            members = self._members.setdefault(membership.job, {})
            if members.get(pod.key) != pod.spec.priority:
                members[pod.key] = pod.spec.priority
                self._settle(membership.job)
            before = self._placements.pods.get(pod.key)
            if pod.spec.node_name and not (before and before.spec.node_name):
                return ClusterEvent.MEMBERS
        return ClusterEvent.NOTHING

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget the pod's membership."""
        membership = self._memberships.pop(key, None)
        if membership is not None:
            del self._members[membership.job][key]
            if not self._members[membership.job]:
                del self._members[membership.job]
            self._settle(membership.job)

    def set_job(self, key: JobKey, job: Job | None) -> None:
        """Take over the description of a group from any source, or with None forget it."""
        if job is None:
            self._described.pop(key, None)
        else:
            self._described[key] = job
        self._settle(key)

    def apply(self, value: JobObject) -> ClusterEvent:
        """Take over an object. Only the watchers are told, since it concerns no pods but the members."""
        name = value.metadata.name
        match value:
            case PodGroup():
                self.set_job(JobKey(value.metadata.namespace, name), job_of_group(value))
            case Topology():
                self.topologies[name] = value
                self._topology_changed(name)
            case PriorityClass():
                self.priority_classes[name] = value
                self._class_changed(name)
        return ClusterEvent.NOTHING

    def remove(self, kind: type[JobObject], key: ObjectKey) -> ClusterEvent:
        """Forget an object."""
        if kind is PodGroup:
            self.set_job(JobKey(key.namespace, key.name), None)
        elif kind is Topology:
            self.topologies.pop(key.name, None)
            self._topology_changed(key.name)
        else:
            self.priority_classes.pop(key.name, None)
            self._class_changed(key.name)
        return ClusterEvent.NOTHING

    def _is_placed(self, pod: Pod) -> bool:
        return self._placements.is_committed(pod.key) and not pod.metadata.is_deleting

    def _pods(self, keys: Iterable[ObjectKey]) -> list[Pod]:
        return sorted(filter(None, map(self._placements.pods.get, keys)), key=lambda pod: pod.rank)

    def _topology_changed(self, name: str) -> None:
        for job in self:
            if any(group.constraint.topology == name for group in job.root.walk()):
                self._notify(job.key)

    def _class_changed(self, name: str) -> None:
        for key, job in self._described.items():
            if job.priority_class == name:
                self._settle(key)

    def _settle(self, key: JobKey) -> None:
        before = self._jobs.get(key)
        if key in self._described:
            self._jobs[key] = self._with_priority(self._described[key])
        else:
            self._jobs.pop(key, None)
        if self._jobs.get(key) != before:
            self._notify(key)

    def _with_priority(self, job: Job) -> Job:
        if job.priority_class is None:
            return job
        named = self.priority_classes.get(job.priority_class)
        if named is None:
            return replace(job, priority=max(self._members.get(job.key, {}).values(), default=0))
        return replace(job, priority=named.value, preemption_policy=job.preemption_policy or named.preemption_policy)

    def _notify(self, key: JobKey) -> None:
        pods = self._pods(self._members.get(key, ()))
        for watcher in self.watchers:
            watcher(pods)
