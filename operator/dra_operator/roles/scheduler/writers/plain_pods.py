"""Binds plain pods from the scheduler's own process, with the binder package's `DirectBind`.

After 409 the pod is read: with another spec or other labels it is scheduled again, and with only a newer version bound
at once. A refusal frees its room, and it shows `BindFailed`. After 5xx or no answer the Binding is repeated,
`DRA_BACKOFF_LIMIT` attempts in all, and the room stays taken until it is confirmed or revoked. A replica that stops
gives its Lease back only if every Binding was answered.
"""

from collections.abc import Callable
from functools import partial

from dra_binder.outcomes import GiveUp, Gone
from dra_binder.plain_pods import DirectBind, DirectPorts, is_as_decided
from dra_binder.plan import Bound
from dra_binder.ports import PodBindings
from dra_binder.settings import limit_of
from dra_operator.api.events import Recorder, bind_failed, scheduled
from dra_operator.concurrency import Slot, Slots, wait_at_most
from dra_operator.logs import log
from dra_operator.metrics import BIND_SECONDS, BINDS
from dra_operator.roles.scheduler.leadership.node_handover import NodeFence, unfenced
from dra_operator.roles.scheduler.writers.writer import Ended, QueuedWriter, Reports
from dra_operator.settings import BindRequestsMode, Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.shared_room import SharedRoom
from dra_scheduling.cycle.decisions import BindGroup
from dra_scheduling.cycle.events import WriteResult
from dra_scheduling.model.crds.bind_faults import bind_fault
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.assignments import Assignment

_log = log("bindings")


class PlainPodBinder(QueuedWriter):
    """The binder of plain pods, with one task for each; `DRA_BIND_CONCURRENCY` of them are under way at a time."""

    def __init__(
        self,
        settings: Settings,
        pods: PodBindings,
        cache: Cache,
        recorder: Recorder,
        reports: Reports[Pod],
        room: SharedRoom | None = None,
    ) -> None:
        super().__init__()
        self._mode = settings.bind_requests
        self._attempts = limit_of(settings.backoff_limit)
        self._slots = Slots(settings.bind_concurrency)
        self._pods = pods
        self._cache = cache
        self._recorder = recorder
        self._reports = reports
        self._is_stopping = False
        self._room = room

    def takes(self, group: BindGroup) -> bool:
        """Whether the group is one plain pod. A pod that has a BindRequest already gets its next decision there."""
        if self._mode is BindRequestsMode.ALL or len(group.members) != 1:
            return False
        (assignment,) = group.members
        return assignment.is_plain and self._cache.get(BindRequest, assignment.pod.key) is None

    def submit(
        self,
        assignment: Assignment,
        may_write: Callable[[], bool],
        ended: Ended[Pod] | None = None,
        fence: NodeFence = unfenced,
    ) -> None:
        """Bind the pod soon, as long as `may_write` holds."""
        self._waiting.put_nowait(partial(self._bind, assignment, may_write, ended or self._reports.ended, fence))

    async def run(self) -> None:
        """Bind what is submitted, until cancelled."""
        await self._run_side_by_side()

    async def drain(self, seconds: float) -> bool:
        """Begin no more binds; return whether those under way ended within so many seconds."""
        self._is_stopping = True
        return await wait_at_most(self._waiting.join(), seconds)

    async def _bind(
        self, assignment: Assignment, may_write: Callable[[], bool], ended: Ended[Pod], fence: NodeFence
    ) -> None:
        async with self._slots.taken() as slot, fence(assignment.node) as stop:
            with BIND_SECONDS.time():
                end = stop or await self._carry_out(assignment, may_write, slot)
        if self._room is not None and not isinstance(end, Bound):
            self._room.forget(assignment.pod.metadata.uid)
        ended(assignment.pod, self._report(assignment, end))

    async def _carry_out(
        self, assignment: Assignment, may_write: Callable[[], bool], slot: Slot
    ) -> Bound | GiveUp | Gone:
        if self._is_stopping:
            return Gone("the scheduler is stopping")
        pod = self._cache.get(Pod, assignment.pod.key)
        if pod is None or not is_as_decided(pod, assignment.pod):
            return Gone("the pod has changed since it was scheduled")
        if self._cache.get(Node, ObjectKey("", assignment.node)) is None:
            return Gone("the node no longer exists")
        if self._room is not None:
            self._room.expect(pod.key, pod.metadata.uid, assignment.node)
        unsettled = partial(self._unsettled, assignment)
        ports = DirectPorts(
            pods=self._pods, sleep=slot.sleep, may_write=may_write, unsettled=unsettled, other_schedulers=self._room
        )
        bind = DirectBind(ports, pod, assignment.node, assignment.queue, assignment.run_limit, assignment.grant)
        return await bind.run(self._attempts)

    def _report(self, assignment: Assignment, end: Bound | GiveUp | Gone) -> WriteResult:
        pod = assignment.pod
        match end:
            case Bound(node):
                BINDS.labels("bound").inc()
                _log.info("bound", pod=str(pod.key), node=node)
                if node == assignment.node:
                    self._recorder.report(scheduled(pod, node))
                return WriteResult.DONE
            case GiveUp():
                BINDS.labels("failed").inc()
                self._show_failure(assignment, end.reason)
                return WriteResult.REFUSED_FOR_NODE if bind_fault(end.reason) else WriteResult.REFUSED
            case Gone():
                BINDS.labels("gone").inc()
                _log.debug("dropped a decision", pod=str(pod.key), node=assignment.node, reason=end.reason)
                return WriteResult.DROPPED

    def _unsettled(self, assignment: Assignment, reason: str) -> None:
        self._show_failure(assignment, reason)
        self._reports.ended(assignment.pod, WriteResult.UNSETTLED)

    def _show_failure(self, assignment: Assignment, reason: str) -> None:
        _log.warning("bind failed", pod=str(assignment.pod.key), node=assignment.node, reason=reason)
        event = bind_failed(assignment.pod, assignment.node, reason)
        self._recorder.report(event)
        self._reports.refused(assignment.pod, event.message)
