import math
from pathlib import Path

import pytest

from dra_bench import failure_costs, generated_traces, quality, reference_policies, weeks
from dra_bench.page_tables import TABLES
from dra_bench.reference_policies import POLICIES
from dra_cli.simulation.job_tables.rows import JobRow
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

HOUR = 3_600
# On one node: half of it is busy for 10 s, the whole is wanted, and two small jobs follow, of which one ends in time.
ROWS = [
    JobRow(name=name, submit=submit, duration=duration, time_limit=duration, gpus=gpus)
    for name, submit, duration, gpus in (("half", 0, 10, 4), ("whole", 1, 5, 8), ("short", 2, 8, 1), ("long", 3, 20, 1))
]


@pytest.mark.parametrize(
    ("policy", "waits", "use"),
    [
        ("FIFO", (0, 9, 13, 12), 50),
        ("first fit", (0, 22, 0, 0), 56.25),
        ("reserve", (0, 9, 13, 12), 50),
        ("EASY", (0, 9, 0, 12), 56.25),
    ],
)
def test_a_reference_policy_lets_those_pass_that_its_name_says(policy, waits, use):
    assert reference_policies.schedule(ROWS, 1, POLICIES[policy]) == reference_policies.Schedule(waits, use)


def test_only_fifo_keeps_a_job_from_a_node_that_the_oldest_does_not_need():
    rows = [JobRow(name=str(submit), submit=submit, duration=10, gpus=gpus) for submit, gpus in enumerate((6, 5, 8, 1))]

    waits = {name: reference_policies.schedule(rows, 2, policy).waits[-1] for name, policy in POLICIES.items()}

    assert [name for name, wait in waits.items() if wait] == ["FIFO"]


@pytest.mark.parametrize(("gpus", "mode", "seconds"), [(4, "on", 0), (4, "off", 900), (5, "off", 0)])
def test_a_wait_counts_while_a_job_is_within_its_quota_and_has_no_promise(gpus, mode, seconds):
    rows = (
        JobRow(name="borrower", submit=0, duration=1_000, gpus=8, queue="a"),
        JobRow(name="owner", submit=100, duration=10, gpus=gpus, queue="b"),
    )
    settings = SchedulerSettings(eviction=EvictionSettings(mode=EvictionMode(mode)))

    assert weeks.played(weeks.Week(rows, 1, has_equal_quotas=True), settings).quota_wait == seconds


@pytest.mark.parametrize(("late", "held_back", "hours"), [(1, 0, 0), (3, 1, 2)])
def test_a_wait_behind_a_starved_job_of_the_queue_counts_apart(late, held_back, hours):
    rows = (
        JobRow(name="first", submit=0, duration=5 * HOUR, gpus=1, queue="a"),
        JobRow(name="large", submit=10, duration=HOUR, gpus=8, queue="a"),
        JobRow(name="late", submit=late * HOUR, duration=HOUR, gpus=1, queue="a"),
    )

    found = weeks.played(weeks.Week(rows, 1))

    assert (found.quota_wait, found.held_back, round(found.held_back_wait)) == (0, held_back, hours)


def test_so_does_a_wait_behind_one_that_borrows():
    rows = (
        JobRow(name="other", submit=0, duration=60, gpus=4, queue="b"),
        JobRow(name="first", submit=0, duration=5 * HOUR, gpus=1, queue="a"),
        JobRow(name="large", submit=10, duration=HOUR, gpus=8, queue="a"),
        JobRow(name="late", submit=3 * HOUR, duration=HOUR, gpus=1, queue="a"),
    )

    found = weeks.played(weeks.Week(rows, 1, has_equal_quotas=True))

    assert (found.quota_wait, found.held_back) == (0, 1)


def test_the_table_of_queues_has_the_wait_within_quota_and_the_work_lost_since_a_checkpoint():
    rows = (
        JobRow(name="borrower", submit=0, duration=2 * HOUR, gpus=8, queue="a"),
        JobRow(name="owner", submit=1.5 * HOUR, duration=HOUR, gpus=4, queue="b"),
    )
    week = weeks.Week(rows, 1, has_equal_quotas=True)
    figures = weeks.played(week), weeks.played(week, quality.WITHOUT_EVICTION, quality.NO_EVICTION)
    played = quality.Played(f"row {quality.WEEKS[0]}", has_queues=True, figures=figures)

    table = quality.tables([played])["quality-queues"]

    shown = [table.columns.index(one) for one in ("policy", *weeks.WITH_QUEUES)]
    assert [[row[index] for index in shown] for row in table.rows] == [
        [weeks.OURS, "0", "1 (0)", "60.0", "20.00"],
        ["eviction off", "1800", "", "", ""],
    ]


def test_a_week_has_cut_run_times_rounded_limits_and_nodes_for_its_load():
    sizes = ((0, 1, 1, "x"), (0, 1.5, 8, "a"), (10, 100, 16, "b"))
    trace = [
        JobRow(name="", submit=at * HOUR, duration=hours * HOUR, gpus=n, queue=team) for at, hours, n, team in sizes
    ]

    week = weeks.week_of(trace, 1, queues=True)

    assert [(row.duration / HOUR, row.time_limit / HOUR) for row in week.rows] == [(1.5, 4), (48, 48)]
    assert week.nodes == round((1.5 * 8 + 48 * 16) / 10 / 8 / 0.9) == 11
    assert [one["spec"]["resources"]["gpu"]["quota"] for one in weeks.cluster_of(week) if one["kind"] == "Queue"] == [
        1,
        86,
    ]


def test_the_hours_saved_are_those_of_the_hang_that_an_eviction_ends():
    week = weeks.Week((JobRow(name="gang", submit=0, duration=48 * HOUR, gpus=32),), nodes=12)

    results = [one for name in failure_costs.SETTINGS for one in failure_costs.outages("gang", week, name, rate=50)]

    stops = results[0].costs.stops
    idle, saved = 32 * 600 * stops / HOUR, 32 * (600 - 33) * stops / HOUR
    assert stops
    assert [row[-2] for row in failure_costs.table(results).rows] == [
        f"{idle:.0f}",
        f"{idle:.0f} (0)",
        f"{idle - saved:.0f} ({saved:.0f})",
    ]


def test_the_table_of_the_manual_is_the_generated_one():
    assert generated_traces.EXAMPLE.read_text() == "".join(generated_traces.example_lines())


def test_a_folder_without_the_traces_is_refused_with_their_sources(tmp_path: Path):
    said = []

    with pytest.raises(RuntimeError, match=r"has no alibaba-nodes\.csv"):
        quality.measure(said.append, tmp_path)

    assert "ASPLOS" in "".join(said)


def test_each_experiment_on_the_generated_traces_ends_in_a_table():
    chosen = [one for one in quality.generated_experiments(3) if one.name != "trickle"]

    tables = {
        name: quality.tables([result for one in chosen if one.table == name for result in one.run()])[name]
        for name in {one.table for one in chosen}
    }

    assert [row[1] for row in tables["quality-waits"].rows] == [*POLICIES, weeks.OURS]
    assert [row[1] for row in tables["quality-queues"].rows] == [weeks.OURS, "eviction off", "equal quotas"]
    assert "longest wait within quota, s" in set(tables["quality-queues"].columns) - set(
        tables["quality-waits"].columns
    )
    assert [row[1] for row in tables["quality-starts"].rows] == ["exact", "limits"]
    assert [row[1] for row in tables["quality-failures"].rows] == list(failure_costs.SETTINGS)
    assert [row[0] for row in tables["quality-reclaim"].rows] == ["generated", "mean"]
    for mark in ("quality-starts", "quality-failures"):
        assert {one.source for one in TABLES[mark]} <= set(tables[mark].columns)
    assert {one.source for one in TABLES["quality-queues"]} <= {"week", *weeks.COLUMNS}
    assert all(math.isfinite(float(row[1].split()[0])) for row in tables["quality-packing"].rows[:3])
