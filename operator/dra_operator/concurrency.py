"""Tasks: running several as one, waiting for a condition, and a limit on those that run at once."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterable
from contextlib import asynccontextmanager, nullcontext, suppress

LONG_PAUSE = 0.2
"""Giving a slot away for less is not worth it."""
POLL_SECONDS = 0.02


async def run_all(jobs: Iterable[Coroutine[None, None, None]]) -> None:
    """Run the jobs until cancelled. The first error ends the others, and is raised once they have all ended."""
    tasks = [asyncio.create_task(job) for job in jobs]
    try:
        await asyncio.gather(*tasks)
    except Exception:
        for task in tasks:
            task.cancel()
        raise
    finally:
        # `gather` returns with the first job that ends, and a Lease must not be given back before the last.
        await asyncio.gather(*tasks, return_exceptions=True)


async def wait_until(is_done: Callable[[], bool], seconds: float, poll_seconds: float = POLL_SECONDS) -> None:
    """Return when the condition holds, and after so many seconds at the latest."""
    clock = asyncio.get_running_loop().time
    end = clock() + seconds
    while not is_done() and clock() < end:  # noqa: ASYNC110  nothing signals these conditions
        await asyncio.sleep(poll_seconds)


async def wait_at_most(awaited: Awaitable[object], seconds: float | None) -> bool:
    """Wait for something, and cancel it after so many seconds; return whether it has ended by itself."""
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await awaited
        return True
    return False


class Slot:
    """The slot of one task, passed to whatever may wait on its behalf. Without a semaphore it limits nothing."""

    __slots__ = ("_semaphore", "is_held")

    def __init__(self, semaphore: asyncio.Semaphore | None = None) -> None:
        self._semaphore = semaphore
        self.is_held = True

    @asynccontextmanager
    async def released(self) -> AsyncIterator[None]:
        """Give the slot to another task for as long as the context lasts."""
        if self._semaphore is None:
            yield
            return
        self._semaphore.release()
        self.is_held = False
        try:
            yield
        finally:
            self.is_held = await self._semaphore.acquire()

    async def sleep(self, seconds: float) -> None:
        """Let time pass; during a long pause another task has the slot."""
        if seconds < LONG_PAUSE:
            await asyncio.sleep(seconds)
            return
        async with self.released():
            await asyncio.sleep(seconds)


class Slots:
    """A limit on the tasks that run at once, in which a task that waits gives its slot to another one meanwhile.

    Only one new task at a time competes with those that come back from a wait. Otherwise the members of a gang would
    queue behind the whole backlog after their first Binding.
    """

    def __init__(self, number: int) -> None:
        self._semaphore = asyncio.Semaphore(number)
        self._entry = asyncio.Lock()

    @asynccontextmanager
    async def taken(self, *, ahead: bool = False) -> AsyncIterator[Slot]:
        """Return a slot as soon as there is one, for as long as the context lasts; `ahead` of the new tasks."""
        async with nullcontext() if ahead else self._entry:
            await self._semaphore.acquire()
        slot = Slot(self._semaphore)
        try:
            yield slot
        finally:
            if slot.is_held:
                self._semaphore.release()
