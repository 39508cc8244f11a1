"""One node as scheduling sees it: what it offers, what pods on it and plans for it have taken."""

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from weakref import WeakValueDictionary

import msgspec

from dra_scheduling.basics.identity_cache import IdentityCache
from dra_scheduling.basics.pod_resize import held_resources
from dra_scheduling.basics.requirements import term_matches
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.devices.indexed_slice import NodePlace
from dra_scheduling.extended_resources.resource_names import is_explicit_name, is_extended_name
from dra_scheduling.model.expiry import on_expiry
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import ContainerExtendedResourceRequest, Node, NodeAllocatableResourceClaimStatus, Pod
from dra_scheduling.state.host_ports import HostPort, host_ports
from dra_scheduling.state.maintenance_window import window_of

DAEMON_SET = "DaemonSet"
SEPARATE_DEVICES = "dra-scheduler.dev/separate-devices"
"""With "true" on a Node, its device plugin and its DRA driver announce different devices."""
TwinPools = Mapping[str, frozenset[PoolKey]]
"""By a device plugin's resource, the pools in which a DRA driver publishes the same devices."""


class PodCharge(msgspec.Struct, frozen=True, gc=False):
    """What one pod takes from a node: amounts in base units (cpu in milli) and host ports.

    `is_daemon` marks pods of DaemonSets, which every node like this one has, `is_going` those that are being deleted.
    `from_plugin` and `from_dra` name its extended resources by what served them when it was placed.
    """

    amounts: dict[str, int]
    ports: tuple[HostPort, ...]
    is_daemon: bool = False
    is_going: bool = False
    from_plugin: tuple[str, ...] = ()
    from_dra: tuple[str, ...] = ()
    surplus: tuple[int, int] = (0, 0)
    """The cpu and memory that LeastAllocated counts for containers without requests."""


class NodeOffer(msgspec.Struct, frozen=True, eq=False):
    """What a node offers by itself: amounts in base units, their names, and whether devices are among them."""

    allocatable: Mapping[str, int]
    offered: frozenset[str]
    offers_devices: bool


class NodeSignature:
    """What a node offers and what is left of it. Nodes with one signature have the same; compared by identity."""

    __slots__ = ("__weakref__",)


_signatures = WeakValueDictionary[tuple[NodeOffer, tuple[int, ...]], NodeSignature]()
"""Each stays the same for as long as a node or a kept answer has it."""
_charges = IdentityCache[tuple[Sequence[ContainerExtendedResourceRequest], PodCharge]]()
on_expiry(_charges.clear)


def charge_of(
    pod: Pod,
    of_claims: Sequence[NodeAllocatableResourceClaimStatus] = (),
    mappings: Sequence[ContainerExtendedResourceRequest] = (),
) -> PodCharge:
    """Return what the pod takes from the node it is on, whatever serves its extended resources.

    `of_claims` is what its devices take of the node, `mappings` are those of its special claim.
    """
    spec, meta = pod.spec, pod.metadata
    is_daemon = (owner := meta.controller) is not None and owner.kind == DAEMON_SET
    # Until it is bound, the status of a pod does not count.
    is_replica = not (spec.node_name or of_claims or is_daemon or meta.deletion_timestamp)
    if is_replica and (known := _charges.get(spec)) is not None and known[0] == mappings:
        return known[1]
    requests, surplus = held_resources(pod, of_claims)
    amounts = requests.amounts
    from_plugin, from_dra = _by_provider(tuple(amounts), tuple([one.resource_name for one in mappings]))
    charge = PodCharge(
        amounts,
        host_ports(pod),
        is_daemon=is_daemon,
        is_going=meta.is_deleting,
        from_plugin=from_plugin,
        from_dra=from_dra,
        surplus=surplus,
    )
    if is_replica:
        _charges.keep(spec, (mappings, charge))
    return charge


@lru_cache(maxsize=4096)
def _by_provider(requested: tuple[str, ...], mapped: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the extended resources that device plugins serve, and those that DRA serves."""
    from_plugin = tuple(name for name in requested if is_explicit_name(name) and name not in mapped)
    return from_plugin, tuple(sorted(set(mapped)))


def migrating_resources(charges: Iterable[PodCharge], offered: frozenset[str]) -> tuple[str, ...]:
    """Return, sorted, the resources that pods have from a plugin that is gone, or from DRA where one has come."""
    names: set[str] = set()
    for charge in charges:
        names.update(set(charge.from_plugin) - offered, offered.intersection(charge.from_dra))
    return tuple(sorted(names))


def has_separate_devices(annotations: Mapping[str, str]) -> bool:
    """Whether the annotations of a node say that none of its devices is announced twice."""
    return annotations.get(SEPARATE_DEVICES) == "true"


class NodeState:
    """Room left on one node. Charged are only the resources that the node offers: others are devices of DRA.

    That rule keeps `free` from going below zero for a resource that the node has none of (KAI design, "Reserve").
    """

    __slots__ = (
        "_held",
        "_offer",
        "_signature",
        "allocatable",
        "charges",
        "free",
        "has_separate_devices",
        "is_guarded",
        "migrating",
        "node",
        "offered",
        "offers_devices",
        "place",
        "surplus",
        "twice",
        "window",
    )

    def __init__(self, node: Node, charges: dict[str, PodCharge]) -> None:
        self.charges = charges
        """By pod uid. The dictionary may be older than the node: pods can be seen before the node they are on."""
        self._held: dict[str, PodCharge] = {}
        self.twice: TwinPools = {}
        """What the node announces twice; `fit/two_ways` keeps it up to date."""
        self.update(node)

    def update(self, node: Node) -> None:
        """Take over the node's new state; the charges stay."""
        self.node = node
        self.place = NodePlace(node.name, node.metadata.labels, node.status.declared_features)
        self.is_guarded = bool(node.spec.unschedulable or node.spec.taints or node.is_being_set_up)
        """Whether the node keeps some pods off, or would rather not have them."""
        self.window = window_of(node)
        self.has_separate_devices = has_separate_devices(node.metadata.annotations)
        amounts = in_base_units(node.status.allocatable.items())
        # A resource with the amount 0 is the same as one that is absent.
        self._offer = offer = _offer_of(tuple([(name, amount) for name, amount in amounts.items() if amount > 0]))
        self.allocatable, self.offered, self.offers_devices = offer.allocatable, offer.offered, offer.offers_devices
        self._signature: NodeSignature | None = None
        self.free = dict(self.allocatable)
        self.surplus = (0, 0)
        for charge in (*self.charges.values(), *self._held.values()):
            self._subtract(charge)
        self.migrating = migrating_resources(self.charges.values(), self.offered)

    def is_changed_by(self, node: Node) -> bool:
        """Whether the new state differs in anything that scheduling reads; heartbeats do not."""
        known = self.node
        return (
            known.metadata.uid != node.metadata.uid
            or known.metadata.labels != node.metadata.labels
            or known.spec != node.spec
            or self.window != window_of(node)
            or self.has_separate_devices != has_separate_devices(node.metadata.annotations)
            or known.status.allocatable != node.status.allocatable
            or known.status.declared_features != node.status.declared_features
        )

    def set_twice(self, twice: TwinPools) -> None:
        """Take over what the node announces twice."""
        self.twice, self._signature = twice, None

    def from_plugin(self, name: str) -> int:
        """Return how much of a resource that the node offers is taken from its device plugin, promised or held."""
        charges = (*self.charges.values(), *self._held.values())
        return sum([one.amounts.get(name, 0) for one in charges if name not in one.from_dra])

    def take(self, charge: PodCharge) -> None:
        """Let a pod that was added to `charges` take its room."""
        self._subtract(charge)
        if not (self.offered.issuperset(charge.from_plugin) and self.offered.isdisjoint(charge.from_dra)):
            self.migrating = migrating_resources(self.charges.values(), self.offered)

    def hold(self, name: str, charge: PodCharge | None) -> None:
        """Keep room for a pod that does not exist yet, or with None give it back."""
        if name in self._held:
            self.give_back(self._held.pop(name))
        if charge is not None:
            self._held[name] = charge
            self._subtract(charge)

    def give_back(self, charge: PodCharge) -> None:
        """Give back the room of a pod that was taken out of `charges`."""
        free = self.free
        self._signature = None
        for name, amount in charge.amounts.items():
            if name in free:
                free[name] += amount
        self.surplus = (self.surplus[0] - charge.surplus[0], self.surplus[1] - charge.surplus[1])
        if self.migrating:
            self.migrating = migrating_resources(self.charges.values(), self.offered)

    @property
    def signature(self) -> NodeSignature:
        """What the node offers and has left, as one object for all nodes of which the same is true.

        A node with `migrating` resources, or with some that it announces `twice`, is equivalent to no other.
        """
        if self._signature is None:
            key, new = (self._offer, (*self.free.values(), *self.surplus)), NodeSignature()
            self._signature = new if self.migrating or self.twice else _signatures.setdefault(key, new)
        return self._signature

    @property
    def used_ports(self) -> frozenset[HostPort]:
        """The host ports that are taken."""
        return frozenset(port for charge in (*self.charges.values(), *self._held.values()) for port in charge.ports)

    def meets(self, term: NodeSelectorTerm) -> bool:
        """Whether the term holds for the node."""
        return term_matches(term, self.node.name, self.node.metadata.labels)

    def _subtract(self, charge: PodCharge) -> None:
        free = self.free
        self._signature = None
        for name, amount in charge.amounts.items():
            if name in free:
                free[name] -= amount
        self.surplus = (self.surplus[0] + charge.surplus[0], self.surplus[1] + charge.surplus[1])


@lru_cache(maxsize=4096)
def _offer_of(amounts: tuple[tuple[str, int], ...]) -> NodeOffer:
    """Return one object for all nodes that offer the same: looking at thousands of nodes waits for memory most."""
    names = frozenset(name for name, _ in amounts)
    return NodeOffer(dict(amounts), names, any(map(is_extended_name, names)))
