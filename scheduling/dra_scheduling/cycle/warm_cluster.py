"""A cluster that is built ahead of the loop that will decide about it, since building takes far longer than deciding.

No loop runs meanwhile, so the one that takes it over begins without timers, cool-downs or holds of its own, as if it
had just listed the objects. Only the cluster has a memory: like a running scheduler it still knows the queue of a pod
whose owner has changed, and of a claim whose pod is gone.
"""

from collections.abc import Sequence

from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.timers import CooldownTimers
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import SUCCEEDED, BindRequest
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.wire import KubernetesObject, key_of

_SETTLED_KINDS = (ResourceClaim, ResourceSlice, Node, PodGroup)


class WarmCluster:
    """Some `objects`, and the cluster and caches that follow from them. One `Scheduler` may take it over."""

    def __init__(self, settings: SchedulerSettings) -> None:
        self.objects: dict[tuple[type[KubernetesObject], ObjectKey], KubernetesObject] = {}
        self.cooldown = CooldownTimers(settings.cooldown_seconds)
        self.cluster = settings.new_cluster(self.cooldown)
        self.occupants = Occupants(self.cluster)

    def put(self, value: KubernetesObject) -> None:
        """Add an object or take over its new state."""
        kind, key = type(value), key_of(value)
        known = self.objects.get((kind, key))
        if known == value:
            return
        if known is not None and known.metadata.uid != value.metadata.uid:
            self.cluster.remove(kind, key)
        self.objects[kind, key] = value
        self.cluster.apply(value)

    def remove(self, kind: type[KubernetesObject], key: ObjectKey) -> None:
        """Forget an object."""
        del self.objects[kind, key]
        self.cluster.remove(kind, key)

    def replace_all(self, objects: Sequence[KubernetesObject]) -> None:
        """Hold these objects and no others. Only those that differ are applied."""
        wanted, known = set(map(id, objects)), set(map(id, self.objects.values()))
        new = {(type(value), key_of(value)): value for value in objects if id(value) not in known}
        for kind, key in [name for name, one in self.objects.items() if id(one) not in wanted and name not in new]:
            self.remove(kind, key)
        for value in new.values():
            self.put(value)

    def fill_caches(self) -> None:
        """Compute what a loop's first decisions would. Later calls compute only what has changed."""
        self.cluster.charges.book()
        self.cluster.node_signatures.update()
        self.occupants.refresh()
        for one in self.occupants.by_uid.values():
            _ = one.gain, one.size, one.weight, one.works_since


def is_settled(value: KubernetesObject) -> bool:
    """Whether a loop that finds the object in its cluster need not observe it: its parts follow only changes of it."""
    if isinstance(value, BindRequest):
        return value.status.phase == SUCCEEDED and not value.refused_victim
    return bool(value.spec.node_name) if isinstance(value, Pod) else isinstance(value, _SETTLED_KINDS)
