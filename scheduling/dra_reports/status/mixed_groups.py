"""What the pending pods of a Kubernetes PodGroup are told while some members are ours and some kube-scheduler's.

kube-scheduler refuses such a group, and a pod's scheduler cannot be changed, so only new pods end the wait.
"""

from collections.abc import Iterator

from dra_scheduling.cluster import Cluster
from dra_scheduling.gangs.foreign_members import foreign_members
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Pod

MIXED_SCHEDULERS = "dra-scheduler.dev/MixedSchedulers"
"""A type of its own, since kube-scheduler rewrites `PodScheduled` at each of its attempts."""
RESOLVED = Condition(MIXED_SCHEDULERS, "False", "Resolved", "the pod does not wait for this any more")
PodNote = tuple[Pod, Condition]


def mixed_notes(cluster: Cluster, job: Job, *, sees_all: bool) -> Iterator[PodNote]:
    """Yield the members whose condition is out of date, with the right one. A shard may not see all members."""
    alive = [pod for pod in cluster.jobs.members(job) if not (pod.is_finished or pod.metadata.is_deleting)]
    ours = {pod.spec.scheduler_name for pod in alive} & cluster.scheduler_names
    waiting = {pod.spec.scheduler_name for pod in foreign_members(cluster, job) if not pod.spec.node_name}
    mixed = _mixed(job, min(ours)) if ours and KUBE_SCHEDULER_NAME in waiting else None
    for pod in alive:
        said = next((one for one in pod.status.conditions if one.type == MIXED_SCHEDULERS), None)
        if mixed is not None and not pod.spec.node_name:
            if said is None or said.message != mixed.message:
                yield pod, mixed
        elif said is not None and said.status == "True" and (sees_all or pod.spec.node_name):
            yield pod, RESOLVED


def _mixed(job: Job, ours: str) -> Condition:
    message = job.key.sentence(
        f"has pods of {ours} and of {KUBE_SCHEDULER_NAME}, and Kubernetes allows only one scheduler: delete all its"
        " pods, so that they are created again for one. For a Job, set spec.suspend to true and, once its pods are"
        " gone, to false, which costs no retry"
    )
    return Condition(MIXED_SCHEDULERS, "True", "MixedSchedulers", message)
