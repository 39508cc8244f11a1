"""Writes the history of each workload's evictions into the status of an EvictionRecord, and lets it expire."""

import asyncio
from collections.abc import Callable, Container, Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from dra_kube.api import Api
from dra_kube.resources import Resource
from dra_operator.api.object_requests import decoded, get_or_none
from dra_operator.api_resources import EVICTION_RECORDS, NODES
from dra_operator.concurrency import run_all
from dra_operator.host import wall_time
from dra_operator.roles.scheduler.writers.evicted_pods import EvictedPods, may_be_drain
from dra_operator.roles.scheduler.writers.eviction_records import store_record
from dra_operator.watch.cache import Cache
from dra_operator.watch.desired_state import DesiredState
from dra_operator.watch.writer import Writer
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.evictions import past_evictions
from dra_scheduling.cycle.evictions.past_evictions import PodEvicted, PodStarted, owner_name, unexpired
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.eviction_records import (
    EvictionRecord,
    EvictionRecordStatus,
    PastEviction,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import KubernetesObject

SWEEP_SECONDS = 3_600.0
MOST_HISTORIES = 10_000
"""Beyond so many, the oldest go early."""
MOST_UNWRITTEN = 1_000
"""Of one workload. The first ones are kept, since they fill an entry."""
DRAIN_SECONDS = 2.0


class Unwritten(NamedTuple):
    """The changes that a workload's record lacks. Evictions up to `dropped_until` go before their time."""

    workload: OwnerReference = OwnerReference()
    changes: tuple[PodEvicted | PodStarted, ...] = ()
    dropped_until: str = ""


class EvictionHistoryWriter(Writer):
    """The writer of histories. A standby keeps what it sees for an hour, in case the leader has missed it."""

    def __init__(
        self,
        api: Api,
        cache: Cache,
        *,
        scheduler_names: Container[str],
        served: Iterable[Resource],
        is_listed: Callable[[], bool],
        may_write: Callable[[], bool],
    ) -> None:
        self._api, self._cache, self._scheduler_names = api, cache, scheduler_names
        self._is_served, self._is_listed = EVICTION_RECORDS in served, is_listed
        self._pods = EvictedPods(cache)
        self._unwritten = DesiredState("evictions", self._write, may_write, keeps=lambda: not may_write())
        self._stored: dict[ObjectKey, EvictionRecord] = {}
        self._waiting: dict[tuple[str, str], tuple[ObjectKey, str]] = {}
        """By namespace and owner, the record and time of an eviction after which no pod has started."""
        self._has_seen_all = False

    async def run(self) -> None:
        """Write until cancelled."""
        await run_all((self._unwritten.run(), self._sweep_hourly()))

    async def drain(self, seconds: float) -> bool:
        """Write the evictions whose pods the next leader may not see any more."""
        await self._unwritten.drain(min(seconds, DRAIN_SECONDS))
        return True

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Write what has happened while there was no leader."""
        if has_taken_over and self._is_served:
            self._see_all()
            self._sweep()
            self._unwritten.requeue()

    def submit(self, decisions: Decisions) -> None:
        """Take note of the causes in some decisions."""
        self._pods.decided(decisions.stale)

    def changed(self, value: KubernetesObject) -> None:
        """Take in an object."""
        if isinstance(value, Pod):
            # The cause of an eviction is in objects of other kinds.
            if value.spec.node_name and self._is_served and (self._has_seen_all or self._is_listed()):
                self._see(value, is_fresh=True)
                self._see_all()
        elif isinstance(value, BindRequest):
            self._pods.promised(value)
        elif isinstance(value, EvictionRecord):
            self.removed(value)
            self._stored[value.key] = value
            self._waiting |= _awaited(value.key, value.status.history)

    def removed(self, value: KubernetesObject) -> None:
        """Take in that an object is gone."""
        if isinstance(value, Pod):
            # The watch may have missed the time in which it was terminating.
            if value.spec.node_name and self._has_seen_all:
                self._see(value, is_fresh=True, is_gone=True)
            self._pods.removed(value)
        elif isinstance(value, BindRequest):
            self._pods.promised(value, is_gone=True)
        elif isinstance(value, EvictionRecord) and (before := self._stored.pop(value.key, None)):
            for name, awaited in _awaited(before.key, before.status.history):
                if self._waiting.get(name) == awaited:
                    del self._waiting[name]

    def _see_all(self) -> None:
        if not self._has_seen_all:
            self._has_seen_all = True
            # Evictions first, so that the starts after them are found.
            for pod in sorted(self._cache.of_kind(Pod), key=lambda one: not one.metadata.is_deleting):
                if pod.spec.node_name:
                    self._see(pod, is_fresh=False)

    def _see(self, pod: Pod, *, is_fresh: bool, is_gone: bool = False) -> None:
        if pod.spec.scheduler_name not in self._scheduler_names:
            return
        namespace, is_ending = pod.metadata.namespace, is_gone or pod.metadata.is_deleting or pod.is_finished
        if self._waiting and (awaited := self._waiting.get(name := (namespace, owner_name(pod)))):
            key, until = awaited
            # In the second of the eviction, only a new pod is known to have come after it.
            is_new = until == pod.metadata.creation_timestamp and not is_ending
            if until < (started := started_at(pod)) or is_new:
                del self._waiting[name]
                self._add(key, OwnerReference(), PodStarted(started))
        if is_ending and (evicted := self._pods.eviction_of(pod, is_fresh=is_fresh)) is not None:
            workload = past_evictions.workload_of(pod, self._cache.get)
            key = past_evictions.history_key(namespace, workload)
            self._waiting |= _awaited(key, (evicted.eviction,))
            self._add(key, workload, evicted)

    def _add(self, key: ObjectKey, workload: OwnerReference, change: PodEvicted | PodStarted) -> None:
        known = self._unwritten.wanted.get(key, Unwritten())
        changes = (*known.changes[: MOST_UNWRITTEN - 1], change)
        self._unwritten.submit(key, Unwritten(workload if workload.name else known.workload, changes))

    async def _sweep_hourly(self) -> None:
        while True:
            await asyncio.sleep(SWEEP_SECONDS)
            self._sweep()

    def _sweep(self) -> None:
        now, unwritten = wall_time(), self._unwritten
        self._pods.forget_lapsed()
        for key, one in list(unwritten.wanted.items()):
            if not unwritten.may_write() and all(seconds_of(each.time) + SWEEP_SECONDS < now for each in one.changes):
                unwritten.forget(key)
        self._waiting = {
            name: one for name, one in self._waiting.items() if one[0] in self._stored or one[0] in unwritten.wanted
        }
        newest_first = sorted(self._stored.values(), key=_last_time, reverse=True) if unwritten.may_write() else ()
        for place, record in enumerate(newest_first):
            dropped = _last_time(record) if place >= MOST_HISTORIES else ""
            is_due = dropped or record.is_empty or unexpired(record.status.history, now) != record.status.history
            if is_due and record.key not in unwritten.wanted:
                unwritten.submit(record.key, Unwritten(dropped_until=dropped))

    async def _write(self, key: ObjectKey, unwritten: Unwritten) -> None:
        changes = await self._with_drains(unwritten.changes)
        stored = self._cache.get(EvictionRecord, key)
        record = stored or EvictionRecord(ObjectMeta(name=key.name, namespace=key.namespace))
        history = tuple(one for one in record.status.history if one.until > unwritten.dropped_until)
        for change in changes:
            history = change.applied_to(history)
        spec = record.spec if record.spec.job.name else replace(record.spec, job=unwritten.workload)
        wanted = replace(record, spec=spec, status=EvictionRecordStatus(unexpired(history, wall_time())))
        if wanted != stored or wanted.is_empty:
            await store_record(self._api, stored, wanted)

    async def _with_drains(self, changes: Iterable[PodEvicted | PodStarted]) -> list[PodEvicted | PodStarted]:
        """Ask the server about the nodes of unexplained evictions: their watch may be behind that of pods."""
        found: list[PodEvicted | PodStarted] = []
        nodes: dict[str, Node | None] = {}
        for change in changes:
            if isinstance(change, PodEvicted) and may_be_drain(change):
                if (name := change.eviction.pods[0].node) not in nodes:
                    raw = await get_or_none(self._api, NODES.object_path(ObjectKey("", name)))
                    nodes[name] = None if raw is None else decoded(Node, raw, f"read node {name}")
                found.append(self._pods.explained_by(change, nodes[name]))
            else:
                found.append(change)
        return found


def _awaited(
    key: ObjectKey, history: Iterable[PastEviction]
) -> Iterator[tuple[tuple[str, str], tuple[ObjectKey, str]]]:
    for entry in sorted((one for one in history if not one.resumed_at), key=lambda one: one.until):
        yield from (((key.namespace, owner_name(pod)), (key, entry.until)) for pod in entry.pods)


def _last_time(record: EvictionRecord) -> str:
    return record.status.history[0].until if record.status.history else ""
