"""Why a job waits within its queue's quota: the closed list of causes, and how Queues and pods store one.

`dra_reports/status/quota_obstacles.py` finds the cause. All else only renders it.
"""

import re
from enum import StrEnum

from msgspec.structs import replace

from dra_scheduling.basics.short_texts import shortened
from dra_scheduling.model.base import Value
from dra_scheduling.model.conditions import Condition, condition_of, with_condition, without_condition
from dra_scheduling.model.crds.queues import QueueStatus
from dra_scheduling.model.ids import ObjectKey

WAITING_WITHIN_QUOTA = "WaitingWithinQuota"
"""The condition of a Queue. It is absent unless it is true."""
PATIENCE_SECONDS = 300.0
"""The scheduler reports a job that has waited within quota for so long."""
LONGEST_DETAIL = 400
EXPECTED_START = "expected to start by"
IN_MAINTENANCE = "is in its maintenance"
SEARCH_CUT = "the search for room reached its limit"
CAN_USE_ONLY = "the job can use only"
UNDEFINED_QUOTA = "has a quota of a name that no Queue defines"
NOT_WORTH_A_MOVE, SO_FAR = "would lose more work than it gains", " so far"
_END = re.compile(r" until (\S+Z)$")
_PODS = re.compile(r"\bpods? ((?:[a-z0-9-]+/[a-z0-9.-]*[a-z0-9](?:, | and )?)+)")
_WAITS, _ON_POD = " waits within quota: ", "; waits within quota: "
_CAUSE_ON_POD = re.compile(rf"{_ON_POD}(\w+)$")


class QuotaWaitCause(StrEnum):
    """What keeps a job from its queue's quota, as the reason of the condition."""

    QUOTAS_EXCEED_CLUSTER = "QuotasExceedCluster"
    QUOTAS_EXCEED_PARENT = "QuotasExceedParent"
    OTHER_SCHEDULER = "OtherScheduler"
    PROTECTED_ABOVE_QUOTA = "ProtectedAboveQuota"
    FORMER_TERMS = "FormerTerms"
    ANNOUNCED_TWICE = "AnnouncedTwice"
    FRAGMENTATION = "Fragmentation"
    NO_SUITABLE_NODE = "NoSuitableNode"
    NODES_UNAVAILABLE = "NodesUnavailable"
    MAINTENANCE = "Maintenance"
    DISRUPTION_BUDGET = "DisruptionBudget"
    MIN_RUNTIME = "MinRuntime"
    GRACE_PERIOD = "GracePeriod"
    EVICTION_BACKOFF = "EvictionBackoff"
    EVICTION_REFUSED = "EvictionRefused"
    EVICTION_OFF = "EvictionOff"
    MAY_NOT_EVICT = "MayNotEvict"
    QUEUE_PAUSED = "QueuePaused"
    QUEUE_LIMIT = "QueueLimit"
    EARLIER_JOB = "EarlierJob"
    HELD_ROOM = "HeldRoom"
    NEW_NODE = "NewNode"
    UNKNOWN = "Unknown"

    @property
    def remedy(self) -> str:
        """What removes the cause."""
        return _REMEDIES[self]


_REMEDIES = {
    QuotaWaitCause.QUOTAS_EXCEED_CLUSTER: "set quotas of that resource that fit the cluster, or add nodes",
    QuotaWaitCause.QUOTAS_EXCEED_PARENT: "raise the parent's quota, or lower those of its children",
    QuotaWaitCause.OTHER_SCHEDULER: "give those pods to this scheduler, or leave their room out of the quotas",
    QuotaWaitCause.PROTECTED_ABOVE_QUOTA: "end some of those pods, or make them preemptible",
    QuotaWaitCause.FORMER_TERMS: "restart those pods, with DRA_QUOTA_REMAINDER on",
    QuotaWaitCause.ANNOUNCED_TWICE: "stop the plugin or the driver there, and restart those pods",
    QuotaWaitCause.FRAGMENTATION: "restart a pod in the way, or set quotas by model or in whole nodes",
    QuotaWaitCause.NO_SUITABLE_NODE: "change what the job asks for, or add such a node",
    QuotaWaitCause.NODES_UNAVAILABLE: "uncordon or repair the nodes",
    QuotaWaitCause.MAINTENANCE: "declare a run time that ends before it, or wait for its end",
    QuotaWaitCause.DISRUPTION_BUDGET: "let the budget allow a disruption",
    QuotaWaitCause.MIN_RUNTIME: "wait, or shorten the minimum runtime",
    QuotaWaitCause.GRACE_PERIOD: "wait, and find out why if a pod stays Terminating",
    QuotaWaitCause.EVICTION_BACKOFF: "wait, or delete the EvictionRecord of that job",
    QuotaWaitCause.EVICTION_REFUSED: "find the webhook or policy that refuses the eviction",
    QuotaWaitCause.EVICTION_OFF: "set DRA_EVICTION to on",
    QuotaWaitCause.MAY_NOT_EVICT: "let the job evict, or wait for free room",
    QuotaWaitCause.QUEUE_PAUSED: "remove the stopPolicy",
    QuotaWaitCause.QUEUE_LIMIT: "raise the limit",
    QuotaWaitCause.EARLIER_JOB: "wait, or see why that job waits",
    QuotaWaitCause.HELD_ROOM: "wait until that room is released",
    QuotaWaitCause.NEW_NODE: "wait, or check the progress of the NodeClaim",
    QuotaWaitCause.UNKNOWN: "read the pod's message, and report a bug if it names no cause",
}
_NARROWER_REMEDIES = {
    IN_MAINTENANCE: "wait for its end",
    CAN_USE_ONLY: "lower the quotas to what it can use, set quotas by model, or add devices that suit it",
    UNDEFINED_QUOTA: "correct that name, or define it",
    NOT_WORTH_A_MOVE + SO_FAR: "wait, since those pods are moved once the idle devices cost more than the move",
    NOT_WORTH_A_MOVE: "wait for those pods to end, or set quotas by model or in whole nodes",
}
"""By a phrase of the detail, which is all that a Queue stores besides the cause. The first that is found counts."""
_PASSING = {
    QuotaWaitCause.MIN_RUNTIME,
    QuotaWaitCause.GRACE_PERIOD,
    QuotaWaitCause.EVICTION_BACKOFF,
    QuotaWaitCause.EARLIER_JOB,
    QuotaWaitCause.HELD_ROOM,
    QuotaWaitCause.NEW_NODE,
    IN_MAINTENANCE,
    NOT_WORTH_A_MOVE + SO_FAR,
    NOT_WORTH_A_MOVE,
}
"""The causes and phrases whose first remedy is to wait."""
_BY_REASON = {one.value: one for one in QuotaWaitCause}


class QuotaWait(Value, frozen=True, kw_only=True, omit_defaults=False):
    """A job that waits within quota, by the name that its user knows. `detail` says who or what is in its way."""

    job: str
    cause: QuotaWaitCause
    detail: str

    @property
    def remedy(self) -> str:
        """What removes the cause, as far as the detail allows it."""
        return _NARROWER_REMEDIES.get(self._phrase, self.cause.remedy)

    @property
    def passes_with_time(self) -> bool:
        """Whether the first remedy is to wait."""
        return (self._phrase or self.cause) in _PASSING

    @property
    def _phrase(self) -> str:
        return next((one for one in _NARROWER_REMEDIES if one in self.detail), "")

    @property
    def pods(self) -> list[ObjectKey]:
        """The pods that the detail names first, as being in the way."""
        names = found[1].replace(",", " ").split() if (found := _PODS.search(self.detail)) else ()
        return [ObjectKey(*one.split("/", 1)) for one in names if "/" in one]

    @property
    def protected_until(self) -> str:
        """When the job's victims lose their minimum runtime or back-off (RFC 3339); empty for any other cause."""
        is_timed = self.cause in {QuotaWaitCause.MIN_RUNTIME, QuotaWaitCause.EVICTION_BACKOFF}
        return found[1] if is_timed and (found := _END.search(self.detail)) else ""

    def __str__(self) -> str:
        return f"{self.job}{_WAITS}{self.detail}"


def with_wait(status: QueueStatus, wait: QuotaWait | None, now: str) -> QueueStatus:
    """Return a Queue's status with this wait, or without any. `now` is RFC 3339 text."""
    if wait is None:
        return replace(status, conditions=without_condition(status.conditions, WAITING_WITHIN_QUOTA))
    condition = Condition(WAITING_WITHIN_QUOTA, "True", wait.cause.value, str(wait), now)
    return replace(status, conditions=with_condition(status.conditions, condition))


def stored_wait(status: QueueStatus) -> QuotaWait | None:
    """Return the wait in a Queue's status, if any. A cause of a later release is read as unknown."""
    found = condition_of(status.conditions, WAITING_WITHIN_QUOTA)
    if found is None or not found.is_true:
        return None
    job, _, detail = found.message.partition(_WAITS)
    return QuotaWait(job=job, cause=_BY_REASON.get(found.reason, QuotaWaitCause.UNKNOWN), detail=detail)


def with_cause(message: str, cause: QuotaWaitCause | None, room: int) -> str:
    """Return a pod's message with the cause at its end. For that, clauses give way from the end, but for a time."""
    if cause is None:
        return message
    end = _ON_POD + cause.value
    first, *clauses = message.split("; ")
    while clauses and len("; ".join((first, *clauses)) + end) > room:
        if (last := clauses.pop()).startswith(EXPECTED_START):
            end = f"; {last}{end}"
    return shortened("; ".join((first, *clauses)), room - len(end)) + end


def stored_cause(message: str) -> QuotaWaitCause | None:
    """Return the cause that `with_cause` has added to a message, if any."""
    return _BY_REASON.get(found[1]) if (found := _CAUSE_ON_POD.search(message)) else None
