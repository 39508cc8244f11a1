"""What reservations need to know about evictions: who may evict, and whose eviction would be uncertain."""

from functools import partial

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.missing_nodes import is_within_part
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import has_timed_out, record_key
from dra_scheduling.victims.preemptor import Preemptor


def inform_reservations(cluster: Cluster) -> None:
    """Give the cluster's reservations the answers that their layer cannot work out."""
    reserved = cluster.reservations
    reserved.is_protected, reserved.may_preempt = partial(is_protected, cluster), partial(may_preempt, cluster)
    reserved.is_overrun = partial(_is_overrun, cluster)
    reserved.is_within_part = partial(is_within_part, cluster)


def is_protected(cluster: Cluster, pod: Pod, now: float) -> bool:
    """Whether the pod is another scheduler's, a budget selects it, its job is spared, or its eviction was refused.

    A budget counts even for borrowed GPUs: lending room to such a pod would plan for the last resort.
    """
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        return True
    if cluster.budgets and PodBudgets(cluster.budgets, ()).of(pod):
        return True
    record = cluster.eviction_records.get(record_key(cluster, pod)) if cluster.eviction_records else None
    is_spared = record is not None and now < seconds_of(record.spec.spared_until)
    return is_spared or now < cluster.refused_evictions.of(pod.metadata.uid).until


def may_preempt(cluster: Cluster, pod: Pod) -> bool:
    """Whether nothing in the terms of a pending pod keeps it from evicting others."""
    job = cluster.jobs.job_of(pod)
    asking = Preemptor(
        job=job, pods=(pod,), classes=(), demands=(), domains=None, is_over_limit=False, is_undecided=False
    )
    return not (asking.prohibition or has_timed_out(cluster, pod))


def _is_overrun(cluster: Cluster, uid: str) -> bool:
    pod = cluster.placements.pod_with(uid)
    return pod is not None and (cluster.run_limits.is_over(pod) or cluster.idle_jobs.is_over(pod))
