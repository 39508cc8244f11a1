"""What a pod asks of nodes, or why it can have none, whatever nodes there are."""

from collections.abc import Iterator, Mapping

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims, admin_refusal, resolve
from dra_scheduling.basics.features import NODE_ALLOCATABLE
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.cluster.admitted_devices import beyond_admission
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.devices.node_allocatable_resources import is_mapped
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.best_node import helped_by
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.metadata.fractions import asks_for_fraction
from dra_scheduling.model.pods import Pod


def usable_claims(cluster: Cluster, pod: Pod, known_job: Job | None = None) -> ResolvedClaims | Refusal:
    """Return the claims of a pod that waits for a node, or the first thing that somebody else has to do before."""
    claims, job = cluster.claims, known_job or cluster.jobs.group_of(pod)
    if blocking := cluster.blocked.checks.before_claims(pod, job):
        return blocking[0]
    refusal = beyond_admission(cluster, pod) if job is not None and job.admitted_by else None
    if refusal is None and cluster.placements.plans.is_awaiting:
        refusal = _promised_away(cluster, pod)
    if refusal is None and job is not None and cluster.jobs.first_replicas.pods:
        refusal = cluster.jobs.awaits_first_replicas(job)
    if refusal is None and cluster.jobs.drivers.drivers:
        refusal = cluster.driver_admission.refusal(pod)
    group = cluster.jobs.kubernetes.named_by(pod)
    found = refusal or resolve(pod, claims.get, claims.intended_allocation, claims.intended_consumers, group)
    if asks_for_fraction(pod):
        return cluster.gpu_sharing.refusal(pod, found, cluster.inventory.claim_templates) or found
    return found


def being_released(claims: str, why: str) -> Refusal:
    """Return that a pod waits until claims of its PodGroup have lost their devices."""
    message = f"waiting for the release of ResourceClaim {claims}, {why}"
    return Refusal(reason="ClaimBeingReleased", message=message, wake=ClusterEvent.CLAIMS | ClusterEvent.ROOM)


def _promised_away(cluster: Cluster, pod: Pod) -> Refusal | None:
    """Keep the replacement of a victim from going back to the devices that its group was evicted for."""
    key = next(filter(cluster.placements.plans.awaiting, cluster.jobs.kubernetes.claims_of(pod)), None)
    return None if key is None else being_released(str(key), "because its PodGroup was evicted for another job")


def class_of(cluster: Cluster, pod: Pod, resolved: ResolvedClaims) -> PodClass | Refusal:
    """Return what the pod asks of a node, or the first thing that keeps it from every node."""
    refusal = None
    if resolved.claims:
        namespace = cluster.namespaces.get(pod.metadata.namespace)
        refusal = admin_refusal(resolved, namespace) or _sharing_refusal(cluster, pod, resolved)
    found = refusal or cluster.pod_classes.class_of(pod, resolved, cluster.classes)
    if not isinstance(found, PodClass):
        # Repairing a claim would not help a pod that a rule refuses anyway.
        return cluster.pod_classes.rule_refusal(pod) or found
    if found.refusal is None and isinstance(limit := cluster.limits.verdict(pod), Refusal):
        return limit
    return found.refusal or found


def nodes_that_may_help(cluster: Cluster, pod: Pod, changes: Mapping[str, ClusterEvent]) -> Iterator[str]:
    """Yield the nodes that could take the pod after changes of these kinds, by node."""
    pod_class = present_class(cluster, pod)
    if changes and not isinstance(pod_class, Refusal):
        yield from helped_by(cluster.node_signatures, pod_class, changes)


def _sharing_refusal(cluster: Cluster, pod: Pod, resolved: ResolvedClaims) -> Refusal | None:
    """Return the first claim with a part of a node's own resources that another pod has: kubelet gives it to one."""
    if not cluster.pools.features.has(NODE_ALLOCATABLE):
        return None
    for item in resolved.claims:
        consumers = {each.uid for each in item.claim.status.reserved_for}
        others = (consumers | cluster.claims.intended_consumers(item.claim.key)) - {pod.metadata.uid}
        results = item.allocation.devices.results if item.allocation is not None else ()
        if others and is_mapped(results, cluster.pools.device):
            message = f"ResourceClaim {item.claim.key} has a part of a node's own resources, which pods cannot share"
            return Refusal(reason="ClaimNotShareable", message=message, wake=ClusterEvent.CLAIMS)
    return None


def bare_class(cluster: Cluster, pod: Pod) -> PodClass | None:
    """Return the pod's class with its claims as they are now, whatever its queue allows; None if it has none."""
    resolved = usable_claims(cluster, pod)
    found = None if isinstance(resolved, Refusal) else cluster.pod_classes.class_of(pod, resolved, cluster.classes)
    return found if isinstance(found, PodClass) else None


def present_class(cluster: Cluster, pod: Pod) -> PodClass | Refusal:
    """Return the pod's class with its claims as they are now, or why no node can take it."""
    resolved = usable_claims(cluster, pod)
    return resolved if isinstance(resolved, Refusal) else class_of(cluster, pod, resolved)
