"""What each release offered is still offered. `python -m dra_releases` adds the folder of a release."""

import json
from pathlib import Path

import pytest
from aiohttp import ClientSession

from dra_cli.__main__ import main
from dra_cli.arguments import actions_of, command_parsers, parser
from dra_operator.__main__ import main as operator_main
from dra_operator.metrics import DEVICES, METRICS, OUTCOMES
from dra_operator.probes import HttpServer
from dra_operator.settings import SETTINGS, Settings
from dra_releases.chart_values import allowed_values, effects
from dra_releases.names import breaks, call_breaks
from dra_releases.offers import RELEASES, crd_breaks, crd_fields, having, json_keys, metric_types, opened

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
OFFERS = {release: opened(release, "offers.json") for release in RELEASES}
each_release = pytest.mark.parametrize("offers", OFFERS.values(), ids=OFFERS)


async def served(*routes):
    server = HttpServer("127.0.0.1:0", tuple)
    await server.start()
    try:
        async with ClientSession(f"http://{server.address}", raise_for_status=True) as session:
            return [await (await session.get(route)).text() for route in routes]
    finally:
        await server.stop()


@each_release
def test_public_names_take_the_arguments_that_they_took(offers):
    assert list(breaks(offers["names"])) == []


@each_release
def test_commands_take_their_flags(offers):
    commands = {"dra": parser("dra")} | {f"dra {name}": one for name, one in command_parsers("dra").items()}
    today = {name: {flag for x in actions_of(one) for flag in x.option_strings} for name, one in commands.items()}
    released = {name: flags for name, flags in offers["flags"].items() if name != "dra-operator"}

    assert [(name, one) for name, flags in released.items() for one in flags if one not in today[name]] == []


@each_release
def test_the_operator_takes_its_flags(offers):
    flags = set(offers["flags"]["dra-operator"]) - {"-h", "--help", "--version"}

    # An unknown flag is a SystemExit. The value of the last one keeps the operator from starting.
    words = (one if one == "--unmark-nodes" else f"{one}=x" for one in flags)
    assert operator_main([*words, "--lease-seconds=soon"]) == 2


@each_release
def test_settings_are_known_and_take_what_was_their_default(offers):
    assert offers["settings"].keys() <= {one.variable for one in SETTINGS}
    Settings.from_environment(offers["settings"])


@each_release
async def test_routes_answer_and_metrics_keep_type_and_labels(offers):
    *_, page = await served(*offers["routes"], "/metrics")
    types, labels = metric_types(page), {one.name: list(one.labels) for one in METRICS}

    def today(name):
        return [types.get(name), *(labels.get(name) or labels.get(name.replace("dra_", "dra_scheduler_", 1), ()))]

    assert {name: today(name) for name in offers["metrics"]} == offers["metrics"]


async def test_an_old_metric_has_the_value_of_the_new_one():
    OUTCOMES.labels("assigned").inc()
    # An operator that ran in this process has left a function behind the series.
    DEVICES.remove("allocated")
    DEVICES.labels("allocated").set(3)
    DEVICES.labels("reserved").set(5)

    (page,) = await served("/metrics")
    values = dict(line.rsplit(" ", 1) for line in page.split("\n") if line and not line.startswith("#"))

    assert (values["dra_devices_taken"], values["dra_devices_held"]) == ("3.0", "5.0")
    for name in ('outcomes_total{outcome="assigned"}', 'cycle_seconds_bucket{le="0.01"}'):
        assert values[f"dra_{name}"] == values[f"dra_scheduler_{name}"]


@pytest.mark.parametrize(("release", "question"), [(name, one) for name in RELEASES for one in OFFERS[name]["keys"]])
def test_answers_about_the_dump_of_a_release_have_its_keys(release, question, tmp_path, capsys):
    dump = tmp_path / "dump.yaml"
    dump.write_bytes(opened(release, "dump.yaml"))
    words = question.replace("DUMP", str(dump)).split() if "DUMP" in question else [*question.split(), "-f", str(dump)]

    assert main([*words, "-o", "json"]) in {0, 1}
    assert set(OFFERS[release]["keys"][question]) - json_keys(json.loads(capsys.readouterr().out)) == set()


@each_release
def test_crds_keep_their_versions_and_fields(offers):
    today = crd_fields(ROOT)

    assert [(name, why) for name, old in offers["crds"].items() for why in crd_breaks(old, today[name])] == []


@pytest.mark.parametrize("release", having("chart.json"))
@pytest.mark.tools
def test_the_chart_takes_the_values_that_it_took_with_the_same_effect(release):
    chart = opened(release, "chart.json")

    assert set(chart["allowed"]) - set(allowed_values(ROOT)) == set()
    for example in chart["examples"].values():
        assert set(example["effects"]) - set(effects(ROOT, example["values"])) == set()


@pytest.mark.parametrize(
    ("old", "new", "is_broken"),
    [
        ("a b=", "a b= c= * d=", False),
        ("a * b", "a b=", False),
        ("a b", "b a", True),
        ("a b=", "a b", True),
        ("a b=", "a * b=", True),
        ("* a", "* a b", True),
        ("* a=", "* b=", True),
    ],
)
def test_what_breaks_a_call(old, new, is_broken):
    assert any(call_breaks(old, new)) is is_broken


@pytest.mark.parametrize(
    ("new", "is_broken"),
    [
        ({".a": ["string", "x", "y"], ".b": ["integer"]}, False),
        ({}, True),
        ({".a": ["string!", "x"]}, True),
        ({".a": ["string", "y"]}, True),
        ({".a": ["string", "x"], ".b": ["integer!"]}, True),
    ],
)
def test_what_breaks_a_crd(new, is_broken):
    assert any(crd_breaks({"": ["object"], ".a": ["string", "x"]}, {"": ["object"], **new})) is is_broken
