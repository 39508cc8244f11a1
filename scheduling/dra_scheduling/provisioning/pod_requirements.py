"""A pod's requirements for a planned node, as variants in order of preference.

A preference is a requirement until nothing can be found for it. Preferences are given up so that the sum of the
weights of those that are held is as large as it can be, which is how kube-scheduler scores nodes.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations, product
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.requirements import Requirement, merged, on_new_nodes, term_matches
from dra_scheduling.charges.model_match import term_for
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains, AntiAffinityDomains
from dra_scheduling.fit.plugins.pod_topology_spread import SpreadDomains
from dra_scheduling.fit.plugins.queue_limits import choice_of
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.node_selectors import NodeSelectorTerm, PreferredSchedulingTerm
from dra_scheduling.model.pods import NODE_POOL_LABEL, Pod
from dra_scheduling.state.node_sources import MachineSource
from dra_scheduling.topology.domain_counts import SelectedPods
from dra_scheduling.topology.domains import Domains
from dra_scheduling.topology.pod_terms import terms_of

MAX_VARIANTS = 32
"""So many are tried at most, unless more terms than that are required."""
WEIGHED = 4
"""Of so many of the heaviest preferences all combinations are tried; lighter ones are given up one by one before."""
MOST_FORGIVEN = 3
"""So many of the NodePools and types that have failed a pod are admitted again one by one, and then all at once."""

Terms = tuple[NodeSelectorTerm, ...]
Held = tuple[NodeSelectorTerm | Domains, ...]
SOFT_SPREAD_WEIGHT = 100
"""A soft constraint has no weight in the API. It counts like the heaviest preference."""


class PreferredDomains(NamedTuple):
    """A preference for some domains, with a weight from 1 to 100."""

    weight: int
    preference: Domains


class Variant(msgspec.Struct, frozen=True, kw_only=True):
    """One way in which the pod may be placed.

    `requirements` are what it demands of a node without a name, None where no such node can meet it. `terms` say the
    same of a node that has one. `avoids` tells whether nodes with an untolerated `PreferNoSchedule` taint are passed
    over. `preferred` are the preferences about other pods that it holds.
    """

    requirements: tuple[Requirement, ...] | None
    terms: tuple[NodeSelectorTerm, ...] = ()
    avoids: bool = True
    preferred: tuple[Domains, ...] = ()

    def within(self, more: Iterable[Requirement]) -> Variant:
        """Return the variant that demands this, too, of a node without a name."""
        if self.requirements is None:
            return self
        return msgspec.structs.replace(self, requirements=merged((*self.requirements, *more)))

    def matches(self, name: str, labels: Mapping[str, str]) -> bool:
        """Whether a node that exists meets the variant."""
        return all(term_matches(term, name, labels) for term in self.terms)


def variants(
    pod: Pod, demanded: Iterable[Terms], of_pods: Iterable[PreferredDomains | PreferredSchedulingTerm] = ()
) -> tuple[Variant, ...]:
    """Return the pod's variants in the order in which they are to be tried; all of them hold what rules demand.

    Of the terms that a rule demands one is enough, so every level of preferences is tried with each choice of them.
    `PreferNoSchedule` is given up last.
    """
    choices: list[Terms] = list(product(*demanded))
    preferred = pod.spec.affinity.node_affinity.preferred_during_scheduling_ignored_during_execution
    levels = [level for level in _levels((*preferred, *of_pods)) if level]
    most = max(MAX_VARIANTS // len(choices) - 2, 0)
    found = [_variant((*choice, *level)) for level in (*levels[:most], ()) for choice in choices]
    return (*found, *(msgspec.structs.replace(one, avoids=False) for one in found[-len(choices) :]))


def _levels(preferred: Iterable[PreferredSchedulingTerm | PreferredDomains]) -> Iterator[Held]:
    """Yield which preferences are held, from all to none."""
    by_weight = sorted(preferred, key=lambda term: term.weight, reverse=True)
    for kept in range(len(by_weight), WEIGHED, -1):
        yield tuple(one.preference for one in by_weight[:kept])
    heavy = by_weight[:WEIGHED]
    subsets = [subset for size in range(len(heavy), -1, -1) for subset in combinations(heavy, size)]
    # The sort keeps the order of equal sums: more preferences before fewer, and the heavier one of each pair.
    for subset in sorted(subsets, key=lambda subset: -sum(one.weight for one in subset)):
        yield tuple(one.preference for one in subset)


def _variant(held: Held) -> Variant:
    terms = tuple([one for one in held if isinstance(one, NodeSelectorTerm)])
    preferred = tuple([one for one in held if not isinstance(one, NodeSelectorTerm)])
    found: list[Requirement] = []
    for term in terms:
        demanded = on_new_nodes(term)
        if demanded is None:
            return Variant(requirements=None, terms=terms, preferred=preferred)
        found += demanded
    return Variant(requirements=merged(found), terms=terms, preferred=preferred)


def away_from(failed: Sequence[MachineSource]) -> tuple[Requirement, ...]:
    """Return requirements to try in turn: another NodePool, another type, then those whose failure is oldest."""
    pools = tuple(dict.fromkeys(one.pool for one in reversed(failed)))
    types = tuple(dict.fromkeys(one.instance_type for one in reversed(failed) if one.instance_type))
    return tuple(
        Requirement(key=key, values=frozenset(names[: len(names) - forgiven]), excludes=True, may_be_absent=True)
        for forgiven in range(MOST_FORGIVEN + 1)
        for key, names in ((NODE_POOL_LABEL, pools), (INSTANCE_TYPE_LABEL, types))
        if forgiven < len(names)
    )


def preferred_models(pod: Pod, pod_class: PodClass) -> list[PreferredSchedulingTerm]:
    """Return the lightest of preferences for the labels of each model of which the pod's queue has quota left."""
    models = choice_of(pod, pod_class.view).within_quota if pod_class.has_preferences else ()
    return [PreferredSchedulingTerm(1, term_for(one)) for one in models if one.node_selector]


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
