"""Help and flags of `dra gangs`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view
from dra_cli.sources.scheduler_flags import FAULT_SETTINGS, add_setting_flags, add_shard


def _add_gangs(gangs: argparse.ArgumentParser) -> None:
    gangs.add_argument(
        "name", metavar="NAME", nargs="?", help="show subgroups and nodes of this group or owner, also as TYPE/NAME"
    )
    add_view(gangs, "list only the groups of this namespace", "groups of a workload, pod or PodGroup")
    add_setting_flags(
        gangs, {"gpu", "scheduler_name", "opt_in", "shared_queues", "maintenance_lead_seconds", *FAULT_SETTINGS}
    )
    add_shard(gangs)


GANGS = Command(
    name="gangs",
    summary="list PodGroups: minimum, members, and why they wait",
    description="Lists PodGroups with their minimum, their placed and pending pods, their age, their position among\n"
    "the jobs that wait in their queue, and why they wait.",
    examples=(
        ("follow all groups", "dra gangs -A -w"),
        ("the group of a Job, with its subgroups and nodes", "dra gangs job/new-job"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.gangs.run:run_gangs",
    add_arguments=_add_gangs,
    settle=settle_view,
)
