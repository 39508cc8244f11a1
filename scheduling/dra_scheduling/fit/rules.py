"""The rulebook: all rules in order, and the loops that run them up to the first refusal or to the end.

It differs from kube-scheduler's framework in these ways:

- Resource rules narrow a set of instance types, because a planned node is many types at once.
- There is no Reserve or Unreserve. Other schedulers' pods take room too, so the cluster's state counts it.
- A cached verdict depends on its node alone, so no list of dependencies is needed.
- Mixed pods are ranked by node signatures, or each class of pods would ask each changed node again.
- Affinity and spread are bit masks over the ranking, because one pod can open or close a third of all nodes.
- Scores declare their normalization, so nodes are reordered only when the maximum changes.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

import msgspec

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.features import COMPARISON_OPERATORS, DEFAULT_FEATURES, Features
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import term_matches
from dra_scheduling.basics.scoring import StorageFit
from dra_scheduling.fit.host import Host, ResourceHost
from dra_scheduling.fit.plugins.device_plugin_migration import DevicePluginMigration
from dra_scheduling.fit.plugins.dynamic_resources import AllocatedClaims, BindingConditions, DynamicResources
from dra_scheduling.fit.plugins.extended_resources import ExtendedResources
from dra_scheduling.fit.plugins.held_for_gang import HeldForGang
from dra_scheduling.fit.plugins.image_locality import ImageLocality
from dra_scheduling.fit.plugins.inter_pod_affinity import InterPodAffinity
from dra_scheduling.fit.plugins.node_affinity import NodeAffinityRule, NodeSelectorRule
from dra_scheduling.fit.plugins.node_allocatable_resources import NodeAllocatableResources
from dra_scheduling.fit.plugins.node_declared_features import NodeDeclaredFeatures
from dra_scheduling.fit.plugins.node_name import NodeName
from dra_scheduling.fit.plugins.node_ports import NodePorts
from dra_scheduling.fit.plugins.node_resources_fit import NodeResourcesFit
from dra_scheduling.fit.plugins.node_unschedulable import NodeInitialized, NodeMaintenance, NodeUnschedulable
from dra_scheduling.fit.plugins.node_volume_limits import NodeVolumeLimits
from dra_scheduling.fit.plugins.other_schedulers import OtherSchedulers
from dra_scheduling.fit.plugins.pod_topology_spread import PodTopologySpread
from dra_scheduling.fit.plugins.queue_limits import QueueLimitsRule, QueueModels
from dra_scheduling.fit.plugins.rejecting_nodes import RejectingNodes
from dra_scheduling.fit.plugins.reservation import Reservation
from dra_scheduling.fit.plugins.taint_toleration import TaintToleration
from dra_scheduling.fit.plugins.unready_nodes import UnreadyNodes
from dra_scheduling.fit.plugins.volume_binding import VolumeBindingRule
from dra_scheduling.fit.plugins.volume_restrictions import VolumeRestrictions
from dra_scheduling.fit.plugins.volume_zone import VolumeZone
from dra_scheduling.fit.pod_needs import PodNeeds, Queries
from dra_scheduling.fit.rule import Check, DomainRule, ResourceCheck, ResourceRule, Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import PACK, Profile
from dra_scheduling.fit.scoring.replica_spread import ReplicaSpread
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.host_ports import HostPort
from dra_scheduling.state.node_images import NodeImages
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.volumes.book import VolumeBook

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
    *NODE_RULES,
    NodeMaintenance(),
    QueueModels(),
    HeldForGang(),
    UnreadyNodes(),
    RejectingNodes(),
    NodePorts(),
    VolumeRestrictions(),
    NodeVolumeLimits(),
    VolumeBindingRule(),
    VolumeZone(),
    Reservation(),
    OtherSchedulers(),
    PodTopologySpread(),
    ReplicaSpread(),
    InterPodAffinity(),
    AllocatedClaims(),
    ExtendedResources(),
    NodeResourcesFit(),
    DevicePluginMigration(),
    DynamicResources(),
    BindingConditions(),
    QueueLimitsRule(),
    NodeAllocatableResources(),
    NodeDeclaredFeatures(),
    ImageLocality(),
)
"""All rules, in kube-scheduler's order, except that those about room and devices come last."""


class BarePod(msgspec.Struct, frozen=True):
    """A pod of which nothing but its spec counts."""

    pod: Pod
    resolved: ResolvedClaims = ResolvedClaims()
    ports: tuple[HostPort, ...] = ()
    has_devices: bool = False
    features: Features = DEFAULT_FEATURES
    storage_fit: StorageFit = StorageFit.EMPTIEST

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


def empty_view() -> RuleView:
    """Return the view of a cluster without nodes and pods."""
    changes = ChangeLog()
    return RuleView(ClusterTopology(changes.journal), VolumeBook(changes), NodeImages(changes), lambda _: None)


EMPTY_VIEW = empty_view()


class Rulebook(NamedTuple):
    """What keeps pods off hosts in one cluster, and what makes a node the best for them."""

    rules: tuple[Rule[Any], ...] = RULES
    view: RuleView = EMPTY_VIEW
    profile: Profile = PACK
    features: Features = DEFAULT_FEATURES

    @property
    def local_rules(self) -> tuple[Rule[Any], ...]:
        """The rules whose verdict on a node holds until that node changes."""
        return tuple([rule for rule in self.rules if not isinstance(rule, DomainRule)])

    @property
    def domain_rules(self) -> tuple[DomainRule, ...]:
        """The rules across nodes."""
        return tuple([rule for rule in self.rules if isinstance(rule, DomainRule)])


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
        prepared = rule.prepare(wanted, view)
        if prepared is None:
            continue
        if isinstance(prepared, Refusal):
            refusal = refusal or prepared
        elif isinstance(rule, ResourceRule):
            resource_checks.append(ResourceCheck(rule, prepared))
        else:
            checks.append(Check(rule, prepared))
    return PreparedRules(tuple(checks), tuple(resource_checks), refusal)


def refusals(checks: Iterable[Check], host: Host) -> Iterator[Refusal]:
    """Yield the refusal of every rule that refuses the host."""
    return filter(None, (check.refusal(host) for check in checks))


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
    has_prerequisites = True
    for rule, prepared in checks:
        found = rule.fit(prepared, host) if has_prerequisites or not rule.needs_prerequisites else ()
        yield from ((rule, refusal) for refusal in found)
        if found and rule.is_prerequisite:
            has_prerequisites = False


def first_resource_refusal(checks: Iterable[ResourceCheck], host: ResourceHost) -> Refusal | None:
    """Return the first refusal of the resource rules; without one, the host is narrowed to what takes the pod."""
    for check in checks:
        if found := check.rule.fit(check.prepared, host):
            return found[0]
    return None


def demands(checks: Iterable[Check]) -> tuple[tuple[NodeSelectorTerm, ...], ...]:
    """Return what the rules want of the labels of a node to be: of each of these, one term is to be met."""
    return tuple(terms for check in checks if (terms := check.terms()))


def static_terms(pod: Pod) -> str:
    """Return a text that is equal only for pending pods that select and tolerate the same nodes."""
    return repr((pod.spec.node_selector, pod.spec.affinity.node_affinity, pod.spec.tolerations))


def static_refusal(pod: Pod, node: Node) -> Refusal | None:
    """Return the first rule that keeps the pod off the node itself, whatever else runs there."""
    return first_refusal(_static_checks(pod), BareNode(node))


def static_refusals(pod: Pod) -> Callable[[Node], list[Refusal]]:
    """Return a function for all that `static_refusal` may be on a node."""
    checks = _static_checks(pod)
    return lambda node: list(refusals(checks, BareNode(node)))


def _static_checks(pod: Pod) -> Sequence[Check]:
    # This stands for the DaemonSet controller, whose cluster has the gate on wherever such tolerations are stored.
    return prepare(NODE_RULES, BarePod(pod, features=Features.of({COMPARISON_OPERATORS: True}))).checks
