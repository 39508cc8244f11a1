"""Finds the namespace of an installation, so that an operator that was started beside it competes for its Leases.

The chart and `dra install` name it in the scheduler's ClusterRoleBinding, which exists before their pods run. A search
for Leases would not do: whoever has a namespace could stop the scheduler with one.
"""

import asyncio
from collections.abc import Collection
from contextlib import suppress
from http import HTTPStatus

from dra_kube.api import Api
from dra_kube.errors import ApiError
from dra_operator.api.leader_election import Election
from dra_operator.api.lease_terms import RETRY_PART
from dra_operator.api.object_requests import get_or_none
from dra_operator.api.permissions import Permission, denied
from dra_operator.settings import Settings, own_namespace

BINDING = "dra-scheduler"
_RBAC = "rbac.authorization.k8s.io"
_READ_BINDING = Permission(verb="get", group=_RBAC, resource="clusterrolebindings", name=BINDING)


async def follows_installation(api: Api, settings: Settings) -> bool:
    """Whether this process looks for an installation. The installed pods may not, and need not. Raises `ApiError`."""
    if not settings.leader_elect or settings.namespace != own_namespace():
        return False
    try:
        return not await denied(api, (_READ_BINDING,))
    except ApiError as error:
        if error.code not in {HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND}:
            raise
        return False


async def installed_namespace(api: Api, default: str) -> str:
    """Return the namespace of the installed scheduler, or the default if none can be seen. Raises `ApiError`."""
    found = default
    try:
        binding = await get_or_none(api, f"/apis/{_RBAC}/v1/clusterrolebindings/{BINDING}") or {}
        accounts = (one for one in binding.get("subjects") or () if one["kind"] == "ServiceAccount")
        found = next((one["namespace"] for one in accounts if one["name"] == BINDING), default)
        # The binding outlives its namespace.
        namespace = await get_or_none(api, f"/api/v1/namespaces/{found}") if found != default else None
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return found
    return found if namespace and not namespace["metadata"].get("deletionTimestamp") else default


async def follow_installation(api: Api, elections: Collection[Election], lease_seconds: float) -> None:
    """Keep the elections in the namespace of the installation, which may come and go, until cancelled."""
    default = own_namespace()
    while True:
        await asyncio.sleep(lease_seconds * RETRY_PART)
        # The elections report an API server that does not answer.
        with suppress(ApiError, TimeoutError):
            async with asyncio.timeout(lease_seconds):
                namespace = await installed_namespace(api, default)
            for election in elections:
                election.move_to(namespace)
