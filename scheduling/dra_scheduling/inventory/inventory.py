"""What nodes could be made: NodePools, InstanceTypes, DaemonSets, and the NodeClaims that were made already.

Kept up to date object by object. What is found out of the pools and types is kept until one of them changes.
"""

from collections.abc import Callable, Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.mappings import exchange, remove_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.requirements import WELL_KNOWN_LABELS, Requirement, Requirements
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, Expanded, attribute_bindings, expand
from dra_scheduling.inventory.daemonset_overhead import DaemonSetOverhead, DaemonSets, requested_by, takes_devices
from dra_scheduling.inventory.delegation import is_delegated
from dra_scheduling.inventory.foreign_launches import ForeignLaunches
from dra_scheduling.inventory.machine import Machine, machine_of
from dra_scheduling.inventory.machine_table import MachineTable
from dra_scheduling.inventory.nodepool_templates import PoolTemplate, template_of
from dra_scheduling.inventory.nodepool_validation import pool_faults
from dra_scheduling.inventory.nominations import nominees_of, with_decided
from dra_scheduling.inventory.observed_nodes import expected_in, is_odd
from dra_scheduling.inventory.replacements import UNFIT, is_replacement
from dra_scheduling.model.claims import ResourceClaimTemplate
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.template_devices import AttributeBindings, DeviceHostType, TemplateDevices

InventoryObject = NodePool | InstanceType | NodeClaim | DaemonSet | ResourceClaimTemplate


class TaintedDevices:
    """The devices of instance types with the taints of DeviceTaintRules. Types with equal devices stay equal."""

    __slots__ = ("_kept", "_rules")

    def __init__(self) -> None:
        self._rules: tuple[DeviceTaintRule, ...] = ()
        self._kept: dict[TemplateDevices, TemplateDevices] = {}

    def follow(self, rules: tuple[DeviceTaintRule, ...]) -> bool:
        """Let these rules hold and no others; return whether that is news."""
        is_new = _content(rules) != _content(self._rules)
        self._rules = rules
        if is_new:
            self._kept.clear()
        return is_new

    def of(self, host: DeviceHostType) -> DeviceHostType:
        """Return the type with its devices tainted."""
        if not self._rules or not host.devices.pools:
            return host
        found = self._kept.get(host.devices)
        if found is None:
            found = self._kept[host.devices] = host.devices.tainted(self._rules)
        return replace(host, devices=found)

    def forget(self) -> None:
        """Keep nothing of types that may be gone."""
        self._kept.clear()


class Inventory:
    """NodePools, InstanceTypes, DaemonSets with the templates of their claims, and NodeClaims by name."""

    def __init__(
        self, features: Features = DEFAULT_FEATURES, groups: frozenset[str] | None = None, *, delegates: bool = False
    ) -> None:
        """`groups` are those of the node classes whose NodePools are planned with; None stands for all.

        With `delegates` the other pools are planned with too, and Karpenter launches their NodeClaims.
        """
        self._delegates = delegates
        self._features = features
        self._groups = groups
        self.pools: dict[str, NodePool] = {}
        self.instance_types: dict[str, InstanceType] = {}
        self._expanded: dict[str, Expanded] = {}
        self._daemons = DaemonSets()
        self.claim_templates: dict[ObjectKey, ResourceClaimTemplate] = {}
        self.claims: dict[str, NodeClaim] = {}
        """All NodeClaims by name, those included that were only decided."""
        self.claim_watchers: list[Callable[[str], object]] = []
        """Each is called with the name of a NodeClaim that has come, changed or gone."""
        self.revision = 0
        """Counts the changes of what nodes are made from."""
        self.foreign = ForeignLaunches()
        self._nominated: dict[str, dict[str, None]] = {}
        self.replacements: dict[str, NodeClaim] = {}
        """The NodeClaims that were made to replace others."""
        self._by_node: dict[str, dict[str, None]] = {}
        self._by_machine: dict[str, dict[str, None]] = {}
        # NodeClaims as the API has them, and what was decided about some that the API does not show yet.
        self._known: dict[str, NodeClaim] = {}
        self._pending: dict[str, NodeClaim] = {}
        self._templates: tuple[PoolTemplate, ...] | None = None
        self._tables: dict[tuple[str, frozenset[ObjectKey]], MachineTable] = {}
        self._tainted = TaintedDevices()
        self._bindings: AttributeBindings | None = None
        self._offers: frozenset[frozenset[str]] | None = None
        self._labels: tuple[list[Requirements], set[str]] | None = None

    def apply(self, value: InventoryObject) -> ClusterEvent:
        """Add an object or take over its new state; return what kind of pending pods this could help."""
        match value:
            case NodePool():
                return self._apply_pool(value)
            case InstanceType():
                return self._apply_type(value)
            case DaemonSet():
                return self._forget_answers() if self._daemons.apply(value) else ClusterEvent.NOTHING
            case ResourceClaimTemplate():
                key = ObjectKey(value.metadata.namespace, value.metadata.name)
                known = exchange(self.claim_templates, key, value)
                return ClusterEvent.NOTHING if known is not None and known.spec == value.spec else self._of_daemons(key)
            case NodeClaim():
                return self._apply_claim(value)

    def remove(self, kind: type, key: ObjectKey) -> ClusterEvent:
        """Forget an object; return what kind of pending pods this could help."""
        if kind is NodePool and self.pools.pop(key.name, None) is not None:
            return self._forget_answers()
        if kind is InstanceType and self.instance_types.pop(key.name, None) is not None:
            self._expanded.pop(key.name, None)
            return self._forget_answers()
        if kind is DaemonSet and self._daemons.remove(key):
            return self._forget_answers()
        if kind is ResourceClaimTemplate and self.claim_templates.pop(key, None) is not None:
            return self._of_daemons(key)
        if kind is NodeClaim:
            return self._remove_claim(key.name)
        return ClusterEvent.NOTHING

    def apply_pod(self, pod: Pod) -> ClusterEvent:
        """Take over a pod's state: those of DaemonSets tell what the next ones will take."""
        return self._forget_answers() if self._daemons.apply_pod(pod) else ClusterEvent.NOTHING

    def remove_pod(self, key: ObjectKey) -> ClusterEvent:
        """Forget a pod."""
        return self._forget_answers() if self._daemons.remove_pod(key) else ClusterEvent.NOTHING

    def taint(self, rules: tuple[DeviceTaintRule, ...]) -> ClusterEvent:
        """Let devices of nodes to come have the taints of these rules; return what kind of pods this could help."""
        return self._forget_answers() if self._tainted.follow(rules) else ClusterEvent.NOTHING

    def assume(self, claim: NodeClaim) -> None:
        """Count a NodeClaim as decided, new or with more nominated pods, until the API shows as much or `forget`."""
        self._pending[claim.name] = claim
        self._settle(claim.name)

    def assumed(self) -> tuple[NodeClaim, ...]:
        """Return the NodeClaims as they were decided that the API does not show yet."""
        return tuple(self._pending.values())

    def forget(self, name: str) -> ClusterEvent:
        """Count what was decided about a NodeClaim no longer: it could not be written down."""
        if self._pending.pop(name, None) is None:
            return ClusterEvent.NOTHING
        return self._settle(name)

    def templates(self) -> tuple[PoolTemplate, ...]:
        """Return the NodePools that nodes may be made for: by weight, the heaviest first, then by name.

        A pool of fixed size makes no nodes for pods, nor does one that is being deleted or invalid. One of another
        group does only if it is delegated to, and while Karpenter says that it is ready.
        """
        if self._templates is None:
            usable = [pool for pool in self.pools.values() if self._may_grow(pool)]
            usable.sort(key=lambda pool: (-pool.spec.weight, pool.name))
            self._templates = tuple(map(self._template_of, usable))
        return self._templates

    def possible_labels(self) -> tuple[list[Requirements], set[str]]:
        """Return the labels of each NodePool's new nodes, whoever launches them, and the keys that types add."""
        if self._labels is None:
            pools = [template_of(one).requirements for one in self.pools.values() if not one.metadata.is_deleting]
            self._labels = pools, {one.key for each in self.instance_types.values() for one in each.spec.requirements}
        return self._labels

    def is_karpenters(self, claim: NodeClaim) -> bool:
        """Whether Karpenter has planned the NodeClaim, in a pool that is not ours: we do not know what room is left."""
        is_foreign = self._groups is not None and claim.spec.node_class_ref.group not in self._groups
        return is_foreign and not is_delegated(claim)

    def is_delegated(self, pool: NodePool) -> bool:
        """Whether NodeClaims are written into the pool for Karpenter to launch."""
        return self._delegates and not self._is_ours(pool)

    def template(self, name: str) -> PoolTemplate | None:
        """Return what a NodePool starts from, whether or not it may still grow."""
        pool = self.pools.get(name)
        if pool is None:
            return None
        return next((one for one in self.templates() if one.name == name), None) or self._template_of(pool)

    def table(self, template: PoolTemplate, without: frozenset[ObjectKey] = frozenset()) -> MachineTable:
        """Return the instance types of the pool, less what DaemonSets take. Those in `without` take nothing."""
        found = self._tables.get((template.name, without))
        if found is None:
            node_class = template.pool.spec.template.spec.node_class_ref.name
            own = (self._machine_of(name, one, template) for name, one in self._of_class(node_class))
            machines = (self._less_daemons(_with_labels(one, template), template, without) for one in own)
            usable = (one for one in machines if template.requirements.conflict(one.requirements) is None)
            found = self._tables[template.name, without] = MachineTable(usable)
        return found

    def bindings(self) -> AttributeBindings:
        """Return which devices of which types will share attributes, in every pool."""
        if self._bindings is None:
            classes = {name: pool.spec.template.spec.node_class_ref.name for name, pool in sorted(self.pools.items())}
            types = {name: [one for _, one in self._of_class(node_class)] for name, node_class in classes.items()}
            self._bindings = attribute_bindings(types)
        return self._bindings

    def expanded(self, name: str) -> Expanded | None:
        """Return what the InstanceType of that name has, None where there is no usable one."""
        return self._expanded.get(name)

    def instance_type(self, name: str) -> InstanceType | None:
        """Return an instance type as it is written."""
        return self.instance_types.get(name)

    @property
    def offers(self) -> frozenset[frozenset[str]]:
        """The distinct sets of resources that nodes to be made for pods would offer themselves."""
        if self._offers is None:
            machines = (one for template in self.templates() for one in self.table(template).machines)
            self._offers = frozenset(frozenset(filter(one.offers, one.allocatable)) for one in machines)
        return self._offers

    @property
    def daemon_sets(self) -> Mapping[ObjectKey, DaemonSet]:
        """All DaemonSets by name."""
        return self._daemons.by_key

    def machine_of_claim(self, claim: NodeClaim) -> Machine | None:
        """Return the type that a NodeClaim was launched as, None where that or its pool is gone."""
        template = self.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
        if template is None:
            return None
        table = self.table(template)
        return next(table.members(table.named((claim.metadata.labels.get(INSTANCE_TYPE_LABEL, ""),))), None)

    def is_odd(self, claim: NodeClaim, node: Node) -> bool:
        """Whether the NodeClaim's node is known to be worse than the next one of its type is expected to be."""
        if (machine := self.machine_of_claim(claim)) is None:
            return False
        name = machine.instance_type
        return is_odd(self.instance_types[name], self._expanded[name], claim, node, self._daemons.selected_labels)

    def overhead(self, daemon: ObjectKey) -> DaemonSetOverhead:
        """Return what pods of a DaemonSet take of nodes to come."""
        return self._daemons.overhead(daemon)

    def expected_pod(self, daemon: ObjectKey) -> Pod:
        """Return what the next pod of a DaemonSet will be like."""
        return self._daemons.expected_pod(daemon)

    def nominated_to(self, pod: Pod) -> tuple[NodeClaim, ...]:
        """Return the NodeClaims that name the pod, by name: of several all but one have failed or are going."""
        names = self._nominated.get(pod.metadata.uid)
        return tuple(self.claims[name] for name in sorted(names)) if names else ()

    def claims_of_node(self, node: Node) -> tuple[str, ...]:
        """Return the names of the NodeClaims that say that they are this node or its machine, or that own it."""
        machine = self._by_machine.get(node.spec.provider_id, ())
        owner = self.claims.get(node.node_claim)
        unlaunched = (owner.name,) if owner is not None and not owner.status.provider_id else ()
        return tuple(dict.fromkeys((*self._by_node.get(node.name, ()), *machine, *unlaunched)))

    def _apply_pool(self, pool: NodePool) -> ClusterEvent:
        before = exchange(self.pools, pool.name, pool)
        if (
            before is not None
            and _written_from(before) == _written_from(pool)
            and self._may_grow(before) == self._may_grow(pool)
        ):
            return ClusterEvent.NOTHING
        return self._forget_answers()

    def _apply_type(self, value: InstanceType) -> ClusterEvent:
        before = exchange(self.instance_types, value.name, value)
        if before is not None and before.spec == value.spec:
            if (before.metadata.labels, before.observed) != (value.metadata.labels, value.observed):
                return self._forget_answers()
            # Whether its devices may be trusted now is in the status.
            return ClusterEvent.NOTHING if before.status == value.status else ClusterEvent.SUPPLY
        found = expand(value, self._features)
        exchange(self._expanded, value.name, found if isinstance(found, Expanded) else None)
        return self._forget_answers()

    def _apply_claim(self, claim: NodeClaim) -> ClusterEvent:
        before = self.claims.get(claim.name)
        self._known[claim.name] = claim
        pending = self._pending.get(claim.name)
        if pending is not None and set(nominees_of(pending)) <= set(nominees_of(claim)):
            del self._pending[claim.name]
        wake = self._settle(claim.name)
        return wake if before is not None and _prospects(before) == _prospects(claim) else wake | ClusterEvent.SUPPLY

    def _remove_claim(self, name: str) -> ClusterEvent:
        self._pending.pop(name, None)
        self._known.pop(name, None)
        return self._settle(name) if name in self.claims else ClusterEvent.NOTHING

    def _settle(self, name: str) -> ClusterEvent:
        """Let the NodeClaim be what the API says, with what was decided about it since."""
        known, pending = self._known.get(name), self._pending.get(name)
        now = known if pending is None else pending if known is None else with_decided(known, pending)
        if (before := exchange(self.claims, name, now)) is not None:
            self._unlist(before)
        self.foreign.set_claim(name, now)
        for watcher in self.claim_watchers:
            watcher(name)
        if now is None:
            return ClusterEvent.SUPPLY
        if is_replacement(now):
            self.replacements[name] = now
        for nominee in nominees_of(now):
            self._nominated.setdefault(nominee.uid, {})[name] = None
        if now.status.node_name:
            self._by_node.setdefault(now.status.node_name, {})[name] = None
        if now.status.provider_id:
            self._by_machine.setdefault(now.status.provider_id, {})[name] = None
        return ClusterEvent.NOTHING

    def _unlist(self, claim: NodeClaim) -> None:
        self.replacements.pop(claim.name, None)
        for nominee in nominees_of(claim):
            remove_member(self._nominated, nominee.uid, claim.name)
        remove_member(self._by_node, claim.status.node_name, claim.name)
        remove_member(self._by_machine, claim.status.provider_id, claim.name)

    def _of_class(self, node_class: str) -> Iterator[tuple[str, Expanded]]:
        """Yield the types that node pools of a node class may use, by name; of those with one label the first."""
        seen: set[str] = set()
        for name in sorted(self._expanded):
            one = self._expanded[name]
            if one.name not in seen and self.instance_types[name].belongs_to(node_class):
                seen.add(one.name)
                yield name, one

    def _template_of(self, pool: NodePool) -> PoolTemplate:
        """Return what nodes of the pool start from: labels that its types speak of may be whatever those say."""
        template = template_of(pool, is_delegated=self.is_delegated(pool))
        types = self._of_class(pool.spec.template.spec.node_class_ref.name)
        keys = frozenset(key for _, one in types for key in one.requirements.by_key)
        opened = replace(template.requirements, open_keys=template.requirements.open_keys | keys)
        return replace(template, requirements=opened)

    def _machine_of(self, name: str, expanded: Expanded, template: PoolTemplate) -> Machine:
        machine = machine_of(name, expanded, self._tainted.of(expanded.candidate))
        if not (value := self.instance_types[name]).observed.allocatable and not value.observed.nodes:
            return machine
        expected, promised = expected_in(value, expanded, template.name), machine.allocatable
        room = {**promised, **in_base_units(expected.allocatable.items())}
        return replace(
            machine,
            allocatable=room,
            late_labels={key: one for key, one in expected.labels.items() if key not in template.requirements.by_key},
            unsliced={key: amount for key, amount in promised.items() if amount < room[key]},
        )

    def _less_daemons(self, machine: Machine, template: PoolTemplate, without: frozenset[ObjectKey]) -> Machine:
        requirements = template.requirements.narrowed(machine.requirements)
        running = self._daemons.running_on(requirements, template.taints, machine.late_labels)
        daemons = tuple(one for one in running if one.key not in without)
        taken = requested_by(daemons)
        left = {name: amount - taken.get(name, 0) for name, amount in machine.allocatable.items()}
        own = machine.allocatable
        of_devices = tuple(one.key for one in daemons if takes_devices(self._daemons.by_key[one.key], own))
        unsettled = tuple(one for one in daemons if not any(map(requirements.is_within, one.terms)))
        return replace(machine, allocatable=left, daemons=daemons, unsettled=unsettled, device_daemons=of_devices)

    def _of_daemons(self, template: ObjectKey) -> ClusterEvent:
        """Return what a change of a ResourceClaimTemplate could help: pods, if a DaemonSet takes devices by it."""
        for daemon in self._daemons.by_key.values():
            entries = daemon.spec.template.spec.resource_claims if daemon.key.namespace == template.namespace else ()
            if any(entry.resource_claim_template_name == template.name for entry in entries):
                return self._forget_answers()
        return ClusterEvent.NOTHING

    def _may_grow(self, pool: NodePool) -> bool:
        valid = pool.condition("ValidationSucceeded")
        # What is wrong with a pool may not be written yet.
        is_invalid = (valid is not None and valid.status == "False") or bool(pool_faults(pool))
        is_served = pool.is_ready if self.is_delegated(pool) else self._is_ours(pool)
        return is_served and not pool.metadata.is_deleting and pool.spec.replicas is None and not is_invalid

    def _is_ours(self, pool: NodePool) -> bool:
        return self._groups is None or pool.spec.template.spec.node_class_ref.group in self._groups

    def _forget_answers(self) -> ClusterEvent:
        self.revision += 1
        self._templates = None
        self._tables.clear()
        self._tainted.forget()
        self._bindings = None
        self._offers = self._labels = None
        return ClusterEvent.SUPPLY


def _with_labels(machine: Machine, template: PoolTemplate) -> Machine:
    """Return the machine with what its silence means: it has no label that neither it nor its pool speaks of."""
    known = {one.key for one in machine.requirements} | template.requirements.by_key.keys() | WELL_KNOWN_LABELS
    absent = sorted(template.requirements.open_keys - known)
    if not absent:
        return machine
    more = (Requirement(key=key, may_be_absent=True) for key in absent)
    return replace(machine, requirements=(*machine.requirements, *more))


def _written_from(pool: NodePool) -> tuple[object, ...]:
    """Return what of a pool goes into its NodeClaims: the owner, and in the annotations Karpenter's hash."""
    return pool.spec, pool.metadata.uid, pool.metadata.annotations


def _prospects(claim: NodeClaim) -> tuple[object, ...]:
    """Return what of a NodeClaim decides what its pool may still make: its machine, and whether it has failed."""
    ended = tuple(one.type for one in claim.status.conditions if one.status == "False")
    return claim.metadata.labels, claim.metadata.is_deleting, ended, UNFIT in claim.metadata.annotations


def _content(rules: tuple[DeviceTaintRule, ...]) -> list[tuple[str, object]]:
    return [(one.metadata.name, one.spec) for one in rules]
