"""The shares of one resource in the whole tree. Siblings are divided again only if their inputs have changed."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import QueueUsage
from dra_scheduling.queues.amounts import Amounts, QueueCharges, granule
from dra_scheduling.queues.queue_spec import QueueTerms, exact
from dra_scheduling.queues.queue_tree import QueueTree, usable_quota
from dra_scheduling.queues.share_division import Bid, divide
from dra_scheduling.queues.tree_repair import DEEPEST, PARENT_PATH, ROOT
from kube_cel.quantity import NANO_PER_UNIT

_NO_BID = Bid(0, 0, 0, 0)


class _Siblings:
    """The bids of one queue's children, and those that `changed` since the last division."""

    def __init__(self) -> None:
        self.bids: dict[str, Bid] = {}
        self.changed: list[str] = []
        self.asked = 0
        self.ruled_out = 0
        """What they request above their limits. The parent does not bid for that: it would be of no use to anybody."""
        self.is_contended = False


class ResourceShares:
    """The shares of one resource, valid while terms and usage record stay. `shares` is replaced, never changed."""

    def __init__(self, resource: str, tree: QueueTree, charges: QueueCharges, part: int = 0) -> None:
        """With `part`, shares are rounded to that part of a device instead of whole ones."""
        self._granule = part or granule(resource)
        self._resource, self._tree, self._charges = resource, tree, charges
        self._k_value = 0 if tree.usage is None else exact(tree.usage.spec.k_value)
        self._below: dict[str, _Siblings] = defaultdict(_Siblings)
        self._ruled_out: dict[str, int] = {}
        self._total = 0
        self.shares: Mapping[str, int] = {}

    @property
    def is_contended(self) -> bool:
        """Whether the top queues ask for more than there is."""
        return self._below[ROOT].is_contended

    def update(self, total: int, requests: Iterable[tuple[QueueTerms, Amounts]]) -> None:
        """Take over the requests of some queues and of all their ancestors, children first."""
        parents = set(self._bid(requests))
        if total != self._total:
            parents.add(ROOT)
        self._total = total
        if parents and (moved := self._moved_below(parents)):
            self.shares = shares = {**self.shares, **moved}
            for name, share in moved.items():
                if not share:
                    del shares[name]

    def _bid(self, requests: Iterable[tuple[QueueTerms, Amounts]]) -> Iterator[str]:
        """Enter the queues' bids; yield the parent of each that has changed."""
        resource, record, below = self._resource, self._tree.usage, self._below
        for queue, amounts in requests:
            name, request, siblings = queue.name, amounts.get(resource, 0), below[queue.parent]
            quota, limit, weight = queue.allowance(resource)
            if name.startswith(DEFAULT_QUEUE):
                quota = min(
                    quota, max(self._tree.remainder.beside_partner(name, self._charges).get(resource, quota), 0)
                )
            if limit < quota:
                limit = max(limit, usable_quota(self._tree, self._charges, name, resource))
            if queue.errors:
                # Its pending pods cannot start.
                limit = min(limit, self._charges.staying(name).get(resource, 0))
                # Cut from its parent, it must not borrow like a top queue.
                weight = 0 if queue.errors[0].path == PARENT_PATH else weight
            asked = request - below[name].ruled_out if name in below else request
            kept = self._kept_above(name, min(quota, limit)) if asked > quota or asked > limit else 0
            if asked > limit:
                asked = max(limit, kept)
            if asked < request or name in self._ruled_out:
                siblings.ruled_out += request - asked - (exchange(self._ruled_out, name, request - asked or None) or 0)
            before = siblings.bids.pop(name, _NO_BID)
            if asked != before.asked or kept != before.kept or (asked and quota != before.quota):
                siblings.asked += asked - before.asked
                siblings.changed.append(name)
                yield queue.parent
            if asked:
                usage = 0 if record is None else past_usage(record, queue, resource)
                siblings.bids[name] = Bid(asked, quota, weight, queue.priority, usage, kept)

    def _kept_above(self, queue: str, deserved: int) -> int:
        """Return what non-preemptible pods use, or 0 if the quota covers it, so that placing them divides nothing."""
        kept = self._charges.non_preemptible(queue).get(self._resource, 0)
        return kept if kept > deserved else 0

    def _moved_below(self, parents: Iterable[str]) -> dict[str, int]:
        """Return the shares that come out differently, dividing from the top down."""
        levels: dict[int, set[str]] = defaultdict(set)
        for parent in parents:
            levels[0 if parent == ROOT else len(self._tree.path(parent))].add(parent)
        moved: dict[str, int] = {}
        while levels and (depth := min(levels)) < DEEPEST:
            for parent in levels.pop(depth):
                whole = self._total if parent == ROOT else moved.get(parent, self.shares.get(parent, 0))
                found = self._divided(whole, self._below[parent])
                moved |= found
                levels[depth + 1] |= found.keys() & self._below.keys()
        return moved

    def _divided(self, whole: int, siblings: _Siblings) -> dict[str, int]:
        bids, shares, before = siblings.bids, dict.fromkeys(siblings.changed, 0), self.shares
        was_contended, siblings.is_contended, siblings.changed = siblings.is_contended, siblings.asked > whole, []
        # While there is enough for all, a queue's share does not depend on its siblings.
        affected = bids if was_contended or siblings.is_contended else shares.keys() & bids.keys()
        names = sorted(affected, key=self._tree.ages.__getitem__)
        parts = divide(whole, [bids[name] for name in names], self._granule, self._k_value)
        shares.update(zip(names, parts, strict=True))
        return {name: share for name, share in shares.items() if share != before.get(name, 0)}


def past_usage(record: QueueUsage, queue: QueueTerms, resource: str) -> int:
    """Return the queue's past part of the cluster, or of its parent's usage, in billionths.

    Weights are parts of the parent as well. Measured against the cluster, history would hardly count in a small
    department.
    """
    status = record.status
    whole = (status.queues.get(queue.parent, {}) if queue.parent else status.capacity).get(resource, 0.0)
    part = status.queues.get(queue.name, {}).get(resource, 0.0) / whole if whole > 0 else 0.0
    return round(min(part, 1.0) * NANO_PER_UNIT) if part > 0 else 0
