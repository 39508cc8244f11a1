"""The pods that a Deployment, StatefulSet, DaemonSet, Job or any other workload would create, and their labels.

Pods that are in the input already count: only the missing ones are made.

All stages of a new workload are created at once, to show whether they fit. The exception is a replicated job that waits
for one with devices to complete.
"""

import json
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping

import msgspec
from msgspec.structs import replace

from dra_cli.emulation.gang_labels import GangController
from dra_cli.emulation.storage.volume_claim_templates import (
    VolumeTemplates,
    ephemeral_templates,
    stateful_templates,
    with_stateful_volumes,
)
from dra_cli.manifests.api_validation.metadata_fields import LABELS_AND_ANNOTATIONS
from dra_cli.manifests.api_validation.pod_fields import pod_spec
from dra_cli.manifests.names_and_uids import SUFFIX_LENGTH, mapping_of, metadata_of, uid_of, with_uid
from dra_cli.manifests.pod_templates import WorkloadPodTemplate, count_in, pod_templates
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.jobs.families.kubeflow import JOB_ROLE, REPLICA_TYPE
from dra_scheduling.jobs.families.ray import RAY_GROUP, RAY_HEAD
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.model.base import ObjectMeta, OwnerReference, Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, Toleration
from dra_scheduling.model.pods import Node, NodeAffinity, Pod, PodSpec
from dra_scheduling.model.workloads import ReplicaSet
from dra_scheduling.wire import InvalidObjectError, read_as

ENDED = ("Complete", "Completed", "Succeeded", "Failed")
DAEMON_TOLERATIONS = tuple(
    Toleration(key=f"node.kubernetes.io/{key}", operator="Exists", effect=effect)
    for key, effect in (
        ("not-ready", "NoExecute"),
        ("unreachable", "NoExecute"),
        ("disk-pressure", "NoSchedule"),
        ("memory-pressure", "NoSchedule"),
        ("pid-pressure", "NoSchedule"),
        ("unschedulable", "NoSchedule"),
    )
)
POD_TEMPLATE_HASH = "pod-template-hash"
REVISION_HASH = "controller-revision-hash"
_JOB = {"job-name": "{owner.name}", "controller-uid": "{owner.uid}"}
_OF_TEMPLATE: Mapping[str, Mapping[str, str]] = {
    "Deployment": {POD_TEMPLATE_HASH: "{hash}"},
    "StatefulSet": {REVISION_HASH: "{owner.name}-{hash}"},
    "DaemonSet": {REVISION_HASH: "{hash}"},
    "Job": _JOB | {f"batch.kubernetes.io/{key}": value for key, value in _JOB.items()},
    "JobSet": {"jobset.sigs.k8s.io/jobset-name": "{owner.name}", "jobset.sigs.k8s.io/replicatedjob-name": "{role}"},
    "LeaderWorkerSet": {"leaderworkerset.sigs.k8s.io/name": "{owner.name}"},
}


class Workload(msgspec.Struct, frozen=True, kw_only=True):
    """An object of any kind that holds pod templates."""

    kind: str
    metadata: ObjectMeta
    raw: Mapping[str, object]
    templates: tuple[WorkloadPodTemplate, ...]

    @property
    def key(self) -> ObjectKey:
        """Namespace and name."""
        return ObjectKey(self.metadata.namespace, self.metadata.name)

    @property
    def subject(self) -> str:
        """Kind, namespace and name, for messages."""
        return f"{self.kind} {self.key}"

    @property
    def as_owner(self) -> OwnerReference:
        """The reference that objects have which it controls."""
        uid = self.metadata.uid or uid_of(self.kind, *self.key)
        return OwnerReference(str(self.raw.get("apiVersion")), self.kind, self.key.name, uid, controller=True)

    @property
    def first_ordinal(self) -> int:
        """The number of the first pod, which a StatefulSet can set."""
        start = mapping_of(mapping_of(self.raw.get("spec")).get("ordinals")).get("start")
        return start if isinstance(start, int) else 0

    @property
    def is_finished(self) -> bool:
        """Whether a Job, a JobSet or a job of Kubeflow has ended."""
        conditions = mapping_of(self.raw.get("status")).get("conditions")
        listed = map(mapping_of, conditions if isinstance(conditions, list) else ())
        return any(one.get("type") in ENDED and one.get("status") == "True" for one in listed)

    @property
    def is_suspended(self) -> bool:
        """Whether it makes no pods until it is resumed."""
        return not self.is_finished and all(one.is_suspended for one in self.templates)

    @property
    def most_pods(self) -> int:
        """How many pods there can be now. A Job that a cluster runs has its active ones, and those after a back-off."""
        status, spec = mapping_of(self.raw.get("status")), mapping_of(self.raw.get("spec"))
        if self.kind != "Job":
            return sys.maxsize
        active, succeeded = count_in(status, "active", 0), count_in(status, "succeeded", 0)
        # Without completions, the first success ends the creation of pods.
        left = max(count_in(spec, "completions", 0 if succeeded else sys.maxsize) - succeeded, active)
        retries = count_in(status, "failed", 0) and not status.get("failedIndexes")
        return left if retries or "active" not in status else active

    def complete_jobs(self, template: WorkloadPodTemplate) -> tuple[int, int]:
        """Return how many Jobs of a JobSet's replicated job have succeeded, and of how many; else 0 of 1."""
        parts = mapping_of(self.raw.get("status")).get("replicatedJobsStatus")
        for status in map(mapping_of, parts if isinstance(parts, list) else ()):
            if status.get("name") == template.role and template.holders[1:] and template.count:
                return count_in(status, "succeeded", 0), count_in(template.holders[1], "replicas", 1)
        return 0, 1

    def has_finished(self, template: WorkloadPodTemplate) -> bool:
        """Whether the template is that of a JobSet's replicated job whose Jobs have all succeeded."""
        succeeded, replicas = self.complete_jobs(template)
        return succeeded >= replicas

    def awaits_devices(self, template: WorkloadPodTemplate) -> bool:
        """Whether the template is that of a JobSet's stage that follows one with devices, which it may take over."""
        entries = template.holders[1].get("dependsOn") if template.holders[1:] else None
        awaited = map(mapping_of, entries if isinstance(entries, list) else ())
        names = [one.get("name") for one in awaited if one.get("status") == "Complete"]
        earlier = (one for one in self.templates if one.role in names and not self.has_finished(one))
        return any(_asks_for_devices(_pattern(self, one, [])[0]) for one in earlier)

    @property
    def selected_labels(self) -> Mapping[str, object]:
        """The labels that the workload looks for."""
        selector = mapping_of(mapping_of(self.raw.get("spec")).get("selector"))
        return mapping_of(selector.get("matchLabels")) or selector

    def selects(self, pod: Pod) -> bool:
        """Whether the labels of the pod are those that the workload looks for."""
        labels = self.selected_labels
        return bool(labels) and all(pod.metadata.labels.get(key) == value for key, value in labels.items())


def workload_of(raw: Mapping[str, object]) -> Workload | None:
    """Return the workload that an object of any kind is; None where it holds no pod template.

    Raises `InvalidObjectError`.
    """
    kind = str(raw.get("kind"))
    try:
        templates = pod_templates(raw)
    except InvalidObjectError as error:
        subject = f"{kind} {metadata_of(raw).get('namespace')}/{metadata_of(raw).get('name')}"
        raise InvalidObjectError(subject, error.path, error.problem) from error
    if not templates:
        return None
    return Workload(kind=kind, metadata=read_as(_Named, raw).metadata, raw=raw, templates=templates)


class PodMaker:
    """The controllers of all workloads of an input, which create their pods.

    Attributes:
        custom_workloads: the RayClusters and PodGangs that were created on the way to pods.
        replica_sets: those that Deployments have created. Default spread constraints select by them.
        volume_templates: by pod, the templates of the PersistentVolumeClaims that are created for it.
    """

    def __init__(
        self,
        workloads: Iterable[Workload],
        pods: Iterable[Pod],
        nodes: Iterable[Node],
        scheduler_names: frozenset[str],
        owners: Iterable[ObjectMeta] = (),
    ) -> None:
        """`owners` are further controllers, which create no pods here."""
        workloads = tuple(workloads)
        self._scheduler_names = scheduler_names
        self.custom_workloads: list[Mapping[str, object]] = []
        self.replica_sets: list[ReplicaSet] = []
        self.volume_templates: dict[ObjectKey, VolumeTemplates] = {}
        self._nodes = tuple(nodes)
        self._own: dict[tuple[str, str, str], list[Pod]] = {}
        self._parents = {_owner(workload.metadata) for workload in workloads} | set(map(_owner, owners))
        namespaces = {workload.metadata.namespace for workload in workloads}
        self._pods = [one for one in pods if one.metadata.namespace in namespaces]
        self._names = {pod.key for pod in self._pods}
        staying = [(index, pod.metadata) for index, pod in enumerate(self._pods) if _stays(pod)]
        self._by_owner = grouped((_owner(meta), index) for index, meta in staying)
        self._by_label = grouped(
            ((meta.namespace, *label), index) for index, meta in staying for label in meta.labels.items()
        )

    def count_of(self, workload: Workload) -> int:
        """Return how many pods are missing, without making any. Raises `InvalidObjectError`."""
        if (present := self._present(workload)) is None:
            return 0
        if workload.kind == "DaemonSet":
            return len(self._unserved(_daemon_pattern(workload, present)[0], present))
        return sum(missing for _, _, missing in self._missing(workload, present))

    def pods_of(self, workload: Workload) -> Iterator[Pod]:
        """Yield the pods that are missing. Raises `InvalidObjectError` for a template that makes no pod."""
        if (present := self._present(workload)) is None:
            return
        if workload.kind == "DaemonSet":
            yield from self._one_a_node(workload, present)
            return
        gangs = GangController(workload.as_owner, workload.raw)
        for template, count, missing in self._missing(workload, present):
            for index, pod in enumerate(self._copies(workload, template, missing, present), count - missing):
                yield gangs.adopt(pod, template, index)
        self.custom_workloads += gangs.created.values()

    def _present(self, workload: Workload) -> list[Pod] | None:
        """Return the pods that the workload has already; None if it creates none."""
        me = (workload.key.namespace, workload.kind, workload.key.name)
        # A workload that has created another (a Deployment its ReplicaSets) leaves the pods to that one.
        if me in self._parents or workload.is_finished:
            return None
        if me not in self._own:
            labels = ((me[0], key, value) for key, value in workload.selected_labels.items() if isinstance(value, str))
            with_rarest_label = min((self._by_label.get(one, []) for one in labels), key=len, default=[])
            possible = (self._pods[index] for index in sorted({*self._by_owner.get(me, ()), *with_rarest_label}))
            self._own[me] = [pod for pod in possible if _is_of(pod, workload, me)]
        return self._own[me]

    @staticmethod
    def _missing(workload: Workload, present: list[Pod]) -> Iterator[tuple[WorkloadPodTemplate, int, int]]:
        """Yield the templates that lack pods, with how many they should have and how many they lack."""
        by_role = Counter(map(_role_of, present))
        own = [by_role.pop(template.role.lower() or RAY_HEAD, 0) for template in workload.templates]
        left = by_role.total()
        for template, there in zip(workload.templates, own, strict=True):
            is_due = not workload.has_finished(template) and not workload.awaits_devices(template)
            count = min(template.count, workload.most_pods) if is_due else 0
            wanted = max(count - there, 0)
            missing, left = max(wanted - left, 0), max(left - wanted, 0)
            if missing:
                yield template, count, missing

    def _copies(
        self, workload: Workload, template: WorkloadPodTemplate, count: int, present: list[Pod]
    ) -> Iterator[Pod]:
        pattern, ephemeral = _pattern(workload, template, present)
        stateful = stateful_templates(workload.raw.get("spec"), workload.subject)
        if workload.kind == "Deployment":
            pattern = self._in_replica_set(workload, pattern)
        prefix = f"{workload.key.name}-{template.role}" if template.role else workload.key.name
        number = workload.first_ordinal
        for _ in range(count):
            while ObjectKey(workload.key.namespace, f"{prefix}-{number}") in self._names:
                number += 1
            name = f"{prefix}-{number}"
            pod = _labelled(pattern, identity_labels(workload.kind, mapping_of(workload.raw.get("spec")), name, number))
            yield with_stateful_volumes(self._named(pod, name, {**ephemeral, **stateful}), stateful)

    def _in_replica_set(self, deployment: Workload, pattern: Pod) -> Pod:
        """Return the pod as controlled by the ReplicaSet that the Deployment creates for its template."""
        revision = pattern.metadata.labels[POD_TEMPLATE_HASH]
        spec = read_as(ReplicaSet, deployment.raw).spec
        selector = replace(spec.selector, match_labels={**spec.selector.match_labels, POD_TEMPLATE_HASH: revision})
        name = f"{deployment.key.name}-{revision}"
        metadata = ObjectMeta(name=name, namespace=deployment.key.namespace, owner_references=(deployment.as_owner,))
        made = with_uid(ReplicaSet(metadata, replace(spec, selector=selector)))
        self.replica_sets.append(made)
        owner = OwnerReference("apps/v1", "ReplicaSet", name, made.metadata.uid, controller=True)
        return replace(pattern, metadata=replace(pattern.metadata, owner_references=(owner,)))

    def _one_a_node(self, workload: Workload, present: list[Pod]) -> Iterator[Pod]:
        pattern, ephemeral = _daemon_pattern(workload, present)
        for node in self._unserved(pattern, present):
            # Another scheduler has nothing to choose, so its pod is bound at once.
            is_ours = pattern.spec.scheduler_name in self._scheduler_names
            spec = pinned(pattern.spec, node.name) if is_ours else replace(pattern.spec, node_name=node.name)
            yield self._named(replace(pattern, spec=spec), f"{workload.key.name}-{node.name}", ephemeral)

    def _unserved(self, pattern: Pod, present: list[Pod]) -> list[Node]:
        served = {pod.spec.node_name for pod in present}
        return [node for node in self._nodes if node.name not in served and static_refusal(pattern, node) is None]

    def _named(self, pattern: Pod, name: str, volumes: VolumeTemplates) -> Pod:
        key = ObjectKey(pattern.metadata.namespace, name)
        self._names.add(key)
        self.volume_templates[key] = volumes
        return replace(pattern, metadata=replace(pattern.metadata, name=name))


def template_labels(owner: OwnerReference, template: WorkloadPodTemplate, present: Iterable[Pod]) -> dict[str, str]:
    """Return the labels of all pods of one template.

    The hash changes with the template, but is not Kubernetes' own. Pods that join `present` ones get the newest's.
    """
    digest = uid_of(json.dumps(template.raw, sort_keys=True, default=str)).replace("-", "")[:SUFFIX_LENGTH]
    patterns = _OF_TEMPLATE.get(owner.kind, {})
    labels = {key: value.format(owner=owner, role=template.role, hash=digest) for key, value in patterns.items()}
    newest = max(present, key=lambda pod: (pod.metadata.creation_timestamp, pod.key), default=None)
    known = {} if newest is None else newest.metadata.labels
    return labels | {key: known[key] for key in (POD_TEMPLATE_HASH, REVISION_HASH) if key in known}


def identity_labels(kind: str, spec: Mapping[str, object], pod_name: str, ordinal: int) -> dict[str, str]:
    """Return the labels that tell the pods of a StatefulSet or an Indexed Job apart; none for other kinds."""
    if kind == "Job" and spec.get("completionMode") == "Indexed":
        return {"batch.kubernetes.io/job-completion-index": str(ordinal)}
    if kind != "StatefulSet":
        return {}
    return {"statefulset.kubernetes.io/pod-name": pod_name, "apps.kubernetes.io/pod-index": str(ordinal)}


class _Named(Value, frozen=True):
    metadata: ObjectMeta


def _pattern(workload: Workload, template: WorkloadPodTemplate, present: list[Pod]) -> tuple[Pod, VolumeTemplates]:
    """Return the pod that all pods of the template are copies of, and the templates of its ephemeral volumes."""
    wanted = metadata_of(template.raw)
    raw = {
        "metadata": {"name": "pattern", "labels": wanted.get("labels"), "annotations": wanted.get("annotations")},
        "spec": mapping_of(template.raw.get("spec")),
    }
    try:
        pod = read_as(Pod, raw)
    except InvalidObjectError as error:
        holder = template.path if error.path.startswith("$.spec") else template.path.removesuffix(".spec")
        path = holder + error.path.removeprefix("$").removeprefix(".spec")
        raise InvalidObjectError(workload.subject, path, error.problem) from error
    ephemeral = ephemeral_templates(raw["spec"], workload.subject, template.path)
    of_metadata = LABELS_AND_ANNOTATIONS(raw, template.path.removesuffix(".spec"))
    for fault in (*pod_spec(pod.metadata.labels)(raw["spec"], template.path), *of_metadata):
        raise InvalidObjectError(workload.subject, *fault)
    metadata = replace(pod.metadata, namespace=workload.key.namespace, owner_references=(workload.as_owner,))
    return _labelled(replace(pod, metadata=metadata), template_labels(workload.as_owner, template, present)), ephemeral


def _daemon_pattern(workload: Workload, present: list[Pod]) -> tuple[Pod, VolumeTemplates]:
    pattern, ephemeral = _pattern(workload, workload.templates[0], present)
    spec = replace(pattern.spec, tolerations=(*pattern.spec.tolerations, *DAEMON_TOLERATIONS))
    return replace(pattern, spec=spec), ephemeral


def _asks_for_devices(pod: Pod) -> bool:
    return pod.has_claims or any("/" in name for one in pod.spec.containers for name in one.resources.limits)


def _labelled(pod: Pod, labels: Mapping[str, str]) -> Pod:
    return replace(pod, metadata=replace(pod.metadata, labels={**labels, **pod.metadata.labels})) if labels else pod


def pinned(spec: PodSpec, node: str) -> PodSpec:
    """Return the spec of a daemon's pod that waits for one node."""
    requirement = NodeSelectorRequirement(key="metadata.name", operator="In", values=(node,))
    selector = NodeSelector(node_selector_terms=(NodeSelectorTerm(match_fields=(requirement,)),))
    affinity = NodeAffinity(required_during_scheduling_ignored_during_execution=selector)
    return replace(spec, affinity=replace(spec.affinity, node_affinity=affinity))


def _owner(metadata: ObjectMeta) -> tuple[str, str, str] | None:
    owner = metadata.controller
    return None if owner is None else (metadata.namespace, owner.kind, owner.name)


def _stays(pod: Pod) -> bool:
    """Whether its controller creates no other pod for it. Kubeflow does not repeat one that has succeeded."""
    return not pod.is_finished or (has_completed(pod) and REPLICA_TYPE in pod.metadata.labels)


def _role_of(pod: Pod) -> str:
    labels = pod.metadata.labels
    return (labels.get(REPLICA_TYPE) or labels.get(JOB_ROLE) or labels.get(RAY_GROUP, "")).lower()


def _is_of(pod: Pod, workload: Workload, me: tuple[str, str, str]) -> bool:
    """Whether the pod belongs to the workload, be it through a ReplicaSet that is not in the input."""
    return _owner(pod.metadata) == me or (bool(workload.metadata.uid) and workload.selects(pod))
