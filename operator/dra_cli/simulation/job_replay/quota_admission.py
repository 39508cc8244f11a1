"""Holds jobs back until their queue has quota, as Kueue does before any scheduler sees their pods. It evicts none.

Source: `pkg/cache/scheduler/resource_node.go` and the classical order in `pkg/scheduler/scheduler.go` of Kueue.

A job that does not fit is passed over, unless its queue has `StrictFIFO`. The pods of the files use no quota.
"""

import heapq
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from dra_cli.simulation.job_replay.job_flavors import Choices, FlavorChoice
from dra_cli.simulation.job_replay.job_shapes import JobShapes
from dra_cli.simulation.job_tables.rows import JobRow
from dra_scheduling.basics.resources import CPU
from dra_scheduling.queues.amounts import INFINITE, MEMORY, figure
from dra_scheduling.queues.queue_spec import exact
from kube_cel.quantity import NANO_PER_MILLI, NANO_PER_UNIT


class _Account(NamedTuple):
    """One quota. Without a flavor it is that of the Queue's spec."""

    queue: str
    flavor: str
    resource: str


class _Terms(NamedTuple):
    """The terms of an account, with the quotas of the queues below it."""

    quota: int
    limit: int
    kept: int
    """The part that is never lent, and so counts as used for the queues above."""


class _Demand(NamedTuple):
    """What decides whether a job fits. Of the jobs with an equal one, only the first has to be asked."""

    queue: str
    amounts: tuple[tuple[str, int], ...]
    choices: Choices


class _Offer(NamedTuple):
    """A job that fits. The least goes first."""

    borrowing: int
    rank: tuple[int, int]
    demand: _Demand
    choice: FlavorChoice


class QuotaAdmission:
    """The quotas of the Queues, and the jobs that wait for them. Jobs are numbered in the order of their arrival."""

    def __init__(self, shapes: JobShapes) -> None:
        self._shapes, self._tree, self._imported = shapes, shapes.tree, shapes.flavors.terms
        self._terms: dict[_Account, _Terms] = {}
        self._used: Counter[_Account] = Counter()
        self._waiting: dict[str, dict[_Demand, list[tuple[int, int]]]] = {}
        """By queue and demand, a heap of negated priorities and numbers."""
        self._demands: dict[int, _Demand] = {}
        self._admitted: dict[int, FlavorChoice] = {}
        self.is_due = False
        """Whether a job has arrived or ended since the last `admit`."""
        self._sum_up()

    def submit(self, index: int, row: JobRow) -> None:
        """Let a job wait for quota."""
        shapes, pods = self._shapes, self._shapes.pods_of(row)
        gpus = sum(exact(one.gpus) for one in pods)
        is_imported, device_class = shapes.queues[row.queue] in self._imported, shapes.class_of(row)
        names = [*shapes.resources_of(device_class), *(() if is_imported else shapes.charged_models(row))]
        # Kueue's own terms count each partition as 1.
        amounts = {name: gpus if is_imported else shapes.charge_of(name, row, gpus) for name in names} | {
            CPU: sum(one.cpu for one in pods) * NANO_PER_MILLI,
            MEMORY: sum(one.memory for one in pods) * NANO_PER_UNIT,
        }
        asked = tuple(one for one in amounts.items() if one[1])
        demand = self._demands[index] = _Demand(shapes.queues[row.queue], asked, shapes.choices(row))
        heapq.heappush(self._waiting.setdefault(demand.queue, {}).setdefault(demand, []), (-row.priority, index))
        self.is_due = True

    def release(self, index: int) -> None:
        """Give back the quota of a job that has ended."""
        self._charge(self._demands.pop(index), self._admitted.pop(index), -1)
        self.is_due = True

    def admit(self) -> Iterator[tuple[int, FlavorChoice]]:
        """Yield the jobs that get quota now: those that need not borrow first, then by priority and arrival."""
        queues, self.is_due = list(self._waiting) if self.is_due else [], False
        # An admission frees nothing, so a queue without an offer gets none later.
        while offers := [offer for queue in queues if (offer := self._offer(queue)) is not None]:
            _, (_, index), demand, choice = min(offers)
            queues, waiting = [one.demand.queue for one in offers], self._waiting[demand.queue]
            heapq.heappop(waiting[demand])
            if not waiting[demand]:
                del waiting[demand]
            self._admitted[index] = choice
            self._charge(demand, choice, 1)
            yield index, choice

    def reason(self, index: int) -> str:
        """Return why a job has no quota."""
        demand = self._demands[index]
        if not demand.choices:
            return f"its node selector allows no flavor of queue {demand.queue}"
        if self._first_fit(demand) is not None:
            return f"an earlier job blocks queue {demand.queue}, which is StrictFIFO"
        account, terms, _ = next(one for one in self._after(demand, demand.choices[0], 1) if one[2] > one[1].limit)
        flavor = f" in flavor {account.flavor}" if account.flavor else ""
        most = f"{account.resource} {figure(account.resource, terms.limit)}"
        return f"it was not admitted: queue {account.queue} may use {most}{flavor}, and has too little of that for it"

    def _offer(self, queue: str) -> _Offer | None:
        heads = sorted((ranks[0], demand) for demand, ranks in self._waiting[queue].items())
        is_strict = queue in self._imported and self._imported[queue].is_strict
        for rank, demand in heads[:1] if is_strict else heads:
            if (fit := self._first_fit(demand)) is not None:
                return _Offer(fit[0], rank, demand, fit[1])
        return None

    def _first_fit(self, demand: _Demand) -> tuple[int, FlavorChoice] | None:
        """Return how many queues would be above their quota, and the first choice that is within all limits."""
        for choice in demand.choices:
            after = list(self._after(demand, choice, 1))
            if all(used <= terms.limit for _, terms, used in after):
                return len({account.queue for account, terms, used in after if used > terms.quota}), choice
        return None

    def _charge(self, demand: _Demand, choice: FlavorChoice, sign: int) -> None:
        for account, _, used in list(self._after(demand, choice, sign)):
            self._used[account] = used

    def _after(self, demand: _Demand, choice: FlavorChoice, sign: int) -> Iterator[tuple[_Account, _Terms, int]]:
        """Yield each account of a job, with its terms and its use once the job is added or taken away."""
        flavors = dict(choice.flavors)
        for resource, amount in demand.amounts:
            change = sign * amount
            for queue in self._tree.path(demand.queue):
                account = _Account(queue, flavors.get(resource, ""), resource)
                if (terms := self._terms.get(account)) is None:
                    account, own = account._replace(flavor=""), self._tree.terms(queue).allowance(resource)
                    terms = _Terms(own.quota, own.limit, 0)
                before = self._used[account]
                yield account, terms, before + change
                change = max(before + change, terms.kept) - max(before, terms.kept)

    def _sum_up(self) -> None:
        """Set the terms of each flavor. A Cohort has the quotas below it too, and the topmost one cannot borrow."""
        sums: dict[str, Counter[tuple[str, str]]] = {name: Counter() for name in self._imported}
        for queue in filter(sums.__contains__, self._tree.with_ancestors(self._imported)):
            written, parent = self._imported[queue].quotas, self._tree.terms(queue).parent
            for one in written:
                sums[queue][one.flavor, one.resource] += exact(one.nominal_quota)
            own = {(one.flavor, one.resource): (one.borrowing_limit, one.lending_limit) for one in written}
            for key, quota in sums[queue].items():
                borrowed, lent = (INFINITE if one is None else exact(one) for one in own.get(key, (None, None)))
                account, kept = _Account(queue, *key), max(quota - lent, 0)
                self._terms[account] = _Terms(quota, quota + (borrowed if parent in sums else 0), kept)
                if parent in sums:
                    sums[parent][key] += quota
                    self._used[_Account(parent, *key)] += max(self._used[account], kept)
