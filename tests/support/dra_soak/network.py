"""The network between processes and the API server in memory, with all that can go wrong on it.

It does nothing that Kubernetes rules out. A read is never older than its request, though its answer may be slow. A
watch may lag, fall silent, break off or expire, but it leaves nothing out and keeps the order.
"""

import asyncio
import zlib
from collections import Counter, defaultdict
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Mapping
from contextlib import closing
from dataclasses import dataclass, field
from functools import lru_cache
from http import HTTPStatus
from random import Random
from typing import NamedTuple
from urllib.parse import parse_qsl

import aiohttp
import orjson

from dra_apiserver.object_reads import MemoryWatch
from dra_apiserver.object_store import StoredChange
from dra_apiserver.server import MemoryServer
from dra_apiserver.statuses import StatusError, conflict, expired
from dra_kube.api import JSON, Json
from dra_kube.errors import ApiError
from dra_operator.api.client import HttpAnswer
from dra_soak.virtual_loop import ProcessLoop, VirtualLoop

FASTEST, SLOWEST = 0.0005, 0.005
"""Seconds for one way, when nothing is wrong."""
COMPACTION_SECONDS = 300.0
"""As the API server has it: what is older than one such period is forgotten."""

CREATED = ("/bindrequests", "/nodeclaims")
"""The collections in which a creation takes room. Unlike other writes, it cannot be made conditional."""
ECHOES = 3

WriteHook = Callable[[str, str], None]


@dataclass(frozen=True, kw_only=True)
class FaultRates:
    """The chance of each fault: for each request, and for each opening and each event of a watch."""

    lost: float = 0.0
    """The request never arrives."""
    unanswered: float = 0.0
    """It is carried out, and the answer never arrives."""
    late: float = 0.0
    """It arrives late, perhaps after its sender has given up or died."""
    repeated: float = 0.0
    """A write arrives twice."""
    conflict: float = 0.0
    """A write gets 409."""
    throttled: float = 0.0
    """429."""
    failed: float = 0.0
    """500. A write may be carried out all the same."""
    stale_read: float = 0.0
    """The answer takes so long that it may be out of date."""
    lagging_watch: float = 0.0
    mute_watch: float = 0.0
    """The connection stays open and says nothing more."""
    broken_watch: float = 0.0
    expired_watch: float = 0.0
    """410: the kind has to be listed anew."""
    slow_thread: float = 0.0
    """A turn of the scheduling thread takes up to five seconds, so that its decisions are old when they arrive."""
    longest_delay: float = 60.0
    """Of anything that is late: the API server's own limit for a request."""


READ_FAULTS = ("lost", "unanswered", "late", "throttled", "failed", "stale_read")
WRITE_FAULTS = (*READ_FAULTS, "repeated", "conflict")
WATCH_FAULTS = ("lagging_watch", "mute_watch", "broken_watch", "expired_watch")
NO_FAULTS = FaultRates()
_REFUSALS = {
    "conflict": conflict("the object has been modified; please apply your changes to the latest version"),
    "throttled": StatusError(429, "TooManyRequests", "Too many requests, please try again later."),
    "failed": StatusError(500, "InternalError", "etcdserver: request timed out"),
}
_DENIAL = StatusError(403, "Forbidden", 'admission webhook "policy.example.com" denied the request')
_WEBHOOK_FAILURE = StatusError(500, "InternalError", 'failed calling webhook "policy.example.com"')


@dataclass(kw_only=True, eq=False)
class Weather:
    """What befalls one replica, through all its lives."""

    rates: FaultRates = NO_FAULTS
    counts: Counter[str] = field(default_factory=Counter)
    """The faults that have happened."""
    cut_off_until: float = 0.0
    stale_until: dict[str, float] = field(default_factory=dict)
    """By the server's name of a kind: until then none of its events arrives, however often it is watched anew."""
    expired_until: float = 0.0
    """Until then no event arrives, and a watch that has missed one ends with 410."""
    echoes_until: float = 0.0
    """Until then each creation of a BindRequest or NodeClaim is answered, and arrives again within a minute."""
    before_write: WriteHook | None = None
    """Called with method and path when the process has decided on a write; a pause then holds the write back."""
    after_write: WriteHook | None = None
    """Called when the server has carried it out, before the answer is back."""


class Network:
    """One for each world. It also compacts the server's log."""

    def __init__(self, server: MemoryServer, loop: VirtualLoop) -> None:
        self.server, self.loop = server, loop
        self.requests = 0
        self.digest = 0
        """Of every request with its moment: two runs with the same digest were the same."""
        self.tap: Callable[[str, str, bytes | None, int], None] | None = None
        """Told of method, path, body and status of each request that reaches the server."""
        self.on_arrival: Callable[[Request], None] | None = None
        """Told of each request before the server carries it out."""
        self.denies_until = 0.0
        """Until then a webhook denies every Binding."""
        self.refusal_of: Callable[[str], int | None] = lambda _: None
        """Returns the status with which every Binding to a node is refused, if it is."""
        self.watches: defaultdict[str, dict[OpenWatch, None]] = defaultdict(dict)
        self._newest: dict[str, int] = {}
        self._first_version = server.store.version
        server.store.listeners.append(self._changed)
        self._compact(0)

    def serve(self, request: Request) -> HttpAnswer:
        """Return what the server answers."""
        method, path, payload, headers, _ = request
        if self.on_arrival is not None:
            self.on_arrival(request)
        self.requests += 1
        self.digest = zlib.crc32(payload or path.encode(), self.digest ^ hash(self.loop.now) & 0xFFFFFFFF)
        body = orjson.loads(payload) if payload else None
        if method == "POST" and path.partition("?")[0].endswith("/binding") and (refusal := self._refusal(body)):
            status, answer = refusal.code, refusal.status
        else:
            status, answer = self.server.handle(method, path, body, headers["Content-Type"], headers["Accept"])
        if self.tap is not None:
            self.tap(method, path, payload, status)
        return HttpAnswer(status, orjson.dumps(answer), {})

    def watch(self, path: str, version: str, accept: str) -> MemoryWatch:
        """Return the server's side of a watch. As with its watch cache, that of a quiet kind never expires."""
        watch = self.server.watch(path, version, accept)
        if watch.version >= self._newest.get(watch.kind.name, self._first_version):
            watch.version = self.server.store.version
        return watch

    def _refusal(self, binding: dict) -> StatusError | None:
        code = _DENIAL.code if self.loop.now < self.denies_until else self.refusal_of(binding["target"]["name"])
        return next((one for one in (_DENIAL, _WEBHOOK_FAILURE) if one.code == code), None)

    def _changed(self, change: StoredChange) -> None:
        self._newest[change.kind.name] = change.version
        for watch in tuple(self.watches[change.kind.name]):
            watch.send_news()

    def _compact(self, version: int) -> None:
        self.server.store.compact(version)
        self.loop.call_later(COMPACTION_SECONDS, self._compact, self.server.store.version)


class LastLook(NamedTuple):
    """When a process decided on a Binding, and up to which version it had seen each kind by then."""

    time: float
    versions: Mapping[str, int]


class Request(NamedTuple):
    method: str
    path: str
    payload: bytes | None
    headers: Mapping[str, str]
    look: LastLook | None = None


class Link:
    """The `Transport` of one process."""

    def __init__(self, network: Network, process: ProcessLoop, weather: Weather, dice: Random) -> None:
        self.network, self.process, self.weather, self.dice = network, process, weather, dice
        self.world = network.loop
        self.versions: dict[str, int] = {}
        """By kind, how far the process has been shown its changes."""

    def latency(self) -> float:
        """Return the seconds for one way."""
        return FASTEST + (SLOWEST - FASTEST) * self.dice.random()

    def delay(self) -> float:
        """Return by how much something is late. Short delays are as likely as long ones are, by order of magnitude."""
        return float(self.weather.rates.longest_delay * 0.001 ** self.dice.random())

    def fault(self, possible: tuple[str, ...]) -> str:
        """Return which of these faults happens now, if any."""
        rates = self.weather.rates
        if rates is not NO_FAULTS:
            throw = self.dice.random()
            for name, limit in _limits(rates, possible):
                if throw < limit:
                    self.weather.counts[name] += 1
                    return name
        return ""

    @property
    def is_cut_off(self) -> bool:
        return self.world.now < self.weather.cut_off_until

    async def exchange(
        self, method: str, path: str, payload: bytes | None, headers: Mapping[str, str], seconds: float
    ) -> HttpAnswer:
        """Return the answer. Raises `OSError`."""
        look = LastLook(self.world.now, dict(self.versions)) if path.endswith("/binding") else None
        if method != "GET" and self.weather.before_write is not None and not self.process.has_ended:
            self.weather.before_write(method, path)
            if self.process.held is not None:
                await asyncio.sleep(0)
        if self.process.has_ended:
            raise asyncio.CancelledError
        request, answer = Request(method, path, payload, headers, look), self.process.create_future()
        fault = "lost" if self.is_cut_off else self.fault(READ_FAULTS if method == "GET" else WRITE_FAULTS)
        if fault:
            self._go_wrong(fault, request, answer)
            self.process.call_later(seconds, _fail, answer, TimeoutError())
        else:
            self.world.call_later(self.latency(), self._arrive, request, answer, self.latency() * (method != "GET"))
            if self.world.now < self.weather.echoes_until and method == "POST" and path.endswith(CREATED):
                for _ in range(ECHOES):
                    self.world.call_later(self.dice.uniform(0, NO_FAULTS.longest_delay), self.network.serve, request)
        return await answer

    def _go_wrong(self, fault: str, request: Request, answer: asyncio.Future[HttpAnswer]) -> None:
        later, way, heads = self.world.call_later, self.latency(), self.dice.random() < 0.5
        if fault in _REFUSALS:
            error = _REFUSALS[fault]
            headers = {"Retry-After": "1"} if fault == "throttled" else {}
            later(way, _settle, answer, HttpAnswer(error.code, orjson.dumps(error.status), headers))
            if fault == "failed" and heads:
                later(self.delay(), self._arrive, request)
        elif fault == "stale_read":
            later(way, self._arrive, request, answer, self.delay())
        elif fault == "repeated":
            # The sender hears of the first or of the second.
            later(way, self._arrive, request, answer if heads else None, way)
            later(way + self.delay(), self._arrive, request, answer, way)
        else:
            if fault != "lost":
                is_late = fault == "late"
                later(self.delay() if is_late else way, self._arrive, request, answer if is_late else None, way)
            if heads:
                later(2 * way, _fail, answer, _reset())

    def _arrive(self, request: Request, answer: asyncio.Future[HttpAnswer] | None = None, way: float = 0.0) -> None:
        said = self.network.serve(request)
        if request.method != "GET" and self.weather.after_write is not None and not self.process.has_ended:
            self.weather.after_write(request.method, request.path)
        if answer is None:
            return
        if way:
            self.world.call_later(way, _settle, answer, said)
        else:
            _settle(answer, said)

    def open_watch(
        self, path: str, version: str, seconds: float, accept: str = JSON, renewed: Callable[[], None] | None = None
    ) -> OpenWatch:
        """Return a watch that the server ends after so many seconds. Raises `ApiError` and `OSError`.

        Where one has brought nothing, `renewed` may be called in place of its end and the start of the next.
        """
        if self.process.has_ended:
            raise asyncio.CancelledError
        if self.is_cut_off:
            raise _reset()
        return OpenWatch(self, self.network.watch(path, version, accept), seconds, renewed)

    async def stream(self, path: str, headers: Mapping[str, str], seconds: float) -> AsyncGenerator[HttpAnswer]:
        """Yield a watch piece by piece. Raises `OSError`."""
        query = dict(parse_qsl(path.partition("?")[2]))
        try:
            watch = self.open_watch(path, query["resourceVersion"], float(query["timeoutSeconds"]), headers["Accept"])
        except ApiError as error:
            yield HttpAnswer(error.code, orjson.dumps({"message": error.message}), {})
            return
        with closing(watch):
            limit = self.process.call_later(seconds, watch.close)
            async for piece in watch.iter_chunked():
                yield HttpAnswer(HTTPStatus.OK, piece, {})
            limit.cancel()

    async def close(self) -> None:
        """Nothing is kept open."""


class OpenWatch:
    """Both ends of a watch. To the process it is the body of an answer, as aiohttp has it."""

    def __init__(self, link: Link, source: MemoryWatch, seconds: float, renewed: Callable[[], None] | None) -> None:
        self._link, self._source, self._world = link, source, link.world
        self._seconds, self._renewed = seconds, renewed
        self._arrived: list[bytes | OSError | None] = []
        self._waiter: asyncio.Future[None] | None = None
        self._lag = self._last_arrival = 0.0
        self._has_news = self._is_frozen = False
        self.on_silence: Callable[[], None] | None = None
        """Called when the process may hear nothing for longer than the watch lasts."""
        self.began = link.process.time()
        """By the clock of the process."""
        self._open = link.network.watches[source.kind.name]
        self._open[self] = None
        self._end = self._world.call_later(seconds, self._time_out)

    def send_news(self, *, is_first: bool = False) -> None:
        """Send what has happened."""
        if not self._is_frozen and ((events := self._source.poll()) or is_first):
            self._send_events(events, "mute_watch" if self._link.is_cut_off else self._link.fault(WATCH_FAULTS))

    @property
    def path(self) -> str:
        """That of its kind."""
        return self._source.kind.path()

    def freeze(self) -> None:
        """Pass nothing on any more."""
        self._is_frozen = True

    def expire(self) -> None:
        """End with 410."""
        self._send_events([], "expired_watch")

    def close(self) -> None:
        """Break off from the side of the process."""
        self._stop_sending()
        self._arrived.clear()
        self._arrive(_reset())

    async def iter_chunked(self, _: int = 0) -> AsyncIterator[bytes]:
        """Yield what has arrived, until the server ends. Raises `OSError`."""
        self.send_news(is_first=True)
        while True:
            if not self._arrived:
                self._waiter = self._link.process.create_future()
                await self._waiter
                continue
            pieces: list[bytes] = []
            while self._arrived and isinstance(first := self._arrived[0], bytes):
                pieces.append(first)
                del self._arrived[0]
            if pieces:
                yield b"".join(pieces)
            elif isinstance(end := self._arrived[0], OSError):
                raise end
            else:
                return

    def _send_events(self, events: list[Json], fault: str) -> None:
        link = self._link
        if fault == "mute_watch":
            self._fall_silent()
            return
        if events and self._world.now < link.weather.expired_until:
            fault, self._lag = "expired_watch", link.weather.expired_until - self._world.now
        if fault == "lagging_watch":
            self._lag = link.delay()
        elif fault == "expired_watch":
            events = [{"type": "ERROR", "object": expired(self._source.version).status}]
        lines = b"".join([orjson.dumps(one, option=orjson.OPT_APPEND_NEWLINE) for one in events])
        if fault == "broken_watch":
            self._send(lines[: link.dice.randint(0, len(lines))])
            self._finish(_reset())
        elif events:
            self._has_news = True
            self._send(lines)
            if events[-1]["type"] == "ERROR":
                self._finish(None)

    def _time_out(self) -> None:
        link = self._link
        if link.is_cut_off or self._is_frozen:
            self._fall_silent()
        elif self._has_news:
            self._send(orjson.dumps(self._source.bookmark(), option=orjson.OPT_APPEND_NEWLINE))
            self._finish(None)
        elif self._renewed is None or link.process.held is not None or link.process.has_ended:
            self._finish(None)
        else:
            # Most watches are quiet. The next one would be the same, so this one stands for it.
            link.process.context.run(self._renewed)
            self._end = self._world.call_later(self._seconds, self._time_out)
            self._lag, self.began = 0.0, link.process.time()
            if fault := link.fault(WATCH_FAULTS):
                self._send_events([], fault)

    def _fall_silent(self) -> None:
        self._stop_sending()
        if self.on_silence is not None:
            self.on_silence()

    def _finish(self, end: OSError | None) -> None:
        self._stop_sending()
        if self._last_arrival < self._world.now:
            self._arrive(end)
        else:
            self._send(end)

    def _stop_sending(self) -> None:
        self._open.pop(self, None)
        self._end.cancel()

    def _send(self, piece: bytes | OSError | None) -> None:
        soonest = max(self._world.now + self._lag, self._link.weather.stale_until.get(self._source.kind.name, 0.0))
        self._last_arrival = max(self._last_arrival, soonest + self._link.latency())
        if soonest > self._world.now and self.on_silence is not None:
            self.on_silence()
        self._world.call_at(self._last_arrival, self._arrive, piece)

    def _arrive(self, piece: bytes | OSError | None) -> None:
        self._arrived.append(piece)
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)


@lru_cache(maxsize=64)
def _limits(rates: FaultRates, names: tuple[str, ...]) -> tuple[tuple[str, float], ...]:
    limits, total = [], 0.0
    for name in names:
        total += getattr(rates, name)
        limits.append((name, total))
    return tuple(limits)


def _reset() -> OSError:
    return aiohttp.ClientOSError("Connection reset by peer")


def _settle(answer: asyncio.Future[HttpAnswer], said: HttpAnswer) -> None:
    if not answer.done():
        answer.set_result(said)


def _fail(answer: asyncio.Future[HttpAnswer], error: OSError) -> None:
    if not answer.done():
        answer.set_exception(error)
