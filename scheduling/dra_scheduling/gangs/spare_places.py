"""Places stand-ins for the lost members of a gang by trial, and turns their places into the members' holds."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of, only_devices
from dra_scheduling.cluster.pod_placement import NodeHints
from dra_scheduling.cluster.statement import EVICTED_AT, EvictedAs
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import is_alive, standing_in
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Refused


class SpareTrial:
    """A trial of all lost members together, like that of their replacements. A member tries its held place first."""

    def __init__(self, cluster: Cluster, job: Job, holds: Sequence[Hold], pods: Sequence[Pod]) -> None:
        self._cluster, self.job, self._pods = cluster, job, pods
        self._holds = {STAND_IN + one.id: one for one in holds}
        self._formers = list(filter(None, (cluster.placements.pod_with(one.id) for one in holds)))

    @property
    def is_conclusive(self) -> bool:
        """Whether all members are on their way out, and on nodes where a search can count them as leaving."""
        return not any(is_alive(pod) or pod.spec.node_name not in self._cluster.nodes for pod in self._formers)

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
            found = place_job(cluster, trial, self._pods, budget, hints=self._hints)
        return self.holds_at(found.assignments, ()), [one for one in found.refusals if isinstance(one, Refused)]

    def refusals_beside_members(self, budget: SearchBudget) -> list[Refused]:
        """Return the refusals while the members are still there. Their charge may be what exceeds a limit."""
        with self._cluster.statement() as trial:
            found = place_job(self._cluster, trial, self._pods, budget)
        return [one for one in found.refusals if isinstance(one, Refused)]

    @contextmanager
    def members_leaving(self) -> Iterator[None]:
        """Let the members that still run be terminating within the block. No statement may be open."""
        at, running = self._cluster.placements, list(filter(is_alive, self._formers))
        for pod in running:
            leaving = replace(pod, metadata=replace(pod.metadata, deletion_timestamp=EVICTED_AT))
            at.put(leaving, at.plan_of(pod.metadata.uid))
        try:
            yield
        finally:
            for pod in running:
                at.put(pod, at.plan_of(pod.metadata.uid))

    def holds_at(self, places: Iterable[Assignment], awaited: Iterable[str]) -> list[Hold]:
        """Return the members' holds at these places, which the pods with the `awaited` UIDs have to leave."""
        others = tuple(sorted(uid for uid in awaited if STAND_IN + uid not in self._holds))
        at = self._cluster.placements
        found = [self._moved(self._holds[one.pod.metadata.uid], one) for one in places]
        first_on = {one.node: one.key for one in reversed(found)}
        by_hold: dict[object, list[str]] = {}
        for pod in filter(None, map(at.pod_with, others)):
            by_hold.setdefault(first_on.get(pod.spec.node_name, found[0].key), []).append(pod.metadata.uid)
        return [replace(one, awaited=tuple(by_hold.get(one.key, ()))) for one in found]

    def _moved(self, hold: Hold, place: Assignment) -> Hold:
        devices = only_devices(allocations_of(place))
        if place.node == hold.node and _devices((devices,)) == _devices(hold.allocations.values()):
            # The member's claims stay the holders, so that a share counts once.
            return hold
        return replace(hold, node=place.node, of_node=place.of_node, allocations={f"the hold {hold.reason}": devices})

    def _hints(self, pod: Pod) -> NodeHints:
        node = self._holds[pod.metadata.uid].node
        return NodeHints(nominated=(node,) if node in self._cluster.nodes else ())


@contextmanager
def spare_trial(cluster: Cluster, job: Job, holds: Sequence[Hold], now: float) -> Iterator[SpareTrial]:
    """Let a pending stand-in take the place of each of these holds within the block."""
    booked = [one for one in holds if cluster.holds.get(one.key) is not None]
    created = time_of(now)
    lost = [
        Pod(replace(one.pod.metadata, creation_timestamp=created), replace(one.pod.spec, volumes=one.volumes))
        for one in holds
        if one.pod
    ]
    cluster.holds.lift(booked)
    try:
        with standing_in(cluster, lost) as pods:
            yield SpareTrial(cluster, job, holds, pods)
    finally:
        cluster.holds.put(*booked)


def _devices(allocations: Iterable[AllocationResult]) -> list[DeviceID]:
    return sorted(one.device_id for one in only_devices(allocations).devices.results)
