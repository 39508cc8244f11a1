"""Plans in which an administrator uses the queues' policies and plans maintenance, beside services and other work."""

from collections.abc import Callable

from dra_histories.maintenance_plans import with_maintenance
from dra_histories.move_plans import with_move_terms
from dra_histories.pause_plans import with_pauses
from dra_histories.plans import Plan
from dra_histories.run_time_plans import with_run_times
from dra_histories.user_plans import with_users

FIRST_DAY_TWO = 13_000_000
FEATURES: list[Callable[[Plan, int], Plan]] = [
    with_users,
    with_pauses,
    with_run_times,
    with_maintenance,
    with_move_terms,
]
"""Each adds to a plan, of the histories or the soak, by dice of its own. It leaves some seeds as they are."""


def with_day_two(plan: Plan, seed: int) -> Plan:
    if seed < FIRST_DAY_TWO:
        return plan
    for add in FEATURES:
        plan = add(plan, seed)
        plan = plan._replace(steps=tuple(sorted(plan.steps, key=lambda one: one.time)))
    return plan
