"""The maintenance windows of nodes, each with the jobs that are not known to end before it."""

from collections.abc import Iterable, Iterator, Sequence
from math import inf

import msgspec

from dra_reports.status.maintenance_notices import known_end, outlasts
from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Node
from dra_scheduling.state.maintenance_window import MaintenanceWindow, window_of, window_problems

STATES = ("Planned", "Closing", "InProgress", "Over")


class RemainingJob(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A job with its pods on the nodes of a window. `expected_end` is empty if it is unknown or overdue."""

    job: str
    queue: str
    pods: Sequence[str]
    nodes: Sequence[str]
    expected_end: str


class WindowReport(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A window, or the `problem` of nodes that have none because of it."""

    at: str = ""
    until: str = ""
    closes_at: str = ""
    state: str = "Invalid"
    nodes: Sequence[str]
    jobs: Sequence[RemainingJob] = ()
    problem: str = ""


def invalid_windows(nodes: Iterable[Node]) -> dict[str, list[str]]:
    """Return each problem of an annotation with the names of its nodes."""
    return grouped(sorted((f"{key}: {text}", node.name) for node in nodes for key, text in window_problems(node)))


def window_reports(cluster: Cluster, nodes: Sequence[Node], namespace: str | None) -> dict[str, WindowReport]:
    """Return the windows of these nodes by time, then their problems. The cluster's time must be set."""
    planned, found = cluster.maintenance, {}
    for window, names in grouped(sorted((one, node.name) for node in nodes if (one := window_of(node)))).items():
        closes = window.start - planned.lead_seconds
        found[f"the maintenance {window}"] = WindowReport(
            at=time_of(window.start),
            until=time_of(window.end) if window.end < inf else "",
            closes_at=time_of(closes),
            state=STATES[sum(time <= planned.now for time in (closes, *window))],
            nodes=names,
            jobs=tuple(_remaining(cluster, window, names, namespace)),
        )
    return found | {text: WindowReport(nodes=names, problem=text) for text, names in invalid_windows(nodes).items()}


def _remaining(
    cluster: Cluster, window: MaintenanceWindow, nodes: Iterable[str], namespace: str | None
) -> Iterator[RemainingJob]:
    now, placed = cluster.maintenance.now, (pod for node in nodes for pod in cluster.placements.pods_on(node))
    late = (pod for pod in placed if namespace in {None, pod.key.namespace} and outlasts(cluster, pod, window, now))
    for key, pods in sorted(grouped_by(late, lambda pod: cluster.jobs.job_of(pod).key).items()):
        end, has_queue = max(known_end(cluster, pod, now) for pod in pods), not cluster.is_bound_by_others(pods[0])
        yield RemainingJob(
            job=str(cluster.jobs.name_of(key)),
            queue=cluster.jobs.job_of(pods[0]).queue if has_queue and cluster.queues else "",
            pods=sorted(pod.metadata.name for pod in pods),
            nodes=sorted({cluster.placements.node_of(pod.key) for pod in pods}),
            expected_end=time_of(end) if end < inf else "",
        )
