"""Applies `QueueAccess` to a cluster: follows its changes, and lets no running pod enter a queue that is closed to it.

Pods that already run in such a queue stay there. Only a scheduler that sees a pod enter can tell it from those, so
the refusal of an edit or of a pod that is created on a node lasts as long as the process.
"""

from collections.abc import Callable, Collection

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.kept_queue import kept_queue, with_kept_queue
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.state.stored_holds import StoredHolds


class QueueGate:
    """The intake of all that decides who may use a queue. Each method returns what kind of pending pods it can help."""

    def __init__(self, jobs: JobIndex, placements: Commitments, charges: ClusterCharges, holds: StoredHolds) -> None:
        self._jobs, self._access, self._placements = jobs, jobs.access, placements
        self._charges, self._holds = charges, holds

    def share(self, queues: Collection[str]) -> ClusterEvent:
        """Take over which queues are open to all namespaces."""
        self._access.shared = queues
        return self._revise()

    def set_namespace(self, name: str, namespace: Namespace | None) -> ClusterEvent:
        """Take over a namespace, or with None forget it."""
        return self._revise() if self._access.set_namespace(name, namespace) else ClusterEvent.NOTHING

    def set_queue(self, name: str, queue: Queue | None) -> ClusterEvent:
        """Take over a Queue, or with None forget it."""
        return self._revise() if self._access.set_queue(name, queue) else ClusterEvent.NOTHING

    def apply_bound(self, pod: Pod, apply: Callable[[Pod], ClusterEvent]) -> ClusterEvent:
        """Apply a pod of ours that has a node. If it would enter a closed queue, it is taken to keep its former one."""
        former, change = self._former_queue(pod), apply(pod)
        if former and self._jobs.job_of(pod).queue != former and self._jobs.access_refusal(pod):
            change |= apply(with_kept_queue(pod, former))
        return change

    def _former_queue(self, pod: Pod) -> str:
        """Return the queue that the pod had, or would have without naming one; nothing if it cannot have left that."""
        before, meta = self._placements.pods.get(pod.key), pod.metadata
        if before is None or before.metadata.uid != meta.uid:
            # The leader has seen each pod wait that it has bound.
            return (self._jobs.namespace_queue(meta.namespace) or DEFAULT_QUEUE) if self._holds.is_writing else ""
        if before.spec.node_name:
            old = before.metadata
            is_same = (old.labels, old.annotations) == (meta.labels, meta.annotations)
            is_trusted = is_same and old.owner_references == meta.owner_references
        else:
            # The annotation has come with the Binding.
            is_trusted = kept_queue(pod) != kept_queue(before)
        return "" if is_trusted else self._jobs.job_of(before).charged_queue or DEFAULT_QUEUE

    def _revise(self) -> ClusterEvent:
        if (were_closed := self._access.revise()) is None:
            return ClusterEvent.NOTHING
        jobs = self._jobs
        jobs.follow_access()
        self._charges.touch_claims()
        asked = {
            key: (jobs.job_of(pod).charged_queue, key.namespace)
            for key, pod in self._placements.unbound.items()
            if jobs.is_ours(pod)
        }
        jobs.retime([key for key, one in asked.items() if self._access.is_closed(*one) != (one in were_closed)])
        return ClusterEvent.QUEUES
