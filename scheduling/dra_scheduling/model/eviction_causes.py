"""Why pods are evicted, what each cause means, and which of them can cost a job within its quota its work.

Promises, EvictionRecords, Events, metrics, the command and the manual all take their words from here.
"""

from collections.abc import Sequence
from enum import StrEnum


class EvictionCause(StrEnum):
    """The `reason` of an EvictionRecord's entry, and that label of the metric."""

    PREEMPT = "Preempt"
    RECLAIM = "Reclaim"
    MISSING_NODES = "MissingNodes"
    CONSOLIDATE = "Consolidate"
    OVERRUN = "Overrun"
    IDLE = "Idle"
    STALE = "Stale"
    NEVER_READY = "NeverReady"
    NEVER_STARTED = "NeverStarted"
    GANG_MOVED = "GangMoved"
    DEVICE_FAULT = "DeviceFault"
    COLLISION = "Collision"
    QUEUE_DRAINED = "QueueDrained"
    NODE_DRAINED = "NodeDrained"


BY_EVICTION_API = "EvictionByEvictionAPI"
"""The reason of the condition `DisruptionTarget`, whoever has called that API. A record has it, or another reason of
that condition, if neither this scheduler nor a drain is known to have ended the pod."""

_MISSING = "missing, and another queue's service needed its part of the remaining ones."
MEANINGS: dict[str, str] = {
    EvictionCause.PREEMPT: "A job of higher priority, or a service of its own queue, needed the room.",
    EvictionCause.RECLAIM: "No quota covered it, and another queue took back its share.",
    EvictionCause.MISSING_NODES: f"Nodes were {_MISSING}",
    EvictionCause.CONSOLIDATE: "It fits elsewhere, and was moved to make room.",
    EvictionCause.OVERRUN: (
        "It had exceeded its queue's maxRunTime or its own estimate, and another job needed the room."
    ),
    EvictionCause.IDLE: (
        "Its GPUs had been idle for longer than its queue's maxIdleTime, and another job needed the room."
    ),
    EvictionCause.STALE: "Its gang lacked a member for too long.",
    EvictionCause.NEVER_READY: "Its gang never got ready.",
    EvictionCause.NEVER_STARTED: "Its node did not start it, and another had room or could be launched.",
    EvictionCause.GANG_MOVED: "An earlier release moved its gang, to replace a lost member.",
    EvictionCause.DEVICE_FAULT: "Its device or node failed.",
    EvictionCause.COLLISION: "Another scheduler gave out the same room.",
    EvictionCause.QUEUE_DRAINED: "Its queue had the stopPolicy HoldAndDrain.",
    EvictionCause.NODE_DRAINED: "Its node was drained.",
    BY_EVICTION_API: "The Eviction API was called, as by a descheduler or for draining a node.",
}
"""What happened to the pod. Whoever decides an eviction may know more, and says that instead."""

WITHIN_QUOTA = (
    EvictionCause.PREEMPT,
    EvictionCause.CONSOLIDATE,
    EvictionCause.MISSING_NODES,
    EvictionCause.OVERRUN,
    EvictionCause.IDLE,
    EvictionCause.QUEUE_DRAINED,
    EvictionCause.NODE_DRAINED,
    EvictionCause.DEVICE_FAULT,
    EvictionCause.COLLISION,
    EvictionCause.STALE,
    EvictionCause.NEVER_READY,
    EvictionCause.NEVER_STARTED,
)
"""The only causes for which a running job loses work while its queue and all ancestors are within their quotas."""

RISKS = {
    EvictionCause.PREEMPT: "for a service or a higher priority in its own queue",
    EvictionCause.CONSOLIDATE: "to move it",
    EvictionCause.MISSING_NODES: "for another queue's service while nodes are missing",
}
"""What for a job may be evicted in future, by those of these causes that only a preemptible one has to fear."""


SHOWN_NODES = 4


class EvictionDetail(StrEnum):
    """What only the scheduler that has chosen a victim knows about the cause. It is stored with the promise."""

    BORROWED = "Borrowed"
    PARENT_BORROWED = "ParentBorrowed"
    MISSING_NODES = "MissingNodes"
    PRIORITY = "Priority"
    SERVICE = "Service"
    CRITICAL_POD = "CriticalPod"


DETAILS: dict[str, tuple[EvictionCause, str]] = {
    EvictionDetail.BORROWED: (EvictionCause.RECLAIM, "Its queue had borrowed, and another queue took back its share."),
    EvictionDetail.PARENT_BORROWED: (
        EvictionCause.RECLAIM,
        "A parent of its queue had borrowed, and has less quota than its children. Another queue took back its share.",
    ),
    EvictionDetail.MISSING_NODES: (EvictionCause.MISSING_NODES, MEANINGS[EvictionCause.MISSING_NODES]),
    EvictionDetail.PRIORITY: (EvictionCause.PREEMPT, "A job of higher priority needed the room."),
    EvictionDetail.SERVICE: (
        EvictionCause.PREEMPT,
        "A service within its queue's quota needed the room, and goes first at equal priority.",
    ),
    EvictionDetail.CRITICAL_POD: (EvictionCause.PREEMPT, "One of Kubernetes' critical pods needed the room."),
}
"""The cause and its meaning. These go before the reason of a promise, which is one word for all its victims."""

REMOVALS = {
    "Empty": "to save its cost",
    "Underutilized": "to save its cost",
    "Drifted": "because it had drifted from its NodePool",
    "Expired": "because it had expired",
}
"""Why a node was drained, by the reason of its disruption."""
DELETED = "because it or its NodeClaim was deleted"


def nodes_were(nodes: Sequence[str]) -> str:
    """Return the first few of some nodes as the subject of a sentence, with its verb."""
    more = f" and {len(nodes) - SHOWN_NODES} more" if nodes[SHOWN_NODES:] else ""
    return f"nodes {', '.join(nodes[:SHOWN_NODES])}{more} were" if nodes[1:] else f"node {nodes[0]} was"


def missing_nodes_meaning(nodes: Sequence[str]) -> str:
    """Return the meaning of `MISSING_NODES` with their names."""
    subject = nodes_were(nodes)
    return f"{subject[0].upper()}{subject[1:]} {_MISSING}"
