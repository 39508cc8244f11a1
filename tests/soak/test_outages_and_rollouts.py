"""Services: small plans hold, and planted faults break them, in the soak and as histories."""

import pytest

from dra_histories.failures import judged
from dra_histories.plans import Plan
from dra_histories.service_cases import AT_QUOTA, BEFORE_NOTEBOOK
from dra_histories.service_plans import FIRST_SERVICES
from dra_soak.plans import SoakPlan
from dra_soak.planted import PLANTED
from dra_soak.play import play


@pytest.mark.parametrize(
    ("plant", "case", "invariant"), [("no-surge", AT_QUOTA, "rollout"), ("unsafe-service", BEFORE_NOTEBOOK, "outage")]
)
def test_a_plan_holds_but_for_a_planted_fault(plant: str, case: Plan, invariant: str) -> None:
    plan = SoakPlan(FIRST_SERVICES, case.nodes, case.queues, case.wishes, case.steps)
    plan = plan._replace(settings=(("DRA_LEASE_SECONDS", "90"),), optional_classes=case.optional_classes)

    assert play(plan).violation is None
    with PLANTED[plant].patched():
        assert play(plan).violation.invariant == invariant
        assert judged(case)[1][0].invariant == invariant
