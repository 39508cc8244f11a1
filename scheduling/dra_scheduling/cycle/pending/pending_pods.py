"""Keeps the queue true to the cluster: pods that are pending, whose binds failed, whose decisions are written."""

from collections.abc import Callable, Iterable, Mapping

from msgspec import field

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import doubling_pause, seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.failed_volume_binds import with_failure
from dra_scheduling.cycle.events import BindRequestWrite, Event
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.pending.queue_state import QueueState
from dra_scheduling.cycle.pending.scheduling_queue import MOST_FAILURES, SchedulingQueue
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome
from dra_scheduling.state.refused_evictions import RefusedEviction
from dra_scheduling.wire import KubernetesObject

FIRST_EVICTION_PAUSE = 60.0
LONGEST_EVICTION_PAUSE = 3_600.0


class PendingState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot; failed BindRequests are found among the objects."""

    queue: QueueState = QueueState()
    in_flight: tuple[str, ...] = ()
    failed_nodes: dict[str, tuple[str, ...]] = field(default_factory=dict)
    refused_evictions: dict[str, RefusedEviction] = field(default_factory=dict)


class PendingPods(LoopPart):
    """The queue of a cluster's pending pods, and the pods that are decided and not written yet (`in_flight`)."""

    def __init__(self, cluster: Cluster, forget: Callable[[str], None], state: PendingState | None = None) -> None:
        """`forget` is called with the UID of every pod that is bound or gone."""
        known = PendingState() if state is None else state
        self._cluster = cluster
        self._also_forget = forget
        self.queue = SchedulingQueue(known.queue)
        self.in_flight = set(known.in_flight)
        self.failed_nodes = dict(known.failed_nodes)
        """By pod UID, the nodes on which a bind with volumes failed, oldest failure first."""
        self._failed: dict[ObjectKey, BindRequest] = {}
        cluster.refused_evictions.state = known.refused_evictions
        self._regrouped: list[Pod] = []
        cluster.jobs.watchers.append(self._regrouped.extend)
        cluster.jobs.relatives.on_needed = self.queue.retry

    @property
    def state(self) -> PendingState:
        """The state from which another one can be made, on a cluster with the same content."""
        return PendingState(
            queue=self.queue.state,
            in_flight=tuple(sorted(self.in_flight)),
            failed_nodes=dict(self.failed_nodes),
            refused_evictions=dict(self._cluster.refused_evictions.state),
        )

    def saved(self) -> Mapping[str, object]:
        """Return the queue, and what is known of writes and binds."""
        return {"pending": self.state}

    def next_time(self) -> float | None:
        """Return when the next pod has an attempt."""
        return self.queue.next_time()

    @hears(Pod, foreign=False)
    def before_change(self, change: ObservedChange) -> None:
        """Forget a pod that is removed, or whose name another one takes."""
        if change.is_removed and isinstance(change.value, Pod):
            self.forget(change.value.metadata.uid)
        elif change.before is not None:
            self.replaced(change.value)

    @hears(Pod, BindRequest, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Keep the queue true to the cluster."""
        (self.removed if change.is_removed else self.changed)(change.value, change.now)

    def after_other_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Retry the pods whose job has changed."""
        self._retry_regrouped(change.now)

    def observe_event(self, event: Event, now: float) -> None:
        """Follow the writes of decisions about pods."""
        if isinstance(event, BindRequestWrite):
            if event.has_failed:
                self.not_written(event.pod, event.uid, now)
            else:
                self.written(event.uid)

    def restore(self, requests: Iterable[BindRequest]) -> None:
        """Take note of the BindRequests that were there when the state was kept."""
        for request in requests:
            self._remember(request)

    def replaced(self, value: KubernetesObject) -> Pod | None:
        """Return the pod that had the object's name before; it is forgotten if it was another one."""
        before = self._cluster.pod(value.key) if isinstance(value, Pod) else None
        if before is not None and before.metadata.uid != value.metadata.uid:
            self.forget(before.metadata.uid)
        return before

    def changed(self, value: KubernetesObject, now: float) -> None:
        """Take note of a pod or BindRequest that the cluster has taken in."""
        self._retry_regrouped(now)
        if isinstance(value, BindRequest):
            if (refused := value.refused_victim) and (victim := self._cluster.pod(refused[0])):
                self._cluster.refused_evictions.note(victim.metadata.uid, refused[1], now)
            self._remember(value)
            self._note_failure(value.pod_key, now)
            self._reconcile(value.pod_key, now)
        elif isinstance(value, Pod):
            self._note_failure(value.key, now)
            self._reconcile(value.key, now)

    def removed(self, value: KubernetesObject, now: float) -> None:
        """Take note of an object that the cluster has removed."""
        self._retry_regrouped(now)
        if isinstance(value, BindRequest):
            self._failed.pop(value.pod_key, None)
            self._reconcile(value.pod_key, now)

    def forget(self, uid: str) -> None:
        """Forget a pod that is bound, or gone."""
        self.queue.forget(uid)
        self.failed_nodes.pop(uid, None)
        self._also_forget(uid)

    def settle(self, outcome: Outcome | Nominated, now: float) -> None:
        """Put the pod where its outcome says."""
        self.queue.settle(outcome, now)
        if (entry := self.queue.entry(outcome.pod)) is not None:
            self.queue.assign(entry, *self._tenant_of(entry.pod))
        if isinstance(outcome, Assignment):
            self.in_flight.add(outcome.pod.metadata.uid)

    def written(self, uid: str) -> None:
        """Take note that the decision about a pod is in the API."""
        self.in_flight.discard(uid)

    def not_written(self, key: ObjectKey, uid: str, now: float) -> None:
        """Take a decision back that could not be written: the pod pauses, what it took is free for others."""
        self.in_flight.discard(uid)
        self.pause(key, uid, now)
        wake = self._cluster.forget(uid)
        self._reconcile(key, now)
        self.queue.wake(wake, now)

    def pause(self, key: ObjectKey, uid: str, now: float) -> None:
        """Let a pod back off whose decision could not be written, if it is still there."""
        if self._is_there(key, uid):
            self.queue.failed(uid, 1, now)

    def evicts_from(self, pod: Pod) -> float:
        """Return from when on the pod may evict. Each bind that fails lets its victims back in, to be evicted again."""
        request, failures = self._failed.get(pod.key), self.queue.failures_of(pod.metadata.uid)
        if request is None or request.spec.promise is not None or failures.count <= 1:
            return 0.0
        pause = doubling_pause(failures.count - 1, FIRST_EVICTION_PAUSE, LONGEST_EVICTION_PAUSE)
        # On a free place, a short outage makes many attempts fail. The request's age outlasts a restart.
        first = min(failures.first, seconds_of(request.metadata.creation_timestamp) or failures.first)
        return failures.last + min(pause, FIRST_EVICTION_PAUSE + failures.last - first)

    def _tenant_of(self, pod: Pod) -> tuple[str, int]:
        """Return the pod's tenant and its job's priority. One that running or evicted pods wait for has none."""
        cluster, job = self._cluster, self._cluster.jobs.job_of(pod)
        is_stranded = job.key in cluster.reached_minimums and cluster.repairs.is_under_repair(job)
        if is_stranded or is_system_pod(pod) or cluster.placements.promise_of(pod.metadata.uid) is not None:
            return "", job.priority
        has_queue = cluster.queues and not job.manager and job.queue != DEFAULT_QUEUE
        return f"/{job.queue}" if has_queue else pod.metadata.namespace, job.priority

    def _retry_regrouped(self, now: float) -> None:
        if self._regrouped:
            self.queue.retry(self._regrouped, now)
            self._regrouped.clear()

    def _remember(self, request: BindRequest) -> None:
        if request.phase == FAILED:
            self._failed[request.pod_key] = request
        else:
            self._failed.pop(request.pod_key, None)

    def _note_failure(self, key: ObjectKey, now: float) -> None:
        """Let the pod of a failed BindRequest back off, whichever of the two was seen first."""
        request = self._failed.get(key)
        if request is not None and self._is_there(key, request.pod_uid):
            # The victim backs off instead of the job, which may have many such victims to get past.
            most = 1 if request.refused_victim else MOST_FAILURES
            # Not later than now, whatever the binder's clock says.
            when = min(now, seconds_of(request.status.last_attempt_time) or now)
            self.queue.failed(request.pod_uid, request.status.failed_attempts, when, most)
            if request.spec.volume_bindings:
                before = self.failed_nodes.get(request.pod_uid, ())
                self.failed_nodes[request.pod_uid] = with_failure(before, request.spec.selected_node)

    def _is_there(self, key: ObjectKey, uid: str) -> bool:
        pod = self._cluster.pod(key)
        return pod is not None and pod.metadata.uid == uid and not pod.spec.node_name

    def _reconcile(self, key: ObjectKey, now: float) -> None:
        """Make the queue hold the pod of this name exactly if it is pending."""
        pod = self._cluster.pod(key)
        if pod is None:
            return
        if self._cluster.is_pending(pod):
            self.queue.offer(pod, now, *self._tenant_of(pod))
        elif pod.spec.node_name or pod.is_finished or pod.metadata.is_deleting:
            self.forget(pod.metadata.uid)
        else:
            self.queue.withdraw(pod.metadata.uid)
