"""The queues that bound pods keep when their owners are deleted, orphan them or get another label."""

from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod


class KeptQueues:
    """A pod that this scheduler bound says so itself. For any other, the queue is remembered once it would change."""

    def __init__(self) -> None:
        self.remembered: dict[str, str] = {}
        """By pod UID."""

    def of(self, pod: Pod) -> str:
        """Return the queue that the pod keeps, empty if its labels and owners decide."""
        if not pod.spec.node_name:
            return ""
        return kept_queue(pod) or self.remembered.get(pod.metadata.uid, "")

    def keep(self, pod: Pod, queue: str) -> None:
        """Let a bound pod keep this queue, unless it keeps one already."""
        if pod.spec.node_name and not self.of(pod):
            self.remembered[pod.metadata.uid] = queue

    def forget(self, pod: Pod) -> None:
        """Forget a pod that is gone."""
        self.remembered.pop(pod.metadata.uid, None)
