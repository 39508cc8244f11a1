"""The hosts that there are before anything new is made, and what is planned for them already."""

from collections.abc import Hashable, Iterator, Sequence
from functools import partial
from itertools import chain, product

import msgspec

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.features import OPTIONAL_NODE_OPERATIONS
from dra_scheduling.basics.mappings import summed
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, Requirements
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.ledger import holder_of
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.inventory import MachineTable, requested_drivers
from dra_scheduling.inventory.machine import machine_of_node
from dra_scheduling.inventory.replacements import is_replacement
from dra_scheduling.model.crds.instancetypes import Failure
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import LAUNCHED
from dra_scheduling.provisioning.hosts.evaluation import evaluate_host, known_refusal
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import planned_nodes
from dra_scheduling.provisioning.hosts.refusals import RefusalSource, TriedHosts
from dra_scheduling.provisioning.hosts.short_hosts import ShortHosts
from dra_scheduling.provisioning.hosts.spec import IN_FLIGHT, HostSpec, Origin
from dra_scheduling.provisioning.offering_backoff import BackoffIndex
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.provisioning.queue_limits import charge_plan, planned_own_charge
from dra_scheduling.provisioning.reserved_limits import TO_BE_EMPTIED, ReservedLimits
from dra_scheduling.provisioning.topology.plan_topology import PlanTopology
from dra_scheduling.state.node_state import NodeState, migrating_resources
from dra_scheduling.template_devices import DeviceHostType, Published, TemplateAllocator

WRITTEN = Refusal(
    reason="NodeClaimIsWritten",
    message="it may still launch as an instance type that cannot take the pod",
    wake=ClusterEvent.SUPPLY | ClusterEvent.NODE,
)


class Hosts:
    """Nodes about to have room, nodes being set up and planned NodeClaims, in this order, with their pods.

    What nominated pods take of room is counted at once. Their devices are reserved only when somebody else might want
    some (`replay`), because that means to search for them again.
    """

    def __init__(
        self,
        cluster: Cluster,
        budget: SearchBudget,
        now: str,
        situation: PendingChanges,
        backoffs: BackoffIndex | None = None,
    ) -> None:
        self._cluster = cluster
        self._situation = situation
        self.backoffs = backoffs or BackoffIndex(cluster, now)
        self._owed: dict[str, list[PendingPod]] = {}
        self._owing: dict[ObjectKey, str] = {}
        self._claims: dict[str, list[ObjectKey]] = {}
        for source in situation.wide:
            cluster.statement().release(source)
        published = Published(cluster.pools, situation.ready, _common_features(cluster))
        allocator = TemplateAllocator(
            published, cluster.ledger, cluster.inventory.bindings(), situation.replanning, cluster.journal
        )
        self.context = PlanContext.of(cluster, allocator, budget)
        self.local_context = msgspec.structs.replace(self.context, topology=PlanTopology(cluster))
        """The context for questions that leave affinity and spread out."""
        self.context.topology.expect_daemons()
        self._asked: dict[str, PendingPod] = {}
        self._nominees_with_terms: list[PendingPod] = []
        for uid in sorted(situation.going):
            cluster.placements.discount(uid)
        self.all: list[PlannedNode] = list(_emptying(cluster, situation))
        for host in planned_nodes(cluster, situation.in_flight):
            claim = cluster.inventory.claims[host.spec.name]
            ahead = self.backoffs.of(host.spec.table, _failures_ahead(host, claim))
            if ahead.every:
                host.spec = msgspec.structs.replace(host.spec, backoffs=ahead)
            self._remember_nominated(host, claim)
            self.all.append(host)
        self._shares_devices = bool(cluster.pools.wide())
        for host in self.all if cluster.queues else ():
            # Limits need what the devices of nominated pods will count, not an estimate.
            if not all(cluster.charges.is_exact(pod) for pod in host.pods):
                self.replay(host)

    def watch(self, pods: Sequence[PendingPod]) -> None:
        """Make the terms of pods known before hosts are asked about them. The first term starts all counting."""
        topology = self.context.topology
        is_counting = bool(topology.terms)
        new = topology.watch(pods if is_counting else (*self._nominees_with_terms, *pods))
        if not new:
            return
        for name in sorted(self._situation.closed):
            self._cluster.topology.set_node(name, None)
        for host in self.all:
            topology.count_host(host.labels)
            for pod in host.pods:
                topology.count_pod(host.labels, self._asked[pod.metadata.uid])
            for term in new:
                topology.note_undecided(term, host.labels, host.pods)

    def replay_for(self, asked: PendingPod) -> None:
        """Reserve the devices of nominated pods that have to do with what the pod asks for."""
        for key in asked.shared_claims:
            name = self._owing.get(key)
            for host in self.all if name is not None else ():
                if host.spec.name == name:
                    self.replay(host)
        if self._owed and self._shares_devices and asked.pod_class.has_devices:
            for host in self.all:
                self.replay(host)

    def replay(self, host: PlannedNode) -> bool:
        """Reserve the devices of the pods nominated to the host; return whether anything was to be done."""
        owed = self._owed.pop(host.spec.name, None)
        if not owed:
            return False
        owing = {key: name for one in owed for key in one.shared_claims if (name := self._owing.pop(key, ""))}
        self.context.journal.note_private(lambda: self._owe_again(host, owed, owing))
        for asked in owed:
            host.remove_pod(asked, self.context)
        for asked in owed:
            # Its domains were settled when it was nominated, and it is counted in them.
            placement = _first_placement(host, asked, asked.variants, self.local_context)
            if placement is not None:
                host.reserve(asked, placement, self.context)
                self.placed(host, asked, placement)
            else:
                self._charge(host, asked)
        return True

    def placed(self, host: PlannedNode, asked: PendingPod, placement: HostPlacement) -> None:
        """Note which claims have their devices on the host."""
        self._asked[asked.pod.metadata.uid] = asked
        keys = self._claims.setdefault(host.spec.name, [])
        former = len(keys)
        self.context.journal.note_private(lambda: keys.__delitem__(slice(former, None)))
        keys += asked.claim_keys(placement.need)
        if self._cluster.queues:
            charge_plan(self._cluster, host, asked, placement, self.context)

    def open(self, host: PlannedNode) -> None:
        """Add a host that nobody has asked before."""
        self.context.journal.note_private(self.all.pop)
        self.all.append(host)

    def claim_name(self, host: PlannedNode) -> str:
        """Return the name of the NodeClaim that the host is, empty for a node that is there."""
        return "" if host.spec.origin is Origin.THERE else host.spec.name

    def drivers_of(self, host: PlannedNode) -> frozenset[str]:
        """Return the drivers whose devices have to appear on the node: of template devices that pods are to have."""
        claim = self._cluster.inventory.claims.get(host.spec.name)
        found = set(requested_drivers(claim)) if claim is not None else set[str]()
        left = frozenset(host.spec.table.class_names(host.types))
        records = self.context.allocator.records
        for key in self._claims.get(host.spec.name, ()):
            record = records.get(key)
            if record is not None and record.candidate == host.spec.name:
                for name, served in record.by_type.items():
                    if name in left:
                        found.update(use.device.driver for use in served.uses if use.is_template)
        return frozenset(found)

    def _remember_nominated(self, host: PlannedNode, claim: NodeClaim) -> None:
        is_replacing = is_replacement(claim)
        for pod in self._cluster.nominated_pods(claim):
            if not self._is_to_come(pod, is_replacing=is_replacing):
                continue
            self._cluster.volumes.recreate_ephemeral(pod)
            asked = ask(self._cluster, pod, self._situation.replanning)
            if isinstance(asked, Refusal):
                continue
            self._asked[pod.metadata.uid] = asked
            if asked.domains:
                self._nominees_with_terms.append(asked)
            need = self._charge(host, asked)
            if need is not None and asked.claims(need) is not None:
                self._owed.setdefault(host.spec.name, []).append(asked)
                for key in asked.shared_claims:
                    self._owing[key] = host.spec.name

    def _charge(self, host: PlannedNode, asked: PendingPod) -> ExtendedNeed | None:
        need = asked.pod_class.needs.on(host.kind_of(asked.pod_class.extended), self._cluster.classes)
        if isinstance(need, Refusal):
            return None
        host.add_pod(asked, need, self.context)
        self._cluster.limits.plan(asked.pod, {}, planned_own_charge(self._cluster, host, asked, need))
        return need

    def _is_to_come(self, pod: Pod, *, is_replacing: bool) -> bool:
        """Whether the pod is still to take its room on the host that it was nominated to."""
        if not pod.spec.node_name:
            return self._cluster.is_pending(pod)
        return is_replacing and pod.metadata.uid in self._situation.going

    def _owe_again(self, host: PlannedNode, owed: list[PendingPod], owing: dict[ObjectKey, str]) -> None:
        self._owed[host.spec.name] = owed
        self._owing.update(owing)


def _first_placement(
    host: PlannedNode, asked: PendingPod, variants: Sequence[Variant], context: PlanContext
) -> HostPlacement | None:
    answers = (evaluate_host(host, asked, variant, context) for variant in variants)
    return next((answer for answer in answers if isinstance(answer, HostPlacement)), None)


def _common_features(cluster: Cluster) -> frozenset[str]:
    """Return the features that every new node declares, if they can matter to devices."""
    inventory = cluster.inventory
    templates = inventory.templates() if cluster.features.has(OPTIONAL_NODE_OPERATIONS) else ()
    declared = [frozenset(one.declared_features) for pool in templates for one in inventory.table(pool).machines]
    return frozenset.intersection(*declared) if declared else frozenset()


def _failures_ahead(host: PlannedNode, claim: NodeClaim) -> tuple[Failure, ...]:
    """Return what the machine may still fail at: what it has done stays done, whatever others of its type did."""
    if host.spec.node is not None:
        return (Failure.DEVICES,)
    return (Failure.REGISTRATION, Failure.DEVICES) if claim.holds(LAUNCHED) else tuple(Failure)


def _emptying(cluster: Cluster, situation: PendingChanges) -> Iterator[PlannedNode]:
    """Yield the nodes that pods are about to leave, as they will be then, by name."""
    for name in sorted(situation.emptying - situation.closed):
        state = cluster.nodes.get(name)
        if state is not None and not state.node.is_being_set_up:
            host = host_of_node(state, situation.going)
            host.is_plain &= not any(pool.pinned for pool in cluster.pools.on_node(state.place))
            yield host


def host_of_node(state: NodeState, going: frozenset[str] | None = None) -> PlannedNode:
    """Return a node that exists as it will be without the pods that go: all that are being deleted, or only these."""
    staying = [one for uid, one in state.charges.items() if not (one.is_going if going is None else uid in going)]
    used = summed(one.amounts for one in staying)
    machine = machine_of_node(state.node, state.allocatable, DeviceHostType(name=""))
    spec = HostSpec(
        name=state.node.name,
        origin=Origin.THERE,
        table=MachineTable((machine,)),
        taints=state.node.spec.taints,
        node=state.place,
        is_cordoned=state.node.spec.unschedulable,
        migrating=migrating_resources(staying, state.offered) if state.migrating else (),
    )
    offered = {name: amount for name, amount in used.items() if name in state.allocatable}
    host = PlannedNode(spec, Requirements.of_labels(state.node.metadata.labels), 1, offered)
    host.ports = tuple(port for one in staying for port in one.ports)
    return host


class KnownHosts:
    """Finds the first host of a plan that takes a pod, without asking those again that are known to refuse it."""

    def __init__(self, hosts: Hosts, reserved: ReservedLimits | None = None) -> None:
        self._hosts, self._reserved = hosts, reserved
        self._closed: dict[Hashable, int] = {}
        self._short = ShortHosts(hosts.context)
        last = {host.spec.origin: place for place, host in enumerate(hosts.all)}
        self._quoted = sum(1 << place for origin, place in last.items() if origin in IN_FLIGHT)
        """The hosts that are asked in any case, as bits: a pod's message has the refusal of the last of each kind."""

    def find(self, asked: PendingPod, number: int, tried: TriedHosts) -> tuple[PlannedNode, HostPlacement] | None:
        """Return a host for this variant of the pod. One without devices comes first if the pod needs none."""
        self._hosts.replay_for(asked)
        hosts, context, variant = self._hosts.all, self._hosts.context, asked.variants[number]
        first = max(self._first_open(asked, variant) if context.topology.terms else 0, tried.first_host)
        unknown = ((1 << len(hosts)) - 1) & ~self._short.of(asked) | self._quoted
        for is_plain in (None,) if asked.pod_class.has_devices else (True, False):
            start = max(first, tried.next_host.get((number, is_plain), 0))
            for place in members(unknown >> start << start):
                host = hosts[place]
                if is_plain is not None and host.is_plain is not is_plain:
                    continue
                placement = known_refusal(host, asked, context) or self._consider(place, asked, variant)
                if isinstance(placement, HostPlacement):
                    tried.next_host[number, is_plain] = place
                    return host, placement
                self._short.refused(place, host, asked)
                if host.spec.origin in IN_FLIGHT:
                    tried.refusals[number, RefusalSource(host.spec.origin.value)] = placement
            tried.next_host[number, is_plain] = len(hosts)
        return None

    def named(self, name: str, asked: PendingPod) -> tuple[PlannedNode, HostPlacement] | None:
        """Return the host of that name, if it takes any variant of the pod."""
        self._hosts.replay_for(asked)
        hosts = self._hosts.all
        places = [place for place, host in enumerate(hosts) if host.spec.name == name]
        for place, variant in product(places, asked.variants):
            if isinstance(found := self._consider(place, asked, variant), HostPlacement):
                return hosts[place], found
        return None

    def _first_open(self, asked: PendingPod, variant: Variant) -> int:
        """Return how many leading hosts the terms by hostname close. All classes with these terms share the answer."""
        hosts, topology = self._hosts.all, self._hosts.context.topology
        terms = [one for one in (*asked.domains, *variant.preferred) if one.key == HOSTNAME_LABEL]
        key = topology.state(terms), *(one.identity for one in terms)
        place = self._closed.get(key, 0)
        self._hosts.context.journal.note_private(partial(self._closed.__setitem__, key, place))
        while place < len(hosts) and any(topology.refusal_of(one, hosts[place].labels.hostname) for one in terms):
            place += 1
        self._closed[key] = place
        return place

    def _consider(self, place: int, asked: PendingPod, variant: Variant) -> HostPlacement | Refusal:
        host = self._hosts.all[place]
        if self._reserved and self._reserved.keeps_off(asked.pod, host.spec.node_pool, host.spec.name):
            return TO_BE_EMPTIED
        context = self._hosts.context
        found = evaluate_host(host, asked, variant, context)
        has_devices = isinstance(found, HostPlacement) and (found.allotment is not None or context.of_node is not None)
        if has_devices and self._hosts.replay(host):
            found = evaluate_host(host, asked, variant, context)
        if isinstance(found, Refusal) or not host.is_narrowed_by(found):
            return found
        self._short.narrowed(place, host, asked, found)
        return WRITTEN


class ExistingNodes:
    """The nodes that take moved pods, or pods whose obstacle the plan removes. The ranking says which to ask."""

    __slots__ = ("_budget", "_cluster", "_hosts", "_last", "_left", "_situation", "_there")

    def __init__(self, cluster: Cluster, situation: PendingChanges, hosts: Hosts, budget: SearchBudget) -> None:
        self._cluster = cluster
        self._situation = situation
        self._hosts = hosts
        self._budget = budget
        self._there = {host.spec.name: host for host in hosts.all if host.spec.origin is Origin.THERE}
        self._last: dict[Hashable, tuple[str, ...]] = {}
        self._left: dict[Hashable, Iterator[str]] = {}

    def may_use_freed(self, asked: PendingPod) -> bool:
        """Whether pods that go leave something that the pod could use on any node: its claim, or a wide device."""
        situation = self._situation
        if situation.wide and asked.pod_class.has_devices:
            return True
        return any(holder_of(item.claim) in situation.replanning.holders for item in asked.resolved.claims)

    def take(self, asked: PendingPod) -> PlannedNode | None:
        """Return the node that takes the pod from now on, None if there is none."""
        # A node that refused one pod of a group refuses the others until a domain opens: a plan only adds to it.
        topology = self._hosts.context.topology
        group = topology.group_of(asked), topology.state_for(asked)
        self._hosts.context.journal.note_private(self._left.clear)
        if group not in self._left:
            self._left[group] = self._cluster.statement().evaluate(asked.pod_class, self._budget)
            self._last.pop(group, None)
        for name in chain(self._last.pop(group, ()), self._left[group]):
            if host := self.take_on(name, asked):
                self._last[group] = (name,)
                return host
        return None

    def take_on(self, name: str, asked: PendingPod) -> PlannedNode | None:
        """Return this node if it takes the pod from now on."""
        self._hosts.replay_for(asked)
        host = self._host(name)
        # A node that is there already is good enough without what the pod only prefers.
        demanded = [one for one in asked.variants if not one.avoids] or asked.variants
        if host is None or (placement := _first_placement(host, asked, demanded, self._hosts.context)) is None:
            return None
        host.reserve(asked, placement, self._hosts.context)
        self._hosts.placed(host, asked, placement)
        return host

    def has_planned_pods(self, name: str) -> bool:
        """Whether the plan has given room of this node to a pod."""
        return name in self._there and bool(self._there[name].pods)

    def _host(self, name: str) -> PlannedNode | None:
        if name in self._situation.closed or name in self._situation.doubted or name not in self._cluster.nodes:
            return None
        host = self._there.get(name)
        if host is None:
            state = self._cluster.nodes[name]
            if state.node.is_being_set_up:
                return None
            host = self._there[name] = host_of_node(state, self._situation.going)
        return host
