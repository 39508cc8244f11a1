"""The YAML files beside this one: a world, its `victims`, who is `placed` once they are gone, and what pod h `says`.

`placed` is a list of pods, or their nodes; by default it is h if there are victims. `eviction` holds settings.
`moves` has the new nodes of the pods that move during a reclaim. `borrowed` are those that go against a budget
as the last resort, and `violations` counts those that do so by best effort. `told` has each victim's cause and detail.
"""

from pathlib import Path

import msgspec
import pytest
import yaml

from dra_builders.shorthand import Json
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.victims.search.candidates import LIMIT_VICTIMS
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

FILES = sorted(file for file in Path(__file__).parent.glob("*.yaml") if file.stem != "wake_ups")
CASES = [case for file in FILES for case in load_yaml(file.read_text())]


@pytest.mark.sampled(every=2, of_each="case")
@pytest.mark.parametrize("direction", [1, -1], ids=["", "reversed"])
@pytest.mark.parametrize("case", CASES, ids=lambda one: one["name"])
def test_the_victims_are_as_the_case_says(case: Json, direction: int) -> None:
    settings = msgspec.convert({"eviction": case.get("eviction", {})}, SchedulerSettings)
    world = VictimWorld(objects_of(case)[::direction], settings)
    world.run()
    assert sorted(world.victims) == case.get("victims", []), world.says
    assert case.get("says", "") in world.says.get("h", "")
    assert "search limit" not in world.says.get("h", "")
    listed = [
        one for request in world.requests.values() if request.spec.promise for one in request.spec.promise.victims
    ]
    assert sum(one.violates_budget for one in listed) == case.get("violations", 0)
    assert sorted(one.name for one in listed if one.borrowed) == case.get("borrowed", [])
    held = {one.id: one.node for one in world.scheduler.cluster.holds.of_kind(MOVE)}
    assert {one.name: held[one.uid] for one in listed if one.reason} == case.get("moves", {})
    promises = filter(None, (one.spec.promise for one in world.requests.values()))
    told = {
        victim.name: f"{one.cause_of(victim)} {victim.detail}".strip() for one in promises for victim in one.victims
    }
    assert told == case.get("told", told)
    world.assert_consistent()

    world.finish_evictions()
    world.run()
    world.finish_releases()
    placed = case.get("placed", ["h"] if "victims" in case else [])
    assert (sorted(world.placed) if isinstance(placed, list) else world.placed) == placed, world.says
    assert sorted(world.victims) == case.get("victims", [])
    assert not world.in_vain
    world.assert_settled()


def test_at_a_limit_a_starting_pod_is_among_the_few_that_are_looked_at() -> None:
    ours, count = {"gpus": 1, "queue": "p"}, LIMIT_VICTIMS + 2
    pods = {f"k{one}": ours | {"runs": "a", "started": 36_000} for one in range(count - 1)}
    pods["l"] = ours | {"runs": "a", "phase": "Pending", "status": {"startTime": None}}
    pods["l"]["metadata"] = {"creationTimestamp": "2020-01-01T00:00:00Z"}
    pods["h"] = ours | {"priority": 9, "selector": {"zone": "z"}}
    nodes = {"a": {"gpus": count}, "b": {"gpus": 1, "labels": {"zone": "z"}}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"p": {"limit": count}}, "pods": pods}))

    world.run()

    assert list(world.victims) == ["l"]


def test_the_example_of_the_page_gives_the_condition_that_it_shows() -> None:
    page = (Path(__file__).parents[3] / "docs/reference/job-rules.md").read_text()
    manifests = page.partition("```yaml")[2].partition("```")[0]
    world = VictimWorld(list(map(read, yaml.safe_load_all(manifests))))
    *_, outcome = (one for decisions in world.run() for one in decisions.conditions)
    assert f"```text\n{wait_text(world.scheduler.cluster, outcome).message}\n```" in page
