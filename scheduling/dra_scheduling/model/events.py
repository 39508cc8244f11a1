"""Events (v1): ours about evicted pods and binds, controllers' about refused pods, and those of Cluster Autoscaler."""

from dra_scheduling.model.base import NamespacedObject, Value

FAILED_CREATE = "FailedCreate"
BIND_FAILED = "BindFailed"
AWAITS_DEVICES, AWAITS_VOLUMES = "BindingConditionsPending", "VolumeBindingPending"
AWAITS_SCHEDULER = "YieldingToScheduler"
BIND_WAITS = frozenset({AWAITS_DEVICES, AWAITS_VOLUMES, AWAITS_SCHEDULER})
"""The reasons of the Events of a bind that waits."""


class InvolvedObject(Value, frozen=True):
    """What an Event is about."""

    kind: str = ""
    namespace: str = ""
    name: str = ""
    uid: str = ""


class KubernetesEvent(NamespacedObject, frozen=True):
    """An Event. That of an eviction has the `victim_annotations`, and maybe the `preemption_annotations`."""

    involved_object: InvolvedObject = InvolvedObject()
    reason: str = ""
    message: str = ""
    last_timestamp: str = ""
