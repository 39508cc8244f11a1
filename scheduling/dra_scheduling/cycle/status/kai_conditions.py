"""Why a group waits, in the form that tools for KAI read: `status.schedulingConditions`."""

from collections.abc import Sequence

from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.podgroups import QueueDetails, ReasonDetails, SchedulingCondition, SchedulingReason
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_status import figures_of, quantities
from dra_scheduling.state.assignments import PreemptionDelay

KAI_REASONS = frozenset({OVER_QUOTA, OVER_LIMIT, "QueueDoesNotExist"})


def reason_details(cluster: Cluster, job: Job, why: PodCondition, pending: Sequence[Pod]) -> ReasonDetails | None:
    """Return the figures of the queue whose limit or quota holds the job back, which may be an ancestor of its own."""
    queues = {one.queue for one in why.reasons} if why.reasons and why.reasons[0].queue else ()
    name = next((one for one in cluster.queues.path(job.queue) if one in queues), None) if queues else None
    if name is None:
        return None
    figures = figures_of(cluster.shares.current(), name, (), {})
    asked = quantities(cluster.charges.demand(pending[: job.root.lacking(cluster.jobs.counts(job)) or 1]))
    return ReasonDetails(
        QueueDetails(
            name=name,
            queue_requested_resources=quantities(figures.requested),
            queue_deserved_resources=quantities(figures.deserved),
            queue_allocated_resources=quantities(figures.allocated),
            queue_allocated_non_preemptible_resources=quantities(figures.non_preemptible),
            queue_resource_limits=quantities(figures.limit),
            pod_group_requested_resources=asked,
            pod_group_requested_non_preemptible_resources={} if job.is_preemptible else asked,
        )
    )


def scheduling_condition(
    why: Condition,
    details: ReasonDetails | None,
    before: Sequence[SchedulingCondition],
    delay: PreemptionDelay | None = None,
) -> SchedulingCondition:
    """Return the condition of a group that waits, given its condition `Scheduled`."""
    # The figures stay with their message. Or each new pod of a queue would rewrite all groups that wait in it.
    written = (one.details for old in before for one in old.reasons if one.details and one.message == why.message)
    reason = why.reason if why.reason in KAI_REASONS else "PodSchedulingErrors"
    delayed = () if delay is None else (SchedulingReason("PreemptionDelayNotElapsed", str(delay)),)
    return SchedulingCondition(
        type="UnschedulableOnNodePool",
        status="True",
        node_pool="default",
        reasons=(SchedulingReason(reason, why.message, next(written, details)), *delayed),
        last_transition_time=why.last_transition_time,
    )
