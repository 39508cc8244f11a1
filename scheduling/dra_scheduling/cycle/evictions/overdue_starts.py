"""Reports the bound pods that kubelet has not started in time, and evicts those for which that does no harm."""

from collections.abc import Iterator, Mapping
from heapq import heappop, heappush
from itertools import islice
from math import inf

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import RETRY_SECONDS, DecidedEvictions
from dra_scheduling.cycle.nodes.provisioner import Provisioner
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.base import Value
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.node_failures import controller_name
from dra_scheduling.state.unstarted_pods import NOT_STARTED, StartMove, UnstartedPod, start_deadline
from dra_scheduling.victims.eviction_backoff import EvictionBackoff
from dra_scheduling.victims.final_check import NeverStarted, OwnerLosses, eviction_refusal
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.waits import WaitKind

CHECK_SECONDS = 30.0
"""Pods are judged at most this often, and one is evicted each time: its replacement takes the room that was seen."""
LAUNCH_CHECK_SECONDS = 300.0
"""With NodePools they are judged at least this often: limits, types and back-offs change unheard."""
MOST_JUDGED = 25
"""The pods that are judged each time, since each may take a whole plan. The others are first the next time."""


class OverdueState(Value, frozen=True):
    """The fields of `OverdueStarts`, and the pods in `cluster.failures`, for recordings."""

    overdue: tuple[UnstartedPod, ...] = ()
    moved: tuple[StartMove, ...] = ()
    next_check: float = 0.0
    due: float | None = None
    unjudged: tuple[ObjectKey, ...] = ()


class OverdueStarts(LoopPart):
    """The deadlines of our bound pods. Those that stay are judged again after a change that could help them."""

    def __init__(
        self,
        cluster: Cluster,
        settings: EvictionSettings,
        evictions: DecidedEvictions,
        provisioner: Provisioner | None,
        state: OverdueState,
    ) -> None:
        self._cluster, self._settings, self._evictions = cluster, settings, evictions
        self._pods, self._provisioner = cluster.failures.unstarted, provisioner
        self._pods.restore(state.overdue, state.moved)
        self._unjudged = dict.fromkeys(state.unjudged)
        self._deadlines: dict[ObjectKey, float] = {}
        self._heap: list[tuple[float, ObjectKey]] = []
        self._next_check, self._due = state.next_check, inf if state.due is None else state.due
        self._next_sweep = 0.0
        for pod in cluster.placements.pods.values():
            self._follow(pod, is_removed=False)

    def saved(self) -> Mapping[str, object]:
        """Return the pods and the clocks."""
        overdue, moved = tuple(self._pods.overdue.values()), tuple(self._pods.moved.values())
        due = None if self._due == inf else self._due
        return {"unstarted": OverdueState(overdue, moved, self._next_check, due, tuple(self._unjudged))}

    def next_time(self) -> float | None:
        """Return the next deadline, when the overdue pods are judged, or when a node opens."""
        check = max(0.0 if self._unjudged else self._due, self._next_check) if self._pods.overdue else inf
        when = min(check, self._heap[0][0]) if self._heap else check
        if self._pods.moved:
            when = min(when, *(move.closed_until or inf for move in self._pods.moved.values()))
        return None if when == inf else when

    @hears(Pod, Node, PodDisruptionBudget, wakes=True, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> ClusterEvent | None:  # noqa: ARG002  part of the protocol
        """Follow a pod, and look again at those that stay."""
        if isinstance(change.value, Pod):
            if self._pods.moved and change.value.status.phase == "Running":
                self._note_running(change.value)
            self._follow(change.value, is_removed=change.is_removed)
        if self._pods.overdue:
            self._due = 0.0
        return self._opened(change.now)

    def advance(self, now: float) -> ClusterEvent | None:
        """Let deadlines pass, and forget old moves. A standby does so too, and is ready to lead."""
        while self._heap and self._heap[0][0] <= now:
            deadline, key = self._heap[0]
            self._set_deadline(key, inf)
            if (pod := self._cluster.pod(key)) is not None:
                self._cluster.failures.add_unstarted(pod, deadline)
                self._due = 0.0
        wake = self._opened(now)
        if self._pods.moved and self._next_sweep <= now:
            self._next_sweep = now + CHECK_SECONDS
            self._pods.forget_old_moves(now)
        return wake

    def decide(self, now: float) -> Iterator[EvictionRequest]:
        """Yield the first eviction that passes the last check. Those that were tried in vain come last."""
        cluster, overdue = self._cluster, self._pods.overdue
        self._next_check = now + CHECK_SECONDS
        if self._due <= now:
            self._due = inf
            self._unjudged |= dict.fromkeys(sorted(overdue, key=lambda key: (overdue[key].evicted_at, key)))
        losses, plans = OwnerLosses(cluster, []), None
        if overdue and self._provisioner is not None and self._provisioner.may_launch:
            plans = self._provisioner.options(now, existing={})
            self._due = min(self._due, now + LAUNCH_CHECK_SECONDS)
        for key in list(islice(self._unjudged, MOST_JUDGED)):
            del self._unjudged[key]
            entry, pod = overdue[key], cluster.placements.pods[key]
            if why := eviction_refusal(cluster, NeverStarted(pod, losses, plans), self._settings, now):
                self._due = min(self._due, EvictionBackoff(cluster, now).spared_until((pod,)) or inf)
                if (message := f"{_lateness(pod)}; it stays: {why}") != entry.told:
                    self._pods.put(replace(entry, told=message))
                    self._evictions.warn_pod(pod, NOT_STARTED, message)
                continue
            cluster.failures.add_move(pod, now)
            self._evictions.decided(((pod,),), now, RETRY_SECONDS)
            self._due = 0.0
            message = f"{_lateness(pod)}; it is evicted to be replaced on another node"
            yield EvictionRequest(cluster.jobs.job_of(pod).key, (pod,), message, EvictionCause.NEVER_STARTED)
            return

    def _note_running(self, pod: Pod) -> None:
        """Take note of what the pod's start says of its controller's move."""
        move = self._pods.moved.get(controller_name(pod))
        if move is None:
            return
        if pod.spec.node_name != move.node:
            if move.evicted_at // 1 <= seconds_of(pod.bound_at):
                self._pods.note_helped(move)
        elif move.closed_until and pod.key in self._pods.overdue:
            self._pods.set_closed_until(move, move.evicted_at)

    def _opened(self, now: float) -> ClusterEvent | None:
        """Open the nodes whose time is over, that have started a pod, or that are no worse than another one."""
        wake = None
        for controller, move in self._pods.moved.items():
            is_cleared = move.node not in self._cluster.failures.doubts or len(self._pods.nodes_of(controller)) > 1
            if move.closed_until and (move.closed_until <= now or is_cleared):
                self._pods.set_closed_until(move, 0.0)
                wake = ClusterEvent.NODE
        return wake

    def _follow(self, pod: Pod, *, is_removed: bool) -> None:
        key, is_awaited = pod.key, not is_removed and self._cluster.jobs.is_ours(pod)
        deadline = start_deadline(pod) if is_awaited else inf
        if (known := self._pods.overdue.get(key)) is not None:
            if known.deadline == deadline:
                return
            self._pods.remove(key)
            self._unjudged.pop(key, None)
        if deadline != self._deadlines.get(key, inf):
            self._set_deadline(key, deadline)

    def _set_deadline(self, key: ObjectKey, deadline: float) -> None:
        """Set or end a deadline. The top of the heap is always one that holds."""
        if deadline == inf:
            del self._deadlines[key]
        else:
            self._deadlines[key] = deadline
            heappush(self._heap, (deadline, key))
        while self._heap and self._deadlines.get(self._heap[0][1]) != self._heap[0][0]:
            heappop(self._heap)


def _lateness(pod: Pod) -> str:
    late = f"node {pod.spec.node_name} has not started the pod within {WaitKind.KUBELET.seconds / 60:g} minutes"
    if not pod.is_admitted:
        return f"{late}: its kubelet has reported nothing"
    steps = "volumes, devices or network" if pod.has_claims else "volumes or network"
    return f"{late}: its {steps} are not set up, and kubelet's Events say why"
