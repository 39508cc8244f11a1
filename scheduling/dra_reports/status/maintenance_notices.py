"""The running pods that a maintenance may stop, and what their owners are told."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.run_times import end_of
from dra_scheduling.model.crds.queue_views import ViewedMaintenance, ViewedName
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.termination import MIRROR
from dra_scheduling.state.maintenance_window import MaintenanceWindow
from dra_scheduling.state.node_state import DAEMON_SET

MOST_NAMED = 1_000
"""So many jobs are named in one view, those of the earliest windows first."""
SHOWN_NODES = 3
PodsByWindow = Mapping[MaintenanceWindow, Sequence[Pod]]


def known_end(cluster: Cluster, pod: Pod, now: float) -> float:
    """Return by when a placed pod has ended; infinite if that is unknown, or if the pod is overdue."""
    end = end_of(cluster.jobs, pod, now)
    if end and not end.is_limit and cluster.jobs.lifetime(pod) is Lifetime.SERVICE:
        return inf
    return min(
        (time for time in (end.time if end else inf, cluster.run_limits.end_of(pod, now)) if time > now), default=inf
    )


def outlasts(cluster: Cluster, pod: Pod, window: MaintenanceWindow, now: float) -> bool:
    """Whether a placed pod is not known to end before the window. A node's own pods go with the node."""
    owner = pod.metadata.controller
    is_of_node = MIRROR in pod.metadata.annotations or (owner is not None and owner.kind == DAEMON_SET)
    return not is_of_node and now < window.end and window.start < known_end(cluster, pod, now)


def threatened(cluster: Cluster, pods: Iterable[Pod], now: float) -> PodsByWindow:
    """Return those of the pods that run for this scheduler and outlast the window of their node, the earliest first."""
    windows = cluster.maintenance.by_node
    running = (
        pod for pod in pods if pod.spec.node_name in windows and not (pod.is_finished or pod.metadata.is_deleting)
    )
    ours = (pod for pod in running if pod.spec.scheduler_name in cluster.scheduler_names)
    late = (pod for pod in ours if outlasts(cluster, pod, windows[pod.spec.node_name], now))
    return dict(sorted(grouped_by(late, lambda pod: windows[pod.spec.node_name]).items()))


def maintenance_text(window: MaintenanceWindow, pods: Iterable[Pod]) -> str:
    """Return what the owner of these pods is told."""
    nodes = in_short(sorted({pod.spec.node_name for pod in pods}), SHOWN_NODES)
    return (
        f"a maintenance of {nodes} is planned {window}, and the job is not known to end before it. "
        "Its pods there may be stopped then: save its work in time"
    )


def viewed_maintenance(cluster: Cluster, found: PodsByWindow) -> dict[str, tuple[ViewedMaintenance, ...]]:
    """Return by namespace what its QueueView says of these pods."""
    every = ((window, pod) for window, pods in found.items() for pod in pods)
    by_namespace = grouped_by(every, lambda one: one[1].key.namespace)
    return {namespace: tuple(_viewed(cluster, some)) for namespace, some in by_namespace.items()}


def _viewed(cluster: Cluster, found: Iterable[tuple[MaintenanceWindow, Pod]]) -> Iterator[ViewedMaintenance]:
    room = MOST_NAMED
    for window, some in grouped_by(found, lambda one: one[0]).items():
        if not (keys := sorted({cluster.jobs.job_of(pod).key for _, pod in some})[:room]):
            return
        room -= len(keys)
        yield ViewedMaintenance(
            at=time_of(window.start),
            until=time_of(window.end) if window.end < inf else "",
            nodes=tuple(sorted({pod.spec.node_name for _, pod in some})),
            jobs=tuple(ViewedName(key.kind, key.name) for key in keys),
        )
