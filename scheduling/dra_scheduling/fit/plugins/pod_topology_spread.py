"""kube-scheduler's PodTopologySpread: hard constraints filter, soft ones score."""

import math
from collections.abc import Hashable, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.basics.tolerations import effective_tolerations
from dra_scheduling.fit.rule import DomainRule, RuleView, Wanted
from dra_scheduling.fit.scoring.replica_spread import spread_labels
from dra_scheduling.fit.scoring.terms import MOST
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.topology.domain_counts import CountQuery, DomainCounts, SelectedPods, toggle
from dra_scheduling.topology.domains import MAY_OPEN, Domains, DomainScore, with_added
from dra_scheduling.topology.node_sets import NodeMask, Partition
from dra_scheduling.topology.pod_selectors import holds
from dra_scheduling.topology.pod_terms import NO_TERMS, PodTerms, SpreadTerm

MISMATCH = "node(s) didn't match pod topology spread constraints"


class PodTopologySpread(DomainRule):
    """Keeps the numbers of matching pods in the domains of a label close to each other."""

    name = "PodTopologySpread"

    def signature(self, pod: Pod, view: RuleView) -> Hashable:
        """Return the constraints, and which count the pod itself. Other rules sign node affinity and tolerations."""
        terms, own = _spread_of(pod, view)
        if terms is NO_TERMS:
            return None
        self_matches = [holds(term.selector.labels, pod.metadata.labels) for term in terms.hard_spread]
        return terms, own, bool(pod.spec.topology_spread_constraints), *self_matches

    def prepare(self, wanted: Wanted, view: RuleView) -> tuple[Domains, ...] | Refusal | None:
        """Return the verdicts of the hard constraints."""
        terms = view.topology.spread_of(wanted.pod)
        hard = terms.hard_spread
        return terms.fault or tuple(SpreadDomains(view.topology, term, hard, wanted) for term in hard) or None

    def domain_score(self, wanted: Wanted, view: RuleView) -> DomainScore | None:
        """Return the score by the soft constraints."""
        terms, own = _spread_of(wanted.pod, view)
        return SpreadScore(view.topology, terms.soft_spread, wanted, own) if terms.soft_spread else None


def _spread_of(pod: Pod, view: RuleView) -> tuple[PodTerms, SelectedPods | None]:
    """Return the pod's constraints, and the pods that its soft defaults leave out: those of its own replica.

    A selector that left them out would give each replica its own count of the whole service.
    """
    terms = view.topology.spread_of(pod)
    if pod.spec.topology_spread_constraints or not (labels := spread_labels(pod, view)):
        return terms, None
    if not (soft := view.topology.spread_among(pod, labels[:1]).soft_spread):
        return terms, None
    own = view.topology.spread_among(pod, labels).soft_spread[0]
    return replace(terms, soft_spread=soft), SelectedPods.of_spread(own)


class SpreadDomains(Domains):
    """The domains that the pod would leave at most `maxSkew` above the emptiest one."""

    def __init__(self, topology: ClusterTopology, term: SpreadTerm, hard: Sequence[SpreadTerm], wanted: Wanted) -> None:
        self.term = term
        self.partition = _partition(term, hard, wanted)
        self.slack = term.max_skew - holds(term.selector.labels, wanted.pod.metadata.labels)
        """How many pods an open domain may have above the minimum."""
        self._tolerated = replace(self.partition, tolerations=effective_tolerations(wanted.pod, wanted.features))
        self._message = f"{MISMATCH}: maxSkew {term.max_skew} by {term.key} for {term.selector}"
        message = f"{MISMATCH} (missing required label): {term.key}"
        missing = Refusal(reason="TopologyLabelMissing", message=message, wake=MAY_OPEN)
        super().__init__(topology, term.key, CountQuery(_counted(term, wanted), self.partition), missing)

    def preference(self, value: str) -> int:
        """Return the number of matching pods, so that the emptiest domain comes first."""
        return self.count(value)

    @property
    def identity(self) -> Hashable:
        """The counts and the limits on them."""
        return self._query, self.term, self.slack

    @property
    def minimum(self) -> int:
        """The global minimum that the skew is measured from."""
        return self._minimum(self.counts)

    def refusal_beside_empty_domain(self, value: str) -> Refusal:
        """Return the refusal of a domain with more than `slack` pods, where a new node could add an empty one."""
        return self._skew_refusal(f"{value} has {self.count(value)}, a new node could be in a domain with none")

    def _minimum(self, counts: DomainCounts) -> int:
        return counts.least() if len(counts.domains) >= self.term.min_domains else 0

    def _limit(self, counts: DomainCounts) -> int:
        return self.slack + self._minimum(counts)

    def _is_open(self, counts: DomainCounts, value: str) -> bool:
        return counts.of(value) <= self._limit(counts)

    def _open_nodes(self, counts: DomainCounts) -> NodeMask:
        return ~counts.above(self._limit(counts))

    def _refusal(self, counts: DomainCounts, value: str) -> Refusal:
        return self._skew_refusal(f"{value} has {counts.of(value)}, {self._minimum_text(counts)}")

    def _skew_refusal(self, detail: str) -> Refusal:
        return Refusal(reason="TopologySpreadSkew", message=self._message, details=(detail,), wake=MAY_OPEN)

    def _minimum_text(self, counts: DomainCounts) -> str:
        """Return what holds the minimum down, and what would help."""
        if len(counts.domains) < self.term.min_domains:
            return f"and minDomains is {self.term.min_domains} with {len(counts.domains)} present: add a domain"
        emptiest = counts.emptiest()
        text = f"{emptiest} has {counts.of(emptiest)}"
        if emptiest in self._topology.nodes.table(self._tolerated).members:
            return f"{text}: make room in {emptiest}, or raise maxSkew"
        return f"{text} but only tainted nodes: tolerate the taints, or set nodeTaintsPolicy to Honor"


class SpreadScore(DomainScore):
    """The fewer matching pods in a node's domains, the better; a key with many domains weighs more."""

    def __init__(
        self,
        topology: ClusterTopology,
        soft: Sequence[SpreadTerm],
        wanted: Wanted,
        left_out: SelectedPods | None = None,
    ) -> None:
        super().__init__(topology)
        self._left_out = left_out
        self.is_default = not wanted.pod.spec.topology_spread_constraints
        # With the system's defaults, nodes without a zone are still spread by hostname.
        required = () if self.is_default and topology.args.default_constraints is None else soft
        self._required = [Partition(term.key) for term in required]
        self._queries = [
            (term, CountQuery(_counted(term, wanted), _soft_partition(term, required, wanted))) for term in soft
        ]

    def groups(self, feasible: NodeMask) -> Mapping[int, NodeMask]:
        """Return the feasible nodes by their score, which is 0 for those that lack a required label."""
        scored = feasible
        for partition in self._required:
            scored &= self._topology.nodes.table(partition).nodes
        if not scored:
            return {0: feasible}
        sums = {0.0: scored}
        for term, query in self._queries:
            sums = with_added(sums, self._amounts(term, query, scored))
        lowest, highest = _rounded(min(sums)), _rounded(max(sums))
        found: dict[int, NodeMask] = {}
        toggle(found, 0, feasible ^ scored)
        for total, nodes in sums.items():
            toggle(found, MOST * (highest + lowest - _rounded(total)) // highest if highest else MOST, nodes)
        return found

    def _amounts(self, term: SpreadTerm, query: CountQuery, scored: NodeMask) -> list[tuple[float, NodeMask]]:
        table = self._topology.nodes.table
        if query.partition.key is None:
            domains = scored.bit_count()
        else:
            domains = table(Partition(term.key, unlabelled=query.partition.unlabelled)).domains_among(scored)
        weight, labelled = math.log(domains + 2), table(Partition(term.key)).nodes
        counts = self._topology.counts(query)
        own = None if self._left_out is None else self._topology.counts(replace(query, pods=self._left_out))
        levels = (*(counts.levels() if own is None else counts.levels_without(own)).items(), (0, scored))
        return [(count * weight + (term.max_skew - 1), nodes & labelled) for count, nodes in levels]


def _counted(term: SpreadTerm, wanted: Wanted) -> SelectedPods:
    return SelectedPods.of_spread(term, empty_counts=wanted.features.empty_spread_counts)


def _partition(term: SpreadTerm, required: Sequence[SpreadTerm], wanted: Wanted) -> Partition:
    """Return the term's domains: of the nodes that have the keys of all `required` terms and meet its policies."""
    spec = wanted.pod.spec
    affinity = spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    return Partition(
        term.key,
        required_keys=tuple(sorted({one.key for one in required} - {term.key})),
        node_selector=tuple(sorted(spec.node_selector.items())) if term.honors_affinity else (),
        affinity=affinity if term.honors_affinity else None,
        tolerations=effective_tolerations(wanted.pod, wanted.features) if term.honors_taints else None,
    )


def _soft_partition(term: SpreadTerm, required: Sequence[SpreadTerm], wanted: Wanted) -> Partition:
    """As kube-scheduler does, count by node for the hostname, and read a missing label as an empty one."""
    if term.key == HOSTNAME_LABEL:
        return Partition(None)
    return replace(_partition(term, required, wanted), unlabelled=None if required else "")


def _rounded(number: float) -> int:
    return int(number + 0.5)
