"""Writes EvictionRecords, and the Events about jobs that are spared."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from msgspec.structs import replace

from dra_deprecated.old_members import old_arguments
from dra_kube.api import Api
from dra_kube.errors import MissingError
from dra_kube.resources import Resource
from dra_operator.api.events import Regarding, ReportEvent, warning
from dra_operator.api_resources import EVICTION_RECORDS
from dra_operator.logs import log
from dra_operator.metrics import EVICTION_BRAKES
from dra_operator.watch.cache import Cache
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.evictions.eviction_tracker import BRAKED
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import write

_log = log("evictions")


class EvictionRecordWriter:
    """Brings each record up to the scheduler's last state. Without the CRD, the records stay in memory."""

    @old_arguments(tell="report_event")
    def __init__(
        self,
        api: Api,
        cache: Cache,
        report_event: ReportEvent,
        *,
        served: Iterable[Resource],
        may_write: Callable[[], bool],
    ) -> None:
        self._api, self._cache, self._report_event, self._may_write = api, cache, report_event, may_write
        self._is_served = EVICTION_RECORDS in served
        self._wanted: dict[ObjectKey, EvictionRecord | None] = {}
        self._outdated: WorkQueue[ObjectKey] = WorkQueue("evictions")

    async def run(self) -> None:
        """Write until cancelled."""
        if not self._is_served:
            _log.warning("the CRD of EvictionRecords is missing, so a restart forgets past evictions")
        await self._outdated.work(self._write)

    def submit(self, decisions: Decisions) -> None:
        """Take the records and notices of some decisions."""
        for one in decisions.notices:
            if one.reason == BRAKED:
                EVICTION_BRAKES.inc()
            job = one.job
            about = Regarding(
                api_version=job.api_version, kind=job.kind, namespace=one.namespace, name=job.name, uid=job.uid
            )
            self._report_event(warning(about, one.reason, one.message))
        if self._is_served:
            changed = {one.key: one for one in decisions.eviction_records} | dict.fromkeys(decisions.expired_records)
            self._wanted |= changed
            for key in changed:
                self._outdated.add(key)

    async def _write(self, key: ObjectKey) -> None:
        if key not in self._wanted:
            return
        wanted, stored, path = (
            self._wanted[key],
            self._cache.get(EvictionRecord, key),
            EVICTION_RECORDS.object_path(key),
        )
        if not self._may_write():
            pass
        elif wanted is None:
            with suppress(MissingError):
                await self._api.request("DELETE", path)
        elif stored is None:
            # The namespace may be gone.
            with suppress(MissingError):
                await self._api.request("POST", EVICTION_RECORDS.collection_path(key.namespace), write(wanted))
        else:
            await self._api.request("PUT", path, write(replace(stored, spec=wanted.spec)))
        if self._wanted[key] is wanted:
            del self._wanted[key]
