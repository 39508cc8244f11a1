"""Starts the worker of what-ifs, sends it what has changed in the cluster, and reads its lines. No call blocks."""

import os
import subprocess
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from multiprocessing import Pipe
from queue import SimpleQueue

import msgspec

from dra_cli.simulation.whatif.worker_protocol import BEGUN, ENDED, Ask, Forget, Put, Signal, WorkerRequest
from dra_scheduling.wire import KubernetesObject, key_of, write

CHUNK, PAUSE = 100, 0.002
"""The writing thread sleeps for `PAUSE` seconds after each `CHUNK` of objects, so that pages get the GIL."""


class QuestionProgress:
    """How far a question is: its last answer as JSON, and once it is over, its exit `code` or why it was given up."""

    def __init__(self) -> None:
        self.has_begun = False
        self.last_answer = b""
        self.code: int | None = None
        self.why_given_up = ""
        self.is_over = threading.Event()

    def give_up(self, why: str) -> None:
        """Wake the thread that waits for the question. This does not stop the worker."""
        self.why_given_up = self.why_given_up or why
        self.is_over.set()


class WorkerLink:
    """A running worker with these settings of the scheduler. Raises `OSError` if it cannot be started."""

    def __init__(self, command: Sequence[str], settings: Mapping[str, object]) -> None:
        self.settings = settings
        worker_input, self._requests = Pipe(duplex=False)
        with worker_input:
            # In a session of its own it does not get the terminal's Ctrl-C, and ends quietly with its input.
            self._process = subprocess.Popen(  # noqa: S603  no user's text is in the command
                command,
                stdin=worker_input.fileno(),
                stdout=subprocess.PIPE,
                env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
                start_new_session=True,
            )
        self._sent: dict[int, KubernetesObject] = {}
        """The objects that the worker has, by `id`. They are frozen, so one that has changed has a new `id`."""
        self._outbox = SimpleQueue[Callable[[], Iterator[WorkerRequest]] | None]()
        self._unanswered = deque[QuestionProgress]()
        self._lock = threading.Lock()
        self.has_ended = False
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        threading.Thread(target=self._write, daemon=True).start()

    @property
    def is_behind(self) -> bool:
        """Whether requests wait to be sent."""
        return not self._outbox.empty()

    def update(self, objects: Sequence[KubernetesObject]) -> None:
        """Make these objects the worker's cluster. The writing thread works out and sends the difference."""
        self._outbox.put(lambda: self._changes(objects))

    def ask(self, request: Ask) -> QuestionProgress:
        """Send a question about the objects of the last `update`, and return its progress."""
        progress = QuestionProgress()
        with self._lock:
            self._unanswered.append(progress)
            self._outbox.put(lambda: iter((request,)))
            if self.has_ended:
                self._end_oldest_question(self._process.returncode)
        return progress

    def stop(self) -> None:
        """End the last question."""
        self._outbox.put(lambda: iter((Signal.STOP,)))

    def close(self) -> None:
        """Kill the worker, and wait until it has ended."""
        self._process.kill()
        self._reader.join()

    def _changes(self, objects: Sequence[KubernetesObject]) -> Iterator[WorkerRequest]:
        sent, self._sent = self._sent, dict(zip(map(id, objects), objects, strict=True))
        new = [value for value in objects if id(value) not in sent]
        gone = {(type(sent[identity]), key_of(sent[identity])) for identity in sent.keys() - self._sent.keys()}
        if gone and (gone := gone.difference((type(value), key_of(value)) for value in new)):
            yield Forget(sorted(gone, key=lambda name: (name[0].__name__, name[1])))
        for start in range(0, len(new), CHUNK):
            yield Put(msgspec.json.encode([write(value) for value in new[start : start + CHUNK]]))
            time.sleep(PAUSE)
        yield Signal.COMPLETE

    def _write(self) -> None:
        with suppress(BrokenPipeError), self._requests as requests:
            requests.send(self.settings)
            for make_requests in iter(self._outbox.get, None):
                for request in make_requests():
                    requests.send(request)

    def _read(self) -> None:
        with self._process as process:
            for line in process.stdout or ():
                with self._lock:
                    if self._unanswered and line.endswith(b"\n"):
                        self._handle_line(line[:-1])
        self._outbox.put(None)
        with self._lock:
            self.has_ended = True
            while self._unanswered:
                self._end_oldest_question(process.returncode)

    def _handle_line(self, line: bytes) -> None:
        if line == BEGUN:
            self._unanswered[0].has_begun = True
        elif line.startswith(ENDED):
            self._end_oldest_question(int(line.removeprefix(ENDED)))
        else:
            self._unanswered[0].last_answer = line

    def _end_oldest_question(self, code: int) -> None:
        progress = self._unanswered.popleft()
        progress.code = code
        progress.is_over.set()
