"""A device plugin and a DRA driver for the same hardware do not know which devices the other one has given out.

Neither does the API: it has only a number for a device plugin. When a node changes from one to the other, the new one
must therefore not be used until all pods that were served by the old one have ended.

`extendedResourceClaimStatus` cannot be cleared. A pod that went to a plugin after a failed attempt with DRA is
therefore recognized only by its BindRequest. Without that, it keeps new pods from the node's plugin until it ends.
"""

from collections.abc import Sequence

from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.devices.device_criteria import selection
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, RuleView, Wanted
from kube_cel import CompileError

WAKE = ClusterEvent.ROOM | ClusterEvent.NODE | ClusterEvent.CLASSES | ClusterEvent.SLICES


class DevicePluginMigration(OnlyRequests, ResourceRule[bool]):
    """Keeps pods from devices that may be in use through the other mechanism. kube-scheduler has no such plugin."""

    name = "DevicePluginMigration"
    holds_for_group = True  # It refuses only nodes that are a group of their own.
    # It reads more only of a migrating node, and such a node shares its signature with no other.
    reads_only_room = True

    def prepare(self, wanted: Wanted, _: RuleView) -> bool | None:
        """Return True if the pods may need devices, else None."""
        return wanted.has_devices or None

    def fit(self, _: object, host: ResourceHost) -> Sequence[Refusal]:
        """Refuse if the pod could get a device behind a resource that the host is migrating."""
        for name in host.migrating:
            if host.need.node.get(name):
                return (_refusal(name, "DRA", "the device plugin"),)
            if not host.offers(name) and _may_allocate(name, host):
                return (_refusal(name, "the device plugin", "DRA"),)
        return ()


def _may_allocate(name: str, host: ResourceHost) -> bool:
    """Whether the pod's claims may get devices of a driver that serves the resource on the host.

    Drivers are compared and not devices, because a partition is another device on the same hardware.
    """
    query, serving = host.need.query, host.classes.serving(name)
    if query is None or serving is None:
        return False
    try:
        served = selection(class_selector_texts(serving))
    except CompileError:
        # A broken class rules out no driver.
        served = selection(())
    wanted = [ask.alternative.criteria.selection for asks in query.asks for ask in asks if not ask.alternative.is_admin]
    return any(one.may_select(driver) for driver in filter(served.may_select, host.drivers()) for one in wanted)


def _refusal(name: str, old: str, new: str) -> Refusal:
    message = f"pods that got {name} from {old} must end first, or {new} could give out their devices again"
    return Refusal(reason="DevicePluginMigration", message=message, wake=WAKE)
