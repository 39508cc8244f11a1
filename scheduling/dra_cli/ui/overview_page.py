"""The first page: the sums of the other pages' reports."""

from dra_cli.sources.snapshots import Snapshot
from dra_cli.ui.device_filters import model_figures
from dra_cli.ui.job_pages import filtered_evictions
from dra_cli.ui.page_contract import PageRequest, Rendering
from dra_cli.ui.queue_pages import top_queues, waiting_reasons


def overview_page(snapshot: Snapshot, request: PageRequest) -> Rendering:
    """Return the devices by model, the queues, the waiting jobs by reason, and the latest evictions."""
    values = {
        "figures": model_figures(snapshot, request),
        "queues": top_queues(snapshot, request),
        "waiting": waiting_reasons(snapshot, request),
        "evictions": filtered_evictions(snapshot, request),
    }
    return Rendering("overview.html", values)
