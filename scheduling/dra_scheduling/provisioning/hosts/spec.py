"""The fixed properties of a host in a plan, and the node that rules see in its place."""

from enum import Enum

import msgspec

from dra_scheduling.basics.requirements import Requirements, on_new_nodes, term_matches
from dra_scheduling.devices import NodePlace
from dra_scheduling.inventory.machine_table import MachineTable
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.node_selectors import NodeSelectorTerm, Taint
from dra_scheduling.model.pods import Node, NodeSpec
from dra_scheduling.provisioning.offering_backoff import TypeBackoffs
from dra_scheduling.state.host_ports import HostPort
from dra_scheduling.template_devices import DeviceHost


class Origin(Enum):
    """What kind of host it is, in the order in which they are asked."""

    THERE = "node"
    SETTING_UP = "node being set up"
    PLANNED = "planned NodeClaim"
    NEW = "new NodeClaim"


IN_FLIGHT = frozenset({Origin.SETTING_UP, Origin.PLANNED})


class HostSpec(msgspec.Struct, frozen=True, kw_only=True):
    """The properties of a host that do not change while pods are added to it.

    `min_values` are how many values of a label have to remain possible. `node` is set where a node exists.
    `backoffs` are machines that pods cannot rely on for the time being, `used_up` says of which offerings all machines
    are in use. `is_cordoned` tells a node that takes no pods. `migrating` is that of `ResourceHost`.
    `unattached` are resources that its machine lacks whatever its type says, since its NodeClaim did not request them.
    `unlabelled` are labels that its node lacks in the same way.
    """

    name: str
    origin: Origin
    table: MachineTable
    node_pool: str = ""
    taints: tuple[Taint, ...] = ()
    min_values: tuple[tuple[str, int], ...] = ()
    node: NodePlace | None = None
    backoffs: TypeBackoffs = TypeBackoffs()
    used_up: tuple[str, ...] = ()
    is_cordoned: bool = False
    migrating: tuple[str, ...] = ()
    unattached: frozenset[str] = frozenset()
    unlabelled: frozenset[str] = frozenset()
    has_separate_devices: bool = False
    """Whether its node will be annotated as announcing no device twice."""

    @property
    def is_guarded(self) -> bool:
        """Whether it keeps some pods off by what it is."""
        return self.is_cordoned or bool(self.taints)

    def candidate(self, requirements: Requirements, types: int) -> DeviceHost:
        """Return the host as the allocator is asked about it, for these types of its table."""
        candidates = self.table.candidates(types)
        if self.node is not None:
            found = DeviceHost.of_node_being_set_up(self.node, candidates[0], self.node_pool)
            return msgspec.structs.replace(found, name=self.name)
        return DeviceHost.of_node_claim(self.name, requirements, candidates, self.node_pool)


class PromisedNode(Node, frozen=True):
    """A node as it will be when pods start on it."""

    @property
    def is_being_set_up(self) -> bool:
        """Whether it takes no pods yet: that is over then."""
        return False


class PlannedHost:
    """A host of a plan under some requirements, as rules see it."""

    __slots__ = ("_node", "_requirements", "_spec", "used_ports")

    def __init__(self, spec: HostSpec, requirements: Requirements, used_ports: frozenset[HostPort]) -> None:
        self._spec = spec
        self._requirements = requirements
        self._node: Node | None = None
        self.used_ports = used_ports

    @property
    def node(self) -> Node:
        """The node, with those labels whose values are known."""
        if self._node is None:
            spec = self._spec
            labels = {key: next(iter(one.values)) for key, one in self._requirements.by_key.items() if one.is_one_value}
            self._node = PromisedNode(
                metadata=ObjectMeta(name=spec.node.name if spec.node is not None else "", labels=labels),
                spec=NodeSpec(taints=spec.taints, unschedulable=spec.is_cordoned),
            )
        return self._node

    def meets(self, term: NodeSelectorTerm) -> bool:
        """Whether the term holds for the node, or can hold for one that is not there yet."""
        node = self._spec.node
        if node is not None:
            return term_matches(term, node.name, node.labels)
        demanded = on_new_nodes(term)
        return demanded is not None and self._requirements.conflict(demanded) is None
