"""Finds the room on present nodes that a gang needs besides new nodes, to be reserved. Nothing is launched here."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Sequence
from math import inf

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.gangs.gang_search import PLACEMENT_STEPS
from dra_scheduling.provisioning import PlanOptions
from dra_scheduling.provisioning.planner import Planner
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import TRIAL_STEPS, FreeRoom, PodEnd, RoomTimes
from dra_scheduling.victims.search.trials import EVICTION_STEPS

_BUDGET = SearchBudget(steps=TRIAL_STEPS)


def room_with_new_nodes(
    cluster: Cluster, preemptor: Preemptor, times: RoomTimes, closed: Collection[str], now: float
) -> FreeRoom | None:
    """Return the room that is free first among those with which a plan serves the gang; None if there is none."""
    own = {one.node for one in cluster.reservations.holds_of(preemptor.job.key)}
    options = PlanOptions(now=time_of(now // 1), budget=_BUDGET, existing={p.metadata.uid: "" for p in preemptor.pods})
    every = [(slot, node) for node, some in times.slots().items() if node not in closed for slot in some]
    every.sort(key=lambda one: (one[0].time, one[0].weight, one[1] not in own, one[1]))
    counted = [(node, slot.awaited) for slot, node in every[: preemptor.count]]
    found = _first_served(cluster, preemptor, times, options, counted)
    if found is None and counted:
        # Counting takes nodes with shares or partitions for free, so whole nodes are emptied instead.
        ends = {node: times.ends_on(node) for node in {node for _, node in every}}
        order = sorted(ends, key=lambda node: (_last_end(ends[node]), node not in own, len(ends[node]), node))
        whole = [(node, ends[node]) for node in order[: preemptor.count]]
        is_more = sum(len(some) for _, some in whole) > sum(map(len, dict(counted).values()))
        found = _first_served(cluster, preemptor, times, options, whole) if is_more else None
    return None if found is None or any(node in closed for node in found.pods) else found


def _last_end(ends: Sequence[PodEnd]) -> float:
    return ends[-1].time if ends else -inf


def _first_served(
    cluster: Cluster,
    preemptor: Preemptor,
    times: RoomTimes,
    options: PlanOptions,
    steps: Sequence[tuple[str, Sequence[PodEnd]]],
) -> FreeRoom | None:
    """Return the room after the fewest of these steps, each of which names the pods that have left a node by then."""
    plans: dict[int, list[Nomination]] = {}

    def is_served(count: int) -> bool:
        ends = [one for some in dict(steps[:count]).values() for one in some]
        with cluster.statement() as statement:
            for one in ends:
                one.occupant.evict(statement)
            result = Planner(cluster, options).run(preemptor.pods)
        times.steps += result.search_steps + EVICTION_STEPS * len(ends) + PLACEMENT_STEPS * result.questions
        plans[count] = [one for one in result.nominations if one.node]
        return len(result.nominations) >= preemptor.count

    if not steps or not is_served(len(steps)):
        return None
    count = bisect_left(range(len(steps)), 1, key=is_served)
    nodes, leaving = Counter(one.node for one in plans[count]), dict(steps[:count])
    awaited = {node: leaving.get(node, ()) for node in nodes}
    assignments = placed_after(cluster, plans[count], [one for some in awaited.values() for one in some])
    return FreeRoom(dict(nodes), awaited, assignments, is_counted=False) if assignments else None


def placed_after(cluster: Cluster, planned: Sequence[Nomination], leaving: Sequence[PodEnd]) -> tuple[Assignment, ...]:
    """Return what the pods take of their nodes; nothing if the rules refuse one."""
    found = []
    with cluster.statement() as statement:
        for end in leaving:
            end.occupant.evict(statement)
        for one in planned:
            outcome, _ = decide_pod(cluster, one.pod, _BUDGET, NodeHints(nominated=(one.node,), within=(one.node,)))
            if not isinstance(outcome, Assignment):
                return ()
            statement.assume(outcome)
            found.append(outcome)
    return tuple(found)
