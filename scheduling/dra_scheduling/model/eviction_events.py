"""The Events (v1) about evicted pods. No decision reads them, but only they keep why a pod had to go, and for whom."""

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.model.pods import Pod

EVENT_SELECTOR = "source=dra-scheduler,involvedObject.kind=Pod,reason!=Scheduled,reason!=FailedScheduling"
"""A field selector cannot list several reasons, so this one leaves out the frequent ones."""
PREEMPTED = "Preempted"
STALE_EVICTED, UNREADY_EVICTED, FAULTY_EVICTED = "StaleGangEvicted", "UnreadyGangEvicted", "FaultyPodEvicted"
VICTIM_NODE, VICTIM_OWNER, VICTIM_GROUP = (f"dra-scheduler.dev/{name}" for name in ("node", "owner", "pod-group"))


class InvolvedObject(Value, frozen=True):
    """What an Event is about."""

    kind: str = ""
    namespace: str = ""
    name: str = ""
    uid: str = ""


class EvictionEvent(Value, frozen=True):
    """An Event. That of an eviction has the `victim_annotations`."""

    metadata: ObjectMeta
    involved_object: InvolvedObject = InvolvedObject()
    reason: str = ""
    message: str = ""
    last_timestamp: str = ""


def victim_annotations(pod: Pod) -> dict[str, str]:
    """Return what leads from an Event to the node and the job of a pod that is gone."""
    owner = pod.metadata.controller
    found = {
        VICTIM_NODE: pod.spec.node_name,
        VICTIM_OWNER: f"{owner.kind}/{owner.name}" if owner else "",
        VICTIM_GROUP: pod.metadata.annotations.get(POD_GROUP_ANNOTATION) or pod.spec.scheduling_group.pod_group_name,
    }
    return {name: value for name, value in found.items() if value}
