"""YAML to plain values, built straight from the parser's events.

PyYAML's own loader first builds a node with two marks for every value, which takes many times the memory of the result.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

import yaml
from yaml.events import (
    AliasEvent,
    DocumentStartEvent,
    MappingEndEvent,
    MappingStartEvent,
    ScalarEvent,
    SequenceEndEvent,
    StreamEndEvent,
)
from yaml.reader import ReaderError

from dra_cli.manifests.input_limits import MOST_DEPTH, MOST_VALUES_OF_ALIASES
from dra_cli.manifests.syntax_errors import TOO_DEEP, BrokenTextError, Warn, given_twice
from dra_cli.terminal.kubectl_yaml import Scalar, key_text, tagged_value

try:
    from yaml import CSafeLoader as FastestLoader
except ImportError:
    from yaml import SafeLoader as FastestLoader  # type: ignore[assignment]  # PyYAML built without libyaml

Event = Any
MERGE = "<<"
CHARACTERS_OF_A_VALUE = 64
"""A long text counts as several values when an alias repeats it."""
# kubectl cuts a file at `---` before it parses, so each part may begin with a byte order mark.
_LATER_MARK = re.compile(r"(^---.*\n)\ufeff", re.MULTILINE)
_NEW = object()


def yaml_documents(text: str, plain_value: Callable[[str], Scalar], warn: Warn) -> Iterator[object]:
    """Yield the documents, empty ones left out. Raises `BrokenTextError`."""
    text = _LATER_MARK.sub(r"\1", text) if "\ufeff" in text else text
    try:
        yield from _Builder(text, plain_value, warn).documents()
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        place = "text" if mark is None else f"line {mark.line + 1}, column {mark.column + 1}"
        said = ", ".join(filter(None, (error.context, error.problem)))
        raise BrokenTextError(place, f"expected valid YAML: {said}") from error
    except ReaderError as error:
        line = text.encode()[: error.position].count(b"\n") + 1
        raise BrokenTextError(f"line {line}", f"expected valid YAML: {error.reason}") from error


class _Builder:
    def __init__(self, text: str, plain_value: Callable[[str], Scalar], warn: Warn) -> None:
        self._next: Callable[[], Event] = FastestLoader(text).get_event
        self._plain_value = plain_value
        self._warn = warn
        # Also makes equal texts one object: a dump repeats its keys and most of its values.
        self._plain: dict[str, Scalar] = {}
        self._anchors: dict[str, object] = {}
        self._measures: dict[int, tuple[int, int, object]] = {}
        self._left_to_aliases = max(MOST_VALUES_OF_ALIASES, len(text))

    def documents(self) -> Iterator[object]:
        while type(event := self._next()) is not StreamEndEvent:
            if type(event) is DocumentStartEvent:
                self._anchors.clear()
                if (value := self._value(self._next(), 1)) is not None:
                    yield value

    def _value(self, event: Event, depth: int) -> object:
        kind, anchor = type(event), event.anchor
        if kind is AliasEvent:
            return self._aliased(event, depth)
        if kind is ScalarEvent:
            value: object = self._plain.get(event.value, _NEW) if event.implicit[0] and not event.tag else _NEW
            if value is _NEW:
                value = self._scalar(event)
        else:
            if depth > MOST_DEPTH:
                raise BrokenTextError(_place(event), TOO_DEEP)
            if anchor:
                self._anchors[anchor] = _NEW
            value = self._mapping(depth + 1) if kind is MappingStartEvent else self._list(depth + 1)
        if anchor:
            self._anchors[anchor] = value
        return value

    def _scalar(self, event: Event) -> Scalar:
        text: str = event.value
        try:
            if event.tag or not event.implicit[0]:
                return tagged_value(event.tag, text) if event.tag else text
            value = self._plain[text] = self._plain_value(text)
        except ValueError as error:
            raise BrokenTextError(_place(event), str(error)) from error
        return value

    def _list(self, depth: int) -> list[object]:
        items: list[object] = []
        while type(event := self._next()) is not SequenceEndEvent:
            items.append(self._value(event, depth))
        return items

    def _mapping(self, depth: int) -> dict[str, object]:
        found: dict[str, object] = {}
        merged: frozenset[str] = frozenset()
        while type(event := self._next()) is not MappingEndEvent:
            key = self._value(event, depth)
            if type(key) is not str or not key.isascii():
                key = self._key(key, event)
            value = self._value(self._next(), depth)
            if key == MERGE and type(event) is ScalarEvent and (event.implicit[0] or event.tag):
                # Unlike in YAML's own rule, a merge replaces the keys that stand before it.
                more = self._merged(value, event)
                found |= more
                merged = merged.union(more)
                continue
            if key in found and key not in merged:
                self._warn(_place(event), given_twice(key))
            found[key] = value
        return found

    def _key(self, value: object, event: Event) -> str:
        # Text from a web page may be indented so. To YAML that is a letter, which moves the key to another mapping.
        if isinstance(value, str) and value[0].isspace() and not getattr(event, "style", None):
            raise BrokenTextError(_place(event), f"expected a plain space, got U+{ord(value[0]):04X}")
        try:
            return key_text(value)
        except ValueError as error:
            raise BrokenTextError(_place(event), str(error)) from error

    def _merged(self, value: object, event: Event) -> dict[str, object]:
        found: dict[str, object] = {}
        for one in reversed(value) if isinstance(value, list) else (value,):
            if not isinstance(one, dict):
                raise BrokenTextError(_place(event), "expected a mapping or a list of mappings after `<<`")
            found |= one
        return found

    def _aliased(self, event: Event, depth: int) -> object:
        if event.anchor not in self._anchors:
            raise BrokenTextError(
                _place(event), "expected the anchor (`&name`) of this alias before it, in the same document"
            )
        if (value := self._anchors[event.anchor]) is _NEW:
            raise BrokenTextError(_place(event), "expected no value that holds itself")
        size, height = self._measure(value)
        self._left_to_aliases -= size
        if self._left_to_aliases < 0:
            message = f"expected at most {MOST_VALUES_OF_ALIASES} values once the aliases are expanded"
            raise BrokenTextError(_place(event), message)
        if depth + height - 1 > MOST_DEPTH:
            raise BrokenTextError(_place(event), TOO_DEEP)
        return value

    def _measure(self, value: object) -> tuple[int, int]:
        """Return how many values and levels a value has. Nine lines of aliases can stand for a billion values."""
        if not isinstance(value, dict | list):
            return 1 + (len(value) // CHARACTERS_OF_A_VALUE if isinstance(value, str) else 0), 0
        if id(value) not in self._measures:
            parts = [(0, 0), *map(self._measure, value.values() if isinstance(value, dict) else value)]
            # The value is kept, or another one could get its id.
            self._measures[id(value)] = 1 + sum(one[0] for one in parts), 1 + max(one[1] for one in parts), value
        return self._measures[id(value)][:2]


def _place(event: Event) -> str:
    return f"line {event.start_mark.line + 1}, column {event.start_mark.column + 1}"
