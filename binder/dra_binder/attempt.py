"""One attempt to bind a pod: claims, volumes, their readiness, the barrier of its gang, and the Binding."""

import math

from dra_binder import steps
from dra_binder.binding_conditions import NotReady, check_readiness, combine, latest, seconds_between
from dra_binder.claim_locks import ClaimLocks
from dra_binder.claim_queries import devices_of, has_binding_conditions
from dra_binder.device_conflicts import find_conflict
from dra_binder.gang_barrier import RECHECK_SECONDS, Member
from dra_binder.outcomes import GiveUp, Retry, Stop
from dra_binder.plan import Bound, Plan, binding_state, make_plan
from dra_binder.ports import Ports
from dra_binder.prechecks import Taken, is_contended, is_written, left_to_others, refusal, unwritten_devices
from dra_binder.progress import Progress
from dra_binder.rollback import find_claim
from dra_binder.volume_steps import check_volumes, volume_readiness, write_volumes
from dra_binder.yielding import Yield
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import PENDING, PREPARED, BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys

WAITING_FOR_GANG = "waiting for the other members of the gang"
QUIET_SECONDS = 5.0
"""A shorter wait at the barrier is not worth a write: the phase `Prepared` only shows people what a pod waits for."""


class BindAttempt:
    """One attempt, which adds what is missing of a bind and undoes nothing."""

    __slots__ = ("has_waited", "ports", "progress", "request", "turns", "yielding")

    def __init__(self, progress: Progress, turns: ClaimLocks) -> None:
        self.progress = progress
        self.ports = progress.ports
        self.request = progress.request
        self.turns = turns
        self.has_waited = False
        self.yielding = Yield(progress)

    async def run(self) -> Bound | Stop:
        """Return that the pod is bound, or why it is not. Raises `ApiError`."""
        pod = await self.progress.waiting_pod()
        if not isinstance(pod, Pod):
            return pod
        foreign = await left_to_others(self.ports, self.request, pod, self.progress.settings.scheduler_names)
        plan = foreign or make_plan(self.request, pod)
        if not isinstance(plan, Plan):
            return plan
        return (
            await self._write_claims(plan)
            or await self._until_devices_are_safe(plan)
            or await self._write_volumes(plan)
            or await self._until_ready(plan)
            or await self._until_gang_is_prepared(plan)
            or await self._until_room_is_free(plan)
            or await steps.bind(self.ports, self.request, plan)
        )

    async def _until_devices_are_safe(self, plan: Plan) -> Bound | Stop | None:
        claims, settings = self.progress.claims, self.progress.settings
        devices = {device for claim in claims for device in devices_of(claim.status.allocation)}
        stop = await steps.settle(self.ports, claims, settings) or await self.yielding.after_writing(plan, devices)
        return stop or (await steps.settle(self.ports, claims, settings) if self.yielding.has_waited else None)

    async def _until_room_is_free(self, plan: Plan) -> Bound | Stop | None:
        """Wait for the pods of other schedulers. What was prepared must hold afterwards."""
        while (stop := await self.yielding.before_binding(plan)) is None and self.yielding.has_waited:
            if (lost := await self._lost(plan)) is not None:
                return lost
        return stop

    async def _write_volumes(self, plan: Plan) -> Bound | Stop | None:
        """Write the volumes, which may be irreversible, if the pod still wants them now that its devices are safe."""
        # A bind that was waiting before a restart has written them. What is missing now was removed on purpose.
        if not self.request.spec.volume_bindings or self.progress.waits_for:
            return None
        pod = await self.progress.waiting_pod()
        return await write_volumes(self.ports, plan) if isinstance(pod, Pod) else pod

    async def _until_ready(self, plan: Plan) -> Bound | Stop | None:
        """Wait until all devices are ready and all volumes bound, without keeping others from being bound."""
        progress = self.progress
        if not plan.volumes and not any(has_binding_conditions(claim.status.allocation) for claim in progress.claims):
            return None
        progress.since = progress.since or self.ports.clock.now()
        stop = await progress.wait_while(lambda: self._seconds_until_ready(plan), self._keys(plan))
        if stop is None and self.has_waited:
            return await steps.settle(self.ports, progress.claims, progress.settings)
        return stop

    async def _seconds_until_ready(self, plan: Plan) -> float | GiveUp | None:
        verdict = await self._readiness(plan)
        if not isinstance(verdict, NotReady):
            return verdict
        self.has_waited = True
        await self._report_waiting(verdict)
        return math.inf if verdict.seconds is None else verdict.seconds

    async def _until_gang_is_prepared(self, plan: Plan) -> Bound | Stop | None:
        progress, member = self.progress, self.progress.member
        if member is None or member.size == 1 or member.is_committed:
            return None
        progress.since = progress.since or self.ports.clock.now()
        if progress.waits_for not in {"", WAITING_FOR_GANG}:
            # What the status says is waited for has come.
            await progress.write_status(PREPARED, WAITING_FOR_GANG)
            progress.waits_for = WAITING_FOR_GANG
        quiet_until = self.ports.clock.elapsed() + QUIET_SECONDS
        return await progress.wait_while(lambda: self._seconds_at_barrier(plan, member, quiet_until), self._keys(plan))

    async def _seconds_at_barrier(self, plan: Plan, member: Member, quiet_until: float) -> float | GiveUp | None:
        """The wait ends because every other member has its own limits. What was prepared must hold meanwhile."""
        if (lost := await self._lost(plan)) is not None:
            return lost
        if member.arrive():
            return None
        if not self.progress.waits_for:
            if (left := quiet_until - self.ports.clock.elapsed()) > 0:
                return left
            self.progress.waits_for = WAITING_FOR_GANG
            await self.progress.record(WAITING_FOR_GANG, PREPARED)
        return RECHECK_SECONDS

    async def _lost(self, plan: Plan) -> GiveUp | None:
        """Return why what was prepared holds no longer."""
        lost = await self._readiness(plan)
        if lost is not None:
            return lost if isinstance(lost, GiveUp) else GiveUp(f"no longer prepared: {lost.reason}")
        conflict = find_conflict(self.progress.claims, self.ports.view, self.progress.settings.scheduler_names)
        return GiveUp(f"{conflict}, which has precedence") if conflict is not None and conflict.is_lost else None

    def _keys(self, plan: Plan) -> set[ObjectKey]:
        return plan.volume_keys | {claim.key for claim in self.progress.claims}

    async def _readiness(self, plan: Plan) -> NotReady | GiveUp | None:
        claims = latest(self.progress.claims, self.ports.view, plan.consumer_of)
        if isinstance(claims, GiveUp):
            return claims
        if self.ports.view.node(plan.node) is None:
            return GiveUp(f"node {plan.node} does not exist any more")
        now, timeout = self.ports.clock.now(), self.progress.settings.binding_timeout_seconds
        volumes = await volume_readiness(self.ports, plan, seconds_between(self.progress.since, now), timeout)
        return combine(check_readiness(claims, now, timeout), volumes)

    async def _report_waiting(self, wait: NotReady) -> None:
        """Say in the BindRequest what is waited for, once for each reason, and on the pod once for all."""
        reason = wait.reason
        if reason == self.progress.waits_for:
            return
        self.progress.log.info("the bind waits", reason=reason)
        if not self.progress.waits_for and self.progress.pod is not None:
            self.ports.report.waiting(self.request, self.progress.pod, reason, wait.cause)
        self.progress.waits_for = reason
        await self.progress.record(reason, PENDING)

    async def _write_claims(self, plan: Plan) -> Bound | Stop | None:
        ports = self.ports
        known = await self._uncontested_claims(plan)
        if not isinstance(known, dict):
            return known
        if self.progress.waits_for and not is_written(plan, known, ports.view):
            # An undo that was cut off: to begin anew would give the same device as much time once more.
            return GiveUp(f"given back while {self.progress.waits_for}")
        special = await steps.reserve_special(ports, plan)
        if special is not None and not isinstance(special, ResourceClaim):
            return special
        written = [special] if special is not None else []
        for regular in plan.regular:
            async with self.turns.at(regular.key):
                claim = await steps.reserve_regular(ports, plan, regular, known[regular.key])
            if not isinstance(claim, ResourceClaim):
                return claim
            written.append(claim)
        self.progress.claims = tuple(written)
        stopped = await steps.show_in_pod(ports, self.request, plan, special)
        return stopped or await steps.show_taken_of_node(ports, self.request, plan, special)

    async def _uncontested_claims(self, plan: Plan) -> dict[ObjectKey, ResourceClaim] | Bound | Stop:
        """Read the claims once what other schedulers have decided can be seen.

        kube-scheduler remembers a device once, however many claims hold it: when one of two claims lets go, it gives
        the device out again. So undoing a write is not as good as not making it.
        """
        ports, known = self.ports, await self._read_claims(plan)
        if ports.other_schedulers is None and isinstance(known, dict) and is_contended(plan, known, ports.view):
            await ports.clock.sleep(self.progress.settings.stand_back_seconds)
            return await self._read_claims(plan)
        while isinstance(known, dict):
            stop = await self.yielding.before_writing(plan, unwritten_devices(plan, known, ports.view))
            if stop or not self.yielding.has_waited:
                return stop or known
            known = await self._read_claims(plan)
        return known

    async def _read_claims(self, plan: Plan) -> dict[ObjectKey, ResourceClaim] | Stop:
        """Return the regular claims by key if the plan may be carried out on them."""
        known = await usable_claims(self.ports, self.request, plan)
        if not isinstance(known, dict):
            return known
        return await check_volumes(self.ports, plan) or known


async def usable_claims(
    ports: Ports, request: BindRequest, plan: Plan
) -> dict[ObjectKey, ResourceClaim] | GiveUp | Retry:
    """Return the regular claims by key if the plan may be carried out on them, else why not. Raises `ApiError`.

    The API server is asked before a bind is refused: the scheduler may have seen a release that the cache has not.
    """
    claims = await steps.read_claims(ports, plan)
    if isinstance(claims, GiveUp):
        return claims
    refused = refusal(request, plan, claims, ports.view)
    if not isinstance(refused, GiveUp):
        return refused or claims
    claims = await steps.read_claims(ports, plan, is_cached=False)
    return claims if isinstance(claims, GiveUp) else await _confirmed(ports, request, plan, claims) or claims


async def _confirmed(
    ports: Ports, request: BindRequest, plan: Plan, claims: dict[ObjectKey, ResourceClaim]
) -> GiveUp | Retry | None:
    outdated: set[str] = set()
    while isinstance(refused := refusal(request, plan, claims, ports.view, outdated), Taken):
        found = {one.metadata.uid for one in refused.by if not await _still_holds(ports, one)}
        if not found:
            break
        outdated |= found
    return refused


async def _still_holds(ports: Ports, cached: ResourceClaim | BindRequest) -> bool:
    if isinstance(cached, ResourceClaim):
        return await _may_have(ports, cached.key, cached.status.allocation)
    pod = await steps.read_pod(ports.pods, cached.pod_key)
    state = binding_state(cached, pod)
    if pod is None or not isinstance(state, Bound):
        return state is None
    return any([await _may_have(ports, key, allocation) for key, allocation in _promised(cached, pod)])


def _promised(request: BindRequest, pod: Pod) -> list[tuple[ObjectKey | None, AllocationResult]]:
    """Return the request's allocations, each with its claim if the pod names it."""
    keys = claim_keys(pod)
    found = [(keys.get(one.name), one.allocation) for one in request.spec.resource_claim_allocations]
    if (extended := request.spec.extended_resource_claim_allocation) is not None:
        status = pod.status.extended_resource_claim_status
        key = ObjectKey(pod.key.namespace, status.resource_claim_name) if status else None
        found.append((key, extended.allocation))
    return found


async def _may_have(ports: Ports, key: ObjectKey | None, allocation: AllocationResult | None) -> bool:
    """Whether the server leaves open that the claim has one of these devices. A share counts, unlike in `clash`."""
    if key is None:
        return True
    claim = await find_claim(ports.claims, key)
    return claim is not None and not set(devices_of(allocation)).isdisjoint(devices_of(claim.status.allocation))
