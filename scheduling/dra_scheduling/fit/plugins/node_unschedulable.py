"""Nodes that take no pods now: those that are not set up yet, and cordoned ones."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.plugins.taint_toleration import is_tolerated
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import CORDON_TAINT, Pod
from dra_scheduling.state.node_state import DAEMON_SET

UNSCHEDULABLE = Taint(key=CORDON_TAINT, effect="NoSchedule")


def starts_with_node(pod: Pod) -> bool:
    """Whether it is a DaemonSet pod without devices. A new node waits for these: its network plugin and its drivers."""
    owner = pod.metadata.controller
    if owner is None or owner.kind != DAEMON_SET or pod.spec.resource_claims:
        return False
    containers = (*pod.spec.init_containers, *pod.spec.containers)
    return not any(is_extended_name(name) for one in containers for name in one.resources.limits)


class NodeInitialized(Rule[str]):
    """Keeps all pods but daemons off nodes that are still being set up: kube-scheduler knows no such nodes."""

    name = "NodeInitialized"
    holds_for_group = True
    minds_plain_hosts = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return starts_with_node(pod)

    def prepare(self, wanted: Wanted, _: RuleView) -> str | None:
        """Return the message about such nodes, None if the pods may run there."""
        return None if starts_with_node(wanted.pod) else "still being set up"

    def filter(self, prepared: str, host: Host) -> Refusal | None:
        """Return the refusal of a node that is not ready for pods."""
        return refused("NodeBeingSetUp", prepared) if host.node.is_being_set_up else None


class NodeUnschedulable(Rule[Taint]):
    """Keeps pods off cordoned nodes."""

    name = "NodeUnschedulable"
    holds_for_group = True
    signs_only_spec = True
    minds_plain_hosts = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return pod.spec.tolerations

    def prepare(self, wanted: Wanted, _: RuleView) -> Taint | None:
        """Return the taint that stands for the cordon, None where the pods tolerate it."""
        return None if is_tolerated(UNSCHEDULABLE, wanted.pod.spec.tolerations) else UNSCHEDULABLE

    def filter(self, _: Taint, host: Host) -> Refusal | None:
        """Return the refusal of a cordoned node."""
        if not host.node.spec.unschedulable:
            return None
        return refused("NodeUnschedulable", "node(s) were unschedulable (cordoned)")
