"""Events (v1): ours about evicted pods, and those of Cluster Autoscaler."""

from dra_scheduling.model.base import NamespacedObject, Value


class InvolvedObject(Value, frozen=True):
    """What an Event is about."""

    kind: str = ""
    namespace: str = ""
    name: str = ""
    uid: str = ""


class KubernetesEvent(NamespacedObject, frozen=True):
    """An Event. That of an eviction has the `victim_annotations`."""

    involved_object: InvolvedObject = InvolvedObject()
    reason: str = ""
    message: str = ""
    last_timestamp: str = ""
