"""The child process of a what-if.

Standard input brings the pickled question, the cluster as lines of JSON, and an empty line. Each answer is a line of
standard output. The process ends when its input is closed, so it outlives no parent.
"""

import gc
import os
import pickle
import resource
import sys
import threading
import traceback
from collections.abc import Iterator
from contextlib import suppress
from queue import SimpleQueue

import msgspec

from dra_cli.simulation.whatif.manifest_effect import answers
from dra_cli.simulation.whatif.pasted_manifest import beside, pasted_objects
from dra_cli.simulation.whatif.question_and_answer import OUT_OF_MEMORY, PASTED, WhatIfAnswer, WhatIfQuestion
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.wire import KubernetesObject, read

BASE_BYTES, BYTES_AN_OBJECT = 2 * 2**30, 64 * 2**10


def main() -> None:
    """Answer one question."""
    gc.disable()
    question, count = pickle.load(sys.stdin.buffer)  # noqa: S301  written by the parent
    # macOS may refuse the limit, or not enforce it.
    with suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_AS, (BASE_BYTES + count * BYTES_AN_OBJECT,) * 2)
    lines = SimpleQueue[bytes]()
    threading.Thread(target=_listen, args=(lines,), daemon=True).start()
    for answer in _answers(question, lines):
        sys.stdout.buffer.write(msgspec.json.encode(answer) + b"\n")
        sys.stdout.buffer.flush()
    # Freeing a whole cluster takes seconds.
    os._exit(0)


def _listen(lines: SimpleQueue[bytes]) -> None:
    while (line := sys.stdin.buffer.readline()).endswith(b"\n"):
        lines.put(line)
    os._exit(1)


def _answers(question: WhatIfQuestion, lines: SimpleQueue[bytes]) -> Iterator[WhatIfAnswer]:
    try:
        pasted = pasted_objects(question)
        stored: list[KubernetesObject] = []
        for line in iter(lines.get, b"\n"):
            stored += map(read, msgspec.json.decode(line))
        yield from answers(question, beside(pasted, question.namespace, stored))
    except UnusableInputError as error:
        yield WhatIfAnswer(problems=error.problems)
    except RecursionError:
        yield WhatIfAnswer(problems=(InputProblem(PASTED, "object", "$", "expected less deep nesting"),))


if __name__ == "__main__":
    try:
        main()
    except EOFError:
        os._exit(1)
    except MemoryError:
        os._exit(OUT_OF_MEMORY)
    except Exception:  # noqa: BLE001  an ordinary exit would wait for the thread that reads
        traceback.print_exc()
        os._exit(1)
