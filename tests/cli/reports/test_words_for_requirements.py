"""How messages describe the values that a label may have."""

import pytest

from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.model.crds.nodeclaims import NodeRequirement
from dra_scheduling.provisioning.hosts.refusals import conflict_refusal, values_text


@pytest.mark.parametrize(
    ("operator", "text"), [("Gt", "at least 5"), ("Gte", "at least 4"), ("Lt", "at most 3"), ("Lte", "at most 4")]
)
def test_a_bound_is_worded_rightly_for_every_operator(operator: str, text: str) -> None:
    written = NodeRequirement(key="example.com/slots", operator=operator, values=("4",))
    assert values_text(Requirement.of(written)) == text


def test_a_plan_words_a_bound_in_the_same_way() -> None:
    wanted, known = (Requirement.of(NodeRequirement(key="slots", operator=one, values=("4",))) for one in ("Gt", "Lt"))
    refusal = conflict_refusal(wanted, known)
    assert (refusal.message, refusal.details) == ("the pod requires slots at least 5", ("it has at most 3",))
