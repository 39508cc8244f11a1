"""Nodes that take no pods now: those that are not set up yet, cordoned ones, and those with a maintenance."""

from collections.abc import Mapping
from math import inf

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.maintenance import PlannedMaintenance
from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.plugins.reservation import BORROWING_WEIGHT, last_resort
from dra_scheduling.fit.plugins.taint_toleration import is_tolerated
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import CORDON_TAINT, Pod
from dra_scheduling.state.maintenance_window import MaintenanceWindow
from dra_scheduling.state.node_state import DAEMON_SET

UNSCHEDULABLE = Taint(key=CORDON_TAINT, effect="NoSchedule")
_PLANNED, _CLOSING = 1, 2
_Closed = tuple[Mapping[str, MaintenanceWindow], Mapping[MaintenanceWindow, Refusal]]


def starts_with_node(pod: Pod) -> bool:
    """Whether it is a DaemonSet pod without devices. A new node waits for these: its network plugin and its drivers."""
    owner = pod.metadata.controller
    return owner is not None and owner.kind == DAEMON_SET and is_cpu_pod(pod)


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


class NodeMaintenance(Rule[_Closed]):
    """Keeps pods off the nodes during whose maintenance they might run."""

    name = "NodeMaintenance"
    part_of = "NodeUnschedulable"
    holds_for_group = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the windows that the pod may not or should not use, None if there are none."""
        if (planned := view.maintenance) is None or not planned.windows:
            return None
        closed, avoided = planned.closed_to(pod), list(_avoided(planned, pod).items())
        return ([(*one, one.start <= planned.now) for one in closed], avoided) if closed or avoided else None

    def prepare(self, wanted: Wanted, view: RuleView) -> _Closed | None:
        """Return the windows of all nodes, and the refusal of each closed one."""
        if (planned := view.maintenance) is None or not planned.windows:
            return None
        closed = {one: window_refusal(one, planned.now) for one in planned.closed_to(wanted.pod)}
        return (planned.by_node, closed) if closed else None

    def filter(self, prepared: _Closed, host: Host) -> Refusal | None:
        """Return the refusal of the node's window."""
        by_node, closed = prepared
        return closed.get(window) if (window := by_node.get(host.node.name)) else None

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Return a score that puts those nodes last on which the pod may run into a window, closing ones behind all."""
        planned = view.maintenance
        if planned is None or not planned.windows or not (avoided := _avoided(planned, wanted.pod)):
            return None
        # A window that is far off costs less than reserved room.
        weight = BORROWING_WEIGHT if _CLOSING in avoided.values() else BORROWING_WEIGHT // 4
        return last_resort(lambda node: avoided.get(node.state.window, 0), weight)


def _avoided(planned: PlannedMaintenance, pod: Pod) -> dict[MaintenanceWindow | None, int]:
    windows = planned.last_resort_of(pod)
    closing = planned.restricting() if windows else ()
    return {one: _CLOSING if one in closing else _PLANNED for one in windows}


def window_refusal(window: MaintenanceWindow, now: float) -> Refusal:
    """Return what the nodes of a window say to a pod that they are closed to."""
    if window.start <= now:
        return refused("NodeInMaintenance", f"in maintenance {window}")
    message = f"not known to end before the maintenance at {time_of(window.start)}"
    return refused("MaintenanceAhead", message, f", which lasts until {time_of(window.end)}" * (window.end < inf))
