"""The operator's port to the server in memory, for unit tests: it keeps the requests, and fails on demand."""

import asyncio
import itertools
import re
from collections.abc import AsyncGenerator, Callable, Iterator, Mapping
from dataclasses import dataclass, replace

from dra_apiserver.object_store import StoredChange, copied
from dra_apiserver.patching import merged
from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.server import MemoryServer
from dra_kube.api import JSON, Json
from dra_kube.errors import ApiError
from dra_kube.resources import Resource
from dra_scheduling.model.kinds import KIND_OF

VERBS = {"GET": "get", "POST": "create", "PUT": "replace", "PATCH": "patch", "DELETE": "delete"}
Disturbance = Callable[[str, str], ApiError | None]
"""The error, if any, that a request with this method and path meets."""


@dataclass(kw_only=True)
class Fault:
    """The next request of this verb whose path matches meets an error, before or after it was applied."""

    verb: str
    path: str
    error: ApiError
    is_applied: bool = False


def undisturbed(method: str, path: str) -> ApiError | None:
    """Let every request pass."""
    return None


def nth_write(number: int, error: ApiError) -> Disturbance:
    """Return a disturbance of the write of that number, counted from 0; reads pass."""
    counter = itertools.count()
    return lambda method, _: error if method != "GET" and next(counter) == number else None


def writes_to(pattern: str, *errors: ApiError) -> Disturbance:
    """Return these errors, one after the other, for requests whose method and path match."""
    left = iter(errors)
    return lambda method, path: next(left, None) if re.search(pattern, f"{method} {path}") else None


class ObjectsByPath(Mapping[str, Json]):
    """A live view of what a server holds. Namespaces are found, but not counted."""

    def __init__(self, server: MemoryServer) -> None:
        self._server = server

    def __getitem__(self, path: str) -> Json:
        kind, key = self._server.place_of(path)
        return self._server.store.objects[kind][key]

    def __iter__(self) -> Iterator[str]:
        found = self._server.store.objects.items()
        return iter([kind.path(*key) for kind, objects in found if kind.name != "namespaces" for key in objects])

    def __len__(self) -> int:
        return sum(1 for _ in self)


class MemoryApi:
    """As `dra_operator.api.client.HttpApi`. `calls` holds verb, path and body of every request.

    `before` and `after` may let any request fail, unapplied or with its answer lost; `faults` strike once each.
    Its own server collects no garbage, so a test needs no owners for what it lets be written.
    """

    def __init__(self, server: MemoryServer | None = None) -> None:
        self.server = server or MemoryServer(collects_at_once=False)
        self.objects = ObjectsByPath(self.server)
        self.calls: list[tuple[str, str, Json]] = []
        self.faults: list[Fault] = []
        self.before: Disturbance = undisturbed
        self.after: Disturbance = undisturbed
        self.learned: list[Json] = []
        self._mute: set[str] = set()
        self._news = asyncio.Event()
        self.server.store.listeners.append(self._wake)

    def learn(self, answer: Json) -> None:
        """Keep the answer to a write."""
        self.learned.append(answer)

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the answer. Raises `ApiError`."""
        self.calls.append((VERBS[method], path, copied(body or {})))
        self._meet(method, path, is_applied=False)
        answer = copied(self.server.call(method, path, body, content_type, accept))
        self._meet(method, path, is_applied=True)
        if method not in {"GET", "DELETE"} and "dryRun=" not in path:
            self.learn(answer)
        return answer

    async def watch(self, path: str, version: str, *, accept: str = JSON, seconds: int = 0) -> AsyncGenerator[Json]:
        """Yield the events of a collection, until its version has expired. Raises `ApiError`.

        With `seconds` it ends as soon as all is told, with a bookmark.
        """
        watch = self.server.watch(path, version, accept)
        while True:
            news = self._news
            for event in () if path in self._mute else watch.poll():
                yield copied(event)
                if event["type"] == "ERROR":
                    return
            if seconds:
                if path not in self._mute:
                    yield watch.bookmark()
                return
            await news.wait()

    def mute(self, *collections: str) -> None:
        """Hold back the events of these collections, and of no others."""
        self._mute = set(collections)
        self._wake()

    def put(self, path: str, body: Json) -> Json:
        """Let an object be there, as if somebody else had written it."""
        kind, (namespace, name) = self.server.place_of(path)
        metadata = {**body.get("metadata", {}), "name": name, "namespace": namespace}
        return self.server.put({**body, "apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata})

    def edit(self, path: str, patch: Json) -> Json:
        """Merge something into an object, unchecked, as if somebody else had."""
        return self.put(path, merged(self.objects[path], patch))

    def delete(self, path: str) -> Json:
        """Delete an object, as if somebody else had."""
        return self.server.call("DELETE", path)

    def remove(self, *paths: str) -> None:
        """Let objects vanish, whatever keeps them."""
        for path in paths:
            self.server.remove(self.objects[path])

    def serve_only(self, *resources: Resource) -> None:
        """From now on these kinds are served, and no others."""
        for name in tuple(self.server.kinds):
            self.server.withdraw(name)
        for one in resources:
            known = KIND_OF[one.kind]
            kind = custom_kind(one.api_version, known.name, one.plural)
            self.server.serve(replace(kind, is_namespaced=known.is_namespaced))

    def names(self, collection: str) -> list[str]:
        """Return the names of the objects of a collection."""
        kind, (namespace, _) = self.server.place_of(collection)
        return sorted(name for within, name in self.server.store.objects[kind] if namespace in {"", within})

    def verbs(self) -> list[str]:
        """Return the verbs of all writes so far."""
        return [verb for verb, _ in self.writes()]

    def writes(self) -> list[tuple[str, str]]:
        """Return verb and path of all writes so far."""
        return [(verb, path) for verb, path, _ in self.calls if verb != "get"]

    def _meet(self, method: str, path: str, *, is_applied: bool) -> None:
        if error := (self.after if is_applied else self.before)(method, path):
            raise error
        for fault in self.faults:
            if fault.is_applied is is_applied and fault.verb == VERBS[method] and re.search(fault.path, path):
                self.faults.remove(fault)
                raise fault.error

    def _wake(self, _: StoredChange | None = None) -> None:
        self._news.set()
        self._news = asyncio.Event()
