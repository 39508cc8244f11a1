"""The annotation with the `maxRunTime` under which a pod was bound. Like the kept queue, it comes with the Binding.

It reads `48h`, or for a later member of a running gang `48h since 2026-03-01T14:00:00Z`. A pod without it is exempt.
"""

from msgspec.structs import replace

from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Pod

RUN_LIMIT = "dra-scheduler.dev/max-run-time"
SINCE = " since "


def with_run_limit[Annotated: (Pod, BindRequest)](value: Annotated, limit: str) -> Annotated:
    """Return the object with this limit; for an empty one, without the annotation."""
    if limit == run_limit(value):
        return value
    annotations = {**value.metadata.annotations, RUN_LIMIT: limit}
    if not limit:
        del annotations[RUN_LIMIT]
    return replace(value, metadata=replace(value.metadata, annotations=annotations))


def run_limit(value: Pod | BindRequest) -> str:
    """Return the text of the annotation, empty without one."""
    return value.metadata.annotations.get(RUN_LIMIT, "")
