"""What people read on a pending pod: its `PodScheduled` condition, `nominatedNodeName`, and an Event now and then.

The newest message of a pod is written when its pause is over, so that a pod whose message changes all the time costs a
write now and then. What the pod says already is not written again, and what is likely to pass in a moment, such as the
wait for a claim that is made from a template, is not written at once, and told by an Event only once it is written.
"""

import asyncio
import heapq
import math
from collections.abc import Callable, Container

from dra_kube.api import STRATEGIC_PATCH, Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.retry import Backoff
from dra_operator.api.binder_ports import POD_SCHEDULED
from dra_operator.api.events import EventMessage, EventType, Recorder, Regarding
from dra_operator.api_resources import PODS
from dra_operator.logs import log
from dra_operator.metrics import PENDING
from dra_operator.rate_limiting import Clock, TokenBucket, timestamp
from dra_operator.watch.cache import Cache
from dra_scheduling.cycle.nodes.autoscaler_demand import queue_reason
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.model.shards import NO_LEADER
from dra_scheduling.provisioning.who_provisions import NOT_SCHEDULED, UNSCHEDULABLE, WAITING_FOR_NODE
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome, Waiting

NOT_MARKED = NOT_SCHEDULED
# The API server itself says so, in its own words.
GATED = "SchedulingGated"
# Whoever makes claims from templates says in Events of its own why it could not.
CLAIM_NOT_CREATED = "ClaimNotCreated"
FAILED_SCHEDULING = "FailedScheduling"
PASSING_SECONDS = 3.0
CONDITION_PAUSES = Backoff(1.0, 60.0)
EVENT_PAUSES = Backoff(10.0, 300.0)
WRITES_PER_SECOND = 20.0
WRITES_AT_ONCE = 50.0
LONG_LINE, EVENTS_PER_SECOND = 200, 10.0
_Tenant = tuple[str, str]

_log = log("status")


def _tenant_of(pod: Pod) -> _Tenant:
    return pod.metadata.namespace, pod.metadata.labels.get(QUEUE_LABEL, "")


class _Told:
    """What is to be said, and was said, about one pod."""

    __slots__ = (
        "event_after",
        "events",
        "former_node",
        "has_event_to_come",
        "message",
        "node",
        "nominated",
        "pod",
        "reason",
        "summary",
        "write_after",
        "writes",
    )

    def __init__(self, pod: Pod) -> None:
        self.pod = pod
        self.reason = self.message = self.summary = self.nominated = self.node = self.former_node = ""
        self.writes = 0
        self.write_after = 0.0
        self.events = 0
        self.event_after = 0.0
        self.has_event_to_come = False


def _has_left(told: _Told, pod: Pod) -> bool:
    """Whether the pod has been placed, or has gone to another shard."""
    return bool(pod.spec.node_name) or pod.spec.scheduler_name != told.pod.spec.scheduler_name


class PodStatusWriter:
    """Tells pods why they wait. Everything here runs on the event loop."""

    def __init__(
        self, api: Api, recorder: Recorder, cache: Cache, *, clock: Clock, may_write: Callable[[], bool]
    ) -> None:
        self._api = api
        self._recorder = recorder
        self._cache = cache
        self._clock = clock
        self._may_write = may_write
        self._told: dict[str, _Told] = {}
        self._due: dict[_Tenant, list[tuple[float, str]]] = {}
        """Tenants take turns, the one that was served last at the end: one with many pods holds up no other."""
        self._event_buckets: dict[_Tenant, TokenBucket] = {}
        self._queued: set[str] = set()
        self._wake = asyncio.Event()
        self._bucket = TokenBucket(rate=WRITES_PER_SECOND, burst=WRITES_AT_ONCE, clock=clock)

    def decided(self, outcome: Outcome | Nominated, unmarked: Container[str] = (), shown: str = UNSCHEDULABLE) -> None:
        """Take note of what a cycle decided about a pod.

        `shown` is the reason for a pod that no node takes. `unmarked` are UIDs of pods that autoscalers are to ignore.
        """
        if isinstance(outcome, Assignment):
            self.forget(outcome.pod.metadata.uid)
            return
        if isinstance(outcome, Nominated):
            self._nominated(outcome, shown)
            return
        reason = outcome.reasons[0].reason if outcome.reasons else type(outcome).__name__
        if isinstance(outcome, Waiting):
            self.waits(outcome.pod, reason, outcome.message)
        else:
            if shown == UNSCHEDULABLE and outcome.pod.metadata.uid in unmarked:
                shown = NOT_MARKED
            told = self._tell(outcome.pod, queue_reason(outcome) or shown, outcome.message, summary=reason)
            self._event(told, FAILED_SCHEDULING)

    def waits(self, pod: Pod, reason: str, message: str) -> None:
        """Say on a pod that it waits for somebody else's work, unless that passes in a moment."""
        told = self._tell(pod, reason, message, summary=reason, patience=PASSING_SECONDS)
        told.has_event_to_come = reason not in {GATED, CLAIM_NOT_CREATED}

    def _nominated(self, outcome: Nominated, shown: str) -> None:
        told = self._tell(outcome.pod, shown, outcome.message, summary=NOMINATED, node=outcome.node)
        # What the condition says already, an earlier process has told.
        if outcome.message != told.nominated and not self._says_so(told):
            self._recorder.tell(
                EventMessage(
                    regarding=Regarding.of(outcome.pod),
                    severity=EventType.NORMAL,
                    reason=NOMINATED,
                    message=outcome.message,
                )
            )
        told.nominated = outcome.message

    def refused(self, pod: Pod, reason: str, message: str) -> None:
        """Say on a pod that something else than a cycle keeps it from being placed."""
        self._tell(pod, reason, message, summary=reason)

    def forget(self, uid: str) -> None:
        """The pod has been placed, or is gone."""
        told = self._told.pop(uid, None)
        if told is not None:
            PENDING.labels(told.summary).dec()

    def changed(self, value: object) -> None:
        """Take note of a pod's new state."""
        if not isinstance(value, Pod) or (told := self._told.get(value.metadata.uid)) is None:
            return
        shown = value.status.nominated_node_name
        if _has_left(told, value):
            self.forget(value.metadata.uid)
        elif any(one.reason == NO_LEADER for one in value.status.conditions):
            # The default shard learns only at its next look that this one has a leader.
            self._enqueue(told)
        elif shown != told.node and (told.node or shown == told.former_node):
            # The cache was behind when the nomination changed.
            self._hurry(told)

    def removed(self, value: object) -> None:
        """Take note of a pod that is gone."""
        if isinstance(value, Pod):
            self.forget(value.metadata.uid)

    async def run(self) -> None:
        """Write what is due, one after the other, until cancelled."""
        while True:
            tenant = await self._until_due()
            due = self._due[tenant] = self._due.pop(tenant)
            _, uid = heapq.heappop(due)
            self._queued.discard(uid)
            told = self._told.get(uid)
            if told is not None and self._may_write():
                await self._write(told)

    async def _until_due(self) -> _Tenant:
        while True:
            self._wake.clear()
            pause: float | None = self._bucket.wait()
            if not pause:
                tenant, pause = self._next_tenant()
                if tenant is not None and self._bucket.take():
                    return tenant
            try:
                async with asyncio.timeout(pause):
                    await self._wake.wait()
            except TimeoutError:
                pass

    def _next_tenant(self) -> tuple[_Tenant | None, float | None]:
        """Return the first tenant with a write that is due, else in how many seconds there is one."""
        now, first = self._clock(), math.inf
        for tenant, due in list(self._due.items()):
            # What is settled meanwhile takes nothing from the rate.
            while due and due[0][1] not in self._told:
                self._queued.discard(heapq.heappop(due)[1])
            if not due:
                del self._due[tenant]
                self._event_buckets.pop(tenant, None)
            elif due[0][0] <= now:
                return tenant, 0.0
            else:
                first = min(first, due[0][0])
        return None, first - now if self._due else None

    def _tell(
        self, pod: Pod, reason: str, message: str, *, summary: str, patience: float = 0.0, node: str = ""
    ) -> _Told:
        uid = pod.metadata.uid
        told = self._told.get(uid)
        if told is None:
            told = self._told[uid] = _Told(pod)
            told.write_after = self._clock() + patience
        else:
            PENDING.labels(told.summary).dec()
        PENDING.labels(summary).inc()
        changes_hands = {told.reason, reason} == {UNSCHEDULABLE, WAITING_FOR_NODE}
        told.pod, told.reason, told.message, told.summary = pod, reason, message, summary
        told.has_event_to_come = False
        if node != told.node:
            told.former_node, told.node = told.node, node
            self._hurry(told)
        elif changes_hands:
            self._hurry(told)
        self._enqueue(told)
        return told

    def _hurry(self, told: _Told) -> None:
        """Write without the pause of the messages, because autoscalers read the nomination and the reason."""
        told.write_after = self._clock()
        self._queued.discard(told.pod.metadata.uid)
        self._enqueue(told)

    def _enqueue(self, told: _Told) -> None:
        uid = told.pod.metadata.uid
        if uid not in self._queued and not self._says_so(told):
            self._queued.add(uid)
            heapq.heappush(self._due.setdefault(_tenant_of(told.pod), []), (told.write_after, uid))
            self._wake.set()

    def _event(self, told: _Told, reason: str) -> None:
        now = self._clock()
        if now < told.event_after or not self._has_event_left(_tenant_of(told.pod)):
            return
        told.events += 1
        told.event_after = now + EVENT_PAUSES.pause(told.events)
        self._recorder.tell(
            EventMessage(
                regarding=Regarding.of(told.pod), severity=EventType.WARNING, reason=reason, message=told.message
            )
        )

    def _has_event_left(self, tenant: _Tenant) -> bool:
        """Keep a tenant with a long line of writes from using up the Events of all."""
        if len(self._due.get(tenant, ())) < LONG_LINE:
            return True
        if tenant not in self._event_buckets:
            self._event_buckets[tenant] = TokenBucket(rate=EVENTS_PER_SECOND, burst=1, clock=self._clock)
        return self._event_buckets[tenant].take()

    def _cached(self, told: _Told) -> Pod | None:
        found = self._cache.get(Pod, told.pod.key)
        return found if found is not None and found.metadata.uid == told.pod.metadata.uid else None

    def _present(self, told: _Told) -> PodCondition | None:
        """Return the condition that the pod has at this moment, as far as that is known."""
        pod = self._cached(told) or told.pod
        return next((one for one in pod.status.conditions if one.type == POD_SCHEDULED), None)

    def _says_so(self, told: _Told) -> bool:
        present = self._present(told)
        if present is None or (present.status, present.reason) != ("False", told.reason):
            return False
        return told.reason == GATED or (present.message == told.message and self._shows_node(told))

    def _shows_node(self, told: _Told) -> bool:
        return (self._cached(told) or told.pod).status.nominated_node_name == told.node

    async def _write(self, told: _Told) -> None:
        cached = self._cached(told)
        if cached is not None and _has_left(told, cached):
            self.forget(cached.metadata.uid)
            return
        if self._says_so(told):
            return
        now = self._clock()
        told.writes += 1
        told.write_after = now + CONDITION_PAUSES.pause(told.writes)
        meta = told.pod.metadata
        body = self._patch(told, cached)
        try:
            await self._api.request(
                "PATCH", PODS.object_path(told.pod.key, "status"), body, content_type=STRATEGIC_PATCH
            )
            if told.has_event_to_come:
                self._event(told, FAILED_SCHEDULING)
        except MissingError:
            self.forget(meta.uid)
        except ConflictError:
            self._enqueue(told)
        except ApiError as error:
            _log.warning("could not write the condition of a pod", pod=str(told.pod.key), error=str(error))
        if self._cached(told) is None:
            # Nobody will tell when a pod goes that could not be read.
            self.forget(meta.uid)

    def _patch(self, told: _Told, cached: Pod | None) -> Json:
        condition: Json = {"type": POD_SCHEDULED, "status": "False", "reason": told.reason, "message": told.message}
        before = self._present(told)
        if before is None or before.status != "False":
            condition["lastTransitionTime"] = timestamp()
        # The uid makes the server refuse the patch for another pod of that name.
        body: Json = {"metadata": {"uid": told.pod.metadata.uid}, "status": {"conditions": [condition]}}
        if cached is not None:
            # A patch that the pod's Binding overtakes would mark a bound pod as not scheduled.
            body["metadata"]["resourceVersion"] = cached.metadata.resource_version
        if not self._shows_node(told):
            body["status"]["nominatedNodeName"] = told.node or None
        return body
