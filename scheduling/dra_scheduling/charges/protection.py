"""Why a pod is no victim. `ClusterCharges.why_protected` gives the answer for any pod."""

from enum import IntEnum

from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import DAEMON_SET, charge_of


class Protection(IntEnum):
    """The first reason that applies. Only `NONE` is false."""

    NONE = 0
    MANAGER = 1
    """Its job has an `immunity`."""
    QUOTA = 2
    """It could borrow, but its replica is within the quota."""
    CLASS = 3
    """It is non-preemptible by its priority or its preemptibility."""
    INFRASTRUCTURE = 4
    FROM_RECLAIM = 5
    """No other queue takes it, though no quota may cover it. A higher priority beside it still preempts it."""

    @property
    def stops_preemption(self) -> bool:
        """Whether it holds against the pod's own queue, too."""
        return self not in {Protection.NONE, Protection.FROM_RECLAIM}


def class_protects(job: Job, *, has_queues: bool) -> bool:
    """Whether the job's class counts. Without Queues a priority of 100 is as good as any, as in kube-scheduler."""
    return has_queues or bool(job.preemptibility)


def is_infrastructure(pod: Pod) -> bool:
    """Whether it is a system pod or a node's agent, such as the driver without which the preemptor would not start."""
    owner = pod.metadata.controller
    is_daemon = owner is not None and owner.kind == DAEMON_SET
    is_agent = is_daemon and not pod.has_claims and not any(map(is_extended_name, charge_of(pod, ()).amounts))
    return is_agent or is_system_pod(pod)
