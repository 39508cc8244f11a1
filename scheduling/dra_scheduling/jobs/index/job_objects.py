"""Takes in all objects but pods that jobs depend on: groups of any source, owners, classes and topologies."""

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.jobs.index.job_members import JobMembers
from dra_scheduling.jobs.index.service_replicas import ServiceReplicas, was_spare
from dra_scheduling.jobs.job import (
    COMPOSITE_GROUP,
    KUEUE_WORKLOAD,
    Job,
    JobKey,
)
from dra_scheduling.jobs.members.membership import (
    is_relay,
    queue_relay,
)
from dra_scheduling.jobs.pod_replacements import (
    replaces_alike,
)
from dra_scheduling.jobs.run_time_annotations import deadline_terms, time_terms
from dra_scheduling.jobs.sources.kai_podgroups import job_of_group
from dra_scheduling.jobs.sources.kubernetes_podgroups import KubernetesTrees
from dra_scheduling.jobs.sources.other_podgroups import job_of_other_group
from dra_scheduling.jobs.sources.unknown_group_fields import UnknownGroupFields
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_scheduling.model.crds.other_podgroups import OtherPodGroup
from dra_scheduling.model.crds.podgroups import GroupObject, JobObject, PodGroup, PriorityClass, Topology
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import (
    KubernetesGroup,
    KubernetesWorkload,
)
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import (
    BatchJob,
    Deployment,
    MetadataObject,
    OwnerObject,
    ScalableObject,
    StatefulSet,
)
from dra_scheduling.wire import key_of


class GroupDefinitions(ServiceReplicas, JobMembers, ABC):
    """The intake of objects. `JobIndex` derives the memberships and jobs that they change."""

    _described: dict[JobKey, Job]
    _unknown: UnknownGroupFields
    kubernetes: KubernetesTrees
    topologies: dict[str, Topology]

    @abstractmethod
    def set_owner(
        self, kind: type[OwnerObject], key: ObjectKey, meta: ObjectMeta | None, replicas: int | None = None
    ) -> None:
        """Take over the metadata of an owner of pods, or with None forget it."""

    @abstractmethod
    def _regroup(self, pods: Sequence[Pod]) -> None:
        """Derive the memberships of these pods again."""

    @abstractmethod
    def _settle(self, key: JobKey) -> None:
        """Derive a group's job again."""

    def apply(self, value: JobObject) -> ClusterEvent:
        """Take over an object. Only the watchers hear of it, since it concerns no pods but the members."""
        return self._set_object(type(value), key_of(value), value)

    def remove(self, kind: type[JobObject], key: ObjectKey) -> ClusterEvent:
        """Forget an object."""
        return self._set_object(kind, key, None)

    def set_job(self, key: JobKey, job: Job | None) -> None:
        """Take over the description of a group from any source, or with None forget it."""
        exchange(self._described, key, job and self._unknown.applied_to(job, self.kubernetes))
        self._settle(key)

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
            self.ordinals.set_stateful_set(key, is_ordered=value is not None and not is_parallel)
            self._settle_each(self.kueue.set_stateful_set(key, is_parallel=is_parallel))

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
            if is_new or was_spare(before) != was_spare(group):
                self._set_replicas(JobKey(*key))
                self._replaced_otherwise(self._members.get(JobKey(*key), ()))
                self.touch_group(JobKey(*key))
                self._regroup(self._pods(self._lifecycles.helpers_of(JobKey(*key))))
            if not (before and group):
                self._regroup(self._pods(self._leftovers.pods_of(JobKey(*key))))

    def _set_other_group(self, key: JobKey, group: OtherPodGroup | None) -> None:
        before = self._exchange_group(key, group)
        reads_project = self._owners.reads_project(key.namespace)
        self.set_job(key, job_of_other_group(group, reads_project=reads_project) if group else None)
        if not (before and group):
            self._regroup(self._pods(self._leftovers.pods_of(key)))

    def _set_kueue_workload(self, key: ObjectKey, workload: KueueWorkload | None) -> None:
        self._exchange_group(JobKey(*key, KUEUE_WORKLOAD), workload)
        pods, jobs = self.kueue.set_workload(key, workload)
        self._regroup(self._pods(pods))
        self._settle_each(jobs)

    def _set_kubernetes_group(self, key: JobKey, group: KubernetesGroup | None) -> None:
        self._exchange_group(key, group)
        before = self.kubernetes.root_of(key)
        if self.kubernetes.set_group(key, group):
            self._describe((key, before))
            moved = self._members.get(before, ()) if key.kind == COMPOSITE_GROUP else ()
            self._regroup(self._pods({*moved, *self.kubernetes.pods.get(key, ())}))

    def _describe_again(self, key: JobKey) -> None:
        """Read the labels of another system's group again."""
        if isinstance(group := self.groups.get(key), OtherPodGroup):
            self._set_other_group(key, group)
        elif isinstance(group, KubernetesGroup):
            self._set_kubernetes_group(key, group)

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

    def _describe(self, groups: Iterable[JobKey]) -> None:
        for key in sorted({one for group in groups for one in (group, self.kubernetes.root_of(group))}):
            self.touch_group(key)
            self.set_job(key, self.kubernetes.job(key))

    def _exchange_group(self, key: JobKey, group: GroupObject | None) -> GroupObject | None:
        before = exchange(self.groups, key, group)
        self._unknown.set_group(key, group)
        old, new = (time_terms(one.metadata.annotations if one else {}) for one in (before, group))
        if old != new:
            self.retime(self._members.get(key, ()))
        return before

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

    def _settle_each(self, keys: Collection[JobKey]) -> None:
        for key in sorted(keys) if keys else ():
            self._settle(key)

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
