"""Evicts the pods of queues with the `stopPolicy` HoldAndDrain, each gang as a whole."""

from collections.abc import Iterator, Mapping, Sequence
from math import inf

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import REFUSED, RETRY_SECONDS, DecidedEvictions
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.disruption.pod_disruption_budgets import budgets_left
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.queues import HOLD_AND_DRAIN
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.final_check import Drained, eviction_refusal
from dra_scheduling.victims.settings import EvictionSettings

CHECK_SECONDS = 1.0
MOST_UNDER_WAY = 100
"""Beyond so many pods no further eviction begins. What is decided cannot be called off when the queue is resumed."""


class DrainState(Value, frozen=True):
    """The fields of `QueueDrains`, for recordings."""

    under_way: tuple[tuple[str, float], ...] = ()
    spared: tuple[tuple[str, str], ...] = ()
    next_check: float = 0.0
    due: float | None = 0.0


class QueueDrains(LoopPart):
    """The pods that have yet to go. They are judged again after a change of one of them, or of a budget."""

    def __init__(
        self, cluster: Cluster, settings: EvictionSettings, evictions: DecidedEvictions, state: DrainState
    ) -> None:
        self._cluster, self._settings, self._evictions = cluster, settings, evictions
        self._under_way, self._spared = dict(state.under_way), dict(state.spared)
        """By pod UID, when its eviction was last decided, and why it is spared."""
        self._running: set[ObjectKey] = set()
        cluster.pauses.settle()
        self._judged(set(cluster.pauses.pods), set())
        self._due: float = state.due if self._running and state.due is not None else inf
        self._next_check = state.next_check
        cluster.pauses.watchers.append(self._judged)

    def saved(self) -> Mapping[str, object]:
        """Return the clocks and verdicts."""
        under_way, spared = tuple(self._under_way.items()), tuple(self._spared.items())
        return {"drains": DrainState(under_way, spared, self._next_check, self.next_time())}

    def next_time(self) -> float | None:
        """Return when the pods are judged next."""
        return None if self._due == inf else max(self._due, self._next_check)

    @hears(PodDisruptionBudget)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Look again at spared pods."""
        if self._running:
            self._due = 0.0

    def decide(self, now: float) -> Iterator[EvictionRequest]:
        """Yield the evictions that pass the last check. Those that were tried in vain come last."""
        cluster, budgets = self._cluster, budgets_left(self._cluster)
        cluster.pauses.settle()
        pods = {pod.metadata.uid: pod for pod in map(cluster.placements.pods.__getitem__, sorted(self._running))}
        tried = self._under_way = {uid: when for uid, when in self._under_way.items() if uid in pods}
        self._spared = {uid: why for uid, why in self._spared.items() if uid in pods}
        going = {uid: pods[uid] for uid, when in tried.items() if now < when + RETRY_SECONDS}
        units = grouped_by(pods.values(), self._unit_of).values()
        for unit in sorted(units, key=lambda unit: tried.get(unit[0].metadata.uid, 0.0)):
            own = {pod.metadata.uid: pod for pod in unit}
            if len(going) < MOST_UNDER_WAY and going.keys().isdisjoint(own) and all(one.spec.node_name for one in unit):
                ahead = tuple(going.values()) if any(map(budgets.of, unit)) else ()
                if request := self._request(unit, ahead, now):
                    going |= own
                    tried.update(dict.fromkeys(own, now))
                    yield request
        self._next_check = now + CHECK_SECONDS
        self._due = min((tried[uid] + RETRY_SECONDS for uid in going), default=inf)

    def _unit_of(self, pod: Pod) -> object:
        job = self._cluster.jobs.job_of(pod)
        return pod.key if job.is_evicted_singly else job.key

    def _request(self, pods: Sequence[Pod], ahead: Sequence[Pod], now: float) -> EvictionRequest | None:
        first, job = pods[0], self._cluster.jobs.job_of(pods[0])
        message = f"queue {self._cluster.queues.paused[job.queue].name} is drained by its stopPolicy {HOLD_AND_DRAIN}"
        if why := eviction_refusal(self._cluster, Drained(job, pods, ahead), self._settings, now):
            if self._spared.get(first.metadata.uid) != why:
                self._spared[first.metadata.uid] = why
                self._evictions.notify(first, REFUSED, f"{message}; nobody is evicted: {why}")
            return None
        if pods[1:]:
            # A gang that is half gone is finished even after a restart, or if the queue is resumed.
            self._evictions.decided((pods,), now, RETRY_SECONDS)
        return EvictionRequest(job.key, tuple(pods), message, EvictionCause.QUEUE_DRAINED)

    def _judged(self, pods: set[ObjectKey], _workloads: set[str]) -> None:
        pauses, every = self._cluster.pauses, self._cluster.placements.pods
        for key in pods:
            terms = pauses.paused_by(every[key]) if key in pauses.pods and pauses.pods[key].is_placed else None
            if (is_drained := terms is not None and terms.stop_policy == HOLD_AND_DRAIN) or key in self._running:
                (self._running.add if is_drained else self._running.remove)(key)
                self._due = 0.0
