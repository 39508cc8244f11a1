"""New nodes that are held for gangs whose other nodes are not ready yet."""

from collections.abc import Mapping
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.crds.holds import FRESH_NODE, GANG_NODE, Beneficiary, Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.hold_book import HoldBook
from dra_scheduling.state.node_state import DAEMON_SET

REPLACED = "NodeClaim"
"""The kind of a beneficiary that is no gang, but the pods of the NodeClaim that the node replaces."""


class NodeHold(NamedTuple):
    """The gang that a node is held for, and the UIDs of all pods that were planned onto the node."""

    gang: JobKey
    priority: int
    nominees: frozenset[str]


class GangNodes:
    """The holds of whole nodes. The loop derives those of gangs from the NodeClaims before it decides."""

    def __init__(self, jobs: JobIndex, changes: ChangeLog, book: HoldBook | None = None) -> None:
        self._jobs = jobs
        self._book = HoldBook(changes.journal) if book is None else book

    @property
    def holds(self) -> Mapping[str, NodeHold]:
        """The holds by node."""
        return {
            one.node: NodeHold(JobKey(*one.beneficiary), (one.passing_priority or 0) - 1, one.passing_pods)
            for one in self._book.of_kind(GANG_NODE)
        }

    def on(self, node: str) -> Hold | None:
        """Return the hold of a whole node."""
        return next((one for one in self._book.on(node) if one.is_whole_node), None)

    def update(self, holds: Mapping[str, NodeHold]) -> ClusterEvent:
        """Replace the holds; return whom that could help."""
        before = self.holds
        changed = [node for node in sorted({*before, *holds}) if before.get(node) != holds.get(node)]
        self._book.end(*(_hold_of(node, before[node]) for node in changed if node in before))
        self._book.put(*(_hold_of(node, holds[node]) for node in changed if node in holds))
        return self._book.take_freed() if changed else ClusterEvent.NOTHING

    def open_to(self, pod: Pod) -> list[str] | None:
        """Return the held nodes that the pod may use, sorted; None if no node is closed to it."""
        holds = self._book.of_kind(GANG_NODE) + self._book.of_kind(FRESH_NODE)
        if not holds or ((owner := pod.metadata.controller) is not None and owner.kind == DAEMON_SET):
            return None
        job = self._jobs.job_of(pod)
        allowed = sorted(hold.node for hold in holds if hold.lets_pass(job.key, job.priority, pod.metadata.uid))
        return None if len(allowed) == len(holds) else allowed


def fresh_node_hold(node: str, hold: NodeHold, until: float) -> Hold:
    """Return the hold of a node that another program has launched."""
    return replace(_hold_of(node, hold), kind=FRESH_NODE, until=until)


def _hold_of(node: str, hold: NodeHold) -> Hold:
    reason = f"for {hold.gang} until its other nodes are ready"
    if hold.gang.kind == REPLACED:
        reason = f"until NodeClaim {hold.gang.name} is deleted, because its NodePool is over its limits"
    return Hold(
        kind=GANG_NODE,
        id=node,
        node=node,
        reason=reason,
        beneficiary=Beneficiary(*hold.gang),
        is_whole_node=True,
        passing_priority=hold.priority + 1,
        passing_pods=hold.nominees,
    )
