"""An explanation as JSON; `docs/reference/cli.md` describes it."""

from collections.abc import Iterable

import msgspec

from dra_reports.explain.explain_pod import Explanation, NearestMiss
from dra_reports.explain.held_devices import HeldDevice
from dra_reports.explain.node_rows import NodeGroup, ResourceServer, Served
from dra_reports.explain.request_counts import request_in_plain_values
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.instance_type_tables import supply_in_plain_values
from dra_scheduling.basics.refusals import FoldedReason


def explanation_as_json(explanation: Explanation, summary: WaitSummary | None = None) -> dict[str, object]:
    """Return the explanation as JSON has it."""
    miss = explanation.nearest_miss
    return {
        "pod": str(explanation.pod.key),
        "outcome": explanation.outcome,
        **({"wait": msgspec.to_builtins(summary)} if summary else {}),
        "job": msgspec.to_builtins(explanation.job),
        "queues": list(explanation.queues.records),
        "devices": [_held(one) for one in explanation.devices],
        "reasons": reasons_in_plain_values(explanation.reasons),
        "remedies": explanation.remedies,
        "volumes": [msgspec.to_builtins(row) for row in explanation.volumes],
        "domains": [msgspec.to_builtins(term) for term in explanation.domains],
        "scores": [msgspec.to_builtins(group) for group in explanation.scores],
        "nodes": [_group(group) for group in explanation.nodes],
        "nearestMiss": None if miss is None else _miss(miss),
        "supply": None if explanation.supply is None else supply_in_plain_values(explanation.supply),
        **({"newNode": msgspec.to_builtins(explanation.source)} if explanation.source else {}),
        **({"holds": msgspec.to_builtins(explanation.holds)} if explanation.holds else {}),
        **({"line": msgspec.to_builtins(explanation.line)} if explanation.line else {}),
        **({"ignored": list(explanation.ignored)} if explanation.ignored else {}),
    }


def _held(one: HeldDevice) -> dict[str, object]:
    return {"wanted": one.wanted, "claim": one.claim, "request": one.request or None, "device": one.device or None}


def _miss(miss: NearestMiss) -> dict[str, object]:
    return {"node": miss.node, "reasons": reasons_in_plain_values(miss.reasons), "changes": list(miss.changes)}


def _group(group: NodeGroup) -> dict[str, object]:
    return {
        "node": group.view.node,
        "count": len(group.names),
        "names": list(group.names),
        "fits": group.fits,
        "reasons": reasons_in_plain_values(group.reasons),
        "extendedResources": [_served(each) for each in group.view.served],
        "requests": [request_in_plain_values(each) for each in group.view.requests],
    }


def _served(each: Served) -> dict[str, object]:
    return {
        "resource": each.resource,
        "wanted": each.wanted,
        "servedBy": each.server.value,
        "deviceClass": each.device_class or None,
        "free": each.free if each.server is ResourceServer.NODE else None,
    }


def reasons_in_plain_values(reasons: Iterable[FoldedReason]) -> list[dict[str, object]]:
    """Return reasons as JSON has them."""
    return [{"reason": item.reason, "message": item.message, "nodes": item.nodes} for item in reasons]
