"""Sorts waiting jobs into a few causes, by the reason and the message that the scheduler wrote."""

import re
from collections.abc import Callable
from typing import NamedTuple

from dra_cli.terminal.output import counted
from dra_scheduling.allocation.refusals import CONSTRAINT, COUNTERS, NO_CHOICE, NO_MATCH, NOT_ALL, NOT_ENOUGH
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.cycle.status.group_status import INCOMPLETE, PENDING
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.provisioning.who_provisions import NO_NEW_NODE, NOT_SCHEDULED, UNSCHEDULABLE, WAITING_FOR_NODE


class PendingCause(NamedTuple):
    """A reason of the scheduler that stands for similar ones. `tone` is bad where waiting alone does not help."""

    reason: str
    title: str
    tone: str = "warn"


_DEVICES = PendingCause(NOT_ENOUGH, "Too few free devices")
_NO_MATCH = PendingCause(NO_MATCH, "No device matches", "bad")
_ROOM = PendingCause("InsufficientResource", "Too little CPU or memory")
_RESERVED = PendingCause(NODE_RESERVED, "Room is reserved for another job")
_NEW_NODE = PendingCause(NOMINATED, "A new node is coming", "info")
_VICTIMS = PendingCause(WAITING_FOR_VICTIMS, "Pods are making room", "info")
_GANG = PendingCause("GangDoesNotFit", "The gang does not fit")
_NO_NODE = PendingCause(UNSCHEDULABLE, "No node fits")
_QUEUE = PendingCause("QueueInvalid", "Its queue cannot be used", "bad")
_OTHERS = (
    PendingCause(OVER_LIMIT, "Queue at its limit"),
    PendingCause(OVER_QUOTA, "Queue at its quota"),
    PendingCause(INCOMPLETE, "Members are missing"),
    PendingCause(PENDING, "Not decided yet", "plain"),
    PendingCause("SchedulingGated", "Scheduling gate", "plain"),
    PendingCause("ClaimMissing", "Its claim is missing", "bad"),
    PendingCause("ClaimNotCreated", "Its claim is not created yet"),
    PendingCause("DeviceClassMissing", "Its DeviceClass is missing", "bad"),
)
_BY_REASON = {
    **{one.reason: one for one in (_DEVICES, _NO_MATCH, _ROOM, _RESERVED, _NEW_NODE, _VICTIMS, _GANG, *_OTHERS)},
    **dict.fromkeys((COUNTERS, CONSTRAINT, NO_CHOICE, NOT_ALL), _DEVICES),
    **dict.fromkeys(("QueueInvalid", "QueueDoesNotExist", "QueueNotLeaf"), _QUEUE),
    **dict.fromkeys((UNSCHEDULABLE, NOT_SCHEDULED, NO_NEW_NODE), _NO_NODE),
    WAITING_FOR_NODE: _NEW_NODE,
}
_NOMINATIONS = {
    "waits for NodeClaim ": _NEW_NODE,
    "waits until all nodes planned ": _NEW_NODE,
    "waits for the pods that are being deleted ": _VICTIMS,
    "waits for node ": _VICTIMS,
}
_SHORTAGES = {
    re.compile(r"^reserved "): _RESERVED,
    re.compile(r": needs? \d+ (matching )?free |: wants all matching|shared counter|^Insufficient \S+/"): _DEVICES,
    re.compile(r"^Insufficient (cpu|memory)"): _ROOM,
}
_NOTHING_MATCHES = ": no device matches"
_CLAUSE = re.compile(r"(?:nodes fit:|;) on (\d+): ((?:[^;()]|\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|[()])+)")
"""One part of `reasons.one_line`. Its brackets may hold semicolons, and selectors that are cut short."""
_SELECTORS = re.compile(r" \(class .*\)(?=: (needs?|wants) )")
LONGEST_MESSAGE = 4_000


def cause_of(reason: str, message: str, has_devices: Callable[[], bool]) -> tuple[PendingCause, str]:
    """Return the cause that a condition names, and the part of its message that is about that.

    A pod's reason is `Unschedulable` whatever the cause, since autoscalers read it, and a group has the reason that
    holds on most nodes, which may be of another model. So the cause is the shortage on most nodes, unless the cluster
    has no devices at all that the pod could use: `has_devices` is asked about that where the message leaves it open.
    """
    cause = _BY_REASON.get(reason) or PendingCause(reason, reason)
    is_open = cause in {_NO_NODE, _NO_MATCH, _NEW_NODE}
    if is_open and (coming := next((one for text, one in _NOMINATIONS.items() if message.startswith(text)), None)):
        return coming, message
    clauses = _CLAUSE.findall(message[:LONGEST_MESSAGE]) if is_open or cause in {_GANG, *_SHORTAGES.values()} else []
    found = [(one, clause) for clause in clauses for phrase, one in _SHORTAGES.items() if phrase.search(clause[1])]
    unmatched = [(_NO_MATCH, clause) for clause in clauses if _NOTHING_MATCHES in clause[1]]
    if unmatched and all(one is not _DEVICES for one, _ in found) and not has_devices():
        found = unmatched
    if not found:
        return _NO_NODE if unmatched and cause is _NO_MATCH else cause, message
    first, (nodes, text) = found[0]
    if first is not _NO_MATCH:
        text = _SELECTORS.sub("", text)
    whose = "the gang does not fit; " if cause is _GANG else ""
    return cause if cause is _NEW_NODE else first, f"{whose}on {counted(int(nodes[:9]), 'node')}: {text}"
