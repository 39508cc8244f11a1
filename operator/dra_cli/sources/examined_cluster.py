"""A live cluster behind the operator's port of requests, for `dra doctor` and `dra uninstall`."""

import asyncio
from collections.abc import Callable, Hashable
from http import HTTPStatus
from typing import Any
from urllib.parse import parse_qsl

from dra_cli.sources.live_cluster import LiveCluster
from dra_kube.api import JSON, Json, list_pages
from dra_kube.errors import error_of, or_none
from dra_scheduling.wire import KubernetesObject


class ExaminedCluster:
    """A live cluster as a `dra_kube.api.Api`. Methods raise `ApiError`, or `UnusableInputError` without an answer."""

    def __init__(self, live: LiveCluster) -> None:
        self.live = live
        self._listed: dict[type[KubernetesObject], list[KubernetesObject]] = {}
        self._derived: dict[Hashable, Any] = {}

    def objects(self, *kinds: type[KubernetesObject]) -> list[KubernetesObject]:
        """Return the objects of these kinds. Each kind is listed only once, however many checks ask for it."""
        for kind in kinds:
            if kind not in self._listed:
                self._listed[kind] = list(self.live.objects(kind))
        return [one for kind in dict.fromkeys(kinds) for one in self._listed[kind]]

    def derived[K: Hashable, T](self, build: Callable[[ExaminedCluster, K], T], key: K) -> T:
        """Return what `build` makes of this cluster and the key. It runs only once, however many checks ask."""
        if (build, key) not in self._derived:
            self._derived[build, key] = build(self, key)
        found: T = self._derived[build, key]
        return found

    @property
    def learn(self) -> Callable[[Json], None]:
        """Nothing is written, so nothing is taken in."""
        return lambda _: None

    async def request(
        self,
        method: str,
        path: str,
        body: Json | None = None,
        *,
        content_type: str = JSON,  # noqa: ARG002  the port's signature
        accept: str = JSON,  # noqa: ARG002  the port's signature
    ) -> Json:
        """Return the decoded answer."""
        answer: Json = await self._answer(method, path, body)
        return answer

    async def try_creating(self, path: str, body: Json) -> Json:
        """Return the object as admission leaves it. This is a dry run, which stores nothing."""
        answer: Json = await self._answer("POST", path, body, dryRun="All")
        return answer

    async def find(self, path: str) -> Json | None:
        """Return the object, None if there is none."""
        return await or_none(self.request("GET", path))

    async def items(self, path: str, *, fields: str = "", labels: str = "") -> list[Json]:
        """Return the objects of a collection, or those of these selectors."""
        return [item async for page in list_pages(self, path, JSON, fields, labels) for item in page.get("items") or ()]

    async def text(self, path: str) -> str:
        """Return an answer that is not JSON."""
        return str(await self._answer("GET", path, None))

    async def _answer(self, method: str, path: str, body: Json | None, **parameters: str) -> Any:  # noqa: ANN401  JSON or text
        # An error names the path without its query.
        path, _, query = path.partition("?")
        parameters |= parse_qsl(query)
        status, answer = await asyncio.to_thread(self.live.request, method, path, body, **parameters)
        if status >= HTTPStatus.BAD_REQUEST:
            raise error_of(f"{method.lower()} {path}", status, answer if isinstance(answer, dict) else {}, {})
        return answer
