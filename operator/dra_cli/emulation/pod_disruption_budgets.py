"""The status that the disruption controller gives PodDisruptionBudgets. Source: `pkg/controller/disruption`."""

from collections import Counter
from collections.abc import Container, Iterable, Sequence

from msgspec.structs import replace

from dra_scheduling.disruption.pod_disruption_budgets import READY, is_ready
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget, PodDisruptionBudgetStatus
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.topology.pod_selectors import is_covered
from dra_scheduling.wire import KubernetesObject

SCALABLE = frozenset({"ReplicaSet", "ReplicationController", "StatefulSet"})
"""The controllers of pods whose scale the disruption controller can read."""


def with_budget_statuses(
    objects: Sequence[KubernetesObject], without_status: Container[tuple[type, ObjectKey]]
) -> Sequence[KubernetesObject]:
    """Return the objects with a status on each budget that has none or an outdated one.

    A bound pod under a budget runs unless its status says otherwise, and is ready unless it has conditions.
    """
    budgets = [one for one in objects if isinstance(one, PodDisruptionBudget)]
    if not budgets:
        return objects

    def started(pod: Pod) -> Pod:
        is_running = pod.status.phase == "Running" or (Pod, pod.key) in without_status
        if not (pod.spec.node_name and is_running) or pod.status.conditions:
            return pod
        status = replace(pod.status, phase="Running", conditions=(PodCondition(READY, "True"),))
        return replace(pod, status=status) if any(is_covered(pod, one) for one in budgets) else pod

    def counted(budget: PodDisruptionBudget) -> PodDisruptionBudget:
        is_outdated = budget.status.observed_generation < budget.metadata.generation
        is_due = is_outdated or (PodDisruptionBudget, budget.key) in without_status
        return replace(budget, status=status_of(budget, pods)) if is_due else budget

    pods = [started(one) for one in objects if isinstance(one, Pod)]
    others = (one for one in objects if not isinstance(one, Pod | PodDisruptionBudget))
    return [*others, *pods, *map(counted, budgets)]


def status_of(budget: PodDisruptionBudget, pods: Sequence[Pod]) -> PodDisruptionBudgetStatus:
    """Return the budget's status among these pods. The scale of a controller is the number of its active pods."""
    selected, spec = [pod for pod in pods if is_covered(pod, budget)], budget.spec
    healthy = sum(is_ready(pod) and not pod.metadata.is_deleting for pod in selected)
    if spec.max_unavailable is not None:
        expected = _scale(selected, pods)
        desired = max(expected - scaled_amount(spec.max_unavailable, expected), 0)
    elif spec.min_available is not None:
        expected = len(selected) if isinstance(spec.min_available, int) else _scale(selected, pods)
        desired = scaled_amount(spec.min_available, expected)
    else:
        expected = desired = 0
    return PodDisruptionBudgetStatus(
        disruptions_allowed=max(healthy - desired, 0) if expected else 0,
        current_healthy=healthy,
        desired_healthy=desired,
        expected_pods=expected,
        observed_generation=budget.metadata.generation,
    )


def with_healthy(budget: PodDisruptionBudget, change: int) -> PodDisruptionBudget:
    """Return the budget after one of its pods has become ready (1), or a ready one has been evicted (-1)."""
    status = budget.status
    healthy = max(status.current_healthy + change, 0)
    allowed = max(status.disruptions_allowed + change, 0) if healthy > status.desired_healthy or change < 0 else 0
    return replace(budget, status=replace(status, current_healthy=healthy, disruptions_allowed=allowed))


def _scale(selected: Iterable[Pod], pods: Iterable[Pod]) -> int:
    """Return the replicas of the controllers of the selected pods; 0, which allows nothing, if one has no scale."""
    owners = {owner.uid: owner.kind for pod in selected if (owner := pod.metadata.controller)}
    active = (pod.metadata.controller for pod in pods if not pod.is_finished and not pod.metadata.is_deleting)
    replicas = Counter(owner.uid for owner in active if owner)
    return sum(replicas[uid] for uid in owners) if SCALABLE.issuperset(owners.values()) else 0


def scaled_amount(value: int | str, total: int, *, rounds_up: bool = True) -> int:
    """Return a number, or a percentage of the total."""
    return value if isinstance(value, int) else (int(value.removesuffix("%")) * total + 99 * rounds_up) // 100
