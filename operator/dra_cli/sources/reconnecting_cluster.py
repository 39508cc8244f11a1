"""A live cluster for a program that runs for days: its watches never give up, and it reports what is wrong."""

import threading
import time
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import Any

from dra_cli.sources.live_cluster import (
    PAUSE_SECONDS,
    Arrivals,
    Change,
    ListedCollection,
    ListRefusedError,
    LiveCluster,
    identity_of,
    may_be_missing,
)
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.mappings import exchange
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import ApiKind
from dra_scheduling.wire import KubernetesObject

PROBE_SECONDS = 5.0
"""So often a kind that is refused or not defined is asked for again, and the server whether it is there."""
REFUSED_LOGIN = InputProblem("cluster", "kubeconfig", "-", "expected a login that the server accepts: Unauthorized")


class ReconnectingCluster(LiveCluster):
    """A cluster that is followed through lost connections and expired logins; each watch resumes where it stopped.

    `troubles` has the last error of each kind that is not watched now, and under None that of a server that is silent.
    `absent` has the kinds that the cluster does not define, with the namespace to list them in once it does.
    `unreadable` has the objects that are passed over. `noticed` is called, by any thread, when one of them changes.
    """

    def __init__(self, context: str | None, kubeconfig: str | None = None, namespace: str | None = None) -> None:
        """Raises `UnusableInputError` where there is no such configuration, or its login fails."""
        super().__init__(context, kubeconfig, namespace)
        self.context = self._connection.context
        self.troubles: dict[ApiKind | None, UnusableInputError] = {}
        self.absent: dict[ApiKind, str | None] = {}
        self.unreadable: dict[tuple[ApiKind, ObjectKey], InputProblem] = {}
        self.noticed: Callable[[], None] = lambda: None
        self.closed = threading.Event()
        self._retry_lock = threading.Lock()
        self._is_down = False

    def close(self) -> None:
        """Ask the server nothing more, and end a login that is under way."""
        self.closed.set()
        self._connection.close()

    def note(self, kind: ApiKind | None, error: UnusableInputError | None) -> None:
        """Set the trouble of a kind, or with None of the whole server."""
        before = exchange(self.troubles, kind, error)
        if str(before) != str(error):
            self.noticed()

    def listen(self) -> None:
        """Ask for a sign of life until `close`: on a line that has gone dead, a watch only seems quiet."""
        while not self.closed.wait(PROBE_SECONDS):
            try:
                status = self._send("GET", "/version", timeout=PROBE_SECONDS).status_code
            except UnusableInputError as error:
                self.note(None, error)
            else:
                self.note(None, UnusableInputError(REFUSED_LOGIN) if status == HTTPStatus.UNAUTHORIZED else None)

    def _served(
        self, kind: ApiKind, namespace: str | None, selected: Mapping[str, str]
    ) -> list[tuple[ListedCollection, list[Change]]]:
        if found := super()._served(kind, namespace, selected):
            self.absent.pop(kind, None)
            return found
        self.absent[kind] = namespace
        return [(ListedCollection(kind, "", selected=selected), [])]

    def _read(self, kind: ApiKind, raw: Mapping[str, Any]) -> KubernetesObject | None:
        value, key = super()._read(kind, raw), identity_of(raw)[0]
        exchange(self.unreadable, (kind, key), self.skipped.pop() if value is None else None)
        return value

    def _watching(self, listed: ListedCollection) -> None:
        was_down, self._is_down = self._is_down, False
        self.note(listed.kind, None)
        if was_down:
            self.note(None, None)

    def _follow(self, listed: ListedCollection, arrived: Arrivals, ended: threading.Event) -> None:
        failures = 0
        while not (ended.is_set() or self.closed.is_set()):
            began, pause = time.monotonic(), listed.pause
            try:
                if listed.path:
                    self._pass_on(listed, arrived)
                else:
                    listed, pause = self._once_defined(listed, arrived), 0.0
                failures = 0
            except UnusableInputError as error:
                # One broken watch is everyday life: a proxy or a balancer has ended it.
                is_repeated = listed.kind in self.troubles or time.monotonic() < began + PROBE_SECONDS
                failures = failures + 1 if is_repeated else 1
                # The request was repeated already.
                is_busy = isinstance(error, ListRefusedError) and error.status == HTTPStatus.TOO_MANY_REQUESTS
                pause = self._failed(listed, error, arrived) if is_busy or failures > 1 else 0.0
            except Exception as error:  # noqa: BLE001  raised again by the thread that reads
                arrived.put(error)
                return
            ended.wait(began + pause - time.monotonic())

    def _pass_on(self, listed: ListedCollection, arrived: Arrivals) -> None:
        is_watch = bool(listed.version)
        for change in self._watch(listed) if is_watch else self._list(listed):
            if change[1] not in listed.versions:
                self.unreadable.pop((listed.kind, change[1]), None)
            arrived.put(change)
        if not is_watch:
            self._watching(listed)

    def _once_defined(self, listed: ListedCollection, arrived: Arrivals) -> ListedCollection:
        """Wait a while, and return the collection of an absent kind if the server has it by then."""
        kind = listed.kind
        if self.closed.wait(PROBE_SECONDS) or self._is_down or not self._is_defined(kind):
            return listed
        try:
            ((listed, changes),) = self._widest(kind, self.absent[kind], listed.selected, partial=True)
        except UnusableInputError:
            return listed
        for change in changes:
            arrived.put(change)
        self.noticed()
        return listed

    def _is_defined(self, kind: ApiKind) -> bool:
        try:
            answers = [self.request("GET", f"/apis/{version}")[1] for version in kind.api_versions]
        except UnusableInputError:
            # The watches of the other kinds report it.
            return False
        resources = (one for answer in answers if isinstance(answer, dict) for one in answer.get("resources") or ())
        return any(one.get("name") == kind.plural for one in resources)

    def _failed(self, listed: ListedCollection, error: UnusableInputError, arrived: Arrivals) -> float:
        """Take note of a failure, and return how long to pause after it."""
        status = error.status if isinstance(error, ListRefusedError) else None
        if status == HTTPStatus.NOT_FOUND and may_be_missing(listed.kind):
            for key in listed.versions:
                arrived.put((listed.kind.model, key, None))
            self.absent[listed.kind] = self.namespace if listed.kind in self.narrowed else None
            listed.path, listed.versions = "", {}
            self.troubles.pop(listed.kind, None)
            self.noticed()
            return 0.0
        self.note(listed.kind, error)
        if status not in {None, HTTPStatus.UNAUTHORIZED}:
            return PROBE_SECONDS if status in {HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND} else PAUSE_SECONDS
        # All watches fail alike, and each try may run a login plugin: one tries a second, and all follow its success.
        self._is_down = True
        with self._retry_lock:
            self.closed.wait(PAUSE_SECONDS if self._is_down else 0.0)
        return 0.0
