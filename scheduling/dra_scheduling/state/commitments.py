"""Where each pod takes room: on the node it is bound to, or on the one that a living BindRequest or plan names.

All three say the same thing about a pod, one after the other: the plan exists in memory first, then the BindRequest is
seen, then the bound pod. One function derives the present commitment from them, so that nothing is counted twice and
nothing is free in between.

A nominated pod takes room and devices in the same way, but stays pending. Every change of a plan is in the journal.

As in kube-scheduler, a node must pass with and without the nominated pods. Unlike there, they count for pods of any
priority: a higher one takes their place only through the search for victims.
"""

from collections.abc import Callable, Iterable

import msgspec

from dra_scheduling.basics.mappings import add_count, exchange, remove_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.model.crds.bindrequests import (
    FAILED,
    BindRequest,
    ExtendedResourceClaimAllocation,
    ResourceClaimAllocation,
    VolumeBinding,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.revocations import is_withdrawn
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import ContainerExtendedResourceRequest, Pod, claim_key
from dra_scheduling.state.assignments import Assignment, Promise, VolumeUse
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.claim_book import ClaimBook, Intent
from dra_scheduling.state.node_state import NodeState, PodCharge, charge_of
from dra_scheduling.state.planned_placements import PlannedPlacement, Plans
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.topology.placed_pods import PlacedPod

HIGHEST_PRIORITY = 2**31
UseVolumes = Callable[[ObjectKey, VolumeUse | None], ClusterEvent]
SPECIAL_ENTRY = "<extended-resources>"


class Commitment(msgspec.Struct, frozen=True, gc=False):
    """What one pod takes: room on a node, devices through the claims that get them, and volumes."""

    pod_uid: str
    node: str
    charge: PodCharge
    intents: tuple[Intent, ...]
    volumes: tuple[VolumeBinding, ...]
    is_nominated: bool = False


class Commitments:
    """Pods, BindRequests and plans by pod name, with the commitment that follows from them."""

    def __init__(
        self,
        nodes: dict[str, NodeState],
        claims: ClaimBook,
        changes: ChangeLog,
        use_volumes: UseVolumes,
        topology: ClusterTopology,
    ) -> None:
        self._use_volumes = use_volumes
        self.pods: dict[ObjectKey, Pod] = {}
        self.unbound: dict[ObjectKey, Pod] = {}
        """Those of the `pods` whose spec names no node, in no order."""
        self.unbound_users: dict[ObjectKey, int] = {}
        """How many of these pods name each PersistentVolumeClaim."""
        self.pod_watchers: list[Callable[[ObjectKey], object]] = []
        """Each is called with a pod that has changed in any way, also by trial."""
        self._topology = topology
        self._nodes = nodes
        self._claims = claims
        self._changes = changes
        self._requests: dict[ObjectKey, dict[ObjectKey, BindRequest]] = {}
        self._pod_of: dict[ObjectKey, ObjectKey] = {}
        self.plans = Plans(self._victim_changed)
        self.lowest_priority = HIGHEST_PRIORITY
        """No pod has a lower priority than this."""
        self.of_negative_priority: set[ObjectKey] = set()
        self.node_watchers: list[Callable[[str], object]] = []
        """Each is called with a node on which a pod has changed in any way, except by trial."""
        self.is_in_cooldown: Callable[[str], object] = lambda _: False
        """Whether the pod of a UID was deleted by force, and still has its devices."""
        self.awaits_detach: Callable[[ObjectKey], bool] = lambda _: False
        """Whether a nominated pod lacks the attachments of pods that are gone."""
        self._commitments: dict[ObjectKey, Commitment] = {}
        self._key_of: dict[str, ObjectKey] = {}
        self._by_node: dict[str, dict[str, PodCharge]] = {}

    def charges_on(self, node: str) -> dict[str, PodCharge]:
        """Return the live dictionary of charges on a node, known or not yet known."""
        return self._by_node.setdefault(node, {})

    def let_go(self, node: str) -> None:
        """Drop the charges of a node that is gone, once the last pod on it is gone, too."""
        if node not in self._nodes and not self._by_node.get(node, True):
            del self._by_node[node]

    def discount(self, uid: str) -> None:
        """Let rules no longer count a pod that is about to go; its room and its devices stay taken."""
        key = self._key_of.get(uid)
        if key is not None:
            self._use_volumes(key, None)
            self._topology.place(key, None)

    def commitment_of(self, key: ObjectKey) -> Commitment | None:
        """Return what the pod takes, if it has a place or a nomination."""
        return self._commitments.get(key)

    def is_committed(self, key: ObjectKey) -> bool:
        """Whether the pod has a place already; a nomination is none."""
        commitment = self._commitments.get(key)
        return commitment is not None and not commitment.is_nominated

    def node_of(self, key: ObjectKey) -> str:
        """Return the node of a pod that takes room."""
        return self._commitments[key].node

    def pod_with(self, pod_uid: str) -> Pod | None:
        """Return the pod of this UID if it takes room."""
        key = self._key_of.get(pod_uid)
        return None if key is None else self.pods[key]

    def is_terminating(self, pod_uid: str) -> bool:
        """Whether the pod takes room and is being deleted."""
        key = self._key_of.get(pod_uid)
        return key is not None and self.pods[key].metadata.is_deleting

    def is_victim(self, pod_uid: str) -> bool:
        """Whether a promise evicts the pod."""
        return pod_uid in self.plans.victims

    def follows(self, pod: Pod) -> bool:
        """Whether the pod is to be bound only after another member of its gang."""
        if (plan := self.plans.get(pod.metadata.uid)) is not None:
            return bool(plan.assignment.follows)
        request = self._own_request(pod)
        return bool(request and request.spec.gang and request.spec.gang.after)

    def bind_failure(self, pod: Pod) -> str:
        """Return why the pod's BindRequest has failed; empty if it has not."""
        request = self._own_request(pod)
        return request.status.reason if request and request.phase == FAILED and _is_for(request, pod) else ""

    def takes_room(self, pod_uid: str) -> bool:
        """Whether the pod is counted on a node."""
        return pod_uid in self._key_of

    def pods_on(self, node: str) -> tuple[Pod, ...]:
        """Return the pods that take room on a node, bound or not, in scheduling order."""
        pods = (self.pods[self._key_of[uid]] for uid in self._by_node.get(node, ()))
        return tuple(sorted(pods, key=lambda pod: pod.rank))

    def touch_nodes_of(self, pods: Iterable[ObjectKey]) -> None:
        """Call the `node_watchers` for pods of which a group or an owner says something new."""
        for commitment in filter(None, map(self._commitments.get, pods)):
            for watcher in self.node_watchers:
                watcher(commitment.node)

    def apply_pod(self, pod: Pod) -> ClusterEvent:
        """Take over a pod's state; a pod of the same name with another uid is another pod."""
        key = pod.key
        before = self._store(pod)
        if before is not None and before.metadata.uid != pod.metadata.uid:
            self.plans.set(before.metadata.uid, None)
        plan = self.plans.get(pod.metadata.uid)
        if plan is not None and plan.is_ended_by(pod):
            self.plans.set(pod.metadata.uid, None)
        is_new = before is None or before.metadata.uid != pod.metadata.uid
        if is_new and key in self._requests and (request := self._own_request(pod)) and _is_for(request, pod):
            self.plans.follow(pod, None, request)
        return self._settle(key)

    def _note_priority(self, pod: Pod) -> None:
        self.lowest_priority = min(self.lowest_priority, pod.spec.priority)
        if pod.spec.priority < 0:
            self.of_negative_priority.add(pod.key)

    def is_unknown(self, pod: Pod) -> bool:
        """Whether no pod, BindRequest or plan has been seen for the pod."""
        key = pod.key
        return key not in self.pods and key not in self._requests and self.plans.get(pod.metadata.uid) is None

    def add_bound(self, pod: Pod, charge: PodCharge) -> ClusterEvent:
        """Do `apply_pod` for a running pod without storage that `is_unknown`."""
        key, uid, node = pod.key, pod.metadata.uid, pod.spec.node_name
        self.pods[key], self._key_of[uid] = pod, key
        self._note_priority(pod)
        commitment = self._commitments[key] = Commitment(uid, node, charge, (), ())
        self._replace_charge(None, commitment)
        self._notify(key)
        return self._topology.observe_pod(key, pod, PlacedPod(pod, node))

    def remove_pod(self, key: ObjectKey) -> ClusterEvent:
        """Forget a pod, and with it its plan."""
        pod = self.pods.pop(key, None)
        self.of_negative_priority.discard(key)
        if pod is None:
            return ClusterEvent.NOTHING
        self._set_unbound(key, None)
        self.plans.set(pod.metadata.uid, None)
        return self._settle(key)

    def apply_bind_request(self, request: BindRequest) -> ClusterEvent:
        """Take over a BindRequest's state; it takes the place of the plan that it was written from."""
        if is_withdrawn(request):
            return self.remove_bind_request(request.key)
        key, name = request.pod_key, request.key
        change = self.remove_bind_request(name) if self._pod_of.get(name, key) != key else ClusterEvent.NOTHING
        before = self._requests.setdefault(key, {}).get(name)
        self._requests[key][name] = request
        self._pod_of[name] = key
        if (pod := self._owner_of(request)) is not None:
            self.plans.follow(pod, before, request)
        return change | self._settle(key)

    def remove_bind_request(self, name: ObjectKey) -> ClusterEvent:
        """Forget a BindRequest."""
        key = self._pod_of.pop(name, None)
        if key is None:
            return ClusterEvent.NOTHING
        request = self._requests[key][name]
        remove_member(self._requests, key, name)
        if (pod := self._owner_of(request)) is not None:
            self.plans.follow(pod, request, None)
        return self._settle(key)

    def assume(self, assignment: Assignment) -> None:
        """Count a decision from now on."""
        pod = assignment.pod
        self.set_plan(pod, PlannedPlacement(assignment, self._own_request(pod)))

    def promise(self, promise: Promise) -> None:
        """Count a nomination until its pod is assumed, bound, deleted or forgotten."""
        pod = promise.assignment.pod
        self.set_plan(pod, PlannedPlacement(promise.assignment, self._own_request(pod), promise))

    def stored_promise(self, pod: Pod) -> Assignment | None:
        """Return the promise that the pod's BindRequest holds, whether or not it is counted."""
        request = self._own_request(pod)
        if request is None or request.spec.promise is None or request.phase == FAILED or not _is_for(request, pod):
            return None
        return Assignment(pod=pod, node=request.spec.selected_node, promise=request.spec.promise)

    def promise_of(self, pod_uid: str) -> Promise | None:
        """Return what is held for the pod, if it is nominated to a node."""
        plan = self.plans.get(pod_uid)
        return None if plan is None else plan.promise

    def promised(self) -> tuple[Promise, ...]:
        """Return all nominations to nodes."""
        return tuple(plan.promise for plan in self.plans if plan.promise is not None)

    def awaits_victims(self, promise: Promise) -> bool:
        """Whether a victim still has its room or attachments, or a claim that only victims used still has its devices.

        The victims of other promises on the node count too: until they are gone, their room is taken twice.
        """
        if any(map(self.is_victim, self._by_node.get(promise.assignment.node, ()))):
            return True
        # From the end: victims go in their order, and this is asked after each one.
        claims = (claim.status for key in reversed(promise.victim_claims) if (claim := self._claims.get(key)))
        has_devices = any(
            status.allocation is not None
            and all(user.is_group or user.uid in promise.victims for user in status.reserved_for)
            for status in claims
        )
        return (
            has_devices
            or any(uid in self._key_of or self.is_in_cooldown(uid) for uid in reversed(promise.victims))
            or self.awaits_detach(promise.assignment.pod.key)
        )

    def plan_of(self, pod_uid: str) -> PlannedPlacement | None:
        """Return the decision about the pod that the API does not show yet."""
        return self.plans.get(pod_uid)

    def set_plan(self, pod: Pod, plan: PlannedPlacement | None) -> ClusterEvent:
        """Count this decision about the pod, and no other; return what kind of pending pods this could help."""
        journal = self._changes.journal
        if journal.is_open:
            before = self.plans.get(pod.metadata.uid)
            journal.note(lambda: self._set_plan(pod, before))
        return self._set_plan(pod, plan)

    def put(self, pod: Pod, plan: PlannedPlacement | None) -> None:
        """Let the pod be as it is here, with this decision about it. The caller notes the inverse."""
        self._store(pod)
        self._set_plan(pod, plan)

    def _store(self, pod: Pod) -> Pod | None:
        """Return the pod that had the name before."""
        key = pod.key
        before = self.pods.get(key)
        self.pods[key] = pod
        self._note_priority(pod)
        if not pod.spec.node_name:
            self._set_unbound(key, pod)
        elif before is not None:
            self._set_unbound(key, None)
        return before

    def _set_unbound(self, key: ObjectKey, pod: Pod | None) -> None:
        for user, step in ((exchange(self.unbound, key, pod), -1), (pod, 1)):
            if user is not None and user.spec.volumes:
                for claim in {one.key for one in volume_claims(user)}:
                    add_count(self.unbound_users, claim, step)

    def assumed(self) -> tuple[Assignment, ...]:
        """Return the placements that the API does not show yet."""
        return tuple(plan.assignment for plan in self.plans if plan.promise is None)

    def forget(self, pod_uid: str) -> ClusterEvent:
        """Count a placement or nomination no longer."""
        plan = self.plans.get(pod_uid)
        return ClusterEvent.NOTHING if plan is None else self.set_plan(plan.assignment.pod, None)

    def _owner_of(self, request: BindRequest) -> Pod | None:
        pod = self.pods.get(request.pod_key)
        return pod if pod is not None and _is_for(request, pod) and request.key == pod.key else None

    def _victim_changed(self, uid: str) -> None:
        if uid in self._key_of:
            self._notify(self._key_of[uid])
            if self._changes.journal.is_open:
                # A trial calls no `node_watchers`, so a search for victims inside it reads the log.
                self._changes.changed(self.node_of(self._key_of[uid]))

    def _notify(self, key: ObjectKey) -> None:
        for touch in self.pod_watchers:
            touch(key)
        if self.node_watchers and not self._changes.journal.is_open and key in self._commitments:
            for watcher in self.node_watchers:
                watcher(self._commitments[key].node)

    def _own_request(self, pod: Pod) -> BindRequest | None:
        key = pod.key
        return self._requests[key].get(key) if key in self._requests else None

    def _set_plan(self, pod: Pod, plan: PlannedPlacement | None) -> ClusterEvent:
        self.plans.set(pod.metadata.uid, plan)
        return self._settle(pod.key)

    def _settle(self, key: ObjectKey) -> ClusterEvent:
        pod = self.pods.get(key)
        now = None
        if pod is not None and not pod.is_finished:
            requests = self.living(pod) if key in self._requests else []
            now = derive_commitment(pod, self.plans.get(pod.metadata.uid), requests)
        change = self._commit(key, pod, now)
        self._notify(key)
        placed = None if pod is None or now is None else PlacedPod(pod, now.node, now.is_nominated)
        opened = self._topology.observe_pod(key, pod, placed)
        return change | opened if opened else change

    def _commit(self, key: ObjectKey, pod: Pod | None, now: Commitment | None) -> ClusterEvent:
        before = self._commitments.get(key)
        use = VolumeUse(pod, now.node, now.volumes) if now and pod and pod.spec.volumes and pod.has_storage else None
        change = ClusterEvent.NOTHING if before is None and use is None else self._use_volumes(key, use)
        if before == now:
            return change
        if before is not None:
            del self._key_of[before.pod_uid]
        # The new commitment comes first, so that a device that both name is never free in between.
        if now is not None:
            if now.intents:
                change |= self._claims.intend(now.pod_uid, now.intents)
            self._commitments[key] = now
            self._key_of[now.pod_uid] = key
        else:
            del self._commitments[key]
        freed = self._replace_charge(before, now)
        return change if before is None else change | freed | self._withdraw_old(before, now)

    def _replace_charge(self, before: Commitment | None, now: Commitment | None) -> ClusterEvent:
        if before is not None and now is not None and _room(before) == _room(now):
            return ClusterEvent.NOTHING
        if before is not None:
            self.charges_on(before.node).pop(before.pod_uid, None)
            self.let_go(before.node)
            if before.node in self._nodes:
                self._nodes[before.node].give_back(before.charge)
                self._changes.changed(before.node)
        if now is not None:
            self.charges_on(now.node)[now.pod_uid] = now.charge
            if now.node in self._nodes:
                self._nodes[now.node].take(now.charge)
                self._changes.changed(now.node)
        if before is None or not _leaves_room(before, now):
            return ClusterEvent.NOTHING
        return ClusterEvent.ROOM | ClusterEvent.NOMINATIONS if before.is_nominated else ClusterEvent.ROOM

    def _withdraw_old(self, before: Commitment, now: Commitment | None) -> ClusterEvent:
        kept = {(now.pod_uid, *intent[:2]) for intent in now.intents} if now is not None else set()
        stale = [intent for intent in before.intents if (before.pod_uid, *intent[:2]) not in kept]
        return self._claims.withdraw(before.pod_uid, stale)

    def living(self, pod: Pod) -> list[BindRequest]:
        """Return the BindRequests that may be carried out for the pod; ours, which has the pod's name, comes first.

        There is one at most unless somebody else writes some, too: then the devices of all of them are spoken for.
        """
        requests = self._requests.get(pod.key, {}).values()
        living = [one for one in requests if _is_for(one, pod) and one.phase != FAILED and one.spec.promise is None]
        return sorted(living, key=lambda request: (request.key != pod.key, request.key)) if living[1:] else living


def _room(commitment: Commitment) -> tuple[str, str, PodCharge]:
    return commitment.pod_uid, commitment.node, commitment.charge


def _leaves_room(before: Commitment, now: Commitment | None) -> bool:
    """Whether the change is more than that the pod is going to leave, or has grown."""
    old = before.charge
    if now is None or any(now.charge.amounts.get(name, 0) < amount for name, amount in old.amounts.items()):
        return True
    charge = msgspec.structs.replace(now.charge, is_going=old.is_going, amounts=old.amounts, surplus=old.surplus)
    return _room(before) != (now.pod_uid, now.node, charge)


def _is_for(request: BindRequest, pod: Pod) -> bool:
    """Whether the BindRequest means this pod and not an earlier one of its name."""
    return (request.pod_uid or pod.metadata.uid) == pod.metadata.uid


def derive_commitment(pod: Pod, plan: PlannedPlacement | None, requests: list[BindRequest]) -> Commitment | None:
    """Return what the pod takes with this plan and these living BindRequests, None if it has no node."""
    node = pod.spec.node_name
    intents: tuple[Intent, ...] = ()
    volumes: tuple[VolumeBinding, ...] = ()
    of_claims = pod.status.taken_of_node if node else ()
    # A decision for the pod's node knows better than the status, which may be left over from an earlier attempt.
    status = pod.status.extended_resource_claim_status
    mappings = () if status is None else status.request_mappings
    if requests and node in {"", requests[0].spec.selected_node}:
        mappings = _mappings(requests[0].spec.extended_resource_claim_allocation)
    if plan is not None and plan.promise is not None:
        if not node and not requests:
            return _nominated(pod, plan.assignment)
    elif plan is not None:
        of_claims = of_claims or plan.assignment.of_node
        node = node or plan.assignment.node
        mappings = _mappings(plan.assignment.extended) if node == plan.assignment.node else mappings
        intents = _intents(pod, plan.assignment.claims, plan.assignment.extended)
        volumes = plan.assignment.volumes
        requests = requests and [request for request in requests if request.key != pod.key]
    for request in requests:
        spec = request.spec
        node = node or spec.selected_node
        of_claims = of_claims or spec.node_allocatable_resource_claim_statuses
        volumes += spec.volume_bindings
        # The entries of a second decision get names of their own.
        own = _intents(pod, spec.resource_claim_allocations, spec.extended_resource_claim_allocation)
        intents += tuple(one._replace(entry=f"{one.entry} of {request.key.name}") for one in own) if intents else own
    return Commitment(pod.metadata.uid, node, charge_of(pod, of_claims, mappings), intents, volumes) if node else None


def _nominated(pod: Pod, assignment: Assignment) -> Commitment:
    intents = tuple(one._replace(is_promised=True) for one in _intents(pod, assignment.claims, assignment.extended))
    # What serves its extended resources is decided when it is placed.
    charge = msgspec.structs.replace(charge_of(pod, assignment.of_node), from_plugin=())
    return Commitment(pod.metadata.uid, assignment.node, charge, intents, assignment.volumes, is_nominated=True)


def _mappings(extended: ExtendedResourceClaimAllocation | None) -> tuple[ContainerExtendedResourceRequest, ...]:
    return () if extended is None else extended.container_mappings


def _intents(
    pod: Pod, claims: tuple[ResourceClaimAllocation, ...], extended: ExtendedResourceClaimAllocation | None
) -> tuple[Intent, ...]:
    intents: tuple[Intent, ...] = ()
    for entry in claims:
        if (key := claim_key(pod, entry.name)) is not None:
            intents += (Intent(entry.name, key, entry.allocation, entry.claim_uid),)
    if extended is not None:
        intents += (Intent(SPECIAL_ENTRY, None, extended.allocation, special=extended),)
    return intents
