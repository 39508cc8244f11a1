"""Upper bounds on how many pods of one class a node holds. The rules decide; a bound only saves the search.

The count of `node_counts` is tightened by what it cannot see: ports, single requests, constraints and counters.
"""

from bisect import bisect_left
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ConstraintKind
from dra_scheduling.allocation.outcomes import Impossible
from dra_scheduling.allocation.prioritized_list import choose
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.node_counts import DEVICES, Alternatives, NodeCounter, pods_within
from dra_scheduling.state.node_state import NodeState

UNBOUNDED = 1 << 30
MOST_COPIES = 32
"""The allocator is asked about the claims of at most this many pods at once."""
COPIES_STEPS = 2_000
KEPT_COPIES = 1_024


class PodRoom(NamedTuple):
    """A bound: at most `pods` fit, and `limit` names the resource that runs out."""

    pods: int
    limit: str


class NodeRoom:
    """Bounds for one class. `shared` is as for `NodeCounter`."""

    def __init__(self, cluster: Cluster, pod_class: PodClass, shared: frozenset[int]) -> None:
        self._cluster, self._pod_class, self._shared = cluster, pod_class, shared
        self.counter = NodeCounter(cluster, (pod_class,), shared)
        self._copies: dict[Hashable, int] = {}

    def on(self, state: NodeState) -> PodRoom:
        """Return the bound for a node. A device plugin and DRA both count, whichever serves the node."""
        counts = self.counter.on(state)
        if counts is None:
            return PodRoom(0, "")
        query, requests = counts.least.queries[self._pod_class], counts.least.requests
        pods = pods_within(counts.need, counts.free)
        short = [name for name, each in counts.need.items() if counts.free[name] < (pods + 1) * each]
        room = PodRoom(pods, _devices_text(requests) if DEVICES in short else min(short))
        if self._pod_class.ports:
            room = min(room, PodRoom(1, "host ports"))
        if query is None or not requests or (DEVICES in counts.need and _is_plain_number(query)):
            return room
        return self._by_requests(room, query, requests, state)

    def when_empty(self, state: NodeState) -> int:
        """Return a bound that holds whichever pods leave the node."""
        counts = self.counter.on(state)
        if counts is None:
            return 0
        need = counts.least.resources
        pods = min([state.allocatable.get(name, 0) // each for name, each in need.items()], default=UNBOUNDED)
        return min(pods, counts.usable_devices // counts.need[DEVICES]) if DEVICES in counts.need else pods

    def _by_requests(
        self, room: PodRoom, query: ClaimQuery, requests: Sequence[Alternatives], state: NodeState
    ) -> PodRoom:
        pools = self._cluster.pools.on_node(state.place)
        search_space = SearchSpace(pools, self._cluster.ledger)
        # The change log does not name the nodes that lose a device in common, so such devices count as free here.
        common = sum(
            pool.everything << at for at, pool, _ in search_space.pools if self._cluster.pools.is_shared(pool.key)
        )
        for alternatives in requests:
            pods = sum(min(_bounds(ask, query, search_space, common)) for ask in alternatives)
            if pods <= room.pods:
                room = PodRoom(pods, _devices_text([alternatives]))
        has_common = common and any(common & search_space.verdict(criteria).usable for criteria in query.all_criteria)
        if room.pods <= 1 or has_common or _is_exact(query, search_space):
            return room
        seen = query.node_devices(pools, self._cluster.ledger)
        pods = room.pods if seen is None else self._most_copies(query, search_space, seen.content, room.pods)
        return room if pods == room.pods else PodRoom(pods, _devices_text(requests))

    def _most_copies(self, query: ClaimQuery, search_space: SearchSpace, content: Hashable, bound: int) -> int:
        """Return `bound`, or less if the allocator proves that the claims of so many pods do not fit together."""
        most = min(bound, MOST_COPIES)
        key = (query, content, most)
        if key not in self._copies:
            claims = [claim for index, claim in enumerate(query.claims) if index not in self._shared]
            fitting = bisect_left(
                range(1, most + 1),
                1,
                key=lambda copies: isinstance(
                    choose(ClaimQuery(claims * copies), search_space, COPIES_STEPS), Impossible
                ),
            )
            keep_bounded(self._copies, key, fitting, KEPT_COPIES)
        return bound if self._copies[key] == most else self._copies[key]


def _bounds(ask: FlatRequest, query: ClaimQuery, search_space: SearchSpace, common: int) -> Iterator[int]:
    """Yield bounds on how often one alternative can be served: by number, and by the values that have to match."""
    criteria, wanted = ask.alternative.criteria, ask.alternative.wanted
    devices = search_space.available(criteria) | (common & search_space.verdict(criteria).usable)
    if devices & search_space.shareable:
        yield UNBOUNDED
    elif not wanted:
        yield 1
    else:
        yield devices.bit_count() // wanted
        for rule, source in zip(ask.rules, ask.sources, strict=True):
            if query.rules[rule].kind is ConstraintKind.MATCH:
                yield sum((devices & group).bit_count() // wanted for group in search_space.groups(source).values())


def _is_plain_number(query: ClaimQuery) -> bool:
    """Whether the claims ask for a number of devices and nothing else."""
    return not query.rules and [bool(ask.alternative.wanted) for one in query.asks for ask in one] == [True]


def _is_exact(query: ClaimQuery, search_space: SearchSpace) -> bool:
    """Whether `_bounds` give the exact number."""
    has_parts = search_space.shareable or any(pool.profile.consumers for _, pool, _ in search_space.pools)
    is_one_request = sum(map(len, query.asks)) == 1
    return is_one_request and not has_parts and [rule.kind for rule in query.rules] in ([], [ConstraintKind.MATCH])


def _devices_text(requests: Sequence[Alternatives]) -> str:
    classes = sorted({ask.alternative.class_name for alternatives in requests for ask in alternatives})
    return f"devices of class {', '.join(classes)}"
