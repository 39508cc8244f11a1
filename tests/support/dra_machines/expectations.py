"""How the objects of a life differ from what its step expects."""

import re
from collections.abc import Iterator

from dra_cluster.machines import NODE_CLAIMS, TYPE_LABEL
from dra_cluster.mirror import BIND_REQUESTS, CLAIMS, EVENTS, PODS
from dra_cluster.world import NODES, SLICES
from dra_controlplane.client import Json
from dra_machines.site import ZONE, Site

DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
INITIALIZED = "karpenter.sh/initialized"


def condition(value: Json, kind: str) -> str:
    """A condition as `STATUS REASON: MESSAGE`, empty if there is none."""
    found = [one for one in value.get("status", {}).get("conditions") or () if one["type"] == kind]
    return "".join(f"{one['status']} {one.get('reason', '')}: {one.get('message', '')}" for one in found)


def state_of(pod: Json) -> str:
    if "deletionTimestamp" in pod["metadata"]:
        return "ending"
    if not pod["spec"].get("nodeName"):
        return "pending"
    return {"Running": "running", "Succeeded": "gone"}.get(pod["status"]["phase"], "bound")


def differences(site: Site) -> Iterator[str]:
    """A line for each."""
    step, pods = site.step, site.seen[PODS]
    expected = dict.fromkeys(step.pending, "pending") | dict.fromkeys(step.running, "running")
    for name in sorted({*pods, *expected}):
        state, wanted = state_of(pods[name]) if name in pods else "gone", expected.get(name, "gone")
        if state != wanted:
            yield f"{name} is {state}, not {wanted}"
    for what, (count, wanted) in _counts(site).items():
        if wanted is not None and count != wanted:
            yield f"{what}: {count}, not {wanted}"
    yield from _misplaced(site)
    yield from _unsaid(site)


def _misplaced(site: Site) -> Iterator[str]:
    types = {name: node["metadata"]["labels"][TYPE_LABEL] for name, node in site.seen[NODES].items()}
    for name, pod in site.seen[PODS].items():
        found, wanted = types.get(pod["spec"].get("nodeName")), pod["spec"].get("nodeSelector", {}).get(TYPE_LABEL)
        if found and wanted and found != wanted:
            yield f"{name} is on a machine of type {found}, not {wanted}"


def _unsaid(site: Site) -> Iterator[str]:
    step, pods = site.step, site.seen[PODS]
    for name, pattern in step.says.items():
        if not re.search(pattern, said := condition(pods.get(name, {}), "PodScheduled")):
            yield f"{name} says {said!r}, not {pattern!r}"
    for kind, pattern in step.conditions.items():
        for name, claim in site.seen[NODE_CLAIMS].items():
            if not re.search(pattern, said := condition(claim, kind)):
                yield f"{kind} of {name} is {said!r}, not {pattern!r}"
    for pattern in step.events:
        if not any(re.search(pattern, f"{one['reason']}: {one['message']}") for one in site.seen[EVENTS].values()):
            yield f"there is no Event {pattern!r}"


def _counts(site: Site) -> dict[str, tuple[int, int | None]]:
    step, claims, nodes = site.step, site.seen[NODE_CLAIMS].values(), site.seen[NODES].values()
    labels = [node["metadata"]["labels"] for node in nodes]
    none_without_pods = None if step.pending or step.running else 0
    return {
        "NodeClaims": (len(claims), step.nodeclaims),
        "deleted NodeClaims": (sum("deletionTimestamp" in one["metadata"] for one in claims), step.leaving),
        "nodes": (len(labels), step.nodeclaims if step.nodes is None else step.nodes),
        "ready nodes": (sum(condition(node, "Ready").startswith("True") for node in nodes), step.ready),
        "initialized nodes": (sum(INITIALIZED in one for one in labels), step.initialized),
        "protected nodes": (sum(_is_protected(site, claim) for claim in claims), step.protected),
        "cordoned nodes": (sum(node["spec"].get("unschedulable", False) for node in nodes), step.cordoned),
        "zones": (len({one.get(ZONE) for one in labels}), step.zones),
        "ResourceSlices": (len(site.seen[SLICES]), None if step.nodeclaims else 0),
        "ResourceClaims": (len(site.seen[CLAIMS]), none_without_pods),
        "BindRequests": (len(site.seen[BIND_REQUESTS]), none_without_pods),
    }


def _is_protected(site: Site, claim: Json) -> bool:
    node = site.seen[NODES].get(claim.get("status", {}).get("nodeName"), claim)
    return any(DO_NOT_DISRUPT in one["metadata"].get("annotations", {}) for one in (claim, node))
