"""One bad machine, node or driver blocks no pod, and the checker finds each fault by which it would."""

import pytest

from dra_soak.defects.defect_plans import FIRST_DEFECTS
from dra_soak.plans import soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play

NO_GPUS, REFUSING_NODE, REBOOT, DEAD_MACHINE, ROOM_IN_VAIN = (FIRST_DEFECTS + one for one in (333, 478, 426, 50, 43))


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("seed", "defect"),
    [
        (NO_GPUS, "offers no GPUs"),
        (REFUSING_NODE, "denies Bindings"),
        (REBOOT, "reboots"),
        (DEAD_MACHINE, "dies"),
        (ROOM_IN_VAIN, "denies Bindings"),
    ],
)
def test_the_invariants_hold(seed: int, defect: str) -> None:
    outcome = play(soak_plan(seed))

    assert outcome.violation is None
    assert outcome.counts[f"defect: {defect}"]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("plant", "seed", "invariant", "text"),
    [
        ("no-deadline", NO_GPUS, "paid", "has run no pod"),
        ("kept-dead", DEAD_MACHINE, "paid", "has run no pod"),
        ("same-node", REFUSING_NODE, "blocked", "gang0 has waited"),
        ("false-room", ROOM_IN_VAIN, "blocked", "job2 has waited"),
        ("restored-taint", NO_GPUS, "paid", "is sound, and is given up"),
    ],
)
def test_a_planted_fault_breaks_an_invariant(plant: str, seed: int, invariant: str, text: str) -> None:
    with PLANTED[plant].patched():
        violation = play(soak_plan(seed)).violation

    assert violation is not None
    assert (violation.invariant, text in violation.text) == (invariant, True), violation


def test_a_deadline_that_no_reboot_survives_is_found() -> None:
    plan = soak_plan(REBOOT)

    violation = play(plan._replace(settings=(*plan.settings, ("DRA_REGISTRATION_TIMEOUT_SECONDS", "240")))).violation

    assert violation is not None
    assert "is sound, and is given up" in violation.text


def test_the_first_seeds_draw_each_defect_with_the_default_settings() -> None:
    plans = [soak_plan(seed) for seed in range(FIRST_DEFECTS, FIRST_DEFECTS + 100)]

    assert {name for plan in plans for name, _ in plan.settings} == {"DRA_LEASE_SECONDS"}
    assert len({defect.kind for plan in plans for _, defect in plan.defects.nodes}) == 5
    assert len({defect.kind for plan in plans for defect in plan.defects.machines}) == 12
