"""Two replicas beside one node."""

import asyncio

from dra_soak.story_site import StorySite


class SmallSite(StorySite):
    """The first replica leads."""

    def __init__(self, seed: int = 0, gpus: int = 4, **environment: str) -> None:
        super().__init__(seed)
        self.put_node("node", gpus, {})
        self.replicas = [self.new_replica(name, environment) for name in "ab"]

    async def start(self) -> None:
        for one in self.replicas:
            one.start()
            await asyncio.sleep(1)

    def add_pod(self, name: str, gpus: int = 1, **spec: object) -> None:
        self.put_pod(name, gpus, 0, {}, spec)

    def devices(self) -> list[str]:
        """The devices of all allocated claims, sorted."""
        return sorted(one["device"] for one in self.allocated())
