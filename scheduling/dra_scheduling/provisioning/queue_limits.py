"""Queue limits in a plan: what planned devices will be charged, and what that leaves to the next pod."""

from collections.abc import Iterable

from dra_scheduling.basics.pod_requests import raise_to
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.device_measure import ClaimResults
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.host import MachineDevices
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.template_devices import Replanning


def within_limits(cluster: Cluster, asked: PendingPod, replanning: Replanning) -> PendingPod | Refusal:
    """Return the pod with the headroom that the plan has left to it so far, or why its queue cannot take it."""
    if cluster.limits.verdict(asked.pod) is None and not cluster.queues.models.with_quota:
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
    models = host.labels.models(book.reader.measure)
    most: dict[ObjectKey, dict[str, int]] = {}
    for machine in context.lookup.devices(asked, placement.need, host.spec, placement.types, placement.allotment):
        for use in () if isinstance(machine.uses, Refusal) else machine.uses:
            if claim := claims.get(use.entry):
                held, amounts = ClaimResults(claim.spec.devices.requests, use.results), most.setdefault(claim.key, {})
                raise_to(amounts, book.reader.measure.of_results(held, machine.device_of, machine.counters_of, models))
    return most


def planned_own_charge(
    cluster: Cluster, host: PlannedNode, asked: PendingPod, need: ExtendedNeed, machines: Iterable[MachineDevices] = ()
) -> Amounts | None:
    """Return the charge for the pod's containers, with each model that the host can become; None without models."""
    book = cluster.charges.book()
    if book is None or not book.reader.measure.models or (entry := book.pods.get(asked.pod.key)) is None:
        return None
    measure, most = book.reader.measure, dict(entry.own.demand.expected)
    models = host.labels.models(measure)
    raise_to(most, measure.of_requests(asked.pod_class.requests.items(), models))
    for machine in machines:
        for use in () if isinstance(machine.uses, Refusal) else machine.uses:
            if need.special is not None and not use.entry:
                held = ClaimResults(need.special.requests, use.results, need.special.mappings)
                raise_to(most, measure.of_results(held, machine.device_of, machine.counters_of, models))
    return most


def charge_plan(
    cluster: Cluster, host: PlannedNode, asked: PendingPod, placement: HostPlacement, context: PlanContext
) -> None:
    """Count a pod that has its place on the host against the limits of its queues."""
    need, machines = placement.need, list[MachineDevices]()
    if cluster.queues.models and need.special is not None and placement.allotment is not None:
        machines = context.lookup.devices(asked, need, host.spec, placement.types, placement.allotment)
    own = planned_own_charge(cluster, host, asked, need, machines)
    cluster.limits.plan(asked.pod, planned_charges(cluster, host, asked, placement, context), own)
