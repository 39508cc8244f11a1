"""kube-scheduler's InterPodAffinity: a pod's own affinity and anti-affinity, and the terms of others that select it.

Affinity on a topology label keeps pods together, but without a gang the first may choose a domain that is too small for
the rest.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.fit.rule import DomainRule, RuleView, Wanted
from dra_scheduling.fit.scoring.terms import MOST
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.topology.domain_counts import CountQuery, DomainCounts, SelectedPods, toggle
from dra_scheduling.topology.domains import MAY_OPEN, Domains, DomainScore, with_added
from dra_scheduling.topology.node_sets import NodeMask, Partition
from dra_scheduling.topology.pod_terms import NO_TERMS, AffinityTerm, TermKind, terms_of

ALL_NODES: NodeMask = -1
CONTRADICTION = "spec.affinity.podAffinity requires what this term forbids: remove one of them"


class InterPodAffinity(DomainRule):
    """Keeps pods near the pods that they need, and apart from those that they exclude or that exclude them."""

    name = "InterPodAffinity"

    def signature(self, pod: Pod, view: RuleView) -> Hashable:
        """Return the pod's terms and the terms that select it. Its labels count only through these."""
        own, topology = terms_of(pod), view.topology
        others = topology.terms.selecting(pod, topology.namespaces) if topology.terms.uses else None
        if own is NO_TERMS:
            return others or None
        return own, others, _is_self_affine(pod, own.affinity, topology)

    def prepare(self, wanted: Wanted, view: RuleView) -> tuple[Domains, ...] | Refusal | None:
        """Return the verdicts of the required terms, in kube-scheduler's order."""
        return terms_of(wanted.pod).fault or tuple(_required(wanted.pod, view.topology)) or None

    def domain_score(self, wanted: Wanted, view: RuleView) -> DomainScore | None:
        """Return the score by the pod's preferred terms, and by the terms of others that select it."""
        own, topology = terms_of(wanted.pod).preferred, view.topology
        if topology.args.ignore_preferred_terms_of_existing_pods and not own:
            return None
        weights = [(CountQuery(SelectedPods.of_affinity(term), Partition(term.key)), term.weight) for term in own]
        for term in topology.terms.selecting(wanted.pod, topology.namespaces):
            weight = topology.args.hard_pod_affinity_weight if term.kind is TermKind.AFFINITY else term.weight
            if weight:
                weights.append((CountQuery(term, Partition(term.key)), weight))
        return AffinityScore(topology, weights) if weights else None


class AffinityDomains(Domains):
    """The domains where a pod matches all required affinity terms; all for the first pod of a self-affine group."""

    def __init__(self, topology: ClusterTopology, key: str, pod: Pod, terms: Sequence[AffinityTerm]) -> None:
        peers = SelectedPods.of_affinity(*terms)
        self._peers = " that are also ".join(dict.fromkeys(map(str, peers.selectors)))
        self._is_self_affine = _is_self_affine(pod, terms, topology)
        # A stuck peer would tie the group that replaces it to the domain that has just lost a node.
        has_stuck = not self._is_self_affine
        self._all_keys = [CountQuery(peers, Partition(term.key), has_stuck) for term in terms]
        query = CountQuery(peers, Partition(key), has_stuck)
        super().__init__(topology, key, query, _not_near(f"missing required label {key}"))

    @property
    def identity(self) -> Hashable:
        """The counts, and what the first-pod rule depends on."""
        return self._query, self._is_self_affine, *self._all_keys

    def _is_first_pod(self, counts: DomainCounts) -> bool:
        if counts.pods or not self._is_self_affine:
            return False
        return not any(self._topology.counts(query, counts.layer).pods for query in self._all_keys)

    def _is_open(self, counts: DomainCounts, value: str) -> bool:
        return value in counts.pods or self._is_first_pod(counts)

    def _open_nodes(self, counts: DomainCounts) -> NodeMask:
        return ALL_NODES if self._is_first_pod(counts) else counts.above(0)

    def _refusal(self, counts: DomainCounts, _: str) -> Refusal:
        where = min(counts.pods, default=None)
        detail = (
            "no such pod is on a node with that label: start one, or check the selector and its namespaces"
            if where is None
            else f"pod {counts.pods[where][0]} is in {where}: see why this pod does not fit there"
        )
        return _not_near(f"needs the same {self.key} as {self._peers}", detail)


class AntiAffinityDomains(Domains):
    """The domains without a pod that the own term selects, or without one whose term selects this pod."""

    def __init__(self, topology: ClusterTopology, key: str, pods: SelectedPods | AffinityTerm, *remarks: str) -> None:
        # A stuck pod may never end. By hostname it closes only its own dead node, which is no loss.
        super().__init__(topology, key, CountQuery(pods, Partition(key), has_stuck=key == HOSTNAME_LABEL))
        self._remarks = remarks

    def _is_open(self, counts: DomainCounts, value: str) -> bool:
        return value not in counts.pods

    def _open_nodes(self, counts: DomainCounts) -> NodeMask:
        return ~counts.above(0)

    def _refusal(self, counts: DomainCounts, value: str) -> Refusal:
        counted, other = counts.query.pods, counts.pods[value][0]
        if isinstance(counted, AffinityTerm):
            return Refusal(
                reason="ExistingPodsAntiAffinity",
                message="node(s) didn't satisfy existing pods anti-affinity rules",
                details=(f"pod {other} keeps {counted.selector} out of {self.key}={value}",),
                wake=MAY_OPEN,
            )
        return Refusal(
            reason="PodAntiAffinityMismatch",
            message=f"node(s) didn't match pod anti-affinity rules: needs a {self.key} free of {counted.selectors[0]}",
            details=(f"pod {other} is in {value}", *self._remarks),
            wake=MAY_OPEN,
        )


class AffinityScore(DomainScore):
    """The weighted number of pods in a node's domains, scaled from the lowest sum (0) to the highest (100)."""

    def __init__(self, topology: ClusterTopology, weights: Sequence[tuple[CountQuery, int]]) -> None:
        super().__init__(topology)
        self._weights = weights

    def groups(self, feasible: NodeMask) -> Mapping[int, NodeMask]:
        """Return the feasible nodes by their score."""
        sums = {0.0: feasible}
        for query, weight in self._weights:
            if levels := self._topology.counts(query).levels():
                sums = with_added(sums, [(weight * count, nodes) for count, nodes in levels.items()])
        lowest, highest = min(sums), max(sums)
        found: dict[int, NodeMask] = {}
        for total, nodes in sums.items():
            # Dividing first gives kube-scheduler's rounding: 29 of 100 is 28.
            toggle(found, int(MOST * ((total - lowest) / (highest - lowest or 1))), nodes)
        return found


def _required(pod: Pod, topology: ClusterTopology) -> Iterator[Domains]:
    own = terms_of(pod)
    for key in dict.fromkeys(term.key for term in own.affinity):
        yield AffinityDomains(topology, key, pod, own.affinity)
    for term in own.anti_affinity:
        remarks = {CONTRADICTION for one in own.affinity if (one.key, one.selector) == (term.key, term.selector)}
        yield AntiAffinityDomains(topology, term.key, SelectedPods.of_affinity(term), *remarks)
    others = (one for one in topology.terms.selecting(pod, topology.namespaces) if one.kind is TermKind.ANTI_AFFINITY)
    for term in sorted(others, key=lambda one: (one.key, str(one.selector))):
        yield AntiAffinityDomains(topology, term.key, term)


def _is_self_affine(pod: Pod, terms: Sequence[AffinityTerm], topology: ClusterTopology) -> bool:
    return all(term.selector.matches(pod, topology.namespaces) for term in terms)


def _not_near(problem: str, *details: str) -> Refusal:
    message = f"node(s) didn't match pod affinity rules: {problem}"
    return Refusal(reason="PodAffinityMismatch", message=message, details=details, wake=MAY_OPEN)
