"""Whether PodDisruptionBudgets allow an eviction, for the removal of nodes and for preemption alike.

Source: `pkg/registry/core/pod/storage/eviction.go` of Kubernetes.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import ALWAYS_ALLOW, PodDisruptionBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.pod_selectors import is_covered

READY = "Ready"
MOST_DISRUPTED_PODS = 2_000
"""The server refuses evictions while the disruption controller is further behind than this."""


def is_ready(pod: Pod) -> bool:
    """Whether the pod counts as healthy for a budget."""
    return any(one.type == READY and one.status == "True" for one in pod.status.conditions)


def is_guarded(pod: Pod) -> bool:
    """Whether the server asks any budget about the pod."""
    return not (pod.status.phase == "Pending" or pod.is_finished or pod.metadata.is_deleting)


def takes_disruption(pod: Pod, budget: PodDisruptionBudget) -> bool:
    """Whether the eviction of a pod that the budget selects uses up one of its `disruptionsAllowed`."""
    status = budget.status
    if not is_guarded(pod) or pod.metadata.name in status.disrupted_pods:
        return False
    is_met = status.current_healthy >= status.desired_healthy > 0
    return is_ready(pod) or not (is_met or budget.spec.unhealthy_pod_eviction_policy == ALWAYS_ALLOW)


class BudgetRefusal(NamedTuple):
    """The budget that refuses an eviction. If several select the pod, the server refuses whatever they allow."""

    budgets: Sequence[PodDisruptionBudget]

    def __str__(self) -> str:
        names = ", ".join(str(one.key) for one in self.budgets)
        if len(self.budgets) > 1:
            return f"covered by several PodDisruptionBudgets ({names})"
        return f"protected by PodDisruptionBudget {names}"


class PodBudgets:
    """The budgets of a cluster at one moment. `promised` pods will be evicted first, which no status shows yet."""

    def __init__(self, budgets: Mapping[ObjectKey, PodDisruptionBudget], promised: Iterable[Pod] = ()) -> None:
        self._by_namespace = grouped((key.namespace, budget) for key, budget in budgets.items())
        self._selecting: dict[ObjectKey, list[PodDisruptionBudget]] = {}
        self._promised_pods = promised
        self._left: dict[ObjectKey, int] = {}

    def of(self, pod: Pod) -> list[PodDisruptionBudget]:
        """Return the budgets that select the pod."""
        key = pod.key
        if key not in self._selecting:
            found = (one for one in self._by_namespace.get(key.namespace, ()) if is_covered(pod, one))
            self._selecting[key] = sorted(found, key=lambda one: one.key)
        return self._selecting[key]

    def refusals(self, pods: Iterable[Pod]) -> dict[ObjectKey, BudgetRefusal]:
        """Return the pods whose eviction, in this order, the server would refuse."""
        found: dict[ObjectKey, BudgetRefusal] = {}
        used = Counter[ObjectKey]()
        for pod in filter(is_guarded, pods if self._by_namespace else ()):
            budgets = self.of(pod)
            charged = [one for one in budgets if takes_disruption(pod, one)]
            used.update(one.key for one in charged)
            if len(budgets) > 1 or any(used[one.key] > self._left_of(one) for one in charged):
                found[pod.key] = BudgetRefusal(budgets)
        return found

    def refusals_in_any_order(self, pods: Sequence[Pod]) -> dict[ObjectKey, BudgetRefusal]:
        """Return the pods whose eviction the server may refuse: all of each budget that refuses any."""
        exceeded = {one.key for refusal in self.refusals(pods).values() for one in refusal.budgets}
        at_risk = (pod for pod in filter(is_guarded, pods) if any(one.key in exceeded for one in self.of(pod)))
        return {pod.key: BudgetRefusal(self.of(pod)) for pod in at_risk} if exceeded else {}

    @cached_property
    def _promised(self) -> list[Pod]:
        return list(self._promised_pods)

    def _left_of(self, budget: PodDisruptionBudget) -> int:
        """Return the disruptions after the promised ones. There may be thousands, and most pods have no budget."""
        if (key := budget.key) not in self._left:
            promised = sum(is_covered(pod, budget) and takes_disruption(pod, budget) for pod in self._promised)
            self._left[key] = _allowed(budget) - promised
        return self._left[key]


def budgets_left(cluster: Cluster) -> PodBudgets:
    """Return the budgets as they will be once the victims of all promises are evicted.

    These are read only when needed, so ask while nobody is evicted by trial.
    """
    at = cluster.placements
    return PodBudgets(cluster.budgets, filter(None, map(at.pod_with, at.plans.victims)))


def _allowed(budget: PodDisruptionBudget) -> int:
    status = budget.status
    is_behind = status.observed_generation < budget.metadata.generation
    return 0 if is_behind or len(status.disrupted_pods) > MOST_DISRUPTED_PODS else status.disruptions_allowed
