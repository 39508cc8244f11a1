"""The worlds of `mutilated/`: what is wrong is named, and a neighbour is scheduled all the same."""

import json
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from dra_cases.command import Ended, as_list, dra, is_whole_problem
from dra_cases.mutilation import Json, mutilated
from dra_cases.sampling import sample_size
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_scheduling.wire import write

pytestmark = pytest.mark.slow


class World(NamedTuple):
    name: str
    option: str
    objects: list[Json]
    neighbour: list[Json]


def world_of(name: str, option: str) -> World:
    text = (Path(__file__).with_name("mutilated") / f"{name}.yaml").read_text()
    # Objects that share parts through an anchor would be mutilated together.
    parts = json.loads(json.dumps(yaml.safe_load(text)))
    return World(name, option, parts["world"], parts.get("neighbour", []))


DEVICES = world_of("devices", "--all-pods")
SUPPLY = world_of("supply", "--launch")
POD_RULES = world_of("pod_rules", "--launch")._replace(neighbour=DEVICES.neighbour)
each_world = pytest.mark.parametrize("world", [DEVICES, SUPPLY, POD_RULES], ids=lambda world: world.name)
# An example runs whole commands, so the sample has half as many as usual.
few_examples = settings(max_examples=sample_size(settings().max_examples, every=2))


def run(objects: list[Json], *words: str) -> Ended:
    ended = dra(*words, text=as_list(objects))
    assert all(is_whole_problem(line) for line in ended.problems if not line.startswith("ignored")), ended.err
    return ended


def devices_by_pod(ended: Ended) -> dict[str, list[str]]:
    return {
        item["spec"]["podName"]: [
            result["device"]
            for claim in item["spec"].get("resourceClaimAllocations", ())
            for result in claim["allocation"]["devices"].get("results", ())
        ]
        for item in json.loads(ended.out)["bindRequests"]
    }


@each_world
def test_the_world_is_sound_before_it_is_mutilated(world: World) -> None:
    objects = [*world.objects, *world.neighbour]
    ended = run(objects, "simulate", "-", world.option, "--explain", "victim")
    assert (ended.code, ended.err) == (0, "")
    assert devices_by_pod(ended)["sound"] == ["d0"]
    assert "victim" in devices_by_pod(ended)
    assert run(objects, "check", "-").code == 0


@each_world
def test_a_dump_of_the_world_has_the_same_outcome_and_no_errors(world: World) -> None:
    stored = complete(RawManifests(manifests=tuple(Manifest(file="f", raw=raw) for raw in world.objects))).objects
    dump = [write(value) for value in stored]

    assert run(dump, "simulate", "-") == run(world.objects, "simulate", "-")
    assert run(dump, "check", "-").code == 0


@each_world
@few_examples
@given(data=st.data())
def test_whatever_is_next_door_a_sound_pod_gets_its_device(world: World, data: st.DataObject) -> None:
    objects = [*data.draw(mutilated(world.objects)), *world.neighbour]
    ended = run(objects, "simulate", "-", world.option, "--explain", "next-door/sound")
    assert ended.code in {0, 2}
    assert devices_by_pod(ended)["sound"] == ["d0"]


@each_world
@few_examples
@given(data=st.data())
def test_whatever_is_wrong_the_checks_name_object_and_path(world: World, data: st.DataObject) -> None:
    ended = run(data.draw(mutilated(world.objects)), "check", "-", "-o", "json")
    assert ended.code in {0, 1, 2}
    for finding in json.loads(ended.out):
        assert finding["file"] == "-"
        assert finding["object"]
        assert finding["path"].startswith("$") or finding["object"].startswith("document")
        assert finding["message"]
        assert "\n" not in finding["message"]


@few_examples
@given(mutilated(SUPPLY.objects))
def test_whatever_is_wrong_lists_and_what_if_end_well(objects: list[Json]) -> None:
    for words in (["nodeclaims", "-f", "-"], ["simulate", "-", "--without-node", "n1"]):
        assert run(objects, *words, "-o", "json").code in {0, 1, 2}


@few_examples
@given(mutilated(SUPPLY.objects))
def test_types_say_of_a_pod_what_the_plan_does(objects: list[Json]) -> None:
    told = run([*objects, *SUPPLY.neighbour], "simulate", "-", "--explain", "next-door/sound")
    supply = json.loads(told.out)["explanation"]["supply"]
    assert any(group["fits"] for group in supply["instanceTypes"])
    assert supply["refusals"] == []


@few_examples
@given(mutilated(DEVICES.objects))
def test_the_figures_of_a_story_add_up_and_fit_what_is_decided(objects: list[Json]) -> None:
    ended = run(objects, "simulate", "-", "--explain", "victim")
    assume(ended.out)
    told = json.loads(ended.out)["explanation"]
    if told["nodes"]:
        assert any(group["fits"] for group in told["nodes"]) == told["outcome"].startswith("goes to node")
    for group in told["nodes"]:
        for asked in group["requests"]:
            selected = asked["selectors"][-1]["left"] if asked["selectors"] else asked["ofClass"]
            parts = ("lackingCapacity", "needingFeature", "tainted", "taken", "withoutRoom", "withoutCounters")
            assert selected == asked["available"] + sum(asked[part] for part in parts)


BROKEN = {"InvalidClaim", "InvalidDeviceClass", "DeviceClassMissing"}
CLAIM = "ResourceClaim default/choosy"


@few_examples
@given(mutilated(DEVICES.objects))
def test_the_checks_know_what_the_scheduler_refuses(objects: list[Json]) -> None:
    ended = run(objects, "simulate", "-")
    assume(ended.out)
    result, findings = json.loads(ended.out), json.loads(run(objects, "check", "-", "-o", "json").out)
    refused = {reason["reason"] for left in result["pending"] for reason in left["reasons"]}
    assert not refused & BROKEN or any(finding["object"].split()[0] != "Pod" for finding in findings)
    never = any(finding["object"] == CLAIM and "is never served" in finding["message"] for finding in findings)
    allocated = {claim["name"] for item in result["bindRequests"] for claim in item["spec"]["resourceClaimAllocations"]}
    assert not (never and "c" in allocated)
