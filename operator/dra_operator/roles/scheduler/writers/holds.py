"""Writes the HoldSets, from which the next scheduler rebuilds the holds."""

from collections.abc import Callable, Mapping

from msgspec.structs import replace

from dra_kube.api import Api
from dra_operator.api.object_requests import delete_if_there
from dra_operator.api_resources import HOLD_SETS
from dra_operator.watch.cache import Cache
from dra_operator.watch.desired_state import DesiredState
from dra_operator.watch.writer import Writer
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.shards import INHERITED, WRITER_LABEL
from dra_scheduling.wire import write

WRITERS = 4
LAST_SECONDS = 2.0


class HoldWriter(Writer):
    """The writer that brings each node's HoldSet up to its latest state, and repeats a write that fails.

    Every change of a HoldSet that the watch shows is submitted again, which mends a write based on an old cache.
    """

    def __init__(self, api: Api, cache: Cache, *, may_write: Callable[[], bool], shard: str = "") -> None:
        self._api, self._cache, self._shard = api, cache, shard
        self._wanted = DesiredState("holds", self._replace, may_write)

    async def run(self) -> None:
        """Write until cancelled."""
        await self._wanted.run(WRITERS)

    def submit(self, objects: Mapping[str, HoldSet | None]) -> None:
        """Take the objects by node, None for one that is to go; each replaces a state that is not written yet."""
        for node, wanted in objects.items():
            self._wanted.submit(node, wanted)

    async def drain(self, seconds: float) -> bool:
        """Return when all is written that was submitted, or after a short time."""
        await self._wanted.drain(min(seconds, LAST_SECONDS))
        return True

    async def _replace(self, node: str, wanted: HoldSet | None) -> None:
        key = ObjectKey("", node)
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
            await delete_if_there(self._api, HOLD_SETS.object_path(key))
        elif wanted.spec != stored.spec:
            notes = {name: text for name, text in stored.metadata.annotations.items() if name != INHERITED}
            labels = stored.metadata.labels | wanted.metadata.labels
            metadata = replace(stored.metadata, labels=labels, annotations=notes)
            await self._api.request("PUT", HOLD_SETS.object_path(key), write(HoldSet(metadata, wanted.spec)))
