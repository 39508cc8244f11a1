"""Lists and then watches a collection that Kopf cannot: one that comes after the start, or is in another cluster."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator
from typing import Protocol
from urllib.parse import quote

from dra_kube.api import JSON, Api, Json, list_pages

RECONNECT_SECONDS = 1.0
CAUGHT_UP_SECONDS = 30.0
"""A watch that has lasted so long has sent all that happened before it began."""
METADATA = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1"
LISTED = "LISTED"


class WatchingApi(Api, Protocol):
    """An API server that can be watched."""

    def watch(self, path: str, version: str, *, accept: str = JSON, seconds: int = ...) -> AsyncGenerator[Json]:
        """Yield the events of a collection after a resource version, until the server ends. Raises `ApiError`."""


async def follow_collection(
    api: WatchingApi, path: str, accept: str = JSON, fields: str = ""
) -> AsyncIterator[tuple[str, Json]]:
    """Yield each object as ADDED, then the last page as LISTED, then each change, until a new list is needed.

    `accept` is JSON or METADATA, `fields` a field selector. Raises `ApiError`.
    """
    selected = f"{path}?fieldSelector={quote(fields)}" if fields else path
    async for page in list_pages(api, path, accept.format("List"), fields):
        for raw in page.get("items") or ():
            yield "ADDED", raw
    yield LISTED, page
    version = str(page["metadata"]["resourceVersion"])
    at_start, time = "", asyncio.get_running_loop().time
    while version:
        before, began = version, time()
        async for event in api.watch(selected, version, accept=accept.format("")):
            raw = event["object"]
            # After an error, which is mostly an expired version, the server ends the watch.
            version = "" if event["type"] == "ERROR" else raw["metadata"]["resourceVersion"]
            if event["type"] in {"ADDED", "MODIFIED", "DELETED"}:
                yield event["type"], raw
        if version != before:
            at_start = ""
        else:
            if at_start and time() - began >= CAUGHT_UP_SECONDS:
                # Events have no bookmarks. The version would expire, and each new list reads all of them from etcd.
                version = at_start
            # A mute watch looks like a quiet one, so the server has to show that it still answers.
            page = await api.request("GET", f"{path}?limit=1", accept=METADATA.format("List"))
            at_start = str(page["metadata"]["resourceVersion"]) if fields else ""
        await asyncio.sleep(RECONNECT_SECONDS)
