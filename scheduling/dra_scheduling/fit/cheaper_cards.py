"""Shares on a node with cards of several sizes: the same memory is a smaller part of a larger card.

The allocator knows no charges, so the dearer cards are hidden from it by one more selector.

A node that is only planned is judged by its first card that fits.

Only a pod under a ceiling prefers the cheaper cards: one that is not preemptible, or whose queue has a limit.
"""

import json
from collections.abc import Iterator, Sequence
from itertools import product

from msgspec.structs import replace

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedRequest
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure, fraction_of
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.scoring.terms import FULL
from dra_scheduling.model.metadata.fractions import SIZE_ALTERNATIVE
from dra_scheduling.model.slices import Device

Card = tuple[int, str, Device]
"""The thousandths of a device that a request counts on a card, the card's driver, and the card."""


def share_requests(query: ClaimQuery | None) -> list[ParsedRequest]:
    """Return the requests for shares whose alternatives are equally good to the pod."""
    return [
        request
        for claim in (query.claims if query else ())
        for request in claim.requests
        if all(one.criteria.capacity and not one.is_admin for one in request.alternatives)
        and (len(request.alternatives) == 1 or all(SIZE_ALTERNATIVE in one.name for one in request.alternatives))
    ]


def cards_for(
    measure: DeviceMeasure, request: ParsedRequest, pools: Sequence[PoolOnNode], ledger: Ledger | None = None
) -> Iterator[Card]:
    """Yield a card of each size that matches the request. With a ledger, it has room too."""
    for asked, pool in product(request.alternatives, pools):
        criteria, driver, last = asked.criteria, pool.key.driver, None
        usable = pool.verdict(criteria).usable
        for number in members(usable if ledger is None else pool.available_for(criteria, pool.free_devices(ledger))):
            if (device := pool.device(number)).capacity != last:
                last, resources = device.capacity, measure.counting(asked.class_name)
                taken = {full_name(name, driver): one for name, one in pool.portions(criteria).get(number, ())}
                amount = sum(fraction_of(one, device, driver, taken, pool.pool.totals) for one in resources)
                # Rounded up, so that a fraction is the same on all sizes, although its MiB were rounded down.
                yield -(-amount * FULL // ONE_DEVICE) * (asked.wanted or 1), driver, device


class CheaperCards:
    """The needs of a class of pods, without the cards on which its shares count more than on others."""

    def __init__(self, measure: DeviceMeasure) -> None:
        self._measure = measure
        self._queries: dict[tuple[ClaimQuery, tuple[str, ...]], ClaimQuery] = {}

    def needs(self, need: ExtendedNeed, pools: Sequence[PoolOnNode]) -> Iterator[ExtendedNeed]:
        """Yield the need with only the cheapest cards, then with ever dearer ones, but never with all."""
        if (query := need.query) is None:
            return
        # Mode All must get every card that matches.
        requests = [one for one in share_requests(query) if all(way.wanted for way in one.alternatives)]
        steps = [_selectors(list(cards_for(self._measure, one, pools))) for one in requests]
        for step in range(max(map(len, steps), default=0)):
            texts = tuple(some[step] if step < len(some) else "" for some in steps)
            if (query, texts) not in self._queries:
                self._queries[query, texts] = selecting(query, requests, texts)
            yield replace(need, query=self._queries[query, texts])


def selecting(query: ClaimQuery, requests: Sequence[ParsedRequest], texts: Sequence[str]) -> ClaimQuery:
    """Return the query with one more selector in each of these requests, unless its text is empty."""
    new = {id(one): _selecting(one, text) for one, text in zip(requests, texts, strict=True) if text}
    return ClaimQuery([replace(one, requests=tuple(new.get(id(r), r) for r in one.requests)) for one in query.claims])


def _selectors(cards: Sequence[Card]) -> list[str]:
    return [
        " || ".join(sorted({_same_size(driver, device) for charge, driver, device in cards if charge <= most}))
        for most in sorted({charge for charge, _, _ in cards})[:-1]
    ]


def _same_size(driver: str, device: Device) -> str:
    terms = [f"device.driver == {json.dumps(driver)}"]
    for key, one in device.capacity.items():
        domain, name = map(json.dumps, full_name(key, driver).split("/", 1))
        published = f"device.capacity[{domain}]"
        terms.append(f'{name} in {published} && {published}[{name}].compareTo(quantity("{one.value}")) == 0')
    return " && ".join(terms)


def _selecting(request: ParsedRequest, expression: str) -> ParsedRequest:
    alternatives = []
    for one in request.alternatives:
        old = one.criteria
        texts = map(
            SelectorText, old.selection.origins, (program.source for program in old.selection.programs), strict=False
        )
        selected = selection((*texts, SelectorText("the queue's limit", expression)))
        alternatives.append(replace(one, criteria=device_criteria(selected, old.tolerations, old.capacity)))
    return replace(request, alternatives=tuple(alternatives))
