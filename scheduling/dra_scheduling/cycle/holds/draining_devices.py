"""Finds what a job has to reserve on a node beyond its own devices, CPUs and memory.

Where the ends of pods are unknown, nobody knows which devices will be free first, so all that could serve are
*drained*: no new pod gets them. Otherwise overlapping small pods could keep them busy while the
job awaits an older pod.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from dra_scheduling.allocation.allocator import survey
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.gangs.node_counts import DEVICES
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import NodeState, charge_of
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import TRIAL_STEPS, DrainedDevices, FreeRoom, RoomTimes
from dra_scheduling.victims.search.trials import Trials


def devices_to_drain(
    cluster: Cluster, preemptor: Preemptor, times: RoomTimes, room: FreeRoom
) -> dict[str, DrainedDevices]:
    """Return, by node, all of each resource that the job lacks there, except the devices of pods that stay."""
    found = {}
    for node in room.awaited:
        if not (uncertain := times.uncertain_resources(room, node)):
            continue
        state, placed = cluster.nodes[node], [place for place in room.assignments if place.node == node]
        asked = sum((Counter(charge_of(place.pod, place.of_node).amounts) for place in placed), Counter[str]())
        short = (name for name in asked if name in state.offered and asked[name] > state.free.get(name, 0))
        amounts = {
            name: state.allocatable[name]
            for name in short
            if (DEVICES if is_extended_name(name) else name) in uncertain
        }
        lacking = list(_lacking(cluster, preemptor, state, placed)) if DEVICES in uncertain else []
        names = _usable_later(cluster, preemptor, times, state, lacking) if lacking else []
        if names or amounts:
            found[node] = DrainedDevices(names, amounts)
    return found


def _lacking(
    cluster: Cluster, preemptor: Preemptor, state: NodeState, placed: Sequence[Assignment]
) -> Iterator[DeviceCriteria]:
    """Yield the criteria whose chosen devices are busy, unless the free ones would do as well."""
    pools = {pool: pool.free_devices(cluster.ledger) for pool in cluster.pools.on_node(state.place)}
    own = {
        result.device_id
        for place in placed
        for allocation in allocations_of(place)
        for result in allocation.devices.results
    }
    needs = (pod_class.needs.on(state.offered, cluster.classes) for pod_class in preemptor.classes)
    for query in (need.query for need in needs if isinstance(need, ExtendedNeed) and need.query):
        fits = isinstance(survey(query, state.place, cluster.pools, cluster.ledger), Chosen)
        for criteria in query.all_criteria:
            chosen = {pool: pool.verdict(criteria).usable & pool.among(own) for pool in pools}
            free = {pool: pool.available_for(criteria, pools[pool]) for pool in pools}
            has_enough = fits and sum(free[pool].bit_count() - chosen[pool].bit_count() for pool in pools) >= 0
            if not has_enough and any(chosen[pool] & ~free[pool] for pool in pools):
                yield criteria


def _usable_later(
    cluster: Cluster, preemptor: Preemptor, times: RoomTimes, state: NodeState, lacking: Sequence[DeviceCriteria]
) -> list[str]:
    """Return the devices that these criteria could get once only the staying pods are left."""
    leaving = [end.occupant for end in times.ends_on(state.place.name)]
    with cluster.statement() as statement:
        trials = Trials(cluster, statement, preemptor.pods, SearchBudget(steps=TRIAL_STEPS))
        trials.evict_only(leaving)
        names = {
            f"{pool.key}/{pool.device(number).name}"
            for pool in cluster.pools.on_node(state.place)
            for criteria in lacking
            for number in members(pool.available_for(criteria, pool.free_devices(cluster.ledger)))
        }
    times.steps += trials.steps
    return sorted(names)
