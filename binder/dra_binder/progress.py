"""How far one BindRequest has got, whether it still holds, and its status."""

import math
from collections.abc import Awaitable, Callable, Iterable

from structlog.typing import FilteringBoundLogger

from dra_binder.gang_barrier import Member
from dra_binder.outcomes import GiveUp, Gone, Retry, Stop
from dra_binder.plan import Bound, binding_state
from dra_binder.ports import Ports
from dra_binder.settings import BinderSettings
from dra_binder.steps import read_pod
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import PENDING, PREPARED, BindRequest, BindRequestStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod


class Progress:
    """One BindRequest on its way. `pod` is the pod as last seen, `claims` what was written for it.

    `since` is when the bind began to wait. A Pending status keeps it, so that a restart does not extend the deadline.
    """

    __slots__ = ("claims", "failures", "log", "member", "pod", "ports", "request", "settings", "since", "waits_for")

    def __init__(
        self,
        ports: Ports,
        settings: BinderSettings,
        request: BindRequest,
        member: Member | None,
        log: FilteringBoundLogger,
    ) -> None:
        self.ports = ports
        self.settings = settings
        self.member = member
        self.request = request
        self.log = log.bind(bindrequest=str(request.key), pod=str(request.pod_key), node=request.spec.selected_node)
        self.pod: Pod | None = None
        self.claims: tuple[ResourceClaim, ...] = ()
        # Attempts for an earlier decision in the same object say nothing about this one.
        is_observed = request.status.observed_generation in {0, request.metadata.generation}
        self.failures = request.status.failed_attempts if is_observed else 0
        self.waits_for = request.status.reason if request.phase in {PENDING, PREPARED} else ""
        self.since = request.status.last_attempt_time if request.phase == PENDING else ""

    async def waiting_pod(self) -> Pod | Bound | Stop:
        """Return the pod if it still waits for what the BindRequest says."""
        current = self._shown()
        if current is None or current.metadata.is_deleting:
            return Gone(f"BindRequest {self.request.key} was deleted")
        if current.metadata.generation != self.request.metadata.generation:
            return Gone(f"BindRequest {self.request.key} was replaced by a newer decision")
        pod = self.ports.view.pod(self.request.pod_key)
        if pod is None or pod.metadata.uid != self.request.pod_uid:
            # The BindRequest may have come faster than its pod.
            pod = await read_pod(self.ports.pods, self.request.pod_key)
        where = binding_state(self.request, pod)
        if pod is not None and not isinstance(where, Gone):
            self.pod = pod
        if where is not None or pod is None:
            return where or Gone(f"pod {self.request.pod_key} does not exist")
        return pod if self.member is None else await self.member.aborted() or pod

    async def wait_while(
        self, seconds_left: Callable[[], Awaitable[float | Stop | None]], keys: Iterable[ObjectKey] = ()
    ) -> Bound | Stop | None:
        """Wait, without keeping others from being bound, for as long as `seconds_left` gives a time (infinite: any).

        It is asked again when the request, its pod, its node, its gang or one of `keys` changes.
        """
        own = {self.request.key, self.request.pod_key, ObjectKey("", self.request.spec.selected_node)}
        with self.ports.changes.of({*own, *keys, *(self.member.keys if self.member else ())}) as change:
            while True:
                change.clear()
                pod = await self.waiting_pod()
                if not isinstance(pod, Pod):
                    return pod
                left = await seconds_left()
                if left is None or isinstance(left, Retry | GiveUp | Gone):
                    return left
                await change.wait(None if math.isinf(left) else left)

    async def until_gang_is_complete(self) -> Bound | Stop | None:
        """Wait until all BindRequests of the gang are there, and the pod that comes first is bound."""
        member = self.member
        if member is None:
            return None

        async def seconds_left() -> float | None:
            return member.seconds_to_wait(self.settings)

        return await self.wait_while(seconds_left)

    async def record(self, reason: str, phase: str) -> None:
        """Write down how far the bind got; best effort, since nothing depends on it."""
        try:
            await self.write_status(phase, reason)
        except ApiError as error:
            self.log.warning("could not record how far the bind got", reason=str(error))

    async def write_status(self, phase: str, reason: str) -> None:
        """Set the status of the BindRequest, if it still exists. Raises `ApiError`."""
        status = BindRequestStatus(
            phase=phase,
            reason=reason,
            failed_attempts=self.failures,
            observed_generation=self.request.metadata.generation,
            last_attempt_time=self.since if phase == PENDING else self.ports.clock.now(),
        )
        # The newest version spares the port a conflict.
        await self._unless_gone(self.ports.bind_requests.patch_status(self._shown() or self.request, status))

    async def delete(self) -> None:
        """Delete the BindRequest, if it still exists. Raises `ApiError`."""
        await self._unless_gone(self.ports.bind_requests.delete(self.request))

    async def _unless_gone(self, write: Awaitable[None]) -> None:
        """Await a write of the BindRequest. With a successor of its name, it would be in conflict for ever."""
        try:
            await write
        except MissingError:
            return
        except ConflictError:
            if self._shown() is not None:
                raise

    def _shown(self) -> BindRequest | None:
        shown = self.ports.view.bind_request(self.request.key)
        return shown if shown is not None and shown.metadata.uid == self.request.metadata.uid else None
