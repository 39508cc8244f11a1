"""Which Python make takes for `.venv`. Scripts stand in for the Pythons and for micromamba, so nothing is installed."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from dra_checkout import ROOT

PINNED = (ROOT / ".python-version").read_text().strip()
NEWER = "3.99"
PYTHON = """#!/bin/sh
case "$1 $2" in
"-V " | "--version ") echo Python {version}.0 ;;
"-m venv") mkdir -p "$4/bin" && cp "$0" "$4/bin/python" && echo "$0" >"$4/made-by" ;;
"-m dra_tools") exec "{real}" "$@" ;;
esac
"""
MICROMAMBA = """#!/bin/sh
test "$7" = python={version} && mkdir -p "${{4#--prefix=}}/bin" && cp "{python}" "${{4#--prefix=}}/bin/python{version}"
"""


def script(path: Path, text: str) -> Path:
    path.write_text(text)
    path.chmod(0o755)
    return path


def python(path: Path, version: str) -> Path:
    return script(path, PYTHON.format(version=version, real=sys.executable))


@pytest.fixture
def machine(tmp_path: Path) -> Path:
    """A folder whose `bin` is the whole PATH, with micromamba and only a newer Python."""
    (tmp_path / "bin").mkdir()
    for name in ("make", "cat", "cp", "grep", "mkdir", "rm", "sed", "test", "touch"):
        (tmp_path / "bin" / name).symlink_to(str(shutil.which(name)))
    python(tmp_path / "bin/python3", NEWER)
    script(tmp_path / "bin/micromamba", MICROMAMBA.format(version=PINNED, python=python(tmp_path / "own", PINNED)))
    return tmp_path


def sync(machine: Path, *words: str) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": str(machine / "bin"), "XDG_CACHE_HOME": str(machine / "cache")}
    command = ["make", "sync", f"VENV={machine}/venv", *words]
    return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)


def maker(machine: Path, *words: str) -> Path:
    ended = sync(machine, *words)
    assert ended.returncode == 0, ended.stderr
    return Path((machine / "venv/made-by").read_text().strip())


def test_a_machine_with_only_a_newer_python_fetches_the_pinned_one(machine: Path) -> None:
    assert maker(machine) == machine / f"cache/dra-scheduler/tools/python-{PINNED}/bin/python{PINNED}"


@pytest.mark.parametrize("name", ["python3", f"python{PINNED}"])
def test_one_on_path_wins(machine: Path, name: str) -> None:
    on_path = python(machine / "bin" / name, PINNED)

    assert (maker(machine), (machine / "cache").exists()) == (on_path, False)


def test_one_that_is_named_wins_over_that(machine: Path) -> None:
    python(machine / f"bin/python{PINNED}", PINNED)

    assert maker(machine, f"PYTHON={machine}/own") == machine / "own"


def test_a_named_one_of_another_version_is_refused(machine: Path) -> None:
    ended = sync(machine, "PYTHON=python3")

    assert (ended.returncode, (machine / "venv").exists()) == (2, False)
    assert f"Python {PINNED} is needed" in ended.stderr


def test_without_micromamba_both_remedies_are_named(machine: Path) -> None:
    (machine / "bin/micromamba").unlink()

    ended = sync(machine)

    assert (ended.returncode, "PYTHON=" in ended.stdout, "micromamba" in ended.stderr) == (2, True, True)
