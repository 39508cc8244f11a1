"""What keeps pods where they are: `karpenter.sh/do-not-disrupt`, KAI's terms, PodDisruptionBudgets, and gangs."""

from collections.abc import Iterable, Mapping
from math import inf

from dra_scheduling.basics.times import duration_of, seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.jobs.job import DisruptionMode
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT


def pod_protection(
    pods: Iterable[Pod], moved: Iterable[Pod], budgets: Mapping[ObjectKey, PodDisruptionBudget], now: float
) -> str:
    """Return in words what keeps the node of these pods, none of which has ended, empty if nothing does.

    Only `moved` pods are evicted.
    """
    for pod in pods:
        if asks_to_stay(pod, now):
            return f"pod {pod.key} has the annotation {DO_NOT_DISRUPT}"
    allowed = PodBudgets(budgets)
    # Each alone: a drain waits for the budget to recover.
    for key, (found,) in (item for pod in moved for item in allowed.refusals((pod,)).items()):
        if len(found) == 1:
            return f"PodDisruptionBudget {found[0].key} allows no eviction of pod {key}"
        names = ", ".join(one.key.name for one in found)
        return f"pod {key} has several PodDisruptionBudgets ({names}), and cannot be evicted for that"
    return ""


def gang_protection(jobs: JobIndex, moved: Iterable[Pod]) -> str:
    """Return in words which gang an eviction of these pods would break, empty if none.

    Surplus members count too: several nodes may go at once, and a simulation does not keep a gang in its domain.
    """
    for pod in moved:
        if jobs.remainder.is_guest(pod):
            return f"pod {pod.key} is a guest, and is never moved"
        job = jobs.group_of(pod)
        if job is not None and job.immunity:
            return f"pod {pod.key} is {job.immunity}"
        if job is not None and (job.is_gang or job.disruption is DisruptionMode.ALL):
            return f"pod {pod.key} is a member of a running gang, {job.key}"
    return ""


def unmovable_until(cluster: Cluster, pod: Pod) -> tuple[float, str]:
    """Return until when KAI's terms forbid to evict a pod only so that it runs elsewhere, and which term does."""
    if not cluster.jobs.is_safe_to_disrupt(pod):
        return inf, "marked as not safe to disrupt"
    is_charged = cluster.queues and pod.spec.node_name and pod.spec.scheduler_name in cluster.scheduler_names
    queue = cluster.jobs.job_of(pod).charged_queue if is_charged else ""
    if not (seconds := queue and cluster.queues.consolidation_min_runtime(queue)):
        return -inf, ""
    started = seconds_of(pod.status.start_time or pod.bound_at or pod.metadata.creation_timestamp)
    return started + seconds, f"within the consolidationMinRuntime of {seconds:g}s"


def consolidation_protection(cluster: Cluster, moved: Iterable[Pod], now: float) -> str:
    """Return in words which pod keeps its node from being consolidated, though not from drifting; empty if none."""
    ends = ((pod, *unmovable_until(cluster, pod)) for pod in moved)
    return next((f"pod {pod.key} is {why}" for pod, end, why in ends if now < end), "")


def asks_to_stay(pod: Pod, now: float) -> bool:
    """Whether the pod is not to be disrupted."""
    return now < stays_until(pod)


def stays_until(pod: Pod) -> float:
    """Return until when the pod is not to be disrupted. A duration counts from the pod's creation."""
    written = pod.metadata.annotations.get(DO_NOT_DISRUPT)
    if written is None or written == "true":
        return -inf if written is None else inf
    seconds = duration_of(written)
    return -inf if seconds is None else seconds_of(pod.metadata.creation_timestamp) + seconds
