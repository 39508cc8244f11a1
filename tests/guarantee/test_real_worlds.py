"""The scheduler keeps the promise in a few worlds of real size, and a failing one becomes small enough to read."""

from collections import Counter

import pytest

from dra_cases.command import dra
from dra_guarantee.as_file import write_world
from dra_guarantee.campaign import run
from dra_guarantee.judge import OWED, judge
from dra_guarantee.real_worlds import BY_TENS, FEATURES, TENANTS, kinds_of, world_of
from dra_guarantee.sizes import smallest
from dra_histories import play
from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.room import bind_faults

KINDS = [*FEATURES, TENANTS, *BY_TENS.values()]
SAMPLE = range(10, 18)
KEPT = {
    "a quota outweighs the order among priorities that go anyway": 45,
    "a surplus replaces its gang beside a pod that leaves anyway": 472,
    "a job that its queue holds back takes no quota": 1105,
    "a tight choice needs many partial ones": 10262,
    "a spared placeholder vetoes no quicker victims": 20371,
    "older members go in place of their whole gang": 20918,
    "a bare pod spares a service, where a cheaper victim would reclaim its place": 30436,
    "a higher priority that goes anyway helps to spare a service": 30480,
    "a quick victim of a low priority is no reason to await a slow terminating pod": 40423,
    "a job that comes within its quota stops awaiting a slow terminating pod": 10820,
    "so does one for which a quick victim turns up": 60538,
    "a team below its share does not pay for its sibling's gang": 60638,
    "a victim above its quota does not move the job that evicted it": 60664,
    "a share that this scheduler has bound frees its size only once": 200495,
}


def test_the_promise_holds_in_a_sample_in_which_many_jobs_are_owed_a_start():
    counts = Counter()

    found = {seed: judge(world_of(seed), counts)[1] for seed in SAMPLE}

    assert {seed: one for seed, one in found.items() if one} == {}, "make guarantee SIZE=real SEED=… tells one"
    assert counts[OWED] >= len(SAMPLE) // 2


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("name", KEPT)
def test_the_promise_holds_in_a_world_that_once_failed(name):
    assert not judge(world_of(KEPT[name]))[1]


def test_worlds_have_12_to_60_nodes_and_gangs_of_up_to_16_pods():
    plans = [world_of(seed) for seed in range(60) if "MIG" not in kinds_of(seed)]

    assert (min(len(one.nodes) for one in plans), max(len(one.nodes) for one in plans)) == (12, 60)
    assert max(one.size for plan in plans for one in plan.wishes if not one.places) == 16
    assert {name for seed in range(100) for name in kinds_of(seed)} == {*KINDS}


@pytest.mark.slow
@pytest.mark.parametrize("feature", KINDS)
def test_the_first_work_fits_its_nodes_and_limits_and_the_quotas_fit_the_cluster(feature):
    plan, books = world_of(next(seed for seed in range(100) if feature in kinds_of(seed))), Books()
    placed = {one.name for one in plan.wishes if one.places}

    for books.now, event in play.play(plan._replace(steps=tuple(one for one in plan.steps if one.target in placed))):
        books.add(event)

    assert list(bind_faults(books, [one for one in books.pods.values() if one.runs])) == []
    assert all(one.node for one in books.pods.values())
    assert Quotas(books).fit


@pytest.mark.slow
@pytest.mark.usefixtures("without_evictions")
def test_a_failing_world_is_found_shrunk_and_written_for_the_simulator(tmp_path, capsys):
    assert run(SAMPLE, workers=1, size="real") == 1
    seed = int(capsys.readouterr().out.partition(": late: ")[0].rpartition("seed ")[2])

    plan = smallest(world_of(seed), "late")
    history, found = judge(plan)
    command = write_world(plan, found[0], tmp_path / "world.yaml")

    assert len(plan.nodes) <= len(world_of(seed).nodes) // 2
    assert not any(isinstance(one, ev.Evicted) for _, one in history)
    assert "Reclaim   default/new" in dra(*command.split()[1:]).out
