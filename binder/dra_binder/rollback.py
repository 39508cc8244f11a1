"""Rolls a bind back from the state of the API server alone, so that it also works after a crash.

An undo can arrive late, so each of its writes names the claim's resourceVersion. A bind that finds its claim already
reserved first changes the annotation `dra-scheduler.dev/last-decision`, on every attempt, which makes such a write
fail. If a Binding got no answer, or the last replica's Lease expired, the undo first writes to the pod, which revokes
it.
"""

from collections.abc import Iterable

import msgspec

from dra_binder.claim_locks import ClaimLocks
from dra_binder.claim_queries import consumer_keys, is_reserved_for, released
from dra_binder.plan import special_names
from dra_binder.ports import Claims, Ports, View
from dra_kube.errors import ConflictError, MissingError, or_none
from dra_scheduling.model.claims import CLAIM_FINALIZER, AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import FAILED, BindGang, BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.claim_releases import ClaimRelease
from dra_scheduling.model.pods import Pod, claim_keys

MAX_CONFLICTS = 5


class Leftover(msgspec.Struct, frozen=True, kw_only=True):
    """The claims that may hold devices for an unbound pod: extended resource claims of its own, and others."""

    pod: ObjectKey
    uid: str
    special: frozenset[ObjectKey]
    regular: frozenset[ObjectKey]


def leftover_of(request: BindRequest, pod: Pod | None, view: View) -> Leftover:
    """Return the claims to look at: those that the cache shows, and those that may have been written since."""
    key, uid = request.pod_key, request.pod_uid
    # By name too: a malformed request may have the UID of another pod, which runs.
    shown = tuple(claim for claim in view.claims_of_pod(uid) if (key, uid) in consumer_keys(claim))
    special = {claim.key for claim in shown if claim.is_special_claim_of(key.name, uid)}
    regular = {claim.key for claim in shown}
    in_status = ""
    if pod is not None:
        referred = set(claim_keys(pod).values())
        special -= referred
        regular |= referred
        status = pod.status.extended_resource_claim_status
        in_status = status.resource_claim_name if status else ""
    if request.spec.extended_resource_claim_allocation is not None:
        special |= {ObjectKey(key.namespace, name) for name in special_names(key.name, uid, in_status)}
    return Leftover(pod=key, uid=uid, special=frozenset(special), regular=frozenset(regular))


async def release(
    claims: Claims, turns: ClaimLocks, leftover: Leftover, ours: Iterable[AllocationResult] | None
) -> None:
    """Delete the pod's special claims and take the pod out of the others.

    A claim that nobody else consumes loses its allocation too if that is one of `ours` (None: whatever it is). Nothing
    is written to claims that hold nothing of the pod. Raises `ApiError`; to be repeated then.
    """
    allocations = None if ours is None else tuple(ours)
    for key in sorted(leftover.special | leftover.regular):
        async with turns.at(key):
            await _release(claims, key, leftover, allocations)


async def release_group_claims(ports: Ports, turns: ClaimLocks, request: BindRequest, aborted: BindGang | None) -> None:
    """Take the PodGroup out of its claims that no other pod uses or is about to use. Raises `ApiError`.

    The members of an `aborted` gang will not use them.
    """
    group = request.spec.group_claims
    if group is None or request.spec.promise is not None:
        return
    for name in group.claims:
        key = ObjectKey(request.metadata.namespace, name)
        async with turns.at(key):
            claim = await find_claim(ports.claims, key)
            if claim is None or not is_reserved_for(claim, group.uid):
                continue
            if not any(_needs_claims(pod, request.pod_uid, aborted, ports.view) for pod in ports.view.pods_using(key)):
                await ports.claims.replace_status(claim, released(claim, group.uid, None))


async def release_as_asked(claims: Claims, view: View, turns: ClaimLocks, asked: ClaimRelease) -> bool:
    """Carry out the scheduler's request; return False while a member seems to need the claim. Raises `ApiError`."""
    async with turns.at(asked.claim):
        claim = await find_claim(claims, asked.claim)
        if claim is None or claim.metadata.resource_version != asked.version:
            return True
        names = {user.name for user in claim.status.reserved_for if user.is_group and user.uid == asked.group_uid}
        members = (pod for pod in view.pods_using(claim.key) if pod.spec.scheduling_group.pod_group_name in names)
        if any(_needs_claims(pod, None, None, view) for pod in members if not pod.is_finished):
            return False
        if names:
            await claims.replace_status(claim, released(claim, asked.group_uid, None))
        return True


def _needs_claims(pod: Pod, undone_uid: str | None, aborted: BindGang | None, view: View) -> bool:
    if pod.spec.node_name:
        return True
    request = view.bind_request(pod.key)
    if request is None or request.phase == FAILED or request.pod_uid == undone_uid:
        return False
    return aborted is None or request.spec.gang != aborted


async def discard(claims: Claims, claim: ResourceClaim) -> None:
    """Delete the special claim of an unbound pod; it is gone afterwards unless somebody else's finalizer holds it.

    Deleted first and freed of its finalizer last: nobody can reserve a claim that is being deleted, and after a crash
    in between the claim itself says what is left to do.
    """
    for turns_left in reversed(range(MAX_CONFLICTS)):
        try:
            held = claim if claim.metadata.is_deleting else await claims.delete(claim)
            if held is not None and CLAIM_FINALIZER in held.metadata.finalizers:
                others = tuple(finalizer for finalizer in held.metadata.finalizers if finalizer != CLAIM_FINALIZER)
                await claims.replace_finalizers(held, others)
        except MissingError:
            return
        except ConflictError:
            if not turns_left:
                raise
            found = await find_claim(claims, claim.key)
            if found is None or found.metadata.uid != claim.metadata.uid:
                return
            claim = found
        else:
            return


async def _release(
    claims: Claims, key: ObjectKey, leftover: Leftover, ours: tuple[AllocationResult, ...] | None
) -> None:
    for turns_left in reversed(range(MAX_CONFLICTS)):
        claim = await find_claim(claims, key)
        if claim is None:
            return
        try:
            if key in leftover.special and claim.is_special_claim_of(leftover.pod.name, leftover.uid):
                await discard(claims, claim)
            elif is_reserved_for(claim, leftover.uid):
                await claims.replace_status(claim, released(claim, leftover.uid, ours))
        except MissingError:
            return
        except ConflictError:
            if not turns_left:
                raise
        else:
            return


async def find_claim(claims: Claims, key: ObjectKey) -> ResourceClaim | None:
    """Return the claim as the server holds it now, None if there is none."""
    return await or_none(claims.get(key))
