"""The bound pods that their kubelets do not start, and the nodes that other pods try last because of them.

kubelet mounts volumes, prepares claims and creates the sandbox, and only then pulls images. From 1.36 on it sets
`PodReadyToStartContainers` before the pull; older ones do so afterwards. The condition does not say which of the steps
before fails, so the cause may be the pod's own: a missing Secret, a bad device config, a peer that has not come.

A restart of the scheduler forgets the moves, but not the deadlines, so each restart may move a pod once more.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from math import inf

from msgspec.structs import replace

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import HAS_SANDBOX, Node, Pod
from dra_scheduling.waits import WaitKind

NOT_STARTED = "PodNotStarted"
REMEMBERED_SECONDS = 6 * 3_600.0
"""So long a move counts, and beyond that while a pod of the same controller is overdue."""
REPORTS_BEFORE_PULL = (1, 36)
_VERSION = re.compile(r"v(\d{1,4})\.(\d{1,4})\b")


def start_deadline(pod: Pod) -> float:
    """Return when kubelet is overdue with the pod; infinite unless it is bound, and known to lack a sandbox.

    A deletion does not end the wait: a driver that prepares no claim may not release it either.
    """
    status = pod.status
    if status.phase != "Pending" or not pod.spec.node_name or not pod.bound_at:
        return inf
    containers = (*status.init_container_statuses, *status.container_statuses)
    if any(container.state.running or container.state.terminated for container in containers):
        return inf
    sandbox = next((condition for condition in status.conditions if condition.type == HAS_SANDBOX), None)
    # A kubelet that reports on the pod without this condition has it turned off.
    if status.start_time if sandbox is None else sandbox.status != "False":
        return inf
    # A reboot takes the sandbox of a pod that was bound long ago.
    lost_at = 0.0 if sandbox is None else seconds_of(sandbox.last_transition_time)
    return max(seconds_of(pod.bound_at), lost_at) + WaitKind.KUBELET.seconds


def may_be_pulling(node: Node) -> bool:
    """Whether a pod without a sandbox, by the word of this node's kubelet, may only be waiting for its image."""
    version = _VERSION.match(node.status.node_info.kubelet_version)
    return version is None or (int(version[1]), int(version[2])) < REPORTS_BEFORE_PULL


class MissedStart(Value, frozen=True):
    """A node has not started a pod by its `deadline`. `controller` is a `controller_name`."""

    pod: ObjectKey
    node: str
    controller: str
    deadline: float = 0.0
    evicted_at: float = 0.0


class UnstartedPod(MissedStart, frozen=True):
    """A pod that is still beyond its deadline."""

    told: str = ""
    """The message of its last Event."""


class StartMove(MissedStart, frozen=True):
    """The eviction of such a pod. In a trial it has neither a `deadline` nor the time of its eviction."""

    closed_until: float = 0.0
    """Until when the node is refused to the controller's pods; 0 once it is open."""
    has_helped: bool = False
    """Whether a later pod of the controller has started on another node."""


class UnstartedPods:
    """The pods that are `overdue` now, and by controller the first one that was `moved` lately.

    Others only read these two. `changed` is called when an entry has come or gone.
    """

    def __init__(self, changed: Callable[[], None] = lambda: None) -> None:
        self.overdue: dict[ObjectKey, UnstartedPod] = {}
        self.moved: dict[str, StartMove] = {}
        self._changed = changed
        self._nodes_of: dict[str, set[str]] = {}
        self._by_namespace: dict[str, dict[str, float]] = {}
        self._for_all: dict[str, float] = {}
        self._is_outdated = False

    def __bool__(self) -> bool:
        return bool(self.overdue or self.moved)

    def restore(self, overdue: Iterable[UnstartedPod], moved: Iterable[StartMove]) -> None:
        """Take over those of a recording."""
        self.overdue = {entry.pod: entry for entry in overdue}
        self.moved = {move.controller: move for move in moved}
        self._outdate()

    def put(self, entry: UnstartedPod) -> None:
        """Add an overdue pod, or note what was done about it."""
        is_new = entry.pod not in self.overdue
        self.overdue[entry.pod] = entry
        if is_new:
            self._outdate()

    def remove(self, pod: ObjectKey) -> None:
        """Forget an overdue pod."""
        del self.overdue[pod]
        self._outdate()

    def add_move(self, pod: ObjectKey, now: float) -> None:
        """Take note that an overdue pod is evicted. Only a controller's first move closes a node."""
        entry = self.overdue[pod] = replace(self.overdue[pod], evicted_at=now)
        move = StartMove(pod, entry.node, entry.controller, entry.deadline, now, now + REMEMBERED_SECONDS)
        self.moved.setdefault(entry.controller, move)
        self._outdate()

    def note_helped(self, move: StartMove) -> None:
        """Take note that a later pod of its controller has started on another node."""
        self.moved[move.controller] = replace(move, has_helped=True)

    def set_closed_until(self, move: StartMove, time: float) -> None:
        """Shorten the time for which its node is closed; 0 opens it."""
        self.moved[move.controller] = replace(move, closed_until=time)

    def forget_old_moves(self, now: float) -> None:
        """Forget the moves that count no longer."""
        waiting = {entry.controller for entry in self.overdue.values()}
        for controller, move in list(self.moved.items()):
            if move.evicted_at + REMEMBERED_SECONDS <= now and controller not in waiting:
                del self.moved[controller]
                self._outdate()

    def nodes_of(self, controller: str) -> set[str]:
        """Return the nodes that have not started this controller's pods."""
        self._update()
        return self._nodes_of.get(controller, set())

    def closing(self, controller: str) -> StartMove | None:
        """Return the move that keeps this controller's pods off a node."""
        move = self.moved.get(controller)
        return move if move is not None and move.closed_until else None

    @contextmanager
    def assuming(self, move: StartMove) -> Iterator[None]:
        """Count the move for a trial, unless its controller has one."""
        before = self.moved
        self.moved = {move.controller: move} | before
        try:
            yield
        finally:
            self.moved, self._is_outdated = before, True

    def tried_last_in(self, namespace: str) -> dict[str, float]:
        """Return the nodes that the pods of a namespace try last, each with its last missed deadline.

        Other namespaces share only in a failure that is confined to one node. Otherwise one tenant's missing Secret
        could override the scores of all nodes for everybody.
        """
        self._update()
        return self._for_all | self._by_namespace.get(namespace, {})

    def _outdate(self) -> None:
        self._is_outdated = True
        self._changed()

    def _update(self) -> None:
        if not self._is_outdated:
            return
        self._is_outdated, self._nodes_of, self._by_namespace = False, {}, {}
        entries: tuple[MissedStart, ...] = (*self.moved.values(), *self.overdue.values())
        for entry in sorted(entries, key=lambda entry: entry.deadline):
            self._nodes_of.setdefault(entry.controller, set()).add(entry.node)
            self._by_namespace.setdefault(entry.pod.namespace, {})[entry.node] = entry.deadline
        confined = (nodes for nodes in self._by_namespace.values() if len(nodes) == 1)
        self._for_all = {node: time for nodes in confined for node, time in nodes.items()}
