"""What planned pods rely on, so that no later part of a plan takes it away.

Nodes come up in any order. A pod that is planned later may therefore be bound earlier, and the terms of the pods
before it have to hold even then.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains
from dra_scheduling.fit.plugins.pod_topology_spread import SpreadDomains
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning.hosts.refusals import host_refusal
from dra_scheduling.topology.domains import Domains
from dra_scheduling.topology.pod_selectors import SelectorIndex
from dra_scheduling.topology.pod_terms import AffinityTerm, terms_of

BLOCKS_PLANNED_POD = "BlocksPlannedPod"
Minimum = Callable[[SpreadDomains], int]
"""Returns the minimum of a spread, with the empty domains that the plan may still add."""


class PlannedTerm:
    """One term and the planned pods that have it. This class guards anti-affinity."""

    def __init__(self, domains: Domains, journal: Journal) -> None:
        self.domains = domains
        self.is_required = False
        """Whether any pod requires the term; others only prefer it."""
        self.reachable: Counter[str] = Counter()
        """For affinity: how many groups of pods with the term could get a new node in each domain."""
        self.undecided: Refusal | None = None
        """Set while a selected pod waits for a NodeClaim whose domain is not known."""
        self._owners: dict[str, ObjectKey] = {}
        self._journal = journal

    def add_owner(self, pod: Pod, value: str) -> None:
        """Note that a pod with the term is about to be counted in the domain."""
        if value not in self._owners:
            self._owners[value] = pod.key
            self._journal.note(self._owners.popitem)

    def refusal(self, node: Node, arriving: Sequence[Pod]) -> Refusal | None:
        """Return which planned pod might not be bound if the node and these pods were there first."""
        if not self._owners:
            return None
        owner = self._blocked_owner(node, sum(map(self.domains.selects, arriving)))
        if owner is None:
            return None
        message = f"it would break a rule by {self.domains.key} of pod {owner}, which is planned and not bound yet"
        return host_refusal(BLOCKS_PLANNED_POD, message, ClusterEvent.DOMAINS)

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        value = node.metadata.labels.get(self.domains.key)
        return self._owners.get(value) if selected and value is not None else None


class PlannedAffinity(PlannedTerm):
    """The first pod of a group relies on no peer being bound in another domain before it."""

    def add_owner(self, pod: Pod, value: str) -> None:
        """Note the pod if it is the first of its group."""
        if not self.domains.counts.pods and self.domains.allows(value):
            super().add_owner(pod, value)

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        value = node.metadata.labels.get(self.domains.key)
        is_elsewhere = value is not None and value not in self._owners
        return next(iter(self._owners.values())) if selected and is_elsewhere else None


class PlannedSpread(PlannedTerm):
    """A spread pod relies on its domain not getting too full, and on no empty domain lowering the minimum."""

    def __init__(self, domains: SpreadDomains, journal: Journal, minimum: Minimum) -> None:
        super().__init__(domains, journal)
        self._spread, self._minimum = domains, minimum

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        spread, counts = self._spread, self.domains.counts
        value, skew = spread.partition.domain_of(node), spread.term.max_skew
        if value is None:
            return None
        if value in counts.domains:
            is_too_full = selected and counts.of(value) + selected > skew + self._minimum(spread)
            return self._owners.get(value) if is_too_full else None
        if not spread.minimum or counts.most() <= skew + selected:
            return None
        return next((pod for domain, pod in self._owners.items() if counts.of(domain) > skew + selected), None)


class TermIndex:
    """Finds the terms that count a pod without trying all of them."""

    def __init__(self, terms: Iterable[PlannedTerm]) -> None:
        self._terms = list(terms)
        self._by_selector = SelectorIndex[int]()
        self._by_owner: dict[AffinityTerm, int] = {}
        self._found: dict[ObjectKey, list[PlannedTerm]] = {}
        for number, term in enumerate(self._terms):
            if isinstance(counted := term.domains.counted, AffinityTerm):
                self._by_owner[counted] = number
            else:
                self._by_selector.add(number, counted.selectors[0])

    def selecting(self, pod: Pod) -> list[PlannedTerm]:
        """Return the terms that count the pod, in their order."""
        if pod.key not in self._found:
            own = {self._by_owner[one] for one in terms_of(pod).anti_affinity if one in self._by_owner}
            candidates = (self._terms[number] for number in sorted(own.union(self._by_selector.candidates(pod))))
            self._found[pod.key] = [one for one in candidates if one.domains.selects(pod)]
        return self._found[pod.key]


def planned_term(domains: Domains, journal: Journal, minimum: Minimum) -> PlannedTerm:
    """Return the guard for this kind of term."""
    if isinstance(domains, SpreadDomains):
        return PlannedSpread(domains, journal, minimum)
    return (PlannedAffinity if isinstance(domains, AffinityDomains) else PlannedTerm)(domains, journal)
