"""The annotations that keep autoscalers from removing a node, and whose they are.

Each is written together with a record that it is ours, so the Node alone says what may be removed. `do-not-disrupt`
can have two records, and stays until both are gone. An annotation that was there before, whatever its value, is never
touched, and neither is one whose value somebody has changed.
"""

from collections.abc import Mapping

from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT

SCALE_DOWN_DISABLED = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
MARKS = (SCALE_DOWN_DISABLED, DO_NOT_DISRUPT)
HELD = "dra-scheduler.dev/held"
"""The record of the role `scheduler`: a comma list of the marks that are there for a hold."""
PROTECTED = "dra-scheduler.dev/protected"
"""The record of the role `nodeclaims`: the node's `do-not-disrupt` is ours to take off."""


def needs_node(hold: Hold) -> bool:
    """Whether pods are to run on what is held. That is not so for a cool-down, or for room in a queue or NodePool."""
    if hold.reservation is not None:
        return not hold.reservation.is_emptied
    return hold.is_whole_node or hold.pod is not None


def marks_for_holds(annotations: Mapping[str, str]) -> list[str]:
    """Return the marks that a node has for a hold."""
    return annotations[HELD].split(",") if HELD in annotations else []


def mark_changes(
    annotations: Mapping[str, str],
    claim: NodeClaim | None,
    *,
    is_held: bool | None = None,
    is_protected: bool | None = None,
) -> dict[str, str | None]:
    """Return the merge patch of a node's annotations. A cause that is None stays as it is recorded."""
    held, protected = marks_for_holds(annotations), [DO_NOT_DISRUPT] if PROTECTED in annotations else []
    # We write no mark on a NodeClaim, from where Karpenter copies it to the node.
    copied = claim.metadata.annotations if claim is not None else {}
    ours = [one for one in MARKS if one in held + protected and annotations.get(one) == "true" != copied.get(one)]
    usable = [one for one in MARKS if one in ours or (one not in annotations and copied.get(one) != "true")]
    wanted: dict[str, str | None] = {}
    if is_held is not None:
        held = usable if is_held else []
        wanted |= {HELD: ",".join(held) or None, **dict.fromkeys(held, "true")}
    if is_protected and (DO_NOT_DISRUPT in ours or DO_NOT_DISRUPT not in annotations):
        protected = [DO_NOT_DISRUPT]
        wanted |= {PROTECTED: "true", DO_NOT_DISRUPT: "true"}
    elif is_protected is False:
        protected, wanted[PROTECTED] = [], None
    wanted |= dict.fromkeys(one for one in ours if one not in held + protected)
    return {key: value for key, value in wanted.items() if annotations.get(key) != value}
