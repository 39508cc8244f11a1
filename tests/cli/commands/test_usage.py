"""`dra usage`."""

import csv
import json

import pytest

from dra_cases.command import as_list, dra
from dra_cli.commands.record.table_file import recorded_table
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob, ObservedState
from dra_cli.simulation.job_tables.rows import JobPodSet
from dra_scheduling.basics.times import seconds_of


def day(number, *rows, record="default", **status):
    entries = [{"queue": q, "namespace": n, "model": m, "deviceSeconds": 3600 * hours} for q, n, m, hours in rows]
    times = {"since": f"2026-03-{number:02}T00:00:00Z", "until": f"2026-03-{number + 1:02}T00:00:00Z"}
    named = {"kind": "DailyUsage", "metadata": {"name": f"{record}.2026-03-{number:02}"}}
    return {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        **named,
        "status": {**times, "entries": entries, "isSplit": True, **status},
    }


QUEUE = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue"}
OBJECTS = (
    day(1, ("a", "x", "L4", 1)),
    day(2, ("a", "x", "L4", 2), ("a", "y", "T4", 4)),
    day(8, ("deleted", "x", "L4", 8)),
    day(8, ("a", "x", "L4", 16), record="shard-s"),
    {**QUEUE, "metadata": {"name": "top"}},
    {**QUEUE, "metadata": {"name": "a"}, "spec": {"parentQueue": "top"}},
)


def usage(words, objects=OBJECTS):
    return dra("usage", "-f", "-", *words.split(), text=as_list(list(objects)))


@pytest.mark.parametrize(
    ("words", "hours"),
    [
        ("", [18, 4, 8]),
        ("--since 8d --by day", [1, 6, 24]),
        ("--since 1d --until 2026-03-02 --by queue", [6]),
        ("--since 2026-03-01 --until 2026-03-02 --by model", [3, 4]),
        ("--since 9999d --by namespace", [27, 4]),
        ("--since 1d --now 2026-03-02T01:00:00+02:00", [1]),
        ("--until 9999-12-31", []),
        ("top", [18, 4]),
        ("deleted", [8]),
        ("-n y", [4]),
        ("--shard s", [16]),
    ],
)
def test_all_formats_have_the_selected_hours(words, hours):
    for form, parse in (("json", json.loads), ("csv", lambda text: csv.DictReader(text.split()))):
        assert [float(one["gpuHours"]) for one in parse(usage(f"{words} -o {form}").out)] == hours
    assert f"{sum(hours)}.000 GPU hours" in usage(f"{words} -o table").out


@pytest.mark.parametrize(
    ("until", "hours"),
    [("01", {"NVIDIA L4": 1}), ("02", {"l4": 3}), ("03", {"NVIDIA L4": 5, "l4": 2})],
    ids=["not yet defined", "defined for a part", "some were left out"],
)
def test_a_model_has_one_name_in_a_period_in_which_it_was_defined_only_later(until, hours):
    days = (
        day(1, ("a", "x", "NVIDIA L4", 1)),
        day(2, ("a", "x", "l4", 2), products=[{"name": "NVIDIA L4", "countedAs": ["l4"], "outside": ["h100"]}]),
        day(3, ("a", "x", "NVIDIA L4", 4), products=[{"name": "NVIDIA L4", "outside": ["l4"]}]),
    )

    rows = json.loads(usage(f"--since 2026-03-01 --until 2026-03-{until} --by model -o json", days).out)

    assert {one["model"]: one["gpuHours"] for one in rows} == hours


def test_borrowed_hours_are_unknown_in_a_row_with_a_day_that_was_stored_without_them():
    split = day(2, ("a", "x", "L4", 2), ("b", "x", "L4", 4), ("c", "x", "L4", 1))
    split["status"]["entries"][1]["borrowedSeconds"] = 5400
    objects = [day(1, ("a", "x", "L4", 1)), split]
    del objects[0]["status"]["isSplit"]

    records, lines, table = (usage(f"--by queue -o {form}", objects) for form in ("json", "csv", "table"))

    assert [(one["gpuHours"], one["borrowedGpuHours"]) for one in json.loads(records.out)] == [
        (3, None),
        (4, 1.5),
        (1, 0),
    ]
    assert lines.out.split()[:2] == ["queue,gpuHours,since,until,borrowedGpuHours", "a,3,2026-02-24,2026-03-02,"]
    assert "borrowed was not recorded on 2026-03-01." in lines.err
    assert ("a 3.000 - b 4.000 1.500" in " ".join(table.out.split()), "of which" in table.out) == (True, False)
    assert "of which 1.500 were borrowed" in usage("--since 1d -o table", objects).out


def test_a_bill_without_any_gpu_says_which_devices_count(tmp_path):
    (table := tmp_path / "jobs.csv").write_text("name,submit,duration,gpus\na,2026-03-01T00:00:00Z,1h,0\n")

    assert "in DRA_GPU" in usage("--since 1d -o csv", [day(1)]).err
    assert "by --gpu" in dra("usage", "--jobs", str(table), "-o", "csv").err


SHARDS = "JobName|Submit|Elapsed|AllocTRES\na|2026-03-01T00:00:00|01:00:00|cpu=1,gres/shard=4\n"


@pytest.mark.parametrize(
    ("text", "flag", "value", "hours"),
    [
        ("submit,duration,gpus\n03/04/2026 10:00,1h,2\n", "--date-order", "dmy", 2),
        ('submit,duration_h,gpus\n2026-03-01,"1,500",2\n', "--decimal", "comma", 3),
        ("submit,spell,gpus\n2026-03-01,1h,2\n", "--column", "duration=spell", 2),
        (SHARDS, "--gres-per-gpu", "shard=8", 0.5),
    ],
)
def test_a_bill_takes_the_flag_that_its_table_asks_for(tmp_path, text, flag, value, hours):
    (table := tmp_path / "jobs.csv").write_text(text)
    words = ("usage", "--jobs", str(table), "-o", "json")

    assert flag in dra(*words).err
    assert [one["gpuHours"] for one in json.loads(dra(*words, flag, value).out)] == [hours]


def test_a_bill_says_that_steps_may_count_twice(tmp_path):
    (table := tmp_path / "jobs.csv").write_text(SHARDS)

    assert "steps count as jobs" in dra("usage", "--jobs", str(table), "-o", "csv").err


def test_a_complete_period_has_no_note_and_no_name_becomes_a_formula():
    ended = usage("--since 1d -o csv", [day(1, ("=1", "n", "@m", 1))])

    assert (ended.out.split()[1], ended.err) == ("'=1,n,'@m,1,2026-03-01,2026-03-01,0", "")


@pytest.mark.parametrize(
    ("days", "note"),
    [
        ([day(1, since="2026-03-01T09:00:00Z"), day(2), day(3)], "The records begin at 2026-03-01T09:00:00Z"),
        ([day(1, record="shard-s")], "Shard s: Counting stopped at 2026-03-02T00:00:00Z"),
        ([day(1), day(2), day(3, until="2026-03-03T11:59:00Z")], "until 2026-03-03T11:59:00Z so far"),
        ([day(1), day(3)], "no record of 2026-03-02."),
        ([day(1), day(2, gapSeconds=1200), day(3)], "interrupted for 20m on 2026-03-02."),
        ([day(1), day(2, ("a", "(others)", "m", 1)), day(3)], "rows of 2026-03-02 are merged"),
    ],
)
def test_what_is_incomplete_is_said_in_every_format(days, note):
    words = "--since 3d --now 2026-03-03T12:00:00Z -o"
    days[0]["status"]["entries"] = OBJECTS[0]["status"]["entries"]
    assert note in usage(f"{words} table", days).out
    for form in ("csv", "json"):
        (line,) = usage(f"{words} {form}", days).err.splitlines()
        assert note in line


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        ("--since 12h", "whole days"),
        ("--since 0d", "whole days"),
        ("--until 2026-02-30", "a date"),
        ("--until 0001-01-01", "a date"),
        ("--since 2026-04-01", "2026-03-08 or earlier"),
        ("--by user", "queue,namespace,model,day"),
        ("typo", 'queue "typo" not found'),
        ("--jobs week.csv --by day", "queue,user,job,model"),
        ("--jobs week.csv", "the whole table counts"),
        ("--decimal comma", "expected --jobs TABLE"),
        ("--shard uncounted", "unless DRA_USAGE_DAYS is 0"),
    ],
)
def test_what_cannot_be_answered_says_why(words, problem):
    ended = usage(words)

    assert (ended.code, ended.out) == (2, "")
    assert problem in ended.err


@pytest.mark.parametrize("words", ["", "--since 2026-03-01", "--since 7d", "--since 2026-03-01 --until 2026-03-02"])
@pytest.mark.parametrize("objects", [(), OBJECTS[-2:]], ids=["empty", "only queues"])
def test_a_backup_without_records_says_so_whatever_the_period(words, objects):
    ended = usage(words, objects)

    assert (ended.code, ended.out) == (2, "")
    assert "unless DRA_USAGE_DAYS is 0" in ended.err


def test_dra_install_takes_another_number_of_days():
    ended = dra("install", "--no-crds", "--image", "example.com/dra", "--set", "DRA_USAGE_DAYS=800")

    assert (ended.code, "DRA_USAGE_DAYS" in ended.out) == (0, True)


@pytest.mark.parametrize(
    ("words", "hours"),
    [("--by job", {"ann/a": 40, "ann/b": 192, "bob/c": 16}), ("--by user --since 1d", {"ann": 24, "bob": 16})],
)
def test_a_recorded_table_gives_the_hours_of_jobs_and_users(tmp_path, words, hours):
    def job(name, start, end=None):
        times = {"submit": at(-40), "start": at(start), "end": at(end) if end else 0}
        state = ObservedState.FINISHED if end else ObservedState.RUNNING
        return ObservedJob(uid=name, name=name, state=state, pod_sets=(JobPodSet(2, 4, 0, 0),), **times)

    def at(hour):
        return seconds_of("2026-03-08T00:00:00Z") + 3600 * hour

    with recorded_table(path := str(tmp_path / "week.csv")) as table:
        assert not list(table.rows())
        table.append([job("ann/b", -30, -6), job("ann/a", -2)], at(0))
        table.append([job("ann/a", -2, 3), job("bob/c", 4)], at(6))

    ended = dra("usage", "--jobs", path, *words.split(), "-o", "json")

    assert {one[words.split()[1]]: one["gpuHours"] for one in json.loads(ended.out)} == hours
    assert "until 2026-03-08T06:00:00Z, where the table ends. Still running then: bob/c." in ended.err
    assert "left out" not in ended.err


@pytest.mark.parametrize(
    ("column", "cell", "model"),
    [
        ("gpu_type", "a100", "a100"),
        ("node_selector", "zone=a,nvidia.com/gpu.product=NVIDIA-L4", "NVIDIA-L4"),
        ("node_selector", "cpu-model=milan,model in (h100,h200)", "h100|h200"),
        ("node_selector", "model!=h100", "(unknown)"),
        ("flavors", "h100", "h100"),
        ("device_class", "gpu.example.com", "gpu.example.com"),
    ],
)
def test_a_job_has_the_model_that_it_asked_for_and_by_default_the_default_queue(tmp_path, column, cell, model):
    table = tmp_path / "jobs.csv"
    table.write_text(f'name,submit,duration_s,gpus,{column}\nann/a,2026-03-01T01:00:00Z,3600,2,"{cell}"\n')

    assert dra("usage", "--jobs", str(table), "--since", "1d", "-o", "csv").out.split() == [
        "queue,user,job,gpuHours,since,until,model",
        f"default-queue,ann,ann/a,2,2026-03-01,2026-03-01,{model}",
    ]


def test_a_bill_chooses_its_notes_by_their_kind_whatever_words_they_quote(tmp_path):
    (table := tmp_path / "jobs.csv").write_text("submit,x --backlog,gpus,cpu\n2026-03-01,3600,2,1\n2026-03-01,60,0,1\n")

    notes = dra("usage", "--jobs", str(table), "--column", "duration=x --backlog", "-o", "csv").err

    assert "read as seconds" in notes
    assert "without GPUs" not in notes
