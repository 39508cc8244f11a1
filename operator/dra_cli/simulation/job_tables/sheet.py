"""The text of a table to its columns and rows: finds the separator and the header, and skips what is no row."""

import csv
import io
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import NamedTuple

from dra_cli.manifests.input_limits import MOST_JOBS, MOST_ROW_CHARACTERS, MOST_TABLE_CHARACTERS, MOST_TABLE_LINES
from dra_cli.manifests.syntax_errors import BrokenTextError
from dra_cli.simulation.job_tables.columns import (
    GIVEN_RANK,
    GivenColumns,
    JobField,
    is_named,
    letters_of,
    meanings_in,
)
from dra_cli.simulation.job_tables.public_traces import trace_advice
from dra_cli.simulation.job_tables.time_cells import is_date
from dra_reports.text.blocks import counted

SEPARATORS = ",;\t|"
HEADER_LINES = 50
"""The header is among so many first lines with text."""
SACCT = (
    "sacct --allusers --duplicates --parsable2 --starttime now-7days "
    "--format JobID,Submit,Eligible,Start,Elapsed,Timelimit,Account,State,AllocTRES"
)
_NEEDED = {
    "the arrival (submit)": ({JobField.SUBMIT}, {JobField.ELIGIBLE}),
    "the run time (duration, or start and end)": ({JobField.DURATION}, {JobField.START, JobField.END}),
    "the size (gpus, or AllocTRES)": (
        {JobField.GPUS},
        {JobField.GPUS_EACH, JobField.NODES},
        {JobField.TRES},
        {JobField.POD_SETS},
    ),
}
_STEP = re.compile(r"[0-9][0-9_+]*\.")
_SACCT_ROW = re.compile(r"[0-9][0-9_+]*\|.*[0-9]T[0-9]{2}:")
_SACCT_HEADER = re.compile(r'(?=.*(?:JobID|TRES))\w+([^\w\s"]{1,8})\w+(?:\1\w+)+\1?')
_TIME_OF_DAY = re.compile(r"(?i)[0-9]{1,2}:[0-9:.]+ ?(?:[AP]M)?")
_WAIT = re.compile(r"-?[0-9][0-9.,]*(?:e[+-]?[0-9]+)?|(?:[0-9]+(?:-| days?,? ))?[0-9]+:[0-9:.]+")
NOTHING = frozenset({"", "-", "n/a", "na", "nan", "nat", "null", "none", "unknown"})
_SAMPLE_ROWS = 100
_TOTALS = frozenset({"total", "totals", "sum", "subtotal", "grandtotal", "summe", "gesamt"})
_DIGIT = re.compile(r"\d")


class NoHeaderError(BrokenTextError):
    """No line names the needed columns."""


class SheetColumn(NamedTuple):
    """A column that is read: its position from 0, its name as written, and its unit (0 if it has none)."""

    position: int
    title: str
    unit: float

    def __str__(self) -> str:
        return f"column {self.position + 1} ({self.title})"


class SheetRow(NamedTuple):
    """The line on which a row begins, its cells by field, and why it cannot be a job."""

    line: int
    cells: Mapping[JobField, str]
    fault: str = ""


class JobSheet:
    """A table whose cells are still text. Raises `BrokenTextError` for one that cannot be split into jobs."""

    def __init__(self, text: str, given: GivenColumns = ()) -> None:
        lines, self._given = _with_bars(_lines_of(text)), given
        first, self.separator, titles = _header_of(lines, given)
        _require_given(titles, given, first + 1)
        self.notes: list[str] = []
        # sacct quotes nothing, so a quote in a job's name is a letter.
        is_plain = self.separator == "|" and '"' not in lines[first]
        records = _records(lines, first + 1, self.separator, is_plain=is_plain)
        self._titles = titles
        self.columns = _columns_of(self._titles, first + 1, given)
        below = list(islice(records, _SAMPLE_ROWS))
        self._doubt_queue([cells for _, cells in below], first + 1)
        self.is_sacct = JobField.TRES in self.columns or (self.separator == "|" and "JobID" in self._titles)
        if not self.is_sacct and not self._is_given(JobField.ELIGIBLE):
            # Elsewhere a column of this name need not be a time.
            self.columns.pop(JobField.ELIGIBLE, None)
        self._read = {column.position for column in self.columns.values()}
        self._width = 1 + max(self._read)
        self._refuse_split_time(below)
        self.with_holdings: list[tuple[SheetRow, object]] = []
        """Each row that lists holdings, with the key of its job. Unlike the other cells, all of these count."""
        self.last_rows: dict[object, SheetRow] = {}
        self.repeated: list[int] = []
        """The lines that equal an earlier one and still count, since no id says that they are the same job."""
        self.first_time = ""
        """When the first row was written, if the table says so."""
        self.rows = self._rows_of(chain(below, records))

    @property
    def unread(self) -> list[str]:
        """The names of the columns that are not read."""
        return [title for position, title in enumerate(self._titles) if title and position not in self._read]

    def _is_given(self, field: JobField) -> bool:
        return any(one.field is field and one.rank == GIVEN_RANK for one, _ in meanings_in(self._titles, self._given))

    def _doubt_queue(self, sample: Sequence[Sequence[str]], line: int) -> None:
        """Leave out a column `queue` of numbers beside a start: in the traces of Helios and Acme, it is the wait."""
        column = self.columns.get(JobField.QUEUE)
        if column is None or letters_of(column.title) != "queue" or self._is_given(JobField.QUEUE):
            return
        texts = {text.lower() for cells in sample for text in cells[column.position : column.position + 1]} - NOTHING
        if not texts or not all(map(_WAIT.fullmatch, texts)):
            return
        if JobField.START not in self.columns:
            self.notes.append(f"{column} has numbers, which are read as names of queues: if they are waits, rename it")
            return
        self.notes.append(
            f"{column} has numbers, which are taken for waits: if they are queues, pass --column queue=queue"
        )
        titles = ["" if at == column.position else title for at, title in enumerate(self._titles)]
        self.columns = _columns_of(titles, line, self._given)

    def _refuse_split_time(self, sample: Sequence[tuple[int, list[str]]]) -> None:
        """A date whose time of day is in the next column would count as midnight."""
        at = self.columns[JobField.SUBMIT].position
        for line, cells in () if at + 1 in self._read else sample:
            day, clock = [*cells[at : at + 2], "", ""][:2]
            if is_date(day) and ":" not in day and _TIME_OF_DAY.fullmatch(clock):
                raise BrokenTextError(f"line {line}", "expected a date in one cell with its time: join the two columns")

    def _rows_of(self, records: Iterator[tuple[int, list[str]]]) -> list[SheetRow]:
        rows = self.last_rows
        seen: set[int] = set()
        read = steps = 0
        for line, cells in records:
            if cells == self._titles or self._is_step(cells):
                steps += cells != self._titles
                continue
            self._note_time(cells)
            fault, read = self._fault(cells), read + 1
            by_field = {} if fault else {field: cells[column.position] for field, column in self.columns.items()}
            row = SheetRow(line, by_field, fault)
            key = self._job_key(row)
            if key == line:
                if (digest := hash(tuple(cells))) in seen:
                    self.repeated.append(line)
                seen.add(digest)
            # Jobs that arrive together keep the order of their first rows.
            rows[key] = row
            # Elsewhere a column of this name may have numbers.
            if (held := row.cells.get(JobField.HELD, "")) and ("=" in held or JobField.UID in self.columns):
                self.with_holdings.append((SheetRow(line, {JobField.HELD: held}), key))
            if len(rows) > MOST_JOBS:
                raise BrokenTextError(f"line {line}", f"expected at most {MOST_JOBS:,} jobs: split the table")
        if steps and not rows:
            got = f"got only {counted(steps, 'step')} of jobs, whose JobID has a dot"
            raise BrokenTextError(
                "", f"expected a job, {got}: run sacct with --allocations, and name no step in --jobs"
            )
        # A table that dates its rows is meant to have several of a job.
        if read > len(rows) and JobField.UPDATED not in self.columns:
            self.notes.append(f"left out: {counted(read - len(rows), 'row')} of jobs that have a later row")
        return list(rows.values())

    def _note_time(self, cells: Sequence[str]) -> None:
        if not self.first_time and (column := self.columns.get(JobField.UPDATED)):
            self.first_time = "".join(cells[column.position : column.position + 1])

    def _job_key(self, row: SheetRow) -> object:
        """Return what the rows of one job share. Slurm uses an id again, and gives a requeued job a new Submit."""
        if self.is_sacct and row.cells.get(JobField.ID):
            return row.cells[JobField.ID], row.cells[JobField.SUBMIT]
        uid = row.cells.get(JobField.UID, "")
        return row.line if uid.lower() in NOTHING else uid

    def _is_step(self, cells: Sequence[str]) -> bool:
        """Whether the row is a step of a Slurm job, such as `17.batch`, which repeats that job's resources."""
        column = self.columns.get(JobField.ID) if self.is_sacct else None
        return column is not None and column.position < len(cells) and bool(_STEP.match(cells[column.position]))

    def _fault(self, cells: Sequence[str]) -> str:
        # Such a row could else be left out as a job without times, and the rows below it be read in another unit.
        if not any(map(_DIGIT.search, cells)):
            return "expected a job, got a row without a number: delete it, and put units into names such as duration_h"
        if len(cells) >= self._width and not any(cells[len(self._titles) :]):
            # A job may have such a name, but nobody adds up dates.
            label, submit = next(filter(None, cells)), cells[self.columns[JobField.SUBMIT].position]
            if not is_date(submit) and letters_of(label) in _TOTALS:
                return "expected a job, got a row of totals: delete it, or give the job another name"
            return ""
        fault = f"expected {len(self._titles)} cells as in the header, got {len(cells)}"
        if len(cells) < self._width:
            return fault
        if self.separator == "|":
            return f"{fault}: if a name or comment has a | in it, leave that column out"
        return f"{fault}: a cell with {self.separator!r} in it needs quotes"


def _lines_of(text: str) -> list[str]:
    if len(text) > MOST_TABLE_CHARACTERS:
        raise BrokenTextError("", f"expected a table of at most {MOST_TABLE_CHARACTERS // 2**20} MiB")
    if text.count("\n") + text.count("\r") - text.count("\r\n") > MOST_TABLE_LINES:
        raise BrokenTextError("", f"expected a table of at most {MOST_TABLE_LINES:,} lines")
    # Exports of fixed width pad with NUL, and files that were joined have a byte order mark each.
    lines = list(io.StringIO(text.replace("\0", "").replace("\ufeff", ""), newline=""))
    for number, line in enumerate(lines, start=1):
        if len(line) > MOST_ROW_CHARACTERS:
            raise BrokenTextError(f"line {number}", f"expected at most {MOST_ROW_CHARACTERS:,} characters in a line")
    return lines


def _with_bars(lines: list[str]) -> list[str]:
    """Return the output of `sacct --delimiter` as quoted cells between bars, and any other table as it is."""
    header = next(filter(None, (_SACCT_HEADER.fullmatch(one.strip()) for one in lines[:HEADER_LINES])), None)
    if header is None or header[1] in set(SEPARATORS):
        return lines
    return ['"{}"\n'.format(one.strip().replace('"', '""').replace(header[1], '"|"')) for one in lines]


def _header_of(lines: Sequence[str], given: GivenColumns) -> tuple[int, str, list[str]]:
    """Return the index of the first line that names all needed columns, its separator and its names."""
    best: tuple[int, set[JobField], list[str]] = (0, set(), [])
    written = list(islice(((index, line) for index, line in enumerate(lines) if line.strip()), HEADER_LINES))
    for index, line in written:
        for separator in SEPARATORS:
            titles = [cell.strip() for cell in next(csv.reader([line], delimiter=separator, skipinitialspace=True))]
            fields = {meaning.field for meaning, _ in meanings_in(titles, given)}
            if not _missing(fields):
                return index, separator, titles
            if len(fields) > len(best[1]):
                best = (index, fields, titles)
    if written and _SACCT_ROW.match(written[0][1]):
        raise BrokenTextError(f"line {written[0][0] + 1}", "expected a header, got a job: run sacct without --noheader")
    index, fields, titles = best
    if fields:
        _require_given(titles, given, index + 1)
        missing = _missing(fields)
        flags = " ".join(f"--column {min(_NEEDED[what][0])}=NAME" for what in missing)
        advice = trace_advice(titles) or f"if the table has other names for them, pass {flags}"
        message = f"expected a column for {' and '.join(missing)}, got {_listed(titles)}: {advice}"
        raise NoHeaderError(f"line {index + 1}", message)
    expected = f"expected a header such as submit,duration,gpus, a dump, or the output of `{SACCT}`"
    advice = "for other names of columns, pass --column submit=NAME --column duration=NAME --column gpus=NAME"
    raise NoHeaderError("", f"{expected}: {advice}" if written else f"{expected}, got an empty file")


def _require_given(titles: Sequence[str], given: GivenColumns, line: int) -> None:
    for ours, theirs in given:
        if theirs and not any(is_named(title, theirs) for title in titles):
            message = f"expected the column of --column {ours}={theirs}, got {_listed(titles)}"
            raise NoHeaderError(f"line {line}", message)


def _listed(titles: Sequence[str]) -> str:
    return ", ".join(filter(None, titles))[:200]


def _missing(fields: Collection[JobField]) -> list[str]:
    return [what for what, ways in _NEEDED.items() if not any(way.issubset(fields) for way in ways)]


def _columns_of(titles: Sequence[str], line: int, given: GivenColumns) -> dict[JobField, SheetColumn]:
    columns: dict[JobField, SheetColumn] = {}
    ranks: dict[JobField, int] = {}
    for meaning, position in sorted(meanings_in(titles, given), key=lambda one: one[0].rank):
        column = SheetColumn(position, titles[position], meaning.unit)
        if ranks.setdefault(meaning.field, meaning.rank) != meaning.rank:
            continue
        if (other := columns.setdefault(meaning.field, column)) is not column:
            message = f"expected one column for {meaning.field.value}, got {other} and {column}"
            message += f": choose one with --column {meaning.field.value}=NAME"
            raise BrokenTextError(f"line {line}", message)
    if JobField.SUBMIT not in columns:
        columns[JobField.SUBMIT] = columns.pop(JobField.ELIGIBLE)
    return columns


def _records(lines: Sequence[str], first: int, separator: str, *, is_plain: bool) -> Iterator[tuple[int, list[str]]]:
    """Yield the cells of each row with its line, without empty rows and comments."""
    rest, quote = islice(lines, first, None), None if is_plain else '"'
    # Unless it is strict, the reader lets a stray quote take the rows below it into one cell.
    reader = csv.reader(rest, delimiter=separator, skipinitialspace=True, quotechar=quote, strict=True)
    line = first + 1
    try:
        for record in reader:
            cells = [cell.strip() for cell in record]
            if any(cells[1:]) or (any(cells) and not cells[0].startswith("#")):
                yield line, cells
            line = first + reader.line_num + 1
    except csv.Error as error:
        raise BrokenTextError(f"line {line}", f"expected quotes in pairs, around a whole cell: {error}") from error
