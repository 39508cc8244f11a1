"""Whether a running job may be evicted for another one, and on which grounds."""

from collections import Counter
from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import has_queues, published_queue
from dra_reports.status.queue_views import viewed_queue
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of, time_of, written_duration
from dra_scheduling.charges.protection import Protection, is_infrastructure
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.missing_nodes import why_quota_is_kept
from dra_scheduling.cluster.restarts import return_risk
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.podgroups import NON_PREEMPTIBLE, PREEMPTIBLE
from dra_scheduling.model.crds.queue_views import ViewedQueue
from dra_scheduling.model.eviction_causes import RISKS, EvictionCause
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import BudgetPolicy, EvictionMode

BORROWS_TITLE = "Borrows, may be evicted"
_SAFE = {
    Protection.QUOTA: "it is a service within its queue's quota",
    Protection.CLASS: "it is not preemptible",
    Protection.INFRASTRUCTURE: "it is a node agent or a system pod",
}


class EvictionRisk(Value, frozen=True, kw_only=True, omit_defaults=False):
    """What threatens running pods. If it `borrows`, another queue may take their room."""

    queue: str | None
    preemptible: bool
    borrows: bool
    text: str

    def sentence(self, state: str) -> str:
        """Return the risk in a sentence that begins with what the pods do."""
        return f"{state}{f' in queue {self.queue}' if self.queue else ''}; {self.text}."

    def __str__(self) -> str:
        return self.sentence("Runs")


class _Class(NamedTuple):
    """The protection of a pod. If it is `up_to_quota`, that depends on hidden pods of other namespaces."""

    protection: Protection
    up_to_quota: bool = False


def eviction_risk(snapshot: Snapshot, pods: Sequence[Pod]) -> EvictionRisk | None:
    """Return the risk of those pods of one workload that run under our scheduler; None if there are none."""
    cluster = snapshot.cluster
    bound = (pod for pod in pods if pod.spec.node_name and not (pod.is_finished or pod.metadata.is_deleting))
    if not (running := [pod for pod in bound if pod.spec.scheduler_name in cluster.scheduler_names]):
        return None
    jobs = {pod.key: cluster.jobs.job_of(pod) for pod in running}
    by_queue = grouped_by(running, lambda pod: jobs[pod.key].queue)
    queues = {name: _queue(snapshot, jobs[pods[0].key], pods[0]) for name, pods in by_queue.items()}
    classes = grouped_by(running, lambda pod: _class_of(snapshot, pod, jobs[pod.key], queues[jobs[pod.key].queue]))
    # A workload has several classes if quota covers only some replicas. The least protected pods are described.
    kind = min(classes, key=lambda one: (one.protection.stops_preemption, not one.up_to_quota, one.protection))
    job = jobs[classes[kind][0].key]
    queue, name = queues[job.queue], job.charged_queue if has_queues(snapshot) else ""
    if job.admitted_by:
        text = f"{job.admitted_by} decides whether it is evicted"
        return EvictionRisk(queue=None, preemptible=False, borrows=False, text=text)
    if snapshot.settings.eviction.mode is not EvictionMode.ON:
        text = "the scheduler evicts nobody, since its evictions are turned off"
        return EvictionRisk(queue=name or None, preemptible=False, borrows=False, text=text)
    is_exposed = kind.up_to_quota or not kind.protection.stops_preemption
    borrows = bool(queue and queue.borrowing and (queue.replicas_borrow if kind.up_to_quota else not kind.protection))
    text = _grounds(snapshot, kind, classes[kind][0], queue)
    if is_exposed and len(classes[kind]) < len(running):
        text = f"{len(running) - len(classes[kind])} of its {len(running)} pods are safe, and the rest {text}"
    guards = _guards(snapshot, classes[kind], job, queue) if is_exposed else ()
    text = "; ".join((text, *guards, *_limits(snapshot, running, queue)))
    return EvictionRisk(queue=name or None, preemptible=is_exposed, borrows=borrows, text=text)


def _queue(snapshot: Snapshot, job: Job, pod: Pod) -> ViewedQueue | None:
    if snapshot.is_partial:
        return published_queue(snapshot, job, pod)
    known = snapshot.kept(_by_name, object)
    if job.queue not in known:
        known[job.queue] = viewed_queue(snapshot.cluster, job.queue)
    return known[job.queue]


def _by_name(_: Snapshot) -> dict[str, ViewedQueue]:
    return {}


def _class_of(snapshot: Snapshot, pod: Pod, job: Job, queue: ViewedQueue | None) -> _Class:
    """Return the pod's protection. Where Queues or PriorityClasses are hidden, that is what it was bound with."""
    grant = grant_of(pod)
    if not snapshot.is_partial or not has_queues(snapshot) or job.manager or is_infrastructure(pod):
        return _Class(snapshot.cluster.charges.why_protected(pod, job))
    if grant is None:
        return _Class(Protection.NONE if job.may_borrow_whole else Protection.CLASS)
    if grant.preemptibility == PREEMPTIBLE or (grant.above and not grant.serves):
        return _Class(Protection.NONE)
    if not grant.serves or (grant.preemptibility == NON_PREEMPTIBLE and not grant.above):
        return _Class(Protection.CLASS)
    # Without devices, a service whose queue has no quota of CPU or memory keeps only its first replica.
    return _Class(Protection.QUOTA, up_to_quota=queue is None or queue.replicas_borrow or is_cpu_pod(pod))


def _grounds(snapshot: Snapshot, kind: _Class, pod: Pod, queue: ViewedQueue | None) -> str:
    job = snapshot.cluster.jobs.job_of(pod)
    if kind.up_to_quota:
        state = f" ({queue.borrowing})" if queue and queue.borrowing else ""
        return f"safe as far as the quota covers its queue's services; replicas beyond that may be evicted{state}"
    if kind.protection.stops_preemption:
        return f"safe from other jobs, since {_SAFE.get(kind.protection, job.immunity)}"
    if not has_queues(snapshot) or job.is_placeholder:
        return "may be moved, or evicted for any job of higher priority"
    return _by_queue(snapshot.cluster, kind, pod, queue)


def _by_queue(cluster: Cluster, kind: _Class, pod: Pod, queue: ViewedQueue | None) -> str:
    job = cluster.jobs.job_of(pod)
    own = RISKS[EvictionCause.PREEMPT] if job.charged_queue else "for a job of higher priority"
    if kind.protection is Protection.FROM_RECLAIM:
        return f"no other queue reclaims it, but it may be evicted {own}"
    if queue is None or not queue.quota:
        return f"may be evicted for another queue while its own is above its quota, and {own}"
    if queue.borrowing:
        return f"borrows, and may be evicted for another queue ({queue.borrowing}), or {own}"
    risks = ", or ".join((own, *(RISKS[one] for one in _further_causes(cluster, pod, job))))
    return f"no other queue reclaims it while its own stays within quota; it may be evicted {risks}"


def _further_causes(cluster: Cluster, pod: Pod, job: Job) -> Iterator[EvictionCause]:
    """Yield the causes besides a preemption for which other jobs can take the place of pods within their quota."""
    if not return_risk(cluster.jobs, (pod,)):
        yield EvictionCause.CONSOLIDATE
    counts = cluster.jobs.counts(job) if job.is_gang else Counter[str]()
    has_surplus = any(job.root.can_spare(counts, Counter((leaf,))) for leaf in counts)
    if not why_quota_is_kept(cluster, (pod,), stops_gang=job.is_gang and not has_surplus):
        yield EvictionCause.MISSING_NODES


def _guards(snapshot: Snapshot, pods: Sequence[Pod], job: Job, queue: ViewedQueue | None) -> Iterator[str]:
    """Yield what protects preemptible pods for now."""
    cluster = snapshot.cluster
    started = cluster.jobs.started_at(job) or seconds_of(pods[0].status.start_time or pods[0].bound_at)
    times = {"other queues": queue.reclaim_min_runtime, "its own queue": queue.preempt_min_runtime} if queue else {}
    for whom, seconds in times.items():
        if seconds and started + seconds > seconds_of(snapshot.now):
            what = "it" if len(pods) == 1 else "its minimum of pods"
            yield f"a minimum runtime protects {what} from {whom} until {time_of(started + seconds)}"
    if cluster.budgets and any(map(budgets_left(cluster).of, pods)):
        policy = snapshot.settings.eviction.budgets
        is_borrowed = queue and queue.borrowing and not all(map(is_cpu_pod, pods))
        if policy is BudgetPolicy.BEST_EFFORT:
            yield "a PodDisruptionBudget limits that, unless a job has no other victims"
        elif policy is BudgetPolicy.WITHIN_QUOTA and is_borrowed:
            yield "a PodDisruptionBudget limits that, unless a job within its quota has no other victims"
        else:
            yield "a PodDisruptionBudget limits that"


def _limits(snapshot: Snapshot, pods: Sequence[Pod], queue: ViewedQueue | None) -> Iterator[str]:
    """Yield when even a protected job gives way."""
    limits = snapshot.cluster.run_limits
    if (end := min(map(limits.written_end if snapshot.is_partial else limits.end_of_run, pods))) < inf:
        yield f"from {time_of(end)} on it is over its maxRunTime, and can be evicted for any job"
    if queue and queue.max_idle_time:
        yield f"it can be evicted for any job once its GPUs have been idle for {written_duration(queue.max_idle_time)}"
