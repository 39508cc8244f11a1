"""The flags of `dra simulate --jobs`. A `--compare` is a list of other flags, written more freely."""

import argparse
import re
import shlex
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from copy import copy
from datetime import UTC, datetime
from difflib import get_close_matches
from functools import partial
from math import inf, isfinite
from os.path import exists
from typing import NoReturn

from dra_cli.commands.shared_flags import add_repeated, duration_up_to
from dra_cli.commands.table_flags import add_table_flags, positive_count
from dra_cli.simulation.job_replay.options import AmountChange
from dra_cli.sources.scheduler_flags import REPLAY_SETTINGS, add_setting_flags

AS_GIVEN, OBSERVED, KUBE_LIKE = "as given", "observed", "kube-like"
KUBE_LIKE_CHANGES = "scoring=kube close-attributes=none reservation=off no-repair no-consolidation admit-by-quota"
"""They turn off what kube-scheduler lacks, except that gangs start whole, and leave quotas to an admission."""
MOST_NODES = 100_000
MOST_FAILURES = 1_000
NOT_WITH_JOBS = {
    "explain": "--explain",
    "trace": "--trace",
    "seconds": "--for",
    "all_pods": "--all-pods",
    "live": "--live",
}
SYNONYMS = {
    "node": "nodes",
    "reservation": "reservation-seconds",
    "reservations": "reservation-seconds",
    "reclaim-delay": "reclaim-delay-seconds",
    "repair": "replacement-seconds",
    "repairs": "replacement-seconds",
    "failures": "failure-rate",
}
TRUTH = {"": True, "on": True, "true": True, "yes": True, "off": False, "false": False, "no": False, "none": False}
_NODES_IN_WORDS = re.compile(r"(?<![^\s,])([+-]?\d+)[ -]*(more|fewer|less|)[ -]*nodes?(?![^\s,])", re.IGNORECASE)
_OF_QUEUE = re.compile(r"(quota|limit)[.:/](.+)|(.+)[.:/](quota|limit)")
_AMOUNT = re.compile(r"([+-]?)(\d{1,9}(?:\.\d+)?)", re.ASCII)
_duration = partial(duration_up_to, 30 * 86_400)


def add_replay_flags(command: argparse.ArgumentParser) -> None:
    """Add `--jobs` and the flags that need it. Those that are not given are None or empty."""
    group = command.add_argument_group("replay of a table of jobs")
    group.add_argument(
        "--jobs",
        metavar="FILE",
        help="play the jobs of a CSV or .xlsx file, of sacct --parsable2, or of a dump",
    )
    add_repeated(
        group,
        "--compare",
        metavar="CHANGES",
        help="play them again with these changes, side by side: flags without their dashes, such as nodes=+8, "
        "scoring=kube, quota=team-a=64 or no-evict, and files that add or replace objects (may be repeated)",
    )
    group.add_argument("--report", metavar="FILE", help="write a page with plots, as HTML (needs the extra [report])")
    add_table_flags(group)
    meaning = "play the jobs that still wait at the table's end with this run time (default: leave them out)"
    group.add_argument("--backlog", metavar="DURATION", type=_period, help=meaning)
    meaning = (
        "begin at this time, with what is left of earlier jobs (default: for sacct about its --starttime, else all)"
    )
    group.add_argument("--since", metavar="TIME|all", type=_since, help=meaning)
    group.add_argument("--gpu-jobs-only", action="store_true", help="leave out the jobs without GPUs")
    meaning = "for a table with starts, leave out what was observed and the kube-like replay"
    group.add_argument("--no-baseline", action="store_true", help=meaning)
    add_run_flags(group)


def add_run_flags(group: argparse._ActionsContainer) -> None:
    """Add what may differ between the runs of a replay, besides the scheduler's settings."""

    def single(flag: str, word: str, read: Callable[[str], object], meaning: str) -> None:
        group.add_argument(flag, metavar=word, type=read, help=meaning)

    def repeated(flag: str, word: str, read: Callable[[str], object], meaning: str) -> None:
        add_repeated(group, flag, metavar=word, type=read, help=meaning)

    meaning = "have N nodes with GPUs, or N more or fewer; LIKE: a node, instance type or GPU model"
    meaning += ", or a description such as 8xH100 or 8xH100,cpu=96,memory=1Ti"
    repeated("--nodes", "[+-]N[:LIKE]", _nodes, meaning)
    repeated("--quota", "QUEUE=[+-]GPUS", _of_queue, "change the quota of a queue, or of QUEUE/MODEL")
    repeated("--limit", "QUEUE=[+-]GPUS", _of_queue, "change the limit of a queue; none takes it away")
    repeated(
        "--device-class",
        "[NAME=]CLASS",
        _device_class,
        "the DeviceClass or extended resource of the jobs' GPUs, or a GPU type's model",
    )
    group.add_argument("--no-queues", action="store_true", help="leave out the Queues of the files")
    meaning = "hold jobs back until their queue has quota, as Kueue does; the scheduler then has no Queues"
    group.add_argument("--admit-by-quota", action="store_true", help=meaning)
    group.add_argument("--keep-pods", action="store_true", help="let the running pods of the files run on for ever")
    single("--gpus-per-pod", "N", positive_count, "the size of a large job's pods (default: the largest node)")
    single("--checkpoint", "DURATION", _interval, "how often jobs save their work, or never (default: 1h)")
    group.add_argument("--annotate-checkpoints", action="store_true", help="let jobs tell the scheduler of checkpoints")
    group.add_argument("--no-time-limits", action="store_true", help="keep the jobs' time limits from the scheduler")
    single("--launch-time", "DURATION", _duration, "how long a new node takes to come up (default: 3m)")
    add_setting_flags(group, REPLAY_SETTINGS)
    single("--node-price", "PRICE", _price, "the price by the hour of nodes without an InstanceType")
    meaning = "let N GPUs fail in 1,000 GPU days (default: none)"
    single("--failure-rate", "N", _rate, meaning)
    single("--failure-seed", "N", positive_count, "let other GPUs fail, at other times")
    single("--mend-time", "DURATION", _period, "how long a failed GPU stays tainted (default: 24h)")
    meaning = "how long a pod with a failed GPU hangs before it fails, unless it is evicted (default: 10m)"
    single("--hang-time", "DURATION", _duration, meaning)


def settle_replay(arguments: argparse.Namespace, add_settings: Callable[[argparse.ArgumentParser], None]) -> None:
    """Set `runs`, each a name and arguments, and `kube_like`. Raises `ValueError` for flags that do not go together."""
    if arguments.jobs is None:
        alone = _ChangeParser()
        add_replay_flags(alone)
        if given := [name for name, unset in vars(alone.parse_args([])).items() if getattr(arguments, name) != unset]:
            raise ValueError(f"--{given[0].replace('_', '-')} needs a table of jobs: add --jobs FILE")
        return
    for name, flag in NOT_WITH_JOBS.items():
        if getattr(arguments, name) is not None and getattr(arguments, name) is not False:
            raise ValueError(f"{flag} is about the pods of files, and does not go with --jobs")
    if arguments.jobs == "-" and "-" in arguments.paths:
        raise ValueError("standard input can be read once: save the jobs or the cluster in a file")
    changes = _ChangeParser()
    add_settings(changes)
    add_run_flags(changes)
    arguments.overlays = []
    compared = {" ".join(text.split()): changes.changed(arguments, text) for text in arguments.compare}
    arguments.runs = [(AS_GIVEN, copy(arguments)), *compared.items()]
    arguments.kube_like = changes.changed(arguments, KUBE_LIKE_CHANGES)


class _ChangeParser(argparse.ArgumentParser):
    """Reads one `--compare`."""

    def __init__(self) -> None:
        super().__init__(add_help=False, allow_abbrev=False)

    def error(self, message: str) -> NoReturn:
        raise ValueError(message)

    @property
    def _flags(self) -> Mapping[str, argparse.Action]:
        return {flag.removeprefix("--"): action for flag, action in self._option_string_actions.items()}

    def changed(self, arguments: argparse.Namespace, text: str) -> argparse.Namespace:
        """Return the arguments with the changes of the text. Its files are added to `overlays`."""
        run = copy(arguments)
        try:
            words = [text] if exists(text) else list(self._words(text))  # noqa: PTH110  Path("") is "."
            if not words:
                self.error("expected a change, such as nodes=+8")
            while words:
                self._change(run, words)
        except ValueError as error:
            raise ValueError(f"--compare {text!r}: {str(error).removeprefix('argument ')}") from error
        return run

    def _words(self, text: str) -> Iterator[str]:
        """Yield the words. A comma parts them unless it is in a value, as in `scoring=kube,ImageLocality=0`."""
        for word in shlex.split(_NODES_IN_WORDS.sub(_nodes_change, text)):
            first, *others = word.strip(",").split(",")
            for other in others:
                if self._is_change(other):
                    yield first
                    first = other
                else:
                    first += f",{other}"
            yield from filter(None, [first])

    def _is_change(self, word: str) -> bool:
        name = _name_and_value(word)[0]
        return name in self._flags or f"no-{name}" in self._flags or exists(word)  # noqa: PTH110  Path("") is "."

    def _change(self, run: argparse.Namespace, words: list[str]) -> None:
        word, flags = words.pop(0), self._flags
        name, value = _name_and_value(word)
        action = flags.get(name) or flags.get(f"no-{name}")
        if action is None and exists(word):  # noqa: PTH110  Path("") is "."
            run.overlays = [*run.overlays, word]
        elif action is None:
            near = "".join(f"; did you mean {one}?" for one in get_close_matches(name, flags, 1))
            self.error(
                f"expected a file, or a change such as nodes=+8, scoring=kube or quota=QUEUE=64, got {word!r}{near}"
            )
        elif action.metavar == "true|false" and value.lower() in TRUTH:
            setattr(run, action.dest, TRUTH[value.lower()])
        elif action.nargs != 0:
            self.parse_args([f"--{name}={words.pop(0) if words and not value and '=' not in word else value}"], run)
        elif value.lower() in TRUTH:
            setattr(run, action.dest, action.const if TRUTH[value.lower()] == (name in flags) else action.default)
        else:
            self.error(f"expected {name}=on or {name}=off, got {value!r}")


def _nodes_change(found: re.Match[str]) -> str:
    sign = {"": "", "more": "+"}.get(found[2].lower(), "-")
    return f"nodes={sign}{found[1].lstrip('+-') if sign else found[1]}"


def _name_and_value(word: str) -> tuple[str, str]:
    """Return the flag that a word stands for, without dashes, and its value. The operator's variables count too."""
    key, _, value = word.partition("=")
    if key.endswith(("+", "-")) and value:
        key, value = key[:-1], key[-1] + value
    if found := _OF_QUEUE.fullmatch(key) if value else None:
        return found[1] or found[4], f"{found[2] or found[3]}={value}"
    name = key.lstrip("-").lower().replace("_", "-").removeprefix("dra-")
    if name.removesuffix("s") in {"no-reservation", "no-repair", "no-failure"}:
        name, value = name.removeprefix("no-"), "off"
    if name == "eviction" and value.lower() != "report":
        name = "evict"
    return SYNONYMS.get(name, name), value


def _nodes(text: str) -> AmountChange:
    number, _, like = text.partition(":")
    found = _AMOUNT.fullmatch(number)
    if found is None or "." in number or int(found[2]) > MOST_NODES:
        raise argparse.ArgumentTypeError(f"expected a number of nodes, such as 48, +8, -2 or +8:node-7, got {text!r}")
    return AmountChange(like, int(number), bool(found[1]))


def _of_queue(text: str) -> AmountChange:
    queue, _, number = text.replace(":", "=").partition("=")
    if queue and number in {"none", "unlimited"}:
        return AmountChange(queue, float("inf"), is_relative=False)
    if not queue or (found := _AMOUNT.fullmatch(number)) is None:
        raise argparse.ArgumentTypeError(f"expected a queue and GPUs, such as team-a=64 or team-a=+8, got {text!r}")
    return AmountChange(queue, float(number), bool(found[1]))


def _device_class(text: str) -> tuple[str, str]:
    name, _, device_class = text.rpartition("=")
    if not device_class:
        raise argparse.ArgumentTypeError(f"expected CLASS or NAME=CLASS, got {text!r}")
    return name, device_class


def _since(text: str) -> float:
    if text == "all":
        return -inf
    with suppress(ValueError, OverflowError):
        # Like the times of a table, one without a zone is read as UTC.
        time = datetime.fromisoformat(text)
        if (seconds := time.replace(tzinfo=time.tzinfo or UTC).timestamp()) > 0:
            return seconds
    raise argparse.ArgumentTypeError(f"expected all, or a time such as 2026-03-01 or 2026-03-01T08:00, got {text!r}")


def _interval(text: str) -> float:
    return 0.0 if text in {"never", "none", "off", "0", "0s"} else _period(text)


def _period(text: str) -> float:
    if (seconds := _duration(text)) < 1:
        raise argparse.ArgumentTypeError(f"expected at least 1s, got {text!r}")
    return seconds


def _rate(text: str) -> float:
    if text in {"none", "off"}:
        return 0.0
    if (found := _AMOUNT.fullmatch(text)) is None or found[1] or float(text) > MOST_FAILURES:
        expected = f"expected up to {MOST_FAILURES:,} failures in 1,000 GPU days, such as 0.5 or 3"
        raise argparse.ArgumentTypeError(f"{expected}, got {text!r}")
    return float(text)


def _price(text: str) -> float:
    try:
        price = float(text)
    except ValueError:
        price = -1.0
    if not (isfinite(price) and price >= 0):
        raise argparse.ArgumentTypeError(f"expected a price by the hour, such as 24.5, got {text!r}")
    return price
