"""The child process of what-ifs. It keeps a built cluster, and forks for each question, so that none leaves a trace.

Standard input brings the requests of `worker_protocol`, and standard output takes its lines. The process ends with
its input, so it outlives no parent. It has no threads and uses no system framework, which makes forking safe on macOS.
"""

import gc
import os
import resource
import signal
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from math import ceil
from multiprocessing.connection import Connection, wait
from typing import Any

import msgspec

from dra_cli.emulation.complete import complete
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import load_text
from dra_cli.simulation.whatif.forks import Fork, ForkEndedError
from dra_cli.simulation.whatif.manifest_effect import answers
from dra_cli.simulation.whatif.pasted_manifest import beside, pasted_objects
from dra_cli.simulation.whatif.question_and_answer import PASTED, WhatIfAnswer, WhatIfQuestion
from dra_cli.simulation.whatif.worker_protocol import BEGUN, ENDED, Ask, Forget, Put, Signal, WorkerRequest
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.wire import read

BASE_BYTES, BYTES_AN_OBJECT = 2 * 2**30, 64 * 2**10
LONGEST_SECONDS = 10**8
FIRST_TEXT = """\
{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: a}, spec: {resources: {gpu: {quota: 1}}}}
---
{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: a}, spec: {selectors: [cel: {expression: "true"}]}}
"""
"""Checking it loads the schemas and the parser of CEL, which would otherwise take a second in every fork."""
Answerer = Callable[[WhatIfQuestion, WarmCluster], Iterable[WhatIfAnswer]]


def _answers(question: WhatIfQuestion, warm: WarmCluster) -> Iterator[WhatIfAnswer]:
    try:
        loaded = beside(pasted_objects(question), question.namespace, list(warm.objects.values()))
        yield from answers(question, loaded, warm)
    except UnusableInputError as error:
        yield WhatIfAnswer(problems=error.problems)
    except RecursionError:
        yield WhatIfAnswer(problems=(InputProblem(PASTED, "object", "$", "expected less deep nesting"),))


def main(answerer: Answerer = _answers) -> None:
    """Serve requests until the input ends."""
    gc.disable()
    requests = Connection(sys.stdin.fileno(), writable=False)
    with suppress(EOFError, OSError):
        _Worker(requests.recv(), answerer).serve(requests)
    # Freeing a whole cluster takes seconds.
    os._exit(1)


class _Worker:
    def __init__(self, settings: Mapping[str, Any], answerer: Answerer) -> None:
        self._warm = WarmCluster(simulated_settings(**settings))
        self._answerer = answerer
        self._question: Fork[bytes] | None = None

    def serve(self, requests: Connection[None, WorkerRequest]) -> None:
        try:
            while True:
                if self._question and self._question.pipe in wait((requests, self._question.pipe)):
                    self._pass_on(self._question)
                else:
                    self._take(requests.recv())
        finally:
            self._kill()

    def _take(self, request: WorkerRequest) -> None:
        match request:
            case Put(objects):
                for raw in msgspec.json.decode(objects):
                    self._warm.put(read(raw))
            case Forget(names):
                for kind, key in names:
                    self._warm.remove(kind, key)
            case Signal.COMPLETE:
                self._warm.fill_caches()
                if not gc.isenabled():
                    # Most of a cluster stays as it is, and to search it for garbage would stall an answer.
                    gc.freeze()
                    gc.enable()
            case Signal.STOP:
                self._stop()
            case Ask():
                self._stop()
                self._question = Fork(partial(self._lines, request))
                # Both processes do this, since either may be first.
                with suppress(OSError):
                    os.setpgid(self._question.pid, 0)
                _say(BEGUN)

    def _lines(self, asked: Ask) -> Iterator[bytes]:
        """Yield the answers, in a group of processes that is limited even if the worker is killed."""
        os.setpgid(0, 0)
        for stream in (sys.stdin, sys.stdout):
            os.dup2(os.open(os.devnull, os.O_RDWR), stream.fileno())
        limits = {
            resource.RLIMIT_AS: BASE_BYTES + len(self._warm.objects) * BYTES_AN_OBJECT,
            resource.RLIMIT_CPU: ceil(min(asked.seconds, LONGEST_SECONDS)) + 1,
        }
        for name, most in limits.items():
            # macOS may refuse the limit of memory, or not enforce it.
            with suppress(ValueError, OSError):
                resource.setrlimit(name, (most, most))
        return map(msgspec.json.encode, self._answerer(asked.question, self._warm))

    def _pass_on(self, question: Fork[bytes]) -> None:
        try:
            _say(question.receive())
        except ForkEndedError as ended:
            self._question = None
            _say(b"%s%d" % (ENDED, ended.code))

    def _stop(self) -> None:
        self._kill()
        while self._question:
            self._pass_on(self._question)

    def _kill(self) -> None:
        # macOS refuses a group whose processes have all ended.
        with suppress(ProcessLookupError, PermissionError):
            if self._question:
                os.killpg(self._question.pid, signal.SIGKILL)


def _say(line: bytes) -> None:
    sys.stdout.buffer.write(line + b"\n")
    sys.stdout.buffer.flush()


if __name__ == "__main__":
    gc.disable()
    complete(load_text(PASTED, FIRST_TEXT))
    main()
