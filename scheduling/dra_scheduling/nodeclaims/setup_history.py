"""How long a node that Karpenter planned may take, given what became of earlier ones.

`launch_failures` backs a type off in our plans, which Karpenter does not read: it launches the next machine at once,
whatever the last one did. So for its nodes the back-off is in the deadline: it doubles with each node of a NodePool and
type that is given up in a row. As on an InstanceType, NodeClaims that were made before a failure belong to it.

This is kept in memory, since these nodes need no InstanceType, and Karpenter's objects are not ours to write to. A new
process only begins again with the shortest deadline.
"""

from math import inf
from typing import NamedTuple

from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import INITIALIZED
from dra_scheduling.nodeclaims.launch_failures import LONGEST_PAUSE
from dra_scheduling.nodeclaims.lifecycle import NodeClaimSituation, SetupDeadline
from dra_scheduling.waits import WaitKind


class _FailuresInARow(NamedTuple):
    """How many there have been since the last sound node, and when the last one was, in seconds since 1970."""

    number: int = 0
    last: float = 0.0


class SetupHistory:
    """What one process has seen of the nodes that Karpenter planned. Noting a thing twice changes nothing."""

    def __init__(self) -> None:
        self._failures: dict[tuple[str, str], _FailuresInARow] = {}
        self._worked_until: dict[str, float] = {}
        """By UID, for NodeClaims whose node has taken pods without being initialized, as where DRA serves its GPUs."""

    def deadline(self, at: NodeClaimSituation) -> SetupDeadline:
        """Return the deadline of a node whose lack has been noted."""
        claim, failures = at.claim, self._failures.get(_kind_of(at.claim), _FailuresInARow())
        first = at.deadlines.of_setup(claim, at.nodes[0], WaitKind.KARPENTERS_NODE)
        begun = max(first.time - first.seconds, self._worked_until.get(claim.metadata.uid, 0.0))
        number = failures.number + (_created(claim) >= failures.last)
        seconds = doubling_pause(number, first.seconds, max(first.seconds, LONGEST_PAUSE))
        return SetupDeadline(begun + seconds, seconds)

    def note_lack(self, at: NodeClaimSituation) -> None:
        """Take note that the node lacks something. One that has worked until now has its time anew, as to reboot."""
        if self._worked_until.get(at.claim.metadata.uid) == inf:
            self._worked_until[at.claim.metadata.uid] = seconds_of(at.now)

    def note_failure(self, at: NodeClaimSituation) -> None:
        """Take note that the node is being given up."""
        failures = self._failures.get(_kind_of(at.claim), _FailuresInARow())
        if _created(at.claim) >= failures.last:
            self._failures[_kind_of(at.claim)] = _FailuresInARow(failures.number + 1, seconds_of(at.now))

    def note_success(self, claim: NodeClaim) -> None:
        """Take note that the node takes pods. It ends the row of failures, unless it came up before the last."""
        is_initialized = claim.holds(INITIALIZED)
        if is_initialized:
            self.forget(claim)
        else:
            self._worked_until[claim.metadata.uid] = inf
        since = seconds_of(claim.since(INITIALIZED)) if is_initialized else _created(claim)
        if (failures := self._failures.get(_kind_of(claim))) and since >= failures.last:
            del self._failures[_kind_of(claim)]

    def forget(self, claim: NodeClaim) -> None:
        """Forget what was known of this NodeClaim alone."""
        self._worked_until.pop(claim.metadata.uid, None)


def _kind_of(claim: NodeClaim) -> tuple[str, str]:
    return claim.metadata.labels.get(NODE_POOL_LABEL, ""), claim.metadata.labels.get(INSTANCE_TYPE_LABEL, "")


def _created(claim: NodeClaim) -> float:
    return seconds_of(claim.metadata.creation_timestamp)
