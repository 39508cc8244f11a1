"""Finds and removes what the operator has put on nodes, and would have taken off again had it stayed installed.

Labels and the taints of NodePools describe a node, and stay.
"""

import asyncio
from contextlib import suppress
from functools import partial

from dra_kube.api import MERGE_PATCH, Api, Json
from dra_kube.errors import ConflictError, MissingError, ThrottledError, UnclearError
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api.object_requests import decoded, get_or_none
from dra_operator.api_resources import NODE_CLAIMS, NODES
from dra_scheduling.inventory.replacements import CORDONED, OVER_LIMITS
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, DRIVERS_TAINT, TERMINATION, is_own
from dra_scheduling.nodeclaims.node_marks import mark_changes

WRITES = RetryPolicy(attempts=8, backoff=Backoff(0.1, 2.0), repeated=(ConflictError, ThrottledError, UnclearError))


def unmarking_patch(node: Json, claim: NodeClaim | None = None) -> Json | None:
    """Return the merge patch that takes our marks off this version of a node, None if it has none."""
    meta, taints = node["metadata"], node.get("spec", {}).get("taints") or []
    annotations = meta.get("annotations") or {}
    changes = mark_changes(annotations, claim, is_held=False, is_protected=False)
    spec: Json = {}
    if annotations.get(OVER_LIMITS) == CORDONED:
        changes[OVER_LIMITS] = spec["unschedulable"] = None
    # Karpenter has the same taint, but only it puts a finalizer on its nodes.
    is_ours = TERMINATION not in (meta.get("finalizers") or ()) if claim is None else is_own(claim)
    keys = {DRIVERS_TAINT, DISRUPTED_TAINT.key} if is_ours else {DRIVERS_TAINT}
    if (others := [one for one in taints if one["key"] not in keys]) != taints:
        spec["taints"] = others
    if not (changes or spec):
        return None
    return {"metadata": {"resourceVersion": meta["resourceVersion"], "annotations": changes}, "spec": spec}


async def unmark(api: Api, name: str) -> bool:
    """Take our marks off a node; return whether it had any. Raises `ApiError`."""
    return await retry(partial(_unmark, api, NODES.object_path(ObjectKey("", name))), WRITES, asyncio.sleep)


async def _unmark(api: Api, path: str) -> bool:
    with suppress(MissingError):
        node, claim = await api.request("GET", path), None
        for owner in (one for one in node["metadata"].get("ownerReferences") or () if one["kind"] == "NodeClaim"):
            if found := await get_or_none(api, NODE_CLAIMS.object_path(ObjectKey("", owner["name"]))):
                claim = decoded(NodeClaim, found, "read a NodeClaim")
        if patch := unmarking_patch(node, claim):
            await api.request("PATCH", path, patch, content_type=MERGE_PATCH)
            return True
    return False
