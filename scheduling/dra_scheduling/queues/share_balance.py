"""Whether a reclaim makes the shares more even: what the victims' queues lose below theirs, and what others gain.

A job above its quota has no guarantee. Without this rule, one GPU that it only borrows could end a gang of 16 whose
queue is one GPU above its share, and leave the other 15 idle.

Only what is scarce is weighed: a queue loses no share of something that it can have as much of as it likes. All models
of GPUs are added up. Any other resource is weighed by itself, cpu and memory only if no scarce device is at stake.
"""

from collections.abc import Callable, Container, Iterable
from itertools import groupby
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_amounts
from dra_scheduling.queues.amounts import GPU, NO_AMOUNTS, NODE_RESOURCES, Amounts
from dra_scheduling.queues.fair_shares import ShareTable


class WaitingJobs(NamedTuple):
    """So many pending jobs of a queue, each of which needs this `size` of a resource at once."""

    size: int
    queue: str
    jobs: int


OtherJobs = Callable[[str], Iterable[WaitingJobs]]
"""Returns, for a device resource, the jobs that could use what is freed for the reclaiming one."""


def no_other_jobs(_resource: str) -> Iterable[WaitingJobs]:
    """Return nothing: the reclaiming job waits alone."""
    return ()


LowerJobs = Callable[[str, int], Iterable[tuple[int, Amounts]]]
"""Returns a queue's preemptible jobs below a priority, the lowest first, with their priorities and charges."""


def no_lower_jobs(_queue: str, _priority: int) -> Iterable[tuple[int, Amounts]]:
    """Return nothing: all jobs have one priority."""
    return ()


def passed_on(resource: str, amount: int, lower: Iterable[tuple[int, Amounts]]) -> Amounts:
    """Return the larger job that a victim of this size would preempt once it is replaced; nothing if small ones do.

    Otherwise sparing a gang would only cost its queue a small job of a higher priority first, and then the gang.
    """
    small = 0
    for _, jobs in groupby(lower, key=lambda one: one[0]):
        larger = []
        for _, held in jobs:
            if held.get(resource, 0) > amount:
                larger.append(held)
            elif (small := small + held.get(resource, 0)) >= amount:
                return NO_AMOUNTS
        if larger:
            return min(larger, key=lambda one: (one[resource], sorted(one.items())))
    return NO_AMOUNTS


class ShareBalance:
    """The gains of the waiting jobs, as one of them sees them. `demand` is by model, `asked` as it is charged."""

    def __init__(self, table: ShareTable, queue: str, asked: Amounts, demand: Amounts, others: OtherJobs) -> None:
        self._table, self._path = table, table.tree.path(table.tree.leaf(queue))
        self._asked, self._demand, self._others = asked, demand, others
        self._waiting: dict[str, list[WaitingJobs]] = {}

    def unit(self, resource: str) -> str:
        """Return the resource in which this one is weighed."""
        return GPU if resource in self._table.tree.models.of_gpu else resource

    def weighed(self, lost: Amounts, over: Container[str], held: Amounts, entitled: Amounts) -> list[str]:
        """Return the resources in which a loss is weighed, for a queue that has `held` so much and is `over` quotas.

        A resource is also scarce if only a limit or a few suitable devices keep the queue's share below what it holds.
        """
        contended = self._table.contended
        scarce = {self.unit(name) for name in lost if name in contended or held.get(name, 0) > entitled.get(name, 0)}
        found = [name for name in lost if self.unit(name) in scarce and (name in over or self.unit(name) == GPU)]
        return [name for name in found if name not in NODE_RESOURCES] or found

    def fall(self, lost: Amounts, left: Amounts, entitled: Amounts) -> Amounts:
        """Return, by `unit`, how much of what a queue has `lost` was within its share, if it has so much `left`."""
        below = ((self.unit(name), min(one, entitled[name] - left.get(name, 0))) for name, one in lost.items())
        return add_amounts({}, (one for one in below if one[1] > 0))

    def own_gain(self, unit: str) -> int:
        """Return what the job's queue gains by it. What the job takes from its own queue is no gain."""
        room = sum(self._room(self._path[0], name) for name in self._demand if self.unit(name) == unit)
        # Waiting jobs are listed only by their devices, and a share is never more than its queue asks for.
        return room if unit in NODE_RESOURCES else min(room, self._asked.get(unit, 0))

    def gain(self, resource: str, payer: str, freed: int) -> int:
        """Return the `own_gain`, and that of the whole jobs which fit into their shares and the rest of what is freed.

        The payer's branch gains nothing, and neither does an ancestor that it shares with a job.
        """
        unit, tree = self.unit(resource), self._table.tree
        gain = self.own_gain(unit)
        if unit in NODE_RESOURCES or resource not in self._demand:
            return gain
        if unit not in self._waiting:
            self._waiting[unit] = sorted(self._others(unit), reverse=True)
        common, used = tree.path(payer), dict.fromkeys(self._path, gain)
        for size, queue, jobs in self._waiting[unit]:
            if size > freed - gain or payer in (path := tree.path(tree.leaf(queue))):
                continue
            branch = [one for one in path if one not in common]
            room = min(freed - gain, *(self._room(one, resource) - used.get(one, 0) for one in branch))
            more = size * min(jobs, max(room, 0) // size)
            gain += more
            add_amounts(used, ((one, more) for one in branch))
        return gain

    def _room(self, queue: str, resource: str) -> int:
        table = self._table
        return max(table.shares[resource].get(queue, 0) - table.charges.staying(queue).get(resource, 0), 0)
