"""A node with NVIDIA's two kubelet plugins."""

import json
import os
import signal
import subprocess
import threading
from collections.abc import Mapping
from contextlib import nullcontext
from pathlib import Path

import yaml

from dra_builders import manifests
from dra_controlplane.client import Json
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_nvidia.build import CALL_PLUGIN, DAEMON, DOMAIN_PLUGIN, GPU_PLUGIN, SUITE
from dra_nvidia.driver import run_program
from dra_nvidia.hardware import Hardware
from dra_workloads.ground import DRIVER, SLICES

PLUGINS = {DRIVER: GPU_PLUGIN, "compute-domain.nvidia.com": DOMAIN_PLUGIN}
SETTINGS = {
    "CARDS": "/cards",
    "ALT_PROC_DEVICES_PATH": "/proc/devices",
    "NVIDIA_CDI_HOOK_PATH": "/usr/bin/true",
    "KUBELET_REGISTRAR_DIRECTORY_PATH": "/",
    "KUBELET_PLUGINS_DIRECTORY_PATH": "/plugins",
    "GPU_CLIQUE_LABEL_ENABLED": "true",
}
DYNAMIC_MIG = {"FEATURE_GATES": "DynamicMIG=true"}


def shares(mode: str) -> dict[str, str]:
    """The plugins' settings for a value of the chart's `consumableShares`."""
    return {"FEATURE_GATES": "ConsumableShares=true", "CONSUMABLE_SHARES": mode}


class Node:
    """It has the name of its hardware's root folder."""

    def __init__(self, plane: ControlPlane, hardware: Hardware, settings: Mapping[str, str], address: str) -> None:
        self.name, self.hardware = hardware.root.name, hardware
        self.has_driver = False
        self._plane, self._api, self._root, self._address = plane, plane.client(), hardware.root, address
        self._settings = {**SETTINGS, "NODE_NAME": self.name, **settings}
        # The GPU plugin serves one call at a time, and fails those that wait ten seconds for their turn.
        self._turns = {DRIVER: threading.Lock()}
        self._api.create(manifests.node(self.name))

    def start_driver(self) -> None:
        """Returns when both plugins listen and their pools are complete."""
        devices = dict.fromkeys(self.hardware.device_nodes, Path(os.devnull))
        for driver, plugin in PLUGINS.items():
            self._socket(driver).unlink(missing_ok=True)
            run_program(self._plane, self._root, [plugin], self._settings, devices)
        self._plane.wait_for(f"{self.name}-{GPU_PLUGIN}", lambda: all(map(self._serves, PLUGINS)), "the plugins")
        self.has_driver = True

    def stop_driver(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.has_driver = False
        for plugin in PLUGINS.values():
            self._stop(plugin, how)

    def slices(self, driver: str = DRIVER) -> tuple[Json, ...]:
        return self._api.items(SLICES, selectors={"fieldSelector": f"spec.nodeName={self.name},spec.driver={driver}"})

    def wipe_slices(self) -> None:
        """kubelet does so when it starts, and when a plugin has been away for 30 seconds."""
        for driver in PLUGINS:
            for one in self.slices(driver):
                self._api.delete(SLICES, one["metadata"]["name"])

    def call(self, verb: str, claim: Json) -> list[str]:
        """Asks the plugin to prepare or unprepare a claim, and returns the devices in its answer."""
        (driver,) = {one["driver"] for one in claim["status"]["allocation"]["devices"]["results"]}
        names, socket = [claim["metadata"][key] for key in ("namespace", "name", "uid")], self._socket(driver)
        # The whole path may be too long for a socket.
        command = [SUITE.programs()[CALL_PLUGIN].target, f"/proc/self/cwd/{socket.name}", verb, *names]
        with self._turns.get(driver, nullcontext()):
            done = subprocess.run(command, cwd=socket.parent, capture_output=True, text=True, check=False)
        answer = {"error": done.stderr} if done.returncode else json.loads(done.stdout)
        assert answer is not None, f"{driver} on {self.name} gave up on {names[1]}; its log says why"
        assert "error" not in answer, f"{driver} on {self.name} did not {verb} {names[1]}: {answer['error']}"
        return [one["device_name"] for one in answer.get("devices", ())]

    def prepared(self, claim_uid: str = "") -> list[Json]:
        """The CDI specs that the plugins have written for the container runtime, one for each prepared claim."""
        return [yaml.safe_load(one.read_text()) for one in self._root.glob(f"etc/cdi/*claim_{claim_uid}*")]

    def start_daemon(self, pod: Json, claim: Json) -> None:
        """Runs the container of a ComputeDomain's daemon pod, with the variables and mounts of its claim."""
        edits = self.prepared(claim["metadata"]["uid"])[0]["devices"][0]["containerEdits"]
        settings = {one["name"]: one.get("value", "") for one in pod["spec"]["containers"][0]["env"]}
        settings |= {f"POD_{key.upper()}": pod["metadata"][key] for key in ("namespace", "name", "uid")}
        settings |= {"NODE_NAME": self.name, "POD_IP": self._address} | dict(one.split("=") for one in edits["env"])
        mounts = {one["containerPath"]: Path(f"{self._root}{one['hostPath']}") for one in edits["mounts"]}
        run_program(self._plane, self._root, [DAEMON, "run"], settings, mounts)

    def stop_daemon(self) -> None:
        self._stop(DAEMON, signal.SIGTERM)

    def _stop(self, program: str, how: signal.Signals) -> None:
        component = self._plane.component(f"{self.name}-{program}")
        os.kill(component.pid, how)
        wait_until(lambda: not component.is_running(), f"{component.name} to end")
        self._plane.end(component.name)

    def _socket(self, driver: str) -> Path:
        return self._root / "plugins" / driver / "dra.sock"

    def _serves(self, driver: str) -> bool:
        counts = [one["spec"]["pool"]["resourceSliceCount"] for one in self.slices(driver)]
        return self._socket(driver).exists() and set(counts) == {len(counts)}
