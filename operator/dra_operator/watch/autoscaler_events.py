"""Watches the Events that Cluster Autoscaler writes about pods.

They bypass Kopf and the cache: they are only hints, so neither readiness nor any bind may depend on their watch.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from msgspec.structs import replace

from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_kube.resources import Resource
from dra_kube.retry import Backoff
from dra_operator.concurrency import wait_at_most
from dra_operator.logs import log
from dra_operator.watch.cache import raw_key
from dra_operator.watch.following import LISTED, WatchingApi, follow_collection
from dra_scheduling.cycle.events import Event, ObjectChanged, ObjectRemoved
from dra_scheduling.inventory.foreign_launches import AUTOSCALER_EVENTS
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import InvalidObjectError, read_as

FAILURES = Backoff(1.0, 60.0)
FIRST_LIST_SECONDS = 5.0

_log = log("autoscaler")


class AutoscalerEvents:
    """Passes these Events on to `observe`, if it `is_on`. Without the right to read them it keeps trying."""

    def __init__(self, api: WatchingApi, observe: Callable[[Event], None], *, is_on: bool) -> None:
        self._api, self._observe, self._is_on = api, observe, is_on
        self._known: dict[ObjectKey, KubernetesEvent] = {}
        self._was_tried = asyncio.Event()
        self._failures = 0

    async def until_listed(self) -> None:
        """Wait a moment for the first list: without it, a new leader would evict a gang whose node is booting."""
        if self._is_on and not self._was_tried.is_set():
            await wait_at_most(self._was_tried.wait(), FIRST_LIST_SECONDS)

    async def run(self) -> None:
        """List and watch until cancelled."""
        while self._is_on:
            try:
                await self._follow()
            except ApiError as error:
                if not self._failures:
                    _log.warning("cannot watch Events, so Cluster Autoscaler's launches are not seen", error=str(error))
                self._failures += 1
                self._was_tried.set()
                await asyncio.sleep(FAILURES.pause(self._failures))
            else:
                self._failures = 0

    async def _follow(self) -> None:
        gone = set(self._known)
        async for event, raw in follow_collection(
            self._api, Resource.of(KubernetesEvent).path, fields=AUTOSCALER_EVENTS
        ):
            if event == LISTED:
                for key in sorted(gone):
                    self._remove(key)
                self._was_tried.set()
            elif event == "DELETED":
                self._remove(raw_key(raw))
            else:
                gone.discard(raw_key(raw))
                self._take(raw)

    def _take(self, raw: Json) -> None:
        with suppress(InvalidObjectError):
            value = replace(read_as(KubernetesEvent, raw), message="")
            if self._known.get(value.key) != value:
                self._known[value.key] = value
                self._observe(ObjectChanged(value))

    def _remove(self, key: ObjectKey) -> None:
        if (value := self._known.pop(key, None)) is not None:
            self._observe(ObjectRemoved(value))
