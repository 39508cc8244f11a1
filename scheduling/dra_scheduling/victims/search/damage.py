"""The one order of plans, and the limits under which a search looks for a better plan.

A search prices victims one by one, by their `Cost`. What only a whole set does, such as stopping a service, is its
`Damage`. So a new preference for some pods over others goes into their `Harm` or `Cost`. One about the whole set is a
field of `Damage`, with its limit in `narrowings`, or else a veto in `is_better`.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import product
from math import ceil, inf, log2
from typing import NamedTuple

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import RESTART_SECONDS
from dra_scheduling.model.crds.bindrequests import OVERRUNS, PREEMPT
from dra_scheduling.queues.reclaim_rights import Aftermath, could_preempt
from dra_scheduling.victims.eviction_units import FREE
from dra_scheduling.victims.harm import Harm
from dra_scheduling.victims.lost_work import SLOW_SECONDS, end_of
from dra_scheduling.victims.occupants import Occupant, OccupantState, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim_and_move import reclaim_of
from dra_scheduling.victims.rights import LAST_REPLICA, RANKED_ABOVE, Rights, SearchLimits
from dra_scheduling.victims.search.victim_search import Victims

OF_HIGHER_PRIORITY = f"{RANKED_ABOVE} priority"


class Damage(NamedTuple):
    """What a plan does to others. Less is better, and the first field that differs decides."""

    violations: int = 0
    """Of PodDisruptionBudgets. A last resort counts as one, so that quotas and services come before their number."""
    own_work: bool = False
    """Whether the job preempts running work of its own queue. The order of the rights avoids that, not a limit."""
    short: bool = False
    """Whether a queue falls below its quota."""
    outages: int = 0
    """How many services lose their last ready replica."""
    slowness: int = 0
    """0 if the victims are gone within 5 minutes, 1 within 10, 2 within 20 and so on. Only for a job within quota."""
    is_exposed: bool = False
    """Whether a job within its quota gets a GPU model that it only borrows, and that a victim could reclaim."""
    stops_gang: bool = False
    """Whether a whole gang goes. `VictimSearch` avoids that by itself, so it has no limit."""
    exceeds_branch: bool = False
    """Whether the job's department takes more than it is entitled to, so that the victims could reclaim from it."""
    is_unfair: bool = False
    """Whether a queue pays that is not above its fair share."""


GRAVE = ("violations", "short", "outages", "slowness", "is_exposed")
"""The fields for whose sake later kinds of rights are tried, although a plan is known."""


class VictimPlan(NamedTuple):
    """Victims with the rights under which they were found. `short` has the queues that fall below their quotas."""

    victims: Victims
    rights: Rights
    damage: Damage
    short: Collection[str]
    replaced: tuple[Occupant, ...] = ()
    """The victims of the plans that it has replaced, and which it may have spared."""

    @property
    def is_grave(self) -> bool:
        """Whether it does damage that is `GRAVE`."""
        return any(getattr(self.damage, name) for name in GRAVE)

    @property
    def weighty_damage(self) -> tuple[int, ...]:
        """The fields of its damage up to the last grave one, or nothing if all of them are zero."""
        fields = self.damage[: Damage._fields.index(GRAVE[-1]) + 1]
        return tuple(map(int, fields)) if any(fields) else ()


def plan_of(cluster: Cluster, job: Preemptor, rights: Rights, found: Victims, now: float) -> VictimPlan:
    """Return the victims with their damage."""
    reclaim = reclaim_of(rights)
    reclaimed = reclaim.reclaimed(found.lost) if reclaim else []
    is_unfair = bool(reclaim and reclaimed and not reclaim.is_sparing(reclaimed))
    short = reclaim.left_short(reclaimed) if reclaim and is_unfair else ()
    # If nobody has to go, the wait must outweigh the restart of a victim.
    is_slow = (seconds := seconds_to_leave(found, now)) > (SLOW_SECONDS if found.cost.pods else RESTART_SECONDS)
    damage = Damage(
        violations=1 if found.is_last_resort else found.cost.violations,
        own_work=bool(_preempted(found)),
        short=bool(short),
        outages=0 if job.job.is_guest else len(found.outages),
        slowness=ceil(log2(seconds / SLOW_SECONDS)) if is_slow and job.is_within_quota(cluster) else 0,
        is_exposed=bool(cluster.queues.models) and _is_exposed(cluster, job, found),
        stops_gang=found.stops_gang,
        exceeds_branch=bool(reclaim and reclaimed and reclaim.exceeds_branch(reclaimed, found.assignments)),
        is_unfair=is_unfair,
    )
    return VictimPlan(found, rights, damage, short)


def is_better(cluster: Cluster, other: VictimPlan, first: VictimPlan) -> bool:
    """Whether `other` does less damage than `first`, and no veto stands against it."""
    mine, theirs = other.damage, first.damage
    if mine >= theirs:
        return False
    if mine.violations < theirs.violations:
        # A budget is violated only as the last resort.
        return True
    if _undoes_move(other) and not _undoes_move(first):
        return False
    before, after = set(first.victims.pods), set(other.victims.pods)
    taken = [one for one in after - before if not (one.is_leaving or one.attributes.is_over_a_limit)]
    back = [one for one in taken if cluster.jobs.is_replaced(one.pod)]
    if mine.short < theirs.short:
        # A quota weighs more than the order among the priorities that would go in any case.
        return not could_preempt(_ranks(back), _ranks(_highest_of_short_queues(first)))
    if mine.outages < theirs.outages:
        spared = [one for one in _stopped(cluster, first.victims) if one not in after]
        return not _is_too_dear_for_service(cluster, other, first, spared)
    # A wait or a share is not worth more violated budgets or more of the own queue's work, nor a higher priority even
    # if it has no replacement.
    spared = [one for one in before.union(first.replaced) - after if not (one.is_leaving or one.job.is_placeholder)]
    if mine.slowness < theirs.slowness:
        # The slow plan also had victims that stop quickly, and the faster plan happens to spare them. If they could
        # veto it, the job would wait for the slow victims, although its quota promises a prompt start.
        spared = [one for one in spared if one.pod.grace_seconds > SLOW_SECONDS]
    is_dearer = other.victims.cost.violations > first.victims.cost.violations
    is_dearer |= len(_preempted(other.victims)) > len(_preempted(first.victims))
    return not (is_dearer or could_preempt(_ranks(taken), _ranks(spared)))


def narrowings(
    cluster: Cluster, rights: Rights, job: Preemptor, plan: VictimPlan, field: str, now: float
) -> Iterator[SearchLimits]:
    """Yield the limits that lessen one field of the plan's damage, and let none of the earlier fields grow."""
    damage, found, kinds = plan.damage, plan.victims, rights.victim_attributes
    if field == "violations":
        # A search avoids them by itself, so only other rights can do better.
        yield from () if rights.title == plan.rights.title else (SearchLimits(),)
        return
    own = (one for one in kinds if one.queue == job.job.queue and one.state is OccupantState.RUNNING)
    kept = [] if damage.own_work else [one for one in own if not (one.is_placeholder or one.is_over_a_limit)]
    staying = dict.fromkeys(kept, "of the same queue")
    if field == "short":
        highest = {one.job.queue: one.job.priority for one in _highest_of_short_queues(plan)}
        above = (one for one in kinds if one.priority > highest.get(one.queue, inf) and not one.is_over_a_limit)
        staying |= {one: OF_HIGHER_PRIORITY for one in above if not one.ends_work}
        yield SearchLimits(staying=staying, keeps_quotas=True)
        return
    limits = SearchLimits(staying=staying, keeps_quotas=not damage.short)
    if field == "outages":
        yield from _sparing_services(cluster, kinds, plan, limits)
        return
    limits = limits._replace(most_outages=damage.outages)
    if field == "slowness":
        yield limits._replace(gone_by=now + max(seconds_to_leave(found, now) / 2, SLOW_SECONDS))
        return
    if job.is_within_quota(cluster):
        limits = limits._replace(gone_by=now + SLOW_SECONDS * 2**damage.slowness)
    if field == "is_exposed":
        yield limits._replace(own_models=True)
    if field == "exceeds_branch":
        yield limits._replace(within_branch=True)
    if field == "is_unfair" and rights.may_keep_shares:
        yield limits._replace(within_branch=not damage.exceeds_branch, keeps_shares=True)


def _sparing_services(
    cluster: Cluster, kinds: Collection[VictimAttributes], plan: VictimPlan, limits: SearchLimits
) -> Iterator[SearchLimits]:
    """Yield limits with fewer outages. The later ones leave out the victims for which a veto may refuse the earlier."""
    found, running = plan.victims, [one for one in kinds if one.state is OccupantState.RUNNING]
    highest_lost = max(unit.tier.priority for unit in found.units if unit.tier.state is OccupantState.RUNNING)
    stopped = max(one.job.priority for one in _stopped(cluster, found))
    higher = frozenset(one for one in running if one.priority > stopped)
    taken, owed = {one.attributes for one in found.pods}, _owed_a_place(cluster, running)
    bans = frozenset(one for one in higher if one.priority > highest_lost), higher - taken, higher, higher | owed
    for most, ban in dict.fromkeys(product((0, plan.damage.outages - 1), bans)):
        staying = {one: LAST_REPLICA for one in kinds if one.harm is Harm.OUTAGE and not most}
        staying |= {one: OF_HIGHER_PRIORITY if one in higher else "within their queue's fair share" for one in ban}
        yield limits._replace(staying={**limits.staying, **staying}, most_outages=most)


def _owed_a_place(cluster: Cluster, kinds: Iterable[VictimAttributes]) -> set[VictimAttributes]:
    """Return those whose replacements could reclaim, since their queue is within its fair share."""
    if not cluster.queues:
        return set()
    back = (one for one in kinds if not (one.ends_work or one.manager or one.is_placeholder))
    before = Aftermath(cluster.shares.current())
    return {kind for kind in back if before.is_owed_by_all(kind.queue)}


def seconds_to_leave(found: Victims, now: float) -> float:
    """Return how long the last victim may take. A nominee has nothing to end."""
    return max((end_of(one.pod, now) - now for one in found.pods if one.pod.spec.node_name), default=0.0)


def _is_exposed(cluster: Cluster, job: Preemptor, found: Victims) -> bool:
    # The victims still count for their queues here.
    before = Aftermath(cluster.shares.current())
    borrowed = before.borrowed(job.job.queue, cluster.charges.demand_at(found.assignments))
    if not (borrowed and job.is_within_quota(cluster)):
        return False
    paid = (unit for unit in found.lost if unit.tier != FREE and not unit.job.is_placeholder)
    back = {unit.job.queue for unit in paid if any(map(cluster.jobs.is_replaced, unit.pods))}
    return before.could_reclaim_borrowed(back, job.job.queue, borrowed)


def _preempted(found: Victims) -> list[Occupant]:
    """Return the running work that goes for its lower priority. With queues, that is the job's own queue's."""
    running = (one for one in found.pods if one.attributes.state is OccupantState.RUNNING)
    return [one for one in running if found.ground_of(one.uid) == PREEMPT and not one.job.is_placeholder]


def _ranks(pods: Iterable[Occupant]) -> set[tuple[str, int]]:
    return {(pod.job.queue, pod.job.priority) for pod in pods}


def _undoes_move(plan: VictimPlan) -> bool:
    found, reclaim = plan.victims, reclaim_of(plan.rights)
    return bool(found.moves and reclaim and reclaim.would_undo_move(found.units, found.moves))


def _highest_of_short_queues(plan: VictimPlan) -> list[Occupant]:
    """Return a victim of the highest priority from each queue that falls below its quota."""
    lost = sorted((unit for unit in plan.victims.lost if unit.tier != FREE), key=lambda unit: unit.job.priority)
    return list({unit.job.queue: unit.occupants[0] for unit in lost if unit.job.queue in plan.short}.values())


def _stopped(cluster: Cluster, found: Victims) -> list[Occupant]:
    """Return the victims whose services stop."""
    replicas = ((one, cluster.jobs.services.replica_of(one.pod)) for one in found.pods)
    return [one for one, replica in replicas if replica and replica.service in found.outages]


def _is_too_dear_for_service(
    cluster: Cluster, other: VictimPlan, first: VictimPlan, spared: Collection[Occupant]
) -> bool:
    """Whether the `spared` replicas are not worth the other victims, or one of those would reclaim their place."""
    priority = max(one.job.priority for one in _stopped(cluster, first.victims))

    def dearer(found: Victims) -> tuple[int, bool]:
        paid = [one for one in found.pods if not one.is_leaving]
        is_in_time = any(found.ground_of(one.uid) not in OVERRUNS for one in paid)
        return sum(one.job.priority > priority for one in paid), is_in_time

    if any(mine > theirs for mine, theirs in zip(dearer(other.victims), dearer(first.victims), strict=True)):
        return True
    reclaim = reclaim_of(other.rights)
    return bool(reclaim and reclaim.would_be_reclaimed(spared, first.victims.units, other.victims.lost))
