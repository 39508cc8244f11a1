"""Help and flags of `dra maintenance`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view
from dra_cli.sources.scheduler_flags import add_setting_flags


def _add_maintenance(command: argparse.ArgumentParser) -> None:
    add_view(command, "list only the jobs of this namespace", "nodes")
    add_setting_flags(command, {"maintenance_lead_seconds", "scheduler_name"})
    command.set_defaults(name=None)


MAINTENANCE = Command(
    name="maintenance",
    summary="list planned maintenance, and the jobs that will still run then",
    description="Lists the windows that the Node annotations dra-scheduler.dev/maintenance-at and maintenance-until\n"
    "announce, and the jobs on those nodes that are not known to end before. The scheduler evicts none of them.",
    examples=(("who is in the way on one rack", "dra maintenance -l rack=r7"),),
    notes=READ_ONLY,
    run="dra_cli.commands.maintenance.run:run_maintenance",
    add_arguments=_add_maintenance,
    settle=settle_view,
)
