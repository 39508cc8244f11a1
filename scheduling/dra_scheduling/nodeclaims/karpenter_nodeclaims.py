"""NodeClaims that others look after: the gate as a start-up taint, and the end of delegated ones that do not come up.

Their status is Karpenter's, so nothing is written there. A failure follows from the times, and is counted on the
InstanceType before the NodeClaim is deleted.

A NodeClaim that Karpenter deletes while the role `nodeclaims` is down backs off nothing; the next one does. If two
active replicas overlap and each writes a NodeClaim for the same pods, Karpenter launches both, and later removes the
empty node.

Karpenter never removes a node that is not initialized, and counts on its room for ever. So a NodeClaim that it has
planned itself is deleted too, but only after the longest time, and for a pod of ours that it keeps from another node.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.requirements import Requirements
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.karpenter_initialization import awaited_resources
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.inventory.delegation import REQUESTED_RESOURCES, listed_in
from dra_scheduling.inventory.nodepool_templates import required
from dra_scheduling.inventory.replacements import CORDONED
from dra_scheduling.model.conditions import Condition, with_condition
from dra_scheduling.model.crds.instancetypes import FailedOffering, Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import INITIALIZED_LABEL, Node
from dra_scheduling.nodeclaims import launch_failures
from dra_scheduling.nodeclaims.conditions import (
    DRIVERS_TAINT,
    GIVEN_UP,
    INITIALIZED,
    LACKED_DEVICES,
    LAUNCHED,
    REGISTERED,
)
from dra_scheduling.nodeclaims.initialization import (
    Unmet,
    first_unmet,
    gate_reason,
    missing_resource,
    requested_resources,
)
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.nodeclaims.launch_failures import LAUNCH_TIMEOUT, MISSING, REASONS, REGISTRATION_TIMEOUT, TEXTS
from dra_scheduling.nodeclaims.lifecycle import (
    COUNTING_SECONDS,
    NodeClaimSituation,
    SetupDeadline,
    booted_step,
    complete_step,
    gate_begins,
    unfit_step,
)
from dra_scheduling.nodeclaims.served_resources import is_served
from dra_scheduling.nodeclaims.setup_history import SetupHistory
from dra_scheduling.nodeclaims.steps import ChangeNode, ChangeStatus, ChangeType, Delete, Notice, Step, Wait
from dra_scheduling.waits import WaitKind

KARPENTER_REGISTRATION_SECONDS = 900.0
"""So long after its creation Karpenter deletes a NodeClaim without a node."""
RETRY_SECONDS = 60.0
"""So long Karpenter may retry a launch that fails: it provisions nothing else while a NodeClaim is not launched."""
REFUSED = Condition(
    type=LAUNCHED,
    status="False",
    reason="LaunchFailed",
    message="Karpenter deleted the NodeClaim, as it does on insufficient capacity; the NodeClaim's Events say why",
)
REBOOTING = "Rebooting"
"""Karpenter takes the initialization back for a reboot that it has ordered, and has a deadline of its own for that."""
SERVED_BY_DRA = "ServedByDRA"
TRIED_ALONE = ("reserved", "spot")
"""AWS tries one capacity type for each NodeClaim: the first of these that it allows, and else on-demand."""


def gate_step(at: NodeClaimSituation) -> Step:
    """Return what is to be done for the node of somebody else's NodeClaim."""
    if at.claim.metadata.is_deleting or len(at.nodes) != 1:
        return Wait()
    node = at.nodes[0]
    removed = tuple(one for one in node.spec.taints if one.key == DRIVERS_TAINT)
    if not removed:
        return Wait()
    missing = _missing(at, node)
    if missing is None:
        return ChangeNode(name=node.name, uid=node.metadata.uid, removed=removed)
    deadline = gate_begins(at.claim, node) + at.deadlines.gate
    if not at.is_over(deadline):
        return Wait(until=time_of(deadline))
    message = f"{missing.message}: taint {DRIVERS_TAINT} stays on {node.name}"
    return Wait(notices=(Notice(reason=missing.awaited.rule.reason, message=message),))


def delegated_step(at: NodeClaimSituation, allowed: Iterable[InstanceType]) -> Step:
    """Return what is to be done for a NodeClaim that was written for Karpenter to launch.

    `allowed` are the types that are to blame if it is not launched. It may be the last state of one that has gone.
    """
    claim = at.claim
    if not claim.status.provider_id:
        return _unlaunched(at, allowed)
    if not claim.holds(REGISTERED):
        return _unregistered(at)
    if claim.metadata.is_deleting or len(at.nodes) != 1:
        return Wait()
    step = gate_step(at)
    if not isinstance(step, Wait):
        return step
    overdue = _overdue_step(at, at.nodes[0])
    return overdue.then(_outcome(at, at.nodes[0])) if isinstance(overdue, Wait) else overdue


def karpenter_unmet(at: NodeClaimSituation, node: Node) -> Unmet | None:
    """Return the first thing that keeps pods off a node of Karpenter, None where nothing does."""
    if not node.is_being_set_up or at.claim.holds(REBOOTING):
        return None
    unmet = first_unmet(at.claim, node, (), at.slices)
    if unmet is not None and unmet.awaited is WaitKind.DEVICE_PLUGIN:
        # Where DRA serves a resource, Karpenter waits for it although pods can run.
        lacking = (name for name in requested_resources(at.claim) if not is_served(name, node.name, at.slices))
        unmet = missing_resource(lacking, node)
    if unmet is not None:
        return unmet
    return _missing(at, node) if any(one.key == DRIVERS_TAINT for one in node.spec.taints) else None


def stuck_step(at: NodeClaimSituation, history: SetupHistory) -> Step:
    """Return what the deadline means for a registered NodeClaim that Karpenter planned, and note it in the history."""
    claim, node = at.claim, at.nodes[0]
    unmet = karpenter_unmet(at, node)
    if unmet is None:
        if not claim.holds(REBOOTING):
            history.note_success(claim)
        return restored_step(node)
    history.note_lack(at)
    deadline, is_marked = history.deadline(at), GIVEN_UP in node.metadata.annotations
    if not (is_marked or at.is_over(deadline.time)):
        return Wait(until=time_of(deadline.time))
    if is_kept(claim, node) or not (is_marked or at.is_needed()):
        return at.next_review
    if not is_marked:
        history.note_failure(at)
    # Only a cordon tells Karpenter to launch another node, and lets the node's daemons be repaired.
    return given_up_step(at, unmet, deadline, cordons=True)


def _overdue_step(at: NodeClaimSituation, node: Node) -> Step:
    """Return what the deadline means for a registered NodeClaim that was written for Karpenter to launch."""
    unmet = karpenter_unmet(at, node)
    if unmet is None:
        return restored_step(node)
    deadline = at.deadlines.of_setup(at.claim, node, unmet.awaited)
    if not at.is_over(deadline.time):
        return Wait(until=time_of(deadline.time))
    is_marked = GIVEN_UP in node.metadata.annotations
    counted = None if is_marked else at.counted(launch_failures.failure_at(unmet.awaited), deadline.time)
    return counted or given_up_step(at, unmet, deadline, cordons=False)


def given_up_step(at: NodeClaimSituation, unmet: Unmet, deadline: SetupDeadline, *, cordons: bool) -> Step:
    """Delete the NodeClaim, or mark its node while jobs run there."""
    meta = at.nodes[0].metadata
    if not at.has_jobs:
        return Delete(notices=(deadline.notice(unmet.awaited, unmet.message),))
    if GIVEN_UP in meta.annotations:
        return at.next_review
    return ChangeNode(
        name=meta.name,
        uid=meta.uid,
        annotations={GIVEN_UP: CORDONED if cordons else "true"},
        resource_version=meta.resource_version,
        cordons=cordons,
        notices=(deadline.notice(unmet.awaited, unmet.message, is_kept=True),),
    )


def restored_step(node: Node) -> Step:
    """Return the write that takes back the mark of a node that was given up."""
    meta = node.metadata
    if (mark := meta.annotations.get(GIVEN_UP)) is None:
        return Wait()
    return ChangeNode(name=meta.name, uid=meta.uid, annotations={GIVEN_UP: None}, uncordons=mark == CORDONED)


def _missing(at: NodeClaimSituation, node: Node) -> Unmet | None:
    """Return what keeps the gate closed, None if it may open."""
    closed = gate_reason(at.drivers, node.name, at.slices)
    if closed is not None:
        return Unmet(reason=closed.reason, message=closed.message, awaited=WaitKind.DRA_DRIVER)
    return missing_resource(listed_in(at.claim, REQUESTED_RESOURCES), node) if at.deadlines.gate > 0 else None


def _unlaunched(at: NodeClaimSituation, allowed: Iterable[InstanceType]) -> Step:
    meta, answer = at.claim.metadata, launch_failures.launch_answer(at.claim)
    seconds = min(at.deadlines.launch, RETRY_SECONDS) if answer else at.deadlines.launch
    deadline = seconds_of(meta.deletion_timestamp) or seconds_of(meta.creation_timestamp) + seconds
    if not meta.is_deleting and not at.is_over(deadline):
        return Wait(until=time_of(deadline))
    message = f"Karpenter has not launched it within {seconds:g} s{': ' * bool(answer)}{answer}"
    claim = at.claim
    if not answer:
        said = REFUSED if meta.is_deleting else replace(REFUSED, reason=LAUNCH_TIMEOUT, message=message)
        claim = replace(claim, status=replace(claim.status, conditions=with_condition(claim.status.conditions, said)))
    types = () if at.is_over(deadline + COUNTING_SECONDS) else allowed
    counted = next(filter(None, (_sold_out(replace(at, claim=claim), *one) for one in _tried(claim, types))), None)
    return counted or (Wait() if meta.is_deleting else _deleted(LAUNCH_TIMEOUT, message))


def _tried(claim: NodeClaim, types: Iterable[InstanceType]) -> Iterator[tuple[InstanceType, list[FailedOffering]]]:
    """Yield each type with the offerings that the provider is sure to have tried. The next NodeClaim tries the rest."""
    asked = Requirements.of_new_node(*required(claim.spec.requirements))
    zones, kinds = asked.of(ZONE_LABEL), asked.of(CAPACITY_TYPE_LABEL)
    allowed = [
        (value, [one for one in value.spec.offerings if zones.has(one.zone) and kinds.has(one.capacity_type)])
        for value in types
    ]
    # No plan uses an offering that is not available, so its back-off alone would repeat the NodeClaim.
    planned = {one.capacity_type for _, offerings in allowed for one in offerings if one.available}
    first = next((kind for kind in TRIED_ALONE if kind in planned), None)
    for value, offerings in allowed:
        tried = (one for one in offerings if first in {None, one.capacity_type})
        yield value, [FailedOffering(zone=one.zone, capacity_type=one.capacity_type) for one in tried]


def _sold_out(
    at: NodeClaimSituation, instance_type: InstanceType, offerings: Sequence[FailedOffering]
) -> ChangeType | None:
    """Return the back-off of these offerings, of which the provider could launch none."""
    claim = at.claim
    for one in offerings:
        chosen = replace(claim.metadata, labels={ZONE_LABEL: one.zone, CAPACITY_TYPE_LABEL: one.capacity_type})
        step = launch_failures.failed(instance_type, replace(claim, metadata=chosen), Failure.LAUNCH, at.now)
        if step is not None:
            every = tuple(dict.fromkeys((*step.offerings, *offerings)))
            where = launch_failures.in_offerings(every)
            message = f"NodeClaim {claim.name} {TEXTS[Failure.LAUNCH]}{where} until {step.retry_after}"
            return replace(step, offerings=every, notices=(Notice(reason=REASONS[Failure.LAUNCH], message=message),))
    return None


def _unregistered(at: NodeClaimSituation) -> Step:
    meta = at.claim.metadata
    created = seconds_of(meta.creation_timestamp)
    begun = max(created, seconds_of(at.claim.since(LAUNCHED)))
    deadline = begun + at.deadlines.registration
    if meta.is_deleting:
        deleted = seconds_of(meta.deletion_timestamp)
        is_late = deleted >= created + KARPENTER_REGISTRATION_SECONDS
        return (at.counted(Failure.REGISTRATION, deleted) if is_late else None) or Wait()
    if not at.is_over(deadline):
        return Wait(until=time_of(deadline))
    message = f"no node has registered within {at.deadlines.registration:g} s of the launch"
    return at.counted(Failure.REGISTRATION, deadline) or _deleted(REGISTRATION_TIMEOUT, message)


def _deleted(reason: str, message: str) -> Delete:
    return Delete(notices=(Notice(reason=reason, message=message, is_for_pods=True),))


def _outcome(at: NodeClaimSituation, node: Node) -> Step:
    """Return what a node that has come up changes in the failures of its type."""
    if booted := booted_step(at, node):
        return booted
    if not at.claim.holds(INITIALIZED):
        return Wait()
    if at.instance_type is None or _missing(at, node):
        return unfit_step(at, node)
    said = launch_failures.compared(at.drivers, at.expanded, node.name, at.slices)
    has_lacked = LACKED_DEVICES in node.metadata.annotations
    noted = ChangeNode(
        name=node.name, uid=node.metadata.uid, annotations={LACKED_DEVICES: None if has_lacked else "true"}
    )
    if said is not None and said.reason == MISSING:
        counted = at.counted(Failure.DEVICES, seconds_of(at.claim.since(INITIALIZED)))
        is_news = not has_lacked and launch_failures.is_counted(at.instance_type, at.claim, Failure.DEVICES)
        return counted or (noted if is_news else unfit_step(at, node))
    if has_lacked:
        return launch_failures.taken_back(at.instance_type, at.claim) or noted
    # More devices than promised, or other binding conditions, are no failure.
    return complete_step(at, node, said and replace(said, status="True"))


def finishing_step(at: NodeClaimSituation, *, was_used: bool) -> Step | None:
    """Return the next write that initializes an empty node whose extended resource DRA serves; None for other nodes.

    Karpenter never removes a node that is not initialized. Finished earlier, the node would seem to lack the resource:
    Karpenter would launch another one for its pending pods, or try to replace it.

    `was_used` says that a pod has had the resource on it. Otherwise a device plugin may still come, or the rest of a
    gang, so the node is left as it is until the gate's deadline.
    """
    claim, node = at.claim, at.nodes[0]
    said = claim.condition(INITIALIZED)
    if said is not None and said.reason == SERVED_BY_DRA and node.is_being_set_up:
        return ChangeNode(name=node.name, uid=node.metadata.uid, labels={INITIALIZED_LABEL: "true"})
    awaited = awaited_resources(claim, node)
    if not awaited or not at.is_empty:
        return None
    if not was_used:
        if not all(is_served(name, node.name, at.slices) for name in awaited):
            return None
        deadline = gate_begins(claim, node) + at.deadlines.agents
        if not at.is_over(deadline):
            return Wait(until=time_of(deadline))
    message = f"node {node.name} is empty, and has DRA devices instead of {', '.join(awaited)} in allocatable"
    done = Condition(
        type=INITIALIZED, status="True", reason=SERVED_BY_DRA, message=message, last_transition_time=at.now
    )
    return ChangeStatus(
        status=replace(claim.status, conditions=with_condition(claim.status.conditions, done)),
        notices=(Notice(reason=SERVED_BY_DRA, message=message, is_warning=False),),
    )
