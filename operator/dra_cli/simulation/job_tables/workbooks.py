"""An Excel workbook to the first of its visible sheets that lists jobs. A formula has the value that was last saved."""

import csv
import io
import re
import warnings
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from zipfile import ZipFile

from dra_cli.manifests.input_limits import MOST_CELLS, MOST_JOBS, MOST_TABLE_CHARACTERS, MOST_UNPACKED_BYTES
from dra_cli.manifests.syntax_errors import BrokenTextError
from dra_cli.simulation.job_tables.columns import GivenColumns
from dra_cli.simulation.job_tables.sheet import HEADER_LINES, JobSheet, NoHeaderError

_AS_CSV = "save its sheet as CSV"
_ROW_END, _VALUE_END = b"row>", re.compile(rb"[/:](?:v|is)>")
_LAST_YEAR_OF_DURATIONS = 1910
"""A duration of over a day in the format of a time of day is stored as a date just after Excel's epoch."""


def workbook_sheet(file: str, given: GivenColumns) -> JobSheet:
    """Return the sheet with the jobs. Its lines are Excel's rows. Raises `BrokenTextError`."""
    if not file.lower().endswith((".xlsx", ".xlsm")):
        raise BrokenTextError("", f"expected text or .xlsx, got another kind of workbook: {_AS_CSV}")
    refusals = []
    for name, text, others in _sheets(file):
        try:
            sheet = JobSheet(text, given)
        except NoHeaderError as error:
            refusals.append((len(text), f"sheet {name}", error.message))
            continue
        if others:
            sheet.notes.append(f"only the sheet {name} is read, not {', '.join(others)[:200]}")
        return sheet
    raise BrokenTextError(*max(refusals, default=(0, "", "expected a visible sheet"))[1:])


def _sheets(file: str) -> Iterator[tuple[str, str, list[str]]]:
    """Yield the name of each visible sheet, its cells as CSV, and the names of the others."""
    try:
        from openpyxl import load_workbook  # noqa: PLC0415  an extra
    except ImportError as error:
        message = f"a workbook needs openpyxl: install it or the package's extra [xlsx], or {_AS_CSV}"
        raise BrokenTextError("", message) from error
    try:
        # The library warns of styles and extensions that it would not write back.
        with Path(file).open("rb") as stream, warnings.catch_warnings(action="ignore"):
            _refuse_oversized(ZipFile(stream))
            book = load_workbook(stream, read_only=True, data_only=True, keep_links=False)
            visible = [one for one in book.worksheets if one.sheet_state == "visible"]
            for sheet in visible:
                # Some programs state a wrong size.
                sheet.reset_dimensions()
                yield sheet.title, _csv(sheet.values, book.epoch), [one.title for one in visible if one is not sheet]
    except BrokenTextError:
        raise
    except Exception as error:
        # The library has no error of its own for damaged parts.
        if isinstance(error, OSError) and error.strerror:
            raise BrokenTextError("", f"expected a file that can be read: {error.strerror}") from error
        raise BrokenTextError("", f"expected an intact workbook without a password ({error}): {_AS_CSV}") from error


def _refuse_oversized(archive: ZipFile) -> None:
    """Refuse before the library parses anything, which takes far longer."""
    if sum(one.file_size for one in archive.infolist()) > MOST_UNPACKED_BYTES:
        raise BrokenTextError("", f"expected at most {MOST_UNPACKED_BYTES // 2**20} MiB once unpacked: {_AS_CSV}")
    for name in (one for one in archive.namelist() if "worksheets/" in one):
        with archive.open(name) as part:
            rows = (row for chunk in iter(partial(part.read, 2**20), b"") for row in chunk.split(_ROW_END)[:-1])
            if sum(1 for row in rows if _VALUE_END.search(row)) > MOST_JOBS + HEADER_LINES:
                raise BrokenTextError("", f"expected at most {MOST_JOBS:,} rows in a sheet: split the table")


def _csv(rows: Iterable[Sequence[object]], epoch: datetime) -> str:
    text, width, count = io.StringIO(), 0, 0
    writer = csv.writer(text, lineterminator="\n")
    for row in rows:
        cells = [_text(one, epoch) for one in row]
        # A row ends with its last filled cell.
        width = max(width, len(cells))
        count += width if any(cells) else len(cells) or 1
        if count > MOST_CELLS or text.tell() + sum(map(len, cells)) > MOST_TABLE_CHARACTERS:
            limits = f"{MOST_CELLS:,} cells and {MOST_TABLE_CHARACTERS // 2**20} MiB of text"
            raise BrokenTextError("", f"expected at most {limits} in a sheet: delete the columns that are not needed")
        writer.writerow(cells + [""] * (width - len(cells)) if any(cells) else ())
    return text.getvalue().rstrip("\n")


def _text(value: object, epoch: datetime) -> str:
    match value:
        case None:
            return ""
        case datetime() if value.year <= _LAST_YEAR_OF_DURATIONS:
            from openpyxl.utils.datetime import to_excel  # noqa: PLC0415  an extra

            return _text(timedelta(days=to_excel(value, epoch)), epoch)
        case float():
            # With three decimals, the point could be a mark between thousands.
            return re.sub(r"\.[0-9]{3}$", r"\g<0>0", str(value))
        case _:
            return " ".join(str(value).splitlines())
