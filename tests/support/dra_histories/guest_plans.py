"""Makes guests of some workloads of a plan, as if their namespaces had not opted in."""

from random import Random

from dra_histories.plans import GUEST, Plan

FIRST_GUESTS = 5_500_000
AS_GUESTS = {"Pod", "Notebook", "Stream", "Deployment", "Job"}


def with_guests(plan: Plan, seed: int) -> Plan:
    """Return the plan with most workloads that are no gangs as guests. They lose their labels for queues and quotas."""
    dice = Random(f"guests {seed}")
    chosen = {one for one in plan.wishes if one.kind in AS_GUESTS and not one.source and dice.random() < 0.7}
    wishes = (one._replace(source=GUEST, is_semi=False) if one in chosen else one for one in plan.wishes)
    return plan._replace(wishes=tuple(wishes))
