"""Writes EvictionRecords, and the Events about jobs that are spared."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from msgspec.structs import replace

from dra_deprecated.old_members import old_arguments
from dra_kube.api import Api
from dra_kube.errors import MissingError
from dra_kube.resources import Resource
from dra_operator.api.events import Regarding, ReportEvent, warning
from dra_operator.api.object_requests import as_seen, decoded, delete_if_there, get_or_none
from dra_operator.api_resources import EVICTION_RECORDS
from dra_operator.logs import log
from dra_operator.metrics import EVICTION_BRAKES
from dra_operator.watch.cache import Cache
from dra_operator.watch.desired_state import DesiredState
from dra_operator.watch.writer import Writer
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.evictions.eviction_tracker import BRAKED
from dra_scheduling.model.crds.eviction_records import EvictionRecord, EvictionRecordSpec, EvictionRecordStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import write

_log = log("evictions")


class EvictionRecordWriter(Writer):
    """The writer of the specs of EvictionRecords, each in its latest state. Without the CRD, they stay in memory."""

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
        self._passed_on: dict[ObjectKey, EvictionRecord] = {}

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

    def for_loop(self, record: EvictionRecord, *, is_gone: bool = False) -> ObjectChanged | ObjectRemoved | None:
        """Return what the loop is to see of a change. It never sees a history, so their number costs it nothing."""
        before = self._passed_on.pop(record.key, None)
        if is_gone or not record.affects_decisions:
            return None if before is None else ObjectRemoved(before)
        self._passed_on[record.key] = seen = replace(record, status=EvictionRecordStatus())
        is_known = before is not None and (before.spec, before.metadata.uid) == (seen.spec, seen.metadata.uid)
        return None if is_known else ObjectChanged(seen)

    async def _write(self, key: ObjectKey, wanted: EvictionRecord | None) -> None:
        stored = self._cache.get(EvictionRecord, key)
        if wanted is not None:
            await store_record(self._api, stored, replace(stored or wanted, spec=wanted.spec))
            return
        # The answer to its creation may have been lost.
        if stored is None and (raw := await get_or_none(self._api, EVICTION_RECORDS.object_path(key))) is not None:
            stored = decoded(EvictionRecord, raw, f"read EvictionRecord {key}")
        if stored is not None:
            await store_record(self._api, stored, replace(stored, spec=EvictionRecordSpec(job=stored.spec.job)))


async def store_record(api: Api, stored: EvictionRecord | None, wanted: EvictionRecord) -> None:
    """Create, replace or delete a record. Spec and status have a writer each, so a newer one raises `ConflictError`."""
    path = EVICTION_RECORDS.object_path(wanted.key)
    if stored is None:
        # The namespace may be gone.
        with suppress(MissingError):
            if not wanted.is_empty:
                await api.request("POST", EVICTION_RECORDS.collection_path(wanted.key.namespace), write(wanted))
    elif wanted.is_empty:
        await delete_if_there(api, path, as_seen(stored))
    else:
        await api.request("PUT", path, write(wanted))
