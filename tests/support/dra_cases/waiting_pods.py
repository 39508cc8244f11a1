"""Pods for the tests of the web view."""

from dra_kube.api import Json


def waiting_pod(name: str, namespace: str = "team", second: int = 0) -> Json:
    """Return a pod that waits for the scheduler, with a secret in its environment and in kubectl's copy."""
    copy = {"kubectl.kubernetes.io/last-applied-configuration": '{"env": "hunter2"}'}
    created = f"2026-01-01T00:{second // 60:02}:{second % 60:02}Z"
    container = {"name": "main", "image": "main", "env": [{"name": "KEY", "value": "hunter2"}]}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "namespace": namespace,
            "uid": name,
            "creationTimestamp": created,
            "annotations": copy,
        },
        "spec": {"schedulerName": "dra-scheduler", "containers": [container]},
    }
