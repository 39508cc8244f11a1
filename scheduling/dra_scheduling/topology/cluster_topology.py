"""Where the pods of a cluster are, in the form that affinity and spread ask for: counts by domain.

A count is built when it is first asked for, and is then updated with each pod and node. Nothing else is stored, so a
rollback only has to put the pods and nodes back.
"""

from collections import OrderedDict
from collections.abc import Iterable

import msgspec

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import SelectingObject
from dra_scheduling.topology.default_spread import DefaultSpread
from dra_scheduling.topology.domain_counts import CountQuery, DomainCounts, Layer, SelectedPods
from dra_scheduling.topology.node_sets import NodeSets
from dra_scheduling.topology.placed_pods import PlacedPod, PlacedPods
from dra_scheduling.topology.pod_selectors import (
    NAMESPACE_NAME_LABEL,
    Labels,
    NamespaceLabels,
    SelectorIndex,
    equalities,
    holds,
)
from dra_scheduling.topology.pod_terms import NO_TERMS, AffinityTerm, PodTerms, terms_of
from dra_scheduling.topology.queueing_hints import PendingTerms, QueueingHints

KEPT_COUNTS = 1_024
FEW_COUNTS = 64
ONE_LAYER, BOTH_LAYERS = (Layer.WITHOUT_NOMINATED,), tuple(Layer)


class TermUse(msgspec.Struct):
    """How often each placed pod has a term, how often pending pods have it, and the counts that were asked for."""

    placed: dict[ObjectKey, int] = {}
    pending: int = 0
    counts: dict[Layer, DomainCounts] = {}


class KnownTerms:
    """The affinity terms that pods of the cluster have, each stored once and released with its last pod.

    Terms of pending pods are included, so the class of a pod that they select stays valid while a plan places them.
    """

    def __init__(self, journal: Journal) -> None:
        self.uses: dict[AffinityTerm, TermUse] = {}
        self._journal = journal
        self._index = SelectorIndex[AffinityTerm]()
        self._released: set[AffinityTerm] = set()

    def count_placed(self, pod: ObjectKey, terms: Iterable[AffinityTerm], change: int) -> None:
        """Add the terms of a placed pod (`change` is 1) or remove them (-1)."""
        for term in terms:
            add_count(self._use(term, change).placed, pod, change)

    def count_pending(self, terms: Iterable[AffinityTerm], change: int) -> None:
        """Add the terms of a pending pod (`change` is 1) or remove them (-1)."""
        for term in terms:
            self._use(term, change).pending += change

    def sweep(self) -> None:
        """Drop the terms that no pod has. Not during a trial, in which an evicted pod may be placed again."""
        while self._released and not self._journal.is_open:
            term = self._released.pop()
            if not self.uses[term].placed and not self.uses[term].pending:
                del self.uses[term]
                self._index.remove(term)

    def selecting(self, pod: Pod, namespaces: NamespaceLabels) -> frozenset[AffinityTerm]:
        """Return the terms that select the pod."""
        return frozenset([term for term in self._index.candidates(pod) if term.selector.matches(pod, namespaces)])

    def _use(self, term: AffinityTerm, change: int) -> TermUse:
        use = self.uses.get(term)
        if use is None:
            use = self.uses[term] = TermUse()
            self._index.add(term, term.selector)
        if change < 0:
            self._released.add(term)
        return use


class ClusterTopology:
    """Nodes, placed pods, their terms, and the counts that were used last.

    The cluster calls the `observe_` methods. Trials and plans call `place` and `set_node`, which a rollback undoes.
    """

    def __init__(self, journal: Journal, args: TopologyArgs = DEFAULT_TOPOLOGY_ARGS) -> None:
        self.args = args
        self.nodes = NodeSets()
        self.pods = PlacedPods()
        self.namespaces = NamespaceLabels()
        self.terms = KnownTerms(journal)
        self.openings = 0
        """How often a change of a pod, outside of trials, may have opened a domain."""
        self.touched = 0
        """How often a pod was held against a count: the cost of keeping them."""
        self._journal = journal
        self._down: set[str] = set()
        self._defaults = DefaultSpread(args)
        self._hints = QueueingHints(self.namespaces)
        self._pending: dict[ObjectKey, PendingTerms] = {}
        self._counts: OrderedDict[tuple[CountQuery, Layer], DomainCounts] = OrderedDict()
        self._counts_index = SelectorIndex[DomainCounts]()

    @property
    def layers(self) -> tuple[Layer, ...]:
        """The layers in which a domain has to be open. They differ only while a pod is nominated."""
        return BOTH_LAYERS if self.pods.nominated else ONE_LAYER

    @property
    def kept(self) -> int:
        """The number of terms and counts in memory."""
        return len(self.terms.uses) + len(self._counts)

    def spread_of(self, pod: Pod) -> PodTerms:
        """Return terms with the spread constraints that apply to the pod: its own, or else the cluster's defaults."""
        return terms_of(pod) if pod.spec.topology_spread_constraints else self._defaults.terms_for(pod)

    def spread_among(self, pod: Pod, keys: Iterable[str]) -> PodTerms:
        """Return the default constraints for the pods that share these labels with the pod."""
        shared = equalities({key: pod.metadata.labels[key] for key in keys})
        return self._defaults.terms_among(pod.metadata.namespace, tuple(shared))

    def counts(self, query: CountQuery, layer: Layer = Layer.WITHOUT_NOMINATED) -> DomainCounts:
        """Return the present counts. Ask again after a change: counts that are not used are dropped."""
        if isinstance(query.pods, AffinityTerm):
            return self._counts_of_term(self.terms.uses.get(query.pods) or TermUse(), query, layer)
        counts = self._counts.get((query, layer))
        if counts is None:
            if len(self._counts) >= KEPT_COUNTS:
                self._drop(*next(iter(self._counts)))
            counts = self._counts[query, layer] = DomainCounts(query, layer, self.nodes)
            self._counts_index.add(counts, query.pods.selectors[0])
            for key in self.pods.candidates(query.pods.selectors[0], self.namespaces):
                self._count_in(counts, key, 1)
        self._counts.move_to_end((query, layer))
        counts.renew()
        return counts

    def forget_counts(self) -> None:
        """Drop the counts of selectors, but for the few that were used last."""
        while len(self._counts) > FEW_COUNTS:
            self._drop(*next(iter(self._counts)))

    def place(self, key: ObjectKey, placed: PlacedPod | None) -> None:
        """Count the pod on this node, or nowhere."""
        before = self.pods.by_key.get(key)
        if self._put_pod(key, placed):
            self._journal.note(lambda: self._put_pod(key, before))

    def set_node(self, name: str, node: Node | None) -> None:
        """Count a node and its pods with these labels and taints, or not at all. It need not be in the cluster."""
        before = self.nodes.by_name.get(name)
        if self._put_node(name, node):
            self._journal.note(lambda: self._put_node(name, before))

    def observe_pod(self, key: ObjectKey, pod: Pod | None, placed: PlacedPod | None) -> ClusterEvent:
        """Take over a pod and its place; return what kind of pending pods this could help."""
        is_pending = pod is not None and (placed is None or placed.is_nominated) and not pod.is_finished
        if is_pending or key in self._pending:
            self._put_pending(key, pod if is_pending else None)
        before = self.pods.by_key.get(key)
        is_changed = self._put_pod(key, placed)
        self.terms.sweep()
        if not is_changed or not (
            self._defaults.has_hard
            or self._hints.may_help(before, placed)
            or (self._down and self.terms.uses and placed is not None and self._is_stuck(placed))
        ):
            return ClusterEvent.NOTHING
        self.openings += not self._journal.is_open
        return ClusterEvent.DOMAINS

    def observe_node(self, name: str, node: Node | None) -> ClusterEvent:
        """Take over a node of the cluster, or its removal, which may take the emptiest domain or a pod away."""
        if name not in self.nodes.bits:
            self._put_node(name, None)
            self.nodes.assign_bit(name)
        is_changed = self._put_node(name, node)
        if node is None:
            self.nodes.release_bit(name)
            self._down.discard(name)
        is_read = self._pending or self.terms.uses or self._defaults.has_hard
        return ClusterEvent.DOMAINS if is_changed and is_read else ClusterEvent.NOTHING

    def observe_readiness(self, name: str, *, is_tainted_as_down: bool) -> ClusterEvent:
        """Take over whether a node is down and tainted for it, which makes its terminating pods stuck."""
        if is_tainted_as_down == (name in self._down):
            return ClusterEvent.NOTHING
        pods = self.pods.by_node.get(name, ()) if self.kept else ()
        leaving = [key for key in pods if self.pods.by_key[key].pod.metadata.is_deleting]
        for key in leaving:
            self._count(key, -1)
        self._down ^= {name}
        for key in leaving:
            self._count(key, 1)
        return ClusterEvent.DOMAINS if leaving and self.terms.uses else ClusterEvent.NOTHING

    def observe_namespace(self, name: str, labels: Labels) -> ClusterEvent:
        """Take over the labels of a namespace; a removed one has none."""
        before, now = self.namespaces[name], {**labels, NAMESPACE_NAME_LABEL: name}
        if before == now:
            return ClusterEvent.NOTHING
        self.namespaces[name] = now
        if len(now) == 1:
            del self.namespaces[name]
        for query, layer in list(self._counts):
            selectors = query.pods.selectors if isinstance(query.pods, SelectedPods) else ()
            if any(holds(one.namespace_selector, before) != holds(one.namespace_selector, now) for one in selectors):
                self._drop(query, layer)
        return ClusterEvent.DOMAINS if self.terms.uses else ClusterEvent.NOTHING

    def observe_selector(
        self, kind: type[SelectingObject], key: ObjectKey, value: SelectingObject | None
    ) -> ClusterEvent:
        """Take over a Service or a controller, or its removal."""
        is_changed = self._defaults.put(kind, key, value)
        return ClusterEvent.DOMAINS if is_changed and self._defaults.has_hard else ClusterEvent.NOTHING

    def _put_pending(self, key: ObjectKey, pod: Pod | None) -> None:
        before = self._pending.pop(key, None)
        if pod is not None and (terms := terms_of(pod)) is not NO_TERMS:
            is_self_affine = all(holds(one.selector.labels, pod.metadata.labels) for one in terms.affinity)
            self._pending[key] = PendingTerms(terms, is_self_affine)
            self._count_pending(self._pending[key], 1)
        if before is not None:
            self._count_pending(before, -1)

    def _count_pending(self, pending: PendingTerms, change: int) -> None:
        self._hints.count(pending, change)
        self.terms.count_pending(pending.terms.symmetric, change)

    def _put_pod(self, key: ObjectKey, placed: PlacedPod | None) -> bool:
        before = self.pods.by_key.get(key)
        if before is not None and placed is not None and before.counts_like(placed):
            # The older state of the pod would stay in memory.
            self.pods.by_key[key] = placed
            return False
        if before is not None:
            self._count(key, -1)
            self.pods.remove(key)
        if placed is not None:
            self.pods.add(key, placed)
            self._count(key, 1)
        return before is not placed

    def _put_node(self, name: str, node: Node | None) -> bool:
        if _read_of(self.nodes.by_name.get(name)) == _read_of(node):
            return False
        pods = self.pods.by_node.get(name, ()) if self.kept else ()
        for key in pods:
            self._count(key, -1)
        self.nodes.put(name, node)
        for key in pods:
            self._count(key, 1)
        return True

    def _count(self, key: ObjectKey, change: int) -> None:
        pod = self.pods.by_key[key].pod
        for counts in self._counts_index.candidates(pod) if self._counts else ():
            if counts.spend():
                self._count_in(counts, key, change)
            else:
                self._drop(counts.query, counts.layer)
        if (terms := terms_of(pod)) is not NO_TERMS:
            self.terms.count_placed(key, terms.symmetric, change)
            for term in terms.symmetric:
                for counts in self.terms.uses[term].counts.values():
                    self._count_in(counts, key, change)

    def _drop(self, query: CountQuery, layer: Layer) -> None:
        self._counts_index.remove(self._counts.pop((query, layer)))

    def _count_in(self, counts: DomainCounts, key: ObjectKey, change: int) -> None:
        self.touched += 1
        placed, wanted = self.pods.by_key[key], counts.query.pods
        node = self.nodes.by_name.get(placed.node)
        if node is None or (placed.is_nominated and counts.layer is Layer.WITHOUT_NOMINATED):
            return
        if self._down and not counts.query.has_stuck and self._is_stuck(placed):
            return
        domain = counts.query.partition.domain_of(node)
        if domain is not None and (isinstance(wanted, AffinityTerm) or wanted.include(placed.pod, self.namespaces)):
            counts.count(key, domain, change)

    def _is_stuck(self, placed: PlacedPod) -> bool:
        return placed.node in self._down and placed.pod.metadata.is_deleting

    def _counts_of_term(self, use: TermUse, query: CountQuery, layer: Layer) -> DomainCounts:
        if layer not in use.counts:
            use.counts[layer] = DomainCounts(query, layer, self.nodes)
            for key, times in use.placed.items():
                for _ in range(times):
                    self._count_in(use.counts[layer], key, 1)
        return use.counts[layer]


def _read_of(node: Node | None) -> object:
    return None if node is None else (node.metadata.labels, node.spec.taints)
