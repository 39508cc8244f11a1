"""What people read on a pending pod: its `PodScheduled` condition, `nominatedNodeName`, and an Event now and then.

The `WaitReason` behind the message is stored in the same write.
The newest message of a pod is written when its pause is over, so that a pod whose message changes all the time costs a
write now and then. What the pod says already is not written again, and neither is a refusal in which only counts have
changed. What is likely to pass in a moment, such as the wait for a claim that is made from a template, is not written
at once, and reported by an Event only once it is written.
A condition with other kinds of reasons than the last Event brings a new one, since `kubectl describe` shows only that.
"""

import asyncio
import math
from collections.abc import Callable, Container, Mapping

import msgspec

from dra_kube.api import STRATEGIC_PATCH, Api, Json
from dra_kube.errors import ApiError, ConflictError, MissingError, ThrottledError, UnclearError
from dra_kube.retry import Backoff
from dra_operator.api.events import Recorder, normal, warning
from dra_operator.api.object_requests import path_of
from dra_operator.concurrency import wait_at_most
from dra_operator.logs import log
from dra_operator.metrics import PENDING
from dra_operator.rate_limiting import Clock, TokenBucket, timestamp
from dra_operator.watch.cache import Cache
from dra_operator.watch.identities import without_foreign_names
from dra_operator.watch.writer import Writer
from dra_reports.status.wait_text import WaitText, plain_text
from dra_reports.waits.verdicts import plain_verdict
from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.cycle.nodes.autoscaler_demand import OF_QUEUES, queue_reason
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.metadata.wait_reason import WaitReason, last_wait, stored_reason
from dra_scheduling.model.pods import POD_SCHEDULED, UNSCHEDULABLE, Pod
from dra_scheduling.model.shards import NO_LEADER
from dra_scheduling.provisioning.who_provisions import NOT_SCHEDULED, WAITING_FOR_NODE
from dra_scheduling.queues.quota_waits import QuotaWaitCause
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome, Waiting
from dra_scheduling.wire import write_value

NOT_MARKED = NOT_SCHEDULED
# The API server itself says so, in its own words.
GATED = "SchedulingGated"
# Whoever makes claims from templates says in Events of its own why it could not.
CLAIM_NOT_CREATED = "ClaimNotCreated"
FAILED_SCHEDULING = "FailedScheduling"
PASSING_SECONDS = 3.0
CONDITION_PAUSES = Backoff(1.0, 60.0)
EVENT_PAUSES = Backoff(10.0, 300.0)
EVENT_LIFE_SECONDS = 1_800.0
"""An Event is repeated by the next attempt after so long, since the server deletes it after an hour."""
WRITES_PER_SECOND = 20.0
WRITES_AT_ONCE = 50.0
LONG_LINE, EVENTS_PER_SECOND = 200, 10.0
_OVER_LIMITS = OF_QUEUES | {NOT_MARKED}
_Tenant = tuple[str, str]

_log = log("status")


def _tenant_of(pod: Pod) -> _Tenant:
    return pod.metadata.namespace, pod.metadata.labels.get(QUEUE_LABEL, "")


class _PodReport(msgspec.Struct, eq=False):
    """What is to be reported, and was reported, about one pod."""

    pod: Pod
    text: WaitText
    reason: str = ""
    summary: str = ""
    nominated: str = ""
    node: str = ""
    former_node: str = ""
    writes: int = 0
    write_after: float = 0.0
    failures: int = 0
    events: int = 0
    event_after: float = 0.0
    has_event_to_come: bool = False
    kinds: tuple[str, ...] = ()
    kinds_of_event: tuple[str, ...] = ()
    event_at: float = -math.inf
    is_refusal: bool = False
    may_ask: bool = False
    """Whether its reason depends on its turn to ask autoscalers."""


def _has_left(report: _PodReport, pod: Pod) -> bool:
    """Whether the pod has been placed, or has gone to another shard."""
    return bool(pod.spec.node_name) or pod.spec.scheduler_name != report.pod.spec.scheduler_name


class PodStatusWriter(Writer):
    """The writer that reports on pods why they wait. It runs on the event loop."""

    def __init__(
        self, api: Api, recorder: Recorder, cache: Cache, *, clock: Clock, may_write: Callable[[], bool]
    ) -> None:
        self._api = api
        self._recorder = recorder
        self._cache = cache
        self._clock = clock
        self._may_write = may_write
        self._reports: dict[str, _PodReport] = {}
        self._due: dict[_Tenant, KeyedHeap[str, float]] = {}
        """Tenants take turns, the one that was served last at the end: one with many pods holds up no other."""
        self._event_buckets: dict[_Tenant, TokenBucket] = {}
        self._wake = asyncio.Event()
        self._bucket = TokenBucket(rate=WRITES_PER_SECOND, burst=WRITES_AT_ONCE, clock=clock)
        self._throttled_until = -math.inf
        self._causes: Mapping[str, QuotaWaitCause] | None = None
        """By UID, why pods wait within quota. Until a new leader knows that, each pod keeps what it says."""

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Forget the causes of an earlier term."""
        if not has_taken_over:
            self._causes = None

    def wait_within_quota(self, causes: Mapping[str, QuotaWaitCause]) -> None:
        """Let exactly these pods, by UID, name a cause at the end of their message."""
        before, self._causes = self._causes, causes
        for uid in self._reports if before is None else {**before, **causes}:
            if (report := self._reports.get(uid)) is not None:
                self._enqueue(report)

    def decided(
        self,
        outcome: Outcome | Nominated,
        unmarked: Container[str] = (),
        shown: str = UNSCHEDULABLE,
        text: WaitText | None = None,
    ) -> None:
        """Take note of what a cycle decided about a pod.

        `shown` is the reason for a pod that no node takes. `unmarked` are UIDs of pods that autoscalers are to ignore.
        Without a `text`, the outcome's message is all that is known.
        """
        if isinstance(outcome, Assignment):
            self.forget(outcome.pod.metadata.uid)
            return
        text = text or plain_text(plain_verdict(outcome), outcome.message)
        if isinstance(outcome, Nominated):
            self._nominated(outcome, shown, text)
            return
        reason = outcome.reasons[0].reason if outcome.reasons else type(outcome).__name__
        if isinstance(outcome, Waiting):
            self._waits(outcome.pod, reason, text)
        else:
            shown = queue_reason(outcome) or shown
            if (may_ask := shown == UNSCHEDULABLE) and outcome.pod.metadata.uid in unmarked:
                shown = NOT_MARKED
            report = self._report(outcome.pod, shown, text, summary=reason, is_refusal=True)
            report.may_ask, report.kinds = may_ask, tuple(sorted({reason, *(one.reason for one in outcome.reasons)}))
            if report.kinds != report.kinds_of_event or self._clock() >= report.event_at + EVENT_LIFE_SECONDS:
                self._event(report)
            report.has_event_to_come = report.events > 0 and report.kinds != report.kinds_of_event

    def take_turns(self, asks: Mapping[str, bool]) -> None:
        """Let refused pods, by UID, begin or cease to ask autoscalers for a node."""
        for uid, is_asking in asks.items():
            report, reason = self._reports.get(uid), UNSCHEDULABLE if is_asking else NOT_MARKED
            if report is not None and report.may_ask and report.reason != reason:
                report.reason, report.writes = reason, 0
                self._hurry(report)

    def waits(self, pod: Pod, reason: str, message: str) -> None:
        """Say on a pod that it waits for somebody else's work, unless that passes in a moment."""
        self._waits(pod, reason, plain_text(reason, message))

    def _waits(self, pod: Pod, reason: str, text: WaitText) -> None:
        report = self._report(pod, reason, text, summary=reason, patience=PASSING_SECONDS)
        report.has_event_to_come = reason not in {GATED, CLAIM_NOT_CREATED} or not text.reason.can_wait

    def _nominated(self, outcome: Nominated, shown: str, text: WaitText) -> None:
        report = self._report(outcome.pod, shown, text, summary=NOMINATED, node=outcome.node)
        # What the condition says already, an earlier process has reported.
        if outcome.message != report.nominated and not self._has_told(report):
            self._recorder.report(normal(outcome.pod, NOMINATED, outcome.message))
        report.nominated = outcome.message

    def refused(self, pod: Pod, reason: str, message: str) -> None:
        """Say on a pod that something else than a cycle keeps it from being placed."""
        message = without_foreign_names(self._cache, pod.metadata.namespace, message)
        report = self._report(pod, reason, plain_text(reason, message), summary=reason)
        if report.text.message != message:
            # The end of an error of the API server is often what matters.
            self._event(report, message)

    def forget(self, uid: str) -> None:
        """The pod has been placed, or is gone."""
        report = self._reports.pop(uid, None)
        if report is not None:
            PENDING.labels(report.summary).dec()

    def changed(self, value: object) -> None:
        """Take note of a pod's new state."""
        if not isinstance(value, Pod) or (report := self._reports.get(value.metadata.uid)) is None:
            return
        shown = value.status.nominated_node_name
        if _has_left(report, value):
            self.forget(value.metadata.uid)
        elif value.scheduled_reason == NO_LEADER:
            # The default shard learns only at its next read that this one has a leader.
            self._enqueue(report)
        elif shown != report.node and (report.node or shown == report.former_node):
            # The cache was behind when the nomination changed.
            self._hurry(report)
        elif report.may_ask or report.reason in OF_QUEUES or report.pod.spec.scheduling_gates:
            # Its turn may have ended or begun while the opposite was being written, or its gates may be gone.
            self._enqueue(report)

    def removed(self, value: object) -> None:
        """Take note of a pod that is gone."""
        if isinstance(value, Pod):
            self.forget(value.metadata.uid)

    async def run(self) -> None:
        """Write what is due, one after the other, until cancelled."""
        while True:
            tenant = await self._until_due()
            due = self._due[tenant] = self._due.pop(tenant)
            report = self._reports.get(due.pop())
            if report is not None and self._may_write():
                await self._write(report)

    async def _until_due(self) -> _Tenant:
        while True:
            self._wake.clear()
            pause: float | None = max(self._bucket.wait(), self._throttled_until - self._clock())
            if not pause:
                tenant, pause = self._next_tenant()
                if tenant is not None and self._bucket.take():
                    return tenant
            await wait_at_most(self._wake.wait(), pause)

    def _next_tenant(self) -> tuple[_Tenant | None, float | None]:
        """Return the first tenant with a write that is due, else in how many seconds there is one."""
        now, first = self._clock(), math.inf
        for tenant, due in list(self._due.items()):
            # What is settled meanwhile takes nothing from the rate.
            while due and due.peek()[1] not in self._reports:
                due.pop()
            if not due:
                del self._due[tenant]
                self._event_buckets.pop(tenant, None)
            elif due.peek()[0] <= now:
                return tenant, 0.0
            else:
                first = min(first, due.peek()[0])
        return None, first - now if self._due else None

    def _report(  # noqa: PLR0913  each kind of report sets another few
        self,
        pod: Pod,
        reason: str,
        text: WaitText,
        *,
        summary: str,
        patience: float = 0.0,
        node: str = "",
        is_refusal: bool = False,
    ) -> _PodReport:
        uid = pod.metadata.uid
        report = self._reports.get(uid)
        if report is None:
            report = self._reports[uid] = _PodReport(pod, text)
            report.write_after = self._clock() + patience
        else:
            PENDING.labels(report.summary).dec()
        PENDING.labels(summary).inc()
        changes_hands = {report.reason, reason} == {UNSCHEDULABLE, WAITING_FOR_NODE}
        changes_hands |= report.reason == UNSCHEDULABLE and reason in _OVER_LIMITS
        # For up to a minute, the pod would say that no node can be made while one is being launched for it.
        gets_node = report.is_refusal and summary == NOMINATED
        report.pod, report.reason, report.summary, report.kinds = pod, reason, summary, (summary,)
        report.text, report.is_refusal = text, is_refusal
        report.has_event_to_come = report.may_ask = False
        if has_moved := node != report.node:
            report.former_node, report.node = report.node, node
        if has_moved or changes_hands or gets_node:
            self._hurry(report)
        self._enqueue(report)
        return report

    def _hurry(self, report: _PodReport) -> None:
        """Write without the pause of the messages, because autoscalers read the nomination and the reason."""
        # Pods cease to ask before the next ones begin.
        report.write_after = -math.inf if report.reason in _OVER_LIMITS else self._clock()
        self._enqueue(report)

    def _enqueue(self, report: _PodReport) -> None:
        if not self._says_so(report):
            due = self._due.setdefault(_tenant_of(report.pod), KeyedHeap())
            due.push(report.pod.metadata.uid, report.write_after, keep_lower=True)
            self._wake.set()

    def _event(self, report: _PodReport, whole: str = "") -> None:
        now = self._clock()
        if now < report.event_after or not self._has_event_left(_tenant_of(report.pod)):
            return
        report.events, report.kinds_of_event, report.event_at = report.events + 1, report.kinds, now
        report.event_after = now + EVENT_PAUSES.pause(report.events)
        self._recorder.report(warning(report.pod, FAILED_SCHEDULING, whole or report.text.message))

    def _has_event_left(self, tenant: _Tenant) -> bool:
        """Keep a tenant with a long line of writes from using up the Events of all."""
        if len(self._due.get(tenant, ())) < LONG_LINE:
            return True
        if tenant not in self._event_buckets:
            self._event_buckets[tenant] = TokenBucket(rate=EVENTS_PER_SECOND, burst=1, clock=self._clock)
        return self._event_buckets[tenant].take()

    def _cached(self, report: _PodReport) -> Pod | None:
        found = self._cache.get(Pod, report.pod.key)
        return found if found is not None and found.metadata.uid == report.pod.metadata.uid else None

    def _has_told(self, report: _PodReport) -> bool:
        """Whether people can read it on the pod already, even if its value is still to be stored."""
        pod = self._cached(report) or report.pod
        present = pod.scheduled_condition
        shown = present and (present.status, present.reason, present.message, pod.status.nominated_node_name)
        return shown == ("False", report.reason, report.text.message, report.node) or self._says_so(report)

    def _says_so(self, report: _PodReport) -> bool:
        pod = self._cached(report) or report.pod
        # The condition of a gated pod is the API server's, or what MultiKueue mirrors from another cluster.
        if report.reason == GATED or pod.spec.scheduling_gates:
            return True
        present = pod.scheduled_condition
        if present is None or (present.status, present.reason) != ("False", report.reason):
            return False
        stored = stored_reason(pod)
        is_same = stored is not None and stored.gist == self._to_store(report, stored)[1].gist
        return is_same and pod.status.nominated_node_name == report.node

    def _to_store(self, report: _PodReport, stored: WaitReason | None) -> tuple[str, WaitReason]:
        if self._causes is None:
            return report.text.to_store(stored.within_quota if stored else "")
        cause = self._causes.get(report.pod.metadata.uid)
        return report.text.to_store(cause.value if cause else "")

    async def _write(self, report: _PodReport) -> None:
        cached = self._cached(report)
        if cached is not None and _has_left(report, cached):
            self.forget(cached.metadata.uid)
            return
        if self._says_so(report):
            return
        now = self._clock()
        report.writes += 1
        report.write_after = now + CONDITION_PAUSES.pause(report.writes)
        meta = report.pod.metadata
        body, is_news = self._patch(report, cached), not self._has_told(report)
        try:
            await self._api.request("PATCH", path_of(report.pod, "status"), body, content_type=STRATEGIC_PATCH)
            report.failures = 0
            if report.has_event_to_come and is_news:
                if report.kinds != report.kinds_of_event:
                    report.event_after = now
                self._event(report)
        except MissingError:
            self.forget(meta.uid)
        except ConflictError:
            self._enqueue(report)
        except ApiError as error:
            _log.warning("could not write the condition of a pod", pod=str(report.pod.key), error=str(error))
            self._repeat(report, error)
            if isinstance(error, ThrottledError | UnclearError):
                return
        if self._cached(report) is None:
            # The watch does not report the end of a pod that could not be read.
            self.forget(meta.uid)

    def _repeat(self, report: _PodReport, error: ApiError) -> None:
        """Write again after a pause: autoscalers need the condition, and the next decision may be minutes away."""
        now = self._clock()
        self._throttled_until = now + min(error.retry_after, CONDITION_PAUSES.longest)
        report.writes, report.failures = report.writes - 1, report.failures + 1
        report.write_after = now + CONDITION_PAUSES.pause(report.failures)
        self._enqueue(report)

    def _patch(self, report: _PodReport, cached: Pod | None) -> Json:
        pod = cached or report.pod
        before, (message, reason) = pod.scheduled_condition, self._to_store(report, stored_reason(pod))
        condition: Json = {"type": POD_SCHEDULED, "status": "False", "reason": report.reason, "message": message}
        if before is None or before.status != "False":
            condition["lastTransitionTime"] = timestamp()
        conditions = [condition, write_value(last_wait(reason, message))]
        # The uid makes the server refuse the patch for another pod of that name.
        body: Json = {"metadata": {"uid": report.pod.metadata.uid}, "status": {"conditions": conditions}}
        if cached is not None:
            # A patch that the pod's Binding overtakes would mark a bound pod as not scheduled.
            body["metadata"]["resourceVersion"] = cached.metadata.resource_version
        if pod.status.nominated_node_name != report.node:
            body["status"]["nominatedNodeName"] = report.node or None
        return body
