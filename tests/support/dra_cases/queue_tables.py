"""Queues with given charges and no pods, for tests of shares and rights. Figures are whole units."""

from collections.abc import Mapping
from typing import Any

from dra_scheduling.basics.mappings import plus
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import Queue, QueueResource, QueueResources, QueueSpec, QueueUsage
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.queues.fair_shares import FairShares, ShareTable
from dra_scheduling.queues.queue_tree import QueueTree
from kube_cel.quantity import NANO_PER_UNIT

Units = float | Mapping[str, float]
"""A number stands for GPUs."""


def nano(units: Units) -> Amounts:
    """The amounts in billionths."""
    named = units if isinstance(units, Mapping) else {"gpu": units}
    return {name: round(amount * NANO_PER_UNIT) for name, amount in named.items()}


def queue(path: str, quota: float = 0, weight: float = 1, limit: float = -1, **spec: Any) -> Queue:
    """The queue `NAME` or `PARENT/NAME`, with these terms for GPUs."""
    parent, _, name = path.rpartition("/")
    spec.setdefault("resources", QueueResources(gpu=QueueResource(quota, limit, weight)))
    return Queue(ObjectMeta(name=name, uid=name), QueueSpec(parent_queue=parent, **spec))


def tree_of(*objects: Queue | QueueUsage) -> QueueTree:
    """A tree of these queues; their names give the order of age."""
    tree = QueueTree()
    for value in objects:
        tree.apply(value)
    return tree


class GivenCharges:
    """Implements `QueueCharges` with figures by leaf. Everything is preemptible, and nothing terminates."""

    revision = 0

    def __init__(self, tree: QueueTree, total: Units, held: Mapping[str, Units], pending: Mapping[str, Units]) -> None:
        self._total = nano(total)
        self._held: dict[str, Amounts] = {}
        self._requested: dict[str, Amounts] = {}
        for sums, figures in ((self._held, held), (self._requested, held), (self._requested, pending)):
            for leaf, units in figures.items():
                sums.update({name: plus(sums.get(name, {}), nano(units)) for name in tree.path(tree.leaf(leaf))})

    def touched_since(self, mark: int) -> tuple[int, list[str]]:
        return self.revision, [] if mark == self.revision else list(self._requested)

    def total(self) -> Amounts:
        return self._total

    def charged(self, name: str) -> Amounts:
        return self._held.get(name, {})

    staying = charged

    def non_preemptible(self, _name: str) -> Amounts:
        return {}

    def requested(self, name: str) -> Amounts:
        return self._requested.get(name, {})


def table_of(tree: QueueTree, total: Units, held: Mapping[str, Units], pending: Mapping[str, Units]) -> ShareTable:
    """The shares of queues that hold so much, and ask for so much more."""
    return FairShares(tree, GivenCharges(tree, total, held, pending)).current()
