"""Reads Kubernetes' own groups into jobs. A tree of CompositePodGroups is one job, and its PodGroups are the leaves."""

from bisect import bisect_left, insort
from collections.abc import Callable, Collection, Iterator
from itertools import filterfalse

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.jobs.job import (
    COMPOSITE_GROUP,
    KUBERNETES_GROUP,
    NEVER_STALE,
    ONE_POD,
    DisruptionMode,
    Job,
    JobKey,
    MemberGroup,
)
from dra_scheduling.jobs.members.membership import Membership
from dra_scheduling.jobs.owners.job_labels import NO_TERMS, OwnerTerms
from dra_scheduling.jobs.sources.kai_podgroups import invalid_group
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import TopologyConstraint
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import CompositePodGroup, KubernetesGroup
from dra_scheduling.model.pods import Pod, claim_key

MOST_LEVELS = 4
INNER = "composite/"
"""Begins the names of inner subgroups, since a CompositePodGroup may have the name of a PodGroup."""


def object_of(job: Job, subgroup: str) -> JobKey:
    """Return the group that a subgroup of a tree stands for."""
    kind = COMPOSITE_GROUP if subgroup.startswith(INNER) else KUBERNETES_GROUP
    return JobKey(job.key.namespace, subgroup.removeprefix(INNER), kind)


class KubernetesTrees:
    """The groups and Workloads of Kubernetes, which may arrive in any order."""

    def __init__(self, reads_project: Callable[[str], bool]) -> None:
        self._reads_project = reads_project
        self._groups: dict[JobKey, KubernetesGroup] = {}
        self._alone: dict[JobKey, Job] = {}
        # A tree is built again for each group that joins it, so that must take little more than copying a list.
        self._children: dict[JobKey, list[JobKey]] = {}
        """Sorted."""
        self._leaves: dict[JobKey, MemberGroup] = {}
        """The PodGroups that are valid, as subgroups."""
        self._workloads: dict[ObjectKey, OwnerTerms] = {}
        self._made_from: dict[ObjectKey, set[JobKey]] = {}
        self._named: dict[ObjectKey, JobKey] = {}
        self.pods: dict[JobKey, set[ObjectKey]] = {}
        """The pods that name each PodGroup."""

    def set_pod(self, key: ObjectKey, group: str) -> None:
        """Note which PodGroup a pod names; none if that is empty."""
        if group or self._named:
            named = JobKey(key.namespace, group, KUBERNETES_GROUP) if group else None
            move_member(self.pods, key, exchange(self._named, key, named), named)

    def named_by(self, pod: Pod) -> Job | None:
        """Return the PodGroup that the pod names, by itself. It holds the group's claims, whatever the pod's job is."""
        name = pod.spec.scheduling_group.pod_group_name
        return self._alone.get(JobKey(pod.metadata.namespace, name, KUBERNETES_GROUP)) if name else None

    def claims_of(self, pod: Pod) -> dict[ObjectKey, str]:
        """Return the claims that the pod has through its PodGroup, each with the group's UID."""
        group = self.named_by(pod)
        if group is None:
            return {}
        keys = (claim_key(pod, entry.name) for entry in pod.spec.resource_claims if entry in group.claims)
        return dict.fromkeys(filter(None, keys), group.uid)

    def members_of(self, group: ObjectKey) -> Collection[ObjectKey]:
        """Return the pods that name the PodGroup."""
        return self.pods.get(JobKey(*group, KUBERNETES_GROUP), ())

    def in_tree(self, member: Membership) -> Membership:
        """Return the membership in the root, for a member of a PodGroup that has a parent."""
        root = self.root_of(member.job) if member.job.kind == KUBERNETES_GROUP else member.job
        return member if root == member.job else Membership(root, subgroup=member.job.name)

    def root_of(self, key: JobKey) -> JobKey:
        """Return the topmost ancestor, which need not exist; of a cycle, the first by name."""
        path = self.path(key)
        again = _parent(self._groups.get(path[-1]))
        return path[-1] if again is None else min(path[path.index(again) :])

    def path(self, key: JobKey) -> list[JobKey]:
        """Return the group and its ancestors, each once."""
        path = {key: None}
        while (parent := _parent(self._groups.get(key))) is not None and parent not in path:
            path[parent], key = None, parent
        return list(path)

    def job(self, key: JobKey) -> Job | None:
        """Return the job of a root, None for any other key."""
        job = self._alone.get(key) if self.root_of(key) == key else None
        if job is None or key not in self._children:
            return job
        fault = next(self._faults(key, key, 1), None)
        return replace(job, root=ONE_POD if fault else self._tree(key, ""), fault=fault)

    def set_group(self, key: JobKey, group: KubernetesGroup | None) -> bool:
        """Take over a group, or with None forget it; return whether more than its status has changed."""
        before, job = exchange(self._groups, key, group), self._alone.pop(key, None)
        self._move(key, _parent(before), _parent(group))
        self._leaves.pop(key, None)
        move_member(self._made_from, key, _workload(before) if before else None, _workload(group) if group else None)
        if group is None:
            return before is not None
        workload = self._workloads.get(_workload(group), NO_TERMS)
        self._alone[key] = job_of_kubernetes_group(group, workload, reads_project=self._reads_project(key.namespace))
        if key.kind == KUBERNETES_GROUP and self._alone[key].fault is None:
            self._leaves[key] = replace(self._alone[key].root, name=key.name)
        return before is None or (before.spec, job) != (group.spec, self._alone[key])

    def set_workload(self, key: ObjectKey, meta: ObjectMeta | None) -> list[JobKey]:
        """Take over a Workload's metadata, or with None forget it; return the groups that this changes."""
        exchange(self._workloads, key, None if meta is None else OwnerTerms.of(meta))
        return [one for one in sorted(self._made_from.get(key, ())) if self.set_group(one, self._groups[one])]

    def _move(self, key: JobKey, before: JobKey | None, parent: JobKey | None) -> None:
        if before is not None and before != parent:
            del self._children[before][bisect_left(self._children[before], key)]
            if not self._children[before]:
                del self._children[before]
        if parent is not None and before != parent:
            insort(self._children.setdefault(parent, []), key)

    def _faults(self, root: JobKey, key: JobKey, level: int) -> Iterator[Refusal]:
        if level > MOST_LEVELS:
            yield invalid_group(root, f"its groups form a cycle or more than {MOST_LEVELS} levels")
        elif fault := self._alone[key].fault:
            yield fault
        else:
            children = self._children.get(key, ())
            for child in children if level == MOST_LEVELS else filterfalse(self._leaves.__contains__, children):
                yield from self._faults(root, child, level + 1)

    def _tree(self, key: JobKey, name: str) -> MemberGroup:
        below = [self._leaves.get(one) or self._tree(one, INNER + one.name) for one in self._children.get(key, ())]
        return replace(self._alone[key].root, name=name, children=tuple(below))


def _parent(group: KubernetesGroup | None) -> JobKey | None:
    if group is None or not group.spec.parent_composite_pod_group_name:
        return None
    return JobKey(group.metadata.namespace, group.spec.parent_composite_pod_group_name, COMPOSITE_GROUP)


def _workload(group: KubernetesGroup) -> ObjectKey:
    return ObjectKey(group.metadata.namespace, group.spec.workload_name)


def job_of_kubernetes_group(group: KubernetesGroup, workload: OwnerTerms, *, reads_project: bool) -> Job:
    """Return the job that the group is without its relatives. Its queue is empty unless a label names it."""
    meta, spec = group.metadata, group.spec
    key, terms = JobKey(meta.namespace, meta.name, KIND_NAMES[type(group)]), OwnerTerms.of(meta).below(workload)
    mode, problem = spec.disruption_mode, _problem(group)
    is_whole = mode == "PodGroup" if isinstance(mode, str) else mode.all is not None
    level = next((one.key for one in spec.scheduling_constraints.topology), "")
    return Job(
        key=key,
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=terms.queue_name(reads_project=reads_project),
        priority=spec.priority or 0,
        priority_class=spec.priority_class_name if spec.priority is None or spec.priority >= SYSTEM_PRIORITY else None,
        names_priority=True,
        preemptibility=terms.preemptibility,
        preemption_policy=spec.preemption_policy,
        root=MemberGroup(
            minimum=_minimum(group), is_whole=is_whole, constraint=TopologyConstraint(required_topology_level=level)
        ),
        disruption=DisruptionMode.ALL if is_whole else DisruptionMode.SINGLE,
        claims=spec.resource_claims,
        preemption_delay=terms.delay_seconds,
        # In Kubernetes the minimum holds only at the start.
        staleness_grace=NEVER_STALE if terms.grace_seconds is None else terms.grace_seconds,
        fault=invalid_group(key, problem) if problem else None,
    )


def _minimum(group: KubernetesGroup) -> int:
    gang = group.spec.scheduling_policy.gang
    if gang is None:
        return 1
    return gang.min_group_count if isinstance(group, CompositePodGroup) else gang.min_count


def _problem(group: KubernetesGroup) -> str:
    spec, policy = group.spec, group.spec.scheduling_policy
    if (policy.basic is None) == (policy.gang is None):
        return "schedulingPolicy must be either basic or gang"
    if _minimum(group) < 1:
        return f"{'minGroupCount' if isinstance(group, CompositePodGroup) else 'minCount'} must be at least 1"
    if len(spec.scheduling_constraints.topology) > 1:
        return "only one topology key is supported"
    return ""
