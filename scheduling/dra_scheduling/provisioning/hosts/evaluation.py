"""Runs the rules on a host of a plan, up to the first refusal, and returns what the host becomes with the pod."""

from collections.abc import Iterable, Iterator, Sequence

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.rules import first_resource_refusal
from dra_scheduling.inventory import MachineTable
from dra_scheduling.inventory.daemonset_overhead import Term
from dra_scheduling.inventory.machine import Machine
from dra_scheduling.provisioning.hosts.instance_types_host import InstanceTypesHost, unplanned_content
from dra_scheduling.provisioning.hosts.refusals import FULL, TAKEN, as_host_refusal, most_specific
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.planned_volumes import HostVolumes
from dra_scheduling.provisioning.pod_requirements import MAX_VARIANTS, Variant
from dra_scheduling.provisioning.topology.open_domains import in_open_domains


def known_refusal(host: PlannedNode, asked: PendingPod, context: PlanContext) -> Refusal | None:
    """Return why the host cannot take the pod where that is known from others: nothing is ever taken back."""
    if host.is_full:
        return FULL
    return TAKEN if host.denied and not host.types & ~host.denied.get(unplanned_content(asked, context), 0) else None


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


def evaluate_new_host(
    host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
) -> HostPlacement | Refusal:
    """Return the cheapest placement, of equally cheap ones the least confined; else why the unconfined host refuses.

    A provider may choose any offering that a NodeClaim allows, so a DaemonSet of one zone, or the back-off of one
    offering, counts as long as the node can still be there. The pod need not wait for that: the NodeClaim can rule the
    place out.
    """
    found = evaluate_host(host, asked, variant, context)
    table = host.spec.table
    backoffs = host.spec.backoffs.among(host.types, has_devices=asked.pod_class.has_devices)
    obstacles = [one.term for one in backoffs if one.term]
    if isinstance(found, Refusal):
        obstacles += (term for daemon in table.local_daemons for term in daemon.terms)
    if not obstacles or unsuited(host, asked, variant, context) is not None:
        return found
    terms = detours(table.members(host.types), obstacles)
    answers = (found, *(evaluate_host(host, asked, variant.within(term), context) for term in terms))
    placements = [one for one in answers if isinstance(one, HostPlacement)]
    return min(placements, key=lambda one: table.cheapest(one.types, one.requirements)) if placements else found


def detours(machines: Iterable[Machine], obstacles: Sequence[Term]) -> tuple[Term, ...]:
    """Return requirements that may keep a node of these machines from meeting the obstacles, the widest first."""
    return tuple(dict.fromkeys(_detours(machines, obstacles)))[:MAX_VARIANTS] if obstacles else ()


def _detours(machines: Iterable[Machine], obstacles: Iterable[Term]) -> Iterator[Term]:
    """Yield the opposite of each label, the opposite of all, each zone or capacity type, and each offering."""
    labels = dict.fromkeys(label for term in obstacles for label in term)
    opposites = tuple(other for label in labels if (other := label.complement()) is not None)
    yield from ((one,) for one in opposites)
    yield opposites
    offerings = dict.fromkeys(offering.requirements for machine in machines for offering in machine.offerings)
    yield from ((label,) for offering in offerings for label in offering)
    yield from offerings
