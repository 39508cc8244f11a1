"""What NodePools can still launch, as room for drivers and their executors, and as devices of a model."""

from collections.abc import Hashable, Iterator

from dra_scheduling.basics.mappings import plus
from dra_scheduling.charges.capacity import Capacity
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolIndex
from dra_scheduling.fit.plugins.taint_toleration import untolerated
from dra_scheduling.fit.rules import NODE_RULES, BarePod, demands, prepare
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory import Machine, PoolTemplate
from dra_scheduling.inventory.nodepool_templates import template_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.nodeclaims import NodeClaim, NodeClaimSpec
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, NodeStatus, Pod
from dra_scheduling.provisioning.nodeclaim_builder import is_custom_label
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.placeholder_daemons import daemons_evicted_by
from dra_scheduling.provisioning.pod_requirements import variants
from dra_scheduling.provisioning.who_provisions import karpenter_pools
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts, DeviceResource
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.state.node_state import NodeState

_UNLIMITED_NODES = 1_000_000


class LaunchableRoom:
    """The `NodesToCome` of a cluster: those on their way, and those that the limits of its NodePools allow."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._inventory = cluster, cluster.inventory
        self._models: dict[DeviceResource, bool] = {}
        self._models_revision = (-1, -1)

    def model_gaps(self) -> dict[str, ModelGap]:
        """Return the models that may miss devices. One that a NodePool can launch is not absent, even at its limits."""
        models = self._cluster.queues.models.by_name
        gaps = self._cluster.charges.model_gaps().items()
        return {name: gap for name, gap in gaps if gap is not ModelGap.ABSENT or not self._can_launch(models[name])}

    def _can_launch(self, model: DeviceResource) -> bool:
        if (revision := (self._inventory.revision, self._cluster.classes.revision)) != self._models_revision:
            self._models, self._models_revision = {}, revision
        if model not in self._models:
            measure = DeviceMeasure((self._cluster.charges.gpu, model))
            types = (
                (one, pool) for pool in self._inventory.templates() for one in self._inventory.table(pool).machines
            )
            is_ours = any(one.has_devices and self._size_of(one, pool, measure).get(model.name) for one, pool in types)
            self._models[model] = is_ours or any(_may_label(pool, model) for pool in karpenter_pools(self._cluster))
        return self._models[model]

    def revision(self) -> Hashable:
        """Return a value that changes with the pools, their types and the number of NodeClaims."""
        return len(self._inventory.claims), *map(self._inventory.table, self._inventory.templates())

    def cover(self, pod: Pod, own: Amounts, lacking: Amounts, measure: DeviceMeasure) -> bool:
        """Whether they bring what is `lacking`, in machines that suit a pod which takes `own`."""
        claims, nodes = self._inventory.claims, self._cluster.nodes
        coming = frozenset(name for name, one in claims.items() if one.status.node_name not in nodes)
        limits = Limits(self._cluster).without(frozenset(), coming)
        for pool in self._inventory.templates():
            most = dict.fromkeys(lacking, 0)
            for machine, count in self._machines(pod, pool, limits):
                size = self._size_of(machine, pool, measure)
                if all(amount <= size.get(name, 0) for name, amount in own.items()):
                    most = {name: max(amount, count * size.get(name, 0)) for name, amount in most.items()}
                    if all(amount <= most[name] for name, amount in lacking.items()):
                        return True
            lacking = plus(lacking, most, -1)
        return False

    def _machines(self, pod: Pod, pool: PoolTemplate, limits: Limits) -> Iterator[tuple[Machine, int]]:
        """Yield the types that the pod may use, each with how many of it the pool's limits allow."""
        if any(untolerated(pool.taints, pod)):
            return
        table, known = self._inventory.table(pool, daemons_evicted_by(self._cluster, (pod,))), pool.requirements
        required = {one.requirements for one in variants(pod, demands(prepare(NODE_RULES, BarePod(pod)).checks))}
        allowed = [known.narrowed(one) for one in required if one is not None and known.conflict(one) is None]
        left = limits.left_of(pool, table)
        spec = NodeClaimSpec(node_class_ref=pool.pool.spec.template.spec.node_class_ref, requirements=())
        for machine in table.members(limits.within(pool, table)):
            may_serve = machine.devices.devices.pools or not pod.spec.resource_claims
            if may_serve and any(machine.price_within(one) is not None for one in allowed):
                labels = {NODE_POOL_LABEL: pool.name, INSTANCE_TYPE_LABEL: machine.name}
                taken = +Limits(self._cluster).total_of(
                    pool, [NodeClaim(metadata=ObjectMeta(labels=labels), spec=spec)]
                )
                yield machine, min((left[name] // amount for name, amount in taken.items()), default=_UNLIMITED_NODES)

    def _size_of(self, machine: Machine, pool: PoolTemplate, measure: DeviceMeasure) -> Amounts:
        if (expanded := self._inventory.expanded(machine.instance_type)) is None:
            return NO_AMOUNTS
        known = pool.requirements.narrowed(machine.requirements)
        wanted = (pair for model in measure.models.values() for pair in model.node_selector)
        labels = {key: value for key, value in wanted if (one := known.of(key)).has(value) and not one.excludes}
        node = Node(ObjectMeta(name="node", labels=labels), status=NodeStatus(allocatable=expanded.offered))
        pools = PoolIndex(self._cluster.features)
        for published in expanded.slices_for_node(node.name, node_uid=""):
            pools.apply(published)
        capacity = Capacity(measure, {node.name: NodeState(node, {})}, pools, self._cluster.classes)
        capacity.refresh()
        return capacity.total | measure.of_allocatable(machine.allocatable.items(), measure.models_on(labels))


def _may_label(pool: NodePool, model: DeviceResource) -> bool:
    """Whether Karpenter may launch a node of the pool with the model's labels. Its types are not known here."""
    known, group = template_of(pool).requirements, pool.spec.template.spec.node_class_ref.group
    return bool(model.node_selector) and all(
        known.by_key[key].has(value) if key in known.by_key else not is_custom_label(key, group)
        for key, value in model.node_selector
    )
