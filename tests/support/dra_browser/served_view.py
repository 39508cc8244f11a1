"""`dra ui` as a process of its own."""

import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Self

import requests

from dra_controlplane.process import guarded
from dra_controlplane.waiting import PATIENCE, wait_until

ADDRESS = re.compile(r"http://127\.0\.0\.1:\d+/\S+/")


class ServedView:
    """`dra ui WORDS` for the length of a `with`. `url` is the address that it printed, with the token."""

    def __init__(
        self, *words: object, seconds: float = PATIENCE, opens_browser: bool = False, python: object = sys.executable
    ) -> None:
        self._words = [*map(str, words), *(() if opens_browser else ("--no-browser",))]
        self._seconds = seconds
        self._python = str(python)
        self.url = ""

    def __enter__(self) -> Self:
        self._folder = tempfile.TemporaryDirectory(prefix="dra-ui-")
        self._log = Path(self._folder.name, "output")
        command = [*guarded(), self._python, "-m", "dra_cli", "ui", *self._words]
        with self._log.open("wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            self.url = wait_until(self._address, "dra ui to print its address", seconds=self._seconds)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self._folder.cleanup()

    @property
    def output(self) -> str:
        """All that it has printed."""
        return self._log.read_text(errors="replace")

    def ask(self, path: str, form: dict[str, str] | None = None) -> requests.Response:
        """Return the answer for a path below the root, without a browser. A form is posted."""
        with requests.Session() as session:
            session.trust_env = False
            method, headers = ("POST", {"Origin": self.url.rsplit("/", 2)[0]}) if form else ("GET", {})
            return session.request(method, self.url + path, data=form, headers=headers, timeout=self._seconds)

    def wait_loaded(self) -> None:
        """Wait until the cluster is read, and pages take the place of the note that says so."""
        wait_until(lambda: "Refresh" not in self.ask("").headers, "the first page", seconds=self._seconds)

    def interrupt(self) -> int:
        """End it as Ctrl-C does, and return its exit code."""
        self.process.send_signal(signal.SIGINT)
        return self.process.wait(PATIENCE)

    def _address(self) -> str:
        if self.process.poll() is not None:
            raise RuntimeError(f"dra ui ended with {self.process.returncode}:\n{self.output}")
        found = ADDRESS.search(self.output)
        return found[0] if found else ""
