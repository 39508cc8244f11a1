"""Deprecated methods of `KwokWriter` and `NodeIndex`, which only old programs call."""

# ruff: noqa: ANN401  `self` is the class that inherits these methods, and imports this module
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, cast

from dra_deprecated.old_members import warn
from dra_kube.api import Json
from dra_operator.providers.writer import LaunchWriter
from dra_operator.roles.kwok.objects import provider_id
from dra_scheduling.inventory.capacity_reservations import machines_in_use
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node

if TYPE_CHECKING:
    from dra_operator.api.events import Recorder


class OldKwokWriter:
    """What `KwokWriter` had before all providers shared a launcher."""

    async def decide(self, claim: NodeClaim, labels: Mapping[str, str]) -> None:
        """Write which machine a NodeClaim gets, and that the machine has to go before it."""
        await self._launch_writer("decide").decide(claim, "kwok", labels)

    async def show(self, claim: NodeClaim, status: Json) -> None:
        """Write into the status of a NodeClaim."""
        await self._launch_writer("show").show(claim, status)

    async def delete_claim(self, claim: NodeClaim) -> None:
        """Delete the NodeClaim, and no other of its name."""
        await self._launch_writer("delete_claim").delete_claim(claim)

    async def release(self, claim: NodeClaim) -> None:
        """Let the NodeClaim go."""
        await self._launch_writer("release").release(claim)

    async def uid_of_node(self: Any, claim: NodeClaim) -> str | None:
        """Return the UID of the node that is the NodeClaim's machine, None where the server has none."""
        warn("KwokWriter", "uid_of_node", "node")
        node = await self.node(claim.name)
        wanted = provider_id(claim)
        return str(node["metadata"]["uid"]) if (node.get("spec") or {}).get("providerID") == wanted else None

    async def is_name_taken(self: Any, claim: NodeClaim) -> bool:
        """Whether the server has a node of the NodeClaim's name, whatever its machine is."""
        warn("KwokWriter", "is_name_taken", "node")
        return bool(await self.node(claim.name))

    def _launch_writer(self: Any, method: str) -> LaunchWriter:
        warn("KwokWriter", method, f"LaunchWriter.{method}", 3)
        # None of these methods records an Event, so it needs no recorder.
        return LaunchWriter(self._api, cast("Recorder", None))


class OldNodeIndex:
    """What `NodeIndex` had."""

    def machines_in_use(self: Any) -> Any:
        """Return how many machines there are of each offering."""
        warn("NodeIndex", "machines_in_use", f"{machines_in_use.__module__}.machines_in_use")
        return machines_in_use(self._cache.of_kind(NodeClaim), self._cache.of_kind(Node))
