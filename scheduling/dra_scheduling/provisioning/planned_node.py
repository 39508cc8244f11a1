"""A node that pods are planned for: one that is there, one being set up, or a NodeClaim that may become many types.

All four kinds of host are one class: what is known of the node, which types it may still become, and which pods,
devices and room are planned on it. `evaluate_host` asks whether it takes one pod more.
"""

from collections.abc import Mapping
from typing import Self

import msgspec

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.features import NODE_ALLOCATABLE
from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_amounts, exchange, plus
from dra_scheduling.basics.requirements import Requirements
from dra_scheduling.basics.resources import Resources
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolIndex
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory.machine_table import MachineRoom
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.daemonset_devices import DaemonSetDevices, Reserved
from dra_scheduling.provisioning.hosts.labels import HostLabels
from dra_scheduling.provisioning.hosts.spec import IN_FLIGHT, HostSpec, PlannedHost
from dra_scheduling.provisioning.node_allocatable_resources import NodeResourceLookup
from dra_scheduling.provisioning.pending_pod import Content, PendingPod
from dra_scheduling.provisioning.planned_volumes import HostVolumes
from dra_scheduling.provisioning.topology.plan_topology import PlanTopology
from dra_scheduling.state.host_ports import HostPort
from dra_scheduling.template_devices import Allotment, TemplateAllocator
from dra_scheduling.volumes.book import VolumeBook


class PlanEffort(msgspec.Struct, eq=False):
    """The effort of a plan so far: how often hosts were asked about a pod, and the steps of searches for devices."""

    asked: int = 0
    steps: int = 0
    of_pod: int = 0
    """The steps for the pod that is being planned."""

    def spend(self, steps: int) -> None:
        """Count the steps of a search."""
        self.steps += steps
        self.of_pod += steps


class PlanContext(msgspec.Struct, frozen=True, kw_only=True):
    """What all hosts of a plan have in common. `budget` is for all that is asked for one pod.

    `topology` counts the pods of the plan for affinity and spread. `of_node` is there where devices may take
    of the nodes' own resources. The `journal` is that of the open statement: what is planned is undone with it.
    """

    journal: Journal
    allocator: TemplateAllocator
    classes: ClassIndex
    pools: PoolIndex
    volumes: VolumeBook
    daemons: DaemonSetDevices
    topology: PlanTopology
    lookup: NodeResourceLookup
    of_node: NodeResourceLookup | None = None
    budget: SearchBudget
    effort: PlanEffort

    @classmethod
    def of(cls, cluster: Cluster, allocator: TemplateAllocator, budget: SearchBudget) -> Self:
        """Return the context of a new plan for the cluster."""
        lookup = NodeResourceLookup(cluster, allocator)
        of_node = lookup if cluster.features.has(NODE_ALLOCATABLE) else None
        return cls(
            journal=cluster.journal,
            allocator=allocator,
            classes=cluster.classes,
            pools=cluster.pools,
            volumes=cluster.volumes,
            daemons=DaemonSetDevices(cluster, allocator, budget, of_node),
            topology=PlanTopology(cluster),
            lookup=lookup,
            of_node=of_node,
            budget=budget,
            effort=PlanEffort(),
        )


class HostPlacement(msgspec.Struct, frozen=True, kw_only=True):
    """What a host becomes if it takes the pod; nothing is reserved yet.

    `of_node` is what its devices take of each kind of machine beyond what the pod itself needs.
    """

    types: int
    requirements: Requirements
    need: ExtendedNeed
    allotment: Allotment | None = None
    of_node: Mapping[str, Mapping[str, int]] = {}


class PlannedNode:
    """A host with the pods planned for it. `types` are those of the table that it may still become, as bits."""

    __slots__ = (
        "_amounts",
        "_daemons",
        "_has_devices",
        "_queries",
        "denied",
        "is_full",
        "is_plain",
        "of_node",
        "pods",
        "ports",
        "requirements",
        "spec",
        "types",
        "used",
    )

    def __init__(self, spec: HostSpec, requirements: Requirements, types: int, used: Mapping[str, int]) -> None:
        self.spec = spec
        self.requirements = requirements
        self.types = types
        self.used = dict(used)
        self.ports: tuple[HostPort, ...] = ()
        self.pods: list[Pod] = []
        self.is_full = False
        """Whether there is no room even for the smallest pod of the plan."""
        self.denied: dict[Content, int] = {}
        """By what claims ask for, the types whose devices cannot serve that any more: undone with what took them."""
        self.is_plain = not types & ~spec.table.plain
        """Whether it has no devices. Pods that need none go to such hosts first."""
        self.of_node: dict[str, Mapping[str, int]] = {}
        """What devices take of each kind of machine."""
        self._amounts: dict[str, dict[str, int]] = {}
        self._queries: dict[str, ClaimQuery] = {}
        self._daemons: Reserved | None = None
        self._has_devices = False

    @property
    def labels(self) -> HostLabels:
        """The labels that it can still get."""
        return HostLabels(self.spec, self.requirements, self.types)

    @property
    def queries(self) -> list[ClaimQuery]:
        """What the claims of its planned pods ask for."""
        return [query for uid, query in self._queries.items() if uid in self._amounts]

    def under(self, requirements: Requirements) -> PlannedHost:
        """Return what rules see of the host if its labels are like this."""
        return PlannedHost(self.spec, requirements, frozenset(self.ports))

    @property
    def may_regain_devices(self) -> bool:
        """Whether a DaemonSet has devices that it would not need if a pod confined the host to another place."""
        local = self.spec.table.local_daemons
        return bool(local) and not {daemon.key for daemon in local}.isdisjoint(self.daemons_within(self.requirements))

    @property
    def is_written(self) -> bool:
        """Whether it is a NodeClaim without a node, which its provider may launch as any of its types."""
        return self.spec.origin in IN_FLIGHT and self.spec.node is None

    def deny(self, content: Content, types: int, context: PlanContext) -> None:
        """Keep in mind that the devices of these types cannot serve this any more."""
        before = exchange(self.denied, content, self.denied.get(content, 0) | types)
        context.journal.note_private(lambda: exchange(self.denied, content, before))

    def add_pod(
        self, asked: PendingPod, need: ExtendedNeed, context: PlanContext, narrowed: Requirements | None = None
    ) -> None:
        """Let the pod take its room, ports and volumes, whatever devices it has. The host is about to be `narrowed`."""
        if asked.has_storage:
            volumes = HostVolumes(context.volumes, asked.pod, self.spec, narrowed or self.requirements, self.types)
            context.volumes.set_use(asked.pod.key, volumes.use())
        self._note_state(context, asked.pod.metadata.uid)
        add_amounts(self.used, need.node.items())
        self._amounts[asked.pod.metadata.uid] = need.node.amounts
        exchange(self._queries, asked.pod.metadata.uid, need.query)
        self.ports += asked.pod_class.ports
        self.pods.append(asked.pod)

    def remove_pod(self, asked: PendingPod, context: PlanContext) -> None:
        """Give back what a pod that was added took."""
        uid = asked.pod.metadata.uid
        self._note_state(context, uid)
        context.volumes.set_use(asked.pod.key, None)
        for name, amount in self._amounts.pop(uid, {}).items():
            self.used[name] -= amount
        ports = list(self.ports)
        for port in asked.pod_class.ports:
            ports.remove(port)
        self.ports = tuple(ports)
        self.pods = [pod for pod in self.pods if pod.metadata.uid != uid]

    def reserve(self, asked: PendingPod, placement: HostPlacement, context: PlanContext) -> None:
        """Let the pod have its placement; devices of types that are ruled out by it become free."""
        self.add_pod(asked, placement.need, context, placement.requirements)
        self.types = placement.types
        self.requirements = placement.requirements
        self._add_of_node(placement.of_node)
        if placement.allotment is not None:
            context.allocator.commit(placement.allotment)
            self._has_devices = True
        self._keep_devices(context)
        self.count(asked, context)

    def narrow(self, types: int, requirements: Requirements, context: PlanContext) -> bool:
        """Let the host be only these types under these requirements; return whether that leaves enough choice.

        Devices of types that are ruled out by it become free.
        """
        self._note_state(context)
        self.requirements = requirements
        self.types &= types & self.spec.table.offered(requirements)
        self._keep_devices(context)
        return bool(self.types) and self.has_choice(self.types, requirements)

    def count(self, asked: PendingPod, context: PlanContext) -> None:
        """Let affinity and spread count the host as it is now, and one of its pods."""
        if context.topology.terms:
            context.topology.count_host(self.labels)
            context.topology.count_pod(self.labels, asked)

    def reserve_for_daemons(self, context: PlanContext) -> Reserved:
        """Let DaemonSets have their devices before any pod has; return what that came to."""
        if self._daemons is None:
            self._note_state(context)
            self._daemons = context.daemons.reserve(self.spec, self.requirements, self.types)
            context.effort.steps += self._daemons.steps
            self._has_devices |= bool(self._daemons.holders)
            self._add_of_node(self._daemons.of_node)
        return self._daemons

    def daemons_within(self, requirements: Requirements) -> tuple[ObjectKey, ...]:
        """Return the DaemonSets that have devices where a node with these requirements can be."""
        return () if self._daemons is None else self._daemons.holders_within(requirements)

    def kind_of(self, names: frozenset[str]) -> frozenset[str]:
        """Return which of these resources its machines offer themselves; all of them agree once a pod is on it."""
        return next((offer for offer, mask in self.spec.table.by_offer(names) if mask & self.types), frozenset())

    def is_narrowed_by(self, placement: HostPlacement) -> bool:
        """Whether the placement rules out what a NodeClaim that is written already may still become."""
        if not self.spec.unattached.isdisjoint(placement.need.node.amounts):
            return True
        if not all(placement.requirements.of(key).may_be_absent for key in self.spec.unlabelled):
            return True
        if not self.is_written:
            return False
        table = self.spec.table
        return placement.types != self.types or not table.is_settled(
            self.types, self.requirements, placement.requirements
        )

    def offered(self, types: int, requirements: Requirements) -> int:
        """Return those of the types that can be had under the requirements; of a node that is there it is its own."""
        return types if self.spec.node is not None else types & self.spec.table.offered(requirements)

    def offers(self, name: str) -> bool:
        """Whether all of its types offer an extended resource themselves, so that no claim is made of it."""
        return all(offer or not types & self.types for offer, types in self.spec.table.by_offer(frozenset((name,))))

    def most_left(self, name: str, types: int) -> int:
        """Return the most that a further pod can get of a resource, on the best of these types or where all count."""
        room = self.spec.table.most_room
        return (room.least if self.is_written else room.most)(name, types) - self.used.get(name, 0)

    def has_room_for(self, more: Mapping[str, int]) -> bool:
        """Whether some type has room for so much more."""
        return bool(self.types & self.fitting(more, self.spec.table.most_room))

    def fitting(self, more: Resources | Mapping[str, int], room: MachineRoom) -> int:
        """Return the machines that have room for so much more."""
        table, total = self.spec.table, plus(self.used, more)
        mask = room.fitting(total)
        for name, of_devices in self.of_node.items():
            mask &= ~table.with_devices_of((name,)) | room.fitting(plus(total, of_devices))
        return mask

    def has_choice(self, types: int, requirements: Requirements) -> bool:
        """Whether these types leave as many values of labels possible as `minValues` asks for."""
        table = self.spec.table
        return all(
            (types.bit_count() if key == INSTANCE_TYPE_LABEL else len(table.values_of(key, types, requirements)))
            >= least
            for key, least in self.spec.min_values
        )

    def _keep_devices(self, context: PlanContext) -> None:
        """Free devices of types that are ruled out, and those for DaemonSets where the host cannot be any more."""
        if self._has_devices:
            context.allocator.retain(self.spec.name, self.spec.table.class_names(self.types))
        if self.spec.node is None and self._daemons is not None and self._daemons.holders:
            context.allocator.confine(self.spec.name, self.requirements)

    def _note_state(self, context: PlanContext, uid: str = "") -> None:
        """Note how the host is, so that what is done to it now, for the pod of this uid if any, can be undone."""
        if not context.journal.is_kept:
            return
        known = (self.types, self.requirements, self.ports, self.is_full, self.is_plain)
        daemons, used, of_node = (self._daemons, self._has_devices), dict(self.used), dict(self.of_node)
        pods, count, amounts = self.pods, len(self.pods), self._amounts.get(uid)

        def put_back() -> None:
            self.types, self.requirements, self.ports, self.is_full, self.is_plain = known
            (self._daemons, self._has_devices), self.used, self.of_node = daemons, used, of_node
            # The list is only ever added to, or another one takes its place.
            del pods[count:]
            self.pods = pods
            exchange(self._amounts, uid, amounts)

        context.journal.note_private(put_back)

    def _add_of_node(self, more: Mapping[str, Mapping[str, int]]) -> None:
        for name, amounts in more.items():
            self.of_node[name] = plus(self.of_node.get(name, {}), amounts)
