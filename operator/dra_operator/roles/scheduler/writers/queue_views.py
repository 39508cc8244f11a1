"""Samples and writes the QueueViews. They are not watched: one that somebody deletes returns with its next change.

A place in line changes with every start. On the pods it would cost a write for each, here one for the namespace.
"""

import asyncio
from collections.abc import Callable, Mapping
from http import HTTPStatus

from msgspec.structs import replace

from dra_kube.api import Api, list_pages
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_operator.api.object_requests import decoded, delete_if_there, get_or_none
from dra_operator.api_resources import QUEUE_VIEWS
from dra_operator.concurrency import run_all
from dra_operator.host import monotonic
from dra_operator.logs import log
from dra_operator.roles.scheduler.samplers.queues import SECONDS_PER_READ
from dra_operator.roles.scheduler.writers.daily_usage import DailyUsageWriter
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_reports.status.namespace_hours import are_hours_outdated
from dra_reports.status.queue_views import NamespaceLine, gpu_resources, viewed_queue
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.sort_keys import NO_QUEUE
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queue_views import QueueView, QueueViewStatus, ViewedMaintenance
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.queues.device_hours import DevicesInUse
from dra_scheduling.wire import write

REWRITE_SECONDS, SECONDS_PER_JOB = 5.0, 0.03
"""Between two writes of one view: longer for a large one, since each write is a whole copy in etcd."""
TAKEOVER_SECONDS = 20.0
"""So long the views of the last leader stay, while this one finds out who waits."""
WRITE_PAUSE, REVIEW_PAUSE = 0.2, 0.01
REFUSED_SECONDS = 60.0
HOURS_SECONDS = 300.0
"""GPU hours go along with every write. For their own sake, a view is written at most so often."""
Views = Mapping[str, QueueViewStatus]
"""By namespace."""

_EMPTY = QueueViewStatus()
_log = log("views")


class QueueViewSampler:
    """Delivers the views of all namespaces whenever one has changed. It runs on the scheduling thread."""

    def __init__(self, cluster: Cluster, deliver: Callable[[Views], None], settings: str) -> None:
        self._cluster, self._deliver, self._settings = cluster, deliver, settings
        self._seen: object = None
        self._due = 0.0

    def run(
        self,
        in_use: DevicesInUse,
        lines: Mapping[str, NamespaceLine],
        now: float,
        maintenance: Mapping[str, tuple[ViewedMaintenance, ...]] = {},
    ) -> None:
        """Take a sample, unless nothing has changed. No statement may be open."""
        cluster = self._cluster
        seen = in_use, lines, maintenance, cluster.shares.revisions, cluster.classes.revision
        if now < self._due or seen == self._seen:
            return
        used = {namespace: set(line.lengths) for namespace, line in lines.items()}
        for queue, namespace, _ in in_use:
            used.setdefault(namespace, set()).add(queue if cluster.queues else NO_QUEUE)
        used |= {namespace: set() for namespace in maintenance if namespace not in used}
        queues = {name: viewed_queue(cluster, name) for name in set[str]().union(*used.values())}
        lengths = {name: length for line in lines.values() for name, length in line.lengths.items()}
        views, common = {}, QueueViewStatus(gpu_resources=gpu_resources(cluster), settings=self._settings)
        for namespace, names in used.items():
            line = lines.get(namespace, NamespaceLine())
            own = (
                replace(queues[name], waiting=lengths.get(name, 0), unlisted_from=line.unlisted.get(name, 0))
                for name in sorted(names)
            )
            views[namespace] = replace(
                common, queues=tuple(own), jobs=line.jobs, maintenance=maintenance.get(namespace, ())
            )
        self._seen, self._due = seen, now + SECONDS_PER_READ * (len(queues) + len(views))
        self._deliver(views)


class QueueViewWriter(Writer):
    """The leader's writer of the views with the name `record`. Without the CRD or the rights it warns once."""

    def __init__(self, api: Api, *, may_write: Callable[[], bool], record: str, days: DailyUsageWriter) -> None:
        self._api, self._may_write, self._record, self._days = api, may_write, record, days
        self._reviewed: set[str] = set()
        """The namespaces whose hours are due to be compared."""
        self._gone: set[str] = set()
        """Those that have hours, but take no view."""
        self._wanted: Views | None = None
        self._stored: dict[str, QueueView] | None = None
        self._not_before: dict[str, float] = {}
        self._lists, self._outdated = WorkQueue[str]("views"), WorkQueue[str]("views")
        self._was_refused = False

    async def run(self) -> None:
        """Write until cancelled."""
        await run_all((self._lists.work(self._list), self._outdated.work(self._write), self._review_hours()))

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Read anew what is stored, since another replica may have written."""
        self._stored = None
        if has_taken_over:
            self._lists.add(self._record)

    def submit(self, views: Views) -> None:
        """Take the views of all namespaces. Any other keeps only its hours, or is deleted."""
        self._wanted = views
        self._gone -= views.keys()
        if (stored := self._stored) is None:
            return
        now = monotonic()
        self._not_before = {name: time for name, time in self._not_before.items() if time > now}
        for name in sorted({*views, *stored}):
            if views.get(name, _EMPTY) != _without_hours(stored.get(name)):
                self._outdated.add_in(name, self._not_before.get(name, now) - now)

    async def _review_hours(self) -> None:
        while True:
            await asyncio.sleep(HOURS_SECONDS)
            if self._stored is not None and self._days.knows_hours:
                for name in sorted({*self._stored, *self._days.namespaces()} - self._gone):
                    self._reviewed.add(name)
                    self._outdated.add_in(name, self._not_before.get(name, 0.0) - monotonic())
                    # A thousand comparisons in a row would hold up the event loop.
                    await asyncio.sleep(REVIEW_PAUSE)

    async def _list(self, record: str) -> None:
        if not self._may_write():
            return
        try:
            pages = list_pages(self._api, QUEUE_VIEWS.path, "application/json", f"metadata.name={record}")
            found = [decoded(QueueView, one, "list") async for page in pages for one in page.get("items") or ()]
        except ApiError as error:
            if error.code not in {HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND}:
                raise
            if not self._was_refused:
                _log.warning("users of one namespace see no places in line without QueueViews", error=str(error))
            self._was_refused = True
            self._lists.add_in(record, REFUSED_SECONDS)
            return
        self._stored = {one.metadata.namespace: one for one in found}
        self._not_before = dict.fromkeys(self._stored, monotonic() + TAKEOVER_SECONDS)
        if self._wanted is not None:
            self.submit(self._wanted)

    async def _write(self, namespace: str) -> None:
        stored = self._stored
        if stored is None or self._wanted is None or not self._may_write():
            return
        rest, known = self._wanted.get(namespace, _EMPTY), stored.get(namespace)
        shown = known.status.hours if known else None
        hours = self._days.hours_of(namespace) if self._days.knows_hours else shown
        if rest == _without_hours(known) and not (namespace in self._reviewed and are_hours_outdated(shown, hours)):
            self._reviewed.discard(namespace)
            return
        wanted, seconds = replace(rest, hours=hours), max(REWRITE_SECONDS, SECONDS_PER_JOB * len(rest.jobs))
        self._not_before[namespace] = monotonic() + seconds
        path = QUEUE_VIEWS.object_path(ObjectKey(namespace, self._record))
        try:
            if wanted == _EMPTY:
                await delete_if_there(self._api, path)
                stored.pop(namespace, None)
            else:
                meta = known.metadata if known else ObjectMeta(name=self._record, namespace=namespace)
                method, target = ("PUT", path) if known else ("POST", QUEUE_VIEWS.collection_path(namespace))
                answer = await self._api.request(method, target, write(QueueView(meta, wanted)))
                stored[namespace] = QueueView(decoded(QueueView, answer, method).metadata, wanted)
        except ApiError as error:
            if rest == _EMPTY and not known and error.code in {HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND}:
                # Its hours have outlived the namespace.
                self._gone.add(namespace)
                return
            if not isinstance(error, ConflictError | MissingError):
                raise
            # An answer was lost, or somebody else has written or deleted it.
            stored.pop(namespace, None)
            if answer := await get_or_none(self._api, path) or {}:
                stored[namespace] = decoded(QueueView, answer, "GET")
            raise
        finally:
            await asyncio.sleep(WRITE_PAUSE)
        self._reviewed.discard(namespace)
        if self._wanted.get(namespace, _EMPTY) != rest:
            self._outdated.add_in(namespace, seconds)


def _without_hours(view: QueueView | None) -> QueueViewStatus:
    return replace(view.status, hours=None) if view else _EMPTY
