"""What makes an affinity term or a spread constraint unusable. Each fault is `path: problem`, relative to it."""

from collections.abc import Iterable, Iterator

from dra_scheduling.basics.label_syntax import is_label_key, is_label_value
from dra_scheduling.model.node_selectors import LabelSelector
from dra_scheduling.model.pod_topology import (
    DO_NOT_SCHEDULE,
    HONOR,
    IGNORE,
    SCHEDULE_ANYWAY,
    PodAffinityTerm,
    TopologySpreadConstraint,
)

TAKES_VALUES = {"In": True, "NotIn": True, "Exists": False, "DoesNotExist": False}


def affinity_faults(term: PodAffinityTerm) -> Iterator[str]:
    """Yield the faults of an affinity or anti-affinity term."""
    yield from _common_faults(term)
    yield from selector_faults("namespaceSelector", term.namespace_selector)
    for key in term.match_label_keys:
        if key in term.mismatch_label_keys:
            yield f"matchLabelKeys: {key!r} is also in mismatchLabelKeys"


def spread_faults(constraint: TopologySpreadConstraint) -> Iterator[str]:
    """Yield the faults of a spread constraint."""
    yield from _common_faults(constraint)
    for name, number in (("maxSkew", constraint.max_skew), ("minDomains", constraint.min_domains)):
        if number < 1:
            yield f"{name}: must be greater than zero"
    for name, value, allowed in (
        ("whenUnsatisfiable", constraint.when_unsatisfiable, (DO_NOT_SCHEDULE, SCHEDULE_ANYWAY)),
        ("nodeAffinityPolicy", constraint.node_affinity_policy, (HONOR, IGNORE)),
        ("nodeTaintsPolicy", constraint.node_taints_policy, (HONOR, IGNORE)),
    ):
        if value not in allowed:
            yield f"{name}: expected {' or '.join(allowed)}, got {value!r}"


def selector_faults(path: str, selector: LabelSelector | None) -> Iterator[str]:
    """Yield what `LabelSelectorAsSelector` would refuse."""
    if selector is None:
        return
    for key, value in selector.match_labels.items():
        yield from _label_faults(f"{path}.matchLabels", key, (value,))
    for number, one in enumerate(selector.match_expressions):
        where = f"{path}.matchExpressions[{number}]"
        if one.operator not in TAKES_VALUES:
            yield f"{where}.operator: expected one of {', '.join(TAKES_VALUES)}, got {one.operator!r}"
        elif TAKES_VALUES[one.operator] != bool(one.values):
            yield f"{where}.values: must {'be' if one.values else 'not be'} empty for operator {one.operator}"
        yield from _label_faults(where, one.key, one.values)


def _common_faults(term: PodAffinityTerm | TopologySpreadConstraint) -> Iterator[str]:
    if not term.topology_key:
        yield "topologyKey: must not be empty"
    yield from selector_faults("labelSelector", term.label_selector)


def _label_faults(path: str, key: str, values: Iterable[str]) -> Iterator[str]:
    if not is_label_key(key):
        yield f"{path}: {key!r} is not a valid label key"
    yield from (f"{path}: {value!r} is not a valid label value" for value in values if not is_label_value(value))
