"""One conversation with either server, written down so that the two can be compared."""

import re
from collections.abc import Callable, Iterator
from http import HTTPStatus
from itertools import islice
from typing import Any
from urllib.parse import parse_qsl

from dra_apiserver.object_store import key_of
from dra_apiserver.server import MemoryServer, refusal_of
from dra_controlplane.client import ApiClient, ApiError
from dra_controlplane.waiting import wait_until
from dra_kube.api import JSON, Json
from dra_kube.errors import ApiError as RefusedError
from dra_kube.resources import Target

_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")
NOT_MODELLED = frozenset(
    {
        "managedFields",
        "remainingItemCount",
        # Defaults that no decision reads.
        "daemonEndpoints",
        "dnsPolicy",
        "enableServiceLinks",
        "eventTime",
        "imagePullPolicy",
        "lastPhaseTransitionTime",
        "nodeInfo",
        "persistentVolumeReclaimPolicy",
        "qosClass",
        "securityContext",
        "terminationMessagePath",
        "terminationMessagePolicy",
        "volumeMode",
    }
)
"""Fields that only the real server fills in."""


class Conversation:
    """`dra_kube.api.Api` on the server in memory. `said` has the requests, each with its answer."""

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.said: list[tuple[str, str, Any]] = []
        self.memory = MemoryServer()
        self.memory.add_namespace(namespace)
        self._numbers: dict[tuple[str, str], int] = {}

    def learn(self, answer: Json) -> None:
        """Learn nothing."""

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the answer. Raises `dra_kube.errors.ApiError`."""
        return self.call(method, path, body, content_type, accept)

    def call(
        self, method: str, path: str, body: Json | None = None, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the answer. Raises `dra_kube.errors.ApiError`."""
        code, answer = self.send(method, path, body, content_type, accept)
        place = re.sub(r"continue=.*", "", path)
        if code >= HTTPStatus.BAD_REQUEST:
            error = refusal_of(method, path, code, answer)
            # The operator decides by the class of an error, and by the fields at fault of a 422.
            causes = error.causes[:1] if code == HTTPStatus.UNPROCESSABLE_ENTITY else ()
            self.said.append((method, place, (code, error.reason, type(error).__name__, *causes)))
            raise error
        self.said.append((method, place, answer["status"] if answer.get("kind") == "Status" else self._plain(answer)))
        return answer

    def outcome(self, method: str, path: str, body: Json | None = None, content_type: str = JSON) -> int | str:
        """Return "ok", or the status of a refusal."""
        try:
            self.call(method, path, body, content_type)
        except RefusedError as error:
            return error.code
        return "ok"

    def create(self, manifest: Json) -> Json:
        """Return the new object; one of a namespaced kind is in the namespace of the conversation."""
        kind = self.memory.kind_of(manifest)
        return self.call("POST", kind.path(self.namespace if kind.is_namespaced else ""), manifest)

    def path_of(self, value: Json) -> str:
        """Return the path of an object."""
        return self.memory.kind_of(value).path(*key_of(value))

    def events(self, path: str, version: str, count: int) -> list[tuple[str, str]]:
        """Return type and name of the first events of a watch."""
        events = list(islice(self._watch(path, version), count))
        self.said.append(("WATCH", path, self._plain(events)))
        return [(one["type"], one["object"]["metadata"]["name"]) for one in events]

    def wait_for(self, path: str, test: Callable[[Json | None], object]) -> None:
        """Return once the garbage collector has made an object so, or let it vanish."""

        def is_so() -> object:
            code, answer = self.send("GET", path)
            return test(answer if code == HTTPStatus.OK else None)

        self._wait(is_so)

    def differences(self, real: Conversation) -> Iterator[str]:
        """Yield a line for each field that the real server has answered otherwise."""
        for number, (ours, theirs) in enumerate(zip(self.said, real.said, strict=True)):
            yield from _differences(ours[2], theirs[2], f"request {number}, {ours[0]} {ours[1]}: ")

    def send(
        self, method: str, path: str, body: Json | None = None, content_type: str = JSON, accept: str = JSON
    ) -> tuple[int, Json]:
        """Return status and answer, and write nothing down."""
        return self.memory.handle(method, path, body, content_type, accept)

    def _wait(self, is_so: Callable[[], object]) -> None:
        assert is_so()

    def _watch(self, path: str, version: str) -> Iterator[Json]:
        return iter(self.memory.watch(path, version).poll())

    def _plain(self, value: Any, name: str = "") -> Any:
        """Return the value without what is empty or not modelled; UIDs and versions are numbered as they come up."""
        if isinstance(value, dict):
            if "items" in value:
                value = {**value, "metadata": {"continue": bool(value["metadata"].get("continue"))}}
            fields = ((key, self._plain(one, key)) for key, one in sorted(value.items()) if key not in NOT_MODELLED)
            return {key: one for key, one in fields if one not in (None, "", {}, [])}
        if isinstance(value, list):
            return [self._plain(one) for one in value]
        if value and name in {"uid", "resourceVersion"}:
            return f"{name} {self._numbers.setdefault((name, value), len(self._numbers))}"
        return "a time" if isinstance(value, str) and _TIME.fullmatch(value) else value


class RealConversation(Conversation):
    """The same on kube-apiserver."""

    def __init__(self, namespace: str, api: ApiClient) -> None:
        super().__init__(namespace)
        self._api = api

    def send(
        self, method: str, path: str, body: Json | None = None, content_type: str = JSON, accept: str = JSON
    ) -> tuple[int, Json]:
        """Return status and answer, and write nothing down."""
        try:
            return HTTPStatus.OK, self._api.request(method, path, body, content_type=content_type, accept=accept)
        except ApiError as error:
            return error.code, error.body

    def _wait(self, is_so: Callable[[], object]) -> None:
        wait_until(is_so, "the garbage collector")

    def _watch(self, path: str, version: str) -> Iterator[Json]:
        place, _, query = path.partition("?")
        resource = f"{self.memory.place_of(place)[0].api_version}/{Target.of(place).resource}"
        parameters = {**dict(parse_qsl(query)), "resourceVersion": version, "allowWatchBookmarks": "false"}
        for kind, value in self._api.watch(resource, namespace=self.namespace, parameters=parameters):
            yield {"type": kind, "object": value}


def _differences(ours: Any, theirs: Any, place: str) -> Iterator[str]:
    if isinstance(ours, list) and isinstance(theirs, list):
        ours, theirs = dict(enumerate(ours)), dict(enumerate(theirs))
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key in ours | theirs:
            yield from _differences(ours.get(key), theirs.get(key), f"{place}.{key}")
    elif ours != theirs:
        yield f"{place} is {ours} in memory, and really {theirs}"
