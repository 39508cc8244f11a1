"""Finds what the operator has put on nodes, and would have taken off again had it stayed installed.

Labels and the taints of NodePools describe a node, and stay.
"""

from typing import Any

from dra_scheduling.inventory.replacements import CORDONED, OVER_LIMITS
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.shards import FILLED_BY
from dra_scheduling.nodeclaims.conditions import (
    DISRUPTED_TAINT,
    DRIVERS_TAINT,
    GIVEN_UP,
    LACKED_DEVICES,
    TERMINATION,
    UNFIT_TAINT,
    is_own,
)
from dra_scheduling.nodeclaims.node_marks import mark_changes


def unmarking_patch(node: dict[str, Any], claim: NodeClaim | None = None) -> dict[str, Any] | None:
    """Return the merge patch that takes our marks off this version of a node, None if it has none."""
    meta, taints = node["metadata"], node.get("spec", {}).get("taints") or []
    annotations = meta.get("annotations") or {}
    changes = mark_changes(annotations, claim, is_held=False, is_protected=False)
    spec: dict[str, Any] = {}
    changes |= dict.fromkeys(annotations.keys() & {GIVEN_UP, LACKED_DEVICES, FILLED_BY})
    for cause in (OVER_LIMITS, GIVEN_UP):
        if annotations.get(cause) == CORDONED:
            changes[cause] = spec["unschedulable"] = None
    # Karpenter has the same taint, but only it puts a finalizer on its nodes.
    is_ours = TERMINATION not in (meta.get("finalizers") or ()) if claim is None else is_own(claim)
    keys = {DRIVERS_TAINT, UNFIT_TAINT.key} | ({DISRUPTED_TAINT.key} if is_ours else set())
    if (others := [one for one in taints if one["key"] not in keys]) != taints:
        spec["taints"] = others
    if not (changes or spec):
        return None
    return {"metadata": {"resourceVersion": meta["resourceVersion"], "annotations": changes}, "spec": spec}
