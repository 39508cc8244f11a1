"""The members of a gang that another scheduler places, as when its namespace opts in or out while it exists.

They count towards the minimum once they are bound. A required topology level holds for our members only, in the domains
where the others run. If one of them has devices, only pods that the gang can spare are preempted.
"""

from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import COMPOSITE_GROUP, KUBERNETES_GROUP, Job
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import LABELLED_ELSEWHERE


def is_foreign_member(cluster: Cluster, pod: Pod) -> bool:
    """Whether a member is placed without regard to its gang: by another scheduler, or as a guest."""
    return pod.spec.scheduler_name not in cluster.scheduler_names or cluster.jobs.remainder.is_lone_guest(pod)


def foreign_members(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the members of other schedulers that are neither finished nor terminating."""
    foreign = (pod for pod in cluster.jobs.members(job) if is_foreign_member(cluster, pod))
    return [pod for pod in foreign if not (pod.is_finished or pod.metadata.is_deleting)]


def is_shared(cluster: Cluster, job: Job) -> bool:
    """Whether another scheduler runs a member, or may yet place one. Then the gang's health is not ours to judge.

    kube-scheduler places no member of a Kubernetes PodGroup while ours run, so only their eviction ends that wait.
    A shard does not see the members that another one starts, so it goes by the marks of its own.
    """
    if any(LABELLED_ELSEWHERE in pod.metadata.annotations for pod in cluster.jobs.members(job)):
        return True
    is_refused = job.key.kind in {KUBERNETES_GROUP, COMPOSITE_GROUP}
    return any(pod.spec.node_name or not is_refused for pod in foreign_members(cluster, job))
