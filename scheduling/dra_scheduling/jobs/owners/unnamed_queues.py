"""The queue of a pod for which no label of its own, no owner and no group names one.

Only a waiting pod reads its namespace's label, so no edit of the label reaches a running one, even after a restart.
Nor does a guest read it: admission has set its terms, and marks no new pod of such a namespace as a guest.
"""

from collections.abc import Callable

from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod


def unnamed_queue(pod: Pod, lineage: Lineage) -> str:
    """Return the queue that a bound pod was bound in, and for any other the `offered_queue`."""
    return (kept_queue(pod) or DEFAULT_QUEUE) if pod.spec.node_name else offered_queue(pod, lineage)


def holds_group(pod: Pod, reads_project: Callable[[str], bool]) -> bool:
    """Whether a group that names no queue has the `unnamed_queue` of this member, since it runs there.

    A pod that was created on a node with a queue label was never in the default queue, so it takes no group there.
    """
    if not pod.spec.node_name or kept_queue(pod):
        return bool(pod.spec.node_name)
    return not OwnerTerms.of(pod.metadata).queue_name(reads_project=reads_project(pod.metadata.namespace))


def offered_queue(pod: Pod, lineage: Lineage) -> str:
    """Return the queue that the pod would get if it were waiting: its namespace's, or else the default one."""
    return lineage.namespace_queue if lineage.namespace_queue and not is_guest(pod) else DEFAULT_QUEUE
