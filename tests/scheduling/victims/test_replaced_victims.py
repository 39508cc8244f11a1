"""Pods that strand or scatter GPUs are evicted once, and moved ones get their places, also across restarts."""

from pathlib import Path

import pytest

from dra_cases.background_worlds import BackgroundWorld
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_cases.victim_fleets import impossible_gang
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.holds import MOVE, HoldSet
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove

pytestmark = pytest.mark.slow

FILES = [Path(__file__).with_name(f"{name}.yaml") for name in ("stranded_gpus", "moves_with_reclaim")]
CASES = {one["name"]: one for file in FILES for one in load_yaml(file.read_text()) if "victims" in one}
WITH_MOVES = [name for name, one in CASES.items() if "moves" in one]


def held_nodes(world):
    return sorted(one.node for one in world.scheduler.cluster.holds.of_kind(MOVE))


@pytest.mark.sampled(every=3, of_each="name")
@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("direction", [1, -1], ids=["moved-first", "moved-last"])
@pytest.mark.parametrize("name", CASES)
def test_no_replacement_evicts_anybody_or_takes_a_held_place(name, direction, restart):
    case, started = CASES[name], {}
    world = RestartedWorld(case, DEFAULT_SETTINGS, restart)

    def play(seconds):
        world.step(seconds)
        started.update(world.placed)
        for pod in world.placed:
            world.carry_out(world.requests[pod])

    play(1)
    world.terminates(*world.victims)
    for victim in case["victims"][::direction]:
        world.ends(victim)
        world.put(*objects({"pods": {f"{victim}2": case["pods"][victim] | {"runs": "", "replaces": victim}}}))
        play(2)
    world.finish_evictions()
    play(5)
    play(1_000)

    assert sorted(world.victims) == case["victims"]
    assert "h" in started
    moves = case.get("moves", {})
    assert sorted(started.get(f"{one}2", "") for one in moves) == sorted(moves.values()), world.says


@pytest.mark.parametrize("name", WITH_MOVES)
def test_the_places_are_found_again_if_only_the_promise_was_stored(name):
    world = RestartedWorld(CASES[name], DEFAULT_SETTINGS)
    world.run()

    world.restart([one for one in world.objects if not isinstance(one, HoldSet)])
    world.run()

    assert held_nodes(world) == sorted(CASES[name]["moves"].values())


@pytest.mark.parametrize("name", WITH_MOVES)
def test_a_search_in_the_background_keeps_its_moves(name):
    world = BackgroundWorld(CASES[name], readings=0)
    world.run()
    assert not world.victims

    world.finish()

    assert sorted(world.victims) == CASES[name]["victims"]
    assert held_nodes(world) == sorted(CASES[name]["moves"].values())


def test_a_borrower_stays_if_a_place_for_the_moved_pod_comes_free_during_the_search():
    world = BackgroundWorld(CASES["only the cheapest borrower makes room for the moved pod"], readings=0)
    world.run()
    world.ports["deadlines"].readings = 99_999

    world.ends("z")
    world.finish()

    assert sorted(world.victims) == ["k", "x"]


def test_the_binder_is_told_which_victim_is_only_moved():
    world = RestartedWorld(CASES["a borrower goes, and the pod beside it moves to idle GPUs"], DEFAULT_SETTINGS)
    world.run()

    promise = world.requests["h"].spec.promise

    assert {one.name: promise.reason_for(one) for one in promise.victims} == {"k": "Consolidate", "x": "Reclaim"}


def test_no_move_is_weighed_where_counting_rules_out_all_that_could_move(monkeypatch):
    monkeypatch.setattr(ReclaimAndMove, "rules_out", lambda *_: pytest.fail("each node would be read again"))
    world = RestartedWorld(impossible_gang(12), DEFAULT_SETTINGS)

    world.run(2)

    assert not world.victims
    assert "reclaim: no room even with" in min(world.says.values())
