"""An edit of the tree takes nothing from running pods, and gives them nothing either."""

import pytest

from dra_builders.manifests import HOSTNAME
from dra_scenarios.offline import CommandRun, LibraryRun
from dra_scenarios.scenario import Scenario, Step, differences

pytestmark = pytest.mark.slow
LAB, TEAM = {"quota": 4, "limit": 6}, {"quota": 4, "parent": "lab"}
QUEUES = {"lab": LAB, "team": TEAM, "rival": 4}
CHAIN = {f"c{level}": {"quota": 4, "parent": f"c{level - 1}" if level else ""} for level in range(16)}
BROKEN = {
    "mistyped parent": {"team": {**TEAM, "parent": "lba"}},
    "mistyped grandparent": {"lab": {**LAB, "parent": "nobody"}},
    "cycle": {"lab": {**LAB, "parent": "team"}},
    "too deep": {**CHAIN, "lab": {**LAB, "parent": "c14"}},
    "invalid limit": {"team": {**TEAM, "limit": -2}},
    "invalid limit above": {"lab": {**LAB, "limit": -2}},
    "invalid runtime": {"team": {**TEAM, "spec": {"reclaimMinRuntime": "1d"}}},
}


def edit(**queues) -> Step:
    return Step(adds={"quotas": queues})


MOVE = edit(poor=0, team={**TEAM, "parent": "poor"})
EDITS = {
    **{name: edit(**queues) for name, queues in BROKEN.items()},
    "invalid quota": edit(team={**TEAM, "quota": -4}),
    "deleted parent": Step(removes=("Queue/lab",)),
    "child": edit(interns={"quota": 1, "parent": "team"}),
    "move": MOVE,
}


def asks(queue: str, count: int, name: str = "", **expected) -> Step:
    return Step(pods={name or queue: {"queue": queue, "count": count}}, reason="Reclaim", **expected)


@pytest.fixture(params=[LibraryRun, CommandRun], ids=["one loop", "restarts"])
def play(request):
    def played(*steps: Step, running: int = 4, **queues) -> None:
        pods = {"old": {"queue": "team", "runs": {"n1": running}}}
        world = {"nodes": {"n1": {"gpus": 8}}, "quotas": QUEUES | queues, "pods": pods}
        run = request.param(Scenario(name="", world=world, steps={}))
        for step in (Step(), *steps):
            if step.adds or step.removes:
                # The scheduler sees the edit, and writes its holds.
                assert list(differences(step, LibraryRun.play(run, step))) == []
            else:
                assert list(differences(step, run.play(step))) == []

    return played


@pytest.mark.parametrize("name", EDITS)
def test_after_an_edit_the_quota_the_limit_and_replacements_hold_and_loans_are_reclaimed(play, name: str) -> None:
    play(
        EDITS[name],
        Step(seconds=20 if name == "move" else 3600),
        asks("team", 2, binds="2 team-*"),
        asks("team", 1, "extra", waits={"extra*": "lab would exceed its gpu limit"}),
        asks("rival", 6, evicts="2 team-*", binds="4 rival-*"),
        Step(finishes={"old-n1-3": "Failed"}, binds="extra*", charged={"team": 4}),
    )


@pytest.mark.parametrize("name", BROKEN)
def test_a_queue_that_is_found_broken_keeps_and_refills_its_quota_and_no_more(play, name: str) -> None:
    play(
        asks("team", 2, waits={"team-*": "is invalid"}),
        asks("rival", 6, evicts="old-*", binds="4 rival-*"),
        Step(finishes={"old-n1-3": "Failed"}, binds="team-*", charged={"team": 4}),
        running=5,
        **BROKEN[name],
    )


def test_a_new_queue_without_its_parent_starts_nothing(play) -> None:
    play(edit(new={"quota": 8, "parent": "later"}), asks("new", 2, waits={"new-*": "queue later, does not exist"}))


def test_an_unlimited_quota_does_not_become_the_cluster_without_the_parent(play) -> None:
    play(asks("rival", 4, evicts="2 old-*", binds="4 rival-*"), running=6, team={"quota": -1, "parent": "lba"})


def test_a_broken_queue_does_not_ward_off_a_lower_limit(play) -> None:
    play(edit(team={**TEAM, "parent": "lba", "weight": -1, "limit": 4}), asks("team", 2, waits={"team-*": "5 > 4"}))


def test_an_entry_that_cannot_be_read_keeps_its_limit(play) -> None:
    def team(**entry):
        return {**TEAM, "spec": {"deviceResources": [{"name": "nvidia.com/gpu", "limit": 5, **entry}]}}

    play(edit(team=team(counter="memory")), asks("team", 2, binds="team-*"), team=team(deviceClasses=["a"]))


@pytest.mark.parametrize("change", [Step(removes=("Queue/team",)), Step(removes=("Queue/lab", "Queue/team")), MOVE])
def test_a_deletion_or_a_move_takes_effect_after_ten_minutes_unless_it_is_undone(play, change: Step) -> None:
    start = change, asks("rival", 5, binds="4 rival-*", seconds=500)

    play(*start, edit(**QUEUES), Step(seconds=3600))
    play(*start, Step(seconds=200, evicts="old-*", reason="Reclaim", binds="rival-*"))


def test_all_queues_can_be_deleted_and_applied_in_any_order(play) -> None:
    play(Step(removes=("Queue/*",)), edit(rival=4), asks("rival", 6, binds="4 rival-*"), edit(team=TEAM), edit(lab=LAB))


def test_a_move_happens_as_soon_as_the_new_parent_has_the_quota(play) -> None:
    play(MOVE, Step(charged={"lab": 4, "poor": 0}), edit(poor=4), Step(charged={"lab": 0, "poor": 4}))


def test_a_child_gets_its_quota_from_the_pods_of_its_parent_and_no_more(play) -> None:
    play(
        EDITS["child"],
        asks("rival", 4, binds="4 rival-*"),
        asks("interns", 3, evicts="old-*", binds="interns-*"),
        asks("team", 2, waits={"team-*": "team (own pods) would hold 4 gpu, above its fair share of 3"}),
    )


def test_the_pods_of_a_parent_take_back_what_its_child_has_borrowed(play) -> None:
    play(
        EDITS["child"],
        asks("interns", 4, binds="4 interns-*"),
        asks("rival", 4, evicts="2 interns-*", binds="4 rival-*"),
        asks("team", 2, evicts="interns-*", binds="team-*"),
        running=2,
    )


def with_model(expression: str = "true", parent: str = "lab", **terms):
    entry = {
        "name": "big",
        "deviceClasses": ["gpu.nvidia.com"],
        "selectors": [{"cel": {"expression": expression}}],
        **terms,
    }
    return {"parent": parent, "quota": 4, "spec": {"deviceResources": [entry]}}


@pytest.mark.parametrize("mistake", [{"expression": "device."}, {"parent": "lba"}])
def test_the_quota_and_the_limit_of_a_model_outlast_a_mistake(play, mistake) -> None:
    play(
        edit(team=with_model(quota=4, limit=5, **mistake)),
        asks("team", 2, binds="team-*"),
        asks("rival", 6, evicts="team-*", binds="4 rival-*"),
        team=with_model(quota=4, limit=5),
        rival=with_model(parent="", quota=4),
    )


def test_a_move_below_a_parent_that_only_limits_a_model_is_not_delayed(play) -> None:
    moved = edit(new=with_model(parent="", limit=6), team=with_model(parent="new", quota=4))

    play(moved, Step(charged={"new": 4}), team=with_model(quota=4))


@pytest.mark.parametrize("change", [edit(idle=with_model("device.", parent="")), Step(removes=("Queue/idle",))])
def test_a_model_outlasts_a_mistake_in_the_idle_queue_that_defines_it(play, change: Step) -> None:
    team = {**TEAM, "spec": {"deviceResources": [{"name": "big", "limit": 5}]}}

    play(change, asks("team", 2, binds="team-*"), team=team, idle=with_model(parent=""))


def on_label(value: str, limit: int = 5) -> dict:
    return {**TEAM, "spec": {"deviceResources": [{"name": "big", "nodeSelector": {HOSTNAME: value}, "limit": limit}]}}


def test_a_model_outlasts_typos_in_its_label_and_the_rest_of_the_edit_takes_effect(play) -> None:
    play(
        edit(team=on_label("m1")),
        edit(team=on_label("n2", limit=4)),
        Step(seconds=3600),
        asks("team", 1, waits={"team*": "big limit: 5 > 4"}, charged={"team/big": 4}),
        Step(adds={"nodes": {"n2": {"gpus": 1, "closed": True}}}, binds="team*", charged={"team/big": 0}),
        team=on_label("n1"),
    )
