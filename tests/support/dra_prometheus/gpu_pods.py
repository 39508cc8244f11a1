"""Running pods of kube-scheduler that hold GPUs."""

from dra_scheduling.basics.times import time_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as


def gpu_pod(name: str, started: float, gpus: int = 1, resource: str = "nvidia.com/gpu", **metadata: object) -> dict:
    container = {"name": "main", "image": "cuda", "resources": {"limits": {resource: str(gpus)} if gpus else {}}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "team", "uid": f"uid-{name}", **metadata},
        "spec": {"nodeName": "node-1", "containers": [container]},
        "status": {"phase": "Running", "startTime": time_of(started)},
    }


def decoded(manifest: dict, kind: type = Pod):
    return read_as(kind, manifest)
