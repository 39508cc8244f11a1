"""Queue positions, expected starts and reservations in the listings of `dra`."""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Any

from msgspec.structs import replace

from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import published, written_position
from dra_reports.status.expected_starts import Forecast
from dra_reports.status.queue_positions import (
    QueuePositions,
    find_positions,
    passed_over,
    stored_position,
    with_places,
)
from dra_reports.status.waiting_jobs import jobs_in_queue_order
from dra_reports.text.blocks import counted
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.gangs.stand_ins import standing_in
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import QueuePosition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.settings.table import DEFAULT_RESERVATION_SECONDS

COMMAND_STEPS = 200_000
"""A command holds up no scheduling, so it forecasts more jobs than the operator."""
PAGE_STEPS, LEAST_STEPS = 12_000, 6_000
"""Each pod and node counts as a step: a forecast first asks every running pod when it ends."""
FORECAST_SECONDS = 30
SHOWN_PER_QUEUE = 10
SHOWN_NODES = 2


def positions_in(
    cluster: Cluster, now: str, steps: int = COMMAND_STEPS, until: ObjectKey | None = None
) -> QueuePositions:
    """Return the positions of all waiting jobs at a time (RFC 3339), by the operator's default settings.

    Starts after that of the pod `until` are not worked out.
    """
    return find_positions(cluster, seconds_of(now), DEFAULT_RESERVATION_SECONDS, steps, until)


def positions_of(snapshot: Snapshot, steps: int = COMMAND_STEPS) -> QueuePositions:
    """Return the positions of the waiting jobs; for a user who may not see all of them, the stored ones."""
    cluster = snapshot.cluster
    if snapshot.is_partial:
        jobs = jobs_in_queue_order(cluster)
        places = {key: one for key in jobs if (one := written_position(snapshot, key))}
        in_order = sorted(jobs, key=lambda key: places[key].position if key in places else inf)
        return QueuePositions({key: jobs[key] for key in in_order}, places, Forecast())
    # A leader starts only with room for the pods that are created after it.
    with standing_in(cluster, cluster.pending()):
        return positions_in(cluster, snapshot.now, steps)


def earliest_starts(snapshot: Snapshot, found: QueuePositions) -> dict[JobKey, str]:
    """Return the times before which jobs beyond the forecast are not expected to start, where one is known."""
    if snapshot.is_partial:
        times = {key: one.not_before for key, one in published(snapshot).jobs.items() if key in found.places}
    else:
        times = passed_over(snapshot.cluster, found)
    return {key: time for key, time in times.items() if time and seconds_of(time) > seconds_of(snapshot.now) + 1}


def bounded_positions(snapshot: Snapshot) -> QueuePositions:
    """Return the positions in the time that a web page has. Starts beyond a short forecast are the stored ones."""
    kept, period = snapshot.kept(_by_period, object), int(seconds_of(snapshot.now) // FORECAST_SECONDS)
    if period not in kept:
        kept.clear()
        kept[period] = _bounded(snapshot)
    return kept[period]


def _by_period(_: Snapshot) -> dict[int, QueuePositions]:
    return {}


def _bounded(snapshot: Snapshot) -> QueuePositions:
    cluster = snapshot.cluster
    steps = PAGE_STEPS - len(cluster.placements.pods) - len(cluster.nodes)
    if snapshot.is_partial or steps >= LEAST_STEPS:
        found = positions_of(snapshot, steps)
    else:
        found = with_places(cluster, jobs_in_queue_order(cluster), Forecast({}, is_cut=True), seconds_of(snapshot.now))
    for key, place in found.places.items() if found.forecast.is_cut else ():
        if not place.expected_start and (stored := stored_position(cluster, key)):
            found.places[key] = replace(place, expected_start=stored.expected_start)
    return found


def position_fields(place: QueuePosition | None) -> dict[str, object]:
    """Return a position as JSON has it."""
    known = place or QueuePosition()
    return {
        "position": known.position or None,
        "expectedStart": known.expected_start or None,
        "reservedNodes": list(known.reserved_nodes),
    }


def position_columns(
    records: Sequence[Mapping[str, Any]], now: str, *, is_brief: bool = False
) -> tuple[tuple[str, ...], list[tuple[str, ...]]]:
    """Return the headers, and the cells of each record with `position_fields`. The last two only if not empty."""
    columns = {
        "POSITION": [str(one["position"] or "") for one in records],
        "EXPECTED START": [start_text(one["expectedStart"] or "", now, is_brief=is_brief) for one in records],
        "RESERVED": [in_short(one["reservedNodes"], SHOWN_NODES) for one in records],
    }
    shown = {header: cells for header, cells in columns.items() if header == "POSITION" or any(cells)}
    return tuple(shown), [tuple(cell or "-" for cell in row) for row in zip(*shown.values(), strict=True)]


def start_text(start: str, now: str, *, is_brief: bool = False) -> str:
    """Return an expected start with the wait until then, or if it `is_brief` only the wait; empty for none."""
    if not start:
        return ""
    if seconds_of(start) <= seconds_of(now) + 1:
        return "now"
    wait = age_text(now, start, is_rounded=True)
    return f"in {wait}" if is_brief else f"{start} (in {wait})"


def not_shown(jobs: int) -> list[str]:
    """Return the line that follows a table which leaves out so many jobs; none for 0."""
    return [f"{counted(jobs, 'more waiting job')} not shown (use -o wide)"] if jobs else []
