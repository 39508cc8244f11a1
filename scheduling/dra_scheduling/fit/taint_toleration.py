"""Taints of nodes that pods must tolerate, and those that they had better."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.score_profiles import Normalization, RuleScore
from dra_scheduling.fit.score_terms import FeasibleNode
from dra_scheduling.model.node_selectors import Taint, Toleration
from dra_scheduling.model.pods import Node, Pod

Tolerations = tuple[Toleration, ...]
AVOIDING_EFFECT = "PreferNoSchedule"
REFUSING_EFFECTS = frozenset({"NoSchedule", "NoExecute"})


class TaintToleration(Rule[Tolerations]):
    """Keeps pods off nodes with a taint that they do not tolerate."""

    name: ClassVar[str] = "TaintToleration"
    minds_plain_hosts: ClassVar[bool] = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.tolerations

    def prepare(self, wanted: Wanted, _: RuleView) -> Tolerations:
        """Return what the pods tolerate."""
        return wanted.pod.spec.tolerations

    def filter(self, prepared: Tolerations, host: Host) -> Refusal | None:
        """Return the refusal for the first taint that they do not tolerate."""
        taints = host.node.spec.taints
        taint = next(_untolerated(taints, prepared, REFUSING_EFFECTS), None) if taints else None
        if taint is None:
            return None
        text = taint_text(taint)
        return Refusal(reason="UntoleratedTaint", message=f"with {text}", after_name=text, wake=ClusterEvent.NODE)

    def score(self, _: Wanted, __: RuleView) -> RuleScore:
        """Return a score that prefers nodes with fewer untolerated `PreferNoSchedule` taints."""
        return RuleScore(count=_avoided_count, weight=3, normalization=Normalization(is_reversed=True))


def _avoided_count(node: FeasibleNode) -> int:
    return avoided_taints(node.pod, node.state.node) if node.state.is_guarded else 0


def avoided_taints(pod: Pod, node: Node) -> int:
    """Return how many `PreferNoSchedule` taints of the node the pod does not tolerate; fewer is better."""
    return sum(
        taint.effect == AVOIDING_EFFECT and not is_tolerated(taint, pod.spec.tolerations) for taint in node.spec.taints
    )


def is_tolerated(taint: Taint, tolerations: Tolerations) -> bool:
    """Whether one of the tolerations covers the taint."""
    return any(toleration.tolerates(taint) for toleration in tolerations)


def untolerated(taints: Iterable[Taint], pod: Pod, effects: frozenset[str] = REFUSING_EFFECTS) -> Iterator[Taint]:
    """Yield the taints with one of the effects that the pod does not tolerate."""
    return _untolerated(taints, pod.spec.tolerations, effects)


def taint_text(taint: Taint) -> str:
    """Return an untolerated taint in words."""
    value = f"={taint.value}" if taint.value else ""
    return f"untolerated taint {taint.key}{value}:{taint.effect}"


def _untolerated(taints: Iterable[Taint], tolerations: Tolerations, effects: frozenset[str]) -> Iterator[Taint]:
    return (taint for taint in taints if taint.effect in effects and not is_tolerated(taint, tolerations))
