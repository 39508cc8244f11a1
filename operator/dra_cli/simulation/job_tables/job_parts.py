"""A cluster's objects, sorted by the job that each is a part of. A change costs the same in a cluster of any size."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple, get_args

from dra_scheduling.basics.mappings import exchange, move_member, remove_member
from dra_scheduling.jobs.families.built_in import JOB, pods_at_start
from dra_scheduling.jobs.families.family import GroupedBy, Lifetime
from dra_scheduling.jobs.families.jobset import JOBSET
from dra_scheduling.jobs.job import COSCHEDULING_GROUP, KUBERNETES_GROUP, POD_GROUP, VOLCANO_GROUP, JobKey
from dra_scheduling.jobs.members.membership import is_relay, named_group, queue_relay
from dra_scheduling.jobs.owners.owner_index import OwnerIndex
from dra_scheduling.jobs.owners.owner_kinds import group_and_kind, lifetime_by_kind, owner_kind
from dra_scheduling.model.base import ObjectMeta, OwnerReference, Value
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds import kueue
from dra_scheduling.model.crds.kueue import KueueWorkload, LocalQueue
from dra_scheduling.model.crds.other_podgroups import CoschedulingPodGroup, VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import PodGroup, PriorityClass
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.model.workloads import BatchJob, OwnerObject, PodTemplate
from dra_scheduling.nodeclaims.termination import is_tied_to_node
from dra_scheduling.wire import KubernetesObject, read, read_as

Kind = type[KubernetesObject]
AnyPodGroup = VolcanoPodGroup | CoschedulingPodGroup | PodGroup | KubernetesPodGroup
GROUP_KINDS: Mapping[str, Kind] = {
    VOLCANO_GROUP: VolcanoPodGroup,
    COSCHEDULING_GROUP: CoschedulingPodGroup,
    POD_GROUP: PodGroup,
    KUBERNETES_GROUP: KubernetesPodGroup,
}
MAIN_KINDS: tuple[Kind, ...] = (Pod, BatchJob, KueueWorkload)
JOB_KINDS: tuple[Kind, ...] = (
    *MAIN_KINDS,
    *GROUP_KINDS.values(),
    *(kind for kind in get_args(OwnerObject) if kind not in MAIN_KINDS),
    Queue,
    LocalQueue,
    Namespace,
    ResourceClaim,
    ResourceClaimTemplate,
    DeviceClass,
    PriorityClass,
)
_KUEUE_LABELS = frozenset({kueue.POD_SET_LABEL, kueue.MANAGED_LABEL, kueue.QUEUE_NAME_LABEL})


class _Spec(Value, frozen=True):
    template: PodTemplate | None = None


class _Status(Value, frozen=True):
    completion_time: str = ""


class _Rest(Value, frozen=True):
    spec: _Spec = _Spec()
    status: _Status = _Status()


class WholeJob(BatchJob, frozen=True):
    """A Job with what the API server has of it, and the scheduler and `dra dump` have not."""

    template: PodTemplate | None = None
    completion_time: str = ""


def whole_job(job: BatchJob, raw: Mapping[str, object]) -> WholeJob:
    """Return the Job with the rest of its manifest. Raises `InvalidObjectError`."""
    rest = read_as(_Rest, raw)
    # A dump has only the outline of a template.
    template = rest.spec.template if rest.spec.template and rest.spec.template.spec.containers else None
    return WholeJob(job.metadata, job.spec, job.status, template, rest.status.completion_time)


def read_part(raw: Mapping[str, object]) -> KubernetesObject:
    """Return the value of a manifest, with all of a Job. Raises as `read` does."""
    value = read(raw)
    return whole_job(value, raw) if isinstance(value, BatchJob) else value


class JobName(NamedTuple):
    """The object that stands for a job. One after the other, several jobs may have the same name."""

    kind: str
    key: ObjectKey

    def __str__(self) -> str:
        return f"{self.kind} {self.key}"


class JobParts:
    """The objects of `JOB_KINDS`."""

    def __init__(self) -> None:
        self._objects: dict[type, dict[ObjectKey, KubernetesObject]] = {kind: {} for kind in JOB_KINDS}
        self.by_job: dict[JobName, dict[tuple[Kind, ObjectKey], KubernetesObject]] = {}
        self.owners = OwnerIndex()
        self.priority_classes: dict[str, PriorityClass] = {}
        self._by_claim: dict[ObjectKey, dict[ObjectKey, Pod]] = {}
        self._parents: dict[JobName, JobName] = {}
        """By Job, its JobSet or else the PodGroup that its pods name. It outlasts the pods."""
        self._children: dict[JobName, set[JobName]] = {}
        self._gangs: set[JobName] = set()
        """The parents that `is_gang` has been true for. They stay gangs while their objects are deleted one by one."""

    def change(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> list[JobName]:
        """Take in the new state of an object, None if it is gone. Return the jobs that it was or is a part of."""
        before = self._objects[kind].pop(key, None)
        old, new = list(_names(key, before)), list(_names(key, value))
        if isinstance(before, Pod):
            for claim in _named_claims(key, before):
                remove_member(self._by_claim, claim, key)
        if isinstance(value, Pod):
            for claim in _named_claims(key, value):
                self._by_claim.setdefault(claim, {})[key] = value
        for name in old:
            remove_member(self.by_job, name, (kind, key))
        if value is not None:
            self._objects[kind][key] = value
            for name in new:
                self.by_job.setdefault(name, {})[kind, key] = value
        related = [one for name in dict.fromkeys((*old, *new)) for one in self._relink(name, value)]
        below = self._follow_terms(kind, key, value)
        # A job keeps the terms of an owner that is deleted before it.
        related += (name for pod in below if value for name in _names(pod, self._objects[Pod].get(pod)))
        return [*old, *new, *related]

    def _follow_terms(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> list[ObjectKey]:
        """Keep `owners` and `priority_classes` up to date, and return the pods whose lineage has changed."""
        if issubclass(kind, OwnerObject):
            return self.owners.set_owner(kind, key, value.metadata if value else None)
        if kind is PodGroup:
            group = value if isinstance(value, PodGroup) else None
            relay = group.metadata if group and is_relay(group.metadata) else queue_relay(group)
            return self.owners.set_relay(key, relay)
        if isinstance(value, Pod):
            self.owners.apply_pod(value)
        elif kind is Pod:
            self.owners.remove_pod(key)
        elif kind is Namespace:
            self.owners.set_namespace_queue(key.name, value.queue if isinstance(value, Namespace) else "")
        elif kind is PriorityClass:
            exchange(self.priority_classes, key.name, value if isinstance(value, PriorityClass) else None)
        return []

    def names(self) -> list[JobName]:
        """Return all that may be a job."""
        return list(dict.fromkeys((*self.by_job, *self._children)))

    def is_gang(self, name: JobName) -> bool:
        """Whether this is a JobSet, or a PodGroup with a Job that cannot start alone."""
        if name in self._children and name not in self._gangs and (name.kind != "PodGroup" or self._ties_jobs(name)):
            self._gangs.add(name)
        return name in self._gangs

    def is_in_gang(self, job: JobName) -> bool:
        """Whether a Job is only a part of a job."""
        return job in self._parents and self.is_gang(self._parents[job])

    def jobs_with(self, pod: ObjectKey) -> list[JobName]:
        """Return the names under which the job of a pod may be, the likeliest first."""
        names = list(_names(pod, self._objects[Pod].get(pod)))
        return [*(self._parents[one] for one in names if self.is_in_gang(one)), *names]

    def jobs_of(self, parent: JobName) -> list[tuple[WholeJob, list[Pod]]]:
        """Return the Jobs of a JobSet or a PodGroup, each with its pods."""
        return [
            (job, [one for one in self.of(name, Pod) if job.metadata.uid in {"", owner_uid(one.metadata)}])
            for name in sorted(self._children.get(parent, ()))
            for job in self.of(name, WholeJob)
        ]

    def groups_of(self, name: JobName) -> list[AnyPodGroup]:
        """Return the PodGroups of that name, whichever scheduler's they are."""
        found = (self.find(kind, *name.key) for kind in GROUP_KINDS.values())
        return [one for one in found if isinstance(one, AnyPodGroup)]

    def _ties_jobs(self, group: JobName) -> bool:
        # Volcano and KAI give every Job a group, and independent Jobs may share one.
        minimum, jobs = max(map(_minimum, self.groups_of(group)), default=0), self._children[group]
        if not minimum:
            return len(jobs) + len(self.of(group, Pod)) > 1
        return minimum > 1 and any(pods_at_start(job) < minimum for one in jobs for job in self.of(one, WholeJob))

    def _relink(self, name: JobName, value: KubernetesObject | None) -> list[JobName]:
        """Follow the parent of a Job, and return the other jobs that a change of this one concerns."""
        if name.kind != "Job":
            return sorted(self._children.get(name, ()))
        before = self._parents.get(name)
        after = _parent(name.key.namespace, value, before) if name in self.by_job else None
        exchange(self._parents, name, after)
        move_member(self._children, name, before, after)
        if before and before not in self._children:
            self._gangs.discard(before)
        # A second Job can make a gang of the first one's group.
        joined = self._children[after] if after and after != before else ()
        return [*filter(None, (before, after)), *islice(joined, 2)]

    def of[K: KubernetesObject](self, name: JobName, kind: type[K]) -> list[K]:
        """Return a job's objects of one kind, the oldest first."""
        found = (one for one in self.by_job.get(name, {}).values() if isinstance(one, kind))
        return sorted(found, key=lambda one: (one.metadata.creation_timestamp, one.metadata.name))

    def find[K: KubernetesObject](self, kind: type[K], namespace: str, name: str) -> K | None:
        """Return one object."""
        found = self._objects[kind].get(ObjectKey(namespace, name))
        return found if isinstance(found, kind) else None

    def naming(self, claim: ObjectKey) -> Iterable[Pod]:
        """Return the pods that name a ResourceClaim."""
        return self._by_claim.get(claim, {}).values()

    def group_of(self, namespace: str, pod: Pod) -> AnyPodGroup | None:
        """Return the PodGroup that the pod names, whichever scheduler's it is."""
        group = _group_key(pod)
        found = self.find(GROUP_KINDS[group.kind], namespace, group.name)
        return found if isinstance(found, AnyPodGroup) else None

    def cluster_queue(self, namespace: str, name: str) -> str:
        """Return the ClusterQueue of a LocalQueue, empty if there is none."""
        local = self.find(LocalQueue, namespace, name)
        return local.spec.cluster_queue if local else ""

    def classes(self) -> Iterator[DeviceClass]:
        """Yield the DeviceClasses."""
        return (one for one in self._objects[DeviceClass].values() if isinstance(one, DeviceClass))


def is_marked_by_kueue(meta: ObjectMeta) -> bool:
    """Whether a Workload stands for this pod, or is about to."""
    return not _KUEUE_LABELS.isdisjoint(meta.labels)


def owning_job(meta: ObjectMeta) -> OwnerReference | None:
    """Return the Job that owns an object."""
    return next((one for one in meta.owner_references if group_and_kind(one) == (JOB.group, JOB.kind)), None)


def owner_uid(meta: ObjectMeta) -> str:
    """Return the UID of the Job that owns an object, if any."""
    return owner.uid if (owner := owning_job(meta)) else ""


def _parent(namespace: str, value: KubernetesObject | None, known: JobName | None) -> JobName | None:
    """Return the parent of a Job, after a change of the Job or of one of its pods."""
    if isinstance(value, WholeJob):
        if (owner := value.metadata.controller) and owner_kind(owner) is JOBSET:
            return JobName(owner.kind, ObjectKey(namespace, owner.name))
        if is_marked_by_kueue(value.metadata):
            return None
        value = Pod(value.template.metadata, value.template.spec) if value.template else None
    if known or not isinstance(value, Pod) or is_marked_by_kueue(value.metadata):
        return known
    return JobName("PodGroup", ObjectKey(namespace, name)) if (name := _group_key(value).name) else None


def _minimum(group: AnyPodGroup) -> int:
    """Return how many pods have to start together, 0 if the group has no such number."""
    if isinstance(group, KubernetesPodGroup):
        return gang.min_count if (gang := group.spec.scheduling_policy.gang) else 1
    return 0 if isinstance(group, PodGroup) and group.spec.sub_groups else group.spec.min_member or 0


def _named_claims(key: ObjectKey, pod: Pod) -> set[ObjectKey]:
    names = (one.resource_claim_name for one in pod.spec.resource_claims)
    return {ObjectKey(key.namespace, name) for name in names if name and not is_tied_to_node(pod)}


def _group_key(pod: Pod) -> JobKey:
    """Return the group that a pod names, with an empty name if there is none."""
    meta = pod.metadata
    named = named_group(meta.namespace, meta.labels, meta.annotations)
    return named or JobKey(meta.namespace, pod.spec.scheduling_group.pod_group_name, KUBERNETES_GROUP)


def _names(key: ObjectKey, value: KubernetesObject | None) -> Iterator[JobName]:
    found: list[tuple[str, str]] = []
    if isinstance(value, BatchJob):
        found = [("Job", key.name)]
    elif isinstance(value, KueueWorkload):
        found = [("Job", job.name) if (job := owning_job(value.metadata)) else ("Workload", key.name)]
    elif isinstance(value, AnyPodGroup):
        found = [("PodGroup", key.name)]
    elif isinstance(value, Pod) and not is_tied_to_node(value):
        found = list(_names_of_pod(value))
    return (JobName(kind, ObjectKey(key.namespace, name)) for kind, name in found)


def _names_of_pod(pod: Pod) -> Iterator[tuple[str, str]]:
    meta, owner = pod.metadata, pod.metadata.controller
    if workload := meta.annotations.get(kueue.WORKLOAD_ANNOTATION) or meta.labels.get(kueue.GROUP_NAME_KEY):
        yield "Workload", workload
    if job := owning_job(meta):
        yield "Job", job.name
    elif is_marked_by_kueue(meta):
        return
    elif lifetime_by_kind(meta, None) is Lifetime.SERVICE:
        yield "Pod", meta.name
    elif group := _group_key(pod).name:
        yield "PodGroup", group
    elif owner and owner_kind(owner).plural and owner_kind(owner).grouped_by is not GroupedBy.POD:
        yield owner.kind, owner.name
    else:
        yield "Pod", meta.name
