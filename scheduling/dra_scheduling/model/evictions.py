"""PodDisruptionBudgets (policy/v1), as far as they say whether a pod may be evicted now."""

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import LabelSelector


class PodDisruptionBudgetSpec(Value, frozen=True):
    """Whom it protects; without a selector nobody."""

    selector: LabelSelector | None = None


class PodDisruptionBudgetStatus(Value, frozen=True):
    """How many of its pods may be evicted now, kept by the disruption controller."""

    disruptions_allowed: int = 0
    disrupted_pods: dict[str, str] = {}
    """The pods, by name, whose eviction is counted already."""


class PodDisruptionBudget(Value, frozen=True):
    """A budget of evictions."""

    metadata: ObjectMeta
    spec: PodDisruptionBudgetSpec = PodDisruptionBudgetSpec()
    status: PodDisruptionBudgetStatus = PodDisruptionBudgetStatus()

    @property
    def key(self) -> ObjectKey:
        """Namespace and name."""
        return ObjectKey(self.metadata.namespace, self.metadata.name)
