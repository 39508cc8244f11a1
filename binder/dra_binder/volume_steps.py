"""The volume steps of a bind: check, write `claimRef` or the selected node, follow the PV controller, and undo.

The cache is read first. It may lag behind our own writes, so every refusal is confirmed by a read from the server.
All functions raise `ApiError`, and can be repeated.
"""

from collections.abc import Awaitable, Callable, Container
from contextlib import suppress
from typing import TypeVar

from dra_binder.binding_conditions import NotReady, in_short
from dra_binder.outcomes import GiveUp, Retry
from dra_binder.plan import Plan, PlannedVolume
from dra_binder.ports import SELECTED_BY_BINDER, Ports, View, WaitCause
from dra_binder.rollback import MAX_CONFLICTS
from dra_binder.volume_checks import ObservedVolume, check_progress, check_writable
from dra_kube.errors import ConflictError, MissingError
from dra_scheduling.model.crds.bindrequests import BindRequest, VolumeBinding
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import AVAILABLE, BOUND_BY_CONTROLLER

T = TypeVar("T")
VolumeCheck = Callable[[ObservedVolume, Plan, View], GiveUp | None]


async def check_volumes(ports: Ports, plan: Plan) -> GiveUp | None:
    """Return why one of the pod's volumes cannot be bound as decided, or None. Nothing is written."""
    found = await _observe_all(ports, plan, check_writable)
    return found if isinstance(found, GiveUp) else None


async def write_volumes(ports: Ports, plan: Plan) -> GiveUp | Retry | None:
    """Reserve the chosen volumes, then start provisioning; return None once everything is written.

    Static volumes come first because another scheduler may take them, and nothing is to be provisioned in vain.
    """
    observed = await _observe_all(ports, plan, check_writable)
    if isinstance(observed, GiveUp):
        return observed
    for found in sorted(observed, key=lambda one: not one.planned.volume_name):
        stop = await _write(ports, plan, found)
        if stop is not None:
            return stop
    return None


async def volume_readiness(ports: Ports, plan: Plan, waited: float, limit: float) -> NotReady | GiveUp | None:
    """Return None if all claims are bound, else what is awaited or has failed. Times are in seconds."""
    observed = await _observe_all(ports, plan, check_progress)
    if isinstance(observed, GiveUp):
        return observed
    unbound = [found for found in observed if not found.is_bound]
    if not unbound:
        return None
    reason = f"waiting for {in_short([found.awaited for found in unbound])}"
    if waited < limit:
        return NotReady(reason, limit - waited, WaitCause.VOLUMES)
    overdue = tuple(found.claim.key for found in unbound)
    return GiveUp(f"binding volumes: timed out after {limit:g} s {reason}", overdue=overdue)


async def release_volumes(ports: Ports, request: BindRequest, overdue: Container[ObjectKey]) -> None:
    """Take back the volume writes of a BindRequest that the PV controller has not acted on.

    A claim that another bind waits for is left alone unless it is `overdue`: pods that share it would otherwise take
    turns in keeping it on a node where provisioning never ends.
    """
    for binding in request.spec.volume_bindings:
        key = ObjectKey(request.metadata.namespace, binding.claim_name)
        if key not in overdue and any(other.key != request.key for other in ports.view.bind_requests_binding(key)):
            continue
        with suppress(MissingError):
            if binding.volume_name:
                await _unreserve(ports, binding)
            else:
                await _deselect(ports, key, request.spec.selected_node)


async def _unreserve(ports: Ports, binding: VolumeBinding) -> None:
    volume = await ports.volumes.get_volume(binding.volume_name)
    reference = volume.spec.claim_ref
    is_ours = reference is not None and reference.uid == binding.claim_uid
    # The PV controller sets the volume's phase before it writes the claim, so either its write conflicts or ours does.
    if is_ours and BOUND_BY_CONTROLLER in volume.metadata.annotations and volume.status.phase == AVAILABLE:
        await ports.volumes.set_claim_ref(volume, None)


async def _deselect(ports: Ports, key: ObjectKey, node: str) -> None:
    claim = await ports.volumes.get_claim(key)
    if not claim.spec.volume_name and claim.selected_node == node == claim.metadata.annotations.get(SELECTED_BY_BINDER):
        await ports.volumes.set_selected_node(claim, None)


async def _write(ports: Ports, plan: Plan, found: ObservedVolume) -> GiveUp | Retry | None:
    for _ in range(MAX_CONFLICTS):
        with suppress(ConflictError, MissingError):
            await _write_missing(ports, found, plan.node)
            return None
        current = await _fetch(ports, plan, found.planned, check_writable)
        if isinstance(current, GiveUp):
            return current
        found = current
    return Retry(f"PVC {found.claim.key} or its volume was changed by others {MAX_CONFLICTS} times in a row")


async def _write_missing(ports: Ports, found: ObservedVolume, node: str) -> None:
    if found.claim.spec.volume_name or found.is_reserved:
        return
    if found.volume is not None:
        await ports.volumes.set_claim_ref(found.volume, found.claim)
    elif found.claim.selected_node != node:
        await ports.volumes.set_selected_node(found.claim, node)


async def _observe_all(ports: Ports, plan: Plan, check: VolumeCheck) -> list[ObservedVolume] | GiveUp:
    observed = []
    for planned in plan.volumes:
        found = _cached(ports.view, plan, planned, check) or await _fetch(ports, plan, planned, check)
        if isinstance(found, GiveUp):
            return found
        observed.append(found)
    return observed


def _cached(view: View, plan: Plan, planned: PlannedVolume, check: VolumeCheck) -> ObservedVolume | None:
    """Return claim and volume from the cache if it has both and they pass the check."""
    claim = view.volume_claim(planned.key)
    if claim is None:
        return None
    name = claim.spec.volume_name or planned.volume_name
    found = ObservedVolume(planned, claim, view.volume(name))
    return None if (name and found.volume is None) or check(found, plan, view) else found


async def _fetch(ports: Ports, plan: Plan, planned: PlannedVolume, check: VolumeCheck) -> ObservedVolume | GiveUp:
    claim = await _or_none(ports.volumes.get_claim(planned.key))
    if claim is None:
        return GiveUp(f'persistentvolumeclaim "{planned.key.name}" not found')
    name = claim.spec.volume_name or planned.volume_name
    found = ObservedVolume(planned, claim, await _or_none(ports.volumes.get_volume(name)) if name else None)
    return check(found, plan, ports.view) or found


async def _or_none(read: Awaitable[T]) -> T | None:
    try:
        return await read
    except MissingError:
        return None
