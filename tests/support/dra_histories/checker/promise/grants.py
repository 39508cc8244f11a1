"""Which running pods a quota protects.

Where a quota is too small for all that ask for its protection, the promise leaves a choice. So every choice is tried:
a job is owed a start only if each leaves it victims, and an eviction is wrongful only if none allows it.

Of a service's equal replicas only a number is safe. So a choice also leaves a job those victims after which as many
ready ones stay, unless another workload waits for the same quota and could get it in their place.
"""

from collections.abc import Collection, Iterator
from itertools import combinations, product
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, has
from dra_histories.checker.promise.quotas import Quotas, has_models, is_placeholder


class Claim(NamedTuple):
    """A service's replica, which is these `pods`; or without pods, so many members of a semi-preemptible gang.

    A replica may go while `number` of its `equals` stay.
    """

    gang: Gang
    gpus: float
    pods: frozenset[Member] = frozenset()
    members: tuple[tuple[str, int], ...] = ()
    equals: frozenset[frozenset[Member]] = frozenset()
    number: int = 1

    def is_broken_by(self, gone: Collection[Member]) -> bool:
        if self.pods:
            return not self.pods.isdisjoint(gone) and sum(one.isdisjoint(gone) for one in self.equals) < self.number
        left, minimum = [one for one in self.gang.running if one not in gone], dict(self.members)
        has_lost = len(left) < len(self.gang.running)
        return has_lost and (not has(left, minimum) or gpus(core_of(left, minimum)) > self.gpus)


Choice = frozenset[Claim]


def core_of(pods: list[Member], minimum: dict[str, int]) -> list[Member]:
    """Return the smallest of the pods that make up the minimum. A driver comes before its children."""
    ordered = sorted(pods, key=lambda one: (bool(one.made.parent), one.made.gpus))
    return [pod for part, count in minimum.items() for pod in [one for one in ordered if one.made.part == part][:count]]


def pieces_of(pods: list[Member]) -> list[tuple[Member, ...]]:
    """Return the pods as they can leave: one by one, or with the other hosts of their replica."""
    found: dict[str, list[Member]] = {}
    for pod in pods:
        found.setdefault(pod.made.replica or pod.made.pod, []).append(pod)
    return [tuple(one) for one in found.values()]


def asks_to_be_safe(job: ev.Submitted) -> bool:
    """Whether it is a service that has not asked to be preemptible."""
    return job.serves and (job.is_semi or not job.names_priority or job.priority >= NON_PREEMPTIBLE)


class Grants:
    """Remembers what was within its quota at some time."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._granted: set[Claim] = set()
        self._fixed: set[Claim] = set()
        """The replicas that were non-preemptible in their user's words before a rollout. No lowered quota ends that."""

    def update(self, quotas: Quotas) -> None:
        gangs = running_gangs(self._books)
        for pool, claims in self._claims(quotas).items():
            kept = self._taken(quotas, pool) + quotas.held(pool) + self._promised_first(quotas, pool, claims)
            if kept + sum(one.gpus for one in claims) <= quotas.most[pool]:
                self._granted.update(claims)
            # What is non-preemptible in its user's words takes the quota from a replica.
            # A lowered quota alone takes nothing from one that is non-preemptible by default.
            room = quotas.most[pool] - (taken := self._taken(quotas, pool))
            beyond = (one for one in claims if one.pods and one.gpus > room)
            self._granted -= {one for one in beyond if taken or not _has_firm_priority(one.gang.workload)}
        # A rollout starts from what its service had.
        fixed = (one for one in gangs if one.workload.serves and self.is_fixed(one.workload))
        self._fixed = {one for one in self._fixed if one.gang in gangs}.union(*map(_replicas, fixed))
        self._granted = {one for one in self._granted if one.gang in gangs} | self._fixed

    def is_fixed(self, job: ev.Submitted) -> bool:
        """Whether none of its pods ever borrows: it is not ours to evict, or is non-preemptible in its user's words."""
        if job.is_system or job.is_kueues or job.is_rivals:
            return True
        may_surge = job.serves and job.workload in self._books.rollouts
        return _has_firm_priority(job) and job.names_priority and not (job.is_semi or may_surge)

    def generous(self, quotas: Quotas) -> Iterator[Choice]:
        """Yield the ways to protect as much as a user could expect."""
        per_pool = []
        for pool, claims in (by_pool := self._claims(quotas)).items():
            choices = self._choices(claims, quotas.most[pool] - self._taken(quotas, pool))
            granted = frozenset(one for one in claims if one in self._granted)
            if not any(granted <= one for one in choices):
                # Above a lowered quota no other member could take over a grant, so the members that have it stay.
                choices = [*choices, granted, granted | {_as_bound(one) for one in granted if not one.pods}]
            top = quotas.pools(claims[0].gang.workload)[-1:] if claims else ()
            related = [one for its in by_pool.values() for one in its if quotas.pools(one.gang.workload)[-1:] == top]
            per_pool.append([self._as_numbers(one, related) for one in choices])
        without_gpus: dict[ev.Submitted, list[Choice]] = {}
        for gang in running_gangs(self._books):
            if asks_to_be_safe(gang.workload) and self._books.has_only_cpus(gang.workload):
                without_gpus.setdefault(gang.workload, []).append(frozenset(_replicas(gang)[:1]))
        # A service without GPUs keeps one replica, which may be any.
        per_pool += without_gpus.values()
        also = self._raised(quotas)
        return (frozenset(also).union(*parts) for parts in product(*per_pool))

    def grudging(self, quotas: Quotas, pool: str) -> list[Choice]:
        """Return the ways to protect the least that the pool's users can demand."""
        books = self._books
        coming = [one for one in books.pods.values() if not one.runs and (one.node or one.is_nominated)]
        coming = [one for one in coming if self.is_fixed(one.gang.workload) or _may_claim(one.gang.workload)]
        room = quotas.least[pool] - self._taken(quotas, pool) - quotas.held(pool)
        # A replica that is coming may get quota, or borrow.
        fixed = [one for one in coming if self.is_fixed(one.gang.workload)]
        rooms = dict.fromkeys(room - quotas.used(pool, one) for one in (coming, fixed))
        # So may one whose places are held.
        rooms[room + quotas.held(pool) - quotas.used(pool, fixed)] = None
        # Members that were bound under a raised minimum may have been granted it.
        rooms |= dict.fromkeys(one - self._raised_by(quotas, pool) for one in rooms)
        claims = self._claims(quotas).get(pool, [])
        found = [choice for one in rooms for choice in self._choices(claims, one)]
        found = [one for one in found if not self._prefers_unready(one, claims)] or found
        # A minimum that was granted may keep its quota although that has been lowered.
        if kept := frozenset(one for one in claims if not one.pods and one in self._granted):
            rest, used = [one for one in claims if one not in kept], sum(one.gpus for one in kept)
            found += [kept | choice for one in rooms if used > one for choice in self._choices(rest, 0)]
        return found

    def _as_numbers(self, choice: Choice, related: list[Claim]) -> Choice:
        """Return the choice with replicas that equal ones may replace. The `related` claims share a quota with it."""
        found = set(choice)
        for job in {one.gang.workload for one in choice}:
            own, others = (
                [one for one in choice if one.gang.workload is job],
                [one for one in related if one not in choice],
            )
            # Any replica of a service comes before the second one of another.
            has_rivals = own[1:] and (any(one.gang.workload is not job for one in others) or self._any_raised(related))
            if not has_rivals and (equals := self._equals(job, related)):
                ready = frozenset(one.pods for one in equals if all(map(self._is_sound, one.pods)))
                found.difference_update(own)
                found.update(one._replace(equals=ready, number=len(own)) for one in own)
        return frozenset(found)

    def _any_raised(self, claims: list[Claim]) -> bool:
        """Whether members of a semi-preemptible gang may be waiting for quota. They come before any replica."""
        return any(not one.pods and one.gang.floor != one.gang.needs.minimum for one in claims)

    def _equals(self, job: ev.Submitted, claims: list[Claim]) -> list[Claim]:
        """Return the replicas of a service that may borrow, if they are all alike and none has to go first."""
        books, own = self._books, [one for one in claims if one.gang.workload is job]
        if not job.serves or job.is_ordered or (_has_firm_priority(job) and not job.is_semi):
            return []
        pods = [pod for one in own for pod in one.pods]
        models = {books.nodes[one.node].model for one in pods if one.node in books.nodes} if has_models(books) else ()
        is_alike = len({one.gpus for one in own}) == len({one.made.revision for one in pods}) == 1 and len(models) <= 1
        return own if is_alike else []

    def _is_sound(self, pod: Member) -> bool:
        node = self._books.nodes.get(pod.node)
        return pod.is_ready and node is not None and not node.is_cordoned and not self._books.is_faulty(pod)

    def _prefers_unready(self, choice: Choice, claims: list[Claim]) -> bool:
        """Whether it protects a replica of which no pod is ready, and not an equal one that is."""
        unready = {one.gang.workload for one in choice if one.pods and not any(pod.is_ready for pod in one.pods)}
        left_out = (one for job in unready for one in self._equals(job, claims) if one not in choice)
        return any(all(pod.is_ready for pod in one.gang.running) for one in left_out)

    def _raised(self, quotas: Quotas) -> list[Claim]:
        """Return the raised minimums that the quota has covered, and that may have been granted anew."""
        gangs = (one for one in running_gangs(self._books) if one.workload.is_semi and not one.workload.serves)
        raised = (_minimum_of(one, dict(one.needs.minimum)) for one in gangs if one.floor != one.needs.minimum)
        return [one for one in raised if self._covers(quotas, one)]

    def _raised_by(self, quotas: Quotas, pool: str) -> float:
        """Return the GPUs that such minimums have added in members that were bound later than the others."""
        found = 0.0
        for one in (one for one in self._raised(quotas) if quotas.pools(one.gang.workload)[0] == pool):
            first = min(pod.bound_at for pod in one.gang.running)
            later = gpus(pod for pod in one.gang.running if pod.bound_at > first)
            found += min(later, one.gpus - _minimum_of(one.gang, one.gang.floor).gpus)
        return found

    def _covers(self, quotas: Quotas, raised: Claim) -> bool:
        return all(raised.gpus <= quotas.most[one] for one in quotas.pools(raised.gang.workload))

    def _choices(self, claims: list[Claim], room: float) -> list[Choice]:
        """Return the largest sets that fit. If they can, they keep something of each workload that had a grant."""
        room = max(room, 0)
        if sum(one.gpus for one in claims) <= room:
            return [frozenset(claims)]
        found = []
        for chosen in (one for size in range(len(claims)) for one in combinations(claims, size)):
            left = room - sum(one.gpus for one in chosen)
            if left >= 0 and all(one.gpus > left for one in claims if one not in chosen):
                found.append(frozenset(chosen))
        first = {one.gang.workload for one in claims if one in self._granted}
        # What is non-preemptible in its user's words may keep all that it had before its rollout.
        named = (one for one in claims if one.gang.workload.names_priority and _has_firm_priority(one.gang.workload))
        firm = self._granted.intersection(named)
        return [one for one in found if first <= {its.gang.workload for its in one} or (firm and firm <= one)] or found

    def _taken(self, quotas: Quotas, pool: str) -> float:
        pods = self._books.pods.values()
        return quotas.used(pool, (one for one in pods if one.runs and self.is_fixed(one.gang.workload)))

    def _promised_first(self, quotas: Quotas, pool: str, claims: list[Claim]) -> float:
        """Return the quota of nominees that had their places before the last of these replicas started."""
        last = max((pod.bound_at for one in claims for pod in one.pods), default=None)
        waiting = () if last is None else (one for one in self._books.promised if one.nomination[0] < last)
        return quotas.used(pool, [one for one in waiting if _may_claim(one.gang.workload)])

    def _claims(self, quotas: Quotas) -> dict[str, list[Claim]]:
        found: dict[str, list[Claim]] = {}
        for gang in running_gangs(self._books):
            job = gang.workload
            if _may_claim(job) and not self.is_fixed(job):
                claims = [_minimum_of(gang, gang.floor)] if job.is_semi and not job.serves else _replicas(gang)
                found.setdefault(quotas.pools(job)[0], []).extend(one for one in claims if one.gpus)
        return found


def running_gangs(books: Books) -> list[Gang]:
    return list(dict.fromkeys(one.gang for one in books.pods.values() if one.runs))


def _may_claim(job: ev.Submitted) -> bool:
    return not is_placeholder(job) and (job.is_semi or asks_to_be_safe(job) or _has_firm_priority(job))


def _has_firm_priority(job: ev.Submitted) -> bool:
    """A guest borrows at any priority."""
    return job.priority >= NON_PREEMPTIBLE and not job.is_guest


def _minimum_of(gang: Gang, minimum: dict[str, int]) -> Claim:
    return Claim(gang, gpus(core_of(gang.running, minimum)), members=tuple(minimum.items()))


def _as_bound(claim: Claim) -> Claim:
    """Return a claim on a number of members as one on those that were bound first."""
    first = sorted(claim.gang.running, key=lambda one: one.bound_at)
    pods = (pod for part, count in claim.members for pod in [one for one in first if one.made.part == part][:count])
    return Claim(claim.gang, claim.gpus, frozenset(pods))


def _replicas(gang: Gang) -> list[Claim]:
    core = core_of(gang.running, gang.floor)
    parts = [core, *pieces_of([one for one in gang.running if one not in core])]
    return [Claim(gang, gpus(one), frozenset(one)) for one in parts if one]
