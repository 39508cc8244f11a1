"""Ends a test that hangs, and shows where. pytest-timeout says how long a test may take.

At the time-out the test gets an exception with the stacks of all threads and tasks. If it has not ended `timeout_grace`
seconds later, faulthandler prints the stacks and ends the process, which needs no GIL. xdist then starts a new worker.
"""

import asyncio
import faulthandler
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Generator, Iterable, Iterator
from concurrent.futures import thread as thread_pools
from contextlib import suppress
from types import FrameType
from weakref import WeakKeyDictionary

import pytest
from pytest_timeout import Settings, is_debugging

SETTINGS = pytest.StashKey[Settings]()
TIMED_OUT = pytest.StashKey[str]()
RUNNERS = (f"{os.sep}_pytest{os.sep}", f"{os.sep}pluggy{os.sep}")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("timeout_grace", "seconds from a time-out to the end of the process", type="float", default=30.0)


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Watchdog(config.getini("timeout_grace")))


class Watchdog:
    """The timers of one process."""

    def __init__(self, grace: float) -> None:
        self._grace = grace
        # During a test, standard error is captured.
        self._stderr = os.dup(2)
        self._started_by: WeakKeyDictionary[threading.Thread, str] = WeakKeyDictionary()

    def pytest_timeout_set_timer(self, item: pytest.Item, settings: Settings) -> bool:
        def interrupt(_signal: int, frame: FrameType | None) -> None:
            __tracebackhide__ = True
            if not is_debugging():
                stacks = (*_thread_stacks(threading.enumerate()), *_task_stacks())
                item.stash[TIMED_OUT] = "\n".join((f"Timeout after {settings.timeout:g} s", *stacks))
                pytest.fail(item.stash[TIMED_OUT], pytrace=False)

        item.stash[SETTINGS] = settings
        if not is_debugging():
            signal.signal(signal.SIGALRM, interrupt)
            signal.setitimer(signal.ITIMER_REAL, settings.timeout)
            self._exit_in(settings.timeout + self._grace)
        return True

    def pytest_timeout_cancel_timer(self) -> bool:
        signal.setitimer(signal.ITIMER_REAL, 0)
        faulthandler.cancel_dump_traceback_later()
        return True

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None]:
        # A failure has cancelled the timers, for the sake of a debugger.
        if SETTINGS in item.stash:
            self.pytest_timeout_set_timer(item, item.stash[SETTINGS])
        try:
            yield
        finally:
            self.pytest_timeout_cancel_timer()
            for thread in threading.enumerate():
                self._started_by.setdefault(thread, item.nodeid)
        if nextitem is None:
            self._await_threads()

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """A test that has caught its time-out fails all the same."""
        report = yield
        if stacks := item.stash.get(TIMED_OUT, ""):
            del item.stash[TIMED_OUT]
            if stacks not in report.longreprtext:
                report.outcome, report.longrepr = "failed", f"{stacks}\n{report.longreprtext}"
        return report

    def pytest_unconfigure(self) -> None:
        if _threads_that_block_the_exit():
            self._exit_in(self._grace)
        else:
            os.close(self._stderr)

    def _exit_in(self, seconds: float) -> None:
        faulthandler.dump_traceback_later(seconds, exit=True, file=self._stderr)

    def _await_threads(self) -> None:
        deadline = time.monotonic() + self._grace
        while left := _threads_that_block_the_exit():
            if time.monotonic() > deadline:
                origins = (f"{self._started_by.get(one, 'a thread')} left thread {one.name} running" for one in left)
                pytest.fail("\n".join((*origins, *_thread_stacks(left))), pytrace=False)
            left[0].join(0.05)


def _threads_that_block_the_exit() -> list[threading.Thread]:
    """Those that Python would wait for. It ends the idle ones of a pool by itself."""
    frames = sys._current_frames()  # noqa: SLF001  documented
    busy = {ident for ident, frame in frames.items() if frame.f_code.co_filename != thread_pools.__file__}
    others = (one for one in threading.enumerate() if one is not threading.main_thread())
    return [one for one in others if not one.daemon and one.ident in busy]


def _thread_stacks(threads: Iterable[threading.Thread]) -> Iterator[str]:
    frames = sys._current_frames()  # noqa: SLF001  documented
    for thread in threads:
        if frame := frames.get(thread.ident):
            yield _stack(f"thread {thread.name}", traceback.extract_stack(frame))


def _task_stacks() -> Iterator[str]:
    """Where the tasks of this thread's event loop wait, which the thread's own stack does not tell."""
    with suppress(RuntimeError):
        for task in asyncio.all_tasks():
            frames, awaited = [], task.get_coro()
            while frame := getattr(awaited, "cr_frame", None):
                frames.append((frame, frame.f_lineno))
                awaited = awaited.cr_await
            yield _stack(f"task {task.get_name()}", traceback.StackSummary.extract(frames))


def _stack(title: str, frames: traceback.StackSummary) -> str:
    shown = [one for one in frames if not any(part in one.filename for part in (*RUNNERS, __file__))]
    return f"--- {title}\n{''.join(traceback.format_list(shown)).rstrip()}"
