"""Divides one resource among sibling queues, in integers and O(n log n).

Each queue first gets its quota, as far as it asks for it. The surplus goes to the highest priority band, by weight, and
only what that band does not want goes on to the next. Parts are rounded down to whole granules, and what rounding
leaves is handed out inside the band, largest remainder first.
"""

from collections.abc import Sequence

import msgspec

from dra_scheduling.queues.amounts import INFINITE
from kube_cel.quantity import NANO_PER_UNIT


class Bid(msgspec.Struct, frozen=True, gc=False):
    """What a queue brings to a division, in billionths.

    `asked` is its request, cut to its limit. `usage` is its past part of what is divided, from 0 to 1.
    `kept` is the part of `asked` that nobody can take from it.
    """

    asked: int
    quota: int
    weight: int
    priority: int
    usage: int = 0
    kept: int = 0


def divide(total: int, bids: Sequence[Bid], granule: int, k_value: int = 0) -> list[int]:
    """Return the share of each bid. Earlier bids win ties; `k_value` (billionths) is how much past usage counts.

    Quotas are not scaled down, so the shares exceed the total where the quotas do. An unlimited quota is the total.
    No share is below what its bid keeps. Other queues would evict each other for room that does not exist.
    """
    shares = _by_terms(total, bids, granule, k_value)
    others: Sequence[int] = range(len(bids))
    while short := {index for index in others if shares[index] < bids[index].kept}:
        for index in short:
            shares[index] = bids[index].kept
            total = max(total - shares[index], 0)
        others = [index for index in others if index not in short]
        parts = _by_terms(total, [bids[index] for index in others], granule, k_value)
        for index, part in zip(others, parts, strict=True):
            shares[index] = part
    return shares


def _by_terms(total: int, bids: Sequence[Bid], granule: int, k_value: int) -> list[int]:
    shares = []
    bands: dict[int, list[int]] = {}
    for index, bid in enumerate(bids):
        quota = bid.quota if bid.quota < INFINITE else total
        if bid.asked <= quota:
            shares.append(bid.asked)
        else:
            shares.append(quota)
            if bid.weight:
                bands.setdefault(bid.priority, []).append(index)
    left = total - sum(shares)
    for priority in sorted(bands, reverse=True):
        for weights in _weights(bids, bands[priority], k_value):
            if left <= 0:
                return shares
            needs = {index: bids[index].asked - shares[index] for index in weights}
            for index, part in _filled(left, needs, weights, granule).items():
                shares[index] += part
                left -= part
    return shares


def _weights(bids: Sequence[Bid], band: Sequence[int], k_value: int) -> tuple[dict[int, int], ...]:
    """Return the band's weights by index, in the groups that are served one after the other.

    With w a queue's part of the band's weight and u its usage, it weighs w + k(w - u), as in KAI. Queues for which
    that is not positive come second, by their plain weights.
    """
    plain = {index: bids[index].weight for index in band}
    if not k_value:
        return (plain,)
    factor, penalty = (NANO_PER_UNIT + k_value) * NANO_PER_UNIT, k_value * sum(plain.values())
    adjusted = {index: weight * factor - penalty * bids[index].usage for index, weight in plain.items()}
    first = {index: weight for index, weight in adjusted.items() if weight > 0}
    return first, {index: weight for index, weight in plain.items() if index not in first}


def _filled(left: int, needs: dict[int, int], weights: dict[int, int], granule: int) -> dict[int, int]:
    """Return the weighted max-min fair parts of `left`."""
    if sum(needs.values()) <= left:
        return needs
    weight = sum(weights.values())
    # Two different quotients of such weights differ by more than 2^-shift, so this order is exact.
    shift = 2 * weight.bit_length()
    parts: dict[int, int] = {}
    remainders: list[tuple[int, int]] = []
    rounded = 0
    for _, index in sorted([((need << shift) // weights[index], index) for index, need in needs.items()]):
        if not remainders and needs[index] * weight <= left * weights[index]:
            parts[index] = needs[index]
            left -= needs[index]
            weight -= weights[index]
        else:
            whole, remainder = divmod(left * weights[index], weight * granule)
            parts[index] = whole * granule
            rounded += whole
            remainders.append((-remainder, index))
    left -= rounded * granule
    for _, index in sorted(remainders):
        if not left:
            break
        more = min(granule, left, needs[index] - parts[index])
        parts[index] += more
        left -= more
    return parts
