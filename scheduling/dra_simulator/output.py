"""Results as JSON, YAML or tables; tables have colours on a terminal only."""

from collections.abc import Sequence
from typing import TextIO

import msgspec
import yaml

GAP = "   "


class Table(msgspec.Struct, frozen=True, kw_only=True):
    """Rows under headers. `style` is the colour of the first column on a terminal."""

    headers: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    style: str = "bold"


Block = Table | str
"""A table, or a line of text."""


def counted(number: int, thing: str) -> str:
    """Return a number of things in words: `1 pod`, `2 pods`."""
    return f"{number} {thing}" if number == 1 else f"{number} {thing}s"


def chosen_format(wanted: str | None, stream: TextIO) -> str:
    """Return the format that is wanted, or `table` for people and `json` for programs."""
    return wanted or ("table" if stream.isatty() else "json")


def emit(value: object, blocks: Sequence[Block], wanted: str | None, stream: TextIO) -> None:
    """Write a result in the wanted format; `blocks` are what people see of it."""
    match chosen_format(wanted, stream):
        case "json":
            stream.write(msgspec.json.format(msgspec.json.encode(value), indent=2).decode() + "\n")
        case "yaml":
            yaml.safe_dump(value, stream, sort_keys=False, allow_unicode=True, width=120)
        case _:
            show(blocks, stream)


def show(blocks: Sequence[Block], stream: TextIO) -> None:
    """Write the blocks, an empty line between them; a table without rows is left out."""
    shown = [block for block in blocks if isinstance(block, str) or block.rows]
    if stream.isatty():
        _draw(shown, stream)
    else:
        stream.write("\n\n".join(block if isinstance(block, str) else _plain(block) for block in shown) + "\n")


def _plain(table: Table) -> str:
    rows = (table.headers, *table.rows)
    widths = [max(len(row[column]) for row in rows) for column in range(len(table.headers))]
    return "\n".join(
        GAP.join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows
    )


def _draw(blocks: Sequence[Block], stream: TextIO) -> None:
    """Write the blocks to a terminal, as wide as it is."""
    from rich import console, table, text  # noqa: PLC0415 - most runs write to a pipe and need not wait for this import

    terminal = console.Console(file=stream)
    for number, block in enumerate(blocks):
        if number:
            terminal.print()
        if isinstance(block, str):
            terminal.print(text.Text(block))
            continue
        drawn = table.Table(box=None, pad_edge=False, padding=(0, len(GAP), 0, 0), header_style="dim")
        for column, header in enumerate(block.headers):
            # On a narrow terminal the widest columns fold; nothing is cut off.
            drawn.add_column(header, style="" if column else block.style, overflow="fold")
        for row in block.rows:
            # Brackets in a message are not markup.
            drawn.add_row(*map(text.Text, row))
        terminal.print(drawn)
