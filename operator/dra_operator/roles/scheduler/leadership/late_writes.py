"""Makes writes fail that are still on their way: all for one pod, or all BindRequests of earlier terms."""

from collections.abc import Callable
from contextlib import suppress

from dra_binder.rollback import MAX_CONFLICTS
from dra_binder.steps import read_pod
from dra_kube.api import STRATEGIC_PATCH, Api, Json
from dra_kube.errors import ConflictError, MissingError
from dra_operator.api.binder_ports import KubePods
from dra_operator.api_resources import BIND_REQUESTS, PODS
from dra_operator.roles.scheduler.writers.stored_request import StoredRequest
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.metadata.revocations import REVOKED, TermStart, announcement, revocation_text
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write


async def announce(api: Api, term: TermStart, namespace: str, may_write: Callable[[], bool]) -> None:
    """Make the binder fail the BindRequests of earlier terms that are stored from now on. Raises `ApiError`."""
    key = announcement(term, namespace).key
    before = await StoredRequest(api, key).read() if may_write() else None
    if not may_write():
        return
    body = write(announcement(term, namespace, before))
    if before is None:
        await api.request("POST", BIND_REQUESTS.collection_path(namespace), body)
    else:
        await api.request("PUT", BIND_REQUESTS.object_path(key), body)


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
