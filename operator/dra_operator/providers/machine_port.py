"""The port of a provider: create, get, list and delete machines. `docs/nodes/providers.md` has the contract."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence

import msgspec

from dra_scheduling.model.crds.instancetypes import InstanceOffering, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim


class ProviderError(Exception):
    """A call has failed, and may succeed when it is repeated. `reason` is one word in CamelCase."""

    reason = "ProviderError"

    def __init__(self, message: str, *, reason: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.reason = reason or self.reason


class LaunchFailedError(ProviderError):
    """This machine will never run: its NodeClaim is given up, and its offering is backed off."""

    reason = "LaunchFailed"


class InsufficientCapacityError(LaunchFailedError):
    """The cloud has no machine of this offering now."""

    reason = "InsufficientCapacity"


class MachineOrder(msgspec.Struct, frozen=True, kw_only=True):
    """The machine that a NodeClaim gets. The NodeClaim has the labels and taints that the node is to have."""

    claim: NodeClaim
    instance_type: InstanceType
    offering: InstanceOffering

    @property
    def name(self) -> str:
        """The name of the NodeClaim, and so of the machine."""
        return self.claim.name

    @property
    def claim_uid(self) -> str:
        """The UID of the NodeClaim, to be stored with the machine by the request that creates it."""
        return self.claim.metadata.uid


class ProviderMachine(msgspec.Struct, frozen=True, kw_only=True):
    """A machine that this provider has made for this cluster, from its first part until nothing is left of it."""

    name: str
    claim_uid: str
    provider_id: str = ""
    """What its node has as `spec.providerID`; empty while the launch is pending."""
    is_deleting: bool = False
    """Whether it is on its way out, whoever has asked for that."""
    reason: str = ""
    """Why it is pending or being deleted, one word in CamelCase; `message` says it in full."""
    message: str = ""
    image_id: str = ""


class MachineDrift(msgspec.Struct, frozen=True):
    """How a machine differs from one that would be made now: one word in CamelCase, and the same in full."""

    reason: str
    message: str


class MachineProvider(ABC):
    """A cloud. Its methods run on the event loop, for several machines at once but one at a time for each.

    Any call may be repeated, cancelled, or the last before a kill. Every exception but `LaunchFailedError` leads to
    another attempt.
    """

    name: str
    """What InstanceTypes call it in their label `dra-scheduler.dev/provider`."""
    list_seconds: float = 10.0
    """The pause between two calls of `list`, by which changes are found that `watch` has not signalled."""

    @abstractmethod
    async def create(self, order: MachineOrder) -> ProviderMachine:
        """Make what is missing of the machine of this name, and return it without waiting for it to run.

        Called again after each change until the machine has a provider id. A machine that was made for another
        NodeClaim of the name is returned as it is. Raises `LaunchFailedError` if it will never run.
        """

    @abstractmethod
    async def get(self, name: str) -> ProviderMachine | None:
        """Return the machine. None says that nothing of it exists at this moment, so never take that from a cache."""

    @abstractmethod
    async def list(self) -> Sequence[ProviderMachine]:
        """Return all machines that this provider has made for this cluster, and no others. It may be behind."""

    @abstractmethod
    async def delete(self, machine: ProviderMachine, *, is_drained: bool) -> None:
        """Begin or go on to remove the machine, but no other of its name. Called until `get` returns None.

        `is_drained` is false without a NodeClaim that says `Drained`: nobody has evicted the pods of its node.
        """

    async def watch(self, changed: Callable[[str], None]) -> None:  # noqa: ARG002  for those who can
        """Until cancelled, call `changed` with the name of each machine that changes or goes, or whose drift does."""
        await asyncio.Event().wait()

    def drift(self, order: MachineOrder, machine: ProviderMachine) -> MachineDrift | None:  # noqa: ARG002
        """Return how a running machine differs from what `create` would make of the order now, without a request."""
        return None
