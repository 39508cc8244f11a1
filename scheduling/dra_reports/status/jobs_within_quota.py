"""The waiting jobs that their queue's quota covers. Pods are read only for queues that ask for unused quota.

Only a written quota that is a number promises anything. A job does not count while the checks of blocked pods hold it
back by anything but a pause: its gates, claims, volume claims, group or members, say.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import islice
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, plus
from dra_scheduling.blocked.reasons import QUEUE_PAUSED
from dra_scheduling.charges.queue_sums import Figure
from dra_scheduling.charges.quota_position import own_placeholders, position_of_demand
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import INFINITE, NODE_RESOURCES, OWN_PODS, Amounts
from dra_scheduling.victims.preemptor import waiting_preemptor

MOST_EXAMINED, MOST_FOUND = 100, 10
"""Jobs of one queue, by priority and age."""


class JobWithinQuota(NamedTuple):
    """The pending `pods` of a job that start together, and what they add to its queue."""

    job: Job
    name: str
    pods: Sequence[Pod]
    demand: Amounts

    @property
    def key(self) -> JobKey:
        """What identifies the wait. Each of a job's independent pods has its own."""
        return self.job.key if self.job.is_gang else JobKey(*self.pods[0].key, LONE_POD)


@contextmanager
def without_kept_answers(cluster: Cluster) -> Iterator[None]:
    """Keep the block from the loop's caches. Answers that it left there would save steps, and change decisions."""
    kept = cluster.pod_classes, cluster.node_signatures, cluster.runs
    cluster.forget_answers()
    try:
        yield
    finally:
        cluster.pod_classes, cluster.node_signatures, cluster.runs = kept


def jobs_within_quota(cluster: Cluster) -> dict[str, list[JobWithinQuota]]:
    """Return the first few of each queue that has any. The cluster stays as it is; no statement may be open."""
    unbound = cluster.placements.unbound.values()
    asking = {name for name in cluster.queues.objects if _may_have_any(cluster, name)} if unbound else ()
    if not asking:
        return {}
    jobs = ((cluster.jobs.job_of(pod), pod) for pod in unbound if cluster.is_pending(pod) and not is_stand_in(pod))
    lines = grouped((job.queue, (job, pod)) for job, pod in jobs if job.charged_queue in asking)
    with without_kept_answers(cluster), cluster.reservations.waived():
        found = {name: list(islice(_of_queue(cluster, line), MOST_FOUND)) for name, line in lines.items()}
    return {name: some for name, some in found.items() if some}


def within_quota(cluster: Cluster, pod: Pod) -> JobWithinQuota | None:
    """Return the job of a pending pod, if that is ready to start and within quota."""
    job, charges = cluster.jobs.job_of(pod), cluster.charges
    if job.charged_queue not in cluster.queues.objects or cluster.queues.refusal(job.queue):
        return None
    if not (pods := _ready(cluster, (pod, *other_members(cluster, pod)))):
        return None
    if cluster.pauses.refusal(pod := pods[0]):
        count = job.root.lacking(cluster.jobs.tally(job).counts) if pods[1:] else 1
        needed, demand = pods[:count], charges.paused_demand(pods[:count])
    elif not pods[1:] and not _is_covered(cluster, job, pods, charges.preferred_demand(pods)):
        # Most jobs of a backlog end here, which spares the making of their pod classes.
        return None
    elif preemptor := waiting_preemptor(cluster, pods):
        pods, needed = preemptor.pods, preemptor.needed_pods
        demand = charges.preferred_demand(needed)
    else:
        return None
    if not _is_covered(cluster, job, needed, demand):
        return None
    return JobWithinQuota(job, workload_name(cluster, pod), pods, plus(demand, _promised(cluster, needed)))


def _is_covered(cluster: Cluster, job: Job, needed: Sequence[Pod], demand: Amounts) -> bool:
    """Whether a written quota has room for the pods that the job needs to start."""
    charges, promised = cluster.charges, _promised(cluster, needed)
    table, leaf, demand = cluster.shares.current(), cluster.queues.leaf(job.queue), plus(demand, promised)
    without = plus(own_placeholders(charges, job.queue, job.priority), promised)
    if _numbered(cluster, leaf).isdisjoint(cluster.queues.models.judged(demand)):
        return False
    # A job that cannot borrow needs its quota of cpu and memory even where the cluster has enough.
    alone = () if charges.is_preemptible(needed[0], job) else ({name: demand.get(name, 0)} for name in NODE_RESOURCES)
    return not any(position_of_demand(table, job.queue, one, without).resource for one in (demand, *alone))


def _promised(cluster: Cluster, pods: Sequence[Pod]) -> Amounts:
    """Return what the queue is charged already for the promised places of these pods."""
    return cluster.charges.held_by(one for one in pods if cluster.placements.promise_of(one.metadata.uid))


def workload_name(cluster: Cluster, pod: Pod) -> str:
    """Return the pod's job by the name that its user knows."""
    jobs, member = cluster.jobs, cluster.jobs.membership(pod)
    return str(jobs.name_of(member.job if member else jobs.job_of(pod).key))


def _ready(cluster: Cluster, pods: Sequence[Pod]) -> Sequence[Pod]:
    """Return those of a job's pods that at most a pause blocks; none if its gang has too few of them."""
    checks = cluster.blocked.checks

    def is_blocked(pod: Pod, job: Job | None) -> bool:
        return not is_stand_in(pod) and any(one.reason != QUEUE_PAUSED for one in checks.of_pod(pod, job))

    job = cluster.jobs.group_of(pods[0])
    ready = [one for one in pods if not is_blocked(one, job)]
    return () if ready and job and job.is_gang and checks.of_gang(ready[0], job, is_blocked) else ready


def _numbered(cluster: Cluster, leaf: str) -> set[str]:
    """Return the resources of which the queue has a quota above 0, other than an unlimited one or the remainder."""
    tree = cluster.queues
    unwritten = tree.remainder.takers.get(leaf.removesuffix(OWN_PODS), ())
    return {name for name, one in tree.terms(leaf).allowances.items() if 0 < one.quota < INFINITE}.difference(unwritten)


def _may_have_any(cluster: Cluster, queue: str) -> bool:
    tree, book = cluster.queues, cluster.charges.book()
    if book is None or queue in tree.paused or book.sums.get(leaf := tree.leaf(queue), Figure.PROMISED):
        return True
    held, requested = book.sums.get(leaf, Figure.STAYING), book.sums.get(leaf, Figure.REQUESTED)
    if held == requested:
        return False
    held = plus(held, own_placeholders(cluster.charges, queue, 0), -1)
    return any(held.get(name, 0) < tree.terms(leaf).allowance(name).quota for name in _numbered(cluster, leaf))


def _of_queue(cluster: Cluster, line: list[tuple[Job, Pod]]) -> Iterator[JobWithinQuota]:
    firsts: dict[JobKey, Pod] = {}
    for job, pod in sorted(line, key=lambda entry: cluster.jobs.rank_in_line(entry[1])):
        firsts.setdefault(job.key, pod)
    return filter(None, (within_quota(cluster, pod) for pod in islice(firsts.values(), MOST_EXAMINED)))
