"""What PodDisruptionBudgets allow, counted over a whole set of victims."""

from collections import Counter
from collections.abc import Iterable

from dra_scheduling.model.evictions import PodDisruptionBudget
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.topology.pod_selectors import is_covered
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState


class Budgets:
    """The budgets of a cluster during one search."""

    def __init__(self, occupants: Occupants) -> None:
        self._occupants = occupants
        self._by_namespace: dict[str, list[PodDisruptionBudget]] = {}
        for key, budget in sorted(occupants.cluster.budgets.items()):
            self._by_namespace.setdefault(key.namespace, []).append(budget)
        self._victims = tuple(occupants.cluster.placements.plans.victims) if self._by_namespace else ()
        self._covering: dict[Occupant, list[PodDisruptionBudget]] = {}
        self._left: dict[ObjectKey, int] = {}

    def violations(self, victims: Iterable[Occupant]) -> dict[Occupant, str]:
        """Return the victims whose eviction, in this order, the API server would refuse, each with the reason."""
        found: dict[Occupant, str] = {}
        if not self._by_namespace:
            return found
        used = Counter[ObjectKey]()
        for one in victims:
            budgets = self._budgets_of(one) if one.standing.state is OccupantState.RUNNING else []
            for budget in budgets:
                used[budget.key] += 1
                if used[budget.key] > self._allowed(budget):
                    found[one] = f"protected by PodDisruptionBudget {budget.key}"
            if len(budgets) > 1:
                found[one] = f"covered by several PodDisruptionBudgets ({', '.join(str(b.key) for b in budgets)})"
        return found

    def _budgets_of(self, one: Occupant) -> list[PodDisruptionBudget]:
        if one not in self._covering:
            budgets = self._by_namespace.get(one.pod.metadata.namespace, ())
            self._covering[one] = [budget for budget in budgets if _counts_against(one, budget)]
        return self._covering[one]

    def _allowed(self, budget: PodDisruptionBudget) -> int:
        """Return what the budget allows, less the victims of promises that its status does not show yet."""
        if budget.key not in self._left:
            victims = filter(None, map(self._occupants.by_uid.get, self._victims))
            promised = sum(not one.pod.metadata.is_deleting and _counts_against(one, budget) for one in victims)
            self._left[budget.key] = budget.status.disruptions_allowed - promised
        return self._left[budget.key]


def _counts_against(one: Occupant, budget: PodDisruptionBudget) -> bool:
    return one.pod.metadata.name not in budget.status.disrupted_pods and is_covered(one.pod, budget)
