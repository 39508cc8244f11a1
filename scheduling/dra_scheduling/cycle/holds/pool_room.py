"""Finds the room in NodePools' limits that a job gets once other nodes have run empty and disruption has removed them.

A stream of small jobs can keep small nodes alive that fill a limit. A job that needs a large node would never get it.
Nothing is launched, removed or evicted here. `provisioning/reserved_limits.py` keeps other pods from that room.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import cache
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.candidates import consolidate_after
from dra_scheduling.disruption.do_not_disrupt import asks_to_stay
from dra_scheduling.disruption.methods import EMPTY
from dra_scheduling.disruption.nodepool_budgets import Tally, allowed
from dra_scheduling.disruption.view import held_nodes
from dra_scheduling.gangs.gang_search import PLACEMENT_STEPS
from dra_scheduling.inventory import PoolTemplate
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.jobs.run_times import end_of, endless_from
from dra_scheduling.model.crds.holds import ReservedPool
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import is_own
from dra_scheduling.nodeclaims.kept_nodes import is_protected
from dra_scheduling.nodeclaims.termination import is_drained_from
from dra_scheduling.provisioning import PlanOptions
from dra_scheduling.provisioning.gangs.waiting import awaits_nodes
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.provisioning.planner import Planner
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import TRIAL_STEPS, FreeRoom, PodEnd, RoomTimes
from dra_scheduling.victims.search.room_with_new_nodes import placed_after
from dra_scheduling.victims.search.trials import EVICTION_STEPS

LONGEST_REMOVAL_SECONDS = 3_600.0
"""A node is not counted on if it has to stand empty for longer, or if its deletion has taken longer."""


class RoomAndLimits(NamedTuple):
    """Room on nodes, and what the job's new nodes take of limits. The nodes with 0 `pods` have to go for that."""

    room: FreeRoom
    node_pools: tuple[ReservedPool, ...] = ()


class _Step(NamedTuple):
    """At that time the `awaited` pods have left a node.

    With a `node_claim` the node is then removed, which frees its part of the limits. Otherwise the job uses it.
    """

    time: float
    node: str
    awaited: Sequence[PodEnd] = ()
    node_claim: NodeClaim | None = None


class _Plan(NamedTuple):
    """The job's pods on existing nodes, and by NodePool what its new nodes take of the limits."""

    on_nodes: list[Nomination]
    amounts: dict[str, Counter[str]]


class PoolRoom:
    """The search for one job at one time. In the room that it finds, nodes that are to go take none of its pods."""

    def __init__(self, cluster: Cluster, preemptor: Preemptor, times: RoomTimes, now: float) -> None:
        self._cluster, self._preemptor, self._times, self._now = cluster, preemptor, times, now
        self._templates = {template.name: template for template in cluster.inventory.templates() if template.limits}
        self._limits, hold = Limits(cluster), cluster.reservations.quotas.get(preemptor.job.key)
        self.is_kept = bool(hold and hold.node_pools)
        """Whether the job has reserved in a NodePool already. That lasts until it has its new nodes."""

    def soonest(self, closed: Collection[str]) -> RoomAndLimits | None:
        """Return the room that is free first without the `closed` nodes, None if no limit is what the job waits for."""
        job = self._preemptor.job
        if not self._templates or (job.is_gang and awaits_nodes(self._cluster, job)):
            return None
        removals = [step for step in self._removals() if step.node not in closed]
        if not removals and not self.is_kept:
            return None
        own, tried = {hold.node for hold in self._cluster.reservations.holds_of(job.key)}, list[list[_Step]]()
        for steps in self._step_lists(removals, closed):
            steps.sort(key=lambda step: (step.time, step.node not in own, len(step.awaited), step.node))
            if steps not in tried and (found := self._first_served(steps, closed)):
                return found
            tried.append(steps)
        return None

    def with_limits(self, room: FreeRoom, closed: Collection[str]) -> RoomAndLimits:
        """Return a gang's room with the free part of the limits that its new nodes need, unless that is taken."""
        steps = [_Step(room.time, node, awaited) for node, awaited in room.awaited.items()]
        if not self._templates or (plan := self._plan(steps, closed)) is None:
            return RoomAndLimits(room)
        # In a pool of one instance type, a node that is launched for others serves the gang as well. To reserve that
        # limit would only delay them.
        mixed = (name for name in plan.amounts if self._cluster.inventory.table(self._templates[name]).machines[1:])
        pools = (ReservedPool(name=name, amounts=dict(plan.amounts[name])) for name in sorted(mixed))
        found = RoomAndLimits(room, tuple(pools))
        return RoomAndLimits(room) if self.is_taken(found) else found

    def is_free(self, closed: Collection[str]) -> bool:
        """Whether a plan serves the job although no pod ends and no node goes."""
        return self._plan((), closed) is not None

    def is_taken(self, room: RoomAndLimits) -> bool:
        """Whether another job has reserved in one of the room's NodePools.

        Each of two such jobs would be kept out by the other's reservation, and neither would get its nodes.
        """
        names, key = {pool.name for pool in room.node_pools}, self._preemptor.job.key
        others = (hold for job, hold in self._cluster.reservations.quotas.items() if job != key)
        return any(pool.name in names for hold in others for pool in hold.node_pools)

    def _step_lists(self, removals: list[_Step], closed: Collection[str]) -> Iterator[list[_Step]]:
        """Yield lists of steps that may free enough room, the most economical first.

        A gang tries to use present nodes before it has them removed. Counting takes nodes with shares or partitions for
        free, so the later lists empty whole nodes.
        """
        times, whole = self._times, list[_Step]()
        if self._preemptor.count > 1:
            slots = {node: on_node for node, on_node in times.slots().items() if on_node and node not in closed}
            useless = [step for step in removals if step.node not in slots]
            yield useless + [
                _Step(slot.time, node, slot.awaited) for node, on_node in slots.items() for slot in on_node
            ]
            ends = {node: times.ends_on(node) for node in slots}
            whole = [_Step(on_node[-1].time, node, tuple(on_node)) for node, on_node in ends.items() if on_node]
            yield useless + whole
        removed = {step.node for step in removals}
        yield removals + [step for step in whole if step.node not in removed]

    def _removals(self) -> Iterator[_Step]:
        """Yield a step for each node of a NodePool with limits that is going, or will be removed once it is empty."""
        cluster, now = self._cluster, self._now
        shrinking = {name for name in self._templates if _removes_empty_nodes(cluster.inventory.pools[name], now)}
        kept = held_nodes(cluster) if shrinking else {}
        for _, node_claim in sorted(cluster.inventory.claims.items()):
            if node_claim.metadata.labels.get(NODE_POOL_LABEL) not in shrinking or not is_own(node_claim):
                continue
            if is_to_go(node_claim):
                if now <= (seconds_of(node_claim.metadata.deletion_timestamp) or now) + LONGEST_REMOVAL_SECONDS:
                    yield _Step(-inf, node_claim.status.node_name, (), node_claim)
            elif node_claim.status.node_name not in kept and (step := self._removal_of(node_claim)):
                yield step

    def _removal_of(self, node_claim: NodeClaim) -> _Step | None:
        """Return when the pods that are on a node or wait for it have ended, None if it will stay."""
        cluster, now, node = self._cluster, self._now, node_claim.status.node_name
        state = cluster.nodes.get(node)
        if is_protected(node_claim, state.node if state else None):
            return None
        awaited = [end for end in self._times.ends_on(node) if is_drained_from(end.occupant.pod)] if state else []
        leaving, ends = {end.occupant.uid for end in awaited}, [end.time for end in awaited]
        for pod in cluster.placements.pods_on(node) if state else ():
            if pod.metadata.uid not in leaving and (is_drained_from(pod) or asks_to_stay(pod, now)):
                return None
        for pod in filter(cluster.is_pending, cluster.nominated_pods(node_claim)):
            end, is_member = end_of(cluster.jobs, pod, now), cluster.jobs.job_of(pod).key == self._preemptor.job.key
            if is_member or (end is None and endless_from(cluster.jobs, pod, now) < now):
                return None
            ends.append(end.time if end else inf)
        return _Step(max(ends, default=-inf), node, awaited, node_claim)

    def _first_served(self, steps: Sequence[_Step], closed: Collection[str]) -> RoomAndLimits | None:
        """Return the room after the fewest of these steps, in their order, with which a plan serves the job."""
        plan_after = cache(lambda count: self._plan(steps[:count], closed))
        if plan_after(len(steps)) is None:
            return None
        least = bisect_left(range(len(steps)), 1, key=lambda count: plan_after(count) is not None)
        return self._room(plan, steps[:least]) if (plan := plan_after(least)) else None

    def _plan(self, steps: Sequence[_Step], closed: Collection[str]) -> _Plan | None:
        """Return the plan for the job as if these steps had happened; None if it does not place enough pods."""
        cluster, pods = self._cluster, self._preemptor.pods
        node_claims = frozenset(step.node_claim.name for step in steps if step.node_claim)
        unusable = {
            node for node in (*closed, *(step.node for step in steps if step.node_claim)) if node in cluster.nodes
        }
        ends = [end for awaited in {step.node: step.awaited for step in steps}.values() for end in awaited]
        options = PlanOptions(now=time_of(self._now // 1), budget=SearchBudget(steps=TRIAL_STEPS))
        with cluster.statement() as statement:
            for end in ends:
                end.occupant.evict(statement)
            for node in sorted(unusable):
                statement.close(node)
            known = PendingChanges.of(cluster, now=options.now, may_exceed=False)
            launching = tuple(in_flight for in_flight in known.in_flight if in_flight.name not in node_claims)
            known = replace(known, closed=known.closed | unusable, in_flight=launching)
            planner = Planner(cluster, options, known, self._limits.without(frozenset(), node_claims))
            result, amounts = planner.run(pods), dict[str, Counter[str]]()
            for host in planner.opened:
                if template := self._templates.get(host.spec.node_pool):
                    amounts.setdefault(template.name, Counter()).update(self._limits.least_of(template, host))
        self._times.steps += result.search_steps + EVICTION_STEPS * len(ends) + PLACEMENT_STEPS * result.questions
        is_served = len(result.nominations) >= self._preemptor.count
        return (
            _Plan([nomination for nomination in result.nominations if nomination.node], amounts) if is_served else None
        )

    def _room(self, plan: _Plan, steps: Sequence[_Step]) -> RoomAndLimits | None:
        cluster, leaving = self._cluster, {step.node: step.awaited for step in steps}
        pods, pools = dict(Counter(nomination.node for nomination in plan.on_nodes)), list[ReservedPool]()
        for name, amounts in sorted(plan.amounts.items()):
            going = self._to_remove(
                self._templates[name], amounts, [step.node_claim for step in steps if step.node_claim]
            )
            names = tuple(sorted(node_claim.name for node_claim in going))
            pools.append(ReservedPool(name=name, amounts=dict(amounts), node_claims=names))
            nodes = (node_claim.status.node_name for node_claim in going if not is_to_go(node_claim))
            pods |= {node: 0 for node in nodes if node in cluster.nodes}
        if not pools or not (self.is_kept or (pods and any(pool.node_claims for pool in pools))):
            return None
        awaited = {node: leaving.get(node, ()) for node in pods}
        placed = placed_after(cluster, plan.on_nodes, [end for ends in awaited.values() for end in ends])
        found = RoomAndLimits(FreeRoom(pods, awaited, placed, is_counted=False), tuple(pools))
        return found if len(placed) == len(plan.on_nodes) else None

    def _to_remove(
        self, template: PoolTemplate, amounts: Counter[str], node_claims: Sequence[NodeClaim]
    ) -> list[NodeClaim]:
        """Return those of the NodeClaims that have to go for these amounts. The last ones are spared first."""
        spare, found = self._limits.total_of(template, node_claims), list[NodeClaim]()
        spare.update(self._limits.left_of(template, self._cluster.inventory.table(template)))
        spare.subtract(amounts)
        for node_claim in reversed(node_claims):
            size = self._limits.total_of(template, (node_claim,))
            if all(amount <= spare[name] for name, amount in size.items()):
                spare.subtract(size)
            else:
                found.append(node_claim)
        return found


def _removes_empty_nodes(pool: NodePool, now: float) -> bool:
    after = consolidate_after(pool)
    return after is not None and after <= LONGEST_REMOVAL_SECONDS and allowed(pool, EMPTY, Tally(1), now) > 0
