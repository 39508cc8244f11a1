"""Why pods are evicted, what each cause means, and which of them can cost a job within its quota its work.

Promises, EvictionRecords, Events, metrics, the command and the manual all take their words from here.
"""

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
    GANG_MOVED = "GangMoved"
    DEVICE_FAULT = "DeviceFault"
    COLLISION = "Collision"
    QUEUE_DRAINED = "QueueDrained"
    NODE_DRAINED = "NodeDrained"


MEANINGS: dict[str, str] = {
    EvictionCause.PREEMPT: "A job of higher priority, or a service within its quota, needed the room.",
    EvictionCause.RECLAIM: "Its queue had borrowed, and another queue took back its share.",
    EvictionCause.MISSING_NODES: "Nodes were missing, and another queue's service needed its part of the rest.",
    EvictionCause.CONSOLIDATE: "It fits elsewhere, and was moved to make room.",
    EvictionCause.OVERRUN: (
        "It had exceeded its queue's maxRunTime or its own estimate, and another job needed the room."
    ),
    EvictionCause.IDLE: (
        "Its GPUs had been idle for longer than its queue's maxIdleTime, and another job needed the room."
    ),
    EvictionCause.STALE: "Its gang had lost a member that was not replaced in time.",
    EvictionCause.NEVER_READY: "Its gang never got ready.",
    EvictionCause.GANG_MOVED: "A release before 0.30.0 moved its gang, to replace a lost member.",
    EvictionCause.DEVICE_FAULT: "Its device or node failed.",
    EvictionCause.COLLISION: "Another scheduler gave out the same room.",
    EvictionCause.QUEUE_DRAINED: "Its queue had the stopPolicy HoldAndDrain.",
    EvictionCause.NODE_DRAINED: "Its node was drained.",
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
)
"""The only causes for which a running job loses work while its queue and all ancestors are within their quotas."""

BY_EVICTION_API = "EvictionByEvictionAPI"
"""The reason of the condition `DisruptionTarget`, whoever has called that API. A record has it, or another reason of
that condition, if neither this scheduler nor a drain has ended the pod."""
