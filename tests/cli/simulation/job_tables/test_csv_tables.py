"""A table means the same however it was saved, and a cell with two meanings is named, not guessed."""

import random
from datetime import UTC, datetime

import pytest

from dra_cli.manifests.input_limits import MOST_JOBS, MOST_ROW_CHARACTERS, MOST_TABLE_LINES
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_reports.text.problems import UnusableInputError

TABLE = "name,submit_s,duration_s,gpus,team\nAndré,10,1265.5,1,speech\nb,20,51348,8,vision\n"
JOBS = [("André", 10, 1265.5, 1, "speech"), ("b", 20, 51348, 8, "vision")]
HEADER, FIRST, SECOND = TABLE.splitlines(keepends=True)
GERMAN = TABLE.replace(",", ";").replace(".", ",")
SAVED = {
    "plain": TABLE,
    "semicolons and decimal commas": GERMAN,
    "points between thousands": GERMAN.replace("1265", "1.265").replace("51348", "51.348"),
    "commas between thousands": TABLE.replace("1265.5", '"1,265.5"').replace("51348", '"51,348"'),
    "no-break spaces between thousands": GERMAN.replace("51348", "51\u00a0348"),
    "tabs": TABLE.replace(",", "\t"),
    "spaces after commas": TABLE.replace(",", ", "),
    "Windows": TABLE.replace("\n", "\r\n").encode("utf-8-sig"),
    "old Mac": TABLE.replace("\n", "\r"),
    "a hint for Excel": f"sep=;\n{GERMAN}",
    "a title": f'GPU jobs, "week 11\nExported;by;me\n\n{TABLE}',
    "empty rows and comments": f"{HEADER}\n,,,,\n{FIRST}  \n# the large one\n{SECOND},,,,\n",
    "letter case": f"NAME,Submit (s),Duration [S],GPUs,Team\n{FIRST}{SECOND.replace('vision', 'Vision')}",
    "two files joined": f"{HEADER}{FIRST}\ufeff{HEADER}{SECOND}",
    "another order": f"{HEADER}{SECOND}{FIRST}",
    "a comment of two lines": f'{HEADER.strip()},note\n{FIRST.strip()},"one\nand, two"\n{SECOND}',
    "full-width digits": TABLE.replace(",8,", ",\uff18,"),
    "whole numbers with decimals": TABLE.replace(",8,", ",8.0,").replace("51348", "5.1348E+04"),
}
EIGHT = datetime(2026, 3, 14, 8, tzinfo=UTC).timestamp()
BACKLOG = (
    "left out: 1 job still waiting for {}. All waits shown are too low for that; "
    "--backlog 2h plays them with that run time"
)


@pytest.fixture
def read(tmp_path):
    def table(content, **flags):
        path = tmp_path / "jobs.csv"
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return read_job_table(str(path), **flags)

    return table


@pytest.fixture
def refusals(read):
    def lines(content, **flags):
        with pytest.raises(UnusableInputError) as raised:
            read(content, **flags)
        return [str(problem).partition("jobs.csv: ")[2] for problem in raised.value.problems]

    return lines


def column(title, *cells):
    others = {"submit_s": "0", "duration_s": "60", "gpus": "1"}
    others = {name: value for name, value in others.items() if not title.lower().startswith(name[:4])}
    return "".join(";".join(row) + "\n" for row in ((title, *others), *((cell, *others.values()) for cell in cells)))


@pytest.mark.parametrize("cells", ["2026-03-14,08:30", "14.03.2026,8:30:00", "3/14/2026,8:30 PM"])
def test_a_time_of_day_beside_its_date_is_not_dropped(refusals, cells):
    (problem,) = refusals(f"Submit Date,Time,duration_s,gpus\n{cells},60,1\n")

    assert problem == "line 2: expected a date in one cell with its time: join the two columns"


def test_a_duration_may_follow_a_bare_date(read):
    assert [row.duration for row in read("submit,duration,gpus\n2026-03-14,1:30:00,1\n").rows] == [5400]


@pytest.mark.parametrize("content", SAVED.values(), ids=SAVED)
def test_a_table_means_the_same_however_it_was_saved(read, content):
    assert [(row.name, row.submit, row.duration, row.gpus, row.queue) for row in read(content).rows] == JOBS


@pytest.mark.parametrize(
    "text",
    [
        "2026-03-14T08:00:00",
        "2026-03-14t08:00:00z",
        "2026-03-14 09:00:00.000+01:00",
        "2026-03-14 03:00:00 -0500 EST",
        "2026-03-14 08:00 UTC",
        "2026/3/14 8:00",
        "20260314T080000Z",
        "14.03.2026, 08:00",
        "14/03/2026 08:00:00",
        "14-03-2026 08:00",
        "3/14/26 8:00 AM",
        "14-MAR-26 08:00",
        "March 14, 2026 8:00 am",
        "14 Mar 2026 08:00:00",
        "Sat Mar 14 08:00:00 UTC 2026",
        "Sat, 14 Mar 2026 08:00:00 GMT",
        "Saturday, March 14, 2026 8:00 AM",
        "2026-03-14 08:00:00,000",
        "14. 3. 2026 8:00",
        "14/Mar/26 8:00 AM",
        "1773475200",
    ],
)
def test_a_date_may_be_spelt_in_many_ways(read, text):
    assert read(column("submit", text)).rows[0].submit == EIGHT


@pytest.mark.parametrize(
    ("title", "text", "field", "value"),
    [
        *(("duration", text, "duration", 5_400) for text in ("5400", "1:30:00", "1h30m", "1,5 H", "90 min")),
        *(("duration", text, "duration", 93_784) for text in ("1-02:03:04", "1 day, 2:03:04", "26:03:04")),
        ("duration", "1 hour, 30 minutes", "duration", 5_400),
        ("Duration (h)", "1.5", "duration", 5_400),
        ("Duration in minutes", "90", "duration", 5_400),
        ("duration (h:mm)", "1:30", "duration", 5_400),
        ("duration (mm:ss)", "1:30", "duration", 90),
        ("submit", "3/14/2026 12:30 AM", "submit", EIGHT - 7.5 * 3_600),
        ("submit", "3/14/2026 12:30 PM", "submit", EIGHT + 4.5 * 3_600),
        ("submit", "04.03.2026 08:00", "submit", EIGHT - 10 * 86_400),
        ("submit_ms", "1773475200000", "submit", EIGHT),
        ("submit_days", "46095,5", "submit", 46_095.5 * 86_400),
        ("Time limit", "2d", "time_limit", 172_800),
        ("Time limit", "Unlimited", "time_limit", None),
        ("cpu", "500m", "cpu", 0.5),
        ("cpu_milli", "12000", "cpu", 12),
        ("memory", "1.5Gi", "memory", 3 * 2**29),
        ("memory", "16 GB", "memory", 16 * 10**9),
        ("memory", "17179869184", "memory", 2**34),
        ("memory_mib", "16384", "memory", 2**34),
        ("gpus", "0,5", "gpus", 0.5),
        ("gpus_milli", "250", "gpus", 0.25),
        ("priority", "-5", "priority", -5),
        ("Device Class", "gpu.amd.com", "device_class", "gpu.amd.com"),
    ],
)
def test_a_cell_is_read_in_its_own_unit_or_that_of_its_column(read, title, text, field, value):
    assert getattr(read(column(title, text)).rows[0], field) == value


@pytest.mark.parametrize(
    ("title", "text", "said"),
    [
        ("submit", "03/04/2026", "day or the month first, and no other row decides: pass --date-order"),
        ("submit", "2026-02-30 08:00", "expected a date that exists"),
        ("submit", "2026-03-14 24:00", "expected a date that exists"),
        ("submit", "2026-03-14 13:00 PM", "expected a date that exists"),
        ("submit", "2026-03-14 08.30", "expected a date that exists"),
        ("submit", "08:00:00", "in one cell with its time"),
        ("duration", "PT1H30M", "expected a duration such as"),
        ("duration", "1.02:03:04", "expected a duration such as"),
        ("submit", "2026-03-14 08:00 CET", "such as 2026-03-14 08:00:00"),
        ("submit", "26-03-14", "such as 2026-03-14 08:00:00"),
        ("submit", "46095,33", "seconds or a spreadsheet's day"),
        ("submit", "20260314", "seconds or a date"),
        ("submit", "1773475200000", "submit_ms"),
        ("duration", "1,500", '"1,500" is 1.5 or 1500: pass --decimal'),
        ("duration", "1.500", '"1.500" is 1.5 or 1500: pass --decimal'),
        ("duration", "1:30", "h:mm or mm:ss"),
        ("duration", "", "got an empty cell"),
        ("duration", "#DIV/0!", 'got "#DIV/0!"'),
        ("duration", "NaN", 'got "NaN"'),
        ("duration", "1e999", "at most 20 digits"),
        ("duration", "-5", "got a negative number"),
        ("duration", "200 weeks", "expected 0 to 1,000 days, got 1,400"),
        ("duration", "1" * 101, "at most 100 characters"),
        ("nodes", "0,5", "a whole number"),
        ("gpu_fraction", "2", "a part of one GPU"),
        ("cpu_per_pod", "2", "pass --column nodes=NAME"),
        ("pod_sets", "pods=2 gpu=1", 'got "gpu=1"'),
        ("pod_sets", "pods=1 + gpus=1", "expected pods= and a whole number"),
        ("gpus", "100001", "expected 0 to 100,000 GPUs"),
        ("memory", "64", "such as 16Gi"),
        ("priority", "\x1b[31mhigh", r'got "\x1b[31mhigh"'),
    ],
)
def test_a_wrong_or_ambiguous_cell_is_named_by_line_and_column(refusals, title, text, said):
    (line,) = refusals("Jobs\n\n" + column(title, text))

    assert line.startswith(f"line 4: column 1 ({title}): ")
    assert said in line


@pytest.mark.parametrize(
    ("other", "flags", "day"),
    [("13/04/2026", {}, (4, 3)), ("04/13/2026", {}, (3, 4)), ("05/05/2026", {"date_order": "mdy"}, (3, 4))],
)
def test_a_later_row_or_the_flag_says_whether_the_day_is_first(read, other, flags, day):
    assert (
        read(column("submit", "03/04/2026", other), **flags).rows[0].submit
        == datetime(2026, *day, tzinfo=UTC).timestamp()
    )


@pytest.mark.parametrize(
    ("other", "flags", "value"), [("2,5", {}, 1.5), ("2.5", {}, 1_500), ("2", {"decimal": "point"}, 1_500)]
)
def test_a_later_row_or_the_flag_says_which_mark_is_decimal(read, other, flags, value):
    assert read(column("duration", "1,500", other), **flags).rows[0].duration == value


@pytest.mark.parametrize(
    ("content", "flags", "said"),
    [
        (
            column("submit", "13/04/2026", "04/14/2026"),
            {},
            "line 3: column 1 (submit): expected the day first, as in line 2",
        ),
        (column("submit", "13/04/2026"), {"date_order": "mdy"}, "line 2: column 1 (submit): expected the month first"),
        (column("submit", "01/02/2026", "01/03/2026"), {}, "line 2: column 1 (submit)"),
        (column("submit", "2026-03-14", "500"), {}, "line 3: column 1 (submit): expected a date without a time zone"),
        (
            column("submit", "2026-03-14", "2062-03-14", "2026-03-15"),
            {},
            "line 3: expected all arrivals within 1,000 days",
        ),
        (column("duration", "1,500", "2,5", "2.5"), {}, "line 2: column 1 (duration)"),
        (column("duration", "2,5"), {"decimal": "point"}, "line 2: column 1 (duration)"),
        (TABLE.replace("1265.5", "1265,5"), {}, "line 2: expected 5 cells as in the header, got 6"),
        (TABLE.replace(",1,", ","), {}, "line 2: expected 5 cells as in the header, got 4"),
        (TABLE.replace("speech", '"speech'), {}, "line 2: expected quotes in pairs"),
        (TABLE.replace("speech", '"speech').replace("vision", '"vision'), {}, "line 2: expected quotes in pairs"),
        (f"{TABLE}Total,30,52613.5,9,\n", {}, "line 4: expected a job, got a row of totals: delete it"),
        (f"{HEADER}{FIRST}Subtotal:,10,1265.5,1,\n{SECOND}", {}, "line 3: expected a job, got a row of totals"),
        ("submit,start,duration,gpus\n,,h,\n0,0,2,1\n", {}, "line 2: expected a job, got a row without a number"),
        (f"```csv\n{TABLE}```\n", {}, "line 5: expected a job, got a row without a number"),
        (TABLE.encode("cp1252"), {}, "line 2: expected text in UTF-8, got the byte 0xe9: save the file as UTF-8"),
        ("Date,submit,duration_s,gpus\n2026-03-14,08:00:00,60,1\n", {}, "line 2: column 2 (submit): expected a date"),
        (TABLE.replace("gpus", "cards"), {}, "line 1: expected a column for the size (gpus, or AllocTRES), got name,"),
        (
            TABLE.replace("name", "num_gpu"),
            {},
            "line 1: expected one column for gpus, got column 1 (num_gpu) and column 4",
        ),
        (
            "submit,start,end,gpus\n0,9,5,1\n",
            {},
            "line 2: column 3 (end): expected an end that is not before the start",
        ),
        (FIRST + SECOND, {}, "expected a header such as"),
        (HEADER, {}, "expected a job that has run"),
        ("", {}, "expected a header such as"),
    ],
)
def test_rows_that_disagree_and_broken_tables_are_refused_once(refusals, content, flags, said):
    (line,) = refusals(content, **flags)

    assert line.startswith(said)


def test_september_may_have_four_letters(read):
    assert read(column("submit", "14 Sept 2026")).rows == read(column("submit", "14 September 2026")).rows


def test_a_job_with_a_date_may_be_named_like_a_total(read):
    assert [row.name for row in read("name,submit,duration_s,gpus\nsum,2026-03-14,60,1\n").rows] == ["sum"]


def test_each_wrong_row_is_named_up_to_twenty(refusals):
    lines = refusals(column("gpus", *["many"] * 50))

    assert [line.split(":")[0] for line in lines[:20]] == [f"line {number}" for number in range(2, 22)]
    assert lines[20:] == ["the rows below line 21 were not checked"]


def test_what_is_left_out_or_assumed_is_noted(read):
    table = read("submit_s,duration,gpus per node,nodes,status,limt\n0,60,4,2,done,1h\n5,,8,1,Pending,1h\n")

    assert [(row.gpus, row.nodes, row.place) for row in table.rows] == [(8, 2, "line 2")]
    assert table.notes == (
        "column 2 (duration) has no unit, and is read as seconds: for hours, end its name with (h)",
        "columns that are not read: limt",
        BACKLOG.format("8 GPUs"),
    )


@pytest.mark.parametrize(
    ("row", "times", "said"),
    [
        ("x,,,,\n", MOST_JOBS + 1, "100,000 jobs"),
        ("\r", MOST_TABLE_LINES, "1,000,000 lines"),
        (",", MOST_ROW_CHARACTERS + 1, "characters"),
    ],
    ids=["jobs", "lines", "characters"],
)
def test_a_table_past_a_limit_is_refused_before_its_cells_are_read(refusals, row, times, said):
    (line,) = refusals(HEADER + row * times)

    assert said in line


def test_a_column_can_be_named_with_a_unit_and_another_be_left_unread(read, refusals):
    text = "when,wall,duration,cards,gpus,team\n5,2,9,4,1,a\n"
    columns = [("submit_s", "When"), ("duration_h", "wall"), ("gpus", "cards"), ("queue", "")]

    (row,) = read(text, columns=columns).rows

    assert (row.submit, row.duration, row.gpus, row.queue) == (5, 7_200, 4, "")
    assert refusals(text)[0].endswith("pass --column submit=NAME")
    assert (
        "expected the column of --column cpu=cors, got when, " in refusals(text, columns=[*columns, ("cpu", "cors")])[0]
    )


def test_a_later_row_replaces_one_of_the_same_job_and_an_open_job_runs_until_the_table_ends(read):
    rows = ("a,0,,,0,1", "b,5,,,5,1", "a,0,10,,10,1", "b,5,20,,20,2", "a,0,10,50,50,1", "c,60,,,100,1")

    table = read("\n".join(("job_uid,submit_s,start_s,end_s,as_of_s,gpus", *rows)))

    assert [(row.submit, row.start, row.duration, row.gpus) for row in table.rows] == [(0, 10, 40, 1), (5, 20, 80, 2)]
    assert table.notes == (
        "1 job had not ended: the run time so far is used",
        BACKLOG.format("1 GPU (longest wait so far: 40s)"),
    )


def test_a_replaced_row_is_noted_where_rows_are_not_dated(read):
    assert read("job_uid,submit_s,duration_s,gpus\na,0,5,1\na,0,9,1").notes == (
        "left out: 1 row of jobs that have a later row",
    )


def test_pod_sets_state_the_whole_job(read):
    text = "submit_s,duration_s,gpus,pod_sets\n0,60,,pods=1 cpu=500m + pods=2 gpus=4 cpu=8 memory=1Gi\n1,60,2,\n"

    first, second = read(text).rows

    assert first.pod_sets == ((1, 0, 0.5, 0), (2, 4, 8, 2**30))
    assert (first.gpus, first.cpu, first.memory, first.nodes, second.gpus) == (8, 16.5, 2**31, 3, 2)


def test_a_start_that_cannot_be_read_costs_only_the_observed_wait(read):
    table = read("submit,start,duration_s,gpus\n2026-03-14 08:00,soon,60,1\n")

    assert [(row.start, row.duration) for row in table.rows] == [(None, 60)]
    assert "the wait is not known" in table.notes[0]


def test_a_workbook_of_another_format_is_to_be_saved_as_csv():
    with pytest.raises(UnusableInputError, match="save its sheet as CSV"):
        read_job_table("Week.ODS")


def test_a_damaged_table_is_read_or_refused_and_never_crashes(read):
    whole = (
        "JobID;submit;start;end;duration;gpus;cpu;memory;limit;nodes;priority\n"
        "1;14/03/2026 8:00 PM +01:00;2026-03-15T08:00Z;Mar 16, 2026 8:00 UTC;;1;1.234,5;1e3 MiB;1-02:03:04;1;5\n"
    )
    chance, outcomes = random.Random(1), set()
    for _ in range(400):
        letters = list(whole)
        for _ in range(chance.randint(1, 3)):
            letters[chance.randrange(len(letters))] = chance.choice([*'09,.:;-+e "\n\0²٣P', "", "99999", "e308"])
        try:
            outcomes.add(len(read("".join(letters)).rows))
        except UnusableInputError:
            outcomes.add(0)

    assert outcomes == {0, 1}


@pytest.mark.parametrize(
    ("ours", "title", "seconds"),
    [
        ("duration", "Hours", 14_400),
        ("duration", "Wall (min)", 240),
        ("duration", "WallHrs", 14_400),
        ("duration", "Hours used", 14_400),
        ("duration", "min_length", 4),
        ("duration_m", "Hours", 240),
    ],
)
def test_a_mapped_column_has_the_unit_in_its_name(write, ours, title, seconds):
    (row,) = read_job_table(write("jobs.csv", f"submit,{title},gpus\n0,4,1\n"), columns=[(ours, title)]).rows

    assert row.duration == seconds
