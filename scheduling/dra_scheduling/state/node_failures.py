"""What follows when a pod has failed on a node: its bind has failed, or kubelet has rejected it or does not start it.

Such a failure leaves no trace that a rule could read, and ties between nodes are broken by name. Without this, the pod
or its replacement would return to the same node for ever. There are five answers, whatever has failed:

1. After one failure the node is tried last.
2. After repeated ones it is refused for a while, so that the job looks for room elsewhere.
3. While the job itself may be the cause, it pauses before a new node, and evicts nobody (`cluster/failed_nodes`).
4. Until a pod has started there again, no other node is removed on the strength of its room, or of its NodePool's.
5. Its NodePool, and then its instance type, come last for a new node. A NodePool without a failure is spared 3.

`kubelet_rejections` and `failed_binds` count the failures, and say whom they concern. For `unstarted_pods`
the cause is often the pod's own, so the node is refused only to a controller whose pod was moved from there.

If devices failed, only a pod with devices ends the fourth answer. A restart of the scheduler can end it sooner.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bind_faults import BindFault
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import ADMISSION_ERROR, Pod
from dra_scheduling.state.cluster_clock import ClusterClock
from dra_scheduling.state.failed_binds import MOST_REMEMBERED, FailedBind, FailedBinds
from dra_scheduling.state.kubelet_rejections import (
    Avoidance,
    Concerned,
    KubeletRejection,
    KubeletRejections,
    fellows_of,
)
from dra_scheduling.state.node_sources import MachineOrigin, MachineSource, SourceDoubts
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.state.rejecting_machines import PurchasePause, RejectingMachines
from dra_scheduling.state.unstarted_pods import NOT_STARTED, UnstartedPod, UnstartedPods

REJECTS_PODS = "NodeRejectsPods"
BINDS_KEEP_FAILING = "BindsKeepFailing"
"""The reasons of the refusals."""
MAY_BE_REJECTED = "another kubelet may reject it too"
KEEPS_REJECTING = "its kubelet keeps rejecting pods"
MAY_FAIL_AGAIN = "its bind may fail on another node too"


class FailedNode(NamedTuple):
    """The last failure on a node. Without a `fault`, it is kubelet's."""

    time: float
    node: str
    fault: BindFault | None = None
    devices: tuple[DeviceID, ...] = ()


class NodeDoubt(Value, frozen=True):
    """The last failure on a node on which no pod has started since, or with `of_devices` none that has devices.

    Time does not end it. A job that was drained for that room would find that out by failing, and get a new node, which
    would be drained again.
    """

    node: str
    time: float
    of_devices: bool = False
    proven: FailedBind | None = None
    """A bind that kept failing there, of a pod that another node then took."""


class UselessNode(NamedTuple):
    """`why` a node is given up. `is_new` tells whether it was launched for the pods that have failed there."""

    why: str
    is_new: bool


class NodeFailures:
    """The failures of a cluster.

    `pod_named` returns a pod, and `gang_of` the name of its gang, empty for none. `source_of` and `origin_of` take the
    name of a node, and return None unless it is a NodePool's.
    """

    def __init__(
        self,
        clock: ClusterClock,
        pod_named: Callable[[ObjectKey], Pod | None],
        gang_of: Callable[[Pod], str],
        source_of: Callable[[str], MachineSource | None],
        origin_of: Callable[[str], MachineOrigin | None],
    ) -> None:
        self._pod_named, self._gang_of, self._source_of, self._origin_of = pod_named, gang_of, source_of, origin_of
        self.rejections = KubeletRejections(clock)
        self.machines = RejectingMachines(clock)
        self.binds = FailedBinds(clock, self._is_waiting)
        self.unstarted = UnstartedPods(self.recount)
        self.has_any = False
        """False only if there are no failures. Every pod asks, so it is no method."""
        self.doubts: dict[str, NodeDoubt] = {}
        """By node. They outlast the failures, and do not count for `has_any`."""
        self.source_doubts = SourceDoubts(clock)
        """The same by NodePool and type."""

    def add_rejection(self, pod: Pod) -> None:
        """Take note that kubelet has rejected the pod."""
        is_known = pod.metadata.uid in self.rejections.on(pod.spec.node_name)
        rejection = self.rejections.add(pod)
        self._doubt(rejection.node, rejection.time, of_devices=rejection.reason == ADMISSION_ERROR)
        if not is_known:
            self._add_to_machine(rejection)
        self.has_any = True

    def add_node(self, name: str) -> None:
        """Take note of a new node. After a restart, its rejected pods may have been seen first."""
        for rejection in sorted(self.rejections.on(name).values(), key=lambda one: (one.time, one.uid)):
            self._add_to_machine(rejection)

    def add_bind(self, failed: FailedBind) -> None:
        """Take note of a failed bind."""
        self.binds.add(failed)
        self.source_doubts.add(failed.controller, failed.source, failed.last)
        self._doubt(failed.node, failed.last, of_devices=failed.fault is BindFault.DEVICES)
        self.has_any = True

    def add_unstarted(self, pod: Pod, deadline: float) -> None:
        """Take note that kubelet has not started the pod by its deadline."""
        self.unstarted.put(UnstartedPod(pod.key, pod.spec.node_name, controller_name(pod), deadline))
        self._doubt(pod.spec.node_name, deadline, of_devices=pod.has_claims)

    def add_move(self, pod: Pod, now: float) -> None:
        """Take note that an overdue pod is evicted. Pods that have started there before say nothing of its fault."""
        self.unstarted.add_move(pod.key, now)
        self._doubt(pod.spec.node_name, now, of_devices=pod.has_claims)

    def bound(self, pod: Pod) -> None:
        """Take note that the pod has its node."""
        node = pod.spec.node_name
        source = self._source_of(node)
        if self.binds and node:
            for failed in self.binds.succeeded(self.job_of(pod), pod.metadata.uid, node, source):
                if failed.node in self.doubts:
                    self.doubts[failed.node] = replace(self.doubts[failed.node], proven=failed)
        if pod.status.phase == "Running":
            self._started(pod, source)
        if (doubt := self.doubts.get(node)) is not None and _disproves(pod, doubt):
            del self.doubts[doubt.node]

    def take_over(self, pods: Iterable[Pod]) -> None:
        """Let the running ones of these pods disprove failures. A new scheduler may have seen them before those."""
        for pod in pods if self.machines or self.source_doubts else ():
            if pod.status.phase == "Running":
                self._started(pod, self._source_of(pod.spec.node_name))

    def forget_node(self, name: str) -> None:
        """Give the next node of that name a fresh start."""
        self.rejections.forget_node(name)
        self.machines.forget_node(name)
        self.binds.forget_node(name)
        self.doubts.pop(name, None)

    def recount(self) -> None:
        """Take note that `rejections`, `machines`, `binds` or `unstarted` were given other failures."""
        self.has_any = bool(self.rejections or self.machines or self.binds or self.unstarted)

    def job_of(self, pod: Pod) -> str:
        """Return the `job` of the pod's failed binds. It is a name, so that it holds for a replacement."""
        return self._gang_of(pod) or _lone_job(pod)

    def failed_nodes(self, pod: Pod) -> list[FailedNode]:
        """Return the nodes on which the pod or others like it have failed, oldest failure first."""
        binds = (one for name in self._names_of(pod) for one in self.binds.latest(name))
        found = [FailedNode(one.last, one.node, one.fault, one.devices) for one in binds]
        found += [FailedNode(time, node) for node, time in self.rejections.latest(pod).items()]
        found += [FailedNode(time, node) for node, time in self.unstarted.tried_last_in(pod.metadata.namespace).items()]
        by_node = {one.node: one for one in sorted(found, key=lambda one: one.time)}
        return sorted(by_node.values(), key=lambda one: (one.time, one.node))[-MOST_REMEMBERED:]

    def failed_sources(self, pod: Pod) -> tuple[MachineSource, ...]:
        """Return the NodePools and types whose nodes have failed the pod or others like it, oldest failure first."""
        if not self.has_any:
            return ()
        found = [one for name in self._names_of(pod) for one in self.binds.sources(name)]
        found += self.machines.sources(fellows_of(pod))
        return tuple(source for _, source in sorted(found))

    def closed_binds(self, pod: Pod) -> list[FailedBind]:
        """Return the last failed bind on each node that they have closed to the pod. A DaemonSet's has no other."""
        closed = list(filter(self.binds.is_closed, self.binds.latest(self.job_of(pod)))) if self.binds else []
        return closed if closed and not charge_of(pod).is_daemon else []

    def avoided_by(self, pod: Pod) -> dict[str, Avoidance]:
        """Return the nodes that are refused to the pod now, by name."""
        if not self.has_any:
            return {}
        closed = sorted((one.node, Avoidance(one.closed_until, "", one.fault)) for one in self.closed_binds(pod))
        if self.unstarted.moved and (move := self.unstarted.closing(controller_name(pod))):
            closed.append((move.node, Avoidance(move.closed_until, NOT_STARTED)))
        return dict(closed) | self.rejections.avoided_by(pod)

    def against_new_node(self, pod: Pod) -> str:
        """Return why a new node might be bought in vain for the pod; empty if nothing speaks against one."""
        if not self.has_any:
            return ""
        if self._pause(fellows_of(pod)).buys_from > self.machines.now and not charge_of(pod).is_daemon:
            return MAY_BE_REJECTED
        return MAY_FAIL_AGAIN if self.binds.gets_no_node(self.job_of(pod)) else ""

    def may_change_pool(self, pod: Pod) -> bool:
        """Whether `against_new_node` holds only for the NodePools of `failed_sources`."""
        if not self.failed_sources(pod) or self._pause(fellows_of(pod)).changes_pool_from > self.machines.now:
            return False
        return self.binds.may_change_pool(self.job_of(pod))

    def given_up(self) -> dict[str, UselessNode]:
        """Return the nodes that keep failing a pod which has got another node, may get a new one, or is overdue."""
        proven = {node: doubt.proven for node, doubt in self.doubts.items() if doubt.proven}
        closed = [one for one in self.binds if self.binds.is_closed(one) and self._is_waiting(one.pod, one.uid)]
        failed = proven | {one.node: one for one in closed if one.given_up_from <= self.binds.now}
        machines = sorted(self.machines.given_up(), key=lambda one: one.is_new)
        rejecting = {one.node: UselessNode(KEEPS_REJECTING, one.is_new) for one in machines if one.node in self.doubts}
        return rejecting | {
            node: UselessNode(f"binds to it keep failing ({one.fault})", one.is_new) for node, one in failed.items()
        }

    def has_given_up(self, pod: Pod, node: str) -> bool:
        """Whether the node is `given_up` for the failed binds of the pod or its gang."""
        return any(one.node == node and one.given_up_from <= self.binds.now for one in self.closed_binds(pod))

    def next_end(self) -> float | None:
        """Return when the next node opens to some pods, or a pod may get a new one."""
        paused = {*self.rejections.avoiding(), *self.machines.by_controller}
        pauses = (end for one in paused for end in self._pause(one) if end > self.machines.now)
        return min(filter(None, (self.rejections.next_end(), self.binds.next_end(), *pauses)), default=None)

    def _started(self, pod: Pod, source: MachineSource | None) -> None:
        if self.machines:
            self.machines.started(fellows_of(pod), pod.spec.node_name, source, seconds_of(pod.bound_at))
        if source:
            self.source_doubts.started(controller_name(pod), source, seconds_of(pod.bound_at))

    def _pause(self, fellows: Concerned) -> PurchasePause:
        return self.machines.pause(fellows, self.rejections.suspect_since(fellows))

    def _add_to_machine(self, rejection: KubeletRejection) -> None:
        if not rejection.is_daemon and (origin := self._origin_of(rejection.node)):
            self.machines.add(rejection, origin)
            self.source_doubts.add(_name_of(rejection.concerned[0]), origin.source, rejection.time)

    def _names_of(self, pod: Pod) -> Iterable[str]:
        # After a restart, a member's failure may be seen before its gang.
        return dict.fromkeys((self.job_of(pod), _lone_job(pod), controller_name(pod)))

    def _doubt(self, node: str, time: float, *, of_devices: bool) -> None:
        before = self.doubts.get(node, NodeDoubt(node, time))
        self.doubts[node] = replace(before, time=max(before.time, time), of_devices=before.of_devices or of_devices)

    def _is_waiting(self, key: ObjectKey, uid: str) -> bool:
        pod = self._pod_named(key)
        return pod is not None and pod.metadata.uid == uid and not pod.spec.node_name


def _disproves(pod: Pod, doubt: NodeDoubt) -> bool:
    """Whether the pod has started since the failure. The API server's times have whole seconds."""
    is_later = pod.status.phase == "Running" and seconds_of(pod.bound_at) >= doubt.time // 1
    return is_later and (not doubt.of_devices or pod.has_claims or bool(charge_of(pod).from_plugin))


def _lone_job(pod: Pod) -> str:
    return f"Pod {pod.key}"


def controller_name(pod: Pod) -> str:
    """Return the `controller` of the pod's failed binds, empty if it has none. A JobSet makes its Jobs anew."""
    return _name_of(fellows_of(pod))


def _name_of(fellows: Concerned) -> str:
    kind, _, name = fellows.controller.partition("/")
    return f"pods of {kind} {fellows.namespace}/{name}" if kind else ""
