"""Runs what-ifs in a child process, one at a time. A thread would slow every page, and could not be stopped."""

import sys
import threading
from argparse import Namespace
from collections.abc import Sequence
from contextlib import suppress

import msgspec

from dra_cli.simulation.whatif.question_and_answer import OUT_OF_MEMORY, WhatIfAnswer, WhatIfQuestion
from dra_cli.simulation.whatif.worker_link import QuestionProgress, WorkerLink
from dra_cli.simulation.whatif.worker_protocol import Ask
from dra_cli.sources.scheduler_flags import given_settings
from dra_scheduling.wire import KubernetesObject

WORKER = (sys.executable, "-P", "-m", "dra_cli.simulation.whatif.worker")
LEAST_SECONDS, OBJECTS_A_SECOND = 30, 500
WAIT_SECONDS = 10.0
"""A newer question waits this long, and then stops the running one, whose user has probably left the page."""
MOST_ASKERS = 4
"""How many questions may run or wait. Further ones are refused at once."""
BUSY = "Several what-ifs are waiting, and only one runs at a time. Try again in a moment."
REPLACED = "A newer what-if has stopped this one, since only one runs at a time."
WITHOUT_LIMIT = "dra dump | dra simulate - FILE has no limit."


def budget_for(objects: int) -> int:
    """Return the seconds that a what-if may take in a cluster of so many objects."""
    return LEAST_SECONDS + objects // OBJECTS_A_SECOND


class WhatIfRunner:
    """Answers questions from any thread. `command` starts the worker process, which stays for further questions."""

    def __init__(self, command: Sequence[str] = WORKER, wait_seconds: float = WAIT_SECONDS) -> None:
        self._command, self._wait_seconds = command, wait_seconds
        self._askers = threading.Semaphore(MOST_ASKERS)
        self._turn = threading.Lock()
        self._running: QuestionProgress | None = None
        self._worker: WorkerLink | None = None

    def prepare(self, arguments: Namespace, objects: Sequence[KubernetesObject]) -> None:
        """Have the cluster built or brought up to date before the next question, unless the worker is busy."""
        if not self._turn.acquire(blocking=False):
            return
        # A worker that fails is started again only for a question, whose answer then says so.
        try:
            with suppress(OSError):
                worker = self._worker = self._worker or WorkerLink(self._command, given_settings(arguments))
                if not (worker.has_ended or worker.is_behind):
                    worker.update(objects)
        finally:
            self._turn.release()

    def answer(self, question: WhatIfQuestion, objects: Sequence[KubernetesObject], seconds: float) -> WhatIfAnswer:
        """Return the most complete answer that is found within so many seconds. The work on it is stopped then."""
        if not self._askers.acquire(blocking=False):
            return WhatIfAnswer(failure=BUSY)
        try:
            running = self._running
            while not self._turn.acquire(timeout=self._wait_seconds):
                # Stop only a question that ran during the whole wait. One that began meanwhile gets a full wait too.
                if running is not None and running is self._running:
                    running.give_up(REPLACED)
                running = self._running
            try:
                return self._answer(question, objects, seconds)
            except OSError as error:
                return WhatIfAnswer(failure=f"The process for the simulation could not be started: {error.strerror}.")
            finally:
                self._running = None
                self._turn.release()
        finally:
            self._askers.release()

    def close(self) -> None:
        """End the worker. The next question starts another."""
        worker, self._worker = self._worker, None
        if worker is not None:
            worker.close()

    def _answer(self, question: WhatIfQuestion, objects: Sequence[KubernetesObject], seconds: float) -> WhatIfAnswer:
        settings = given_settings(question.arguments)
        if self._worker and (self._worker.has_ended or self._worker.settings != settings):
            self.close()
        worker = self._worker = self._worker or WorkerLink(self._command, settings)
        worker.update(objects)
        progress = self._running = worker.ask(Ask(question, seconds))
        is_late = not progress.is_over.wait(min(seconds, threading.TIMEOUT_MAX))
        if is_late:
            progress.give_up(
                f"The simulation was stopped at its budget of {seconds:g} s (--what-if-seconds). {WITHOUT_LIMIT}"
            )
        answer = _best_answer(progress)
        if is_late and not progress.has_begun:
            # The worker never took the question up. It may be stuck, and would then block all later ones.
            self.close()
        elif progress.code is None:
            worker.stop()
        return answer


def _best_answer(progress: QuestionProgress) -> WhatIfAnswer:
    """Return the last answer that has arrived, with a note if the simulation did not finish, or else the failure."""
    code, last = progress.code, progress.last_answer
    why = progress.why_given_up or f"The simulation failed with exit code {code}; see the output of dra ui."
    if code == OUT_OF_MEMORY:
        why = f"The simulation was stopped because it took too much memory. {WITHOUT_LIMIT}"
    if not last:
        return WhatIfAnswer(failure=why)
    answer = msgspec.json.decode(last, type=WhatIfAnswer)
    return answer if code == 0 else msgspec.structs.replace(answer, notes=(why, *answer.notes))
