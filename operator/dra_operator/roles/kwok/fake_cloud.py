"""The fake cloud: a provider whose machines are nothing but the NodeClaims and nodes that speak of them."""

import asyncio
from collections.abc import Callable, Sequence

from dra_operator.api_resources import PODS
from dra_operator.providers import MachineOrder, MachineProvider, ProviderMachine
from dra_operator.providers.instances import KWOK
from dra_operator.roles.kwok.node_index import NodeIndex
from dra_operator.roles.kwok.objects import CLAIM_UID, PROVIDER, is_simulated, provider_id
from dra_operator.roles.kwok.resource_slices import Withdraw
from dra_operator.roles.kwok.writer import KwokWriter
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import BEHIND_SECONDS, Freshness, on_node
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node


class FakeProvider(MachineProvider):
    """Machines run at once. One that no NodeClaim or node speaks of yet ends with the process."""

    name = KWOK
    list_seconds = 60.0

    def __init__(self, writer: KwokWriter, *, index: NodeIndex, cache: Cache, freshness: Freshness) -> None:
        self._writer = writer
        self._index = index
        self._cache = cache
        self._freshness = freshness
        self._made: dict[str, str] = {}
        self._ended: set[str] = set()
        self._changed: Callable[[str], None] = lambda _: None

    async def create(self, order: MachineOrder) -> ProviderMachine:
        """Return the machine; its kubelet brings up the node once the NodeClaim is launched."""
        return _machine(order.name, self._claim_uid(order.name) or self._made.setdefault(order.name, order.claim_uid))

    async def get(self, name: str) -> ProviderMachine | None:
        """Return the machine."""
        uid = self._claim_uid(name)
        return _machine(name, uid) if uid else None

    async def list(self) -> Sequence[ProviderMachine]:
        """Return all machines."""
        names = {one.name for one in self._cache.of_kind(NodeClaim)} | {one.name for one in self._cache.of_kind(Node)}
        return [_machine(name, uid) for name in sorted(names | self._made.keys()) if (uid := self._claim_uid(name))]

    async def delete(self, machine: ProviderMachine, *, is_drained: bool) -> None:  # noqa: ARG002  the port's
        """Remove pods, node, slices and Lease. Raises `ApiError`."""
        name = machine.name
        if self._claim_uid(name) != machine.claim_uid:
            return
        # The watch may be behind: a node whose creation was never answered is there all the same.
        node = await self._writer.node(name)
        # Pods go as well if somebody has deleted the node under them, but not from another node of its name.
        if not node or (node.get("spec") or {}).get("providerID") == machine.provider_id:
            if not await self._freshness.has_all(PODS, on_node(name)):
                asyncio.get_running_loop().call_later(BEHIND_SECONDS, self._changed, name)
                return
            for pod in self._index.pods(name):
                await self._writer.end_pod(pod)
            if node:
                await self._writer.delete_node(name, node["metadata"]["uid"])
            await self._writer.delete_lease(name)
        for one in self._index.slices(name):
            await self._writer.withdraw(Withdraw(one))
        self._made.pop(name, None)
        if self._index.claim(name) is not None:
            self._ended.add(machine.claim_uid)

    async def watch(self, changed: Callable[[str], None]) -> None:
        """Signal what `node_changed` and `claim_gone` find."""
        self._changed = changed
        await super().watch(changed)

    def node_changed(self, node: Node) -> None:
        """Take note that a node has come, changed or gone: it may be all that there is of its machine."""
        claim, uid = self._index.claim(node.name), node.metadata.annotations.get(CLAIM_UID)
        if uid and (claim is None or claim.metadata.is_deleting or claim.metadata.uid != uid):
            self._changed(node.name)

    def claim_gone(self, claim: NodeClaim) -> None:
        """Take note that a NodeClaim is gone. Its kubelet may have registered a node at the last moment."""
        self._ended.discard(claim.metadata.uid)
        if self._claim_uid(claim.name):
            self._changed(claim.name)

    def _claim_uid(self, name: str) -> str:
        """Return for which NodeClaim the machine of that name was made, empty where there is none."""
        node = self._cache.get(Node, ObjectKey("", name))
        # Only with our mark: Karpenter's provider of the same name gives its nodes the same ids.
        if node is not None and is_simulated(node) and CLAIM_UID in node.metadata.annotations:
            return node.metadata.annotations[CLAIM_UID]
        claim = self._index.claim(name)
        if claim is not None and claim.status.provider_id == provider_id(claim):
            return "" if claim.metadata.uid in self._ended else claim.metadata.uid
        return self._made.get(name, "")


def _machine(name: str, claim_uid: str) -> ProviderMachine:
    return ProviderMachine(name=name, claim_uid=claim_uid, provider_id=f"{PROVIDER}{name}", image_id=KWOK)
