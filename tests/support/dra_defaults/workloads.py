"""What users submit. Each names this scheduler, unless it is given `schedulerName=KUBE`, as a server would fill in."""

from collections.abc import Mapping

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_controlplane.client import Json

GPU = "nvidia.com/gpu"
KUBE, OURS = "default-scheduler", manifests.SCHEDULER
QUEUE = "kai.scheduler/queue"
GRACE_SECONDS = 300
"""Without a grace period each deletion would be a forced one."""


def pod(name: str, gpus: int = 0, *, resource: str = GPU, **spec: object) -> Json:
    limits = {resource: gpus} if gpus else {}
    body = manifests.pod(name, limits=limits, terminationGracePeriodSeconds=GRACE_SECONDS, **spec)
    return labelled(body, {"app": name})


def job(name: str, count: int, gpus: int = 0, **rest: object) -> Json:
    """A Job of so many pods, with so many GPUs each."""
    return manifests.workload("Job", name, count, **pod(name, gpus, **rest)["spec"])


def deployment(name: str, count: int, gpus: int = 0, **rest: object) -> Json:
    return manifests.workload("Deployment", name, count, **pod(name, gpus, **rest)["spec"])


def budget(name: str, available: int) -> Json:
    """A PodDisruptionBudget for the pods of that workload."""
    spec = {"minAvailable": available, "selector": {"matchLabels": {"app": name}}}
    return {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name}, "spec": spec}


def labelled(body: Json, labels: Mapping[str, str]) -> Json:
    return merged(body, {"metadata": {"labels": dict(labels)}})


def annotated(body: Json, annotations: Mapping[str, str]) -> Json:
    return merged(body, {"metadata": {"annotations": dict(annotations)}})
