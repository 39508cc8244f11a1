"""What the scheduler wrote on objects: the answer for a user who may not read all that it decided from."""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.status.group_status import PENDING, SCHEDULED
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.queues import QueueStatus
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, Amounts
from dra_scheduling.queues.queue_spec import guaranteed
from dra_scheduling.queues.queue_status import QueueFigures
from dra_scheduling.queues.queue_tree import QueueTree
from kube_cel.quantity import Quantity


def written_reason(pods: Iterable[Pod]) -> PodCondition | None:
    """Return the first condition among these pods that says why one is not scheduled."""
    conditions = (one for pod in pods for one in pod.status.conditions)
    return next((one for one in conditions if one.type == "PodScheduled" and one.status == "False"), None)


def written_state(cluster: Cluster, job: Job) -> Condition:
    """Return the group's condition `Scheduled`, or else that of a pod of it that waits."""
    for one in cluster.jobs.groups[job.key].status.conditions:
        if one.type.endswith(SCHEDULED) and not one.is_true:
            return one
    reason = written_reason(filter(cluster.is_pending, cluster.jobs.members(job)))
    if reason is None:
        return Condition(SCHEDULED, "False", PENDING, "no decision yet")
    return Condition(SCHEDULED, "False", reason.reason, reason.message)


def written_figures(tree: QueueTree, computed: QueueFigures, status: QueueStatus) -> QueueFigures:
    """Return the figures with the amounts of the queue's status, which count the pods of all namespaces."""
    terms = tree.stated_terms(computed.name)
    names = dict.fromkeys((*BUILT_IN_RESOURCES, *computed.deserved, *status.allocated, *status.requested))

    def amounts(written: dict[str, Quantity]) -> Amounts:
        return {name: written[name].nano if name in written else 0 for name in names}

    return replace(
        computed,
        deserved={name: guaranteed(terms.allowance(name)) for name in names},
        limit={name: terms.allowance(name).limit for name in names},
        fair_share=amounts(status.fair_share),
        allocated=amounts(status.allocated),
        non_preemptible=amounts(status.allocated_non_preemptible),
        requested=amounts(status.requested),
        # They depend on the DeviceClasses; the status has them in its condition.
        warnings=(),
    )
