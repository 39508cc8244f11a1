"""The role `nodeclaims`: events enqueue objects, and workers reconcile them one step at a time."""

from collections.abc import Coroutine, Iterable, Mapping
from enum import Enum, auto
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from dra_kube.api import Api
from dra_kube.resources import Kind
from dra_operator.api.events import Recorder
from dra_operator.api.leader_election import Leadership
from dra_operator.host import monotonic, wall_time
from dra_operator.rate_limiting import timestamp
from dra_operator.roles.nodeclaims.claim_index import ClaimIndex
from dra_operator.roles.nodeclaims.karpenter_claims import ForeignClaims
from dra_operator.roles.nodeclaims.overdue_claims import is_under_way, show_overdue
from dra_operator.roles.nodeclaims.pod_events import PodEvents
from dra_operator.roles.nodeclaims.reconciler import Stepper, is_cache_current, is_irreversible
from dra_operator.roles.nodeclaims.writer import StepWriter, Unusable
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import BEHIND_SECONDS, Freshness
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling import nodeclaims
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption import ConditionInputs, Drift, deletion_reason_step, with_conditions_step
from dra_scheduling.disruption.conditions import EVENT_SECONDS
from dra_scheduling.disruption.pool_excess import over_limits
from dra_scheduling.instancetypes import Expanded, expand, namesake_fault, status_of
from dra_scheduling.inventory.daemonset_overhead import DaemonSets
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.nodeclaims import ChangeType, Step, Wait, is_own
from dra_scheduling.nodeclaims.conditions import CONSOLIDATABLE, OWN_GROUP
from dra_scheduling.nodeclaims.handover import handover_step
from dra_scheduling.nodeclaims.lifecycle import REVIEW_SECONDS
from dra_scheduling.nodeclaims.observed_room import doubt_times, doubted, observed_with, settles_at
from dra_scheduling.provisioning.nodepool_limits import SUPPLY
from dra_scheduling.settings.table import NodeClaimsMode
from dra_scheduling.wire import KubernetesObject, key_of

WORKERS = 16
SLICE_PAUSE = 0.05
POOL_PAUSE = 0.5
TYPE_PAUSE = 0.05


class Subject(Enum):
    """The kinds of things that are reconciled."""

    CLAIM = auto()
    POOL = auto()
    TYPE = auto()
    GONE = auto()
    """A delegated NodeClaim that has gone, by uid: the next one for its pods may have its name."""
    OVERDUE = auto()
    """The count of all NodeClaims that wait beyond their deadline."""


class Task(NamedTuple):
    """One object to reconcile."""

    subject: Subject
    name: str


COUNT_OVERDUE = Task(Subject.OVERDUE, "")
SUBJECTS: dict[Kind, Subject] = {
    NodeClaim: Subject.CLAIM,
    NodePool: Subject.POOL,
    InstanceType: Subject.TYPE,
}


class NodeClaimsRole:
    """The role `nodeclaims`, with all its parts. It lives on the event loop."""

    def __init__(
        self, settings: Settings, *, api: Api, cache: Cache, recorder: Recorder, leadership: Leadership
    ) -> None:
        self._mode = settings.nodeclaims
        self._features = settings.feature_gates
        self._deadlines = settings.deadlines
        self._cache = cache
        self._leadership = leadership
        self._writer = StepWriter(api, monotonic)
        self._index = ClaimIndex(cache, settings.feature_gates)
        self._supply = Cluster(features=settings.feature_gates)
        """For counting against limits."""
        self._daemons = DaemonSets()
        self._foreign = ForeignClaims(cache, self._index, settings.nodeclaims, settings.scheduler_name)
        self._gone: dict[str, tuple[NodeClaim, set[str]]] = {}
        """By uid, each with the types on which its failure has been written."""
        self._pod_events = PodEvents(wall_time)
        self._queue: WorkQueue[Task] = WorkQueue("nodeclaims")
        self._freshness = Freshness(api, cache)
        self._stepper = Stepper(self._writer, recorder, monotonic)
        self._unusable: dict[Task, Unusable] = {}

    def changed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerns."""
        if (subject := SUBJECTS.get(type(value))) is not None:
            self._unusable.pop(Task(subject, value.metadata.name), None)
        self._concern(value, (*self._index.changed(value), *self._foreign.concerned(value, is_gone=False)))
        if isinstance(value, SUPPLY):
            self._supply.apply(value)
        match value:
            case Pod():
                self._pods_moved(self._pod_events.changed(value))
            case NodeClaim() | Node():
                self._pool_concerned(value)
            case NodePool():
                self._queue.add(Task(Subject.POOL, value.name))
            case InstanceType():
                self._queue.add(Task(Subject.TYPE, value.name))
                self._type_concerned(value)
            case DeviceClass():
                self._all_pools_concerned()
            case DaemonSet():
                self._daemon_changed(value)
            case _:
                pass

    def removed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerned."""
        self._concern(value, (*self._index.removed(value), *self._foreign.concerned(value, is_gone=True)))
        if isinstance(value, SUPPLY):
            self._supply.remove(type(value), key_of(value))
        match value:
            case NodeClaim():
                if Task(Subject.CLAIM, value.name) not in self._unusable:
                    self._queue.forget(Task(Subject.CLAIM, value.name))
                self._keep_gone(value)
                self._witness_gone(value)
                self._pool_concerned(value)
            case Pod():
                self._pods_moved(self._pod_events.removed(key_of(value)))
            case InstanceType():
                self._type_concerned(value)
            case DeviceClass():
                self._all_pools_concerned()
            case Node():
                self._pod_events.forget(value.name)
                self._pool_concerned(value)
            case DaemonSet():
                self._daemons.remove(value.key)
            case _:
                pass

    def refused(self, kind: Kind, raw: Mapping[str, Any], problem: str) -> None:
        """Report in the status of an object of ours that it cannot be read."""
        subject = SUBJECTS.get(kind)
        value = Unusable(kind=kind, raw=raw, problem=problem)
        is_ours = value.group == OWN_GROUP and self._mode.creates
        if subject is not None and (is_ours or subject is Subject.TYPE):
            task = Task(subject, str(raw["metadata"]["name"]))
            self._unusable[task] = value
            self._queue.add(task)

    def deleted(self, kind: Kind, uid: str) -> None:
        """Forget an object that cannot be read and has gone."""
        self._forget(task for task, one in self._unusable.items() if one.kind is kind and one.uid == uid)

    def listed(self, kind: Kind, uids: frozenset[str]) -> None:
        """Forget the objects that cannot be read and are not in a whole list of their kind."""
        self._forget(task for task, one in self._unusable.items() if one.kind is kind and one.uid not in uids)

    def jobs(self) -> tuple[Coroutine[None, None, None], ...]:
        """Return what is to run on the event loop."""
        return tuple(self._queue.work(self._reconcile) for _ in range(WORKERS))

    def leadership_changed(self) -> None:
        """Enqueue everything as the new leader, or drop all that waits."""
        self._queue.clear()
        self._gone.clear()
        self._count_overdue()
        if not self._leadership.is_leading:
            return
        for kind, subject in SUBJECTS.items():
            for value in self._cache.values(kind):
                self._queue.add(Task(subject, value.metadata.name))
        for task in self._unusable:
            self._queue.add(task)

    async def stop(self, seconds: float) -> None:
        """Take up nothing more, and end the steps that are under way; what is left the next start finds."""
        await self._queue.finish(seconds)

    async def _reconcile(self, task: Task) -> None:
        if not self._leadership.is_leading:
            return
        if task in self._unusable:
            await self._writer.show_unusable(self._unusable[task], timestamp())
            return
        match task.subject:
            case Subject.CLAIM:
                claim = self._cache.get(NodeClaim, ObjectKey("", task.name))
                if claim is not None and self._mode is not NodeClaimsMode.PLAN:
                    await self._reconcile_claim(claim)
            case Subject.POOL:
                await self._reconcile_pool(task.name)
            case Subject.TYPE:
                await self._reconcile_type(task.name)
            case Subject.GONE:
                await self._reconcile_gone(task.name)
            case Subject.OVERDUE:
                self._count_overdue()

    def _count_overdue(self) -> None:
        """Only the active replica counts, and only while a NodeClaim comes or goes."""
        if show_overdue(self._cache.of_kind(NodeClaim) if self._leadership.is_leading else (), self._situation):
            self._queue.add_in(COUNT_OVERDUE, REVIEW_SECONDS)

    def _keep_gone(self, claim: NodeClaim) -> None:
        """Karpenter ends a failed launch within moments. A finalizer of ours could stall all its provisioning."""
        if self._leadership.is_leading and self._foreign.is_ours_to_end(claim):
            meta = replace(claim.metadata, deletion_timestamp=claim.metadata.deletion_timestamp or timestamp())
            self._gone[meta.uid] = (replace(claim, metadata=meta), set())
            self._queue.add(Task(Subject.GONE, meta.uid))

    async def _reconcile_gone(self, uid: str) -> None:
        if uid not in self._gone:
            return
        claim, written = self._gone[uid]
        step, instance_type = self._next_step(claim)
        await self._stepper.take(claim, step, instance_type)
        # A cache that is behind makes the second write conflict. If it succeeds, an older CRD has pruned the first.
        if isinstance(step, ChangeType) and step.name not in written:
            written.add(step.name)
            self._queue.add_in(Task(Subject.GONE, uid), TYPE_PAUSE)
        else:
            self._gone.pop(uid, None)

    async def _reconcile_claim(self, claim: NodeClaim) -> None:
        if is_under_way(claim):
            self._queue.add_in(COUNT_OVERDUE, REVIEW_SECONDS)
        step, instance_type = self._next_step(claim)
        if is_irreversible(claim, step):
            if not await is_cache_current(self._freshness, claim, self._index.nodes_of(claim)):
                self._queue.add_in(Task(Subject.CLAIM, claim.name), BEHIND_SECONDS)
                return
            step, instance_type = self._next_step(claim)
        pause = await self._stepper.take(claim, step, instance_type)
        if pause is not None:
            self._queue.add_in(Task(Subject.CLAIM, claim.name), pause)
        if isinstance(step, Wait):
            await self._observe(claim)

    async def _observe(self, claim: NodeClaim) -> None:
        """Note what the node says of its type. This is no step: where an older CRD prunes it, nothing waits for it."""
        (instance_type, expanded), nodes = self._index.type_of(claim), self._index.nodes_of(claim)
        if instance_type is None or expanded is None or len(nodes) != 1:
            return
        if instance_type.observed.nodes and (pause := settles_at(claim) - wall_time()) > 0:
            self._queue.add_in(Task(Subject.CLAIM, claim.name), pause)
        selected = self._daemons.selected_labels
        if room := observed_with(instance_type, expanded, claim, nodes[0], selected=selected, now=timestamp()):
            await self._writer.show_observed(instance_type, room)

    async def _doubt(self, value: InstanceType, expanded: Expanded) -> None:
        """End what a single node has said against its type, or come back when it is time to."""

        def claim_named(name: str) -> NodeClaim | None:
            return self._cache.get(NodeClaim, ObjectKey("", name))

        if room := doubted(value, expanded, claim_named, timestamp()):
            await self._writer.show_observed(value, room)
            return
        for _, time in doubt_times(value, expanded, claim_named):
            self._queue.add_in(Task(Subject.TYPE, value.name), max(time - wall_time(), TYPE_PAUSE))

    def _witness_gone(self, claim: NodeClaim) -> None:
        instance_type, _ = self._index.type_of(claim)
        if instance_type is not None and any(one.is_of(claim) for one in instance_type.observed.nodes):
            self._queue.add(Task(Subject.TYPE, instance_type.name))

    def _daemon_changed(self, daemon: DaemonSet) -> None:
        """Enqueue every NodeClaim if a label matters for the first time: its node may have had that all along."""
        before = self._daemons.selected_labels
        if self._daemons.apply(daemon) and not self._daemons.selected_labels <= before:
            self._concern(daemon, (claim.name for claim in self._cache.of_kind(NodeClaim)))

    def _situation(self, claim: NodeClaim) -> nodeclaims.NodeClaimSituation:
        nodes = self._index.nodes_of(claim)
        instance_type, expanded = self._index.type_of(claim)
        return nodeclaims.NodeClaimSituation(
            claim=claim,
            nodes=nodes,
            slices=self._index.slices,
            now=timestamp(),
            instance_type=instance_type,
            expanded=expanded,
            deadlines=self._deadlines,
            pods=partial(self._index.pods_on, nodes),
            is_needed=partial(self._foreign.is_needed, claim),
        )

    def _next_step(self, claim: NodeClaim) -> tuple[Step, InstanceType | None]:
        at = self._situation(claim)
        handover = handover_step(at) if self._mode.creates else Wait()
        if not isinstance(handover, Wait):
            return handover, at.instance_type
        step, instance_type = self._life_cycle_step(at)
        return handover.then(step), instance_type

    def _life_cycle_step(self, at: nodeclaims.NodeClaimSituation) -> tuple[Step, InstanceType | None]:
        claim, instance_type = at.claim, at.instance_type
        if not (is_own(claim) and self._mode.creates):
            step = self._foreign.step(at)
            if isinstance(step, ChangeType):
                instance_type = self._cache.get(InstanceType, ObjectKey("", step.name))
            return step, instance_type
        if claim.metadata.is_deleting:
            ending = nodeclaims.termination_step(claim, at.nodes, at.pods(), at.now)
            return deletion_reason_step(claim, at.now) or ending, instance_type
        return with_conditions_step(nodeclaims.next_step(at), self._condition_inputs(claim, at.now)), instance_type

    def _condition_inputs(self, claim: NodeClaim, now: str) -> ConditionInputs:
        pool = self._index.pool_of(claim)
        if pool is not None and pool.metadata.is_deleting:
            pool = None
        return ConditionInputs(
            claim=claim,
            pool=pool,
            difference=Drift(self._index.is_type).of(claim, pool) if pool is not None else None,
            now=now,
            last_pod_event=self._pod_events.last(claim.status.node_name),
        )

    async def _reconcile_pool(self, name: str) -> None:
        pool = self._cache.get(NodePool, ObjectKey("", name))
        if pool is None or not self._mode.creates or pool.metadata.is_deleting:
            return
        reference = pool.spec.template.spec.node_class_ref
        if reference.group != OWN_GROUP:
            return
        claims = self._index.claims_of(pool)
        nodes = {node.name: node for claim in claims for node in self._index.nodes_of(claim)}
        has_types = any(
            one.belongs_to(reference.name) and isinstance(expand(one, self._features), Expanded)
            for one in self._cache.of_kind(InstanceType)
        )
        excess = over_limits(self._supply, name, claims)
        status = nodeclaims.pool_status(pool, claims, nodes, has_types=has_types, now=timestamp(), over_limits=excess)
        if status != pool.status:
            await self._writer.show_pool(pool, status)

    async def _reconcile_type(self, name: str) -> None:
        value = self._cache.get(InstanceType, ObjectKey("", name))
        if value is None or value.metadata.is_deleting:
            return
        result = expand(value, self._features)
        fault = namesake_fault(value, self._index.namesakes(value), self._features)
        if fault is not None and isinstance(result, Expanded):
            result = (fault,)
        status = status_of(value, result, now=timestamp())
        if status != value.status:
            await self._writer.show_type(value, status)
        elif isinstance(result, Expanded) and self._mode is not NodeClaimsMode.PLAN:
            await self._doubt(value, result)

    def _forget(self, gone: Iterable[Task]) -> None:
        for task in tuple(gone):
            del self._unusable[task]
            self._queue.forget(task)

    def _concern(self, value: KubernetesObject, claims: Iterable[str]) -> None:
        for name in claims:
            task = Task(Subject.CLAIM, name)
            if isinstance(value, ResourceSlice):
                # The slices of a pool come one after another.
                self._queue.add_in(task, SLICE_PAUSE)
            else:
                self._queue.add(task)

    def _pods_moved(self, nodes: Iterable[str]) -> None:
        """Report at once that nodes are not to be consolidated; the time of the event can wait."""
        if not self._index.has_machines:
            return
        for claim in (claim for node in nodes for claim in self._index.claims_on(node) if is_own(claim)):
            is_said = claim.condition(CONSOLIDATABLE) is not None
            self._queue.add_in(Task(Subject.CLAIM, claim.name), 0.0 if is_said else EVENT_SECONDS)

    def _pool_concerned(self, value: NodeClaim | Node) -> None:
        if name := value.metadata.labels.get(NODE_POOL_LABEL):
            self._queue.add_in(Task(Subject.POOL, name), POOL_PAUSE)

    def _type_concerned(self, value: InstanceType) -> None:
        """Enqueue the other types of its name, and every pool."""
        for one in self._index.namesakes(value):
            self._queue.add(Task(Subject.TYPE, one.name))
        self._all_pools_concerned()

    def _all_pools_concerned(self) -> None:
        for pool in self._cache.of_kind(NodePool):
            self._queue.add_in(Task(Subject.POOL, pool.name), POOL_PAUSE)
