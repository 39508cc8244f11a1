"""Requests to the API server over one session, with every other end than success as a `dra_kube.errors.ApiError`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from http import HTTPStatus

import aiohttp
import orjson

from dra_access.connection import Connection
from dra_kube.api import JSON, Json
from dra_kube.errors import UnclearError, error_of
from dra_kube.resources import Target
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api.credentials import Access
from dra_operator.api.sessions import new_session
from dra_operator.metrics import API_REQUESTS

CONNECTIONS = 64
REQUEST_SECONDS = 10.0
LONGEST_SECONDS = 60.0
"""The API server's own limit."""
BYTES_PER_SECOND = 8 * 1024
"""A write gets a second more for so many bytes. The server abandons a write when its client does, so a large object
would never be written under load: a PodGroup of 5,000 subgroups takes it seconds of CPU time."""
CONNECT_SECONDS = 3.0
WATCH_SECONDS = 120
READS = RetryPolicy(attempts=2, backoff=Backoff(0.0, 0.0), repeated=(UnclearError,))
"""A kept connection may have died unnoticed."""

VERBS = {"GET": "get", "POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}


class HttpApi:
    """`dra_kube.api.Api` over HTTP, with connections of its own."""

    def __init__(self, access: Access | Connection) -> None:
        connection = access if isinstance(access, Connection) else access.connection
        self._origin = connection.origin
        self._session = new_session(connection, limit=CONNECTIONS, headers={"User-Agent": "dra-operator"})
        self.learn: Callable[[Json], None] = _ignore
        """Called with the answer to every write that was no dry run."""

    async def close(self) -> None:
        """Close every connection."""
        await self._session.close()

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the decoded answer. Raises `ApiError`."""

        async def send() -> Json:
            return await self._send(method, path, body, content_type=content_type, accept=accept)

        return await retry(send, READS, asyncio.sleep) if method == "GET" else await send()

    async def watch(self, path: str, version: str, *, accept: str = JSON) -> AsyncIterator[Json]:
        """Yield the events of a collection after a resource version, until the server ends. Raises `ApiError`."""
        action = f"watch {Target.of(path).resource}"
        query = f"?watch=true&allowWatchBookmarks=true&timeoutSeconds={WATCH_SECONDS}&resourceVersion={version}"
        timeout = aiohttp.ClientTimeout(total=WATCH_SECONDS + REQUEST_SECONDS, sock_connect=CONNECT_SECONDS)
        url, rest = self._origin + path + query, b""
        try:
            async with self._session.get(url, headers={"Accept": accept}, timeout=timeout) as response:
                if response.status >= HTTPStatus.BAD_REQUEST:
                    raise error_of(action, response.status, _decoded(await response.read()), response.headers)
                # An object can be longer than the lines that aiohttp reads.
                async for chunk in response.content.iter_any():
                    *lines, rest = (rest + chunk).split(b"\n")
                    for line in lines:
                        yield orjson.loads(line)
        except (aiohttp.ClientError, TimeoutError, OSError, orjson.JSONDecodeError) as error:
            raise UnclearError(action, 0, reason=type(error).__name__, message=str(error)) from error

    async def _send(self, method: str, path: str, body: Json | None, *, content_type: str, accept: str) -> Json:
        target = Target.of(path)
        action = f"{VERBS[method]} {target.resource} {target.object}".strip()
        payload = None if body is None else orjson.dumps(body)
        seconds = min(REQUEST_SECONDS + len(payload or b"") // BYTES_PER_SECOND, LONGEST_SECONDS)
        try:
            async with self._session.request(
                method,
                self._origin + path,
                data=payload,
                headers={"Content-Type": content_type, "Accept": accept},
                timeout=aiohttp.ClientTimeout(total=seconds, sock_connect=CONNECT_SECONDS),
            ) as response:
                content = await response.read()
        except (aiohttp.ClientError, TimeoutError, OSError) as error:
            API_REQUESTS.labels(VERBS[method], target.resource, "none").inc()
            raise UnclearError(action, 0, reason=type(error).__name__, message=str(error)) from error
        API_REQUESTS.labels(VERBS[method], target.resource, response.status).inc()
        answer = _decoded(content)
        if response.status >= HTTPStatus.BAD_REQUEST:
            raise error_of(action, response.status, answer, response.headers)
        if method not in {"GET", "DELETE"} and "dryRun=" not in path:
            self.learn(answer)
        return answer


def _ignore(_: Json) -> None:
    """Learn nothing."""


def _decoded(content: bytes) -> Json:
    try:
        answer = orjson.loads(content) if content else {}
    except orjson.JSONDecodeError:
        answer = {"message": content[:200].decode(errors="replace").strip()}
    return answer if isinstance(answer, dict) else {"value": answer}
