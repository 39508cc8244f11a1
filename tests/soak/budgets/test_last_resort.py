"""The whole operator takes borrowed GPUs back against a budget, and the checker knows a wrong deletion."""

from unittest.mock import patch

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_soak.plans import FIRST_MIXED, SoakPlan, Storm
from dra_soak.play import play

NODES = (NodeSet("n0", 4, has_dra=True), NodeSet("n1", 4, has_dra=True))
WISHES = (Wish("lent", "Deployment", "a", gpus=4, size=2, budget=2), Wish("owed", "Pod", "b", gpus=4))
STEPS = (Step(20, "submit", "lent"), Step(90, "submit", "owed"))
OWED = SoakPlan(
    FIRST_MIXED, NODES, (QueueSet("a", 4), QueueSet("b", 4)), WISHES, STEPS, settings=(("DRA_LEASE_SECONDS", "90"),)
)
FAIR_SHARE = OWED._replace(queues=(QueueSet("a", 0), QueueSet("b", 0)))
DELETED = "evictions against a budget"


async def no_write(*_) -> None:
    pass


@pytest.mark.parametrize(
    ("plan", "deleted"),
    [(OWED, 1), (OWED._replace(storms=(Storm(85, 40, ("late", "broken_watch"), 0.2),)), 1), (FAIR_SHARE, 0)],
    ids=["within quota", "in a storm", "for a fair share"],
)
def test_only_a_job_within_its_quota_gets_a_pod_deleted(plan: SoakPlan, deleted: int) -> None:
    outcome = play(plan)

    assert (outcome.violation, outcome.counts[DELETED]) == (None, deleted)


@pytest.mark.parametrize(
    ("plan", "policy", "text"),
    [(OWED, "respect", "late: owed waits"), (FAIR_SHARE, "best-effort", "against its budget, though owed is above")],
)
def test_the_other_policies_are_faults_to_the_checker(plan: SoakPlan, policy: str, text: str) -> None:
    assert text in play(plan._replace(settings=(*plan.settings, ("DRA_BUDGETS", policy)))).violation.text


def test_a_deletion_without_the_condition_is_a_fault() -> None:
    with patch("dra_operator.api.evictions.patch_status", no_write):
        assert play(OWED).violation.text.endswith("without the condition DisruptionTarget")
