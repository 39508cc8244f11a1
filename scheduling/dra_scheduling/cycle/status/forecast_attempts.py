"""The turns that the waiting jobs need, in the order of the loop, for a forecast to play."""

from collections.abc import Callable, Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass

from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_refusals import usable_claims
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.holds.lent_holds import places_for
from dra_scheduling.cycle.holds.overdue_jobs import reserving_line
from dra_scheduling.cycle.order import Fullness, JobPositions, JobSortKey
from dra_scheduling.cycle.status.waiting_jobs import WaitingJob, line_of
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.run_times import RunTime, run_time_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts

CLASS_STEPS = 8


@dataclass(slots=True, eq=False)
class PlayedTurn:
    """Pods that start together. Turns of one `kind` fit in the same places; of one `line`, only the first reserves."""

    job: Job
    pods: Sequence[Pod]
    kind: int
    line: str
    pod_class: PodClass | None
    """The class of all its pods; None if they differ, or if it can change with what other jobs do."""
    has_devices: bool
    demand: Amounts
    run_time: RunTime
    since: float
    may_fit: Callable[[], bool] | None = None
    is_over: bool = False


class LineTurns:
    """Makes turns, and counts the `steps` of that and of the first look of their classes at the nodes."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._kinds: dict[Hashable, tuple[int, str, Amounts]] = {}
        self._classes: set[PodClass] = set()
        self.steps = 0
        self.is_cut = False

    def by_queue(self, line: Collection[WaitingJob], steps: int) -> dict[str, list[PlayedTurn]]:
        """Return the turns of each queue. If the steps do not suffice, those of the front of every queue."""
        positions, found = JobPositions(self._cluster), list[tuple[JobSortKey, PlayedTurn]]()
        for job, pods, is_first in self._batches(sorted(line, key=lambda one: one.position)):
            if self.steps > steps:
                self.is_cut = True
                break
            if (turn := self.turn(job, pods)) is not None:
                place = positions.sort_key(pods[0], 0.0)
                found.append((place if is_first else place._replace(fullness=Fullness.ABOVE_MINIMUM), turn))
        queues: dict[str, list[PlayedTurn]] = {}
        for _, turn in sorted(found, key=lambda one: one[0][1:]):
            queues.setdefault(line_of(self._cluster, turn.job), []).append(turn)
        return queues

    def turn(self, job: Job, pods: Sequence[Pod]) -> PlayedTurn | None:
        """Return the turn of these pods; None if they wait for something that the end of no pod brings."""
        cluster, pod = self._cluster, pods[0]
        classes = [one for one in map(self._class_of, pods) if not isinstance(one, Refusal)]
        if not classes:
            return None
        first, has_places = classes[0], bool(places_for(cluster, pods))
        is_stable = not (has_places or first.local or pod.has_storage or cluster.limits.has_ceiling(pod))
        is_unique = has_places or (job.is_gang and cluster.jobs.tally(job).counts.total() > 0)
        likeness = (pod.key if is_unique else None, job.queue, job.is_preemptible, job.root, *classes)
        if likeness not in self._kinds:
            demand = cluster.reservations.demand_of(job, pod)
            self._kinds[likeness] = len(self._kinds), reserving_line(cluster, pod), demand
        kind, line, demand = self._kinds[likeness]
        return PlayedTurn(
            job=job,
            pods=pods,
            kind=kind,
            line=line,
            pod_class=first if is_stable and classes.count(first) == len(pods) else None,
            has_devices=any(one.has_devices for one in classes),
            demand=demand,
            run_time=run_time_of(cluster.jobs, pod),
            since=seconds_of(pod.metadata.creation_timestamp),
        )

    def _batches(self, line: Sequence[WaitingJob]) -> Iterator[tuple[Job, Sequence[Pod], bool]]:
        """Yield the pods of each turn, and whether it is the first of its job. A promise or a new node needs none."""
        cluster = self._cluster
        for job, _, pending in line:
            pods = [pod for pod in pending if not has_place_ahead(cluster, pod)]
            if pods and (others := other_members(cluster, pods[0])):
                yield from [(job, (pods[0], *others), True)] if len(pods) == len(pending) else ()
            else:
                yield from ((job, (pod,), pod is pending[0]) for pod in pods)

    def _class_of(self, pod: Pod) -> PodClass | Refusal:
        """Return the pod's class, whatever its queue's limits say now."""
        cluster = self._cluster
        claims = usable_claims(cluster, pod)
        found = claims if isinstance(claims, Refusal) else cluster.pod_classes.class_of(pod, claims, cluster.classes)
        self.steps += CLASS_STEPS
        if isinstance(found, PodClass) and (local := found.local or found) not in self._classes:
            self._classes.add(local)
            self.steps += len(cluster.nodes) // 2
        return found


def has_place_ahead(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod waits for victims to leave or for a new node, rather than for its turn."""
    return cluster.placements.promise_of(pod.metadata.uid) is not None or any(cluster.inventory.nominated_to(pod))
