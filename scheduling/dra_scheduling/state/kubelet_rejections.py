"""The pods of ours that kubelets have rejected lately, and the nodes that pods like them avoid for a while.

Most of kubelet's reasons depend on the pod, such as a forbidden sysctl or NUMA alignment, and so concern only its
controller. A lack of some resource and a failed device plugin concern all pods of the namespace that ask for it. Other
namespaces follow once two were hit: by `spec.nodeName`, any tenant can have its own pods rejected anywhere.

A rejection outlasts its pod, which a StatefulSet deletes at once, but then not a restart.

Pods without a controller count together in their namespace. DaemonSets avoid no node. A pod evicts nobody, and pauses
before a new node (`rejecting_machines`), while its controller's pods keep being rejected on two nodes. One node is
enough for that, unless the reason is a lacking resource, a failed device plugin, node pressure or a shutdown.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, grouped, move_member
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bind_faults import BindFault
from dra_scheduling.model.metadata.later_controller import controller_in
from dra_scheduling.model.pods import ADMISSION_ERROR, OUT_OF, Pod
from dra_scheduling.state.cluster_clock import ClockReader, ClusterClock
from dra_scheduling.state.node_state import charge_of

MOST_REJECTIONS = 3
AVOID_SECONDS = 720.0
"""Longer than a Job's back-off, which doubles from 10 seconds to 10 minutes. Otherwise its last retry would return."""
WINDOW_SECONDS = MOST_REJECTIONS * AVOID_SECONDS
"""It spans the rejections of pods that each waited for the node to open, so that one more closes it again."""
OF_NODES = (ADMISSION_ERROR, OUT_OF, "Evicted", "NodeShutdown")
"""How the reasons begin that point to a fault of the node."""


class Concerned(NamedTuple):
    """The pods of a controller, or those that ask for a resource. Without a namespace, of all namespaces."""

    namespace: str
    controller: str = ""
    resource: str = ""


class KubeletRejection(Value, frozen=True):
    """One rejected pod."""

    time: float
    uid: str
    node: str
    reason: str
    namespace: str
    concerned: tuple[Concerned, ...]
    kept_until: float = 0.0
    """The node is avoided at least until then, if it is avoided at all."""
    name: str = ""
    is_daemon: bool = False


class Avoidance(NamedTuple):
    """Until when a node is avoided, and kubelet's last reason, or else the `fault` of the last bind."""

    until: float
    reason: str
    fault: BindFault | None = None


class KubeletRejections(ClockReader):
    """The rejections by node. No node is avoided until the clock is set."""

    def __init__(self, clock: ClusterClock | None = None) -> None:
        super().__init__(clock)
        self._by_node: dict[str, dict[str, KubeletRejection]] = {}
        self._avoided: dict[str, dict[Concerned, Avoidance]] = {}
        self._nodes_of: dict[Concerned, set[str]] = {}
        self._latest: dict[str, dict[Concerned, float]] = {}
        self._outdated: set[str] = set()
        self._since: dict[str, dict[Concerned, float]] = {}
        """The first of the rejections for which a node is avoided."""

    def __bool__(self) -> bool:
        return bool(self._by_node)

    def __iter__(self) -> Iterator[KubeletRejection]:
        return (one for some in self._by_node.values() for one in some.values())

    def on(self, node: str) -> Mapping[str, KubeletRejection]:
        """Return the rejections of a node, by UID."""
        return self._by_node.get(node, {})

    def add(self, pod: Pod) -> KubeletRejection:
        """Take note of a rejected pod, and return its entry. kubelet gives it a start time, but by the node's clock."""
        meta, status = pod.metadata, pod.status
        time = min(max(seconds_of(status.start_time), seconds_of(meta.creation_timestamp)), self.now)
        if status.reason == ADMISSION_ERROR:
            resources = charge_of(pod).from_plugin
        else:
            resources = (status.reason.removeprefix(OUT_OF),) if status.reason.startswith(OUT_OF) else ()
        concerned = _concerned(pod, resources)
        rejection = KubeletRejection(time, meta.uid, pod.spec.node_name, status.reason, meta.namespace, concerned)
        self._put(replace(rejection, name=meta.name, is_daemon=charge_of(pod).is_daemon))
        return self._by_node[pod.spec.node_name][meta.uid]

    def keep_only(self, rejections: Iterable[KubeletRejection]) -> None:
        """Know these rejections and no others."""
        kept = list(rejections)
        self._outdated.update(self._by_node)
        self._by_node.clear()
        for one in kept:
            self._put(one)

    def keep_avoided(self, pod: Pod, now: float, until: float) -> None:
        """Let the pod go on avoiding the nodes that would open to it by `now`."""
        ending = [node for node, avoidance in self.avoided_by(pod).items() if avoidance.until <= now]
        asked = {*_asked_by(pod)}
        for rejection in [one for node in ending for one in self._by_node[node].values() if asked & {*one.concerned}]:
            self._by_node[rejection.node][rejection.uid] = replace(rejection, kept_until=until)
            self._outdated.add(rejection.node)

    def forget_node(self, name: str) -> None:
        """Give the next node of that name a fresh start."""
        if self._by_node.pop(name, None):
            self._outdated.add(name)

    def latest(self, pod: Pod) -> dict[str, float]:
        """Return by node when it has last rejected a pod of the same controller, if that was lately."""
        self._update()
        if not self._latest or not controller_in(pod.metadata):
            return {}
        own = fellows_of(pod)
        times = ((node, some[own]) for node, some in self._latest.items() if own in some)
        return {node: time for node, time in times if time + WINDOW_SECONDS > self.now}

    def avoided_by(self, pod: Pod) -> dict[str, Avoidance]:
        """Return the nodes that the pod avoids now, by name. The pod of a DaemonSet has no other, and avoids none."""
        self._update()
        if not self._nodes_of or charge_of(pod).is_daemon:
            return {}
        asked = _asked_by(pod)
        found = sorted((node, self._avoided[node][one]) for one in asked for node in self._nodes_of.get(one, ()))
        return {node: one for node, one in found if one.until > self.now}

    def is_suspect(self, pod: Pod) -> bool:
        """Whether the pod itself may be the cause. It would empty or buy one node after the other, and run on none."""
        return bool(self) and self.suspect_since(fellows_of(pod)) is not None and not charge_of(pod).is_daemon

    def suspect_since(self, own: Concerned) -> float | None:
        """Return the first of the rejections that make a controller's pods suspect; None if they are not."""
        self._update()
        nodes = [node for node in self._nodes_of.get(own, ()) if self._avoided[node][own].until > self.now]
        if len(nodes) <= 1 and all(self._avoided[node][own].reason.startswith(OF_NODES) for node in nodes):
            return None
        return min(self._since[node][own] for node in nodes)

    def avoiding(self) -> Iterator[Concerned]:
        """Yield the controllers whose pods avoid a node, or did so lately."""
        self._update()
        return (one for one in self._nodes_of if not one.resource)

    def next_end(self) -> float | None:
        """Return when the first avoided node opens to some pods again."""
        self._update()
        ends = (one.until for some in self._avoided.values() for one in some.values())
        return min((end for end in ends if end > self.now), default=None)

    def _put(self, rejection: KubeletRejection) -> None:
        self._by_node.setdefault(rejection.node, {}).setdefault(rejection.uid, rejection)
        self._outdated.add(rejection.node)

    def _update(self) -> None:
        while self._outdated:
            node = self._outdated.pop()
            self._since.pop(node, None)
            for concerned in self._avoided.pop(node, ()):
                move_member(self._nodes_of, node, concerned, None)
            by_time = sorted(self._by_node.get(node, {}).values(), key=lambda one: (one.time, one.uid))
            exchange(self._latest, node, {one.concerned[0]: one.time for one in by_time} or None)
            for concerned, since, avoidance in _avoidances(by_time):
                self._since.setdefault(node, {})[concerned] = since
                self._avoided.setdefault(node, {})[concerned] = avoidance
                move_member(self._nodes_of, node, None, concerned)


def fellows_of(pod: Pod) -> Concerned:
    """Return the pods of the same controller: by name, since a JobSet makes its Jobs anew. Or all without one."""
    return Concerned(pod.metadata.namespace, controller_in(pod.metadata))


def _concerned(pod: Pod, resources: Iterable[str]) -> tuple[Concerned, ...]:
    namespace = pod.metadata.namespace
    of_resources = (Concerned(where, resource=name) for name in resources for where in dict.fromkeys((namespace, "")))
    return fellows_of(pod), *of_resources


def _asked_by(pod: Pod) -> tuple[Concerned, ...]:
    return _concerned(pod, [name for name, amount in charge_of(pod).amounts.items() if amount])


def _avoidances(by_time: Iterable[KubeletRejection]) -> Iterator[tuple[Concerned, float, Avoidance]]:
    for concerned, some in grouped((each, one) for one in by_time for each in one.concerned).items():
        recent = [one for one in some if one.time >= some[-1].time - WINDOW_SECONDS]
        if len(recent) >= MOST_REJECTIONS and (concerned.namespace or len({one.namespace for one in recent}) > 1):
            last = recent[-1]
            yield concerned, recent[0].time, Avoidance(max(last.time + AVOID_SECONDS, last.kept_until), last.reason)
