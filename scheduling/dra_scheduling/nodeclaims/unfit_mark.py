"""The scheduler's word that an empty new node does not take or start a pod that it was launched for.

Only the scheduler can tell, and only the role `nodeclaims` counts failures. So the one writes it on the NodeClaim for
as long as it is true, and the other gives the node up at the deadline.
"""

from typing import Literal

import msgspec

from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.format_versions import json_problem, versioned

UNFIT = "dra-scheduler.dev/unfit"


class UnfitMark(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """Since when (RFC 3339, UTC) the node refuses which pod, why, and whether its devices or the node are at fault."""

    since: str
    pod_uid: str
    message: str
    fault: Literal["devices", "node"]
    is_overdue: bool = False
    """The node took the pod and never started it. The deadline has passed, and the pod is evicted."""

    @property
    def text(self) -> str:
        """The value of the annotation."""
        return versioned(msgspec.json.encode(self).decode())


def unfit_mark(claim: NodeClaim) -> UnfitMark | None:
    """Return what is written on the NodeClaim, None where there is nothing that can be read."""
    text = claim.metadata.annotations.get(UNFIT, "")
    try:
        return None if not text or json_problem(text) else msgspec.json.decode(text, type=UnfitMark)
    except msgspec.DecodeError:
        return None
