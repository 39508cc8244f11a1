"""Whether a waiting job has a right to victims that would make room: by priority, by quota or by fair share."""

from collections.abc import Container, Mapping
from itertools import combinations
from math import ceil, floor, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, can_start, is_in_quota, min_runtime, victims_of
from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.services import is_safe, may_be_safe
from dra_histories.checker.shares import Parts
from dra_histories.checker.shortage import sure_parts, surely_shares_loss

MOST_JOBS = 4
"""Every set of up to so many jobs is tried as the victims of a reclaim."""


class Victims:
    """With `is_sure`, only victims count to which the right is beyond doubt. Otherwise all do that it may have.

    It reclaims on the account of the `ask` alone.
    """

    def __init__(
        self, books: Books, ask: Ask, staying: list[Member], kept: Mapping[str, float], *, is_sure: bool = True
    ) -> None:
        self._books, self._ask, self._kept, self._is_sure = books, ask, kept, is_sure
        gangs = dict.fromkeys(one.gang for one in staying if one.runs and one.gang is not ask.gang)
        exposed = [one for one in gangs if self._is_exposed(one)]
        self._preemptible = [one for one in gangs if books.is_preemptible(one.workload) or one.workload.is_semi]
        lower = [one for one in exposed if books.outranks(ask.job, one.workload)]
        self._staying = _without(staying, lower)
        # Pods that are preempted for the quota alone return at once, and would make a preemptible job a victim.
        self._charged = staying if is_sure and books.is_preemptible(ask.job) else self._staying
        self._has_lower = bool(lower)
        others = (
            books.queues.keys() - {ask.job.queue} if ask.job.queue in books.queues and ask.job.priority >= 0 else ()
        )
        others = () if books.has_only_cpus(ask.job) else others
        foreign = [one for one in exposed if one.workload.queue in others]
        self._foreign = [one for one in foreign if gpus(one.running) and ask.account in books.accounts_of(one.running)]
        guarded = (one for one in gangs if one not in exposed and one.workload.queue in others and gpus(one.running))
        self._borrowers = self._foreign + [
            one
            for one in guarded
            if ask.account in books.accounts_of(one.running) and self._is_exposed(one, has_budget=False)
            if not is_sure or (one.workload.priority >= 0 and is_in_quota(books, ask, staying))
        ]
        """Those too that only a budget protects, which is of no use against a job within its quota."""
        self._without_gpus = [one for one in foreign if books.has_only_cpus(one.workload)]

    def by_priority(self) -> bool:
        return self._has_lower and can_start(self._books, self._ask._replace(account=None), self._staying, self._kept)

    def by_priority_or_quota(self) -> bool:
        books, ask = self._books, self._ask
        if self.by_priority():
            return True
        if not self._borrowers or not is_in_quota(books, ask, self._charged):
            return False
        above = {one.gang for one in victims_of(books, ask, [one for one in self._staying if one.runs])}
        quotas = {name: books.quota(one, ask.account) for name, one in books.queues.items()}
        return self._makes_room(above & {*self._borrowers}) or self._reclaims(self._borrowers, quotas, books.nodes)

    def by_missing_node(self) -> bool:
        """Whether it is a service within its quota, and other queues hold more than their part of what is left."""
        books, ask = self._books, self._ask
        if not self._foreign or not is_in_quota(books, ask, self._charged):
            return False
        parts = sure_parts(books, ask.job, sum(ask.sizes))
        return (
            bool(parts)
            and not any(one.workload.serves for one in self._foreign)
            and self._reclaims([one for one in self._foreign if surely_shares_loss(books, one)], parts, books.nodes)
        )

    def by_stranded_gpus(self) -> bool:
        """Whether it is within its quota, and pods without GPUs are in its way, alone or beside borrowers."""
        books, ask = self._books, self._ask
        if not self._without_gpus or not is_in_quota(books, ask, self._charged):
            return False
        rest = Victims(books, ask, _without(self._staying, self._without_gpus), self._kept, is_sure=self._is_sure)
        return self._makes_room(self._without_gpus) or rest.by_priority_or_quota()

    @property
    def has_room_in_other_queues(self) -> bool:
        return bool(self._foreign) and self._makes_room(self._foreign)

    def by_share(self, parts: Parts) -> bool:
        """A share may be rounded either way. What other waiting jobs would gain is in doubt."""
        books, ask = self._books, self._ask
        least = {name: floor(one) for name, one in parts.least.items()}
        most = {name: ceil(one) for name, one in parts.most.items()}
        own, other = (least, most) if self._is_sure else (most, least)
        path, held = books.path(ask.job.queue), [one for one in self._charged if one not in parts.matched]
        if any(gpus(books.below(one, held, ask.account)) + sum(ask.sizes) > own[one.name] for one in path):
            return False
        bounds = {name: max(books.quota(one, ask.account), other[name]) for name, one in books.queues.items()}
        return self._reclaims(self._foreign, bounds, parts.nodes, sum(ask.sizes) if self._is_sure else inf)

    def _is_exposed(self, gang: Gang, *, has_budget: bool = True) -> bool:
        books, victim, pods = self._books, gang.workload, gang.running
        is_kept = may_be_safe(books, gang) if self._is_sure else is_safe(books, gang, self._ask.gang)
        if is_kept and not (self._ask.job.is_system and books.outranks(self._ask.job, victim)):
            return False
        if books.is_spared(victim.workload) and victim.workload in books.looping():
            return False
        is_young = books.now < max(one.bound_at for one in pods) + min_runtime(books, victim, self._ask.job)
        budget = victim.budget * has_budget
        if self._is_sure:
            return gang.is_whole and not (budget or is_young)
        running = sum(one.runs and one.gang.workload is victim for one in books.pods.values())
        least = 1 if _has_surplus(gang) else len(pods)
        return running - least >= budget and (not is_young or _has_surplus(gang) or not gang.is_whole)

    def _makes_room(self, victims: Container[Gang]) -> bool:
        return can_start(self._books, self._ask, _without(self._staying, victims), self._kept)

    def _reclaims(
        self, gangs: list[Gang], bounds: Mapping[str, float], nodes: Container[str], gain: float = inf
    ) -> bool:
        """Whether jobs would make room, whose queues are above their bounds on these nodes until the last one goes.

        Together, their branches must end less than `gain` below the bounds.
        """
        books, running = self._books, [one for one in self._staying if one.runs and one.node in nodes]
        account = self._ask.account
        excess = {one: gpus(books.below(one, running, account)) - bounds[name] for name, one in books.queues.items()}
        own = books.path(self._ask.job.queue)
        sides = {gang: [one for one in books.path(gang.workload.queue) if one not in own] for gang in gangs}
        above = [gang for gang, side in sides.items() if all(excess[one] > 0 for one in side)]
        if gain < inf:
            above = [one for one in above if not any(_may_pass_on(one, other) for other in self._preemptible)]
        if not above or not self._makes_room(above):
            return False

        def pays(queue: ev.QueueSet, victims: tuple[Gang, ...]) -> bool:
            lost = [one for one in victims if queue in sides[one]]
            return not lost or sum(gpus(one.running) for one in lost) - self._last_of(lost) < excess[queue]

        def fall(victims: tuple[Gang, ...]) -> float:
            branches = {queue for one in victims for queue in sides[one][-1:]}
            lost = {queue: sum(gpus(one.running) for one in victims if queue in sides[one]) for queue in branches}
            return sum(max(amount - excess[queue], 0) for queue, amount in lost.items())

        sets = (one for size in range(MOST_JOBS) for one in combinations(above, size + 1) if fall(one) < gain)
        return any(all(pays(queue, one) for queue in excess) and self._makes_room(one) for one in sets)

    def _last_of(self, victims: list[Gang]) -> float:
        """Return the GPUs that go last. A gang's surplus goes before its minimum."""
        if not self._is_sure:
            return max(gpus(one.running) for one in victims)
        return min(sum(sorted(pod.made.gpus for pod in one.running)[: sum(one.floor.values())]) for one in victims)


def _may_pass_on(victim: Gang, other: Gang) -> bool:
    """Whether the victim's replacement could preempt the other job, which is larger than one of its pods."""
    is_lower = other.workload.queue == victim.workload.queue and other.workload.priority < victim.workload.priority
    return is_lower and gpus(other.running) > min(one.made.gpus for one in victim.running)


def _has_surplus(gang: Gang) -> bool:
    return len(gang.running) > sum(gang.floor.values())


def _without(pods: list[Member], gangs: Container[Gang]) -> list[Member]:
    return [one for one in pods if not one.runs or one.gang not in gangs]
