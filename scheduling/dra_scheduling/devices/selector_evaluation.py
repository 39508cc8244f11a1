"""All expressions of a pod put to the devices of a pool at once, as far as time allows."""

from collections.abc import Sequence

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.devices.evaluation_budget import EvaluationBudget
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.devices.selections import DeviceCriteria

CRITERIA_AT_ONCE = 64
"""More together could make a slice forget answers before they are used."""


def learn(pool: PoolOnNode, wishes: Sequence[DeviceCriteria], pace: EvaluationBudget) -> bool:
    """Find out what the criteria select of the devices; return whether there was time for it.

    Slice by slice, so that the views of its devices serve all expressions. What was found out is kept in any case.
    """
    if all(map(pool.knows, wishes)):
        return True
    new = [criteria for criteria in wishes if not pool.knows(criteria)]
    for first in range(0, len(new), CRITERIA_AT_ONCE):
        some = new[first : first + CRITERIA_AT_ONCE]
        _evaluate(pool, some, pace)
        if pace.was_late:
            return False
        for criteria in some:
            pool.verdict(criteria)
    return True


def _evaluate(pool: PoolOnNode, all_criteria: Sequence[DeviceCriteria], pace: EvaluationBudget) -> None:
    selections = dict.fromkeys(criteria.selection for criteria in all_criteria)
    for slice_view in pool.slice_views:
        views = slice_view.indexed_slice.views()
        for selection in selections:
            chosen = slice_view.visible
            for program in selection.programs:
                chosen &= slice_view.indexed_slice.learn(program, chosen, views, pace)[0]


keep_old_names(__name__)
