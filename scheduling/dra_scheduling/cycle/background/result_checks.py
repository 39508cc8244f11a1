"""Turns what a search has found into a `BackgroundResult`, and that back into decisions for the cluster as it is now.

A result only says where to look. Every place is asked of the rules again, so a stale one cannot give a device twice.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain
from math import inf
from typing import Any, cast

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.digests import digest_of
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.cluster.pod_placement import HintsOf, assignment_of
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.cycle.background import search_results
from dra_scheduling.cycle.background.search_results import FoundPlace, FoundRefusal, FoundUnit, FoundVictims
from dra_scheduling.disruption.service_outages import ServiceOutages
from dra_scheduling.gangs.device_choices import placement_with
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, IDLE, OVERRUN, PREEMPT, RECLAIM
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Outcome, OutOfBudget, Refused, Unschedulable, Waiting
from dra_scheduling.victims.actions import SearchResult
from dra_scheduling.victims.eviction_units import FREE, Unit, cost_of, occupants_of
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.bounds import DemandRooms, RoomBound
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.victim_search import Victims

_KINDS = {kind.__name__: kind for kind in (Unschedulable, Waiting, OutOfBudget)}
SettledNodes = Callable[[Preemptor, Sequence[Occupant]], Mapping[str, Sequence[Assignment]]]
"""Returns, by node, the assignments that are known to be valid once these victims are gone."""


def asked_by(pod: Pod) -> tuple[object, ...]:
    """Return what a search reads of a pod."""
    return pod.spec, pod.metadata.labels, pod.status.resource_claim_statuses


def pods_basis(pods: Iterable[Pod]) -> str:
    """Return a digest of who the pods are and what they ask for."""
    return digest_of({pod.metadata.uid: asked_by(pod) for pod in pods})


def job_basis(cluster: Cluster, pods: Sequence[Pod], hints: HintsOf, places: Iterable[FoundPlace]) -> str:
    """Return a digest of what makes these places a whole step of the job: its minimums, members and domains."""
    job = cluster.jobs.job_of(pods[0])
    running = sorted((pod.metadata.uid, node) for pod, node in cluster.jobs.places(job)) if job.is_gang else []
    nodes = {one.node for one in places} | {node for _, node in running}
    labels = {node: state.node.metadata.labels for node in nodes if (state := cluster.nodes.get(node))}
    topologies = {name: one.spec for name, one in cluster.jobs.topologies.items()}
    members = {pod.metadata.uid: (cluster.jobs.leaf_of(job, pod), hints(pod).only) for pod in pods}
    terms = job.key, job.root, job.queue, job.priority, job.fault is None, job.is_gang and cluster.jobs.counts(job)
    return digest_of((pods_basis(pods), members, terms, running, labels, topologies))


def places_in(finding: search_results.BackgroundResult) -> tuple[FoundPlace, ...]:
    """Return the places of the job, be they free or those of victims."""
    return finding.places if finding.victims is None else finding.victims.places


def as_places(outcomes: Iterable[Outcome]) -> tuple[FoundPlace, ...]:
    """Return the places among the outcomes."""
    return tuple(_as_place(one) for one in outcomes if isinstance(one, Assignment))


def as_refusals(outcomes: Iterable[Outcome]) -> tuple[FoundRefusal, ...]:
    """Return the other outcomes."""
    return tuple(_as_refusal(one) for one in outcomes if not isinstance(one, Assignment))


def as_victims(occupants: Occupants, preemptor: Preemptor, result: SearchResult) -> FoundVictims:
    """Return the result of a search for victims in the form that leaves the background."""
    if (found := result.victims) is None:
        return FoundVictims(
            message=result.message,
            parts=result.parts,
            retry_at=result.retry_at if result.retry_at < inf else None,
            searched=result.searched,
            steps=result.steps,
            is_delayed=result.is_delayed,
            delay=result.delay,
        )
    occupants.refresh()
    finding = FoundVictims(
        places=as_places(found.assignments),
        reason=found.reason,
        units=tuple(map(_as_unit, found.units)),
        violating=tuple(sorted(one.uid for one in found.violating)),
        is_last_resort=found.is_last_resort,
        moved=() if found.reason == CONSOLIDATE else tuple(sorted(found.moves)),
        grounds=dict(sorted(found.grounds.items())),
        later=tuple(sorted(found.later)),
        outages=len(found.outages),
        damage=found.damage,
        spared=dict(found.spared),
        pods_on={one.node: _pods_on(occupants.cluster, one.node) for one in found.assignments},
        steps=result.steps,
    )
    bounds = _bounds(occupants, preemptor, finding.places[0].node, _units(occupants, finding))
    return replace(finding, room=tuple(one.slots for one in bounds))


def refusals_of(found: Iterable[FoundRefusal], pods: Iterable[Pod]) -> tuple[Refused | Waiting, ...]:
    """Return the outcomes of the pods as they are now."""
    by_uid = {pod.metadata.uid: pod for pod in pods}
    outcomes = []
    for one in found:
        outcome = _KINDS[one.kind](pod=by_uid[one.uid], message=one.message, reasons=one.reasons, wake=one.wake)
        outcomes.append(outcome if one.gang is None else replace(outcome, gang=one.gang))
    return tuple(outcomes)


def checked_places(
    cluster: Cluster, trial: Statement, places: Sequence[FoundPlace], pods: Iterable[Pod]
) -> tuple[Assignment, ...]:
    """Return the assignments to these places; none unless the rules allow all. The statement stays as it is."""
    by_uid, start = {pod.metadata.uid: pod for pod in pods}, trial.checkpoint()
    for pod in filter(None, (by_uid.get(one.uid) for one in places)):
        if cluster.placements.promise_of(pod.metadata.uid) is not None:
            cluster.placements.set_plan(pod, None)
    found: list[Assignment] = []
    for place in places:
        if (assignment := _checked_place(cluster, by_uid.get(place.uid), place)) is None:
            break
        trial.assume(assignment)
        found.append(assignment)
    trial.rollback(start)
    return tuple(found) if len(found) == len(places) else ()


def checked_victims(
    occupants: Occupants, preemptor: Preemptor, found: FoundVictims, now: float, settled: SettledNodes | None = None
) -> SearchResult | None:
    """Return the result for the cluster as it is; None if the victims do not make room, or are no longer all needed.

    Whether they may be evicted is for `eviction_refusal` to say, as after any search. The nodes that are `settled`
    need no trial.
    """
    if not found.places:
        return SearchResult(
            message=found.message,
            parts=found.parts,
            retry_at=inf if found.retry_at is None else found.retry_at,
            searched=found.searched,
            steps=found.steps,
            is_delayed=found.is_delayed,
            delay=found.delay,
        )
    cluster = occupants.cluster
    occupants.refresh(now)
    units = list(_units(occupants, found))
    pods = occupants_of(units)
    outages = ServiceOutages(cluster).caused_by_victims(one.pod for one in pods if one.uid not in found.later)
    if _has_changed(units, found) or (found.outages is not None and len(outages) > found.outages):
        return None
    bounds = _bounds(occupants, preemptor, found.places[0].node, units)
    if any(bound.slots > before for bound, before in zip(bounds, found.room, strict=False)):
        # A member may fit elsewhere by now, without its victims.
        return None
    changed = {node for node, digest in found.pods_on.items() if digest != _pods_on(cluster, node)}
    suspects = [unit for unit in units if _may_be_needless(unit, bounds, changed)]
    known = {} if settled is None else settled(preemptor, pods)
    tried = {one.node for one in found.places} - known.keys() | {one.node for one in occupants_of(suspects)}
    places = [one for one in found.places if one.node in tried]
    near = [unit for unit in units if not known or any(one.node in tried for one in unit.occupants)]
    with cluster.statement() as statement:
        trials = Trials(cluster, statement, preemptor.pods, SearchBudget())
        trials.evict_only(occupants_of(near))
        checked = checked_places(cluster, statement, places, preemptor.pods)
        if len(checked) < len(places) or any(_can_spare(trials, unit, near, checked) for unit in suspects):
            return None
        by_uid = {one.pod.metadata.uid: one for one in chain(*known.values(), checked)}
        assignments = tuple(by_uid[one.uid] for one in found.places)
    if (moves := _checked_moves(cluster, preemptor, found, units, assignments)) is None:
        return None
    violating = frozenset(one for one in pods if one.uid in found.violating)
    victims = Victims(
        reason=found.reason,
        pods=pods,
        units=units,
        assignments=assignments,
        cost=cost_of(units, now, len(violating)),
        violating=violating,
        is_last_resort=found.is_last_resort,
        moves=moves,
        spared=found.spared,
        outages=outages,
        damage=found.damage,
        grounds=_old_grounds(preemptor, found, pods) if found.grounds is None else found.grounds,
        later=frozenset(found.later),
    )
    return SearchResult(victims=victims, steps=found.steps)


def _old_grounds(preemptor: Preemptor, found: FoundVictims, pods: Iterable[Occupant]) -> dict[str, str]:
    """Return the grounds of a result in a recording of 0.26.0 or earlier, which did not name all."""
    own = (one for one in pods if one.job.queue == preemptor.job.queue or one.job.is_placeholder)
    preempted = {one.uid: PREEMPT for one in own if found.reason == RECLAIM}
    return preempted | dict.fromkeys(found.overruns, OVERRUN) | dict.fromkeys(found.idle, IDLE)


def _checked_moves(
    cluster: Cluster, preemptor: Preemptor, found: FoundVictims, units: Sequence[Unit], placed: Sequence[Assignment]
) -> dict[str, Assignment] | None:
    """Return the places of the moved victims; None if one has none, or they can do with fewer other victims."""
    if found.reason != CONSOLIDATE and not found.moved:
        return {}
    pods, nodes = occupants_of(units), {one.node for one in placed}
    moved = [one for one in pods if (found.reason == CONSOLIDATE or one.uid in found.moved) and not one.is_leaving]
    with cluster.statement() as statement:
        trials = Trials(cluster, statement, preemptor.pods, SearchBudget())
        for unit in units:
            if unit.tier != FREE and not any(one.node in nodes or one in moved for one in unit.occupants):
                others = occupants_of(other for other in units if other is not unit)
                with trials.undone():
                    trials.evict_only(others)
                    fits = trials.still_fit(placed)
                if fits and len(trials.places_of(moved, placed, others)) == len(moved):
                    return None
        moves = trials.places_of(moved, placed, pods)
    return moves if len(moves) == len(moved) else None


def _as_place(assignment: Assignment) -> FoundPlace:
    devices = tuple(result.device_id for one in allocations_of(assignment) for result in one.devices.results)
    return FoundPlace(assignment.pod.metadata.uid, assignment.node, devices)


def _as_refusal(one: Refused | Waiting) -> FoundRefusal:
    gang = None if isinstance(one, Waiting) else one.gang
    return FoundRefusal(one.pod.metadata.uid, cast("Any", type(one).__name__), one.message, one.reasons, one.wake, gang)


def _as_unit(unit: Unit) -> FoundUnit:
    uids, nodes = zip(*((one.uid, one.node) for one in unit.occupants), strict=True)
    return FoundUnit(uids, unit.tier, unit.is_surplus, nodes)


def _checked_place(cluster: Cluster, pod: Pod | None, place: FoundPlace) -> Assignment | None:
    if pod is None or isinstance(resolved := usable_claims(cluster, pod), Refusal):
        return None
    if isinstance(pod_class := class_of(cluster, pod, resolved), Refusal):
        return None
    placement = placement_with(cluster, pod_class, place.node, frozenset(place.devices))
    return None if placement is None else assignment_of(cluster, pod, place.node, resolved, placement)


def _pods_on(cluster: Cluster, node: str) -> str:
    return digest_of(sorted(cluster.placements.charges_on(node)))


def _bounds(occupants: Occupants, preemptor: Preemptor, node: str, units: Iterable[Unit]) -> list[RoomBound]:
    """Return a gang's bounds in the domain of the node, once the units and all leaving pods are gone.

    A single pod needs none: if it fits elsewhere by now, its search for a place says so.
    """
    if (nodes := next((one for one in preemptor.domains or () if node in one), None)) is None:
        return []
    gone = [one for name in nodes for one in occupants.on[name] if one.is_leaving]
    gone += [one for unit in units for one in unit.occupants]
    bounds = [RoomBound(DemandRooms(occupants, demand), nodes) for demand in preemptor.demands]
    for bound in bounds:
        bound.release(gone)
    return bounds


def _may_be_needless(unit: Unit, bounds: Iterable[RoomBound], changed: set[str]) -> bool:
    """Whether pods may have left the unit's nodes, and counting does not prove that it is still needed."""
    if unit.tier == FREE or changed.isdisjoint(one.node for one in unit.occupants):
        return False
    is_met = True
    for bound in bounds:
        bound.restore(unit.occupants)
        is_met &= bound.is_met
        bound.release(unit.occupants)
    return is_met


def _units(occupants: Occupants, found: FoundVictims) -> Iterator[Unit]:
    """Yield the units without the pods that are gone."""
    for unit in found.units:
        if members := tuple(filter(None, map(occupants.by_uid.get, unit.uids))):
            yield Unit(members, unit.tier, unit.is_surplus)


def _has_changed(units: Sequence[Unit], found: FoundVictims) -> bool:
    """Whether a pod that was leaving stays, a nominee has been placed elsewhere, or only (later) moves are left."""
    if found.later and all(one.is_leaving or one.uid in found.later for one in occupants_of(units)):
        return True
    if moved := set(found.moved):
        lost = {uid for unit in found.units if unit.tier != FREE for uid in unit.uids} - moved
        # Moves alone are a consolidation, which has conditions of its own.
        if lost and all(one.is_leaving for one in occupants_of(units) if one.uid in lost):
            return True
    places = {place for unit in found.units for place in zip(unit.uids, unit.nodes, strict=True)}
    return any(
        (unit.tier == FREE and not one.is_leaving) or (one.uid, one.node) not in places
        for unit in units
        for one in unit.occupants
    )


def _can_spare(trials: Trials, unit: Unit, units: Sequence[Unit], assignments: Sequence[Assignment]) -> bool:
    """Whether the members on the unit's nodes fit there if only the other units go."""
    own = {one.node for one in unit.occupants}
    trials.evict_only(occupants_of(other for other in units if other is not unit))
    return trials.still_fit([one for one in assignments if one.node in own])
