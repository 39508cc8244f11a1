"""Help and flags of `dra dump`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_source, settle_view
from dra_cli.sources.scheduler_flags import add_setting_flags, add_shard


def _add_dump(dump: argparse.ArgumentParser) -> None:
    add_source(dump, "leave out the objects of other namespaces")
    dump.add_argument("-o", "--output", choices=["yaml", "json"], default="yaml", help="the format (default: yaml)")
    add_setting_flags(dump, {"scheduler_name"})
    add_shard(dump)
    dump.set_defaults(name=None, now=None, watch=False)


DUMP = Command(
    name="dump",
    summary="print all objects that the scheduler reads, for dra simulate",
    description="Prints all objects that the scheduler reads as one List. It holds only the fields that decisions\n"
    "depend on, so no environment variables and no Secrets.",
    examples=(("try a job on a copy of the cluster", "dra dump | dra simulate - new-job.yaml"),),
    notes=READ_ONLY,
    run="dra_cli.commands.dump.run:run_dump",
    add_arguments=_add_dump,
    settle=settle_view,
)
