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

from dra_operator.process_copy import ProcessCopy, has_memory_for_copy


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


def test_an_error_a_kill_and_the_deadline_end_without_a_result() -> None:
    killed, results = started(signal.pause)
    killed.kill()

    assert results.get() is None
    assert started(lambda: 1 / 0)[1].get() is None
    assert started(signal.pause, seconds=1)[1].get() is None
    killed.kill()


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
