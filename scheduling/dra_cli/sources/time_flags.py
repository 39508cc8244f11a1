"""The flags about time: which moment it is, and how much simulated time passes."""

import argparse
from math import inf

from dra_scheduling.basics.times import seconds_named

LONGEST_SECONDS = 86_400


def add_now(command: argparse.ArgumentParser, default: str) -> None:
    """Add `--now`; `default` says in words which time is taken without it."""
    command.add_argument(
        "--now",
        metavar="TIME",
        type=_moment,
        help=f"the time, for instance types that rest and for ages, as RFC 3339 has it (default: {default})",
    )


def _moment(text: str) -> str:
    # Where no time is given nobody waits for what reads files.
    from dra_cli.manifests.load import EXPECTED_TIME, moment_of  # noqa: PLC0415

    found = moment_of(text)
    if not found:
        raise argparse.ArgumentTypeError(f"{EXPECTED_TIME}, got {text!r}")
    return found


def add_duration(command: argparse.ArgumentParser) -> None:
    """Add the flags that let time pass."""
    command.add_argument(
        "--evict",
        action="store_true",
        help="carry evictions out: victims terminate, owners replace them, and scheduling goes on until it is stable",
    )
    command.add_argument(
        "--for",
        dest="seconds",
        metavar="DURATION",
        type=_seconds,
        help="as --evict, but stop after this much simulated time, such as 90s or 10m",
    )


def simulated_seconds(arguments: argparse.Namespace) -> float | None:
    """Return for how long evictions are carried out: None for not at all, infinity until nothing changes."""
    seconds: float | None = arguments.seconds
    return inf if seconds is None and arguments.evict else seconds


def _seconds(text: str) -> float:
    seconds = seconds_named(text)
    if seconds is None or not 0 <= seconds <= LONGEST_SECONDS:
        raise argparse.ArgumentTypeError(f"expected a duration of up to 24h, such as 90s or 10m, got {text!r}")
    return seconds
