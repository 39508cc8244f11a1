"""Help and flags of `dra nodeclaims`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view


def _add_nodeclaims(nodeclaims: argparse.ArgumentParser) -> None:
    nodeclaims.add_argument("name", metavar="NAME", nargs="?", help="show which of its instance types serve its pods")
    add_view(nodeclaims, "list only those that a pod of this namespace waits for", "NodeClaims")


NODECLAIMS = Command(
    name="nodeclaims",
    summary="list NodeClaims with what each waits for, or describe one",
    description="Lists NodeClaims with their phase, what they wait for and the pods that wait for them. With a name\n"
    "it shows which instance types serve those pods.",
    examples=(("the NodeClaims of one NodePool", "dra nodeclaims -l karpenter.sh/nodepool=gpus"),),
    notes=READ_ONLY,
    run="dra_cli.commands.nodeclaims.run:run_nodeclaims",
    add_arguments=_add_nodeclaims,
    settle=settle_view,
)
