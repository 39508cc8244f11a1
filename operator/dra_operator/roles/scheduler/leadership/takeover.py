"""What a new leader does before its first decision: it sees all that the last one wrote, and revokes what is late.

Decisions, promises, holds and eviction counts are stored in objects. A restart loses only this:

- Back-offs of pods, pauses of searches and refused evictions, which are then retried sooner.
- The learned mix of pods, which devices were released recently, and the nodes where a pod's volumes failed, except the
  latest.
- The slices that are expected back, unless a standby saw them go. A needless node may then be launched.
- The queue of an unlabelled claim without pods or group, which is then charged to nobody, and the size of a partition
  whose slice is gone, which then counts 1.
- A stale gang's grace period of 20 minutes, and the clocks of subgroups that `Stale` does not name. They start again.
- A hold that was not stored yet.
"""

import asyncio
import math
from collections.abc import Callable, Container, Iterator
from contextlib import aclosing, suppress
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from dra_kube.api import Json, list_pages
from dra_kube.errors import ApiError, ConflictError
from dra_kube.resources import Kind, Resource
from dra_kube.retry import UNTIL_DONE, Backoff, RetryPolicy, retry
from dra_operator.api.leader_election import Leadership
from dra_operator.api_resources import BIND_REQUESTS, EVICTION_RECORDS, HOLD_SETS, NODE_CLAIMS, PODS
from dra_operator.concurrency import wait_until
from dra_operator.logs import log
from dra_operator.roles.scheduler.leadership.late_writes import announce, revoke_late_writes
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.following import METADATA, WatchingApi
from dra_operator.watch.freshness import NAMES_ONLY
from dra_operator.watch.session import version_of
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.revocations import TermStart
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import scheduler_of

VERSIONS = replace(UNTIL_DONE, repeated=(ApiError,))
REVOCATIONS = RetryPolicy(attempts=3, backoff=Backoff(0.5, 1.0))
"""Bounded: a pod whose status cannot be written must not stop the scheduling of all others."""
ANNOUNCEMENTS = replace(UNTIL_DONE, repeated=(*UNTIL_DONE.repeated, ConflictError))
SYSTEM_NAMESPACE = "kube-system"
"""Without an election the operator's own namespace need not exist."""
BOOKMARK_SECONDS = 3
"""The shortest watch that gets a bookmark: the server sends one two seconds before the end."""
RECORDS = (HOLD_SETS, EVICTION_RECORDS)
"""From its first decision on a leader writes these from its memory, and what it has not seen by then is lost."""

_log = log("scheduler")


@dataclass(eq=False)
class Takeover:
    """The start of a term. `progress` returns the resource version up to which the cache has all changes of a kind."""

    settings: Settings
    api: WatchingApi
    cache: Cache
    leadership: Leadership
    progress: Callable[[Kind], int]
    served: Container[Resource] = ()

    def __post_init__(self) -> None:
        self._records = tuple(one for one in RECORDS if one in self.served)
        self._seen_up_to = 0

    def term(self) -> TermStart:
        """Return where the last takeover left off."""
        return TermStart(f"{min(self.settings.scheduler_name)}/{self.settings.shard}".rstrip("/"), self._seen_up_to)

    async def run(self, left: Callable[[Pod], None] = lambda _: None) -> None:
        """Return when it is safe to decide, or this replica no longer leads. `left` gets the pods still to revoke."""
        if self.settings.nodeclaims.creates:
            await self._learn_node_claims()
        if self.settings.leader_elect:
            records = map(self._catch_up, self._records)
            await asyncio.gather(self._catch_up(BIND_REQUESTS, begins_term=True), *records, self._catch_up_with_pods())
            if self.leadership.was_handed_over:
                return
            lacks_condition = await self._revoke_all(left)
        else:
            # The process has only just listed everything. Every start is like a crash, and not worth a write a pod.
            self._seen_up_to = self.progress(BindRequest)
            lacks_condition = any(map(self._may_be_in_flight, self.cache.of_kind(Pod)))
        # A shard does not see the pods that have left it before its start.
        if lacks_condition or self.settings.shard:
            await self._announce()

    async def catch_up_with_decisions(self) -> None:
        """Return when the watches show all that any scheduler has stored by now, or this replica no longer leads."""
        # The pods last: a request that is gone by now may have bound one.
        await asyncio.gather(*map(self._catch_up, (BIND_REQUESTS, *self._records)))
        await self._catch_up_with_pods()

    async def _revoke_all(self, left: Callable[[Pod], None]) -> bool:
        """Revoke the late writes for all pending pods; return whether some are left."""
        pods, failed = filter(self._may_be_in_flight, self.cache.of_kind(Pod)), list[Pod]()
        revocations = (self._revoke(pods, failed.append) for _ in range(self.settings.bind_concurrency))
        may_be_bound = any(await asyncio.gather(*revocations))
        for pod in failed:
            left(pod)
        if may_be_bound:
            await self._catch_up_with_pods()
        return bool(failed)

    async def _announce(self) -> None:
        """Announce the term, and see the requests that came before that: the binder may have let them pass."""
        namespace = self.leadership.namespace or SYSTEM_NAMESPACE
        attempt = partial(announce, self.api, self.term(), namespace, lambda: self.leadership.is_leading)
        try:
            await retry(attempt, ANNOUNCEMENTS, asyncio.sleep, failed=_request_failed)
        except ApiError as error:
            _log.warning("could not announce the term, so a late BindRequest may pass", error=str(error))
        else:
            await self._catch_up(BIND_REQUESTS, begins_term=True)

    def _may_be_in_flight(self, pod: Pod) -> bool:
        spec = pod.spec
        is_excluded = spec.node_name or spec.scheduling_gates or pod.metadata.is_deleting
        # A pod that has moved to another shard stays in the cache, and its request may still take room in this one.
        return scheduler_of(pod) in self.settings.scheduler_name and not is_excluded

    async def _revoke(self, pods: Iterator[Pod], left: Callable[[Pod], None]) -> int:
        """Revoke the late writes for pods; return how many of them may have been bound first."""
        unknown = 0
        for pod in pods:
            if not self.leadership.is_leading:
                break
            try:
                unknown += await retry(partial(self._revoke_one, pod), REVOCATIONS, asyncio.sleep)
            except ApiError as error:
                unknown += 1
                left(pod)
                _log.warning("could not revoke the last leader's writes", pod=str(pod.key), error=str(error))
        return unknown

    async def _revoke_one(self, pod: Pod) -> bool:
        seen = self.cache.get(BindRequest, pod.key)
        return await revoke_late_writes(self.api, pod, seen, lambda: self.leadership.is_leading)

    async def _catch_up_with_pods(self) -> None:
        for name in sorted(self.settings.scheduler_name):
            await self._catch_up(PODS, f"spec.schedulerName={name}")

    async def _catch_up(self, resource: Resource, selector: str = "", *, begins_term: bool = False) -> None:
        """Wait for the watch to reach the newest object. It may never reach the version of the list itself."""
        newest = partial(self._newest, resource, selector, begins_term=begins_term)
        version = await retry(newest, VERSIONS, asyncio.sleep, failed=_request_failed)
        await wait_until(lambda: not self.leadership.is_leading or self.progress(resource.kind) >= version, math.inf)

    async def _newest(self, resource: Resource, selector: str, *, begins_term: bool) -> int:
        """Return a version that the watch will reach, and then lack no change. Raises `ApiError`."""
        if not self.leadership.is_leading:
            return 0
        newest, is_first = 0, True
        async with aclosing(list_pages(self.api, resource.path, NAMES_ONLY, selector)) as pages:
            async for page in pages:
                if is_first and begins_term:
                    self._seen_up_to = version_of(page)
                is_long = is_first and (page.get("metadata") or {}).get("continue")
                if is_long and (changed := await self._last_change(resource, version_of(page))) is not None:
                    return changed
                newest, is_first = max([newest, *map(version_of, page.get("items") or ())]), False
        return newest

    async def _last_change(self, resource: Resource, until: int) -> int | None:
        """Return the version of the last change up to that of a list, or of the next one; None if that is not known.

        A second watch shows it in two seconds at most, where the rest of the list would take many.
        """
        last = self.progress(resource.kind)
        if last >= until:
            return last
        events = self.api.watch(resource.path, str(last), accept=METADATA.format(""), seconds=BOOKMARK_SECONDS)
        with suppress(ApiError):
            async with aclosing(events):
                async for event in events:
                    if event["type"] == "ERROR":
                        break
                    version = version_of(event["object"])
                    last = last if event["type"] == "BOOKMARK" else version
                    if version >= until:
                        return last
        return None

    async def _learn_node_claims(self) -> None:
        """Take in every NodeClaim there is, so that no pod gets a second node."""

        async def listed() -> Json:
            return await self.api.request("GET", NODE_CLAIMS.path) if self.leadership.is_leading else {}

        try:
            answer = await retry(listed, UNTIL_DONE, asyncio.sleep, failed=_request_failed)
        except ApiError as error:
            _log.debug("there are no NodeClaims to list", error=str(error))
            return
        for item in answer.get("items") or ():
            self.api.learn({"apiVersion": NODE_CLAIMS.api_version, "kind": NodeClaim.__name__, **item})


def _request_failed(error: ApiError, _: int) -> None:
    _log.warning("cannot take over yet", error=str(error))
