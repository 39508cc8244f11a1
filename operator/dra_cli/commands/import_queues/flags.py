"""Help and flags of `dra import`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_files
from dra_cli.sources.scheduler_flags import add_setting_flags


def _add_import(command: argparse.ArgumentParser) -> None:
    command.add_argument("what", choices=["queues"], help="what to convert")
    add_files(command)
    add_setting_flags(command, {"gpu"}, action="append")


IMPORT = Command(
    name="import",
    summary="print the queues of Kueue or Volcano as Queues of this scheduler",
    description="Prints Kueue's ClusterQueues and Cohorts, or Volcano's Queues, as Queues of this scheduler, under\n"
    "the names that dra record writes. Standard error has a line for everything that they cannot express.",
    examples=(
        ("those of the cluster", "dra import queues > queues.yaml"),
        ("Kueue's quota for DRA devices has a name of its own", "dra import queues --gpu example.com/gpu"),
    ),
    notes=f"Several --gpu add up.\n{READ_ONLY}",
    run="dra_cli.commands.import_queues.run:run_import",
    add_arguments=_add_import,
)
