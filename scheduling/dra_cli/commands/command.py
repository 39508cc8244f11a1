"""What a command of `dra` consists of, and the flags that commands share with kubectl."""

import argparse
from collections.abc import Callable, Sequence
from typing import NamedTuple

FORMATS = ("table", "wide", "json", "yaml")


class Command(NamedTuple):
    """One command. Help and completion read all of them, so its module imports nothing that takes long.

    `examples` are pairs of a comment and a command line. `run` is `module:function`, a function from the parsed
    arguments to the exit code, and is imported only when the command runs. `settle` completes the arguments from the
    positional words, and raises `ValueError` for a usage error.
    """

    name: str
    summary: str
    description: str
    examples: Sequence[tuple[str, str]]
    run: str
    add_arguments: Callable[[argparse.ArgumentParser], None] | None = None
    settle: Callable[[argparse.Namespace], None] | None = None
    notes: str = ""


def add_connection(command: argparse.ArgumentParser) -> None:
    """Add the flags that choose a cluster. Every command takes them, so that an alias may hold them."""
    group = command.add_argument_group("global options")
    group.add_argument("--kubeconfig", metavar="FILE", help="the kubeconfig (default: $KUBECONFIG, or ~/.kube/config)")
    group.add_argument("--context", metavar="NAME", help="the context of the kubeconfig (default: the current one)")


def add_output(command: argparse.ArgumentParser, formats: Sequence[str] = FORMATS) -> None:
    """Add `-o`, whose value `output.emit` takes."""
    command.add_argument(
        "-o", "--output", choices=formats, help="the format (default: table on a terminal, otherwise json)"
    )


def add_namespace(command: argparse.ArgumentParser, meaning: str, default: str | None = None) -> None:
    """Add `-n`."""
    command.add_argument("-n", "--namespace", metavar="NAMESPACE", default=default, help=meaning)
