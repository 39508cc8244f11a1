"""A reverse proxy before kube-apiserver that lets everything pass, except what a test tells it to disturb."""

import asyncio
import json
import ssl
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Self

import aiohttp
from aiohttp import web
from yarl import URL

from dra_cluster.disturbances import Disturbances, Recorded
from dra_cluster.faults import refusal
from dra_controlplane.certificates import Authority

START_SECONDS = 60.0
# Nothing tells when a client has gone. There are a hundred watches, so looking often would starve the requests.
LOOK_SECONDS = 2.0
BACKLOG = 1024
DROPPED = frozenset({"connection", "transfer-encoding", "content-length", "keep-alive", "host", "date"})
GONE = {"type": "ERROR", "object": {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": 410}}


class Stream:
    """A watch that is under way."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.is_frozen = False
        self._gone: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.is_gone = False

    def end(self) -> None:
        """Lets the client be told that its version is too old; from any thread."""
        if not self.is_gone:
            self.is_gone = True
            self._gone.get_loop().call_soon_threadsafe(self._gone.set_result, None)

    async def wait(self, reading: asyncio.Future[bytes]) -> None:
        """Returns when there is something to pass on, when the watch is to end, or after a while."""
        awaited: list[asyncio.Future[Any]] = [self._gone] if self.is_frozen else [self._gone, reading]
        await asyncio.wait(awaited, timeout=LOOK_SECONDS, return_when=asyncio.FIRST_COMPLETED)


class Proxy(Disturbances):
    """Runs in a thread of its own, from entering to leaving."""

    def __init__(self, upstream: str, ca: Path, folder: Path) -> None:
        super().__init__()
        authority = Authority(folder)
        certificate, key = authority.server("proxy")
        self.ca = authority.certificate
        self._upstream = upstream
        self._trust = ssl.create_default_context(cafile=str(ca))
        self._identity = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        self._identity.load_cert_chain(certificate, key)
        self._streams: set[Stream] = set()
        self._port = self._plain_port = 0
        self._started = threading.Event()
        self._loop = asyncio.new_event_loop()
        self._over = asyncio.Event()
        self._thread = threading.Thread(target=self._loop.run_until_complete, args=(self._serve(),), daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        if not self._started.wait(START_SECONDS):
            raise TimeoutError("the proxy did not start")
        return self

    def __exit__(self, *_: object) -> None:
        self._loop.call_soon_threadsafe(self._over.set)
        self._thread.join()
        self._loop.close()

    @property
    def url(self) -> str:
        """Where it answers."""
        return f"https://127.0.0.1:{self._port}"

    @property
    def plain_url(self) -> str:
        """Where an operator starts at half the cost: without TLS, and refused when it asks which rights it has.

        It then asks no further. The server still authorizes every request.
        """
        return f"http://127.0.0.1:{self._plain_port}"

    def freeze_watches(self, path: str = "") -> int:
        chosen = self._watches(path)
        for stream in chosen:
            stream.is_frozen = True
        return len(chosen)

    def end_watches(self, path: str = "") -> int:
        chosen = self._watches(path)
        for stream in chosen:
            stream.end()
        return len(chosen)

    def _watches(self, path: str) -> list[Stream]:
        return [stream for stream in list(self._streams) if path in stream.path]

    async def _serve(self) -> None:
        connector = aiohttp.TCPConnector(limit=0, ssl=self._trust)
        async with aiohttp.ClientSession(
            connector=connector, auto_decompress=False, timeout=aiohttp.ClientTimeout(total=None)
        ) as session:
            self._session = session
            runner = web.ServerRunner(web.Server(self._handle), handle_signals=False, shutdown_timeout=0.1)
            await runner.setup()
            for identity in (self._identity, None):
                await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=identity, backlog=BACKLOG).start()
            self._port, self._plain_port = (address[1] for address in runner.addresses)
            self._started.set()
            await self._over.wait()
            await runner.cleanup()
        await _end_the_rest()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        path = str(request.rel_url)
        if not request.secure and path.endswith("/selfsubjectaccessreviews"):
            return refusal(403)
        exchange = _Passage(self._session, self._upstream, request, await request.read())
        rule = self.rule_for(request.method, path, exchange.body)
        if rule is None and request.method == "GET" and "watch" in request.rel_url.query:
            return await self._stream(exchange, path)
        response: web.StreamResponse | None = None
        try:
            response = await (rule.action(exchange) if rule is not None else exchange.forward())
        finally:
            if request.method != "GET":
                self._record(exchange, path, 0 if response is None or exchange.is_reset else response.status)
        return response

    def _record(self, exchange: _Passage, path: str, status: int) -> None:
        recorded = Recorded(
            moment=time.monotonic(), method=exchange.request.method, path=path, body=exchange.body, status=status
        )
        self.record(recorded)

    async def _stream(self, exchange: _Passage, path: str) -> web.StreamResponse:
        stream = Stream(path)
        self._streams.add(stream)
        try:
            return await exchange.stream(stream)
        finally:
            self._streams.discard(stream)


class _Passage:
    """One request, passed on or not."""

    def __init__(self, session: aiohttp.ClientSession, upstream: str, request: web.BaseRequest, body: bytes) -> None:
        self.request = request
        self.body = body
        self.is_reset = False
        self._session = session
        self._url = URL(upstream + str(request.rel_url), encoded=True)

    async def forward(self) -> web.StreamResponse:
        try:
            async with self._ask() as answer:
                content = await answer.read()
                return web.Response(status=answer.status, body=content, headers=_kept(answer.headers))
        except aiohttp.ClientError:
            return self.reset()

    def reset(self) -> web.StreamResponse:
        self.is_reset = True
        if self.request.transport is not None:
            self.request.transport.abort()
        return web.Response(status=502)

    async def hold(self) -> web.StreamResponse:
        response = web.StreamResponse(status=200, headers={"Content-Type": "application/json"})
        response.enable_chunked_encoding()
        await response.prepare(self.request)
        while self.request.transport is not None and not self.request.transport.is_closing():  # noqa: ASYNC110
            await asyncio.sleep(LOOK_SECONDS)
        return response

    async def stream(self, stream: Stream) -> web.StreamResponse:
        try:
            async with self._ask() as answer:
                response = web.StreamResponse(status=answer.status, headers=_kept(answer.headers))
                response.enable_chunked_encoding()
                await response.prepare(self.request)
                await self._pump(answer, response, stream)
        except aiohttp.ClientError, ConnectionError:
            return self.reset()
        return response

    async def _pump(self, answer: aiohttp.ClientResponse, response: web.StreamResponse, stream: Stream) -> None:
        reading = asyncio.ensure_future(answer.content.readany())
        try:
            while self.request.transport is not None and not self.request.transport.is_closing():
                if stream.is_gone:
                    await response.write(json.dumps(GONE, separators=(",", ":")).encode() + b"\n")
                    return
                if stream.is_frozen or not reading.done():
                    await stream.wait(reading)
                    continue
                chunk = reading.result()
                if not chunk:
                    return
                await response.write(chunk)
                reading = asyncio.ensure_future(answer.content.readany())
        finally:
            reading.cancel()

    def _ask(self) -> aiohttp.client._RequestContextManager:
        headers = {key: value for key, value in self.request.headers.items() if key.lower() not in DROPPED}
        return self._session.request(self.request.method, self._url, headers=headers, data=self.body or None)


async def _end_the_rest() -> None:
    """Ends the other tasks of the loop and breaks its connections, without waiting for any peer.

    aiohttp forgets a handler whose client has gone, and a connection that it has begun to close, which with TLS stays
    open until the peer answers.
    """
    tasks = asyncio.all_tasks() - {asyncio.current_task()}
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
    # Nothing public lists the transports below TLS.
    transports = vars(asyncio.get_running_loop())["_transports"]
    while left := [one for one in transports.values() if one.get_extra_info("socket").fileno() >= 0]:
        for transport in left:
            transport.abort()
        await asyncio.sleep(0)


def _kept(headers: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in headers.items() if key.lower() not in DROPPED}
