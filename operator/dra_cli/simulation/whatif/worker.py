"""The child process of what-ifs. It keeps the cluster built, and forks for each question, so that none changes it.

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
from dra_cli.simulation.whatif.pasted_manifest import added_to_cluster, pasted_objects
from dra_cli.simulation.whatif.question_and_answer import PASTED, WhatIfAnswer, WhatIfQuestion
from dra_cli.simulation.whatif.worker_protocol import BEGUN, ENDED, Ask, Forget, Put, Signal, WorkerRequest
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.wire import read

BASE_BYTES, BYTES_AN_OBJECT = 2 * 2**30, 64 * 2**10
"""The memory that a question may take: a base, and so much more for each object of the cluster."""
LONGEST_SECONDS = 10**8
"""Stands in for an endless budget, which `setrlimit` does not take."""
WARM_UP_MANIFEST = """\
{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: a}, spec: {resources: {gpu: {quota: 1}}}}
---
{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: a}, spec: {selectors: [cel: {expression: "true"}]}}
"""
"""Checking it loads the schemas and the parser of CEL, which would otherwise take a second in every fork."""
Answerer = Callable[[WhatIfQuestion, WarmCluster], Iterable[WhatIfAnswer]]


def _answers(question: WhatIfQuestion, warm: WarmCluster) -> Iterator[WhatIfAnswer]:
    try:
        loaded = added_to_cluster(pasted_objects(question), question.namespace, list(warm.objects.values()))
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
    # A normal exit would first free every object of the cluster, which takes seconds.
    os._exit(1)


class _Worker:
    """Applies requests to the cluster, and relays the answers of the one question that runs in a fork."""

    def __init__(self, settings: Mapping[str, Any], answerer: Answerer) -> None:
        self._warm = WarmCluster(simulated_settings(**settings))
        self._answerer = answerer
        self._question: Fork[bytes] | None = None

    def serve(self, requests: Connection[None, WorkerRequest]) -> None:
        try:
            while True:
                if self._question and self._question.pipe in wait((requests, self._question.pipe)):
                    self._relay_line(self._question)
                else:
                    self._handle(requests.recv())
        finally:
            self._kill()

    def _handle(self, request: WorkerRequest) -> None:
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
                    # Most of the cluster never changes, so spare the collector from scanning it during an answer.
                    gc.freeze()
                    gc.enable()
            case Signal.STOP:
                self._stop()
            case Ask():
                self._stop()
                self._question = Fork(partial(self._answer_in_fork, request))
                # The fork gets its own process group, so that one signal also kills its forks. It does the same
                # itself, since either process may run first.
                with suppress(OSError):
                    os.setpgid(self._question.pid, 0)
                _write_line(BEGUN)

    def _answer_in_fork(self, asked: Ask) -> Iterator[bytes]:
        """Return the answers as JSON. The kernel's limits end this process even if the worker has been killed."""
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

    def _relay_line(self, question: Fork[bytes]) -> None:
        try:
            _write_line(question.receive())
        except ForkEndedError as ended:
            self._question = None
            _write_line(b"%s%d" % (ENDED, ended.code))

    def _stop(self) -> None:
        """Kill the running question, and relay the rest of its lines, so that each `BEGUN` has its `ENDED`."""
        self._kill()
        while self._question:
            self._relay_line(self._question)

    def _kill(self) -> None:
        # macOS refuses a group whose processes have all ended.
        with suppress(ProcessLookupError, PermissionError):
            if self._question:
                os.killpg(self._question.pid, signal.SIGKILL)


def _write_line(line: bytes) -> None:
    sys.stdout.buffer.write(line + b"\n")
    sys.stdout.buffer.flush()


if __name__ == "__main__":
    gc.disable()
    complete(load_text(PASTED, WARM_UP_MANIFEST))
    main()
