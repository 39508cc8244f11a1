"""`dra_binder.ports.DryRuns`: writes that pass admission and are not stored."""

from http import HTTPStatus

from dra_binder.ports import CLAIM_QUOTA
from dra_kube.api import Api
from dra_kube.errors import ApiError
from dra_operator.api.binder_ports import KubePods, binding_of
from dra_operator.api_resources import CLAIMS, PODS
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod, PodExtendedResourceClaimStatus
from dra_scheduling.wire import write
from kube_cel.quantity import Quantity

DRY_RUN = "?dryRun=All"


class KubeDryRuns:
    """All methods raise `ApiError`."""

    __slots__ = ("_api",)

    def __init__(self, api: Api) -> None:
        self._api = api

    async def create_claim(self, claim: ResourceClaim) -> None:
        """Raise what the creation of the claim would raise."""
        await self._api.request("POST", CLAIMS.collection_path(claim.metadata.namespace) + DRY_RUN, write(claim))

    async def bind(self, pod: Pod, node: str) -> None:
        """Raise what the Binding would raise."""
        await self._api.request("POST", PODS.object_path(pod.key, "binding") + DRY_RUN, binding_of(pod, node))

    async def patch_status(self, pod: Pod, status: PodExtendedResourceClaimStatus) -> None:
        """Raise what naming the special claim in the pod's status would raise."""
        await KubePods(self._api).patch_status(pod, status, DRY_RUN)

    async def room_for_claims(self, namespace: str) -> int | None:
        """Return how many more claims the ResourceQuotas allow; None without a limit, or the right to read them."""
        try:
            answer = await self._api.request("GET", f"/api/v1/namespaces/{namespace}/resourcequotas")
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:
                return None
            raise
        statuses = (one.get("status") or {} for one in answer.get("items") or ())
        limited = (one for one in statuses if CLAIM_QUOTA in one.get("hard", ()))
        return min((_count(one["hard"]) - _count(one.get("used", {})) for one in limited), default=None)


def _count(amounts: dict[str, str]) -> int:
    return Quantity.parse(amounts.get(CLAIM_QUOTA, "0")).ceil_value()
