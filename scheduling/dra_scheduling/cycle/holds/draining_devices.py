"""The partly used devices that a job reserves besides its own, while nobody knows which will be free first.

A whole device is free between two pods, and the job takes it then. Overlapping shares and partitions leave no gap.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import inf

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import TRIAL_STEPS, FreeRoom, RoomTimes
from dra_scheduling.victims.search.trials import Trials


def devices_to_drain(
    cluster: Cluster, preemptor: Preemptor, times: RoomTimes, room: FreeRoom
) -> Mapping[str, Sequence[str]]:
    """Return, by node, the devices that the job could use but for the shares and partitions of pods that will end."""
    found: dict[str, Sequence[str]] = {}
    for node, awaited in room.awaited.items() if room.assignments else ():
        if all(one.time < inf for one in awaited) or not (used := list(_partly_used(cluster, preemptor, room, node))):
            continue
        leaving = [one.occupant for one in times.ends_on(node)]
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, preemptor.pods, SearchBudget(steps=TRIAL_STEPS))
            trials.evict_only(leaving)
            names = {
                f"{pool.key}/{pool.device(number).name}"
                for pool, criteria, devices in used
                for number in members(devices & pool.available_for(criteria, pool.free_devices(cluster.ledger)))
            }
        times.steps += trials.steps
        if names:
            found[node] = sorted(names)
    return found


def _partly_used(
    cluster: Cluster, preemptor: Preemptor, room: FreeRoom, node: str
) -> Iterator[tuple[PoolOnNode, DeviceCriteria, int]]:
    """Yield the other devices of which too little is left, for each request whose own devices are not free yet."""
    state = cluster.nodes[node]
    pools = {pool: pool.free_devices(cluster.ledger) for pool in cluster.pools.on_node(state.place)}
    used = {pool: mask for pool, free in pools.items() if (mask := free.charged | free.exhausted | free.apart)}
    if not used:
        return
    allocations = (each for one in room.assignments if one.node == node for each in allocations_of(one))
    own = {result.device_id for one in allocations for result in one.devices.results}
    needs = (one.needs.on(state.offered, cluster.classes) for one in preemptor.classes)
    queries = (need.query for need in needs if isinstance(need, ExtendedNeed) and need.query)
    for criteria in dict.fromkeys(one for query in queries for one in query.all_criteria):
        busy = {pool: pool.verdict(criteria).usable & ~pool.available_for(criteria, pools[pool]) for pool in pools}
        if any(busy[pool] & pool.among(own) for pool in pools):
            yield from ((pool, criteria, mask) for pool in used if (mask := used[pool] & busy[pool] & ~pool.among(own)))
