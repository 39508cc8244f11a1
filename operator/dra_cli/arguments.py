"""The words of the command line: which commands there are, and how they are parsed."""

import argparse
import sys
from collections.abc import Iterable, Sequence
from typing import Any

from dra_cli.commands.check.flags import CHECK
from dra_cli.commands.claims.flags import CLAIMS
from dra_cli.commands.command import Command
from dra_cli.commands.completion import COMPLETION
from dra_cli.commands.devices.flags import DEVICES
from dra_cli.commands.doctor.flags import DOCTOR
from dra_cli.commands.dump.flags import DUMP
from dra_cli.commands.explain.flags import EXPLAIN
from dra_cli.commands.gangs.flags import GANGS
from dra_cli.commands.idle.flags import IDLE
from dra_cli.commands.import_queues.flags import IMPORT
from dra_cli.commands.install.flags import INSTALL
from dra_cli.commands.instancetype.flags import INSTANCETYPE
from dra_cli.commands.jobs.flags import JOBS
from dra_cli.commands.maintenance.flags import MAINTENANCE
from dra_cli.commands.nodeclaims.flags import NODECLAIMS
from dra_cli.commands.queues.flags import QUEUES
from dra_cli.commands.record.flags import RECORD
from dra_cli.commands.replay.flags import REPLAY
from dra_cli.commands.shared_flags import add_connection
from dra_cli.commands.simulate.flags import SIMULATE
from dra_cli.commands.uninstall.flags import UNINSTALL
from dra_cli.commands.usage.flags import USAGE
from dra_cli.commands.version import VERSION, version_text
from dra_cli.ui.flags import UI

_ON_FILES = (SIMULATE, CHECK, REPLAY)
_ON_A_CLUSTER = (
    EXPLAIN,
    JOBS,
    DEVICES,
    CLAIMS,
    QUEUES,
    USAGE,
    IDLE,
    GANGS,
    NODECLAIMS,
    MAINTENANCE,
    UI,
    INSTANCETYPE,
    DUMP,
    RECORD,
    IMPORT,
)
_FOR_SETUP = (INSTALL, UNINSTALL, DOCTOR)
ALL_COMMANDS = (*_ON_FILES, *_ON_A_CLUSTER, *_FOR_SETUP, COMPLETION, VERSION)
DESCRIPTION = """\
Simulates dra-scheduler on files, checks manifests, and inspects a live cluster.

start with these:
  %(prog)s simulate FILE      try the scheduler on manifests, without a cluster
  %(prog)s install            print the manifests that install it
  %(prog)s doctor             check the cluster
  %(prog)s queues             see each team's quota and use
  %(prog)s explain job NAME   learn why a job waits
  %(prog)s ui                 see devices, queues and jobs in the browser
"""
EPILOG = """\
Flags may also stand before the command, as in `%(prog)s --context prod -n team-a claims`.
`%(prog)s COMMAND --help` describes a command, with examples.
"""


class _CommandParser(argparse.ArgumentParser):
    """Parses the words of one command. As with kubectl, flags may stand between the positional ones."""

    command: Command

    def parse_known_args(self, args: Iterable[str] | None = None, namespace: Any = None) -> tuple[Any, list[str]]:  # noqa: ANN401 - argparse's signature
        arguments, left = super().parse_known_args(None if args is None else list(args), namespace)
        if hasattr(arguments, "words"):
            flags = [word for word in left if word.startswith("-") and word != "-"]
            arguments.words, left = [*arguments.words, *(word for word in left if word not in flags)], flags
        if left:
            self.error(f"unrecognized arguments: {' '.join(left)}")
        try:
            if self.command.settle is not None:
                self.command.settle(arguments)
        except ValueError as error:
            self.error(str(error))
        return arguments, left

    def format_usage(self) -> str:
        """Return what stands above an error, which a list of all flags would bury."""
        return f"usage: see `{self.prog} --help`\n"


class _ProgramParser(argparse.ArgumentParser):
    """Hands the flags that stand before the command to the command."""

    commands: dict[str, argparse.ArgumentParser]

    def parse_known_args(self, args: Iterable[str] | None = None, namespace: Any = None) -> tuple[Any, list[str]]:  # noqa: ANN401 - argparse's signature
        words = sys.argv[1:] if args is None else list(args)
        at = command_position(words, self.commands.values())
        if at < len(words) and not {"-h", "--help", "--version"} & set(words[:at]):
            words = [words[at], *words[:at], *words[at + 1 :]]
        return super().parse_known_args(words, namespace)


def actions_of(command: argparse.ArgumentParser) -> Sequence[argparse.Action]:
    """Return the flags and positional words of a parser."""
    return command._actions  # noqa: SLF001 - argparse has no other way to them


def command_position(words: Sequence[str], commands: Iterable[argparse.ArgumentParser]) -> int:
    """Return the index of the first word that is neither a flag nor the value of one, or an index past the end."""
    valued = {
        flag for one in commands for action in actions_of(one) if action.nargs != 0 for flag in action.option_strings
    }
    at = 0
    while at < len(words) and words[at].startswith("-"):
        at += 2 if words[at] in valued else 1
    return at


def command_parsers(program: str) -> dict[str, argparse.ArgumentParser]:
    """Return the parser of each command by its name."""
    return parser(program).commands


def parser(program: str) -> _ProgramParser:
    """Return the parser of the whole command line."""
    top = _ProgramParser(
        prog=program,
        description=DESCRIPTION,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    top.add_argument("--version", action="version", version=version_text("%(prog)s"), help="show the version and exit")
    add_connection(top)
    top.set_defaults(program=program)
    top.commands = {}
    commands = top.add_subparsers(
        title="all commands", dest="command", required=True, metavar="COMMAND", parser_class=_CommandParser
    )
    for command in ALL_COMMANDS:
        examples = "\n".join(f"  # {comment}\n  {line}" for comment, line in command.examples)
        top.commands[command.name] = own = commands.add_parser(
            command.name,
            help=command.summary,
            description=command.description,
            epilog=f"examples:\n{examples}\n\n{command.notes}",
            formatter_class=argparse.RawDescriptionHelpFormatter,
        )
        own.command = command
        if command.add_arguments is not None:
            command.add_arguments(own)
        add_connection(own)
        if not any("-n" in action.option_strings for action in actions_of(own)):
            # An alias may hold -n, too.
            own.add_argument("-n", "--namespace", help=argparse.SUPPRESS)
    return top
