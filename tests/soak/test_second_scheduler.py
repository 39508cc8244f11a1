"""Beside a scheduler that writes late, no GPU is given twice, and without yielding one is."""

from asyncio import sleep
from random import Random
from unittest.mock import patch

import pytest

from dra_histories.checker.events import NodeSet
from dra_histories.failures import judged
from dra_histories.manifests import NAMESPACE
from dra_histories.plans import RIVAL, Plan, Rival, Step, Wish
from dra_histories.rival_plans import FIRST_SHARED, crowded_plan, with_rival
from dra_scheduling.model.pods import Pod
from dra_soak.plans import Ambush, Blow, SoakPlan, Storm, _blow, _storm
from dra_soak.planted import PLANTED
from dra_soak.play import play
from dra_soak.sharded_site import SHARDS, ShardedSite
from dra_soak.stored import Stored

WAYS = pytest.mark.parametrize("way", ["template", "extended name", "device plugin"])
# Their first pod is on its way when ours comes, and their second one when the first has left.
STEPS = (
    Step(10, "submit", "first"),
    Step(11, "submit", "second"),
    Step(12, "submit", "ours"),
    Step(70, "cancel", "first"),
    Step(100, "cancel", "second"),
)


def race(way: str, deaths=()) -> SoakPlan:
    theirs = (Wish(name, "Pod", source=RIVAL, has_claims=way == "template") for name in ("first", "second"))
    nodes, wishes = (NodeSet("n0", 1, has_dra=way != "device plugin"),), (*theirs, Wish("ours", "Pod"))
    settings = (("DRA_LEASE_SECONDS", "90"),)
    return SoakPlan(FIRST_SHARED, nodes, (), wishes, STEPS, settings=settings, rival=Rival((19,), deaths))


@WAYS
def test_all_pods_get_the_gpu_in_turn(way: str) -> None:
    outcome = play(race(way))

    assert outcome.violation is None
    assert (outcome.counts[f"rival: by {way}"], outcome.counts["binds"]) == (2, 1 + 1)
    assert not [name for name in outcome.counts if name.startswith("collision")]


@WAYS
def test_without_yielding_the_soak_and_a_history_find_it_given_twice(way: str) -> None:
    plan = race(way)
    with PLANTED["no-yielding"].patched():
        found = play(plan).violation, *judged(Plan(plan.nodes, (), plan.wishes, STEPS, rival=plan.rival))[1]

    assert [(one.invariant, "the other scheduler" in one.text) for one in found] == [("device", True)] * 2


@pytest.mark.parametrize("seed", [53, 91, 113])
def test_no_gpu_is_given_twice_when_watches_catch_up_on_crowded_nodes(seed: int) -> None:
    dice, crowded = Random(seed), with_rival(crowded_plan(seed), seed)
    steps = tuple(one for one in crowded.steps if one.verb != "restart")
    storm, blows = _storm(dice, 5, 130), sorted(_blow(dice, dice.randrange(120), 60) for _ in range(2))
    plan = SoakPlan(0, crowded.nodes, (), crowded.wishes, steps, (storm,), tuple(blows), rival=crowded.rival)

    assert play(plan._replace(settings=(("DRA_LEASE_SECONDS", "60"),))).violation is None


def test_a_scheduler_that_returns_just_before_we_stop_waiting_for_it_collides() -> None:
    outcome = play(race("device plugin", deaths=((5, 30),)))

    assert (outcome.violation, outcome.counts["collision: its scheduler was dead"]) == (None, 1)


@WAYS
def test_a_fault_that_hides_nothing_excuses_no_collision(way: str) -> None:
    with PLANTED["no-yielding"].patched():
        found = play(race(way)._replace(storms=(Storm(5, 60, ("broken_watch",), 0.05),))).violation

    assert found is not None
    assert (found.invariant, "the other scheduler" in found.text) == ("device", True)


def overtaken(way: str, *more: Step, **faults) -> list[str]:
    """Return the excuses if their pod comes two seconds after ours."""
    outcome = play(race(way)._replace(steps=(Step(10, "submit", "ours"), Step(12, "submit", "first"), *more), **faults))
    assert outcome.violation is None
    return [name for name in outcome.counts if name.startswith("collision")]


@WAYS
def test_a_late_binding_collides_only_over_the_gpu_of_a_plugin(way: str) -> None:
    found = overtaken(way, ambushes=(Ambush(0, "/binding", 5),))

    assert found == ["collision: created after our last look"] * (way == "device plugin")


def test_a_pod_that_a_lagging_watch_hides_collides() -> None:
    # The watch stalls when our pod is refused.
    cordoned = Step(5, "cordon", "n0"), Step(35, "uncordon", "n0")
    with patch("dra_soak.storms.HELD_BACK", ("pods",)):
        found = overtaken("device plugin", *cordoned, blows=(Blow(9, "hold_back", "/pods", 0, 60),))

    assert found == ["collision: a watch lagged"]


def test_each_shard_yields_to_an_unbound_pod_and_forgets_it_once_it_is_bound_elsewhere() -> None:
    async def story(site: ShardedSite) -> None:
        site.add_pod("theirs", "default", gpus=0, cpu=64, schedulerName=RIVAL)
        site.add_pod("ours", "a", gpus=0, cpu=64)
        await sleep(10)
        assert site.bound() == set()
        assert all("theirs" in site.kept(one, Pod) for one in SHARDS)

        stored = Stored(site.server, site.loop.wall_time)
        stored.bind(stored.get("Pod", NAMESPACE, "theirs"), "b")
        await sleep(2)
        assert site.places() == {"theirs": "b", "ours": "a"}
        assert [one for one in SHARDS if "theirs" in site.kept(one, Pod)] == ["b"]

        site.move("/api/v1/nodes/b", "a")
        await sleep(60)
        assert "theirs" in site.kept("a", Pod)

    ShardedSite().run(story)
