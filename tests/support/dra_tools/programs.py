"""Finds a program on PATH, or installs it from conda-forge into the project's cache."""

import shutil
import subprocess
from functools import cache
from pathlib import Path

from dra_controlplane.conda import NotInstalledError, install_package

PACKAGES = {
    "actionlint": "actionlint=1.7",
    "helm": "kubernetes-helm=4.2",
    "kubectl": "kubernetes-client=1.34",
    "kustomize": "kustomize=5",
    "python3.11": "python=3.11",
    "python3.13": "python=3.13",
    "syft": "syft=1",
    "uv": "uv=0.12",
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
    try:
        return install_package(PACKAGES[name]) / name
    except NotInstalledError as error:
        raise MissingProgramError(f"{name} is not on PATH, and {error}") from error


def program(name: str) -> str:
    """The path of one of `PACKAGES`; skips the test where there is none."""
    import pytest  # noqa: PLC0415 - the demo uses `find`, and has no pytest

    try:
        return str(find(name))
    except MissingProgramError as error:
        pytest.skip(str(error))
