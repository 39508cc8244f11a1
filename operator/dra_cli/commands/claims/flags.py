"""Help and flags of `dra claims`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_view, settle_view


def _add_claims(claims: argparse.ArgumentParser) -> None:
    claims.add_argument("name", metavar="NAME", nargs="?", help="describe this claim; pod/NAME: the claims of a pod")
    add_view(claims, "list only the claims of this namespace", "claims")


CLAIMS = Command(
    name="claims",
    summary="list ResourceClaims with their devices and consumers",
    description="Lists ResourceClaims with their state, devices and consumers. With a name it also shows what each\n"
    "request asks for and has got.",
    examples=(
        ("all claims, with age, classes and node", "dra claims -A -o wide"),
        ("the claims of one pod", "dra claims pod/new-job-0"),
        ("follow the claims of a namespace", "dra -n default claims -w"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.claims.run:run_claims",
    add_arguments=_add_claims,
    settle=settle_view,
)
