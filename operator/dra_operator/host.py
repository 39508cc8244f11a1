"""What the operator takes from its machine: clocks, ids, a thread and Prometheus. No other module reads them.

`Runtime` is given an `OperatorHost`, and every task that it starts inherits it. So several can run in one process,
each with clocks of its own, which is how they are tested on a virtual clock.
"""

import asyncio
import gc
import queue
import threading
import time
import uuid
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from typing import Any

from dra_access.gpu_use.idle_spells import SeriesSource
from dra_access.gpu_use.prometheus import PrometheusServer
from dra_operator.process_copy import CopyFailure, ProcessCopy, has_memory_for_copy
from dra_scheduling.model.expiry import YOUNG_OBJECTS, expire_caches

COLLECTION_SECONDS = 60.0
COLLECTION_PART = 0.002
"""A collection stops every thread, so collections take this part of the time at most."""


class OperatorHost:
    """The real machine."""

    def monotonic(self) -> float:
        """Return seconds that never go back."""
        return time.monotonic()

    def wall_time(self) -> float:
        """Return the time of day in seconds since 1970."""
        return time.time()

    def cpu_seconds(self) -> float:
        """Return the CPU time of the calling thread."""
        return time.thread_time()

    def deadline(self, seconds: float) -> Callable[[], bool]:
        """Return a function that says whether the calling thread has worked for so long; waiting does not count."""
        end, began = self.monotonic() + seconds, self.cpu_seconds()
        # The first clock is cheaper to read. In a copy of the process, the second one starts again.
        return lambda: self.monotonic() >= end and not began <= self.cpu_seconds() < began + seconds

    def run_on_copy[T](
        self, work: Callable[[], T], done: Callable[[T | CopyFailure | None], None]
    ) -> Callable[[], None]:
        """Start the work on a snapshot of the process, and return what kills it. Raises `OSError` if it cannot."""
        if not has_memory_for_copy():
            raise OSError("the memory limit is less than twice the memory in use")
        return ProcessCopy(work, done).kill

    def new_id(self) -> str:
        """Return 32 hexadecimal digits that nobody else has."""
        return uuid.uuid4().hex

    def gpu_series(self, server: PrometheusServer) -> SeriesSource:
        """Return the function that asks this Prometheus for the use of GPUs."""
        return server.series

    def new_inbox(self) -> queue.SimpleQueue[Any]:
        """Return the queue on which a thread waits."""
        return queue.SimpleQueue()

    def start_thread(self, thread: threading.Thread) -> None:
        """Run a thread beside the event loop."""
        thread.start()

    def sleep_in_thread(self, seconds: float) -> None:
        """Let the calling thread rest, whatever is put into its inbox."""
        time.sleep(seconds)

    async def join_thread(self, thread: threading.Thread, seconds: float) -> None:
        """Wait for the end of a thread, so long at most."""
        if thread.is_alive():
            await asyncio.to_thread(thread.join, seconds)

    def collect_seldom(self) -> None:
        """Let the garbage collector rest from what it has seen once, until `settle_memory`: what is listed stays.

        It is not turned off, since a list may fail for hours while the events of other kinds leave garbage.
        """
        gc.set_threshold(YOUNG_OBJECTS, 1_000, 100)

    def settle_memory(self) -> None:
        """Take what was listed out of the garbage collector's sight: it stays, and looking at all of it takes long."""
        gc.collect(generation=0)
        gc.freeze()
        gc.set_threshold(YOUNG_OBJECTS, 20, 100)

    async def collect_garbage(self) -> None:
        """Free caches and old cycles now and then, until cancelled. The collector alone would wait for gigabytes."""
        seconds = 0.0
        while True:
            await asyncio.sleep(max(COLLECTION_SECONDS, seconds / COLLECTION_PART))
            started = self.cpu_seconds()
            expire_caches()
            gc.collect()
            return_free_pages()
            seconds = self.cpu_seconds() - started


def return_free_pages() -> None:
    """Give the holes in glibc's heaps back to the system. By itself it returns only their ends, so they would grow."""
    # Other C libraries lack the function, and static builds of Python the module or the library.
    with suppress(AttributeError, ImportError, OSError, TypeError):
        import ctypes  # noqa: PLC0415

        ctypes.CDLL(None).malloc_trim(0)


HOST: ContextVar[OperatorHost] = ContextVar("host", default=OperatorHost())  # noqa: B039  it has no state


def monotonic() -> float:
    """Return seconds that never go back."""
    return HOST.get().monotonic()


def wall_time() -> float:
    """Return the time of day in seconds since 1970."""
    return HOST.get().wall_time()


def cpu_seconds() -> float:
    """Return the CPU time of the calling thread."""
    return HOST.get().cpu_seconds()


def new_id() -> str:
    """Return 32 hexadecimal digits that nobody else has."""
    return HOST.get().new_id()
