"""Says of each job that waits at one moment whether it does so rightly, wrongly, or for a cause that is not judged."""

from functools import cached_property
from math import ceil, inf
from typing import NamedTuple

from dra_histories.checker.asks import Ask, ask_of, can_start, is_new_replica, may_start, on_idle_room
from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.exemptions import exemptions
from dra_histories.checker.kept_room import KeptRoom, goes_first, kept_models, takes_queue_room
from dra_histories.checker.promise.late import is_within_quota
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.reclaim_delays import may_spare
from dra_histories.checker.rivals import has_lost_promise
from dra_histories.checker.shares import fair_parts, fair_shares, without_excess
from dra_histories.checker.starvation import awaits_long_job, lasting_pods
from dra_histories.checker.victims import Victims

RIGHT, UNJUDGED = "judged", "not judged"


class Verdict(NamedTuple):
    """`kind` is `RIGHT` or `UNJUDGED` with a cause, or the invariant that breaks if this lasts with a sentence."""

    kind: str
    text: str

    @property
    def is_suspect(self) -> bool:
        return self.kind not in {RIGHT, UNJUDGED}


class Verdicts:
    """Holds until the next event."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self.waiting = {gang: ask_of(books, gang) for gang in books.waiting_gangs}
        self._running = [one for one in books.pods.values() if one.runs]
        reserving = books.reserving
        self._holders = {node: ask for node, gang in reserving.items() if (ask := self.waiting.get(gang))}
        self._unknown = {node: gang for node, gang in reserving.items() if node not in self._holders}

    def on_room(self, gang: Gang) -> Verdict:
        """Judge whether it could start now, on free GPUs or on those of victims."""
        if promised := [one for one in gang.members if one.is_nominated and not one.node]:
            return self._on_promise(gang, promised)
        if (ask := self.waiting[gang]) is None:
            return Verdict(RIGHT, "it lacks pods")
        staying, closed = self._running, {}
        verdict = self._on_drivers(ask) or self._beside(ask, staying, closed)
        if not verdict.is_suspect:
            return verdict
        for one in exemptions(self._books, ask, self._unknown):
            staying, closed = [*staying, *one.pods], closed | dict.fromkeys(one.nodes, inf)
            if (self._on_drivers(ask) or self._beside(ask, staying, closed)).kind != verdict.kind:
                return Verdict(UNJUDGED, one.cause)
        return verdict

    def on_starvation(self, gang: Gang) -> Verdict | None:
        """Judge a job that only small jobs keep waiting."""
        books, ask = self._books, self.waiting[gang]
        if ask is None or (lasting := lasting_pods(books, ask, self._running)) is None:
            return None
        if awaits_long_job(books, ask, lasting, self.waiting):
            return Verdict(UNJUDGED, "it awaits a long job in place of small ones")
        return Verdict("starve", f"{gang.name} waits while small jobs keep passing it")

    def _on_promise(self, gang: Gang, promised: list[Member]) -> Verdict:
        books, job, nodes = self._books, gang.workload, {one.nomination[1] for one in promised}
        victims = {one for one, by in books.evictions if by and by.gang is gang}
        # A victim on a dead node has its grace period, too.
        for pod in (one for one in books.pods.values() if one.is_leaving):
            other = pod.gang.workload
            if pod in victims or pod.node in nodes or books.share_a_queue(job, other) or (job.is_lws and other.is_lws):
                return Verdict(RIGHT, "its victims terminate")
        if any(one.node in nodes for one in books.held.places):
            return Verdict(UNJUDGED, "a place is held in its room")
        return Verdict("invert", f"{gang.name} still waits, though its victims are gone")

    def _on_drivers(self, ask: Ask) -> Verdict | None:
        if not (ask.driver and ask.driver.made.gpus):
            return None
        books = self._books
        # The scheduler cannot know how large a child will be.
        stuck = [
            one._replace(sizes=[1]) for one in self.waiting.values() if one and one.driver and one.driver.made.gpus
        ]
        drivers = [one.driver for one in stuck]
        if not all(can_start(books, one, [one.driver]) and not can_start(books, one, drivers) for one in stuck):
            return None
        if books.shrunk_at >= max(one.bound_at for one in drivers):
            return Verdict(UNJUDGED, "drivers have lost the room for their children")
        return Verdict("deadlock", f"{', '.join(one.made.pod for one in drivers)} leave no room for a child of any")

    def _beside(self, ask: Ask, staying: list[Member], closed: dict[str, float]) -> Verdict:
        books, name = self._books, ask.gang.name
        holders = {node: one for node, one in self._holders.items() if one is not ask}
        borrower = on_idle_room(books, ask, staying)
        if not can_start(books, borrower, staying, closed):
            return self._on_victims(ask, staying, closed, holders)
        room = KeptRoom(books, borrower, staying, holders)
        if holder := room.deadlocked():
            return Verdict(
                "deadlock", f"{holder.gang.name} waits for {ask.driver.made.pod}, and keeps its children out"
            )
        if not room.is_in_vain(closed):
            return Verdict(RIGHT, "it could delay a job that goes first")
        if is_new_replica(books, ask.gang):
            return Verdict("rollout", f"the rollout of {ask.job.workload} waits for {name}, which has room")
        whom = ", ".join(sorted({one.gang.name for one in holders.values()})) or "nobody"
        return Verdict("waste", f"{name} waits beside room that is kept for {whom} in vain")

    def _on_victims(
        self, ask: Ask, staying: list[Member], closed: dict[str, float], holders: dict[str, Ask]
    ) -> Verdict:
        books = self._books
        if not may_start(books, ask, ask.gang.running):
            return Verdict(RIGHT, "it is too large for the cluster or its queue")
        evicts_nobody = books.has_yielded(ask.job) or has_lost_promise(books, ask.gang)
        if evicts_nobody or not self._right_to(ask, staying, closed, is_sure=False):
            if ask.is_fraction and may_start(books, ask, staying):
                return Verdict(UNJUDGED, "its fractions might fit")
            return Verdict(RIGHT, "it has neither room nor victims")
        if may_spare(books, ask.gang, sum(ask.sizes)) and not Victims(books, ask, staying, closed).by_priority():
            return Verdict(RIGHT, "it is above its quota, and may spare costly victims for a time")
        ahead = {node: one for node, one in holders.items() if not goes_first(books, ask, one, staying)}
        closed = closed | dict.fromkeys(ahead, inf) | kept_models(books, ask, ahead.values(), staying)
        is_behind = any(takes_queue_room(books, ask, one, staying) for one in ahead.values())
        if not is_behind and (verdict := self._right_to(ask, staying, closed)):
            return self._on_contest(ask, staying) or verdict
        return self._in_doubt(ask, staying, is_behind_others=bool(ahead))

    def _in_doubt(self, ask: Ask, staying: list[Member], *, is_behind_others: bool) -> Verdict:
        if self._is_left_to_promise(ask, staying):
            return Verdict(RIGHT, "it is within its quota, where the promise tries all victims")
        doubt = "its victims may be in reserved room" if is_behind_others else "its right to victims is in doubt"
        return Verdict(UNJUDGED, doubt)

    def _is_left_to_promise(self, ask: Ask, staying: list[Member]) -> bool:
        """Whether it could have no right to victims but that of its quota."""
        books, quotas = self._books, Quotas(self._books)
        has_lower = any(books.outranks(ask.job, one.gang.workload) for one in staying)
        return quotas.fit and not has_lower and is_within_quota(books, quotas, ask)

    def _on_contest(self, ask: Ask, staying: list[Member]) -> Verdict | None:
        others = list(filter(None, self.waiting.values()))
        if any(self._would_take(one, ask, staying, self._shares) for one in others):
            return Verdict(UNJUDGED, "another job might take its victims' place")
        return None

    def _would_take(self, other: Ask, ask: Ask, staying: list[Member], shares: dict[str, float]) -> bool:
        """Whether the other job fits in the place of this one's victims, and would have a right to evict it there."""
        books, job, rival = self._books, ask.job, other.job
        if ask.gang.running or not books.is_preemptible(job) or not {job.queue, rival.queue} <= books.queues.keys():
            return False
        left = [one for one in staying if not books.outranks(job, one.gang.workload)]
        if not can_start(books, ask, left):
            was_evicted = any(by and one.gang.workload is rival for one, by in books.evictions)
            own = [one for one in left if one.gang.workload.queue == job.queue]
            return books.outranks(rival, job) and was_evicted and can_start(books, other, own)
        left = [one for one in left if not books.outranks(rival, one.gang.workload)]
        ours, theirs = (gpus(books.below(books.queues[one.job.queue], left)) + sum(one.sizes) for one in (ask, other))
        is_unfair = ours > shares[job.queue] and theirs <= ceil(shares[rival.queue])
        return rival.queue != job.queue and is_unfair and can_start(books, other, left)

    def _right_to(
        self, ask: Ask, staying: list[Member], closed: dict[str, float], *, is_sure: bool = True
    ) -> Verdict | None:
        books, name = self._books, ask.gang.name
        for there in (ask._replace(account=one) for one in books.accounts(ask.job.model)):
            victims = Victims(books, there, staying, closed, is_sure=is_sure)
            if victims.by_priority_or_quota():
                return Verdict("invert", f"{name} waits, though it may evict pods that would make room")
            if victims.by_missing_node():
                return Verdict("loss", f"{name} serves within its quota, and bears the loss of a node alone")
            if victims.by_stranded_gpus():
                return Verdict("strand", f"{name} waits within its quota for preemptible pods without GPUs")
            if victims.has_room_in_other_queues and victims.by_share(fair_parts(books, there, self._claimants)):
                if not victims.by_share(fair_parts(books, there, books.pods.values())):
                    return Verdict("phantom", f"{name} waits for a share that goes to pods which can never start")
                return Verdict("share", f"{name} waits within its fair share, for GPUs that others hold above theirs")
        return None

    @cached_property
    def _shares(self) -> dict[str, float]:
        return fair_shares(self._books, self._claimants)

    @cached_property
    def _claimants(self) -> list[Member]:
        """All pods but those that can never start."""
        books = self._books
        hopeless = {gang for gang, ask in self.waiting.items() if ask and not may_start(books, ask, gang.running)}
        hopeless.update(filter(books.is_barred, {one.gang for one in books.pods.values()}))
        return without_excess(books, [one for one in books.pods.values() if one.node or one.gang not in hopeless])
