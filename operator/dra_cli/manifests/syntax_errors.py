"""What to say about text that is neither YAML nor JSON.

The parsers' messages name their inner states, so the common ones are reworded to say what to write instead.
"""

import re
import unicodedata
from collections.abc import Callable

from dra_cli.manifests.input_limits import MOST_DEPTH

Warn = Callable[[str, str], None]
"""Takes a place and what is suspicious there."""

TAB = "expected spaces for indentation, got a tab"
TOO_DEEP = f"expected less deep nesting: at most {MOST_DEPTH} levels"
FENCE = "expected plain YAML or JSON, got a Markdown code fence: keep only what stands between the fences"
TEMPLATE = "expected plain YAML, got a template (`{{`): render it first, as with `helm template CHART`"
COMMENT = "expected no comment with slashes: JSON has none, and in YAML they begin with `#`"
ODD_SPACES = "\u00a0\u2002\u2003\u2007\u2009\u200b\u202f\u3000"
"""What web pages and word processors put in the place of a space. To YAML they are letters."""
_FENCE = re.compile(r"^(?:```|~~~)", re.MULTILINE)
_ODD_SPACE = re.compile(rf"^(?:[ -]*|[^#\"'\n]*:)([{ODD_SPACES}])", re.MULTILINE)
_LOOKED_BACK = 3

YAML_WORDS: dict[str, str] = {
    "mapping values are not allowed": "expected one `key: value` a line; a value with `: ` in it has to be in quotes",
    "found a tab character": TAB,
    "character that cannot start any token": "expected quotes around a value that begins with `@`, `%` or a backquote",
    "found unexpected end of stream": "expected the quote that ends a text",
    "did not find expected node content": "expected a value",
    "did not find expected key": "expected a key that is indented as the ones before it",
    "could not find expected ':'": "expected `:` after a key",
    "did not find expected ',' or ']'": "expected `,` or `]` in a list",
    "did not find expected ',' or '}'": "expected `,` or `}` in a mapping",
    "did not find expected '-' indicator": "expected `- ` before each entry of a list, all of them indented alike",
    "block sequence entries are not allowed": "expected a list to begin on a line of its own",
    "did not find expected <document start>": "expected the end of the document, or `---` before the next one",
    "found unknown escape character": "expected `\\\\` for a backslash in double quotes",
    "control characters are not allowed": "expected no control characters",
    "exceeded maximum nesting depth": TOO_DEEP,
}
JSON_WORDS: dict[str, str] = {
    "Expecting value": "expected a value",
    "Expecting property name": "expected a key in double quotes, and no comma after the last one",
    "Expecting ':' delimiter": "expected `:` after the key",
    "Expecting ',' delimiter": "expected `,` or the closing bracket",
    "Unterminated string": "expected the quote that ends a text",
    "Invalid control character": "expected no line break in a text",
    "Invalid \\escape": "expected `\\\\` for a backslash",
    "Extra data": "expected the end of the document",
}


class BrokenTextError(ValueError):
    """Text that is neither YAML nor JSON. `place` says where: `line 7, column 3`."""

    def __init__(self, place: str, message: str) -> None:
        super().__init__(f"{place}: {message}")
        self.place = place
        self.message = message


def in_our_words(said: str, language: str) -> str:
    """Return what a parser of `YAML` or `JSON` said, as what was expected."""
    words = YAML_WORDS if language == "YAML" else JSON_WORDS
    return next((text for known, text in words.items() if known in said), f"expected valid {language}: {said}")


def odd_space(character: str) -> str:
    """Return what is wrong with one of the `ODD_SPACES`."""
    return f"expected a plain space, got a {unicodedata.name(character).lower()} (U+{ord(character):04X})"


def given_twice(key: str) -> str:
    """Return the warning about a key that a mapping has twice."""
    return f"expected each key once, found {key!r} again: the last one counts, as for kubectl"


def broken_at(text: str, line: int, column: int, message: str) -> BrokenTextError:
    """Return the error for a place where a parser gave up (counted from 1), or for the likelier cause near it."""
    if (fence := _FENCE.search(text)) is not None:
        return BrokenTextError(f"line {text.count(chr(10), 0, fence.start()) + 1}, column 1", FENCE)
    first = max(line - _LOOKED_BACK, 1)
    near = list(enumerate(text.split("\n", line)[first - 1 : line], first))
    for number, written in reversed(near):
        if (space := _ODD_SPACE.match(written)) is not None:
            return BrokenTextError(f"line {number}, column {space.end()}", odd_space(space[1]))
        if written.lstrip().startswith(("//", "/*")):
            return BrokenTextError(f"line {number}, column {written.index('/') + 1}", COMMENT)
        if written.lstrip().startswith("{{") or (number == line and "{{" in written):
            return BrokenTextError(f"line {number}, column {written.index('{{') + 1}", TEMPLATE)
        if number == line and written.lstrip().startswith("```"):
            message = FENCE
        elif number == line and written[column - 1 : column] == "\t":
            message = TAB
    return BrokenTextError(f"line {line}, column {column}", message)
