"""`make test-all` builds only between its halves, runs each test once, and passes only if nothing failed."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from dra_checkout import ROOT
from dra_controlplane.errors import ControlPlaneError
from dra_test import builds, halves

PASSED, FAILED, NONE = 0, 1, 5


class Run:
    """Both halves on a machine where etcd is missing. pytest ends with the code that is given for its half."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.calls: list[str] = []
        self.build_error: BaseException | None = None
        self._codes: dict[str, int] = {}
        monkeypatch.setattr(halves, "_pytest", self._pytest)
        monkeypatch.setattr(builds, "missing", lambda: ["etcd"])
        monkeypatch.setattr(builds, "build", self._build)

    def __call__(self, **codes: int) -> int:
        self._codes = codes
        return halves.run_halves(list(codes), "3", [])

    def _pytest(self, half: str, *arguments: str, output: int | None = None) -> int:
        name = half.removeprefix("--half=")
        if "--collect-only" not in arguments:
            self.calls.append(name)
        return self._codes[name]

    def _build(self) -> None:
        self.calls.append("build")
        if self.build_error:
            raise self.build_error


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch) -> Run:
    return Run(monkeypatch)


@pytest.mark.parametrize(
    ("codes", "calls", "verdict"),
    [
        ({"unit": PASSED, "server": PASSED}, "unit build server", "PASSED"),
        ({"unit": FAILED, "server": PASSED}, "unit build server", "FAILED"),
        ({"unit": PASSED, "server": FAILED}, "unit build server", "FAILED"),
        ({"unit": -9, "server": PASSED}, "unit build server", "FAILED"),
        ({"unit": NONE, "server": PASSED}, "unit build server", "PASSED"),
        ({"unit": PASSED, "server": NONE}, "unit server", "PASSED"),
        ({"unit": NONE, "server": NONE}, "unit server", "FAILED"),
        ({"unit": PASSED}, "unit", "PASSED"),
    ],
)
def test_the_last_line_and_the_status_give_the_verdict(run: Run, capsys, codes, calls: str, verdict: str) -> None:
    status = run(**codes)

    assert run.calls == calls.split()
    assert capsys.readouterr().out.splitlines()[-1].startswith(f"make test: {verdict} after 0:")
    assert (status == 0) == (verdict == "PASSED")


@pytest.mark.parametrize(("tier", "leaves_out"), [("rest", True), (None, False)])
def test_only_a_run_without_a_tier_has_the_long_tests(run: Run, monkeypatch, tier, leaves_out) -> None:
    seen = []
    monkeypatch.setattr(halves, "_pytest", lambda *words, **_: seen.append("not long" in words) or PASSED)

    halves.run_halves(["unit", "server"], "3", [], tier)

    assert set(seen) == {leaves_out}


@pytest.mark.parametrize(("error", "status"), [(ControlPlaneError("no space"), 1), (KeyboardInterrupt(), 130)])
def test_a_build_that_does_not_finish_ends_the_run(run: Run, error: BaseException, status: int) -> None:
    run.build_error = error

    assert (run(unit=PASSED, server=PASSED), run.calls) == (status, ["unit", "build"])


@pytest.mark.parametrize(
    ("tier", "at_hand", "calls"),
    [
        ("quick", "1.34", ["unit quick", "get 1.34", "server quick 1.34"]),
        ("quick", None, ["unit quick"]),
        ("rest", "1.34", ["unit rest", "build", "server"]),
    ],
)
def test_the_quick_tier_takes_the_server_at_hand_and_says_what_is_left(run, monkeypatch, capsys, tier, at_hand, calls):
    def passes(*words, output=None, kubernetes=""):
        if "--collect-only" not in words:
            chosen = (word.partition("=")[2] for word in words if word.startswith(("--half", "--tier")))
            run.calls.append(" ".join((*chosen, kubernetes)).strip())
        return PASSED

    monkeypatch.setattr(halves, "_pytest", passes)
    monkeypatch.setattr(halves, "version_without_compiler", lambda: at_hand)
    monkeypatch.setattr(halves, "build_programs", lambda version: run.calls.append(f"get {version}"))

    assert (halves.run_halves(["unit", "server"], "3", [], tier), run.calls) == (0, calls)
    output = capsys.readouterr().out
    assert ("NOT RUN on a real server" in output) == (at_hand is None)
    assert ("'make test-all' runs everything" in output) == (tier == "quick")


@pytest.mark.parametrize(
    ("words", "chooses"),
    [
        ("--sample -x -n 2", False),
        ("--ignore tests/cli", False),
        ("--sample tests/soak", True),
        ("tests/test_layout.py::test_it", True),
        ("-k undo", True),
        ("-m slow", True),
    ],
)
def test_tests_that_are_asked_for_run_whatever_their_tier(monkeypatch, words: str, chooses) -> None:
    monkeypatch.chdir(ROOT)

    assert halves.chooses_tests(words.split()) is chooses


def test_a_python_without_packages_says_what_will_be_built(tmp_path: Path) -> None:
    paths = os.pathsep.join(str(ROOT / "tests" / name) for name in ("support", "tools"))
    command = [sys.executable, "-S", "-m", "dra_test.builds"]

    said = subprocess.check_output(command, env={"PYTHONPATH": paths, "XDG_CACHE_HOME": str(tmp_path)}, text=True)

    assert "builds etcd, kube-apiserver, kube-controller-manager, kube-scheduler, dra-oracle, scheduler-plugins" in said
    assert "minutes" in said
    assert list(tmp_path.iterdir()) == []
