"""Results as JSON, YAML, CSV or tables; tables have colours on a terminal only."""

import csv
import re
from collections.abc import Iterable, Sequence
from typing import TextIO

import msgspec

from dra_cli.terminal.escaping import escaped_json
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_reports.text.blocks import Block, Paragraph, Table
from dra_reports.text.control_characters import escaped

# Not only at the start: a spreadsheet may split cells at semicolons or spaces. Some read the full-width signs too.
_FORMULA = re.compile(r"(?<![A-Za-z0-9._-])(?=[-=+@\uff0d\uff1d\uff0b\uff20])")
GAP = "   "


def chosen_format(wanted: str | None, stream: TextIO) -> str:
    """Return the format that is wanted, or `table` for people and `json` for programs."""
    return wanted or ("table" if stream.isatty() else "json")


def emit(value: object, blocks: Sequence[Block], wanted: str | None, stream: TextIO) -> None:
    """Write a result in the wanted format; `blocks` are what people see of it."""
    match form := chosen_format(wanted, stream):
        case "json":
            text = msgspec.json.format(msgspec.json.encode(value), indent=2).decode()
            stream.write(escaped_json(text, stream.encoding) + "\n")
        case "yaml":
            write_yaml(value, stream)
        case _:
            show(blocks, stream, is_wide=form == "wide")


def show(blocks: Sequence[Block], stream: TextIO, *, is_wide: bool = False) -> None:
    """Write the blocks, an empty line between them; a table without rows is left out."""
    shown = _visible(blocks, is_wide=is_wide)
    if stream.isatty():
        _draw(shown, stream)
    else:
        stream.write("\n\n".join(block if isinstance(block, str) else _plain(block) for block in shown) + "\n")


class RunningOutput:
    """The output of a watch. As with `kubectl get -w`, new rows continue the table above them."""

    def __init__(self, wanted: str | None, stream: TextIO) -> None:
        self._form, self._stream = chosen_format(wanted, stream), stream
        self._widths: dict[tuple[str, ...], list[int]] = {}
        self._above: tuple[str, ...] | None = None

    def emit(self, values: Sequence[object], blocks: Sequence[Block]) -> None:
        """Write each value as a document of its own, or else the blocks."""
        if self._form in {"json", "yaml"}:
            for value in values:
                self._stream.write("---\n" if self._form == "yaml" else "")
                emit(value, (), self._form, self._stream)
        else:
            shown = _visible(blocks, is_wide=self._form == "wide")
            for block in shown:
                text = self._line(block, is_alone=len(shown) == 1) if isinstance(block, str) else self._continued(block)
                self._stream.write(text + "\n")
        self._stream.flush()

    def _line(self, text: str, *, is_alone: bool) -> str:
        """Return text after an empty line; one line by itself, such as that an entry is gone, interrupts no table."""
        above, self._above = self._above, (self._above or ()) if is_alone else ()
        return text if is_alone or above is None else f"\n{text}"

    def _continued(self, table: Table) -> str:
        above, self._above = self._above, table.headers
        before = self._widths.get(table.headers, _widths(table))
        widths = self._widths[table.headers] = list(map(max, before, _widths(table), strict=False))
        if above == table.headers:
            return _lines(table.rows, widths)
        return ("" if above is None else "\n") + _lines((table.headers, *table.rows), widths)


def _visible(blocks: Sequence[Block], *, is_wide: bool) -> list[Block]:
    """Return the blocks as they are shown. All text for people passes here, and so is escaped here."""
    shown: list[Block] = []
    for block in blocks:
        if isinstance(block, str):
            shown.append(block if isinstance(block, Paragraph) else escaped(block))
        elif block.rows:
            end = len(block.headers) - (0 if is_wide else block.wide)
            headers, *rows = (tuple(map(escaped, row[:end])) for row in (block.headers, *block.rows))
            shown.append(Table(headers=headers, rows=tuple(rows), style=block.style))
    return shown


def _plain(table: Table) -> str:
    return _lines((table.headers, *table.rows), _widths(table))


def _widths(table: Table) -> list[int]:
    return [max(map(len, column)) for column in zip(table.headers, *table.rows, strict=True)]


def _folded_widths(table: Table, room: int) -> list[int] | None:
    """Return widths that fit the room if the widest columns fold between words, or None if there are none."""
    columns = zip(table.headers, *table.rows, strict=True)
    least = [max(map(len, " ".join(column).split()), default=0) for column in columns]
    widths, room = _widths(table), room - len(GAP) * (len(least) - 1)
    if sum(least) > room:
        return None
    for _ in range(sum(widths) - room):
        foldable = [column for column, width in enumerate(widths) if width > least[column]]
        widths[max(foldable, key=widths.__getitem__)] -= 1
    return widths


def _lines(rows: Iterable[Sequence[str]], widths: Sequence[int]) -> str:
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
        if (widths := _folded_widths(block, terminal.width)) is None:
            # Names cut into pieces can be neither read nor copied, so the lines run on, as kubectl's do.
            terminal.print(text.Text(_plain(block)), soft_wrap=True)
            continue
        drawn = table.Table(box=None, padding=0, header_style="dim")
        for column, header in enumerate(block.headers):
            if column:
                drawn.add_column(width=len(GAP))
            drawn.add_column(header, style="" if column else block.style, overflow="fold", width=widths[column])
        for row in block.rows:
            # Brackets in a message are not markup.
            drawn.add_row(*[part for cell in row for part in ("", text.Text(cell))][1:])
        terminal.print(drawn)


def write_csv(headers: Sequence[str], rows: Iterable[Sequence[str | float | None]], stream: TextIO) -> None:
    """Write the rows under the headers."""
    write_rows((headers, *rows), stream)


def write_rows(rows: Iterable[Sequence[str | float | None]], stream: TextIO) -> None:
    """Write rows of a CSV. A sign that could begin a spreadsheet's formula gets an apostrophe first."""
    csv.writer(stream, lineterminator="\n").writerows(map(_cell, row) for row in rows)


def _cell(value: str | float | None) -> str:
    if value is None:
        return ""
    return _FORMULA.sub("'", escaped(value)) if isinstance(value, str) else f"{value:f}".rstrip("0").rstrip(".")
