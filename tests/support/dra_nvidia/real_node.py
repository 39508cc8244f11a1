"""NVIDIA's GPU plugin under a real kubelet, for `make e2e`. As a program, it checks the machine and builds."""

import os
import re
import shutil
import stat
import subprocess
import sys
from collections.abc import Iterator, Mapping
from functools import cached_property
from pathlib import Path

from dra_builders.manifests import device_class
from dra_cluster.mirror import EVENTS
from dra_node import programs
from dra_node.__main__ import main
from dra_node.cluster import RealCluster
from dra_node.drivers import DRIVERS, Driver
from dra_node.node import INSIDE
from dra_nvidia.build import (
    CDI_HOOK,
    GPU_PLUGIN,
    KERNEL_DRIVER,
    SUITE,
    compile_cuda,
    compile_cuda_program,
    compile_nvml,
)
from dra_nvidia.hardware import H100, Hardware
from dra_nvidia.own_card import own_card
from dra_workloads.ground import DRIVER, GPU

NODE = "node-1"
MODES = {"nvidia": "disabled", "nvidia-shares": "memory"}
"""The names by which scenarios start the plugin, each with its `consumableShares`."""
CHANGE_THE_CARD = ("DynamicMIG", "TimeSlicingSettings", "MPSSupport", "PassthroughSupport", "FabricManagerPartitioning")
"""The plugin sets nothing on a card without these gates. They are turned off by name, as a default may change."""
HARDWARE = "reports/hardware"
"""The stand-in's place in the node's folder. Every container has `reports`, and CUDA's stand-in needs the cards."""
FOR_THE_DRIVER = ("libdl.so.2", "libm.so.6", "libpthread.so.0", "librt.so.1", "libgcc_s.so.1")
"""What NVIDIA's libraries expect of an image, beside libc."""


class NvidiaCluster(RealCluster):
    """One node, whose class of GPUs has one card. Its containers run the CUDA program.

    Args:
        folder: for what is compiled.
        card: the UUID of a card of this machine; None for the stand-in.
        settings: `DRA_*` variables of the operator.
    """

    def __init__(self, folder: Path, card: str | None, settings: Mapping[str, str]) -> None:
        super().__init__([NODE], settings=settings, image_files=_with_libraries(compile_cuda_program(folder)))
        self._folder, self._card = folder, card

    def start(self, process: str, drivers: Mapping[str, Driver] = DRIVERS) -> None:
        """Also starts the plugin, and waits until it has published in its mode."""
        if (name := process.removeprefix(f"{NODE}/")) not in MODES:
            super().start(process, drivers)
            return
        node, is_shared = self.nodes[NODE], MODES[name] != "disabled"
        gates = dict.fromkeys(CHANGE_THE_CARD, False) | {"ConsumableShares": is_shared}
        settings = self._installed | {
            "FEATURE_GATES": ",".join(f"{gate}={str(is_on).lower()}" for gate, is_on in gates.items()),
            "CONSUMABLE_SHARES": MODES[name],
        }
        node.start(name, [*map("=".join, settings.items()), f"{INSIDE}/{GPU_PLUGIN}"])
        node.wait(
            lambda: {one.get("allowMultipleAllocations", False) for one in self.devices(NODE, DRIVER)} == {is_shared},
            f"{process} to publish its devices",
        )
        self._apply_class()

    def violations(self, namespace: str) -> list[str]:
        """Also a line for each pod whose claims kubelet failed to prepare: a second attempt hides an early bind."""
        return [*super().violations(namespace), *self._failed_preparations(namespace)]

    def _failed_preparations(self, namespace: str) -> Iterator[str]:
        events = (event for _, event in self.mirror.history(EVENTS, namespace))
        failed = (one for one in events if one["reason"] == "FailedPrepareDynamicResources")
        for pod, message in {one["involvedObject"]["name"]: one["message"] for one in failed}.items():
            yield f"{pod} was not prepared: {message}"

    def _apply_class(self) -> None:
        """The plugin publishes all cards, and those of other users must stay theirs. The stand-in has such a one."""
        cards = {one["name"]: one["attributes"]["uuid"]["string"] for one in self.devices(NODE, DRIVER)}
        uuid = self._card or cards["gpu-1"]
        assert uuid in cards.values(), f"the plugin publishes {cards}, but not {uuid}"
        selector = f"device.driver == '{DRIVER}' && device.attributes['{DRIVER}'].uuid == '{uuid}'"
        self.api.apply(device_class(DRIVER, selector, extended=GPU))

    @cached_property
    def _installed(self) -> dict[str, str]:
        """The plugin's settings, once its files are on the node."""
        folder = self.nodes[NODE].folder
        for name in (GPU_PLUGIN, CDI_HOOK):
            shutil.copy(SUITE.programs()[name].target, folder)
        root = "/" if self._card else f"{INSIDE}/{HARDWARE}/driver-root"
        settings = {
            "NODE_NAME": NODE,
            "IMAGE_NAME": "example.com/driver",
            "CDI_ROOT": "/run/cdi",
            "NVIDIA_CDI_HOOK_PATH": f"{INSIDE}/{CDI_HOOK}",
            "NVIDIA_DRIVER_ROOT": root,
            "DRIVER_ROOT_CTR_PATH": root,
        }
        if self._card:
            return settings
        self._write_stand_in(folder / HARDWARE)
        return settings | {"CARDS": f"{INSIDE}/{HARDWARE}/cards"}

    def _write_stand_in(self, root: Path) -> None:
        hardware = Hardware(root, compile_nvml(self._folder), [H100, H100])
        cuda = compile_cuda(self._folder, cards=f"/{HARDWARE}/cards")
        shutil.copy(cuda, root / f"driver-root/usr/lib64/libcuda.so.{KERNEL_DRIVER}")
        (root / "driver-root/dev").mkdir()
        for node in hardware.device_nodes:
            os.mknod(f"{root}{node}", stat.S_IFCHR | 0o666, Path(os.devnull).stat().st_rdev)


def _with_libraries(program: Path) -> dict[str, Path]:
    """The files of an image that runs the program. All of NVIDIA's come by CDI."""
    needed = [Path(one) for one in re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", program], text=True))]
    libc = next(one for one in needed if one.name.startswith("libc.so"))
    needed += filter(Path.exists, map(libc.with_name, FOR_THE_DRIVER))
    return {program.name: program, **{str(one.relative_to("/")): one for one in needed}}


def _check() -> None:
    programs.require_tools("NVIDIA's driver, which is partly C,", "gcc", "ldd")
    if uuid := own_card():
        programs.say(f"using the card {uuid}")


if __name__ == "__main__":
    sys.exit(main(_check, lambda: SUITE.build((GPU_PLUGIN, CDI_HOOK), programs.say)))
