"""Revokes the Bindings and BindRequests of a pod that are still on their way, in one write."""

from collections.abc import Callable
from contextlib import suppress

from dra_binder.rollback import MAX_CONFLICTS
from dra_binder.steps import read_pod
from dra_kube.api import STRATEGIC_PATCH, Api, Json
from dra_kube.errors import ConflictError, MissingError
from dra_operator.api.binder_ports import KubePods
from dra_operator.api_resources import PODS
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.metadata.revocations import REVOKED, revocation_text
from dra_scheduling.model.pods import Pod


async def revoke_late_writes(api: Api, pod: Pod, seen: BindRequest | None, may_write: Callable[[], bool]) -> bool:
    """Revoke all but the request `seen`; return whether the pod was bound first. Raises `ApiError`."""
    for attempts_left in reversed(range(MAX_CONFLICTS)):
        if not may_write():
            break
        try:
            with suppress(MissingError):
                await _write(api, pod, seen)
            break
        except ConflictError:
            if not attempts_left:
                raise
        found = await read_pod(KubePods(api), pod.key)
        if found is None or found.metadata.uid != pod.metadata.uid:
            break
        if found.spec.node_name:
            return True
        pod = found
    return False


async def _write(api: Api, pod: Pod, seen: BindRequest | None) -> None:
    condition = {"type": REVOKED, "status": "True", "reason": "WritesInDoubt", "message": revocation_text(pod, seen)}
    body: Json = {"metadata": {"resourceVersion": pod.metadata.resource_version}, "status": {"conditions": [condition]}}
    await api.request("PATCH", PODS.object_path(pod.key, "status"), body, content_type=STRATEGIC_PATCH)
