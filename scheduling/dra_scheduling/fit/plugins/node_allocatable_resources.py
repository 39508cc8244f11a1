"""Whether a node has room for what devices take of its own resources, once it is known which devices (KEP-5517)."""

from collections.abc import Iterable, Sequence

from dra_scheduling.basics.features import NODE_ALLOCATABLE
from dra_scheduling.basics.pod_requests import pod_requests, taken_by_claims
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.devices.node_allocatable_resources import taken_of_node
from dra_scheduling.fit.host import MachineDevices, ResourceHost
from dra_scheduling.fit.plugins.node_resources_fit import shortages
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, RuleView, Wanted
from dra_scheduling.model.pods import Pod

NO_ROOM_FOR_DEVICES = Refusal(
    reason="InsufficientResource",
    message="no instance type has room for all that the pod and its devices take",
    wake=ClusterEvent.NODE | ClusterEvent.SUPPLY,
)


class NodeAllocatableResources(OnlyRequests, ResourceRule[bool]):
    """Keeps pods off hosts without room for the cpu and memory that their devices take; a part of DynamicResources."""

    name = "NodeAllocatableResources"
    holds_for_group = True  # It refuses only nodes that are a group of their own.

    def prepare(self, wanted: Wanted, _: RuleView) -> bool | None:
        """Return True if the pods may need devices and the feature gate is on, else None."""
        return (wanted.has_devices and wanted.features.has(NODE_ALLOCATABLE)) or None

    def fit(self, _: object, host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines with room for the pod and its devices together; return the reasons if there are none."""
        totals = total_requests(host.pod, host.need.node, host.found_devices())
        if not totals or host.require_totals(totals):
            return ()
        for total in totals.values():
            if isinstance(total, Refusal):
                return (total,)
            if host.is_one_machine and (lacking := shortages(total, host)):
                return lacking
        return (NO_ROOM_FOR_DEVICES,)


def total_requests(pod: Pod, requests: Resources, found: Iterable[MachineDevices]) -> dict[str, Resources | Refusal]:
    """Return the requests plus what the devices take, by class of machines, or why the pod must not use the devices.

    Classes on which the devices take nothing are left out.
    """
    totals: dict[str, Resources | Refusal] = {}
    for machine, uses, device_of, _ in found:
        of_claims = uses if isinstance(uses, Refusal) else taken_of_node(pod, uses, device_of)
        if isinstance(of_claims, Refusal):
            totals[machine] = of_claims
        elif of_claims:
            total = pod_requests(pod, of_claims)
            names = requests.amounts.keys() | taken_by_claims(of_claims).keys()
            totals[machine] = Resources({name: total.get(name) for name in sorted(names) if total.get(name)})
    return totals
