"""The invariants about waiting and last retries: each holds in a small plan, and a planted fault breaks it."""

import pytest

from dra_builders.manifests import HOSTNAME
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_scheduling.charges.user_shares import UserShares
from dra_soak.plans import FIRST_MIXED, SoakPlan, Storm, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play
from dra_soak.storage.storage_plans import OWN, PREMADE, Mount, StoragePlan

NODES = (NodeSet("n0", 4, has_dra=True), NodeSet("n1", 4, has_dra=True))
SETTINGS = (("DRA_LEASE_SECONDS", "90"), ("DRA_RESERVATION_SECONDS", "30"))
LARGE = Wish("large", "Gang", gpus=4, size=2, run_time=100)
SMALL = Wish("small", "Stream", size=10, every=400, run_time=600)


def plan(*wishes: Wish, steps: tuple[Step, ...] = ()) -> SoakPlan:
    submits = (Step(20 + 10 * index, "submit", one.name) for index, one in enumerate(wishes))
    return SoakPlan(FIRST_MIXED, NODES, (), wishes, (*submits, *steps), settings=SETTINGS)


CASES = {
    "deadlock": (
        "closed-to-children",
        plan(Wish("spark", "Spark", head_gpus=1, warm_up=100, run_time=100), LARGE),
    ),
    "starve": ("no-reservation", plan(SMALL, LARGE)),
    "waste": (
        "no-lending",
        plan(
            Wish("long", "Pod", run_time=900),
            LARGE,
            SMALL._replace(size=2, every=100, priority="low"),
            steps=(Step(150, "cancel", "small"),),
        ),
    ),
    "invert": ("no-victims", plan(Wish("low", "Deployment", priority="low", gpus=4, size=2), LARGE)),
    "share": (
        "quota-only",
        plan(Wish("first", "Deployment", "a", gpus=4, size=2), Wish("second", "Pod", "b", gpus=4))._replace(
            queues=(QueueSet("a", 0), QueueSet("b", 0))
        ),
    ),
    "failure": ("last-retry", plan(Wish("job", "Job", retries=0), steps=(Step(60, "taint", "job"),))),
}


@pytest.mark.parametrize("invariant", CASES)
def test_a_planted_fault_breaks_an_invariant_that_holds_without_it(invariant: str) -> None:
    plant, case = CASES[invariant]
    assert play(case).violation is None

    with PLANTED[plant].patched():
        violation = play(case).violation

    assert violation is not None
    assert violation.invariant == invariant, violation


def test_a_flood_that_goes_first_by_its_age_is_found(monkeypatch) -> None:
    users = enumerate(["ann"] * 4 + ["bob"])
    case = plan(*(Wish(f"p{index}", "Pod", "team", run_time=100 + 60 * index, user=user) for index, user in users))
    case = case._replace(nodes=(NodeSet("n", 2, has_dra=True),), queues=(QueueSet("team", 2, fair_by="user"),))
    assert play(case).violation is None

    monkeypatch.setattr(UserShares, "dominant", lambda *_: (0.0, ""))
    assert play(case).violation.invariant == "turn"


def test_a_wait_counts_from_the_end_of_a_fault_and_its_aftermath() -> None:
    plant, case = CASES["invert"]
    with PLANTED[plant].patched():
        violation = play(case._replace(storms=(Storm(25, 100, ("late",), 0.05),))).violation

    assert violation.invariant == "invert"
    assert violation.text.endswith("since 365s")


@pytest.mark.parametrize(("second_disk", "broken"), [("n1", "invert"), ("n0", None)])
def test_a_job_with_volumes_is_owed_victims_where_it_can_mount_them(second_disk: str, broken: str | None) -> None:
    plant, case = CASES["invert"]
    storage = StoragePlan((Mount("large", OWN, PREMADE),), ((HOSTNAME, "n0"), (HOSTNAME, second_disk)))
    with PLANTED[plant].patched():
        violation = play(case._replace(storage=storage)).violation

    assert (violation and violation.invariant) == broken


def test_the_mixed_seeds_have_all_that_the_mixed_histories_have() -> None:
    plans = [soak_plan(seed) for seed in range(FIRST_MIXED, FIRST_MIXED + 60)]
    wishes = [wish for one in plans for wish in one.wishes]

    assert {"Spark", "Notebook", "Stream"} <= {one.kind for one in wishes}
    assert {(0.25, False), (0.5, True)} <= {(one.gpus, one.is_mig) for one in wishes}
    assert any(one.in_one_rack for one in wishes)
    assert {"die", "taint", "driver", "terminate"} <= {step.verb for one in plans for step in one.steps}
    assert {dict(one.settings)["DRA_EVICTION_BRAKE"] for one in plans} == {"true", "false"}


def test_no_edit_makes_a_seed_last_for_days() -> None:
    assert max(one.time for seed in range(13_001_000, 13_001_060) for one in soak_plan(seed).steps) < 3 * 3600
