"""What one of four shards needs, against one scheduler for the same cluster. Each is measured in its own process.

`python -m dra_bench.shard_costs NODES [SHARD]` is such a process. It is given the JSON that the API server would send,
and takes it in with the operator's intake, cache and loop. Kopf and HTTP are left out.
"""

import gc
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from itertools import islice
from unittest.mock import Mock

import msgspec
import orjson

from dra_bench import world
from dra_bench.processes import cost
from dra_bench.report import Say, Table
from dra_builders import manifests
from dra_loop.bare_loop import BareLoop
from dra_operator.roles.binder.view import ClusterView
from dra_operator.watch.cache import Cache
from dra_operator.watch.intake import BadInput, Intake
from dra_operator.watch.kopf_settings import CHUNK
from dra_operator.watch.session import take_page
from dra_operator.watch.shard_intake import ShardIntake
from dra_operator.watch.watches import Watches
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import DEFAULT_SCHEDULER_NAME, DEFAULT_SCHEDULER_NAMES, Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, SHARD_LABEL, Shard
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import KubernetesObject

Json = world.Json
NODES = 5_000
SHARDS = (DEFAULT_SHARD, "b", "c", "d")
PODS, DAEMONS, WITH_DEVICE, NEW = 30, 3, 6, 2
"""For each node: its running pods, those of DaemonSets and those with a GPU among them, and the pods to decide."""
SIZES = 8
"""The new pods ask for so many different amounts of CPU."""
NOW = 1.8e9


class ShardCost(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Of one process. `mib` is without the `idle_mib` that it has before the first object. Times are CPU time."""

    shard: str
    nodes: int
    pods: int
    idle_mib: float
    mib: float
    start_seconds: float
    decided: int
    decision_seconds: float
    dropped_microseconds: float


def measure(say: Say, size: int = NODES) -> list[ShardCost]:
    """Measure the whole cluster, and then each shard."""
    found = []
    for shard in ("", *SHARDS):
        command = [sys.executable, "-m", __name__, str(size), shard]
        answer = subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout
        found.append(msgspec.json.decode(answer, type=ShardCost))
        say(f"{shard or 'no shards'}: {found[-1].mib:.0f} MiB, {found[-1].decision_seconds:.2f} s")
    return found


def table(results: Sequence[ShardCost]) -> Table:
    """Return a row for each process, with its part of the first one's figures."""

    def part(one: ShardCost, figure: Callable[[ShardCost], float], digits: int) -> str:
        share = "" if one is results[0] else f" ({figure(one) / figure(results[0]):.0%})"
        return f"{figure(one):,.{digits}f}{share}"

    columns = ("shard", "nodes", "pods kept", "MiB for objects", "MiB in all", "seconds to take in")
    rows = (
        (
            one.shard or "no shards",
            f"{one.nodes:,}",
            f"{one.pods:,}",
            part(one, lambda of: of.mib, 0),
            part(one, lambda of: of.mib + of.idle_mib, 0),
            part(one, lambda of: of.start_seconds, 1),
            f"{one.decided:,}",
            part(one, lambda of: of.decision_seconds, 2),
            f"{one.dropped_microseconds:.0f}" if one.shard else "",
        )
        for one in results
    )
    return Table((*columns, "new pods", "seconds to decide", "µs to drop an event"), tuple(rows))


def _in_shard(value: Json, node: int) -> Json:
    if (shard := SHARDS[node % len(SHARDS)]) != DEFAULT_SHARD:
        value["metadata"]["labels"] = {**value["metadata"].get("labels", {}), SHARD_LABEL: shard}
    return value


def _name(node: int, place: int) -> str:
    return f"training-job-{node:05d}-worker-{place:02d}"


def _uid(kind: int, node: int, place: int) -> str:
    return f"{kind:08x}-0000-4000-8000-{node * 100 + place:012x}"


def _job(node: int) -> Json:
    metadata = {"name": f"training-job-{node:05d}", "namespace": world.NAMESPACE, "uid": _uid(4, node, 0)}
    return _in_shard({"metadata": metadata}, node)


def _pod(node: int, place: int) -> Json:
    pod = world.running_pod(node * PODS + place, world.node_name(node))
    pod["metadata"] |= {"name": _name(node, place), "uid": _uid(0, node, place)}
    pod["status"] = {"phase": "Running"}
    if place >= PODS - DAEMONS:
        return pod
    pod["spec"]["schedulerName"] = DEFAULT_SCHEDULER_NAME
    job = {name: _job(node)["metadata"][name] for name in ("name", "uid")}
    pod["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "controller": True, **job}]
    if place < WITH_DEVICE:
        pod["spec"]["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": world.TEMPLATE}]
        pod["status"]["resourceClaimStatuses"] = [{"name": "gpu", "resourceClaimName": _name(node, place)}]
    return _in_shard(pod, node)


def _of_pod(kind: int, node: int, place: int) -> tuple[Json, Json]:
    """Return the metadata of an object that the pod owns, and the pod's allocation."""
    name, home = _name(node, place), world.node_name(node)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": _uid(0, node, place), "controller": True}
    metadata = {"name": name, "namespace": world.NAMESPACE, "uid": _uid(kind, node, place), "ownerReferences": [owner]}
    result = manifests.result("gpu", driver=world.DRIVER, pool_name=home, device_name=f"gpu-{place}")
    return metadata, manifests.allocation(home, result)


def _claim(node: int, place: int) -> Json:
    metadata, allocation = _of_pod(1, node, place)
    user = {"resource": "pods", "name": metadata["name"], "uid": _uid(0, node, place)}
    claim = manifests.claim("", manifests.request("gpu", world.CLASS))
    return {**claim, "metadata": metadata, "status": {"allocation": allocation, "reservedFor": [user]}}


def _request(node: int, place: int) -> Json:
    metadata, allocation = _of_pod(2, node, place)
    spec = {"podName": metadata["name"], "podUID": _uid(0, node, place), "selectedNode": world.node_name(node)}
    spec["resourceClaimAllocations"] = [{"name": "gpu", "allocation": allocation}]
    return {"metadata": metadata, "spec": spec, "status": {"phase": "Succeeded"}}


def _new_pod(node: int, place: int) -> Json:
    pod = world.pod(node * NEW + place, DEFAULT_SCHEDULER_NAME, "extended")
    pod["metadata"] |= {"uid": _uid(3, node, place), "resourceVersion": "2"}
    pod["spec"]["containers"][0]["resources"]["requests"]["cpu"] = str(1 + node // len(SHARDS) % SIZES)
    return _in_shard(pod, node)


def _lists(nodes: int, shard: Shard | None) -> dict[type, Iterator[Json]]:
    """Return the objects by kind, in the order in which a shard lists them."""

    def each(build: Callable[[int, int], Json], count: int) -> Iterator[Json]:
        return (build(node, place) for node in range(nodes) for place in range(count))

    labelled = (_in_shard(world.node(number), number) for number in range(nodes))
    return {
        DeviceClass: iter([world.device_class()]),
        Node: (one for one in labelled if shard is None or shard.has(one["metadata"]["labels"])),
        ResourceSlice: map(world.resource_slice, range(nodes)),
        BatchJob: map(_job, range(nodes)),
        Pod: each(_pod, PODS),
        BindRequest: each(_request, WITH_DEVICE),
        ResourceClaim: each(_claim, WITH_DEVICE),
    }


class _Process:
    """The parts of the role scheduler that keep objects."""

    def __init__(self, shard: Shard | None) -> None:
        self.cache, self.loop = Cache(), BareLoop(now=NOW, leads=False)
        self.watches = Watches(time.monotonic, lambda *_: None)
        view = ClusterView(self.cache, scheduler_names=DEFAULT_SCHEDULER_NAMES, progress=int, clock=time.monotonic)
        parts = self.cache, self.watches, BadInput(Mock()), (view, self)
        scope = shard and ShardScope(shard, DEFAULT_SCHEDULER_NAMES)
        self.intake = Intake(*parts) if scope is None else ShardIntake(*parts, api=Mock(), scope=scope)

    def changed(self, value: KubernetesObject) -> None:
        self.loop.put(value)

    def removed(self, value: KubernetesObject) -> None:
        raise AssertionError(value)

    def take_list(self, kind: type, items: Iterator[Json]) -> float:
        """Return the seconds, without those for making up the objects."""
        watch, seconds, is_first = self.watches[kind], 0.0, True
        watch.take_entries = lambda entries: self.intake.take_entries(kind, entries)
        if watch.drops is None:
            watch.take_values = lambda values: self.intake.take_values(kind, values)
        while page := list(islice(items, CHUNK)):
            for one in page:
                one["metadata"] = {"uid": one["metadata"]["name"], **one["metadata"], "resourceVersion": "1"}
            content = orjson.dumps({"metadata": {"resourceVersion": "1", "continue": "more"}, "items": page})
            began = time.process_time()
            take_page(watch, content, first=is_first)
            seconds, is_first = seconds + time.process_time() - began, False
        take_page(watch, b'{"metadata": {"resourceVersion": "1"}}', first=False)
        return seconds

    def decide(self) -> int:
        """Return how many pods were placed."""
        self.loop.lead()
        placed = 0
        while assignments := self.loop.decide().assignments:
            for one in assignments:
                self.loop.answer(one.pod)
                placed += 1
        return placed

    def time_to_drop(self, nodes: int) -> float:
        """Return the microseconds for an event of a running pod of another shard."""
        if (drops := self.watches[Pod].drops) is None:
            return 0.0
        others = (node for node in range(nodes) if self.cache.get(Node, ("", world.node_name(node))) is None)
        lines = [orjson.dumps({"type": "MODIFIED", "object": _pod(node, 0)}) for node in others]
        began = time.process_time()
        assert all(map(drops, lines))
        return (time.process_time() - began) / len(lines) * 1e6


def _measured(nodes: int, name: str) -> ShardCost:
    shard = Shard(name) if name else None
    process = _Process(shard)
    idle = cost(os.getpid()).peak_mib
    start = sum(process.take_list(kind, items) for kind, items in _lists(nodes, shard).items())
    for node in range(nodes):
        for place in range(NEW):
            process.intake.observe(Pod, "ADDED", _new_pod(node, place))
    began = time.process_time()
    decided = process.decide()
    seconds = time.process_time() - began
    assert decided == NEW * process.cache.count(Node)
    return ShardCost(
        shard=name,
        nodes=process.cache.count(Node),
        pods=process.cache.count(Pod),
        idle_mib=idle,
        mib=cost(os.getpid()).peak_mib - idle,
        start_seconds=start,
        decided=decided,
        decision_seconds=seconds,
        dropped_microseconds=process.time_to_drop(nodes),
    )


def main(nodes: int, name: str) -> None:
    """Print the figures. A first, tiny cluster pays what only the first decision costs, such as CEL's grammar."""
    gc.disable()
    _measured(1, "")
    sys.stdout.buffer.write(msgspec.json.encode(_measured(nodes, name)))


if __name__ == "__main__":
    main(int(sys.argv[1]), "".join(sys.argv[2:]))
