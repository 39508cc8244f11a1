"""Makes a waiting job's attempt as it will be once some pods have ended. Nobody is evicted for this.

A stream of small jobs can keep a job from its victims for ever: they take the rest of its nodes, or the quota within
which it may reclaim and pass the reservations of borrowers. Keeping them out costs work, so it is tried out first.
"""

from collections.abc import Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.gangs.gang_search import PLACEMENT_STEPS
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bindrequests import OVERRUNS, PREEMPT
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.search.with_new_nodes import NodesWithVictims
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings


class LaterPlace(Value, frozen=True, kw_only=True):
    """The present nodes that a job will get, and the UIDs of the pods that it will evict for that."""

    nodes: tuple[str, ...]
    victims: tuple[str, ...] = ()
    needs_quota: bool = True
    """False if its priority alone, or its victims' overrun, gives it the right."""


class LaterAttempt:
    """The trial for one job. `steps` is what it has cost."""

    def __init__(self, occupants: Occupants, settings: EvictionSettings, now: float, *, may_launch: bool) -> None:
        self._occupants, self._cluster, self._settings, self._now = occupants, occupants.cluster, settings, now
        self._budget, self._may_launch, self.steps = SearchBudget(steps=settings.steps), may_launch, 0

    def place_of(self, pods: Sequence[Pod], ending: Sequence[Pod]) -> LaterPlace | None:
        """Return the place that the pods get once the `ending` pods are gone."""
        cluster, occupants = self._cluster, self._occupants
        with cluster.statement() as trial, cluster.reservations.waived(is_waived=False):
            for pod in ending:
                trial.assume_victim(pod)
            cluster.reservations.rank_anew()
            occupants.refresh(self._now)
            job = waiting_preemptor(cluster, pods)
            place = self._place(job, occupants.of(ending)) if job else None
        occupants.refresh()
        return place

    def _place(self, job: Preemptor, gone: Sequence[Occupant]) -> LaterPlace | None:
        with self._cluster.statement() as statement:
            trials = Trials(self._cluster, statement, job.pods, self._budget)
            trials.evict_only(gone)
            placed = trials.place(self._cluster.nodes)
        self.steps += trials.steps
        if placed or self._settings.mode is not EvictionMode.ON:
            return LaterPlace(nodes=tuple(sorted({one.node for one in placed}))) if placed else None
        result = find_victims(self._occupants, job, self._settings, self._now)
        self.steps += result.steps
        found = result.victims or (self._beside_new_nodes(job, gone) if self._may_launch else None)
        if found is None:
            return None
        return LaterPlace(
            nodes=tuple(sorted({one.node for one in found.assignments if one.node in self._cluster.nodes})),
            victims=tuple(sorted(one.uid for one in found.pods if not one.is_leaving)),
            needs_quota=found.reason not in {PREEMPT, *OVERRUNS},
        )

    def _beside_new_nodes(self, job: Preemptor, gone: Sequence[Occupant]) -> Victims | None:
        existing = {pod.metadata.uid: "" for pod in job.pods}
        options = PlanOptions(now=time_of(self._now // 1), budget=self._budget, existing=existing)
        search = NodesWithVictims(self._occupants, job, self._settings, options, self._now)
        plan = search.run(gone)
        self.steps += PLACEMENT_STEPS * search.plans * len(job.pods)
        return search.victims if plan else None
