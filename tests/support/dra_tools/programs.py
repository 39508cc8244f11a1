"""Finds a program on PATH, or installs it from conda-forge into the project's cache."""

import fcntl
import shutil
import subprocess
from functools import cache
from pathlib import Path

import pytest

from dra_controlplane.go_build import cache_root

PACKAGES = {
    "helm": "kubernetes-helm=4.2",
    "kubectl": "kubernetes-client=1.34",
    "kustomize": "kustomize=5",
    "python3.11": "python=3.11",
    "python3.13": "python=3.13",
}


class MissingProgramError(Exception):
    """A program is not on PATH and could not be installed; the text says what would help."""


@cache
def find(name: str) -> Path:
    """The path of one of `PACKAGES`. Raises `MissingProgramError`."""
    found = shutil.which(name)
    # pyenv leaves a shim on PATH for a Python that is not selected, and it fails when run.
    if found and subprocess.run([found, "--help"], capture_output=True, check=False).returncode == 0:
        return Path(found)
    return _installed(name)


def program(name: str) -> str:
    """The path of one of `PACKAGES`; skips the test where there is none."""
    try:
        return str(find(name))
    except MissingProgramError as error:
        pytest.skip(str(error))


def _installed(name: str) -> Path:
    folder = cache_root() / "tools" / PACKAGES[name].replace("=", "-")
    folder.parent.mkdir(parents=True, exist_ok=True)
    finished = folder / ".finished"
    # Several pytest processes may ask at once.
    with (folder.parent / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not finished.exists():
            _install(name, folder)
            finished.touch()
    return folder / "bin" / name


def _install(name: str, folder: Path) -> None:
    micromamba = shutil.which("micromamba")
    if micromamba is None:
        raise MissingProgramError(f"{name} is not on PATH, nor is micromamba, which would install it")
    shutil.rmtree(folder, ignore_errors=True)
    command = [micromamba, "create", "--yes", "--quiet", f"--prefix={folder}", "-c", "conda-forge", PACKAGES[name]]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise MissingProgramError(f"{name} is not on PATH, and micromamba failed: {ended.stderr[-1_000:]}")
