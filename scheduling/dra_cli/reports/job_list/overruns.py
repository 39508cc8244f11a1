"""The jobs that have outrun their queue's `maxRunTime`."""

from collections.abc import Iterable
from math import inf

from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Pod

OVERRUN_TITLE = "Over its maxRunTime"
OVERRUN_TEXT = "has outrun its queue's maxRunTime, and may be evicted once another job needs the room"


def has_overrun(cluster: Cluster, pods: Iterable[Pod]) -> bool:
    """Whether any of these pods is over its limit, by the cluster's clock."""
    limits = cluster.run_limits
    if not limits.pods or cluster.clock.now == inf:
        return False
    limits.update(cluster.clock.now)
    return any(pod.key in limits.pods and limits.is_over(pod, cluster.jobs.job_of(pod)) for pod in pods)
