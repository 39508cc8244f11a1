"""Runs the rules on a host of a plan, up to the first refusal, and returns what the host becomes with the pod."""

from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.fit.rules import first_resource_refusal
from dra_scheduling.inventory import MachineTable
from dra_scheduling.provisioning.hosts.host_refusals import FULL, TAKEN, as_host_refusal, most_specific
from dra_scheduling.provisioning.hosts.instance_types_host import InstanceTypesHost, has_planned_claim
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.planned_volumes import HostVolumes
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.provisioning.topology.open_domains import in_open_domains


def known_refusal(host: PlannedNode, asked: PendingPod, context: PlanContext) -> Refusal | None:
    """Return why the host cannot take the pod where that is known from others: nothing is ever taken back."""
    if host.is_full:
        return FULL
    return TAKEN if asked.content in host.denied and not has_planned_claim(asked, context) else None


def unsuited(host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext) -> Refusal | None:
    """Return why taints or labels keep the pod away, whatever the instance types are."""
    return next(iter(InstanceTypesHost(host, asked, context).label_refusals(variant)), None)


def evaluate_host(
    host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
) -> HostPlacement | Refusal:
    """Return what the host would become with the pod, or the first reason why it cannot take it."""
    if not asked.has_storage:
        return _in_some_domain(host, asked, variant, context)
    choices = unsuited(host, asked, variant, context) or volume_variants(host, asked, variant, context)
    if isinstance(choices, Refusal):
        # Where no instance type meets the pod's own requirements, no volume is accessible either.
        return _requirements_refusal(InstanceTypesHost(host, asked, context), variant) or choices
    refusals = []
    for choice in choices:
        found = _in_some_domain(host, asked, choice, context)
        if isinstance(found, HostPlacement):
            return found
        refusals.append(found)
    return refusals[0]


def volume_variants(
    host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
) -> list[Variant] | Refusal:
    """Return the variant narrowed in each way that lets the pod have its volumes on the host; at least one."""
    known = host.requirements
    if host.spec.node is None and variant.requirements and known.conflict(variant.requirements) is None:
        known = known.narrowed(variant.requirements)
    found = HostVolumes(context.volumes, asked.pod, host.spec, known, host.types).narrowings()
    return as_host_refusal(found) if isinstance(found, Refusal) else [variant.within(one) for one in found]


def _in_some_domain(
    host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
) -> HostPlacement | Refusal:
    if not context.topology.terms:
        return _evaluate(host, asked, variant, context)
    if refusal := unsuited(host, asked, variant, context):
        return refusal
    refusals = []
    for choice in in_open_domains(host.labels, asked, variant, context.topology):
        found = choice if isinstance(choice, Refusal) else _evaluate(host, asked, choice, context)
        if isinstance(found, HostPlacement):
            return found
        context.effort.asked += found is choice
        refusals.append(found)
    return refusals[0]


def _evaluate(node: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext) -> HostPlacement | Refusal:
    context.effort.asked += 1
    host = InstanceTypesHost(node, asked, context)
    return _requirements_refusal(host, variant) or _cheapest_placement(host, asked, node.spec.table)


def _requirements_refusal(host: InstanceTypesHost, variant: Variant) -> Refusal | None:
    return next(iter(host.label_refusals(variant) or host.type_refusals(variant)), None)


def _cheapest_placement(host: InstanceTypesHost, asked: PendingPod, table: MachineTable) -> HostPlacement | Refusal:
    """Return the cheapest placement on types that all serve the pod's extended resources in the same way."""
    requirements, groups = host.requirements, host.by_offer()
    refusals: list[Refusal] = []
    best: tuple[float, HostPlacement] | None = None
    if len(groups) > 1:
        groups.sort(key=lambda one: table.cheapest(one[1], requirements))
    for offered, types in groups:
        # The cheapest type of a group may not serve the pod, so a group is skipped only if all of it costs more.
        if best is not None and table.cheapest(types, requirements) >= best[0]:
            break
        host.select(offered, types, requirements)
        found = first_resource_refusal(asked.pod_class.resource_checks, host) or host.placement()
        if len(groups) == 1:
            return found
        if isinstance(found, Refusal):
            refusals.append(found)
        else:
            price = table.cheapest(found.types, found.requirements)
            best = (price, found) if best is None or price < best[0] else best
    return most_specific(refusals) if best is None else best[1]
