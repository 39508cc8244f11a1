"""The limits of NodePools: what their nodes may have in all, devices included."""

from collections import Counter
from collections.abc import Iterable

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.bits import members, union
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory import Machine, MachineTable, PoolTemplate
from dra_scheduling.inventory.machine_table import MachineRoom
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import has_no_machine
from dra_scheduling.provisioning.planned_node import PlannedNode
from kube_cel import CompileError

NODES = "nodes"
SUPPLY = (NodePool, InstanceType, DeviceClass)
"""All that a cluster has to hold for `Limits.exceeded_by`."""


class Limits:
    """What is left of each NodePool's limits. A NodeClaim whose type is open counts with the most that it could be.

    A limit may name `nodes`, any resource of a node, a DRA driver, or an extended resource that a DeviceClass serves:
    the latter two count devices.
    """

    __slots__ = (
        "_amounts",
        "_cluster",
        "_counts",
        "_left",
        "_sizes",
        "_without",
        "_without_claims",
        "_without_nodes",
        "opened_sizes",
    )

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._left: dict[str, dict[str, int]] = {}
        self._counts: dict[tuple[str, str], int] = {}
        self._amounts: dict[tuple[str, MachineTable], MachineRoom] = {}
        """What each machine takes of a pool's limits."""
        self._sizes: dict[tuple[str, MachineTable], list[float]] = {}
        self.opened_sizes: set[float] = set()
        """The sizes that the NodeClaims of limited pools could have when they were decided."""
        self._without: Limits | None = None
        self._without_nodes: frozenset[str] = frozenset()
        self._without_claims: frozenset[str] = frozenset()

    def without(self, nodes: frozenset[str], claims: frozenset[str] = frozenset()) -> Limits:
        """Return what the pools still may make if these nodes and NodeClaims are gone: others take their place."""
        other = Limits(self._cluster)
        other._counts = self._counts
        other._without, other._without_nodes, other._without_claims = self, nodes, claims
        return other

    def within(self, template: PoolTemplate, table: MachineTable, kept: Counter[str] | None = None) -> int:
        """Return the machines that the pool may still make, besides what is `kept` for somebody else."""
        if not template.limits:
            return table.everything
        left = self.left_of(template, table)
        if kept:
            left = {name: max(most - kept[name], min(most, 0)) for name, most in left.items()}
        if (key := (template.name, table)) not in self._amounts:
            amounts = [{name: self._amount(machine, name) for name in left} for machine in table.machines]
            self._amounts[key] = MachineRoom(amounts)
        return table.everything & ~union(self._amounts[key].fitting({name: most + 1}) for name, most in left.items())

    def in_the_way(self, template: PoolTemplate, table: MachineTable, machine: Machine) -> dict[str, int]:
        """Return the limits that leave no room for the machine, each with the lowest that would, in base units."""
        left = self.left_of(template, table)
        lacking = {name: self._amount(machine, name) - most for name, most in sorted(left.items())}
        return {name: template.limits[name] + amount for name, amount in lacking.items() if amount > 0}

    def opened(self, template: PoolTemplate, host: PlannedNode, journal: Journal) -> None:
        """Count a NodeClaim that was decided; the journal gets the inverse."""
        if template.limits:
            left = self.left_of(template, host.spec.table)
            sizes = self._sizes_of(template, host.spec.table)
            self.opened_sizes.update(sizes[number] for number in members(host.types))
            before = dict(left)
            journal.note(lambda: left.update(before))
            for name, amount in self._most_of(template, host.spec.table, host.types).items():
                left[name] -= amount

    def _sizes_of(self, template: PoolTemplate, table: MachineTable) -> list[float]:
        """Return the size of each machine: the parts of the pool's limits that it takes, summed up."""
        key, limits = (template.name, table), template.limits.items()
        if key not in self._sizes:
            self._sizes[key] = [
                sum(self._amount(one, name) / most for name, most in limits if most) for one in table.machines
            ]
        return self._sizes[key]

    def no_larger(self, template: PoolTemplate, host: PlannedNode, size: float) -> int:
        """Return the types of a new host up to that size; without any, the smallest. Enough choice is always left."""
        sizes = self._sizes_of(template, host.spec.table)
        for most in sorted({max(sizes[number], size) for number in members(host.types)}):
            types = sum(1 << number for number in members(host.types) if sizes[number] <= most)
            if host.has_choice(types, host.requirements):
                return types
        return host.types

    def least_of(self, template: PoolTemplate, host: PlannedNode) -> dict[str, int]:
        """Return what a new host takes of the pool's limits as its smallest type."""
        return self._most_of(template, host.spec.table, self.no_larger(template, host, 0.0))

    def left_of(self, template: PoolTemplate, table: MachineTable) -> dict[str, int]:
        """Return how much of each limited resource is left, in base units."""
        left = self._left.get(template.name)
        if left is None:
            total = template.limits if self._without is None else self._without.left_of(template, table)
            left = self._left[template.name] = dict(total)
            sign = 1 if self._without is not None else -1
            for claim in self._cluster.inventory.claims.values():
                if self._is_to_count(template, claim):
                    for name, amount in self._amounts_of(template, claim, table).items():
                        left[name] += sign * amount
        return left

    def exceeded_by(self, template: PoolTemplate, claims: Iterable[NodeClaim]) -> list[str]:
        """Return the limited resources of which these NodeClaims have too much in the pool, sorted."""
        return sorted(self.excess_of(template, claims))

    def excess_of(self, template: PoolTemplate, claims: Iterable[NodeClaim]) -> Counter[str]:
        """Return by how much these NodeClaims exceed the pool's limits, in base units."""
        return self.total_of(template, claims) - Counter(template.limits)

    def total_of(self, template: PoolTemplate, claims: Iterable[NodeClaim]) -> Counter[str]:
        """Return how much of each limited resource these NodeClaims have in the pool, in base units."""
        table, total = self._cluster.inventory.table(template), Counter[str]()
        for claim in claims if template.limits else ():
            if self._is_to_count(template, claim):
                total.update(self._amounts_of(template, claim, table))
        return total

    def _is_to_count(self, template: PoolTemplate, claim: NodeClaim) -> bool:
        is_gone = claim.status.node_name in self._without_nodes or claim.name in self._without_claims
        if self._without is not None and not is_gone:
            return False
        return claim.metadata.labels.get(NODE_POOL_LABEL) == template.name and not has_no_machine(claim)

    def _amounts_of(self, template: PoolTemplate, claim: NodeClaim, table: MachineTable) -> dict[str, int]:
        types = table.named(self._chosen(claim))
        known = self._most_of(template, table, types)
        if types and not template.is_delegated:
            return known
        # Its type is gone, or Karpenter has chosen among types that no InstanceType describes.
        said = {**in_base_units((claim.status.capacity or claim.spec.resources.requests).items()), NODES: 1}
        return {name: max(amount, said.get(name, 0)) for name, amount in known.items()}

    def _chosen(self, claim: NodeClaim) -> tuple[str, ...]:
        label = claim.metadata.labels.get(INSTANCE_TYPE_LABEL)
        if label is not None:
            return (label,)
        listed = (one for one in claim.spec.requirements if one.key == INSTANCE_TYPE_LABEL)
        return next((one.values for one in listed), ())

    def _most_of(self, template: PoolTemplate, table: MachineTable, types: int) -> dict[str, int]:
        return {
            name: max((self._amount(machine, name) for machine in table.members(types)), default=0)
            for name in template.limits
        }

    def _amount(self, machine: Machine, name: str) -> int:
        """Return how much of a resource a machine has, in base units; of devices, how many."""
        own = 1 if name == NODES else machine.capacity.get(name)
        if own:
            return own
        key = (machine.name, name)
        found = self._counts.get(key)
        if found is None:
            found = self._counts[key] = self._devices(machine, name)
        return found

    def _devices(self, machine: Machine, name: str) -> int:
        pools = machine.devices.devices.pools
        by_driver = sum(pool.everything.bit_count() for pool in pools if pool.key.driver == name)
        device_class = self._cluster.classes.serving(name)
        if by_driver or device_class is None:
            return by_driver
        texts = (one.cel.expression for one in device_class.spec.selectors if one.cel is not None)
        try:
            wanted = device_criteria(selection(tuple(SelectorText(f"class {name}", text) for text in texts)))
        except CompileError:
            return 0
        return sum(pool.verdict(wanted).matching.bit_count() for pool in pools)


def is_in_exceeded_pool(cluster: Cluster, claim: NodeClaim, planned: Iterable[NodeClaim] = ()) -> bool:
    """Whether the NodeClaim's pool is over its limits, with the `planned` and without those that are being deleted."""
    template = cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    lasting = (one for one in (*cluster.inventory.claims.values(), *planned) if not one.metadata.is_deleting)
    return template is not None and bool(template.limits and Limits(cluster).exceeded_by(template, lasting))
