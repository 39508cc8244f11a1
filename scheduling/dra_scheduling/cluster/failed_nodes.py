"""The answers to failures on nodes (`state/node_failures`) that depend on what these nodes offer the pod now."""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.allocation.outcomes import Allocated
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.fit.evaluate import WHOLE_BUDGET
from dra_scheduling.fit.node_host import AllocatingNodeHost
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import first_resource_refusal
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.bind_faults import BindFault, bind_fault
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.failed_binds import PATIENCE_SECONDS, STRANDED_PATIENCE_SECONDS, FailedBind
from dra_scheduling.state.node_failures import MAY_BE_REJECTED, MAY_FAIL_AGAIN, FailedNode, controller_name
from dra_scheduling.state.node_sources import source_of


def note_failed_request(cluster: Cluster, pod: Pod, request: BindRequest, time: float) -> None:
    """Take note of the pod's failed BindRequest, if the failure may be the node's."""
    if (fault := bind_fault(request.status.reason)) is None:
        return
    spec = request.spec
    entries = (*spec.resource_claim_allocations, spec.extended_resource_claim_allocation)
    devices = _awaited(one.allocation for one in entries if one) if fault is BindFault.DEVICES else ()
    failed = _failed_bind(cluster, pod, spec.selected_node, fault, time)
    failed = replace(failed, decision=_decision_of(request), gang_id=spec.gang.id if spec.gang else "")
    cluster.failures.add_bind(replace(failed, devices=devices, is_dry_run=spec.promise is not None))


def note_refused_binding(cluster: Cluster, pod: Pod, node: str, time: float) -> None:
    """Take note that the Binding of a plain pod was refused."""
    cluster.failures.add_bind(_failed_bind(cluster, pod, node, BindFault.BINDING, time))


def has_closed_nodes(cluster: Cluster, pod: Pod, request: BindRequest) -> bool:
    """Whether the failure of this request, or of its gang, was a repeat that has closed nodes to the pod."""
    repeats = (one for one in cluster.failures.closed_binds(pod) if one.has_lasted)
    gang = request.spec.gang
    return any(one.gang_id == gang.id if gang else one.decision == _decision_of(request) for one in repeats)


def nodes_to_try_last(cluster: Cluster, pod: Pod) -> list[FailedNode]:
    """Return the pod's failed nodes, oldest failure first, without those to which a device was attached since."""
    return [one for one in cluster.failures.failed_nodes(pod) if not _has_attached(cluster, pod, one)]


def against_evictions(cluster: Cluster, pod: Pod) -> str:
    """Return why victims might go in vain for the pod; empty if nothing speaks against evictions.

    One node that refuses Bindings leaves no doubt, since the binder tries the next Binding before it evicts. Devices
    and volumes have no dry run, so such a pod evicts only if it would have to on the failed node, too.
    """
    failures = cluster.failures
    if not failures.has_any:
        return ""
    if failures.rejections.is_suspect(pod):
        return MAY_BE_REJECTED
    real = [one for one in failures.closed_binds(pod) if not one.is_dry_run]
    untried = (one for one in real if one.fault is not BindFault.BINDING)
    is_in_doubt = len(real) > 1 or any(_offer(cluster, pod, one.node) is not None for one in untried)
    return MAY_FAIL_AGAIN if is_in_doubt else ""


def _decision_of(request: BindRequest) -> str:
    return f"{request.metadata.uid}/{request.metadata.generation}"


def _failed_bind(cluster: Cluster, pod: Pod, node: str, fault: BindFault, time: float) -> FailedBind:
    state, job = cluster.nodes.get(node), cluster.jobs.job_of(pod)
    is_stranded = fault is BindFault.BINDING and cluster.jobs.runs_below_minimum(job)
    names = cluster.inventory.claims_of_node(state.node) if state else ()
    nominees = (nominee for name in names for nominee in cluster.nominated_pods(cluster.inventory.claims[name]))
    return FailedBind(
        pod=pod.key,
        uid=pod.metadata.uid,
        job=cluster.failures.job_of(pod),
        controller=controller_name(pod),
        node=node,
        fault=fault,
        first=time,
        last=time,
        patience=STRANDED_PATIENCE_SECONDS if is_stranded else PATIENCE_SECONDS,
        source=source_of(state),
        is_new=any(not nominee.spec.node_name for nominee in nominees),
    )


def _has_attached(cluster: Cluster, pod: Pod, failed: FailedNode) -> bool:
    """Whether the pod would await fewer devices on the node than have failed there.

    The driver of a fabric attaches a device, publishes it on the node, and reports a failure to get a new decision.
    """
    state, drivers = cluster.nodes.get(failed.node), {device.driver for device in failed.devices}
    if state is None or not drivers:
        return False
    if all(pool.has_conditions for pool in cluster.pools.on_node(state.place) if pool.key.driver in drivers):
        return False
    offer = _offer(cluster, pod, failed.node)
    return offer is not None and len(_awaited(offer)) < len(failed.devices)


def _offer(cluster: Cluster, pod: Pod, node: str) -> tuple[AllocationResult, ...] | None:
    """Return the devices that the pod would get if the node were open to it; None if it lacks room or devices."""
    pod_class, state = present_class(cluster, pod), cluster.nodes.get(node)
    if not isinstance(pod_class, PodClass) or state is None:
        return None
    host = AllocatingNodeHost(pod_class, cluster.node_signatures.devices, WHOLE_BUDGET).visit(state)
    if first_resource_refusal(pod_class.resource_checks, host) is not None:
        return None
    return host.result.allocations if isinstance(host.result, Allocated) else ()


def _awaited(allocations: Iterable[AllocationResult]) -> tuple[DeviceID, ...]:
    return tuple(result.device_id for one in allocations for result in one.devices.results if result.binding_conditions)
