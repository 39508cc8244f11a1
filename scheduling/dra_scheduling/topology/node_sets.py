"""Sets of nodes as bit masks, so that a verdict on a domain applies to all of its nodes in one operation."""

from collections import OrderedDict
from collections.abc import Iterable, Iterator

import msgspec

from dra_scheduling.basics.requirements import matches
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, NodeSelector, Toleration
from dra_scheduling.model.pods import Node

NodeMask = int
KEPT_TABLES = 128


class Partition(msgspec.Struct, frozen=True, cache_hash=True, gc=False):
    """A division of nodes into domains by the label `key`, or with None into one domain for each node.

    Only nodes take part that have the `required_keys`, meet `node_selector` and `affinity`, and, if there are
    `tolerations`, have no other taint. A node without the label is in the domain `unlabelled`, if that is given.
    """

    key: str | None
    required_keys: tuple[str, ...] = ()
    node_selector: tuple[tuple[str, str], ...] = ()
    affinity: NodeSelector | None = None
    tolerations: tuple[Toleration, ...] | None = None
    unlabelled: str | None = None

    def domain_of(self, node: Node) -> str | None:
        """Return the node's domain, None if it does not take part."""
        labels = node.metadata.labels
        if (
            (self.required_keys and not all(key in labels for key in self.required_keys))
            or (self.node_selector and any(labels.get(key) != value for key, value in self.node_selector))
            or (self.affinity is not None and not matches(self.affinity, node.name, labels))
            or (self.tolerations is not None and not _tolerates(self.tolerations, node))
        ):
            return None
        return node.name if self.key is None else labels.get(self.key, self.unlabelled)


ALL_IN_ONE = Partition("", unlabelled="")


class DomainTable:
    """The domains of a partition. A planned node makes a domain, but has no bit in the masks."""

    __slots__ = ("_sizes", "members", "nodes")

    def __init__(self) -> None:
        self.members: dict[str, NodeMask] = {}
        self.nodes: NodeMask = 0
        self._sizes: dict[str, int] = {}

    def count(self, domain: str | None, bit: NodeMask, change: int) -> None:
        """Add a node to a domain (`change` is 1) or remove it (-1)."""
        if domain is None:
            return
        self.nodes ^= bit
        size = self._sizes[domain] = self._sizes.get(domain, 0) + change
        if size:
            # A domain of one node shares that node's integer.
            self.members[domain] = self.members[domain] ^ bit if domain in self.members else bit
        else:
            del self._sizes[domain], self.members[domain]

    def domains_among(self, nodes: NodeMask) -> int:
        """Return the number of domains that have one of the nodes."""
        return sum(map(bool, map(nodes.__and__, self.members.values())))


class NodeSets:
    """The nodes that rules count, their bits, and the tables of the partitions that were used last."""

    def __init__(self) -> None:
        self.by_name: dict[str, Node] = {}
        self.bits: dict[str, NodeMask] = {}
        """The bit of each node of the cluster, also while a trial hides the node."""
        self.revision = 0
        self._names: dict[int, str] = {}
        self._free_bits: list[NodeMask] = []
        self._tables: OrderedDict[Partition, DomainTable] = OrderedDict()

    def assign_bit(self, name: str) -> None:
        """Give a bit to a node that has none and is not counted."""
        self.bits[name] = self._free_bits.pop() if self._free_bits else 1 << len(self.bits)
        self._names[self.bits[name].bit_length()] = name

    def release_bit(self, name: str) -> None:
        """Take back the bit of a node that is no longer counted."""
        self._free_bits.append(self.bits.pop(name))

    def put(self, name: str, node: Node | None) -> None:
        """Count the node in this state, or not at all."""
        self.revision += 1
        for state, change in ((self.by_name.pop(name, None), -1), (node, 1)):
            if state is not None:
                for partition, table in self._tables.items():
                    table.count(partition.domain_of(state), self.bits.get(name, 0), change)
        if node is not None:
            self.by_name[name] = node

    def table(self, partition: Partition) -> DomainTable:
        """Return the domains of the partition. The first call for it reads all nodes."""
        if (table := self._tables.get(partition)) is not None:
            self._tables.move_to_end(partition)
            return table
        table = self._tables[partition] = DomainTable()
        for name, node in self.by_name.items():
            table.count(partition.domain_of(node), self.bits.get(name, 0), 1)
        if len(self._tables) > KEPT_TABLES:
            self._tables.popitem(last=False)
        return table

    @property
    def everything(self) -> NodeMask:
        """The set of all nodes."""
        return self.table(ALL_IN_ONE).nodes

    def names_in(self, nodes: NodeMask) -> Iterator[str]:
        """Yield the names of the nodes of a set, in no fixed order."""
        while nodes:
            length = nodes.bit_length()
            yield self._names[length]
            nodes ^= 1 << length - 1

    def known(self, names: Iterable[str]) -> NodeMask:
        """Return the set of those of the nodes that exist."""
        return sum(self.bits.get(name, 0) for name in set(names))

    def mask_of(self, names: Iterable[str]) -> NodeMask:
        """Return the set of these distinct nodes."""
        return sum(self.bits[name] for name in names)


def _tolerates(tolerations: tuple[Toleration, ...], node: Node) -> bool:
    taints = (taint for taint in node.spec.taints if taint.effect in REFUSING_EFFECTS)
    return all(any(one.tolerates(taint) for one in tolerations) for taint in taints)
