"""The protections because of which reserved room is not lent to a pod: taking it back would be uncertain."""

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import record_key


def is_protected(cluster: Cluster, pod: Pod, now: float) -> bool:
    """Whether the pod is another scheduler's, a budget selects it, its job is spared, or its eviction was refused."""
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        return True
    if cluster.budgets and PodBudgets(cluster.budgets, ()).of(pod):
        return True
    record = cluster.eviction_records.get(record_key(cluster, pod)) if cluster.eviction_records else None
    is_spared = record is not None and now < seconds_of(record.spec.spared_until)
    return is_spared or now < cluster.refused_evictions.of(pod.metadata.uid).until
