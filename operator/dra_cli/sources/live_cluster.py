"""A live cluster, read and never written: every object that a scheduling cycle sees."""

import json
import queue
import threading
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import requests
from pykube import HTTPClient, KubeConfig
from urllib3 import Retry

from dra_access.blocking import RouteAdapter
from dra_access.connection import Credentials, connect
from dra_access.errors import NoAccessError
from dra_kube.api import PAGE
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.server_versions import ServerVersion, version_in
from dra_scheduling.model.base import LAST_APPLIED_ANNOTATION
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.events import FAILED_CREATE, KubernetesEvent
from dra_scheduling.model.eviction_events import EVENT_SELECTOR
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF, REGISTRY, ApiKind
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.wire import InvalidObjectError, KubernetesObject, read

FORBIDDEN, NOT_FOUND = 403, 404
REQUEST_SECONDS = (10, 70)
"""To connect, and to hear nothing; the server gives up on a list after a minute."""
WATCH_SECONDS = 60
PAUSE_SECONDS = 1.0
POLL_SECONDS = 15.0
"""Between two reads of an object that the user may get, but not watch."""
CHUNK_BYTES = 1 << 16
MOST_FAILURES = 30
"""After so many failures in a row a watch is given up."""
WHEN_BUSY = Retry(
    total=None,
    connect=0,
    read=False,
    other=0,
    status=10,
    status_forcelist=(HTTPStatus.TOO_MANY_REQUESTS,),
    allowed_methods=None,
    backoff_factor=0.25,
    backoff_max=2,
    raise_on_status=False,
)
"""Only a 429 is repeated, for any method, as nothing was applied. The back-off is for one without Retry-After."""

Change = tuple[type[KubernetesObject], ObjectKey, KubernetesObject | None]
Arrivals = queue.SimpleQueue[Change | Exception]
"""What the threads of the watches hand to the one that reads."""


@dataclass(slots=True)
class ListedCollection:
    """A collection as far as it is known: where it is, and the resource versions of it and of its objects."""

    kind: ApiKind
    path: str
    version: str = ""
    versions: dict[ObjectKey, str] = field(default_factory=dict)
    is_single: bool = False
    """Whether the path is that of one object."""
    selected: Mapping[str, str] = field(default_factory=dict)
    """The parameters that narrow it."""

    @property
    def pause(self) -> float:
        """The least time between two requests."""
        return POLL_SECONDS if self.is_single else PAUSE_SECONDS


class ListRefusedError(UnusableInputError):
    """The server has answered a list or a watch with `status`."""

    def __init__(self, kind: ApiKind, status: int, body: object) -> None:
        reason = body.get("message") if isinstance(body, dict) else " ".join(str(body).split())[:200]
        super().__init__(InputProblem("cluster", kind.plural, "-", f"expected a list: {reason or f'HTTP {status}'}"))
        self.status = status


class LiveCluster:
    """The cluster of one context of the kubeconfig, or the one that this process runs in.

    `skipped` has what could not be read. `unseen` has the kinds that the user may not list, and `narrowed` those that
    were listed in `namespace` only, for want of the right to more; each with the server's refusal.
    """

    def __init__(self, context: str | None, kubeconfig: str | None = None, namespace: str | None = None) -> None:
        """Raises `UnusableInputError` where there is no such configuration, or its login fails."""
        try:
            self._connection = connect(kubeconfig, context, namespace)
            tls = self._connection.credentials().tls
        except NoAccessError as error:
            raise _no_access(error) from None
        self.server = self._connection.server
        self.namespace = self._connection.namespace
        self._route = RouteAdapter(tls, self._connection.proxy, self._connection.server_name)
        self._route.max_retries = WHEN_BUSY
        self._client = HTTPClient(KubeConfig.from_url(self.server), http_adapter=self._route)
        # Or ~/.netrc and other rules for proxies would have a say.
        self._client.session.trust_env = False
        self.reads_refusals = False
        """Whether the Events about pods that controllers could not create are read besides the roles' kinds."""
        self.skipped: list[InputProblem] = []
        self.unseen: dict[ApiKind, InputProblem] = {}
        self.narrowed: dict[ApiKind, InputProblem] = {}

    @property
    def is_partial(self) -> bool:
        """Whether the user was refused objects without which no decision can be repeated."""
        return not all(map(may_be_missing, (*self.unseen, *self.narrowed)))

    def objects(
        self, *only: type[KubernetesObject], namespace: str | None = None, partial: bool = False
    ) -> Iterator[KubernetesObject]:
        """Yield the objects of these kinds, by default of all that a role reads; with a namespace, only its own.

        With `partial`, a user gets what they may list. Raises `UnusableInputError` where the server cannot be reached
        or refuses.
        """
        for _, changes in self._lists(only, namespace, partial=partial):
            yield from (value for _, _, value in changes if value is not None)

    def follow(
        self, *only: type[KubernetesObject], namespace: str | None = None, partial: bool = False
    ) -> Iterator[list[Change]]:
        """Yield what `objects` would, and then for ever what has changed since; None is an object that is gone.

        Raises `UnusableInputError`.
        """
        lists = list(self._lists(only, namespace, partial=partial))
        yield [change for _, changes in lists for change in changes]
        arrived = Arrivals()
        ended = threading.Event()
        for listed, _ in lists:
            threading.Thread(target=self._follow, args=(listed, arrived, ended), daemon=True).start()
        try:
            while lists:
                batch = [arrived.get(), *(arrived.get() for _ in range(arrived.qsize()))]
                if news := [one for one in batch if not isinstance(one, Exception)]:
                    yield news
                for failure in (one for one in batch if isinstance(one, Exception)):
                    raise failure
        finally:
            ended.set()

    def is_confined(self) -> bool:
        """Whether the user may list the pods of `namespace`, but not of all. Raises `UnusableInputError`."""
        scopes = ("", f"/namespaces/{quote(self.namespace, safe='')}")
        return [self.request("GET", f"/api/v1{one}/pods", limit=1)[0] for one in scopes] == [FORBIDDEN, HTTPStatus.OK]

    def server_version(self) -> ServerVersion | None:
        """Return the version that the server is or emulates, if it says so. Raises `UnusableInputError`."""
        _, answer = self.request("GET", "/version")
        return version_in(answer) if isinstance(answer, dict) else None

    def request(self, method: str, path: str, body: object = None, **parameters: object) -> tuple[int, Any]:
        """Return the status, and the answer: decoded if it is JSON, else its text. Raises `UnusableInputError`."""
        response = self._send(method, path, json=body, params=parameters)
        try:
            return response.status_code, json.loads(response.content)
        except ValueError:
            return response.status_code, response.content.decode(errors="replace")

    def _send(self, method: str, path: str, **options: object) -> requests.Response:
        send = {"version": "", "base": "/", "url": path.lstrip("/"), "timeout": REQUEST_SECONDS, **options}

        def send_with(credentials: Credentials) -> requests.Response:
            self._route.tls, self._route.headers = credentials.tls, credentials.headers
            # The credentials are for this server only.
            answer: requests.Response = self._client.request(method, allow_redirects=False, **send)
            return answer

        try:
            response = send_with(used := self._connection.credentials())
            if response.status_code == HTTPStatus.UNAUTHORIZED:
                self._connection.refused(used)
                if (renewed := self._connection.credentials()) != used:
                    response.close()
                    response = send_with(renewed)
        except NoAccessError as error:
            raise _no_access(error) from None
        except OSError as error:
            raise self._unanswered(error) from None
        return response

    def _unanswered(self, error: BaseException) -> UnusableInputError:
        while (inner := error.__cause__ or error.__context__) is not None:
            error = inner
        way = f" through {self._connection.proxy.url}" if self._connection.proxy else ""
        reason = (error.strerror if isinstance(error, OSError) else None) or error
        message = f"no answer from {self.server}{way}: {reason}"
        return UnusableInputError(InputProblem("cluster", "", "", message))

    def _lists(
        self, only: tuple[type[KubernetesObject], ...], namespace: str | None, *, partial: bool
    ) -> Iterator[tuple[ListedCollection, list[Change]]]:
        for kind in REGISTRY:
            try:
                for selected in self._selections(kind, only):
                    yield from self._widest(kind, namespace if kind.is_namespaced else None, selected, partial=partial)
            except ListRefusedError as error:
                if error.status != FORBIDDEN or not (partial or may_be_missing(kind)):
                    raise
                self.unseen[kind] = error.problems[0]
                if not partial:
                    self.skipped.extend(error.problems)

    def _selections(self, kind: ApiKind, only: tuple[type[KubernetesObject], ...]) -> list[Mapping[str, str]]:
        """Return the parameters of each list of a kind. Views and Events come after all that they stand in for."""
        is_asked, stands_in = kind.model in only, not only and self.is_partial
        if kind.model is not KubernetesEvent:
            return [{}] if is_asked or (kind.roles and not only) or (stands_in and kind.model is QueueView) else []
        wanted = {
            EVENT_SELECTOR: is_asked or (stands_in and KIND_OF[BindRequest] in self.unseen),
            f"reason={FAILED_CREATE}": is_asked or self.reads_refusals,
        }
        return [{"fieldSelector": fields} for fields, is_wanted in wanted.items() if is_wanted]

    def _widest(
        self, kind: ApiKind, namespace: str | None, selected: Mapping[str, str], *, partial: bool
    ) -> list[tuple[ListedCollection, list[Change]]]:
        try:
            return self._served(kind, namespace, selected)
        except ListRefusedError as error:
            has_own = kind.is_namespaced or kind.model is Namespace
            if not (error.status == FORBIDDEN and partial and has_own and not namespace):
                raise
            refusal = error.problems[0]
        if kind.is_namespaced:
            found = self._served(kind, self.namespace, selected)
        else:
            # The role `view` may get its namespace, whose label names the queue.
            own = ListedCollection(kind, f"/api/v1/namespaces/{quote(self.namespace, safe='')}", is_single=True)
            found = [(own, self._list(own))]
        self.narrowed[kind] = refusal
        return found

    def _served(
        self, kind: ApiKind, namespace: str | None, selected: Mapping[str, str]
    ) -> list[tuple[ListedCollection, list[Change]]]:
        """Return the list of the first version that is served; nothing for a kind that the cluster does without."""
        scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
        for version in kind.api_versions:
            path = f"/{'apis' if kind.group else 'api'}/{version}{scope}/{kind.plural}"
            listed = ListedCollection(kind, path, selected=selected)
            try:
                return [(listed, self._list(listed))]
            except ListRefusedError as error:
                if error.status != NOT_FOUND or not may_be_missing(kind):
                    raise
        return []

    def _list(self, listed: ListedCollection) -> list[Change]:
        """List the collection, and return what differs from what was known."""
        changes: list[Change] = []
        versions: dict[ObjectKey, str] = {}
        more: dict[str, str] = {}
        while True:
            status, page = self.request("GET", listed.path, limit=PAGE, **listed.selected, **more)
            if listed.is_single and status in {HTTPStatus.OK, NOT_FOUND}:
                status, page = HTTPStatus.OK, {"items": [page] if status == HTTPStatus.OK else []}
            if status != HTTPStatus.OK or not isinstance(page, dict):
                raise ListRefusedError(listed.kind, status, page)
            for raw in page.get("items") or ():
                key, version = identity_of(raw)
                versions[key] = version
                if listed.versions.get(key) != version:
                    changes.append((listed.kind.model, key, self._read(listed.kind, raw)))
            metadata = page.get("metadata") or {}
            if not metadata.get("continue"):
                break
            more = {"continue": metadata["continue"]}
        changes += [(listed.kind.model, key, None) for key in listed.versions if key not in versions]
        listed.version, listed.versions = metadata.get("resourceVersion", ""), versions
        return changes

    def _read(self, kind: ApiKind, raw: Mapping[str, Any]) -> KubernetesObject | None:
        (raw.get("metadata", {}).get("annotations") or {}).pop(LAST_APPLIED_ANNOTATION, None)
        try:
            # Objects of a former version look the same.
            return read({**raw, "apiVersion": kind.api_versions[0], "kind": kind.name})
        except InvalidObjectError as error:
            self.skipped.append(InputProblem("cluster", error.subject, error.path, error.problem))
            return None

    def _follow(self, listed: ListedCollection, arrived: Arrivals, ended: threading.Event) -> None:
        failures = 0
        while not ended.is_set():
            began = time.monotonic()
            try:
                for change in self._watch(listed) if listed.version else self._list(listed):
                    arrived.put(change)
                    if ended.is_set():
                        return
                failures = 0
            except Exception as error:  # noqa: BLE001  raised again by the thread that reads
                failures = failures + 1 if time.monotonic() - began < WATCH_SECONDS / 2 else 1
                is_denied = isinstance(error, ListRefusedError) and HTTPStatus.UNAUTHORIZED <= error.status <= NOT_FOUND
                if is_denied or failures >= MOST_FAILURES or not isinstance(error, UnusableInputError):
                    arrived.put(error)
                    return
            ended.wait(began + listed.pause - time.monotonic())

    def _watching(self, listed: ListedCollection) -> None:
        """Called when the server has accepted a watch."""

    def _watch(self, listed: ListedCollection) -> Iterator[Change]:
        """Yield changes until the server ends the watch; a version that is too old is forgotten."""
        query = {"resourceVersion": listed.version, "timeoutSeconds": WATCH_SECONDS, "allowWatchBookmarks": "true"}
        query |= listed.selected
        try:
            with self._send("GET", listed.path, params={"watch": "true", **query}, stream=True) as response:
                if response.status_code != HTTPStatus.OK:
                    _end_watch(listed, response.status_code, response.json())
                    return
                self._watching(listed)
                for event in map(json.loads, filter(None, response.iter_lines(CHUNK_BYTES))):
                    raw = event["object"]
                    if event["type"] == "ERROR":
                        _end_watch(listed, raw.get("code", 0), raw)
                        return
                    key, listed.version = identity_of(raw)
                    if event["type"] == "DELETED":
                        listed.versions.pop(key, None)
                        yield listed.kind.model, key, None
                    elif event["type"] != "BOOKMARK":
                        listed.versions[key] = listed.version
                        yield listed.kind.model, key, self._read(listed.kind, raw)
        except (OSError, ValueError, KeyError) as error:
            raise self._unanswered(error) from None


def _end_watch(listed: ListedCollection, status: int, body: object) -> None:
    if status != HTTPStatus.GONE:
        raise ListRefusedError(listed.kind, status, body)
    listed.version = ""


def identity_of(raw: Mapping[str, Any]) -> tuple[ObjectKey, str]:
    """Return the key and the resource version of an object as the server sends it."""
    metadata = raw.get("metadata") or {}
    return ObjectKey(metadata.get("namespace", ""), metadata.get("name", "")), metadata.get("resourceVersion", "")


def may_be_missing(kind: ApiKind) -> bool:
    """Whether a cluster can be looked at without the kind, as before our definitions are applied."""
    return kind.is_optional or kind.model is BindRequest


def _no_access(error: NoAccessError) -> UnusableInputError:
    return UnusableInputError(InputProblem("cluster", "kubeconfig", "-", f"expected access to a cluster: {error}"))
