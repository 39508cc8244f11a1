"""Runs what-ifs in child processes, one at a time. A thread would slow every page, and could not be stopped."""

import os
import pickle
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import IO

import msgspec

from dra_cli.simulation.whatif.question_and_answer import OUT_OF_MEMORY, WhatIfAnswer, WhatIfQuestion
from dra_deprecated.old_members import old_arguments
from dra_scheduling.wire import KubernetesObject, write

WORKER = (sys.executable, "-P", "-m", "dra_cli.simulation.whatif.worker")
LEAST_SECONDS, OBJECTS_A_SECOND = 30, 500
WAIT_SECONDS = 10.0
"""A newer question waits so many seconds, and then stops the running one, whose asker has mostly left."""
MOST_ASKERS = 4
CHUNK, PAUSE = 100, 0.002
"""After so many objects, the thread that writes them leaves the interpreter to the pages for so many seconds."""
BUSY = "Several what-ifs are waiting, and only one runs at a time. Try again in a moment."
REPLACED = "A newer what-if has stopped this one, since only one runs at a time."
BY_HAND = "dra dump | dra simulate - FILE has no limit."


def budget_for(objects: int) -> int:
    """Return the seconds that a what-if may take in a cluster of so many objects."""
    return LEAST_SECONDS + objects // OBJECTS_A_SECOND


class WhatIfRunner:
    """The runner of what-ifs, for any thread. `command` starts the child process."""

    @old_arguments(patience="wait_seconds")
    def __init__(self, command: Sequence[str] = WORKER, wait_seconds: float = WAIT_SECONDS) -> None:
        self._command, self._wait_seconds = command, wait_seconds
        self._askers = threading.Semaphore(MOST_ASKERS)
        self._slot = threading.Lock()
        self._running: _Child | None = None

    def answer(self, question: WhatIfQuestion, objects: Sequence[KubernetesObject], seconds: float) -> WhatIfAnswer:
        """Return the most complete answer that is found within so many seconds. The child has ended by then."""
        if not self._askers.acquire(blocking=False):
            return WhatIfAnswer(failure=BUSY)
        try:
            running = self._running
            while not self._slot.acquire(timeout=self._wait_seconds):
                # One that has begun in the meantime gets its time, too.
                if running is not None and running is self._running:
                    running.stop(REPLACED)
                running = self._running
            try:
                self._running = _Child(self._command)
                return self._running.answer(question, objects, seconds)
            except OSError as error:
                return WhatIfAnswer(failure=f"The process for the simulation could not be started: {error.strerror}.")
            finally:
                self._running = None
                self._slot.release()
        finally:
            self._askers.release()


class _Child:
    def __init__(self, command: Sequence[str]) -> None:
        # In a session of its own it does not get the terminal's Ctrl-C, and ends quietly with its input.
        self._process = subprocess.Popen(  # noqa: S603  no user's text is in the command
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
            start_new_session=True,
        )
        self._why = ""

    def stop(self, why: str) -> None:
        self._why = self._why or why
        self._process.kill()

    def answer(self, question: WhatIfQuestion, objects: Sequence[KubernetesObject], seconds: float) -> WhatIfAnswer:
        process, last = self._process, b""
        late = f"The simulation was stopped at its budget of {seconds:g} s (--what-if-seconds). {BY_HAND}"
        timer = threading.Timer(seconds, self.stop, (late,))
        feeder = threading.Thread(target=_feed, args=(process.stdin, question, objects), daemon=True)
        timer.daemon = True
        with suppress(BrokenPipeError), process:
            timer.start()
            feeder.start()
            try:
                for line in process.stdout or ():
                    last = line if line.endswith(b"\n") else last
                process.wait()
            finally:
                timer.cancel()
                process.kill()
                feeder.join()
        if process.returncode == OUT_OF_MEMORY:
            self._why = f"The simulation was stopped because it took too much memory. {BY_HAND}"
        why = self._why or f"The simulation failed with exit code {process.returncode}; see the output of dra ui."
        if not last:
            return WhatIfAnswer(failure=why)
        found = msgspec.json.decode(last, type=WhatIfAnswer)
        return msgspec.structs.replace(found, notes=(why, *found.notes)) if process.returncode else found


def _feed(pipe: IO[bytes], question: WhatIfQuestion, objects: Sequence[KubernetesObject]) -> None:
    # A child that finds the manifest wrong does not wait for the cluster.
    with suppress(BrokenPipeError):
        pickle.dump((question, len(objects)), pipe)
        for start in range(0, len(objects), CHUNK):
            pipe.write(msgspec.json.encode([write(value) for value in objects[start : start + CHUNK]]) + b"\n")
            time.sleep(PAUSE)
        pipe.write(b"\n")
        pipe.flush()
