"""Runs both halves of the tests, and gives one verdict."""

import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from pytest import ExitCode  # noqa: PT013  this is no test

from dra_browser.chromium_program import SKIPPED, find_chromium
from dra_controlplane.build import build_programs, version_without_compiler
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.process import guarded
from dra_oracle.build import OracleError
from dra_pytest import huge_pages
from dra_test import builds

UNIT, BUILD, SERVER = "tests without a server", "build", "tests on the real server"
CTRL_C = 130
WORDS = {ExitCode.OK: "passed", ExitCode.NO_TESTS_COLLECTED: "none chosen", CTRL_C: "INTERRUPTED"}
LEFT_OUT = (
    "left out: soak, histories, benchmarks, oracles, browser, Helm, slow files, and most tests on a real server",
    "'make test-all' runs everything, and builds Kubernetes with Go for that",
)
NO_SERVER = "NOT RUN on a real server: bind, rollback, node gate and reclaim. None is built, and micromamba gave none"


@dataclass(frozen=True)
class Step:
    """One step that has ended, with an exit code like pytest's."""

    title: str
    code: int
    seconds: float

    @property
    def is_bad(self) -> bool:
        return self.code not in {ExitCode.OK, ExitCode.NO_TESTS_COLLECTED}


def chooses_tests(arguments: Sequence[str]) -> bool:
    """Whether these arguments of pytest ask for certain tests, which then run whatever their tier."""
    return any(
        word.startswith(("-k", "-m", "--lf", "--last-failed")) or Path(word.partition("::")[0]).exists()
        for before, word in zip(("", *arguments), arguments, strict=False)
        if before not in {"--ignore", "--deselect", "--basetemp", "--junitxml", "--junit-xml"}
    )


def run_halves(halves: Sequence[str], servers: str, arguments: Sequence[str], tier: str | None = None) -> int:
    """Runs the halves that are named, also the second after a failure in the first; the exit status.

    The tier `rest` repeats the quick tests on the real server, which may have met an older Kubernetes.
    It leaves those with the mark `long` to a run without a tier.
    """
    steps: list[Step] = []
    is_quick = tier == "quick"
    notes = list(LEFT_OUT) if is_quick else [] if find_chromium() else [SKIPPED]
    arguments = ["-m", "not long", *arguments] if tier == "rest" else arguments
    of_tier = [f"--tier={tier}", *arguments] if tier else arguments

    def step(title: str, run: Callable[[], int]) -> bool:
        print(f"make test: {title}", flush=True)
        started, code = time.monotonic(), CTRL_C
        try:
            code = run()
        finally:
            steps.append(Step(title, code, time.monotonic() - started))
        return not steps[-1].is_bad

    try:
        must_build = "server" in halves and not is_quick and builds.missing()
        if "unit" in halves:
            step(UNIT, lambda: _pytest("--half=unit", "-n", "auto", "--dist=worksteal", *of_tier))
        if "server" in halves and is_quick:
            step(SERVER, lambda: _smoke(of_tier, notes))
        elif "server" in halves and (not must_build or step(BUILD, lambda: _build(arguments))):
            step(SERVER, lambda: _pytest("--half=server", "-n", servers, "--dist=loadfile", *arguments))
    except ControlPlaneError as error:
        print(f"make test: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        _verdict(steps, notes, "INTERRUPTED")
        return CTRL_C
    has_tested = any(one.code == ExitCode.OK for one in steps if one.title != BUILD)
    has_passed = has_tested and not any(one.is_bad for one in steps)
    _verdict(steps, notes, "PASSED" if has_passed else "FAILED")
    return int(not has_passed)


def _pytest(*arguments: str, output: int | None = None, kubernetes: str = "") -> int:
    # The workers fill the cores already, and Go's idle threads spin. What needs building is built outside of pytest.
    environment = {"GOMAXPROCS": "1", **huge_pages.VARIABLES, **os.environ}
    environment |= {"DRA_KUBERNETES": kubernetes} if kubernetes else {}
    command = [*guarded(), sys.executable, "-P", "-m", "pytest", *arguments]
    with subprocess.Popen(command, env=environment, stdout=output) as process:
        try:
            return process.wait()
        except KeyboardInterrupt:
            # It has got Ctrl-C too, and stops its servers.
            process.wait()
            raise


def _smoke(arguments: Sequence[str], notes: list[str]) -> int:
    """Runs the quick tests on a server, and notes which it was. Only a version that is asked for is compiled."""
    version = version_without_compiler()
    notes.insert(0, f"the real server was Kubernetes {version}" if version else NO_SERVER)
    if not version:
        return ExitCode.NO_TESTS_COLLECTED
    build_programs(version)
    # Starting a server costs more than these tests.
    return _pytest("--half=server", "-n", "1", "--dist=loadfile", *arguments, kubernetes=version)


def _build(arguments: Sequence[str]) -> int:
    code = _pytest("--half=server", "--collect-only", *arguments, output=subprocess.DEVNULL)
    if code == ExitCode.NO_TESTS_COLLECTED:
        return code
    try:
        builds.build()
    except (ControlPlaneError, OracleError) as error:
        print(error, file=sys.stderr)
        return ExitCode.TESTS_FAILED
    return ExitCode.OK


def _verdict(steps: Sequence[Step], notes: Sequence[str], word: str) -> None:
    print()
    for step in steps:
        print(f"make test: {step.title:<24} {_clock(step.seconds):>6}  {WORDS.get(step.code, 'FAILED')}")
    for note in notes:
        print(f"make test: {note}")
    print(f"make test: {word} after {_clock(sum(step.seconds for step in steps))}")


def _clock(seconds: float) -> str:
    return "{}:{:02}".format(*divmod(round(seconds), 60))
