"""`dra-operator` forked from a process that has imported it, because the imports are most of the cost of a start.

As a program, this is that process. It reads one line of JSON for each question, and ends with its standard input.
"""

import atexit
import faulthandler
import functools
import gc
import importlib
import json
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping
from pathlib import Path

from dra_controlplane.guard import end_with

LOOK_SECONDS = 0.005


class ForkedProcess:
    """A started operator, with the methods of `subprocess.Popen` that tests use."""

    def __init__(self, environment: Mapping[str, str], log: Path) -> None:
        self.pid = int(_parent().ask({"environment": dict(environment), "log": str(log), "folder": str(Path.cwd())}))
        self._code: int | None = None

    def poll(self) -> int | None:
        """The exit code; None while it runs."""
        if self._code is None:
            self._code = json.loads(_parent().ask({"poll": self.pid}))
        return self._code

    def wait(self, timeout: float = float("inf")) -> int:
        """The exit code. Raises `subprocess.TimeoutExpired` if there is none in time."""
        deadline = time.monotonic() + timeout
        while (code := self.poll()) is None:
            if time.monotonic() > deadline:
                raise subprocess.TimeoutExpired("dra-operator", timeout)
            time.sleep(LOOK_SECONDS)
        return code

    def send_signal(self, number: int) -> None:
        """Signals the process unless it has ended. Its id stays its own until a poll has seen the end."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        """Ends the process at once."""
        self.send_signal(signal.SIGKILL)


class _Parent:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._asked = 0
        command = [sys.executable, "-m", __name__]
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        self._process = subprocess.Popen(
            command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True
        )
        atexit.register(self._process.communicate)

    def ask(self, question: Mapping[str, object]) -> str:
        assert self._process.stdout is not None
        with self._lock:
            self._asked += 1
            print(self._asked, json.dumps(question), file=self._process.stdin, flush=True)
            # A test that has timed out may have left an answer unread.
            for line in self._process.stdout:
                number, answer = line.split()
                if int(number) == self._asked:
                    return str(answer)
        raise RuntimeError(f"the parent of the operators has ended with {self._process.wait()}")


_parent = functools.cache(_Parent)


def _serve() -> None:
    """Returns only in a new process, which is then set up as if it had been started."""
    parent = os.getpid()
    for line in sys.stdin:
        number, _, text = line.partition(" ")
        question = json.loads(text)
        if "poll" in question:
            ended, status = os.waitpid(question["poll"], os.WNOHANG)
            answer = os.waitstatus_to_exitcode(status) if ended else None
        elif not (answer := os.fork()):
            os.setsid()
            with Path(os.devnull).open("rb") as nothing, Path(question["log"]).open("ab") as log:
                for file, descriptor in ((nothing, 0), (log, 1), (log, 2)):
                    os.dup2(file.fileno(), descriptor)
            end_with(parent)
            os.chdir(question["folder"])
            os.environ.clear()
            os.environ.update(question["environment"])
            return
        os.write(1, f"{number} {json.dumps(answer)}\n".encode())
    os._exit(0)


if __name__ == "__main__":
    gc.disable()
    faulthandler.enable()
    main = importlib.import_module("dra_operator.__main__").main
    importlib.import_module("dra_operator.program")
    # The first page of a kind makes its decoder.
    objects = importlib.import_module("dra_scheduling.wire.objects")
    for kind in objects.API_OF:
        objects.read_list(kind, b"{}")
    # The first selector makes CEL's parser, which would be a third of all that an operator does in a test.
    importlib.import_module("kube_cel").compile_selector("true")
    gc.freeze()
    _serve()
    sys.exit(main([]))
