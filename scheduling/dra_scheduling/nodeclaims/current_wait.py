"""What a NodeClaim waits for at the moment, and from when on that is too long: for the alert and the doctor."""

from typing import NamedTuple

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster.karpenter_initialization import awaited_resources
from dra_scheduling.inventory.delegation import is_delegated
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions import DRAINED, INITIALIZED, LAUNCHED, REGISTERED, is_own
from dra_scheduling.nodeclaims.decision_annotations import handover_of
from dra_scheduling.nodeclaims.handover import removal_deadline
from dra_scheduling.nodeclaims.initialization import first_unmet
from dra_scheduling.nodeclaims.karpenter_nodeclaims import REBOOTING, karpenter_unmet
from dra_scheduling.nodeclaims.lifecycle import REVIEW_SECONDS, NodeClaimSituation
from dra_scheduling.waits import OVERDUE_SECONDS, WaitKind


class CurrentWait(NamedTuple):
    """A wait, with its end in seconds since 1970, and what is known of its cause."""

    awaited: WaitKind
    end: float
    cause: str = ""


def overdue_wait(at: NodeClaimSituation) -> CurrentWait | None:
    """Return the NodeClaim's wait if it should have ended, and whoever ends it has had the time to."""
    found = _current_wait(at)
    return found if found is not None and at.is_over(found.end + REVIEW_SECONDS) else None


def _current_wait(at: NodeClaimSituation) -> CurrentWait | None:
    claim, created = at.claim, seconds_of(at.claim.metadata.creation_timestamp)
    if claim.metadata.is_deleting:
        # A drain may rightly take as long as a job.
        since = max(seconds_of(claim.metadata.deletion_timestamp), seconds_of(claim.since(DRAINED)))
        is_drained = claim.holds(DRAINED) or not at.nodes
        return CurrentWait(WaitKind.MACHINE_DELETION, since + OVERDUE_SECONDS) if is_drained else None
    if (record := handover_of(claim)) is not None:
        return CurrentWait(WaitKind.REMOVAL, removal_deadline(record).time)
    if claim.holds(INITIALIZED) or claim.holds(REBOOTING):
        return None
    if claim.holds(REGISTERED):
        return _of_node(at, at.nodes[0]) if at.nodes else None
    if claim.holds(LAUNCHED):
        begun = max(created, seconds_of(claim.since(LAUNCHED)))
        return CurrentWait(WaitKind.REGISTRATION, begun + at.deadlines.registration)
    return CurrentWait(WaitKind.LAUNCH, created + at.launch_seconds)


def _of_node(at: NodeClaimSituation, node: Node) -> CurrentWait | None:
    claim = at.claim
    unmet = first_unmet(claim, node, at.drivers, at.slices) if is_own(claim) else karpenter_unmet(at, node)
    if unmet is not None:
        awaited = unmet.awaited if is_own(claim) or is_delegated(claim) else WaitKind.KARPENTERS_NODE
        return CurrentWait(awaited, at.deadlines.of_setup(claim, node, awaited).time, unmet.message)
    if awaited_resources(claim, node):
        # DRA serves them, so pods can run.
        return None
    return CurrentWait(WaitKind.INITIALIZED_CONDITION, seconds_of(claim.since(REGISTERED)) + OVERDUE_SECONDS)
