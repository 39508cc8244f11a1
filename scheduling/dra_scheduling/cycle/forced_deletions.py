"""Keeps the devices of force-deleted pods taken until their cool-down ends.

kubelet reports that a pod's containers have stopped before it removes the pod. A pod that vanishes without that report
may still be running, although the claim controller deallocates its claims at once.

Pods and claims have separate watches. If a claim is seen to drop a pod that is still running, its devices are held
until the pod's own events show which kind of deletion it was.
"""

from msgspec.structs import replace

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_refusals import nodes_that_may_help
from dra_scheduling.devices.ledger import Held, Holder, Source, held_by, holder_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome, Unschedulable


class PodCooldown(Value, frozen=True, kw_only=True):
    """A pod that may run `until` then (seconds since 1970), with the allocations of the claims that dropped it."""

    uid: str
    pod: ObjectKey
    node: str
    until: float
    is_gone: bool = False
    group: str = ""
    allocations: dict[Holder, AllocationResult] = {}  # noqa: RUF012  msgspec copies it

    def source(self, holder: Holder) -> Source:
        """Return the entry of the ledger for one of the allocations."""
        return Source("cooldown", f"{self.uid}/{holder}")


_ByNode = tuple[dict[str, PodCooldown], dict[str, ClusterEvent]]
"""The cool-down that ends next on each node, and what its end changes there."""


class ForcedDeletions:
    """The pods in cool-down. Methods that change the ledger return which waiting pods should be tried again."""

    __slots__ = ("_by_node", "_cluster", "_pods", "_seconds")

    def __init__(self, cluster: Cluster, seconds: float, state: tuple[PodCooldown, ...] = ()) -> None:
        self._cluster = cluster
        self._seconds = seconds
        # By uid, in the order in which the cool-downs end.
        self._pods: dict[str, PodCooldown] = {}
        self._by_node: _ByNode | None = None
        for one in state:
            self._hold(one)

    @property
    def state(self) -> tuple[PodCooldown, ...]:
        """The state from which another one can be made."""
        return tuple(self._pods.values())

    @property
    def sources(self) -> dict[Source, str]:
        """The entries of the ledger that end with a cool-down, each with the node of its pod."""
        return {one.source(holder): one.node for one in self._pods.values() for holder in one.allocations}

    def members_of(self, group: ObjectKey) -> list[PodCooldown]:
        """Return the pods in cool-down that name this PodGroup of Kubernetes."""
        return [one for one in self._pods.values() if ObjectKey(one.pod.namespace, one.group) == group]

    def replacing(self, before: object, after: object, now: float) -> ClusterEvent:
        """Observe a change of an object before the cluster does; None stands for no object."""
        if self._seconds and isinstance(before, ResourceClaim):
            return self._claim_changed(before, after if isinstance(after, ResourceClaim) else None, now)
        if not self._seconds or not isinstance(before, Pod):
            return ClusterEvent.NOTHING
        uid = before.metadata.uid
        if not isinstance(after, Pod) or after.metadata.uid != uid:
            return self._pod_removed(before, now)
        return self._release(uid) if uid in self._pods and not after.has_running_containers else ClusterEvent.NOTHING

    def next_time(self) -> float | None:
        """Return when the next cool-down ends, None if there is none."""
        return next(iter(self._pods.values())).until if self._pods else None

    def advance(self, now: float) -> ClusterEvent:
        """Free the devices whose cool-down is over."""
        wake = ClusterEvent.NOTHING
        while self._pods and (first := next(iter(self._pods.values()))).until <= now:
            wake |= self._release(first.uid)
        return wake

    def explained(self, outcome: Outcome) -> Outcome:
        """Return the outcome with the next cool-down that ends on a node where the pod lacks free devices."""
        if not self._pods or not isinstance(outcome, Unschedulable) or not outcome.wake & ClusterEvent.DEVICES:
            return outcome
        by_node, changes = self._by_node = self._by_node or self._first_by_node()
        helping = nodes_that_may_help(self._cluster, outcome.pod, changes)
        node = next((name for name in helping if name in self._cluster.nodes), None)
        if node is None:
            return outcome
        first = by_node[node]
        remark = (
            f"devices on node {node} are in cool-down until {time_of(first.until)}: "
            f"pod {first.pod} was deleted while its containers were running"
        )
        return replace(outcome, message=f"{outcome.message}; {remark}")

    def _first_by_node(self) -> _ByNode:
        first: dict[str, PodCooldown] = {}
        for one in self._pods.values():
            if one.is_gone and one.allocations:
                first.setdefault(one.node, one)
        return first, dict.fromkeys(first, ClusterEvent.DEVICES)

    def _pod_removed(self, pod: Pod, now: float) -> ClusterEvent:
        if not pod.has_claims or not pod.has_running_containers:
            return self._release(pod.metadata.uid)
        known = self._pods.pop(pod.metadata.uid, None)
        allocations = {} if known is None else known.allocations
        return self._hold(replace(self._started(pod, now), is_gone=True, allocations=allocations))

    def _claim_changed(self, before: ResourceClaim, after: ResourceClaim | None, now: float) -> ClusterEvent:
        allocation, wake = before.status.allocation, ClusterEvent.NOTHING
        if allocation is None:
            return wake
        staying = {user.uid for user in after.status.reserved_for} if after is not None else ()
        for user in before.status.reserved_for:
            if user.uid in staying:
                continue
            known = self._pods.get(user.uid)
            pod = self._cluster.pod(ObjectKey(before.metadata.namespace, user.name))
            if known is None and pod is not None and pod.metadata.uid == user.uid and pod.has_running_containers:
                known = self._started(pod, now)
            members = self.members_of(ObjectKey(before.metadata.namespace, user.name)) if user.is_group else []
            for one in members if known is None else [known]:
                wake |= self._hold(replace(one, allocations={**one.allocations, holder_of(before): allocation}))
        if self._pods and (after is None or after.status.allocation != allocation):
            self._detach_shares(holder_of(before), allocation)
        return wake

    def _detach_shares(self, holder: Holder, allocation: AllocationResult) -> None:
        """Give the shares of an allocation that has ended a holder of their own.

        The claim's next allocation may have the same share ids, and the ledger would count the two as one.
        """
        if not held_by(holder, allocation).shares:
            return
        users = [one for one in self._pods.values() if holder in one.allocations]
        for one in users:
            allocations = dict(one.allocations)
            allocations[f"{holder} of {users[0].uid}"] = allocations.pop(holder)
            self._hold(replace(one, allocations=allocations))
            self._cluster.claims.hold(one.source(holder), Held(""))

    def _started(self, pod: Pod, now: float) -> PodCooldown:
        group = pod.spec.scheduling_group.pod_group_name
        return PodCooldown(
            uid=pod.metadata.uid, pod=pod.key, node=pod.spec.node_name, until=now + self._seconds, group=group
        )

    def _hold(self, one: PodCooldown) -> ClusterEvent:
        self._pods[one.uid] = one
        self._by_node = None
        for holder, allocation in one.allocations.items():
            self._cluster.claims.hold(one.source(holder), held_by(holder, allocation))
        # Nothing is free yet, but the pods that wait for these devices get another message.
        return ClusterEvent.DEVICES if one.is_gone and one.allocations else ClusterEvent.NOTHING

    def _release(self, uid: str) -> ClusterEvent:
        one = self._pods.pop(uid, None)
        if one is None or not one.allocations:
            return ClusterEvent.NOTHING
        self._by_node = None
        for holder in one.allocations:
            self._cluster.claims.hold(one.source(holder), Held(""))
        return ClusterEvent.DEVICES
