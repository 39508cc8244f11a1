"""The API server as everything that talks to it sees it: one port for requests of every kind."""

from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any, Protocol
from urllib.parse import quote

from dra_kube.retry import RetryPolicy, Sleep, retry

Json = dict[str, Any]

JSON = "application/json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
PAGE = 500


class Api(Protocol):
    """The API server."""

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the decoded answer. `path` is that of the URL, with its query. Raises `ApiError` for any other end."""

    @property
    def learn(self) -> Callable[[Json], None]:
        """What takes in an object as the server has it; the answers to writes are before they are returned."""


@dataclass(slots=True, eq=False)
class RetryingApi:
    """An `Api` that repeats requests as a policy says."""

    api: Api
    policy: RetryPolicy
    sleep: Sleep

    @property
    def learn(self) -> Callable[[Json], None]:
        """What takes in an object as the server has it."""
        return self.api.learn

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the decoded answer of the last attempt. Raises `ApiError`."""
        send = partial(self.api.request, method, path, body, content_type=content_type, accept=accept)
        return await retry(send, self.policy, self.sleep)


async def list_pages(
    api: Api, collection: str, accept: str, fields: str = "", labels: str = ""
) -> AsyncGenerator[Json]:
    """Yield the pages of a list, of all objects or those of these selectors. Raises `ApiError`."""
    path = f"{collection}?limit={PAGE}" + (f"&fieldSelector={quote(fields)}" if fields else "")
    path += f"&labelSelector={quote(labels)}" if labels else ""
    token = ""
    while True:
        page = await api.request("GET", path + (f"&continue={quote(token)}" if token else ""), accept=accept)
        yield page
        token = (page.get("metadata") or {}).get("continue") or ""
        if not token:
            return
