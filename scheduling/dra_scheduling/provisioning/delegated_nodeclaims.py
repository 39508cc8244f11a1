"""The NodeClaim of a planned node in a NodePool of Karpenter: as Karpenter writes its own, plus the gate's taint."""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, WELL_KNOWN_LABELS, Requirement, Requirements
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.inventory import Machine, PoolTemplate
from dra_scheduling.inventory.delegation import delegation_annotations, node_class_label
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.nodeclaims import NodeClaim, NodeClaimResources
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.nodeclaims.conditions_and_steps import DRIVERS_TAINT
from dra_scheduling.provisioning.hosts.host_labels import pinned
from dra_scheduling.provisioning.nodeclaim_builder import HASH, HASH_VERSION, nodeclaim_of, requirements_of
from dra_scheduling.provisioning.planned_node import PlannedNode

GATE = Taint(key=DRIVERS_TAINT, effect="NoSchedule")
KNOWN_RESOURCES = frozenset({"cpu", "memory", "ephemeral-storage", "pods"})
"""What every provider knows of its instance types. For any other request it may find none."""
PROVIDER_DOMAINS = (".k8s.aws", "kubernetes.azure.com")
"""Where providers keep labels outside of `karpenter.*` and the group of their node class."""


def delegated(node: PlannedNode, template: PoolTemplate, drivers: frozenset[str], gangs: Iterable[JobKey]) -> NodeClaim:
    """Return the NodeClaim of a new planned node of a delegated pool."""
    pool, reference = template.pool, template.pool.spec.template.spec.node_class_ref
    types, drivers = _with_same_drivers(node, drivers)
    types, requirements, labels = _with_custom_labels(node, types, reference.group)
    # The provider knows offerings that no InstanceType has, and that no plan or back-off would cover.
    for key in (ZONE_LABEL, CAPACITY_TYPE_LABEL):
        values = frozenset(node.spec.table.values_of(key, types, requirements))
        requirements = requirements.narrowed((Requirement(key=key, values=values),))
    claim = nodeclaim_of(node, template, drivers)
    requests = claim.spec.resources.requests
    annotations = {key: text for key, text in claim.metadata.annotations.items() if key not in {HASH, HASH_VERSION}}
    # Karpenter compares the NodeClaim's hash with the one on the pool, so a later change of the pool is drift.
    annotations |= {key: text for key, text in pool.metadata.annotations.items() if key in {HASH, HASH_VERSION}}
    annotations |= delegation_annotations(map(str, gangs), requests.keys() - KNOWN_RESOURCES)
    labels |= claim.metadata.labels | node_class_label(reference)
    taints = claim.spec.startup_taints
    return NodeClaim(
        metadata=replace(claim.metadata, labels=labels, annotations=annotations, finalizers=()),
        spec=replace(
            claim.spec,
            requirements=tuple(one for one in requirements_of(node, types, requirements) if _is_allowed(one.key)),
            resources=NodeClaimResources({name: one for name, one in requests.items() if name in KNOWN_RESOURCES}),
            startup_taints=taints if any(one.key == GATE.key for one in taints) else (*taints, GATE),
        ),
    )


def _with_same_drivers(node: PlannedNode, drivers: frozenset[str]) -> tuple[int, frozenset[str]]:
    """Return the types with the drivers of the cheapest, and these: Karpenter may wait for all that are named."""

    def drivers_of(machine: Machine) -> frozenset[str]:
        return drivers & {pool.key.driver for pool in machine.devices.devices.pools}

    machines = node.spec.table.by_price(node.types, node.requirements)
    first = drivers_of(machines[0])
    types = node.spec.table.named(one.name for one in machines if drivers_of(one) == first)
    return (types, first) if node.has_choice(types, node.requirements) else (node.types, drivers)


def _with_custom_labels(node: PlannedNode, types: int, group: str) -> tuple[int, Requirements, dict[str, str]]:
    """Return types, requirements and labels with one value for each required label that no provider sets.

    A NodeClaim that lacks a label which its pool requires is drifted.
    """
    table, requirements, labels = node.spec.table, node.requirements, dict[str, str]()
    for key, wanted in sorted(requirements.by_key.items()):
        if wanted.may_be_absent or not _is_custom(key, group):
            continue
        cheapest = table.by_price(types, requirements)[0]
        value = _some_value(requirements.narrowed(cheapest.requirements).of(key))
        if value is None:
            continue
        narrowed = requirements.narrowed((pinned(key, value),))
        left = types & table.offered(narrowed)
        if left and node.has_choice(left, narrowed):
            types, requirements, labels[key] = left, narrowed, value
    return types, requirements, labels


def _some_value(wanted: Requirement) -> str | None:
    if not wanted.excludes:
        return min(wanted.values, default=None)
    first = 0 if wanted.above is None else max(0, wanted.above + 1)
    return next(filter(wanted.has, map(str, range(first, first + len(wanted.values) + 1))), None)


def _is_custom(key: str, group: str) -> bool:
    domain = key.rpartition("/")[0]
    is_providers = domain == group or domain.startswith("karpenter.") or domain.endswith(PROVIDER_DOMAINS)
    return key not in WELL_KNOWN_LABELS and _is_allowed(key) and not is_providers


def _is_allowed(key: str) -> bool:
    """Whether Karpenter's CRD accepts a requirement on the label."""
    return key in WELL_KNOWN_LABELS or not (key == HOSTNAME_LABEL or key.partition("/")[0].endswith("karpenter.sh"))
