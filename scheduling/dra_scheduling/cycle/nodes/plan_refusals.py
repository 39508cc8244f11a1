"""Remembers why plans refused pods, until something changes that could give another answer."""

from collections.abc import Mapping

from msgspec.structs import replace

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Refused
from dra_scheduling.volumes.pod_volumes import VOLUME_CHANGES


class KeptRefusal(Value, frozen=True, kw_only=True):
    """A plan's refusal of a pod; with `is_current` nothing has changed since that could help the pod."""

    refused: Refused
    is_current: bool
    since: float

    def holds_for(self, pod: Pod) -> bool:
        """Whether neither the cluster nor the pod has changed in a way that could give another answer."""
        asked = self.refused.pod
        return self.is_current and (asked.spec, asked.metadata.labels) == (pod.spec, pod.metadata.labels)


class PlanRefusals:
    """The last refusal of each pod, by UID."""

    def __init__(self, cluster: Cluster, state: Mapping[str, KeptRefusal]) -> None:
        self._cluster = cluster
        self._supply = self._domains = self._charges = self._storage = 0
        self._refusals: dict[str, tuple[KeptRefusal, tuple[int, ...]]] = {}
        """Each with the revision of the supply for which it holds."""
        for kept in state.values():
            self.keep(kept)

    def __bool__(self) -> bool:
        return bool(self._refusals)

    @property
    def state(self) -> dict[str, KeptRefusal]:
        """All refusals."""
        return {uid: self._kept(*one) for uid, one in self._refusals.items()}

    def get(self, uid: str) -> KeptRefusal | None:
        """Return the pod's refusal."""
        found = self._refusals.get(uid)
        return None if found is None else self._kept(*found)

    def keep(self, kept: KeptRefusal) -> None:
        """Store a refusal."""
        revision = self._revision_for(kept.refused) if kept.is_current else ()
        self._refusals[kept.refused.pod.metadata.uid] = kept, revision

    def drop(self, uid: str) -> None:
        """Forget the pod's refusal."""
        self._refusals.pop(uid, None)

    def changed(self, change: ClusterEvent) -> None:
        """Outdate the refusals that a change of these kinds could lift."""
        self._supply += bool(change & (ClusterEvent.SUPPLY | ClusterEvent.CLASSES))
        self._domains += ClusterEvent.DOMAINS in change
        self._charges += bool(change & (ClusterEvent.CHARGES | ClusterEvent.QUEUES))
        self._storage += bool(change & VOLUME_CHANGES)

    def _kept(self, kept: KeptRefusal, revision: tuple[int, ...]) -> KeptRefusal:
        return replace(kept, is_current=revision == self._revision_for(kept.refused))

    def _revision_for(self, refused: Refused) -> tuple[int, ...]:
        """Return what changes with the supply of the pod: devices that many nodes reach are there for new ones, too."""
        cluster, wake = self._cluster, refused.wake
        return (
            self._supply,
            self._charges if wake & ClusterEvent.CHARGES else 0,
            self._storage if wake & ClusterEvent.VOLUMES else 0,
            cluster.changes.upheavals if wake & (ClusterEvent.DEVICES | ClusterEvent.SLICES) else 0,
            self._domains + cluster.topology.openings if wake & ClusterEvent.DOMAINS else 0,
        )
