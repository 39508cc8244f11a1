"""The fair share of every queue: the cluster is divided among the top queues, and each share among the children."""

from collections import defaultdict
from collections.abc import Mapping

import msgspec

from dra_scheduling.model.queues import QueueUsage
from dra_scheduling.queues.amounts import INFINITE, Amounts, QueueCharges, granule
from dra_scheduling.queues.division import Bid, divide
from dra_scheduling.queues.queue_terms import QueueTerms, exact
from dra_scheduling.queues.queue_tree import ROOT, QueueTree
from kube_cel.quantity import NANO_PER_UNIT

NO_SHARE_PENALTY = 1e9
"""How much more an amount weighs in a queue that is entitled to none of it."""


class ShareTable(msgspec.Struct, frozen=True, kw_only=True):
    """Fair shares at one moment, beside the live tree and charges that they are compared with."""

    tree: QueueTree
    charges: QueueCharges
    total: Amounts
    shares: Mapping[str, Mapping[str, int]]
    """By resource, then by queue."""
    contended: frozenset[str]
    """The resources of which queues ask for more than there is."""
    _deserved: dict[str, Amounts] = {}
    _entitled: dict[str, Amounts] = {}

    def fair_share(self, queue: str) -> Amounts:
        """Return the queue's share of every resource. It is never more than the queue asks for."""
        return {resource: shares.get(queue, 0) for resource, shares in self.shares.items()}

    def deserved(self, queue: str) -> Amounts:
        """Return the queue's quota of every resource, cut to its limit."""
        if queue not in self._deserved:
            terms = self.tree.terms(queue)
            self._deserved[queue] = {resource: min(terms.allowance(resource)[:2]) for resource in self.shares}
        return self._deserved[queue]

    def entitled(self, queue: str) -> Amounts:
        """Return the larger of quota and fair share: KAI's allocatable share."""
        if queue not in self._entitled:
            quotas = self.deserved(queue).items()
            self._entitled[queue] = {name: max(quota, self.shares[name].get(queue, 0)) for name, quota in quotas}
        return self._entitled[queue]

    def dominant_share(self, held: Amounts, entitled: Amounts) -> float:
        """Return the largest part of its entitlement that a queue holds; an unlimited one counts as the cluster."""
        largest = 0.0
        for resource, amount in held.items():
            base, total = entitled.get(resource, 0), self.total.get(resource) or NANO_PER_UNIT
            part = amount / (total if base >= INFINITE else base) if base else 1 + NO_SHARE_PENALTY * (amount / total)
            if amount > 0 and part > largest:
                largest = part
        return largest


class FairShares:
    """Keeps the share table of a cluster until a queue, a request, the capacity or the usage record changes."""

    def __init__(self, tree: QueueTree, charges: QueueCharges) -> None:
        self._tree = tree
        self._charges = charges
        self._revisions: object = None
        self._inputs: object = None
        self._table: ShareTable | None = None

    @property
    def revisions(self) -> object:
        """A value that changes whenever the shares may have changed."""
        return self._tree.revision, self._charges.revision, self._tree.usage

    def current(self) -> ShareTable:
        """Return the shares as the cluster is now. Ask before a trial evicts pods, since that lowers requests."""
        tree, charges = self._tree, self._charges
        revisions = self.revisions
        if self._table is not None and revisions == self._revisions:
            return self._table
        total = charges.total()
        requested = {name: amounts for name in tree.attached if (amounts := charges.requested(name))}
        # A trial that was rolled back has changed the revision, but no request.
        inputs = (tree.revision, tree.usage, total, requested)
        if self._table is None or inputs != self._inputs:
            self._table = self._divided(total, requested)
        self._revisions, self._inputs = revisions, inputs
        return self._table

    def _divided(self, total: Amounts, requested: Mapping[str, Amounts]) -> ShareTable:
        tree = self._tree
        bottom_up = [tree.written_terms(name) for name in reversed(list(requested))]
        k_value = 0 if tree.usage is None else exact(tree.usage.spec.k_value)
        shares, contended = {}, set()
        for resource in tree.resources:
            bids = _bids(resource, bottom_up, requested, self._charges, tree.usage)
            shares[resource] = _shares(total.get(resource, 0), bids, granule(resource), k_value)
            if sum(bid.asked for bid in bids.get(ROOT, {}).values()) > total.get(resource, 0):
                contended.add(resource)
        return ShareTable(tree=tree, charges=self._charges, total=total, shares=shares, contended=frozenset(contended))


def past_usage(record: QueueUsage, queue: QueueTerms, resource: str) -> int:
    """Return the queue's past part of the cluster, or of its parent's usage, in billionths.

    Weights are parts of the parent as well. Measured against the cluster, history would hardly count in a small
    department.
    """
    status = record.status
    whole = (status.queues.get(queue.parent, {}) if queue.parent else status.capacity).get(resource, 0.0)
    part = status.queues.get(queue.name, {}).get(resource, 0.0) / whole if whole > 0 else 0.0
    return round(min(part, 1.0) * NANO_PER_UNIT) if part > 0 else 0


def _bids(
    resource: str,
    bottom_up: list[QueueTerms],
    requested: Mapping[str, Amounts],
    charges: QueueCharges,
    record: QueueUsage | None,
) -> dict[str, dict[str, Bid]]:
    """Return the bids by parent and queue, bottom up and youngest first.

    A parent does not bid for what the limits of its children rule out: that share would be of no use to anybody.
    """
    bids: dict[str, dict[str, Bid]] = defaultdict(dict)
    ruled_out: dict[str, int] = {}
    for queue in bottom_up:
        if request := requested[queue.name].get(resource):
            quota, limit, weight = queue.allowance(resource)
            asked = request - ruled_out[queue.name] if queue.name in ruled_out else request
            if asked > limit:  # noqa: PLR1730  cheaper than a call, for every queue and resource
                asked = limit
            if queue.errors:
                # Its pending pods cannot start.
                asked = min(asked, charges.staying(queue.name).get(resource, 0))
            if asked < request:
                ruled_out[queue.parent] = ruled_out.get(queue.parent, 0) + request - asked
            usage = 0 if record is None else past_usage(record, queue, resource)
            bids[queue.parent][queue.name] = Bid(asked, quota, weight, queue.priority, usage)
    return bids


def _shares(total: int, bids: dict[str, dict[str, Bid]], unit: int, k_value: int) -> dict[str, int]:
    shares: dict[str, int] = {}
    for parent, siblings in reversed(bids.items()):
        whole = total if parent == ROOT else shares.get(parent, 0)
        offers = list(reversed(siblings.values()))
        shares.update(zip(reversed(siblings), divide(whole, offers, unit, k_value), strict=True))
    return shares
