"""Completion in a shell. The scripts ask `dra __complete WORD...`, which answers in the form that kubectl reads."""

import argparse
import sys
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from dra_cli.arguments import ALL_COMMANDS, actions_of, command_parsers, command_position
from dra_reports.text.control_characters import escaped
from dra_reports.text.kind_words import means
from dra_reports.text.problems import UnusableInputError

FILES, NO_FILES = ":0", ":4"
"""The last line of an answer: whether the shell is to offer names of files."""
FILE_WORDS = frozenset({"FILE", "PATH"})
EXPLAINED = ("pod", "job", "deployment", "statefulset", "podgroup", "jobset", "leaderworkerset", "raycluster")
KIND_OF_NAME = {
    "claims": "ResourceClaim",
    "devices": "Node",
    "gangs": "PodGroup",
    "jobs": "Job",
    "nodeclaims": "NodeClaim",
    "queues": "Queue",
}


class _Typed(NamedTuple):
    """The finished words of a command: the values of its flags by destination, and the positional ones."""

    values: Mapping[str, str]
    words: Sequence[str]
    open_flag: argparse.Action | None


def main(argv: Sequence[str] | None = None) -> int:
    """Print what may stand in the place of the last word, one a line."""
    *before, current = (sys.argv[1:] if argv is None else argv) or [""]
    found = _candidates(before, current)
    lines = (escaped(one) for one in dict.fromkeys(found or ()) if one.startswith(current))
    sys.stdout.writelines(f"{line}\n" for line in (*lines, FILES if found is None else NO_FILES))
    return 0


def _candidates(before: Sequence[str], current: str) -> Iterable[str] | None:
    """Return the words that may come next, None for files."""
    parsers = command_parsers("dra")
    at = command_position(before, parsers.values())
    name = before[at] if at < len(before) else ""
    if name and name not in parsers:
        return ()
    actions = [action for one in ([parsers[name]] if name else parsers.values()) for action in actions_of(one)]
    flags = {flag: action for action in actions for flag in action.option_strings}
    typed = _typed([*before[:at], *before[at + 1 :]], flags)
    flag, has_value, _ = current.partition("=")
    if typed.open_flag is not None:
        return _values(typed.open_flag, typed)
    if has_value and flag in flags:
        values = _values(flags[flag], typed)
        return None if values is None else (f"{flag}={value}" for value in values)
    if current.startswith("-"):
        shown = (flag for flag, action in flags.items() if action.help != argparse.SUPPRESS)
        return shown if name else ("--context", "--help", "--kubeconfig", "--namespace", "--version")
    return _positional(name, actions, typed, current) if name else (one.name for one in ALL_COMMANDS)


def _typed(words: Sequence[str], flags: Mapping[str, argparse.Action]) -> _Typed:
    values, positional, open_flag = {}, [], None
    for word in words:
        flag, has_value, value = word.partition("=")
        if open_flag is not None:
            values[open_flag.dest], open_flag = word, None
        elif flag not in flags:
            positional.append(word)
        elif has_value:
            values[flags[flag].dest] = value
        elif flags[flag].nargs != 0:
            open_flag = flags[flag]
    return _Typed(values, positional, open_flag)


def _values(action: argparse.Action, typed: _Typed) -> Iterable[str] | None:
    if action.choices is not None:
        return map(str, action.choices)
    if action.metavar in FILE_WORDS:
        return None
    return _names("Namespace", typed) if action.dest == "namespace" else ()


def _positional(name: str, actions: Sequence[argparse.Action], typed: _Typed, current: str) -> Iterable[str] | None:
    if name == "explain":
        word, has_name, _ = current.partition("/")
        if typed.words:
            return () if typed.words[1:] else _names(typed.words[0], typed)
        return (f"{word}/{one}" for one in _names(word, typed)) if has_name else EXPLAINED
    if name == "instancetype":
        return _names("Node", typed) if typed.words else ("from-node",)
    if name in KIND_OF_NAME:
        return () if typed.words else _names(KIND_OF_NAME[name], typed)
    return next((_values(action, typed) for action in actions if not action.option_strings), ())


def _names(word: str, typed: _Typed) -> list[str]:
    """Return the names of the cluster's objects of a type; none where they cannot be had, or where files are read."""
    # Commands and flags are completed without waiting for these.
    from dra_cli.sources.live_cluster import LiveCluster  # noqa: PLC0415
    from dra_scheduling.model.kinds import REGISTRY  # noqa: PLC0415

    kinds = [kind.model for kind in REGISTRY if means(word, kind.name)]
    if not kinds or "paths" in typed.values:
        return []
    try:
        live = LiveCluster(typed.values.get("context"), typed.values.get("kubeconfig"))
        found = live.objects(*kinds, namespace=typed.values.get("namespace", live.namespace))
        return sorted(value.metadata.name for value in found)
    except UnusableInputError:
        return []
