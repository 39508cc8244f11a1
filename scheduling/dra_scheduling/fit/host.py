"""A place for a pod, as rules see it: an existing node, or a set of instance types that a NodeClaim may become.

`Host` has what does not depend on the machine: labels, taints and ports. `ResourceHost` adds room and devices. Its
implementations are `fit/node_host.py` and `provisioning/hosts/instance_types_host.py`.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import ClassVar, NamedTuple, Protocol

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.charges.device_measure import CounterLookup, DeviceMeasure
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.ledger import Holder
from dra_scheduling.devices.node_allocatable_resources import ClaimUse, DeviceLookup
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.host_ports import HostPort


class Host(Protocol):
    """What rules read of a place for pods: a node, one that is being set up, or one that is only planned."""

    @property
    def node(self) -> Node:
        """The node with the labels that are known; those of a node that is not there yet may become more."""

    @property
    def used_ports(self) -> frozenset[HostPort]:
        """The host ports that are taken."""

    def meets(self, term: NodeSelectorTerm) -> bool:
        """Whether the term holds for the host; for one whose labels are open, whether it still can."""


class MachineDevices(NamedTuple):
    """The devices that a pod's claims get on one class of machines, or why the pod must not use them."""

    machine: str
    uses: Sequence[ClaimUse] | Refusal
    device_of: DeviceLookup
    counters_of: CounterLookup


class PlannedUse(NamedTuple):
    """What the pods of a plan take of a host: `amounts` of its own resources, and devices for the `queries`.

    The devices of the `leaving` holders count as free.
    """

    amounts: Mapping[str, int]
    queries: Sequence[ClaimQuery]
    leaving: frozenset[Holder]
    has_separate_devices: bool


class ResourceHost(ABC):
    """The room and devices of a host while one pod is evaluated; also kube-scheduler's CycleState for that host.

    A host stands for one or more machines. Each method that succeeds drops the machines that fail. A method that fails
    drops none, so that an explanation can continue with the next rule. Nothing is reserved.
    """

    is_one_machine: ClassVar[bool] = True
    """Whether it always stands for a single machine, so that a shortage has exact figures."""

    pod: Pod
    classes: ClassIndex
    offered: frozenset[str]
    """The resources that all of its machines offer themselves, at least those that are extended ones of the pod."""
    need: ExtendedNeed
    """What the pod needs here. It starts as the pod's requests; ExtendedResources turns some of them into a claim."""
    is_undecided: bool
    """Whether the search for devices ran out of budget, so that its refusal proves nothing."""

    @property
    @abstractmethod
    def place(self) -> Host:
        """The labels, taints and ports of the host."""

    @property
    @abstractmethod
    def migrating(self) -> tuple[str, ...]:
        """The extended resources that its pods have from a device plugin while DRA serves them now, or the reverse."""

    @abstractmethod
    def offers(self, name: str) -> bool:
        """Return whether a machine offers the resource itself, whether the pod requests it or not."""

    @abstractmethod
    def drivers(self) -> frozenset[str]:
        """Return the DRA drivers that have published slices for the node; none if it does not exist yet."""

    @abstractmethod
    def require_room(self, requests: Resources) -> bool:
        """Keep the machines that have room for the requests; return whether there are any."""

    @abstractmethod
    def most_free(self, name: str) -> int:
        """Return the largest free amount of a resource on any machine, in base units."""

    @abstractmethod
    def shortage(self, name: str, wanted: int, free: int) -> Refusal:
        """Return the refusal for too little of a resource, with the events that could help on this kind of host."""

    @abstractmethod
    def require_features(self, names: frozenset[str]) -> frozenset[str]:
        """Keep the machines that declare all features; if there are none, return those that the closest one lacks."""

    @abstractmethod
    def require_devices(self) -> Refusal | None:
        """Keep the machines that have devices for all claims of `need`; return the reason if there are none."""

    @abstractmethod
    def found_devices(self) -> Iterable[MachineDevices]:
        """Return what `require_devices` found; devices that take nothing of their node may be left out."""

    @abstractmethod
    def all_devices(self) -> Iterable[MachineDevices]:
        """Return everything that `require_devices` found."""

    @abstractmethod
    def require_machines(self, classes: Sequence[str]) -> bool:
        """Keep these classes of machines, as `all_devices` names them; return whether there are any."""

    @property
    def node_name(self) -> str:
        """The name of the node; empty if it does not exist yet."""
        return self.place.node.name

    def avoid_daemons(self, is_in_the_way: Callable[[str, ClaimQuery | None], bool]) -> bool:  # noqa: ARG002 - they run already
        """Drop the machines on which a DaemonSet's resource or query is in the way; return whether any is left."""
        return True

    def planned_use(self) -> PlannedUse | None:
        """Return what a plan takes of the host; None for a node as it is now."""
        return None

    def published_pools(self) -> Sequence[PoolOnNode]:
        """Return the pools that the node reaches; none if it does not exist yet."""
        return ()

    def models(self, measure: DeviceMeasure) -> frozenset[str]:
        """Return the models whose labels one of its machines has."""
        return measure.models_on(self.place.node.metadata.labels)

    def search_again(self, need: ExtendedNeed) -> Refusal | None:
        """Like `require_devices`, for another need and in place of the last search."""
        self.need = need
        return self.require_devices()

    @abstractmethod
    def require_totals(self, totals: Mapping[str, Resources | Refusal]) -> bool:
        """Like `require_room`, with other requests for each class of machines. Classes that are not named stay."""
