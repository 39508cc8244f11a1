"""Stands in for the kubelets of a kept demo: bound pods run, and deleted ones end. No container is started.

A pod with the annotation `RUNS_FOR` succeeds so long after its start, as on the nodes of the role kwok.
"""

import datetime as dt
import os
import sys
import time
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path

from dra_controlplane.build import is_at_least
from dra_controlplane.client import STRATEGIC_PATCH, ApiClient, ApiError, Json, path_of
from dra_controlplane.server import ControlPlane
from dra_demo.objects import GROUP
from dra_demo.state import extended_status
from dra_operator.roles.kwok.behaviour import RUNS_FOR, seconds_in
from dra_soak.kubelet import ended, is_finished, started

NAME = "kubelets"
PODS = "v1/pods"
# The role kwok has kubelets for the nodes that it launches.
NOT_LAUNCHED = {"labelSelector": "!karpenter.sh/nodepool"}
LOOK_SECONDS = 1.0
TERMINATED = 143


def start(plane: ControlPlane) -> None:
    """Start the process, which ends with the control plane."""
    with_our_packages = ("/usr/bin/env", f"PYTHONPATH={os.pathsep.join(sys.path)}")
    plane.run(NAME, (*with_our_packages, sys.executable, "-m", __name__, str(plane.kubeconfig)))


def sync(api: ApiClient) -> None:
    """Take the next step for each bound pod."""
    nodes = {one["metadata"]["name"] for one in api.items("v1/nodes", selectors=NOT_LAUNCHED)}
    for pod in api.items(PODS):
        if pod["spec"].get("nodeName") in nodes:
            step(api, pod)
        # The claim controller of 1.34 overlooks the end of a pod that has only extended resources.
        if is_finished(pod) and (extended := extended_status(pod)) and not is_at_least("1.35"):
            name, namespace = extended["resourceClaimName"], pod["metadata"]["namespace"]
            with suppress(ApiError):
                api.delete(f"{GROUP}/resourceclaims", name, namespace=namespace)


def step(api: ApiClient, pod: Json) -> None:
    """Start or end a bound pod, if that is due."""
    metadata, now = pod["metadata"], dt.datetime.now(dt.UTC)
    path = path_of(PODS, metadata["name"], namespace=metadata["namespace"])
    # It has changed or gone meanwhile, which the next look shows.
    with suppress(ApiError):
        if status := _next_status(pod, now):
            same = {"resourceVersion": metadata["resourceVersion"]}
            api.patch(f"{path}/status", {"metadata": same, "status": status}, content_type=STRATEGIC_PATCH)
        if "deletionTimestamp" in metadata:
            api.request("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})


def _next_status(pod: Json, now: dt.datetime) -> Json | None:
    stamp = now.strftime("%Y-%m-%dT%H:%M:%SZ")
    if is_finished(pod):
        return None
    if "deletionTimestamp" in pod["metadata"]:
        return ended(pod, stamp, TERMINATED)
    if pod["status"]["phase"] == "Pending":
        return started(pod, stamp)
    return ended(pod, stamp, 0) if _is_done(pod, now) else None


def _is_done(pod: Json, now: dt.datetime) -> bool:
    try:
        seconds = seconds_in(pod["metadata"]["annotations"][RUNS_FOR])
        return (now - dt.datetime.fromisoformat(pod["status"]["startTime"])).total_seconds() >= seconds
    except KeyError, ValueError:
        return False


def _serve(kubeconfig: Path) -> None:
    api = ApiClient.from_kubeconfig(kubeconfig)
    while kubeconfig.exists():
        with suppress(ApiError, OSError, HTTPException):
            sync(api)
        time.sleep(LOOK_SECONDS)


if __name__ == "__main__":
    _serve(Path(sys.argv[1]))
