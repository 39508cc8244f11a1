"""Help and flags of `dra queues`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import FORMATS, add_view, settle_view
from dra_cli.sources.scheduler_flags import FAULT_SETTINGS, add_setting_flags, add_shard


def _add_queues(queues: argparse.ArgumentParser) -> None:
    queues.add_argument("name", metavar="NAME", nargs="?", help="show only this queue and its descendants")
    add_view(queues, "list only the waiting jobs or the device hours of this namespace", "Queues", (*FORMATS, "csv"))
    queues.add_argument("--usage", action="store_true", help="show device hours by queue and namespace, also as -o csv")
    queues.add_argument("--by", choices=["queue", "namespace"], help="with --usage: sum up by only one of the two")
    add_setting_flags(
        queues,
        {
            "gpu",
            "scheduler_name",
            "opt_in",
            "maintenance_lead_seconds",
            "quota_remainder",
            "shared_queues",
            *FAULT_SETTINGS,
        },
    )
    add_shard(queues)


def _settle_queues(arguments: argparse.Namespace) -> None:
    settle_view(arguments)
    if not arguments.usage and (arguments.by or arguments.output == "csv"):
        raise ValueError(f"expected --usage with {'--by' if arguments.by else '-o csv'}")
    if arguments.watch and arguments.output == "csv":
        raise ValueError("expected either --watch or -o csv")


QUEUES = Command(
    name="queues",
    summary="show the tree of queues: quota, fair share, charges, and who waits",
    description="Shows each Queue with its quota, limit, fair share and charges, and the jobs that wait in it, in the\n"
    "order in which the scheduler tries them.",
    examples=(
        ("the whole tree", "dra queues"),
        ("one queue and its descendants, with CPU, memory and all waiting jobs", "dra queues default-queue -o wide"),
        ("GPU hours by queue and namespace, for a spreadsheet", "dra queues --usage -o csv"),
        ("a Queue to start from", "dra install --sample team-queue"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.queues.run:run_queues",
    add_arguments=_add_queues,
    settle=_settle_queues,
)
