"""The first page: the sums of the other pages' reports."""

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.device_filters import DeviceFilter, model_figures
from dra_cli.ui.device_map import broken_nodes, idle_devices
from dra_cli.ui.job_pages import filtered_evictions
from dra_cli.ui.page_contract import PageRequest, Rendering
from dra_cli.ui.plots.queue_history import QueueHistory
from dra_cli.ui.plots.stacked_plots import StackedPlot, stacked_plots
from dra_cli.ui.queue_pages import (
    REASON_KEYS,
    SHORT_ROWS,
    degraded_jobs,
    hidden_queues,
    top_queues,
    tree_page,
    waiting_reasons,
    waiting_rows,
    waits_within_quota,
)
from dra_reports.listings.job_list.workload_rows import queue_test
from dra_scheduling.charges.capacity import Capacity
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts


def overview_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the devices by model, the queues, the waiting jobs by reason, and the latest evictions."""
    queues, waiting = top_queues(snapshot, request), waiting_reasons(snapshot, request)
    wanted = DeviceFilter(snapshot, request)
    values = {
        # Half a page has no room for the columns of both cards and partitions of all models.
        "figures": model_figures(snapshot, request, with_partitions=bool(request.model)),
        # The history is not kept by model.
        "plots": [] if request.model else _plots(snapshot, request),
        "idle": idle_devices(snapshot, wanted),
        "broken_nodes": broken_nodes(snapshot, wanted),
        "queues": queues,
        "viewed": hidden_queues(snapshot, request),
        "waiting_jobs": waiting_rows(snapshot, request),
        "tree": tree_page(request, queues),
        "waiting": waiting,
        "reasons": request.paged(waiting, SHORT_ROWS, "reasons", REASON_KEYS),
        "degraded": degraded_jobs(snapshot, request),
        "within_quota": waits_within_quota(snapshot, request),
        "evictions": filtered_evictions(snapshot, request),
    }
    return Rendering("overview.html", values)


def _plots(snapshot: CommandSnapshot, request: PageRequest) -> list[StackedPlot]:
    namespace, queue, is_in_queue = request.namespace, request.queue, queue_test(snapshot, request.queue)
    return stacked_plots(
        snapshot.kept(QueueHistory),
        lambda one: (not namespace or one.namespace == namespace) and (not queue or is_in_queue(one.queue)),
        # Beside a large cluster's capacity, the use of one team would be a flat line.
        NO_AMOUNTS if namespace or queue or snapshot.is_partial else _capacity(snapshot),
    )


def _capacity(snapshot: CommandSnapshot) -> Amounts:
    if snapshot.cluster.queues:
        return snapshot.cluster.charges.total()
    return snapshot.kept(_capacity_without_queues, Node, ResourceSlice, DeviceClass, DeviceTaintRule)


def _capacity_without_queues(snapshot: CommandSnapshot) -> Amounts:
    """Return the sum over all nodes, which the cluster follows only where it has Queues."""
    charges = snapshot.cluster.charges
    capacity = Capacity(charges.measure(), charges.sources.nodes, charges.sources.pools, charges.sources.classes)
    capacity.refresh()
    return capacity.total
