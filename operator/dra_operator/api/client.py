"""Requests to the API server, with every other end than success as a `dra_kube.errors.ApiError`."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import AbstractContextManager, aclosing, nullcontext
from functools import partial
from http import HTTPStatus
from typing import NamedTuple, Protocol, runtime_checkable

import aiohttp
import msgspec
import orjson

from dra_access.connection import Connection
from dra_kube.api import JSON, Json
from dra_kube.errors import UnclearError, error_of
from dra_kube.resources import Target
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api.credentials import Access
from dra_operator.api.sessions import new_session
from dra_operator.metrics import API_REQUESTS, counted

CONNECTIONS = 64
"""So many writes are under way at most, and as many reads. A watch has a connection besides these."""
OWN_HEADERS = {"User-Agent": "dra-operator"}
MAX_ANSWER_BYTES = 64 * 1024 * 1024
"""The answer to a write is one object, and the API server takes none of more than 3 MiB."""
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


class HttpAnswer(NamedTuple):
    """What a server has answered."""

    status: int
    content: bytes
    headers: Mapping[str, str]


@runtime_checkable
class Transport(Protocol):
    """Carries requests. Both calls give up after `seconds`, and raise `OSError` where no answer comes."""

    async def exchange(
        self, method: str, path: str, payload: bytes | None, headers: Mapping[str, str], seconds: float
    ) -> HttpAnswer:
        """Return the whole answer."""

    def stream(self, path: str, headers: Mapping[str, str], seconds: float) -> AsyncGenerator[HttpAnswer]:
        """Yield the answer to a GET piece by piece; a refusal is one piece."""

    async def close(self) -> None:
        """Close every connection."""


class SessionTransport:
    """The `Transport` to a real server. It never repeats a write that may have arrived."""

    def __init__(self, connection: Connection) -> None:
        self._origin = connection.origin
        timeout = aiohttp.ClientTimeout(sock_connect=CONNECT_SECONDS)
        self._session = new_session(connection, limit=0, headers=OWN_HEADERS, timeout=timeout)
        # Under aiohttp's one limit, slow lists could hold up writes, and closing would cancel the tasks that wait.
        self._reads, self._writes = asyncio.Semaphore(CONNECTIONS), asyncio.Semaphore(CONNECTIONS)

    async def exchange(
        self, method: str, path: str, payload: bytes | None, headers: Mapping[str, str], seconds: float
    ) -> HttpAnswer:
        """Return the whole answer."""
        is_read = method == "GET"
        async with (
            asyncio.timeout(seconds),
            self._reads if is_read else self._writes,
            self._open().request(method, self._origin + path, data=payload, headers=headers) as response,
        ):
            content = await (response.read() if is_read else _one_object(response.content))
            return HttpAnswer(response.status, content, response.headers)

    async def stream(self, path: str, headers: Mapping[str, str], seconds: float) -> AsyncGenerator[HttpAnswer]:
        """Yield the answer to a GET piece by piece; a refusal is one piece."""
        timeout = aiohttp.ClientTimeout(total=seconds, sock_connect=CONNECT_SECONDS)
        async with self._open().get(self._origin + path, headers=headers, timeout=timeout) as response:
            if response.status >= HTTPStatus.BAD_REQUEST:
                yield HttpAnswer(response.status, await response.read(), response.headers)
                return
            async for chunk in response.content.iter_any():
                yield HttpAnswer(response.status, chunk, response.headers)

    async def close(self) -> None:
        """Close every connection; requests fail from now on."""
        await self._session.close()

    def _open(self) -> aiohttp.ClientSession:
        if self._session.closed:
            raise ConnectionError("the connections were closed")
        return self._session


async def _one_object(body: aiohttp.StreamReader) -> bytes:
    content = bytearray()
    while not body.at_eof():
        content += await body.readany()
        if len(content) > MAX_ANSWER_BYTES:
            raise ConnectionError("the server's answer is too long")
    return bytes(content)


class HttpApi:
    """`dra_kube.api.Api` over HTTP, with connections of its own unless it is given a transport."""

    def __init__(self, access: Access | Connection | Transport) -> None:
        way = access.connection if isinstance(access, Access) else access
        self._transport = way if isinstance(way, Transport) else SessionTransport(way)
        self.learn: Callable[[Json], None] = lambda _: None
        """Called with the answer to every write that was no dry run."""
        self.sending_binding: Callable[[Json], AbstractContextManager[object]] = nullcontext
        """The context in which a Binding is sent that is no dry run."""

    async def close(self) -> None:
        """Close every connection."""
        await self._transport.close()

    async def request(
        self, method: str, path: str, body: Json | None = None, *, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the decoded answer. Raises `ApiError`."""
        send = partial(self._send, method, path, body, content_type=content_type, accept=accept)
        if body is not None and body.get("kind") == "Binding" and "dryRun=" not in path:
            with self.sending_binding(body):
                return await send()
        return await retry(send, READS, asyncio.sleep) if method == "GET" else await send()

    async def watch(
        self, path: str, version: str, *, accept: str = JSON, seconds: int = WATCH_SECONDS
    ) -> AsyncGenerator[Json]:
        """Yield the events of a collection after a resource version, until the server ends. Raises `ApiError`."""
        action = f"watch {Target.of(path).resource}"
        query = f"watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}&resourceVersion={version}"
        path += "&" if "?" in path else "?"
        pieces, rest = self._transport.stream(path + query, {"Accept": accept}, seconds + REQUEST_SECONDS), b""
        try:
            async with aclosing(pieces):
                async for piece in pieces:
                    if piece.status >= HTTPStatus.BAD_REQUEST:
                        raise error_of(action, piece.status, _decoded(piece.content), piece.headers)
                    # An object can be longer than the lines that aiohttp reads.
                    *lines, rest = (rest + piece.content).split(b"\n")
                    for line in lines:
                        yield orjson.loads(line)
        except (aiohttp.ClientError, TimeoutError, OSError, orjson.JSONDecodeError) as error:
            raise UnclearError(action, 0, reason=type(error).__name__, message=str(error)) from error

    async def _send(self, method: str, path: str, body: Json | None, *, content_type: str, accept: str) -> Json:
        target = Target.of(path)
        action = f"{VERBS[method]} {target.resource} {target.object}".strip()
        # orjson refuses numbers of more than 64 bits, and a HoldSet counts memory in billionths of a byte.
        payload = None if body is None else msgspec.json.encode(body)
        seconds = min(REQUEST_SECONDS + len(payload or b"") // BYTES_PER_SECOND, LONGEST_SECONDS)
        try:
            headers = {"Content-Type": content_type, "Accept": accept}
            response = await self._transport.exchange(method, path, payload, headers, seconds)
        except (aiohttp.ClientError, TimeoutError, OSError) as error:
            counted(API_REQUESTS, VERBS[method], target.resource, "none").inc()
            raise UnclearError(action, 0, reason=type(error).__name__, message=str(error)) from error
        counted(API_REQUESTS, VERBS[method], target.resource, response.status).inc()
        answer = _decoded(response.content)
        if response.status >= HTTPStatus.BAD_REQUEST:
            raise error_of(action, response.status, answer, response.headers)
        if method not in {"GET", "DELETE"} and "dryRun=" not in path:
            self.learn(answer)
        return answer


def _decoded(content: bytes) -> Json:
    try:
        answer = orjson.loads(content) if content else {}
    except orjson.JSONDecodeError:
        answer = {"message": content[:200].decode(errors="replace").strip()}
    return answer if isinstance(answer, dict) else {"value": answer}
