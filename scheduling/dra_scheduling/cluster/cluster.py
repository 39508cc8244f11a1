"""The cluster as scheduling sees it, kept up to date object by object and the same whatever order they came in.

Nothing here is read from or written to anywhere: watch events, files and tests all end in `apply` and `remove`, and
what is decided but not yet visible is counted through `assume`.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any

from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.charges.limits import QueueLimits
from dra_scheduling.cluster.statement import Statement, StatementParts
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.devices.ledger import Cooldown, Ledger
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.pod_class import PodClassCache
from dra_scheduling.fit.rule import Rule, RuleView
from dra_scheduling.fit.rules import RULES, Rulebook
from dra_scheduling.fit.score_profiles import PACK, Profile
from dra_scheduling.inventory import Inventory
from dra_scheduling.jobs.gang_nodes import GangNodes
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.membership import Grouping
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.daemonsets import DaemonSet
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.evictions import PodDisruptionBudget
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.model.instancetypes import InstanceType
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.nodeclaims import NodeClaim
from dra_scheduling.model.nodepools import NodePool
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs
from dra_scheduling.model.podgroups import JobObject
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.queues import Queue, QueueUsage
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.storage import StorageObject
from dra_scheduling.model.workloads import ReplicaSet, SelectingObject, StatefulSet
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.queues.fair_shares import FairShares
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.claim_book import ClaimBook
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.state.node_images import NodeImages
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.state.refused_evictions import RefusedEvictions
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.volumes.volume_book import VolumeBook
from dra_scheduling.wire import KubernetesObject, key_of

DEFAULT_SCHEDULER_NAME = "dra-scheduler"
DEFAULT_SCHEDULER_NAMES = frozenset({DEFAULT_SCHEDULER_NAME})
Offer = Namespace | PodDisruptionBudget | ResourceSlice | DeviceTaintRule | DeviceClass | SelectingObject


class Cluster:
    """Nodes, pods, claims, pools and classes, with the ledger of taken devices that follows from them.

    `node_class_groups` are those of the NodePools that nodes may be planned for; None stands for all. Devices in
    `cooldown` are given out where no other ones would do.
    """

    def __init__(  # noqa: PLR0913 - independent settings, each with a default
        self,
        scheduler_names: frozenset[str] = DEFAULT_SCHEDULER_NAMES,
        features: Features = DEFAULT_FEATURES,
        node_class_groups: frozenset[str] | None = None,
        cooldown: Cooldown | None = None,
        *,
        rules: tuple[Rule[Any], ...] = RULES,
        profile: Profile = PACK,
        topology_args: TopologyArgs = DEFAULT_TOPOLOGY_ARGS,
        grouping: Grouping = Grouping.SNAPSHOT,
        gpu: DeviceResource = DEFAULT_GPU,
    ) -> None:
        self.scheduler_names = scheduler_names
        self.journal = Journal()
        """The inverses of what the open statement has done."""
        self._statement: Statement | None = None
        self.changes = ChangeLog(self.journal)
        self.pools = PoolIndex(features)
        self.ledger = Ledger(cooldown, self.journal)
        self.classes = ClassIndex()
        self.queues = QueueTree()
        self.nodes: dict[str, NodeState] = {}
        self._by_machine: dict[str, set[str]] = {}
        self.namespaces: dict[str, Namespace] = {}
        self.claims = ClaimBook(self.ledger, self.pools, self.changes)
        self.volumes = VolumeBook(self.changes)
        self.topology = ClusterTopology(self.journal, topology_args)
        self.placements = Commitments(self.nodes, self.claims, self.changes, self.volumes.set_use, self.topology)
        self.jobs = JobIndex(self.placements, grouping)
        self._images = NodeImages(self.changes)
        self.inventory = Inventory(features, node_class_groups)
        self.charges = ClusterCharges(
            ChargeSources(
                scheduler_names,
                self.nodes,
                self.pools,
                self.classes,
                self.claims,
                self.inventory.claim_templates,
                self.placements,
                self.jobs,
                self.queues,
            ),
            self.journal,
            gpu,
        )
        self.limits = QueueLimits(self.charges, self.journal)
        self.shares = FairShares(self.queues, self.charges)
        self.gang_nodes = GangNodes(self.jobs, self.changes)
        view = RuleView(self.topology, self.volumes, self._images, self.limits.verdict, self.gang_nodes)
        self._rulebook = Rulebook(rules, view, profile)
        self.pod_classes = PodClassCache(features, rulebook=self._rulebook)
        self.budgets: dict[ObjectKey, PodDisruptionBudget] = {}
        self.refused_evictions = RefusedEvictions()
        self.features = features

    def apply(self, value: KubernetesObject) -> ClusterEvent:
        """Add an object or take over its new state; return what kind of pending pods this could help."""
        change = self._apply(value)
        return change | self.charges.observed(type(value), value) if self.queues.revision else change

    def _apply(self, value: KubernetesObject) -> ClusterEvent:
        match value:
            case Pod():
                return self.jobs.apply_pod(value) | self.placements.apply_pod(value) | self.inventory.apply_pod(value)
            case ResourceClaim():
                return self.claims.apply(value)
            case BindRequest():
                return self.placements.apply_bind_request(value)
            case Node():
                return self._apply_node(value)
            case NodePool() | NodeClaim() | InstanceType() | DaemonSet() | ResourceClaimTemplate():
                return self.inventory.apply(value)
            case _:
                return self._apply_other(value)

    def remove(self, kind: type[KubernetesObject], key: ObjectKey) -> ClusterEvent:
        """Forget an object; return what kind of pending pods this could help."""
        if kind is Pod:
            # Its claims stay charged to its queue until they are deallocated.
            self.charges.book()
        return self._remove(kind, key) | self.charges.observed(kind)

    def _remove(self, kind: type[KubernetesObject], key: ObjectKey) -> ClusterEvent:
        removals: dict[type[KubernetesObject], Callable[[ObjectKey], ClusterEvent]] = {
            Pod: self._remove_pod,
            ResourceClaim: self.claims.remove,
            BindRequest: self.placements.remove_bind_request,
            Node: self._remove_node,
            Namespace: self._remove_namespace,
            ResourceSlice: self._remove_slice,
            DeviceTaintRule: self._remove_rule,
            DeviceClass: self._remove_class,
            Queue: lambda key: self._queues_set(self.queues.remove(Queue, key.name)),
            QueueUsage: lambda key: self.queues.remove(QueueUsage, key.name),
        }
        removal = removals.get(kind)
        if removal is not None:
            return removal(key)
        if issubclass(kind, StorageObject):
            return self.volumes.set_object(kind, key, None)
        if issubclass(kind, ReplicaSet | StatefulSet):
            self.jobs.set_owner(kind, key, None)
        if issubclass(kind, SelectingObject):
            return self.topology.observe_selector(kind, key, None)
        if issubclass(kind, JobObject):
            return self.jobs.remove(kind, key)
        if kind is PodDisruptionBudget:
            self.budgets.pop(key, None)
            return ClusterEvent.VICTIMS
        return self.inventory.remove(kind, key)

    def node_of(self, claim: NodeClaim) -> NodeState | None:
        """Return the node that a NodeClaim has become, which is there before the NodeClaim names it."""
        if claim.status.node_name:
            return self.nodes.get(claim.status.node_name)
        names = self._by_machine.get(claim.status.provider_id, set())
        return next((self.nodes[name] for name in sorted(names) if name in self.nodes), None)

    def nodes_made_for(self, pod: Pod) -> Iterator[tuple[NodeClaim, NodeState]]:
        """Yield the NodeClaims that name the pod and have become nodes, with these."""
        for claim in self.inventory.nominated_to(pod):
            state = self.node_of(claim)
            if state is not None:
                yield claim, state

    def assume(self, assignment: Assignment) -> None:
        """Count a decision: its room and devices are taken until the API server shows it, or until `forget`."""
        self.placements.assume(assignment)

    def forget(self, pod_uid: str) -> ClusterEvent:
        """Give back what an assumed decision took."""
        return self.placements.forget(pod_uid)

    def statement(self) -> Statement:
        """Return a transaction: what is done in its block is undone unless it is committed."""
        parts = StatementParts(
            self.journal,
            self.changes,
            self.nodes,
            self.topology,
            self.pools,
            self.ledger,
            self.classes,
            self.claims,
            self.placements,
            self.inventory,
            self.volumes,
        )
        found = Statement(parts)
        if not self.journal.is_open:
            self._statement = found
            # The capacity is not to be read while a trial has closed nodes.
            self.charges.book()
        return found

    @property
    def open_statement(self) -> Statement | None:
        """The statement whose block is running, if any."""
        return self._statement if self.journal.is_open else None

    @contextmanager
    def without_nomination(self, pod: Pod) -> Iterator[None]:
        """Let what is held for a nominated pod be free within the block, so that it is not in the pod's own way."""
        plan = self.placements.plan_of(pod.metadata.uid)
        # By trial, so that its devices start no cool-down.
        with nullcontext() if self.journal.is_open else self.statement():
            self.placements.set_plan(pod, None)
            try:
                yield
            finally:
                self.placements.set_plan(pod, plan)

    def forget_answers(self) -> None:
        """Forget what nodes said to pods so far, as after a start: the next answers are the same, and cost more."""
        self.pod_classes = PodClassCache(self.features, rulebook=self._rulebook)

    def pod(self, key: ObjectKey) -> Pod | None:
        """Return the pod of that name."""
        return self.placements.pods.get(key)

    def is_pending(self, pod: Pod) -> bool:
        """Whether the pod is ours to place: unbound, alive, and without a living BindRequest or plan."""
        return (
            pod.spec.scheduler_name in self.scheduler_names
            and not pod.spec.node_name
            and not pod.is_finished
            and not pod.metadata.is_deleting
            and not self.placements.is_committed(pod.key)
        )

    def pending(self) -> tuple[Pod, ...]:
        """Return the pods to place, in scheduling order."""
        return in_scheduling_order(pod for pod in self.placements.pods.values() if self.is_pending(pod))

    def _apply_node(self, node: Node) -> ClusterEvent:
        self._images.apply(node)
        self.charges.touch_node(node.name, node)
        state = self.nodes.get(node.name)
        if state is None or state.node.spec.provider_id != node.spec.provider_id:
            if state is not None:
                self._leave_machine(state.node)
            if node.spec.provider_id:
                self._by_machine.setdefault(node.spec.provider_id, set()).add(node.name)
        if state is None:
            self.nodes[node.name] = NodeState(node, self.placements.charges_on(node.name))
        elif not state.is_changed_by(node):
            # Its conditions and annotations are of no interest to pods, but to whoever looks after nodes.
            state.node = node
            return ClusterEvent.NOTHING
        else:
            state.update(node)
        self.pools.forget_node(node.name)
        self.changes.changed(node.name)
        change = ClusterEvent.NODE | self.volumes.set_node(node.name, node.metadata.labels)
        return change | self.topology.observe_node(node.name, node)

    def _remove_node(self, key: ObjectKey) -> ClusterEvent:
        self.charges.touch_node(key.name, None)
        state = self.nodes.pop(key.name, None)
        if state is not None:
            self._leave_machine(state.node)
            self.placements.let_go(key.name)
            self._images.remove(key.name)
            self.pools.forget_node(key.name)
            self.changes.changed(key.name)
            change = self.volumes.set_node(key.name, None)
            return change | self.topology.observe_node(key.name, None)
        return ClusterEvent.NOTHING

    def _leave_machine(self, node: Node) -> None:
        names = self._by_machine.get(node.spec.provider_id, set())
        names.discard(node.name)
        if not names:
            self._by_machine.pop(node.spec.provider_id, None)

    def _apply_namespace(self, namespace: Namespace) -> ClusterEvent:
        before = self.namespaces.get(namespace.metadata.name)
        self.namespaces[namespace.metadata.name] = namespace
        had = before is not None and before.allows_admin_access
        change = self.topology.observe_namespace(namespace.metadata.name, namespace.metadata.labels)
        return change if had == namespace.allows_admin_access else change | ClusterEvent.CLAIMS

    def _remove_namespace(self, key: ObjectKey) -> ClusterEvent:
        self.namespaces.pop(key.name, None)
        return self.topology.observe_namespace(key.name, {})

    def _apply_other(self, value: StorageObject | JobObject | Queue | QueueUsage | Offer) -> ClusterEvent:
        if isinstance(value, StorageObject):
            return self.volumes.set_object(type(value), key_of(value), value)
        if isinstance(value, JobObject):
            return self.jobs.apply(value)
        if isinstance(value, Queue | QueueUsage):
            return self._queues_set(self.queues.apply(value))
        if isinstance(value, ReplicaSet | StatefulSet):
            self.jobs.set_owner(type(value), key_of(value), value.metadata)
        return self._apply_offer(value)

    def _queues_set(self, change: ClusterEvent) -> ClusterEvent:
        self.jobs.set_queues(self.queues.objects)
        return change

    def _apply_offer(self, value: Offer) -> ClusterEvent:
        match value:
            case Namespace():
                return self._apply_namespace(value)
            case PodDisruptionBudget():
                self.budgets[value.key] = value
                return ClusterEvent.VICTIMS
            case ResourceSlice():
                reach = self.pools.apply(value)
                self.pools.teach(PoolKey(value.spec.driver, value.spec.pool.name), self.ledger)
                return self._reach_changed(reach)
            case DeviceTaintRule():
                return self._reach_changed(self.pools.apply_rule(value)) | self._templates_tainted()
            case DeviceClass():
                revision = self.classes.revision
                self.classes.apply(value)
                return self._classes_changed(revision)
            case _:
                return self.topology.observe_selector(type(value), key_of(value), value)

    def _remove_pod(self, key: ObjectKey) -> ClusterEvent:
        self.jobs.remove_pod(key)
        return self.placements.remove_pod(key) | self.inventory.remove_pod(key)

    def _remove_slice(self, key: ObjectKey) -> ClusterEvent:
        return self._reach_changed(self.pools.remove(key.name))

    def _remove_rule(self, key: ObjectKey) -> ClusterEvent:
        return self._reach_changed(self.pools.remove_rule(key.name)) | self._templates_tainted()

    def _templates_tainted(self) -> ClusterEvent:
        return self.inventory.taint(self.pools.rules_for_any_pool)

    def _remove_class(self, key: ObjectKey) -> ClusterEvent:
        revision = self.classes.revision
        self.classes.remove(key.name)
        return self._classes_changed(revision)

    def _reach_changed(self, reach: Reach) -> ClusterEvent:
        self.changes.reach_changed(reach)
        self.charges.touch_nodes(reach)
        return ClusterEvent.SLICES if reach.is_everywhere or reach.nodes else ClusterEvent.NOTHING

    def _classes_changed(self, before: int) -> ClusterEvent:
        return ClusterEvent.NOTHING if before == self.classes.revision else ClusterEvent.CLASSES


def in_scheduling_order(pods: Iterable[Pod]) -> tuple[Pod, ...]:
    """Return pods by priority, then age, then name, so that a decision never depends on the order of arrival."""
    return tuple(sorted(pods, key=lambda pod: pod.rank))
