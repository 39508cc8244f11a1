"""The operator's memory while tenants come and go: on a real server, or for an hour on the virtual clock."""

import asyncio
import multiprocessing
import os
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from random import Random

import msgspec

from dra_apiserver.server import MemoryServer
from dra_bench import visitors, world
from dra_bench.full_size import replica
from dra_bench.load import PLURALS, Load
from dra_bench.processes import anonymous_mib
from dra_bench.report import Say, Table
from dra_bench.visitors import Visitors
from dra_controlplane.client import path_of
from dra_controlplane.installation import DEVELOPMENT, install
from dra_controlplane.server import ControlPlane
from dra_operator.host import OperatorHost
from dra_soak.claim_controller import ClaimController
from dra_soak.network import Network
from dra_soak.replica import Replica
from dra_soak.stored import Stored
from dra_soak.virtual_loop import VirtualLoop

NODES = 500
MINUTES = 60
PAUSE_SECONDS = 10.0
"""Between two tenants: one pod a second."""
NOW = {"propagationPolicy": "Background"}
PARTS = 6
"""Growth counts from the end of the first: of an hour, ten minutes."""


class Churn(msgspec.Struct, frozen=True, kw_only=True):
    """The most anonymous memory in each sixth of the time, in MiB."""

    server: str
    nodes: int
    minutes: int
    pods: int
    mib: list[float]


class VirtualSite:
    """One replica with the default roles, on the server in memory, which has the claim controller."""

    def __init__(self, nodes: int, **environment: str) -> None:
        self.loop = VirtualLoop()
        self.stored = Stored(MemoryServer(self.loop.wall_time), self.loop.wall_time)
        ClaimController(self.stored, partial(self.loop.call_later, 0.01))
        network = Network(self.stored.server, self.loop)
        for one in world.cluster(nodes):
            self.stored.put(one)
        environment["DRA_ROLES"] = "scheduler,binder,nodeclaims,podgroups"
        self.replica = Replica(network, "only", Random(0), environment)
        self.visitors = Visitors(self.stored.put, self._delete)

    def _delete(self, raw: world.Json) -> None:
        if raw["kind"] == "Namespace":
            for event in list(self.stored.of("Event").values()):
                self.stored.delete(event)
        self.stored.delete(raw)


def measure_real(say: Say, size: int = NODES, minutes: int = MINUTES) -> list[Churn]:
    """Measure the operator's process; this takes as long as it says."""
    with ControlPlane() as plane:
        api = plane.client()
        install(api, DEVELOPMENT)
        asyncio.run(_create_nodes(plane, size))

        def delete(raw: world.Json) -> None:
            meta = raw["metadata"]
            api.request("DELETE", path_of(PLURALS[raw["kind"]], meta["name"], namespace=meta.get("namespace")), NOW)

        with replica(plane, "churn") as running:
            running.run()
            guests, mib = Visitors(api.create, delete), list[float]()
            started = time.monotonic()
            for due in _steps(guests, minutes, partial(anonymous_mib, running.pid), mib, say):
                time.sleep(max(started + due - time.monotonic(), 0.0))
    return [Churn(server="real", nodes=size, minutes=minutes, pods=guests.count * visitors.PODS, mib=mib)]


def measure_virtual(say: Say, size: int = NODES, minutes: int = MINUTES) -> list[Churn]:
    """Measure a new process that has the operator without Kopf, and the server too."""
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        return [pool.submit(_play, size, minutes).result()]


def _play(nodes: int, minutes: int) -> Churn:
    site, mib = VirtualSite(nodes), list[float]()

    async def story() -> None:
        OperatorHost().collect_seldom()
        site.replica.start()
        await asyncio.sleep(1)
        OperatorHost().settle_memory()
        collecting = asyncio.create_task(OperatorHost().collect_garbage())
        for due in _steps(site.visitors, minutes, partial(anonymous_mib, os.getpid()), mib, lambda _: None):
            await asyncio.sleep(due - site.loop.time())
        collecting.cancel()

    site.loop.run(story())
    if site.replica.failures:
        raise RuntimeError(site.replica.failures[0])
    pods = site.visitors.count * visitors.PODS
    return Churn(server="in memory, virtual clock", nodes=nodes, minutes=minutes, pods=pods, mib=mib)


def _steps(guests: Visitors, minutes: int, look: Callable[[], float], mib: list[float], say: Say) -> Iterator[float]:
    """Admit one tenant after the other, and yield the second at which the next one is due."""
    for _ in range(PARTS):
        most = 0.0
        for _ in range(round(minutes * 60 / PARTS / PAUSE_SECONDS)):
            guests.admit()
            yield guests.count * PAUSE_SECONDS
            most = max(most, look())
        mib.append(most)
        say(f"{mib[-1]:.1f} MiB after {guests.count} tenants")


async def _create_nodes(plane: ControlPlane, nodes: int) -> None:
    async with Load(plane) as load:
        await load.create(world.cluster(nodes))


def table(results: Sequence[Churn]) -> Table:
    """Return the one row."""
    columns = ("server", "nodes", "minutes", "pods", "most MiB in each sixth", "growth after the first")
    return Table(columns, tuple(map(_row, results)))


def _row(one: Churn) -> tuple[str, ...]:
    series, growth = ", ".join(f"{mib:.1f}" for mib in one.mib), one.mib[-1] / one.mib[0] - 1
    return one.server, f"{one.nodes:,}", str(one.minutes), f"{one.pods:,}", series, f"{100 * growth:.1f} %"
