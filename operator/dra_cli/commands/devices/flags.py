"""Help and flags of `dra devices`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view
from dra_cli.sources.scheduler_flags import FAULT_SETTINGS, add_setting_flags, add_shard


def _add_devices(devices: argparse.ArgumentParser) -> None:
    devices.add_argument("name", metavar="NODE", nargs="?", help="show only the devices of this node")
    add_view(devices, "show only the devices that this namespace uses", "nodes")
    devices.add_argument(
        "--by",
        choices=["model", "node", "device"],
        help="show one table only, also as JSON or YAML (default: all as tables, otherwise device)",
    )
    add_setting_flags(devices, {"gpu", *FAULT_SETTINGS})
    add_shard(devices)


DEVICES = Command(
    name="devices",
    summary="show used and free devices by model and node, and who has them",
    description="Sums up the devices of ResourceSlices and the GPUs of device plugins by model and by node, and lists\n"
    "each published device with the claims that have it.",
    examples=(
        ("how many of each model are free", "dra devices --by model"),
        ("the devices of one node, with their attributes", "dra devices node-7 -o wide"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.devices.run:run_devices",
    add_arguments=_add_devices,
    settle=settle_view,
)
