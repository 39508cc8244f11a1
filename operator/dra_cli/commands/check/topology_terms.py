"""Affinity terms and spread constraints that are valid, but cannot mean what their author wanted."""

from collections.abc import Collection, Iterator

from dra_cli.commands.check.findings import Remarks, error, warning
from dra_cli.commands.check.nodepools import NodeSupply
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.basics.requirements import FORMER_NAMES, HOSTNAME_LABEL, WELL_KNOWN_LABELS, merged
from dra_scheduling.model.pod_topology import DO_NOT_SCHEDULE
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.topology.pod_selectors import NamespaceLabels, PodSelector, holds
from dra_scheduling.topology.pod_terms import AffinityTerm, SpreadTerm, TermKind, terms_of, written_terms


class TopologyChecks:
    """The checks of pods' terms against the node labels and the DaemonSets of an input."""

    def __init__(self, manifests: LoadedManifests, supply: NodeSupply, namespaces: NamespaceLabels) -> None:
        self._keys = {key for node in manifests.of(Node) for key in node.metadata.labels} | set(_planned_keys(supply))
        self._empty_on = {
            key: node.name for node in manifests.of(Node) for key, value in node.metadata.labels.items() if not value
        }
        self._daemons = [(one.metadata.name, one.pod) for one in manifests.of(DaemonSet)]
        self._namespaces = namespaces

    def remarks(self, pod: Pod) -> Remarks:
        """Yield what is suspicious in the pod's terms. Invalid ones are left to the validation of the API."""
        if terms_of(pod).fault is not None:
            return
        for path, term in _affinity_terms(pod):
            yield from _unknown_key(term.key, self._keys, path)
            yield from _selects_nothing(term.selector, path)
            if term.kind is TermKind.ANTI_AFFINITY:
                yield from self._of_anti_affinity(pod, term, path)
            elif term.selector.labels == ():
                yield warning(f"{path}.labelSelector", f"is {{}}, which selects {term.selector}")
        for path, constraint in _spread_terms(pod):
            yield from _unknown_key(constraint.key, self._keys, path)
            if node := self._empty_on.get(constraint.key):
                yield warning(f"{path}.topologyKey", f"is empty on node {node}, which makes a domain of its own")
            yield from tuple(_selects_nothing(constraint.selector, path)) or _does_not_spread(pod, constraint, path)

    def _of_anti_affinity(self, pod: Pod, term: AffinityTerm, path: str) -> Remarks:
        selector, here = term.selector, f"{path}.labelSelector"
        if any(one.key == term.key and _includes(selector, one.selector) for one in terms_of(pod).affinity):
            yield error(path, f"contradicts the pod's affinity, which requires the same {term.key} as {selector}")
        elif holds(selector.labels, {}):
            effect = f"the pod cannot share a {term.key} with unrelated pods, nor they with it"
            yield warning(here, f"selects {selector}, even those without labels: {effect}; require a label")
        else:
            owner = pod.metadata.controller
            for name, daemon in self._daemons:
                is_own = owner is not None and (owner.kind, owner.name) == ("DaemonSet", name)
                if not is_own and selector.matches(daemon, self._namespaces):
                    yield warning(here, f"also selects the pods of DaemonSet {name}, and so excludes all of its nodes")


def _planned_keys(supply: NodeSupply) -> Iterator[str]:
    """Yield the label keys that new nodes may have."""
    for types in supply.tables():
        yield from (HOSTNAME_LABEL, *WELL_KNOWN_LABELS, *FORMER_NAMES, *types.requirements.by_key)
        yield from (one.key for machine in types.table.machines for one in machine.requirements)


def _affinity_terms(pod: Pod) -> Iterator[tuple[str, AffinityTerm]]:
    terms, affinity = terms_of(pod).symmetric, pod.spec.affinity
    written = sorted(written_terms(affinity.pod_affinity, affinity.pod_anti_affinity), key=lambda one: one[2])
    return ((f"$.{path}", term) for (path, *_), term in zip(written, terms, strict=True))


def _spread_terms(pod: Pod) -> Iterator[tuple[str, SpreadTerm]]:
    hard, soft = iter(terms_of(pod).hard_spread), iter(terms_of(pod).soft_spread)
    for number, one in enumerate(pod.spec.topology_spread_constraints):
        term = next(hard if one.when_unsatisfiable == DO_NOT_SCHEDULE else soft)
        yield f"$.spec.topologySpreadConstraints[{number}]", term


def _unknown_key(key: str, known: Collection[str], path: str) -> Remarks:
    if known and key not in known:
        yield warning(f"{path}.topologyKey", f"no node or NodePool of the input has the label {key}")


def _selects_nothing(selector: PodSelector, path: str) -> Remarks:
    if selector.labels is None:
        yield warning(f"{path}.labelSelector", "is missing, so it selects no pods")
    for one in merged(selector.labels or ()):
        if one.is_impossible:
            message = f"selects no pods: its requirements for {one.key} contradict each other"
            yield error(f"{path}.labelSelector", message)


def _does_not_spread(pod: Pod, constraint: SpreadTerm, path: str) -> Remarks:
    selector, here = constraint.selector, f"{path}.labelSelector"
    if not selector.labels:
        counted = "no pods before Kubernetes 1.38, and all pods of the namespace since"
        yield warning(here, f"is {{}}, which counts {counted}; select the pod's own labels")
    elif not holds(selector.labels, pod.metadata.labels):
        yield warning(here, f"selects {selector}, but not this pod, so its replicas are not spread")


def _includes(wide: PodSelector, narrow: PodSelector) -> bool:
    """Whether every pod that `narrow` selects is certain to be selected by `wide`."""
    if wide.labels is None or narrow.labels is None or not set(wide.labels) <= set(narrow.labels):
        return False
    is_listed = set(narrow.namespaces) <= set(wide.namespaces)
    return wide.namespace_selector == () or (is_listed and narrow.namespace_selector in {None, wide.namespace_selector})
