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
"""After so many objects, the thread that writes them leaves the interpreter to the pages for so many seconds."""


class QuestionProgress:
    """How far a question is: its `last` answer as JSON, and once it is over, the exit `code` or `why` it was left."""

    def __init__(self) -> None:
        self.has_begun = False
        self.last = b""
        self.code: int | None = None
        self.why = ""
        self.is_over = threading.Event()

    def leave(self, why: str) -> None:
        """Wait no longer for it."""
        self.why = self.why or why
        self.is_over.set()


class WorkerLink:
    """A running worker for these given settings of the scheduler. Raises `OSError` if it cannot be started."""

    def __init__(self, command: Sequence[str], settings: Mapping[str, object]) -> None:
        self.settings = settings
        theirs, self._requests = Pipe(duplex=False)
        with theirs:
            # In a session of its own it does not get the terminal's Ctrl-C, and ends quietly with its input.
            self._process = subprocess.Popen(  # noqa: S603  no user's text is in the command
                command,
                stdin=theirs.fileno(),
                stdout=subprocess.PIPE,
                env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
                start_new_session=True,
            )
        self._sent: dict[int, KubernetesObject] = {}
        """The worker's objects by identity: they are frozen, so one that has changed is another."""
        self._work = SimpleQueue[Callable[[], Iterator[WorkerRequest]] | None]()
        self._open = deque[QuestionProgress]()
        self._lock = threading.Lock()
        self.has_ended = False
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        threading.Thread(target=self._write, daemon=True).start()

    @property
    def is_behind(self) -> bool:
        """Whether requests wait to be sent."""
        return not self._work.empty()

    def update(self, objects: Sequence[KubernetesObject]) -> None:
        """Have the worker's cluster become these objects."""
        self._work.put(lambda: self._changes(objects))

    def ask(self, request: Ask) -> QuestionProgress:
        """Return the progress of a question about the last objects."""
        progress = QuestionProgress()
        with self._lock:
            self._open.append(progress)
            self._work.put(lambda: iter((request,)))
            if self.has_ended:
                self._end(self._process.returncode)
        return progress

    def stop(self) -> None:
        """End the last question."""
        self._work.put(lambda: iter((Signal.STOP,)))

    def close(self) -> None:
        """Return once the worker has ended."""
        self._process.kill()
        self._reader.join()

    def _changes(self, objects: Sequence[KubernetesObject]) -> Iterator[WorkerRequest]:
        sent, self._sent = self._sent, dict(zip(map(id, objects), objects, strict=True))
        new = [one for one in objects if id(one) not in sent]
        gone = {(type(sent[one]), key_of(sent[one])) for one in sent.keys() - self._sent.keys()}
        if gone and (gone := gone.difference((type(one), key_of(one)) for one in new)):
            yield Forget(sorted(gone, key=lambda one: (one[0].__name__, one[1])))
        for start in range(0, len(new), CHUNK):
            yield Put(msgspec.json.encode([write(value) for value in new[start : start + CHUNK]]))
            time.sleep(PAUSE)
        yield Signal.COMPLETE

    def _write(self) -> None:
        with suppress(BrokenPipeError), self._requests as requests:
            requests.send(self.settings)
            for work in iter(self._work.get, None):
                for request in work():
                    requests.send(request)

    def _read(self) -> None:
        with self._process as process:
            for line in process.stdout or ():
                with self._lock:
                    if self._open and line.endswith(b"\n"):
                        self._take(line[:-1])
        self._work.put(None)
        with self._lock:
            self.has_ended = True
            while self._open:
                self._end(process.returncode)

    def _take(self, line: bytes) -> None:
        if line == BEGUN:
            self._open[0].has_begun = True
        elif line.startswith(ENDED):
            self._end(int(line.removeprefix(ENDED)))
        else:
            self._open[0].last = line

    def _end(self, code: int) -> None:
        progress = self._open.popleft()
        progress.code = code
        progress.is_over.set()
