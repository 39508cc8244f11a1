"""What is wrong with a device that a pod runs on: a taint, the health that kubelet reports, or that it is gone.

NVIDIA's driver sets taints with the effect None for errors of applications, and on GPUs that it cannot monitor. These
are no faults, and neither is the health Unknown.
"""

from collections.abc import Iterator, Sequence
from enum import Enum, auto

import msgspec

from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.node_faults import CONDITION_TAINT
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Pod, ResourceHealth

DEVICE_FAULT = "DeviceFault"
"""A condition of groups, and the reason of an eviction."""
UNHEALTHY, UNPUBLISHED = "Unhealthy", "Unpublished"
CLAIM_PREFIX = "claim:"
LONGEST_DETAIL = 200


class GuardState(Enum):
    """Why the guard against mass faults spares a pod."""

    ENGAGED = auto()
    CALMING = auto()
    """It was engaged a moment ago."""


class DeviceFault(msgspec.Struct, frozen=True, kw_only=True):
    """A `taint`, from the slice or a `rule`; without one, the device `is_unpublished` or else unhealthy.

    The `detail` is the driver's message on its health.
    Kubelet may name a device in a way that leads to none of a pool. Then there is only its `resource_id`.
    A fault of the whole `node` names no device either.
    """

    device: DeviceID | None
    taint: Taint | None = None
    rule: str = ""
    is_tolerated: bool = False
    is_claim_shared: bool = False
    """Whether the claim is reserved for a group or for several pods, and so keeps the device without this one."""
    resource_id: str = ""
    detail: str = ""
    node: str = ""
    is_unpublished: bool = False

    @property
    def name(self) -> str:
        """The device, as people see it."""
        if self.node:
            return f"node {self.node}"
        return self.resource_id if self.device is None else str(self.device)

    @property
    def condition(self) -> str:
        """The type of the node's condition that the taint stands for, if any."""
        return self.taint.value if self.node and self.taint and self.taint.key == CONDITION_TAINT else ""

    @property
    def key(self) -> str:
        """The key of the taint, the type of the condition, `Unhealthy` or `Unpublished`."""
        if self.taint is None:
            return UNPUBLISHED if self.is_unpublished else UNHEALTHY
        return self.condition or self.taint.key

    @property
    def cause(self) -> str:
        """The fault without the device, such as `taint gpu.nvidia.com/xid=79:NoSchedule`."""
        if self.is_unpublished:
            return "left its ResourceSlice"
        if (taint := self.taint) is None:
            return f"health {UNHEALTHY} ({self.detail})" if self.detail else f"health {UNHEALTHY}"
        text = f"taint {taint.text} of DeviceTaintRule {self.rule}" if self.rule else f"taint {taint.text}"
        text = f"condition {self.condition}" if self.condition else text
        return f"{text} (tolerated)" if self.is_tolerated else text

    def __str__(self) -> str:
        return f"{self.name} has {self.cause}" if self.node else f"device {self.name} has {self.cause}"


def unhealthy_resources(pod: Pod) -> Iterator[tuple[str, ResourceHealth]]:
    """Yield what kubelet reports as unhealthy, with the name of its resource or claim. `Unknown` is no fault."""
    for container in pod.status.container_statuses + pod.status.init_container_statuses:
        for status in container.allocated_resources_status:
            yield from ((status.name, one) for one in status.resources if one.health == UNHEALTHY)


def health_fault(health: ResourceHealth, candidates: Sequence[DeviceID]) -> DeviceFault:
    """Return the fault of one of the candidates. Kubelet gives the first CDI name, else `driver/pool/device`."""
    id_ = health.resource_id
    exact = [one for one in candidates if str(one) == id_]
    by_name = [one for one in candidates if id_.endswith((f"={one.device}", f"-{one.device}"))]
    found = exact or by_name or candidates
    detail = " ".join(health.message.split())[:LONGEST_DETAIL]
    return DeviceFault(device=found[0] if len(found) == 1 else None, resource_id=id_, detail=detail)
