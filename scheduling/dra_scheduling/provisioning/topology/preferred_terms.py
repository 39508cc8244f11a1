"""Preferred affinity and soft spread as required terms, which a plan holds for as long as it can."""

from collections.abc import Iterator
from typing import NamedTuple

from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains, AntiAffinityDomains
from dra_scheduling.fit.plugins.pod_topology_spread import SpreadDomains
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.topology.domain_counts import SelectedPods
from dra_scheduling.topology.domains import Domains
from dra_scheduling.topology.pod_terms import terms_of

SOFT_SPREAD_WEIGHT = 100
"""A soft constraint has no weight in the API. It counts like the heaviest preference."""


class PreferredDomains(NamedTuple):
    """A preference for some domains, with a weight from 1 to 100."""

    weight: int
    preference: Domains


def preferred_terms(pod_class: PodClass) -> Iterator[PreferredDomains]:
    """Yield the pod's preferences. The system's default spread is left out: it would pin the zone of most nodes."""
    pod, topology = pod_class.pod, pod_class.view.topology
    for term in terms_of(pod).preferred:
        if term.weight > 0:
            yield PreferredDomains(term.weight, AffinityDomains(topology, term.key, pod, (term,)))
        else:
            yield PreferredDomains(
                -term.weight, AntiAffinityDomains(topology, term.key, SelectedPods.of_affinity(term))
            )
    if pod.spec.topology_spread_constraints or topology.args.default_constraints:
        soft = topology.spread_of(pod).soft_spread
        yield from (PreferredDomains(SOFT_SPREAD_WEIGHT, SpreadDomains(topology, one, soft, pod_class)) for one in soft)
