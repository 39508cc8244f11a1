"""`dra-operator --unmark-nodes`: the last step of uninstalling."""

import asyncio
from contextlib import suppress
from functools import partial

from dra_access.errors import NoAccessError
from dra_kube.api import JSON, MERGE_PATCH, Api, list_pages
from dra_kube.errors import ApiError, ConflictError, MissingError, ThrottledError, UnclearError
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api.client import HttpApi
from dra_operator.api.credentials import open_connection
from dra_operator.api.object_requests import decoded, get_or_none
from dra_operator.api_resources import NODE_CLAIMS, NODES
from dra_operator.logs import configure, log
from dra_operator.settings import Settings
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.leftover_marks import unmarking_patch

WRITES = RetryPolicy(attempts=8, backoff=Backoff(0.1, 2.0), repeated=(ConflictError, ThrottledError, UnclearError))

_log = log("uninstall")


async def unmark_nodes(settings: Settings) -> int:
    """Take our marks off all nodes, and return the exit code."""
    configure(settings)
    try:
        api = HttpApi(open_connection(settings.kubeconfig, settings.context))
        try:
            return int(not await _unmark_all(api))
        finally:
            await api.close()
    except (ApiError, NoAccessError) as error:
        _log.error("could not list the nodes", error=str(error))
        return 1


async def _unmark_all(api: Api) -> bool:
    pages, is_done = list_pages(api, NODES.path, JSON), True
    marked = [one["metadata"]["name"] async for page in pages for one in page["items"] if unmarking_patch(one)]
    if not marked:
        _log.info("no node has the scheduler's marks")
    for name in marked:
        try:
            if await retry(partial(_unmark, api, NODES.object_path(ObjectKey("", name))), WRITES, asyncio.sleep):
                _log.info("removed the marks", node=name)
        except ApiError as error:
            is_done = False
            _log.error("could not remove the marks", node=name, error=str(error))
    return is_done


async def _unmark(api: Api, path: str) -> bool:
    with suppress(MissingError):
        node, claim = await api.request("GET", path), None
        for owner in (one for one in node["metadata"].get("ownerReferences") or () if one["kind"] == "NodeClaim"):
            if found := await get_or_none(api, NODE_CLAIMS.object_path(ObjectKey("", owner["name"]))):
                claim = decoded(NodeClaim, found, "read a NodeClaim")
        if patch := unmarking_patch(node, claim):
            await api.request("PATCH", path, patch, content_type=MERGE_PATCH)
            return True
    return False
