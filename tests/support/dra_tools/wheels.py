"""Builds this tree's wheel as a user gets it, and installs it where nothing of the checkout can be imported."""

import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tomllib
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.installation import ROOT


def outside() -> dict[str, str]:
    """The environment without what leads to the checkout or to a cluster, or has modules compiled at every start."""
    left_out = ("PYTHONPATH", "PYTHONDONTWRITEBYTECODE", "DRA_", "KUBE")
    return {name: text for name, text in os.environ.items() if not name.startswith(left_out)}


def build_wheel(folder: Path) -> Path:
    """A wheel made from the source archive, so that a file that either of them lacks is missed."""
    _run(sys.executable, "-m", "hatchling", "build", "--target=sdist", f"--directory={folder}", cwd=ROOT)
    (archive,) = folder.glob("*.tar.gz")
    with tarfile.open(archive) as packed:
        packed.extractall(folder, filter="data")
    source = folder / archive.name.removesuffix(".tar.gz")
    _run(sys.executable, "-m", "hatchling", "build", "--target=wheel", f"--directory={folder}", cwd=source)
    shutil.rmtree(source)
    (wheel,) = folder.glob("*.whl")
    return wheel


def install_wheel(wheel: Path, python: str, folder: Path) -> Path:
    """Makes an environment with the wheel and the dependencies that it declares; returns its folder of programs."""
    _run(python, "-m", "venv", "--without-pip", folder)
    (packages,) = folder.glob("lib/python*/site-packages")
    inside = folder / "bin/python"
    (packages / "dependencies.pth").write_text(f"{_dependencies(inside, packages.parent.name)}\n")
    # Without an index, pip fails unless the dependencies that are there satisfy the wheel.
    _pip(inside, "install", "--no-index", "--no-compile", wheel)
    return inside.parent


def _dependencies(python: Path, version: str) -> Path:
    """The declared dependencies in their locked versions, installed once into the cache."""
    declared = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    pins = "\n".join(re.findall(r"^\S+==\S+", (ROOT / "requirements.lock").read_text(), re.MULTILINE))
    digest = hashlib.sha256(repr((declared, pins)).encode()).hexdigest()[:12]
    folder = cache_root() / "wheel-dependencies" / f"{version}-{digest}"
    folder.parent.mkdir(parents=True, exist_ok=True)
    with (folder.parent / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / ".finished").exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            (folder / ".pins").write_text(pins)
            _pip(python, "install", "--no-compile", f"--target={folder}", f"--constraint={folder}/.pins", *declared)
            (folder / ".finished").touch()
    return folder


def _pip(python: Path, *words: str | Path) -> None:
    _run(sys.executable, "-m", "pip", f"--python={python}", "--disable-pip-version-check", "--quiet", *words)


def _run(*command: str | Path, cwd: Path | None = None) -> None:
    ended = subprocess.run(command, cwd=cwd, env=outside(), capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))} failed:\n{ended.stdout}{ended.stderr}")
