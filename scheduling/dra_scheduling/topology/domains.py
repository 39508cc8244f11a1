"""What a rule across nodes answers: which domains are open to a class of pods, and how it scores their nodes.

Neither keeps a verdict. Both read the present counts, so they are right after any placement or rollback.
"""

from abc import ABC, abstractmethod
from collections.abc import Collection, Hashable, Mapping

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.topology.domain_counts import CountQuery, DomainCounts, SelectedPods, toggle
from dra_scheduling.topology.node_sets import NodeMask, Partition
from dra_scheduling.topology.pod_selectors import Labels
from dra_scheduling.topology.pod_terms import AffinityTerm, terms_of

MAY_OPEN = ClusterEvent.NODE | ClusterEvent.DOMAINS


class Domains(ABC):
    """The verdict of one term on the values of the node label `key`, also on values that no node has yet.

    `missing` is the refusal of nodes without the label, None if they pass.
    """

    def __init__(self, topology: ClusterTopology, key: str, query: CountQuery, missing: Refusal | None = None) -> None:
        self.key, self.missing = key, missing
        self._topology, self._query = topology, query

    @property
    def identity(self) -> Hashable:
        """A value that is equal for equal verdicts, whichever class of pods they were prepared for."""
        return self._query

    @property
    def counted(self) -> SelectedPods | AffinityTerm:
        """The pods that are counted: selected ones, or those that have a term."""
        return self._query.pods

    @property
    def counts(self) -> DomainCounts:
        """The present counts, nominated pods included."""
        return self._topology.counts(self._query, self._topology.layers[0])

    def allows(self, value: str) -> bool:
        """Whether the domain is open, both with and without nominated pods."""
        return all(self._is_open(counts, value) for counts in self._layers())

    def refusal_of(self, value: str) -> Refusal | None:
        """Return why the domain is closed."""
        for counts in self._layers():
            if not self._is_open(counts, value):
                return self._refusal(counts, value)
        return None

    def refusal(self, labels: Labels) -> Refusal | None:
        """Return why a node with these labels is refused."""
        value = labels.get(self.key)
        return self.missing if value is None else self.refusal_of(value)

    def labelled_among(self, nodes: NodeMask) -> NodeMask:
        """Return those of the nodes that have the label."""
        return nodes & self._topology.nodes.table(Partition(self.key)).nodes

    def open_among(self, nodes: NodeMask) -> NodeMask:
        """Return those of the nodes that pass."""
        for counts in self._layers():
            nodes &= self._open_nodes(counts)
        return nodes if self.missing is None else self.labelled_among(nodes)

    def count(self, value: str) -> int:
        """Return the number of counted pods in the domain, nominated ones included."""
        return self.counts.of(value)

    def domain_of(self, node: Node) -> str | None:
        """Return the domain in which pods on the node are counted, if any."""
        return self._query.partition.domain_of(node)

    def selects(self, pod: Pod) -> bool:
        """Whether the pod is counted once it is placed."""
        wanted = self._query.pods
        if isinstance(wanted, AffinityTerm):
            return wanted in terms_of(pod).symmetric
        return wanted.include(pod, self._topology.namespaces)

    def preference(self, value: str) -> int:  # noqa: ARG002 - most terms take any open domain
        """Return what orders the open domains for a planned node, the smallest first."""
        return 0

    def _layers(self) -> list[DomainCounts]:
        return [self._topology.counts(self._query, layer) for layer in self._topology.layers]

    @abstractmethod
    def _is_open(self, counts: DomainCounts, value: str) -> bool: ...

    @abstractmethod
    def _open_nodes(self, counts: DomainCounts) -> NodeMask: ...

    @abstractmethod
    def _refusal(self, counts: DomainCounts, value: str) -> Refusal: ...


class DomainScore(ABC):
    """A score from 0 to 100 that depends on the pods in a node's domains, normalized over the feasible nodes."""

    weight = 2
    """kube-scheduler's default for both plugins."""
    is_default = False
    """Whether it comes from the cluster's defaults, and not from any pod."""

    def __init__(self, topology: ClusterTopology) -> None:
        self._topology = topology

    @abstractmethod
    def groups(self, feasible: NodeMask) -> Mapping[int, NodeMask]:
        """Return the feasible nodes, of which there is at least one, by their score."""

    def of_nodes(self, feasible: Collection[str]) -> dict[str, int]:
        """Return the score of each feasible node."""
        nodes = self._topology.nodes
        groups = self.groups(nodes.mask_of(feasible)) if feasible else {}
        return {name: score for score, group in groups.items() for name in feasible if nodes.bits[name] & group}


def with_added(sums: Mapping[float, NodeMask], amounts: Collection[tuple[float, NodeMask]]) -> dict[float, NodeMask]:
    """Return nodes by their sum, after each node has got the first amount that is given for it, if any."""
    found: dict[float, NodeMask] = {}
    for total, nodes in sums.items():
        rest = nodes
        for amount, receivers in amounts:
            if common := rest & receivers:
                toggle(found, total + amount, common)
                rest ^= common
        if rest:
            toggle(found, total, rest)
    return found
