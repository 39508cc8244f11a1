"""The shards a, b and default with the roles that they share, for tests that tell each step themselves."""

import asyncio
from collections.abc import Awaitable, Callable
from random import Random

from dra_apiserver.server import MemoryServer
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import GPU, NAMESPACE, classes, manifest, node_objects
from dra_kube.api import MERGE_PATCH, Json
from dra_scheduling.model.shards import SHARD_LABEL
from dra_soak.network import Network
from dra_soak.replica import Replica
from dra_soak.small_site import STEADY
from dra_soak.virtual_loop import VirtualLoop

SHARDS = ("a", "b", "default")


def shard_labels(shard: str) -> Json:
    return {} if shard == "default" else {SHARD_LABEL: shard}


class ShardedSite:
    """Each shard starts with a node of its name. Nobody but the operator and the test writes."""

    def __init__(self, seed: int = 0, gpus: int = 2, **environment: str) -> None:
        self.loop, self.dice = VirtualLoop(), Random(seed)
        self.server = MemoryServer(self.loop.wall_time)
        self.network = Network(self.server, self.loop)
        for one in classes():
            self.server.put(one)
        for name in SHARDS:
            self.add_node(name, name, gpus)
        roles = {name: {"DRA_ROLES": "scheduler", "DRA_SHARD": name} for name in SHARDS}
        roles["binder"] = {"DRA_ROLES": "binder"}
        self.replicas = {
            name: Replica(self.network, name, self.dice, STEADY | own | environment) for name, own in roles.items()
        }

    def run(self, story: Callable[["ShardedSite"], Awaitable[None]]) -> None:
        """Start the replicas, and play the story once they lead."""

        async def whole() -> None:
            for one in self.replicas.values():
                one.start()
            await asyncio.sleep(3)
            await story(self)

        self.loop.run(whole())
        failures = [line for one in self.replicas.values() for line in one.failures]
        assert not failures, failures[0]

    def add_node(self, name: str, shard: str, gpus: int = 2) -> None:
        node, *slices = node_objects(NodeSet(name=name, gpus=gpus, has_dra=True, rack=0))
        node["metadata"]["labels"] |= shard_labels(shard)
        for one in (*slices, node):
            self.server.put(one)

    def add_pod(self, name: str, shard: str, gpus: int = 1, cpu: int = 0, meta: Json | None = None, **spec) -> None:
        limits = {key: str(amount) for key, amount in ((GPU, gpus), ("cpu", cpu)) if amount}
        container = {"name": "main", "image": "x", "resources": {"limits": limits}}
        metadata = {**(meta or {}), "labels": (meta or {}).get("labels", {}) | shard_labels(shard)}
        pod = manifest("v1", "Pod", name, metadata, spec={"schedulerName": "dra-scheduler", **spec})
        pod["spec"]["containers"] = [container]
        self.server.call("POST", f"/api/v1/namespaces/{NAMESPACE}/pods", pod)

    def move(self, path: str, shard: str) -> None:
        """Give an object the label of another shard."""
        labels = {SHARD_LABEL: shard_labels(shard).get(SHARD_LABEL)}
        self.server.call("PATCH", path, {"metadata": {"labels": labels}}, MERGE_PATCH)

    def remove_pod(self, name: str) -> None:
        """Delete it at once, with its claims, as kubelet and the claim controller would."""
        for (_, claim), one in list(self.server.objects("resourceclaims").items()):
            if [owner["name"] for owner in one["metadata"].get("ownerReferences", ())] == [name]:
                path = f"/apis/resource.k8s.io/v1/namespaces/{NAMESPACE}/resourceclaims/{claim}"
                self.server.call("PATCH", path, {"metadata": {"finalizers": None}}, MERGE_PATCH)
        self.server.call("DELETE", f"/api/v1/namespaces/{NAMESPACE}/pods/{name}", {"gracePeriodSeconds": 0})

    def places(self) -> dict[str, str]:
        """The node of each pod, empty if it waits, and `evicted` if it is being deleted."""
        return {
            name: "evicted" if one["metadata"].get("deletionTimestamp") else one["spec"].get("nodeName", "")
            for (_, name), one in self.server.objects("pods").items()
        }

    def devices(self) -> list[str]:
        """The devices of all allocated claims, sorted."""
        claims = self.server.objects("resourceclaims").values()
        allocations = filter(None, (one.get("status", {}).get("allocation") for one in claims))
        return sorted(f"{one['pool']}/{one['device']}" for some in allocations for one in some["devices"]["results"])

    def kept(self, shard: str, kind: type) -> set[str]:
        """The names of the objects of a kind that a shard has in memory."""
        return {one.metadata.name for one in self.replicas[shard].runtime.cache.values(kind)}
