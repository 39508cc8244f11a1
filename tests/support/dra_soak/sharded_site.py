"""The shards a, b and default with the roles that they share."""

import asyncio

from dra_kube.api import MERGE_PATCH, Json
from dra_scheduling.model.shards import SHARD_LABEL
from dra_soak.story_site import StorySite

SHARDS = ("a", "b", "default")


def shard_labels(shard: str) -> Json:
    return {} if shard == "default" else {SHARD_LABEL: shard}


class ShardedSite(StorySite):
    """Each shard starts with a node of its name."""

    def __init__(self, seed: int = 0, gpus: int = 2, **environment: str) -> None:
        super().__init__(seed)
        for name in SHARDS:
            self.add_node(name, name, gpus)
        roles = {name: {"DRA_ROLES": "scheduler", "DRA_SHARD": name} for name in SHARDS}
        roles["binder"] = {"DRA_ROLES": "binder"}
        self.replicas = {name: self.new_replica(name, own | environment) for name, own in roles.items()}

    async def start(self) -> None:
        for one in self.replicas.values():
            one.start()
        await asyncio.sleep(3)

    def add_node(self, name: str, shard: str, gpus: int = 2, *, has_dra: bool = True) -> None:
        self.put_node(name, gpus, shard_labels(shard), has_dra=has_dra)

    def add_pod(self, name: str, shard: str, gpus: int = 1, cpu: int = 0, meta: Json | None = None, **spec) -> None:
        meta = meta or {}
        self.put_pod(name, gpus, cpu, {**meta, "labels": meta.get("labels", {}) | shard_labels(shard)}, spec)

    def move(self, path: str, shard: str) -> None:
        """Give an object the label of another shard."""
        labels = {SHARD_LABEL: shard_labels(shard).get(SHARD_LABEL)}
        self.server.call("PATCH", path, {"metadata": {"labels": labels}}, MERGE_PATCH)

    def places(self) -> dict[str, str]:
        """The node of each pod, empty if it waits, and `evicted` if it is being deleted."""
        return {
            name: "evicted" if one["metadata"].get("deletionTimestamp") else one["spec"].get("nodeName", "")
            for (_, name), one in self.server.objects("pods").items()
        }

    def devices(self) -> list[str]:
        """The devices of all allocated claims, sorted."""
        return sorted(f"{one['pool']}/{one['device']}" for one in self.allocated())

    def kept(self, shard: str, kind: type) -> set[str]:
        """The names of the objects of a kind that a shard has in memory."""
        return {one.metadata.name for one in self.replicas[shard].runtime.cache.values(kind)}
