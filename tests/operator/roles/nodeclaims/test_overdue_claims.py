"""The gauge from which the alert knows of NodeClaims that wait too long."""

import pytest

from dra_cases.fleet import BORN, NOW, Fleet
from dra_operator.metrics import REGISTRY
from dra_operator.roles.nodeclaims.overdue_claims import show_overdue
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.nodeclaims import NodeClaimSituation, NodeSlices
from dra_scheduling.nodeclaims.decision_annotations import OF_NO_USE, DecisionRecord


@pytest.mark.parametrize(("reason", "since", "count"), [(OF_NO_USE, BORN, 1), (OF_NO_USE, NOW, 0), ("Empty", BORN, 0)])
def test_a_node_that_was_given_up_long_ago_is_overdue(reason: str, since: str, count: int) -> None:
    fleet, record = Fleet(), DecisionRecord(reason=reason, message="", since=since, node_claims=("claim-a",))
    fleet.node("a", notes={DISRUPTION: record.text})
    at = NodeClaimSituation(claim=fleet.claim_of("a"), nodes=(), slices=NodeSlices(), now=NOW)

    show_overdue([at.claim], lambda _: at)

    assert REGISTRY.get_sample_value("dra_scheduler_overdue_nodeclaims", {"awaited": "Removal"}) == count
