"""Tables and lines for people, as values."""

from collections.abc import Iterable, Sequence

import msgspec

from dra_reports.text.control_characters import escaped
from dra_scheduling.basics.refusals import in_short

SHOWN = 3
UNITS = ((72 * 3_600, 86_400, "{:.1f}d"), (3_570, 3_600, "{:.1f}h"), (59.5, 60, "{:.0f}m"), (0, 1, "{:.0f}s"))
"""From how many seconds on a unit is used, its length, and its format."""


class Table(msgspec.Struct, frozen=True, kw_only=True):
    """Rows under headers. `style` is the colour of the first column on a terminal.

    The last `wide` columns are shown by `-o wide` only.
    """

    headers: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    style: str = "bold"
    wide: int = 0


class Paragraph(str):
    """Several lines as one block. A line break in any other text is somebody's data, and is shown escaped."""

    __slots__ = ()


def paragraph(lines: Iterable[str]) -> Paragraph:
    """Return these lines as one block."""
    return Paragraph("\n".join(map(escaped, lines)))


Block = Table | str
"""A table, or a line of text."""


def counted(number: int, thing: str) -> str:
    """Return a number of things in words: `1 pod`, `2 pods`."""
    return f"{number} {thing}" if number == 1 else f"{number} {thing}s"


def span_text(seconds: float) -> str:
    """Return a length of time in its largest handy unit: `40s`, `12m`, `3.5h`, `6.1d`."""
    return next(form.format(seconds / unit) for least, unit, form in UNITS if seconds >= least)


def some_of(names: Sequence[str]) -> str:
    """Return the first few of a list, and how many more there are."""
    return in_short(names, SHOWN)
