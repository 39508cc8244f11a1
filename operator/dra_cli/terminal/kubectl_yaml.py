"""YAML scalars as kubectl reads them (go-yaml v2 resolves them, and they are sent as JSON), and a writer to match.

That is neither YAML 1.1 nor 1.2: `y` and `off` are booleans, `010` and `0o10` are 8, `08` and `1e1` are numbers, and
dates and `0003:00:02.0` are text.
"""

import base64
import math
import re
from collections.abc import Sequence
from typing import Any, TextIO

import yaml

try:
    from yaml import CSafeDumper as FastestDumper
except ImportError:
    from yaml import SafeDumper as FastestDumper  # type: ignore[assignment]  # PyYAML built without libyaml

Scalar = str | int | float | bool | None
TAG = "tag:yaml.org,2002:"

_WORDS: dict[str, Scalar] = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
}
_NOT_FINITE = re.compile(r"[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)")
_INTEGER = re.compile(r"[-+]?(?:[1-9][0-9]{0,19}|0[bB][01]+|0[oO][0-7]+|0[xX][0-9a-fA-F]+)")
_OCTAL = re.compile(r"[-+]?0[0-7]*")
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_TYPES: dict[str, tuple[type, ...]] = {"bool": (bool,), "int": (int,), "float": (int, float), "null": (type(None),)}
_MAPPING_STARTS, _LIST_STARTS = (
    [start(None, None, implicit=True, flow_style=in_one_line) for in_one_line in (False, True)]
    for start in (yaml.MappingStartEvent, yaml.SequenceStartEvent)
)
_MAPPING_END, _LIST_END = yaml.MappingEndEvent(), yaml.SequenceEndEvent()


def plain_value(text: str) -> Scalar:
    """Return the value of a scalar without quotes or tag. Raises `ValueError` for what JSON cannot hold."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "+-.0123456789":
        return text
    if _NOT_FINITE.fullmatch(text):
        raise ValueError(f"expected a finite number, or quotes around {text}")
    digits = text.replace("_", "")
    if (whole := _integer(digits)) is not None and -(2**63) <= whole < 2**64:
        return whole
    if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)):
        return number(digits)
    return text


def tagged_value(tag: str, text: str) -> Scalar:
    """Return the value of a scalar with a tag; an unknown tag leaves it text. Raises `ValueError`."""
    name = tag.removeprefix(TAG)
    if name == "binary":
        try:
            return base64.b64decode("".join(text.splitlines()), validate=True).decode(errors="replace")
        except ValueError as error:
            raise ValueError("expected base64 after !!binary") from error
    if name not in _TYPES:
        return text
    if type(value := plain_value(text)) not in _TYPES[name]:
        raise ValueError(f"expected a value that is a !!{name}, got {text}")
    return value


def number(text: str) -> int | float:
    """Return a decimal number as it arrives at the server: `3.0` and `1e1` are whole."""
    value = float(text)
    return int(value) if value.is_integer() and abs(value) < 2**63 else value


def key_text(value: object) -> str:
    """Return the JSON key that a YAML key becomes. Raises `ValueError`."""
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str | int | float):
        return str(value)
    raise ValueError(f"expected a text as the key, got {'nothing' if value is None else 'a list or a mapping'}")


def _integer(digits: str) -> int | None:
    if _OCTAL.fullmatch(digits):
        return int(digits, 8)
    return int(digits, 0) if _INTEGER.fullmatch(digits) else None


class _Dumper(FastestDumper):
    """Also puts quotes around the texts that only kubectl takes for something else, such as `y` and `12e34`."""


def _text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    try:
        is_plain = isinstance(plain_value(text), str)
    except ValueError:
        is_plain = False
    return dumper.represent_scalar(f"{TAG}str", text, style=None if is_plain else "'")


_Dumper.add_representer(str, _text)


class _Events:
    """What the emitter gets. PyYAML would build a node for every value, and decide on the quotes of each anew."""

    def __init__(self, dumper: _Dumper, *, is_compact: bool) -> None:
        self.found: list[yaml.Event] = []
        self._dumper, self._is_compact = dumper, is_compact
        self._scalars: dict[tuple[type, object], yaml.ScalarEvent] = {}

    def add(self, value: object) -> None:
        if isinstance(value, dict):
            self._add_all([one for pair in value.items() for one in pair], _MAPPING_STARTS, _MAPPING_END)
        elif isinstance(value, list | tuple):
            self._add_all(value, _LIST_STARTS, _LIST_END)
        else:
            self.found.append(self._scalars.get((type(value), value)) or self._scalar(value))

    def _add_all(self, values: Sequence[object], starts: Sequence[yaml.Event], end: yaml.Event) -> None:
        self.found.append(starts[self._is_compact and all(map(self._is_bare, values))])
        for one in values:
            self.add(one)
        self.found.append(end)

    def _is_bare(self, value: object) -> bool:
        return not isinstance(value, dict | list | tuple) and not self._scalar(value).style

    def _scalar(self, value: object) -> yaml.ScalarEvent:
        dumper: Any = self._dumper
        node = dumper.represent_data(value)
        needs_no_tag = [
            node.tag == dumper.resolve(yaml.ScalarNode, node.value, (one, not one)) for one in (True, False)
        ]
        event = yaml.ScalarEvent(None, node.tag, tuple(needs_no_tag), node.value, style=node.style)
        self._scalars[type(value), value] = event
        return event


def write_yaml(value: object, stream: TextIO, *, is_compact: bool = False) -> None:
    """Write one document, with keys in their order; where `is_compact`, the innermost collections in one line."""
    events = _Events(_Dumper(stream), is_compact=is_compact)
    events.add(value)
    document = yaml.DocumentStartEvent(), *events.found, yaml.DocumentEndEvent()
    yaml.emit(
        (yaml.StreamStartEvent(), *document, yaml.StreamEndEvent()), stream, _Dumper, allow_unicode=True, width=120
    )
