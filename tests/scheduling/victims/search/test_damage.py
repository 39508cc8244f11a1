"""The order of plans. `order_of_plans.yaml` and `all_together.yaml` of the folder above have more cases."""

import re
from pathlib import Path

import pytest

from dra_cases.gpu_clusters import objects_of
from dra_cases.model_worlds import model_world
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.victims.search.damage import GRAVE, Damage
from dra_scheduling.victims.settings import EvictionSettings

PAGE = (Path(__file__).parents[4] / "docs" / "reference" / "job-rules.md").read_text(encoding="utf-8")
NO_MOVES = SchedulerSettings(eviction=EvictionSettings(consolidation=False))


def test_the_manual_lists_the_preferences_in_the_order_of_plans():
    listed = re.findall(r"^(\d+)\. .* <!-- (\w+) -->$", PAGE, re.MULTILINE)

    assert listed == [(str(number), field) for number, field in enumerate(Damage._fields, 1)]


def test_the_manual_names_the_damage_for_which_all_rights_are_tried():
    points = re.findall(r"\d+", re.search(r"Damage in the points (.*?) is \*grave\*", PAGE)[1])

    assert tuple(Damage._fields[int(point) - 1] for point in points) == GRAVE


@pytest.mark.parametrize(
    ("owner", "others", "victims"),
    [
        ("b", {}, ["b-big-0", "b-big-1", "spare-big-0"]),
        ("d", {"d": {"runs": {"small": 1}}, "dm": {"gpus": 2, "only": "small"}}, ["b-big-0", "b-big-1", "spare-big-0"]),
        ("d", {}, ["b-big-0", "b-big-1"]),
    ],
    ids=["a victim would reclaim it", "it has no share of it", "nobody wants it"],
)
def test_a_gang_within_its_quota_borrows_an_idle_gpu_of_another_model_only_if_it_can_keep_it(owner, others, victims):
    quotas = {"a": {"models": {"big": {"quota": 3}}}, "b": {}, owner: {"models": {"small": {"quota": 2}}}}
    pods = {
        "b": {"runs": {"big": 2}, "moves": True},
        "spare": {"runs": {"big": 1}, "priority": -10, "queue": "a"},
        "a": {"count": 3, "group": "g"},
    }
    case = {"gpus": {"big": 3, "small": 1 + bool(others)}, "quotas": quotas, "pods": pods | others}
    world = VictimWorld(objects_of(model_world(case | {"groups": {"g": {"min": 3, "queue": "a"}}})), NO_MOVES)

    world.run()

    assert sorted(world.victims) == victims
