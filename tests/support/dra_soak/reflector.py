"""Lists and watches a kind in Kopf's place, with the settings of `dra_operator.watch.kopf_settings`.

What the operator's session does with pages and events is the product's own code.
"""

import asyncio
from contextlib import aclosing, closing
from functools import partial
from http import HTTPStatus
from urllib.parse import quote

import aiohttp
import orjson

from dra_kube.api import JSON, Json
from dra_kube.errors import ApiError
from dra_kube.resources import Resource
from dra_operator.runtime import Runtime
from dra_operator.watch.kopf_settings import CHUNK, REQUEST_SECONDS, SILENT_SECONDS, WATCH_SECONDS, Forever
from dra_operator.watch.session import ERROR_PAUSE, LIST_PAUSE, WatchStream, take_page
from dra_soak.network import Link, OpenWatch

RECONNECT_SECONDS = 0.1
"""Kopf's pause before a new list."""
_HEADERS = {"Content-Type": JSON, "Accept": JSON}


class Reflector:
    """Feeds one watch of a runtime."""

    def __init__(self, runtime: Runtime, resource: Resource, link: Link) -> None:
        self._runtime, self._resource, self._link = runtime, resource, link
        self._watch = runtime.watches[resource.kind]
        self._path = f"{resource.path}?" + (
            f"labelSelector={quote(self._watch.selector)}&" if self._watch.selector else ""
        )
        self._version = ""
        self._silence: asyncio.TimerHandle | None = None

    async def run(self) -> None:
        """List and watch until cancelled."""
        while True:
            if await self._list():
                while await self._follow():
                    pass
            await asyncio.sleep(RECONNECT_SECONDS)

    async def _list(self) -> bool:
        token = ""
        while not self._runtime.watches.may_list(self._resource.kind):  # noqa: ASYNC110  as the session does
            await asyncio.sleep(LIST_PAUSE)
        while (content := await self._page(token)) is not None:
            metadata = take_page(self._watch, content, first=not token)["metadata"]
            self._version, token = metadata["resourceVersion"], metadata.get("continue", "")
            if not token:
                self._has_shown(self._version)
                return True
        await asyncio.sleep(ERROR_PAUSE)
        return False

    async def _page(self, token: str) -> bytes | None:
        """Return a page, or None if the list has expired."""
        path = f"{self._path}limit={CHUNK}" + (f"&continue={quote(token)}" if token else "")
        for pause in Forever():
            self._watch.attempted()
            try:
                answer = await self._link.exchange("GET", path, None, _HEADERS, REQUEST_SECONDS)
            except OSError:
                pass
            else:
                if answer.status == HTTPStatus.GONE:
                    break
                if answer.status == HTTPStatus.OK:
                    return answer.content
            await asyncio.sleep(pause)
        return None

    async def _open(self) -> OpenWatch:
        pauses = iter(Forever())
        while True:
            self._watch.attempted()
            try:
                return self._link.open_watch(self._path, self._version, WATCH_SECONDS, renewed=self._watch.spoke)
            except ApiError, OSError:
                await asyncio.sleep(next(pauses))

    async def _follow(self) -> bool:
        """Watch once; return whether the next watch can go on from there."""
        body = await self._open()
        self._watch.opened(body.close)
        body.on_silence = partial(self._break_off_if_silent, body)
        try:
            with closing(body):
                async with aclosing(WatchStream(body, self._watch).iter_chunked(0)) as chunks:
                    async for lines in chunks:
                        if not self._pass_on([orjson.loads(line) for line in lines.splitlines()]):
                            return False
        except aiohttp.ClientError:
            await asyncio.sleep(self._link.latency())
        finally:
            if self._silence is not None:
                self._silence.cancel()
        return True

    def _break_off_if_silent(self, body: OpenWatch) -> None:
        loop, end = self._link.process, body.began + SILENT_SECONDS
        if self._silence is not None:
            self._silence.cancel()
        if loop.time() >= end:
            loop.call_soon(body.close)
        else:
            self._silence = loop.call_at(end, self._break_off_if_silent, body)

    def _pass_on(self, events: list[Json]) -> bool:
        """Kopf has a task for each object, so only the events of one object keep their order."""
        by_object: dict[str, list[Json]] = {}
        for event in events:
            if event["type"] == "ERROR":
                break
            metadata = event["object"]["metadata"]
            self._version = metadata["resourceVersion"]
            if event["type"] != "BOOKMARK":
                by_object.setdefault(metadata["uid"], []).append(event)
        turns = list(by_object.values())
        self._link.dice.shuffle(turns)
        for turn in turns:
            for one in turn:
                self._link.process.call_soon(self._runtime.observe, self._resource.kind, one)
        self._link.process.call_soon(self._has_shown, self._version)
        return event["type"] != "ERROR"

    def _has_shown(self, version: str) -> None:
        self._link.versions[self._resource.kind.__name__] = int(version)
