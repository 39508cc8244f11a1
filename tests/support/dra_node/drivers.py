"""The drivers that scenarios start by name. Driver `gpu` is `gpu.example.com`, and has a DeviceClass of that name."""

import json
from collections.abc import Mapping

import msgspec

from dra_builders.manifests import device_class
from dra_controlplane.client import Json

DOMAIN = "example.com"


class Driver(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """dra-example-driver with `flags`, or with `slices` the driver that publishes just these."""

    flags: tuple[str, ...] = ()
    slices: tuple[Json, ...] = ()

    def command(self, name: str, node: str) -> list[str]:
        """The command line of the driver of this short name on a node."""
        common = [f"--driver-name={name}.{DOMAIN}", f"--node-name={node}", "--cdi-root=/run/cdi"]
        if self.slices:
            return ["static-driver", *common, f"--slices={json.dumps(self.slices)}"]
        return ["dra-example-kubeletplugin", *common, "--kube-api-qps=100", "--kube-api-burst=200", *self.flags]


DRIVERS: Mapping[str, Driver] = {
    "gpu": Driver(("--num-devices=8", "--gpu-device-status")),
    "mig": Driver(("--num-devices=2", "--gpu-partitions=4")),
    "shared": Driver(("--num-devices=2", "--gpu-allow-multiple-allocations")),
    "fabric": Driver(("--num-devices=2", "--binding-conditions")),
    "nic": Driver(("--num-devices=2", "--device-profile=net")),
}
OTHER_PROCESSES: Mapping[str, tuple[str, ...]] = {
    "device-plugin": ("device-plugin",),
    "fabric-controller": (
        "dra-example-controller",
        f"--driver-name=fabric.{DOMAIN}",
        "--enable-plugin=BindingConditions",
    ),
}


def class_of(name: str) -> Json:
    """The DeviceClass of all devices of a driver; it serves the extended resource `example.com/NAME`."""
    return device_class(f"{name}.{DOMAIN}", f"device.driver == '{name}.{DOMAIN}'", extended=f"{DOMAIN}/{name}")
