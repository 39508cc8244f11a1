"""Why a job waits within its queue's quota: the closed list of causes, and how Queues and pods store one.

`dra_reports/status/quota_obstacles.py` finds the cause. All else only renders it.
"""

from enum import StrEnum

from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.conditions import Condition, condition_of, with_condition, without_condition
from dra_scheduling.model.crds.queues import QueueStatus, StoredQuotaWait

WAITING_WITHIN_QUOTA = "WaitingWithinQuota"
"""The condition of a Queue. It is absent unless it is true."""
PATIENCE_SECONDS = 300.0
"""The scheduler reports a job that has waited within quota for so long."""
LONGEST_DETAIL = 400
EXPECTED_START = "expected to start by"
_WAITS = " waits within quota: "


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
    def words(self) -> str:
        """The cause for people, in a few words."""
        return _WORDS[self]

    @property
    def remedy(self) -> str:
        """What removes the cause."""
        return _REMEDIES[self]


class QuotaWaitCase(StrEnum):
    """What narrows a cause down."""

    IN_MAINTENANCE = "InMaintenance"
    UNUSABLE_DEVICES = "UnusableDevices"
    UNDEFINED_QUOTA = "UndefinedQuota"
    NOT_YET_WORTH_A_MOVE = "NotYetWorthAMove"
    NOT_WORTH_A_MOVE = "NotWorthAMove"
    NAMED_NODES = "NamedNodes"
    SEARCH_CUT = "SearchCut"


_WORDS = {
    QuotaWaitCause.QUOTAS_EXCEED_CLUSTER: "the quotas exceed the cluster",
    QuotaWaitCause.QUOTAS_EXCEED_PARENT: "the quotas exceed their parent's",
    QuotaWaitCause.OTHER_SCHEDULER: "another scheduler's pods have the room",
    QuotaWaitCause.PROTECTED_ABOVE_QUOTA: "protected pods are above their quota",
    QuotaWaitCause.FORMER_TERMS: "older pods cannot be reclaimed",
    QuotaWaitCause.ANNOUNCED_TWICE: "GPUs are announced twice",
    QuotaWaitCause.FRAGMENTATION: "the free room is scattered",
    QuotaWaitCause.NO_SUITABLE_NODE: "no node suits the job",
    QuotaWaitCause.NODES_UNAVAILABLE: "nodes are unavailable",
    QuotaWaitCause.MAINTENANCE: "a maintenance is in the way",
    QuotaWaitCause.DISRUPTION_BUDGET: "a disruption budget protects pods",
    QuotaWaitCause.MIN_RUNTIME: "pods are within their minimum runtime",
    QuotaWaitCause.GRACE_PERIOD: "pods are still terminating",
    QuotaWaitCause.EVICTION_BACKOFF: "a borrower is spared for now",
    QuotaWaitCause.EVICTION_REFUSED: "an eviction was refused",
    QuotaWaitCause.EVICTION_OFF: "eviction is turned off",
    QuotaWaitCause.MAY_NOT_EVICT: "the job may not evict",
    QuotaWaitCause.QUEUE_PAUSED: "the queue is paused",
    QuotaWaitCause.QUEUE_LIMIT: "a queue is at its limit",
    QuotaWaitCause.EARLIER_JOB: "an earlier job comes first",
    QuotaWaitCause.HELD_ROOM: "the room is held for another job",
    QuotaWaitCause.NEW_NODE: "a new node is coming",
    QuotaWaitCause.UNKNOWN: "the cause is not known",
}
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
_NARROWER_REMEDIES: dict[QuotaWaitCase | None, str] = {
    QuotaWaitCase.IN_MAINTENANCE: "wait for its end",
    QuotaWaitCase.UNUSABLE_DEVICES: (
        "lower the quotas to what it can use, set quotas by model, or add devices that suit it"
    ),
    QuotaWaitCase.UNDEFINED_QUOTA: "correct that name, or define it",
    QuotaWaitCase.NOT_YET_WORTH_A_MOVE: (
        "wait, since those pods are moved once the idle devices cost more than the move"
    ),
    QuotaWaitCase.NOT_WORTH_A_MOVE: "wait for those pods to end, or set quotas by model or in whole nodes",
    QuotaWaitCase.NAMED_NODES: "let the job use other nodes than it names, or wait for those pods to end",
}
_PASSING = {
    QuotaWaitCause.MIN_RUNTIME,
    QuotaWaitCause.GRACE_PERIOD,
    QuotaWaitCause.EVICTION_BACKOFF,
    QuotaWaitCause.EARLIER_JOB,
    QuotaWaitCause.HELD_ROOM,
    QuotaWaitCause.NEW_NODE,
    QuotaWaitCase.IN_MAINTENANCE,
    QuotaWaitCase.NOT_YET_WORTH_A_MOVE,
    QuotaWaitCase.NOT_WORTH_A_MOVE,
}
"""The causes and cases whose first remedy is to wait."""
_BY_REASON = {one.value: one for one in QuotaWaitCause}
_CASES = {one.value: one for one in QuotaWaitCase}


class QuotaWait(Value, frozen=True, kw_only=True, omit_defaults=False):
    """A job that waits within quota, by the name that its user knows. `detail` says who or what is in its way.

    Where only the condition is stored, as by an older scheduler or in KAI's CRD, `job` is empty and `detail` is the
    whole message.
    """

    job: str
    cause: QuotaWaitCause
    detail: str
    case: QuotaWaitCase | None = None
    pods: tuple[str, ...] = ()
    """The pods that the detail names as being in the way, as `NAMESPACE/NAME`."""
    protected_until: str = ""
    """When the job's victims lose their minimum runtime or back-off (RFC 3339); empty for any other cause."""

    @property
    def remedy(self) -> str:
        """What removes the cause."""
        return _NARROWER_REMEDIES.get(self.case, self.cause.remedy)

    @property
    def passes_with_time(self) -> bool:
        """Whether the first remedy is to wait."""
        return (self.case if self.case in _NARROWER_REMEDIES else self.cause) in _PASSING

    def may_be_of(self, job: str) -> bool:
        """Whether it is about the job of that name, or does not say which."""
        return self.job in {job, ""}

    def __str__(self) -> str:
        return f"{self.job}{_WAITS}{self.detail}" if self.job else self.detail


def with_wait(status: QueueStatus, wait: QuotaWait | None, now: str) -> QueueStatus:
    """Return a Queue's status with this wait, or without any. `now` is RFC 3339 text."""
    if wait is None:
        return replace(status, conditions=without_condition(status.conditions, WAITING_WITHIN_QUOTA), within_quota=None)
    condition = Condition(WAITING_WITHIN_QUOTA, "True", wait.cause.value, str(wait), now)
    fields = StoredQuotaWait(wait.job, wait.detail, str(wait.case or ""), wait.pods, wait.protected_until)
    return replace(status, conditions=with_condition(status.conditions, condition), within_quota=fields)


def stored_wait(status: QueueStatus) -> QuotaWait | None:
    """Return the wait in a Queue's status, if any. A cause of a later release is read as unknown."""
    found = condition_of(status.conditions, WAITING_WITHIN_QUOTA)
    if found is None or not found.is_true:
        return None
    fields = status.within_quota or StoredQuotaWait(detail=found.message)
    return QuotaWait(
        job=fields.job,
        cause=_BY_REASON.get(found.reason, QuotaWaitCause.UNKNOWN),
        detail=fields.detail,
        case=_CASES.get(fields.case),
        pods=fields.pods,
        protected_until=fields.protected_until,
    )


def read_alike(one: QuotaWait | None, other: QuotaWait | None) -> bool:
    """Whether two waits make the same condition, which is all that KAI's CRD keeps."""
    return one is other if one is None or other is None else (one.cause, str(one)) == (other.cause, str(other))
