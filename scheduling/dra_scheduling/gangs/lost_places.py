"""Makes the hold for the replacement of a gang's member: of the place that it leaves, or of one like it."""

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for, only_devices, place_hold
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.devices.ledger import holder_of
from dra_scheduling.gangs.stand_ins import with_claims
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.stand_in_pods import STAND_IN
from dra_scheduling.model.holds import REPLACEMENT, Hold
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import key_of


def left_place(cluster: Cluster, job: Job, pod: Pod) -> Hold:
    """Return the hold of a bound pod's room and devices, without an end.

    The devices keep the claim as their holder, so that a share counts once while the claim still has it.
    """
    claims = (*filter(None, map(cluster.claims.get, claim_keys(pod).values())), *cluster.claims.special_claims_of(pod))
    allocations = {
        holder_of(one): only_devices((allocation,))
        for one in claims
        # The claim of a PodGroup outlasts its pods.
        if (allocation := cluster.claims.held_allocation(one.key)) is not None and not one.reserving_group
    }
    place = Assignment(pod=pod, node=pod.spec.node_name, of_node=pod.status.node_allocatable_resource_claim_statuses)
    return replace(_hold_of(cluster, job, pod, place, pod), allocations=allocations)


def found_place(cluster: Cluster, job: Job, pod: Pod) -> Hold | None:
    """Return the hold of a place for a pod like this failed one on its node; None if there is none any more."""
    meta = replace(pod.metadata, name=f"replacement of {pod.metadata.name}", uid=STAND_IN + pod.metadata.uid)
    volumes = tuple(one for one in pod.spec.volumes if one.ephemeral is None)
    stand_in = with_claims(
        cluster, Pod(replace(meta, deletion_timestamp=""), replace(pod.spec, node_name="", volumes=volumes))
    )
    here = (pod.spec.node_name,)
    for value in stand_in.objects:
        cluster.apply(value)
    try:
        with cluster.statement() as trial:
            place, _ = decide_pod(cluster, stand_in.pod, SearchBudget(), NodeHints(nominated=here, within=here))
            if not isinstance(place, Assignment):
                return None
            trial.assume(place)
            return _hold_of(cluster, job, pod, replace(place, pod=pod), stand_in.pod)
    finally:
        for value in reversed(stand_in.objects):
            cluster.remove(type(value), key_of(value))


def _hold_of(cluster: Cluster, job: Job, pod: Pod, place: Assignment, charged: Pod) -> Hold:
    hold = place_hold(
        REPLACEMENT,
        pod.metadata.uid,
        place,
        beneficiary=job.key,
        subgroup=cluster.jobs.leaf_of(job, pod),
        reason=f"for the replacement of pod {pod.key}",
        until=None,
        charge=charge_for(cluster, charged),
    )
    return replace(hold, former_pod=pod.key)
