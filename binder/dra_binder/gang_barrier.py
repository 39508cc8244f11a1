"""Keeps the Bindings of a gang together.

No member writes anything before all BindRequests are there, and none is bound before all are prepared. Then one member
posts its Binding. If that holds, the gang is committed and the rest follow. If a member fails earlier, all are undone.

Nothing here has to survive a restart: a gang is committed exactly if one of its pods is bound.

Waiting members do not count against `DRA_BIND_CONCURRENCY`. A surplus pod names a member in `spec.gang.after`, and is
bound after it.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum, auto

from dra_binder.outcomes import GiveUp
from dra_binder.plan import Bound, binding_state
from dra_binder.ports import Ports, View
from dra_binder.settings import BinderSettings
from dra_binder.steps import read_pod
from dra_scheduling.model.crds.bindrequests import FAILED, PENDING, SUCCEEDED, BindGang, BindRequest
from dra_scheduling.model.ids import ObjectKey

RECHECK_SECONDS = 30.0
"""How often a member checks its gang if nothing wakes it."""


class Verdict(Enum):
    """What has become of a gang."""

    OPEN = auto()
    COMMITTED = auto()
    ABORTED = auto()


class Barrier:
    """What the running members of one gang share. Members are known by the UIDs of their pods.

    Only the `decider` posts the first Binding or aborts the gang, so the two cannot cross.
    """

    __slots__ = ("decider", "failure", "joined", "key", "last_joined", "prepared", "users", "verdict")

    def __init__(self, key: ObjectKey, ports: Ports) -> None:
        members = tuple(ports.view.gang_members(key))
        self.key = key
        self.verdict = Verdict.COMMITTED if any(_has_passed(one, ports.view) for one in members) else Verdict.OPEN
        self.failure = next((_failure(one, one.status.reason) for one in members if one.phase == FAILED), "")
        self.decider = ""
        self.joined: set[str] = set()
        self.prepared: set[str] = set()
        self.last_joined = ports.clock.elapsed()
        self.users = 0


class Member:
    """One BindRequest at the barrier of its gang."""

    __slots__ = ("_after", "_has_seen_first", "_ports", "_request", "barrier", "size")

    def __init__(self, ports: Ports, request: BindRequest, gang: BindGang, barrier: Barrier) -> None:
        self._ports = ports
        self._request = request
        self._after = ObjectKey(request.metadata.namespace, gang.after) if gang.after else None
        self._has_seen_first = False
        self.size = gang.size
        self.barrier = barrier

    @property
    def keys(self) -> set[ObjectKey]:
        """The names under which this member is woken."""
        return {self.barrier.key, self._after or self.barrier.key}

    @property
    def is_committed(self) -> bool:
        """Whether the gang is only driven forward from now on."""
        return self.barrier.verdict is Verdict.COMMITTED

    def join(self) -> None:
        """Count this member as present."""
        self.barrier.joined.add(self._request.pod_uid)
        self.barrier.last_joined = self._ports.clock.elapsed()
        if len(self.barrier.joined) == self.size:
            self._ports.changes.changed(self.barrier.key)

    def seconds_to_wait(self, settings: BinderSettings) -> float | None:
        """Return how long to wait before asking again, or None if the member may begin.

        The gang fails if it is incomplete and no further member comes: its scheduler has died.
        """
        joined, after, view = len(self.barrier.joined), self._after, self._ports.view
        if self.is_committed:
            return None
        if joined < self.size:
            return self._time_for_members(settings.patience_seconds)
        if after is None or ((pod := view.pod(after)) is not None and pod.spec.node_name):
            return None
        request, failure = view.bind_request(after), f"pod {after.name}, which comes first, was not bound"
        if request is None or pod is None:
            patience = settings.stand_back_seconds if self._has_seen_first else settings.patience_seconds
            return self._time_left(patience, failure)
        self._has_seen_first = True
        if request.phase != FAILED:
            return self._time_left(settings.patience_seconds + settings.binding_timeout_seconds, failure)
        # An older failure is about an earlier decision, which the scheduler is replacing at this moment.
        is_older = int(request.metadata.resource_version) < int(self._request.metadata.resource_version)
        return self._time_left(settings.stand_back_seconds if is_older else 0.0, failure)

    def arrive(self) -> bool:
        """Count this member as prepared, and return whether it may go on."""
        barrier, uid = self.barrier, self._request.pod_uid
        barrier.prepared.add(uid)
        if self.is_committed:
            return True
        return not barrier.failure and len(barrier.prepared) >= self.size and self._decides()

    def commit(self) -> None:
        """Let the other members follow."""
        self._announce(Verdict.COMMITTED)

    async def leave(self, reason: str) -> None:
        """Give up, and take the gang along unless it is committed. Raises `ApiError`; to be repeated then."""
        self.barrier.failure = self.barrier.failure or _failure(self._request, reason)
        await self.aborted()

    async def aborted(self) -> GiveUp | None:
        """Return why the gang is aborted, if it is. Raises `ApiError`."""
        barrier = self.barrier
        if barrier.failure and barrier.verdict is Verdict.OPEN and self._decides():
            self._announce(Verdict.COMMITTED if await self._has_bound_pod() else Verdict.ABORTED)
        return GiveUp(f"the gang failed: {barrier.failure}") if barrier.verdict is Verdict.ABORTED else None

    def _time_for_members(self, patience: float) -> float:
        barrier, now = self.barrier, self._ports.clock.elapsed()
        if now >= barrier.last_joined + patience:
            members = self._ports.view.gang_members(barrier.key)
            if sum(not one.has_ended and not one.metadata.is_deleting for one in members) >= self.size:
                # The missing members exist, and only wait for their turn behind other binds.
                barrier.last_joined = now
        return self._time_left(patience, f"only {len(barrier.joined)} of its {self.size} BindRequests exist")

    def _time_left(self, patience: float, failure: str) -> float:
        if self.barrier.failure:
            return RECHECK_SECONDS
        left = self.barrier.last_joined + patience - self._ports.clock.elapsed()
        if left <= 0:
            self.barrier.failure = failure
        return max(left, 0.0)

    def _decides(self) -> bool:
        self.barrier.decider = self.barrier.decider or self._request.pod_uid
        return self.barrier.decider == self._request.pod_uid

    def _announce(self, verdict: Verdict) -> None:
        if not self.is_committed:
            self.barrier.verdict = verdict
            self._ports.changes.changed(self.barrier.key)

    async def _has_bound_pod(self) -> bool:
        """Ask the server: the cache may not show yet a Binding that got no answer, or one of the previous leader."""
        members = {one.key: one for one in (*self._ports.view.gang_members(self.barrier.key), self._request)}
        for member in members.values():
            if isinstance(binding_state(member, await read_pod(self._ports.pods, member.pod_key)), Bound):
                return True
        return False


class Barriers:
    """The barriers of all gangs that have a running member."""

    __slots__ = ("_barriers",)

    def __init__(self) -> None:
        self._barriers: dict[ObjectKey, Barrier] = {}

    @contextmanager
    def joined(self, ports: Ports, request: BindRequest, gang: BindGang) -> Iterator[Member]:
        """Let the request be a member of its gang for as long as the context lasts."""
        key = ObjectKey(request.metadata.namespace, gang.id)
        barrier = self._barriers[key] = self._barriers.get(key) or Barrier(key, ports)
        member = Member(ports, request, gang, barrier)
        barrier.users += 1
        try:
            member.join()
            yield member
        finally:
            barrier.prepared.discard(request.pod_uid)
            barrier.users -= 1
            if not barrier.users:
                del self._barriers[key]


def gang_keys(request: BindRequest) -> tuple[ObjectKey, ...]:
    """Return namespace and id of the request's gang, if it has one."""
    gang = request.spec.gang
    return () if gang is None else (ObjectKey(request.metadata.namespace, gang.id),)


def _has_passed(request: BindRequest, view: View) -> bool:
    if request.spec.promise is not None:
        return request.phase == PENDING
    return request.phase == SUCCEEDED or isinstance(binding_state(request, view.pod(request.pod_key)), Bound)


def _failure(request: BindRequest, reason: str) -> str:
    return f"member {request.spec.pod_name}: {reason}"
