"""Ends pods through the Eviction API, or by deletion. Never another pod of the same name. Logs and counts them."""

from dra_kube.api import Api, Json
from dra_operator.api.object_requests import patch_status
from dra_operator.api_resources import PODS
from dra_operator.host import wall_time
from dra_operator.logs import log
from dra_operator.metrics import EVICTIONS, start_at_zero
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.eviction_events import AGAINST_BUDGET
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write_value

_log = log("evictions")
start_at_zero(EVICTIONS, EvictionCause)


def record_eviction(pod: Pod, cause: str, message: str, preemptor: ObjectKey | None = None) -> None:
    """Log and count an eviction that the API server has accepted. Every role calls this, with an `EvictionCause`."""
    EVICTIONS.labels(cause).inc()
    by = {} if preemptor is None else {"preemptor": str(preemptor)}
    _log.info("evicted pod", victim=str(pod.key), node=pod.spec.node_name, reason=str(cause), why=message, **by)


class KubeEvictions:
    """`dra_binder.ports.Evictions`. All methods raise `ApiError`."""

    __slots__ = ("_api",)

    def __init__(self, api: Api) -> None:
        self._api = api

    async def dry_run(self, pod: Pod) -> None:
        """Raise what `evict` would raise, and change nothing."""
        await self._post(pod, "?dryRun=All")

    async def evict(self, pod: Pod, version: str = "") -> None:
        """Evict the pod, with a `version` only at that resourceVersion. Raises `BudgetError` if a budget forbids it."""
        await self._post(pod, "", version)

    async def dry_run_delete(self, pod: Pod) -> None:
        """Raise what `delete` would raise, and change nothing."""
        # The server ignores the query of a DELETE that has a body.
        await self._api.request("DELETE", PODS.object_path(pod.key), _only(pod) | {"dryRun": ["All"]})

    async def delete(self, pod: Pod) -> None:
        """Delete the pod, whatever budgets say; it has its grace period.

        Without the condition, a Job's `podFailurePolicy` would take the pod for failed. If the deletion fails,
        Kubernetes' disruption controller takes the condition back.
        """
        condition = write_value(AGAINST_BUDGET) | {"lastTransitionTime": time_of(wall_time() // 1)}
        await patch_status(self._api, pod, {"conditions": [condition]})
        await self.delete_unmarked(pod)

    async def delete_unmarked(self, pod: Pod) -> None:
        """Delete the pod as `delete` does, but do not mark it as preempted, which needs the right to its status."""
        await self._api.request("DELETE", PODS.object_path(pod.key), _only(pod))

    async def _post(self, pod: Pod, query: str, version: str = "") -> None:
        body: Json = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod.key.name, "namespace": pod.key.namespace},
            "deleteOptions": _only(pod, version),
        }
        await self._api.request("POST", PODS.object_path(pod.key, "eviction") + query, body)


def _only(pod: Pod, version: str = "") -> Json:
    return {"preconditions": {"uid": pod.metadata.uid} | ({"resourceVersion": version} if version else {})}
