"""Finds claims and extended resources that no node or instance type of the input could serve with all devices free.

It runs the resource rules alone, so it needs no pod and can do with slices whose nodes are not in the input.
`empty_cluster` runs all rules.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Self

import msgspec

from dra_cli.commands.check.findings import Remarks, error, warning
from dra_cli.commands.check.nodepools import NodeSupply, PoolTypes
from dra_cli.commands.check.pods import CONTAINERS
from dra_cli.emulation.admission import HOSTNAME
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.allocation.claims.pod_claims import PodClaim, ResolvedClaims
from dra_scheduling.allocation.claims.requests import parse_claim
from dra_scheduling.allocation.claims.validation import CLASS_MISSING, INVALID_CLAIM
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.refusals import Refusal, as_reason, fold, one_line, with_asides_once
from dra_scheduling.basics.requirements import Requirements
from dra_scheduling.basics.resources import Resources
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.node_host import ClaimDevices, NodeHost
from dra_scheduling.fit.plugins.dynamic_resources import DynamicResources
from dra_scheduling.fit.plugins.extended_resources import ExtendedResources
from dra_scheduling.fit.plugins.node_resources_fit import NodeResourcesFit
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rule import ResourceCheck
from dra_scheduling.fit.rules import Rulebook, first_resource_refusal
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimSpec
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Node, Pod, PodSpec
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.hosts.instance_types_host import InstanceTypesHost
from dra_scheduling.provisioning.hosts.refusals import NODE_POOL, RefusalSource, merge, most_specific
from dra_scheduling.provisioning.hosts.spec import HostSpec, Origin
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import PlanContext, PlannedNode
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.template_devices import Published, SearchBudget, TemplateAllocator
from dra_scheduling.wire import write_value


class _IgnoreNativeResources(NodeResourcesFit):
    """NodeResourcesFit for extended resources only."""

    def fit(self, prepared: object, host: ResourceHost) -> Sequence[Refusal]:
        extended = Resources({name: amount for name, amount in host.need.node.items() if is_extended_name(name)})
        host.need = msgspec.structs.replace(host.need, node=extended)
        return super().fit(prepared, host)


DEVICE_RULES = Rulebook((ExtendedResources(), _IgnoreNativeResources(), DynamicResources()))


class _AnyOffering(InstanceTypesHost):
    """Instance types at their best: always available, and in the zone with the fewest DaemonSets."""

    def select(self, offered: frozenset[str], types: int, requirements: Requirements) -> Self:
        super().select(offered, types, requirements)
        self._room = self._table.most_room
        return self

    def _available(self, _: Requirements) -> int:
        return self.types


class Fitting:
    """The nodes and instance types of an input, without pods. Claims that can be served are cached by their spec."""

    def __init__(self, manifests: LoadedManifests, index: ClassIndex, features: Features, supply: NodeSupply) -> None:
        self._features = features
        self._devices = ClaimDevices(PoolIndex(features), Ledger(), index)
        slices = manifests.of(ResourceSlice)
        for value in slices:
            self._devices.pools.apply(value)
        for rule in manifests.of(DeviceTaintRule):
            self._devices.pools.apply_rule(rule)
        self._knows_devices = bool(slices)
        self._nodes = [NodeState(node, {}) for node in manifests.of(Node) or _named_nodes(slices)]
        self._served: set[str] = set()
        self._supply = supply

    def remarks(self, name: str, spec: ResourceClaimSpec, path: str) -> Remarks:
        """Yield why the claim, called by this name, could not be served even on an empty cluster."""
        parsed = parse_claim(name, spec, self._devices.classes.classes, self._features)
        if isinstance(parsed, Refusal):
            grade = error if parsed.reason == INVALID_CLAIM else warning
            if parsed.reason != CLASS_MISSING or self._devices.classes.classes or self._knows_devices:
                yield grade(path, f"is never served as it stands: {parsed.message}", parsed.reason)
            return
        content = str(write_value(spec))
        if content in self._served:
            return
        metadata = ObjectMeta(name=name, uid=name)
        resolved = ResolvedClaims((PodClaim(name=name, claim=ResourceClaim(metadata=metadata, spec=spec)),))
        pod_class = PodClass(Pod(metadata=metadata, spec=PodSpec()), resolved, (parsed,), rulebook=DEVICE_RULES)
        found = list(self._remarks(pod_class, self._nodes if self._knows_devices else (), path))
        if not found:
            self._served.add(content)
        yield from found

    def pod_remarks(self, pod: Pod) -> Remarks:
        """Yield why the extended resources of a pod could not be served even on an empty cluster."""
        rulebook = DEVICE_RULES._replace(features=self._features)
        return self._remarks(PodClass(pod, ResolvedClaims(), (), rulebook=rulebook), self._nodes, CONTAINERS)

    def _remarks(self, pod_class: PodClass, nodes: Iterable[NodeState], path: str) -> Remarks:
        against = _against(
            (self._on_node(pod_class, state) for state in nodes),
            ((one.pool, self._on_types(pod_class, one)) for one in self._supply.tables() if one.table.everything),
        )
        if against:
            yield warning(path, f"is never served by the devices of the input, all of them free: {against}")

    def _on_node(self, pod_class: PodClass, state: NodeState) -> Refusal | None:
        # Without any slice it is unknown what drivers publish.
        checks = pod_class.resource_checks if self._knows_devices else pod_class.room_checks
        return _proven_refusal(checks, NodeHost(pod_class, self._devices, SearchBudget()).visit(state))

    def _on_types(self, pod_class: PodClass, types: PoolTypes) -> Refusal | None:
        devices, cluster = self._devices, self._supply.cluster
        published = Published(devices.pools, frozenset())
        allocator = TemplateAllocator(published, devices.ledger, cluster.inventory.bindings())
        spec = HostSpec(name=f"pool {types.pool}", origin=Origin.NEW, table=types.table, node_pool=types.pool)
        host = _AnyOffering(
            PlannedNode(spec, types.requirements, types.table.everything, {}),
            PendingPod(pod_class.pod, pod_class, pod_class.resolved, devices.classes, self._features),
            PlanContext.of(cluster, allocator, SearchBudget()),
        )
        refusals = []
        for offered, members in host.by_offer():
            refusal = _proven_refusal(pod_class.resource_checks, host.select(offered, members, types.requirements))
            if refusal is None:
                return None
            refusals.append(refusal)
        return most_specific(refusals)


def _proven_refusal(checks: Iterable[ResourceCheck], host: ResourceHost) -> Refusal | None:
    """Return the first refusal, unless it only means that the search ran out of budget."""
    refusal = first_resource_refusal(checks, host)
    return None if host.is_undecided else refusal


def _against(of_nodes: Iterable[Refusal | None], of_types: Iterable[tuple[str, Refusal | None]]) -> str:
    """Return why no node, be it one that could be made, serves what is asked; nothing where one does."""
    refusals = []
    for refusal in of_nodes:
        if refusal is None:
            return ""
        refusals.append(refusal)
    of_pools = []
    for pool, refusal in of_types:
        if refusal is None:
            return ""
        of_pools.append((RefusalSource(NODE_POOL, pool) if pool else RefusalSource("instance types"), refusal))
    nodes, types = fold(refusals), map(as_reason, merge(of_pools))
    texts = [one_line(nodes, len(refusals))] if refusals else []
    return "; ".join((*texts, *(one.message for one in with_asides_once(types, nodes))))


def _named_nodes(slices: tuple[ResourceSlice, ...]) -> Iterator[Node]:
    """Yield the nodes that the slices name; nothing if a slice selects nodes by labels, which are unknown."""
    specs = [value.spec for value in slices]
    if not specs or any(spec.node_selector or any(device.node_selector for device in spec.devices) for spec in specs):
        return
    names = {spec.node_name for spec in specs} | {device.node_name for spec in specs for device in spec.devices}
    named = sorted(names - {""}) or [""]
    yield from (Node(metadata=ObjectMeta(name=name, labels={HOSTNAME: name})) for name in named)
