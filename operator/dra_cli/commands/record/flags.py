"""Help and flags of `dra record`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_namespace
from dra_cli.sources.scheduler_flags import add_setting_flags


def _add_record(record: argparse.ArgumentParser) -> None:
    record.add_argument("table", metavar="TABLE", help="the CSV file to create, or to go on with")
    add_namespace(record, "record only this namespace (default: all)")
    add_setting_flags(record, {"gpu"})


RECORD = Command(
    name="record",
    summary="append the jobs of a cluster of any scheduler to a table, for dra simulate --jobs",
    description="Watches a cluster until Ctrl-C or SIGTERM, and appends a row to a table whenever a job arrives,\n"
    "starts or ends. Started again with the same table, it goes on. Nothing has to be installed in the cluster.",
    examples=(
        ("record until Ctrl-C", "dra record week.csv"),
        ("compare what happened with this scheduler", "dra dump | dra simulate - --jobs week.csv"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.record.run:run_record",
    add_arguments=_add_record,
)
