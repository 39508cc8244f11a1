"""Help and flags of `dra check`."""

import argparse

from dra_cli.commands.command import Command
from dra_cli.commands.shared_flags import add_input, settle_paths
from dra_cli.sources.scheduler_flags import add_setting_flags


def _add_check(check: argparse.ArgumentParser) -> None:
    add_input(check)
    add_setting_flags(check, {"feature_gates", "gpu", "scheduler_name", "opt_in", "shared_queues"})


CHECK = Command(
    name="check",
    summary="find errors and likely mistakes in manifests",
    description="Finds errors and likely mistakes in DRA objects, storage, pods, NodePools, Queues and PodGroups.",
    examples=(
        ("a folder, with everything in it", "dra check -f my-cluster/"),
        ("a new job, against what the cluster offers", "dra dump | dra check - new-job.yaml -o json"),
    ),
    notes="exit codes: 0 no error found (warnings do not count); 1 an error found; 2 input cannot be used",
    run="dra_cli.commands.check.run:run_check",
    add_arguments=_add_check,
    settle=settle_paths,
)
