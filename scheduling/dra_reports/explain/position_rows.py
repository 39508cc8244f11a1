"""A pending pod's queue position, and the labels and annotations about it that are ignored."""

from collections.abc import Iterable
from math import inf

from msgspec.structs import replace

from dra_reports.explain.workload_pods import WorkloadIndex
from dra_reports.listings.job_list.job_notes import unreadable_times
from dra_reports.listings.queue_positions import positions_in, start_text
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import published, published_queue, written_position, written_wait
from dra_reports.status.position_format import SHOWN_NODES
from dra_reports.status.queue_positions import QueuePositions, passed_over, stored_position
from dra_reports.status.waiting_jobs import ordering_queue
from dra_reports.waits.causes import OF_ROOM
from dra_reports.waits.phrases import line_of
from dra_reports.waits.verdicts import OF_LIMITS
from dra_scheduling.basics.refusals import did_you_mean, in_short
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.run_times import run_time_of
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.crds.podgroups import PriorityClass, QueuePosition
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.queues.amounts import GPU, figure
from dra_scheduling.queues.users import User
from kube_cel.quantity import NANO_PER_UNIT

_TOO_FAR = "no expected start: more jobs may start before it than the forecast covers"
_NO_ROOM = "no expected start: the pods with known run times would not free enough"


class PositionRow(Value, frozen=True, kw_only=True):
    """The position of a pod's job among `length` jobs. `start` has its expected start in words, or why it has none."""

    position: int
    length: int | None
    queue: str | None
    expected_start: str | None
    reserved_nodes: tuple[str, ...]
    start: str
    behind: str = ""
    """Why another user of the queue goes first."""

    @property
    def place(self) -> str:
        """What follows the word "position"."""
        place = f"{self.position} of {self.length}" if self.length else str(self.position)
        return f"{place} in queue {self.queue}" if self.queue else f"{place} in line"

    @property
    def reserved(self) -> str:
        """The reservation in words, empty without one."""
        return f"has reserved {in_short(self.reserved_nodes, SHOWN_NODES)}" if self.reserved_nodes else ""

    def __str__(self) -> str:
        return "; ".join(filter(None, (f"Position {self.place}", self.start, self.reserved, self.behind)))


def position_row(cluster: Cluster, pod: Pod, now: str, positions: QueuePositions | None = None) -> PositionRow | None:
    """Return the position of a pending pod among these, by default among new ones; None if it is in no line."""
    if not cluster.is_pending(pod):
        return None
    positions, job = positions or positions_in(cluster, now, until=pod.key), cluster.jobs.job_of(pod)
    if job.key not in positions.places:
        return None
    place, queue = positions.places[job.key], ordering_queue(cluster, job)
    own = (positions.forecast.starts or {}).get(pod.key)
    # The pods of a job that is no gang start one after the other.
    is_first = job.is_gang or positions.jobs[job.key].pods[0].key == pod.key
    start = place.expected_start if is_first else "" if own is None else time_of(own)
    length = sum(ordering_queue(cluster, one.job) == queue for one in positions.jobs.values() if one.position)
    row = _row(place, start, _expected(start, now) or _why_unknown(cluster, pod, positions, now), queue, length)
    return replace(row, behind=_why_behind(cluster, pod, positions))


def with_latest_start(row: PositionRow | None, start: str, now: str) -> PositionRow | None:
    """Return the row of a job that starts by that time, if one is given."""
    if row is None or not start or (row.expected_start and row.expected_start <= start):
        return row
    return replace(row, expected_start=start, start=_expected(start, now))


def written_position_row(cluster: Cluster, pod: Pod, now: str) -> PositionRow | None:
    """Return the position in the status of the pod's group, if it has one."""
    place = stored_position(cluster, cluster.jobs.job_of(pod).key)
    return None if place is None else _row(place, place.expected_start, _expected(place.expected_start, now), "", None)


def published_position_row(snapshot: Snapshot, pod: Pod) -> PositionRow | None:
    """Return the position that the scheduler has published for the pod's job, if any."""
    job = snapshot.cluster.jobs.job_of(pod)
    listed, queue = published(snapshot).jobs.get(job.key), published_queue(snapshot, job)
    if listed is None or queue is None or (place := written_position(snapshot, job.key)) is None:
        return written_position_row(snapshot.cluster, pod, snapshot.now)
    why, why_none = written_wait(pod), ""
    if why and not why.can_wait:
        why_none = f"no expected start: {line_of(why)}"
    elif not _has_other_cause(pod):
        why_none = _beyond_forecast(listed.not_before, snapshot.now) if listed.is_beyond_forecast else _NO_ROOM
    text = _expected(place.expected_start, snapshot.now) or why_none
    return _row(place, place.expected_start, text, queue.name, queue.waiting)


def ignored_times(snapshot: Snapshot, cluster: Cluster, pod: Pod) -> tuple[str, ...]:
    """Return the unreadable times and missing PriorityClasses of the pod, its group and its owners."""
    around = WorkloadIndex(snapshot, cluster).metadata_around(pod).values()
    return (*(one.message for one in unreadable_times(snapshot, [pod])), *_missing_classes(snapshot, cluster, around))


def _missing_classes(snapshot: Snapshot, cluster: Cluster, around: Iterable[ObjectMeta]) -> list[str]:
    known = cluster.jobs.priority_classes
    # Files without any class say nothing about those of the cluster.
    if PriorityClass in snapshot.unseen or not (known or snapshot.is_live):
        return []
    return [
        f'The label that names PriorityClass "{name}" is ignored: there is no such class{did_you_mean(name, known)}'
        for name in sorted({OwnerTerms.of(one).priority_class for one in around} - {"", *known})
    ]


def _row(place: QueuePosition, start: str, text: str, queue: str, length: int | None) -> PositionRow:
    return PositionRow(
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


def _why_behind(cluster: Cluster, pod: Pod, positions: QueuePositions) -> str:
    """Return the usage of the pod's user, and of the first other one that is ahead at the same priority."""
    shares, own = cluster.users, positions.jobs[cluster.jobs.job_of(pod).key]
    if (user := shares.user_of(pod)) is None:
        return ""
    ahead = (one for one in positions.jobs.values() if one.position < own.position)
    rivals = (one for one in ahead if (one.job.queue, one.job.priority) == (own.job.queue, own.job.priority))
    other = next((its for one in rivals if (its := shares.user_of(one.pods[0])) != user), None)
    shares.refresh()

    def usage(one: User) -> str:
        name = shares.dominant(one)[1] or GPU
        held, average = shares.held(one).get(name, 0), round(shares.average(one).get(name, 0) * NANO_PER_UNIT)
        return f"{one[1]} has {figure(name, held)} {name} (recent average {figure(name, average)})"

    return f"users take turns, least usage first: {usage(user)}, {usage(other)}" if other else ""


def _beyond_forecast(not_before: str, now: str) -> str:
    end = start_text(not_before, now)
    return _TOO_FAR if end in {"", "now"} else f"not expected before {end}, which is as far as the forecast goes"


def _has_other_cause(pod: Pod) -> bool:
    """Whether the pod is known to wait for something else than room or quota, of which a forecast says nothing."""
    # An older scheduler has one reason for whatever the nodes lack.
    return (why := written_wait(pod)) is not None and why.cause not in {*OF_ROOM, *OF_LIMITS, UNSCHEDULABLE}


def _why_unknown(cluster: Cluster, pod: Pod, positions: QueuePositions, now: str) -> str:
    if positions.forecast.starts is None:
        return ""
    if any(cluster.inventory.nominated_to(pod)):
        return "starts when its new node is ready"
    if cluster.blocked.reason(pod) or _has_other_cause(pod):
        return ""
    if positions.forecast.is_cut:
        return _beyond_forecast(passed_over(cluster, positions).get(cluster.jobs.job_of(pod).key, ""), now)
    deadline = run_time_of(cluster.jobs, pod).deadline
    before = f" before its deadline at {time_of(deadline)}" if deadline < inf else ""
    return _NO_ROOM + before
