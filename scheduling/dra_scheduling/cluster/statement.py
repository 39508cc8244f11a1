"""One transaction over what a cluster assumes: pods evicted and placed, nodes closed, devices published.

A statement is for trying things: it does them to the cluster itself, so that every rule sees their effect, and takes
them back. There is one journal with the inverse of every step, those of the ledger and of kept answers included, so
that a rollback costs what was done and nothing else. Who did not look meanwhile has nothing to look at again.

Nothing of a statement is ever kept: the loop rolls a trial back, and then assumes its result.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from enum import Enum, auto
from functools import partial
from typing import NamedTuple, Self

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Held, Ledger, Source
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.evaluate import WHOLE_BUDGET, Evaluator
from dra_scheduling.fit.node_host import ClaimDevices
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.model.persistent_volumes import PersistentVolumeClaim, volume_claims
from dra_scheduling.model.pods import Pod, PodStatus, claim_keys
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.change_log import ChangeLog, LogMark
from dra_scheduling.state.claim_book import ClaimBook
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.state.planned_placements import PlannedPlacement, as_promise
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.volumes.book import VolumeBook

EVICTED_AT = "9999-12-31T23:59:59Z"
"""The deletion timestamp of a pod that a statement evicts: no deadline of its has passed."""

SUFFIX = " recreated"


class EvictedAs(Enum):
    """What an evicted pod counts as: `TERMINATING` still has its room and devices, `GONE` has given them back."""

    TERMINATING = auto()
    GONE = auto()


class StatementParts(NamedTuple):
    """The parts of a cluster that a statement changes, and what its nodes are asked with."""

    journal: Journal
    changes: ChangeLog
    nodes: dict[str, NodeState]
    topology: ClusterTopology
    pools: PoolIndex
    ledger: Ledger
    classes: ClassIndex
    claims: ClaimBook
    placements: Commitments
    volumes: VolumeBook


class Checkpoint(NamedTuple):
    """A point that a statement can be rolled back to."""

    length: int
    log: LogMark


class _Eviction(NamedTuple):
    """A pod and its plan as they were before the first eviction."""

    pod: Pod
    plan: PlannedPlacement | None
    as_: EvictedAs


class Statement:
    """A context in which a cluster is changed by trial: leaving it undoes everything.

    Statements nest: leaving an inner one undoes only its own steps.
    """

    def __init__(self, parts: StatementParts, offers: dict[frozenset[str], int] | None = None) -> None:
        self._offers = {} if offers is None else offers
        self._parts = parts
        self._journal, self._changes = parts.journal, parts.changes
        self._claims, self._placements = parts.claims, parts.placements
        self._start: Checkpoint | None = None
        self._is_nested = False
        self._evicted: dict[str, _Eviction] = {}
        self._originals: dict[ObjectKey, ResourceClaim] = {}
        self._unreserved: dict[ObjectKey, str] = {}

    def __enter__(self) -> Self:
        self._is_nested = self._journal.is_open
        if not self._is_nested:
            self._journal.open()
            self._changes.begin()
        self._start = self.checkpoint()
        return self

    def __exit__(self, *_: object) -> None:
        if self._start is not None:
            self.rollback(self._start)
            if not self._is_nested:
                self._changes.finish()
                self._journal.close()
            self._start = None

    @property
    def evicted(self) -> tuple[Pod, ...]:
        """The evicted pods as they were before, in the order of their first evictions."""
        return tuple(one.pod for one in self._evicted.values())

    def evict(self, pod: Pod, as_: EvictedAs) -> None:
        """Let the pod be terminating, or gone together with what no other pod uses of its claims."""
        known, uid = self._placements.pods.get(pod.key), pod.metadata.uid
        if known is None or known.metadata.uid != uid:
            raise ValueError(f"Pod {pod.key} is not in the cluster, or another one of its name is")
        before = self._evicted.get(uid) or _Eviction(known, self._placements.plan_of(uid), as_)
        self._note(self._evicted, uid, before._replace(as_=as_))
        if as_ is EvictedAs.TERMINATING:
            deleting = replace(known.metadata, deletion_timestamp=known.metadata.deletion_timestamp or EVICTED_AT)
            self._put_pod(replace(known, metadata=deleting), self._placements.plan_of(uid))
            return
        claims = self._claims_of(known)
        self._journal.note(partial(self._placements.put, known, self._placements.plan_of(uid)))
        self._placements.remove_pod(known.key)
        for claim in claims:
            if claim.key not in self._originals:
                self._note(self._originals, claim.key, claim)
            self._settle_claim(claim.key)

    def assume_victim(self, pod: Pod) -> None:
        """Count the pod as the victim of a promise: it keeps its room, and its queue counts it as leaving."""
        self._journal.note(partial(self._placements.plans.count_victim, pod.metadata.uid, -1))
        self._placements.plans.count_victim(pod.metadata.uid, 1)

    def unreserve_only(self, groups: Mapping[ObjectKey, str]) -> None:
        """Let exactly these claims of evicted pods be without the PodGroup of that UID."""
        for key in sorted((groups.keys() & self._originals.keys()) ^ self._unreserved.keys()):
            self._note(self._unreserved, key, groups.get(key))
            self._settle_claim(key)

    def recreate(self, pod: Pod) -> Pod:
        """Return the pending pod that a controller would create for one that is gone, with its templates' claims.

        Roll this back before the pod is restored.
        """
        successor = successor_of(pod)
        for claim in filter(None, map(self._claims.get, claim_keys(pod).values())):
            if (fresh := claim_for_successor(claim, pod)) is not None:
                self._journal.note(partial(self._claims.apply, claim))
                self._claims.apply(fresh)
        volumes = self._parts.volumes
        volumes.recreate_ephemeral(pod)
        for pvc in filter(None, (volumes.claims.get(entry.key) for entry in volume_claims(pod))):
            if (metadata := owned_by_successor(pvc.metadata, pod)) is not None:
                self._journal.note(partial(volumes.set_object, PersistentVolumeClaim, pvc.key, pvc))
                volumes.set_object(PersistentVolumeClaim, pvc.key, replace(pvc, metadata=metadata))
        self._put_pod(successor, None)
        return successor

    def requeue(self, pod: Pod) -> Pod:
        """Let a pod that is gone wait again under its own UID, so that its queue is asked as for its replacement."""
        # The request by which it was bound would give it its place again.
        for request in self._placements.living(pod):
            self._journal.note(partial(self._placements.apply_bind_request, request))
            self._placements.remove_bind_request(request.key)
        waiting = as_unplaced(pod)
        self._put_pod(waiting, None)
        return waiting

    def close(self, node: str) -> None:
        """Let the node be gone for pods that look for one; those that are on it stay unless they are evicted.

        Rules across nodes count neither the node nor its pods meanwhile, as if it had been removed.
        """
        state = self._parts.nodes.pop(node, None)
        if state is None:
            raise ValueError(f"Node {node} is not in the cluster, or is closed already")
        add_count(self._offers, state.offered, -1)
        self._journal.note(lambda: self._reopen(state))
        self._changes.changed(node)
        self._parts.topology.set_node(node, None)

    def evaluate(
        self, pod_class: PodClass, budget: SearchBudget = WHOLE_BUDGET, within: Collection[str] | None = None
    ) -> Iterator[str]:
        """Yield the nodes that take pods of the class as things stand, the best first, of all or of those `within`.

        To be read before the statement goes on.
        """
        parts = self._parts
        devices = ClaimDevices(parts.pools, parts.ledger, parts.classes)
        evaluator = Evaluator(pod_class, parts.nodes, devices, budget, parts.changes)
        pod_class.ranking.refresh(parts.nodes, parts.changes, evaluator.evaluate)
        found = pod_class.ranking.in_order(parts.changes, evaluator.evaluate)
        return (node for node in found if within is None or node in within)

    def restore(self, pod: Pod) -> None:
        """Take one eviction back, in any order: the pod has its room, its plan and its share of its claims again.

        Whether somebody else was given its room or devices meanwhile is for the caller to ask.
        """
        eviction = self._evicted.get(pod.metadata.uid)
        if eviction is None:
            raise ValueError(f"Pod {pod.key} was not evicted by this statement")
        self._note(self._evicted, pod.metadata.uid, None)
        self._put_pod(eviction.pod, eviction.plan)
        for claim in self._claims.of_pod(eviction.pod):
            if claim.key in self._originals:
                self._settle_claim(claim.key)

    def assume(self, assignment: Assignment) -> None:
        """Count the pod as placed, with its devices."""
        self._placements.assume(assignment)

    def promise(self, assignment: Assignment, victims: Iterable[Pod]) -> None:
        """Hold for a pod what the victims will free; it stays pending, nominated to the node.

        This replaces an `assume` of the pod. A victim that is neither evicted by this statement nor terminating is a
        `ValueError`, as is a pod that is bound or a node that is not there.
        """
        if assignment.node not in self._parts.nodes:
            raise ValueError(f"there is no Node {assignment.node}")
        if assignment.pod.spec.node_name:
            raise ValueError(f"Pod {assignment.pod.key} is bound already")
        going = {victim.metadata.uid: victim for victim in victims}
        for uid, victim in going.items():
            if uid not in self._evicted and not victim.metadata.is_deleting:
                raise ValueError(f"Pod {victim.key} is neither evicted by this statement nor terminating")
        claims = {one.key for victim in going.values() for one in self._claims_of(victim) if not one.reserving_group}
        self._placements.promise(as_promise(assignment, going, sorted(claims)))

    def release(self, source: Source) -> None:
        """Let one source hold no devices: a remedy to be tried, whatever would have to happen for it."""
        self._claims.hold(source, Held(""))

    def publish(self, key: PoolKey, slices: Iterable[ResourceSlice]) -> None:
        """Let a pool consist of these slices."""
        # Slices are known by name, and one of another pool may have such a name by now. No real name has a space.
        suffix = f" {key.driver}/{key.pool}"
        renamed = (replace(one, metadata=replace(one.metadata, name=one.metadata.name + suffix)) for one in slices)
        before = self._replace_pool(key, renamed)
        self._journal.note(lambda: self._replace_pool(key, before))

    def checkpoint(self) -> Checkpoint:
        """Return the present as a point to come back to."""
        return Checkpoint(len(self._journal), self._changes.mark())

    def rollback(self, point: Checkpoint) -> None:
        """Undo everything since the point, which stays valid. A point of undone history is a `ValueError`."""
        self._journal.rollback(point.length)
        self._changes.rewind(point.log)

    def _replace_pool(self, key: PoolKey, slices: Iterable[ResourceSlice]) -> list[ResourceSlice]:
        pools = self._parts.pools
        pool = pools.find(key)
        before = [] if pool is None else [one.content for one in pool.slices()]
        for reach in (*(pools.remove(one.metadata.name) for one in before), *map(pools.apply, slices)):
            self._changes.reach_changed(reach)
        return before

    def _reopen(self, state: NodeState) -> None:
        # While it was closed nobody kept what its pods take, and that is as it was by now.
        state.charges = self._placements.charges_on(state.node.name)
        self._parts.nodes[state.node.name] = state
        add_count(self._offers, state.offered, 1)

    def _note[Key, Value](self, notes: dict[Key, Value], key: Key, value: Value | None) -> None:
        """Keep a note of the statement's own, or drop it; the journal keeps the one before."""
        before = exchange(notes, key, value)
        self._journal.note(lambda: exchange(notes, key, before))

    def _put_pod(self, pod: Pod, plan: PlannedPlacement | None) -> None:
        known = self._placements.pods.get(pod.key)
        former = self._placements.plan_of(pod.metadata.uid)
        if known is None:
            self._journal.note(lambda: self._placements.remove_pod(pod.key))
        else:
            self._journal.note(lambda: self._placements.put(known, former))
        self._placements.put(pod, plan)

    def _claims_of(self, pod: Pod) -> tuple[ResourceClaim, ...]:
        """Return the claims of which the pod is a consumer, or was about to become one."""
        named = (self._claims.get(key) for key in dict.fromkeys(claim_keys(pod).values()))
        used = (one for one in named if one is not None and (one.status.reserved_for or one.key in self._originals))
        return (*used, *self._claims.special_claims_of(pod))

    def _settle_claim(self, key: ObjectKey) -> None:
        """Let the claim be what follows from its state at first, and from who is gone."""
        before = self._claims.get(key)
        if before is None:
            return
        original = self._originals[key].status
        evictions = filter(None, (self._evicted.get(user.uid) for user in original.reserved_for))
        gone = {one.pod.metadata.uid for one in evictions if one.as_ is EvictedAs.GONE} | {self._unreserved.get(key)}
        users = tuple(user for user in original.reserved_for if user.uid not in gone)
        is_left = bool(original.reserved_for) and not users and not self._claims.intended_consumers(key)
        allocation = None if is_left else original.allocation
        if users == before.status.reserved_for and allocation is before.status.allocation:
            return
        self._journal.note(lambda: self._claims.apply(before))
        self._claims.apply(replace(before, status=replace(before.status, reserved_for=users, allocation=allocation)))


def as_unplaced(pod: Pod) -> Pod:
    """Return the pod without its node. It has its whole run time ahead, which decides if it passes a reservation."""
    return replace(pod, spec=replace(pod.spec, node_name=""), status=replace(pod.status, start_time=""))


def successor_of(pod: Pod) -> Pod:
    """Return the pod that a controller would create for an evicted one: the same name and spec, another UID."""
    return Pod(
        replace(pod.metadata, uid=pod.metadata.uid + SUFFIX, deletion_timestamp=""),
        replace(pod.spec, node_name=""),
        PodStatus(resource_claim_statuses=pod.status.resource_claim_statuses),
    )


def claim_for_successor(claim: ResourceClaim, pod: Pod) -> ResourceClaim | None:
    """Return the claim as it is made for the pod's successor; None if it was not made for the pod."""
    metadata = owned_by_successor(claim.metadata, pod)
    return None if metadata is None else ResourceClaim(metadata=metadata, spec=claim.spec)


def owned_by_successor(metadata: ObjectMeta, pod: Pod) -> ObjectMeta | None:
    """Return the metadata with the pod's successor as its owner; None if the pod does not own the object."""
    owner = metadata.controller
    if owner is None or owner.uid != pod.metadata.uid:
        return None
    return replace(metadata, owner_references=(replace(owner, uid=owner.uid + SUFFIX),))
