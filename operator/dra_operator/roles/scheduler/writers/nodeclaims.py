"""Writes the NodeClaims that plans create, and nominates further pods to those that are there."""

import asyncio
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from functools import partial

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.retry import WRITES, retry
from dra_operator.api.object_requests import as_seen, decoded, get_or_none, patch_as_seen, path_of
from dra_operator.api_resources import NODE_CLAIMS
from dra_operator.logs import Log, log
from dra_operator.metrics import NODECLAIMS_WRITTEN, start_at_zero
from dra_operator.roles.scheduler.writers.writer import QueuedWriter, Reports, result_of
from dra_operator.watch.cache import Cache
from dra_scheduling.cycle.decisions import NodeClaimOrder
from dra_scheduling.cycle.events import WriteResult
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.nominations import NOMINATED_PODS, REQUESTED_DRIVERS
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.format_versions import NOMINATED_PODS_VERSION
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import key_of, write

WORKERS = 8
ASKED_PODS = 3
"""A watch may be behind without anybody noticing: that so many pods have gone is taken for all of them."""

_log = log("nodeclaims")
start_at_zero(NODECLAIMS_WRITTEN, ("created", "extended"))


@dataclass(eq=False)
class NodeClaimWriter(QueuedWriter):
    """The writer of planned NodeClaims. Of one NodeClaim there is never more than one order at a time."""

    workers = WORKERS

    api: Api
    cache: Cache
    reports: Reports[NodeClaimOrder]
    _: KW_ONLY
    may_write: Callable[[], bool]

    def __post_init__(self) -> None:
        super().__init__()

    def submit(self, order: NodeClaimOrder) -> None:
        """Write the order down soon."""
        self._waiting.put_nowait(partial(self.write, order))

    def withdraw(self, double: NodeClaim) -> None:
        """Delete a NodeClaim soon whose pods wait for another one, unless it changes before."""
        self._waiting.put_nowait(partial(self.take_back, double))

    async def write(self, order: NodeClaimOrder) -> None:
        """Write one order down and report how it ended."""
        line = _log.bind(nodeclaim=order.claim.name, pods=len(order.nominated))
        result = WriteResult.LOST
        try:
            result = await retry(partial(self._write_or_find, order, line), WRITES, asyncio.sleep)
        except ApiError as error:
            line.warning("could not write a NodeClaim", error=str(error))
            self.reports.refused(order, str(error))
            result = result_of(error)
        finally:
            self.reports.ended(order, result)
        if result is WriteResult.DONE:
            NODECLAIMS_WRITTEN.labels("created" if order.is_new else "extended").inc()
            line.info("created a NodeClaim" if order.is_new else "nominated more pods to a NodeClaim")

    async def take_back(self, double: NodeClaim) -> None:
        """Delete a NodeClaim as it was seen; best effort, since an empty node goes, too."""
        line = _log.bind(nodeclaim=double.name)

        async def delete() -> None:
            if self.may_write():
                await self.api.request("DELETE", path_of(double), {"preconditions": as_seen(double)})
                line.warning("deleted a duplicate NodeClaim")

        try:
            await retry(delete, WRITES, asyncio.sleep)
        except ApiError as error:
            line.warning("could not delete a duplicate NodeClaim", error=str(error))

    def _is_wanted(self, order: NodeClaimOrder) -> bool:
        """Whether this replica is still the one to write, and one of the pods still there."""
        return self.may_write() and any(map(self._is_there, (*(one.pod for one in order.nominated), *order.leaders)))

    def _is_there(self, pod: Pod) -> bool:
        current = self.cache.get(Pod, pod.key)
        return current is not None and current.metadata.uid == pod.metadata.uid and not current.metadata.is_deleting

    async def _write_or_find(self, order: NodeClaimOrder, line: Log) -> WriteResult:
        """Return how one attempt ended: it is done where the server has what the order says."""
        if not self._is_wanted(order):
            return WriteResult.DROPPED
        try:
            is_written = await (self._create(order) if order.is_new else self._extend(order.claim))
        except ConflictError as error:
            line.debug("the NodeClaim is not as expected", error=str(error))
            return WriteResult.DONE if await self._is_so(order.claim) else WriteResult.CONFLICT
        return WriteResult.DONE if is_written else WriteResult.DROPPED

    async def _create(self, order: NodeClaimOrder) -> bool:
        if not await self._is_waited_for(order):
            return False
        await self.api.request("POST", NODE_CLAIMS.path, write(order.claim))
        return True

    async def _is_waited_for(self, order: NodeClaimOrder) -> bool:
        """Whether the server, too, has one of the first few pods, and without a node unless it is a leader."""
        for pod in (*(one.pod for one in order.nominated[:ASKED_PODS]), *order.leaders[:ASKED_PODS]):
            found = await get_or_none(self.api, path_of(pod))
            if found is not None and _stays(found, pod) and (pod in order.leaders or not _has_node(found)):
                return True
        return False

    async def _extend(self, claim: NodeClaim) -> bool:
        current = self.cache.get(NodeClaim, key_of(claim))
        if current is None or not _is_as_planned(current, claim):
            return False
        names, planned = (NOMINATED_PODS, NOMINATED_PODS_VERSION, REQUESTED_DRIVERS), claim.metadata.annotations
        annotations = {name: planned[name] for name in names if name in planned}
        try:
            await patch_as_seen(self.api, current, {"metadata": {"annotations": annotations}})
        except MissingError:
            return False
        return True

    async def _is_so(self, claim: NodeClaim) -> bool:
        """Return whether the server has the NodeClaim with all its pods: an earlier request of ours, or of a replica.

        What was read is taken in, since no watch would show if it were gone again before it has been seen.
        """
        if (answer := await get_or_none(self.api, path_of(claim))) is None:
            return False
        found = decoded(NodeClaim, answer, f"use nodeclaim {claim.name}")
        self.api.learn(answer)
        return not found.metadata.is_deleting and set(nominees_of(claim)) <= set(nominees_of(found))


def _stays(found: Json, pod: Pod) -> bool:
    meta = found["metadata"]
    return meta["uid"] == pod.metadata.uid and not meta.get("deletionTimestamp")


def _has_node(found: Json) -> bool:
    return bool((found.get("spec") or {}).get("nodeName"))


def _is_as_planned(current: NodeClaim, planned: NodeClaim) -> bool:
    """Whether nothing has changed that the plan relied on."""
    return (
        current.metadata.uid == planned.metadata.uid
        and not current.metadata.is_deleting
        and current.metadata.labels == planned.metadata.labels
        and current.status == planned.status
        and set(nominees_of(current)) <= set(nominees_of(planned))
    )
