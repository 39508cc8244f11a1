"""The scheduler's word that an empty node does not take or start a pod that gets no other node because of it.

Only the scheduler can tell, and only the role `nodeclaims` counts failures. So the one writes it on the NodeClaim for
as long as it is true, and the other gives the node up at the deadline.
"""

from typing import Literal

import msgspec

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.inventory.replacements import UNFIT
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.format_versions import json_problem, versioned
from dra_scheduling.waits import WaitKind

FRESH_SECONDS = 120.0
"""So long a mark is believed, and then renewed. A scheduler that has stopped takes none back."""


class UnfitMark(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """Since when (RFC 3339, UTC) the node refuses which pod, why, and whether its devices or the node are at fault.

    At most one flag is set. The mark of a new node that refuses its pod has none.
    """

    since: str
    pod_uid: str
    message: str
    fault: Literal["devices", "node"]
    is_overdue: bool = False
    """The node took the pod and never started it. The deadline has passed, and the pod is evicted."""
    is_kept: bool = False
    """The failure is to be counted, but the node stays."""
    fills_limits: bool = False
    """The node was not launched for the pod, but uses up its NodePool's limits. No failure is counted."""
    seen: str = ""
    """When the scheduler last wrote that this is still so."""

    @property
    def awaited(self) -> WaitKind:
        """What the NodeClaim waits for."""
        return WaitKind.PROMISED_DEVICES if self.fault == "devices" else WaitKind.PROMISED_NODE

    def is_fresh(self, now: str) -> bool:
        """Whether it was seen to be true a short while ago."""
        return seconds_of(now) < seconds_of(self.seen) + FRESH_SECONDS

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
