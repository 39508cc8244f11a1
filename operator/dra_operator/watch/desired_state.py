"""Writes the latest wanted value of each key, and forgets it once it is written, unless it was replaced meanwhile."""

from collections.abc import Awaitable, Callable
from dataclasses import KW_ONLY, dataclass
from typing import Generic, TypeVar

from dra_operator.concurrency import run_all, wait_until
from dra_operator.watch.workqueue import K, WorkQueue

V = TypeVar("V")


@dataclass(eq=False)
class DesiredState(Generic[K, V]):
    """The values that are still to be written, behind a work queue. One key is written by one worker at a time.

    A write that raises is repeated with back-off, unless `tries_once`. A value that is due while this replica may not
    write is dropped; with `outlasts_term` it is kept for `requeue`.
    """

    role: str
    write: Callable[[K, V], Awaitable[None]]
    may_write: Callable[[], bool]
    _: KW_ONLY
    tries_once: bool = False
    outlasts_term: bool = False

    def __post_init__(self) -> None:
        self._wanted: dict[K, V] = {}
        self._queue = WorkQueue[K](self.role)

    def submit(self, key: K, value: V) -> None:
        """Write the value soon, in the place of one that is not written yet."""
        self._wanted[key] = value
        self._queue.add(key)

    def requeue(self) -> None:
        """Write what an earlier term has left."""
        for key in self._wanted:
            self._queue.add(key)

    async def run(self, workers: int = 1) -> None:
        """Write until cancelled."""
        await run_all(self._queue.work(self._reconcile) for _ in range(workers))

    async def drain(self, seconds: float) -> None:
        """Return when all is written or nothing may be written any more, and after so many seconds at the latest."""
        await wait_until(lambda: not self._wanted or not self.may_write(), seconds)

    async def _reconcile(self, key: K) -> None:
        if key not in self._wanted:
            return
        value = self._wanted.pop(key) if self.tries_once else self._wanted[key]
        if self.may_write():
            await self.write(key, value)
        if self.tries_once or (self.outlasts_term and not self.may_write()):
            return
        if self._wanted[key] is value:
            del self._wanted[key]
