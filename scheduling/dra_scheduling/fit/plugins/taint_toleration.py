"""Taints of nodes that pods must tolerate, and those that they had better."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from dra_scheduling.basics.features import COMPARISON_OPERATORS
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.tolerations import effective_tolerations
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.fit.scoring.profiles import Normalization, RuleScore
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.model.node_faults import CONDITION_TAINT
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint, Toleration
from dra_scheduling.model.pods import Node, Pod

Tolerations = tuple[Toleration, ...]
AVOIDING_EFFECT = "PreferNoSchedule"


class PodTolerations(NamedTuple):
    """The tolerations that count under the cluster's feature gates, and all that the pod has."""

    effective: Tolerations
    written: Tolerations


class TaintToleration(Rule[PodTolerations]):
    """Keeps pods off nodes with a taint that they do not tolerate."""

    name = "TaintToleration"
    holds_for_group = True
    signs_only_spec = True
    minds_plain_hosts = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.tolerations

    def prepare(self, wanted: Wanted, _: RuleView) -> PodTolerations:
        """Return what the pods tolerate."""
        return PodTolerations(effective_tolerations(wanted.pod, wanted.features), wanted.pod.spec.tolerations)

    def filter(self, prepared: PodTolerations, host: Host) -> Refusal | None:
        """Return the refusal for the first taint that they do not tolerate."""
        taints = host.node.spec.taints
        taint = next(_untolerated(taints, prepared.effective, REFUSING_EFFECTS), None) if taints else None
        if taint is None:
            return None
        if taint.key == CONDITION_TAINT:
            return refused("NodeFaulty", f"faulty by the condition {taint.value}")
        hint = f" (feature {COMPARISON_OPERATORS} is off)" if is_tolerated(taint, prepared.written) else ""
        return Refusal(
            reason="UntoleratedTaint",
            message=f"node(s) had untolerated taint(s): {taint.text}{hint}",
            after_name=taint_text(taint) + hint,
            wake=ClusterEvent.NODE,
        )

    def score(self, wanted: Wanted, _: RuleView) -> RuleScore:
        """Return a score that prefers nodes with fewer untolerated `PreferNoSchedule` taints."""
        tolerations = effective_tolerations(wanted.pod, wanted.features)

        def count(node: FeasibleNode) -> int:
            return avoided_taints(tolerations, node.state.node) if node.state.is_guarded else 0

        return RuleScore(count=count, weight=3, normalization=Normalization(is_reversed=True))


def avoided_taints(tolerations: Tolerations, node: Node) -> int:
    """Return how many `PreferNoSchedule` taints of the node are not tolerated; fewer is better."""
    return sum(taint.effect == AVOIDING_EFFECT and not is_tolerated(taint, tolerations) for taint in node.spec.taints)


def is_tolerated(taint: Taint, tolerations: Tolerations) -> bool:
    """Whether one of the tolerations covers the taint."""
    return any(toleration.tolerates(taint) for toleration in tolerations)


def untolerated(taints: Iterable[Taint], pod: Pod, effects: frozenset[str] = REFUSING_EFFECTS) -> Iterator[Taint]:
    """Yield the taints with one of the effects that the pod does not tolerate."""
    return _untolerated(taints, pod.spec.tolerations, effects)


def taint_text(taint: Taint) -> str:
    """Return an untolerated taint in words."""
    return f"untolerated taint {taint.text}"


def _untolerated(taints: Iterable[Taint], tolerations: Tolerations, effects: frozenset[str]) -> Iterator[Taint]:
    return (taint for taint in taints if taint.effect in effects and not is_tolerated(taint, tolerations))
