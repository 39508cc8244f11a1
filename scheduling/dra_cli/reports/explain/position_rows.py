"""A pending pod's place in line, and the annotations about its run that are ignored."""

from collections.abc import Iterable
from math import inf

from dra_cli.reports.explain.workload_pods import WorkloadIndex
from dra_cli.reports.queue_positions import places_in, start_text
from dra_cli.sources.snapshots import Snapshot
from dra_scheduling.basics.reasons import in_short
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.status.queue_positions import SHOWN_NODES, LinePlaces, stored_place
from dra_scheduling.cycle.status.waiting_jobs import line_of
from dra_scheduling.jobs.run_time_annotations import CHECKPOINT_ANNOTATION, time_problems
from dra_scheduling.jobs.run_times import run_time_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.podgroups import LinePlace
from dra_scheduling.model.pods import Pod

SHOWN_OF_OTHERS = 5


class LineRow(Value, frozen=True, kw_only=True):
    """The place of a pod's job among `length` jobs. `start` has its expected start in words, or why it has none."""

    position: int
    length: int | None
    queue: str | None
    expected_start: str | None
    reserved_nodes: tuple[str, ...]
    start: str

    def __str__(self) -> str:
        place = f"Position {self.position}" + (f" of {self.length}" if self.length else "")
        place += f" in queue {self.queue}" if self.queue else " in line"
        reserved = self.reserved_nodes and f"has reserved {in_short(self.reserved_nodes, SHOWN_NODES)}"
        return "; ".join(one for one in (place, self.start, reserved) if isinstance(one, str) and one)


def line_row(cluster: Cluster, pod: Pod, now: str, line: LinePlaces | None = None) -> LineRow | None:
    """Return the place of a pending pod in the `line`, by default in a new one; None for any other pod."""
    if not cluster.is_pending(pod):
        return None
    line, job = line or places_in(cluster, now), cluster.jobs.job_of(pod)
    place, queue, own = line.places[job.key], line_of(cluster, job), (line.forecast.starts or {}).get(pod.key)
    # The pods of a job that is no gang start one after the other.
    is_first = job.is_gang or line.jobs[job.key].pods[0].key == pod.key
    start = place.expected_start if is_first else "" if own is None else time_of(own)
    length = sum(line_of(cluster, one.job) == queue for one in line.jobs.values())
    return _row(place, start, _expected(start, now) or _why_unknown(cluster, pod, line), queue, length)


def written_line_row(cluster: Cluster, pod: Pod, now: str) -> LineRow | None:
    """Return the place in the status of the pod's group, if it has one."""
    place = stored_place(cluster, cluster.jobs.job_of(pod).key)
    return None if place is None else _row(place, place.expected_start, _expected(place.expected_start, now), "", None)


def ignored_times(snapshot: Snapshot, cluster: Cluster, pod: Pod, line: LineRow | None = None) -> tuple[str, ...]:
    """Return each run time or checkpoint that cannot be read: of the pod, its group and its owners.

    If `line` has no expected start, a few run times of running pods follow, since they may be the cause.
    """
    index = WorkloadIndex(snapshot, cluster)

    def problems(pods: Iterable[Pod], without: str = "") -> dict[str, None]:
        return dict.fromkeys(
            f"{subject}: annotation {key}: {problem}"
            for one in pods
            for subject, meta in index.metadata_around(one).items()
            for key, problem in time_problems(meta.annotations)
            if key != without
        )

    own = problems([pod])
    if line is None or line.expected_start:
        return tuple(own)
    running = (one for one in snapshot.of(Pod) if one.spec.node_name and not one.is_finished)
    return (*own, *[one for one in problems(running, CHECKPOINT_ANNOTATION) if one not in own][:SHOWN_OF_OTHERS])


def _row(place: LinePlace, start: str, text: str, queue: str, length: int | None) -> LineRow:
    return LineRow(
        position=place.position,
        length=length,
        queue=queue or None,
        expected_start=start or None,
        reserved_nodes=place.reserved_nodes,
        start=text,
    )


def _expected(start: str, now: str) -> str:
    text = start_text(start, now)
    return text and ("expected to start now" if text == "now" else f"expected to start by {text}")


def _why_unknown(cluster: Cluster, pod: Pod, line: LinePlaces) -> str:
    if line.forecast.starts is None:
        return ""
    if any(cluster.inventory.nominated_to(pod)):
        return "starts when its new node is ready"
    if line.forecast.is_cut:
        return "no expected start: the forecast does not reach that far"
    deadline = run_time_of(cluster.jobs, pod).deadline
    before = f" before its deadline at {time_of(deadline)}" if deadline < inf else ""
    return f"no expected start: the pods with known run times do not make room for it{before}"
