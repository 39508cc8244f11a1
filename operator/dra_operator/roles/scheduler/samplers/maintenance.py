"""Tells the owners of running jobs of a maintenance on their nodes: once by an Event, and then in the QueueView."""

from collections.abc import Mapping
from itertools import islice

from dra_operator.api.events import Regarding, ReportEvent, warning
from dra_reports.status.maintenance_notices import PodsByWindow, maintenance_text, threatened, viewed_maintenance
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.queue_views import ViewedMaintenance
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.maintenance_window import MaintenanceWindow

PLANNED = "MaintenancePlanned"
LEAST_SECONDS, SECONDS_PER_POD = 60.0, 0.002
"""Unless a window changes, the next sample waits so long, and for each pod that was read. Windows are hours ahead."""
EVENTS_AT_ONCE = 80
"""With a sample every two seconds, the recorder drops none of so many."""


class MaintenanceSampler:
    """Reads the pods on nodes with a window, on the scheduling thread. Without a window it reads nothing."""

    def __init__(self, cluster: Cluster, report_event: ReportEvent) -> None:
        self._cluster, self._report_event = cluster, report_event
        self.by_namespace: Mapping[str, tuple[ViewedMaintenance, ...]] = {}
        self._told: dict[MaintenanceWindow, set[Regarding]] = {}
        """Kept as long as the window, so that the next pods of a sweep bring no new Event."""
        self._untold: dict[Regarding, dict[MaintenanceWindow, list[Pod]]] = {}
        self._due = 0.0
        self._windows: dict[str, MaintenanceWindow] = {}

    def run(self, now: float, *, is_leading: bool) -> None:
        """Bring `by_namespace` up to date. Only the leader records Events."""
        cluster, planned = self._cluster, self._cluster.maintenance
        if not planned.windows:
            self.by_namespace, self._told, self._untold, self._windows = {}, {}, {}, {}
            return
        if now >= self._due or self._windows != planned.by_node:
            self._windows = dict(planned.by_node)
            pods = [pod for node in planned.by_node for pod in cluster.placements.pods_on(node)]
            found = threatened(cluster, pods, now)
            self.by_namespace, self._due = (
                viewed_maintenance(cluster, found),
                now + LEAST_SECONDS + SECONDS_PER_POD * len(pods),
            )
            self._note_untold(found)
        for workload in list(islice(self._untold, EVENTS_AT_ONCE if is_leading else 0)):
            self._tell(workload, self._untold.pop(workload))

    def _note_untold(self, found: PodsByWindow) -> None:
        self._told = {window: self._told.get(window, set()) for window in self._cluster.maintenance.windows}
        by_workload: dict[Regarding, dict[MaintenanceWindow, list[Pod]]] = {}
        for window, pods in found.items():
            for workload, some in grouped_by(pods, self._workload_of).items():
                by_workload.setdefault(workload, {})[window] = some
        self._untold = {
            workload: windows
            for workload, windows in by_workload.items()
            if any(workload not in self._told[one] for one in windows)
        }

    def _tell(self, workload: Regarding, windows: PodsByWindow) -> None:
        """Record one Event for all windows, the earliest first: an object has only one for each reason."""
        for window in windows:
            self._told[window].add(workload)
        first, *later = windows
        more = f". Later windows on its nodes: {len(later)} (see dra explain)" if later else ""
        self._report_event(warning(workload, PLANNED, maintenance_text(first, windows[first]) + more))

    def _workload_of(self, pod: Pod) -> Regarding:
        owner = self._cluster.jobs.workload_of(pod)
        if owner is None or not owner.uid:
            return Regarding.of(pod)
        namespace = pod.key.namespace
        return Regarding(
            api_version=owner.api_version, kind=owner.kind, namespace=namespace, name=owner.name, uid=owner.uid
        )
