"""The rulebook: all rules in order, and the loops that run them up to the first refusal or to the end."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import msgspec

from dra_scheduling.allocation.pod_claims import ResolvedClaims
from dra_scheduling.basics.features import COMPARISON_OPERATORS, DEFAULT_FEATURES, Features
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.basics.requirements import term_matches
from dra_scheduling.fit.device_plugin_migration import DevicePluginMigration
from dra_scheduling.fit.dynamic_resources import AllocatedClaims, DynamicResources
from dra_scheduling.fit.extended_resources import ExtendedResources
from dra_scheduling.fit.host import Host, ResourceHost
from dra_scheduling.fit.node_affinity import NodeAffinityRule, NodeSelectorRule
from dra_scheduling.fit.node_allocatable_resources import NodeAllocatableResources
from dra_scheduling.fit.node_declared_features import NodeDeclaredFeatures
from dra_scheduling.fit.node_name import NodeName
from dra_scheduling.fit.node_ports import NodePorts
from dra_scheduling.fit.node_resources_fit import NodeResourcesFit
from dra_scheduling.fit.node_unschedulable import NodeInitialized, NodeUnschedulable
from dra_scheduling.fit.node_volume_limits import NodeVolumeLimits
from dra_scheduling.fit.pod_needs import PodNeeds, Queries
from dra_scheduling.fit.pod_rules import UnsupportedFields
from dra_scheduling.fit.rule import Check, ResourceCheck, ResourceRule, Rule, RuleView, Wanted
from dra_scheduling.fit.score_profiles import PACK, Profile
from dra_scheduling.fit.taint_toleration import TaintToleration
from dra_scheduling.fit.volume_binding import VolumeBindingRule
from dra_scheduling.fit.volume_restrictions import VolumeRestrictions
from dra_scheduling.fit.volume_zone import VolumeZone
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.domains import Domains, NodeLabels
from dra_scheduling.state.host_ports import HostPort
from dra_scheduling.state.pod_indexes import Layer, PodIndex, PodIndexes
from dra_scheduling.volumes.volume_book import VolumeBook

NODE_RULES: tuple[Rule[Any], ...] = (
    NodeInitialized(),
    NodeName(),
    NodeUnschedulable(),
    TaintToleration(),
    NodeSelectorRule(),
    NodeAffinityRule(),
)
"""The rules that read nothing of a host but the node itself."""
RULES: tuple[Rule[Any], ...] = (
    UnsupportedFields(),
    *NODE_RULES,
    NodePorts(),
    VolumeRestrictions(),
    NodeVolumeLimits(),
    VolumeBindingRule(),
    VolumeZone(),
    AllocatedClaims(),
    ExtendedResources(),
    NodeResourcesFit(),
    DevicePluginMigration(),
    DynamicResources(),
    NodeAllocatableResources(),
    NodeDeclaredFeatures(),
)
"""All rules, in kube-scheduler's order, except that those about room and devices come last."""


class BarePod(msgspec.Struct, frozen=True):
    """A pod of which nothing but its spec counts."""

    pod: Pod
    resolved: ResolvedClaims = ResolvedClaims()
    ports: tuple[HostPort, ...] = ()
    has_devices: bool = False
    features: Features = DEFAULT_FEATURES

    @property
    def needs(self) -> PodNeeds:
        """The resources that the pod requests."""
        return PodNeeds(self.pod, self.resolved, (), Queries())


class BareNode(msgspec.Struct):
    """A node on which nothing runs."""

    node: Node
    used_ports: frozenset[HostPort] = frozenset()

    def meets(self, term: NodeSelectorTerm) -> bool:
        """Whether the term holds for the node."""
        return term_matches(term, self.node.name, self.node.metadata.labels)


class IndexedCluster:
    """The view of a cluster that rules have; each of them has one index of its pods there."""

    __slots__ = ("_changes", "_indexes", "_labels", "_layer", "_pods", "volumes", "without_nominated")

    def __init__(
        self,
        rules: tuple[Rule[Any], ...],
        pods: PodIndexes,
        labels: NodeLabels,
        changes: ChangeLog,
        volumes: VolumeBook,
        layer: Layer = Layer.WITH_NOMINATED,
    ) -> None:
        self._pods, self._labels, self._changes = pods, labels, changes
        self._indexes: dict[str, PodIndex | None] = {}
        self._layer = layer
        self.volumes = volumes
        self.without_nominated: IndexedCluster | None = None
        if layer is Layer.WITH_NOMINATED:
            # What a monotone rule takes with more pods it takes with fewer.
            twice = tuple(rule for rule in rules if not rule.monotone)
            self.without_nominated = IndexedCluster(twice, pods, labels, changes, volumes, Layer.WITHOUT_NOMINATED)
        for rule in rules:
            self.index_of(rule)

    def index_of(self, rule: Rule[Any]) -> PodIndex | None:
        """Return what the rule keeps of the pods that have a place; asked for the first time, no pod has one yet."""
        if rule.name not in self._indexes:
            index = self._indexes[rule.name] = rule.index(self)
            if index is not None:
                self._pods.add(index, self._layer)
        return self._indexes[rule.name]

    def domains(self, key: str, missing: Refusal | None = None) -> Domains:
        """Return new domains, of the nodes with each value of a label; `missing` is held against nodes without it."""
        return Domains(key, self._labels, self._changes, missing)


def empty_view() -> IndexedCluster:
    """Return the view of a cluster without nodes and pods."""
    changes = ChangeLog()
    return IndexedCluster((), PodIndexes(changes), NodeLabels({}), changes, VolumeBook(changes))


EMPTY_VIEW = empty_view()


class Rulebook(NamedTuple):
    """What keeps pods off hosts in one cluster, and what makes a node the best for them."""

    rules: tuple[Rule[Any], ...] = RULES
    view: RuleView = EMPTY_VIEW
    profile: Profile = PACK
    features: Features = DEFAULT_FEATURES


DEFAULT_RULEBOOK = Rulebook()


class PreparedRules(NamedTuple):
    """The rules that apply to a class of pods, and the first refusal that holds for all hosts."""

    checks: tuple[Check, ...]
    resource_checks: tuple[ResourceCheck, ...]
    refusal: Refusal | None


def prepare(rules: Iterable[Rule[Any]], wanted: Wanted, view: RuleView = EMPTY_VIEW) -> PreparedRules:
    """Return the rules prepared for such pods, without those that do not apply."""
    checks: list[Check] = []
    resource_checks: list[ResourceCheck] = []
    refusal: Refusal | None = None
    for rule in rules:
        prepared = _prepare_both_layers(rule, wanted, view)
        if prepared is None:
            continue
        if isinstance(prepared, Refusal):
            refusal = refusal or prepared
        elif isinstance(rule, ResourceRule):
            resource_checks.append(ResourceCheck(rule, prepared))
        else:
            checks.append(Check(rule, prepared))
    return PreparedRules(tuple(checks), tuple(resource_checks), refusal)


def _prepare_both_layers(rule: Rule[Any], wanted: Wanted, view: RuleView) -> object:
    """Return what the rule prepares, its domains open only where they are so with and without nominated pods."""
    prepared = rule.prepare(wanted, view)
    domains = None if prepared is None or rule.monotone or isinstance(prepared, Refusal) else rule.domains(prepared)
    if domains is not None and view.without_nominated is not None:
        without = rule.prepare(wanted, view.without_nominated)
        if isinstance(without, Refusal):
            return without
        domains.without_nominated = rule.domains(without)
    return prepared


def refusals(checks: Iterable[Check], host: Host) -> Iterator[Refusal]:
    """Yield the refusal of every rule that refuses the host."""
    for check in checks:
        refusal = check.refusal(host)
        if refusal is not None:
            yield refusal


def first_refusal(checks: Iterable[Check], host: Host) -> Refusal | None:
    """Return the refusal of the first rule that refuses the host."""
    for rule, prepared in checks:
        refusal: Refusal | None = rule.filter(prepared, host)
        if refusal is not None:
            return refusal
    return None


def resource_refusals(
    checks: Iterable[ResourceCheck], host: ResourceHost
) -> Iterator[tuple[ResourceRule[Any], Refusal]]:
    """Yield every refusal of the resource rules, each with its rule."""
    for rule, prepared in checks:
        found = rule.fit(prepared, host)
        yield from ((rule, refusal) for refusal in found)
        if found and rule.is_prerequisite:
            return


def first_resource_refusal(checks: Iterable[ResourceCheck], host: ResourceHost) -> Refusal | None:
    """Return the first refusal of the resource rules; without one, the host is narrowed to what takes the pod."""
    for rule, prepared in checks:
        if found := rule.fit(prepared, host):
            return found[0]
    return None


def demands(checks: Iterable[Check]) -> tuple[tuple[NodeSelectorTerm, ...], ...]:
    """Return what the rules want of the labels of a node to be: of each of these, one term is to be met."""
    return tuple(terms for check in checks if (terms := check.terms()))


def static_refusal(pod: Pod, node: Node) -> Refusal | None:
    """Return the first rule that keeps the pod off the node itself, whatever else runs there."""
    # This stands for the DaemonSet controller, whose cluster has the gate on wherever such tolerations are stored.
    wanted = BarePod(pod, features=Features.of({COMPARISON_OPERATORS: True}))
    return first_refusal(prepare(NODE_RULES, wanted).checks, BareNode(node))
