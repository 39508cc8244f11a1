"""Evicts the victims of a promise, once dry runs have passed for all victims and for the binds of the whole gang.

The Eviction API enforces PodDisruptionBudgets, since our copy may be stale. Dry runs come first, since half of the
victims are of no use. Each victim has its own grace period, and a new pod of the same name is not evicted. No further
eviction starts once the promise is withdrawn or has expired, or its pod or node is deleted. After a restart the
remaining victims are evicted, but a crash right after an eviction loses its Events and its count.

Only a victim that the promise marks for it is deleted if its eviction is refused, whatever the binder's own settings.
Its dry run is a deletion, so a binder without that permission evicts nobody.
"""

from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus

import msgspec

from dra_binder.binding_conditions import in_short, seconds_between
from dra_binder.gang_barrier import RECHECK_SECONDS
from dra_binder.outcomes import TRANSIENT, GiveUp, Gone, Retry, Stop, stop_after
from dra_binder.plan import Bound, Plan, binding_state, make_plan, special_claim, special_names
from dra_binder.ports import CLAIM_QUOTA, Ports
from dra_binder.prechecks import special_claims
from dra_binder.progress import Progress
from dra_binder.steps import read_pod
from dra_kube.errors import ApiError, BudgetError, ConflictError, MissingError, UnclearError
from dra_scheduling.extended_resources.resource_names import may_have_accelerators
from dra_scheduling.model.crds.bind_faults import NOBODY_EVICTED
from dra_scheduling.model.crds.bindrequests import IDLE, PENDING, BindPromise, BindRequest, Victim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.gpu_idle import pod_idle_since
from dra_scheduling.model.pods import Pod

EPOCH = "1970-01-01T00:00:00Z"
NEEDS_DELETE = "to pass a PodDisruptionBudget, the binder needs the right to delete pods"


class Evicted(msgspec.Struct, frozen=True):
    """All victims are terminating or gone. The next step is the scheduler's."""


class EvictionAttempt:
    """Evicts the victims that still run, one after the other; the first refusal stops the rest."""

    __slots__ = ("_ports", "_progress", "_promise")

    def __init__(self, progress: Progress, promise: BindPromise) -> None:
        self._progress = progress
        self._ports = progress.ports
        self._promise = promise

    async def run(self) -> Evicted | Bound | Stop:
        """Return that all victims are evicted, or why they are not. Raises `ApiError`."""
        if self._promise.spare_for:
            # It has no owner, so nobody else would delete it.
            return Gone("an earlier release wrote it for a pod that did not exist yet")
        if self._progress.request.phase == PENDING:
            return Evicted()
        stop = (
            await self._revoked()
            or await self._dry_run_bind()
            or await self._for_each_victim(self._dry_run)
            or await self._progress.wait_while(self._seconds_at_barrier)
            or await self._for_each_victim(self._evict)
        )
        if stop is not None:
            return stop
        names = in_short([str(victim.key) for victim in self._promise.victims])
        self._progress.since = self._ports.clock.now()
        await self._progress.write_status(PENDING, f"waiting for victims to terminate: {names or 'those of the gang'}")
        return Evicted()

    async def _revoked(self) -> Bound | Stop | None:
        """Ask the server, not the cache: unlike a Binding, an eviction cannot name the version of the promised pod."""
        request = self._progress.request
        return binding_state(request, await read_pod(self._ports.pods, request.pod_key))

    async def _dry_run_bind(self) -> Bound | Stop | None:
        progress = self._progress
        if progress.member is not None and progress.member.is_committed:
            return None
        pod = await progress.waiting_pod()
        return await dry_run_bind(self._ports, progress.request, pod) if isinstance(pod, Pod) else pod

    async def _seconds_at_barrier(self) -> float | Stop | None:
        member = self._progress.member
        if member is not None and not member.arrive():
            return RECHECK_SECONDS
        if member is not None and member.is_committed:
            return None
        shortage = await quota_shortage(self._ports, self._progress.request)
        if member is not None and shortage is None:
            member.commit()
        return shortage

    async def _for_each_victim(self, action: Callable[[Victim, Pod], Awaitable[None]]) -> Bound | Stop | None:
        for victim in self._promise.victims:
            pod = self._ports.view.pod(victim.key)
            if pod is None or pod.metadata.uid != victim.uid:
                pod = await self._read(victim)
            if pod is None or not _is_running(pod):
                continue
            if (stop := await self._void() or self._woken(victim, pod)) is not None:
                return stop
            try:
                await action(victim, pod)
            except BudgetError as error:
                return GiveUp(f"a PodDisruptionBudget does not allow the eviction of {victim.key}: {error.message}")
            except ApiError as error:
                if not _may_be_gone(error) or _is_running(await self._read(victim)):
                    return _stop_at(victim, error)
        return None

    async def _void(self) -> Bound | Stop | None:
        """Return why another eviction would be wasted."""
        progress = self._progress
        pod = await progress.waiting_pod()
        if not isinstance(pod, Pod):
            return pod
        if progress.member is not None and progress.member.barrier.failure:
            return GiveUp(f"the gang failed: {progress.member.barrier.failure}")
        if self._promise.expires and seconds_between(self._promise.expires, self._ports.clock.now()) >= 0:
            return GiveUp(f"its room was kept only until {self._promise.expires}")
        node = progress.request.spec.selected_node
        return Retry(f"node {node} does not exist") if self._ports.view.node(node) is None else None

    def _woken(self, victim: Victim, pod: Pod) -> Stop | None:
        """Return why a victim stays that was chosen for its idleness. The scheduler may not have seen it wake yet."""
        if self._promise.reason_for(victim) != IDLE or not may_have_accelerators(pod):
            return None
        is_idle = pod_idle_since(pod, seconds_between(EPOCH, self._ports.clock.now())) is not None
        return None if is_idle else GiveUp(f"the GPUs of {victim.key} are no longer known to be idle")

    async def _dry_run(self, victim: Victim, pod: Pod) -> None:
        if victim.may_be_deleted:
            await self._ports.evictions.dry_run_delete(pod)
        else:
            await self._ports.evictions.dry_run(pod)

    async def _evict(self, victim: Victim, pod: Pod) -> None:
        progress = self._progress
        try:
            await self._ports.evictions.evict(pod)
        except (BudgetError, UnclearError) as error:
            # The server answers with 500 for a pod that two budgets protect.
            if victim.may_be_deleted:
                await self._ports.evictions.delete(pod)
            elif isinstance(error, BudgetError) or _is_running(await self._read(victim)):
                raise
        if progress.pod is not None:
            self._ports.report.evicted(progress.request, progress.pod, pod, self._promise.cause_of(victim))

    async def _read(self, victim: Victim) -> Pod | None:
        pod = await read_pod(self._ports.pods, victim.key)
        return pod if pod is not None and pod.metadata.uid == victim.uid else None


def _may_be_gone(error: ApiError) -> bool:
    """Whether a pod that is gone or replaced gets this answer. A status patch with another UID is called invalid."""
    return isinstance(error, MissingError | ConflictError) or error.code == HTTPStatus.UNPROCESSABLE_ENTITY


def _stop_at(victim: Victim, error: ApiError) -> Stop:
    """Name the victim for the scheduler, unless the error says nothing about it. Webhooks may deny with any code."""
    stop = stop_after(error)
    if not error.code or error.code in TRANSIENT:
        return stop
    hint = f"; {NEEDS_DELETE}" if victim.may_be_deleted and error.code == HTTPStatus.FORBIDDEN else ""
    answer = f"{error.code} {error.message or error.reason}"
    return msgspec.structs.replace(stop, reason=f"{victim.refusal_prefix}{answer}{hint}")


def _is_running(pod: Pod | None) -> bool:
    return pod is not None and not pod.metadata.is_deleting and not pod.is_finished


async def dry_run_bind(ports: Ports, request: BindRequest, pod: Pod) -> Stop | None:
    """Return why the pod's special claim, its status or its Binding would be refused."""
    dry_runs, plan = ports.dry_runs, make_plan(request, pod)
    if dry_runs is None:
        return None
    if not isinstance(plan, Plan):
        return plan
    try:
        if plan.extended is not None and not special_claims(plan, ports.view):
            claim = special_claim(plan, special_names(pod.metadata.name, pod.metadata.uid, "")[0])
            await dry_runs.patch_status(pod, plan.pod_status(claim))
            try:
                await dry_runs.create_claim(claim)
            except ApiError as error:
                # Admission has passed if the name is taken. A quota may have room once the victims are gone.
                is_quota = f"requested: {CLAIM_QUOTA}=" in error.message
                if not isinstance(error, ConflictError) and not (is_quota and _freed(ports, _gang(ports, request))):
                    raise
        await dry_runs.bind(pod, plan.node)
    except ApiError as error:
        stop = stop_after(error)
        return GiveUp(f"{NOBODY_EVICTED}: {stop.reason}") if isinstance(stop, GiveUp) else stop
    return None


async def quota_shortage(ports: Ports, request: BindRequest) -> GiveUp | None:
    """Return why a ResourceQuota has no room for the special claims of the whole gang. A dry run shows only one."""
    gang = _gang(ports, request)
    needed = sum(_lacks_special_claim(ports, one) for one in gang)
    if ports.dry_runs is None or not needed:
        return None
    room = await ports.dry_runs.room_for_claims(request.metadata.namespace)
    if room is None or needed <= (left := room + _freed(ports, gang)):
        return None
    return GiveUp(f"{NOBODY_EVICTED}: it takes {needed} of {CLAIM_QUOTA}, and a ResourceQuota leaves {max(left, 0)}")


def _gang(ports: Ports, request: BindRequest) -> Sequence[BindRequest]:
    gang = request.spec.gang
    members = () if gang is None else ports.view.gang_members(ObjectKey(request.metadata.namespace, gang.id))
    return list({one.key: one for one in (*members, request)}.values())


def _lacks_special_claim(ports: Ports, request: BindRequest) -> bool:
    name, uid = request.spec.pod_name, request.pod_uid
    has_claim = (claim.is_special_claim_of(name, uid) for claim in ports.view.claims_of_pod(uid))
    return request.spec.extended_resource_claim_allocation is not None and not any(has_claim)


def _freed(ports: Ports, gang: Sequence[BindRequest]) -> int:
    """Return how many claims of the gang's namespace are deleted with the pods that it waits for."""
    promises = [one.spec.promise for one in gang if one.spec.promise]
    uids = {uid for one in promises for uid in (*one.awaited, *(victim.uid for victim in one.victims))}
    return sum(
        claim.metadata.namespace == gang[0].metadata.namespace
        and (owner := claim.metadata.controller) is not None
        and owner.uid == uid
        for uid in uids
        for claim in ports.view.claims_of_pod(uid)
    )
