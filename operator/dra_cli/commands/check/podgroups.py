"""PodGroups that can never start, pods that miss their group, and topology levels that nodes do not have."""

from collections import Counter
from collections.abc import Iterable

from dra_cli.commands.check.findings import Remarks, error, warning, warnings_of
from dra_cli.emulation.ignored_metadata import PRIORITY_CLASS_PATH, priority_class_faults, time_faults
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.cluster import Cluster
from dra_scheduling.gangs.topology_domains import named_levels
from dra_scheduling.jobs.ignored_topology import ignored_levels
from dra_scheduling.jobs.job import KUBERNETES_GROUP, POD_GROUP, Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.membership import GroupSource
from dra_scheduling.jobs.staleness import progress
from dra_scheduling.model.crds.other_podgroups import OtherPodGroup, VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import (
    POD_GROUP_ANNOTATION,
    QUEUE_LABEL,
    JobObject,
    PodGroup,
    Topology,
    TopologyConstraint,
)
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import KubernetesGroup
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import OwnerObject
from dra_scheduling.wire import KubernetesObject, key_of

SHOWN = 3
NAMED_AT = {POD_GROUP: f'$.metadata.annotations["{POD_GROUP_ANNOTATION}"]', KUBERNETES_GROUP: "$.spec.schedulingGroup"}


def cluster_of_jobs(manifests: LoadedManifests, *also: type[KubernetesObject]) -> Cluster:
    """Return a cluster with the pods of the input and what their jobs follow from."""
    settings = manifests.settings
    cluster = Cluster(settings.scheduler_names, settings.features, opt_in=settings.opt_in)
    cluster.queue_gate.share(settings.shared_queues)
    return with_jobs(cluster, manifests.objects, *also)


def cluster_with_jobs(
    objects: Iterable[KubernetesObject],
    scheduler_names: frozenset[str],
    *also: type[KubernetesObject],
    features: Features = DEFAULT_FEATURES,
) -> Cluster:
    """Return the same for any objects."""
    return with_jobs(Cluster(scheduler_names, features), objects, *also)


def with_jobs(cluster: Cluster, objects: Iterable[KubernetesObject], *also: type[KubernetesObject]) -> Cluster:
    """Return the cluster, once it has taken in the pods among the objects and what their jobs follow from."""
    for value in objects:
        if isinstance(value, (JobObject, OwnerObject, Pod, Namespace, *also)):
            cluster.apply(value)
    return cluster


def awaits_derived_group(jobs: JobIndex, pod: Pod) -> bool:
    """Whether the pod's workload makes a gang of it, and the operator has not written that PodGroup yet."""
    member = jobs.membership(pod)
    return member is not None and member.source is GroupSource.OWNER and jobs.get(member.job) is None


class GroupChecks:
    """The checks of groups. An object that the input lacks may exist in the cluster, so that is only a warning."""

    def __init__(self, manifests: LoadedManifests) -> None:
        self._cluster = cluster_of_jobs(manifests)
        self.jobs = self._cluster.jobs
        self._nodes = manifests.of(Node)
        self._has_pods = bool(manifests.of(Pod))

    def remarks(self, value: KubernetesObject) -> Remarks:
        """Yield what is wrong or suspicious in a PodGroup or a Topology."""
        if isinstance(value, Topology):
            for number, level in enumerate(value.spec.levels):
                yield from self._label_remarks([level.node_label], f"$.spec.levels[{number}].nodeLabel")
        elif isinstance(value, PodGroup | KubernetesGroup | OtherPodGroup):
            yield from warnings_of(time_faults(value.metadata))
            yield from _phase_remarks(value)
            if isinstance(value, PodGroup) and value.spec.scheduling_backoff == 1:
                yield warning("$.spec.schedulingBackoff", "this has no effect: the group is tried until it is placed")
            job = self.jobs.get(JobKey(*key_of(value), KIND_NAMES[type(value)]))
            if job is not None and job.fault is not None:
                yield (warning if job.fault.reason == UNKNOWN_FIELD else error)(
                    "$.spec", job.fault.message, job.fault.reason
                )
            elif job is not None:
                yield from self._member_remarks(job)
                if isinstance(value, PodGroup) and not value.metadata.owner_references:
                    name, classes = value.spec.priority_class_name, self.jobs.priority_classes
                    yield from warnings_of(priority_class_faults(name, PRIORITY_CLASS_PATH, classes))
                for constraint, path in _constraints(value, job).items():
                    yield from self._constraint_remarks(constraint, path)

    def pod_remarks(self, pod: Pod) -> Remarks:
        """Yield the topology of a pod that its job ignores, and why a pending pod cannot join the group it names."""
        member = self.jobs.membership(pod)
        if pod.spec.scheduler_name in self._cluster.scheduler_names and (own := self.jobs.job_of(pod)).fault is None:
            for name, level in ignored_levels(own, self.jobs.leaf_of(own, pod), pod):
                message = f'"{level}" is ignored: {own.key} has no such constraint; set it on the workload or the group'
                yield warning(f'$.metadata.annotations["{name}"]', message)
        if member is None or pod.spec.node_name:
            return
        key, job = member.job, self.jobs.get(member.job)
        if key.kind == POD_GROUP and pod.spec.scheduling_group.pod_group_name:
            yield warning("$.spec.schedulingGroup", f"this is ignored, because the pod also belongs to {key}")
        if job is None and member.source in {GroupSource.USER, GroupSource.ADMISSION}:
            path = NAMED_AT.get(key.kind, "$.metadata")
            other = next((one for one in self.jobs.groups if one[1:] == key[1:]), None)
            hint = f"; {other} is in another namespace, which a pod cannot join" if other else ""
            yield warning(path, f"{key} is not in the input, and the pod waits until it exists{hint}")
        elif job is not None and member.source is GroupSource.USER:
            if (queue := pod.metadata.labels.get(QUEUE_LABEL, job.queue)) != job.queue:
                path = f'$.metadata.labels["{QUEUE_LABEL}"]'
                yield warning(path, f'"{queue}" is ignored, because {key} is in queue {job.queue}')
            leaves = [one.name for one in job.root.leaves()]
            if (leaf := self.jobs.leaf_of(job, pod)) not in leaves:
                yield error("$.metadata.labels", f'{key} has no leaf subgroup "{leaf}", only {in_short(leaves, SHOWN)}')

    def _member_remarks(self, job: Job) -> Remarks:
        members = self.jobs.members(job)
        counts = Counter(self.jobs.leaf_of(job, pod) for pod in members)
        if not members and self._has_pods and job.is_gang:
            yield warning("$.metadata.name", "no pod of the input belongs to this group")
        elif members and not job.root.is_satisfied(counts + self.jobs.completed_and_gone(job)):
            found = progress(self.jobs, job, "", members)
            yield warning("$.spec", f"the minimum is above the members: only {found} exist, so none of them starts")

    def _constraint_remarks(self, constraint: TopologyConstraint, path: str) -> Remarks:
        levels = named_levels(self._cluster, constraint)
        if isinstance(levels, str):
            yield (error if constraint.topology in self.jobs.topologies else warning)(path, levels)
        elif constraint.preferred_topology_level and not levels.preferred:
            yield warning(path, "the preferred level has no effect: it is not narrower than the required one")
        elif not constraint.topology:
            yield from self._label_remarks(levels.labels, path)

    def _label_remarks(self, labels: Iterable[str], path: str) -> Remarks:
        for label in labels:
            without = [node.name for node in self._nodes if label not in node.metadata.labels]
            if without and len(without) == len(self._nodes):
                yield warning(path, f"no node has the label {label}, so none is in a domain")
            elif without:
                share = f"{len(without)} of {len(self._nodes)} nodes"
                yield warning(path, f"{share} lack the label {label} and are in no domain: {in_short(without, SHOWN)}")


def _phase_remarks(group: PodGroup | KubernetesGroup | OtherPodGroup) -> Remarks:
    is_of_job = any(one.api_version.startswith("batch.volcano.sh/") for one in group.metadata.owner_references)
    if is_of_job and isinstance(group, VolcanoPodGroup) and group.status.phase in {"", "Pending"}:
        remedy = "keep Volcano's scheduler running, since this one does not write the phase"
        yield warning("$.status.phase", f"Volcano creates the Job's pods only in the phase Inqueue; {remedy}")


def _constraints(group: PodGroup | KubernetesGroup | OtherPodGroup, job: Job) -> dict[TopologyConstraint, str]:
    """Return each constraint of the group once, with a path at which it is written."""
    if isinstance(group, KubernetesGroup):
        found = {job.root.constraint: "$.spec.schedulingConstraints"}
    elif not isinstance(group, PodGroup):
        found = {job.root.constraint: "$.metadata.annotations"}
    else:
        found = {job.root.constraint: "$.spec.topologyConstraint"}
        for number, one in enumerate(group.spec.sub_groups):
            found.setdefault(one.topology_constraint, f"$.spec.subGroups[{number}].topologyConstraint")
    return {constraint: path for constraint, path in found.items() if constraint.is_set}
