"""The Jobs, StatefulSets and ReplicaSets between a workload and its pods, where a dump has left them out.

Without them the pods would be in no gang, and their workload would be given a second set of pods.
"""

from collections.abc import Container, Iterable, Iterator, Mapping

from dra_cli.emulation.workload_pods import Workload
from dra_cli.manifests.pod_templates import WorkloadPodTemplate
from dra_scheduling.jobs.families.jobset import JOB_INDEX, REPLICATED_JOB, RESTART_ATTEMPT
from dra_scheduling.jobs.families.leader_worker_set import LWS_NAME
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write_value

Raw = Mapping[str, object]
Subject = tuple[str, ObjectKey]
_LABELS = (REPLICATED_JOB, JOB_INDEX, RESTART_ATTEMPT, LWS_NAME)


def absent_owners(workloads: Iterable[Workload], pods: Iterable[Pod], given: Container[Subject]) -> Iterator[Raw]:
    """Yield the controllers of living pods that are not `given`, and a JobSet's Jobs that its status calls complete."""
    by_name = {(one.kind, one.key): one for one in workloads}
    namespaces = {key.namespace for _, key in by_name}
    orphans: dict[Subject, tuple[OwnerReference, Pod]] = {}
    for pod in (one for one in pods if one.metadata.namespace in namespaces):
        if (owner := pod.metadata.controller) is not None and not (pod.is_finished or pod.metadata.is_deleting):
            orphans.setdefault((owner.kind, ObjectKey(pod.key.namespace, owner.name)), (owner, pod))
    jobsets: dict[ObjectKey, Workload] = {}
    for subject, (owner, pod) in orphans.items():
        above, role = _workload_of(owner, pod)
        if subject in given or above is None or (workload := by_name.get(above)) is None:
            continue
        labels = {key: value for key, value in pod.metadata.labels.items() if key in _LABELS}
        template = next((one for one in workload.templates if one.role == role), None)
        yield _child(workload, owner, labels, template)
        if workload.kind == "JobSet":
            jobsets[workload.key] = workload
    for workload in jobsets.values():
        yield from _complete_jobs(workload, given, orphans)


def _workload_of(owner: OwnerReference, pod: Pod) -> tuple[Subject | None, str]:
    """Return the workload that gives its controllers such names, and the role of their template."""
    namespace, labels = pod.key.namespace, pod.metadata.labels
    if owner.kind in {"StatefulSet", "ReplicaSet"} and LWS_NAME in labels:
        return ("LeaderWorkerSet", ObjectKey(namespace, labels[LWS_NAME])), ""
    role = labels.get(REPLICATED_JOB, "")
    kind, suffix = ("JobSet", f"-{role}-{labels.get(JOB_INDEX)}") if role else ("MPIJob", "-launcher")
    is_named_so = owner.kind == "Job" and owner.name.endswith(suffix)
    return (kind, ObjectKey(namespace, owner.name.removesuffix(suffix))) if is_named_so else None, role


def _complete_jobs(jobset: Workload, given: Container[Subject], living: Container[Subject]) -> Iterator[Raw]:
    for template in jobset.templates:
        succeeded, replicas = jobset.complete_jobs(template)
        keys = (jobset.key._replace(name=f"{jobset.key.name}-{template.role}-{one}") for one in range(replicas))
        idle = [(index, key) for index, key in enumerate(keys) if ("Job", key) not in living] if succeeded else []
        absent = [(index, key) for index, key in idle if ("Job", key) not in given]
        for index, key in absent[: max(succeeded - len(idle) + len(absent), 0)]:
            labels = {REPLICATED_JOB: template.role, JOB_INDEX: str(index)}
            job = _child(jobset, OwnerReference("batch/v1", "Job", key.name), labels, template)
            yield {**job, "status": {"conditions": [{"type": "Complete", "status": "True"}]}}


def _child(workload: Workload, name: OwnerReference, labels: Raw, template: WorkloadPodTemplate | None) -> Raw:
    metadata = {"name": name.name, "namespace": workload.key.namespace, "uid": name.uid, "labels": labels}
    return {
        "apiVersion": "batch/v1" if name.kind == "Job" else "apps/v1",
        "kind": name.kind,
        "metadata": {**metadata, "ownerReferences": [write_value(workload.as_owner)]},
        "spec": template.holders[-1] if template and workload.kind == "JobSet" else {},
    }
