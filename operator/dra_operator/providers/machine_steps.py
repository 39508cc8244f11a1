"""The life of the machine of a NodeClaim that a provider has taken, and the end of a machine without one."""

import math
import re
from collections import deque
from collections.abc import Collection
from dataclasses import KW_ONLY, dataclass, field

from dra_operator.api_resources import INSTANCE_TYPES
from dra_operator.host import monotonic, wall_time
from dra_operator.logs import log
from dra_operator.providers.instances import FINALIZER, NODE_UIDS_KEY, LaunchableTypes, is_decided
from dra_operator.providers.known_machines import KnownMachines
from dra_operator.providers.machine_port import (
    LaunchFailedError,
    MachineOrder,
    MachineProvider,
    ProviderError,
    ProviderMachine,
)
from dra_operator.providers.offering_choice import OfferingChoice
from dra_operator.providers.writer import LaunchWriter, is_made_for, launched_status
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import BEHIND_SECONDS, Freshness
from dra_operator.watch.inverted_index import InvertedIndex
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions import DRAINED, LAUNCHED, MACHINE_DRIFTED, TERMINATION
from dra_scheduling.nodeclaims.lifecycle import launch_timeout

MACHINE_DELETED = "MachineDeleted"
MACHINE_NOT_FOUND = "MachineNotFound"
OFFERING_GONE = "OfferingNotFound"
PENDING_SECONDS = 5.0
"""Why a launch is pending is written once it has been so for this long: most reasons pass sooner."""
NEXT_WAIT_SECONDS = 120.0
"""The same for an ordinary wait that follows another, or each stage of each machine would cost a write.

It counts anew when a NodeClaim that is no younger launches: the machine then only awaits its turn in a burst.
"""
LAST_SECONDS = 30.0
"""So long before a launch times out, an ordinary wait is written like any reason: the timeout quotes it."""
RECENT_LAUNCHES = 100
ORDINARY_WAIT = re.compile("Waiting|NotReady")

_log = log("launcher")


def may_be_removed(claim: NodeClaim) -> bool:
    """Whether the NodeClaim has no need of its machine any more."""
    return claim.metadata.is_deleting and claim.holds(DRAINED)


@dataclass(eq=False)
class MachineSteps:
    """One step at a time, each from what server and provider show, so that any may be the last before a kill.

    Steps return the seconds until the next reconcile, 0 if only news can change anything. They raise `ApiError` and
    `ProviderError`.
    """

    provider: MachineProvider
    writer: LaunchWriter
    _: KW_ONLY
    machines: KnownMachines
    choice: OfferingChoice
    types: LaunchableTypes
    cache: Cache
    freshness: Freshness
    launch_timeout_seconds: float = math.inf
    nodes: InvertedIndex[str] = field(init=False, default_factory=InvertedIndex)
    claims: InvertedIndex[str] = field(init=False, default_factory=InvertedIndex)
    """Nodes and NodeClaims by their provider ids."""

    def __post_init__(self) -> None:
        self._with_node: set[str] = set()
        """The NodeClaims whose node was seen: if it is not in the cache, it is gone."""
        self._pending: dict[str, tuple[str, float]] = {}
        """By NodeClaim, the provider's last reason and since when it has not been written."""
        self._launches: deque[tuple[float, str]] = deque(maxlen=RECENT_LAUNCHES)
        """When each was seen, and the creation timestamp of its NodeClaim."""
        self._leaving: dict[str, tuple[ProviderMachine, set[str]]] = {}
        """The machines without a NodeClaim that are being removed, and the UIDs of the nodes that they had."""

    async def of_claim(self, claim: NodeClaim) -> float:
        """Take the next step for a NodeClaim of this provider."""
        if self._nodes_of(claim.status.provider_id):
            self._with_node.add(claim.metadata.uid)
        if claim.metadata.is_deleting:
            return await self._remove(claim) if FINALIZER in claim.metadata.finalizers else 0.0
        launched = claim.condition(LAUNCHED)
        if launched is not None and launched.status == "False":
            # The role `nodeclaims` backs the offering off, and then deletes the NodeClaim.
            return 0.0
        return await (self._keep(claim) if launched is not None and launched.is_true else self._launch(claim))

    async def of_stray(self, name: str) -> bool:
        """Remove the machine of that name if the server has no NodeClaim for it; return whether that is under way."""
        machine = await self.machines.get(name)
        before, seen = self._leaving.get(name, (None, set()))
        if machine is not None and (before is None or before.claim_uid != machine.claim_uid):
            if not await self.writer.is_orphan(machine):
                # The next list brings it up again, if its NodeClaim has not been seen by then.
                self.machines.forget(name)
                self._leaving.pop(name, None)
                return False
            _log.warning("removing a machine without a NodeClaim", machine=name, provider_id=machine.provider_id)
        if machine is not None:
            before = machine if machine.provider_id or before is None else before
            seen |= {node.metadata.uid for node in self._nodes_of(machine.provider_id)}
            self._leaving[name] = (before, seen)
            if not await self.machines.delete(machine, is_drained=False):
                return True
        if before is not None:
            own = tuple(one for one in self._nodes_of(before.provider_id) if _is_node_of(one, before.claim_uid, seen))
            await self._delete_nodes(before.provider_id, "", own)
        self._leaving.pop(name, None)
        self.machines.forget(name)
        return False

    def is_leaving(self, name: str) -> bool:
        """Whether the removal of a machine without a NodeClaim has begun under that name."""
        return name in self._leaving

    def forget(self, claim: NodeClaim) -> None:
        """Take note that a NodeClaim is gone."""
        self._with_node.discard(claim.metadata.uid)
        self._pending.pop(claim.metadata.uid, None)

    def clear(self) -> None:
        """Forget which removals have begun: another leader goes on with them."""
        self._leaving.clear()

    async def _launch(self, claim: NodeClaim) -> float:
        order = self.types.order(claim, self.provider.name) if is_decided(claim) else None
        expanded = self.types.launched(claim)
        if order is None or expanded is None:
            return await self._without_offering(claim)
        try:
            machine = await self.machines.create(order)
        except LaunchFailedError as error:
            await self._fail(claim, error.reason, error.message)
            return 0.0
        except ProviderError as error:
            await self.writer.say(claim, LAUNCHED, "Unknown", error.reason, error.message)
            raise
        if not _is_of(machine, claim):
            # That of an earlier NodeClaim of the name goes first.
            return 0.0 if await self.of_stray(claim.name) else BEHIND_SECONDS
        if machine.is_deleting:
            await self._give_up(claim, machine)
        elif machine.provider_id:
            await self.writer.show(claim, launched_status(claim, expanded.capacity, expanded.offered, machine))
            self._launches.append((monotonic(), claim.metadata.creation_timestamp))
        elif machine.reason:
            return await self._show_pending(order, machine)
        return 0.0

    async def _show_pending(self, order: MachineOrder, machine: ProviderMachine) -> float:
        claim, uid, now = order.claim, order.claim_uid, monotonic()
        if self._pending.get(uid, ("",))[0] != machine.reason:
            self._pending[uid] = (machine.reason, now)
        shown, since = claim.condition(LAUNCHED), self._pending[uid][1]
        left = since + PENDING_SECONDS - now
        if shown is not None and all(map(ORDINARY_WAIT.search, (shown.reason, machine.reason))):
            left = max(left, self._delay_of_next_wait(order, since))
        if left > 0:
            return left
        await self.writer.say(claim, LAUNCHED, "Unknown", machine.reason, machine.message)
        self._pending.pop(uid, None)
        return 0.0

    def _delay_of_next_wait(self, order: MachineOrder, since: float) -> float:
        created = order.claim.metadata.creation_timestamp
        latest = max([since, *(seen for seen, other in self._launches if other <= created)])
        deadline = seconds_of(created) + launch_timeout(order.instance_type, self.launch_timeout_seconds)
        return min(latest + NEXT_WAIT_SECONDS - monotonic(), deadline - LAST_SECONDS - wall_time())

    async def _without_offering(self, claim: NodeClaim) -> float:
        """Choose again, unless a machine was made under the offering that has gone."""
        if not await self.freshness.has_all(INSTANCE_TYPES):
            return BEHIND_SECONDS
        if is_decided(claim) and self.types.order(claim, self.provider.name) is not None:
            return BEHIND_SECONDS
        if await self._machine_of(claim) is None:
            return await self.choice.take(claim)
        await self._fail(claim, OFFERING_GONE, "its InstanceType or offering went away during the launch")
        return 0.0

    async def _keep(self, claim: NodeClaim) -> float:
        machine = await self._machine_of(claim)
        if (machine is None or machine.is_deleting) and not await self._has_seen_nodes(claim):
            return BEHIND_SECONDS
        if machine is None and any(map(_is_ready, self._nodes_of(claim.status.provider_id))):
            # A provider that looks in the wrong place must not drain the fleet.
            self.writer.report(claim, MACHINE_NOT_FOUND, "the provider knows no such machine, but its node is ready")
            return 0.0
        if machine is None or machine.is_deleting:
            await self._give_up(claim, machine)
        # Without its offering there is nothing to compare with, and what was said stays.
        elif (order := self.types.order(claim, self.provider.name)) is not None:
            drift = self.provider.drift(order, machine)
            if drift is None:
                await self.writer.unsay(claim, MACHINE_DRIFTED)
            else:
                await self.writer.say(claim, MACHINE_DRIFTED, "True", drift.reason, drift.message)
        return 0.0

    async def _remove(self, claim: NodeClaim) -> float:
        machine = await self._machine_of(claim)
        provider_id = claim.status.provider_id
        if machine is not None and machine.provider_id and not provider_id:
            # Once the machine is gone, nothing else leads to its node.
            await self.writer.show(claim, {"providerID": machine.provider_id})
            return 0.0
        if not await self._has_seen_nodes(claim):
            return BEHIND_SECONDS
        nodes, is_drained = self._nodes_of(provider_id), may_be_removed(claim)
        noted = claim.metadata.annotations.get(NODE_UIDS_KEY, "").split(",")
        own = tuple(node for node in nodes if _is_node_of(node, claim.metadata.uid, noted))
        if TERMINATION in claim.metadata.finalizers and not is_drained and (own if machine is None else nodes):
            return 0.0
        if machine is not None and own != nodes:
            # They are its nodes only if it is still there, now that they have been seen.
            self.machines.forget(claim.name)
            if (machine := await self._machine_of(claim)) is not None:
                await self.writer.note_nodes(claim, nodes)
                return 0.0
        if machine is not None and not await self.machines.delete(machine, is_drained=is_drained):
            return 0.0
        await self._delete_nodes(provider_id, claim.name, own)
        if own != nodes:
            # Or the role `nodeclaims` would drain somebody else's node, and wait for it to go.
            await self.writer.show(claim, {"providerID": ""})
        else:
            _log.info("removed", nodeclaim=claim.name, provider=self.provider.name)
            await self.writer.release(claim)
        return 0.0

    async def _machine_of(self, claim: NodeClaim) -> ProviderMachine | None:
        machine = await self.machines.get(claim.name)
        if machine is not None and not _is_of(machine, claim):
            # It may be from a list that was behind.
            self.machines.forget(claim.name)
            machine = await self.machines.get(claim.name)
        return machine if machine is not None and _is_of(machine, claim) else None

    async def _has_seen_nodes(self, claim: NodeClaim) -> bool:
        return claim.metadata.uid in self._with_node or await self.freshness.has_node_of(claim)

    async def _fail(self, claim: NodeClaim, reason: str, message: str) -> None:
        _log.warning("launch failed", nodeclaim=claim.name, reason=reason, error=message)
        await self.writer.say(claim, LAUNCHED, "False", reason, message)
        self.writer.report(claim, reason, message)

    async def _give_up(self, claim: NodeClaim, machine: ProviderMachine | None) -> None:
        """End the NodeClaim of a machine that somebody else deletes, so that its node is drained by our rules."""
        why = "" if machine is None else machine.message or machine.reason
        said = "its machine is gone" if machine is None else "its machine is being deleted by somebody else"
        message = f"{said}: {why}" if why else said
        if claim.status.node_name or self._nodes_of(claim.status.provider_id):
            await self.writer.delete_claim(claim)
            self.writer.report(claim, MACHINE_DELETED, message)
        else:
            # A cloud may end each machine as it boots: without a back-off the next would follow at once.
            await self._fail(claim, MACHINE_DELETED, message)

    async def _delete_nodes(self, provider_id: str, claim: str, nodes: tuple[Node, ...]) -> None:
        # A host that is used again has its id again, under another NodeClaim.
        if all(key.name == claim for key in self.claims.keys_with(provider_id)):
            for node in nodes:
                await self.writer.delete_node(node)

    def _nodes_of(self, provider_id: str) -> tuple[Node, ...]:
        return self.cache.get_all(Node, self.nodes.keys_with(provider_id))


def _is_node_of(node: Node, claim_uid: str, seen: Collection[str]) -> bool:
    """Whether the NodeClaim owns the node, or the node was seen while the machine existed."""
    return node.metadata.uid in seen or any(owner.uid == claim_uid for owner in node.metadata.owner_references)


def _is_ready(node: Node) -> bool:
    return node.ready is not None and node.ready.status == "True"


def _is_of(machine: ProviderMachine, claim: NodeClaim) -> bool:
    return is_made_for(machine, claim.metadata.uid, claim.status.provider_id)
