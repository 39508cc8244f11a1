"""Gangs, reclaim and repairs on a real server, from the creation of a Job or pod to the last Binding."""

import asyncio
import time
from collections.abc import Sequence
from statistics import median

import msgspec

from dra_bench import binds, world
from dra_bench.load import Load
from dra_bench.report import Say, Table, is_chosen
from dra_builders.gpu_worlds import queue
from dra_builders.shorthand import Json, merged
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import BASE, DEVELOPMENT, apply_rights, install
from dra_controlplane.server import ControlPlane

GANG_ROWS = {"gangs-extended": "extended", "gangs-template": "template"}
GANG_NODES = 125
RECLAIM_ROW = "reclaim-one"
RECLAIMERS = 3
REPAIR_ROW = "repair-one"
REPAIR_NODES, GANG, WAITING, REPAIRS = 25, 8, 500, 5


class Reclaimed(msgspec.Struct, frozen=True):
    """Seconds by the clock for each of some pods that come one after the other."""

    nodes: int
    seconds: tuple[float, ...]


class Repaired(Reclaimed, frozen=True):
    """Seconds from the creation of each replacement to its Binding."""


def measure_gangs(say: Say, rows: Sequence[str] = tuple(GANG_ROWS), size: int = GANG_NODES) -> list[binds.Binds]:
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


def measure_repair(say: Say, rows: Sequence[str] = (), size: int = REPAIR_NODES) -> list[Repaired]:
    """Replace members of a gang on nodes that join, while `size` nodes are full and jobs of a higher priority wait."""
    if not is_chosen(REPAIR_ROW, rows):
        return []
    with ControlPlane() as plane:
        install(plane.client(), BASE)
        apply_rights(plane.client(), DEVELOPMENT)
        with binds.operator(plane, "dra-operator", "dra-scheduler", DRA_GPU=world.CLASS) as running:
            running.run()
            return [Repaired(size, asyncio.run(_repair(plane, size, say)))]


async def _repair(plane: ControlPlane, nodes: int, say: Say) -> tuple[float, ...]:
    api, devices, seconds = plane.client(), nodes * world.DEVICES, []
    async with Load(plane) as load, load.bound_pods() as bound:
        await load.create([world.namespace(), queue("other", {"quota": devices + WAITING}), queue("own", {})])
        await load.create([world.device_class(), world.claim_template()])
        owner = _add_gang(api)
        await load.create(one for number in range(GANG) for one in _small_node(nodes + number))
        await load.create(_member(number, owner) for number in range(GANG))
        await bound.until(GANG, binds.WITHIN_SECONDS)
        await load.create(one for number in range(nodes) for one in (world.node(number), world.resource_slice(number)))
        # They must not evict the gang, which is above its quota and so last in the order of queues.
        rival = {"spec": {"priorityClassName": "urgent"}}
        await load.create(merged(_pod(number, "other"), rival) for number in range(devices + WAITING))
        await bound.until(GANG + devices, binds.WITHIN_SECONDS)
        say(f"{devices} pods run, and {WAITING} wait")
        for number in range(REPAIRS):
            await asyncio.sleep(binds.SETTLE_SECONDS)
            _lose_member(api, _member(number, owner)["metadata"]["name"])
            await asyncio.sleep(binds.SETTLE_SECONDS)
            replacement = _member(GANG + number, owner)
            await load.create([replacement])
            await asyncio.sleep(binds.SETTLE_SECONDS)
            # A node that joined before the replacement would go to a waiting pod.
            started = time.monotonic()
            await load.create(_small_node(nodes + GANG + number))
            await bound.until(GANG + devices + number + 1, binds.WITHIN_SECONDS)
            seconds.append(bound.times[replacement["metadata"]["name"].encode()] - started)
    return tuple(seconds)


def _add_gang(api: ApiClient) -> Json:
    """Create the group, and an owner whose controller does not run; return the reference to that."""
    meta = {"name": "gang", "namespace": world.NAMESPACE}
    urgent = {"metadata": {"name": "urgent"}, "value": 90, "preemptionPolicy": "Never"}
    api.create({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", **urgent})
    spec = {"minMember": GANG, "queue": "own"}
    api.create({"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": meta, "spec": spec})
    template = {"metadata": {"labels": {"of": "gang"}}, "spec": {"containers": [{"name": "main", "image": "none"}]}}
    owner = {"apiVersion": "v1", "kind": "ReplicationController"}
    made = api.create({**owner, "metadata": meta, "spec": {"replicas": GANG, "template": template}})
    return {**owner, "name": "gang", "uid": made["metadata"]["uid"], "controller": True}


def _member(number: int, owner: Json) -> Json:
    meta = {"annotations": {"pod-group-name": "gang"}, "ownerReferences": [owner]}
    return merged(world.pod(number, "dra-scheduler", "template"), {"metadata": meta})


def _small_node(number: int) -> tuple[Json, Json]:
    published = world.resource_slice(number)
    del published["spec"]["devices"][1:]
    return world.node(number), published


def _lose_member(api: ApiClient, name: str) -> None:
    """Taint the member's device, so that Kubernetes deletes the pod."""
    node = api.get("v1/pods", name, namespace=world.NAMESPACE)["spec"]["nodeName"]
    published = api.get("resource.k8s.io/v1/resourceslices", f"{node}-gpus")
    published["spec"]["devices"][0]["taints"] = [{"key": "gpu.nvidia.com/xid", "effect": "NoExecute"}]
    api.put(published)


def repair_table(results: Sequence[Repaired]) -> Table:
    """Return one row a cluster."""
    rows = (
        (f"{one.nodes * world.DEVICES:,}", f"{WAITING:,}", f"{median(one.seconds):.2f}", f"{max(one.seconds):.2f}")
        for one in results
    )
    return Table(("running pods", "waiting pods", "median, s", f"slowest of {REPAIRS}, s"), tuple(rows))
