"""Sorts waiting jobs into a few causes, by their stored conditions. Who writes a message also reads it."""

import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from dra_reports.status.group_status import INCOMPLETE, PENDING
from dra_reports.text.blocks import counted
from dra_scheduling.allocation import refusals
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import read_line
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED, WaitFor, stored_nomination
from dra_scheduling.devices.product_names import MODEL_ATTRIBUTES
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED, is_stored_unserved
from dra_scheduling.fit.plugins.node_resources_fit import stored_shortage
from dra_scheduling.fit.plugins.node_unschedulable import stored_maintenance_reason
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED, is_stored_reservation
from dra_scheduling.model.crds.bind_faults import KEEP_FAILING
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod, claim_keys
from dra_scheduling.provisioning.who_provisions import NO_NEW_NODE, NOT_SCHEDULED, WAITING_FOR_NODE
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING
from dra_scheduling.volumes.pod_volumes import CLAIM_NOT_FOUND, is_stored_missing_claim


class PendingCause(NamedTuple):
    """A reason of the scheduler that stands for similar ones. `tone` is bad where waiting alone does not help."""

    reason: str
    title: str
    tone: str = "warn"


BEING_BOUND = PendingCause("BeingBound", "It is being bound", "info")
_DEVICES = PendingCause(refusals.NOT_ENOUGH, "Too few free devices")
_NO_MATCH = PendingCause(refusals.NO_MATCH, "No device matches", "bad")
_UNSERVED = PendingCause(NOT_SERVED, "Nothing serves its resource", "bad")
_LACKING = (_NO_MATCH, _UNSERVED)
"""Of nodes without the devices. They are the cause only if no node has them."""
_ROOM = PendingCause("InsufficientResource", "Too little CPU or memory")
_RESERVED = PendingCause(NODE_RESERVED, "Room is reserved for another job")
_NEW_NODE = PendingCause(NOMINATED, "A new node is coming", "info")
_VICTIMS = PendingCause(WAITING_FOR_VICTIMS, "Pods are making room", "info")
_BINDS = PendingCause(BINDS_KEEP_FAILING, "Its binds keep failing", "bad")
_GANG = PendingCause("GangDoesNotFit", "The gang does not fit")
_NO_NODE = PendingCause(UNSCHEDULABLE, "No node fits")
_QUEUE = PendingCause("QueueInvalid", "Its queue cannot be used", "bad")
_NO_VOLUME = PendingCause(CLAIM_NOT_FOUND, "Its volume claim is missing", "bad")
_OTHERS = (
    _NO_VOLUME,
    PendingCause(OVER_LIMIT, "Queue at its limit"),
    PendingCause(OVER_QUOTA, "Queue at its quota"),
    PendingCause("QueuePaused", "Its queue is paused"),
    PendingCause("QueueNotAllowed", "Its queue is another team's", "bad"),
    PendingCause(INCOMPLETE, "Members are missing"),
    PendingCause("RunTimeTooLong", "Run time too long"),
    PendingCause(PENDING, "Not decided yet", "plain"),
    PendingCause("SchedulingGated", "Scheduling gate", "plain"),
    PendingCause("ClaimMissing", "Its claim is missing", "bad"),
    PendingCause("ClaimNotCreated", "Its claim is not created yet"),
    PendingCause("DeviceClassMissing", "Its DeviceClass is missing", "bad"),
)
_BY_REASON = {
    **{one.reason: one for one in (_DEVICES, *_LACKING, _ROOM, _RESERVED, _NEW_NODE, _VICTIMS, _GANG, *_OTHERS)},
    **dict.fromkeys((refusals.COUNTERS, refusals.CONSTRAINT, refusals.NO_CHOICE, refusals.NOT_ALL), _DEVICES),
    **dict.fromkeys(("QueueInvalid", "QueueDoesNotExist"), _QUEUE),
    **dict.fromkeys((UNSCHEDULABLE, NOT_SCHEDULED, NO_NEW_NODE), _NO_NODE),
    WAITING_FOR_NODE: _NEW_NODE,
}

_TITLES = {
    "NoSharedDevice": "No GPU can be shared",
    "FractionNotSupported": "Its fraction cannot be used",
    "PodGroupNotCreated": "Its PodGroup is not created yet",
    "UnknownField": "It depends on an unknown field",
    "PodGroupInvalid": "Its PodGroup is invalid",
    "WorkloadNotAdmitted": "Kueue has not admitted it",
    "OutOfBudget": "The search is not finished",
    "ReadyBackoff": "Paused after a failed start",
    "UntoleratedTaint": "The nodes are tainted",
    "NodeFaulty": "The nodes are faulty",
    "NodeUnschedulable": "The nodes are cordoned",
    "MaintenanceAhead": "It may not end before a maintenance",
    "NodeInMaintenance": "The nodes are in maintenance",
    "NoPods": "It has no pods",
}
"""Any other reason is cut into its words."""
_WORD_START = re.compile(r"(?<=[a-z])[A-Z]")
NO_SUCH_DEVICE = "no node has such a device"
_MODEL = re.compile(rf"""\.(?:{"|".join(MODEL_ATTRIBUTES)}|profile) *== *["']([^"']+)["']""")


def devices_text(count: int, device_class: str, selectors: str) -> str:
    """Return a number of devices by the model that their selectors name, else by their class."""
    models = _MODEL.findall(selectors) if "||" not in selectors and "!" not in selectors else []
    if models:
        return f"{count} {' '.join(models)}"
    return f"{refusals.devices(count, *(['matching'] if selectors else []))} of class {device_class}"


def free_text(free: int, amount: str = "") -> str:
    """Return how many are free on the best node, or which `amount`."""
    amount = amount or str(free)
    return f"at most {amount} {'are' if amount.isdigit() and amount != '1' else 'is'} free" if free else "none is free"


def shortage_text(need: str, left: str, devices: int | None = None) -> str:
    """Return what a pod needs, and what there is. `devices` is their number, if it needs devices."""
    where = "" if devices == 1 or left == NO_SUCH_DEVICE else " on one node"
    return f"needs {need}{where}{left and f'; {left}'}"


def asked_devices(cluster: Cluster, pod: Pod, count: int) -> str:
    """Return `devices_text` for the pod's only request of so many devices, or for its only request if `count` is 0."""
    claims = filter(None, map(cluster.claims.get, claim_keys(pod).values()))
    asked = [(amount, f"{amount} {name}") for name, amount in pod_requests(pod).items() if "/" in name]
    for one in (request.exactly for claim in claims for request in claim.spec.devices.requests):
        selectors = " ".join(each.cel.expression for each in one.selectors if each.cel) if one else ""
        asked.append((one.wanted, devices_text(one.wanted, one.device_class_name, selectors)) if one else (0, ""))
    texts = [text for wanted, text in asked if count in {0, wanted}]
    return texts[0] if len(texts) == 1 else ""


def cause_of(
    reason: str, message: str, has_devices: Callable[[], bool], asked: Callable[[int], str] = lambda _: ""
) -> tuple[PendingCause, str]:
    """Return the cause that a condition names, and a short text about it. `asked` is `asked_devices` for its pod.

    A pod's reason is `Unschedulable` whatever the cause, since autoscalers read it, and a group has the reason that
    holds on most nodes, which may be of another model. So the cause is the shortage on most nodes, unless the cluster
    has no devices at all that the pod could use: `has_devices` is asked about that where the message leaves it open.
    """
    cause = _BY_REASON.get(reason) or PendingCause(reason, reason_title(reason))
    is_open = cause in {_NO_NODE, *_LACKING, _NEW_NODE}
    if is_open and (awaited := stored_nomination(message)):
        return _NEW_NODE if awaited in {WaitFor.NODE_CLAIM, WaitFor.NODES_OF_GANG} else _VICTIMS, message
    if cause is _NO_NODE and is_stored_missing_claim(message):
        return _NO_VOLUME, message
    clauses = read_line(message) if is_open or cause in {_GANG, _RESERVED, _DEVICES, _ROOM} else []
    known = [(one, nodes, text) for nodes, text in clauses if (one := _cause_on_nodes(text))]
    found, unmatched = [one for one in known if one[0] not in _LACKING], [one for one in known if one[0] in _LACKING]
    closed = _closed_by_maintenance(clauses)
    if unmatched and all(one[0] is not _DEVICES for one in found) and not has_devices():
        text = shortage_text(need, NO_SUCH_DEVICE) if (need := asked(0)) else ""
        # Brackets, or a cause that stands alone, say why devices are left out, so the nodes may well have them.
        explained = [one for one in unmatched if one[2].endswith(")") or refusals.CUT_TO_CAUSE.match(one[2])]
        if text and not explained and cause is not _NEW_NODE and unmatched[0][0] is _NO_MATCH:
            return _NO_MATCH, text
        found = explained or unmatched
    elif closed:
        found += closed
    elif unmatched and not found:
        # What keeps it from the nodes that have its devices, such as a taint.
        found = [(_NO_NODE, nodes, text) for nodes, text in clauses if _cause_on_nodes(text) is None]
    if not found:
        # What follows the cause is about victims and reservations.
        is_brief = not clauses and (cause is _GANG or reason in {OVER_LIMIT, OVER_QUOTA})
        text = message.partition("; ")[0] if is_brief else message
        return _NO_NODE if unmatched and cause in _LACKING else cause, text
    first, nodes, text = found[0]
    bare = text if first is _NO_MATCH else refusals.stored_problem(text)
    text = _shortage(text, [one[2] for one in found], asked) or f"on {counted(nodes, 'node')}: {bare}"
    if closed and closed[0] in found[1:]:
        # These nodes were not asked for their room, and may be idle.
        text = f"on {counted(closed[0][1], 'node')}: {closed[0][2]}; elsewhere: {text}"
    return cause if cause is _NEW_NODE else first, text


def reason_title(reason: str) -> str:
    """Return the reason of a condition in words."""
    return _TITLES.get(reason) or _WORD_START.sub(lambda one: f" {one[0].lower()}", reason)


def _shortage(text: str, every: Sequence[str], asked: Callable[[int], str]) -> str:
    """Return a shortage of devices or room in plain words; nothing for any other clause."""
    if (room := stored_shortage(text)) and room.wanted:
        left = room.free and free_text(int(room.free) if room.free.isdigit() else 1, room.free)
        return shortage_text(f"{room.wanted} {room.resource}", left)
    if not (counts := refusals.stored_counts(text)):
        return ""
    count, figures = counts[0], filter(None, map(refusals.stored_counts, every))
    free = [found for wanted, found in figures if wanted == count and found is not None]
    return shortage_text(asked(count) or refusals.devices(count), free_text(max(free)) if free else "", count)


def _closed_by_maintenance(clauses: Sequence[tuple[int, str]]) -> list[tuple[PendingCause, int, str]]:
    read = ((stored_maintenance_reason(text), nodes, text) for nodes, text in clauses)
    return [(PendingCause(reason, reason_title(reason)), nodes, text) for reason, nodes, text in read if reason]


def _cause_on_nodes(message: str) -> PendingCause | None:
    if is_stored_reservation(message):
        return _RESERVED
    if message.startswith(KEEP_FAILING):
        return _BINDS
    if is_stored_unserved(message):
        return _UNSERVED
    if room := stored_shortage(message):
        return _DEVICES if "/" in room.resource else _ROOM if room.resource in {"cpu", "memory"} else None
    return _BY_REASON.get(refusals.stored_device_reason(message))
