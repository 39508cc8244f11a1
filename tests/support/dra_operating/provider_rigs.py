"""Providers as the contract test sees them: each behind the launcher, with a cloud that the test can look into."""

import contextlib
import itertools
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Iterable
from functools import partial
from pathlib import Path
from typing import Any

from aiohttp import web

from dra_apiserver.client import VERBS, Disturbance
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_operating.machines import NODE_CLAIMS, NODES, Machines
from dra_operator.providers import MachineProvider
from dra_operator.providers.launcher import Launcher
from dra_operator.roles.kwok.role import KwokRole
from dra_operator.settings import Settings

PAGE = Path(__file__).parents[3] / "docs/nodes/providers.md"


class ProviderRig(ABC):
    """A provider and its cloud. `world.make_role` has to make a new provider each time: a kill ends its memory."""

    provider: MachineProvider
    """The one that runs."""

    def __init__(self) -> None:
        self.world = Machines()

    @abstractmethod
    def opened(self) -> contextlib.AbstractAsyncContextManager[None]:
        """The cloud is there for as long as the block runs, and the world has a type of which it makes machines.

        Its machines get their provider ids by themselves, and go by themselves once they are deleted.
        """

    @abstractmethod
    def machines(self) -> list[str]:
        """The name of each machine of which anything is in the cloud, whoever has made it; twice if there are two."""

    @abstractmethod
    def add_strangers(self, name: str) -> None:
        """Lets machines of others be there, as like ours as can be; one has this name."""

    @abstractmethod
    def delete_by_hand(self, name: str) -> None:
        """Somebody else deletes a machine, which stays until the provider lets it go if the cloud allows for that."""

    def requests(self) -> Iterable[tuple[str, str]]:
        """Verb and path of every request of launcher and provider, to whomever."""
        return self.world.server.asked()

    def disturb(self, before: Disturbance, after: Disturbance) -> None:
        """Lets those requests fail, before they are applied or with their answers lost."""
        self.world.server.before, self.world.server.after = before, after

    def register(self, name: str) -> None:
        """The node of a launched NodeClaim comes up."""
        provider_id = self.world.get(f"{NODE_CLAIMS}/{name}")["status"]["providerID"]
        self.world.server.put(f"{NODES}/{name}", node_of(name, provider_id))


def node_of(name: str, provider_id: str, ready: str = "True") -> Json:
    """A node."""
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name},
        "spec": {"providerID": provider_id},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }


class KwokRig(ProviderRig):
    """The role `kwok`, of whose machines the nodes are all that can be seen."""

    @contextlib.asynccontextmanager
    async def opened(self) -> AsyncIterator[None]:
        self.world.make_role = self._role
        self.world.instance_type(count=0)
        yield

    def machines(self) -> list[str]:
        return self.world.server.names(NODES)

    def add_strangers(self, name: str) -> None:
        for one, provider_id in ((name, "aws:///i-1"), ("of-karpenter", "kwok://of-karpenter")):
            self.world.server.put(f"{NODES}/{one}", node_of(one, provider_id))

    def delete_by_hand(self, name: str) -> None:
        raise NotImplementedError

    def requests(self) -> Iterable[tuple[str, str]]:
        # Leases are the kubelet's, for as long as it runs.
        return [one for one in self.world.server.asked() if "/leases" not in one[1]]

    def register(self, name: str) -> None:
        """Its own kubelet sees to that."""

    def _role(self, **parts: Any) -> KwokRole:
        role = KwokRole(Settings(), **parts)
        self.provider = role.provider
        return role


def page_block(language: str) -> str:
    """The block of that language on the page about providers."""
    return PAGE.read_text().partition(f"```{language}\n")[2].partition("```")[0]


class ServerCloud:
    """The HTTP API that the page's example speaks to. Servers are built, and deleted, when they are next listed."""

    def __init__(self) -> None:
        self.servers: dict[str, Json] = {}
        self.requests: list[tuple[str, str]] = []
        self.before: Disturbance = lambda _method, _path: None
        self.after: Disturbance = lambda _method, _path: None
        self.is_full = False
        self._ids = itertools.count(1)
        self._ordered_away: set[str] = set()

    @contextlib.asynccontextmanager
    async def serving(self) -> AsyncIterator[str]:
        """Yields its URL."""
        runner = web.ServerRunner(web.Server(self._answer, access_log=None))
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", 0).start()
        try:
            yield f"http://127.0.0.1:{runner.addresses[0][1]}"
        finally:
            await runner.cleanup()

    def add(self, name: str, tags: Json) -> Json:
        """Lets a server be ordered."""
        self.servers[name] = {"name": name, "id": "", "state": "building", "detail": "", "tags": tags}
        return self.servers[name]

    async def _answer(self, request: web.BaseRequest) -> web.Response:
        body = await request.json() if request.can_read_body else {}
        self.requests.append((VERBS[request.method], request.path))
        lost: ApiError | None = self.before(request.method, request.path)
        answer = web.Response(status=500) if lost else self._apply(request, body)
        return web.Response(status=500) if self.after(request.method, request.path) else answer

    def _apply(self, request: web.BaseRequest, body: Json) -> web.Response:
        name = request.path.removeprefix("/servers").lstrip("/")
        if not name:
            self._go_on()
            return web.json_response(list(self.servers.values()))
        server = self.servers.get(name)
        if server is None and request.method == "PUT":
            if self.is_full:
                return web.Response(status=507, text=f"no {body['type']} is left in {body['zone']}")
            server = self.add(name, body["tags"])
        if server is None:
            return web.Response(status=404)
        if request.method == "DELETE" and server["tags"].get("nodeclaim") == request.query["nodeclaim"]:
            server["state"] = "deleting"
            self._ordered_away.add(name)
        return web.json_response(server)

    def _go_on(self) -> None:
        while self._ordered_away:
            del self.servers[self._ordered_away.pop()]
        for server in self.servers.values():
            if server["state"] == "building":
                server |= {"state": "running", "id": f"i-{next(self._ids)}"}


class ExampleRig(ProviderRig):
    """The example of the page, as it is printed there."""

    def __init__(self) -> None:
        super().__init__()
        self.cloud = ServerCloud()

    @contextlib.asynccontextmanager
    async def opened(self) -> AsyncIterator[None]:
        names: dict[str, Any] = {"__name__": "example"}
        exec(page_block("python"), names)  # noqa: S102  our own page
        self.world.instance_type(provider="example")
        async with self.cloud.serving() as url:
            self.world.make_role = partial(self._role, partial(names["ExampleCloud"], url, "here"))
            yield

    def machines(self) -> list[str]:
        return sorted(self.cloud.servers)

    def add_strangers(self, name: str) -> None:
        self.cloud.add(name, {})
        self.cloud.add("of-another-cluster", {"cluster": "there", "nodeclaim": "uid-0"})
        self.cloud.add("control-plane", {"cluster": "here"})

    def delete_by_hand(self, name: str) -> None:
        self.cloud.servers[name]["state"] = "deleting"

    def requests(self) -> Iterable[tuple[str, str]]:
        return (*super().requests(), *self.cloud.requests)

    def disturb(self, before: Disturbance, after: Disturbance) -> None:
        super().disturb(before, after)
        self.cloud.before, self.cloud.after = before, after

    def _role(self, make: Any, **parts: Any) -> Launcher:
        self.provider = make()
        self.provider.list_seconds = 0.02
        return Launcher(self.provider, **parts)
