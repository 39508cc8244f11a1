"""The rules about chores hold across crashes, and the checker finds each fault that breaks them."""

import pytest

from dra_histories.checker.events import ModelTerms, NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_soak.chores.chore_plans import EMPTY_NODE, FIRST_CHORES, MODEL, OMIT, PATCH, SHORT_PATCH, TYPO
from dra_soak.plans import FIRST_MIXED, REBOOT, Blow, SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play

NODES = tuple(NodeSet(name, 4, has_dra=True, model=MODEL) for name in ("n0", "n1"))
OWNER, OTHER = QueueSet("a", 4, models=(ModelTerms(MODEL, 4),)), QueueSet("b", 0, models=(ModelTerms(MODEL, 0, 8, ""),))
JOB, LATE = Wish("job", "Job", "a", size=4), Wish("late", "Deployment", "b", gpus=2, size=2)


def plan(nodes, queues, wishes, steps, *blows: Blow, machines: int = 0) -> SoakPlan:
    first = (Step(20 + index, "submit", one.name) for index, one in enumerate(wishes) if one.name != LATE.name)
    settings = (("DRA_LEASE_SECONDS", "60"),)
    return SoakPlan(0, nodes, queues, wishes, (*first, *steps), blows=blows, machines=machines, settings=settings)


def reboot(time: int) -> Blow:
    """Return the death of all replicas at this time: a blow that no write meets falls after 30 seconds."""
    return Blow(time - 30, REBOOT, "/nothing", 0, 1)


def after_mistake(verb: str, until: int = 120) -> SoakPlan:
    steps = Step(0, PATCH, "a", 4), Step(30, verb, "a", 4), Step(50, "submit", "late"), Step(until, PATCH, "a", 4)
    return plan(NODES[:1], (OWNER, OTHER), (JOB, LATE), steps, reboot(40))


FORCED = plan(
    NODES[:1],
    (),
    (Wish("job", "Pod", gpus=4, linger=190), LATE._replace(queue="")),
    (Step(30, "force", "job"), Step(50, "submit", "late")),
    reboot(40),
)
STALE = plan(
    NODES,
    (),
    (Wish("gang", "Gang", gpus=4, size=2, ignores_disruptions=True),),
    (Step(30, EMPTY_NODE, "gang", 200),),
    Blow(85, "kill", "/eviction", 1, 1),
)
DRIFTED = plan(
    (),
    (),
    (Wish("job", "Pod"), Wish("late", "Pod")),
    (Step(40, "drift"), Step(430, "submit", "late")),
    Blow(39, "kill", "/nodes/", 0, 1),
    machines=2,
)
# With the invariants about waiting: only the kept definition gives the late job its right to reclaim.
BORROWED = after_mistake(SHORT_PATCH, 700)._replace(
    seed=FIRST_MIXED, wishes=(JOB._replace(queue="b", retries=20), LATE._replace(queue="a"))
)
DRAINED = plan(
    NODES,
    (QueueSet("a", 4), QueueSet("b", 4)),
    (Wish("sweep", "Job", "b", size=4, ignores_disruptions=True), Wish("web", "Deployment", "a", gpus=2)),
    (Step(30, EMPTY_NODE, "web", 100),),
)
PLANS = {
    "no definition": (BORROWED, {"recorded: Reclaim": 4}),
    "typo": (after_mistake(TYPO), {"evictions": 0}),
    "no quota": (after_mistake(OMIT), {"evictions": 0}),
    "forced": (FORCED, {"cool-downs": 1}),
    "stale": (STALE, {"recorded: NodeDrained": 1, "recorded: Stale": 1, "fault: kill": 1}),
    "drifted": (DRIFTED, {"evictions": 0, "fault: kill": 1}),
    "drained": (DRAINED, {"recorded: NodeDrained": 1, "recorded: MissingNodes": 2}),
}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", PLANS)
def test_the_invariants_hold(name: str) -> None:
    case, counted = PLANS[name]

    outcome = play(case)

    assert outcome.violation is None
    assert {what: outcome.counts[what] for what in counted} == counted


@pytest.mark.parametrize(
    ("plant", "name", "invariant", "text"),
    [
        ("forgotten-queue", "no definition", "invert", "waits, though it may evict"),
        ("forgotten-queue", "no quota", "right", "within its quota"),
        ("forgotten-cooldown", "forced", "cooldown", "gets a GPU of job"),
        ("forgotten-cause", "stale", "record", "it went for Stale"),
        ("half-closed", "drifted", "retire", "closed or should be"),
        ("false-record", "drained", "record", "it went for MissingNodes"),
        ("no-record", "drained", "record", "no record has it"),
        ("off-the-list", "drained", "right", "not on the list"),
    ],
)
def test_a_planted_fault_breaks_an_invariant(plant: str, name: str, invariant: str, text: str) -> None:
    with PLANTED[plant].patched():
        violation = play(PLANS[name][0]).violation

    assert violation is not None
    assert (violation.invariant, text in violation.text) == (invariant, True), violation


def test_each_seed_has_all_chores_and_the_default_settings() -> None:
    for one in map(soak_plan, range(FIRST_CHORES, FIRST_CHORES + 20)):
        assert {step.verb for step in one.steps} > {EMPTY_NODE, SHORT_PATCH, PATCH, "cheapen", "drift", "force"}
        assert [name for name, _ in one.settings] == ["DRA_LEASE_SECONDS"]
