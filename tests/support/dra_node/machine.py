"""What a node needs of the machine, and the only thing that it adds to the machine: cgroups."""

import os
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

from dra_node.programs import UnsupportedMachineError, require_tools

CGROUPS = Path("/sys/fs/cgroup")
CGROUP_PREFIX = "dra-node-"
CONTROLLERS = ("cpu", "cpuset", "memory", "pids")
UNSHARE = ("unshare", "--mount", "--net", "--uts", "--pid", "--mount-proc", "--kill-child")
UNSUPPORTED = 77
"""The exit code where no node can run; test harnesses know it as "skipped"."""
REMOVAL_SECONDS = 30.0


def check(cgroups: Path = CGROUPS) -> None:
    """Raises `UnsupportedMachineError` with the first thing that is missing. Changes nothing."""
    if sys.platform != "linux" or os.geteuid() != 0:
        raise UnsupportedMachineError("a real node needs root on Linux")
    require_tools("a real node", "unshare", "nsenter", "mount", "ip")
    if absent := [name for name in CONTROLLERS if name not in _controllers(cgroups)]:
        raise UnsupportedMachineError(f"a real node needs the cgroup controllers {', '.join(absent)} in {cgroups}")
    if not all(os.access(hierarchy, os.W_OK) for hierarchy in _hierarchies(cgroups)):
        raise UnsupportedMachineError(f"a real node needs to write to {cgroups}")
    links = "ip link add type bridge && ip link add type veth"
    trial = subprocess.run([*UNSHARE, "/bin/sh", "-c", links], capture_output=True, text=True, check=False)
    if trial.returncode != 0:
        raise UnsupportedMachineError(
            f"a real node needs namespaces, bridge and veth: {' '.join(trial.stderr.split())}"
        )


def cgroup_of(supervisor: int) -> str:
    """The name of the cgroup of all pods of the node whose supervisor has this process id."""
    return f"{CGROUP_PREFIX}{supervisor}"


def create_cgroup(name: str) -> None:
    """Creates the cgroup in every hierarchy, as kubelet expects to find its root."""
    for hierarchy in _hierarchies(CGROUPS):
        (hierarchy / name).mkdir(exist_ok=True)
        # In version 1 a new cpuset is empty, and takes no process.
        for setting in (hierarchy / "cpuset.cpus", hierarchy / "cpuset.mems"):
            if setting.exists():
                (hierarchy / name / setting.name).write_text(setting.read_text())


def cgroup_folders(pattern: str) -> list[Path]:
    """The top-level cgroups of all hierarchies whose names match."""
    return [folder for hierarchy in _hierarchies(CGROUPS) for folder in hierarchy.glob(pattern)]


def remove_cgroup(name: str) -> None:
    """Removes the cgroup and all below it, waiting for killed processes to leave."""
    deadline = time.monotonic() + REMOVAL_SECONDS
    while (tops := cgroup_folders(name)) and time.monotonic() < deadline:
        for folder in (Path(path) for top in tops for path, _, _ in os.walk(top, topdown=False)):
            with suppress(OSError):
                # runc freezes a container for a moment, and in version 1 a frozen process outlasts SIGKILL.
                if (folder / "freezer.state").exists():
                    (folder / "freezer.state").write_text("THAWED")
                folder.rmdir()
        time.sleep(0.05)


def remove_abandoned_cgroups() -> None:
    """Removes the cgroups of nodes whose supervisor was killed itself."""
    for name in {folder.name for folder in cgroup_folders(f"{CGROUP_PREFIX}[0-9]*")}:
        if not Path("/proc", name.removeprefix(CGROUP_PREFIX), "exe").exists():
            remove_cgroup(name)


def child_of(pid: int) -> int | None:
    """The process that `unshare` or `nsenter` has started, None before and after."""
    try:
        return next(map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split()), None)
    except OSError:
        return None


def _is_unified(cgroups: Path) -> bool:
    return (cgroups / "cgroup.controllers").exists()


def _hierarchies(cgroups: Path) -> list[Path]:
    if _is_unified(cgroups):
        return [cgroups]
    return [tasks.parent for tasks in cgroups.glob("*/cgroup.procs") if not tasks.parent.is_symlink()]


def _controllers(cgroups: Path) -> set[str]:
    if _is_unified(cgroups):
        return set((cgroups / "cgroup.controllers").read_text().split())
    return {name for hierarchy in _hierarchies(cgroups) for name in hierarchy.name.split(",")}
