"""JSON to plain values: one document, or several behind one another."""

import json
import math
import re
from collections import Counter
from collections.abc import Iterator

from dra_cli.manifests.input_limits import MOST_DEPTH, MOST_DIGITS
from dra_cli.manifests.syntax_errors import TOO_DEEP, BrokenTextError, Warn, given_twice
from dra_cli.terminal.kubectl_yaml import number

# The escape of a surrogate: JSON lets one stand without its partner, and nothing can write that down again.
HALF_A_CHARACTER = re.compile(r"\\u[dD][89a-fA-F]")
_SURROGATE = re.compile(r"[\ud800-\udfff]")
_SPACES = re.compile(r"[ \t\r\n]*")
Doubled = dict[int, tuple[object, list[str]]]
"""By their id, mappings and the keys that they had twice."""


def json_documents(text: str, warn: Warn) -> Iterator[object]:
    """Yield the documents. Raises `json.JSONDecodeError`, or `BrokenTextError` for JSON that cannot be used."""
    doubled: Doubled = {}

    def mapping(pairs: list[tuple[str, object]]) -> dict[str, object]:
        value = dict(pairs)
        if len(value) != len(pairs):
            doubled[id(value)] = value, [key for key, times in Counter(key for key, _ in pairs).items() if times > 1]
        return value

    decoder = json.JSONDecoder(object_pairs_hook=mapping, parse_float=_finite, parse_constant=_finite, parse_int=_whole)
    position = 0
    while (start := _after_spaces(text, position)) < len(text):
        try:
            value, position = decoder.raw_decode(text, start)
            _refuse_depth(value)
        except RecursionError as error:
            raise BrokenTextError("text", TOO_DEEP) from error
        for path, key in _paths(value, doubled, "$") if doubled else ():
            warn(path, given_twice(key))
        doubled.clear()
        if HALF_A_CHARACTER.search(text, start, position):
            value = json.loads(_SURROGATE.sub("\ufffd", json.dumps(value, ensure_ascii=False)))
        yield value


def _after_spaces(text: str, position: int) -> int:
    spaces = _SPACES.match(text, position)
    return position if spaces is None else spaces.end()


def _finite(text: str) -> int | float:
    if not math.isfinite(value := number(text)):
        raise BrokenTextError("text", f"expected a finite number, got {text[:20]}")
    return value


def _whole(text: str) -> int:
    if len(text) > MOST_DIGITS:
        raise BrokenTextError("text", f"expected a number of at most {MOST_DIGITS} digits, got {len(text)} digits")
    return int(text)


def _refuse_depth(value: object) -> None:
    level = [value] if isinstance(value, dict | list) else []
    for _ in range(MOST_DEPTH):
        parts = (one.values() if isinstance(one, dict) else one for one in level)
        if not (level := [item for part in parts for item in part if type(item) is dict or type(item) is list]):
            return
    raise BrokenTextError("text", TOO_DEEP)


def _paths(value: object, doubled: Doubled, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _paths(item, doubled, f"{path}[{index}]")
    elif isinstance(value, dict):
        if id(value) in doubled:
            yield from ((path, key) for key in doubled[id(value)][1])
        for key, item in value.items():
            yield from _paths(item, doubled, f"{path}.{key}")
