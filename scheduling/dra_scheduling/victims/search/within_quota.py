"""Finds out whether a job would start if its queue's quota had room for it. Nobody is evicted for this.

Within its quota a job may reclaim, and passes the reservations of borrowers. A stream of small jobs of its own queue
can keep it from ever getting there. Stopping them costs their work, so the job's attempt is first made by trial.
"""

from collections.abc import Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.gangs.gang_search import PLACEMENT_STEPS
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.with_new_nodes import NodesWithVictims
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings


class QuotaTrial:
    """The trial for one job. `steps` is what it has cost."""

    def __init__(self, occupants: Occupants, settings: EvictionSettings, now: float, *, may_launch: bool) -> None:
        self._occupants, self._cluster, self._settings, self._now = occupants, occupants.cluster, settings, now
        self._budget, self._may_launch, self.steps = SearchBudget(steps=settings.steps), may_launch, 0

    def node_of(self, pods: Sequence[Pod], ending: Sequence[Pod]) -> str:
        """Return a node that the pods get once the `ending` pods of their queue are gone; empty if they get none."""
        cluster, occupants = self._cluster, self._occupants
        for pod in ending:
            cluster.placements.plans.count_victim(pod.metadata.uid, 1)
        try:
            with cluster.reservations.waived(is_waived=False):
                occupants.refresh(self._now)
                job = waiting_preemptor(cluster, pods)
                return min(self._nodes(job, occupants.of(ending)), default="") if job else ""
        finally:
            for pod in ending:
                cluster.placements.plans.count_victim(pod.metadata.uid, -1)
            occupants.refresh()

    def _nodes(self, job: Preemptor, gone: Sequence[Occupant]) -> list[str]:
        with self._cluster.statement() as statement:
            trials = Trials(self._cluster, statement, job.pods, self._budget)
            trials.evict_only(gone)
            placed = trials.place(self._cluster.nodes)
        self.steps += trials.steps
        if placed or self._settings.mode is not EvictionMode.ON:
            return [one.node for one in placed]
        result = find_victims(self._occupants, job, self._settings, self._now)
        self.steps += result.steps
        if result.victims:
            return [one.node for one in result.victims.assignments]
        return self._beside_new_nodes(job, gone) if self._may_launch else []

    def _beside_new_nodes(self, job: Preemptor, gone: Sequence[Occupant]) -> list[str]:
        existing = {pod.metadata.uid: "" for pod in job.pods}
        options = PlanOptions(now=time_of(self._now // 1), budget=self._budget, existing=existing)
        search = NodesWithVictims(self._occupants, job, self._settings, options, self._now)
        plan = search.run(gone)
        self.steps += PLACEMENT_STEPS * search.plans * len(job.pods)
        return [one.node for one in plan.nominations if one.node] if plan else []
