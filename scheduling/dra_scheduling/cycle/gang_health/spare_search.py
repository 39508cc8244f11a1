"""Searches spares for the lost members of a gang, whether or not their replacements exist: free room, else victims.

Victims are a last resort. None are sought while the loss or its replacement is uncertain, while real replacements can
preempt by themselves, or while a new node or the end of an abandoned bind would do. `repair` decides when this runs.

Victims go before the replacement exists, since waiting for it would add two grace periods.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of, only_devices
from dra_scheduling.cluster.pod_placement import NodeHints
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.allocate import NewBudget
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.holds.forced_deletions import cooldowns_to_await
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import awaits_stuck_member, former_of, is_alive, is_doomed, standing_in
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Refused
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import Prefer


class SpareTrial:
    """A trial of all lost members together, like that of their replacements. A member tries its held place first."""

    def __init__(self, cluster: Cluster, job: Job, holds: Sequence[Hold], pods: Sequence[Pod]) -> None:
        self._cluster, self.job, self._pods = cluster, job, pods
        self._holds = {STAND_IN + one.id: one for one in holds}
        self._formers = list(filter(None, (cluster.placements.pod_with(one.id) for one in holds)))

    def among_free(self, budget: SearchBudget, without: Iterable[Hold] = ()) -> tuple[list[Hold], list[Refused]]:
        """Return the holds of places that are free once the members and `without` are gone, or else the refusals."""
        cluster = self._cluster
        if not self._pods or any(cluster.jobs.job_of(pod).key != self.job.key for pod in self._pods):
            # Its owner is gone.
            return [], []
        with cluster.statement() as trial:
            cluster.holds.lift(without)
            for pod in self._formers:
                trial.evict(pod, EvictedAs.GONE)
            cluster.volumes.attachments.finish_detaching(self._pods)
            found = place_job(cluster, trial, self._pods, budget, hints=self._hints)
        return self.holds_at(found.assignments, ()), [one for one in found.refusals if isinstance(one, Refused)]

    def refusals_beside_members(self, budget: SearchBudget) -> list[Refused]:
        """Return the refusals while the members are still there. Their charge may be what exceeds a limit."""
        with self._cluster.statement() as trial:
            found = place_job(self._cluster, trial, self._pods, budget)
        return [one for one in found.refusals if isinstance(one, Refused)]

    def members_leaving(self) -> AbstractContextManager[None]:
        """Let the members that still run be terminating within the block."""
        return terminating(self._cluster, list(filter(is_alive, self._formers)))

    def holds_at(self, places: Iterable[Assignment], awaited: Iterable[str]) -> list[Hold]:
        """Return the members' holds at these places, which the pods with the `awaited` UIDs have to leave."""
        others = tuple(sorted(uid for uid in awaited if STAND_IN + uid not in self._holds))
        leaving = filter(None, map(self._cluster.placements.pod_with, others))
        found = [self._moved(self._holds[one.pod.metadata.uid], one) for one in places]
        first_on = {one.node: one.key for one in reversed(found)}
        by_hold = grouped_by(leaving, lambda pod: first_on.get(pod.spec.node_name, found[0].key))
        return [replace(one, awaited=tuple(pod.metadata.uid for pod in by_hold.get(one.key, ()))) for one in found]

    def _moved(self, hold: Hold, place: Assignment) -> Hold:
        devices = only_devices(allocations_of(place))
        if place.node == hold.node and _devices((devices,)) == _devices(hold.allocations.values()):
            # The member's claims stay the holders, so that a share counts once.
            return hold
        return replace(
            hold, node=place.node, of_node=place.of_node, allocations={f"the room held {hold.reason}": devices}
        )

    def _hints(self, pod: Pod) -> NodeHints:
        node = self._holds[pod.metadata.uid].node
        return NodeHints(nominated=(node,) if node in self._cluster.nodes else ())


@contextmanager
def spare_trial(cluster: Cluster, job: Job, holds: Sequence[Hold], now: float) -> Iterator[SpareTrial]:
    """Let a pending stand-in take the place of each of these holds within the block."""
    created = time_of(now)
    lost = [
        Pod(replace(one.pod.metadata, creation_timestamp=created), replace(one.pod.spec, volumes=one.volumes))
        for one in holds
        if one.pod
    ]
    with standing_in(cluster, lost) as pods:
        cluster.holds.lift(holds)
        yield SpareTrial(cluster, job, holds, pods)


@contextmanager
def terminating(cluster: Cluster, running: Sequence[Pod]) -> Iterator[None]:
    """Let these pods be terminating, in a statement around the block."""
    with cluster.statement() as trial:
        for pod in running:
            trial.evict(pod, EvictedAs.TERMINATING)
        yield


def _needs_real_pod(found: Victims) -> bool:
    """Whether it goes past a budget or takes claims from a group. Only a real replacement may do that."""
    return bool(found.violating) or any(claim.reserving_group for one in found.pods for claim in one.claims)


def _devices(allocations: Iterable[AllocationResult]) -> list[DeviceID]:
    return sorted(one.device_id for one in only_devices(allocations).devices.results)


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
        if self.preemption.promises.of(pending):
            return (), None
        budget = new_budget()
        with cluster.reservations.waived(), spare_trial(cluster, job, holds, now) as trial:
            spares, refused = trial.among_free(budget)
            may_evict = may_evict and bool(refused) and self._may_evict(job, holds, pending, now)
            found = self._victims(trial, refused, now, budget) if may_evict else None
        if found is not None:
            spares = trial.holds_at(found.assignments, (one.uid for one in found.pods if one.pod.spec.node_name))
        return spares, found

    @property
    def _prefers_node(self) -> bool:
        may_get_node = self._makes_nodes and bool(self._cluster.inventory.pools)
        return may_get_node and self.preemption.settings.prefer is not Prefer.EVICT

    def _may_evict(self, job: Job, holds: Sequence[Hold], pending: Sequence[Pod], now: float) -> bool:
        """Whether members run, the loss is certain, and neither real replacements nor a new node come first."""
        cluster, tally = self._cluster, self._cluster.jobs.tally(job)
        formers = filter(None, (former_of(cluster, one) for one in holds))
        waiting = Counter(cluster.jobs.leaf_of(job, pod) for pod in pending)
        return (
            bool(tally.bound)
            and not tally.victims
            # A budget may yet refuse the eviction of a member on a faulty device.
            and all(is_doomed(cluster, pod) for pod in formers if is_alive(pod))
            and not waiting >= Counter(one.subgroup for one in holds)
            and not awaits_stuck_member(cluster, job, holds, now)
            and not self._prefers_node
        )

    def _victims(
        self, trial: SpareTrial, refused: Sequence[Refused], now: float, budget: SearchBudget
    ) -> Victims | None:
        """Return the victims, unless the end of an abandoned bind will free enough room."""
        cluster, preemption = self._cluster, self.preemption
        if (ending := cooldowns_to_await(cluster, is_repair=True)) and trial.among_free(budget, ending)[0]:
            return None
        with trial.members_leaving():
            refused = trial.refusals_beside_members(budget) or refused
            preemptor = preemptor_of(cluster, refused) if preemption.may_help(refused[0]) else None
            result = None if preemptor is None else preemption.checked(preemptor, now, budget.is_late)
        found = None if result is None else result.victims
        return None if found is None or _needs_real_pod(found) else found
