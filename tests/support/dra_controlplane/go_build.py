"""Builds programs from pinned Go modules into the cache: those of the control plane, the node and the oracles.

A program appears under its name only when it is complete, so an interrupted build is simply continued by the next.
"""

import fcntl
import hashlib
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from dra_controlplane.cache import cache_root
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.process import guarded
from dra_controlplane.toolchain import find_or_install_go

PROGRESS_SECONDS = 15.0
# No C compiler on a bare machine, and no other tool chain than the one that was found.
GO_ENVIRONMENT = {"CGO_ENABLED": "0", "GOTOOLCHAIN": "local", "GOWORK": "off"}
# The linker strips debug information, so the compiler need not make it.
GO_ENVIRONMENT["GOFLAGS"] = "-gcflags=all=-dwarf=false"

Say = Callable[[str], None]


class BuildError(ControlPlaneError):
    """A step of a build failed; the message ends with its output."""


@dataclass(frozen=True, kw_only=True)
class GoProgram:
    """How one program is built. `environment` returns more variables, and is called only if the program is missing."""

    target: Path
    module: Path
    package: str
    tags: str = ""
    link_flags: str = ""
    environment: Callable[[], Mapping[str, str]] = dict

    @property
    def is_built(self) -> bool:
        """Whether the program is in the cache."""
        return is_program(self.target)


def is_program(path: Path) -> bool:
    """Whether a file can be run. A crash of the machine may leave an empty one."""
    return os.access(path, os.X_OK) and path.stat().st_size > 0


def source_digest(folder: Path) -> str:
    """A short hash of the Go sources and module files below a folder."""
    content = hashlib.sha256()
    for path in sorted((*folder.rglob("*.go"), *folder.rglob("go.*"))):
        content.update(path.name.encode() + b"\0" + path.read_bytes() + b"\0")
    return content.hexdigest()[:16]


def build_missing(programs: Sequence[GoProgram], say: Say) -> None:
    """Builds the programs that are not in the cache, one after the other, with progress.

    Raises:
        ControlPlaneError: there is no Go.
        BuildError: a build failed.
    """
    missing = [program for program in programs if not program.is_built]
    if missing:
        say(f"building {', '.join(one.target.name for one in missing)} once into {missing[0].target.parent}")
    for number, program in enumerate(missing, start=1):
        with only_one_builder(program.target.parent, say):
            if not program.is_built:
                _build(program, f"{program.target.name} ({number} of {len(missing)})", say)


@contextmanager
def only_one_builder(folder: Path, say: Say) -> Iterator[None]:
    """Creates a folder of the cache, and keeps other processes from building in it meanwhile."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say("another process is building already, waiting for it")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def pinned_version(module: Path, dependency: str) -> str:
    """The version of a dependency in a module's go.mod. Raises `BuildError` if it is not there."""
    pinned = re.search(rf"{re.escape(dependency)} (v\S+)", (module / "go.mod").read_text())
    if pinned is None:
        raise BuildError(f"{module / 'go.mod'} does not pin {dependency}")
    return pinned[1]


def download_sources(module: Path, dependency: str) -> Path:
    """The read-only folder of a module's dependency in Go's module cache.

    Raises:
        ControlPlaneError: there is no Go.
        BuildError: the download failed.
    """
    go, environment = _go_for(module)
    command = [str(go), "mod", "download", "-json", dependency]
    done = subprocess.run(command, cwd=module, env=environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BuildError(f"download of {dependency} failed:\n{done.stdout}{done.stderr}")
    return Path(json.loads(done.stdout)["Dir"])


def _go_for(module: Path) -> tuple[Path, dict[str, str]]:
    """The program go and its environment."""
    text, environment = (module / "go.mod").read_text(), os.environ | GO_ENVIRONMENT
    line = re.search(r"^go (\d+)\.(\d+)", text, re.MULTILINE)
    return find_or_install_go((int(line[1]), int(line[2])) if line else (1, 27), cache_root()), environment


def _build(program: GoProgram, title: str, say: Say) -> None:
    (go, environment), name = _go_for(program.module), program.target.name
    unfinished, log = (program.target.with_name(f".{name}.{suffix}") for suffix in ("unfinished", "log"))
    # Go would keep half a program whose header is up to date.
    unfinished.unlink(missing_ok=True)
    command = [str(go), "build", "-mod=readonly", "-buildvcs=false", "-trimpath", "-o", str(unfinished)]
    command += ["-tags", program.tags, "-ldflags", f"-s -w {program.link_flags}", program.package]
    environment |= program.environment()
    run_build_step(title, command, cwd=program.module, environment=environment, log=log, say=say)
    unfinished.replace(program.target)


def run_build_step(
    title: str, command: Sequence[str], *, cwd: Path, environment: Mapping[str, str], log: Path, say: Say
) -> None:
    """Runs a long command that does not outlive this process, with progress. Raises `BuildError`."""
    started = time.monotonic()
    say(f"{title} …")
    with log.open("w") as output:
        process = subprocess.Popen(
            [*guarded(), *command], cwd=cwd, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
        try:
            code = _wait(process, lambda: say(f"{title}: {time.monotonic() - started:.0f} s so far"))
        except BaseException:
            process.kill()
            process.wait()
            raise
    if code != 0:
        raise BuildError(f"build of {title} failed:\n{log.read_text()[-3000:]}")
    say(f"{title} built in {time.monotonic() - started:.0f} s")


def _wait(process: subprocess.Popen[bytes], show_progress: Callable[[], None]) -> int:
    while True:
        try:
            return process.wait(PROGRESS_SECONDS)
        except subprocess.TimeoutExpired:
            show_progress()
