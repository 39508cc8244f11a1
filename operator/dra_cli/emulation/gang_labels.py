"""What the controllers of custom workloads add that grouping depends on: index labels, RayClusters and PodGangs."""

from collections.abc import Mapping
from functools import cached_property
from typing import Any

from msgspec.structs import replace

from dra_cli.manifests.names_and_uids import annotations_of, uid_of
from dra_cli.manifests.pod_templates import WorkloadPodTemplate, count_in, scaling_group
from dra_scheduling.grouping.pod_grouper import PodGrouper, WorkloadKey
from dra_scheduling.jobs.families import jobset, leader_worker_set
from dra_scheduling.jobs.families.grove import POD_CLIQUE, POD_GANG
from dra_scheduling.jobs.families.jobset import JOB_INDEX
from dra_scheduling.jobs.families.kubeflow import REPLICA_INDEX, REPLICA_TYPE
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_WORKER
from dra_scheduling.jobs.families.ray import NODE_TYPE, RAY_CLUSTER, RAY_GROUP, RAY_HEAD, REPLICA_NAME
from dra_scheduling.jobs.owners import owner_kinds as kinds
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import CustomWorkload, PlacementPolicy
from dra_scheduling.wire import read_as, write_value

Raw = Mapping[str, Any]
JOB_KEY = "jobset.sigs.k8s.io/job-key"


def is_custom_workload(raw: Raw) -> bool:
    """Whether the role `podgroups` watches the object's kind."""
    return bool(kinds.owner_kind(OwnerReference(raw["apiVersion"], raw["kind"])).plural)


def add_workload(grouper: PodGrouper, raw: Raw) -> None:
    """Show the grouper a custom workload, with the UID that its pods refer to. Raises `InvalidObjectError`."""
    bare = read_as(CustomWorkload, {**raw, "spec": {}})
    key = ObjectKey(bare.metadata.namespace, bare.metadata.name)
    metadata = {**raw["metadata"], "uid": bare.metadata.uid or uid_of(bare.kind, *key)}
    grouper.set_workload(WorkloadKey(kinds.owner_kind(bare.reference), key), {**raw, "metadata": metadata})


def cluster_name(owner: str) -> str:
    """Return the name of the RayCluster that is made for a RayJob or a RayService."""
    return f"{owner}-raycluster"


class GangController:
    """The controller of one custom workload. `created` has the objects between it and its pods, by name."""

    def __init__(self, owner: OwnerReference, raw: Raw) -> None:
        self._owner = owner
        self._raw = raw
        self.created: dict[str, Raw] = {}

    @cached_property
    def _policy(self) -> PlacementPolicy:
        """Raises `InvalidObjectError`."""
        spec = {"placementPolicy": self._raw["spec"].get("placementPolicy")}
        return read_as(CustomWorkload, {**self._raw, "spec": spec, "status": {}}).spec.placement_policy

    def adopt(self, pod: Pod, template: WorkloadPodTemplate, index: int) -> Pod:
        """Return the pod with this index among those of its template, with its controller's labels."""
        labels, meta = self._labels(template, index), pod.metadata
        if not labels:
            return pod
        if self._owner.kind in {"RayJob", "RayService"}:
            name, version = labels[RAY_CLUSTER], self._owner.api_version
            self._create(version, "RayCluster", name, template.holders[1])
            uid = uid_of("RayCluster", meta.namespace, name)
            meta = replace(meta, owner_references=(OwnerReference(version, "RayCluster", name, uid, controller=True),))
        pod = replace(pod, metadata=replace(meta, labels={**meta.labels, **labels}))
        return self._kept_apart(pod, template)

    def _kept_apart(self, pod: Pod, template: WorkloadPodTemplate) -> Pod:
        """Return the pod with the label and the affinity of an exclusive topology, if its workload has one."""
        notes, labels = annotations_of(self._raw), pod.metadata.labels
        if JOB_INDEX in labels:
            notes = {**notes, **annotations_of(template.holders[1].get("template"))}
            level = None if jobset.NODE_SELECTOR_STRATEGY in notes else notes.get(jobset.EXCLUSIVE_TOPOLOGY)
            key, group = JOB_KEY, f"{template.role}-{labels[JOB_INDEX]}"
        else:
            texts = {name: text for name, text in notes.items() if isinstance(text, str)}
            level = leader_worker_set.exclusive_levels(self._policy, texts, {})[0] if LWS_GROUP in labels else None
            key, group = leader_worker_set.GROUP_KEY, labels.get(LWS_GROUP, "")
        if not level or not isinstance(level, str):
            return pod
        value = uid_of(self._owner.uid, group)
        spec = replace(pod.spec, affinity=leader_worker_set.exclusively(pod.spec.affinity, key, value, level))
        return replace(pod, metadata=replace(pod.metadata, labels={**labels, key: value}), spec=spec)

    def _labels(self, template: WorkloadPodTemplate, index: int) -> dict[str, str]:
        holders = template.holders
        match self._owner.kind:
            case "JobSet" if holders[1:]:
                return {JOB_INDEX: str(index * _at_least_one(holders[1], "replicas") // template.count)}
            case "LeaderWorkerSet":
                group, worker = divmod(index, _per_replica(template))
                has_leader = "leaderTemplate" in holders[-1] and ".workerTemplate." in template.path
                return {LWS_GROUP: str(group), LWS_WORKER: str(worker + has_leader)}
            case "RayCluster" | "RayJob" | "RayService" if holders[1:]:
                hosts = _at_least_one(holders[-1], "numOfHosts")
                replica = {REPLICA_NAME: f"{template.role}-{index // hosts}"} if hosts > 1 else {}
                cluster = self._owner.name if self._owner.kind == "RayCluster" else cluster_name(self._owner.name)
                own = {RAY_CLUSTER: cluster, NODE_TYPE: "worker" if template.role else "head"}
                return {RAY_GROUP: template.role or RAY_HEAD, **own, **replica}
            case "PodCliqueSet" if holders[1:]:
                return self._in_pod_gang(template, index)
            case _ if "ReplicaSpecs." in template.path:
                return {REPLICA_TYPE: template.role, REPLICA_INDEX: str(index)}
            case _:
                return {}

    def _in_pod_gang(self, template: WorkloadPodTemplate, index: int) -> dict[str, str]:
        """Each replica of the set is a gang, and so is each replica of a scaling group above its minAvailable."""
        whole, clique = template.holders[1], template.holders[-1]
        replica, within = divmod(index, _per_replica(template))
        gang = prefix = f"{self._owner.name}-{replica}"
        if scaling := scaling_group(whole, template.role)[1]:
            copy, base = within // _at_least_one(clique, "replicas"), _at_least_one(scaling, "minAvailable")
            prefix = f"{gang}-{scaling.get('name')}-{copy}"
            gang = gang if copy < base else f"{gang}-{scaling.get('name')}-{copy - base}"
        name = f"{prefix}-{template.role}"
        spec = {"podgroups": [], "priorityClassName": whole.get("priorityClassName")}
        groups = self._create("scheduler.grove.io/v1alpha1", "PodGang", gang, spec)["spec"]["podgroups"]
        minimum = _at_least_one(clique, "minAvailable" if "minAvailable" in clique else "replicas")
        entry = {"name": name, "minReplicas": minimum}
        if entry not in groups:
            groups.append(entry)
        return {POD_GANG: gang, POD_CLIQUE: name}

    def _create(self, version: str, kind: str, name: str, spec: Raw) -> Raw:
        owners = [write_value(self._owner)]
        metadata = {"name": name, "namespace": self._raw["metadata"]["namespace"], "ownerReferences": owners}
        return self.created.setdefault(name, {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})


def _at_least_one(holder: Raw, field: str) -> int:
    return max(count_in(holder, field, 1), 1)


def _per_replica(template: WorkloadPodTemplate) -> int:
    return max(template.count // _at_least_one(template.holders[0], "replicas"), 1)
