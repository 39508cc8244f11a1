"""Events (v1): ours about evicted pods and binds, and those of Cluster Autoscaler."""

from dra_scheduling.model.base import NamespacedObject, Value

BIND_FAILED = "BindFailed"
BINDING_TO = "Binding to "
"""How the message of a bind that waits begins, whatever it waits for."""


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
