"""Tables of jobs in .xlsx files."""

import sys
from datetime import datetime, time, timedelta
from zipfile import ZIP_DEFLATED, ZipFile

import pytest
from openpyxl import Workbook

from dra_cli.simulation.job_tables import workbooks
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.basics.times import seconds_of

HEADER = ["Submit", "Duration (h)", "GPUs", "Team"]
EIGHT = datetime.fromisoformat("2026-03-02T08:00")


@pytest.fixture
def file(tmp_path):
    return str(tmp_path / "Week.XLSX")


def book_of(**sheets):
    book = Workbook()
    book.remove(book.active)
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        for row in rows:
            sheet.append(row)
    return book


def test_dates_durations_and_numbers_keep_their_values(file):
    durations = [1.25, 1.125, "1,5", time(1, 30), timedelta(hours=50), "2h"]
    book = book_of(Jobs=[["March"], [], HEADER, *([EIGHT, one, 4] for one in durations)])
    book["Jobs"]["B4"].number_format = "h:mm:ss"
    book.save(file)

    rows = read_job_table(file).rows

    assert [one.duration / 3_600 for one in rows] == [30, 1.125, 1.5, 1.5, 50, 2]
    assert (rows[0].submit, rows[0].gpus, rows[0].place) == (seconds_of("2026-03-02T08:00:00Z"), 4, "line 4")


def test_the_first_visible_sheet_with_jobs_is_read(file):
    jobs = [HEADER, [EIGHT, 1, 2]]
    book = book_of(Cover=[["Our jobs"]], Old=[HEADER, [EIGHT, 1, 8]], March=jobs, April=jobs)
    book["Old"].sheet_state = "hidden"
    book.save(file)

    table = read_job_table(file)

    assert [(one.submit, one.gpus) for one in table.rows] == [(seconds_of("2026-03-02T08:00:00Z"), 2)]
    assert table.notes == ("only the sheet March is read, not Cover, April",)


@pytest.mark.parametrize(
    ("rows", "said"),
    [
        ([HEADER, [EIGHT, 1, 1, "two\nlines"], [EIGHT, "#REF!", 1]], "line 3: column 2 .*#REF!"),
        ([HEADER[:2], [EIGHT, 1]], "sheet Jobs: expected a column for the size"),
        ([HEADER, {"XFD": "stray"}, [EIGHT, 1, 1]], "at most 20,000 cells"),
    ],
)
def test_an_unusable_sheet_is_refused_with_the_cause(file, rows, said, monkeypatch):
    monkeypatch.setattr(workbooks, "MOST_CELLS", 20_000)
    book_of(Cover=[["Hello"]], Jobs=rows).save(file)

    with pytest.raises(UnusableInputError, match=said):
        read_job_table(file)


@pytest.mark.parametrize(
    ("piece", "count", "said"),
    [
        (b"<row><c><v>1</v></c><c/></row>", 120_000, "at most 100,000 rows"),
        (b" ", 129 * 2**20, "at most 128 MiB once unpacked"),
        (b"<row><c/></row>", 120_000, "expected an intact workbook"),
    ],
)
def test_the_size_is_checked_before_anything_is_parsed(file, piece, count, said):
    with ZipFile(file, "w", ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("xl/worksheets/sheet1.xml", piece * count)

    with pytest.raises(UnusableInputError, match=said):
        read_job_table(file)


def test_without_the_library_the_extra_is_named(file, monkeypatch):
    monkeypatch.setitem(sys.modules, "openpyxl", None)

    with pytest.raises(UnusableInputError, match=r"needs openpyxl: .* \[xlsx\], or save its sheet as CSV"):
        read_job_table(file)
