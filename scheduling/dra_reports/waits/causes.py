"""The causes of a wait: what each is called, whether waiting can help, and what removes it."""

from typing import NamedTuple

from dra_scheduling.allocation import refusals
from dra_scheduling.blocked.reasons import GANG_INCOMPLETE
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.pods import UNSCHEDULABLE
from dra_scheduling.provisioning.who_provisions import NO_NEW_NODE, NOT_SCHEDULED, WAITING_FOR_NODE
from dra_scheduling.queues.queue_tree import INVALID_QUEUE, NO_QUEUE
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING, REJECTS_PODS

BEING_BOUND, TOO_LARGE, NO_NODES, GANG = "BeingBound", "TooLarge", "NoNodes", "GangDoesNotFit"
INSUFFICIENT, UNDECIDED, BEING_SET_UP, FAULTY = "InsufficientResource", "Pending", "NodeBeingSetUp", "NodeFaulty"
NOT_WANTED = ("NodeSelectorMismatch", "NodeAffinityMismatch", "NodeNameMismatch")
"""Of the nodes that the pod itself rules out."""
OF_DEVICES = (refusals.NOT_ENOUGH, refusals.COUNTERS, refusals.CONSTRAINT, refusals.NO_CHOICE, refusals.NOT_ALL)
OF_ROOM = (refusals.NOT_ENOUGH, INSUFFICIENT, GANG, NODE_RESERVED, "NodeHeldForGang", "NoSharedDevice", "TooManyPods")
"""The causes that pass when other pods leave their nodes."""
WITHOUT_DEVICES = (refusals.NO_MATCH, NOT_SERVED)
OF_MAINTENANCE = ("MaintenanceAhead", "NodeInMaintenance")


class CauseTerms(NamedTuple):
    """A row of the table. The `outlook` is that of a cause which holds on every node."""

    title: str
    outlook: WaitOutlook = WaitOutlook.MAY_START
    remedy: str = ""
    hint: str = ""
    """What may let a job start sooner for which waiting is enough."""


def _of_nodes(title: str, remedy: str) -> CauseTerms:
    return CauseTerms(title, WaitOutlook.NEEDS_OTHER_NODES, remedy)


def _mistake(title: str, remedy: str) -> CauseTerms:
    return CauseTerms(title, WaitOutlook.NEEDS_CHANGE, remedy)


_CORRECT_POD, _CORRECT_CLAIM = "correct that, and create the pod again", "correct the claim or its template"
_RAISE_LIMIT, _BORROW = "have an administrator raise the limit", "make it preemptible, or have the quota raised"
_END_BEFORE = f"declare a run time that ends before {{}}, in the annotation {RUN_TIME_ANNOTATION}"
_TERMS = {
    # Its place is decided.
    BEING_BOUND: CauseTerms("It is being bound"),
    NOMINATED: CauseTerms("A new node is coming"),
    WAITING_FOR_VICTIMS: CauseTerms("Pods are making room"),
    # The pod, its group or its claims.
    UNDECIDED: CauseTerms("Not decided yet"),
    "NoPods": CauseTerms("It has no pods"),
    "SchedulingGated": CauseTerms("Scheduling gate"),
    "ClaimNotCreated": CauseTerms("Its claim is not created yet"),
    "PodGroupNotCreated": CauseTerms("Its PodGroup is not created yet"),
    "WorkloadNotAdmitted": CauseTerms("Kueue has not admitted it"),
    "ReadyBackoff": CauseTerms("Paused after a failed start"),
    GANG_INCOMPLETE: CauseTerms("Members are missing"),
    refusals.OUT_OF_BUDGET: CauseTerms("The search is not finished"),
    "ClaimMissing": _mistake("Its claim is missing", "create the claim, or name another one"),
    "ClaimUnnamed": _mistake("It names no claim", _CORRECT_POD),
    "ClaimOfAnotherPod": _mistake("Its claim is another pod's", "create the pod again"),
    "DeviceClassMissing": _mistake("Its DeviceClass is missing", "correct the name, or create the DeviceClass"),
    "InvalidDeviceClass": _mistake("Its DeviceClass is invalid", "have an administrator correct the DeviceClass"),
    "InvalidClaim": _mistake("Its claim is invalid", _CORRECT_CLAIM),
    "TooManyDevices": _mistake("Too many devices for one claim", "ask for fewer devices, or split the claim"),
    "TooManyConfigurations": _mistake("Too many configurations for one claim", "split the claim"),
    "UnsupportedFeature": _mistake("It needs a feature that is off", "do without it, or have it turned on"),
    "AdminAccessNotAllowed": _mistake("It may not have admin access", "drop adminAccess, or have the label set"),
    "FractionNotSupported": _mistake("Its fraction cannot be used", "ask for the share of a GPU by a claim"),
    "UnknownField": _mistake("It depends on an unknown field", "remove the field, or have the scheduler upgraded"),
    "InvalidPodRule": _mistake("One of its rules is invalid", _CORRECT_POD),
    "PodGroupInvalid": _mistake("Its PodGroup is invalid", "correct the PodGroup"),
    "SubGroupUnknown": _mistake("Its subgroup does not exist", "name a subgroup of the PodGroup"),
    "TopologyUnknown": _mistake("Unknown topology or level", "name a Topology and a level that exist"),
    "VolumeClaimNotFound": _mistake("Its volume claim is missing", "create the PersistentVolumeClaim"),
    "VolumeClaimUnusable": _mistake("Its volume claim cannot be used", "replace that claim or its StorageClass"),
    # Its queue.
    OVER_LIMIT: CauseTerms("Queue at its limit", remedy=f"ask for less, or {_RAISE_LIMIT}", hint=_RAISE_LIMIT),
    OVER_QUOTA: CauseTerms("Queue at its quota", remedy=_BORROW, hint=_BORROW),
    INVALID_QUEUE: _mistake("Its queue cannot be used", "have an administrator correct the Queue"),
    "QueuePaused": _mistake("Its queue is paused", "have an administrator resume the queue"),
    "QueueNotAllowed": _mistake("Its queue is another team's", "name a queue that your namespace may use"),
    "ClaimOfAnotherQueue": _mistake("Its claim is another queue's", "use that queue, or another claim"),
    "RunTimeTooLong": _mistake("Run time too long", "declare a shorter run time, or use another queue"),
    # What passes on a node.
    NODE_RESERVED: CauseTerms("Room is reserved for another job", hint=_END_BEFORE.format("that job starts")),
    "NodeHeldForGang": CauseTerms("The nodes are held for a gang"),
    BEING_SET_UP: CauseTerms("The nodes are being set up"),
    "NodeAvoided": CauseTerms("It has failed on the nodes"),
    "YieldingToScheduler": CauseTerms("Another scheduler comes first"),
    "MaintenanceAhead": CauseTerms("It may not end before a maintenance", hint=_END_BEFORE.format("the maintenance")),
    "NodeInMaintenance": CauseTerms("The nodes are in maintenance"),
    "PodAffinityMismatch": CauseTerms("No pod meets its affinity", remedy="start such a pod, or correct the term"),
    BINDS_KEEP_FAILING: CauseTerms("Its binds keep failing"),
    REJECTS_PODS: CauseTerms("The nodes reject pods"),
    # What may last on a node.
    UNSCHEDULABLE: CauseTerms("No node fits"),
    GANG: CauseTerms("The gang does not fit"),
    NO_NODES: _of_nodes("The cluster has no nodes", "have an administrator add nodes"),
    TOO_LARGE: _of_nodes("Too large for the nodes", "ask for less, or for other hardware"),
    INSUFFICIENT: _of_nodes("Too little CPU or memory", "ask for less"),
    refusals.NOT_ENOUGH: _of_nodes("Too few free devices", "ask for fewer devices, or for others"),
    refusals.NO_MATCH: _of_nodes("No device matches", "ask for a device that the cluster has"),
    NOT_SERVED: _of_nodes("Nothing serves its resource", "request a resource that the cluster has"),
    "NoSharedDevice": _of_nodes("No GPU can be shared", "ask for less memory, or for a whole GPU"),
    "NodeSelectorMismatch": _of_nodes("No node matches its selector", "correct or remove the nodeSelector"),
    "NodeAffinityMismatch": _of_nodes("No node matches its affinity", "correct or remove the required node affinity"),
    "UntoleratedTaint": _of_nodes("The nodes are tainted", "tolerate the taint, or have it removed"),
    FAULTY: _of_nodes("The nodes are faulty", "have an administrator repair the nodes"),
    "NodeUnschedulable": _of_nodes("The nodes are cordoned", "have an administrator uncordon the nodes"),
    "HostPortTaken": _of_nodes("Its host port is taken", "use another port, or a Service"),
    "TopologyLabelMissing": _of_nodes("The nodes lack a topology label", "correct the key, or have the nodes labelled"),
    "CSIDriverMissing": _of_nodes("The nodes lack its storage driver", "have an administrator run the driver there"),
    "FeatureNotDeclared": _of_nodes("The nodes lack a feature", "do without it, or have kubelet upgraded"),
}
_ANY_NODE = "change what the job asks for, or have such a node added"
_FAMILIES = {
    **dict.fromkeys(OF_DEVICES, refusals.NOT_ENOUGH),
    **dict.fromkeys((NOT_SCHEDULED, NO_NEW_NODE), UNSCHEDULABLE),
    NO_QUEUE: INVALID_QUEUE,
    WAITING_FOR_NODE: NOMINATED,
}
"""Reasons that count as one cause."""
_TONES = dict.fromkeys((BEING_BOUND, NOMINATED, WAITING_FOR_VICTIMS), "info") | {
    UNDECIDED: "plain",
    "SchedulingGated": "plain",
    BINDS_KEEP_FAILING: "bad",
}


class PendingCause(NamedTuple):
    """A cause as lists show it. `tone` is bad where waiting alone does not help."""

    reason: str
    title: str
    tone: str = "warn"


def cause_named(reason: str) -> str:
    """Return the cause that a reason of the scheduler counts as."""
    return _FAMILIES.get(reason, reason)


def terms_of(reason: str, *, is_of_nodes: bool = False) -> CauseTerms:
    """Return the row of a reason. One without any is cut into its words, and lasts only if it `is_of_nodes`."""
    if found := _TERMS.get(cause_named(reason)):
        return found
    title = "".join(f" {one}" if one.isupper() else one for one in reason).strip().capitalize()
    return _of_nodes(title, _ANY_NODE) if is_of_nodes else CauseTerms(title)


def reason_title(reason: str) -> str:
    """Return a reason in words."""
    return terms_of(reason).title


def plain_reason(reason: str, message: str) -> WaitReason:
    """Return the value for a reason that holds whatever the node, or of which only a condition is known."""
    terms = terms_of(reason)
    if terms.outlook is not WaitOutlook.NEEDS_CHANGE:
        return WaitReason(cause=cause_named(reason), detail=message)
    return WaitReason(cause=cause_named(reason), detail=message, outlook=terms.outlook, remedy=terms.remedy)


def pending_cause(reason: WaitReason) -> PendingCause:
    """Return how lists show the cause."""
    tone = _TONES.get(reason.cause, "warn") if reason.can_wait else "bad"
    return PendingCause(reason.cause, reason_title(reason.cause), tone)
