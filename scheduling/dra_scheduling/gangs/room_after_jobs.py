"""Says whether waiting can give a gang room on today's nodes."""

from collections.abc import Iterator, Sequence
from itertools import chain, islice

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.gangs.empty_nodes import demands_of, may_hold
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.run_times import end_of, endless_from
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Unschedulable


def nodes_that_suit(cluster: Cluster, job: Job, pod: Pod) -> Iterator[str]:
    """Yield the nodes that would take this member if they were empty, one required domain after the other."""
    domains, demands = required_domains(cluster, job), demands_of(cluster, pod)
    for name in sorted(cluster.nodes) if domains is None else chain.from_iterable(domains.values()):
        if may_hold(cluster, cluster.nodes[name], demands) and is_usable(cluster, name, pod):
            yield name


def waits_in_vain(
    cluster: Cluster, pods: Sequence[Pod], kinds: Sequence[Pod], budget: SearchBudget, now: float
) -> bool:
    """Whether the members of a gang have no room even once all pods have ended that are expected to.

    `kinds` has one of all that ask for the same. Nodes are emptied in doubling batches, since a few are mostly enough.
    """
    job, emptied = cluster.jobs.job_of(pods[0]), set[str]()
    suitable = [nodes_that_suit(cluster, job, pod) for pod in kinds]
    with cluster.statement() as trial, cluster.reservations.waived():
        while batch := {name for some in suitable for name in islice(some, len(pods) + len(emptied))}:
            for name in sorted(batch - emptied):
                cluster.holds.lift(tuple(cluster.holds.on(name)))
                for pod in _ending(cluster, name, job, now):
                    trial.evict(pod, EvictedAs.GONE)
            emptied |= batch
            if not isinstance(place_job(cluster, trial, pods, budget, is_kept=False).refusal, Unschedulable):
                return False
    return True


def _ending(cluster: Cluster, node: str, job: Job, now: float) -> list[Pod]:
    jobs = cluster.jobs
    return [
        pod
        for pod in cluster.placements.pods_on(node)
        if pod.metadata.is_deleting
        or (jobs.job_of(pod).key != job.key and (now < endless_from(jobs, pod, now) or end_of(jobs, pod, now)))
    ]
