"""Carries out steps: each is at most a few requests, guarded so that nobody else's change is lost.

What a patch replaces as a whole (taints, owners, conditions, finalizers) is written under the resource version that it
was derived from. Where a step has been taken already nothing is written.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

import msgspec

from dra_kube.api import MERGE_PATCH, Api, Json
from dra_kube.errors import ConflictError, MissingError, ThrottledError, UnclearError
from dra_kube.resources import Kind
from dra_kube.retry import Backoff, RetryPolicy
from dra_operator.api.evictions import KubeEvictions, record_eviction
from dra_operator.api.object_requests import as_seen, delete_if_there, get_or_none, patch_as_seen, path_of
from dra_operator.api_resources import BY_KIND, NODES
from dra_operator.rate_limiting import Clock
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.instancetypes.status import VALID as TYPE_IS_VALID
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import Failure, InstanceType, InstanceTypeStatus, ObservedRoom
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool, NodePoolStatus
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims import ChangeNode, ChangeStatus, ChangeType, HandOver
from dra_scheduling.nodeclaims.conditions import READY, TERMINATION
from dra_scheduling.nodeclaims.decision_annotations import OF_NO_USE, DecisionRecord
from dra_scheduling.nodeclaims.nodepool_status import VALID
from dra_scheduling.wire import write_value

EVICTIONS = RetryPolicy(backoff=Backoff(1.0, 10.0), longest_asked=10.0)
MOST_REMEMBERED = 10_000
ROW_FIELDS = {
    Failure.LAUNCH: ("launchFailures", "launchRetryAfter", "launchFailedOfferings"),
    Failure.DEVICES: ("deviceFailures", "retryAfter", "deviceFailedOfferings"),
    Failure.REGISTRATION: ("registrationFailures", "registrationRetryAfter", "registrationFailedOfferings"),
}


class Blocked(msgspec.Struct, frozen=True):
    """A pod whose eviction was refused: why, how often in a row, and when it is worth another try."""

    why: str
    times: int
    until: float


class Unusable(msgspec.Struct, frozen=True, kw_only=True):
    """An object that the server accepted and that cannot be decoded (a price of `1e400`), and what is wrong with it."""

    kind: Kind
    raw: Mapping[str, Any]
    problem: str

    @property
    def uid(self) -> str:
        """Which object it is."""
        return str(self.raw["metadata"].get("uid") or "")

    @property
    def group(self) -> str:
        """The group of its node class, empty if it has none."""
        spec = self.raw.get("spec") or {}
        template = (spec.get("template") or {}).get("spec") or {} if self.kind is NodePool else spec
        return str((template.get("nodeClassRef") or {}).get("group") or "")

    def patch(self, now: str) -> Json | None:
        """Return what is to be written into the status, None where it is there. `now` is RFC 3339 text."""
        metadata = self.raw["metadata"]
        before = list((self.raw.get("status") or {}).get("conditions") or ())
        after = before
        for one in self._conditions():
            after = _with(after, {**one, "observedGeneration": metadata.get("generation") or 0}, now)
        if after == before:
            return None
        guard = {"uid": metadata.get("uid"), "resourceVersion": metadata.get("resourceVersion")}
        return {"metadata": guard, "status": {"conditions": after}}

    def _conditions(self) -> Iterator[Json]:
        if self.kind is InstanceType:
            yield {"type": TYPE_IS_VALID, "status": "False", "reason": "Invalid", "message": self.problem}
            return
        yield {"type": VALID, "status": "False", "reason": "ValidationFailed", "message": self.problem}
        if self.kind is NodePool:
            yield {"type": READY, "status": "False", "reason": "NotReady", "message": f"{VALID}: see its message"}


class StepWriter:
    """The writer of NodeClaims, their nodes and pods. Every method raises `ApiError`."""

    def __init__(self, api: Api, clock: Clock) -> None:
        self._api = api
        self._clock = clock
        self._blocked: dict[str, Blocked] = {}

    async def change_node(self, step: ChangeNode) -> bool:
        """Give a node what the step says; return whether anything was left to be written."""
        path = NODES.object_path(ObjectKey("", step.name))
        if (node := await get_or_none(self._api, path)) is None:
            return False
        meta = node["metadata"]
        if meta["uid"] != step.uid or step.resource_version not in {"", meta["resourceVersion"]}:
            return False
        patch = _node_patch(node, step)
        if patch is None:
            return False
        await self._api.request("PATCH", path, patch, content_type=MERGE_PATCH)
        return True

    async def change_status(self, claim: NodeClaim, step: ChangeStatus) -> None:
        """Write conditions, node name and time of the last pod event of a NodeClaim."""
        status = {
            "conditions": _conditions(step.status.conditions),
            "nodeName": step.status.node_name or None,
            "lastPodEventTime": step.status.last_pod_event_time or None,
        }
        await patch_as_seen(self._api, claim, {"status": status}, "status")

    async def change_type(self, value: InstanceType, step: ChangeType) -> None:
        """Write how often in a row a type has failed at something."""
        count, until, where = ROW_FIELDS[step.failure]
        offerings = [{"zone": one.zone, "capacityType": one.capacity_type} for one in step.offerings]
        status = {count: step.failures, until: step.retry_after or None, where: offerings or None}
        if step.failure is Failure.LAUNCH:
            status["launchFailureMessage"] = step.message or None
        if step.node_failed_at:
            status["lastNodeFailure"] = step.node_failed_at
        await patch_as_seen(self._api, value, {"status": status}, "status")

    async def show_observed(self, value: InstanceType, room: ObservedRoom) -> None:
        """Write how the nodes of a type differ from it."""
        gone: dict[str, str | None] = dict.fromkeys(value.status.observed.allocatable)
        amounts = gone | {name: str(amount) for name, amount in room.allocatable.items()}
        observed = {"generation": room.generation, "allocatable": amounts, "nodes": list(map(write_value, room.nodes))}
        await patch_as_seen(self._api, value, {"status": {"observed": observed}}, "status")

    async def show_type(self, value: InstanceType, status: InstanceTypeStatus) -> None:
        """Write what is made of a type."""
        body = {
            "conditions": _conditions(status.conditions),
            "deviceCount": status.device_count,
            "drivers": [{"driver": one.driver, "devices": one.devices} for one in status.drivers],
            "devices": status.devices,
            "cheapestPrice": status.cheapest_price,
        }
        await patch_as_seen(self._api, value, {"status": body}, "status")

    async def show_unusable(self, value: Unusable, now: str) -> None:
        """Say of an object that cannot be read what is wrong with it, unless it says so or has gone."""
        body = value.patch(now)
        if body is None:
            return
        path = BY_KIND[value.kind].object_path(ObjectKey("", value.raw["metadata"]["name"]), "status")
        with suppress(MissingError):
            await self._api.request("PATCH", path, body, content_type=MERGE_PATCH)

    async def show_pool(self, value: NodePool, status: NodePoolStatus) -> None:
        """Write what a pool has. Resources that it has no more are taken out."""
        gone: dict[str, str | None] = dict.fromkeys(value.status.resources)
        body = {
            "conditions": _conditions(status.conditions),
            "resources": gone | {name: str(amount) for name, amount in status.resources.items()},
            "nodes": status.nodes,
        }
        await patch_as_seen(self._api, value, {"status": body}, "status")

    async def delete(self, claim: NodeClaim) -> None:
        """Delete the NodeClaim, unless it has changed meanwhile."""
        await delete_if_there(self._api, path_of(claim), as_seen(claim))

    async def hand_over(self, claim: NodeClaim, step: HandOver) -> None:
        """Write the decision that the node goes, unless the NodeClaim has changed meanwhile."""
        message = step.notices[0].message
        record = DecisionRecord(reason=OF_NO_USE, message=message, since=step.since, node_claims=(claim.name,))
        with suppress(MissingError):
            await patch_as_seen(self._api, claim, {"metadata": {"annotations": {DISRUPTION: record.text}}})

    async def take_back(self, claim: NodeClaim) -> None:
        """Remove the decision that the node goes, unless the NodeClaim has changed meanwhile."""
        with suppress(MissingError):
            await patch_as_seen(self._api, claim, {"metadata": {"annotations": {DISRUPTION: None}}})

    async def hold(self, claim: NodeClaim, *, is_held: bool) -> None:
        """Put the finalizer on the NodeClaim, or take it off."""
        others = [name for name in claim.metadata.finalizers if name != TERMINATION]
        finalizers = [*others, TERMINATION] if is_held else others
        with suppress(MissingError):
            await patch_as_seen(self._api, claim, {"metadata": {"finalizers": finalizers}})

    async def evict(self, pod: Pod) -> Blocked | None:
        """Ask for the pod's eviction, unless it is too early to ask again; None if it was granted."""
        uid = pod.metadata.uid
        before = self._blocked.get(uid)
        if before is not None and before.until > self._clock():
            return before
        try:
            await KubeEvictions(self._api).evict(pod)
        except MissingError, ConflictError:
            # Gone, or another one of that name.
            pass
        except (ThrottledError, UnclearError) as error:
            # The server's answer to a pod that two budgets protect is an internal error.
            return self._refused(uid, before, error)
        else:
            record_eviction(pod, EvictionCause.NODE_DRAINED, "its node is being drained")
        self._blocked.pop(uid, None)
        return None

    async def end(self, pod: Pod) -> None:
        """Delete the pod, whatever budgets say; it has its own time to end."""
        with suppress(MissingError, ConflictError):
            await KubeEvictions(self._api).delete_unmarked(pod)
            message = "deleted, because its node's termination grace period ends"
            record_eviction(pod, EvictionCause.NODE_DRAINED, message)

    def _refused(self, uid: str, before: Blocked | None, error: ThrottledError | UnclearError) -> Blocked:
        times = 1 if before is None else before.times + 1
        pause = EVICTIONS.pause(error, times)
        return keep_bounded(self._blocked, uid, Blocked(str(error), times, self._clock() + pause), MOST_REMEMBERED)


def _node_patch(node: Mapping[str, Any], step: ChangeNode) -> Json | None:
    metadata = node["metadata"]
    patch: dict[str, Any] = {}
    has = metadata.get("labels") or {}
    labels = {
        key: value for key, value in {**step.default_labels, **has, **step.labels}.items() if has.get(key) != value
    }
    if labels:
        patch["labels"] = labels
    if step.annotations:
        patch["annotations"] = step.annotations
    owners = metadata.get("ownerReferences") or []
    if step.owner is not None and step.owner.uid not in {one["uid"] for one in owners}:
        patch["ownerReferences"] = [*owners, write_value(step.owner)]
    before = (node.get("spec") or {}).get("taints") or []
    removed = {(one.key, one.effect) for one in step.removed}
    taints = [one for one in before if (one["key"], one["effect"]) not in removed]
    there = {(one["key"], one["effect"]) for one in taints}
    # The server refuses a node that has one twice.
    added = {(one.key, one.effect): one for one in step.added if (one.key, one.effect) not in there}
    taints += [write_value(one) for one in added.values()]
    if not patch and taints == before:
        return None
    guard = {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]}
    body: Json = {"metadata": {**guard, **patch}}
    if taints != before:
        body["spec"] = {"taints": taints}
    if step.cordons or step.uncordons:
        body.setdefault("spec", {})["unschedulable"] = step.cordons or None
    return body


def _conditions(conditions: tuple[Condition, ...]) -> list[Json]:
    return [
        {
            "type": one.type,
            "status": one.status,
            "reason": one.reason or one.type,
            "message": one.message,
            "lastTransitionTime": one.last_transition_time,
            "observedGeneration": one.observed_generation,
        }
        for one in conditions
    ]


def _with(conditions: list[Json], new: Json, now: str) -> list[Json]:
    """Return the conditions with the new one in the place of its type; its time stays while its status does."""
    known = next((one for one in conditions if one.get("type") == new["type"]), None)
    is_same = known is not None and known.get("status") == new["status"]
    new = {**new, "lastTransitionTime": known["lastTransitionTime"] if known is not None and is_same else now}
    if known is None:
        return [*conditions, new]
    return [new if one is known else one for one in conditions]
