"""`dra version`."""

import argparse
import sys

from dra_cli.commands.command import Command
from dra_scheduling import __version__


def version_text(program: str) -> str:
    """Return the line that names the program and its version."""
    return f"{program} {__version__}\n"


def run_version(arguments: argparse.Namespace) -> int:
    """Print the version."""
    sys.stdout.write(version_text(arguments.program))
    return 0


VERSION = Command(
    name="version",
    summary="show the version",
    description="Shows the version of this program.",
    examples=(("for a bug report", "dra version"),),
    run="dra_cli.commands.version:run_version",
)
