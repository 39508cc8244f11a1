"""The other allocations that a member could have on its node, for when its first one blocks a later member.

Devices that no claim of the gang tells apart are one class. Any allocation that could serve the gang better takes
fewer devices of some class. So each result is followed by searches in which one class is cut to one device less.
Later alternatives of `firstAvailable` come up when earlier ones lack devices.
"""

from collections import deque
from collections.abc import Container, Hashable, Iterator

from dra_scheduling.allocation.allocator import written
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen, Exhausted
from dra_scheduling.allocation.preferred_devices import occupancy_of, preferred
from dra_scheduling.allocation.prioritized_list import ATTEMPT_COST, choose
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members, smallest
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.fit.evaluate import WHOLE_BUDGET, NodePlacement, find_placement
from dra_scheduling.fit.node_host import AllocatingNodeHost, ClaimDevices
from dra_scheduling.fit.plugins.queue_limits import LimitedClaims
from dra_scheduling.fit.plugins.reservation import ledger_for
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import first_refusal, first_resource_refusal
from dra_scheduling.gangs.partial_gang import PartialGang
from dra_scheduling.gangs.shared_gpus import gpu_shares
from dra_scheduling.model.ids import DeviceID

Hidden = frozenset[tuple[DeviceCriteria | None, int]]
"""Devices by number, hidden from requests with these criteria, or with None from all."""


class _SmallerSpace(SearchSpace):
    def __init__(self, pools: tuple[PoolOnNode, ...], ledger: Ledger, hidden: Hidden) -> None:
        super().__init__(pools, ledger)
        self._hidden = hidden

    def available(self, criteria: DeviceCriteria) -> int:
        """Return the devices that the criteria could be given now, without the hidden ones."""
        return super().available(criteria) & ~sum(
            {1 << number for of, number in self._hidden if of in {None, criteria}}
        )


class _LimitedSpace(SearchSpace):
    def __init__(self, pools: tuple[PoolOnNode, ...], ledger: Ledger, allowed: Container[DeviceID]) -> None:
        super().__init__(pools, ledger)
        self._allowed = sum(pool.among(allowed) << offset for offset, pool, _ in self.pools)

    def available(self, criteria: DeviceCriteria) -> int:
        """Return those of the allowed devices that the criteria could be given now."""
        return super().available(criteria) & self._allowed


class _AllBut(Container[DeviceID]):
    def __init__(self, devices: Container[DeviceID]) -> None:
        self._devices = devices

    def __contains__(self, device: object) -> bool:
        return device not in self._devices


class _AllocatedHost(AllocatingNodeHost):
    def require_devices(self) -> Refusal | None:
        """Return nothing: `result` is given, and the later rules judge it."""
        return None


def placements_on(gang: PartialGang, pod_class: PodClass, node: str) -> Iterator[NodePlacement]:
    """Yield the pod's placement on the node, and then those that differ from it for other members."""
    cluster, effort, state = gang.cluster, gang.effort, gang.cluster.nodes[node]
    if gang.avoided is not None:
        beside = (gpu for one in gang.placed.values() if one.node == node for gpu, _ in gpu_shares(cluster, one))
        allowed = _AllBut(gang.avoided.union(beside))
        if (apart := placement_with(cluster, pod_class, node, allowed, prefers=True)) is not None:
            yield apart
        return
    devices = ClaimDevices(cluster.pools, cluster.ledger, cluster.classes, gang.tells_devices_apart)
    first = find_placement(pod_class, state, devices)
    if not isinstance(first, NodePlacement):
        effort.is_undecided |= isinstance(first, Exhausted)
        return
    gang.has_better_devices |= first.allocated is not None and first.allocated.has_better
    yield first
    # Not the query of `first`, which a limit may have cut down to one alternative.
    need = pod_class.needs.on(state.offered, cluster.classes)
    query = None if isinstance(need, Refusal) else need.query
    if query is None or first.allocated is None:
        return
    pools = cluster.pools.on_node(state.place)
    ledger = ledger_for(pod_class.checks, node, cluster.ledger)
    search_space = SearchSpace(pools, ledger)
    for found in _choices(gang, query, pools, search_space, ledger):
        host = _AllocatedHost(pod_class, devices, WHOLE_BUDGET).visit(state)
        allocated = host.result = written(query, found, found.picks, search_space, node)
        is_new = allocated.allocations != first.allocated.allocations
        if is_new and first_resource_refusal(pod_class.resource_checks, host) is None:
            yield NodePlacement(first.need, allocated)


def placement_with(
    cluster: Cluster, pod_class: PodClass, node: str, allowed: Container[DeviceID], *, prefers: bool = False
) -> NodePlacement | None:
    """Return the pod's placement on the node with none but these devices; None if a rule refuses it.

    It has the first devices that fit, unless it `prefers` cheap, close and full ones.
    """
    state = cluster.nodes.get(node)
    if state is None or isinstance(need := pod_class.needs.on(state.offered, cluster.classes), Refusal):
        return None
    host = _AllocatedHost(pod_class, cluster.node_signatures.devices, WHOLE_BUDGET)
    allocated = None
    if need.query is not None:
        pools = cluster.pools.on_node(state.place)
        space = _LimitedSpace(pools, ledger_for(pod_class.checks, node, cluster.ledger), allowed)
        limits = (one for _, one in pod_class.resource_checks if prefers and isinstance(one, LimitedClaims))
        cheaper = (one.query for limit in limits for one in limit.cheaper.needs(need, pools) if one.query)
        for query in (*cheaper, need.query):
            if isinstance(found := choose(query, space, WHOLE_BUDGET.share), Chosen):
                break
        else:
            return None
        picks = found.picks
        if prefers and (layout := cluster.pools.layout_on(state.place)) is not None:
            use = occupancy_of(space, layout, cluster.ledger.cooldown, ())
            picks = preferred(query, found.choice, picks, space, use, None)
        allocated = written(query, found, picks, space, node)
    host.visit(state).result = allocated
    refusal = first_refusal(pod_class.checks, state) or first_resource_refusal(pod_class.resource_checks, host)
    return NodePlacement(need, allocated) if refusal is None else None


def _choices(
    gang: PartialGang, query: ClaimQuery, pools: tuple[PoolOnNode, ...], search_space: SearchSpace, ledger: Ledger
) -> Iterator[Chosen]:
    effort, classes = gang.effort, _device_classes(gang.all_claims, search_space)
    waiting = deque([Hidden()])
    seen: set[Hashable] = set()
    while waiting:
        hidden, budget = waiting.popleft(), effort.budget.after(effort.steps)
        if budget.is_spent:
            effort.is_undecided = True
            return
        found = choose(query, _SmallerSpace(pools, ledger, hidden), budget.share, is_late=budget.is_late)
        effort.steps += found.steps + ATTEMPT_COST
        effort.is_undecided |= isinstance(found, Exhausted)
        if not isinstance(found, Chosen):
            continue
        if (found.choice, found.picks) not in seen:
            seen.add((found.choice, found.picks))
            yield found
        for cut in _cuts(query, found, search_space.shareable, classes):
            if (more := hidden | cut) not in seen:
                seen.add(more)
                waiting.append(more)


def _cuts(query: ClaimQuery, found: Chosen, shareable: int, classes: list[int]) -> Iterator[Hidden]:
    """Yield the smallest restrictions that each rule this allocation out."""
    taken = 0
    for alternatives, choice, picked in zip(query.asks, found.choice, found.picks, strict=True):
        chosen = alternatives[choice].alternative
        if not chosen.is_admin:
            taken |= picked
            yield from (frozenset({(chosen.criteria, number)}) for number in members(picked & shareable))
    for devices in classes:
        if count := (devices & taken).bit_count():
            yield frozenset((None, number) for number in members(devices ^ smallest(devices, count - 1)))


def _device_classes(claims: ClaimQuery, search_space: SearchSpace) -> list[int]:
    """Return the free devices that cannot be shared, in sets of those that are interchangeable for these claims."""
    masks, free = [search_space.available(criteria) for criteria in claims.all_criteria], 0
    for mask in masks:
        free |= mask
    masks += (group for source in claims.attributes for group in search_space.groups(source).values())
    classes: dict[Hashable, int] = {}
    for offset, pool, _ in search_space.pools:
        for number in members((free & ~search_space.shareable) >> offset & pool.everything):
            device, bit = pool.device(number), 1 << offset + number
            # Capacity counts because queues may be charged by it.
            effects = repr((device.consumes_counters, device.node_allocatable_resources, device.capacity))
            reach = pool.placement(number), pool.pinned >> number & 1
            key = (pool, reach, effects, *(bool(mask & bit) for mask in masks))
            classes[key] = classes.get(key, 0) | bit
    return list(classes.values())
