"""The fair share of every queue: the cluster is divided among the top queues, and each share among the children."""

from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from contextlib import contextmanager

import msgspec

from dra_scheduling.basics.mappings import plus
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.metadata.guest_pods import GUEST_QUEUE
from dra_scheduling.queues.amounts import GPU, INFINITE, NODE_RESOURCES, Amounts, QueueCharges, has_devices
from dra_scheduling.queues.queue_spec import guaranteed
from dra_scheduling.queues.queue_tree import QueueTree, usable_quota
from dra_scheduling.queues.resource_shares import ResourceShares
from dra_scheduling.queues.share_claims import ShareBids, UsableCharges
from kube_cel.quantity import NANO_PER_UNIT

_OF_NODES = frozenset(NODE_RESOURCES)
NO_SHARE_PENALTY = 1e9
"""How much more an amount weighs in a queue that is entitled to none of it."""


class ShareTable(msgspec.Struct, frozen=True, kw_only=True):
    """Fair shares at one moment, beside the live tree and charges that they are compared with."""

    tree: QueueTree
    charges: QueueCharges
    total: Amounts
    shares: Mapping[str, Mapping[str, int]]
    """By resource, then by queue; without zeros."""
    contended: frozenset[str]
    """The resources of which queues ask for more than there is."""
    _deserved: dict[str, Amounts] = {}
    _entitled: dict[str, Amounts] = {}

    def fair_share(self, queue: str) -> Amounts:
        """Return the queue's share of every resource. It is never more than the queue asks for."""
        return {resource: shares.get(queue, 0) for resource, shares in self.shares.items()}

    def deserved(self, queue: str) -> Amounts:
        """Return the quota in force of every resource: the `guaranteed` amount, or a part of the remainder."""
        if (found := self._deserved.get(queue)) is None:
            terms, remainder = self.tree.terms(queue), self.tree.remainder
            found = {resource: guaranteed(terms.allowance(resource)) for resource in self.shares}
            if not (remainder.left and remainder.partner(queue)):
                self._deserved[queue] = found
            for name, left in remainder.beside_partner(queue, self.charges).items():
                found = {**found, name: min(found[name], max(left, 0))}
        return found

    def entitled(self, queue: str) -> Amounts:
        """Return the larger of quota and fair share: KAI's allocatable share."""
        if (found := self._entitled.get(queue)) is None:
            found = {name: max(quota, self.shares[name].get(queue, 0)) for name, quota in self.deserved(queue).items()}
            if queue in self._deserved:
                self._entitled[queue] = found
        return found

    def is_within_quota(self, queue: str, demand: Amounts) -> bool:
        """Whether the queue's own pods stay within what it has `deserved`. For a job's rights, ask `quota_position`."""
        leaf = self.tree.leaf(queue)
        return not self.above_share(leaf, demand, self.deserved(leaf))

    def covers_children(self, parent: str, resource: str) -> bool:
        """Whether the parent's quota covers what all its children can use of theirs, so that these are guaranteed."""
        given = sum(usable_quota(self.tree, self.charges, one, resource) for one in self.tree.children(parent))
        return min(given, INFINITE) <= self.deserved(parent).get(resource, 0)

    def uncounted(self, demand: Amounts) -> Container[str]:
        """Return all resources that `counts` leaves out."""
        return _OF_NODES - self.contended if demand.get(GPU) or has_devices(demand) else ()

    def above_share(self, queue: str, demand: Amounts, share: Amounts, held: Amounts | None = None) -> str:
        """Return the first resource in which the demand takes the queue above a share; empty if there is none.

        `share` is the queue's `deserved`, `entitled` or `fair_share`. It uses what is staying, unless `held` is given.
        """
        held = self.charges.staying(queue) if held is None else held
        for name, amount in self.tree.models.judged(demand).items():
            if amount and held.get(name, 0) + amount > share.get(name, 0) and self.counts(name, demand):
                return name
        return ""

    def counts(self, resource: str, demand: Amounts) -> bool:
        """Whether a job with this demand is judged by the resource.

        Beside devices, cpu and memory count only if the cluster is short of them. Otherwise a cpu quota of 0 would void
        every device quota.
        """
        return resource not in NODE_RESOURCES or resource not in self.uncounted(demand)

    def guarantees(self, queue: str, names: Iterable[str], held: Amounts) -> bool:
        """Whether a quota that the queue has written covers what it uses of one of these resources.

        An omitted cpu or memory does not count: pods without devices would void the device quotas of all other queues.
        """
        written, quotas = self.tree.terms(queue).paths, self.deserved(queue)
        # The -1 of the default queue is as good as omitted.
        most = INFINITE - self.tree.takes_remainder(queue)
        return any(name in written and held.get(name, 0) <= quotas[name] <= most for name in names)

    def moved_since(self, earlier: ShareTable, queues: Collection[str]) -> set[str]:
        """Return those of the queues that had another share in an earlier table of the same tree.

        So have all with a share of devices if a shortage of cpu or memory began or ended: that changes what `counts`.
        """
        pairs = ((now, earlier.shares[resource]) for resource, now in self.shares.items())
        found = {name for now, old in pairs if now is not old for name in queues if now.get(name) != old.get(name)}
        if not (self.contended ^ earlier.contended).isdisjoint(NODE_RESOURCES):
            of_devices = (shares for resource, shares in self.shares.items() if resource not in NODE_RESOURCES)
            found.update(name for shares in of_devices for name, share in shares.items() if share and name in queues)
        return found

    def dominant_share(self, held: Amounts, entitled: Amounts) -> float:
        """Return the largest part of its entitlement that a queue uses; an unlimited one counts as the cluster."""
        largest = 0.0
        for resource, amount in held.items():
            base = entitled.get(resource, 0)
            if 0 < base < INFINITE:
                part = amount / base
            else:
                total = self.total.get(resource) or NANO_PER_UNIT
                part = amount / total if base else 1 + NO_SHARE_PENALTY * (amount / total)
            if amount > 0 and part > largest:
                largest = part
        return largest


class FairShares:
    """Keeps the share table of a cluster up to date. New terms or a new usage record make it start over."""

    def __init__(
        self,
        tree: QueueTree,
        charges: QueueCharges,
        usable: Callable[[], Amounts] | None = None,
        granules: Callable[[], Amounts] = dict,
        limited: UsableCharges | None = None,
    ) -> None:
        """`usable` returns what is to be divided, by default the total; `granules` the parts that devices come in.

        With `limited`, requests count only as far as devices can serve them.
        """
        self._limited = limited
        self._claims: ShareBids | None = None
        self._granules = granules
        self._usable = usable or charges.total
        self._divided: Amounts = {}
        self._more: Amounts = {}
        self._tree = tree
        self._charges = charges
        self._terms: object = None
        self._mark = 0
        self._resources: dict[str, ResourceShares] = {}
        self._table: ShareTable | None = None

    @property
    def revisions(self) -> object:
        """A value that changes whenever the shares may have changed."""
        return self._tree.revision, self._charges.revision, self._tree.usage

    def current(self) -> ShareTable:
        """Return the shares as the cluster is now. Ask before a trial evicts pods, since that lowers requests."""
        tree, charges = self._tree, self._charges
        self._mark, touched = charges.touched_since(self._mark)
        total, before, self._divided = charges.total(), self._divided, self._usable()
        if self._more:
            self._divided = plus(self._divided, self._more)
        granules = self._granules()
        # What guests use is missing from the quota of the default queue.
        touched = [one for name in touched if (one := DEFAULT_QUEUE if name == GUEST_QUEUE else name) in tree.attached]
        terms = tree.revision, tree.usage, granules, bool(self._more)
        if self._terms != terms:
            # Nobody knows which pods the assumed devices suit.
            self._claims = ShareBids(tree, self._limited, granules) if self._limited and not self._more else None
        if self._claims is not None:
            touched += self._claims.update(self._divided, touched)
        if self._table is None or self._terms != terms:
            self._terms, self._table = terms, None
            self._resources = {
                name: ResourceShares(name, tree, charges, granules.get(name, 0)) for name in tree.resources
            }
            return self._updated(total, filter(charges.requested, tree.with_ancestors(map(tree.leaf, tree.attached))))
        if touched or total != self._table.total or before != self._divided:
            return self._updated(total, tree.with_ancestors(map(tree.leaf, touched)))
        return self._table

    @contextmanager
    def assuming(self, more: Amounts) -> Iterator[None]:
        """Divide this much besides what there is, within the block."""
        before, self._more = self._more, more
        try:
            yield
        finally:
            self._more = before

    def _updated(self, total: Amounts, bottom_up: Iterable[str]) -> ShareTable:
        tree, charges, table = self._tree, self._charges, self._table
        claim_of = charges.requested if self._claims is None else self._claims.of
        requests = [(tree.terms(name), claim_of(name)) for name in bottom_up]
        for name, one in self._resources.items():
            one.update(self._divided.get(name, 0), requests)
        shares = {name: one.shares for name, one in self._resources.items()}
        contended = frozenset(name for name, one in self._resources.items() if one.is_contended)
        if table is None or (table.total, table.shares, table.contended) != (total, shares, contended):
            table = ShareTable(tree=tree, charges=charges, total=total, shares=shares, contended=contended)
        self._table = table
        return table
