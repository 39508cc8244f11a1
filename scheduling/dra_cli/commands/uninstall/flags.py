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
    description="Prints the operator and the CRDs that a cluster has. With the CRDs go all Queues and PodGroups.\n"
    "It refuses while NodePools or NodeClaims are left, or a finalizer would hold a CRD. Nothing is changed.",
    examples=(
        ("remove everything", "dra uninstall | kubectl delete -f -"),
        ("but the CRDs that KAI Scheduler uses", "dra uninstall --without kai | kubectl delete -f -"),
    ),
    run="dra_cli.commands.uninstall.run:run_uninstall",
    add_arguments=_add_uninstall,
)
