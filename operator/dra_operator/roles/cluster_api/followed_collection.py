"""One collection of the management cluster, kept in memory by a watch so that reading it costs no request."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from urllib.parse import quote

from dra_kube.api import JSON, MERGE_PATCH, Json
from dra_kube.errors import ApiError, MissingError
from dra_kube.retry import Backoff
from dra_operator.api.object_requests import delete_if_there
from dra_operator.logs import log
from dra_operator.providers import ProviderError
from dra_operator.watch.following import LISTED, WatchingApi, follow_collection

FAILURES = Backoff(0.5, 15.0)
REMEMBERED = 10_000
UNAVAILABLE = "ManagementClusterUnavailable"

_log = log("cluster-api")

Listener = Callable[[Json | None, Json | None], None]
"""Is called for a change: the object before and after it, None where there is none."""


class FollowedCollection:
    """Objects by name, never older than our own last write. All requests raise `ApiError`.

    `locate` returns the path, and is asked before each list: the upgrade of a provider changes it.
    """

    def __init__(self, api: WatchingApi, name: str, locate: Callable[[], Awaitable[str]], accept: str = JSON) -> None:
        self._api, self._name, self._locate, self._accept = api, name, locate, accept
        self._path = ""
        self._version = 0
        self._learned: dict[str, Json] = {}
        self._seen_going: dict[str, None] = {}
        self._is_known = False
        self.objects: dict[str, Json] = {}
        self.was_tried = asyncio.Event()
        self.problem = f"{name}: not listed yet"

    async def until_known(self) -> None:
        """Wait for the first list. Raises `ProviderError` if that has failed."""
        await self.was_tried.wait()
        if not self._is_known:
            raise ProviderError(self.problem, reason=UNAVAILABLE)

    def has_seen_go(self, name: str) -> bool:
        """Whether the last thing that happened to the name, as far as is known, is that its object went."""
        return name in self._seen_going

    async def run(self, changed: Listener) -> None:
        """List and watch until cancelled."""
        failures = 0
        while True:
            try:
                await self._follow(changed)
            except ApiError as error:
                failures = failures + 1 if self.problem else 1
                self._failed(error)
                await asyncio.sleep(FAILURES.pause(failures))

    async def read(self, name: str) -> None:
        """Bring one object up to date, whatever the watch has reported."""
        if not self._path:
            return
        path = f"{self._path}/{quote(name, safe='')}"
        with suppress(MissingError):
            self._learn(await self._api.request("GET", path, accept=self._accept.format("")))

    async def create(self, body: Json) -> None:
        """Create an object, in the version that it names."""
        self._seen_going.pop(body["metadata"]["name"], None)
        path = f"/apis/{body['apiVersion']}/namespaces/{self._path.rpartition('/namespaces/')[2]}"
        self._learn(await self._api.request("POST", path, body))

    async def annotate(self, raw: Json, annotations: dict[str, str | None]) -> None:
        """Set or remove annotations of the object, and of no other of its name."""
        body: Json = {"metadata": {"uid": raw["metadata"]["uid"], "annotations": annotations}}
        with suppress(MissingError):
            self._learn(await self._api.request("PATCH", self._path_of(raw), body, content_type=MERGE_PATCH))

    async def delete(self, raw: Json) -> None:
        """Delete the object unless that is under way, and no other of its name."""
        metadata = raw["metadata"]
        if metadata.get("deletionTimestamp"):
            return
        await delete_if_there(self._api, self._path_of(raw), {"uid": metadata["uid"]})
        # Spares the same request until the watch reports it.
        known = self.objects.get(metadata["name"], raw)["metadata"]
        if known["uid"] == metadata["uid"]:
            known.setdefault("deletionTimestamp", "asked for")

    async def _follow(self, changed: Listener) -> None:
        self._path = await self._locate()
        self._learned.clear()
        listed: dict[str, Json] | None = {}
        async for event, raw in follow_collection(self._api, self._path, self._accept):
            if listed is None:
                self._version, before = _version(raw), self.objects.get(raw["metadata"]["name"])
                self._take(raw, is_gone=event == "DELETED")
                self._learned.clear()
                changed(before, self.objects.get(raw["metadata"]["name"]))
            elif event != LISTED:
                listed[raw["metadata"]["name"]] = _slim(raw)
            else:
                self._replace(listed, _version(raw), changed)
                listed = None

    def _replace(self, listed: dict[str, Json], version: int, changed: Listener) -> None:
        """Take a whole list, with what we have written since it began."""
        before, self._version = self.objects, version
        self.objects = listed | {name: raw for name, raw in self._learned.items() if _version(raw) > version}
        self._seen_going.clear()
        self._is_known, self.problem = True, ""
        self.was_tried.set()
        for name in sorted({*before, *self.objects}):
            if before.get(name) != self.objects.get(name):
                changed(before.get(name), self.objects.get(name))

    def _failed(self, error: ApiError) -> None:
        problem = f"{self._name} of the management cluster: {error}"
        if problem != self.problem:
            _log.warning("a kind cannot be watched", kind=self._name, error=str(error))
        self.problem = problem
        # Of a kind that the server does not have there are no objects.
        self._is_known |= isinstance(error, MissingError)
        self.was_tried.set()

    def _learn(self, raw: Json) -> None:
        # The watch may have been faster, and may even have reported that the object has gone again.
        if _version(raw) > self._version:
            self._take(raw)
            self._learned[raw["metadata"]["name"]] = raw

    def _take(self, raw: Json, *, is_gone: bool = False) -> None:
        name = raw["metadata"]["name"]
        if name in self.objects and _version(self.objects[name]) > _version(raw):
            return
        self._seen_going.pop(name, None)
        if not is_gone:
            self.objects[name] = _slim(raw)
            return
        self.objects.pop(name, None)
        self._seen_going[name] = None
        if len(self._seen_going) > REMEMBERED:
            del self._seen_going[next(iter(self._seen_going))]

    def _path_of(self, raw: Json) -> str:
        return f"{self._path}/{raw['metadata']['name']}"


def _version(raw: Json) -> int:
    return int(raw["metadata"]["resourceVersion"])


def _slim(raw: Json) -> Json:
    raw["metadata"].pop("managedFields", None)
    return raw
