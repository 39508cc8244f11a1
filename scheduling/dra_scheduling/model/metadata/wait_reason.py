"""Why a pod waits, as the value that the scheduler stores on it together with the condition `PodScheduled`.

It is JSON in a condition of its own, so both go into one write, and only who may write a pod's status can set it.
"""

from collections.abc import Iterable
from enum import StrEnum
from functools import lru_cache
from zlib import crc32

import msgspec
from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import POD_SCHEDULED, Pod, PodCondition

LAST_WAIT = "dra-scheduler.dev/LastWait"
"""The type of that condition. Removing it would take another write, so it stays on a pod that has started."""


class WaitOutlook(StrEnum):
    """Whether waiting can help."""

    MAY_START = "MayStart"
    NEEDS_OTHER_NODES = "NeedsOtherNodes"
    """Not even if all other pods ended."""
    NEEDS_CHANGE = "NeedsChange"
    """Somebody has to change an object."""


class WaitReason(Value, frozen=True, kw_only=True):
    """The cause of a wait, its figures, whether waiting can help, and the remedy. It names no other namespace."""

    cause: str
    detail: str = ""
    needs: str = ""
    """What each pod needs, if the `detail` says how little there is of it."""
    nodes: int = 0
    """On how many nodes the `detail` holds, if it is about some of them."""
    instead: str = ""
    """What the cluster has in place of a label or a device that it lacks, in words."""
    outlook: WaitOutlook = WaitOutlook.MAY_START
    remedy: str = ""
    other_cause: str = ""
    """What keeps it from other nodes, which may be idle. The `detail` ends with that."""
    no_new_node: str = ""
    """Why no NodePool launches a node for it."""
    within_quota: str = ""
    """The `QuotaWaitCause`, if its job has waited long within its queue's quota."""
    reclaims_at: str = ""
    """Until when it spares running work (RFC 3339)."""
    lost_room: str = ""
    """That another scheduler keeps taking its room, in words."""
    has_failing_binds: bool = False
    victim_queues: dict[str, str] = {}
    """By UID, the queues of the victims of other namespaces. They are not known any more once those are gone."""
    gist: int = 0
    """A digest of what the message says, apart from the figures that every start and end changes."""
    length: int = 0
    """Of the message without its advice to ask `dra explain`."""
    checksum: int = 0
    """Of the message. An older scheduler rewrites that, and leaves this value behind."""

    @property
    def can_wait(self) -> bool:
        """Whether the pod may start without any change."""
        return self.outlook is WaitOutlook.MAY_START


def digest(text: str) -> int:
    """Return a number for a text that is the same in every process."""
    return crc32(text.encode(errors="replace"))


def last_wait(reason: WaitReason, message: str) -> PodCondition:
    """Return the condition that stores the value behind this message."""
    stored = msgspec.json.encode(replace(reason, checksum=digest(message))).decode()
    # Not the cause, since scripts that look for a reason of `PodScheduled` would find it on pods that run.
    return PodCondition(LAST_WAIT, "True", "Stored", stored)


def stored_reason(pod: Pod) -> WaitReason | None:
    """Return why the pod waits; None if it does not, or if its condition `PodScheduled` was written without a value."""
    by_type = {one.type: one for one in pod.status.conditions}
    scheduled, stored = by_type.get(POD_SCHEDULED), by_type.get(LAST_WAIT)
    if scheduled is None or stored is None or scheduled.status != "False":
        return None
    found = _decoded(stored.message)
    return found if found and found.checksum == digest(scheduled.message) else None


def stored_reasons(pods: Iterable[Pod]) -> Iterable[WaitReason]:
    """Return the values of those pods that have one."""
    return filter(None, map(stored_reason, pods))


@lru_cache(maxsize=1024)
def _decoded(text: str) -> WaitReason | None:
    try:
        return msgspec.json.decode(text, type=WaitReason)
    except msgspec.DecodeError, UnicodeError, RecursionError:
        return None
