"""Carries the changes of a live cluster, and what is wrong with it, to the site."""

import sys
import threading

from dra_cli.sources.live_cluster import PAUSE_SECONDS, Change
from dra_cli.sources.reconnecting_cluster import ReconnectingCluster
from dra_cli.ui.site_thread import SiteThread
from dra_cli.ui.source_notices import cluster_notices
from dra_cli.ui.web_site import PageNotice
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.model.kinds import KIND_OF

STOPPED = PageNotice(
    "stopped", "error", "dra ui has stopped following the cluster.", "This is a bug; its terminal has the details."
)


class ClusterFeed:
    """The feed of a site: lists the cluster as soon as it answers, then follows its watches until it is closed."""

    def __init__(self, live: ReconnectingCluster, thread: SiteThread) -> None:
        self._live = live
        self._thread = thread
        self._is_listed = False
        self._has_stopped = False
        self._printed: set[str] = set()
        live.noticed = self._update_notices

    def start(self) -> None:
        """Begin, in threads that end with the process."""
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self) -> None:
        while not self._live.closed.is_set():
            try:
                for changes in self._live.follow(*KIND_OF, partial=True):
                    self._take(changes)
                self._live.closed.wait()
            except UnusableInputError as error:
                self._live.unseen.clear()
                self._live.narrowed.clear()
                self._live.note(None, error)
                self._live.closed.wait(2 * PAUSE_SECONDS)
            except Exception as error:  # noqa: BLE001  pages that are out of date must say so
                self._thread.report(error)
                self._has_stopped = True
                self._update_notices()
                return

    def _take(self, changes: list[Change]) -> None:
        if not self._is_listed:
            snapshot = self._thread.site.snapshot
            snapshot.set_server_version(self._live.server_version())
            snapshot.unseen = frozenset(kind.model for kind in self._live.unseen)
            snapshot.is_partial = self._live.is_partial
            self._is_listed = True
            self._live.note(None, None)
            threading.Thread(target=self._live.listen, daemon=True).start()
        self._update_notices()
        self._thread.apply(changes)

    def _update_notices(self) -> None:
        self._thread.show_notices(self._notices)

    def _notices(self) -> list[PageNotice]:
        notices = [STOPPED] if self._has_stopped else cluster_notices(self._live, is_loaded=self._is_listed)
        errors = {one.id: one for one in notices if one.level == "error"}
        for notice in (errors[name] for name in errors.keys() - self._printed):
            sys.stderr.write(" ".join((notice.title, *notice.details[:1])) + "\n")
        if self._printed and not errors:
            sys.stderr.write("Following the cluster again.\n")
        self._printed = set(errors)
        return notices
