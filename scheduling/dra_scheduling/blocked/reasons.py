"""The one table of the reasons for which a pod is blocked, with what the pod keeps meanwhile.

Refusals that need charges have no row: limits, models and the admission of drivers. Nor do those of one node or device.
"""

from enum import Enum, IntEnum, auto
from typing import NamedTuple

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.jobs.members.membership import NOT_CREATED
from dra_scheduling.jobs.ready_backoff import READY_BACKOFF
from dra_scheduling.jobs.run_times import TOO_LONG
from dra_scheduling.jobs.sources.kai_podgroups import INVALID_GROUP
from dra_scheduling.jobs.sources.kueue_workloads import NOT_ADMITTED
from dra_scheduling.queues.queue_access import QUEUE_NOT_ALLOWED
from dra_scheduling.volumes.pod_volumes import CLAIM_NOT_FOUND

GATED, QUEUE_PAUSED = "SchedulingGated", "QueuePaused"
GANG_INCOMPLETE, SUBGROUP_UNKNOWN, TOPOLOGY_UNKNOWN = "GangIncomplete", "SubGroupUnknown", "TopologyUnknown"
NO_PEER, LABEL_MISSING = "PodAffinityMismatch", "TopologyLabelMissing"
VOLUME_ELSEWHERE, PORT_TAKEN = "VolumeNodeAffinityConflict", "HostPortTaken"
ABSENCES = NO_PEER, LABEL_MISSING, VOLUME_ELSEWHERE, PORT_TAKEN
"""Of `blocked/absences.py`: refusals of a node that hold for all that are there or could be launched."""
PASSING_SECONDS = 60.0


class BlockedShare(IntEnum):
    """What a blocked pod asks of its queue. Of several reasons the highest counts."""

    FOR_A_MINUTE = auto()
    """The reason normally passes in seconds, and a share that flapped would let other queues evict."""
    NONE = auto()
    NO_REQUEST = auto()
    """It does not even show in what its queue requests."""


class BlockedNodes(Enum):
    """Whether nodes are launched for a blocked pod. No plan is made for any."""

    KEPT = auto()
    """Those that are on their way stay its own."""
    RELEASED = auto()
    FORBIDDEN = auto()
    """They are released, and its condition names the reason, since autoscalers cannot see it."""


class Stale(Enum):
    """When the grace period of a gang runs whose replacement is blocked."""

    AT_ONCE = auto()
    LATER = auto()
    """After the time of a launch, since whoever holds the pod back may be waiting for a node."""
    NEVER = auto()
    """Evicting the gang would not mend it."""


class Consequences(NamedTuple):
    """A row of the table. A pod that keeps no promise also reserves nothing after a restart."""

    share: BlockedShare
    keeps_promise: bool
    nodes: BlockedNodes
    stale: Stale


_PASSES = Consequences(BlockedShare.FOR_A_MINUTE, keeps_promise=True, nodes=BlockedNodes.KEPT, stale=Stale.AT_ONCE)
_LASTS = Consequences(BlockedShare.NONE, keeps_promise=False, nodes=BlockedNodes.RELEASED, stale=Stale.AT_ONCE)
# The object may be seen a moment after its pod. But a pod with a promise or a node has had it, and has lost it.
_IS_MISSING = _LASTS._replace(share=BlockedShare.FOR_A_MINUTE)

REASONS: dict[str, Consequences] = {
    # The pod.
    GATED: _LASTS._replace(share=BlockedShare.NO_REQUEST, stale=Stale.LATER),
    UNKNOWN_FIELD: _LASTS._replace(stale=Stale.NEVER),
    "FractionNotSupported": _LASTS,
    "InvalidPodRule": _LASTS,
    # Its queue.
    QUEUE_PAUSED: _LASTS._replace(share=BlockedShare.NO_REQUEST, nodes=BlockedNodes.FORBIDDEN),
    QUEUE_NOT_ALLOWED: Consequences(
        BlockedShare.NO_REQUEST, keeps_promise=False, nodes=BlockedNodes.FORBIDDEN, stale=Stale.NEVER
    ),
    TOO_LONG: _LASTS._replace(nodes=BlockedNodes.FORBIDDEN),
    # Its group.
    NOT_CREATED: _PASSES._replace(stale=Stale.NEVER),
    INVALID_GROUP: _LASTS._replace(stale=Stale.NEVER),
    NOT_ADMITTED: _PASSES._replace(share=BlockedShare.NO_REQUEST, stale=Stale.NEVER),
    READY_BACKOFF: _LASTS,
    TOPOLOGY_UNKNOWN: _IS_MISSING,
    SUBGROUP_UNKNOWN: _IS_MISSING,
    GANG_INCOMPLETE: _PASSES._replace(keeps_promise=False),
    # Its ResourceClaims.
    "ClaimNotCreated": _PASSES,
    "ClaimMissing": _IS_MISSING._replace(nodes=BlockedNodes.KEPT),
    "ClaimBeingDeleted": _IS_MISSING,
    "ClaimOfAnotherPod": _IS_MISSING,
    "ClaimUnnamed": _LASTS,
    "ClaimConsumersFull": _PASSES,
    "StaleExtendedResourceClaim": _PASSES,
    # Its PersistentVolumeClaims.
    CLAIM_NOT_FOUND: _IS_MISSING,
    "VolumeClaimUnusable": _IS_MISSING,
    "VolumeClaimUnbound": _PASSES,
    # Other pods and nodes. The pod is tried like any other, and an autoscaler may bring its node: only the share goes.
    **dict.fromkeys(ABSENCES, _PASSES),
}


def consequences_of(refusal: Refusal) -> Consequences:
    """Return the refusal's row. Should one be missing in spite of the tests, the pod loses as little as it can."""
    return REASONS.get(refusal.reason, _PASSES)
