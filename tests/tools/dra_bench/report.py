"""What a benchmark tells: progress while it runs, a table in the end."""

from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase

import msgspec

Say = Callable[[str], None]
"""Shows a line of progress."""


class Table(msgspec.Struct, frozen=True):
    """Rows of text under names."""

    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]

    def markdown(self) -> str:
        """Return the table as Markdown."""
        head, *rows = (f"| {' | '.join(line)} |\n" for line in (self.columns, *self.rows))
        return "".join((head, "|---" * len(self.columns), "|\n", *rows))


def is_chosen(row: str, patterns: Sequence[str]) -> bool:
    """Whether one of the shell patterns selects the row. Without patterns, all rows are selected."""
    return not patterns or any(fnmatchcase(row, pattern) for pattern in patterns)
