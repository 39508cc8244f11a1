"""What PodDisruptionBudgets allow of a set of victims, after those of earlier promises."""

from collections.abc import Iterable

from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState


def budgets_left(cluster: Cluster) -> PodBudgets:
    """Return the budgets as they will be once the victims of all promises are evicted.

    These are read only when needed, so ask while nobody is evicted by trial.
    """
    at = cluster.placements
    return PodBudgets(cluster.budgets, filter(None, map(at.pod_with, at.plans.victims)))


class Budgets:
    """The budgets of a cluster during one search."""

    def __init__(self, occupants: Occupants) -> None:
        self._budgets = budgets_left(occupants.cluster) if occupants.cluster.budgets else None

    def is_about_to_guard(self, one: Occupant) -> bool:
        """Whether the pod is bound and still pending, and a budget will count it once it runs."""
        if self._budgets is None or one.pod.status.phase != "Pending":
            return False
        return bool(one.pod.spec.node_name and self._budgets.of(one.pod))

    def violations(self, victims: Iterable[Occupant]) -> dict[Occupant, str]:
        """Return the victims whose eviction, in this order, the API server would refuse, each with the reason."""
        if self._budgets is None:
            return {}
        running = {
            one.pod.key: one for one in victims if one.attributes.state is OccupantState.RUNNING and not one.hold
        }
        refusals = self._budgets.refusals(one.pod for one in running.values())
        return {running[key]: str(refusal) for key, refusal in refusals.items()}
