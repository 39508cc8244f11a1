"""Which tolerations of a pod count: those with `Gt` and `Lt` only with their feature gate (KEP-5471)."""

from dra_scheduling.basics.features import COMPARISON_OPERATORS, Features
from dra_scheduling.model.node_selectors import COMPARISONS, Toleration
from dra_scheduling.model.pods import Pod


def effective_tolerations(pod: Pod, features: Features) -> tuple[Toleration, ...]:
    """Return the tolerations of the pod without those that need a gate which is off."""
    if features.has(COMPARISON_OPERATORS):
        return pod.spec.tolerations
    return tuple(one for one in pod.spec.tolerations if one.operator not in COMPARISONS)
