"""Whether a change of a placed pod can help a pending one. The answer depends on the pods alone, not on any cache."""

from collections.abc import Iterator

import msgspec

from dra_scheduling.basics.mappings import add_count
from dra_scheduling.topology.domain_counts import SelectedPods
from dra_scheduling.topology.placed_pods import PlacedPod
from dra_scheduling.topology.pod_selectors import NamespaceLabels, SelectorIndex
from dra_scheduling.topology.pod_terms import PodTerms, terms_of

ARRIVAL, DEPARTURE = 1, -1


class Awaited(msgspec.Struct, frozen=True, cache_hash=True, gc=False):
    """The arrival or departure of one of `pods`. A change of labels within the `equivalent` sets is neither."""

    event: int
    pods: SelectedPods
    equivalent: tuple[SelectedPods, ...]


class PendingTerms(msgspec.Struct, frozen=True, cache_hash=True, gc=False):
    """The terms of a pending pod, and whether it may match its own required affinity."""

    terms: PodTerms
    is_self_affine: bool

    def awaited(self) -> Iterator[Awaited]:
        """Yield the changes of other pods that can open a domain for it."""
        if self.terms.affinity:
            peers = SelectedPods.of_affinity(*self.terms.affinity)
            yield Awaited(ARRIVAL, peers, (peers,))
            if self.is_self_affine:
                # Without its last peer it is the first pod again, and may start anywhere.
                yield Awaited(DEPARTURE, peers, (peers,))
        for term in self.terms.anti_affinity:
            same_key = (SelectedPods.of_affinity(one) for one in self.terms.anti_affinity if one.key == term.key)
            yield Awaited(DEPARTURE, SelectedPods.of_affinity(term), tuple(same_key))
        for counted in map(SelectedPods.of_spread, self.terms.hard_spread):
            yield Awaited(ARRIVAL, counted, (counted,))
            yield Awaited(DEPARTURE, counted, (counted,))


class QueueingHints:
    """The arrivals and departures that pending pods wait for."""

    def __init__(self, namespaces: NamespaceLabels) -> None:
        self._namespaces = namespaces
        self._pending: dict[PendingTerms, int] = {}
        self._awaited: dict[Awaited, int] = {}
        self._indexes = {event: SelectorIndex[Awaited]() for event in (ARRIVAL, DEPARTURE)}

    def count(self, pending: PendingTerms, change: int) -> None:
        """Add a pending pod (`change` is 1) or remove it (-1)."""
        first_or_last = max(change, 0)
        if add_count(self._pending, pending, change) != first_or_last:
            return
        for awaited in pending.awaited():
            if add_count(self._awaited, awaited, change) != first_or_last:
                continue
            if change > 0:
                self._indexes[awaited.event].add(awaited, awaited.pods.selectors[0])
            else:
                self._indexes[awaited.event].remove(awaited)

    def may_help(self, before: PlacedPod | None, now: PlacedPod | None) -> bool:
        """Whether this change of one pod can open a domain."""
        stays = before is not None and now is not None and before.is_at(now)
        if before is not None:
            staying = now if stays else None
            kept = () if staying is None else terms_of(staying.pod).anti_affinity
            if terms_of(before.pod).anti_affinity != kept or self._is_awaited(DEPARTURE, before, staying):
                return True
        return now is not None and bool(self._awaited) and self._is_awaited(ARRIVAL, now, before if stays else None)

    def _is_awaited(self, event: int, state: PlacedPod, other: PlacedPod | None) -> bool:
        """Whether awaited pods include the pod in one state, but not in the other."""
        return any(
            awaited.pods.include(state.pod, self._namespaces)
            and not (other and any(pods.include(other.pod, self._namespaces) for pods in awaited.equivalent))
            for awaited in self._indexes[event].candidates(state.pod)
        )
