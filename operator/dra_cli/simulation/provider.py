"""Plays providers, kubelets and DRA drivers: what there is in the API once a NodeClaim's machine is up."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from dra_cli.emulation.admission import HOSTNAME
from dra_cli.emulation.claims_from_templates import ClaimMaker
from dra_cli.emulation.workload_pods import DAEMON_TOLERATIONS, pinned
from dra_cli.manifests.names_and_uids import uid_of, with_uid
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, Expanded
from dra_scheduling.inventory.capacity_reservations import machines_in_use
from dra_scheduling.inventory.daemonset_overhead import takes_devices
from dra_scheduling.inventory.observed_nodes import expected_in
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.conditions import Condition, with_condition
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import INITIALIZED_LABEL, NODE_POOL_LABEL, REGISTERED_LABEL, Node, NodeCondition, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.nodeclaims import NodeSlices, gate_reason
from dra_scheduling.nodeclaims.cheapest_offering import chosen
from dra_scheduling.nodeclaims.conditions import INITIALIZED, LAUNCHED, READY, REGISTERED
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.provisioning.launched_node import launched_node
from dra_scheduling.provisioning.placeholder_daemons import placeholder_daemons

PROVIDER = "simulated://"
PHASES = (LAUNCHED, REGISTERED, INITIALIZED, READY)

Arrival = NodeClaim | Node | CSINode | ResourceSlice | ResourceClaim | Pod


class Provider:
    """A simulated provider that brings NodeClaims up at `now` (RFC 3339). It applies nothing to the cluster.

    `slices` are those that were published before.
    """

    def __init__(self, cluster: Cluster, catalogue: Catalogue, slices: Iterable[ResourceSlice], now: str) -> None:
        self._cluster = cluster
        self._catalogue = catalogue
        self._now = now
        self._slices = NodeSlices(cluster.features)
        for resource_slice in slices:
            self._slices.apply(resource_slice)

    def arrivals(self, claim: NodeClaim) -> tuple[Arrival, ...]:
        """Return what there is once the NodeClaim is an initialized node; nothing where no machine can be had."""
        claim = with_uid(claim)
        state = self._cluster.node_of(claim)
        there = None if state is None else state.node
        if (launched := self._launched(claim, there)) is None:
            return ()
        claim, expanded = launched
        node = _opened(claim, there) if there is not None else self._as_expected(claim, _node(claim, expanded))
        daemons = self._daemons(node) if there is None else ()
        return (self._up(claim, node.name), node, *self._published(expanded, node), *daemons)

    def _launched(self, claim: NodeClaim, node: Node | None) -> tuple[NodeClaim, Expanded | None] | None:
        # As in a plan, the type that was launched counts, whatever the cloud calls the machine.
        labels = claim.metadata.labels if node is None else {**node.metadata.labels, **claim.metadata.labels}
        node_class = claim.spec.node_class_ref.name
        if (named := labels.get(INSTANCE_TYPE_LABEL)) is not None:
            if (expanded := self._catalogue.called(named, node_class)) is None:
                return None if node is None else (claim, None)
            return _with_room(claim, expanded), expanded
        nodes = (state.node for state in self._cluster.nodes.values())
        in_use = machines_in_use(self._cluster.inventory.claims.values(), nodes)
        instance = chosen(claim, self._catalogue.of_class(node_class), in_use)
        if instance is None:
            return None
        metadata = replace(claim.metadata, labels={**instance.labels, **claim.metadata.labels})
        return _with_room(replace(claim, metadata=metadata), instance.expanded), instance.expanded

    def _as_expected(self, claim: NodeClaim, node: Node) -> Node:
        """Return the new node with the room, time slices and labels that others of its type have shown."""
        inventory = self._cluster.inventory
        machine = inventory.machine_of_claim(claim)
        if machine is None or (expanded := inventory.expanded(machine.instance_type)) is None:
            return node
        pool = claim.metadata.labels[NODE_POOL_LABEL]
        expected = expected_in(inventory.instance_types[machine.instance_type], expanded, pool)
        slices = {name: expected.allocatable[name] for name in machine.unsliced}
        has = node.status
        status = replace(has, allocatable=has.allocatable | expected.allocatable, capacity=has.capacity | slices)
        metadata = replace(node.metadata, labels={**machine.late_labels, **node.metadata.labels})
        return replace(node, metadata=metadata, status=status)

    def _up(self, claim: NodeClaim, node: str) -> NodeClaim:
        conditions = claim.status.conditions
        for kind in PHASES:
            new = Condition(type=kind, status="True", reason=kind, last_transition_time=self._now)
            conditions = with_condition(conditions, new)
        created = claim.metadata.creation_timestamp or self._now
        return replace(
            claim,
            metadata=replace(claim.metadata, creation_timestamp=created),
            status=replace(claim.status, node_name=node, provider_id=_provider_id(claim), conditions=conditions),
        )

    def _daemons(self, node: Node) -> Iterator[Pod | ResourceClaim]:
        """Yield the pods that DaemonSets have on a new node, with their claims.

        On a node that was there before they are in the input. Those that ask for devices have yet to be given some.
        """
        inventory, placeholders = self._cluster.inventory, dict(placeholder_daemons(self._cluster))
        allocatable = in_base_units(node.status.allocatable.items())
        for daemon in inventory.daemon_sets.values():
            pattern = inventory.expected_pod(daemon.key)
            spec = replace(pattern.spec, tolerations=(*pattern.spec.tolerations, *DAEMON_TOLERATIONS))
            pod = replace(pattern, spec=spec)
            if static_refusal(pod, node) is not None:
                continue
            if daemon.key in placeholders or takes_devices(daemon, allocatable):
                maker = ClaimMaker({}, inventory.claim_templates, {})
                waiting = maker.serve(with_uid(_daemon_pod(daemon, replace(pod, spec=pinned(spec, node.name)), node)))
                yield from maker.claims.values()
                yield waiting
            else:
                bound = replace(pod, spec=replace(spec, node_name=node.name))
                yield with_uid(_daemon_pod(daemon, bound, node))

    def _published(self, expanded: Expanded | None, node: Node) -> Iterator[CSINode | ResourceSlice]:
        """Yield the node's CSINode and the slices of its drivers, unless they have been published completely."""
        if expanded is None:
            return
        csi_node = expanded.csi_node(node.name, node_uid=node.metadata.uid)
        if csi_node is not None and node.name not in self._cluster.volumes.on_nodes.drivers:
            yield with_uid(csi_node)
        known = self._slices
        late = {driver for driver in expanded.drivers if gate_reason((driver,), node.name, known) is not None}
        seen = [one for driver in late for pool in known.pools(node.name, driver) for one in pool]
        generation = 1 + max((one.spec.pool.generation for one in seen), default=0)
        for resource_slice in expanded.slices_for_node(node.name, node_uid=node.metadata.uid, generation=generation):
            if resource_slice.spec.driver in late:
                yield with_uid(resource_slice)


def _with_room(claim: NodeClaim, expanded: Expanded) -> NodeClaim:
    """Return the NodeClaim with what its machine has, where its provider has not said so already."""
    if claim.status.allocatable:
        return claim
    capacity, offered = dict(expanded.capacity), dict(expanded.offered)
    return replace(claim, status=replace(claim.status, capacity=capacity, allocatable=offered))


def _provider_id(claim: NodeClaim) -> str:
    return claim.status.provider_id or f"{PROVIDER}{claim.name}"


def _node(claim: NodeClaim, expanded: Expanded | None) -> Node:
    labels, declared = {**claim.metadata.labels, HOSTNAME: claim.name}, expanded.declared_features if expanded else ()
    node = launched_node(claim, labels, _provider_id(claim), declared, is_initialized=True)
    labels = node.metadata.labels
    meta = replace(claim.metadata, uid="", labels=labels, annotations={}, owner_references=(), finalizers=())
    return with_uid(Node(meta, node.spec, replace(node.status, conditions=(NodeCondition("Ready", "True"),))))


def _opened(claim: NodeClaim, node: Node) -> Node:
    """Return a node that is there as it is once it is initialized: what its NodeClaim does not say has gone."""
    labels = {**node.metadata.labels, REGISTERED_LABEL: "true", INITIALIZED_LABEL: "true"}
    kept = {(one.key, one.effect) for one in claim.spec.taints}
    taints = tuple(one for one in node.spec.taints if (one.key, one.effect) in kept)
    return replace(node, metadata=replace(node.metadata, labels=labels), spec=replace(node.spec, taints=taints))


def _daemon_pod(daemon: DaemonSet, pod: Pod, node: Node) -> Pod:
    meta = daemon.metadata
    uid = meta.uid or uid_of("DaemonSet", meta.namespace, meta.name)
    owner = OwnerReference("apps/v1", "DaemonSet", meta.name, uid, controller=True)
    metadata = replace(pod.metadata, name=f"{meta.name}-{node.name}", uid="", owner_references=(owner,))
    return replace(pod, metadata=metadata)
