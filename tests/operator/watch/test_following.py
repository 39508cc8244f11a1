"""A watch with a selector on Events, for which the API server has no cache and sends no bookmarks."""

import asyncio

from dra_operator.watch.following import LISTED, follow_collection
from dra_soak.virtual_loop import VirtualLoop

COMPACTED_AFTER = 300


class Events:
    """The version is the time. One Event is selected, and a watch ends after so many seconds."""

    def __init__(self, written_at, watch_seconds):
        self._time = asyncio.get_running_loop().time
        self._written_at, self._watch_seconds = self._time() + written_at, watch_seconds

    async def request(self, *_, **__):
        return {"metadata": {"resourceVersion": str(self._time())}}

    async def watch(self, _, version, **__):
        if float(version) < self._time() - COMPACTED_AFTER:
            yield {"type": "ERROR", "object": {}}
        elif seconds := next(self._watch_seconds, 120):
            await asyncio.sleep(seconds)
            if float(version) < self._written_at <= self._time() - 1:
                yield {"type": "ADDED", "object": {"metadata": {"resourceVersion": str(self._written_at)}}}


async def is_seen(written_at, watch_seconds=()):
    changes = follow_collection(Events(written_at, iter(watch_seconds)), "/events", fields="source=a")
    assert (await anext(changes))[0] == LISTED
    async with asyncio.timeout(written_at + 600):
        change = await anext(changes, None)
    await changes.aclose()
    return change is not None


def test_a_quiet_hour_needs_no_new_list():
    assert VirtualLoop().run(is_seen(3600))


def test_nothing_is_skipped_at_the_end_of_a_watch_or_by_watches_that_end_at_once():
    assert VirtualLoop().run(is_seen(119.5, (120, 0, 0, 0)))
