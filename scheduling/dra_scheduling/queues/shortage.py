"""Each queue's part of what is left while nodes are missing, and the quotas in use no longer fit.

A part takes the place of a quota only against a service that is within its own. Other jobs wait for the nodes.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dra_scheduling.queues.amounts import INFINITE, Amounts, granule
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.share_division import Bid, divide
from dra_scheduling.queues.tree_repair import ROOT


class NodeLoss(NamedTuple):
    """The devices that are `left`, and those that are `missing`. What still runs on a missing node counts as left."""

    left: Amounts
    missing: Amounts


def parts_of(table: ShareTable, shortage: NodeLoss, resource: str) -> Mapping[str, int]:
    """Return the parts of the queues that use a written quota; nothing if all get what they use of it.

    Higher priorities are served first, and equal ones in proportion to their quotas. No part is further below its quota
    than there are devices missing. Quotas that never fitted, or that count on an autoscaler, are no reason to evict.
    """
    bids, total = dict(_bids(table, ROOT, resource)), shortage.left.get(resource, 0)
    missing = shortage.missing[resource]
    # Where they would not fit with the missing nodes either, each of many queues would pay for the same device.
    if not total < sum(one.asked for one in bids.values()) <= total + missing:
        return {}
    parts = _divided(table, total, bids, resource)
    return {queue: max(part, table.deserved(queue)[resource] - missing) for queue, part in parts}


def _divided(table: ShareTable, total: int, bids: Mapping[str, Bid], resource: str) -> Iterator[tuple[str, int]]:
    for (queue, bid), part in zip(bids.items(), divide(total, [*bids.values()], granule(resource)), strict=True):
        yield queue, part
        below = dict(_bids(table, queue, resource))
        # A department that loses nothing passes nothing on, even if its children's quotas exceed its own.
        whole = max(part, sum(one.asked for one in below.values()) - (bid.asked - part))
        yield from _divided(table, whole, below, resource)


def _bids(table: ShareTable, parent: str, resource: str) -> Iterator[tuple[str, Bid]]:
    """Yield what the children use of their quotas. In place of an unlimited one stand its own children."""
    tree = table.tree
    own = [tree.leaf(parent)] if tree.leaf(parent) != parent else []
    for queue in (*tree.children(parent), *own):
        if (quota := table.deserved(queue)[resource]) >= INFINITE:
            yield from _bids(table, queue, resource)
        # A share covers the quota as far as pods that can start ask for it.
        elif asked := min(quota, table.shares[resource].get(queue, 0)):
            kept = min(table.charges.non_preemptible(queue).get(resource, 0), asked)
            yield queue, Bid(asked, 0, quota, tree.terms(queue).priority, kept=kept)
