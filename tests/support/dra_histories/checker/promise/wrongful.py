"""Finds the evictions of one moment that break the promise, in the cluster as it was before them."""

from collections.abc import Collection, Container, Iterator, Sequence
from copy import copy
from functools import cached_property
from itertools import product
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask
from dra_histories.checker.books import Books, Gang, Member, gpus, halves, has
from dra_histories.checker.exemptions import troubled_nodes
from dra_histories.checker.promise.borrowed import (
    ROUNDING,
    Borrowed,
    Pods,
    Terms,
    broken_budgets,
    lost_work,
    names,
    stopped,
)
from dra_histories.checker.promise.grants import Grants, asks_to_be_safe, core_of, pieces_of
from dra_histories.checker.promise.late import (
    is_held_back,
    is_within_quota,
    later_sizes,
    may_evict,
    placed_beside,
    quota_left,
    room_behind_earlier_jobs,
)
from dra_histories.checker.promise.quotas import REMAINDER, Quotas, is_placeholder
from dra_histories.checker.promise.room import Room, ties
from dra_histories.checker.shares import fair_shares
from dra_histories.checker.shortage import least_kept

Faults = Iterator[tuple[str, str]]
MOST_WAYS = 100
"""So many placements of other jobs' moved pods are all tried. Of more, those on the nodes that get a hold."""


class Loss(NamedTuple):
    """The GPU-seconds that a reclaim for so many pods has lost, and the least that would have done.

    A part of `ours` may be `passed_on`: lost by the victims of its victims' replacements, and by theirs in turn.
    """

    pods: int
    ours: float
    least: float
    passed_on: float = 0.0


class Fall(NamedTuple):
    """A pool with what it keeps, and the pods that others take from it."""

    quotas: Quotas
    pool: str
    after: float
    lost: list[Member]


class Wrongs:
    """A pod's reason counts only where it claims a move. All else is told from who goes for whom."""

    def __init__(
        self,
        books: Books,
        grants: Grants,
        evicted: list[ev.Evicted],
        held: Collection[ev.Held] = (),
        deleted: Container[str] = (),
    ) -> None:
        self._deleted = deleted
        self.reserved = [one for event in held for one in event.reserved]
        """The reservations of this moment, which the history tells after the evictions."""
        self.destinations = {one.node for event in held for one in event.places if one not in books.held.places}
        """The nodes on which places are held from this moment on."""
        self.books, self.grants, self.quotas = books, grants, Quotas(books)
        self._all = {books.pods[one.pod]: one for one in evicted}
        self.taken_by = {pod: books.known[one.preemptor] for pod, one in self._all.items() if one.preemptor}
        self.moved = [pod for pod in self.taken_by if self._all[pod].reason == ev.MOVED]
        self.wanted = [pod for pod, by in self.taken_by.items() if self._is_wanted(pod, by.gang.workload)]
        self.lost = [one for one in self.wanted if one not in self.moved]
        """The victims that a quota or a priority has to justify."""

    def faults(self) -> Faults:
        yield from self._parts()
        yield from self._protected()
        yield from self._below_quota()
        for decision in self.decisions:
            yield from decision.faults()

    @cached_property
    def decisions(self) -> list[Decision]:
        """A gang that starts decides as one, and any other pod by itself."""
        found: dict[Gang | Member, list[Member]] = {}
        for pod, by in self.taken_by.items():
            is_alone = by.gang.is_whole or sum(by.gang.needs.minimum.values()) <= 1
            found.setdefault(by if is_alone else by.gang, []).append(pod)
        return [Decision(self, by, victims) for by, victims in found.items()]

    def _is_wanted(self, pod: Member, job: ev.Submitted) -> bool:
        """Whether it is real work within its run time and idle time, and does not go for a system pod."""
        has_overrun = self.books.now + ROUNDING >= sum(pod.run)
        has_overrun |= self.books.now >= self._idle_since(pod) + self.books.max_idle_time(pod.gang.workload)
        return not (job.is_system or has_overrun or is_placeholder(pod.gang.workload))

    def _idle_since(self, pod: Member) -> float:
        return self.books.idle_since([pod] if pod.made.gpus else pod.gang.running)

    def is_own(self, pod: Member) -> bool:
        """Whether it goes for a job of its own pool."""
        return self.quotas.pools(pod.gang.workload)[:1] == self.quotas.pools(self.taken_by[pod].gang.workload)[:1]

    def has_backfilled(self, pod: Member) -> bool:
        """Whether it goes for the job that it delays beyond its estimate. That needs no rank, but all quotas hold."""
        return self.books.is_late_backfill(pod, self.taken_by[pod].gang)

    def _parts(self) -> Faults:
        for gang in dict.fromkeys(one.gang for one in self.taken_by):
            left = [one for one in gang.running if one not in self._all]
            if left and gang.is_whole and (halves(left) or not has(left, gang.floor)):
                yield "part", f"the evictions leave a part of {gang.name} running"

    def _protected(self) -> Faults:
        books, grants = self.books, self.grants
        for pod in self.wanted:
            if why := self._protection(pod):
                yield "protected", f"{pod.made.pod} is evicted, though {why}"
        # A replica that is safe only by default may move, and so may any pod of a gang that has failed.
        gone = [one for one in self.wanted if one in self.lost or one.gang.workload.is_semi]
        gone += [pod for pod, one in self._all.items() if one.reason == ev.STALE and pod.gang.lost_at > books.now]
        pools = {pool for one in gone for pool in self.quotas.pools(one.gang.workload)[:1]}
        for pool in sorted(pools) if self.quotas.add_up else ():
            choices = grants.grudging(self.quotas, pool)
            if all(any(claim.is_broken_by(gone) for claim in one) for one in choices):
                its = (one for one in gone if pool in self.quotas.pools(one.gang.workload))
                yield "protected", f"{names(its)} cannot go, since the quota of {pool} has granted them"

    def _protection(self, pod: Member) -> str:
        job, by = pod.gang.workload, self.taken_by[pod].gang.workload
        left = [one for one in self.books.pods.values() if one.runs and one not in self._all]
        is_last = asks_to_be_safe(job) and not any(one.gang.workload is job for one in left)
        if self.grants.is_fixed(job) and not (job.is_guest and by.is_guest):
            return "it is not preemptible"
        if is_last and (pod in self.moved or (self.books.has_only_cpus(job) and not self.is_own(pod))):
            return "it is the last replica of a service"
        if (
            pod in self.lost
            and self.is_own(pod)
            and by.priority + (by.serves or self.has_backfilled(pod)) <= job.priority
        ):
            return f"the priority of {by.workload} is not higher"
        return ""

    def _below_quota(self) -> Faults:
        quotas = self.quotas
        for pod in (one for one in self.lost if one.made.gpus and not (self.is_own(one) or self.has_backfilled(one))):
            if quotas.pools(pod.gang.workload) == (REMAINDER,) and not self._may_be_within(self.taken_by[pod]):
                yield "quota", f"{pod.made.pod} has no written quota, and goes for a job that is not within its own"
        for its, pool, after, lost in self.fallen:
            gangs = {one.gang: [pod for pod in lost if pod.gang is one.gang] for one in lost}
            if any(one.made.gpus and not its.counts(one) for gang in gangs for one in gang.running):
                # It may have gone for what it borrows of another model.
                continue
            if after + max(self._indivisible(*one) for one in gangs.items()) <= self._least_kept(its, pool, lost):
                yield "quota", f"{names(lost)} go, though {pool} is within its quota before the last of them"

    def _least_kept(self, quotas: Quotas, pool: str, lost: list[Member]) -> float:
        """Return the pool's quota, or its part of the remaining nodes if a service is among those that take from it."""
        books, jobs = self.books, {self.taken_by[one].gang.workload for one in lost}
        parts = (
            least_kept(books, books.queues[pool], quotas.model, job, self._all) for job in jobs if pool in books.queues
        )
        return min([quotas.least[pool], *parts])

    def _may_be_within(self, pod: Member) -> bool:
        """Whether the pod fits a written quota: that of its queue, or of a queue above it."""
        quotas = self.quotas
        # A pod that starts at this moment may have borrowed after the decision.
        running = (one for one in self.books.pods.values() if one.runs and one.bound_at < self.books.now)
        staying = [one for one in running if one not in self._all]
        pools = {*quotas.pools(pod.gang.workload)} - {REMAINDER}
        return any(quotas.used(one, staying) + pod.made.gpus <= quotas.most[one] for one in pools)

    @cached_property
    def untold(self) -> dict[Gang, float]:
        """The GPUs of the places that are held from this moment on. The history tells them after the evictions."""
        books, found = self.books, {}
        evicted = {one for one, _ in books.evictions}
        for gang in (one for one in books.gangs.values() if one.workload.workload not in self._deleted):
            had_several = gang.members[1:] or sum(gang.needs.minimum.values()) > 1
            if gang.lost_at == books.now:
                found[gang] = gang.lost_gpus
            elif gang.emptied[0] == books.now and had_several and evicted.isdisjoint(gang.members):
                # Its owner may be starting all of it anew.
                found[gang] = gpus(one for one in gang.members if one.is_leaving)
            elif gang.reached is None and any(one.bound_at == books.now for one in gang.running):
                found[gang] = sum(each * gang.floor[part] for part, each in gang.needs.later.items())
            elif any(books.is_just_given_up(one) for one in gang.running):
                # The place of a member's replacement is not charged while that member runs.
                found[gang] = 0
            elif amount := self._just_found(gang):
                found[gang] = amount
        return found

    def _just_found(self, gang: Gang) -> float:
        """Return the GPUs of the places that a victim's lost members may have got in room that has just come free.

        Such places end with the gang in the same moment, so the history never tells them.
        """
        books = self.books
        if gang.lost_at == inf or not self.taken_by.keys() >= {*gang.running}:
            return 0
        replacements = [one for one in gang.running if one.bound_at >= gang.lost_at]
        replacements += (one for one in books.promised if one.gang is gang)
        told = sum(one.gpus for one in books.held.places if one.queue == gang.workload.queue)
        return min(max(gang.lost_gpus - gpus(replacements) - told, 0), books.freed.get(books.now, 0))

    def _indivisible(self, gang: Gang, lost: list[Member]) -> float:
        is_one_job = sum(gang.floor.values()) > 1 or any(one.made.parent for one in lost)
        return gpus(lost) if is_one_job and self._all.keys() >= {*gang.running} else max(map(gpus, pieces_of(lost)))

    @cached_property
    def fallen(self) -> list[Fall]:
        """The pools that end below their quotas."""
        return [one for quotas in self.quotas.by_model for one in self._fallen(quotas)]

    def _fallen(self, quotas: Quotas) -> list[Fall]:
        books, lost = self.books, {}
        for pod in (one for one in self.lost if quotas.counts(one) and quotas.add_up):
            above = quotas.pools(self.taken_by[pod].gang.workload)
            for pool in (one for one in quotas.pools(pod.gang.workload) if one not in above):
                lost.setdefault(pool, []).append(pod)
        # A promise that is withdrawn at this moment was charged, too.
        charged = [one for one in books.pods.values() if one.runs or one.is_nominated or one.nomination[0] == books.now]
        charged = [one for one in charged if not one.is_leaving]
        after = {pool: quotas.used(pool, charged) + quotas.held(pool) - gpus(pods) for pool, pods in lost.items()}
        # The promise of a leader is charged for its later pods too. Their places are told only once it is bound.
        leaders = {one.gang for one in charged if not one.gang.running and quotas.is_here(one.nomination[1])}
        for gang, amount in (*self.untold.items(), *((one, sum(later_sizes(one))) for one in leaders)):
            after |= {pool: after[pool] + amount for pool in quotas.pools(gang.workload) if pool in after}
        return [
            Fall(quotas, pool, after[pool], pods) for pool, pods in lost.items() if after[pool] < quotas.least[pool]
        ]


def _of_other_schedulers(books: Books) -> Iterator[tuple[str, float]]:
    """Yield the nodes and GPUs that other schedulers have given out, and that no bound pod of the books has."""
    # The scheduler may know of such a decision, from a claim or a nomination.
    yield from ((one.assumed_on, one.made.gpus) for one in books.pods.values() if one.assumed_on and not one.node)
    # The winner of a collision keeps the GPUs after our pod is gone.
    yield from ((one.node, one.made.gpus) for one in books.colliding if books.pods.get(one.made.pod) is not one)


class Decision:
    """The victims of one job."""

    def __init__(self, wrongs: Wrongs, by: Gang | Member, victims: list[Member]) -> None:
        self._wrongs, self._books, self._victims = wrongs, wrongs.books, victims
        self.gang = gang = by if isinstance(by, Gang) else by.gang
        pods = gang.members if by is gang else [by]
        self._own = [one for one in pods if one.is_nominated and not one.node]
        self._ask = Ask(gang, [*(one.made.gpus for one in self._own), *later_sizes(gang)])
        self._others = [one for one in wrongs.taken_by if one not in victims]
        nominees = {one.gang: None for one in self._books.promised if one.gang is not gang}
        self._for_others = [
            *(one.made.gpus for one in wrongs.moved if one in self._others),
            *(size for one in nominees for size in later_sizes(one)),
        ]
        """The places of other jobs' moved pods and later members, which the history does not tell yet."""

    @cached_property
    def is_within_quota(self) -> bool:
        return bool(self._own) and is_within_quota(self._books, self._wrongs.quotas, self._ask, self._own)

    def faults(self) -> Faults:
        wrongs, name = self._wrongs, self.gang.name
        # The place of a submitter is told only after the decision.
        if not self._own or wrongs.untold or self._books.lacks_submitter(self.gang.workload):
            return
        if needless := next(filter(self._is_needless, self._units()), None):
            yield "needless", f"{name} would also have room if {names(needless)} stayed"
        if not (wrongs.quotas.fit and self.is_within_quota):
            return
        if not needless and self._books.unordered:
            working = (one for one in self._units() if one[0] in wrongs.wanted)
            if unit := next((one for one in working if self._is_needless(one, self._books.unordered)), None):
                yield "unbought", f"{name} evicts {names(unit)}, though a new node would spare that"
        if self._broken and (instead := self._instead(Terms())) is not None:
            yield (
                "budget",
                f"{name} breaks the budget of {self._broken[0].workload}, though {names(instead) or 'nobody'} would do",
            )
        for finding, harm, terms in self._harms():
            if (instead := self._instead(terms._replace(keep_budgets=not self._broken))) is not None:
                yield finding, f"{harm}, though {names(instead) or 'nobody'} would do"

    def _harms(self) -> Iterator[tuple[str, str, Terms]]:
        """Yield what the order of plans ranks above the choice of victims, each with the terms of a better plan."""
        wrongs, name, lost = self._wrongs, self.gang.name, self._lost
        if own := [one for one in lost if wrongs.is_own(one) and not wrongs.has_backfilled(one)]:
            yield "own", f"{name} preempts {names(own)} within the quota", Terms(keep_quotas=True)
        elif services := self._stopped:
            least = min(one.priority for one in services)

            def is_spared(pod: Member) -> bool:
                is_higher = pod not in self._victims and pod.gang.workload.priority > least
                return is_higher or self._would_pass_on(pod, lost) or self._would_reclaim(pod, services)

            terms = Terms(keep_quotas=True, outages=len(services) - 1, spared=is_spared)
            yield "outage", f"{name} stops {' '.join(one.workload for one in services)}", terms
        if fallen := self._fallen:
            terms = Terms(keep_quotas=True, spared=lambda pod: self._would_pass_on(pod, fallen))
            yield "quota", f"{names(fallen)} leave a queue below its quota", terms

    @property
    def nominees(self) -> list[Member]:
        return self._own

    @property
    def unmoved(self) -> list[Member]:
        """The victims that are given no other place."""
        return [one for one in self._victims if one not in self._wrongs.moved]

    def loss(self) -> Loss | None:
        """Compare a plain reclaim with the cheapest that keeps quotas and services as well as it does."""
        wrongs, books = self._wrongs, self._books
        is_plain = self._lost and not (wrongs.moved or wrongs.untold or any(map(wrongs.is_own, self._lost)))
        if not (is_plain and wrongs.quotas.fit and self.is_within_quota and (ours := lost_work(books, self._victims))):
            return None
        terms = Terms(keep_quotas=not self._fallen, keep_budgets=not self._broken, outages=len(self._stopped))
        borrowed = self._beside([], terms)
        if (least := borrowed and borrowed.victims(is_least=True)) is None:
            return None
        # The judge allows only the victims that are beyond doubt, so the scheduler may know cheaper ones.
        return Loss(len(self._own), ours, min(lost_work(books, least), ours))

    @cached_property
    def _lost(self) -> list[Member]:
        return [one for one in self._victims if one in self._wrongs.lost]

    @cached_property
    def _broken(self) -> list[ev.Submitted]:
        """The workloads whose budgets it breaks. Other jobs' victims of this moment may have been chosen first."""
        ready = [one for one in self._books.pods.values() if one.runs and one.is_ready and one not in self._others]
        return broken_budgets(ready, self._victims)

    @cached_property
    def _stopped(self) -> list[ev.Submitted]:
        return stopped([one for one in self._books.pods.values() if one.runs and one not in self._others], self._lost)

    @cached_property
    def _fallen(self) -> list[Member]:
        """The victims whose pools end below their quotas. Another job's of this moment may have been chosen later."""
        return [
            one
            for quotas, pool, after, lost in self._wrongs.fallen
            if after + gpus(pod for pod in lost if pod not in self._victims) < quotas.least[pool]
            for one in lost
            if one in self._victims
        ]

    def _instead(self, terms: Terms) -> Pods | None:
        """Return borrowed pods that would make room on these terms."""

        def beside(nodes: Sequence[str]) -> Pods | None:
            return (borrowed := self._beside(nodes, terms)) and borrowed.victims()

        if (found := beside([])) is None:
            return None
        if self._heirs and (found := (both := self._beside([], terms, self._heirs)) and both.victims()) is None:
            return None
        # The places of other jobs are fixed, but on nodes that the history does not tell yet.
        nodes = [one for one in self._books.nodes.values() if not one.is_cordoned]
        if len(nodes) ** len(self._for_others) > MOST_WAYS:
            nodes = [one for one in nodes if one.name in self._wrongs.destinations] or nodes
        ways = product(*([one.name for one in nodes if one.gpus >= size] for size in self._for_others))
        return found if all(beside(way) is not None for way in ways if way) else None

    @cached_property
    def _heirs(self) -> list[Member]:
        """The pods that are promised a place on its victims' nodes at this moment, and have no victims of their own.

        Only those count that are owed a start. A plan without room for them would only leave the harm to them.
        """
        books, quotas, nodes = self._books, self._wrongs.quotas, {one.node for one in self._victims}
        deciding = {pod for one in self._wrongs.decisions for pod in one.nominees}
        new = (one for one in books.promised if one.nomination[0] == books.now and one.nomination[1] in nodes)
        heirs = (one for one in new if one not in deciding and may_evict(books, one.gang.workload))
        return [one for one in heirs if is_within_quota(books, quotas, Ask(one.gang, [one.made.gpus]), [one])]

    def _beside(self, nodes: Sequence[str], terms: Terms, heirs: Sequence[Member] = ()) -> Borrowed | None:
        """Return the search if the places of other jobs are on these nodes, or without nodes wherever they suit.

        It finds places for the `heirs` too.
        """
        books, quotas = self._books, self._wrongs.quotas
        room = room_behind_earlier_jobs(books, quotas, self._ask, [*self._own, *heirs], self._others)
        if not room:
            return None
        for node, size in zip(nodes, self._for_others, strict=False):
            room.keep(node, size)
        more = [*self._for_others[len(nodes) :], *(one.made.gpus for one in heirs)]
        room.ask = room.ask._replace(sizes=[*self._ask.sizes, *more])
        return Borrowed(books, quotas, self._wrongs.grants, room, terms)

    def _would_pass_on(self, pod: Member, gone: list[Member]) -> bool:
        """Whether the pod would have a replacement, which could preempt one of those that have gone."""
        pools, job = self._wrongs.quotas.pools, pod.gang.workload
        return not (job.is_bare or pod in self._victims) and any(
            pools(one.gang.workload) == pools(job) and one.gang.workload.priority < job.priority for one in gone
        )

    def _would_reclaim(self, pod: Member, services: list[ev.Submitted]) -> bool:
        """Whether the pod would have a replacement within its fair share, and a service's queue is above its own."""
        job = pod.gang.workload
        books, shares = self._with_default_queue if job.queue == ev.DEFAULT_QUEUE else (self._books, self._shares)
        if job.is_bare or pod in self._victims or not {job.queue, *(one.queue for one in services)} <= {*books.queues}:
            return False
        above = {name: books.used(books.queues[name]) - share for name, share in shares.items()}
        # Another job's victims of this moment may have been chosen first.
        taken = books.below(books.queues[job.queue], (one for one in self._others if one not in self._wrongs.moved))
        is_owed = above[job.queue] - gpus(taken) < 1
        return is_owed and any(above[one.queue] > 0 for one in services if one.queue != job.queue)

    @cached_property
    def _shares(self) -> dict[str, float]:
        return fair_shares(self._books, self._books.pods.values())

    @cached_property
    def _with_default_queue(self) -> tuple[Books, dict[str, float]]:
        """The books and the shares if `default-queue` exists. Without a Queue, its quota is what the others leave."""
        books = copy(self._books)
        unwritten = ev.QueueSet(ev.DEFAULT_QUEUE, int(self._wrongs.quotas.least[REMAINDER]))
        books.queues = {ev.DEFAULT_QUEUE: unwritten} | books.queues
        return books, fair_shares(books, books.pods.values())

    def _units(self) -> Iterator[list[Member]]:
        """Yield the victims that could have stayed without the others: a gang's all, its minimum, or a surplus."""
        for gang in dict.fromkeys(one.gang for one in self._victims):
            gone = [one for one in self._victims if one.gang is gang]
            left = [one for one in gang.running if one not in self._wrongs.taken_by]
            # Below the minimum that its owner has written, a gang is one indivisible job.
            minimum = gang.floor if left else gang.needs.minimum
            candidates = [*map(list, pieces_of(gone)), core_of(gone, minimum), gone]
            for unit in filter(None, candidates):
                staying = {one.made.pod for one in (*left, *unit)}
                if has([*left, *unit], minimum) and all(one.made.parent in {"", *staying} for one in unit):
                    yield unit

    def _is_needless(self, unit: list[Member], machines: int = 0) -> bool:
        """Whether the job has room beside these victims, with so many new nodes."""
        books, wrongs = self._books, self._wrongs
        gone = [one for one in self._victims if one not in unit]
        moved = [one for one in wrongs.moved if one not in unit]
        if any(one in self._others for one in moved):
            # Another job may have chosen their places before this decision.
            return False
        if self._frees_quota(unit, gone) or any(ties(one.gang.workload) != ties(self._ask.job) for one in moved):
            return False
        sizes = [
            *self._ask.sizes,
            *self._for_others,
            *(one.made.gpus for one in moved if one in gone),
            *[self._ask.job.child_gpus] * (not self.gang.running),
        ]
        promised = {one.nomination[1] for one in self._own}
        reserved = {node: gang for node, gang in books.reserving.items() if gang is not self.gang}
        members = {one.made.pod for one in self.gang.members}
        new = (node for node, pods in wrongs.reserved if members.isdisjoint(pods))
        closed = {*reserved, *new, *troubled_nodes(books)} - promised
        if unit[0] in wrongs.moved and not moved:
            # A move is no way round a reservation.
            closed -= wrongs.destinations - {*troubled_nodes(books)}
        # Beyond its quota of a model, the job would have no right to its other victims.
        left = quota_left(wrongs.quotas, self._ask.job, placed_beside(books, self._own)) if self.is_within_quota else ()
        ask = self._ask._replace(sizes=sizes, most=tuple(one for one in left if one[0]))
        room = Room(books, ask, self._own, closed, self._others)
        room.open([one.name for one in books.all_nodes() if one.name not in books.nodes][:machines])
        for node, amount in _of_other_schedulers(books):
            room.keep(node, amount)
        for pod in self._displaced_by_others():
            room.keep(pod.nomination[1], max(pod.made.gpus - self._promised_to_others(pod.nomination[1]), 0))
        may_pass = self.is_within_quota and not is_held_back(books, wrongs.quotas, self._ask)
        for node in () if may_pass else promised & reserved.keys():
            # It may share a reserved node only if that leaves the reserving job its room.
            room.keep(node, gpus(one for one in reserved[node].members if not (one.node or one.is_nominated)))
        return room.fits(gone)

    def _displaced_by_others(self) -> list[Member]:
        """Return the nominees whose place may have gone to another pod only after this decision."""
        pods = self._books.pods.values()
        withdrawn = (one for one in pods if not (one.node or one.is_nominated) and one.nomination[0] == self._books.now)
        return [one for one in withdrawn if self._promised_to_others(one.nomination[1])]

    def _promised_to_others(self, node: str) -> float:
        new = self._books.now, node
        return gpus(one for one in self._books.promised if one.nomination == new and one not in self._own)

    def _frees_quota(self, unit: list[Member], gone: list[Member]) -> bool:
        """Whether the job would be above a quota beside these pods, which may cost it a right."""
        books, quotas = self._books, self._wrongs.quotas
        placed = [one for one in books.pods.values() if (one.node or one.is_nominated) and one not in gone]
        later = sum(self._ask.sizes) - gpus(self._own)
        shared = {*quotas.pools(unit[0].gang.workload)} & {*quotas.pools(self._ask.job)}
        return any(
            its.used(one, placed) + its.held(one) + later > its.least[one] for its in quotas.by_model for one in shared
        )
