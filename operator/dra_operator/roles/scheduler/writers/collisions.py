"""Reports collisions with another scheduler's pods, and reads the pods again before ours gives way."""

from collections.abc import Iterable, Sequence

from dra_kube.api import Api
from dra_operator.api.events import ReportEvent, warning
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import PODS
from dra_operator.logs import log
from dra_operator.metrics import COLLISIONS, start_at_zero
from dra_scheduling.cluster.collisions import Contested, is_staying
from dra_scheduling.cycle.decisions import CollisionReport
from dra_scheduling.model.eviction_events import COLLIDED
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as

_log = log("collisions")
start_at_zero(COLLISIONS, Contested)


def report_collisions(reports: Iterable[CollisionReport], report_event: ReportEvent) -> None:
    """Count and log each, and record an Event on the pods of both schedulers."""
    for report in reports:
        ours = report.collision.ours
        COLLISIONS.labels(report.collision.kind).inc()
        _log.warning("pods of two schedulers collide", pod=str(ours.key), why=report.message_for(ours))
        for pod in (ours, *report.collision.theirs):
            report_event(warning(pod, COLLIDED, report.message_for(pod)))


async def version_giving_way(api: Api, pod: Pod, rivals: Sequence[Pod]) -> str | None:
    """Return the pod's resourceVersion, or None if one of the pods has moved on since. Raises `ApiError`."""
    for rival in rivals:
        if await _still_staying(api, rival) is None:
            return None
    now = await _still_staying(api, pod)
    if now is None or now.has_started or now.is_admitted != pod.is_admitted:
        return None
    return now.metadata.resource_version


async def _still_staying(api: Api, known: Pod) -> Pod | None:
    raw = await get_or_none(api, PODS.object_path(known.key))
    now = None if raw is None else read_as(Pod, raw)
    return now if now is not None and is_staying(now) and now.metadata.uid == known.metadata.uid else None
