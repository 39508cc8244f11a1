"""The flags that say whether and how pods are evicted."""

import argparse
import re
from math import inf

from dra_scheduling.basics.times import duration_of
from dra_scheduling.victims.settings import (
    DEFAULT_EVICTION,
    TAINT_KEY,
    BudgetPolicy,
    EvictionMode,
    EvictionSettings,
    Prefer,
)

LONGEST_SECONDS = 86_400


def add_eviction_flags(command: argparse.ArgumentParser) -> None:
    """Add the operator's settings for victims."""
    command.add_argument("--no-evict", action="store_true", help="look for no victims, as DRA_EVICTION=off")
    command.add_argument(
        "--no-brake", action="store_true", help="evict a job however often it was before, as DRA_EVICTION_BRAKE=false"
    )
    command.add_argument(
        "--no-consolidation", action="store_true", help="move no pod to make room, as DRA_POD_CONSOLIDATION=false"
    )
    command.add_argument(
        "--prefer",
        choices=[one.value for one in Prefer],
        default=DEFAULT_EVICTION.prefer.value,
        help="whether new nodes or victims are tried first, as DRA_PREFER (default: %(default)s)",
    )
    command.add_argument(
        "--budgets",
        choices=[one.value for one in BudgetPolicy],
        default=DEFAULT_EVICTION.budgets.value,
        help="whether a PodDisruptionBudget may be violated, as DRA_BUDGETS (default: %(default)s)",
    )
    command.add_argument(
        "--fault-taints",
        metavar="KEYS",
        type=_taint_keys,
        default=DEFAULT_EVICTION.fault_taints,
        help="evict a pod whose device has a taint with a key of this comma list, as DRA_FAULT_TAINTS",
    )
    command.add_argument(
        "--fault-limit-percent",
        metavar="N",
        type=_percent,
        default=DEFAULT_EVICTION.fault_limit_percent,
        help="unless more of the devices got them at once, as DRA_FAULT_LIMIT_PERCENT (default: %(default)g)",
    )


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


def eviction_of(arguments: argparse.Namespace) -> EvictionSettings:
    """Return the settings that the flags give."""
    mode = EvictionMode.OFF if arguments.no_evict else EvictionMode.ON
    return EvictionSettings(
        mode=mode,
        prefer=Prefer(arguments.prefer),
        budgets=BudgetPolicy(arguments.budgets),
        consolidation=not vars(arguments).get("no_consolidation"),
        brake=not arguments.no_brake,
        fault_taints=arguments.fault_taints,
        fault_limit_percent=arguments.fault_limit_percent,
    )


def simulated_seconds(arguments: argparse.Namespace) -> float | None:
    """Return for how long evictions are carried out: None for not at all, infinity until nothing changes."""
    seconds: float | None = arguments.seconds
    return inf if seconds is None and arguments.evict else seconds


def _taint_keys(text: str) -> frozenset[str]:
    keys = frozenset(filter(None, map(str.strip, text.split(","))))
    if not all(re.fullmatch(TAINT_KEY, key) for key in keys):
        message = f"expected a comma list of taint keys, such as gpu.nvidia.com/xid, got {text!r}"
        raise argparse.ArgumentTypeError(message)
    return keys


def _percent(text: str) -> float:
    if not re.fullmatch(r"100(\.0+)?|\d\d?(\.\d+)?", text):
        raise argparse.ArgumentTypeError(f"expected a number from 0 to 100, got {text!r}")
    return float(text)


def _seconds(text: str) -> float:
    seconds = duration_of(text)
    if seconds is None or not 0 <= seconds <= LONGEST_SECONDS:
        raise argparse.ArgumentTypeError(f"expected a duration of up to 24h, such as 90s or 10m, got {text!r}")
    return seconds
