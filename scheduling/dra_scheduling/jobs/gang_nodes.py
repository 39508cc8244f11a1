"""New nodes that are held for gangs whose other nodes are not ready yet."""

from collections.abc import Mapping
from typing import NamedTuple

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.node_state import DAEMON_SET


class NodeHold(NamedTuple):
    """The gang that a node is held for, and the UIDs of all pods that were planned onto the node."""

    gang: JobKey
    priority: int
    nominees: frozenset[str]


class GangNodes:
    """The holds by node. The loop derives them from the NodeClaims before it decides."""

    def __init__(self, jobs: JobIndex, changes: ChangeLog) -> None:
        self._jobs, self._changes = jobs, changes
        self.holds: Mapping[str, NodeHold] = {}

    def update(self, holds: Mapping[str, NodeHold]) -> ClusterEvent:
        """Replace the holds; return whom that could help."""
        before, self.holds = self.holds, holds
        changed = [node for node in sorted({*before, *holds}) if before.get(node) != holds.get(node)]
        for node in changed:
            self._changes.changed(node)
        return ClusterEvent.NODE if any(node in before for node in changed) else ClusterEvent.NOTHING

    def open_to(self, pod: Pod) -> list[str] | None:
        """Return the held nodes that the pod may use, sorted; None if no node is closed to it."""
        if not self.holds or ((owner := pod.metadata.controller) is not None and owner.kind == DAEMON_SET):
            return None
        job = self._jobs.job_of(pod)
        allowed = sorted(
            node
            for node, hold in self.holds.items()
            if job.key == hold.gang or job.priority > hold.priority or pod.metadata.uid in hold.nominees
        )
        return None if len(allowed) == len(self.holds) else allowed
