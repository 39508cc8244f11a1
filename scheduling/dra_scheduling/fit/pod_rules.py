"""Reasons that keep a pod off every host: scheduling gates, and fields that this scheduler does not support."""

from typing import ClassVar

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.model.pods import Pod

HARD_SPREAD = "DoNotSchedule"


class UnsupportedFields(Rule[None]):
    """Refuses pods with a hard constraint that no rule implements."""

    name: ClassVar[str] = "UnsupportedFields"

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return the refusal, not the fields: every pod has a volume with a unique name (`kube-api-access-...`)."""
        return unsupported_refusal(pod)

    def prepare(self, wanted: Wanted, _: RuleView) -> Refusal | None:
        """Return the refusal for the first unsupported field."""
        return unsupported_refusal(wanted.pod)


def gate_refusal(pod: Pod) -> Refusal | None:
    """Return what the pod waits for while it has scheduling gates."""
    gates = pod.spec.scheduling_gates
    if not gates:
        return None
    names = ", ".join(gate.name for gate in gates)
    return Refusal(reason="SchedulingGated", message=f"waiting for scheduling gates: {names}", wake=ClusterEvent.POD)


def unsupported_refusal(pod: Pod) -> Refusal | None:
    """Return which binding rule of the pod this scheduler cannot keep yet: refusing beats breaking it silently.

    Preferences of the same kinds are ignored.
    """
    spec = pod.spec
    if spec.affinity.pod_affinity.required_during_scheduling_ignored_during_execution:
        return _unsupported("required pod affinity", "spec.affinity.podAffinity")
    if spec.affinity.pod_anti_affinity.required_during_scheduling_ignored_during_execution:
        return _unsupported("required pod anti-affinity", "spec.affinity.podAntiAffinity")
    if any(rule.when_unsatisfiable == HARD_SPREAD for rule in spec.topology_spread_constraints):
        return _unsupported("topology spread with DoNotSchedule", "spec.topologySpreadConstraints")
    return None


def _unsupported(rule: str, where: str) -> Refusal:
    return Refusal(
        reason="UnsupportedPodRule",
        message=f"unsupported: {rule} ({where})",
        wake=ClusterEvent.POD,
    )
