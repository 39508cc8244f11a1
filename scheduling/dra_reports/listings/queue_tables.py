"""Queues with their waiting jobs, as tables and as JSON."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_reports.listings.queue_states import QueueSummary, queue_states, tree_lines
from dra_reports.text.blocks import Block, Table
from dra_reports.text.near_names import unknown_name
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.queue_views import ViewedQueue
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import figure
from dra_scheduling.queues.queue_status import quantities

HEADERS = ("QUEUE", "RESOURCE", "QUOTA", "LIMIT", "WEIGHT", "FAIR SHARE", "CHARGED", "REQUESTED")
AMOUNTS = {
    "deserved": "quota",
    "limit": "limit",
    "fairShare": "fair_share",
    "allocated": "allocated",
    "allocatedNonPreemptible": "non_preemptible",
    "requested": "requested",
}
SHOWN_JOBS = 3
Jobs = dict[JobKey, list[Pod]]


class QueueReport(NamedTuple):
    """Some queues, each with its line of the tree and its waiting jobs."""

    queues: Sequence[QueueSummary] = ()
    labels: Mapping[str, str] = {}
    waiting: Mapping[str, Jobs] = {}

    @property
    def records(self) -> list[dict[str, object]]:
        """The queues as JSON has them."""
        return [queue_record(one, self.waiting.get(one.name, {})) for one in self.queues]

    @property
    def blocks(self) -> list[Block]:
        """The queues as tables."""
        return queue_blocks(self) if self.queues else []


def queue_report(
    cluster: Cluster, labels: Mapping[str, str] | None = None, namespace: str | None = None
) -> QueueReport:
    """Return all queues, or those that `labels` has a title for, with the waiting jobs of one namespace or of all."""
    if not cluster.queues:
        return QueueReport()
    labels = labels or tree_labels(cluster, None)
    return QueueReport(queue_states(cluster, labels), labels, waiting_jobs(cluster, namespace))


def first_of(pods: Sequence[Pod]) -> str:
    """Return the name of the first pod, with the number of the others."""
    return f"{pods[0].key} (+{len(pods) - 1})" if len(pods) > 1 else str(pods[0].key)


def waiting_jobs(cluster: Cluster, namespace: str | None) -> dict[str, Jobs]:
    """Return the pending pods by queue and job, without those that their queue does not take from their namespace."""
    found: dict[str, Jobs] = {}
    for pod in cluster.pending():
        if namespace in {None, pod.metadata.namespace} and not cluster.jobs.access_refusal(pod):
            job = cluster.jobs.job_of(pod)
            found.setdefault(job.queue, {}).setdefault(job.key, []).append(pod)
    return found


def tree_labels(cluster: Cluster, top: str | None) -> dict[str, str]:
    """Return the queues to show, in order, each with its line of the tree. Missing ones and guests come last."""
    tree = cluster.queues
    pods = cluster.placements.pods.values() if tree else ()
    ours = (pod for pod in pods if pod.spec.scheduler_name in cluster.scheduler_names and not pod.is_finished)
    names = {*tree.objects, *(job.queue for job in map(cluster.jobs.job_of, ours) if not job.admitted_by)}
    if top is not None and top not in names:
        raise unknown_name("Queue", top, tree.objects)
    return tree_lines(tree, names, top)


def waiting_records(jobs: Jobs) -> list[dict[str, object]]:
    """Return waiting jobs as JSON has them."""
    return [{"job": str(key), "pods": len(pods)} for key, pods in jobs.items()]


def queue_record(queue: QueueSummary, jobs: Jobs) -> dict[str, object]:
    """Return a queue as JSON has it."""

    def written(field: str) -> dict[str, str]:
        amounts = quantities({one.name: getattr(one, field) for one in queue.resources})
        return {name: str(value) for name, value in amounts.items()}

    return {
        "name": queue.name,
        "parent": queue.parent,
        **({"stopPolicy": queue.stop_policy} if queue.stop_policy else {}),
        **{key: written(field) for key, field in AMOUNTS.items()},
        "pastUsage": {one.name: one.past_usage for one in queue.resources if one.past_usage is not None},
        "waiting": waiting_records(jobs),
        "problems": list(queue.problems),
    }


def queue_blocks(report: QueueReport, ages: Mapping[str, str] | None = None, *, is_wide: bool = False) -> list[Block]:
    """Return the table of queues, and that of their problems."""
    has_usage = any(each.past_usage is not None for one in report.queues for each in one.resources)
    policies = {one.name: one.stop_policy for one in report.queues if one.stop_policy}
    optional = {header: cells for header, cells in (("STOP POLICY", policies), ("AGE", ages)) if cells}
    headers = (*HEADERS, *(["PAST USAGE"] if has_usage else []), *optional, "WAITING")
    rows = (
        (*row[:-1], *("" if number else cells.get(one.name, "-") for cells in optional.values()), row[-1])
        for one in report.queues
        for number, row in enumerate(
            _rows(one, report.labels[one.name], report.waiting.get(one.name, {}), is_wide=is_wide)
        )
    )
    problems = ((one.name, text) for one in report.queues for text in one.problems)
    return [Table(headers=headers, rows=tuple(rows)), Table(headers=("QUEUE", "PROBLEM"), rows=tuple(problems))]


def viewed_table(queues: Sequence[ViewedQueue]) -> Table:
    """Return the table of queues for a user who has only QueueViews."""
    rows = (
        (name, one.name, one.quota, one.limit, one.fair_share, one.allocated, waiting)
        for queue in queues
        for number, one in enumerate(queue.resources)
        for name, waiting in [("", "") if number else (queue.name, str(queue.waiting))]
    )
    headers = ("QUEUE", "RESOURCE", "QUOTA", "LIMIT", "FAIR SHARE", "CHARGED", "JOBS WAITING")
    return Table(headers=headers, rows=tuple(rows))


def _rows(queue: QueueSummary, label: str, jobs: Jobs, *, is_wide: bool) -> Iterator[tuple[str, ...]]:
    # By its first pod: the name of a job's group ends in a UID.
    waiting = in_short([first_of(pods) for pods in jobs.values()], SHOWN_JOBS)
    for one in queue.notable(is_wide=is_wide):
        quota, limit, *state = (
            figure(one.name, amount) for amount in (one.quota, one.limit, one.fair_share, one.allocated, one.requested)
        )
        terms = (quota, limit, f"{one.weight:g}") if queue.path else ("-", "-", "-")
        usage = [] if one.past_usage is None else [f"{one.past_usage:.0%}"]
        if queue.is_guests:
            terms, state[0], usage = (quota, "-", "-"), "-", ["-"] * len(usage)
        yield (label, one.name, *terms, *state, *usage, waiting)
        label, waiting = label.removesuffix(queue.name).replace("├─", "│ ").replace("└─", "  "), ""
