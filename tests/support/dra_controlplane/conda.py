"""Installs packages of conda-forge into the project's cache."""

import fcntl
import shutil
import subprocess
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError


class NotInstalledError(ControlPlaneError):
    """micromamba is missing, or has failed."""


def programs_of(package: str) -> Path | None:
    """The folder with the programs of a package such as `kustomize=5`, if it is installed."""
    folder = _folder(package)
    return folder / "bin" if (folder / ".finished").exists() else None


def install_package(package: str) -> Path:
    """The same, after installing it if need be. Raises `NotInstalledError`."""
    folder = _folder(package)
    folder.parent.mkdir(parents=True, exist_ok=True)
    # Several pytest processes may ask at once.
    with (folder.parent / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if programs_of(package) is None:
            _create(package, folder)
            (folder / ".finished").touch()
    return folder / "bin"


def _folder(package: str) -> Path:
    return cache_root() / "tools" / package.replace("=", "-")


def _create(package: str, folder: Path) -> None:
    micromamba = shutil.which("micromamba")
    if micromamba is None:
        raise NotInstalledError(f"micromamba, which would install {package}, is not on PATH")
    shutil.rmtree(folder, ignore_errors=True)
    command = [micromamba, "create", "--yes", "--quiet", f"--prefix={folder}", "-c", "conda-forge", package]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise NotInstalledError(f"micromamba failed to install {package}: {ended.stderr[-1_000:]}")
