"""Event loops on one virtual clock, which jumps to the next timer when nothing is ready.

The world has one loop, and each process in it another, with clocks of its own. All take turns on the calling thread,
in an order that depends on nothing but what they do.
"""

import asyncio
import itertools
import sys
from asyncio import _get_running_loop, _set_running_loop
from collections import deque
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterator
from contextlib import ExitStack, contextmanager
from contextvars import Context, copy_context
from heapq import heappop, heappush
from typing import Any

from dra_operator.host import HOST, OperatorHost

EPOCH = 1_767_225_600.0
"""The time of day at second 0: 2026-01-01T00:00:00Z."""
MOST_AT_ONCE = 1_000_000
"""So many calls in one instant are a loop that never waits."""
TIMER_SLACK = 0.0001
"""A process's timers are so late. On time, rounding would let a task wake just before its time, again and again."""
CLEAN_UP_ROUNDS = 1_000


class StandstillError(AssertionError):
    """Time cannot go on: every task waits for another, or one never waits."""


class _Call:
    """As much of `asyncio.TimerHandle` as tasks and futures use."""

    __slots__ = ("arguments", "context", "due", "function", "loop")

    def __init__(self, loop: _Loop, function: Any, arguments: tuple[Any, ...], context: Context | None) -> None:
        self.loop, self.function, self.arguments, self.context = loop, function, arguments, context

    def cancel(self) -> None:
        self.function = self.arguments = self.context = None

    def cancelled(self) -> bool:
        return self.function is None

    def when(self) -> float:
        return self.due


class _Task(asyncio.Task[Any]):
    """Hashed by its number, not its address, so that a set of tasks has the same order in every run."""

    __slots__ = ("_number",)

    def __init__(self, job: Any, number: int, **options: Any) -> None:
        self._number = number
        super().__init__(job, **options)

    def __hash__(self) -> int:
        return self._number


class _Loop(asyncio.AbstractEventLoop):
    """What all loops have in common. A callback without a context of its own runs in that of its loop."""

    def __init__(self, world: VirtualLoop) -> None:
        self.world = world
        self.context = copy_context()
        self.held: list[_Call] | None = None
        """What has come due while the loop stands still."""
        self.tasks: dict[asyncio.Task[Any], None] = {}
        self.ready: deque[_Call] = world.ready
        self._numbers = itertools.count()

    def call_soon(self, callback: Any, *args: Any, context: Context | None = None) -> Any:
        call = _Call(self, callback, args, context)
        self.ready.append(call)
        return call

    def create_future(self) -> asyncio.Future[Any]:
        return asyncio.Future(loop=self)

    def create_task(self, coro: Any, **options: Any) -> Any:
        task = _Task(coro, next(self._numbers), loop=self, **options)
        self.tasks[task] = None
        task.add_done_callback(self.tasks.pop)
        return task

    def run_in_executor(self, _: Any, func: Any, *args: Any) -> asyncio.Future[Any]:
        done = self.create_future()
        try:
            done.set_result(func(*args))
        except Exception as error:  # noqa: BLE001  it is the caller's
            done.set_exception(error)
        return done

    def get_debug(self) -> bool:
        return False

    def is_closed(self) -> bool:
        return False

    def is_running(self) -> bool:
        return True


class VirtualLoop(_Loop):
    """The loop of the world. An exception in one of its callbacks ends `run`, unless a handler is set."""

    def __init__(self, start: float = 0.0) -> None:
        self.ready = deque()
        super().__init__(self)
        self.now = start
        self.calls = 0
        self.at_end = ExitStack()
        """Closed when `run` ends, while the loops still turn."""
        self.processes: dict[ProcessLoop, None] = {}
        self.before_waiting: Callable[[], None] | None = None
        """Called whenever nothing is ready, before time passes."""
        self.time_passed: Callable[[], None] = lambda: None
        self.timers: list[tuple[float, int, _Call]] = []
        self.order = itertools.count()
        self._errors: list[BaseException] = []
        self._handler: Callable[[VirtualLoop, dict[str, Any]], None] | None = None

    def time(self) -> float:
        return self.now

    def wall_time(self) -> float:
        """Return the true time of day."""
        return EPOCH + self.now

    def call_later(self, delay: float, callback: Any, *args: Any, context: Context | None = None) -> Any:
        return self.call_at(self.now + delay, callback, *args, context=context)

    def call_at(self, when: float, callback: Any, *args: Any, context: Context | None = None) -> Any:
        call = _Call(self, callback, args, context)
        call.due = when
        heappush(self.timers, (when, next(self.order), call))
        return call

    def set_exception_handler(self, handler: Any) -> None:
        self._handler = handler

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        if self._handler is not None:
            self._handler(self, context)
        else:
            self._errors.append(context.get("exception") or RuntimeError(context["message"]))

    def run[Result](self, job: Coroutine[Any, Any, Result]) -> Result:
        """Return what the job returns. Whatever else still runs then is cancelled, in every process."""
        # Parts of the operator that the job starts itself measure their pauses by this clock too.
        host, context = OperatorHost(), copy_context()
        host.monotonic = self.time
        context.run(HOST.set, host)
        try:
            with self._turning():
                task = self.create_task(job, context=context)
                self._run_until(task)
                return task.result()
        finally:
            self.close()

    def advance(self, seconds: float) -> None:
        """Let so much time pass. Everything then stands still until the next call, or until `close`."""
        over = self.create_future()
        self.call_later(seconds, over.set_result, None)
        with self._turning():
            self._run_until(over)

    def close(self) -> None:
        """Cancel whatever still runs, in every process."""
        with self._turning():
            self._clean_up()

    @contextmanager
    def _turning(self) -> Iterator[None]:
        outer, hooks = _get_running_loop(), sys.get_asyncgen_hooks()
        sys.set_asyncgen_hooks(firstiter=None, finalizer=self._close_generator)
        try:
            yield
        finally:
            sys.set_asyncgen_hooks(*hooks)
            _set_running_loop(outer)

    def _run_until(self, task: asyncio.Future[Any]) -> None:
        ready, timers, moved_at = self.ready, self.timers, self.calls
        while True:
            self._run_ready(moved_at + MOST_AT_ONCE)
            if self._errors:
                raise self._errors[0]
            if task.done():
                return
            if self.before_waiting is not None:
                self.before_waiting()
            while timers and timers[0][2].function is None:
                heappop(timers)
            if ready:
                continue
            if not timers:
                raise StandstillError("every task waits for another")
            if timers[0][0] > self.now:
                self.now, moved_at = timers[0][0], self.calls
                self.time_passed()
            while timers and timers[0][0] <= self.now:
                ready.append(heappop(timers)[2])

    def _run_ready(self, most: int) -> None:
        ready, running, calls = self.ready, None, self.calls
        while ready:
            call = ready.popleft()
            loop = call.loop
            if call.function is None:
                continue
            if loop.held is not None:
                loop.held.append(call)
                continue
            if loop is not running:
                _set_running_loop(running := loop)
            self.calls = calls = calls + 1
            if calls > most:
                raise StandstillError(f"at {self.now:.3f} s a task never waits: {call.function!r}")
            try:
                (loop.context if call.context is None else call.context).run(call.function, *call.arguments)
            except Exception as error:  # noqa: BLE001  as every event loop does
                loop.call_exception_handler({"exception": error})

    def _clean_up(self) -> None:
        for process in tuple(self.processes):
            process.end()
        for _ in range(CLEAN_UP_ROUNDS):
            for task in self.tasks:
                task.cancel()
            self._run_ready(self.calls + MOST_AT_ONCE)
            if not self.tasks:
                break
        self.timers.clear()
        self.at_end.close()

    def _close_generator(self, generator: AsyncGenerator[Any]) -> None:
        if (loop := _get_running_loop()) is not None:
            loop.create_task(generator.aclose())


class ProcessLoop(_Loop):
    """The loop of a process, which can stand still, end at once, and have a clock that runs fast or slow."""

    def __init__(self, world: VirtualLoop, failed: Callable[[BaseException], None], uptime: float = 0.0) -> None:
        super().__init__(world)
        self.has_ended = False
        self.threads_lag_until = 0.0
        """Up to this time of the world, what threads hand to the loop does not arrive."""
        self._failed = failed
        self._offset, self._rate = uptime - world.now, 1.0
        self._resumes_at = 0.0
        self.timers, self.order = world.timers, world.order
        world.processes[self] = None

    def time(self) -> float:
        return self._offset + self._rate * self.world.now

    def set_rate(self, rate: float) -> None:
        """Let so many seconds pass here in each of the world's. Timers that are set keep their moment."""
        self._offset, self._rate = self.time() - rate * self.world.now, rate

    def call_later(self, delay: float, callback: Any, *args: Any, context: Context | None = None) -> Any:
        return self.call_at(self._offset + self._rate * self.world.now + delay, callback, *args, context=context)

    def call_at(self, when: float, callback: Any, *args: Any, context: Context | None = None) -> Any:
        call = _Call(self, callback, args, context)
        call.due = when
        if not self.has_ended:
            heappush(self.timers, ((when - self._offset) / self._rate + TIMER_SLACK, next(self.order), call))
        return call

    def call_soon_threadsafe(self, callback: Any, *args: Any, context: Context | None = None) -> Any:
        call = _Call(self, callback, args, context)
        heappush(self.timers, (max(self.threads_lag_until, self.world.now), next(self.order), call))
        return call

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        if not self.has_ended:
            self._failed(context.get("exception") or RuntimeError(context["message"]))

    def create_task(self, coro: Any, **options: Any) -> Any:
        if self.has_ended:
            # A task that is started anew whenever it ends would never let go.
            coro.close()
            return self.create_future()
        return super().create_task(coro, **options)

    def pause(self, seconds: float) -> None:
        """Run nothing for so long, while the clocks go on."""
        if self.has_ended:
            return
        self.held = self.held or []
        self._resumes_at = max(self._resumes_at, self.world.now + seconds)
        self.world.call_at(self._resumes_at, self._resume)

    def resume(self) -> None:
        """End a pause before its time."""
        self._resumes_at = 0.0
        self._resume()

    def end(self) -> None:
        """End the process. Its tasks are cancelled only to be rid of them: who serves it must heed `has_ended`."""
        if not self.has_ended:
            self.has_ended = True
            del self.world.processes[self]
            self.resume()
            self._cancel_all(CLEAN_UP_ROUNDS)

    def _resume(self) -> None:
        if self.held is not None and self.world.now >= self._resumes_at:
            self.ready.extendleft(reversed(self.held))
            self.held = None

    def _cancel_all(self, rounds: int) -> None:
        for task in self.tasks:
            task.cancel()
        if self.tasks and rounds:
            self.world.call_soon(self._cancel_all, rounds - 1)
