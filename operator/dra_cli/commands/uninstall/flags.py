"""Help and flags of `dra uninstall`."""

import argparse

from dra_cli.commands.command import Command
from dra_cli.commands.shared_flags import add_repeated
from dra_cli.manifests.shipped_files import OTHER_OWNERS


def _add_uninstall(command: argparse.ArgumentParser) -> None:
    meaning = "leave out the CRDs that this program has installed (may be repeated)"
    add_repeated(command, "--without", choices=OTHER_OWNERS, help=meaning)


UNINSTALL = Command(
    name="uninstall",
    summary="print what is installed, for kubectl delete",
    description="Prints the operator, the CRDs, and those of its PriorityClasses that no workload uses. With the\n"
    "CRDs go all Queues and PodGroups. The recorded GPU hours stay, and it prints the command that removes them.\n"
    "It warns of workloads that still name this scheduler. It refuses while NodePools or NodeClaims are left,\n"
    "or a finalizer would hold a CRD. Nothing is changed.",
    examples=(
        ("first read the warnings", "dra uninstall > installed.yaml"),
        ("remove everything but the GPU hours", "dra uninstall | kubectl delete -f -"),
        ("also keep the CRDs that KAI Scheduler uses", "dra uninstall --without kai | kubectl delete -f -"),
    ),
    run="dra_cli.commands.uninstall.run:run_uninstall",
    add_arguments=_add_uninstall,
)
