"""Which pods an eviction would leave running uselessly. This is judged from the job alone, not from a search."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import DisruptionMode, Job, MemberGroup
from dra_scheduling.model.pods import Pod


def staying_members(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the members that are bound, and neither terminating nor the victims of a promise."""
    at = cluster.placements
    return [pod for pod, _ in cluster.jobs.places(job) if pod.spec.node_name and not at.is_victim(pod.metadata.uid)]


def left_behind(cluster: Cluster, job: Job, victims: Sequence[Pod]) -> list[Pod]:
    """Return the members that would have to go with these victims."""
    jobs, gone = cluster.jobs, {pod.key for pod in victims}
    rest = [pod for pod in staying_members(cluster, job) if pod.key not in gone]
    if not rest or job.disruption is DisruptionMode.ALL:
        return rest
    lost = Counter(jobs.leaf_of(job, pod) for pod in victims)
    if job.disruption is DisruptionMode.SINGLE:
        parts = [one for one in job.root.walk() if one.is_whole and any(leaf.name in lost for leaf in one.leaves())]
        return _members_of(cluster, job, parts, rest)
    tally = jobs.tally(job)
    before = tally.counts - tally.victims
    after = before - lost
    if not job.root.is_satisfied(after) or any(map(jobs.is_vital, victims)):
        return rest
    broken = [one for one in job.root.walk() if one.is_satisfied(before) and not one.is_satisfied(after)]
    return _members_of(cluster, job, broken, rest)


def below_minimum(cluster: Cluster, job: Job, pods: Sequence[Pod], counts: Mapping[str, int]) -> list[Pod]:
    """Return those of the members whose gang or subgroup lacks its minimum, given the number of pods by leaf."""
    return _members_of(cluster, job, [one for one in job.root.walk() if not one.is_satisfied(counts)], pods)


def _members_of(cluster: Cluster, job: Job, parts: Collection[MemberGroup], pods: Sequence[Pod]) -> list[Pod]:
    if any(part is job.root for part in parts):
        return list(pods)
    leaves = {leaf.name for part in parts for leaf in part.leaves()}
    return [pod for pod in pods if cluster.jobs.leaf_of(job, pod) in leaves]
