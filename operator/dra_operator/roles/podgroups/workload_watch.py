"""Watches one custom kind for as long as its CRD exists. Kopf cannot: it looks for kinds only at its start.

Kopf's scanning reads discovery only on an event of a CRD, and misses the kind if discovery lags. This watcher looks
again as soon as a pod names the kind, and reads only metadata where that is enough.
"""

import asyncio
from collections.abc import Callable, Iterable
from contextlib import suppress
from urllib.parse import quote

from dra_kube.api import JSON, Json
from dra_kube.errors import ApiError, MissingError
from dra_operator.concurrency import wait_at_most
from dra_operator.logs import log
from dra_operator.watch.cache import raw_key
from dra_operator.watch.following import LISTED, METADATA, RECONNECT_SECONDS, follow_collection
from dra_operator.watch.following import WatchingApi as WatchingApi  # noqa: PLC0414  exported
from dra_operator.watch.watches import BLIND_CHECKS
from dra_scheduling.grouping.pod_grouper import PodGrouper, WorkloadKey
from dra_scheduling.jobs.families.family import OwnerKind
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey

ABSENT_SECONDS = 30.0
"""How often a kind that is not served is looked for. A pod of that kind cuts the wait short."""

_log = log("podgroups")


class WorkloadWatch:
    """Keeps the grouper's workloads of one kind current, and passes the groups that this concerns to `touch`."""

    def __init__(
        self, api: WatchingApi, kind: OwnerKind, grouper: PodGrouper, touch: Callable[[Iterable[JobKey]], None]
    ) -> None:
        self._api, self._kind, self._grouper, self._touch = api, kind, grouper, touch
        self._accept = JSON if kind.has_content else METADATA
        self._needed = asyncio.Event()
        self._is_served = False
        self._failures = 0
        self.problem = ""
        """Why the kind cannot be followed, once that has failed again without a list in between."""

    @property
    def is_listed(self) -> bool:
        """Whether the grouper has had all workloads of the kind."""
        return self._is_served

    def expect(self) -> None:
        """Look for the kind now if it was not served, since an object of it seems to exist."""
        self._needed.set()

    async def exists(self, key: ObjectKey) -> bool:
        """Ask the server for a workload that the watch has not shown. Raises `ApiError`."""
        return await self.generation(key) is not None

    async def generation(self, key: ObjectKey) -> int | None:
        """Ask the server for the generation of a workload; None if it does not exist. Raises `ApiError`."""
        kind = self._kind
        for version in kind.versions:
            path = f"/apis/{kind.group}/{version}/namespaces/{key.namespace}/{kind.plural}/{quote(key.name, safe='')}"
            with suppress(MissingError):
                found = await self._api.request("GET", path, accept=METADATA.format(""))
                self.expect()
                return int(found.get("metadata", {}).get("generation", 0))
        return None

    async def run(self) -> None:
        """List and watch until cancelled."""
        while True:
            self._needed.clear()
            if not await self._follow_any_version():
                await wait_at_most(self._needed.wait(), ABSENT_SECONDS)
            await asyncio.sleep(RECONNECT_SECONDS)

    async def _follow_any_version(self) -> bool:
        """Return when the watch has ended, and whether to list again at once."""
        for version in self._kind.versions:
            try:
                await self._follow(f"{self._kind.group}/{version}")
            except MissingError:
                continue
            except ApiError as error:
                _log.warning("a workload kind cannot be watched", kind=self._kind.kind, error=str(error))
                self._failures += 1
                if self._failures >= BLIND_CHECKS:
                    self.problem = f"{self._kind.plural}.{self._kind.group}: its list fails: {error}"
                return False
            return True
        if self._is_served:
            _log.info("stopped watching a workload kind", kind=self._kind.kind)
        self._is_served, self._failures, self.problem = False, 0, ""
        self._keep_only(set())
        return False

    async def _follow(self, api_version: str) -> None:
        listed: set[WorkloadKey] | None = set()
        async for event, raw in follow_collection(self._api, f"/apis/{api_version}/{self._kind.plural}", self._accept):
            if event == LISTED:
                self._keep_only(listed or set())
                if not self._is_served:
                    _log.info("watching a workload kind", kind=self._kind.kind, version=api_version)
                self._is_served, self._failures, self.problem, listed = True, 0, "", None
            elif event == "DELETED":
                self._touch(self._grouper.set_workload(self._key(raw), None))
            else:
                whole = {**raw, "apiVersion": api_version, "kind": self._kind.kind}
                self._touch(self._grouper.set_workload(self._key(raw), whole))
                if listed is not None:
                    listed.add(self._key(raw))

    def _key(self, raw: Json) -> WorkloadKey:
        return WorkloadKey(self._kind, raw_key(raw))

    def _keep_only(self, listed: set[WorkloadKey]) -> None:
        for name in self._grouper.workloads(self._kind):
            if name not in listed:
                self._touch(self._grouper.set_workload(name, None))
