"""Keeps pods off the nodes whose kubelet keeps rejecting pods like them, or on which their binds keep failing."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.model.crds.bind_faults import KEEP_FAILING
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.kubelet_rejections import Avoidance
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING, REJECTS_PODS
from dra_scheduling.state.unstarted_pods import NOT_STARTED


class RejectingNodes(Rule[dict[str, Refusal]]):
    """Refuses these nodes. A score would not do: each rejected pod leaves its room free for the next."""

    name = "RejectingNodes"
    part_of = "NodeAffinity"

    def signature(self, pod: Pod, view: RuleView) -> dict[str, Avoidance] | None:
        """Return the avoided nodes, None if there are none."""
        return (view.failures.avoided_by(pod) or None) if view.failures and view.failures.has_any else None

    def prepare(self, wanted: Wanted, view: RuleView) -> dict[str, Refusal] | None:
        """Return the refusal of each avoided node."""
        avoided = self.signature(wanted.pod, view)
        return None if avoided is None else {node: _refusal(one) for node, one in avoided.items()}

    def filter(self, prepared: dict[str, Refusal], host: Host) -> Refusal | None:
        """Return the refusal of an avoided node."""
        return prepared.get(host.node.name)


def _refusal(avoidance: Avoidance) -> Refusal:
    next_try = f", next try at {time_of(avoidance.until)}"
    if avoidance.fault is not None:
        return refused(BINDS_KEEP_FAILING, f"{KEEP_FAILING} ({avoidance.fault})", next_try)
    if avoidance.reason == NOT_STARTED:
        return refused(REJECTS_PODS, "kubelet did not start a pod of its controller", next_try)
    reason = f" ({avoidance.reason})" if avoidance.reason else ""
    return refused(REJECTS_PODS, f"kubelet keeps rejecting pods{reason}", next_try)
