"""Queue limits in a plan: what planned devices will be charged, and what that leaves to the next pod."""

from dra_scheduling.basics.pod_requests import raise_to
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.device_measure import ClaimResults
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.template_devices import Replanning


def within_limits(cluster: Cluster, asked: PendingPod, replanning: Replanning) -> PendingPod | Refusal:
    """Return the pod with the headroom that the plan has left to it so far, or why its queue cannot take it."""
    if cluster.limits.verdict(asked.pod) is None:
        return asked
    return ask(cluster, cluster.pod(asked.pod.key) or asked.pod, replanning)


def planned_charges(
    cluster: Cluster, host: PlannedNode, asked: PendingPod, placement: HostPlacement, context: PlanContext
) -> dict[ObjectKey, dict[str, int]]:
    """Return, by claim, the most that any remaining instance type would be charged; nothing if all hosts agree."""
    book = cluster.charges.book()
    if book is None or placement.allotment is None or cluster.charges.is_exact(asked.pod):
        return {}
    claims = {item.name: item.claim for item in asked.resolved.unallocated}
    most: dict[ObjectKey, dict[str, int]] = {}
    for machine in context.lookup.devices(asked, placement.need, host.spec, placement.types, placement.allotment):
        for use in () if isinstance(machine.uses, Refusal) else machine.uses:
            if claim := claims.get(use.entry):
                held, amounts = ClaimResults(claim.spec.devices.requests, use.results), most.setdefault(claim.key, {})
                raise_to(amounts, book.reader.measure.of_results(held, machine.device_of, machine.counters_of))
    return most
