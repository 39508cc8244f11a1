"""A forked copy of the process: what it sees, what it returns, and how it ends."""

import os
import queue
import signal
import threading
import warnings
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from structlog.testing import capture_logs

from dra_operator.process_copy import ProcessCopy, has_memory_for_copy
from dra_operator.roles.scheduler.background import CopyBackground
from dra_scheduling.cycle.events import SearchEnded


def started(work: Callable[[], object], seconds: int = 60) -> tuple[ProcessCopy, queue.SimpleQueue]:
    results = queue.SimpleQueue()
    # As in the operator, it is not the main thread that forks.
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(ProcessCopy, work, results.put, seconds).result(), results


def test_it_works_on_a_snapshot_and_changes_nothing_here() -> None:
    seen = [1]

    _, results = started(lambda: seen.append(2) or seen)
    seen.append(3)

    assert (results.get(), seen) == ([1, 2], [1, 3])


def test_it_forks_beside_other_threads_without_a_warning() -> None:
    with warnings.catch_warnings(record=True, action="always") as caught:
        assert started(lambda: 1)[1].get() == 1

    assert caught == []


def test_a_copy_that_its_caller_kills_has_neither_result_nor_failure() -> None:
    killed, results = started(signal.pause)
    killed.kill()

    assert results.get() is None
    killed.kill()


@pytest.mark.parametrize(
    ("work", "cause"),
    [
        (lambda: 1 / 0, "ZeroDivisionError"),
        (threading.Lock, "cannot pickle"),
        (signal.pause, "took more than 1 seconds"),
        (lambda: signal.raise_signal(signal.SIGKILL), "lack of memory"),
    ],
)
def test_a_copy_that_fails_says_why(work: Callable[[], object], cause: str) -> None:
    assert cause in started(work, seconds=1 if work is signal.pause else 60)[1].get().error


def test_a_failed_search_is_logged_and_ends_without_a_result() -> None:
    ended = queue.SimpleQueue()

    with capture_logs() as logs:
        CopyBackground(ended.put).start(7, lambda: 1 / 0)
        assert ended.get() == SearchEnded(7, None)

    assert [(line["log_level"], "ZeroDivisionError" in line["error"]) for line in logs] == [("warning", True)]


def test_without_a_thread_to_wait_for_it_there_is_no_copy(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(_: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)

    with pytest.raises(OSError, match="new thread"):
        ProcessCopy(signal.pause, print, seconds=5)


def test_it_keeps_no_connection_open() -> None:
    reading, writing = os.pipe()
    copy, results = started(signal.pause)
    os.close(writing)

    with os.fdopen(reading, "rb") as pipe:
        assert pipe.read() == b""
    assert results.empty()
    copy.kill()
    results.get()


def test_there_is_no_copy_near_the_memory_limit(tmp_path: Path) -> None:
    def is_enough(limit: str) -> bool:
        (tmp_path / "limit").write_text(limit)
        return has_memory_for_copy((tmp_path / "missing", tmp_path / "limit"))

    assert [is_enough(limit) for limit in ("max\n", f"{2**40}\n", f"{2**24}\n")] == [True, True, False]
