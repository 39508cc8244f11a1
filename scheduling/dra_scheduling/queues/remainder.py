"""What the written quotas leave. That is the quota of guests, and of the default queue while its own is unlimited.

The two have it together, so each has what the other does not use. Of a resource of which nobody has written a quota,
the remainder is unlimited. Any other unlimited quota is no amount, and takes nothing from it.

Borrowers of it are reclaimed after other borrowers, and before the job's own queue's work. A pod starts only within it
if it is non-preemptible by its label, or in the default queue by a named priority of 100 or more. What this scheduler's
NodePools can still launch counts for that. An unused pool behind a taint counts only for pods that tolerate it.

It is counted on the GPUs that the quotas may want: for each model, and for whole GPUs beside `Partitions`. A queue that
does not name a model shares what is left of it too, but only for its non-preemptible pods.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.metadata.guest_pods import GUEST_QUEUE
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, OWN_PODS, Amounts, QueueCharges
from dra_scheduling.queues.models import Models
from dra_scheduling.queues.queue_spec import UNRESTRICTED, QueueTerms, ResourceTerms, guaranteed
from dra_scheduling.queues.tree_repair import ROOT

MISSING_DEFAULT = QueueTerms(
    name=DEFAULT_QUEUE,
    created="~",
    priority=100,
    allowances=dict.fromkeys(BUILT_IN_RESOURCES, UNRESTRICTED),
    paths={name: f"$.spec.resources.{name}" for name in BUILT_IN_RESOURCES},
)
"""The shipped default queue, as the youngest one. It stands in while there is none."""

Pool = tuple[str, str]
"""The queue, or the root, whose children's quotas leave something of a model, and that model."""


class Partitions(NamedTuple):
    """The remainder of GPUs where some are partitions: in `all`, and of `whole` ones. A quota may want only these.

    So the partitions, of which there are `size`, count only for the pods that take them. Non-preemptible pods without a
    quota have `kept` some, and others have been `lent` some.
    """

    all: int
    whole: int
    size: int
    kept: int
    lent: int

    @property
    def counted(self) -> int:
        """The remainder in the terms of those who have it."""
        return min(self.all, self.whole + self.kept + self.lent)

    @property
    def for_good(self) -> int:
        """The remainder for a non-preemptible pod that takes whole GPUs."""
        return min(self.all, self.whole + self.kept)


def is_unwritten(default: QueueTerms) -> bool:
    """Whether these terms of the default queue leave its quota to the remainder."""
    return default.allowance(GPU).quota >= INFINITE


class Remainder:
    """The remainder under one tree. It is unlimited until `measure` is called."""

    def __init__(
        self,
        terms: Mapping[str, QueueTerms],
        children: Mapping[str, Sequence[str]],
        models: Models,
        resources: Sequence[str],
    ) -> None:
        """Without `terms` nobody has the remainder."""
        self._terms, self._children, self._resources = terms, children, resources
        self._by_model = [name for name in models.of_gpu if name in models.with_quota]
        self._only_limited = models.only_limited
        self.default = default = terms.get(DEFAULT_QUEUE, QueueTerms(name=DEFAULT_QUEUE))
        """The terms of the default queue without the remainder."""
        # Below a parent that has only the sum of its children's quotas, one more would void these.
        named = terms[default.parent].paths if default.parent else models.with_quota
        by_model = (name for name in models.with_quota if name not in default.paths and name in named)
        unlimited = (name for name in resources if default.allowance(name).quota >= INFINITE)
        own = frozenset((*unlimited, *by_model) if is_unwritten(default) else ()).difference(models.only_limited)
        self.takers: Mapping[str, frozenset[str]] = {
            queue: names
            for queue, names in ((GUEST_QUEUE, frozenset(resources)), (DEFAULT_QUEUE, own))
            if terms and names
        }
        """The queues that have the remainder, each with the resources of which it has no quota of its own."""
        self.written = {name: amount for name in resources if (amount := self._written_below(ROOT, name))}
        """What the quotas take of the cluster, where that is anything."""
        self._of_children = {name: self._written_below(DEFAULT_QUEUE, name) for name in own}
        self._of_parent = {name: left for name in own if (left := self._left_by_ancestor(name)) is not None}
        self.shared = own.intersection(self.written).difference(self._of_parent)
        """The resources of which guests and the default queue have one finite remainder."""
        self.left: Amounts = {}
        """The finite amounts, as of the last `measure`. They are without what the `unnamed` keep."""
        queues = [name for name in terms if not name.endswith(OWN_PODS)] if self._by_model else []
        self.unnamed: Mapping[tuple[str, str], Pool] = {
            (queue, name): (self._bounded_above(queue, name), name)
            for queue in queues
            for name in self._by_model
            if name not in terms[queue].paths and name not in self.takers.get(queue, ())
        }
        """The other queues that do not name a model with quotas, each with the pool of its non-preemptible pods."""
        self._sharing: dict[Pool, list[str]] = {}
        for (queue, _), pool in self.unnamed.items():
            self._sharing.setdefault(pool, []).append(queue + OWN_PODS)
        self._sizes = {pool: self._left_by(*pool) for pool in self._sharing if pool[0] != ROOT}
        self._pools_of_default = {name: (self._bounded_above(DEFAULT_QUEUE, name), name) for name in own}
        self._kept: Mapping[Pool, int] = {}

    def measure(self, capacity: Amounts, kept: Mapping[Pool, int] | None = None) -> None:
        """Take over how much there is of the `written` resources, and what is `kept_by_unnamed`."""
        left = {name: max(capacity.get(name, 0) - amount, 0) for name, amount in self.written.items()}
        self._sizes |= {(ROOT, name): one for name, one in left.items()}
        self._kept = kept = kept or {}
        self.left = {name: max(one - kept.get((ROOT, name), 0), 0) for name, one in left.items()}

    def overbooked(self, capacity: Amounts) -> list[tuple[str, int, int]]:
        """Return each resource of which more is `written` than there is, with both amounts.

        One that no node has is a matter of drivers, or of a pool without nodes. Limits of a model are no quotas.
        """
        names = sorted(self.written.keys() - self._only_limited)
        amounts = ((name, self.written[name], capacity.get(name, 0)) for name in names)
        return [(name, written, present) for name, written, present in amounts if 0 < present < written]

    def kept_by_unnamed(self, kept: Callable[[str], Amounts]) -> dict[Pool, int]:
        """Return what the `unnamed` use of each pool, given what a queue's non-preemptible pods use."""
        return {pool: sum(kept(one).get(pool[1], 0) for one in some) for pool, some in self._sharing.items()}

    def size(self, pool: Pool) -> int:
        """Return what the quotas leave of a pool."""
        return self._sizes.get(pool, INFINITE)

    def kept_of(self, pool: Pool, kept: Callable[[str], Amounts]) -> int:
        """Return what all who share a pool use of it, given what a queue's non-preemptible pods use."""
        owner, name = pool
        others = {GUEST_QUEUE if owner == ROOT else owner + OWN_PODS}
        if self._pools_of_default.get(name) == pool:
            others.add(DEFAULT_QUEUE + OWN_PODS)
        return sum(kept(one).get(name, 0) for one in (*self._sharing[pool], *others))

    def free(self, pool: Pool, kept: Callable[[str], Amounts]) -> int:
        """Return the `size` of a pool less what is `kept_of` it."""
        return self.size(pool) - self.kept_of(pool, kept)

    def of_guests(self) -> QueueTerms:
        """Return the terms of guests."""
        quotas = {name: ResourceTerms(self.left.get(name, INFINITE), INFINITE, 0) for name in self._resources}
        return QueueTerms(name=GUEST_QUEUE, allowances=quotas)

    def of_default(self, kept_by_guests: Amounts) -> QueueTerms:
        """Return the terms of the default queue, beside guests that nobody can reclaim."""
        pooled = {name: one - kept_by_guests.get(name, 0) for name, one in self.left.items() if name in self.shared}
        allowances = dict(self.default.allowances)
        pooled |= {name: one - self._kept.get(self._pools_of_default[name], 0) for name, one in self._of_parent.items()}
        for name, left in pooled.items():
            own = self.default.allowance(name)
            most = guaranteed(own) if own.quota >= INFINITE else INFINITE
            allowances[name] = own._replace(quota=min(max(left, 0) + self._of_children[name], most))
        return replace(self.default, allowances=allowances)

    def partner(self, queue: str) -> str:
        """Return the other one of the two that share the remainder; empty for any other queue."""
        if queue == GUEST_QUEUE:
            return DEFAULT_QUEUE + OWN_PODS if DEFAULT_QUEUE in self._children else DEFAULT_QUEUE
        return GUEST_QUEUE if queue.removesuffix(OWN_PODS) == DEFAULT_QUEUE else ""

    def beside_partner(self, queue: str, charges: QueueCharges) -> dict[str, int]:
        """Return the `shared` remainder less what the queue's `partner` uses. It is negative if that one borrows."""
        if not (self.left and self.shared and (partner := self.partner(queue))):
            return {}
        held, more = charges.staying(partner), self._of_children if queue == DEFAULT_QUEUE else {}
        return {name: self.left[name] + more.get(name, 0) - held.get(name, 0) for name in self.shared}

    def _written_below(self, parent: str, resource: str) -> int:
        return sum(self.quotas_below(parent, resource).values())

    def quotas_below(self, parent: str, resource: str) -> dict[str, int]:
        """Return the children's quotas. In place of an unlimited one stand those of its own children."""
        found: dict[str, int] = {}
        for name in self._children.get(parent, ()) if self._terms else ():
            quota = guaranteed(self._terms[name].allowance(resource))
            if quota < INFINITE and resource not in self.takers.get(name, ()):
                found[name] = quota
            else:
                found |= self.quotas_below(name, resource)
        return found

    def _left_by_ancestor(self, resource: str) -> int | None:
        """Return what the nearest finite quota above the default queue has not given away, None without one."""
        name = self._bounded_above(DEFAULT_QUEUE, resource)
        return None if name == ROOT else self._left_by(name, resource)

    def _left_by(self, parent: str, resource: str) -> int:
        return guaranteed(self._terms[parent].allowance(resource)) - self._written_below(parent, resource)

    def _bounded_above(self, queue: str, resource: str) -> str:
        """Return the nearest ancestor with a finite quota, else the root. The sum of a model's quotas is no bound."""
        name = self._terms[queue].parent
        while name != ROOT:
            terms = self._terms[name]
            is_sum = resource in self._by_model and resource not in terms.paths
            if guaranteed(terms.allowance(resource)) < INFINITE and not is_sum:
                break
            name = terms.parent
        return name
