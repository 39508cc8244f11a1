"""What the written quotas leave. That is the quota of guests, and of the default queue while its own is unlimited.

The two have it together, so each has what the other does not hold. Of a resource of which nobody has written a quota,
the remainder is unlimited. Any other unlimited quota is no amount, and takes nothing from it.

Borrowers of it are reclaimed after other borrowers, and before the job's own queue's work. A pod starts only within it
if it is non-preemptible by its label, or in the default queue by a named priority of 100 or more. What this scheduler's
NodePools can still launch counts for that. An unused pool behind a taint counts only for pods that tolerate it.
"""

from collections.abc import Mapping, Sequence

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
        self.default = default = terms.get(DEFAULT_QUEUE, QueueTerms(name=DEFAULT_QUEUE))
        """The terms of the default queue without the remainder."""
        by_model = (name for name in models.with_quota if name not in default.paths)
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
        """The finite amounts, as of the last `measure`."""

    def measure(self, capacity: Amounts) -> None:
        """Take over how much there is of the `written` resources."""
        self.left = {name: max(capacity.get(name, 0) - amount, 0) for name, amount in self.written.items()}

    def of_guests(self) -> QueueTerms:
        """Return the terms of guests."""
        quotas = {name: ResourceTerms(self.left.get(name, INFINITE), INFINITE, 0) for name in self._resources}
        return QueueTerms(name=GUEST_QUEUE, allowances=quotas)

    def of_default(self, kept_by_guests: Amounts) -> QueueTerms:
        """Return the terms of the default queue, beside guests that nobody can reclaim."""
        pooled = {name: one - kept_by_guests.get(name, 0) for name, one in self.left.items() if name in self.shared}
        allowances = dict(self.default.allowances)
        for name, left in (pooled | self._of_parent).items():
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
        """Return the `shared` remainder less what the queue's `partner` holds. It is negative if that one borrows."""
        if not (self.left and self.shared and (partner := self.partner(queue))):
            return {}
        held, more = charges.staying(partner), self._of_children if queue == DEFAULT_QUEUE else {}
        return {name: self.left[name] + more.get(name, 0) - held.get(name, 0) for name in self.shared}

    def _written_below(self, parent: str, resource: str) -> int:
        """Return what the children's quotas take. An unlimited one takes what its own children do."""
        found = 0
        for name in self._children.get(parent, ()) if self._terms else ():
            quota = guaranteed(self._terms[name].allowance(resource))
            is_amount = quota < INFINITE and resource not in self.takers.get(name, ())
            found += quota if is_amount else self._written_below(name, resource)
        return found

    def _left_by_ancestor(self, resource: str) -> int | None:
        """Return what the nearest finite quota above the default queue has not given away, None without one."""
        name = self.default.parent
        while name != ROOT:
            if (quota := guaranteed(self._terms[name].allowance(resource))) < INFINITE:
                return quota - self._written_below(name, resource)
            name = self._terms[name].parent
        return None
