"""Whether the members of a gang have come up."""

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.pods import POD_READY, Pod

FIRST_STATUS_SECONDS = 10.0
"""kubelet writes `Ready: False` with the start time. If the condition has changed later than this, it was true."""


def has_been_ready(pod: Pod) -> bool:
    """Whether a bound pod is ready or shows that it was. One that runs without the condition counts as ready."""
    status = pod.status
    ready = next((one for one in status.conditions if one.type == POD_READY), None)
    if ready is None or status.phase == "Succeeded":
        return status.phase in {"Running", "Succeeded"}
    started = seconds_of(status.start_time)
    return ready.status == "True" or 0 < started < seconds_of(ready.last_transition_time) - FIRST_STATUS_SECONDS


def is_up(pod: Pod) -> bool:
    """Whether a bound pod is ready now. One that runs without the condition counts as ready."""
    said = (one.status == "True" for one in pod.status.conditions if one.type == POD_READY)
    return next(said, pod.status.phase == "Running")


def is_available(pod: Pod) -> bool:
    """Whether the pod takes requests: it is bound, ready, and not terminating."""
    return bool(pod.spec.node_name) and not pod.metadata.is_deleting and is_up(pod)
