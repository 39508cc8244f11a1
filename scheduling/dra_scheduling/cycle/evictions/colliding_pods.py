"""Reports collisions with another scheduler's pods after the Binding, and evicts our pod if the last check permits it.

A collision is suspected when a Binding or an allocation is seen. Watches are not in step, so it is reported only if it
lasts a moment, or if kubelet confirms it by rejecting one of the pods. A new leader reports those that still stand.
"""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.collisions import Collision, Collisions, Contested, is_staying
from dra_scheduling.cycle.decisions import CollisionReport, Decisions, EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.victims.eviction_backoff import EvictionBackoff
from dra_scheduling.victims.final_check import GivingWay, OwnerLosses, eviction_refusal
from dra_scheduling.victims.settings import EvictionSettings

SETTLE_SECONDS = 1.0
RETRY_SECONDS = 3.0
UNSTEADY_SECONDS = 60.0
"""So long after a node has shrunk, or a pod on it was resized, that explains why it is overbooked."""


class FollowedCollision(Value, frozen=True):
    """A collision, and when it is judged next. With None, that is after the next change."""

    collision: Collision
    due: float | None = None
    is_reported: bool = False
    is_evicting: bool = False
    is_rejected: bool = False


class CollisionState(Value, frozen=True):
    """The fields of `CollidingPods`, for recordings."""

    followed: tuple[FollowedCollision, ...] = ()
    unsteady: tuple[tuple[str, float], ...] = ()
    next_look: float | None = None


class CollidingPods(LoopPart):
    """The collisions that the leader follows. No device is looked at unless another scheduler's pod has a claim."""

    def __init__(
        self,
        cluster: Cluster,
        settings: EvictionSettings,
        evictions: DecidedEvictions,
        state: CollisionState,
        *,
        is_leading: bool,
    ) -> None:
        self._cluster, self._settings, self._evictions, self._is_leading = cluster, settings, evictions, is_leading
        self._search = Collisions(cluster, self._reluctance)
        self.followed = {one.collision.ours.metadata.uid: one for one in state.followed}
        """By the UID of our pod."""
        self._unsteady, self._next_look = dict(state.unsteady), state.next_look
        self._rivals = self._all_rivals()

    def saved(self) -> Mapping[str, object]:
        """Return the collisions and the clocks."""
        followed = tuple(self.followed[uid] for uid in sorted(self.followed))
        return {"collisions": CollisionState(followed, tuple(self._unsteady.items()), self._next_look)}

    @property
    def count(self) -> int:
        """How many of our pods are in a collision that was reported."""
        return sum(one.is_reported for one in self.followed.values())

    def next_time(self) -> float | None:
        """Return when a collision is to be judged next."""
        if not self.followed:
            return None
        times = (self._next_look, *(one.due for one in self.followed.values()))
        return min((when for when in times if when is not None), default=None)

    def set_leading(self, now: float, *, is_leading: bool) -> None:
        """Look for the collisions that happened before this replica led."""
        self._is_leading, self._next_look = is_leading, None
        self.followed.clear()
        self._rivals = self._all_rivals()
        for pod in filter(None, map(self._cluster.pod, sorted(self._rivals))):
            self._suspect(self._search.on_devices_of(pod), now)
        for node in self._cluster.nodes if is_leading else ():
            self._suspect(self._search.on_node(node, may_have_shrunk=True), now)

    @hears(Node)
    def before_change(self, change: ObservedChange) -> None:
        """Take note of a node that shrinks."""
        node, state = change.value, self._cluster.nodes.get(change.value.metadata.name)
        if state and isinstance(node, Node) and node.status.allocatable != state.node.status.allocatable:
            amounts = in_base_units(node.status.allocatable.items())
            if any(amounts.get(name, 0) < amount for name, amount in state.allocatable.items()):
                self._unsettle(node.name, change.now)

    @hears(Pod, ResourceClaim, Node, ResourceSlice, BatchJob)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Look around a pod that was bound, or whose claim has changed."""
        if not self._is_leading:
            return
        value = change.value
        if self.followed and self._next_look is None:
            self._next_look = change.now + SETTLE_SECONDS
        if isinstance(value, Pod):
            # Most pods of a list run already, so kubelet has found room for them.
            if value.spec.node_name and (change.before or value.status.phase != "Running" or value.has_claims):
                self._pod_changed(value, change)
        elif self._rivals and isinstance(value, ResourceClaim) and (pod := next(self._search.users_of(value), None)):
            self._suspect(self._search.on_devices_of(pod), change.now)

    def decide(self, now: float) -> Decisions:
        """Judge the collisions that are due; return the reports of new ones, and the evictions."""
        is_changed = self._next_look is not None and self._next_look <= now
        self._next_look = None if is_changed else self._next_look
        losses = OwnerLosses(self._cluster, [one.collision.ours for one in self.followed.values() if one.is_evicting])
        reports, evictions = [], []
        for uid, one in sorted(self.followed.items()):
            is_due = one.due is not None and one.due <= now
            if not (is_due or (is_changed and one.is_reported and not one.is_evicting)):
                continue
            if (collision := self._standing(one.collision, now)) is None:
                del self.followed[uid]
                if one.is_rejected and not one.is_reported:
                    reports.append(CollisionReport(one.collision, is_rejected=True))
                continue
            pod = collision.ours
            why = eviction_refusal(self._cluster, GivingWay(collision, losses), self._settings, now)
            due = (EvictionBackoff(self._cluster, now).spared_until((pod,)) or None) if why else now + RETRY_SECONDS
            self.followed[uid] = FollowedCollision(collision, due, is_reported=True, is_evicting=not why)
            if not one.is_reported:
                reports.append(CollisionReport(collision, spared=why))
            if not why:
                losses.decided.append(pod)
                evictions.append(self._eviction(collision, now))
        return Decisions(stale=tuple(evictions), collisions=tuple(reports))

    def _eviction(self, collision: Collision, now: float) -> EvictionRequest:
        pod = collision.ours
        self._evictions.decided(((pod,),), now)
        message = f"pod {pod.metadata.name} is evicted to be replaced: it {collision.text_for(pod)}"
        job = self._cluster.jobs.job_of(pod)
        return EvictionRequest(job.key, (pod,), message, EvictionCause.COLLISION, rivals=collision.theirs)

    def _standing(self, known: Collision, now: float) -> Collision | None:
        """Return the collision as it is now. Another pod of ours may have become the one too many."""
        pod = self._cluster.placements.pod_with(known.ours.metadata.uid) or known.ours
        found = self._search.on_devices_of(pod)
        found += self._search.on_node(pod.spec.node_name) if known.kind is Contested.NODE else ()
        self._suspect(found, now)
        return next((one for one in found if one.ours.metadata.uid == pod.metadata.uid), None)

    def _pod_changed(self, pod: Pod, change: ObservedChange) -> None:
        before, node, now = change.before, pod.spec.node_name, change.now
        if change.is_removed or not is_staying(pod):
            self._rivals.discard(pod.key)
            if pod.is_rejected:
                self._confirm(pod.metadata.uid)
        elif isinstance(before, Pod) and before.spec.node_name and before.metadata.uid == pod.metadata.uid:
            if before.spec is not pod.spec and _sizes(before) != _sizes(pod):
                self._unsettle(node, now)
        else:
            if self._is_rival(pod):
                self._rivals.add(pod.key)
            if self._rivals and pod.has_claims:
                self._suspect(self._search.on_devices_of(pod), now)
            if self._unsteady.get(node, now) <= now:
                self._suspect(self._search.on_node(node), now)

    def _suspect(self, found: Iterable[Collision], now: float) -> None:
        for one in found:
            self.followed.setdefault(one.ours.metadata.uid, FollowedCollision(one, now + SETTLE_SECONDS))

    def _confirm(self, rejected: str) -> None:
        for uid, one in self.followed.items():
            if rejected == uid or any(pod.metadata.uid == rejected for pod in one.collision.theirs):
                self.followed[uid] = replace(one, is_rejected=True)

    def _unsettle(self, node: str, now: float) -> None:
        self._unsteady = {name: until for name, until in self._unsteady.items() if until > now}
        self._unsteady[node] = now + UNSTEADY_SECONDS

    def _reluctance(self, pod: Pod) -> tuple[bool, ...]:
        """Return a key by which the pods come first that can give way, and among those the ones already chosen."""
        jobs, is_other = self._cluster.jobs, pod.metadata.uid not in self.followed
        return pod.has_started, pod.is_admitted, not jobs.is_replaced(pod), is_other, jobs.job_of(pod).is_gang

    def _is_rival(self, pod: Pod) -> bool:
        return pod.has_claims and pod.spec.scheduler_name not in self._cluster.scheduler_names and is_staying(pod)

    def _all_rivals(self) -> set[ObjectKey]:
        pods = self._cluster.placements.pods.items() if self._is_leading else ()
        return {key for key, pod in pods if self._is_rival(pod)}


def _sizes(pod: Pod) -> object:
    return pod.spec.resources, [one.resources for one in (*pod.spec.init_containers, *pod.spec.containers)]
