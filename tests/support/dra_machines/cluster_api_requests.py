"""Sees every request of the role `cluster-api`, to either cluster, and can kill the role at each of its writes."""

import re
import threading
from collections import Counter
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from aiohttp import web

from dra_cluster.faults import Decisive, Exchange, Match, passing
from dra_cluster.operators import RunningOperator
from dra_cluster.proxy import Proxy
from dra_controlplane.kubeconfig import write_for_token
from dra_controlplane.server import ControlPlane, service_account_token

ACCOUNT = "dra-cluster-api"


@dataclass(frozen=True, kw_only=True)
class _Noting(Match):
    """Means no request, but notes each."""

    lines: list[str]

    def fits(self, method: str, path: str, body: bytes) -> bool:
        self.lines.append(f"{method} {path} {body.decode()}")
        return False


class ProviderRequests:
    """A proxy before each API server."""

    def __init__(self, stack: ExitStack, *planes: ControlPlane) -> None:
        self.lines: list[str] = []
        """Method, path and body of each request."""
        self.kills = 0
        self.proxies = {
            plane: stack.enter_context(Proxy(plane.url, plane.ca, plane.folder / "proxy")) for plane in planes
        }
        self._fatal: set[tuple[str, str, bytes]] = set()
        self._has_written = threading.Event()
        self.begin()

    def begin(self) -> None:
        """Forgets the requests so far, and kills no more."""
        self.lines.clear()
        for proxy in self.proxies.values():
            proxy.calm()
            proxy.disturb(_Noting(lines=self.lines), passing())

    def login(self, plane: ControlPlane, namespace: str) -> Path:
        """A kubeconfig of the role's service account, by way of the proxy."""
        proxy, token = self.proxies[plane], service_account_token(plane.client(), namespace, ACCOUNT)
        return write_for_token(plane.folder / "by-proxy.kubeconfig", url=proxy.url, ca=proxy.ca, token=token)

    def by_kind(self) -> Counter[str]:
        """How many requests there were by method and resource, without watches and discovery, which repeat by time."""
        lines = (line for line in self.lines if "watch=" not in line)
        found = (re.match(r"(\w+) (?:/apis/[^/]+|/api)/[^/]+(?:/namespaces/[^/]+)?/(\w+)", one) for one in lines)
        return Counter(" ".join(one.groups()) for one in found if one)

    def kill_at_writes(self) -> None:
        """From now on the server does each write, and the role never hears of it. One that is repeated passes."""
        for proxy in self.proxies.values():
            proxy.disturb(Decisive(), self._withhold, times=0)

    def sync(self, role: RunningOperator) -> None:
        """Kills the role and starts it again, if it waits for the answer to a write."""
        if self._has_written.is_set():
            role.kill()
            self._has_written.clear()
            self.kills += 1
            role.start()

    async def _withhold(self, exchange: Exchange) -> web.StreamResponse:
        response = await exchange.forward()
        write = exchange.request.method, exchange.request.path, exchange.body
        if response.status >= web.HTTPBadRequest.status_code or write in self._fatal:
            return response
        self._fatal.add(write)
        self._has_written.set()
        return await exchange.hold()
