"""Notices changes that free nothing, but may let a waiting job evict pods that it could not evict before.

These are changes of the possible victims, and of the fair shares. No single event shows the latter: a pod that gives up
raises the shares of other queues.
"""

from collections.abc import Mapping, Sequence, Sized

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.pending.bystanders import is_bystander
from dra_scheduling.cycle.pending.scheduling_queue import RETRY_INTERVAL, SchedulingQueue
from dra_scheduling.disruption.pod_disruption_budgets import is_ready
from dra_scheduling.jobs.members.membership import named_membership
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT
from dra_scheduling.queues.amounts import NODE_RESOURCES, OWN_PODS
from dra_scheduling.wire import KubernetesObject

NEW_RANK = ClusterEvent.VICTIMS | RELEASED | ClusterEvent.DOMAINS
"""A job that outranked nobody has not searched, so it waits for what an eviction frees rather than for `VICTIMS`."""
Shares = Mapping[str, Mapping[str, int]]


class ShareChanges(LoopPart):
    """The changes of the fair shares since the previous decision, whose shares are its `state`."""

    def __init__(
        self, cluster: Cluster, state: Shares, pending: Sized | None = None, claims: Shares | None = None
    ) -> None:
        """While no pod is `pending`, shares wake nobody and are not computed. `claims` are by queue, as `saved`."""
        self._claims, self._mark = dict(claims or {}), 0
        self._pending = pending
        self._cluster = cluster
        self.state = state
        self._revisions: object = None

    def next_time(self) -> float | None:
        """Return 0 if the shares may have changed since the last look, else when a blocked pod loses its own."""
        if (self._pending is not None and not self._pending) or not self._cluster.queues:
            return None
        return 0.0 if self._revisions != self._cluster.shares.revisions else self._cluster.blocked.next_time()

    def saved(self) -> Mapping[str, object]:
        """Return the shares and claims of the last look, and since when pods are blocked."""
        return {"shares": self.state, "share_claims": dict(self._claims), "blocked_since": self._cluster.blocked.state}

    def look(self) -> ClusterEvent:
        """Return `SHARES` if they have changed since the last look, or more jobs wait within them."""
        if self.next_time() != 0.0:
            return ClusterEvent.NOTHING
        before, self.state = self.state, self._cluster.shares.current().shares
        self._revisions = self._cluster.shares.revisions
        return ClusterEvent.SHARES if self._follow_claims() or before != self.state else ClusterEvent.NOTHING

    def _follow_claims(self) -> bool:
        """Return whether a queue below its share claims more devices.

        That need not change any share, but the new jobs may tip the balance for one that was refused its victims.
        """
        charges, has_grown, known = self._cluster.charges, False, len(self._claims)
        self._mark, touched = charges.touched_since(self._mark)
        for leaf in map(self._cluster.queues.leaf, touched):
            now = {name: one for name, one in charges.claimed(leaf).items() if name not in NODE_RESOURCES}
            before = exchange(self._claims, leaf, now or None) or {}
            has_grown |= any(
                one > before.get(name, 0) and charges.staying(leaf).get(name, 0) < self.state.get(name, {}).get(leaf, 0)
                for name, one in now.items()
            )
        if len(self._claims) > max(known, len(self._cluster.queues)):
            self._forget_gone()
        return has_grown

    def _forget_gone(self) -> None:
        """Drop the claims of queues that have neither a Queue nor pods any more. These never count as touched."""
        objects, requested = self._cluster.queues.objects, self._cluster.charges.requested
        self._claims = {
            leaf: claim
            for leaf, claim in self._claims.items()
            if leaf.removesuffix(OWN_PODS) in objects or requested(leaf)
        }


class VictimChangeState(Value, frozen=True):
    """Whom to wake, and from when on."""

    wake: ClusterEvent = ClusterEvent.NOTHING
    due: float = 0.0


class VictimChanges(LoopPart):
    """The changes of victims, in batches: they come by the thousand, and each wake-up visits all preemptors."""

    def __init__(self, cluster: Cluster, queue: SchedulingQueue, state: VictimChangeState) -> None:
        self._cluster, self._queue, self.state = cluster, queue, state
        cluster.jobs.watchers.append(self._jobs_changed)
        cluster.jobs.services.watchers.append(self._service_changed)

    def next_time(self) -> float | None:
        """Return when there are pods to wake."""
        return self.state.due if self.state.wake else None

    def saved(self) -> Mapping[str, object]:
        """Return whom to wake."""
        return {"victim_changes": self.state}

    @hears(Pod, ResourceClaim)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Take note of an object that is new or different."""
        if not change.is_removed:
            self.changed(change.before, change.value)

    def take(self, now: float) -> ClusterEvent:
        """Return whom to wake now."""
        if not self.state.wake or now < self.state.due:
            return ClusterEvent.NOTHING
        wake, self.state = self.state.wake, VictimChangeState(due=now + RETRY_INTERVAL)
        return wake

    def changed(self, before: Pod | ResourceClaim | None, value: KubernetesObject) -> None:
        """Take note of an object that the cluster has taken in."""
        is_placed = value.spec.node_name if type(value) is Pod else before
        if not (is_placed and self._queue.has_waiting(NEW_RANK)):
            return
        if isinstance(value, Pod) and value.spec.node_name:
            self._note(self._of_pod(before if isinstance(before, Pod) else None, value))
        elif isinstance(value, ResourceClaim) and isinstance(before, ResourceClaim):
            known = before.status
            if known.allocation is not None and known.reserved_for != value.status.reserved_for:
                self._note(ClusterEvent.VICTIMS)

    def _of_pod(self, before: Pod | None, pod: Pod) -> ClusterEvent:
        if before is None or not before.spec.node_name:
            # A newly bound pod may take its queue above the quota, or make another member surplus. Either makes new
            # victims, and no other event would tell the waiting jobs.
            is_counted = self._counts_for_quotas(pod) or self._cluster.jobs.membership(pod)
            return ClusterEvent.VICTIMS if is_counted else ClusterEvent.NOTHING
        if _read_for_rank(before) != _read_for_rank(pod):
            return NEW_RANK
        if is_up(before) != is_up(pod) and self._cluster.charges.protection.may_borrow(
            pod, self._cluster.jobs.job_of(pod)
        ):
            # Ready replicas get quota first, so this one or another may have lost its protection.
            return NEW_RANK
        is_same = _read_for_protection(before) == _read_for_protection(pod)
        if is_same and self._cluster.budgets:
            is_same = (before.status.phase, is_ready(before)) == (pod.status.phase, is_ready(pod))
        return ClusterEvent.NOTHING if is_same else ClusterEvent.VICTIMS

    def _counts_for_quotas(self, pod: Pod) -> bool:
        """Whether the pod takes of a quota. A bystander can only shrink what the written quotas leave of cpu."""
        if not (tree := self._cluster.queues):
            return False
        return not is_bystander(self._cluster, pod) or not tree.remainder.written.keys().isdisjoint(NODE_RESOURCES)

    def _jobs_changed(self, pods: Sequence[Pod]) -> None:
        if any(self._cluster.placements.takes_room(pod.metadata.uid) for pod in pods):
            self._note(NEW_RANK)

    def _service_changed(self, _: object) -> None:
        # Replicas move one at a time, so the next one may be free to move now. A trial also changes services, by its
        # stand-ins, and would wake all waiting jobs for nothing.
        if self._cluster.queues and not self._cluster.journal.is_open:
            self._note(ClusterEvent.VICTIMS)

    def _note(self, wake: ClusterEvent) -> None:
        if wake and self._queue.has_waiting(wake):
            self.state = VictimChangeState(self.state.wake | wake, self.state.due)


def _read_for_rank(pod: Pod) -> object:
    meta = pod.metadata
    return OwnerTerms.of(meta), named_membership(meta), meta.owner_references, is_guest(pod)


def _read_for_protection(pod: Pod) -> object:
    meta = pod.metadata
    return meta.labels, meta.annotations.get(DO_NOT_DISRUPT), meta.deletion_timestamp
