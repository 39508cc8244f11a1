"""What the operator has to say about a life that went wrong."""

from collections.abc import Iterable, Iterator

import orjson

from dra_cluster.mirror import BIND_REQUESTS, EVENTS, PODS
from dra_cluster.witness import phase_of
from dra_controlplane.client import ApiClient, Json

POD_GROUPS = "scheduling.run.ai/v2alpha2/podgroups"


def describe_namespace(api: ApiClient, namespace: str, kueues_workloads: Iterable[Json]) -> list[str]:
    """What Kueue says, why pods are pending, the PodGroups, open BindRequests, and Events that are ours or warnings."""
    kueues = (
        f"Workload {one['metadata']['name']}: {orjson.dumps(one.get('status')).decode()}" for one in kueues_workloads
    )
    return [*kueues, *_lines(api, namespace)]


def _lines(api: ApiClient, namespace: str) -> Iterator[str]:
    for pod in api.items(PODS, namespace=namespace):
        for one in pod["status"].get("conditions", ()):
            if one["type"] == "PodScheduled" and one["status"] == "False":
                yield f"Pod {pod['metadata']['name']}: {one.get('reason')}: {one.get('message')}"
    for group in api.items(POD_GROUPS, namespace=namespace):
        conditions = group.get("status", {}).get("conditions")
        shown = {
            "annotations": group["metadata"].get("annotations"),
            "spec": group.get("spec"),
            "conditions": conditions,
        }
        yield f"PodGroup {group['metadata']['name']}: {orjson.dumps(shown).decode()}"
    for request in api.items(BIND_REQUESTS, namespace=namespace):
        if phase_of(request) != "Succeeded":
            yield f"BindRequest {request['metadata']['name']}: {orjson.dumps(request.get('status')).decode()}"
    for event in sorted(api.items(EVENTS, namespace=namespace), key=lambda one: one["metadata"]["creationTimestamp"]):
        is_ours = event.get("reportingComponent", "").startswith("dra-")
        if event["reason"] != "Scheduled" and (is_ours or event["type"] == "Warning"):
            when, about = event["metadata"]["creationTimestamp"][11:19], event["involvedObject"].get("name")
            yield f"Event {when} {about}: {event['reason']}: {event['message']}"
