"""The affinity terms and spread constraints of a pod, parsed once for all replicas of a workload."""

from collections.abc import Iterable, Iterator
from enum import IntEnum, auto
from functools import lru_cache

import msgspec

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.model.expiry import expiring
from dra_scheduling.model.pod_topology import (
    DO_NOT_SCHEDULE,
    HONOR,
    NO_POD_AFFINITY,
    PodAffinity,
    PodAffinityTerm,
    TopologySpreadConstraint,
)
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology import pod_selectors
from dra_scheduling.topology.term_faults import affinity_faults, spread_faults

KEPT_WORKLOADS = 8_192
LabelPairs = tuple[tuple[str, str], ...]

_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(tuple[PodAffinity, PodAffinity, tuple[TopologySpreadConstraint, ...]])


class TermKind(IntEnum):
    """Required affinity, required anti-affinity, or a preference for either."""

    AFFINITY = auto()
    ANTI_AFFINITY = auto()
    PREFERRED = auto()


class AffinityTerm(msgspec.Struct, frozen=True, cache_hash=True, gc=False):
    """A term with its topology key. Only a preferred one has a weight, which is negative for anti-affinity."""

    kind: TermKind
    selector: pod_selectors.PodSelector
    key: str
    weight: int = 0


class SpreadTerm(msgspec.Struct, frozen=True, cache_hash=True, gc=False, kw_only=True):
    """A spread constraint with its topology key."""

    selector: pod_selectors.PodSelector
    key: str
    max_skew: int
    min_domains: int
    honors_affinity: bool
    honors_taints: bool


class PodTerms(msgspec.Struct, frozen=True, cache_hash=True, gc=False, kw_only=True):
    """The usable terms of a pod. `fault` names the first unusable one."""

    affinity: tuple[AffinityTerm, ...] = ()
    anti_affinity: tuple[AffinityTerm, ...] = ()
    preferred: tuple[AffinityTerm, ...] = ()
    hard_spread: tuple[SpreadTerm, ...] = ()
    soft_spread: tuple[SpreadTerm, ...] = ()
    fault: Refusal | None = None

    @property
    def symmetric(self) -> tuple[AffinityTerm, ...]:
        """The terms that also affect the pods that they select."""
        return self.affinity + self.anti_affinity + self.preferred


NO_TERMS = PodTerms()


def terms_of(pod: Pod) -> PodTerms:
    """Return the pod's own terms, with `matchLabelKeys` and `mismatchLabelKeys` merged into their selectors."""
    affinity, spread, meta = pod.spec.affinity, pod.spec.topology_spread_constraints, pod.metadata
    if not spread and affinity.pod_affinity == affinity.pod_anti_affinity == NO_POD_AFFINITY:
        return NO_TERMS
    written = _encoder.encode((affinity.pod_affinity, affinity.pod_anti_affinity, spread))
    labels = tuple([(key, meta.labels[key]) for key in _label_keys(written) if key in meta.labels])
    # The API server merges the keys of affinity terms once, at creation: later labels must not change the term.
    return _parsed(written, meta.namespace, () if meta.resource_version else labels, labels)


def spread_terms(constraints: Iterable[tuple[TopologySpreadConstraint, pod_selectors.PodSelector]]) -> PodTerms:
    """Return valid constraints, each given with the pods that it counts, as hard and soft terms."""
    hard: list[SpreadTerm] = []
    soft: list[SpreadTerm] = []
    for one, selector in constraints:
        term = SpreadTerm(
            selector=selector,
            key=one.topology_key,
            max_skew=one.max_skew,
            min_domains=one.min_domains,
            honors_affinity=one.node_affinity_policy == HONOR,
            honors_taints=one.node_taints_policy == HONOR,
        )
        (hard if one.when_unsatisfiable == DO_NOT_SCHEDULE else soft).append(term)
    return PodTerms(hard_spread=tuple(hard), soft_spread=tuple(soft))


@expiring
@lru_cache(KEPT_WORKLOADS)
def _label_keys(written: bytes) -> tuple[str, ...]:
    affinity, anti_affinity, spread = _decoder.decode(written)
    keys = [key for one in spread for key in one.match_label_keys]
    for _, term, _, _ in written_terms(affinity, anti_affinity):
        keys += term.match_label_keys + term.mismatch_label_keys
    return tuple(dict.fromkeys(keys))


@expiring
@lru_cache(KEPT_WORKLOADS)
def _parsed(written: bytes, namespace: str, affinity_labels: LabelPairs, spread_labels: LabelPairs) -> PodTerms:
    affinity, anti_affinity, spread = _decoder.decode(written)
    faults: list[str] = []
    terms: dict[TermKind, list[AffinityTerm]] = {kind: [] for kind in TermKind}
    for path, term, kind, weight in written_terms(affinity, anti_affinity):
        if fault := next(affinity_faults(term), None):
            faults.append(f"{path}.{fault}")
        else:
            selector = _selector(term, namespace, dict(affinity_labels))
            terms[kind].append(AffinityTerm(kind, selector, term.topology_key, weight))
    constraints = []
    for number, one in enumerate(spread):
        if fault := next(spread_faults(one), None):
            faults.append(f"spec.topologySpreadConstraints[{number}].{fault}")
        else:
            constraints.append((one, pod_selectors.PodSelector(_merged(one, dict(spread_labels)), (namespace,))))
    message = f"parsing pod: {faults[0]}" if faults else ""
    return msgspec.structs.replace(
        spread_terms(constraints),
        affinity=tuple(terms[TermKind.AFFINITY]),
        anti_affinity=tuple(terms[TermKind.ANTI_AFFINITY]),
        preferred=tuple(terms[TermKind.PREFERRED]),
        fault=Refusal(reason="InvalidPodRule", message=message, wake=ClusterEvent.POD) if faults else None,
    )


def written_terms(affinity: PodAffinity, anti: PodAffinity) -> Iterator[tuple[str, PodAffinityTerm, TermKind, int]]:
    """Yield the path, the term, its kind and its signed weight."""
    for path, terms, kind, sign in (
        ("spec.affinity.podAffinity", affinity, TermKind.AFFINITY, 1),
        ("spec.affinity.podAntiAffinity", anti, TermKind.ANTI_AFFINITY, -1),
    ):
        for number, term in enumerate(terms.required_during_scheduling_ignored_during_execution):
            yield f"{path}.requiredDuringSchedulingIgnoredDuringExecution[{number}]", term, kind, 0
        for number, one in enumerate(terms.preferred_during_scheduling_ignored_during_execution):
            where = f"{path}.preferredDuringSchedulingIgnoredDuringExecution[{number}].podAffinityTerm"
            yield where, one.pod_affinity_term, TermKind.PREFERRED, sign * one.weight


def _selector(term: PodAffinityTerm, namespace: str, labels: pod_selectors.Labels) -> pod_selectors.PodSelector:
    mismatches = (
        Requirement(key=key, values=frozenset((labels[key],)), excludes=True, may_be_absent=True)
        for key in term.mismatch_label_keys
        if key in labels
    )
    requirements, listed = _merged(term, labels, mismatches), tuple(sorted(set(term.namespaces)))
    if term.namespace_selector is None:
        return pod_selectors.PodSelector(requirements, listed or (namespace,))
    return pod_selectors.PodSelector(requirements, listed, pod_selectors.requirements_of(term.namespace_selector))


def _merged(
    term: PodAffinityTerm | TopologySpreadConstraint, labels: pod_selectors.Labels, more: Iterable[Requirement] = ()
) -> pod_selectors.Conjunction | None:
    if term.label_selector is None:
        return None
    matches = pod_selectors.equalities({key: labels[key] for key in term.match_label_keys if key in labels})
    return pod_selectors.conjunction((*pod_selectors.requirements_of(term.label_selector), *matches, *more))
