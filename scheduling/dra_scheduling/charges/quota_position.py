"""The one answer to "is this waiting job within its queue's quota?", for searches, reservations and reports.

Placeholders go for any higher priority, so they use up no quota when such a job's rights are judged.
"""

from collections.abc import Sequence
from enum import IntEnum
from typing import NamedTuple, Protocol

from dra_scheduling.basics.mappings import plus
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from dra_scheduling.queues.fair_shares import FairShares, ShareTable


class ShareRank(IntEnum):
    """Where a queue would be with a job. As in the order of the queues, the lowest rank comes first."""

    WITHIN_QUOTA = 0
    WITHIN_SHARE = 1
    ABOVE_SHARE = 2


class QuotaPosition(NamedTuple):
    """Where a job with this `demand` takes its queue, which counts as holding `held` without it."""

    rank: ShareRank
    resource: str
    """The first in which it exceeds the quota; empty if there is none."""
    demand: Amounts
    held: Amounts
    quota: Amounts

    @property
    def is_within_quota(self) -> bool:
        """Whether the quota covers the job."""
        return self.rank is ShareRank.WITHIN_QUOTA


class ChargedCluster(Protocol):
    """The parts of a cluster that a position is read from."""

    charges: ClusterCharges
    shares: FairShares


def quota_position(
    cluster: ChargedCluster, job: Job, pods: Sequence[Pod], without: Amounts = NO_AMOUNTS
) -> QuotaPosition:
    """Return the position of the pods that the job needs to start, if its queue also loses what is `without`."""
    gone = plus(own_placeholders(cluster.charges, job.queue, job.priority), without)
    return position_of_demand(cluster.shares.current(), job.queue, cluster.charges.preferred_demand(pods), gone)


def position_of_demand(table: ShareTable, queue: str, demand: Amounts, without: Amounts) -> QuotaPosition:
    """Return the position of a demand that is known already. `without` has to include the `own_placeholders`."""
    leaf = table.tree.leaf(queue)
    held, quota = table.charges.staying(leaf), table.deserved(leaf)
    held = plus(held, without, -1) if without else held
    if not (resource := table.above_share(leaf, demand, quota, held)):
        return QuotaPosition(ShareRank.WITHIN_QUOTA, "", demand, held, quota)
    is_above = table.above_share(leaf, demand, table.entitled(leaf), held)
    return QuotaPosition(ShareRank.ABOVE_SHARE if is_above else ShareRank.WITHIN_SHARE, resource, demand, held, quota)


def own_placeholders(charges: ClusterCharges, queue: str, priority: int) -> Amounts:
    """Return the part of a queue's charges that does not count against its job of this priority."""
    return placeholder_charges(charges, priority).get(queue, NO_AMOUNTS)


def placeholder_charges(charges: ClusterCharges, priority: int) -> dict[str, Amounts]:
    """Return, by queue, the `staying` charges of the placeholders below a priority."""
    placements, jobs = charges.sources.placements, charges.sources.jobs
    if not placements.of_negative_priority:
        return {}
    pods = (placements.pods.get(key) for key in sorted(placements.of_negative_priority))
    placed = (pod for pod in pods if pod and placements.takes_room(pod.metadata.uid))
    lower = [pod for pod in placed if (job := jobs.job_of(pod)).is_placeholder and job.priority < priority]
    return charges.freed_by(lower) if lower else {}
