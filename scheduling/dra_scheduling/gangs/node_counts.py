"""How many pods a node holds by counting: what is free there, divided by what one pod needs at least.

The search for victims adds to what is free. The placement of gangs tightens the result (`node_room`).
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.free_devices import NO_PROFILE
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.state.node_state import NodeState

DEVICES = "devices"
"""Stands beside the names of resources for the number of DRA devices."""
PLUGIN_GONE, DRA_GONE = "the way of DRA", "the way of the device plugin"
"""On a node that announces its devices twice, what a pod lacks while pods of the other way are there.

Each device that those have makes it `WAY_PER_DEVICE` less, so that there is room only when the last one is given back.
"""
WAY_PER_DEVICE = 1 << 10
Alternatives = Sequence[FlatRequest]
Wanted = tuple[DeviceCriteria, ...]
"""Each device of a pod meets one of these criteria, unless it comes from a device plugin."""


class LeastNeed(NamedTuple):
    """What a pod of any of the classes in `queries` takes at least. `requests` take devices for every pod anew."""

    queries: Mapping[PodClass, ClaimQuery | None]
    resources: Mapping[str, int]
    requests: Sequence[Alternatives]
    devices: int

    @property
    def wanted(self) -> Wanted:
        """The criteria of all `requests`."""
        return tuple(dict.fromkeys(ask.alternative.criteria for alternatives in self.requests for ask in alternatives))


class NodeCounts(NamedTuple):
    """What one pod needs on a node and what is free there, by resource.

    Both have `DEVICES` only if counting bounds these: not for partitions, shares and devices of several nodes.
    """

    least: LeastNeed
    need: Mapping[str, int]
    free: Mapping[str, int]
    usable_devices: int = 0
    free_devices: int = 0


def pods_within(need: Mapping[str, int], free: Mapping[str, int]) -> int:
    """Return how often the need fits into what is free."""
    return max(min([free[name] // each for name, each in need.items()]), 0)


class NodeCounter:
    """Counts for pods of some classes. `shared` are the indexes of their unallocated claims that several pods use."""

    def __init__(self, cluster: Cluster, classes: Sequence[PodClass], shared: Collection[int]) -> None:
        self._cluster, self._classes, self._shared = cluster, classes, shared
        self._needs: dict[frozenset[str], LeastNeed | None] = {}

    def least_need(self, offered: frozenset[str]) -> LeastNeed | None:
        """Return the need where device plugins offer these resources; None if no class is served there."""
        if offered not in self._needs:
            self._needs[offered] = self._least_need(offered)
        return self._needs[offered]

    def on(self, state: NodeState) -> NodeCounts | None:
        """Return the counts of a node; None if it serves no class."""
        least = self.least_need(state.offered)
        if least is None:
            return None
        free = {name: state.free.get(name, 0) for name in least.resources}
        counts = self._with_devices(least, free, state) if least.devices else NodeCounts(least, least.resources, free)
        return self._with_ways(counts, state) if state.twice else counts

    def _with_ways(self, counts: NodeCounts, state: NodeState) -> NodeCounts:
        ways, least, closing = self._cluster.two_ways, counts.least, Counter[str]()
        for name, pools in state.twice.items():
            if name in least.resources:
                closing[DRA_GONE] = max(closing[DRA_GONE], ways.taken(pools))
            elif all(ways.may_take(query, pools, state.place) for query in least.queries.values()):
                closing[PLUGIN_GONE] += sum(
                    [one.amounts.get(name, 0) for one in state.charges.values() if name not in one.from_dra]
                )
        free = {way: WAY_PER_DEVICE * (1 - count) for way, count in closing.items() if count}
        return counts._replace(need={**counts.need, **dict.fromkeys(free, 1)}, free={**counts.free, **free})

    def _least_need(self, offered: frozenset[str]) -> LeastNeed | None:
        needs = {one: one.needs.on(offered, self._cluster.classes) for one in self._classes}
        served = {one: need for one, need in needs.items() if not isinstance(need, Refusal)}
        if not served:
            return None
        amounts = [need.node.amounts for need in served.values()]
        least = {name: min(one.get(name, 0) for one in amounts) for name in amounts[0]}
        requests = [self._own_requests(need.query) for need in served.values()]
        return LeastNeed(
            queries={one: need.query for one, need in served.items()},
            resources={name: amount for name, amount in least.items() if amount > 0},
            requests=[one for of_class in requests for one in of_class],
            devices=min(sum(map(fewest_devices, of_class)) for of_class in requests),
        )

    def _own_requests(self, query: ClaimQuery | None) -> list[Alternatives]:
        requests = () if query is None else filter(None, query.asks)
        return [one for one in requests if one[0].claim_index not in self._shared and not one[0].alternative.is_admin]

    def _with_devices(self, least: LeastNeed, free: Mapping[str, int], state: NodeState) -> NodeCounts:
        pools, usable, unused, is_countable = self._cluster.pools, 0, 0, True
        for pool in pools.on_node(state.place):
            mask = 0
            for alternatives in least.requests:
                for ask in alternatives:
                    mask |= pool.verdict(ask.alternative.criteria).usable
            if not mask or pool.pool.problem is not None:
                continue
            is_plain, is_local = not pool.shareable and pool.profile is NO_PROFILE, not pools.is_shared(pool.key)
            is_countable &= is_plain and is_local
            usable += mask.bit_count()
            if is_local:
                # Free partitions that are too small may add up to one that matches.
                unused += (pool.free_devices(self._cluster.ledger).free & (mask if is_plain else -1)).bit_count()
        if not is_countable:
            return NodeCounts(least, least.resources, free, usable, unused)
        return NodeCounts(least, {**least.resources, DEVICES: least.devices}, {**free, DEVICES: unused}, usable, unused)


def fewest_devices(alternatives: Alternatives) -> int:
    """Return how many devices a request takes at least. For `All`, that is one."""
    return min(ask.alternative.wanted or 1 for ask in alternatives)


def needs_of(cluster: Cluster, classes: Sequence[PodClass], shared: Collection[int]) -> tuple[int, Mapping[str, int]]:
    """Return what a pod of any of the classes takes at least: devices, from DRA or a device plugin, and resources."""
    offered = frozenset[str]().union(*(one.needs.extended for one in classes))
    if (least := NodeCounter(cluster, classes, shared).least_need(offered)) is None:
        return 0, {}
    return least.devices or sum(one for name, one in least.resources.items() if is_extended_name(name)), least.resources


def wanted_by(cluster: Cluster, classes: Sequence[PodClass], shared: Collection[int]) -> Wanted:
    """Return the criteria of the classes' devices, whichever of their extended resources DRA serves."""
    offered = frozenset[str]().union(*(pod_class.needs.extended for pod_class in classes))
    counter = NodeCounter(cluster, classes, shared)
    needs = map(counter.least_need, (offered, *(offered - {name} for name in sorted(offered))))
    return tuple(dict.fromkeys(criteria for least in needs if least for criteria in least.wanted))


def plugin_devices(amounts: Mapping[str, int]) -> int:
    """Return the number of device plugins' devices among these amounts."""
    return sum([amount for name, amount in amounts.items() if amount > 0 and is_extended_name(name)])


def idle_devices(cluster: Cluster, state: NodeState, ledger: Ledger | None = None) -> int | None:
    """Return a node's free devices, from DRA or a device plugin; None where they are shared, split or attached."""
    pools = cluster.pools.on_node(state.place)
    if any(one.shareable or one.profile is not NO_PROFILE or cluster.pools.is_shared(one.key) for one in pools):
        return None
    ledger = cluster.ledger if ledger is None else ledger
    return plugin_devices(state.free) + sum(pool.free_devices(ledger).free.bit_count() for pool in pools)


def idle_in_unused_way(cluster: Cluster, state: NodeState) -> int:
    """Return how many of a node's `idle_devices` are only a second announcement, by a device plugin or by DRA.

    The way that pods do not use shows all devices as free. An empty node counts by the plugin's number.
    """
    if not (state.twice or state.migrating):
        return 0
    ways = cluster.two_ways
    twins = {**state.twice, **ways.stopped_on(state, state.migrating)}
    of_plugin = {name: state.free.get(name, 0) for name, keys in twins.items() if ways.taken(keys)}
    unused = {key for name, keys in twins.items() if name not in of_plugin for key in keys}
    pools = (pool for pool in cluster.pools.on_node(state.place) if pool.key in unused)
    return plugin_devices(of_plugin) + sum(pool.free_devices(cluster.ledger).free.bit_count() for pool in pools)
