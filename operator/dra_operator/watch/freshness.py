"""Checks that the cache is at least as new as the API server, before a step that cannot be taken back.

Each kind has a watch of its own, and they are not in step: what the cache does not have may be there all the same, and
may be older than what it has.
"""

import asyncio
from collections.abc import AsyncIterator, Callable

from dra_kube.api import JSON, Api, Json, list_pages
from dra_kube.errors import MissingError
from dra_kube.resources import Kind, Resource
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import NODES
from dra_operator.watch.cache import Cache, raw_key, version
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import InvalidObjectError, read_as

NAMES_ONLY = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
AT_ONCE = 4
"""So many lists are under way, no two of them the same; whoever waits for the same one in the meantime shares it."""
BEHIND_SECONDS = 0.5
"""After so long it is worth asking again about what has not been seen."""


class Freshness:
    """The comparison of the cache with the server. Every method raises `ApiError`.

    The answer holds for what was there when the question was put: whoever asks has to look into the cache after that.
    """

    def __init__(self, api: Api, cache: Cache) -> None:
        self._api = api
        self._cache = cache
        self._slots = asyncio.Semaphore(AT_ONCE)
        self._lists: dict[tuple[str, str], asyncio.Task[list[Json]]] = {}
        self._under_way: dict[tuple[str, str], asyncio.Task[list[Json]]] = {}

    async def has(self, resource: Resource, name: str) -> bool:
        """Whether the cache knows the object without namespace as it is now; one that is not there need not be."""
        found = await get_or_none(self._api, resource.object_path(ObjectKey("", name)))
        return found is None or self._is_seen(resource.kind, found)

    async def has_all(
        self, resource: Resource, selector: str = "", *, includes: Callable[[Json], bool] = lambda _: True
    ) -> bool:
        """Whether the cache knows all objects of a kind as they are now, or those of a field selector."""
        unseen = await self._unseen(resource, selector)
        return all(self._is_seen(resource.kind, item) for item in unseen if includes(item))

    async def has_node_of(self, claim: NodeClaim) -> bool:
        """Whether the cache knows the node of the NodeClaim's machine as it is now, if there is one."""
        provider_id = claim.status.provider_id
        if not provider_id:
            return True
        if claim.status.node_name:
            return await self.has(NODES, claim.status.node_name)
        return await self.has_all(
            NODES, includes=lambda node: (node.get("spec") or {}).get("providerID") == provider_id
        )

    async def _unseen(self, resource: Resource, selector: str) -> list[Json]:
        """Return the objects that the cache did not know when their page came. All of them may take hundreds of MiB."""
        key = resource.path, selector
        if key not in self._lists:
            self._lists[key] = asyncio.ensure_future(self._send(resource, selector))
        return await asyncio.shield(self._lists[key])

    async def _send(self, resource: Resource, selector: str) -> list[Json]:
        key, unseen = (resource.path, selector), list[Json]()
        # A thousand NodeClaims may have the same question, about a thousand nodes.
        if key in self._under_way:
            await asyncio.wait((self._under_way[key],))
        async with self._slots:
            # From now on the answer may be older than the question.
            self._under_way[key] = self._lists.pop(key)
            try:
                async for page in list_pages(self._api, resource.path, JSON, selector):
                    unseen += (item for item in page.get("items") or () if not self._is_seen(resource.kind, item))
            except MissingError:
                # The cluster may not have the kind.
                return []
            finally:
                del self._under_way[key]
        return unseen

    def _is_seen(self, kind: Kind, raw: Json) -> bool:
        metadata = raw["metadata"]
        known = self._cache.get(kind, raw_key(raw))
        if known is not None and known.metadata.uid == metadata["uid"]:
            return version(known) >= int(metadata["resourceVersion"])
        return not _is_usable(kind, raw)


async def list_metadata(api: Api, resource: Resource, selector: str = "", labels: str = "") -> AsyncIterator[Json]:
    """Yield all objects of a kind, or those of selectors, with their metadata only. Raises `ApiError`."""
    async for page in list_pages(api, resource.path, NAMES_ONLY, selector, labels):
        for item in page.get("items") or ():
            yield item


def on_node(name: str) -> str:
    """Return the field selector of what is on a node: pods, and slices that its drivers have published."""
    return f"spec.nodeName={name}"


def _is_usable(kind: Kind, raw: Json) -> bool:
    """Whether the object, once seen, would be in the cache."""
    try:
        read_as(kind, raw)
    except InvalidObjectError:
        return False
    return True
