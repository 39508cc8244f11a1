"""The one thread that touches the snapshot, since even reading a `Cluster` changes it."""

import gc
import itertools
import queue
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import suppress
from enum import IntEnum
from functools import partial
from http import HTTPStatus

from dra_cli.sources.live_cluster import Change
from dra_cli.sources.snapshots import time_now
from dra_cli.ui.page_contract import PageError, PageRequest
from dra_cli.ui.plots.queue_history import sample_of
from dra_cli.ui.routes import ROUTES
from dra_cli.ui.sharing.user_sites import UserSites
from dra_cli.ui.web_site import HtmlPage, PageNotice, WebSite
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.pods import Pod

SAMPLE_SECONDS = 10.0


class WorkRank(IntEnum):
    """What the thread does first."""

    ASKED = 0
    """Changes, and pages that somebody waits for."""
    REFRESH = 1


class SiteThread:
    """The thread that applies changes to a site and builds its pages, one at a time. Any thread may call it.

    `changed` is called after each change; `is_ready` says whether there is anything to show. `site` has the whole
    cluster, and pages are built from the one of `sites` that their visitor may see. A live site is sampled for plots.
    """

    def __init__(self, site: WebSite, *, is_shared: bool = False, sample_seconds: float = SAMPLE_SECONDS) -> None:
        self.site = site
        self.sites = UserSites(site, is_shared=is_shared)
        self._sample_seconds = sample_seconds
        self.is_ready = False
        self.changed: Callable[[], None] = lambda: None
        self._work: queue.PriorityQueue[tuple[WorkRank, int, Callable[[], None]]] = queue.PriorityQueue()
        self._numbers = itertools.count()
        self._lock = threading.Lock()
        self._last_bug = ""
        threading.Thread(target=self._run, daemon=True).start()

    def page(self, request: PageRequest, rank: WorkRank) -> Future[HtmlPage | Callable[[], HtmlPage]]:
        """Return the page to come, or the rest of the work for it."""
        return self._submit(partial(self._begin, request), rank)

    def finish(self, request: PageRequest, rest: Callable[[], HtmlPage]) -> Future[HtmlPage]:
        """Return the page to come, from work that runs beside all other pages."""
        future: Future[HtmlPage] = Future()
        work = partial(self._guarded, request, rest)
        threading.Thread(target=_settle, args=(future, work), daemon=True).start()
        return future

    def apply(self, changes: Sequence[Change]) -> None:
        """Return once the snapshot has these changes; after the first ones, once the main pages are quick."""
        self._submit(partial(self._apply, changes), WorkRank.ASKED).result()

    @property
    def has_failed(self) -> bool:
        """Whether the cluster is not followed at the moment."""
        return any(notice.level == "error" for notice in self.site.notices)

    def show_notices(self, notices: Callable[[], Sequence[PageNotice]]) -> None:
        """Put these notices above every page."""
        with self._lock:
            if (found := notices()) == self.site.notices:
                return
            self.site.notices = found
            self.site.version += 1
        self.sites.touch()
        self.changed()

    def report(self, error: Exception) -> None:
        """Print a bug, unless it is the last one again, as with a page that is refreshed."""
        text = "".join(traceback.format_exception(error))
        if text != self._last_bug:
            self._last_bug = text
            sys.stderr.writelines(text.splitlines(keepends=True))

    def _submit[T](self, work: Callable[[], T], rank: WorkRank) -> Future[T]:
        future: Future[T] = Future()
        self._work.put((rank, next(self._numbers), partial(_settle, future, work)))
        return future

    def _run(self) -> None:
        due = time.monotonic() + self._sample_seconds
        while True:
            with suppress(queue.Empty):
                self._work.get(timeout=max(due - time.monotonic(), 0))[2]()
            if time.monotonic() >= due:
                if self.is_ready:
                    self._sample()
                due = time.monotonic() + self._sample_seconds

    def _sample(self) -> None:
        # What is only the last known state leaves a gap in the plots.
        if self.site.is_live and not self.has_failed:
            self._set_time()
            try:
                self.sites.record(seconds_of(self.site.snapshot.now), sample_of(self.site.snapshot))
            except Exception as error:  # noqa: BLE001  a plot must not end the view
                self.report(error)

    def _set_time(self) -> None:
        if self.site.is_live:
            self.site.snapshot.now = self.site.snapshot.arguments.now or time_now()

    def _begin(self, request: PageRequest) -> HtmlPage | Callable[[], HtmlPage]:
        self._set_time()
        return self._guarded(request, lambda: self.sites.of(request.visitor).begin(request))

    def _guarded[T](self, request: PageRequest, work: Callable[[], T]) -> T | HtmlPage:
        try:
            return work()
        except Exception as error:  # noqa: BLE001  one broken page must not end the others
            self.report(error)
            message = "This is a bug in dra. The terminal that runs dra ui has the details."
            failure = PageError("This page could not be built", message, HTTPStatus.INTERNAL_SERVER_ERROR)
            return self.sites.bare(request.visitor).render(request, failure.rendering)

    def _apply(self, changes: Sequence[Change]) -> None:
        # An eviction is dated by it, also while no page is open.
        self._set_time()
        self.site.snapshot.follow_settings([value for _, _, value in changes])
        for change in changes:
            try:
                self.site.snapshot.change(*change)
            except Exception as error:  # noqa: BLE001  one object must not end the view
                self.report(error)
        if not self.is_ready:
            for request in self._first_pages():
                self._guarded(request, partial(self.site.begin, request))
            self._sample()
            # Most of a cluster stays as it is, and to search it for garbage would stall a page for seconds.
            gc.freeze()
            self.is_ready = True
        with self._lock:
            self.site.version += 1
        self.changed()

    def _first_pages(self) -> Iterator[PageRequest]:
        """Yield the pages whose indexes take long at first use, and follow the changes from then on."""
        # The worker of what-ifs builds its cluster while the other pages are built.
        yield PageRequest("whatif")
        yield from (PageRequest(name) for name, route in ROUTES.items() if "{" not in route.path)
        yield PageRequest("jobs", query={"sort": "job"})
        waiting = (key for key, pod in self.site.snapshot.by_key(Pod).items() if not pod.spec.node_name)
        if (key := next(waiting, None)) is not None:
            yield PageRequest("pod", key._asdict())


def _settle[T](future: Future[T], work: Callable[[], T]) -> None:
    if future.set_running_or_notify_cancel():
        try:
            future.set_result(work())
        except Exception as error:  # noqa: BLE001  raised again by the caller that waits
            future.set_exception(error)
