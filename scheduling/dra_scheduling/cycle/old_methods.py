"""Deprecated methods and classes of the loop, which only old programs use."""

from collections.abc import Callable, Container, Iterable, Iterator
from typing import Any

from dra_deprecated.old_members import OldAttribute, warn
from dra_scheduling.allocation.search_budget import IsLate
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import ObservedChange
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject


class OldScheduler:
    """What `Scheduler` had before `freeze`."""

    def pass_over(self: Any, pods: Iterable[Pod]) -> None:
        """Take pending pods out of the queue until they change, except those of jobs with a reservation."""
        warn("Scheduler", "pass_over", "freeze")
        for pod in pods:
            if self.cluster.jobs.job_of(pod).key not in self.cluster.reservations.terms:
                self._loop.pods.queue.delete(pod.metadata.uid)


class OldSchedulingQueue:
    """The earlier verbs of `SchedulingQueue`."""

    admit_paced = OldAttribute("admit_limited")
    arrival = OldAttribute("arrival_or_zero")
    count_turn = OldAttribute("count_attempt")
    failed = OldAttribute("back_off")
    hand_over = OldAttribute("drain")
    lull = OldAttribute("deactivate")
    offer = OldAttribute("push_or_update")
    pace = OldAttribute("rate_limit")
    pacing = OldAttribute("rate_limiter")
    put_back = OldAttribute("requeue")
    sitting_out = OldAttribute("round.sitting_out")
    tried_in_round = OldAttribute("round.tried")
    resume = OldAttribute("activate")
    rouse = OldAttribute("activate_entry")
    settle = OldAttribute("done")
    take = OldAttribute("pop")
    take_waiting = OldAttribute("pop_these")
    unseat = OldAttribute("leave_set")
    withdraw = OldAttribute("delete")

    def arrived_by(self: Any, time: float) -> Iterator[Pod]:
        """Yield the pods that have been pending since then."""
        warn("SchedulingQueue", "arrived_by", "lines")
        return (entry.pod for entry in self._entries.values() if entry.arrived <= time)

    def is_current(self: Any, ticket: int, uid: str) -> bool:
        """Whether the pod is still in the state for which it got the ticket."""
        warn("SchedulingQueue", "is_current", "the ticket of its entry")
        return uid in self and bool(self[uid].ticket == ticket)


class OldPendingPods:
    """What `PendingPods` had beside its hooks."""

    def replaced(self: Any, value: KubernetesObject) -> Pod | None:
        """Return the pod that had the object's name before; it is forgotten if it was another one."""
        warn("PendingPods", "replaced", "before_change")
        before: Pod | None = self._cluster.pod(value.key) if isinstance(value, Pod) else None
        self.before_change(ObservedChange(value, before, is_removed=False, now=0.0))
        return before

    def changed(self: Any, value: KubernetesObject, now: float) -> None:
        """Take note of a pod or BindRequest that the cluster has taken in."""
        warn("PendingPods", "changed", "after_change")
        self.after_change(ObservedChange(value, None, is_removed=False, now=now), ClusterEvent.NOTHING)

    def removed(self: Any, value: KubernetesObject, now: float) -> None:
        """Take note of an object that the cluster has removed."""
        warn("PendingPods", "removed", "after_change")
        self.after_change(ObservedChange(value, None, is_removed=True, now=now), ClusterEvent.NOTHING)


class ClockDeadlines:
    """Deadlines on a clock that is called for seconds and never goes back."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock

    def start(self, seconds: float) -> IsLate:
        """Return a function that says whether the clock has gone on by so many seconds."""
        end = self._clock() + seconds
        return lambda: self._clock() >= end


class ReclaimerFirstError(Exception):
    """What ended an attempt whose place the job of `pod` would reclaim. Nothing raises it now."""

    def __init__(self, pod: Pod) -> None:
        super().__init__(pod.key)
        self.pod = pod


class ReadyReclaimers:
    """The jobs that once went ahead of a borrower whose place they would reclaim. There are none now."""

    may_matter = False

    def __init__(self, cluster: Cluster, order: object, decided: Container[str], now: float) -> None:
        """Take what earlier releases took."""

    def around(self, search: Any) -> Any:  # noqa: ANN401  a `PlaceSearch`, whose module is above this one
        """Return the search as it is."""
        return search

    def check(self, placed: object, budget: object) -> None:
        """Let the places stand."""


class OldPromisedJobs:
    """What `PromisedJobs` had before the book of holds."""

    _cluster: Cluster

    @property
    def has_released(self) -> bool:
        """Whether a promise or a hold has ended, so that other pods may fit. The book of holds keeps this."""
        return self._cluster.holds.has_freed

    @has_released.setter
    def has_released(self, is_released: bool) -> None:
        if is_released:
            self._cluster.holds.wake()
        else:
            self._cluster.holds.take_freed()
