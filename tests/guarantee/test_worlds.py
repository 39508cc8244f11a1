"""The scheduler keeps the promise in a sample of worlds, which cover what it has, and in which faults show."""

from collections import Counter

import pytest
from msgspec.structs import replace

from dra_cases.command import dra
from dra_guarantee.as_file import write_world
from dra_guarantee.campaign import run
from dra_guarantee.judge import OWED, judge
from dra_guarantee.kinds import KINDS, NOT_DRAWN
from dra_guarantee.worlds import kinds_of, world_of
from dra_histories import play
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.failures import shrunk, story
from dra_histories.plans import Plan, Step, Wish
from dra_histories.stage import FAULTS, settings_of
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.jobs.owners.owner_kinds import FAMILIES
from dra_scheduling.model.crds import holds
from dra_scheduling.victims.occupants import Occupant
from dra_scheduling.victims.settings import EvictionSettings

SAMPLE = range(30)
LENT = Plan(
    (NodeSet("n0", 4),),
    (QueueSet("a", 2), QueueSet("b", 2)),
    (Wish("old", "Job", "b", size=4), Wish("idle", "Pod", "b", gpus=8), Wish("new", "Pod", "a", gpus=2)),
    (Step(1, "submit", "old"), Step(2, "submit", "idle"), Step(10, "submit", "new")),
    rest_seconds=300,
)


def test_the_promise_holds_in_a_sample_in_which_many_jobs_are_owed_a_start():
    counts = Counter()

    found = {seed: judge(world_of(seed), counts)[1] for seed in SAMPLE}

    assert {seed: one for seed, one in found.items() if one} == {}, "make guarantee SEED=… tells one"
    assert counts[OWED] >= len(SAMPLE) // 3


def test_each_workload_family_and_kind_of_hold_is_drawn_or_has_a_reason():
    texts = {name: one for name, one in vars(holds).items() if name.isupper() and isinstance(one, str)}
    kinds = {one for name, one in texts.items() if one == name.lower().replace("_", "-")} - {holds.CONTROLLER}
    drawn = {name for one in KINDS.values() for name in (*one.families, *one.holds)}

    assert sorted([*drawn, *NOT_DRAWN]) == sorted([*kinds, *(type(one).__name__ for one in FAMILIES)])


def test_a_campaign_draws_every_pair_of_kinds():
    pairs = {(one, other) for kinds in map(kinds_of, range(5000)) for one in kinds for other in kinds}

    assert len(pairs) == len(KINDS) ** 2


def test_worlds_have_the_default_settings():
    settings = settings_of(world_of(0)._replace(rival=None))

    assert replace(DEFAULT_SETTINGS, **settings) == replace(DEFAULT_SETTINGS, eviction=EvictionSettings(**FAULTS))


@pytest.mark.usefixtures("without_evictions")
def test_a_campaign_finds_a_scheduler_that_evicts_nobody(capsys):
    assert run(range(6), workers=1) == 1
    assert ": late: " in capsys.readouterr().out


def test_a_campaign_finds_a_scheduler_that_moves_nobody(monkeypatch):
    monkeypatch.setattr(play, "settings_of", lambda _: {"eviction": EvictionSettings(consolidation=False)})
    scattered = (seed for seed in range(1000) if "scattered pods" in kinds_of(seed))

    assert any(one.invariant == "unmoved" for seed in scattered for one in judge(world_of(seed))[1])


def test_a_campaign_finds_a_scheduler_whose_gangs_are_shielded_by_an_added_member(monkeypatch):
    seeds = (seed for seed in range(2000) if "a tenant's added members" in kinds_of(seed))
    plans = (plan for plan in map(world_of, seeds) if any(one.added_member for one in plan.wishes))
    with monkeypatch.context() as planted:
        planted.setattr(Occupant, "stays_behind", False)
        plan = next(plan for plan in plans if any(one.invariant == "late" for one in judge(plan)[1]))

    assert judge(plan)[1] == []


@pytest.mark.usefixtures("without_evictions")
def test_a_failing_world_is_shrunk_told_and_written_for_the_simulator(tmp_path):
    plan = shrunk(LENT, "late", judge)
    command = write_world(plan, judge(plan)[1][0], tmp_path / "world.yaml")

    assert [one.name for one in plan.wishes] == ["old", "new"]
    assert "breaks 'late': new waits within its quota, though old-" in story(plan, "late", judge)
    assert "Reclaim   default/new" in dra(*command.split()[1:]).out
