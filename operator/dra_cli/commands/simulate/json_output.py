"""A simulation as the JSON object that scripts read: all keys always there, lists sorted."""

from dra_cli.commands.explain.json_output import reasons_in_plain_values
from dra_reports.listings.eviction_rows import eviction_record
from dra_reports.listings.queue_tables import queue_report
from dra_reports.listings.simulation_result import Simulation
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS, bind_request
from dra_scheduling.state.assignments import Nominated
from dra_scheduling.wire import write

API_VERSION = "dra-scheduler.dev/v1alpha1"
KIND = "SimulationResult"


def result_of(simulation: Simulation) -> dict[str, object]:
    """Return the whole result in plain values."""
    return {
        "apiVersion": API_VERSION,
        "kind": KIND,
        "bindRequests": [
            write(bind_request(assignment, gpu=simulation.cluster.charges.gpu)) for assignment in simulation.assignments
        ],
        "nodeClaims": [write(claim) for claim in simulation.node_claims],
        "nominations": list(map(_nomination, simulation.nominations)),
        "evictions": [eviction_record(one, simulation.start) for one in simulation.evictions],
        "pending": [
            {
                "pod": str(left.pod.key),
                "message": " ".join(left.message.split()),
                "reasons": reasons_in_plain_values(left.reasons),
            }
            for left in simulation.pending
        ],
        "queues": sorted(queue_report(simulation.cluster).records, key=lambda one: str(one["name"])),
        "devices": {"total": len(simulation.published), "allocated": len(simulation.allocated)},
        "stats": {"pods": simulation.pods, "nodes": simulation.nodes, "searchSteps": simulation.steps},
    }


def _nomination(one: Nominated) -> dict[str, str]:
    found = {"pod": str(one.pod.key), "nodeClaim": one.node_claim} | ({"node": one.node} if one.node else {})
    has_promise = any(item.reason == WAITING_FOR_VICTIMS for item in one.reasons)
    return found | ({"message": one.message} if has_promise else {})
