"""Finds a program on PATH, or installs it from conda-forge into the project's cache.

make fetches the project's Python with this, so it and its imports need no packages, and also run on an older `python3`.
"""

import re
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
    "python3.14": "python=3.14",
    "python3.15": "python=3.15",
    "syft": "syft=1",
    "uv": "uv=0.12",
}
OLDEST = {
    "actionlint": ("--version", (1, 7)),
    "helm": ("version --short", (4, 0)),
    "kubectl": ("version --client", (1, 32)),
    "kustomize": ("version", (5, 0)),
    "python3.14": ("--version", (3, 14)),
    "python3.15": ("--version", (3, 15)),
    "syft": ("--version", (1, 0)),
    "uv": ("--version", (0, 12)),
}
"""How to ask a program on PATH for its version, and the oldest that will do. GitHub's runners have Helm 3."""


class MissingProgramError(Exception):
    """A program is not on PATH and could not be installed; the text says what would help."""


@cache
def find(name: str) -> Path:
    """The path of one of `PACKAGES`. Raises `MissingProgramError`."""
    found = shutil.which(name)
    words, oldest = OLDEST[name]
    if found and _version(found, words) >= oldest:
        return Path(found)
    try:
        return install_package(PACKAGES[name]) / name
    except NotInstalledError as error:
        raise MissingProgramError(f"{name} {oldest[0]}.{oldest[1]} or newer is not on PATH, and {error}") from error


def _version(path: str, words: str) -> tuple[int, ...]:
    """Empty if it fails, as the shim does that pyenv leaves on PATH for a Python that is not selected."""
    ended = subprocess.run([path, *words.split()], capture_output=True, text=True, check=False)
    found = re.search(r"(\d+)\.(\d+)", ended.stdout) if ended.returncode == 0 else None
    return tuple(map(int, found.groups())) if found else ()


def program(name: str) -> str:
    """The path of one of `PACKAGES`; skips the test where there is none."""
    import pytest  # noqa: PLC0415 - the demo uses `find`, and has no pytest

    try:
        return str(find(name))
    except MissingProgramError as error:
        pytest.skip(str(error))
