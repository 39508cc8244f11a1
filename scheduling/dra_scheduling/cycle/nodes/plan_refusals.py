"""Remembers why plans refused pods, until something changes that could give another answer.

One such change is that pods begin to terminate: refused pods may wait for their room and devices instead of a new node.

A refused job is planned again when something relevant changes, and within five minutes of any other change.
"""

from collections.abc import Mapping

from msgspec import field
from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.pods_at_limits import PodsAtLimits
from dra_scheduling.state.assignments import Refused
from dra_scheduling.state.gang_refusals import GangRefusal
from dra_scheduling.volumes.pod_volumes import VOLUME_CHANGES

CHECK_SECONDS = 5.0
"""Where pods leave one after the other, waiting pods are checked so often."""


class TerminatingState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    changes: dict[str, ClusterEvent] = field(default_factory=dict)
    checked: float = 0.0


class TerminatingPods:
    """What is about to be free, by node, and when to check who could use it."""

    __slots__ = ("_changes", "_checked")

    def __init__(self, state: TerminatingState = TerminatingState()) -> None:  # noqa: B008  it is frozen
        self._changes = dict(state.changes)
        self._checked = state.checked

    @property
    def state(self) -> TerminatingState:
        """The state from which another one can be made."""
        return TerminatingState(changes=dict(self._changes), checked=self._checked)

    def add(self, pod: Pod) -> None:
        """Take note that a pod on a node is being deleted from now on."""
        note_freed(self._changes, pod)

    def next_time(self) -> float | None:
        """Return when to check; None while no pod begins to leave."""
        return self._checked + CHECK_SECONDS if self._changes else None

    def take(self, now: float) -> dict[str, ClusterEvent]:
        """Return what changes on which node, if it is time to check, each once."""
        when = self.next_time()
        if when is None or when > now:
            return {}
        self._checked = now
        taken, self._changes = self._changes, {}
        return taken


def note_freed(changes: dict[str, ClusterEvent], pod: Pod) -> None:
    """Add to the changes by node what a terminating pod is about to free."""
    node = pod.spec.node_name
    change = ClusterEvent.ROOM | (ClusterEvent.DEVICES if pod.has_claims else ClusterEvent.NOTHING)
    if pod.has_storage:
        change |= ClusterEvent.VOLUMES
    changes[node] = changes.get(node, ClusterEvent.NOTHING) | change


def begins_to_terminate(before: Pod | None, pod: Pod) -> bool:
    """Whether a pod on a node is being deleted and was not before."""
    return bool(pod.spec.node_name) and pod.metadata.is_deleting and not (before and before.metadata.is_deleting)


class KeptRefusal(Value, frozen=True, kw_only=True):
    """Why a pod got no new node. With `is_current` a plan said so, and nothing has changed since that could help."""

    refused: Refused
    is_current: bool
    since: float
    obstacle: GangRefusal | None = None
    """What kept the pod's gang from the present nodes, whose room a plan uses beside new ones."""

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
        self.at_limits = PodsAtLimits(cluster)
        for kept in state.values():
            self.keep(kept)
        cluster.holds.watchers.append(self._hold_changed)

    def __bool__(self) -> bool:
        return bool(self._refusals)

    @property
    def state(self) -> dict[str, KeptRefusal]:
        """All refusals."""
        return {uid: self._kept(*one) for uid, one in self._refusals.items()}

    def current(self) -> list[Refused]:
        """Return the refusals for which nothing has changed that could help."""
        kept = (self._kept(refusal, revision) for refusal, revision in self._refusals.values() if revision)
        return [refusal.refused for refusal in kept if refusal.is_current]

    def get(self, uid: str) -> KeptRefusal | None:
        """Return the pod's refusal."""
        found = self._refusals.get(uid)
        return None if found is None else self._kept(*found)

    def keep(self, kept: KeptRefusal) -> None:
        """Store a refusal."""
        revision = self._revision_for(kept.refused) if kept.is_current else ()
        self._refusals[kept.refused.pod.metadata.uid] = kept, revision
        self.at_limits.note(kept.refused)

    def drop(self, uid: str) -> None:
        """Forget the pod's refusal."""
        self._refusals.pop(uid, None)
        self.at_limits.drop(uid)

    def changed(self, change: ClusterEvent) -> None:
        """Outdate the refusals that a change of these kinds could lift."""
        if not self._refusals:
            return
        self._supply += bool(change & (ClusterEvent.SUPPLY | ClusterEvent.CLASSES))
        self._domains += ClusterEvent.DOMAINS in change
        self._charges += bool(change & (ClusterEvent.CHARGES | ClusterEvent.QUEUES))
        self._storage += bool(change & VOLUME_CHANGES)

    def _hold_changed(self, before: Hold | None, now: Hold | None) -> None:
        if before is not None and before.node_pools and before != now and not self._cluster.holds.is_in_trial:
            self.changed(ClusterEvent.CHARGES)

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
