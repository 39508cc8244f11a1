"""Asks the API server whether the pod of a promise could be bound, before anybody is evicted for it."""

from collections.abc import Sequence

from dra_binder.outcomes import GiveUp, Stop, stop_after
from dra_binder.plan import Plan, make_plan, special_claim, special_names
from dra_binder.ports import CLAIM_QUOTA, Ports
from dra_binder.prechecks import special_claims
from dra_kube.errors import ApiError, ConflictError
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

IN_VAIN = "nobody is evicted, since the pod could not be bound afterwards"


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
        return GiveUp(f"{IN_VAIN}: {stop.reason}") if isinstance(stop, GiveUp) else stop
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
    return GiveUp(f"{IN_VAIN}: it takes {needed} of {CLAIM_QUOTA}, and a ResourceQuota leaves {max(left, 0)}")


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
