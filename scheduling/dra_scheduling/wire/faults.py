"""What is wrong with JSON that cannot be read: every fault with its whole path, and fields that nobody knows."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from difflib import get_close_matches
from types import UnionType
from typing import Any, NamedTuple, TypeGuard, Union, get_args, get_origin

import msgspec

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.base import UNKNOWN_FIELDS

UNNAMED = "[...]"
ProblemPath = Callable[[object], str]

_STEP = re.compile(r'\.([^.\[]+)|\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]')
MOST_NAMED = 4
READ_FOR_ALL = frozenset({"apiVersion", "kind"})

Convert = Callable[[Any, object], object]
"""Returns a value as one of the given type, or raises `msgspec.ValidationError`."""


def with_keys(path: str, raw: object, first_problem: ProblemPath) -> str:
    """Return the path of the first problem of `raw` with its keys in the place of every `[...]`.

    `first_problem` tells where the first problem of such an object is, or nothing where there is none.
    """
    found = path
    while UNNAMED in found:
        before, _, after = found.partition(UNNAMED)
        steps = _steps(before)
        mapping = _at(raw, steps)
        if not isinstance(mapping, Mapping) or not mapping:
            break
        entries = list(mapping.items())
        # By halves, down to the first entry that is wrong.
        while middle := len(entries) // 2:
            is_wrong = first_problem(_with(raw, steps, dict(entries[:middle]))) == path
            entries = entries[:middle] if is_wrong else entries[middle:]
        found = f"{before}[{json.dumps(entries[0][0], ensure_ascii=False)}]{after}"
    return found


def _steps(path: str) -> list[object]:
    return [
        name or (int(number) if number else json.loads(key))
        for name, number, key in _STEP.findall(path.removeprefix("$"))
    ]


def _at(value: object, steps: list[object]) -> object:
    for step in steps:
        if isinstance(value, Mapping):
            value = value.get(step)
        elif isinstance(value, list) and isinstance(step, int) and step < len(value):
            value = value[step]
        else:
            return None
    return value


def _with(value: object, steps: list[object], part: object) -> object:
    """Return a copy of the value that holds `part` at the end of these steps."""
    if not steps:
        return part
    step, *rest = steps
    if isinstance(value, Mapping):
        return {**value, step: _with(value.get(step), rest, part)}
    if isinstance(value, list) and isinstance(step, int):
        return [_with(item, rest, part) if number == step else item for number, item in enumerate(value)]
    return value


_PLACE = re.compile(r"(?P<problem>.*) - at `(?P<key>key` in `)?(?P<path>\$.*)`", re.DOTALL)
_OTHER_TYPE = re.compile(r"Expected `(?P<expected>[^`]+)`(?:, got `(?P<got>[^`]+)`)?")
_OTHER_FORM = re.compile(r"Expected `str` matching regex '(?P<pattern>.*)'")
_MISSING_FIELD = re.compile(r"Object missing required field `(?P<name>[^`]+)`")
_TYPES = {
    "array": "a list",
    "bool": "a boolean",
    "bytes": "bytes",
    "float": "a decimal number",
    "int": "a whole number",
    "object": "an object",
    "str": "a string",
}


class WireFault(NamedTuple):
    """One thing that is wrong: a JSON path, and what was expected there."""

    path: str
    problem: str


def fault_of(error: msgspec.ValidationError) -> WireFault:
    """Return what is wrong and where; keys of mappings are `[...]` in the path."""
    place = _PLACE.fullmatch(str(error))
    if place is None:
        return WireFault("$", _in_words(str(error)))
    problem = _in_words(place["problem"])
    return WireFault(place["path"], f"a key is wrong: {problem}" if place["key"] else problem)


def missing_field(name: str) -> str:
    """Return what is wrong with an object without this field."""
    return f"missing required field {name}"


def _in_words(problem: str) -> str:
    """Return the problem in our words; what a type of the model has refused is in them already."""
    if (missing := _MISSING_FIELD.fullmatch(problem)) is not None:
        return missing_field(missing["name"])
    if (form := _OTHER_FORM.fullmatch(problem)) is not None:
        return f"expected a string that matches {form['pattern']}"
    other = _OTHER_TYPE.fullmatch(problem)
    if other is None:
        return problem
    expected = f"expected {_types(other['expected'])}"
    return f"{expected}, got {_types(other['got'])}" if other["got"] else expected


def _types(names: str) -> str:
    """Return types in words. That null would do as well helps nobody: a field may be left out instead."""
    every = names.split(" | ")
    return " or ".join(_TYPES.get(name, name) for name in every if name != "null" or len(every) == 1)


def faults(kind: object, raw: object, convert: Convert, path: str = "$") -> Iterator[WireFault]:
    """Yield what keeps `raw` from being a value of the kind, part by part; nulls are taken for absent."""
    kind = present_type(kind)
    origin = get_origin(kind)
    if is_struct(kind) and isinstance(raw, Mapping):
        for field in msgspec.structs.fields(kind):
            if raw.get(field.encode_name) is not None:
                yield from faults(field.type, raw[field.encode_name], convert, f"{path}.{field.encode_name}")
            elif field.required:
                yield WireFault(path, missing_field(field.encode_name))
    elif origin is tuple and isinstance(raw, list):
        for number, item in _there(enumerate(raw)):
            yield from faults(get_args(kind)[0], item, convert, f"{path}[{number}]")
    elif origin is dict and isinstance(raw, Mapping) and all(isinstance(key, str) for key in raw):
        for key, value in _there(raw.items()):
            yield from faults(get_args(kind)[1], value, convert, f"{path}[{json.dumps(key, ensure_ascii=False)}]")
    else:
        yield from _of_leaf(kind, raw, convert, path)


def unknown_fields(kind: object, raw: object, path: str = "$") -> Iterator[WireFault]:
    """Yield the fields that the kind does not have, each with the nearest one or those that are not there yet."""
    kind = present_type(kind)
    origin = get_origin(kind)
    if is_struct(kind) and isinstance(raw, Mapping):
        fields = {field.encode_name: field for field in msgspec.structs.fields(kind)}
        missing = sorted(
            (not field.required, name) for name, field in fields.items() if name not in {*raw, UNKNOWN_FIELDS}
        )
        for name, value in raw.items():
            if name in fields:
                yield from unknown_fields(fields[name].type, value, f"{path}.{name}")
            elif name not in READ_FOR_ALL or path != "$":
                wanted = _expected(str(name), sorted(fields), [other for _, other in missing])
                yield WireFault(f"{path}.{name}", f"unknown field, {wanted}")
    elif origin is tuple and isinstance(raw, list):
        for number, item in enumerate(raw):
            yield from unknown_fields(get_args(kind)[0], item, f"{path}[{number}]")
    elif origin is dict and isinstance(raw, Mapping):
        for key, value in raw.items():
            yield from unknown_fields(get_args(kind)[1], value, f"{path}[{json.dumps(str(key), ensure_ascii=False)}]")


def _of_leaf(kind: object, raw: object, convert: Convert, path: str) -> Iterator[WireFault]:
    try:
        convert(kind, raw)
    except msgspec.ValidationError as error:
        below, problem = fault_of(error)
        yield WireFault(f"{path}{below.removeprefix('$')}", problem)


def _there(items: Iterable[tuple[Any, object]]) -> Iterator[tuple[Any, object]]:
    return (item for item in items if item[1] is not None)


def _expected(name: str, every: Sequence[str], others: Sequence[str]) -> str:
    """Return which field may be meant: the nearest of all, or the first ones of those that are not there."""
    nearest = get_close_matches(name, every, n=1)
    if nearest:
        return f"expected {nearest[0]}"
    return f"expected one of {in_short(others, MOST_NAMED)}" if others else "expected none here"


def present_type(kind: object) -> object:
    """Return the type of a value that is there."""
    if get_origin(kind) in {Union, UnionType}:
        return next(one for one in get_args(kind) if one is not type(None))
    return kind


def is_struct(kind: object) -> TypeGuard[type[msgspec.Struct]]:
    """Whether the type has fields."""
    return isinstance(kind, type) and issubclass(kind, msgspec.Struct)
