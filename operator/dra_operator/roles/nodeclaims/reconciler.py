"""Executes and reports the life-cycle steps of NodeClaims, and returns when to reconcile again.

Steps that cannot be taken back are taken only when everything has been seen that may speak against them.
"""

from collections.abc import Iterable
from contextlib import nullcontext
from http import HTTPStatus
from itertools import product
from typing import get_args

from dra_binder.claim_locks import ClaimLocks
from dra_kube.errors import ApiError, UnclearError
from dra_operator.api.events import Recorder, Regarding, normal, warning
from dra_operator.api_resources import INSTANCE_TYPES, PODS, SLICES
from dra_operator.host import wall_time
from dra_operator.logs import log
from dra_operator.metrics import NODECLAIM_STEPS, NODECLAIM_TIMEOUTS, start_at_zero
from dra_operator.rate_limiting import Clock
from dra_operator.roles.nodeclaims.writer import Blocked, StepWriter
from dra_operator.watch.freshness import Freshness, on_node
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims import (
    ChangeNode,
    ChangeStatus,
    ChangeType,
    Delete,
    Evict,
    HandOver,
    Protect,
    Release,
    Step,
    TakeBack,
    Wait,
)
from dra_scheduling.nodeclaims.conditions import DEVICES_AS_PROMISED, DRAINED, INITIALIZED, REGISTERED
from dra_scheduling.nodeclaims.steps import Notice
from dra_scheduling.waits import WAITS
from dra_scheduling.wire import KubernetesObject

RECHECK_SECONDS = 1.0
"""The news of a write leads on to the next step; this is for news that does not come."""
MOST_REMEMBERED = 10_000
EVICTION_BLOCKED = "EvictionBlocked"
STEP_REFUSED = "StepRefused"
REFUSED = frozenset({HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN, HTTPStatus.UNPROCESSABLE_ENTITY})
IRREVERSIBLE = frozenset(
    {(REGISTERED, "False"), (INITIALIZED, "False"), (DEVICES_AS_PROMISED, "False"), (DRAINED, "True")}
)
"""What a NodeClaim says before its node is given up or its machine is taken away."""
TIMEOUTS = {rule.reason: awaited for awaited, rule in WAITS.items() if rule.reason}
Write = ChangeNode | ChangeStatus | ChangeType | Delete | HandOver | TakeBack | Protect | Release

_log = log("nodeclaims")
start_at_zero(NODECLAIM_STEPS, (one.__name__ for one in get_args(Step) if one is not Wait))
start_at_zero(NODECLAIM_TIMEOUTS, TIMEOUTS.values())


class Stepper:
    """The executor of steps, which turns them into requests and Events."""

    def __init__(self, writer: StepWriter, recorder: Recorder, clock: Clock) -> None:
        self._clock = clock
        self._writer = writer
        self._recorder = recorder
        self._reported: dict[tuple[str, str], None] = {}
        # A type has one Event for each reason. The message of a slow write must not replace that of the next.
        self._types = ClaimLocks()

    async def take(self, claim: NodeClaim, step: Step, instance_type: InstanceType | None) -> float | None:
        """Take one step; return the seconds until the next reconcile, None for not before something changes.

        Raises `ApiError`.
        """
        if isinstance(step, Wait):
            for notice in step.notices:
                self._report_once(claim, claim.metadata.uid, notice)
            return _pause_until(step.until)
        line = _log.bind(nodeclaim=claim.name, step=type(step).__name__)
        if isinstance(step, Evict):
            pause = await self._evict(claim, step)
        else:
            async with self._types.at(ObjectKey("", step.name)) if isinstance(step, ChangeType) else nullcontext():
                await self._write_and_report(claim, step, instance_type)
            pause = RECHECK_SECONDS
        NODECLAIM_STEPS.labels(type(step).__name__).inc()
        line.info("step", node=claim.status.node_name)
        return pause

    async def _write_and_report(self, claim: NodeClaim, step: Write, instance_type: InstanceType | None) -> None:
        try:
            await self._write(claim, step, instance_type)
        except UnclearError:
            # If the write has arrived, the step does not come again.
            self._report_step(claim, step, instance_type)
            raise
        except ApiError as error:
            if error.code in REFUSED:
                self._report_once(claim, claim.metadata.uid, Notice(reason=STEP_REFUSED, message=str(error)))
            raise
        self._report_step(claim, step, instance_type)

    async def _write(self, claim: NodeClaim, step: Write, instance_type: InstanceType | None) -> None:
        match step:
            case ChangeNode():
                await self._writer.change_node(step)
            case ChangeStatus():
                await self._writer.change_status(claim, step)
            case ChangeType():
                if instance_type is not None:
                    await self._writer.change_type(instance_type, step)
            case Delete():
                await self._writer.delete(claim)
            case HandOver():
                await self._writer.hand_over(claim, step)
            case TakeBack():
                await self._writer.take_back(claim)
            case Protect() | Release():
                await self._writer.hold(claim, is_held=isinstance(step, Protect))

    def _report_step(self, claim: NodeClaim, step: Write, instance_type: InstanceType | None) -> None:
        concerned = instance_type if isinstance(step, ChangeType) and instance_type is not None else claim
        for notice in () if isinstance(step, Protect | Release) else step.notices:
            self._report(concerned, notice)
            if notice.is_for_pods:
                self._report_pods(claim, notice)
                if notice.reason in TIMEOUTS:
                    NODECLAIM_TIMEOUTS.labels(TIMEOUTS[notice.reason]).inc()

    async def _evict(self, claim: NodeClaim, step: Evict) -> float:
        blocked: list[Blocked] = []
        for pod in step.pods:
            if (found := await self._writer.evict(pod)) is not None:
                blocked.append(found)
                message = f"pod {pod.key} may not be evicted now: {found.why}"
                self._report_once(claim, pod.metadata.uid, Notice(reason=EVICTION_BLOCKED, message=message))
        for pod in step.forced:
            await self._writer.end(pod)
        until = _pause_until(step.until)
        pauses = [one.until - self._clock() for one in blocked] + ([until] if until is not None else [])
        # Where all that is left is blocked there is no need to reconcile before the first pause is over.
        is_under_way = len(blocked) < len(step.pods) or bool(step.forced)
        return max(0.0, min([*pauses, RECHECK_SECONDS] if is_under_way else pauses))

    def _report_pods(self, claim: NodeClaim, notice: Notice) -> None:
        """Leave the reason with the pods: their condition soon names the next NodeClaim, and this one is deleted."""
        message = f"NodeClaim {claim.name}: {notice.message}"
        for one in nominees_of(claim):
            if notice.pod_uid not in {"", one.uid}:
                continue
            pod = Regarding(api_version="v1", kind="Pod", namespace=one.key.namespace, name=one.key.name, uid=one.uid)
            self._recorder.report(warning(pod, notice.reason, message))

    def _report_once(self, value: KubernetesObject, uid: str, notice: Notice) -> None:
        if (uid, notice.reason) in self._reported:
            return
        keep_bounded(self._reported, (uid, notice.reason), None, MOST_REMEMBERED)
        self._report(value, notice)

    def _report(self, value: KubernetesObject, notice: Notice) -> None:
        self._recorder.report((warning if notice.is_warning else normal)(value, notice.reason, notice.message))


def _pause_until(until: str) -> float | None:
    return max(0.0, seconds_of(until) - wall_time()) if until else None


def is_irreversible(claim: NodeClaim, step: Step) -> bool:
    """Whether nothing makes up for the step where it was taken too early."""
    match step:
        case Delete() | HandOver() | Release():
            return True
        case ChangeType(failures=failures):
            return failures > 0
        case ChangeStatus(status=status):
            said = {(one.type, one.status) for one in claim.status.conditions}
            return any((one.type, one.status) in IRREVERSIBLE - said for one in status.conditions)
        case _:
            return False


async def is_cache_current(freshness: Freshness, claim: NodeClaim, nodes: Iterable[Node]) -> bool:
    """Whether all has been seen that belongs to a NodeClaim with these nodes, as it is now. Raises `ApiError`."""
    if not claim.status.provider_id:
        return True
    is_seen = await freshness.has_node_of(claim)
    if not claim.metadata.is_deleting:
        is_seen = is_seen and await freshness.has_all(INSTANCE_TYPES)
    on_nodes = (PODS,) if claim.metadata.is_deleting else (SLICES, PODS)
    for resource, node in product(on_nodes, nodes):
        is_seen = is_seen and await freshness.has_all(resource, on_node(node.name))
    return is_seen
