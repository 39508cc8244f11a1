"""When the claims that are reserved for a PodGroup may be taken from it."""

from collections.abc import Collection, Container, Iterable
from functools import cache

from dra_scheduling.cluster import Cluster
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.victims.occupants import Occupant

SHOWN_CLAIMS = 2


def is_vacated(cluster: Cluster, group: ObjectKey, gone: Container[ObjectKey] = ()) -> bool:
    """Whether the group takes no room once the pods `gone` have left. Another scheduler's pod always counts."""
    pods = filter(None, (cluster.pod(key) for key in cluster.jobs.kubernetes.members_of(group) if key not in gone))
    return not any(
        cluster.placements.takes_room(pod.metadata.uid) or pod.spec.scheduler_name not in cluster.scheduler_names
        for pod in pods
    )


def freed_group_claims(cluster: Cluster, victims: Collection[Occupant], job: Iterable[Pod]) -> dict[ObjectKey, str]:
    """Return the claims that groups lose if these pods go for the job, each with its group's UID.

    A group whose pods only end by themselves keeps its claims, since waiting for them takes no right to evict it.
    """
    trees = cluster.jobs.kubernetes
    if not trees.pods:
        return {}
    gone, needed = {one.pod.key for one in victims}, {key for pod in job for key in claim_keys(pod).values()}
    is_left = cache(lambda group: is_vacated(cluster, group, gone))
    return {
        key: uid
        for one in victims
        if one.pod.spec.node_name
        for key, uid in trees.claims_of(one.pod).items()
        if key not in needed
        and (not one.pod.metadata.is_deleting or cluster.placements.plans.awaiting(key))
        and is_left(ObjectKey(key.namespace, one.pod.spec.scheduling_group.pod_group_name))
        and not _has_other_group(cluster, key, uid)
    }


def _has_other_group(cluster: Cluster, key: ObjectKey, uid: str) -> bool:
    claim = cluster.claims.get(key)
    return claim is not None and any(user.is_group and user.uid != uid for user in claim.status.reserved_for)
