"""The rules that give the same verdict on all nodes of one group (`node_signatures`). A new rule is not among them."""

from collections.abc import Iterable
from typing import Any

from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.fit.plugins.device_plugin_migration import DevicePluginMigration
from dra_scheduling.fit.plugins.dynamic_resources import DynamicResources
from dra_scheduling.fit.plugins.extended_resources import ExtendedResources
from dra_scheduling.fit.plugins.held_for_gang import HeldForGang
from dra_scheduling.fit.plugins.image_locality import ImageLocality
from dra_scheduling.fit.plugins.node_affinity import NodeAffinityRule, NodeSelectorRule
from dra_scheduling.fit.plugins.node_allocatable_resources import NodeAllocatableResources
from dra_scheduling.fit.plugins.node_resources_fit import NodeResourcesFit
from dra_scheduling.fit.plugins.node_unschedulable import NodeInitialized, NodeUnschedulable
from dra_scheduling.fit.plugins.reservation import Reservation
from dra_scheduling.fit.plugins.taint_toleration import TaintToleration
from dra_scheduling.fit.ranking.signature_verdicts import GroupScores
from dra_scheduling.fit.rule import Rule
from dra_scheduling.fit.rules import RULES, Rulebook
from dra_scheduling.model.pods import Pod

BY_SIGNATURE = frozenset(
    {
        NodeInitialized,
        NodeUnschedulable,
        TaintToleration,
        NodeSelectorRule,
        NodeAffinityRule,
        ExtendedResources,
        NodeResourcesFit,
        DynamicResources,
        # These refuse only nodes that are a group of their own.
        HeldForGang,
        Reservation,
        DevicePluginMigration,
        NodeAllocatableResources,
        # Pods that it scores for are ranked by `SignatureIndex.apart`.
        ImageLocality,
    }
)


def group_scores(pod: Pod, rulebook: Rulebook, applying: Iterable[Rule[Any]]) -> GroupScores | None:
    """Return empty verdicts for a class to which these rules apply; None if groups cannot judge it."""
    rules = set(map(type, applying))
    if rulebook.rules != RULES or not rules <= BY_SIGNATURE:
        return None
    affinity = pod.spec.affinity.node_affinity
    required = affinity.required_during_scheduling_ignored_during_execution
    terms = [one.preference for one in affinity.preferred_during_scheduling_ignored_during_execution]
    terms += required.node_selector_terms if required is not None else ()
    labels = frozenset((*pod.spec.node_selector, *(one.key for term in terms for one in term.match_expressions)))
    if HOSTNAME_LABEL in labels or any(term.match_fields for term in terms):
        return None
    return GroupScores(labels, is_by_node=ImageLocality in rules)
