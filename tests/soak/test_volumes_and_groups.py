"""Volumes, forced deletions and the groups of Kubernetes and Kueue: small plans hold, and planted faults do not."""

import pytest

from dra_builders.manifests import HOSTNAME
from dra_builders.storage_manifests import ZONE
from dra_histories.checker.events import NodeSet
from dra_histories.plans import KUBERNETES, KUEUE, Step, Wish
from dra_soak.plans import FIRST_FULL, SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play
from dra_soak.storage.storage_plans import EPHEMERAL, OWN, PREMADE, PROVISIONER_VERBS, SHARED, Mount, StoragePlan
from dra_soak.story_site import STEADY

NODES = (NodeSet("n0", 4, has_dra=True), NodeSet("n1", 4, has_dra=True))
SETTINGS = (("DRA_LEASE_SECONDS", "90"),)


def plan(*wishes: Wish, steps: tuple[Step, ...] = (), storage: StoragePlan | None = None) -> SoakPlan:
    submits = (Step(5 + 3 * index, "submit", one.name) for index, one in enumerate(wishes))
    return SoakPlan(FIRST_FULL, NODES, (), wishes, (*submits, *steps), settings=SETTINGS, storage=storage)


# The gang's volumes go to zone-b, since zone-a is full. A node attaches two, so `late` has to wait for `local` to end.
# Then the gang loses a member, whose replacement has to wait for its zone.
VOLUMES = plan(
    Wish("gang", "Gang", size=2),
    Wish("local", "Deployment", size=2),
    Wish("late", "Pod"),
    steps=(
        Step(4, "exhaust", "zone-a", 3),
        Step(25, "cancel", "local"),
        Step(26, "cordon", "n1"),
        Step(26, "delete", "gang"),
        Step(45, "uncordon", "n1"),
    ),
    storage=StoragePlan(
        (Mount("gang", OWN), Mount("local", EPHEMERAL, PREMADE), Mount("late", SHARED)),
        ((HOSTNAME, "n0"), (ZONE, "zone-a"), (ZONE, "zone-b")),
        attach_limit=2,
    ),
)._replace(settings=(*SETTINGS, *STEADY.items()))
# Each node attaches one volume, and takes 20 seconds to detach it.
DETACHING = plan(
    Wish("low", "Job", priority="low", size=2),
    Wish("urgent", "Pod"),
    storage=StoragePlan((Mount("low", OWN), Mount("urgent", OWN)), attach_limit=1, seconds=20),
)._replace(steps=(Step(5, "submit", "low"), Step(60, "submit", "urgent")))
FORCED = plan(Wish("all", "Deployment", gpus=4, size=2), steps=(Step(15, "force", "all"),))
BLOCKER = Wish("blocker", "Pod", gpus=4)
NATIVE = plan(BLOCKER, Wish("gang", "Gang", gpus=4, size=2, source=KUBERNETES), steps=(Step(15, "cancel", "blocker"),))
# Room comes while the Workload is evicted and its pods are still there.
ADMITTED = plan(
    BLOCKER,
    Wish("gang", "Gang", gpus=4, size=2, source=KUEUE),
    steps=(Step(12, "take back", "gang", 30), Step(30, "cancel", "blocker"), Step(50, "admit", "gang")),
)
URGENT = plan(Wish("pod", "Pod", priority="low", gpus=4, source=KUEUE), Wish("urgent", "Gang", gpus=4, size=2))

CASES = {
    "any-zone": (VOLUMES, "volume", "does not reach"),
    "no-provisioning": (VOLUMES, "volume", "is bound before its claim"),
    "taken-volume": (VOLUMES, "volume", "is given to"),
    "no-attach-limit": (VOLUMES, "volume", "over its attach limit"),
    "no-cooldown": (FORCED, "cooldown", "deleted by force"),
    "no-min-count": (NATIVE, "part", "never decided"),
    "split-workload": (ADMITTED, "part", "never decided"),
    "unadmitted": (ADMITTED, "admitted", "is not admitted"),
    "kueue-victim": (URGENT, "right", "for Kueue to decide"),
}
SLOW_CASES = {
    "no-readmission": (ADMITTED, "waste", "gang waits"),
    "kept-attachment": (VOLUMES, "waste", "late waits"),
}


def assert_breaks(plant: str, case: SoakPlan, invariant: str, text: str) -> None:
    with PLANTED[plant].patched():
        violation = play(case).violation

    assert violation is not None
    assert (violation.invariant, text in violation.text) == (invariant, True), violation


@pytest.mark.parametrize(
    ("case", "counted"),
    [
        (VOLUMES, {"volumes: provisioned": 4, "volumes: premade": 2}),
        (DETACHING, {"evictions": 1}),
        (FORCED, {"cool-downs": 1}),
        (NATIVE, {"binds": 3 + 8}),
        (ADMITTED, {"kueue: re-admissions": 1, "kueue: binds": 2}),
        (URGENT, {"kueue: binds": 1, "evictions": 0}),
    ],
    ids=["volumes", "detaching", "forced", "native", "admitted", "urgent"],
)
def test_the_invariants_hold(case: SoakPlan, counted: dict[str, int]) -> None:
    outcome = play(case)

    assert outcome.violation is None
    assert {name: outcome.counts[name] for name in counted} == counted


@pytest.mark.parametrize("plant", CASES)
def test_a_planted_fault_breaks_an_invariant(plant: str) -> None:
    assert_breaks(plant, *CASES[plant])


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("plant", SLOW_CASES)
def test_a_planted_fault_keeps_a_job_waiting(plant: str) -> None:
    assert_breaks(plant, *SLOW_CASES[plant])


def test_the_full_seeds_have_all_of_it_beside_the_rest() -> None:
    plans = [soak_plan(seed) for seed in range(FIRST_FULL, FIRST_FULL + 40)]
    mounts = {(mount.way, mount.storage_class) for one in plans if one.storage for mount in one.storage.mounts}
    sources = {(wish.source, wish.is_never_stale) for one in plans for wish in one.wishes}

    assert len(mounts) == 3 * 2
    assert {(KUEUE, False), (KUBERNETES, False), (KUBERNETES, True)} <= sources
    assert {*PROVISIONER_VERBS, "force", "take back", "admit"} <= {step.verb for one in plans for step in one.steps}
    assert any(one.storage and one.impatient and one.machines and one.storms and one.queues for one in plans)
