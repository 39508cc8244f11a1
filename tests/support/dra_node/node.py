"""One real node: containerd, kubelet and drivers in namespaces of their own, which a supervisor process owns.

Inside the node its folder is `/run/node`, and its programs are in `/run/programs`.
"""

import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Self
from urllib.parse import urlsplit

import yaml

from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.process import Component
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_node import machine, programs
from dra_node.supervisor import FILES, SERVICE_ADDRESS

INSIDE = "/run/node"
PATH = "/run/programs:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CPUS, MEMORY = 2, 4 << 30
"""What every node offers to pods, whatever the machine has; memory in bytes."""
PATIENCE = 180.0
"""Seconds. Drivers take up to two minutes to publish again after a restart of kubelet."""


class RealNode:
    """Is Ready on entering and gone on leaving. The control plane needs the profile `WITH_KUBELETS`."""

    def __init__(
        self, plane: ControlPlane, name: str, feature_gates: Mapping[str, bool], image_files: Mapping[str, Path]
    ) -> None:
        self.name = name
        self.folder = plane.folder / name
        self._plane, self._api = plane, plane.client()
        self._gates, self._image_files = dict(feature_gates), image_files
        self._supervisor: subprocess.Popen[bytes] | None = None
        self._init = 0
        self._commands: dict[str, Sequence[str]] = {}
        self._running: dict[str, Component] = {}

    def __enter__(self) -> Self:
        try:
            self._configure(self._boot())
            self.start("containerd", ["containerd", f"--config={INSIDE}/containerd.toml"])
            self.wait(self.path("/run/containerd/containerd.sock").exists, "containerd to listen")
            self.import_image(programs.write_probe_image(self.folder / "probe.tar", self._image_files))
            kubelet = ["kubelet", f"--config={INSIDE}/kubelet.yaml", f"--kubeconfig={INSIDE}/kubelet.kubeconfig"]
            self.start("kubelet", [*kubelet, f"--hostname-override={self.name}", f"--node-ip={SERVICE_ADDRESS}"])
            self.wait(self._is_ready, f"{self.name} to be Ready")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self._supervisor is not None:
            self._supervisor.communicate(b"stop")
            self._supervisor = None
        while self._running:
            self._running.popitem()[1].kill()

    def path(self, inside: str) -> Path:
        """An absolute path of the node, as this process can open it."""
        return Path(f"/proc/{self._init}/root{inside}")

    def is_running(self, process: str) -> bool:
        """Whether a process of this name was started and not stopped."""
        return process in self._running

    def start(self, process: str, command: Sequence[str] = ()) -> None:
        """Starts a process on the node under a name, without waiting; by default with the command that it had."""
        command = self._commands[process] = command or self._commands[process]
        log = self.folder / f"{process}.log"
        self._running[process] = Component(process, self._inside(command), log=log, lock=self._plane.folder_lock)

    def stop(self, process: str, by: signal.Signals = signal.SIGTERM) -> None:
        """Sends a signal to a process of the node and waits for its end."""
        component = self._running.pop(process)
        os.kill(wait_until(lambda: machine.child_of(component.pid), f"{process} to run"), by)
        wait_until(lambda: not component.is_running(), f"{process} to end")

    def import_image(self, archive: Path) -> None:
        """Makes the images of an OCI or Docker archive available to kubelet."""
        command = self._inside(["ctr", "--namespace=k8s.io", "images", "import", "-"])
        with archive.open("rb") as content:
            ended = subprocess.run(command, stdin=content, capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise ControlPlaneError(f"{self.name} cannot import {archive.name}: {ended.stderr.strip()}")

    def wait(self, question: Callable[[], object], what: str) -> None:
        """Waits for a true answer; raises `ControlPlaneError` at once if a process of the node has ended."""

        def answer() -> object:
            for component in self._running.values():
                if not component.is_running():
                    raise ControlPlaneError(f"{component.name} of {self.name} ended:\n{component.log_tail()}")
            return question()

        wait_until(answer, what, seconds=PATIENCE)

    def logs(self) -> Iterator[tuple[str, str]]:
        """The name and the end of the log of every running process."""
        return ((f"{self.name}/{name}", component.log_tail()) for name, component in self._running.items())

    def _boot(self) -> str:
        """Returns the cgroup of the node once its namespaces are ready."""
        self.folder.mkdir()
        log = self.folder / "supervisor.log"
        with log.open("wb") as errors:
            self._supervisor = supervisor = subprocess.Popen(
                [sys.executable, "-m", "dra_node.supervisor", self.folder, str(urlsplit(self._plane.url).port)],
                env={**os.environ, "PYTHONPATH": str(Path(__file__).parents[1])},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                start_new_session=True,
            )
        if supervisor.stdout is None or not (line := supervisor.stdout.readline()):
            raise ControlPlaneError(f"{self.name} did not boot: {log.read_text().strip()}")
        self._init = int(line)
        return machine.cgroup_of(supervisor.pid)

    def _configure(self, cgroup: str) -> None:
        configuration = yaml.safe_load((FILES / "kubelet.yaml").read_text())
        configuration |= {"cgroupRoot": f"/{cgroup}", "featureGates": self._gates, "systemReserved": _reserved()}
        (self.folder / "kubelet.yaml").write_text(yaml.safe_dump(configuration))
        for document in yaml.safe_load_all((FILES / "driver-access.yaml").read_text()):
            self._api.apply(document)
        logins = {
            "kubelet": self._plane.kubeconfig_for_user(f"system:node:{self.name}", "system:nodes"),
            "driver": self._plane.kubeconfig_for_service_account("kube-system", "dra-driver"),
        }
        for name, outside in logins.items():
            text = outside.read_text().replace(self._plane.url, f"https://{SERVICE_ADDRESS}")
            (self.folder / f"{name}.kubeconfig").write_text(text)

    def _inside(self, command: Sequence[str]) -> list[str]:
        enter = ["nsenter", f"--target={self._init}", "--mount", "--pid", "--net", "--uts"]
        return [*enter, "env", "-i", f"PATH={PATH}", f"KUBECONFIG={INSIDE}/driver.kubeconfig", *command]

    def _is_ready(self) -> bool:
        conditions = (self._api.find("v1/nodes", self.name) or {}).get("status", {}).get("conditions", ())
        return any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)


def _reserved() -> dict[str, str]:
    """What the machine has beyond `CPUS` and `MEMORY`; kubelet also keeps the 1Mi of its eviction threshold."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") - MEMORY - (1 << 20)
    return {"cpu": str(max((os.cpu_count() or 0) - CPUS, 0)), "memory": str(max(memory, 0))}
