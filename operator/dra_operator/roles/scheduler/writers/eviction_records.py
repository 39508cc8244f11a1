"""Writes EvictionRecords, and the Events about jobs that are spared."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from msgspec.structs import replace

from dra_deprecated.old_members import old_arguments
from dra_kube.api import Api
from dra_kube.errors import MissingError
from dra_kube.resources import Resource
from dra_operator.api.events import Regarding, ReportEvent, warning
from dra_operator.api.object_requests import delete_if_there
from dra_operator.api_resources import EVICTION_RECORDS
from dra_operator.logs import log
from dra_operator.metrics import EVICTION_BRAKES
from dra_operator.watch.cache import Cache
from dra_operator.watch.desired_state import DesiredState
from dra_operator.watch.writer import Writer
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.evictions.eviction_tracker import BRAKED
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import write

_log = log("evictions")


class EvictionRecordWriter(Writer):
    """The writer of EvictionRecords, each in its latest state. Without the CRD, the records stay in memory."""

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
        self._api, self._cache, self._report_event = api, cache, report_event
        self._is_served = EVICTION_RECORDS in served
        self._wanted = DesiredState("evictions", self._write, may_write)

    async def run(self) -> None:
        """Write until cancelled."""
        if not self._is_served:
            _log.warning("the CRD of EvictionRecords is missing, so a restart forgets past evictions")
        await self._wanted.run()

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
            for key, record in changed.items():
                self._wanted.submit(key, record)

    async def _write(self, key: ObjectKey, wanted: EvictionRecord | None) -> None:
        stored, path = self._cache.get(EvictionRecord, key), EVICTION_RECORDS.object_path(key)
        if wanted is None:
            await delete_if_there(self._api, path)
        elif stored is None:
            # The namespace may be gone.
            with suppress(MissingError):
                await self._api.request("POST", EVICTION_RECORDS.collection_path(key.namespace), write(wanted))
        else:
            await self._api.request("PUT", path, write(replace(stored, spec=wanted.spec)))
