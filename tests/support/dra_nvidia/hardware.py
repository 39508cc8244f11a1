"""The files by which a machine seems to have NVIDIA's cards and kernel driver. `nvml.c` describes `cards`."""

import shutil
import uuid
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from dra_builders.nvidia import PROFILES
from dra_nvidia.build import KERNEL_DRIVER

PROFILE_IDS = {name: one.number for name, one in PROFILES.items()}
MODELS = ("H100", "L4")
CAPABILITIES = "proc/driver/nvidia/capabilities"
DEVICE_LIST = "Character devices:\n195 nvidia\n234 nvidia-caps-imex-channels\n235 nvidia-caps\n\nBlock devices:\n"
SCRIPTS = {
    "nvidia-smi": "",
    # It lives as long as the daemon that started it, which signals each change of its peers.
    "nvidia-imex": "trap '' USR1; exec tail --pid=$PPID -f /dev/null",
}


@dataclass(frozen=True)
class Card:
    model: str = "H100"
    partitions: Mapping[int, str] = field(default_factory=dict)
    """The profiles that an administrator has created, by their first memory slice."""


H100, L4 = Card(), Card("L4")


class Hardware:
    """Writes a machine's files below its root folder. Two cards share a PCIe root, and four a NUMA node."""

    def __init__(self, root: Path, nvml: Path, cards: Sequence[Card], clique: int | None = None) -> None:
        self.root = root
        self.device_nodes = [f"/driver-root/dev/nvidia{one}" for one in ("ctl", *range(len(cards)))]
        self._write("cards/host", zlib.crc32(root.name.encode()) // 2)
        if clique is not None:
            self._write("cards/clique", clique)
        for number, card in enumerate(cards):
            self._add_card(number, card)
        self._write("etc/hosts", "")
        self._write("proc/devices", DEVICE_LIST)
        self._write("proc/sys/kernel/random/boot_id", uuid.uuid4())
        self._add_capability("fabric-imex-mgmt", 1)
        self._path("driver-root/proc").symlink_to("../proc")
        for name, script in SCRIPTS.items():
            self._write(f"driver-root/usr/bin/{name}", f"#!/bin/sh\n{script}\n").chmod(0o755)
        for name in ("libnvidia-ml.so.1", f"libnvidia-ml.so.{KERNEL_DRIVER}", f"libcuda.so.{KERNEL_DRIVER}"):
            shutil.copy(nvml, self._path(f"driver-root/usr/lib64/{name}"))

    def partitions(self, card: int) -> dict[int, str]:
        """The profiles that exist on a card now, by their first memory slice."""
        names = {str(number): name for name, number in PROFILE_IDS.items()}
        return {int(one.name[-1]): names[one.read_text()] for one in self.root.glob(f"cards/{card}/partition-?")}

    def _add_card(self, number: int, card: Card) -> None:
        self._write(f"cards/{number}/model", MODELS.index(card.model))
        self._write(f"cards/{number}/mig", int(bool(card.partitions)))
        for start, profile in card.partitions.items():
            self._write(f"cards/{number}/partition-{start}", PROFILE_IDS[profile])
        for start in range(7):
            minor = 100 * (number + 1) + 2 * start
            self._add_capability(f"gpu{number}/mig/gi{start}/access", minor)
            self._add_capability(f"gpu{number}/mig/gi{start}/ci0/access", minor + 1)
        address = f"0000:1{number}:00.0"
        device = f"devices/pci0000:0{number // 2}/{address}"
        self._write(f"sys/{device}/numa_node", number // 4)
        self._path(f"sys/bus/pci/devices/{address}").symlink_to(f"../../../{device}")

    def _add_capability(self, name: str, minor: int) -> None:
        self._write(f"{CAPABILITIES}/{name}", f"DeviceFileMinor: {minor}\nDeviceFileMode: {0o444}\n")

    def _write(self, name: str, content: object) -> Path:
        (path := self._path(name)).write_text(str(content))
        return path

    def _path(self, name: str) -> Path:
        (path := self.root / name).parent.mkdir(parents=True, exist_ok=True)
        return path
