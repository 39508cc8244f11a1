"""The devices in reach of a node, counted for each request: what its class and selectors leave, and what is taken."""

from collections import Counter
from collections.abc import Iterator, Sequence

import msgspec

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import Refusal, Wording
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.pod_class import PodClass

COUNT_HEADERS = (
    "CLAIM",
    "REQUEST",
    "CLASS",
    "WANTED",
    "REACHABLE",
    "MATCH CLASS",
    "MATCH SELECTORS",
    "FREE",
    "MISSING",
    "EXCLUDED",
)
"""Devices that the node reaches, those of them that the class selects, and those that each further selector leaves."""


TAKEN, NO_ROOM, NO_COUNTERS = "taken", "no room", "no counters"


class Sieve(msgspec.Struct, frozen=True, kw_only=True):
    """One selector: how many devices it leaves of those that came through the earlier ones, on how many it fails."""

    expression: str
    left: int
    failed: int


class RequestCount(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The devices of a node as one request (or one alternative of it) sees them.

    It is `called` by its name, or by the container whose extended resource it is for.
    `wanted` is None for all that match. Of the `reachable` devices, `of_class` are left by the class and `selectors`
    are those of the request itself. Of what they leave, `lacking_capacity` can never give the capacity asked for; of
    the rest, `needing_feature` need a feature that is off, `tainted` have a taint that is not tolerated, `taken` are
    with other claims, and `without_room` or `without_counters` have too little left. `available` remain.
    `pool_not_ready` matching devices more are in pools that are incomplete or invalid.
    """

    place: int
    claim: str
    request: str
    called: str
    device_class: str
    wanted: int | None
    reachable: int
    of_class: int
    selectors: tuple[Sieve, ...]
    lacking_capacity: int
    needing_feature: int
    tainted: int
    taken: int
    without_room: int
    without_counters: int
    available: int
    pool_not_ready: int

    @property
    def origin(self) -> str:
        """Where the pod asks for it, in words."""
        return f"request {self.request}" if self.called == self.request else f"for its {self.called}"

    @property
    def missing(self) -> int:
        """How many devices more the request needs, other requests left aside."""
        if self.wanted is not None:
            return max(self.wanted - self.available, 0)
        kept = self.needing_feature + self.tainted + self.taken + self.without_room + self.without_counters
        return kept + self.pool_not_ready or int(not self.available)


def counts_on(
    pod_class: PodClass, host: ResourceHost, pools: tuple[PoolOnNode, ...], ledger: Ledger
) -> tuple[RequestCount, ...]:
    """Return the counts for each request that the pods have on a host with these pools."""
    need = pod_class.needs.on(host.offered, host.classes)
    if isinstance(need, Refusal) or need.query is None:
        return ()
    return counts_of(need.query, SearchSpace(pools, ledger), ledger)


def counts_of(query: ClaimQuery, search_space: SearchSpace, ledger: Ledger) -> tuple[RequestCount, ...]:
    """Return the counts of every alternative of every request, claim after claim."""
    return tuple(_count(ask, search_space, ledger) for alternatives in query.asks for ask in alternatives)


def missing_of(counts: Sequence[RequestCount]) -> int:
    """Return how many devices are missing for all requests, of alternatives for the one that misses least."""
    requests = grouped_by(counts, lambda count: count.place).values()
    return sum(min(count.missing for count in alternatives) for alternatives in requests)


def progress_of(counts: Sequence[RequestCount]) -> int:
    """Return how many selectors, those of the class as one, leave devices, over all requests and alternatives."""
    return sum(bool(left) for count in counts for left in (count.of_class, *(sieve.left for sieve in count.selectors)))


def _count(ask: FlatRequest, search_space: SearchSpace, ledger: Ledger) -> RequestCount:
    alternative = ask.alternative
    criteria = alternative.criteria
    verdict = search_space.verdict(criteria)
    sieves = tuple(_sieves(ask, search_space))
    _, whose = ask.claim.title.words.get(alternative.name, ("", ""))
    own = len(sieves) - len(alternative.selectors)
    reachable = sum(pool.everything.bit_count() for _, pool, _ in search_space.pools)
    kept = Counter[str]() if alternative.is_admin else _kept(ask, search_space, ledger)
    available = verdict.usable.bit_count() - kept.total()
    return RequestCount(
        place=ask.place,
        claim=ask.claim.name,
        request=alternative.name,
        called=whose or alternative.name,
        device_class=alternative.class_name,
        wanted=None if alternative.wants_all else alternative.wanted,
        reachable=reachable,
        of_class=sieves[own - 1].left if own else reachable,
        selectors=sieves[own:],
        lacking_capacity=verdict.lacking.bit_count(),
        needing_feature=(verdict.matching & ~verdict.usable & ~verdict.tainted).bit_count(),
        tainted=verdict.tainted.bit_count(),
        taken=kept[TAKEN],
        without_room=kept[NO_ROOM],
        without_counters=kept[NO_COUNTERS],
        available=available,
        pool_not_ready=sum(pool.verdict(criteria).matching.bit_count() for pool in search_space.broken),
    )


def _sieves(ask: FlatRequest, search_space: SearchSpace) -> Iterator[Sieve]:
    masks = [(slice_view, slice_view.visible) for _, pool, _ in search_space.pools for slice_view in pool.slice_views]
    for program in ask.alternative.criteria.selection.programs:
        judged = [(slice_view, *slice_view.indexed_slice.evaluate(program, mask)) for slice_view, mask in masks]
        masks = [(slice_view, chosen) for slice_view, chosen, _ in judged]
        yield Sieve(
            expression=program.source,
            left=sum(chosen.bit_count() for _, chosen, _ in judged),
            failed=sum(failed.bit_count() for _, _, failed in judged),
        )


def _kept(ask: FlatRequest, search_space: SearchSpace, ledger: Ledger) -> Counter[str]:
    """Count the usable devices that the request cannot have now, by what keeps them."""
    criteria, kept = ask.alternative.criteria, Counter[str]()
    for _, pool, free_devices in search_space.pools:
        taken = ledger.taken(pool.key)
        for number in members(pool.verdict(criteria).usable & ~pool.available_for(criteria, free_devices)):
            name, is_shareable = pool.device(number).name, pool.shareable >> number & 1
            if taken is not None and (name in taken.dedicated or (name in taken.shared and not is_shareable)):
                kept[TAKEN] += 1
            else:
                kept[NO_ROOM if free_devices.free >> number & 1 else NO_COUNTERS] += 1
    return kept


def wording_below(counts: Sequence[RequestCount]) -> Wording:
    """Return the wording of reasons on a page that shows these requests once, above them."""
    return Wording.NO_CLASS if counts[1:] else Wording.NO_REQUEST if counts else Wording.WHOLE


def count_cells(count: RequestCount) -> tuple[str, ...]:
    """Return the cells of a request under `COUNT_HEADERS`."""
    return (
        count.claim,
        count.called,
        count.device_class,
        "all" if count.wanted is None else str(count.wanted),
        str(count.reachable),
        str(count.of_class),
        " > ".join(str(sieve.left) for sieve in count.selectors) or "-",
        str(count.available),
        str(count.missing or "-"),
        ", ".join(_excluded(count)) or "-",
    )


def _excluded(count: RequestCount) -> Iterator[str]:
    for number, words in (
        (max((sieve.failed for sieve in count.selectors), default=0), "fail a selector's evaluation"),
        (count.lacking_capacity, "too small"),
        (count.needing_feature, "need a feature that is off"),
        (count.tainted, "tainted"),
        (count.taken, "taken"),
        (count.without_room, "full"),
        (count.without_counters, "out of counters"),
        (count.pool_not_ready, "in a pool not ready"),
    ):
        if number:
            yield f"{number} {words}"


def request_in_plain_values(each: RequestCount) -> dict[str, object]:
    """Return the counts as JSON has them."""
    fields = {name: value for name, value in msgspec.to_builtins(each).items() if name not in {"place", "called"}}
    return {**fields, "selectors": list(fields["selectors"]), "missing": each.missing}
