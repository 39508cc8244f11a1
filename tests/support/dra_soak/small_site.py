"""Two replicas beside one node, without a world around them: for tests that tell each step themselves."""

import asyncio
from collections.abc import Awaitable, Callable
from random import Random

from dra_apiserver.server import MemoryServer
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import GPU, NAMESPACE, classes, manifest, node_objects
from dra_soak.network import Network
from dra_soak.replica import Replica
from dra_soak.virtual_loop import VirtualLoop

STEADY = {"DRA_BACKGROUND_SEARCHES": "false"}
"""A story counts seconds, so no dice may delay a search."""


class SmallSite:
    """Nobody but the operator and the test writes: a pod that is deleted stays until the test lets it go."""

    def __init__(self, seed: int = 0, gpus: int = 4, **environment: str) -> None:
        self.loop, self.dice = VirtualLoop(), Random(seed)
        self.server = MemoryServer(self.loop.wall_time)
        self.network = Network(self.server, self.loop)
        for one in (*classes(), *node_objects(NodeSet(name="node", gpus=gpus, has_dra=True, rack=0))):
            self.server.put(one)
        self.replicas = [Replica(self.network, name, self.dice, STEADY | environment) for name in "ab"]

    def run(self, story: Callable[["SmallSite"], Awaitable[None]]) -> None:
        """Start both replicas, and play the story once one leads."""

        async def whole() -> None:
            for one in self.replicas:
                one.start()
                await asyncio.sleep(1)
            await story(self)

        self.loop.run(whole())
        failures = [line for one in self.replicas for line in one.failures]
        assert not failures, failures[0]

    def add_pod(self, name: str, gpus: int = 1, **spec: object) -> None:
        limits = {"limits": {GPU: str(gpus)}} if gpus else {}
        spec |= {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "image": "x", "resources": limits}]}
        self.server.call("POST", f"/api/v1/namespaces/{NAMESPACE}/pods", manifest("v1", "Pod", name, spec=spec))

    def bound(self) -> set[str]:
        return {name for (_, name), one in self.server.objects("pods").items() if one["spec"].get("nodeName")}

    def devices(self) -> list[str]:
        """The devices of all allocated claims, sorted."""
        allocations = (
            one.get("status", {}).get("allocation") for one in self.server.objects("resourceclaims").values()
        )
        return sorted(result["device"] for one in allocations if one for result in one["devices"]["results"])
