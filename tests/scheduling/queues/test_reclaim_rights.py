"""Who may reclaim, how much, and from whom first."""

import pytest

from dra_cases.queue_tables import Units, nano, queue, table_of, tree_of
from dra_scheduling.model.crds.queues import QueueResource, QueueResources
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.queue_order import in_victim_order
from dra_scheduling.queues.reclaim_rights import Reclaimer, ReclaimRights, VictimCharge


def answers(table: ShareTable, demand: Units, *victims: Units) -> list[str]:
    """What queue r is told as it takes these victims from queue v."""
    tally = ReclaimRights(table, Reclaimer(queue="r", demand=nano(demand)), frozenset("v")).tally()
    refusals = [tally.take(VictimCharge(queue="v", amounts=nano(one))) for one in victims]
    return [one.reason if one else "yes" for one in refusals]


@pytest.mark.parametrize(
    ("held", "asked", "answer"),
    [(0, 1, "yes"), (1, 1, "yes"), (2, 1, "yes"), (2, 2, "OverFairShare"), (4, 1, "OverFairShare")],
)
def test_a_queue_reclaims_up_to_its_fair_share(held: int, asked: int, answer: str) -> None:
    """X4 of KAI's tables."""
    table = table_of(tree_of(queue("r"), queue("v")), 6, {"r": held, "v": 6 - held}, {"r": 9, "v": 9})

    assert answers(table, asked, 1) == [answer]


def test_only_the_last_victim_takes_a_queue_below_its_share() -> None:
    table = table_of(tree_of(queue("r"), queue("v")), 8, {"v": 8}, {"r": 3})

    assert answers(table, 3, 2, 2, 2) == ["yes", "yes", "WithinFairShare"]


@pytest.mark.parametrize(("quota", "second"), [(0, "WithinQuota"), (4, "yes")])
def test_no_victim_is_taken_that_could_reclaim_in_return(quota: int, second: str) -> None:
    table = table_of(tree_of(queue("r", quota), queue("v", 2)), 10, {"v": 9}, {"r": 4})

    assert answers(table, 4, 2, 7) == ["yes", second]


@pytest.mark.parametrize(("cores", "answer"), [(100, "WithinQuota"), (4, "yes")])
def test_cpu_above_quota_costs_devices_only_if_cpu_is_short(cores: int, answer: str) -> None:
    terms = QueueResources(gpu=QueueResource(2, -1, 1), cpu=QueueResource(0, -1, 1))
    job = {"gpu": 2, "cpu": 4}
    tree = tree_of(queue("r", 2), queue("v", resources=terms))

    assert answers(table_of(tree, {"gpu": 4, "cpu": cores}, {"v": job}, {"r": job}), job, job) == [answer]


def test_a_queue_does_not_pay_for_its_sibling_because_cpu_is_short() -> None:
    job = {"gpu": 2, "cpu": 4}
    tree = tree_of(queue("r", 2), queue("d", 2), queue("d/v", 2), queue("d/w"))

    assert answers(table_of(tree, {"gpu": 4, "cpu": 8}, {"v": job, "w": job}, {"r": job}), job, job) == ["WithinQuota"]


def test_the_pods_of_a_deleted_queue_have_no_quota() -> None:
    assert answers(table_of(tree_of(queue("r")), 2, {"v": 2}, {"r": 2}), 2, 1, 1) == ["yes", "yes"]


def test_victims_come_from_the_department_and_then_the_queue_that_is_furthest_over() -> None:
    tree = tree_of(queue("d", 2), queue("d/a", 1), queue("d/b", 1), queue("c", 2), queue("r", 4))
    table = table_of(tree, 8, {"a": 3, "b": 2, "c": 3}, {"r": 4})

    order = in_victim_order(table, {"a": "aaa", "b": "bb", "c": "ccc"}, lambda _: nano(1))

    assert "".join(order) == "abacbcac"


@pytest.mark.parametrize(("held", "answer"), [(4, "yes"), (5, "WithinFairShare")])
def test_a_whole_job_is_spared_if_its_surplus_brings_its_queue_to_its_share(held: int, answer: str) -> None:
    table = table_of(tree_of(queue("r", 4), queue("v")), 8, {"v": 8}, {"r": 4})
    tally = ReclaimRights(table, Reclaimer(queue="r", demand=nano(4)), frozenset("v")).tally()

    refusal = tally.take_sparingly(VictimCharge(queue="v", amounts=nano(held), surplus=nano(held - 1)))

    assert (refusal.reason if refusal else "yes") == answer
