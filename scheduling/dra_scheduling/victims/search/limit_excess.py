"""How far a job would exceed the limits of its queue and its ancestors, once some units are gone.

Bounds count only the room on nodes. In a department at its limit, another department's pods make room that the job may
not use, unless as much of its own department's work goes too.
"""

from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.charges.queue_limits import OVER_LIMIT, Ceiling
from dra_scheduling.cluster import Cluster
from dra_scheduling.victims.eviction_units import Unit, occupants_of
from dra_scheduling.victims.preemptor import Preemptor


class LimitExcess(NamedTuple):
    """One limit that is in the job's way, and the `least` that the job takes of it."""

    cluster: Cluster
    ceiling: Ceiling
    least: int

    def counts(self, unit: Unit) -> bool:
        """Whether the unit's queue is below the limit."""
        return self.ceiling.queue in self.cluster.queues.path(unit.job.queue)

    def without(self, units: Iterable[Unit]) -> int:
        """Return what still has to be freed once these units, and the pods that leave anyway, are gone."""
        ceiling = self.cluster.limits.without(self.ceiling, [one.pod for one in occupants_of(units)])
        return max(ceiling.used + self.least - ceiling.bound, 0)


def limit_excesses(cluster: Cluster, job: Preemptor) -> list[LimitExcess]:
    """Return the limits that the job exceeds on any devices, that of its own queue first."""
    if not job.is_over_limit or cluster.limits.is_waived:
        return []
    least = cluster.charges.least_demand(job.needed_pods)
    ceilings = (one for one in cluster.limits.ceilings(job.pods[0], least) if one.reason == OVER_LIMIT)
    return [LimitExcess(cluster, one, least[one.resource]) for one in ceilings if one.is_exceeded_by(least)]
