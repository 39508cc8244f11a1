"""Gangs and reclaim on a real server, from the creation of a Job or pod to the last Binding."""

import asyncio
import time
from collections.abc import Sequence

import msgspec

from dra_bench import binds, world
from dra_bench.load import Load
from dra_bench.report import Say, Table, is_chosen
from dra_builders.gpu_worlds import queue
from dra_builders.shorthand import Json, merged
from dra_controlplane.installation import BASE, DEVELOPMENT, apply_rights, install
from dra_controlplane.server import ControlPlane

GANG_ROWS = {"gangs-extended": "extended", "gangs-template": "template"}
GANG_NODES = 125
RECLAIM_ROW = "reclaim-one"
RECLAIMERS = 3


class Reclaimed(msgspec.Struct, frozen=True):
    """Seconds by the clock for each of some pods that come one after the other."""

    nodes: int
    seconds: tuple[float, ...]


def measure_gangs(say: Say, rows: Sequence[str] = ("gangs-extended",), size: int = GANG_NODES) -> list[binds.Binds]:
    """Measure one Job of 8 pods for each of `size` nodes, with kube-scheduler and with the operator."""
    kinds = [kind for name, kind in GANG_ROWS.items() if is_chosen(name, rows)]
    workloads = [binds.Workload(kind, size * world.DEVICES, size, gang=world.DEVICES) for kind in kinds]
    return binds.measure(say, workloads)


def measure_reclaim(say: Say, rows: Sequence[str] = (), size: int = binds.NODES) -> list[Reclaimed]:
    """Fill `size` nodes from a queue without quota, and let pods of another queue reclaim one device each."""
    if not is_chosen(RECLAIM_ROW, rows):
        return []
    with ControlPlane() as plane:
        install(plane.client(), BASE)
        apply_rights(plane.client(), DEVELOPMENT)
        with binds.operator(plane, "dra-operator", "dra-scheduler", DRA_GPU=world.CLASS) as running:
            running.run()
            return [Reclaimed(size, asyncio.run(_reclaim(plane, size, say)))]


async def _reclaim(plane: ControlPlane, nodes: int, say: Say) -> tuple[float, ...]:
    devices, seconds = nodes * world.DEVICES, []
    async with Load(plane) as load, load.bound_pods() as bound:
        await load.create([world.namespace(), queue("other", {}), queue("own", {"quota": devices})])
        await load.create(world.cluster(nodes))
        await load.create(_pod(number, "other") for number in range(devices))
        await bound.until(devices, binds.WITHIN_SECONDS)
        say(f"{devices} pods run")
        for number in range(devices, devices + RECLAIMERS):
            await asyncio.sleep(binds.SETTLE_SECONDS)
            started = time.monotonic()
            await load.create([_pod(number, "own")])
            seconds.append(await bound.until(number + 1, binds.WITHIN_SECONDS) - started)
    return tuple(seconds)


def _pod(number: int, of: str) -> Json:
    return merged(world.pod(number, "dra-scheduler", "extended"), {"metadata": {"labels": {"kai.scheduler/queue": of}}})


def reclaim_table(results: Sequence[Reclaimed]) -> Table:
    """Return one row a cluster."""
    rows = (
        (f"{one.nodes * world.DEVICES:,}", *(f"{figure:.2f}" for figure in one.seconds), "KAI 13.9 s")
        for one in results
    )
    return Table(("running pods", "first, s", "second, s", "third, s", "peer"), tuple(rows))
