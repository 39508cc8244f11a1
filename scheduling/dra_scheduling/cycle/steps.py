"""What each of the `STEPS` of `scheduler.py` does, and when it has anything to do."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.attempts.node_plan import plan_nodes
from dra_scheduling.cycle.attempts.ready_jobs import LEAST_STEPS
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions, EvictionRequest
from dra_scheduling.cycle.wiring import Wiring


@dataclass(slots=True)
class Cycle:
    """One call of `decide`: its limits, and what its steps have decided."""

    now: float
    search_steps: int
    most_pods: int
    """Not positive once pods may not be placed: while too many decisions are unwritten, and after a plan."""
    decisions: Decisions = NO_DECISIONS
    faulty: tuple[EvictionRequest, ...] = ()
    """These go out with the `decisions` of any other step, and keep none from running."""


class CycleStep(NamedTuple):
    """A step. It is run and timed only `when` it has work; asking that may wake pods, but decides nothing."""

    name: str
    when: Callable[[Wiring, Cycle], object]
    run: Callable[[Wiring, Cycle], None]
    adds: bool
    """Whether it adds to the decisions of earlier steps. Otherwise it is left out once there are any."""


def _step(
    when: Callable[[Wiring, Cycle], object], *, adds: bool = False
) -> Callable[[Callable[[Wiring, Cycle], None]], CycleStep]:
    return lambda run: CycleStep(run.__name__, when, run, adds)


@_step(lambda loop, _: loop.replacements.needs_review)
def review_replacements(loop: Wiring, _: Cycle) -> None:
    """Judge which of the places that lost members have left are held for their replacements."""
    loop.replacements.begin()


@_step(lambda loop, _: not loop.cluster.stored_holds.is_writing)
def take_over_holds(loop: Wiring, _: Cycle) -> None:
    """Go on with the holds of the last leader."""
    loop.holds.begin()


@_step(lambda loop, _: loop.mix is not None and loop.mix.is_outdated)
def learn_mix(loop: Wiring, _: Cycle) -> None:
    """Read which pods there are, for the score that keeps devices usable."""
    if loop.mix is not None:
        loop.mix.begin()


@_step(lambda loop, cycle: loop.overruns.is_due(cycle.now))
def check_run_times(loop: Wiring, cycle: Cycle) -> None:
    """Report the jobs that have outrun their queue's maximum, and wake those that may take their room."""
    loop.wake(loop.overruns.check(cycle.now), cycle.now)
    loop.pods.retry_regrouped(cycle.now)


@_step(lambda loop, cycle: loop.faults is not None and loop.faults.is_due(cycle.now))
def evict_for_faults(loop: Wiring, cycle: Cycle) -> None:
    """Decide which pods on faulty devices are evicted."""
    cycle.faulty = () if loop.faults is None else loop.faults.decide(cycle.now)


@_step(lambda loop, _: loop.replacements.next_time() is not None)
def hold_for_replacements(loop: Wiring, cycle: Cycle) -> None:
    """Count the members that are about to be evicted for a fault as lost."""
    loop.replacements.update(cycle.now)


@_step(lambda loop, cycle: loop.lone is not None and loop.lone.is_due(cycle.now))
def choose_lone_leader(loop: Wiring, cycle: Cycle) -> None:
    """Let a leader start alone, so that an autoscaler sees the rest of its gang."""
    if loop.lone is not None:
        loop.lone.update(cycle.now)


@_step(lambda loop, _: loop.leaders.next_time() is not None)
def admit_leaders(loop: Wiring, cycle: Cycle) -> None:
    """Bring the stand-ins and holds of groups with a leader up to date."""
    loop.leaders.update(cycle.now)
    # Stand-ins count among the unwritten decisions.
    cycle.most_pods = loop.most_pods


@_step(lambda loop, cycle: loop.pauses.is_due(cycle.now))
def follow_pauses(loop: Wiring, cycle: Cycle) -> None:
    """Store the sizes of the workloads in paused queues, and retry the pods that this concerns."""
    loop.pauses.update(cycle.now)


@_step(lambda loop, cycle: loop.launches.is_due(cycle.now))
def await_launches(loop: Wiring, cycle: Cycle) -> None:
    """Find the gangs for which an autoscaler is launching nodes, and hold those that have come."""
    loop.launches.update(cycle.now)


@_step(lambda loop, _: loop.reservations.has_work)
def reserve(loop: Wiring, cycle: Cycle) -> None:
    """Review the reservations. `allocate` does so again whenever a job with one has started."""
    loop.reservations.update(cycle.now)


def _is_untidy(loop: Wiring, cycle: Cycle) -> object:
    return loop.cluster.holds.has_freed or loop.searches.by_key or (loop.cache and loop.cache.is_due(cycle.now))


@_step(_is_untidy)
def tidy_up(loop: Wiring, cycle: Cycle) -> None:
    """Expire caches, let the next background search start, and wake pods for the holds that have ended."""
    if loop.cache is not None:
        loop.cache.update(cycle.now)
    loop.searches.update(cycle.now)
    loop.wake(loop.cluster.holds.take_freed(), cycle.now)


@_step(lambda loop, cycle: loop.stale.is_due(cycle.now) or loop.evictions.is_due(cycle.now))
def evict_stale_gangs(loop: Wiring, cycle: Cycle) -> None:
    """Evict the gangs whose grace period is over, and the rest of half-evicted ones."""
    cycle.decisions = Decisions(stale=loop.evictions.permitted(loop.stale.decide(), cycle.now))


@_step(lambda loop, cycle: loop.unready.is_due(cycle.now), adds=True)
def evict_unready_gangs(loop: Wiring, cycle: Cycle) -> None:
    """Evict the gangs that were not ready in time."""
    cycle.decisions = Decisions(stale=cycle.decisions.stale + loop.unready.decide())


@_step(lambda loop, cycle: loop.idle is not None and loop.idle.is_due(cycle.now), adds=True)
def evict_idle_leaders(loop: Wiring, cycle: Cycle) -> None:
    """Evict the leaders whose later pods got no nodes in time."""
    if loop.idle is not None:
        cycle.decisions = Decisions(stale=cycle.decisions.stale + loop.idle.decide())


@_step(lambda loop, cycle: loop.starts.is_due(cycle.now), adds=True)
def evict_unstarted_pods(loop: Wiring, cycle: Cycle) -> None:
    """Report the bound pods that kubelet has not started in time, and evict one for which that does no harm."""
    cycle.decisions = Decisions(stale=(*cycle.decisions.stale, *loop.starts.decide(cycle.now)))


@_step(lambda loop, cycle: loop.drains.is_due(cycle.now))
def drain_queues(loop: Wiring, cycle: Cycle) -> None:
    """Evict the jobs of queues with the `stopPolicy` HoldAndDrain."""
    cycle.decisions = Decisions(stale=tuple(loop.drains.decide(cycle.now)))


@_step(lambda loop, cycle: loop.colliding.is_due(cycle.now), adds=True)
def resolve_collisions(loop: Wiring, cycle: Cycle) -> None:
    """Report the pods that collide with another scheduler's, and evict those that may give way."""
    found = loop.colliding.decide(cycle.now)
    cycle.decisions = replace(found, stale=cycle.decisions.stale + found.stale)


@_step(lambda loop, cycle: loop.provisioner and cycle.most_pods > 0 and loop.provisioner.tracker.has_suspects)
def withdraw_duplicates(loop: Wiring, cycle: Cycle) -> None:
    """Delete the NodeClaims that were made for pods which wait for older ones."""
    _wake_preemptors(loop, cycle.now)
    cycle.most_pods = 0
    cycle.decisions = Decisions(withdrawn=loop.provisioner.tracker.take_duplicates() if loop.provisioner else ())


@_step(lambda loop, cycle: loop.provisioner and cycle.most_pods > 0)
def await_nodes(loop: Wiring, cycle: Cycle) -> None:
    """Hold the nodes of gangs that wait for more, and wake the pods that may be planned for again."""
    _wake_preemptors(loop, cycle.now)
    if loop.provisioner is not None:
        loop.pods.queue.wake(loop.provisioner.backoff_ended(cycle.now), cycle.now)
        loop.wake(loop.provisioner.hold_gang_nodes(cycle.now), cycle.now)
        if loop.provisioner.supply.expire(cycle.now) and loop.pods.queue.has_waiting(ClusterEvent.SUPPLY):
            # A job that was tried since the change may have been refused by a proof from before it.
            loop.pods.queue.start_nets(cycle.now)
        loop.attempts.equal_jobs.follow_supply(cycle.now)


def _is_plan_due(loop: Wiring, cycle: Cycle) -> bool:
    if loop.plan is not None or loop.provisioner is None or cycle.most_pods <= 0:
        return loop.plan is not None
    return loop.searches.has_plan or (not loop.searches.is_running and loop.provisioner.is_due(cycle.now))


@_step(_is_plan_due)
def provision(loop: Wiring, cycle: Cycle) -> None:
    """Work on the plan for new nodes until it is made, or the search steps are spent."""
    if loop.plan is None and loop.provisioner is not None:
        loop.plan = plan_nodes(loop.attempts, loop.reporting, loop.provisioner, cycle.now)
    cycle.most_pods = spent = 0
    while loop.plan is not None and spent < cycle.search_steps:
        try:
            spent += max(next(loop.plan), LEAST_STEPS)
        except StopIteration as end:
            loop.plan, cycle.decisions = None, end.value


@_step(lambda _, cycle: cycle.most_pods > 0)
def allocate(loop: Wiring, cycle: Cycle) -> None:
    """Try the jobs that are ready, in the order of their queues."""
    _wake_preemptors(loop, cycle.now)
    cycle.decisions = loop.ready_jobs.allocate(cycle.now, cycle.most_pods, cycle.search_steps)


@_step(lambda loop, cycle: loop.disruptor and loop.disruptor.is_due(cycle.now))
def disrupt(loop: Wiring, cycle: Cycle) -> None:
    """Go on removing nodes. No new removal begins while pods wait for a decision."""
    review_holds.run(loop, cycle)
    queue, is_planning = loop.pods.queue, loop.provisioner is not None and bool(loop.provisioner.depth)
    is_quiet = not (queue.depth.ready or queue.sets.is_dirty or is_planning or loop.searches.by_key)
    writes = loop.disruptor.steps(cycle.now, loop.vanished.awaited, is_quiet=is_quiet) if loop.disruptor else ()
    cycle.decisions = Decisions(disruption=writes)


@_step(
    lambda loop, cycle: cycle.decisions.bind_groups and (loop.leaders.has_stand_ins or loop.cluster.lone_leader),
    adds=True,
)
def note_early_leaders(loop: Wiring, cycle: Cycle) -> None:
    """Store which pods start before the rest of their subgroup exists."""
    if loop.idle is not None:
        loop.idle.note_starts(cycle.decisions.assignments)


@_step(lambda loop, cycle: cycle.faulty or cycle.decisions.stale or loop.evictions.has_records(cycle.now), adds=True)
def record_evictions(loop: Wiring, cycle: Cycle) -> None:
    """Add the evictions for faults and the changed EvictionRecords, and end the holds of gangs that are evicted."""
    decisions = replace(cycle.decisions, stale=cycle.decisions.stale + cycle.faulty)
    cycle.decisions = loop.evictions.settled(loop.replacements.settled(decisions, cycle.now), cycle.now)


@_step(lambda loop, cycle: loop.leaders.may_be_in(cycle.decisions), adds=True)
def hold_for_leaders(loop: Wiring, cycle: Cycle) -> None:
    """Hold the places that stand-ins were given, and take them out of the decisions."""
    cycle.decisions = loop.leaders.settled(cycle.decisions, cycle.now)


def _may_have_opened(loop: Wiring, _: Cycle) -> object:
    holds = loop.cluster.holds
    return loop.plan is None and (holds or holds.has_freed or loop.cluster.topology.openings != loop.openings)


@_step(_may_have_opened, adds=True)
def review_holds(loop: Wiring, cycle: Cycle) -> None:
    """End the holds that the decisions make needless, and wake the pods for those and for opened groups of nodes."""
    cluster, now = loop.cluster, cycle.now
    if cluster.holds:
        loop.holds.end_outdated(now)
        if loop.provisioner is not None and cluster.gang_nodes.holds:
            loop.wake(loop.provisioner.hold_gang_nodes(now), now)
    loop.wake(cluster.holds.take_freed(), now)
    if (openings := cluster.topology.openings) != loop.openings:
        loop.openings = openings
        loop.pods.queue.wake(ClusterEvent.DOMAINS, now)


def _wake_preemptors(loop: Wiring, now: float) -> None:
    """Wake the jobs that may have new rights to evict."""
    loop.wake(loop.shares.look() | loop.victims.take(now), now)
