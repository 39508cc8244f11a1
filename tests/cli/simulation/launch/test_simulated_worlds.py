"""The worlds of plans through `dra simulate`: what the library plans is what the command line prints."""

import json
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests, standard_classes
from dra_cases.case_files import load_yaml
from dra_cases.command import dra
from dra_cases.turns import NOW, told
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.wire import read_as

pytestmark = pytest.mark.slow

WORLDS = Path(__file__).parents[3] / "scheduling" / "provisioning"
# Both tests ask for the plan of a world.
dra_once = cache(dra)


# What the time is nobody says in files: types rest until a moment after the last that was created.
OF_ANOTHER_TIME = {
    "a failure that a type has had its rest for keeps nobody from it",
    "a type that failed long ago is tried again",
    "a type that has had its rest is made again",
    "the end of a rest is a moment wherever it was written",
}


def worlds() -> Iterator[Any]:
    for path in sorted(WORLDS.glob("*.yaml")):
        for case in load_yaml(path.read_text()):
            if case["name"] not in OF_ANOTHER_TIME:
                yield pytest.param({"pools": {"default": {}}, **case}, id=f"{path.stem}: {case['name']}")


def _stored(world: Json) -> Iterator[Json]:
    """The objects; NodePools as another release of their definition let them in."""
    for raw in manifests(world):
        yield {**raw, "metadata": {"uid": raw["metadata"]["name"], **raw["metadata"]}} if _is_pool(raw) else raw


def _is_pool(raw: Json) -> bool:
    return bool(raw["kind"] == "NodePool")


def simulated(world: Json, *words: str) -> Json:
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": [*standard_classes(), *_stored(world)]})
    gates = ",".join(f"{name}={value}" for name, value in world.get("features", {}).items())
    # At the time of the files, a terminating pod would have an hour left, and nobody would wait for its room.
    when = ("--now", NOW) if any((one or {}).get("deleting") for one in world.get("pods", {}).values()) else ()
    ended = dra_once("simulate", "-", "-o", "json", "--feature-gates", gates, *when, *words, text=text)
    assert ended.code == 0, ended.err
    found: Json = json.loads(ended.out)
    return found


EACH_WORLD = list(worlds())


@pytest.mark.parametrize("world", EACH_WORLD)
def test_what_is_planned_is_printed(world: Json) -> None:
    found = simulated(world)
    known = set(world.get("nodeclaims", {}))
    claims = [
        told(read_as(NodeClaim, claim)) for claim in found["nodeClaims"] if claim["metadata"]["name"] not in known
    ]
    wanted = world.get("makes", [])
    bound = {one["metadata"]["name"]: one["spec"]["selectedNode"] for one in found["bindRequests"]}
    # Only the simulator creates the pods of DaemonSets.
    daemon_pods = {f"{daemon}-{node}" for daemon in world.get("daemons", {}) for node in world.get("nodes", {})}

    assert {pod: node for pod, node in bound.items() if pod not in daemon_pods} == world.get("binds", {})
    assert sorted(claim["pods"] for claim in claims) == sorted(sorted(one["pods"]) for one in wanted)
    for one in wanted:
        (claim,) = (claim for claim in claims if claim["pods"] == sorted(one["pods"]))
        assert {key: claim[key] for key in ("types", "drivers") if key in one} == {
            key: one[key] for key in ("types", "drivers") if key in one
        }


@pytest.mark.parametrize("world", EACH_WORLD)
def test_pods_that_a_node_is_made_for_run_once_it_is_up(world: Json) -> None:
    planned, launched = simulated(world), simulated(world, "--launch")
    names = {claim["metadata"]["name"] for claim in planned["nodeClaims"]}
    waited = {one["pod"] for one in planned["nominations"] if one["nodeClaim"] in names}
    bound = {"{namespace}/{name}".format_map(one["metadata"]) for one in launched["bindRequests"]}
    others = [one["pod"] for key in ("nominations", "pending") for one in launched[key]]

    assert waited <= bound
    assert all(claim["status"]["nodeName"] for claim in launched["nodeClaims"])
    assert bound.isdisjoint(others)
    assert len(others) == len(set(others))
