"""DeviceTaintRules (resource.k8s.io/v1): taints that an administrator puts on devices without touching their slices."""

from dra_scheduling.model.base import ClusterScopedObject, StrictValue
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.node_selectors import Taint


class DeviceTaintSelector(StrictValue, frozen=True):
    """Which devices a rule taints; what is not said is not looked at."""

    driver: str | None = None
    pool: str | None = None
    device: str | None = None
    all: bool | None = None
    """Kubernetes 1.38 spells out an empty selector like this."""

    def selects(self, device: DeviceID) -> bool:
        """Whether the rule taints this device."""
        return (
            self.driver in {None, device.driver}
            and self.pool in {None, device.pool}
            and self.device in {None, device.device}
        )


class DeviceTaintRuleSpec(StrictValue, frozen=True):
    """A taint and whom it concerns: no device without a selector, every device with an empty one."""

    taint: Taint
    device_selector: DeviceTaintSelector | None = None
    unknown_fields: tuple[str, ...] = ()


class DeviceTaintRule(ClusterScopedObject, frozen=True):
    """One rule; it taints devices in the scheduler's view only."""

    spec: DeviceTaintRuleSpec
