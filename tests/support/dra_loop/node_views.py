"""Rows of an explanation for single nodes."""

from collections.abc import Iterable

from dra_reports.explain.node_rows import NodeGroup, NodeView, _grouped, _NodeAsker
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import refusals
from dra_scheduling.state.node_state import NodeState


def view_of(cluster: Cluster, pod_class: PodClass, state: NodeState, budget: SearchBudget) -> NodeView:
    """Return all refusals of the node; `budget` is what is left of the search steps for the whole pod."""
    return _NodeAsker(cluster, pod_class, budget).view(state, tuple(refusals(pod_class.checks, state)))


def folded(views: Iterable[NodeView]) -> tuple[NodeGroup, ...]:
    """Return the views with those that look the same as one, the nearest first."""
    return _grouped((view, [view.node]) for view in views)
