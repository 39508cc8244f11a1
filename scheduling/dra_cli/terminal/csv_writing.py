"""CSV in which no text can become a formula of a spreadsheet."""

import csv
import re
from collections.abc import Iterable, Sequence
from typing import TextIO

from dra_cli.terminal.escaping import escaped

# Not only at the start: a spreadsheet may split cells at semicolons or spaces. Some read the full-width signs too.
_FORMULA = re.compile(r"(?<![A-Za-z0-9._-])(?=[-=+@\uff0d\uff1d\uff0b\uff20])")


def write_csv(headers: Sequence[str], rows: Iterable[Sequence[str | float]], stream: TextIO) -> None:
    """Write the rows under the headers. A sign that could begin a formula gets an apostrophe before it."""
    csv.writer(stream, lineterminator="\n").writerows(map(_cell, row) for row in (headers, *rows))


def _cell(value: str | float) -> str:
    return _FORMULA.sub("'", escaped(value)) if isinstance(value, str) else f"{value:f}".rstrip("0").rstrip(".")
