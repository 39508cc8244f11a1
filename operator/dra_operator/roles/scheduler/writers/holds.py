"""Writes the HoldSets, from which the next scheduler rebuilds the holds."""

import asyncio
from collections.abc import Callable, Coroutine, Mapping
from contextlib import suppress

from msgspec.structs import replace

from dra_kube.api import Api
from dra_kube.errors import MissingError
from dra_operator.api_resources import HOLD_SETS
from dra_operator.watch.cache import Cache
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.shards import INHERITED, WRITER_LABEL
from dra_scheduling.wire import write

WRITERS = 4
LAST_SECONDS = 2.0
LOOK_SECONDS = 0.02


class HoldWriter:
    """Brings each node's object up to its latest state, and repeats a write that fails.

    Every change of a HoldSet that the watch shows is submitted again, which mends a write based on an old cache.
    """

    def __init__(self, api: Api, cache: Cache, *, may_write: Callable[[], bool], shard: str = "") -> None:
        self._shard = shard
        self._api, self._cache, self._may_write = api, cache, may_write
        self._wanted: dict[str, HoldSet | None] = {}
        self._outdated = WorkQueue[str]("holds")

    def jobs(self) -> list[Coroutine[None, None, None]]:
        """Return what is to run until it is cancelled."""
        return [self._outdated.work(self._write) for _ in range(WRITERS)]

    def submit(self, objects: Mapping[str, HoldSet | None]) -> None:
        """Take the objects by node, None for one that is to go; each replaces a state that is not written yet."""
        self._wanted.update(objects)
        for node in objects:
            self._outdated.add(node)

    async def finish(self, seconds: float) -> None:
        """Return when all is written that was submitted, or after a short time."""
        clock = asyncio.get_running_loop().time
        end = clock() + min(seconds, LAST_SECONDS)
        while self._wanted and clock() < end:  # noqa: ASYNC110  once in a life
            await asyncio.sleep(LOOK_SECONDS)

    async def _write(self, node: str) -> None:
        if node not in self._wanted:
            return
        wanted = self._wanted[node]
        if self._may_write():
            await self._replace(ObjectKey("", node), wanted)
        if self._wanted[node] is wanted:
            del self._wanted[node]

    async def _replace(self, key: ObjectKey, wanted: HoldSet | None) -> None:
        stored = self._cache.get(HoldSet, key)
        is_taken_back = wanted is None and stored is not None and INHERITED not in stored.metadata.annotations
        if self._shard and self._cache.get(Node, key) is None and not is_taken_back:
            # The node may be another shard's by now.
            return
        if self._shard and wanted is not None:
            wanted = replace(wanted, metadata=replace(wanted.metadata, labels={WRITER_LABEL: self._shard}))
        if stored is None:
            if wanted is not None:
                await self._api.request("POST", HOLD_SETS.path, write(wanted))
        elif wanted is None:
            with suppress(MissingError):
                await self._api.request("DELETE", HOLD_SETS.object_path(key))
        elif wanted.spec != stored.spec:
            notes = {name: text for name, text in stored.metadata.annotations.items() if name != INHERITED}
            labels = stored.metadata.labels | wanted.metadata.labels
            metadata = replace(stored.metadata, labels=labels, annotations=notes)
            await self._api.request("PUT", HOLD_SETS.object_path(key), write(HoldSet(metadata, wanted.spec)))
