"""The objects of the cases with victims change or go, one at a time, while the search runs in the background."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.background_worlds import BackgroundWorld
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import MOST_ROUNDS
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.pods import Pod

pytestmark = pytest.mark.slow

MOST_OBJECTS = 12
FILES = sorted(file for file in Path(__file__).parent.glob("*.yaml") if file.stem != "wake_ups")
CASES = [one for file in FILES for one in load_yaml(file.read_text()) if "victims" in one and "eviction" not in one]


def relabel(world, value):
    world.put(replace(value, metadata=replace(value.metadata, labels={**value.metadata.labels, "new": "label"})))


def terminate(world, value):
    world.put(replace(value, metadata=replace(value.metadata, deletion_timestamp=time_of(NOW + 30))))


def remove(world, value):
    (world.api.delete if isinstance(value, Pod) else world.remove)(value)


def changed_during_search(case, change, value, *, is_lost):
    world = BackgroundWorld(case, readings=0)
    world.run()
    world.ports["deadlines"].readings = 99_999
    change(world, value)
    world.finish(is_lost=is_lost)
    for _ in range(MOST_ROUNDS):
        if not world.searches.started:
            return world
        world.finish()
    raise AssertionError("the searches do not end")


def assert_protections_hold(case, change, value):
    # The new search needs the same past: a scheduler keeps the terms of a Queue that it has seen deleted.
    world, anew = (changed_during_search(case, change, value, is_lost=one) for one in (False, True))

    if not anew.victims and "pods that stay" in anew.says.get("h", ""):
        assert world.victims == [], (change.__name__, value.metadata.name, anew.says["h"])


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("case", CASES, ids=lambda one: one["name"])
def test_an_outdated_result_evicts_nobody_whom_a_new_search_finds_protected(case):
    for value in objects_of(case)[-MOST_OBJECTS:]:
        for change in (relabel, terminate, remove) if isinstance(value, Pod) else (remove,):
            assert_protections_hold(case, change, value)


@pytest.mark.parametrize("is_lost", [False, True])
@pytest.mark.parametrize(
    ("name", "change", "subject", "victims"),
    [
        ("a borrower goes, and the pod beside it moves to idle GPUs", terminate, "x", ["k"]),
        ("a borrower goes, and the pod beside it moves to idle GPUs", remove, "x", ["k"]),
        ("W16 a leaf within its quota pays for its department", remove, "left", ["l"]),
        ("it goes together with a lower priority of the job's queue", remove, "q", ["b", "l"]),
    ],
)
def test_an_outdated_result_and_a_new_search_have_the_same_victims(name, change, subject, victims, is_lost):
    (case,) = (one for one in CASES if one["name"] == name)
    (value,) = (one for one in objects_of(case) if one.metadata.name == subject)

    assert changed_during_search(case, change, value, is_lost=is_lost).victims == victims
