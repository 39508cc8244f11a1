"""Finds the best node for one pod, with its devices and volumes, or the reasons why there is none."""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.allocation.results import with_share_ids
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.features import NODE_ALLOCATABLE
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, as_reason, one_line
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.devices.node_allocatable_resources import ClaimUse, taken_of_node
from dra_scheduling.extended_resources.special_claim import SpecialClaim, over_limit_everywhere
from dra_scheduling.fit.evaluate import NodePlacement, find_placement
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.best_node import best_node
from dra_scheduling.fit.ranking.node_ranking import Evaluate, Summary
from dra_scheduling.instancetypes import ZONE_LABEL
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.bindrequests import ExtendedResourceClaimAllocation, GroupClaims, ResourceClaimAllocation
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Outcome, OutOfBudget, Unschedulable, Waiting
from dra_scheduling.topology.node_sets import NodeMask, Partition
from dra_scheduling.volumes.matching import find_bindings
from dra_scheduling.volumes.pod_volumes import with_claim_names


class NodeHints(msgspec.Struct, frozen=True, kw_only=True):
    """What overrides the scores for one pod: nodes to try first, and nodes to try last.

    `failed` are the nodes to try last, oldest failure first; with `zones_take_turns`, the other nodes of their zones
    come just before them. `only` is the one node that a plan allows, empty if it allows none yet. No node outside of
    `within` is chosen.
    """

    nominated: tuple[str, ...] = ()
    failed: tuple[str, ...] = ()
    zones_take_turns: bool = False
    only: str | None = None
    within: Collection[str] | None = None


NO_HINTS = NodeHints()
HintsOf = Callable[[Pod], NodeHints]


def no_hints(_: Pod) -> NodeHints:
    """Return the hints of a pod that goes by its scores."""
    return NO_HINTS


def nodes_meant_for(cluster: Cluster, pod: Pod) -> list[str]:
    """Return the nodes that were made for the pod, and the one that its status nominates, whoever wrote that."""
    made = [state.node.name for _, state in cluster.nodes_made_for(pod)] if cluster.inventory.claims else []
    nominated = pod.status.nominated_node_name
    return [*made, nominated] if nominated in cluster.nodes else made


def decide_pod(cluster: Cluster, pod: Pod, budget: SearchBudget, hints: NodeHints) -> tuple[Outcome, int]:
    """Return what the nodes say to the pod, and the search steps that this took. Nothing is assumed."""
    resolved = usable_claims(cluster, pod)
    if not isinstance(resolved, ResolvedClaims):
        return waiting(pod, resolved), 0
    # A pod with claims is also helped by one that another pod gets allocated, or that is made anew.
    more = ClusterEvent.CLAIMS if resolved.claims else ClusterEvent.NOTHING
    pod_class = class_of(cluster, pod, resolved)
    if not isinstance(pod_class, PodClass):
        return _refused(pod, pod_class, more), 0
    # Nodes that were made together are filled as planned: a pod on another one's room would need a node more.
    own = ((hints.only,) if hints.only else hints.nominated) or nodes_meant_for(cluster, pod)
    has_hints = own or hints.failed or hints.within is not None
    asked = None if has_hints else cluster.runs.follow(pod_class, budget)
    if asked is not None and asked.placement is not None:
        return cluster.runs.offer(assignment_of(cluster, pod, asked.node, resolved, asked.placement)), asked.steps
    index, choose = cluster.node_signatures, partial(_by_hints, cluster, pod_class, own, hints) if has_hints else None
    is_mixed = cluster.pod_classes.is_mixed(len(cluster.nodes))
    best, steps = best_node(index, pod_class, budget, choose, is_mixed=is_mixed, asked=asked)
    if not isinstance(best, str):
        if best.is_unknown:
            return _undecided(pod, best, more, steps, is_late=budget.is_late()), steps
        return _nowhere(cluster, pod, pod_class, best, more), steps
    first = None if has_hints else cluster.runs.begin(pod_class, best)
    placement = first or find_placement(pod_class, cluster.nodes[best], index.devices)
    if not isinstance(placement, NodePlacement):
        raise TypeError(f"node {best} was found to fit {pod.key} and then refused it")
    assignment = assignment_of(cluster, pod, best, resolved, placement)
    return assignment if first is None else cluster.runs.offer(assignment), steps


def _by_hints(
    cluster: Cluster, pod_class: PodClass, own: Sequence[str], hints: NodeHints, evaluate: Evaluate
) -> str | None:
    """Return the first of the pod's own nodes that takes it, else the best one that the hints allow."""
    ranking, changes = pod_class.ranking, cluster.changes
    untried = (node for node in own if node not in hints.failed)
    best = next((node for node in untried if ranking.takes(node, changes, evaluate)), None)
    if best is None and hints.failed:
        rankings = map(pod_class.ranking_within, filter(None, _after_failures(cluster, hints)))
        best = next(filter(None, (one.best(changes, evaluate) for one in rankings)), None)
    best = best or ranking.best(changes, evaluate)
    if hints.within is not None and best is not None and best not in hints.within:
        return pod_class.ranking_within(cluster.topology.nodes.known(hints.within)).best(changes, evaluate)
    return best


def _after_failures(cluster: Cluster, hints: NodeHints) -> Iterator[NodeMask]:
    """Yield sets of nodes in the order in which a pod with failed nodes tries them."""
    sets = cluster.topology.nodes
    untried = sets.everything & ~sets.known(hints.failed)
    failed = [sets.bits[node] for node in hints.failed if node in sets.bits]
    if hints.zones_take_turns:
        zones = sets.table(Partition(ZONE_LABEL, unlabelled="")).members.values()
        newest_first = dict.fromkeys(zone for node in reversed(failed) for zone in zones if zone & node)
        yield untried & ~sum(newest_first)
        yield from (untried & zone for zone in reversed(newest_first))
    else:
        yield untried
    yield from failed


def assignment_of(
    cluster: Cluster, pod: Pod, node: str, resolved: ResolvedClaims, placement: NodePlacement
) -> Assignment:
    """Return the assignment of a pod to a node that takes it, with devices and volumes."""
    found = placement.allocated.allocations if placement.allocated is not None else ()
    extended = None if placement.need.special is None else _extended(pod, placement.need.special, found[-1])
    claims, keys = _claim_allocations(resolved, found) if resolved.claims else ((), ())
    assignment = Assignment(pod=pod, node=node, claims=claims, claim_keys=keys, extended=extended)
    if cluster.pools.features.has(NODE_ALLOCATABLE):
        assignment = _with_node_resources(cluster, assignment)
    if pod.spec.volumes and pod.has_storage:
        assignment = _with_volumes(cluster, assignment)
    job = cluster.jobs.kubernetes.named_by(pod)
    if job is None or not job.claims:
        return assignment
    names = tuple(key.name for key in cluster.jobs.kubernetes.claims_of(pod))
    return replace(assignment, group_claims=GroupClaims(job.key.name, job.uid, names) if names else None)


def _with_node_resources(cluster: Cluster, assignment: Assignment) -> Assignment:
    """Return the assignment with what its devices take of the node's own resources."""
    uses = [
        ClaimUse(entry.name, key.name, entry.allocation.devices.results)
        for entry, key in zip(assignment.claims, assignment.claim_keys, strict=True)
    ]
    if assignment.extended is not None:
        uses.append(ClaimUse("", "", assignment.extended.allocation.devices.results))
    of_node = taken_of_node(assignment.pod, uses, cluster.pools.device)
    if isinstance(of_node, Refusal):
        raise TypeError(f"node {assignment.node} was found to fit {assignment.pod.key}, and then: {of_node.message}")
    return replace(assignment, of_node=of_node)


def _with_volumes(cluster: Cluster, assignment: Assignment) -> Assignment:
    """Return the assignment with a volume for each unbound claim of its pod."""
    pod, node = assignment.pod, assignment.node
    bindings = find_bindings(cluster.volumes, pod, node, cluster.nodes[node].node.metadata.labels)
    if isinstance(bindings, Refusal):
        raise TypeError(f"node {node} was found to fit {pod.key}, and then: {bindings.message}")
    return replace(assignment, volumes=bindings)


def _claim_allocations(
    resolved: ResolvedClaims, found: Sequence[AllocationResult]
) -> tuple[tuple[ResourceClaimAllocation, ...], tuple[ObjectKey, ...]]:
    """Return an entry for every claim of the pod: the binder adds the pod as a consumer of allocated ones, too."""
    claims: list[ResourceClaimAllocation] = []
    keys: list[ObjectKey] = []
    planned: dict[ObjectKey, AllocationResult] = {}
    for item in resolved.claims:
        key, uid = item.claim.key, item.claim.metadata.uid
        if item.allocation is None and key not in planned:
            # `found` is in the order of `resolved.unallocated`.
            planned[key] = with_share_ids(found[len(planned)], uid)
        claims.append(ResourceClaimAllocation(item.name, item.allocation or planned[key], uid))
        keys.append(key)
    return tuple(claims), tuple(keys)


def _extended(pod: Pod, special: SpecialClaim, found: AllocationResult) -> ExtendedResourceClaimAllocation:
    return ExtendedResourceClaimAllocation(
        # The claim is not there yet, so its shares are named after its pod.
        allocation=with_share_ids(found, pod.metadata.uid),
        device_requests=special.requests,
        container_mappings=special.mappings,
    )


def _undecided(pod: Pod, summary: Summary, more: ClusterEvent, steps: int, *, is_late: bool) -> OutOfBudget:
    # No number that depends on the machine: the pod's condition would be written anew after every attempt.
    ended = "the search ran out of time" if is_late else f"the search ended after {steps} steps"
    message = f"{ended}: {one_line(summary.folded, summary.nodes)}"
    return OutOfBudget(pod=pod, message=message, reasons=summary.folded, wake=summary.wake | more, steps=steps)


def _nowhere(cluster: Cluster, pod: Pod, pod_class: PodClass, summary: Summary, more: ClusterEvent) -> Outcome:
    # If even the largest special claim is within the limit, no offer needs a look.
    if pod_class.extended and isinstance(pod_class.needs.on(frozenset(), cluster.classes), Refusal):
        offers = cluster.offers.keys() | cluster.inventory.offers
        if (refusal := over_limit_everywhere(pod, offers, cluster.classes)) is not None:
            return _refused(pod, refusal, more)
    reasons = with_claim_names(cluster.volumes, pod, summary.folded)
    wake = summary.wake | more | ClusterEvent.POD
    return Unschedulable(pod=pod, message=one_line(reasons, summary.nodes), reasons=reasons, wake=wake)


def _refused(pod: Pod, refusal: Refusal, more: ClusterEvent) -> Unschedulable:
    reason = as_reason(refusal)
    return Unschedulable(pod=pod, message=reason.message, reasons=(reason,), wake=refusal.wake | more)


def waiting(pod: Pod, refusal: Refusal) -> Waiting:
    """Return the outcome of a pod for which no node was tried."""
    reason = as_reason(refusal)
    return Waiting(pod=pod, message=reason.message, reasons=(reason,), wake=refusal.wake)
