"""Pods that name the node they want."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.model.pods import Pod


class NodeName(Rule[str]):
    """Keeps pods off all nodes but the one that they name."""

    name = "NodeName"
    signs_only_spec = True

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.node_name

    def prepare(self, wanted: Wanted, _: RuleView) -> str | None:
        """Return the name, None where the pods name no node."""
        return wanted.pod.spec.node_name or None

    def filter(self, prepared: str, host: Host) -> Refusal | None:
        """Return the refusal of a node that is not the one."""
        if prepared == host.node.name:
            return None
        return refused("NodeNameMismatch", f"node(s) didn't match the requested node name {prepared}")
