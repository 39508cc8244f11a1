"""The conditions that the scheduler leaves on a waiting pod, for tests that start from a stored cluster."""

from typing import Any

from msgspec.structs import replace

from dra_reports.status.wait_text import WaitText
from dra_reports.waits.phrases import line_of
from dra_scheduling.model.metadata.wait_reason import WaitReason, last_wait
from dra_scheduling.model.pods import POD_SCHEDULED, UNSCHEDULABLE, Pod, PodCondition
from dra_scheduling.wire import write_value


def wait_conditions(
    why: WaitReason | WaitText, message: str = "", reason: str = UNSCHEDULABLE
) -> tuple[PodCondition, PodCondition]:
    """Return `PodScheduled` and the stored value. Without a `message`, a bare value has its line as one."""
    text = why if isinstance(why, WaitText) else WaitText(why, (message or line_of(why),))
    message, stored = text.to_store(text.reason.within_quota)
    return PodCondition(POD_SCHEDULED, "False", reason, message), last_wait(stored, message)


def wait_status(why: WaitReason | WaitText, message: str = "", reason: str = UNSCHEDULABLE) -> dict[str, Any]:
    """Return these conditions as the `status` of a manifest."""
    return {"conditions": [write_value(one) for one in wait_conditions(why, message, reason)]}


def with_wait(pod: Pod, why: WaitReason | WaitText, message: str = "", reason: str = UNSCHEDULABLE) -> Pod:
    """Return the pod with these conditions."""
    return replace(pod, status=replace(pod.status, conditions=wait_conditions(why, message, reason)))
