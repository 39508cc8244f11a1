"""The tabs above every page. One that would be empty for this cluster or this user is left out."""

from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.listings.device_report import device_report
from dra_reports.listings.eviction_history import EvictionHistory
from dra_reports.listings.job_summaries import job_summaries
from dra_reports.snapshots.written_state import has_queues
from dra_scheduling.model.crds.device_usage import DeviceUsage
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice

TITLES = {
    "overview": "Overview",
    "devices": "Devices",
    "nodes": "Nodes",
    "queues": "Queues",
    "jobs": "Jobs",
    "evictions": "Evictions",
    "nodeclaims": "Nodes to come",
    "whatif": "What if",
}


def empty_sections(snapshot: CommandSnapshot) -> set[str]:
    """Return the sections that have nothing to show."""
    by_key = snapshot.by_key
    contents: dict[str, object] = {
        "devices": by_key(ResourceSlice) or device_report(snapshot).nodes,
        "nodes": by_key(Node),
        # Without Queues, the page still has the line and the GPU hours.
        "queues": has_queues(snapshot) or by_key(DeviceUsage) or job_summaries(snapshot).waiting,
        "evictions": snapshot.kept(EvictionHistory).by_source,
        "nodeclaims": len(by_key(NodePool)) + len(by_key(NodeClaim)),
        "whatif": not snapshot.is_partial,
    }
    return {section for section, content in contents.items() if not content}
