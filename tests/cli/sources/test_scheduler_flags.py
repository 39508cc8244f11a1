"""Every row of the table of scheduling settings is a flag of `dra simulate`, and means what it does to the operator."""

import json
import shlex
import subprocess
import sys

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.published import settings_record
from dra_cases.replays import gpu_class, machine, node_pool, nodes, runs, table
from dra_cli.arguments import parser
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_cli.sources.snapshots import snapshots
from dra_operator.settings import Settings
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import scheduler_settings
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.settings.table import DEFAULT_SCHEDULING, SCHEDULING_SETTINGS

OTHER_VALUES = {
    "scheduler_name": "a,b",
    "opt_in": '{"allDevices":true}',
    "feature_gates": "DRAAdminAccess=false",
    "gpu": "tpu.example.com",
    "scoring": "kube",
    "close_attributes": "none",
    "default_spread": "none",
    "eviction": "report",
    "autoscaler": "assume",
    "prefer": "evict",
    "budgets": "best-effort",
    "kueue_fractions": "warn",
    "fault_taints": "example.com/xid",
    "fault_conditions": "GpuMemWatch",
    "nodeclaims": "karpenter",
}
PARSER = parser("dra")
JOBS = ("simulate", "cluster.yaml", "--jobs", "jobs.csv")


def other_value(setting):
    return OTHER_VALUES.get(setting.field) or {"true": "false", "false": "true"}.get(setting.default, "7")


@pytest.mark.parametrize("setting", SCHEDULING_SETTINGS, ids=lambda one: one.flag)
def test_variable_flag_and_comparison_change_the_loop_alike(setting):
    text = other_value(setting)
    operator = scheduler_settings(Settings.from_environment({setting.variable: text}), Grouping.SNAPSHOT)
    flagged = PARSER.parse_args([*JOBS, setting.flag, *[text] * (setting.default != "false")])
    _, compared = PARSER.parse_args([*JOBS, "--compare", f"{setting.variable}={shlex.quote(text)}"]).runs[1]

    assert operator != scheduler_settings(DEFAULT_SCHEDULING, Grouping.SNAPSHOT)
    for arguments in (flagged, compared):
        given = {"nodeclaims": DEFAULT_SCHEDULING.nodeclaims} | given_settings(arguments)
        assert simulated_settings(DEFAULT_SCHEDULING, **given) == operator


def settings_of(*words):
    return next(snapshots(PARSER.parse_args(words))).settings


@pytest.mark.parametrize("setting", SCHEDULING_SETTINGS, ids=lambda one: one.flag)
def test_a_published_setting_counts_as_its_flag_even_where_a_command_has_none(setting, write):
    text = other_value(setting)
    dump = write("dump.json", as_list([settings_record(**{setting.variable: text})]))

    assert settings_of("claims", "-f", str(dump)) == simulated_settings(**{setting.field: setting.parsed(text)})


def test_a_flag_overrides_a_published_setting_even_with_its_default(write):
    variables = {"DRA_SCORING": "kube", "DRA_FAULT_TAINTS": "xid", "DRA_MAINTENANCE_LEAD_SECONDS": "1234567"}
    dump = write("dump.json", as_list([settings_record(**variables)]))

    found = settings_of("explain", "pod/p", "-f", str(dump), "--scoring", "pack", "--fault-taints", "")

    assert found == simulated_settings(maintenance_lead_seconds=1_234_567)


def test_no_setting_of_the_process_is_published():
    record = settings_record(DRA_PROMETHEUS_URL="https://metrics.example", DRA_PROMETHEUS_HEADERS="X-Key: hunter2")

    assert record == settings_record()


SHARDS = [settings_record(DRA_SHARD="default", DRA_SCORING="kube"), settings_record(DRA_SHARD="east")]


@pytest.mark.parametrize(
    ("records", "words", "scoring", "warning"),
    [
        (SHARDS, (), "kube", "The shards differ in DRA_SCORING, so the settings of shard default are used. Pass"),
        (SHARDS, ("--shard", "east"), "pack", ""),
        (SHARDS, ("--shard", "default"), "kube", ""),
        ([settings_record(DRA_SCORING="kube"), SHARDS[1]], (), "kube", ""),
        ([settings_record("[1")], (), "pack", "of DeviceUsage default is ignored"),
        ([settings_record('{"DRA_SCORING": "kube", "DRA_PREFER": "x"}')], (), "kube", "DRA_PREFER=x is ignored"),
        (
            [settings_record('{"DRA_SCORING": "kube", "DRA_NEW": "1"}')],
            (),
            "kube",
            "does not know the scheduler's DRA_NEW",
        ),
    ],
)
def test_the_settings_are_those_of_one_shard_and_what_is_unusable_is_named(
    write, capsys, records, words, scoring, warning
):
    found = settings_of("jobs", "-f", str(write("dump.json", as_list(records))), *words)

    lines = capsys.readouterr().err.splitlines()
    assert (found.profile, [warning in line for line in lines]) == (scoring, [True] * bool(warning))


def test_a_dump_carries_the_settings_into_a_simulation(tmp_path):
    world = {
        "nodes": {"n1": {"gpus": 1}},
        "pods": {"low": {"runs": "n1", "gpus": 1}, "high": {"gpus": 1, "priority": 9}},
    }
    with HttpFront([*gpu_classes(), *gpu_manifests(world), settings_record(DRA_EVICTION="report")]) as server:
        dump = dra("dump", "--kubeconfig", str(server.kubeconfig(tmp_path))).out

    evictions = (dra("simulate", "-", *flags, text=dump).out for flags in ((), ("--eviction", "on")))

    assert [len(json.loads(one)["evictions"]) for one in evictions] == [0, 1]


def test_without_flags_a_simulation_plans_in_every_pool_and_removes_no_node():
    settings = simulated_settings(**given_settings(PARSER.parse_args(["simulate", "-"])))

    assert (settings.node_class_groups, settings.plan.minds_karpenter, settings.disruption_seconds) == (
        None,
        False,
        None,
    )
    assert settings.cooldown_seconds == DEFAULT_SCHEDULING.cooldown_seconds


@pytest.mark.parametrize(
    ("flag", "text", "seconds"),
    [
        ("--reservation-seconds", "1h30m", 5400),
        ("--reservation-seconds", "1000h", 3_600_000),
        ("--reservation-seconds", "1m30", 90),
        ("--reservation-seconds", "never", -1),
        ("--ready-seconds", "false", -1),
        ("--replacement-seconds", "-1", 0),
        ("--staleness-seconds", "off", -1),
        ("--disruption-interval", "2h", 7200),
    ],
)
def test_a_duration_has_many_spellings(flag, text, seconds):
    given = given_settings(PARSER.parse_args([*JOBS, f"{flag}={text}"]))

    assert [value for field, value in given.items() if field.endswith("_seconds")] == [seconds]


@pytest.mark.parametrize(
    ("flag", "said"),
    [
        ("--staleness-seconds=soon", "--staleness-seconds: expected seconds from -1 to 86400, plain or with units"),
        ("--reservation-seconds=-5", "--reservation-seconds: expected seconds from -1"),
        ("--batch-idle-seconds=off", "from 0 to 60, plain or with units as in 30s"),
        ("--eviction=maybe", "--eviction: expected one of on, report, off, got 'maybe'"),
        ("--disruption=false", "--disruption needs a table of jobs"),
    ],
)
def test_a_bad_value_is_refused_with_its_flag(flag, said):
    ended = dra("simulate", "-", flag)

    assert (ended.code, said in ended.err) == (2, True)


@pytest.mark.parametrize(
    "flags",
    ["--eviction on --no-evict", "--no-brake --eviction-brake true", "--pod-consolidation on --no-consolidation"],
)
def test_a_setting_and_its_switch_exclude_each_other_in_two_lines(flags):
    ended = dra("simulate", "-", *flags.split())

    usage, error = ended.err.splitlines()
    assert (ended.code, usage.endswith("simulate --help`"), "not allowed with" in error) == (2, True, True)


@pytest.mark.parametrize(("text", "value"), [("off", False), ("ON", True), ("false", False)])
def test_a_switch_takes_on_and_off(text, value):
    assert given_settings(PARSER.parse_args([*JOBS, "--grouping", text]))["grouping"] is value


def test_help_does_not_load_the_search():
    code = "import sys, dra_cli.arguments as one; one.parser('dra'); print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()

    assert not {"dra_scheduling.allocation", "dra_scheduling.cluster", "dra_scheduling.cycle"} & set(loaded)
    assert not {"aiohttp", "lark", "requests", "rich", "yaml"} & set(loaded)


def simulated(objects, *flags):
    ended = dra("simulate", "-", "--now", time_of(NOW), *flags, text=as_list(objects))
    assert ended.code == 0, ended.err
    return json.loads(ended.out)


def in_world(world, *flags):
    return simulated([*gpu_classes(), *gpu_manifests(world)], *flags)


@pytest.mark.parametrize(("given", "after"), [("60", [60]), ("5m", [300]), ("off", [])])
def test_staleness_says_when_a_broken_gang_is_evicted(given, after):
    member = {"runs": "n1", "gpus": 1, "group": "g"}
    world = {
        "nodes": {"n1": {"gpus": 2}},
        "groups": {"g": {"min": 2}},
        "pods": {"left": member, "lost": {**member, "metadata": {"deletionTimestamp": time_of(NOW)}}},
    }

    evictions = in_world(world, "--evict", "--staleness-seconds", given)["evictions"]

    assert [one["afterSeconds"] for one in evictions] == pytest.approx(after, abs=1)


@pytest.mark.parametrize(("flags", "device"), [((), "g1"), (("--cooldown-seconds", "off"), "g0")])
def test_the_cooldown_says_whether_a_freed_device_is_avoided(flags, device):
    leaving = {"runs": "n1", "gpus": 1, "asks": {"cpu": 4}, "metadata": {"deletionTimestamp": time_of(NOW + 5)}}
    world = {
        "nodes": {"n1": {"gpus": 2, "cpu": 4}},
        "pods": {"leaving": leaving, "next": {"gpus": 1, "asks": {"cpu": 4}}},
    }

    (request,) = in_world(world, "--evict", *flags)["bindRequests"]

    assert f'"device": "{device}"' in json.dumps(request)


def test_victims_can_be_only_reported():
    world = {
        "nodes": {"n1": {"gpus": 1}},
        "pods": {"low": {"runs": "n1", "gpus": 1}, "high": {"gpus": 1, "priority": 9}},
    }

    result = in_world(world, "--eviction", "report")

    assert (result["evictions"], "default/low" in result["pending"][0]["message"]) == ([], True)


@pytest.mark.parametrize(
    ("flags", "claims"), [((), 1), (("--nodeclaims", "off"), 0), (("--batch-idle-seconds", "5"), 1)]
)
def test_nodes_are_planned_unless_that_is_switched_off(flags, claims):
    pod = gpu_manifests({"pods": {"p": {"asks": {"cpu": 1}}}})

    assert len(simulated([machine("small", 1, 1), node_pool(), *pod], *flags)["nodeClaims"]) == claims


@pytest.mark.parametrize(("flags", "placed"), [((), 0), (("--grouping", "false"), 1)])
def test_without_grouping_the_pods_of_a_gang_are_placed_one_by_one(flags, placed):
    container = {"name": "c", "image": "i", "resources": {"requests": {"cpu": "10"}}}
    pod = {"spec": {"schedulerName": "dra-scheduler", "restartPolicy": "Never", "containers": [container]}}
    metadata = {"name": "j", "annotations": {"kai.scheduler/batch-min-member": "2"}}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {"parallelism": 2, "template": pod}}

    assert len(simulated(nodes(1, job), *flags)["bindRequests"]) == placed


def test_a_replay_compares_the_settings_of_nodes(write):
    jobs = write("jobs.csv", table("a,0,60,8", "b,7200,60,8"))
    changes = ("--compare", "disruption=off", "--compare", "batch-idle-seconds=9s")

    usual, kept, batched = runs(jobs, [gpu_class(), machine("big", 8, 10), node_pool()], *changes)

    assert kept["jobs"]["b"]["start"] == 7200 < usual["jobs"]["b"]["start"]
    assert batched["jobs"]["a"]["start"] == usual["jobs"]["a"]["start"] + 8


def test_the_help_names_no_variable_that_a_simulation_ignores(capsys):
    with pytest.raises(SystemExit):
        PARSER.parse_args(["simulate", "--help"])

    assert "DRA_" not in capsys.readouterr().out
