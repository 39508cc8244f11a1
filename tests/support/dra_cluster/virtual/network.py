"""The proxy on the virtual clock: the test's rules and the shipped rights stand between a replica and the server."""

import asyncio
from collections.abc import Callable, Mapping
from random import Random

import aiohttp
from aiohttp import web

from dra_cluster.disturbances import Disturbances, Recorded
from dra_cluster.faults import Action, passing, refusal
from dra_cluster.virtual.rights import Rights
from dra_kube.api import JSON
from dra_operator.api.client import HttpAnswer
from dra_soak.network import Link, Network, OpenWatch, Request, Weather
from dra_soak.virtual_loop import ProcessLoop


class VirtualProxy(Disturbances):
    def __init__(self, network: Network) -> None:
        super().__init__()
        self.network = network
        self.forbidden: list[str] = []
        """The requests for which an account had no right."""

    def freeze_watches(self, path: str = "") -> int:
        return self._disturb_watches(path, "freeze")

    def end_watches(self, path: str = "") -> int:
        return self._disturb_watches(path, "expire")

    def _disturb_watches(self, path: str, how: str) -> int:
        chosen = [one for kind in self.network.watches.values() for one in kind if path in one.path]
        for watch in chosen:
            getattr(watch, how)()
        return len(chosen)


class ProxiedLink(Link):
    """As on a real network, a request that is on its way does not end with the process that sent it."""

    def __init__(
        self, proxy: VirtualProxy, rights: Rights, process: ProcessLoop, weather: Weather, dice: Random
    ) -> None:
        super().__init__(proxy.network, process, weather, dice)
        self._proxy, self._rights = proxy, rights

    async def exchange(
        self, method: str, path: str, payload: bytes | None, headers: Mapping[str, str], seconds: float
    ) -> HttpAnswer:
        if self.process.has_ended:
            raise asyncio.CancelledError
        answer = self.process.create_future()
        self.world.create_task(self._carry(Request(method, path, payload, headers), answer))
        async with asyncio.timeout(seconds):
            return await answer

    def open_watch(
        self, path: str, version: str, seconds: float, accept: str = JSON, renewed: Callable[[], None] | None = None
    ) -> OpenWatch:
        """A watch that a rule takes is reset, whatever the rule's action."""
        asked = path if "watch=" in path else f"{path}watch=true"
        if not self._is_allowed("GET", asked) or self._proxy.rule_for("GET", asked, b""):
            raise aiohttp.ClientOSError("Connection reset by peer")
        return super().open_watch(path, version, seconds, accept, renewed)

    def _is_allowed(self, method: str, path: str) -> bool:
        if not (is_allowed := self._rights.allow(method, path)):
            self._proxy.forbidden.append(f"{method} {path}")
        return is_allowed

    async def _carry(self, request: Request, answer: asyncio.Future[HttpAnswer]) -> None:
        method, path, body = request.method, request.path, request.payload or b""
        await asyncio.sleep(self.latency())
        rule = self._proxy.rule_for(method, path, body)
        action: Action = rule.action if rule else passing()
        passage = _Passage(self.network, request)
        # The server in memory would grant every right that is asked about. The real proxy refuses the question too.
        is_review = path.endswith("/selfsubjectaccessreviews")
        said = await action(passage) if self._is_allowed(method, path) and not is_review else refusal(403)
        if method != "GET":
            status = 0 if passage.is_reset else said.status
            self._proxy.record(Recorded(moment=self.world.now, method=method, path=path, body=body, status=status))
            await asyncio.sleep(self.latency())
        if answer.done():
            return
        if passage.is_reset:
            answer.set_exception(aiohttp.ClientOSError("Connection reset by peer"))
        else:
            answer.set_result(HttpAnswer(said.status, said.body, said.headers))


class _Passage:
    """One request, passed on or not."""

    def __init__(self, network: Network, request: Request) -> None:
        self.is_reset = False
        self._network, self._request = network, request

    async def forward(self) -> web.Response:
        said = self._network.serve(self._request)
        return web.Response(status=said.status, body=said.content)

    def reset(self) -> web.Response:
        self.is_reset = True
        return web.Response(status=502)

    async def hold(self) -> web.Response:
        return await self._network.loop.create_future()
