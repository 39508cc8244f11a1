"""The output of `sacct`, in the forms of its manual page and of its `print.c`."""

import pytest

from dra_cases.command import dra
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_cli.simulation.job_tables.sheet import SACCT
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.basics.times import seconds_of

DAY = "2026-03-14T"
OUTPUT = f"""\
JobID|JobName|Submit|Start|End|Elapsed|Timelimit|Account|Partition|Priority|State|AllocTRES
101|"big|{DAY}08:00:00|{DAY}08:05:00|2026-03-15T10:08:04|1-02:03:04|2-00:00:00|vision|gpu|4294|COMPLETED|billing=8,cpu=8,gres/gpu:a100=2,gres/gpu=2,gres/gpumem=80G,mem=62.50G,node=1
101.batch|batch|{DAY}08:05:00|{DAY}08:05:00|2026-03-15T10:08:04|1-02:03:04||vision|||COMPLETED|cpu=8,gres/gpu=2,mem=62.50G,node=1
101.0|python|{DAY}08:05:00|{DAY}08:05:00|{DAY}09:05:00|01:00:00||vision|||COMPLETED|cpu=8,gres/gpu=2,mem=62.50G,node=1
102|gone|{DAY}09:00:00|None|{DAY}09:10:00|00:00:00|01:00:00|speech|gpu|1|CANCELLED by 1001|
103|gone too|{DAY}09:00:00|{DAY}09:10:00|{DAY}09:10:00|00:00:00|01:00:00|speech|gpu|1|CANCELLED by 1001|
104_[2-9%2]|array|{DAY}10:00:00|Unknown|Unknown|00:00:00|Partition_Limit|speech|gpu|1|PENDING|
104_1|array|{DAY}10:00:00|{DAY}10:00:00|{DAY}10:10:30|10:30|UNLIMITED|speech|gpu|1|CANCELLED by 0|\
cpu=64,gres/gpu:a100=8,gres/gpu:h100=8,mem=1T,node=2
104_1.extern|extern|{DAY}10:00:00|{DAY}10:00:00|{DAY}10:10:30|10:30||speech|||COMPLETED|cpu=64,node=2
105+0|cpus|{DAY}11:00:00|{DAY}11:00:00|Unknown|02:00:00|04:00:00|speech|cpu|1|RUNNING|cpu=2,mem=4000M,node=1
"""
JOBS = [
    ('"big', 93_784, 172_800, "vision", 2, 8, 62.5 * 2**30, 1),
    ("array", 630, None, "speech", 16, 64, 2**40, 2),
    ("cpus", 7_200, 14_400, "speech", 0, 2, 4_000 * 2**20, 1),
]


def jobs_of(table):
    return [
        (row.name, row.duration, row.time_limit, row.queue, row.gpus, row.cpu, row.memory, row.nodes)
        for row in table.rows
    ]


def only(*titles):
    rows = [line.split("|") for line in OUTPUT.splitlines()]
    rows = [[*row, row[2].replace("Submit", "Eligible")] for row in rows]
    return "".join("|".join(row[rows[0].index(title)] for title in titles) + "\n" for row in rows)


@pytest.mark.parametrize(
    "text", [OUTPUT, OUTPUT.replace("\n", "|\n"), OUTPUT * 2], ids=["parsable2", "parsable", "joined"]
)
def test_each_job_that_ran_counts_once_with_its_allocation(write, text):
    assert jobs_of(read_job_table(write("week.txt", text))) == JOBS


def test_what_is_not_replayed_as_it_ran_is_noted(write):
    table = read_job_table(write("week.txt", OUTPUT))

    assert {row.priority for row in table.rows} == {0}
    assert table.notes == (
        "left out: 3 jobs that never ran",
        "1 job had not ended: the run time so far is used",
        "without the column Eligible, a wait for a dependency, a hold or a begin time counts as one for GPUs",
        "Slurm's Priority is not used: all jobs have the same priority",
        (
            "1 job without GPUs may fill the CPUs and memory of GPU nodes: "
            "if such jobs ran on other nodes, pass --gpu-jobs-only"
        ),
    )


def test_the_columns_that_messages_recommend_are_enough(write):
    table = read_job_table(write("week.txt", only(*SACCT.split()[-1].split(","))))

    assert [job[1:] for job in jobs_of(table)] == [job[1:] for job in JOBS]
    assert [row.start - row.submit for row in table.rows] == [300, 0, 0]
    assert not any("Eligible" in note for note in table.notes)


def test_start_and_end_stand_in_for_elapsed_and_the_partition_for_the_account(write):
    table = read_job_table(write("week.txt", only("JobID", "Submit", "Start", "End", "Partition", "AllocTRES")))

    assert [(row.name, row.duration, row.queue) for row in table.rows] == [
        ("101", 93_784, "gpu"),
        ("104_1", 630, "gpu"),
        ("105+0", 83_284, "cpu"),
    ]
    assert table.notes[:2] == ("left out: 3 jobs that never ran", "1 job had not ended: the run time so far is used")


def test_raw_columns_are_seconds_and_minutes(write):
    text = "JobIDRaw|Submit|ElapsedRaw|TimelimitRaw|ReqTRES\n7|1773475200|90|90|gres/gpu=1\n"

    assert jobs_of(read_job_table(write("week.txt", text))) == [("7", 90, 5_400, "", 1, 0, 0, 0)]


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (only("JobName", "Submit", "Elapsed", "AllocTRES"), r"line 3: column 1 \(JobName\): .* pass --allocations"),
        (OUTPUT.replace("|cpus|", "|a|b|"), r"line 10: expected 12 cells .* leave that column out"),
        (OUTPUT.replace("mem=1T", "mem=lots"), r'line 8: column 12 \(AllocTRES\): .* got "mem=lots"'),
        (only("JobID", "Submit", "Elapsed"), "line 1: expected a column for the size"),
        (OUTPUT.partition("\n")[2], "line 1: expected a header, got a job: run sacct without --noheader"),
        (
            "JobID           JobName  Partition\n------------ ---------- ----------\n",
            "the output of `sacct .* --parsable2",
        ),
        ('{\n  "jobs": [], "meta": {}}', "sacct --json or --yaml: use `sacct --allusers --duplicates"),
        ('{"meta": {}, "jobs": []}', "sacct --json or --yaml"),
    ],
)
def test_output_that_cannot_be_used_says_how_to_get_other(write, text, said):
    with pytest.raises(UnusableInputError, match=said):
        read_job_table(write("week.txt", text))


def table_of(tmp_path, *lines, **flags):
    (path := tmp_path / "jobs.txt").write_text("\n".join(lines))
    return read_job_table(str(path), **flags)


@pytest.mark.parametrize(
    ("tres", "gpus", "named"),
    [
        ("gres/shard:l40=4,gres/shard=4,node=2", 2, "gres/shard"),
        ("gres/mps=50", 1, "gres/mps"),
        ("gres/gpu:a100_1g.5gb=1,gres/gpu=1", 1, "MIG partitions"),
        ("gres/gpu:a100_3g=1", 1, "MIG partitions"),
        ("gres/gpu:a100-mig=2", 2, "MIG partitions"),
    ],
)
def test_parts_of_gpus_are_replayed_as_whole_ones_with_a_note(tmp_path, tres, gpus, named):
    table = table_of(tmp_path, "JobID|Submit|Elapsed|AllocTRES", f"1|{DAY}08:00:00|01:00:00|cpu=1,{tres}")
    assert table.rows[0].gpus == gpus
    assert f"1 job had parts of GPUs ({named})" in table.notes[0]


@pytest.mark.parametrize(
    ("tres", "pods", "each", "gpu_type"),
    [
        ("gres/shard=2,node=1", 1, 0.25, ""),
        ("gres/shard=8,node=2", 2, 0.5, ""),
        ("gres/shard:l40=2,gres/shard=2,node=1", 1, 0.5, "l40"),
        ("gres/shard:a40=2", 1, 0.25, "a40"),
        ("gres/shard=12,node=1", 2, 0.75, ""),
        ("gres/shard=16,node=1", 1, 2, ""),
    ],
)
def test_shares_of_a_given_size_are_fractions(tmp_path, tres, pods, each, gpu_type):
    lines = (f"{id_}|{DAY}08:00:00|01:00:00|cpu=4,{one}" for id_, one in enumerate((tres, "gres/mps=50")))
    table = table_of(tmp_path, "JobID|Submit|Elapsed|AllocTRES", *lines, shares=[("shard", 8), ("shard:l40", 4)])
    sized, other = table.rows
    assert (sized.gpus, sized.pod_sets, sized.gpu_type) == (pods * each, ((pods, each, 4 / pods, 0),), gpu_type)
    (note,) = (one for one in table.notes if "parts of GPUs" in one)
    assert (other.gpus, "--gres-per-gpu mps=N" in note) == (1, True)


def test_each_run_of_a_requeued_job_counts_and_a_later_output_replaces_an_earlier_one(tmp_path):
    rows = (("08", "01", "REQUEUED"), ("09", "01", "RUNNING"), ("09", "05", "COMPLETED"))
    lines = (f"7|{DAY}{hour}:00:00|{ran}:00:00|{state}|gres/gpu=1" for hour, ran, state in rows)
    table = table_of(tmp_path, "JobID|Submit|Elapsed|State|AllocTRES", *lines)
    assert [row.duration for row in table.rows] == [3_600, 18_000]


@pytest.mark.parametrize(("first", "is_noted"), [("01-05", True), ("03-01", False)])
def test_an_arrival_long_before_the_rest_is_noted(tmp_path, first, is_noted):
    rows = (f"{day[-1]}|2026-{day}T08:00:00|01:00:00|gres/gpu=1" for day in (first, "03-02", "03-06"))
    table = table_of(tmp_path, "JobID|Submit|Elapsed|AllocTRES", *rows)
    assert table.notes[-1].startswith("line 2 arrives 56.0 days before most jobs") == is_noted


def test_a_job_arrives_when_it_is_eligible(tmp_path):
    times = enumerate((f"{DAY}08:00:00", "Unknown", f"{DAY}10:00:00"))
    rows = (f"{number}|{DAY}08:00:00|{time}|01:00:00|gres/gpu=1" for number, time in times)
    table = table_of(tmp_path, "JobID|Submit|Eligible|Elapsed|AllocTRES", *rows)
    assert [row.submit - table.rows[0].submit for row in table.rows] == [0, 0, 7_200]
    assert table.notes == ("column 3 (Eligible) is the arrival of 1 job that could not start at once",)


@pytest.mark.parametrize(
    ("other", "queue", "note"), [("start_s", "a", "taken for waits"), ("x", "10", "read as names")]
)
def test_a_column_queue_of_numbers_is_a_wait_beside_a_start(tmp_path, other, queue, note):
    table = table_of(tmp_path, f"vc,gpus,submit_s,{other},duration_s,queue", "a,1,0,10,60,10")
    assert table.rows[0].queue == queue
    assert note in table.notes[0]


def test_only_in_the_output_of_sacct_is_eligible_read_beside_an_arrival(tmp_path):
    table = table_of(tmp_path, "submit,duration_s,gpus,eligible", f"{DAY}08:00:00,60,1,yes")
    assert len(table.rows) == 1


@pytest.mark.parametrize("wait", ["NaN", "1.2e3", "00:00:10", "0 days 00:00:10"])
def test_a_column_of_waits_may_have_gaps_and_clock_times(tmp_path, wait):
    table = table_of(tmp_path, "vc,gpus,submit_s,start_s,duration_s,queue", "a,1,0,10,60,10", f"b,1,0,10,60,{wait}")
    assert [row.queue for row in table.rows] == ["a", "b"]


@pytest.mark.parametrize("delimiter", ["||", ";;", "^|^", "@", "|;"])
@pytest.mark.parametrize("end", ["\n", "|\r\n"])
def test_any_delimiter_of_signs_is_read(write, delimiter, end):
    text = OUTPUT.replace("\n", end).replace("|", delimiter).replace("gone too", "a|b")

    assert jobs_of(read_job_table(write("week.txt", text))) == JOBS


def test_steps_alone_are_refused_as_such(write):
    header, _, *steps = OUTPUT.splitlines()[:4]

    with pytest.raises(UnusableInputError, match=r"got only 2 steps.*--allocations"):
        read_job_table(write("week.txt", "\n".join((header, *steps))))


def week(tmp_path, *jobs):
    """Write jobs with 4 GPUs, each given by the days of March of its arrival and start, and its hours."""
    rows = (
        f"{at}|2026-03-{submit:02}T00:00:00|2026-03-{start:02}T00:00:00|{hours}:00:00|20-00:00:00|gres/gpu=4\n"
        for at, (submit, start, hours) in enumerate(jobs)
    )
    (file := tmp_path / "week.txt").write_text("".join(("JobID|Submit|Start|Elapsed|Timelimit|AllocTRES\n", *rows)))
    return str(file)


SURVIVORS = [(2, 10, 24), (1, 1, 24 * 11), (11, 11, 24)]


@pytest.mark.parametrize(("flags", "use"), [((), 100.0), (("--since", "2026-03-08"), 75.0), (("--since", "all"), 59.1)])
def test_a_replay_begins_where_the_window_of_sacct_does(tmp_path, flags, use):
    ended = dra(
        "simulate", "--jobs", week(tmp_path, *SURVIVORS), "--nodes", "1:8xH100", "--no-baseline", "-o", "table", *flags
    )

    assert f"{use}% of the GPU time is used" in ended.out
    assert ("measured from" in ended.err) == ("all" not in flags)


def test_the_jobs_that_ran_at_the_start_of_the_window_come_first_with_the_rest_of_their_time(tmp_path):
    rows = read_job_table(week(tmp_path, *SURVIVORS), since=seconds_of("2026-03-08T00:00:00Z")).rows

    assert [(one.name, (one.start - one.submit) / 86_400, one.duration / 86_400) for one in rows[:2]] == [
        ("1", 0, 4),
        ("0", 2, 1),
    ]
    assert rows[0].time_limit == 13 * 86_400


def test_a_window_whose_start_cannot_be_told_has_a_note(tmp_path):
    table = read_job_table(week(tmp_path, (1, 1, 24 * 9), (11, 11, 24)), since=None)

    assert table.rows[0].duration == 9 * 86_400
    assert any("no job ends in the first 9" in one and "--since" in one for one in table.notes)


@pytest.mark.parametrize(("since", "hours"), [("2026-03-01", 4 * 24 * 13), ("2026-03-10", 4 * 24 * 4)])
def test_a_bill_keeps_the_days_before_the_window_and_says_that_they_lack_jobs(tmp_path, since, hours):
    ended = dra("usage", "--jobs", week(tmp_path, *SURVIVORS), "--since", since, "-o", "table")

    assert f"{hours:,}.000 GPU hours" in ended.out
    assert ("--starttime" in ended.out) == (since == "2026-03-01")
