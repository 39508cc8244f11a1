"""A node changes nothing on the machine and leaves nothing behind, however its owner ends."""

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from dra_controlplane.installation import ROOT
from dra_controlplane.waiting import wait_until
from dra_node import machine

OWNER = """
import sys
from dra_node.cluster import RealCluster
from dra_node.scenario import Steps
with RealCluster(["node-1"]) as cluster:
    steps = Steps(cluster)
    steps.step_pods({"pod": {"nodeName": "node-1", "containers": [{"name": "main", "args": ["-ignore-sigterm"]}]}})
    steps.step_sees({"pod": {"main": 0}})
    print("running", flush=True)
    sys.stdin.read()
"""
COUNTERS = {"ns_last_pid", "perf_event_max_sample_rate"}
"""Files of /proc/sys that the kernel changes by itself."""
KUBELET_PORTS = (10248, 10250)


def machine_state() -> dict[str, object]:
    state: dict[str, object] = {
        "mounts": Path("/proc/self/mounts").read_text(),
        "links": socket.if_nameindex(),
        "routes": Path("/proc/net/route").read_text(),
        # Those of nodes are checked by name, because another test may run its own meanwhile.
        "cgroups": {one for one in machine.cgroup_folders("*") if not one.name.startswith(machine.CGROUP_PREFIX)},
    }
    for folder in ("/etc", "/opt", "/run", "/usr/libexec", "/var/lib", "/var/log"):
        state[folder] = set(Path(folder).glob("*"))
    for path in Path("/proc/sys").rglob("*"):
        with suppress(OSError):
            if path.stat().st_mode & 0o200 and path.name not in COUNTERS:
                state[str(path)] = path.read_text()
    return state


def descendants(pid: int) -> dict[int, str]:
    """The command lines of all processes below one."""
    found: dict[int, str] = {}
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(OSError):
            for child in map(int, children.read_text().split()):
                found |= {child: Path(f"/proc/{child}/cmdline").read_text(), **descendants(child)}
    return found


class Owner:
    """A process with a cluster in which a container runs."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self.process = process
        self.processes = descendants(process.pid)
        self.supervisor = next(pid for pid, command in self.processes.items() if "dra_node.supervisor" in command)
        assert any("-ignore-sigterm" in command for command in self.processes.values())
        assert self.cgroups()

    def cgroups(self) -> list[Path]:
        return machine.cgroup_folders(machine.cgroup_of(self.supervisor))

    def wait_all_ended(self) -> None:
        wait_until(lambda: not any(Path(f"/proc/{pid}/exe").exists() for pid in self.processes), "all processes to end")


@contextmanager
def running_owner(folder: Path) -> Iterator[Owner]:
    environment = os.environ | {"TMPDIR": str(folder), "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", OWNER]
    with subprocess.Popen(command, cwd=ROOT, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == b"running\n"
        yield Owner(process)


def test_nothing_is_left_after_kill_9(tmp_path: Path) -> None:
    before = machine_state()
    with running_owner(tmp_path) as owner:
        assert machine_state() == before
        owner.process.kill()
    owner.wait_all_ended()

    assert (owner.cgroups(), list(tmp_path.iterdir())) == ([], [])
    assert machine_state() == before


def test_the_next_start_removes_what_a_killed_supervisor_left(tmp_path: Path) -> None:
    with running_owner(tmp_path) as crashed:
        os.kill(crashed.supervisor, signal.SIGKILL)
        crashed.process.kill()
    crashed.wait_all_ended()
    (left,) = tmp_path.iterdir()
    # A folder counts as abandoned only after a minute.
    os.utime(left, (0, 0))

    with running_owner(tmp_path):
        assert (crashed.cgroups(), left.exists()) == ([], False)


def test_taken_ports_and_a_path_too_long_for_sockets_do_no_harm(tmp_path: Path) -> None:
    folder = tmp_path / ("long-" * 30)
    folder.mkdir()
    before = machine_state()
    with ExitStack() as stack:
        for port in KUBELET_PORTS:
            with suppress(OSError):
                stack.enter_context(socket.create_server(("127.0.0.1", port)))
        owner = stack.enter_context(running_owner(folder))
    owner.wait_all_ended()

    assert (owner.process.returncode, owner.cgroups(), list(folder.iterdir())) == (0, [], [])
    assert machine_state() == before
