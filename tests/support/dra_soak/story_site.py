"""An API server and replicas without a world around them: for tests that tell each step themselves."""

from collections.abc import Awaitable, Callable
from random import Random
from typing import Self

from dra_apiserver.server import MemoryServer
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import GPU, NAMESPACE, classes, manifest, node_objects
from dra_kube.api import MERGE_PATCH, Json
from dra_scheduling.basics.times import time_of
from dra_soak.kubelet import started
from dra_soak.network import Network
from dra_soak.replica import Replica
from dra_soak.stored import STRATEGIC_PATCH
from dra_soak.virtual_loop import VirtualLoop

STEADY = {"DRA_BACKGROUND_SEARCHES": "false"}
"""A story counts seconds, so no dice may delay a search."""


class StorySite:
    """Nobody but the operator and the test writes: a pod that is deleted stays until the test lets it go."""

    def __init__(self, seed: int) -> None:
        self.loop, self.dice = VirtualLoop(), Random(seed)
        self.server = MemoryServer(self.loop.wall_time)
        self.network = Network(self.server, self.loop)
        self._made: list[Replica] = []
        for one in classes():
            self.server.put(one)

    def new_replica(self, name: str, environment: dict[str, str]) -> Replica:
        """Return a replica that is not started. A failure in it fails the story."""
        self._made.append(Replica(self.network, name, self.dice, STEADY | environment))
        return self._made[-1]

    async def start(self) -> None:
        """Start the replicas, and return once they lead."""
        raise NotImplementedError

    def run(self, story: Callable[[Self], Awaitable[None]]) -> None:
        async def whole() -> None:
            await self.start()
            await story(self)

        self.loop.run(whole())
        failures = [line for one in self._made for line in one.failures]
        assert not failures, failures[0]

    def put_node(self, name: str, gpus: int, labels: Json, *, has_dra: bool = True) -> None:
        node, *slices = node_objects(NodeSet(name=name, gpus=gpus, has_dra=has_dra, rack=0))
        node["metadata"]["labels"] |= labels
        for one in (node, *slices):
            self.server.put(one)

    def put_pod(self, name: str, gpus: int, cpu: int, metadata: Json, spec: Json) -> None:
        limits = {key: str(amount) for key, amount in ((GPU, gpus), ("cpu", cpu)) if amount}
        container = {"name": "main", "image": "x", "resources": {"limits": limits}}
        spec = {"schedulerName": "dra-scheduler", **spec, "containers": [container]}
        self.server.call(
            "POST", f"/api/v1/namespaces/{NAMESPACE}/pods", manifest("v1", "Pod", name, metadata, spec=spec)
        )

    def start_pod(self, name: str) -> None:
        """Report that its container runs."""
        pod = self.server.objects("pods")[NAMESPACE, name]
        status = started(pod, time_of(self.loop.wall_time()))
        self.server.call("PATCH", f"{self.server.path_of(pod)}/status", {"status": status}, STRATEGIC_PATCH)

    def remove_pod(self, name: str) -> None:
        """Delete it at once, with its claims, as kubelet and the claim controller would."""
        for (_, claim), one in list(self.server.objects("resourceclaims").items()):
            if [owner["name"] for owner in one["metadata"].get("ownerReferences", ())] == [name]:
                path = f"/apis/resource.k8s.io/v1/namespaces/{NAMESPACE}/resourceclaims/{claim}"
                self.server.call("PATCH", path, {"metadata": {"finalizers": None}}, MERGE_PATCH)
        self.server.call("DELETE", f"/api/v1/namespaces/{NAMESPACE}/pods/{name}", {"gracePeriodSeconds": 0})

    def bound(self) -> set[str]:
        return {name for (_, name), one in self.server.objects("pods").items() if one["spec"].get("nodeName")}

    def allocated(self) -> list[Json]:
        """The results of all allocated claims."""
        claims = self.server.objects("resourceclaims").values()
        allocations = filter(None, (one.get("status", {}).get("allocation") for one in claims))
        return [one for some in allocations for one in some["devices"]["results"]]
