"""The jobs that have outrun their queue's `maxRunTime`, and those whose GPUs are idle."""

from collections.abc import Iterable
from math import inf

from dra_scheduling.basics.times import time_of, written_duration
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.idle_jobs import Idleness, IdleStage
from dra_scheduling.model.pods import Pod

OVERRUN_TITLE = "Over its maxRunTime"
OVERRUN_TEXT = "has exceeded its queue's maxRunTime, and may be evicted once another job needs the room"
IDLE_TITLE = "Idle GPUs"


def has_overrun(cluster: Cluster, pods: Iterable[Pod]) -> bool:
    """Whether any of these pods is over its limit, by the cluster's clock."""
    limits = cluster.run_limits
    if not limits.pods or cluster.clock.now == inf:
        return False
    limits.update(cluster.clock.now)
    return any(pod.key in limits.pods and limits.is_over(pod) for pod in pods)


def idleness(cluster: Cluster, pods: Iterable[Pod]) -> Idleness | None:
    """Return the longest idleness among the runs of these pods, by the cluster's clock."""
    idle = cluster.idle_jobs
    if not idle.pods or cluster.clock.now == inf:
        return None
    idle.update(cluster.clock.now)
    runs = (idle.of(pod) for pod in pods if pod.key in idle.pods)
    return min(filter(None, runs), default=None)


def idle_text(idle: Idleness) -> str:
    """Return what follows the name of an idle job."""
    text = f"has held idle GPUs since {time_of(idle.since)}"
    if idle.limit == inf:
        return f"{text}, and is the first victim among jobs of its priority"
    when = "" if idle.stage is IdleStage.OVER else f" from {time_of(idle.since + idle.limit)} on,"
    rule = f"the maxIdleTime of queue {idle.set_by} ({written_duration(idle.limit)})"
    return f"{text}: by {rule} it may be evicted{when} once another job needs the room"
