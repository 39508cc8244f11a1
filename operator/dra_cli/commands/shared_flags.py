"""The flags that several commands take. Most of them mean what they do in kubectl."""

import argparse
from collections.abc import Sequence
from typing import Any

from dra_cli.sources.scheduler_flags import add_setting_flags
from dra_cli.terminal.label_selectors import Selector, parse_selector
from dra_scheduling.basics.times import seconds_named

FORMATS = ("table", "wide", "json", "yaml")


def add_repeated(command: argparse._ActionsContainer, *names: str, **how: Any) -> None:  # noqa: ANN401  as argparse
    """Add a flag that may be repeated; its values are gathered in a list."""
    command.add_argument(*names, action="append", default=[], **how)


def duration_up_to(most: int, text: str) -> float:
    """Return the seconds of a flag's value, which may be `most` at the highest."""
    seconds = seconds_named(text)
    if seconds is None or not 0 <= seconds <= most:
        expected = f"expected a duration of up to {most // 3_600}h, such as 90s or 10m"
        raise argparse.ArgumentTypeError(f"{expected}, got {text!r}")
    return seconds


def add_connection(command: argparse.ArgumentParser) -> None:
    """Add the flags that choose a cluster. Every command takes them, so that an alias may hold them."""
    group = command.add_argument_group("global options")
    group.add_argument("--kubeconfig", metavar="FILE", help="the kubeconfig (default: $KUBECONFIG, or ~/.kube/config)")
    group.add_argument("--context", metavar="NAME", help="the context of the kubeconfig (default: the current one)")


def add_output(command: argparse.ArgumentParser, formats: Sequence[str] = FORMATS) -> None:
    """Add `-o`, whose value `output.emit` takes."""
    meaning = "the format (default: table on a terminal, otherwise json)"
    command.add_argument("-o", "--output", choices=formats, help=meaning)


def add_namespace(command: argparse.ArgumentParser, meaning: str, default: str | None = None) -> None:
    """Add `-n`."""
    command.add_argument("-n", "--namespace", metavar="NAMESPACE", default=default, help=meaning)


def add_files(command: argparse.ArgumentParser) -> None:
    """Add `-f`, for files in place of a cluster."""
    meaning = "read files, folders or standard input (-) in place of a cluster (may be repeated)"
    add_repeated(command, "-f", "--filename", "--file", dest="paths", metavar="PATH", help=meaning)


def add_source(command: argparse.ArgumentParser, namespace: str) -> None:
    """Add `-f`, `-A`, and `-n` with this help."""
    add_files(command)
    add_namespace(command, namespace)
    command.add_argument("-A", "--all-namespaces", action="store_true", help="all namespaces, whatever -n says")


def add_selector(command: argparse.ArgumentParser, labelled: str) -> None:
    """Add `-l`, which selects among the `labelled` objects."""
    meaning = f"only {labelled} with these labels, such as 'team=a,tier in (x,y),!spot'"
    command.add_argument("-l", "--selector", type=_selector, default=Selector(), help=meaning)


def _selector(text: str) -> Selector:
    try:
        return parse_selector(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def add_now(command: argparse.ArgumentParser, default: str) -> None:
    """Add `--now`; `default` says in words which time is taken without it."""
    meaning = f"the time, for instance types that rest and for ages, as RFC 3339 has it (default: {default})"
    command.add_argument("--now", metavar="TIME", type=_moment, help=meaning)


def _moment(text: str) -> str:
    # Where no time is given nobody waits for what reads files.
    from dra_cli.manifests.load import EXPECTED_TIME, moment_of  # noqa: PLC0415

    if not (found := moment_of(text)):
        raise argparse.ArgumentTypeError(f"{EXPECTED_TIME}, got {text!r}")
    return found


def add_view(command: argparse.ArgumentParser, namespace: str, labelled: str, formats: Sequence[str] = FORMATS) -> None:
    """Add the flags of a command that lists objects of a cluster or of files."""
    add_source(command, namespace)
    add_selector(command, labelled)
    command.add_argument("-w", "--watch", action="store_true", help="after the answer, print what changes")
    add_output(command, formats)
    add_setting_flags(command, {"feature_gates"})
    add_now(command, "now; for files that of the dump, or else just after the last object was created")


def settle_view(arguments: argparse.Namespace) -> None:
    """Apply `-A`. Raises `ValueError` for `--watch` on files."""
    if arguments.all_namespaces:
        arguments.namespace = None
    if arguments.watch and arguments.paths:
        raise ValueError("expected either --watch, which follows a cluster, or --filename")


def add_input(command: argparse.ArgumentParser) -> None:
    """Add the flags of a command that reads manifests and needs no cluster."""
    add_paths(command, "PATH", "a file, a folder (recursively), or - for standard input")
    add_namespace(command, "the namespace of objects that name none (default: default)", "default")
    command.add_argument(
        "--validate",
        choices=["warn", "strict"],
        default="warn",
        help="strict: unknown fields, and missing ones such as image, make the input unusable (default: warn)",
    )
    add_output(command)


def add_paths(command: argparse.ArgumentParser, word: str, meaning: str) -> None:
    """Add the files to read, as positional words and as `-f`."""
    command.add_argument("words", metavar=word, nargs="*", help=meaning)
    add_repeated(command, "-f", "--filename", dest="paths", metavar=word, help=f"the same as {word} (may be repeated)")


def settle_paths(arguments: argparse.Namespace) -> None:
    """Gather all files in `paths`. Raises `ValueError` if there is none."""
    arguments.paths = [*arguments.paths, *arguments.words]
    if not arguments.paths:
        raise ValueError("expected something to read, as PATH or -f PATH")
