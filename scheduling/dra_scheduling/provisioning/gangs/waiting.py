"""Gangs that wait for new nodes. All of this follows from the NodeClaims, and so survives a restart."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory import nominees_of
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import nominated_nodeclaim
from dra_scheduling.provisioning.pending_pod import NOBODY_GOES, PendingPod, ask
from dra_scheduling.template_devices import Replanning

NEEDS_VICTIMS = "dra-scheduler.dev/needs-victims"


def gang_of(cluster: Cluster, pod: Pod) -> Job | None:
    """Return the pod's job if that is a gang."""
    job = cluster.jobs.group_of(pod)
    return job if job is not None and job.is_gang else None


def gangs_of(cluster: Cluster, pods: Iterable[Pod]) -> Iterable[Job]:
    """Return the gangs of these pods, each once."""
    return {job.key: job for pod in pods if (job := gang_of(cluster, pod))}.values()


def pending_members(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the members that wait for a place, and for which nodes are kept."""
    return list(filter(cluster.blocked.asks_for_nodes, filter(cluster.is_pending, cluster.jobs.members(job))))


def awaits_nodes(cluster: Cluster, job: Job) -> bool:
    """Whether a NodeClaim for one of the gang's members is in flight."""
    return any(nominated_nodeclaim(cluster, pod) for pod in pending_members(cluster, job))


def needing_victims(claim: NodeClaim) -> NodeClaim:
    """Return the NodeClaim with the note that its job needs victims as well."""
    annotations = {**claim.metadata.annotations, NEEDS_VICTIMS: "true"}
    return replace(claim, metadata=replace(claim.metadata, annotations=annotations))


def awaits_node_for_victims(cluster: Cluster, job: Job) -> bool:
    """Whether such a NodeClaim of the gang is in flight."""
    claims = (nominated_nodeclaim(cluster, pod) for pod in pending_members(cluster, job))
    return any(claim and NEEDS_VICTIMS in claim.metadata.annotations for claim in claims)


def has_node_for_victims(cluster: Cluster, pod: Pod) -> bool:
    """Whether such a NodeClaim of the pod's gang has become a node."""
    job = gang_of(cluster, pod) if cluster.inventory.claims else None
    members = () if job is None else pending_members(cluster, job)
    return any(
        NEEDS_VICTIMS in claim.metadata.annotations for one in members for claim, _ in cluster.nodes_made_for(one)
    )


def early_members(
    cluster: Cluster,
    in_flight: Iterable[NodeClaim],
    planned: Iterable[PendingPod],
    replanning: Replanning = NOBODY_GOES,
) -> dict[PendingPod, str]:
    """Return the members outside of a plan whose node is up while their gang awaits others, with that node."""
    nominees = (cluster.pod(one.key) for claim in in_flight for one in nominees_of(claim))
    known, found = {one.pod.key for one in planned}, {}
    for job in gangs_of(cluster, filter(None, nominees)):
        for pod in pending_members(cluster, job):
            nodes = [state.node.name for _, state in cluster.nodes_made_for(pod)]
            is_early = nodes and pod.key not in known and nominated_nodeclaim(cluster, pod) is None
            if is_early and isinstance(asked := ask(cluster, pod, replanning), PendingPod):
                found[asked] = nodes[-1]
    return found


def by_priority(cluster: Cluster, pods: Sequence[PendingPod]) -> Iterator[tuple[Job | None, list[PendingPod]]]:
    """Yield gangs with their members, and between them the other pods, by priority.

    Within a priority gangs come first, and of these the ones that have NodeClaims: they count on existing room.
    """
    members = grouped_by(pods, lambda asked: job.key if (job := gang_of(cluster, asked.pod)) else None)
    lone, gangs = members.get(None, []), gangs_of(cluster, (one.pod for one in pods))
    for job in sorted(gangs, key=lambda job: (-job.priority, not awaits_nodes(cluster, job), job.rank)):
        if earlier := [one for one in lone if one.pod.spec.priority > job.priority]:
            yield None, earlier
            lone = [one for one in lone if one.pod.spec.priority <= job.priority]
        yield job, members[job.key]
    yield None, lone
