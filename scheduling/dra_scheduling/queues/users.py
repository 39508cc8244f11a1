"""The users of a queue with `fairSharing`, and what each of them uses.

A child queue inherits the field, and counts its users separately.
"""

from collections.abc import Hashable, Mapping

from dra_scheduling.basics.mappings import exchange, plus
from dra_scheduling.model.crds.queues import FairSharing
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from kube_cel.quantity import NANO_PER_UNIT

User = tuple[str, str]
"""A queue, and a name in it: the value of a label, or `namespace/NAME`."""
NO_USER: User = ("", "")
"""For pods that go before all users of their priority."""
NAMESPACE_PREFIX = "namespace/"
MOST_CHANGES = 1_024


def user_in(sharing: Mapping[str, FairSharing], queue: str, pod: Pod) -> User | None:
    """Return the pod's user, None in a queue without `fairSharing`. Without the label it is the namespace."""
    if (terms := sharing.get(queue)) is None:
        return None
    return queue, pod.metadata.labels.get(terms.label) or NAMESPACE_PREFIX + pod.metadata.namespace


def dominant_use(held: Amounts, average: Mapping[str, float], total: Amounts) -> tuple[float, str]:
    """Return the largest part of a resource of the `total` that present and average use add up to, and its name."""
    used = ((held.get(name, 0) + average.get(name, 0.0) * NANO_PER_UNIT, name) for name in total)
    return max(((amount / total[name], name) for amount, name in used if amount > 0 < total[name]), default=(0.0, ""))


class UserSums:
    """The charges by user, under one `sharing` by queue."""

    def __init__(self, sharing: Mapping[str, FairSharing]) -> None:
        self.sharing = sharing
        self.held: dict[User, Amounts] = {}
        self.changes: list[User] = []
        """The users whose share has changed. A new list means that any may have."""
        self._counted: dict[Hashable, tuple[User, Amounts]] = {}

    def count(self, key: Hashable, user: User | None, amounts: Amounts) -> None:
        """Replace the charge for a pod or claim."""
        now = (user, amounts) if user and amounts else None
        if (before := exchange(self._counted, key, now)) == now:
            return
        if len(self.changes) > MOST_CHANGES:
            self.changes = []
        for one, sign in ((before, -1), (now, 1)):
            if one is not None:
                exchange(self.held, one[0], plus(self.held.get(one[0], NO_AMOUNTS), one[1], sign) or None)
                self.changes.append(one[0])
