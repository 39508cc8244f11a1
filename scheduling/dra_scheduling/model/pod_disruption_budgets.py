"""PodDisruptionBudgets (policy/v1), as far as they say whether a pod may be evicted now."""

from typing import Annotated

from msgspec import Meta

from dra_scheduling.model.base import NamespacedObject, Value
from dra_scheduling.model.node_selectors import LabelSelector

ALWAYS_ALLOW = "AlwaysAllow"
NumberOrPercent = int | Annotated[str, Meta(pattern=r"^[+-]?[0-9]{1,10}%$")]


class PodDisruptionBudgetSpec(Value, frozen=True):
    """Whom it protects; without a selector nobody."""

    selector: LabelSelector | None = None
    min_available: NumberOrPercent | None = None
    max_unavailable: NumberOrPercent | None = None
    unhealthy_pod_eviction_policy: str = ""


class PodDisruptionBudgetStatus(Value, frozen=True):
    """How many of its pods may be evicted now, kept by the disruption controller."""

    disruptions_allowed: int = 0
    disrupted_pods: dict[str, str] = {}
    """The pods, by name, whose eviction is counted already."""
    current_healthy: int = 0
    desired_healthy: int = 0
    expected_pods: int = 0
    observed_generation: int = 0


class PodDisruptionBudget(NamespacedObject, frozen=True):
    """A budget of evictions."""

    spec: PodDisruptionBudgetSpec = PodDisruptionBudgetSpec()
    status: PodDisruptionBudgetStatus = PodDisruptionBudgetStatus()
