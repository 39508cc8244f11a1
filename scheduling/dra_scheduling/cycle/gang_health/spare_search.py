"""Searches spares for the lost members of a gang, whether or not their replacements exist: free room, else victims.

Victims are a last resort. None are sought while the loss is uncertain, while real replacements can preempt by
themselves, or while a new node or the end of an abandoned bind would do. `repair` decides when this runs.
"""

from collections import Counter
from collections.abc import Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import NewBudget
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.gangs.lost_places import former_of, is_alive, is_doomed
from dra_scheduling.gangs.spare_places import SpareTrial, spare_trial
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Refused, Unschedulable
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import Prefer


class SpareSearch:
    """The search for spares. With `makes_nodes`, a new node may come before victims."""

    def __init__(self, cluster: Cluster, preemption: Preemption, *, makes_nodes: bool) -> None:
        self._cluster, self.preemption, self._makes_nodes = cluster, preemption, makes_nodes

    def find(
        self, job: Job, holds: Sequence[Hold], new_budget: NewBudget, now: float, *, may_evict: bool
    ) -> tuple[Sequence[Hold], Victims | None]:
        """Return the holds with new places, and the victims that these need. A gang with a promise gets none."""
        cluster = self._cluster
        pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
        if self.preemption.promises.held_by(pending):
            return (), None
        budget = new_budget()
        with cluster.reservations.waived(), spare_trial(cluster, job, holds, now) as trial:
            spares, refused = trial.among_free(budget)
            may_evict = may_evict and bool(refused) and self._may_evict(job, holds, pending)
            found = self._victims(trial, refused, now, budget) if may_evict else None
        if found is not None:
            spares = trial.holds_at(found.assignments, (one.uid for one in found.pods if one.pod.spec.node_name))
        return spares, found

    def _may_evict(self, job: Job, holds: Sequence[Hold], pending: Sequence[Pod]) -> bool:
        """Whether members run, the loss is certain, and neither real replacements nor a new node come first."""
        cluster, tally = self._cluster, self._cluster.jobs.tally(job)
        formers = filter(None, (former_of(cluster, one) for one in holds))
        waiting = Counter(cluster.jobs.leaf_of(job, pod) for pod in pending)
        may_get_node = self._makes_nodes and cluster.inventory.pools
        return (
            bool(tally.bound)
            and not tally.victims
            # A budget may yet refuse the eviction of a member on a faulty device.
            and all(is_doomed(cluster, pod) for pod in formers if is_alive(pod))
            and not waiting >= Counter(one.subgroup for one in holds)
            and not (may_get_node and self.preemption.settings.prefer is not Prefer.EVICT)
        )

    def _victims(
        self, trial: SpareTrial, refused: Sequence[Refused], now: float, budget: SearchBudget
    ) -> Victims | None:
        """Return the victims, and note whether the gang is known to have no way left."""
        cluster, preemption = self._cluster, self.preemption
        if (ending := cluster.holds.of_binds()) and trial.among_free(budget, ending)[0]:
            return None
        is_final = isinstance(refused[0], Unschedulable) and not (self._makes_nodes and cluster.inventory.pools)
        with trial.members_leaving():
            refused = trial.refusals_beside_members(budget) or refused
            preemptor = preemptor_of(cluster, refused) if preemption.may_help(refused[0]) else None
            result = None if preemptor is None else preemption.checked(preemptor, now, budget.is_late)
        if preemptor is not None and result is not None:
            if result.victims is not None:
                # Only the binder may go past a budget or take claims from a group, for the real replacement.
                return None if _needs_binder(result.victims) else result.victims
            is_final &= not (result.searched or result.is_delayed)
        if is_final and trial.is_conclusive:
            cluster.repairs.set_blocked(trial.job.key, is_blocked=True)
        return None


def _needs_binder(found: Victims) -> bool:
    return bool(found.violating) or any(claim.reserving_group for one in found.pods for claim in one.claims)
