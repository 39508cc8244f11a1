"""The queue position of each waiting job, with its expected start and its reservation."""

from collections.abc import Mapping
from math import inf
from typing import NamedTuple

from dra_reports.status.expected_starts import FORECAST_STEPS, Forecast, forecast, has_place_ahead
from dra_reports.status.position_format import IN_LINE, read_position
from dra_reports.status.waiting_jobs import WaitingJob, is_in_no_line, jobs_in_queue_order
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds.podgroups import PodGroup, QueuePosition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import Pod

TOLERANCE, LEAST_SHIFT = 0.2, 300.0
"""A position is reported again once it, or the wait that is left, has changed by a fifth; a time by five minutes."""


class QueuePositions(NamedTuple):
    """The waiting jobs, the position of each whose queue exists, and the forecast that their times are from."""

    jobs: dict[JobKey, WaitingJob]
    places: dict[JobKey, QueuePosition]
    forecast: Forecast


def find_positions(
    cluster: Cluster, now: float, reserve_after: float, steps: int = FORECAST_STEPS, until: ObjectKey | None = None
) -> QueuePositions:
    """Return the positions of the waiting jobs. The arguments are those of `forecast`."""
    jobs = jobs_in_queue_order(cluster)
    found = forecast(cluster, jobs.values(), now, reserve_after, steps, until=until)
    return with_places(cluster, jobs, found, now)


def with_places(cluster: Cluster, jobs: dict[JobKey, WaitingJob], found: Forecast, now: float) -> QueuePositions:
    """Return the positions of these jobs, with the starts of a forecast."""
    in_line = ((key, one) for key, one in jobs.items() if not is_in_no_line(cluster, one.pods[0]))
    return QueuePositions(
        jobs, {key: position_of(cluster, one, found.starts or {}, now) for key, one in in_line}, found
    )


def passed_over(cluster: Cluster, found: QueuePositions) -> dict[JobKey, str]:
    """Return the jobs that a cut forecast has tried in vain, each with the time up to which it did.

    The forecast takes in jobs by their positions, so it has tried all before the last one that it starts.
    """
    starts = (found.forecast.starts or {}) if found.forecast.is_cut else {}
    pods = ((one.position, pod) for one in found.jobs.values() for pod in one.pods if pod.key in starts)
    started = [(position, starts[pod.key]) for position, pod in pods if not has_place_ahead(cluster, pod)]
    if not started:
        return {}
    last, end = map(max, zip(*started, strict=True))
    tried = (key for key, one in found.places.items() if one.position < last and not one.expected_start)
    waiting = (key for key in tried if not any(has_place_ahead(cluster, pod) for pod in found.jobs[key].pods))
    return dict.fromkeys(waiting, time_of(end))


def position_of(cluster: Cluster, waiting: WaitingJob, starts: Mapping[ObjectKey, float], now: float) -> QueuePosition:
    """Return the position of one job, given the `starts` of a forecast."""
    reservation = cluster.reservations.of(waiting.job.key)
    start = min((starts[pod.key] for pod in waiting.pods if pod.key in starts), default=None)
    if reservation is not None and reservation.free_at is not None:
        start = max(reservation.free_at, now)
    if (reclaim := _announced_reclaim(waiting.pods[0])) >= now:
        start = min(start or reclaim, reclaim)
    nodes = () if reservation is None else reservation.nodes
    return QueuePosition(waiting.position, "" if start is None else time_of(start), nodes)


def _announced_reclaim(pod: Pod) -> float:
    """Return when the pod's reclaim delay ends, as stored. To work that out would take a search for victims."""
    stored = stored_reason(pod)
    return seconds_of(stored.reclaims_at) if stored and stored.reclaims_at else -inf


def is_outdated(reported: QueuePosition | None, place: QueuePosition, now: float) -> bool:
    """Whether a position differs enough from the one that was reported to be worth a write.

    Each start moves all later jobs up by one. So a job that begins at position n gets O(log n) writes.
    """
    if reported is None or reported.reserved_nodes != place.reserved_nodes:
        return True
    if abs(reported.position - place.position) >= TOLERANCE * reported.position:
        return True
    if not (reported.expected_start and place.expected_start):
        return reported.expected_start != place.expected_start
    before, start = seconds_of(reported.expected_start), seconds_of(place.expected_start)
    return abs(start - before) > max(TOLERANCE * (min(before, start) - now), LEAST_SHIFT)


def stored_position(cluster: Cluster, key: JobKey) -> QueuePosition | None:
    """Return the position in a group's status. Where only the condition was stored, the first few nodes are known."""
    group = cluster.jobs.groups.get(key)
    if isinstance(group, PodGroup) and group.status.line is not None:
        return group.status.line
    condition = None if group is None else condition_of(group.status.conditions, IN_LINE)
    return None if condition is None else read_position(condition)
