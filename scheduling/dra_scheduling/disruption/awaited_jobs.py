"""The jobs that an expired or drifted node waits for, and how long it does."""

from collections.abc import Iterator
from math import inf

from dra_scheduling.basics.times import duration_of, seconds_of
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.inventory.replacements import CLOSED
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Pod
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.nodeclaims.termination import is_tied_to_node


def jobs_on(view: DisruptionView, node: str) -> Iterator[Pod]:
    """Yield the node's pods that may end by themselves, or that nothing would recreate, whoever schedules them."""
    for pod in view.pods_on(node):
        is_job = pod.metadata.controller is None or view.cluster.jobs.lifetime(pod) is not Lifetime.SERVICE
        if is_job and not (pod.is_finished or pod.metadata.is_deleting or is_tied_to_node(pod)):
            yield pod


def has_jobs(view: DisruptionView, claim: NodeClaim) -> bool:
    """Whether any job is on the NodeClaim's node."""
    return next(jobs_on(view, claim.status.node_name), None) is not None


def end_of_wait(view: DisruptionView, claim: NodeClaim, since: float) -> float:
    """Return until when a node waits that began to at that time; infinite without a termination grace period.

    The NodePool's present period counts. An edit of it makes all nodes drift, and is meant for just these.
    """
    pool = view.cluster.inventory.pools.get(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    seconds = duration_of((claim.spec if pool is None else pool.spec.template.spec).termination_grace_period)
    return inf if seconds is None else since + seconds


def closed_since(claim: NodeClaim) -> float:
    """Return since when the NodeClaim says that its node takes no new pods; infinite if it does not."""
    record = record_of(claim, CLOSED)
    return (record is not None and seconds_of(record.since)) or inf


def has_waited_for_drift(view: DisruptionView, claim: NodeClaim, now: float) -> bool:
    """Whether a drifted node has been closed for as long as it waits for its jobs."""
    return now >= end_of_wait(view, claim, closed_since(claim))
