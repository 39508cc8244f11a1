"""Plans in which jobs above their quota are put off, as in a long backlog. No other plan has that many sets of jobs."""

from contextlib import AbstractContextManager, nullcontext
from random import Random
from unittest.mock import patch

from dra_histories.plans import Plan
from dra_scheduling.cycle import search_policy

FIRST_PUT_OFF = 50_000_000


def with_further_sets(plan: Plan, seed: int) -> Plan:
    """Return a plan, of the histories or the soak, whose turns take from a few seconds to the whole minute."""
    return plan._replace(further_sets=Random(f"put off {seed}").choice([12, 30, 1000, 1000]))


def as_in_backlog(further_sets: int) -> AbstractContextManager[object]:
    """Return a context in which the scheduler acts as if so many more sets waited. Older commits put nobody off."""
    if not further_sets or not hasattr(search_policy, "FEW_SETS"):
        return nullcontext()
    return patch.object(search_policy, "FEW_SETS", search_policy.FEW_SETS - further_sets)
