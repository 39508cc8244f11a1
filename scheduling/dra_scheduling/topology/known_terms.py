"""The affinity terms that pods of the cluster have, each stored once and released with its last pod.

Terms of pending pods are included. So the class of a pod that they select stays valid while a plan places them.
"""

from collections.abc import Iterable

import msgspec

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.domain_counts import DomainCounts, Layer
from dra_scheduling.topology.pod_selectors import NamespaceLabels, SelectorIndex
from dra_scheduling.topology.pod_terms import AffinityTerm


class TermUse(msgspec.Struct):
    """How often each placed pod has a term, how often pending pods have it, and the counts that were asked for."""

    placed: dict[ObjectKey, int] = {}
    pending: int = 0
    counts: dict[Layer, DomainCounts] = {}


class KnownTerms:
    """Terms with their `uses`, found by the pods that they select."""

    __slots__ = ("_index", "_journal", "_released", "uses")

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
