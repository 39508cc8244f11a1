"""One bad machine, node or driver blocks no pod, and the checker finds each fault by which it would."""

from unittest.mock import patch

import pytest

from dra_histories.checker.events import Acted, Bound
from dra_histories.plans import Step, Wish
from dra_scheduling.waits import WaitKind
from dra_soak.cluster_objects import MACHINE, MACHINE_GPUS, node_pool
from dra_soak.defects.defect_plans import (
    FEW_GPUS,
    FIRST_BAD_POOLS,
    FIRST_DEFECTS,
    FOREIGN_TAINT,
    LOSES_POOL,
    ODD_MODEL,
    TAINTED_GPUS,
    TWO_STEPS,
    UNPREPARED,
    Defect,
    DefectPlan,
)
from dra_soak.plans import SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play

NO_GPUS, REFUSING_NODE, REBOOT, DEAD_MACHINE, ROOM_IN_VAIN = (FIRST_DEFECTS + one for one in (333, 478, 426, 50, 43))
UNPREPARED_CLAIMS = FIRST_DEFECTS + 1
DENYING_POOL, REJECTING_POOL, ONLY_THE_BAD_POOL = (FIRST_BAD_POOLS + one for one in (1, 7, 35))


def machines_in_two_steps() -> SoakPlan:
    """Return pods that each need a new machine, and come as a doubling pause would end. No seed buys so many."""
    times = 20, 400, 1100, 2400, 4900, 5100
    wishes = tuple(Wish(f"pod{index}", "Pod", gpus=MACHINE_GPUS, has_claims=True) for index in range(len(times)))
    steps = tuple(Step(time, "submit", wish.name) for time, wish in zip(times, wishes, strict=True))
    defects = DefectPlan(later_machines=Defect(TWO_STEPS, 30))
    settings = (("DRA_LEASE_SECONDS", "90"),)
    return SoakPlan(FIRST_DEFECTS, (), (), wishes, steps, machines=len(times), settings=settings, defects=defects)


def plan_of(seed: int | None) -> SoakPlan:
    return machines_in_two_steps() if seed is None else soak_plan(seed)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("seed", "defect"),
    [
        (NO_GPUS, "offers no GPUs"),
        (REFUSING_NODE, "denies Bindings"),
        (REBOOT, "reboots"),
        (DEAD_MACHINE, "dies"),
        (ROOM_IN_VAIN, "denies Bindings"),
        (UNPREPARED_CLAIMS, "prepares no claims"),
        (None, TWO_STEPS),
        (DENYING_POOL, "denies Bindings"),
        (REJECTING_POOL, "rejects pods"),
        (ONLY_THE_BAD_POOL, "denies Bindings"),
    ],
)
def test_the_invariants_hold(seed: int | None, defect: str) -> None:
    outcome = play(plan_of(seed))

    assert outcome.violation is None
    assert outcome.counts[f"defect: {defect}"]


@pytest.mark.long
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("plant", "seed", "invariant", "text"),
    [
        ("no-deadline", NO_GPUS, "paid", "has run no pod"),
        ("kept-dead", DEAD_MACHINE, "paid", "has run no pod"),
        ("same-node", REFUSING_NODE, "blocked", "gang0 has waited"),
        ("same-pool", DENYING_POOL, "blocked", "gang1 has waited"),
        ("same-pool", REJECTING_POOL, "blocked", "gang0 has waited"),
        ("false-room", ROOM_IN_VAIN, "blocked", "job2 has waited"),
        ("restored-taint", NO_GPUS, "paid", "is sound, and is given up"),
        ("never-started", UNPREPARED_CLAIMS, "blocked", "has waited"),
        ("kept-failure", None, "blocked", "pod5 has waited"),
    ],
)
def test_a_planted_fault_breaks_an_invariant(plant: str, seed: int | None, invariant: str, text: str) -> None:
    with PLANTED[plant].patched():
        violation = play(plan_of(seed)).violation

    assert violation is not None
    assert (violation.invariant, text in violation.text) == (invariant, True), violation


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("kind", [ODD_MODEL, TAINTED_GPUS, LOSES_POOL, FOREIGN_TAINT, FEW_GPUS])
def test_machines_that_refuse_their_pod_are_given_up_with_a_doubling_pause(kind: str) -> None:
    wishes = (Wish("pod", "Pod", gpus=MACHINE_GPUS, has_claims=True, model=MACHINE.model),)
    defects, settings = DefectPlan(machines=(Defect(kind),) * 2), (("DRA_LEASE_SECONDS", "90"),)
    steps = (Step(20, "submit", "pod"),)

    outcome = play(SoakPlan(FIRST_DEFECTS, (), (), wishes, steps, machines=1, settings=settings, defects=defects))

    assert outcome.violation is None
    first, second, third = times_of("buy", outcome.history)[:3]
    # Missing devices are counted at once, so their pause is over when the machine goes.
    pauses = (0, 0) if kind == FEW_GPUS else (300, 600)
    assert (second - first, third - second) == pytest.approx([1000 + pause for pause in pauses], abs=100)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("has_dra", [True, False])
@pytest.mark.parametrize(("gpus", "purchases"), [(1, 1), (MACHINE_GPUS, 2)])
def test_a_kept_machine_with_too_few_gpus_serves_the_next_pod_or_makes_way(
    gpus: int, purchases: int, *, has_dra: bool
) -> None:
    wishes = Wish("first", "Pod", gpus=MACHINE_GPUS), Wish("next", "Pod", gpus=gpus)
    steps = Step(20, "submit", "first"), Step(120, "cancel", "first"), Step(1200, "submit", "next")
    defects, settings = DefectPlan(machines=(Defect(FEW_GPUS),), has_dra=has_dra), (("DRA_LEASE_SECONDS", "90"),)
    plan = SoakPlan(FIRST_DEFECTS, (), (), wishes, steps, machines=1, settings=settings, defects=defects)

    with patch("dra_soak.outside.node_pool", pool_that_keeps_nodes):
        outcome = play(plan)

    assert outcome.violation is None
    history = outcome.history
    started = next(time for time, event in history if isinstance(event, Bound) and event.pod.startswith("next"))
    assert started < min(times_of("mend", history))
    assert started < 1200 + WaitKind.EMPTY_BAD_NODE.seconds + 200
    assert sum(time < started for time in times_of("buy", history)) == purchases


def pool_that_keeps_nodes(*arguments, **named) -> dict:
    pool = node_pool(*arguments, **named)
    pool["spec"]["disruption"]["consolidateAfter"] = "Never"
    return pool


def with_unprepared_machines(wish: Wish, defects: DefectPlan, limit: int) -> SoakPlan:
    steps, settings = (Step(20, "submit", wish.name),), (("DRA_LEASE_SECONDS", "90"),)
    return SoakPlan(FIRST_DEFECTS, (), (), (wish,), steps, machines=limit, settings=settings, defects=defects)


def times_of(verb: str, history: list) -> list[float]:
    return [time for time, event in history if isinstance(event, Acted) and event[0] == verb]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("kind", "limit"), [("Job", 1), ("Deployment", 3)])
def test_a_machine_that_does_not_start_its_pod_is_replaced_after_the_back_off(kind: str, limit: int) -> None:
    wish = Wish("work", kind, gpus=MACHINE_GPUS, has_claims=True)

    outcome = play(with_unprepared_machines(wish, DefectPlan(machines=(Defect(UNPREPARED),)), limit))

    assert outcome.violation is None
    (first, second), returned = times_of("buy", outcome.history)[:2], times_of("give back", outcome.history)[0]
    assert (returned - first, second - first) == pytest.approx([1900, 2200], abs=100)


def test_pods_that_start_nowhere_cost_one_more_machine() -> None:
    wish = Wish("work", "Deployment", gpus=MACHINE_GPUS // 2, size=2, has_claims=True)
    plan = with_unprepared_machines(wish, DefectPlan(later_machines=Defect(UNPREPARED)), 5)

    # The judge takes the machines for bad, and would end the play at the first that is kept.
    with patch("dra_soak.checker.bounded_waits.BoundedWaits._overdue", lambda _: ()):
        history = play(plan._replace(steps=(*plan.steps, Step(4_400, "cancel", "work")))).history

    assert sum(time < 4_400 for time in times_of("buy", history)) == 2


def test_a_deadline_that_no_reboot_survives_is_found() -> None:
    plan = soak_plan(REBOOT)

    violation = play(plan._replace(settings=(*plan.settings, ("DRA_REGISTRATION_TIMEOUT_SECONDS", "240")))).violation

    assert violation is not None
    assert "is sound, and is given up" in violation.text


def test_the_first_seeds_draw_each_defect_with_the_default_settings() -> None:
    plans = [soak_plan(seed) for seed in range(FIRST_DEFECTS, FIRST_DEFECTS + 100)]

    assert {name for plan in plans for name, _ in plan.settings} == {"DRA_LEASE_SECONDS"}
    assert len({defect.kind for plan in plans for _, defect in plan.defects.nodes}) == 6
    assert len({defect.kind for plan in plans for defect in plan.defects.machines}) == 18
