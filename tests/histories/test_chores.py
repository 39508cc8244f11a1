"""An administrator's week: the rules hold, and a scheduler that breaks any one of them is found."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.checker.removals import Removals
from dra_histories.chores.planted import CHORE_FAULTS
from dra_histories.chores.week_plans import FIRST_WEEK
from dra_histories.failures import judged
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import Plan, Step, Wish
from dra_histories.play import play
from dra_histories.world import World
from dra_scheduling.jobs.job_names import job_name
from dra_scheduling.jobs.members.membership import group_key
from dra_scheduling.model.base import OwnerReference

pytestmark = pytest.mark.long

FINDINGS = {
    "false-record": ("cause", "(Reclaim), though it is within its quota"),
    "gang-for-a-service": ("missing", "stops its gang"),
    "edit-at-its-word": ("cause", "it is within its quota"),
    "queue-not-asked": ("refused", "more non-preemptible pods than its quota"),
    "saving-for-a-day": ("saving", "is known to save"),
    "jobs-not-awaited": ("retire", "is not over"),
    "expired-for-ever": ("retire", "is still there"),
    "short-cooldown": ("forced", "which may run until"),
    "schedule-ignored": ("freeze", "forbids that"),
}
CHORES = {"drain", "uncordon", "cut", "undefine", "omit", "edit pool", "force", "restart"}


def test_the_invariants_hold_in_the_weeks_that_show_the_planted_faults():
    played = {seed: judged(plan_of(seed)) for seed in sorted({one.first_seed for one in CHORE_FAULTS.values()})}
    events = [one for history, _ in played.values() for _, one in history]

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert {one.verb for one in events if isinstance(one, ev.Acted)} >= CHORES
    assert {one.reason for one in events if isinstance(one, ev.Removes)} >= {ev.UNDERUTILIZED, ev.DRIFTED, ev.EXPIRED}
    assert {one.reason for one in events if isinstance(one, ev.Evicted)} >= {ev.MISSING_NODES, ev.NODE_DRAINED}


def test_an_expired_node_goes_if_its_replica_can_come_back_as_a_borrower():
    assert judged(plan_of(FIRST_WEEK + 296))[1] == []


@pytest.mark.parametrize("name", CHORE_FAULTS)
def test_a_planted_fault_is_found(name):
    fault, (invariant, text) = CHORE_FAULTS[name], FINDINGS[name]

    with fault.patched():
        found = {one.invariant: one.text for one in judged(plan_of(fault.first_seed))[1]}

    assert text in found.get(invariant, ""), found


PLACE = ev.Held(places=(ev.Place("old", "a", 1),))
OTHER = (900, ev.Created("other", "job", "other", 1)), (900, ev.Nominated("other", "old"))
LATE_BINDS = {
    "a new pod": ([], True),
    "promised in time": ([(900, ev.Nominated("late", "old"))], False),
    "promised too late": ([(1500, ev.Nominated("late", "old"))], True),
    "promised another node": ([(900, ev.Nominated("late", "other"))], True),
    "a withdrawn promise": ([(900, ev.Nominated("late", "old")), (950, ev.Nominated("late"))], True),
    "just after a promise to another pod": ([*OTHER, (1750, ev.Bound("other", "old"))], False),
    "long after that": ([*OTHER, (1600, ev.Bound("other", "old"))], True),
    "beside a held place": ([(1500, PLACE)], False),
    "long after a held place": ([(1500, PLACE), (1600, ev.Held())], True),
    "beside a hold for nobody": ([(1500, ev.Held(places=(ev.Place("old"),)))], True),
}


@pytest.mark.parametrize(("between", "is_wrong"), LATE_BINDS.values(), ids=LATE_BINDS)
def test_an_expired_node_takes_a_pod_only_by_an_earlier_promise_or_while_it_holds_a_place(between, is_wrong):
    template, books, found = ev.Template(expire_after=1000), Books(), []
    start = ev.Upkeep(template), ev.Bought("old", 0, 1.0, template, ()), ev.NodeSet("old", 4)
    start += ev.Submitted("job"), ev.Created("late", "job", "job", 1)
    removals = Removals(books)

    for books.now, event in (*((0, one) for one in start), *between, (1800, ev.Bound("late", "old"))):
        found += (*removals.overdue(), *removals.see(event))
        books.add(event)

    assert found == [("retire", "late is bound to old, which is closed or should be")] * is_wrong


@pytest.mark.parametrize(
    ("name", "priority", "quota", "is_overdue"),
    [("next", 100, 1, False), ("next", 100, 2, True), ("next", 50, 1, True), ("chat", 100, 1, True)],
    ids=["ahead in line", "quota for both", "preemptible", "an equal replica"],
)
def test_an_expired_node_may_stay_only_for_a_waiting_pod_that_would_take_its_quota(name, priority, quota, is_overdue):
    template, books = ev.Template(expire_after=1000), Books()
    start = ev.Upkeep(template), ev.Bought("old", 0, 1.0, template, ()), ev.NodeSet("old", 4), ev.QueueSet("a", quota)
    start += ev.Submitted("chat", "a", 100, is_service=True), ev.Submitted("next", "a", priority)
    start += ev.Created("runs", "chat", "runs", 1), ev.Bound("runs", "old"), ev.Created("waits", name, "waits", 1)
    for event in start:
        books.add(event)

    books.now = 2000

    assert bool(list(Removals(books).overdue())) == is_overdue


def test_a_forced_deletion_that_wakes_no_pod_is_stored_before_a_restart():
    steps = Step(0, "submit", "slow"), Step(100, "force", "slow"), Step(101, "restart", number=15)
    slow = Wish("slow", "Job", "a", gpus=4, linger=230)

    history = play(Plan((ev.NodeSet("n0", 4, has_dra=True),), (ev.QueueSet("a", 4),), (slow,), steps, rest_seconds=500))

    assert [time for time, one in history if isinstance(one, ev.Bound)] == [0, 345]


def test_no_nodes_are_planned_again_and_again_for_a_pod_that_awaits_a_forced_deletion():
    steps = Step(0, "submit", "slow"), Step(100, "force", "slow")
    slow, worlds = Wish("slow", "Deployment", "a", gpus=4, linger=230), set()

    history = play(
        Plan((ev.NodeSet("n0", 4, has_dra=True),), (ev.QueueSet("a", 4),), (slow,), steps, machines=1), worlds.add
    )

    assert [(time, one.node) for time, one in history if isinstance(one, ev.Bound)] == [(0, "n0"), (345, "n0")]
    assert sum(what == "a plan of nodes" for _, what in worlds.pop().work) <= 5


def test_a_drifted_node_is_replaced_only_once_no_job_has_reserved_the_limits_of_its_pool():
    wishes = (
        Wish("train", "Pod", "a", gpus=2),
        Wish("chat", "Deployment", "a", size=2),
        Wish("next", "Pod", "a", gpus=4),
    )
    steps = [Step(100 * index, "submit", one.name) for index, one in enumerate(wishes)]
    steps += Step(1500, "edit pool"), Step(3000, "cancel", "next")

    history = play(Plan((), (ev.QueueSet("a", 8),), wishes, steps, machines=2, upkeep=ev.Upkeep(), rest_seconds=500))

    assert [(time > 3000, one.reason) for time, one in history if isinstance(one, ev.Removes)] == [(True, ev.DRIFTED)]


def test_a_job_that_is_gone_is_still_called_by_its_name():
    job = World({}, ()).save({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "sweep"}})["metadata"]
    group = group_key("default", OwnerReference(name=job["name"], uid=job["uid"]))

    assert job_name(group, None).short == "job sweep"
