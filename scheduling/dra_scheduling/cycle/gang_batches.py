"""Keeps gangs whole in the batches of the provisioner."""

from collections.abc import Mapping

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.plan_batch import PlanBatch, PlanRefused
from dra_scheduling.provisioning.waiting_gangs import gangs_of, pending_members
from dra_scheduling.state.assignments import Unschedulable


def with_whole_gangs(
    cluster: Cluster,
    batch: PlanBatch,
    taken: Mapping[str, PlanRefused | None],
    not_before: Mapping[str, float],
    now: float,
) -> tuple[str, ...]:
    """Return the UIDs of the taken pods and of all pending members of their gangs.

    A gang goes back into the batch as a whole while one member must not be planned: its node has only just come up, or
    its launch is backed off.
    """
    uids = dict.fromkeys(taken)
    for job in gangs_of(cluster, (one.pod for one in taken.values() if one is not None)):
        members = [pod.metadata.uid for pod in pending_members(cluster, job)]
        until = max((not_before.get(uid, 0.0) for uid in members), default=0.0)
        for uid in members:
            if until <= now:
                batch.drop(uid)
                uids[uid] = None
            elif isinstance(refused := taken.get(uid), Unschedulable):
                batch.postpone(uid, until, refused)
                del uids[uid]
    return tuple(uids)
