"""The flags that stand for settings of the scheduler. Names, values and help come from the table of settings."""

import argparse
import sys
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from enum import Enum
from functools import partial
from typing import TYPE_CHECKING, Any

from dra_cli.emulation.simulated_settings import FOR_FILES, FOR_JOBS
from dra_scheduling.basics.times import seconds_named
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, gpu_named
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.settings.setting import Setting
from dra_scheduling.settings.table import SCHEDULING_SETTINGS
from dra_scheduling.victims.settings import EvictionMode

if TYPE_CHECKING:
    from dra_cli.manifests.load import RawManifests

REPLAY_SETTINGS = frozenset({"disruption", "disruption_interval_seconds"})
"""Only a replay of jobs removes nodes."""
SIMULATED_SETTINGS = frozenset(one.field for one in SCHEDULING_SETTINGS) - REPLAY_SETTINGS
FAULT_SETTINGS = frozenset({"fault_taints", "fault_conditions", "fault_limit_percent"})
EVICTION_SETTINGS = FAULT_SETTINGS.union(
    {"eviction", "prefer", "budgets", "pod_consolidation", "eviction_brake", "reclaim_delay_seconds", "quota_remainder"}
)
TOPOLOGY_SETTINGS = frozenset({"default_spread", "hard_pod_affinity_weight", "ignore_preferred_terms_of_existing_pods"})
_ATTRIBUTES = {"feature_gates": "features", "scheduler_name": "scheduler_names", "scoring": "profile"}
"""Commands read these from the arguments, where they have a default. Any other setting is None unless it is given."""
_SWITCHES = {
    "eviction": ("--no-evict", EvictionMode.OFF, "look for no victims"),
    "eviction_brake": ("--no-brake", False, "evict a job however often it was before"),
    "pod_consolidation": ("--no-consolidation", False, "move no pod to make room"),
}
_OTHER_NAMES = {"disruption_interval_seconds": ["--disruption-interval"]}
_UNBOUNDED = frozenset({"ready_seconds", "replacement_seconds", "reservation_seconds", "disruption_interval_seconds"})
"""Durations that a simulation takes beyond the operator's maximum, and also as `1m30`."""


class _StoreTyped(argparse.Action):
    """Stores a value that has a default, and notes that it was typed: it may equal the default."""

    def __call__(self, _: object, namespace: argparse.Namespace, values: object, *__: object) -> None:
        setattr(namespace, self.dest, values)
        namespace.typed_settings = {*vars(namespace).get("typed_settings", ()), self.dest}


def add_setting_flags(command: argparse._ActionsContainer, fields: Container[str], action: str = "store") -> None:
    """Add the flags of the scheduling settings with these names. `given_settings` reads them."""
    for setting in (one for one in SCHEDULING_SETTINGS if one.field in fields):
        field, values = setting.field, setting.placeholder
        how: dict[str, Any] = {"action": action, "metavar": values, "type": partial(_value, setting)}
        if setting.default == "false":
            how = {"action": "store_const", "const": True}
        elif field in _ATTRIBUTES:
            how |= {"default": getattr(FOR_FILES, field), "action": _StoreTyped}
        elif isinstance(getattr(FOR_FILES, field), Enum):
            how |= {"choices": values.split("|")}
        names = (setting.flag, *_OTHER_NAMES.get(field, ()))
        either = command.add_mutually_exclusive_group() if field in _SWITCHES else command
        either.add_argument(*names, dest=_ATTRIBUTES.get(field, field), help=_help(setting), **how)
        if field in _SWITCHES:
            flag, value, meaning = _SWITCHES[field]
            meaning += f", as {setting.flag} {str(value).lower()}"
            either.add_argument(flag, dest=field, action="store_const", const=value, help=meaning)


def given_settings(arguments: argparse.Namespace) -> dict[str, Any]:
    """Return the values of the scheduling settings among the arguments, by their names in the table."""
    found = {one.field: vars(arguments).get(_ATTRIBUTES.get(one.field, one.field)) for one in SCHEDULING_SETTINGS}
    return {field: value for field, value in found.items() if value is not None}


def with_defaults(arguments: argparse.Namespace, values: Mapping[str, object]) -> argparse.Namespace:
    """Return a copy of the arguments with these values, by their names in the table, where no flag gives one."""
    found = argparse.Namespace(**vars(arguments))
    for field, value in values.items():
        name = _ATTRIBUTES.get(field, field)
        unset = (None, getattr(FOR_FILES, field)) if field in _ATTRIBUTES else (None,)
        if vars(found).get(name) in unset and name not in vars(found).get("typed_settings", ()):
            setattr(found, name, value)
    return found


def with_written_gpu(arguments: argparse.Namespace, objects: Iterable[object]) -> argparse.Namespace:
    """Return the arguments with the scheduler's `DRA_GPU` as the default of `--gpu`, if the Queues agree on it.

    If they do not, or it is invalid, a warning goes to standard error.
    """
    written = sorted({one.status.gpus.setting for one in objects if isinstance(one, Queue) and one.status.gpus})
    # An empty text stands for the default.
    if vars(arguments).get("gpu") is not None or not any(written):
        return arguments
    if problem := _setting_problem(written):
        flags = ["--shard NAME"] if written[1:] and vars(arguments).get("shard", "") is None else []
        flags += ["--gpu"] if "gpu" in arguments else []
        advice = f" Pass {' or '.join(flags)}." if flags else ""
        if problem != vars(arguments).get("gpu_problem"):
            sys.stderr.write(f"warning: {problem}, so GPUs are counted by the default.{advice}\n")
        # A watch comes here after every change.
        return argparse.Namespace(**{**vars(arguments), "gpu_problem": problem})
    return argparse.Namespace(**{**vars(arguments), "gpu": written[0]})


def written_gpu(objects: Iterable[object]) -> DeviceResource:
    """Return what the scheduler of these Queues counts as GPUs, or else the default."""
    return gpu_named(vars(with_written_gpu(argparse.Namespace(), objects)).get("gpu", DEFAULT_GPU_TEXT))


def queues_in(loaded: RawManifests) -> Iterator[Queue]:
    """Yield the Queues of files that have a status."""
    return stored_in(loaded, Queue)


def stored_in[T](loaded: RawManifests, kind: type[T]) -> Iterator[T]:
    """Yield the objects of a kind that have a status, as those of a dump do. Others report what is wrong with them."""
    from dra_scheduling.wire import InvalidObjectError, UnknownKindError, read  # noqa: PLC0415  keeps --help fast

    yield from (one for one in loaded.stored if isinstance(one, kind))
    for one in (one for one in loaded.manifests if one.raw.get("kind") == kind.__name__ and one.raw.get("status")):
        with suppress(InvalidObjectError, UnknownKindError):
            if isinstance(value := read(one.raw), kind):
                yield value


def _setting_problem(written: Sequence[str]) -> str:
    if written[1:]:
        return f"The Queues disagree on DRA_GPU ({', '.join(repr(one) if one else 'the default' for one in written)})"
    try:
        gpu_named(written[0])
    except ValueError:
        return f"The Queues have an invalid DRA_GPU ({written[0]!r})"
    return ""


def add_shard(command: argparse.ArgumentParser) -> None:
    """Add `--shard` and `--shard-label`, which a `Snapshot` reads."""
    command.add_argument(
        "--shard", metavar="NAME", help="see the cluster as the scheduler of this shard does, such as default"
    )
    command.add_argument(
        "--shard-label",
        metavar="KEY",
        default=SHARD_LABEL,
        help="as the operator's DRA_SHARD_LABEL; none if nodes have it, but there are no shards (default: %(default)s)",
    )


def _help(setting: Setting) -> str:
    default, with_jobs = setting.text_in(FOR_FILES) or "none", setting.text_in(FOR_JOBS) or "none"
    if setting.field == "nodeclaims":
        default = "plan in every NodePool"
    elif setting.field in REPLAY_SETTINGS:
        default = with_jobs
    elif with_jobs != default:
        default += f", with --jobs {with_jobs}"
    return f"{'Advanced. ' * setting.is_advanced}{setting.help} (default: {default})"


def _value(setting: Setting, text: str) -> object:
    try:
        return setting.parsed(text)
    except ValueError as error:
        seconds = seconds_named(f"{text}s" if text[-1:].isdigit() else text)
        if setting.field in _UNBOUNDED and seconds is not None and seconds >= 1:
            return seconds
        # The library's own errors name the faulty part.
        is_general = str(error) == f"expected {setting.expected}"
        raise argparse.ArgumentTypeError(f"{error}, got {text!r}" if is_general else str(error)) from error
