"""The queues that bound pods keep when their owners are deleted, orphan them or get another label."""

from dra_scheduling.jobs.members.membership import GroupSource, Membership, group_key
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.jobs.owners.unnamed_queues import offered_queue
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod


class KeptQueues:
    """The kept queues. A pod that this scheduler bound carries its own; any other's is noted once it would change."""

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
        if pod.spec.node_name and not (self.of(pod) or is_guest(pod)):
            self.remembered[pod.metadata.uid] = queue

    def regrouped(self, pod: Pod, lineage: Lineage, membership: Membership) -> Membership:
        """Return the pod's membership, which parts the pods of a relabelled owner or namespace from its new ones."""
        kept = self.of(pod) if is_loose(membership) else ""
        if not kept or kept == (lineage.queue_named(pod.metadata) or offered_queue(pod, lineage)):
            return membership
        return membership._replace(job=group_key(pod.metadata.namespace, membership.owner, kept))

    def forget(self, pod: Pod) -> None:
        """Forget a pod that is gone."""
        self.remembered.pop(pod.metadata.uid, None)


def is_loose(membership: Membership) -> bool:
    """Whether the pods of the group only share an owner."""
    return membership.source is GroupSource.MEMORY and not membership.place.gang
