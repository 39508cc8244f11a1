"""Labels that a pod wants its node to have: the node selector and required and preferred node affinity."""

from collections.abc import Mapping

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import NODE_NAME_FIELD, term_matches, terms_text
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.ranking.node_ranking import OnlyNodes
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.pods import Node, Pod

MISMATCH = "node(s) didn't match Pod's node affinity/selector"


class NodeSelectorRule(Rule[Mapping[str, str]]):
    """Keeps pods off nodes outside of their node selector; a part of kube-scheduler's NodeAffinity."""

    name = "NodeSelector"
    part_of = "NodeAffinity"
    holds_for_group = True
    signs_only_spec = True

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.node_selector

    def prepare(self, wanted: Wanted, _: RuleView) -> Mapping[str, str] | None:
        """Return the node selector, None where the pods have none."""
        return wanted.pod.spec.node_selector or None

    def narrow(self, prepared: Mapping[str, str]) -> tuple[NodeSelectorTerm, ...]:
        """Return the node selector as a term."""
        wanted = (NodeSelectorRequirement(key=key, operator="In", values=(value,)) for key, value in prepared.items())
        return (NodeSelectorTerm(match_expressions=tuple(wanted)),)

    def filter(self, prepared: Mapping[str, str], host: Host) -> Refusal | None:
        """Return the refusal of a node that lacks a label."""
        labels = host.node.metadata.labels
        if all(labels.get(key) == value for key, value in prepared.items()):
            return None
        pairs = ",".join(f"{key}={prepared[key]}" for key in sorted(prepared))
        return refused("NodeSelectorMismatch", MISMATCH, f": nodeSelector {pairs}")


class NodeAffinityRule(Rule[NodeSelector]):
    """Keeps pods off nodes that no term of their required affinity matches."""

    name = "NodeAffinity"
    holds_for_group = True
    signs_only_spec = True

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.affinity.node_affinity

    def prepare(self, wanted: Wanted, _: RuleView) -> NodeSelector | None:
        """Return the required affinity, None where the pods have none."""
        return wanted.pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution

    def narrow(self, prepared: NodeSelector) -> tuple[NodeSelectorTerm, ...]:
        """Return the terms of the required affinity."""
        # A selector without terms matches nothing, and neither does an empty term.
        return prepared.node_selector_terms or (NodeSelectorTerm(),)

    def filter(self, prepared: NodeSelector, host: Host) -> Refusal | None:
        """Return the refusal of a node that no term matches."""
        return None if any(map(host.meets, prepared.node_selector_terms)) else _mismatch(prepared)

    def only_nodes(self, prepared: NodeSelector) -> OnlyNodes | None:
        """Return the node if all terms name the same one in `matchFields`, as those of DaemonSet pods do."""
        named = {_named_nodes(term) for term in prepared.node_selector_terms}
        names = named.pop() if len(named) == 1 else ()
        return OnlyNodes(names, _mismatch(prepared)) if len(names) == 1 else None

    def score(self, wanted: Wanted, _: RuleView) -> RuleScore | None:
        """Return a score by the preferred node affinity, None if the pods have none."""
        if not wanted.pod.spec.affinity.node_affinity.preferred_during_scheduling_ignored_during_execution:
            return None
        return RuleScore(count=lambda node: preferred_weight(node.pod, node.state.node), weight=2)


def preferred_weight(pod: Pod, node: Node) -> int:
    """Return the sum of the weights of the preferred node affinity terms that the node matches; more is better."""
    terms = pod.spec.affinity.node_affinity.preferred_during_scheduling_ignored_during_execution
    labels = node.metadata.labels
    return sum(term.weight for term in terms if term_matches(term.preference, node.name, labels))


def _mismatch(selector: NodeSelector) -> Refusal:
    terms = terms_text(selector.node_selector_terms)
    return refused("NodeAffinityMismatch", MISMATCH, f": required affinity ({terms})")


def _named_nodes(term: NodeSelectorTerm) -> tuple[str, ...]:
    return next((one.values for one in term.match_fields if (one.key, one.operator) == (NODE_NAME_FIELD, "In")), ())
