"""Which tolerations of a pod count: those with `Gt` and `Lt` only with their feature gate (KEP-5471)."""

from dra_scheduling.basics.features import COMPARISON_OPERATORS, Features
from dra_scheduling.model.node_faults import CONDITION_TAINT
from dra_scheduling.model.node_selectors import COMPARISONS, Toleration
from dra_scheduling.model.pods import CORDON_TAINT, Pod

_OF_CONDITIONS = Toleration(CONDITION_TAINT, "Exists")


def effective_tolerations(pod: Pod, features: Features) -> tuple[Toleration, ...]:
    """Return the tolerations of the pod without those that need a gate which is off.

    A pod that passes a cordon, as those of DaemonSets do, also passes a condition that reports a fault.
    """
    tolerations = pod.spec.tolerations
    for one in tolerations:
        if one.key == CORDON_TAINT:
            tolerations += (_OF_CONDITIONS,)
            break
    if features.has(COMPARISON_OPERATORS):
        return tolerations
    return tuple(one for one in tolerations if one.operator not in COMPARISONS)
