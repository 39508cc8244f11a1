"""Frees held places for the pods that they are held for, while these have their attempt.

Such a place is *lent*: each pod that is placed uses one up, and the others are held again afterwards.
A pod is lent one place, not all of its group's: it could take a part of two, and leave the rest of neither usable.
"""

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of, controller_of
from dra_scheduling.devices.ledger import held_by
from dra_scheduling.gangs.leader_holds import helper_hold
from dra_scheduling.gangs.lost_places import has_grown
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.promises import is_leaving

NOTHING_LENT: Mapping[str, Hold] = {}


class _Place(NamedTuple):
    """A pending pod, or the pod of a held place, with its owner. `subgroup` is None if that no longer exists."""

    pod: Pod
    beneficiary: tuple[str, str, str]
    subgroup: str | None


_MATCH_KEYS: tuple[Callable[[_Place], Hashable], ...] = (
    lambda place: (place.beneficiary, place.subgroup, place.pod.metadata.name),
    lambda place: (place.beneficiary, place.subgroup, pod_requests(place.pod), place.pod.spec.resource_claims),
    lambda place: (place.beneficiary, place.subgroup),
)
"""What a pod and its place have in common, the closest match first."""


def places_for(cluster: Cluster, pods: Sequence[Pod]) -> Mapping[str, Hold]:
    """Return, by UID, the held place of each of a job's pods that has one: of its subgroup, else of its controller."""
    book, jobs = cluster.holds, cluster.jobs
    if not book:
        return NOTHING_LENT
    if (kept := helper_hold(cluster, pods[0])) is not None:
        return {pods[0].metadata.uid: kept}
    job = jobs.job_of(pods[0])
    owners = [owner for owner in dict.fromkeys(map(controller_of, pods)) if book.has_for(owner)]
    if not owners and not book.has_for(job.key):
        return NOTHING_LENT
    leaves = {leaf.name for leaf in job.root.leaves()}
    holds = [hold for beneficiary in (job.key, *owners) for hold in book.held_for(beneficiary)]
    # Free places come first, then those whose pod is terminating, then those of later moves. A pod that was lent an
    # occupied place would wait although another of its job is free.
    holds.sort(key=lambda hold: (stays := _is_pod_there(cluster, hold), stays and not is_leaving(cluster, hold.id)))
    held = [
        (_Place(hold.pod, hold.beneficiary, hold.subgroup if hold.subgroup in leaves else None), hold)
        for hold in holds
        if hold.pod is not None
    ]
    found: dict[str, Hold] = {}
    _match([_Place(pod, job.key, jobs.leaf_of(job, pod)) for pod in pods], held, found)
    # A subgroup can come back under another name, as a replica of Ray does. Its pods would find no place if the names
    # had to match.
    _match([_Place(pod, job.key, None) for pod in pods], held, found)
    of_owners = [(place._replace(subgroup=None), hold) for place, hold in held]
    _match([_Place(pod, controller_of(pod), None) for pod in pods], of_owners, found)
    return found


def _is_pod_there(cluster: Cluster, hold: Hold) -> bool:
    return hold.former_pod is not None and cluster.placements.takes_room(hold.id)


def _match(pods: Sequence[_Place], held: Sequence[tuple[_Place, Hold]], found: dict[str, Hold]) -> None:
    """Add to `found` a hold for each pod that has none, as far as a key of `_MATCH_KEYS` matches one."""
    for match_key in _MATCH_KEYS:
        if len(found) in {len(pods), len(held)}:
            return
        taken = {hold.key for hold in found.values()}
        free = grouped((match_key(place), hold) for place, hold in reversed(held) if hold.key not in taken)
        for place in pods:
            if place.pod.metadata.uid not in found and (alike := free.get(match_key(place))):
                found[place.pod.metadata.uid] = alike.pop()


@contextmanager
def lent_to(cluster: Cluster, pods: Sequence[Pod]) -> Iterator[Mapping[str, Hold]]:
    """Let the places that are held for the pods of one job be free within the block; yield them by pod UID."""
    job = cluster.jobs.group_of(pods[0]) if cluster.holds else None
    # A gang is not placed before its whole minimum exists, and has an attempt for each pod that arrives. To lend its
    # places each time would cost quadratic work.
    is_incomplete = job is not None and job.is_gang and job.root.lacking(cluster.jobs.tally(job).counts) > len(pods)
    lent = NOTHING_LENT if is_incomplete else places_for(cluster, pods)
    if not lent:
        yield lent
        return
    with _keeping_quota(cluster, lent):
        cluster.holds.lift(lent.values())
        try:
            yield lent
        finally:
            take_back(cluster, list(lent.values()), [pod for pod in pods if pod.metadata.uid in lent])


def _keeping_quota(cluster: Cluster, places: Mapping[str, Hold]) -> AbstractContextManager[None]:
    protection = cluster.charges.protection
    return protection.keeping(cluster.charges.book(), places) if protection else nullcontext()


def passing_reservations(cluster: Cluster, pods: Sequence[Pod], lent: Collection[Hold]) -> AbstractContextManager[None]:
    """Waive reservations for a job that has a place already, or whose running members wait for these pods.

    A reservation may await those very members. If it kept their missing pods out, both jobs would wait for each other.
    """
    job = cluster.jobs.job_of(pods[0])
    is_stranded = cluster.jobs.runs_below_minimum(job)
    is_owed = (is_stranded or lent) and not (cluster.reservations.terms and has_grown(cluster, job, lent))
    is_promised = any(cluster.placements.promise_of(pod.metadata.uid) is not None for pod in pods)
    has_place = is_promised or any(cluster.nodes_made_for(pods[0]))
    return cluster.reservations.waived() if is_owed or has_place else nullcontext()


@contextmanager
def lent_by_trial(cluster: Cluster, pods: Sequence[Pod]) -> Iterator[None]:
    """Let the places of these pods, of any jobs, be free within the block; none is used up."""
    by_job = grouped_by(pods if cluster.holds else (), lambda pod: cluster.jobs.job_of(pod).key)
    lent: list[Hold] = []
    with ExitStack() as quotas:
        for members in by_job.values():
            if places := places_for(cluster, members):
                quotas.enter_context(_keeping_quota(cluster, places))
                cluster.holds.lift(places.values())
                lent += places.values()
        try:
            yield
        finally:
            cluster.holds.put(*lent)


def take_back(cluster: Cluster, lent: Sequence[Hold], pods: Sequence[Pod]) -> bool:
    """Hold the lent places again, less one for each pod that was placed; return whether any was used up."""
    left = {hold.key: hold for hold in lent}
    on_node = grouped_by(lent, lambda hold: hold.node)
    plans = [plan.assignment for pod in pods if (plan := cluster.placements.plan_of(pod.metadata.uid))]
    if len(plans) >= len(lent):
        cluster.holds.end(*lent)
        return bool(lent)
    # Pods that were placed on a held node choose first. Otherwise a pod that went elsewhere could use up their hold,
    # and the wrong place would stay held.
    for place in sorted(plans, key=lambda planned: planned.node not in on_node):
        here = [hold for hold in on_node.get(place.node, ()) if hold.key in left]
        cluster.holds.end(left.pop(_most_alike(cluster, here or list(left.values()), place).key))
    cluster.holds.put(*left.values())
    return bool(plans)


def _most_alike(cluster: Cluster, holds: Sequence[Hold], place: Assignment) -> Hold:
    devices = {device for allocation in allocations_of(place) for device in held_by("", allocation).everything}
    leaf = cluster.jobs.leaf_of(cluster.jobs.job_of(place.pod), place.pod)

    def match_key(hold: Hold) -> tuple[int, bool]:
        held = (device for allocation in hold.allocations.values() for device in held_by("", allocation).everything)
        return len(devices.intersection(held)), hold.subgroup == leaf

    return max(holds, key=match_key)
