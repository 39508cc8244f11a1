"""A queue's limit, for pods whose charge depends on the host: mode All, `firstAvailable`, partitions and shares.

If one request matches partitions of several sizes, only the allocator's choice on each node is checked. Selecting the
size, or using `firstAvailable`, makes the check exact.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice, product

from dra_scheduling.allocation.claims.requests import Alternative, ParsedRequest
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.demand import bounds_of, sum_of
from dra_scheduling.charges.device_measure import ClaimResults, DeviceMeasure
from dra_scheduling.charges.queue_limits import Headroom
from dra_scheduling.fit.cheaper_cards import CheaperCards, cards_for, share_requests
from dra_scheduling.fit.host import MachineDevices, ResourceHost
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.rule import ResourceRule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import Normalization, RuleScore
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts

MOST_COMBINATIONS = 4096
"""Of alternatives, that are held against the headroom: all there are for four lists of eight."""
MOST_SEARCHES = 64


class LimitedClaims:
    """The unallocated claims of a class of pods, and the headroom that they have to stay within."""

    def __init__(self, wanted: Wanted, headroom: Headroom) -> None:
        self._headroom = headroom
        self._claims = wanted.resolved.unallocated
        self._fallbacks: dict[object, list[ExtendedNeed]] = {}
        self.cheaper = CheaperCards(headroom.measure)

    def require(self, host: ResourceHost) -> Refusal | None:
        """Keep the machines whose devices are within the headroom; return the reason if there are none."""
        if not self._headroom.ceilings:
            return None
        own = self._headroom.measure.of_requests(host.need.node.items())
        refusals = {
            one.machine: self._headroom.refusal(sum_of((own, *self._charges(one, host.need))))
            for one in host.all_devices()
        }
        if not refusals:
            return self._headroom.refusal(own)
        within = [machine for machine, refusal in refusals.items() if refusal is None]
        return None if host.require_machines(within) else next(filter(None, refusals.values()))

    def fallbacks(self, need: ExtendedNeed) -> list[ExtendedNeed]:
        """Return the need with each choice of alternatives that may be within the headroom, the preferred one first."""
        if need.query not in self._fallbacks:
            self._fallbacks[need.query] = list(islice(self._affordable(need), MOST_SEARCHES))
        return self._fallbacks[need.query]

    def _charges(self, found: MachineDevices, need: ExtendedNeed) -> Iterator[Amounts]:
        results = {} if isinstance(found.uses, Refusal) else {use.entry: use.results for use in found.uses}
        claims = [
            ClaimResults(item.claim.spec.devices.requests, results.get(item.name, ()))
            for item in self._claims
            if item.claim.key not in self._headroom.paid
        ]
        if need.special is not None:
            claims.append(ClaimResults(need.special.requests, results.get("", ()), need.special.mappings))
        return (self._headroom.measure.of_results(one, found.device_of, found.counters_of) for one in claims)

    def _affordable(self, need: ExtendedNeed) -> Iterator[ExtendedNeed]:
        parsed = need.query.claims if need.query else ()
        requests = [
            [(number, one.name, self._least(one)) for one in request.alternatives]
            for number, (item, claim) in enumerate(zip(self._claims, parsed, strict=False))
            if item.claim.key not in self._headroom.paid
            for request in claim.requests
        ]
        if any(len(alternatives) > 1 for alternatives in requests):
            numbers = range(len(self._claims))
            for choice in islice(product(*requests), MOST_COMBINATIONS):
                if self._headroom.refusal(sum_of(least for _, _, least in choice)) is None:
                    allowed = (frozenset(name for own, name, _ in choice if own == number) for number in numbers)
                    yield need.restricted_to(tuple(allowed))

    def _least(self, alternative: Alternative) -> Amounts:
        resources = () if alternative.is_admin else self._headroom.measure.counting(alternative.class_name)
        is_share = bool(alternative.criteria.capacity)
        return {
            one.name: 1 if is_share and one.capacity else bounds_of(one, alternative.wanted)[0] for one in resources
        }


class QueueLimitsRule(ResourceRule[LimitedClaims]):
    """Keeps pods off hosts whose devices would take their queue over a limit, unless a later alternative does not."""

    name = "QueueLimits"
    part_of = "DynamicResources"
    is_prerequisite = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the headroom, if it could make a difference. Cached verdicts therefore never outlive it."""
        found = view.limits(pod)
        if not isinstance(found, Headroom):
            return None
        # As text, since amounts in billionths may have more than 64 bits.
        ceilings = [(*one[:-1], one.reserved and one.refusal({}).message) for one in found.ceilings]
        return repr((ceilings, found.paid, found.measure.resources))

    def prepare(self, wanted: Wanted, view: RuleView) -> LimitedClaims | None:
        """Return the claims with their headroom, None if the queue's answer does not depend on the host."""
        found = view.limits(wanted.pod) if wanted.has_devices else None
        if isinstance(found, Headroom) and (found.ceilings or share_requests(wanted.needs.requested.query)):
            return LimitedClaims(wanted, found)
        return None

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Prefer the nodes on whose cards the pod's shares are charged least. The pod's own alternatives come first."""
        requests = share_requests(wanted.needs.requested.query)
        if not requests or not isinstance(found := view.limits(wanted.pod), Headroom):
            return None
        count = partial(_charged, found.measure, requests)
        return RuleScore(count=count, weight=2, normalization=Normalization(is_reversed=True), is_charge=True)

    def fit(self, prepared: LimitedClaims, host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines with devices within the headroom; else return the refusal of the preferred ones."""
        asked = host.need
        for need in prepared.cheaper.needs(asked, host.published_pools()):
            failure = host.search_again(need) or prepared.require(host)
            if failure is None or host.is_undecided:
                return () if failure is None else (failure,)
        refusal = (None if host.need is asked else host.search_again(asked)) or prepared.require(host)
        if refusal is None:
            return ()
        for need in prepared.fallbacks(host.need):
            failure = host.search_again(need) or prepared.require(host)
            if failure is None:
                return ()
            if host.is_undecided:
                return (failure,)
        return (refusal,)


def _charged(measure: DeviceMeasure, requests: Sequence[ParsedRequest], node: FeasibleNode) -> int:
    """Return the thousandths of a device that the shares count on the node's cheapest cards with room."""
    pools = node.pools.on_node(node.state.place)
    cards = (cards_for(measure, request, pools, node.ledger) for request in requests)
    return sum(min((charge for charge, _, _ in some), default=0) for some in cards)
