"""A queue's limit, for pods whose charge depends on the host: mode All, `firstAvailable`, partitions, shares, models.

If one request matches partitions of several sizes, only the allocator's choice on each node is checked. Selecting the
size, or using `firstAvailable`, makes the check exact.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from itertools import chain, islice, product

from dra_scheduling.allocation.claims.requests import Alternative, ParsedRequest
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.demand import bounds_of, sum_of
from dra_scheduling.charges.device_measure import ClaimResults, DeviceMeasure
from dra_scheduling.charges.model_match import has_labels
from dra_scheduling.charges.queue_limits import NO_CHOICE, Headroom, ModelChoice
from dra_scheduling.fit.cheaper_cards import CheaperCards, cards_for, share_requests
from dra_scheduling.fit.host import Host, MachineDevices, ResourceHost
from dra_scheduling.fit.model_choice import OtherModels, model_rank
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import Normalization, RuleScore
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.model.node_selectors import NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts, DeviceResource

MOST_COMBINATIONS = 4096
"""Of alternatives, that are held against the headroom: all there are for four lists of eight."""
MOST_SEARCHES = 64
MOST_TERMS = 16


class LimitedClaims:
    """The unallocated claims of a class of pods, and the headroom that they have to stay within."""

    def __init__(self, wanted: Wanted, headroom: Headroom) -> None:
        self._headroom = headroom
        self._claims = wanted.resolved.unallocated
        self._fallbacks: dict[object, list[ExtendedNeed]] = {}
        self.cheaper = CheaperCards(headroom.measure)
        self._others = OtherModels()

    def preferred(self, host: ResourceHost) -> Iterator[ExtendedNeed]:
        """Yield the needs to try before the pod's own: without borrowed models, and on cheaper cards."""
        need = host.need
        yield from self._without(self._headroom.choice.borrowed, need, host)
        yield from self.cheaper.needs(need, host.published_pools())

    def of_other_models(self, host: ResourceHost) -> Iterator[ExtendedNeed]:
        """Yield the need without the models that are short of room: all of them, then each alone."""
        need, limited = host.need, {one.resource for one in self._headroom.ceilings}
        models = [one for name, one in self._headroom.measure.models.items() if name in limited]
        for some in dict.fromkeys((tuple(models), *zip(models))):
            yield from self._without(some, need, host)

    def _without(
        self, models: Sequence[DeviceResource], need: ExtendedNeed, host: ResourceHost
    ) -> Iterator[ExtendedNeed]:
        here = [one for one in models if one.selectors and one.name in host.models(self._headroom.measure)]
        if here and (found := self._others.without(here, need, host.published_pools())):
            yield found

    def require(self, host: ResourceHost) -> Refusal | None:
        """Keep the machines whose devices are within the headroom, and if possible the quota; else say why."""
        wanted = [] if host.is_one_machine else [one.name for one in self._headroom.choice.within_quota]
        if not (self._headroom.ceilings or wanted):
            return None
        measure = self._headroom.measure
        models = host.models(measure) if measure.models else frozenset()
        own = measure.of_requests(host.need.node.items(), models)
        charges = {one.machine: sum_of((own, *self._charges(one, host.need, models))) for one in host.all_devices()}
        refusals = {machine: self._headroom.refusal(one) for machine, one in charges.items()}
        if not refusals:
            return self._headroom.refusal(own)
        within = [machine for machine, refusal in refusals.items() if refusal is None]
        within = [one for one in within if not charges[one].keys().isdisjoint(wanted)] or within
        return None if host.require_machines(within) else next(filter(None, refusals.values()))

    def fallbacks(self, need: ExtendedNeed) -> list[ExtendedNeed]:
        """Return the need with each choice of alternatives that may be within the headroom, the preferred one first."""
        if need.query not in self._fallbacks:
            self._fallbacks[need.query] = list(islice(self._affordable(need), MOST_SEARCHES))
        return self._fallbacks[need.query]

    def _charges(self, found: MachineDevices, need: ExtendedNeed, models: frozenset[str]) -> Iterator[Amounts]:
        results = {} if isinstance(found.uses, Refusal) else {use.entry: use.results for use in found.uses}
        claims = [
            ClaimResults(item.claim.spec.devices.requests, results.get(item.name, ()))
            for item in self._claims
            if item.claim.key not in self._headroom.paid
        ]
        if need.special is not None:
            claims.append(ClaimResults(need.special.requests, results.get("", ()), need.special.mappings))
        return (self._headroom.measure.of_results(one, found.device_of, found.counters_of, models) for one in claims)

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
        return {one.name: 1 if is_share and one.capacity else self._least_of(one, alternative) for one in resources}

    def _least_of(self, resource: DeviceResource, alternative: Alternative) -> int:
        least, partitions = bounds_of(resource, alternative.wanted)[0], self._headroom.partitions
        sizes = partitions.of(resource, alternative.criteria) if partitions else None
        return min(least, (alternative.wanted or 1) * sizes.least) if sizes else least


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
        choice = found.choice
        models = [[one.name for one in some] for some in (dict(choice.closed), choice.within_quota, choice.borrowed)]
        return repr((ceilings, found.paid, found.measure.resources, models))

    def prepare(self, wanted: Wanted, view: RuleView) -> LimitedClaims | None:
        """Return the claims with their headroom, None if the queue's answer does not depend on the host."""
        found = view.limits(wanted.pod) if wanted.has_devices else None
        if not isinstance(found, Headroom):
            return None
        may_choose = any(
            one.selectors for one in (*found.choice.within_quota, *found.choice.borrowed)
        ) or share_requests(wanted.needs.requested.query)
        return LimitedClaims(wanted, found) if found.ceilings or may_choose else None

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Prefer the nodes on whose cards the pod's shares are charged least. The pod's own alternatives come first."""
        requests = share_requests(wanted.needs.requested.query)
        if not requests or not isinstance(found := view.limits(wanted.pod), Headroom):
            return None
        count = partial(_charged, found.measure, requests)
        return RuleScore(count=count, weight=2, normalization=Normalization(is_reversed=True), precedes_packing=True)

    def fit(self, prepared: LimitedClaims, host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines with devices within the headroom; else return the refusal of the preferred ones."""
        asked = host.need
        for need in prepared.preferred(host):
            failure = host.search_again(need) or prepared.require(host)
            if failure is None or host.is_undecided:
                return () if failure is None else (failure,)
        refusal = (None if host.need is asked else host.search_again(asked)) or prepared.require(host)
        if refusal is None:
            return ()
        for need in chain(prepared.of_other_models(host), prepared.fallbacks(host.need)):
            failure = host.search_again(need) or prepared.require(host)
            if failure is None:
                return ()
            if host.is_undecided:
                return (failure,)
        return (refusal,)


def choice_of(pod: Pod, view: RuleView) -> ModelChoice:
    """Return what the pod's queues say to each model."""
    found = view.limits(pod)
    return found.choice if isinstance(found, Headroom) else NO_CHOICE


class QueueModels(OnlyRequests, Rule[ModelChoice]):
    """Keeps pods off the nodes of models for which their queue has no room. QueueLimits signs for it."""

    name = "QueueModels"
    part_of = "DynamicResources"

    def prepare(self, wanted: Wanted, view: RuleView) -> ModelChoice | None:
        """Return the choice if it rules out any nodes."""
        choice = choice_of(wanted.pod, view) if wanted.has_devices else NO_CHOICE
        return choice if choice.closed else None

    def filter(self, prepared: ModelChoice, host: Host) -> Refusal | None:
        """Return the refusal of the first closed model that the node is of."""
        return next((why for model, why in prepared.closed if has_labels(model, host.node.metadata.labels)), None)

    def group_labels(self, wanted: Wanted, view: RuleView) -> Collection[str] | None:
        """Return the labels of the models; None if their `selectors` read devices."""
        choice = choice_of(wanted.pod, view)
        models = (*dict(choice.closed), *choice.within_quota, *choice.borrowed)
        return None if any(one.selectors for one in models) else [key for one in models for key, _ in one.node_selector]

    def narrow(self, prepared: ModelChoice) -> tuple[NodeSelectorTerm, ...]:
        """Return the ways to lack one label of each closed model."""
        ways = islice(product(*(model.node_selector for model, _ in prepared.closed)), MOST_TERMS)
        lacking = partial(NodeSelectorRequirement, operator="NotIn")
        return tuple(
            NodeSelectorTerm(match_expressions=tuple(lacking(key=key, values=(value,)) for key, value in way))
            for way in ways
        )

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Prefer a model within quota, then devices of no model with quotas. The pod's own preferences come first."""
        choice = choice_of(wanted.pod, view) if wanted.has_devices else NO_CHOICE
        if not (choice.within_quota or choice.borrowed):
            return None
        need = wanted.needs.on(frozenset(), choice.classes) if choice.classes else None
        query = wanted.needs.requested.query if need is None or isinstance(need, Refusal) else need.query
        count = partial(model_rank, choice, query)
        return RuleScore(count=count, weight=10, normalization=Normalization(is_reversed=True), precedes_packing=True)


def _charged(measure: DeviceMeasure, requests: Sequence[ParsedRequest], node: FeasibleNode) -> int:
    """Return the thousandths of a device that the shares count on the node's cheapest cards with room."""
    pools = node.pools.on_node(node.state.place)
    cards = (cards_for(measure, request, pools, node.ledger) for request in requests)
    return sum(min((charge for charge, _, _ in some), default=0) for some in cards)
