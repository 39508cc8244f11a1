"""Binding conditions (KEP-5007): whether drivers have got the devices of claims ready for their pod.

A driver says so in `status.devices` of the claim. What cannot be got ready, or not in time, is given back.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import datetime

import msgspec

from dra_binder.claim_queries import has_binding_conditions, is_reserved_for, is_same_allocation
from dra_binder.outcomes import GiveUp
from dra_binder.ports import View, WaitCause
from dra_scheduling.model.claims import (
    DeviceCondition,
    DeviceRequestAllocationResult,
    ResourceClaim,
    ResourceClaimConsumerReference,
)
from dra_scheduling.model.crds.bind_faults import DEVICE_TIMEOUT, NOT_MADE_READY

TRUE = "True"
MOST_NAMED = 3
# Allocations are timed to the second.
SHORTEST_WAIT = 1.0


class NotReady(msgspec.Struct, frozen=True):
    """The bind has to wait; `seconds` from now the first claim runs out of time, None where none ever does."""

    reason: str
    seconds: float | None
    cause: WaitCause = WaitCause.DEVICES


def combine(devices: NotReady | GiveUp | None, volumes: NotReady | GiveUp | None) -> NotReady | GiveUp | None:
    """Return the readiness of devices and volumes together: a failure of either, else the wait for both."""
    if devices is None or volumes is None:
        return devices or volumes
    reason = f"{devices.reason}; {volumes.reason}"
    if isinstance(devices, GiveUp):
        return GiveUp(reason, devices.spoiled, volumes.overdue) if isinstance(volumes, GiveUp) else devices
    if isinstance(volumes, GiveUp):
        return volumes
    return NotReady(reason, min(filter(None, (devices.seconds, volumes.seconds)), default=None))


def latest(
    written: Iterable[ResourceClaim], view: View, consumer_of: Callable[[ResourceClaim], ResourceClaimConsumerReference]
) -> tuple[ResourceClaim, ...] | GiveUp:
    """Return the claims as the cache has them by now, unless the pod has lost one of them."""
    claims: list[ResourceClaim] = []
    for claim in written:
        if view.progress() < int(claim.metadata.resource_version):
            claims.append(claim)
            continue
        shown = view.claim(claim.key)
        if shown is None or _is_lost(claim, shown, consumer_of(claim).uid):
            return GiveUp(f"claim {claim.key} has been taken away from the pod")
        claims.append(shown)
    return tuple(claims)


def check_readiness(claims: Iterable[ResourceClaim], now: str, timeout: float) -> NotReady | GiveUp | None:
    """Return None if all devices are ready, else what is waited for or has failed.

    `now` is RFC 3339 text; a claim has `timeout` seconds from its allocation, whoever waits for it since when.
    """
    waits: list[str] = []
    seconds: list[float] = []
    for claim in claims:
        allocation = claim.status.allocation
        if allocation is None or not has_binding_conditions(allocation):
            continue
        if failure := next(_failures(claim), None):
            return GiveUp(failure, spoiled=(allocation,))
        missing = tuple(_missing(claim))
        if not missing:
            continue
        if allocation.allocation_timestamp:
            left = timeout - seconds_between(allocation.allocation_timestamp, now)
            if left <= 0:
                reason = f"{DEVICE_TIMEOUT}: not ready {timeout:g} s after the allocation: {in_short(missing)}"
                return GiveUp(reason, spoiled=(allocation,))
            seconds.append(max(left, SHORTEST_WAIT))
        waits += missing
    return NotReady(f"waiting for {in_short(waits)}", min(seconds, default=None)) if waits else None


def _is_lost(written: ResourceClaim, shown: ResourceClaim, uid: str) -> bool:
    return (
        shown.metadata.uid != written.metadata.uid
        or shown.metadata.is_deleting
        or not is_reserved_for(shown, uid)
        or not is_same_allocation(shown.status.allocation, written.status.allocation)
    )


def _failures(claim: ResourceClaim) -> Iterator[str]:
    for result in _conditional(claim):
        for condition in _conditions(claim, result).values():
            if condition.type in result.binding_failure_conditions and condition.status == TRUE:
                reported = ": ".join(filter(None, (condition.type, condition.reason, condition.message)))
                yield f"device {result.device_id} of claim {claim.key} {NOT_MADE_READY}: {reported}"


def _missing(claim: ResourceClaim) -> Iterator[str]:
    for result in _conditional(claim):
        met = {name for name, condition in _conditions(claim, result).items() if condition.status == TRUE}
        names = [name for name in result.binding_conditions if name not in met]
        if names:
            word = "condition" if len(names) == 1 else "conditions"
            yield f"device {result.device_id} of claim {claim.key}: {word} {', '.join(names)}"


def _conditional(claim: ResourceClaim) -> Iterator[DeviceRequestAllocationResult]:
    allocation = claim.status.allocation
    return (result for result in (allocation.devices.results if allocation else ()) if result.binding_conditions)


def _conditions(claim: ResourceClaim, result: DeviceRequestAllocationResult) -> dict[str, DeviceCondition]:
    """Return what the driver says of the device, or of this share of it."""
    return {
        condition.type: condition
        for status in claim.status.devices
        if status.device_id == result.device_id and status.share_id in {None, result.share_id}
        for condition in status.conditions
    }


def in_short(lines: Sequence[str]) -> str:
    """Return the first few lines as one, with the number of the others."""
    rest = len(lines) - MOST_NAMED
    return "; ".join(lines[:MOST_NAMED]) + (f"; and {rest} more" if rest > 0 else "")


def seconds_between(start: str, end: str) -> float:
    """Return the seconds from one RFC 3339 time to another."""
    return (datetime.fromisoformat(end) - datetime.fromisoformat(start)).total_seconds()
