"""Finds out whether a job would start if its queue's quota had room for it. Nobody is evicted for this.

Within its quota a job may reclaim, and passes the reservations of borrowers. A stream of small jobs of its own queue
can keep it from ever getting there. Stopping them costs their work, so the job's attempt is first made by trial.
"""

from collections.abc import Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings


def node_within_quota(
    occupants: Occupants, pods: Sequence[Pod], ending: Sequence[Pod], settings: EvictionSettings, now: float
) -> tuple[str, int]:
    """Return a node of the job once the `ending` pods of its queue are gone, empty if it gets none; and the steps."""
    cluster = occupants.cluster
    for pod in ending:
        cluster.placements.plans.count_victim(pod.metadata.uid, 1)
    try:
        with cluster.reservations.waived(is_waived=False):
            if (preemptor := waiting_preemptor(cluster, pods)) is None:
                return "", 0
            occupants.refresh(now)
            with cluster.statement() as statement:
                trials = Trials(cluster, statement, preemptor.pods, SearchBudget(steps=settings.steps))
                trials.evict_only(occupants.of(ending))
                placed, steps = trials.place(cluster.nodes), trials.steps
            if not placed and settings.mode is EvictionMode.ON:
                result = find_victims(occupants, preemptor, settings, now)
                placed, steps = result.victims.assignments if result.victims else (), steps + result.steps
            return min((one.node for one in placed), default=""), steps
    finally:
        for pod in ending:
            cluster.placements.plans.count_victim(pod.metadata.uid, -1)
        occupants.refresh()
