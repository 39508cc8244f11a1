"""Which borrowed pods could leave for a job within its quota. A solver proposes sets, and plain rules check each."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from functools import cached_property
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.asks import min_runtime
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, has
from dra_histories.checker.promise.grants import Choice, Grants, core_of, pieces_of, running_gangs
from dra_histories.checker.promise.quotas import REMAINDER, Quotas, is_placeholder
from dra_histories.checker.promise.room import Room
from dra_histories.checker.promise.solver import Program

ROUNDING = 2.0
"""Objects have their times in whole seconds."""
RESTART_SECONDS = 1_800.0
MOST_PROPOSALS = 100
SLIVER = 0.01
"""Less than any share of a GPU. It turns "more than" into "at least"."""
Pods = tuple[Member, ...]


class Terms(NamedTuple):
    """With `keep_quotas` no pool may end below its own. At most `outages` services stop, and no `spared` pod goes.

    Without `keep_budgets`, no budget holds for a workload that may have borrowed GPUs.
    """

    keep_quotas: bool = False
    keep_budgets: bool = True
    outages: float = inf
    spared: Callable[[Member], bool] = lambda _: False


ANY = Terms()


class Borrowed:
    """A set may leave if nothing protects its pods, and each pool is above its quota until its last job goes.

    The integer program allows every such set that makes room, and where shares, volumes or exclusive racks matter
    also a few that do not. So each answer is checked, and ruled out if it fails.
    """

    def __init__(self, books: Books, quotas: Quotas, grants: Grants, room: Room, terms: Terms = ANY) -> None:
        self._books, self._quotas, self._grants, self._room, self._terms = books, quotas, grants, room, terms
        self._job = room.ask.job
        self._running = [one for one in books.pods.values() if one.runs and one not in room.leaving]
        self._own_pools = quotas.pools(self._job)

    def victims(self, *, is_least: bool = False) -> Pods | None:
        """Return pods that would make room, if there are some whichever replicas the quotas protect.

        With `is_least`, no others lose less work under the choice of replicas that costs the most.
        """
        if self._room.fits(()):
            return ()
        found: list[Pods] = []
        for choice in self._grants.generous(self._quotas):
            if not any(self._respects(choice, one) for one in found):
                if (more := self._search(choice, is_least=is_least)) is None:
                    return None
                found.append(more)
        return max(found, key=lambda one: lost_work(self._books, one))

    def would_do(self, choice: Choice, gone: Pods) -> bool:
        """Whether these pods may leave if the quotas protect that choice, and make room."""
        is_free = all(one in self._unprotected.get(one.gang, ()) for one in gone)
        return is_free and self._respects(choice, gone) and self._may_leave(gone) and self._room.fits(gone)

    def _search(self, choice: Choice, *, is_least: bool) -> Pods | None:
        program = Program()
        goes, whole = self._add_gangs(program, choice)
        if not self._room.fits(goes):
            return None
        self._room.demand(program, goes)
        self._add_services(program, goes, whole)
        self._add_numbers(program, choice, goes)
        for quotas in self._quotas.by_model:
            self._add_pools(program, quotas, goes, whole)
        costs = Counter[int]()
        for pod, variable in goes.items():
            costs[variable] += lost_work(self._books, [pod]) / 60 + SLIVER
        for _ in range(MOST_PROPOSALS):
            if (values := program.solve(costs, is_least=is_least)) is None:
                return None
            gone = tuple(pod for pod, variable in goes.items() if values[variable])
            if not self._room.fits(gone):
                # No part of this set makes room either, so the largest sets rule out the most.
                program.at_least(((one, 1) for one in costs if not values[one]), 1)
                costs = costs if is_least else Counter(dict.fromkeys(costs, -1))
            elif self.would_do(choice, gone):
                return gone
            else:
                program.at_least(((one, 1 - 2 * values[one]) for one in costs), 1 - sum(values[one] for one in costs))
        raise AssertionError(f"the integer program lacks a rule that matters for {self._room.ask.gang.name}")

    def _add_gangs(self, program: Program, choice: Choice) -> tuple[dict[Member, int], dict[Gang, int]]:
        """Return the variable that says whether each pod goes, and each gang: a surplus can, or else all of it."""
        goes: dict[Member, int] = {}
        whole: dict[Gang, int] = {}
        for gang, free in self._unprotected.items():
            pods, claims = gang.running, frozenset(one for one in choice if one.gang is gang)
            if len(free) == len(pods) and self._respects(claims, tuple(pods)):
                whole[gang] = program.variable()
                goes |= dict.fromkeys(pods, whole[gang])
            ends = [whole[gang]] if gang in whole else []
            parents = {one.made.parent for one in pods}
            surplus = {
                piece: program.variable()
                for piece in pieces_of(pods)
                if piece[0].made.pod not in parents and free.issuperset(piece) and len(piece) < len(pods)
                if has([one for one in pods if one not in piece], gang.floor) and self._respects(claims, piece)
            }
            for piece, variable in surplus.items():
                goes |= dict.fromkeys(piece, variable)
                program.at_most([(variable, -1), *((one, 1) for one in ends)], 0)
            for part, count in gang.floor.items() if surplus else ():
                own = [one for one in pods if one.made.part == part]
                lost = [(goes[one], 1) for one in own if one in goes]
                program.at_most([*lost, *((one, -count) for one in ends)], len(own) - count)
        return goes, whole

    def _add_services(self, program: Program, goes: dict[Member, int], whole: dict[Gang, int]) -> None:
        """Keep the budgets, and all services but those that may stop."""
        stops = []
        for job in dict.fromkeys(one.gang.workload for one in goes):
            pods = [one for one in self._running if one.gang.workload is job] if job.budget or job.serves else []
            ready = [one for one in pods if one.is_ready]
            if self._budget(job):
                counted = ready if len(ready) >= job.budget else pods
                program.at_most(((goes[one], 1) for one in counted if one in goes), max(len(ready) - job.budget, 0))
            if job.serves and (gangs := _serving(ready)):
                stops.append(program.variable())
                for variables in ([whole.get(one) for one in gangs], [goes.get(one) for one in ready if one.made.gpus]):
                    if variables and None not in variables:
                        program.at_most([*((one, 1) for one in variables), (stops[-1], -1)], len(variables) - 1)
        program.at_most(((one, 1) for one in stops), self._terms.outages)

    def _budget(self, job: ev.Submitted) -> int:
        """Return how many pods have to stay. An overrun or a placeholder could go without being borrowed."""
        if self._terms.keep_budgets or not job.budget:
            return job.budget
        pods = [one for one in self._running if one.gang.workload is job]
        return job.budget if any(self._is_unwanted(one) or not gpus(one.gang.running) for one in pods) else 0

    def _add_numbers(self, program: Program, choice: Choice, goes: dict[Member, int]) -> None:
        """Keep enough equal replicas wherever a safe one goes."""
        for claim in (one for one in choice if one.equals):
            lost = []
            for replica in claim.equals:
                lost.append((program.variable(), 1))
                for pod in replica & goes.keys():
                    program.at_most([(goes[pod], 1), (lost[-1][0], -1)], 0)
            for pod in (one for one in claim.pods & goes.keys() if not self._is_unwanted(one)):
                program.at_most([*lost, (goes[pod], claim.number)], len(claim.equals))

    def _add_pools(self, program: Program, quotas: Quotas, goes: dict[Member, int], whole: dict[Gang, int]) -> None:
        """Let each pool lose what it has above its quota, and unless that is kept, one indivisible job more."""
        by_pool: dict[str, list[Member]] = {}
        for pod in (one for one in goes if quotas.counts(one)):
            for pool in (one for one in quotas.pools(pod.gang.workload) if one not in self._own_pools):
                by_pool.setdefault(pool, []).append(pod)
        for pool, pods in by_pool.items():
            counted, wanted = self._counted(pods), [one for one in pods if not self._is_unwanted(one)]
            above = quotas.used(pool, self._counted(self._running)) - quotas.most[pool]
            terms = [(goes[one], one.made.gpus) for one in counted]
            if above < 0 or len(wanted) < len(pods):
                # A pool that loses nothing but overruns may end below its quota.
                untouched = program.variable()
                program.at_most([*((goes[one], 1) for one in wanted), (untouched, len(wanted))], len(wanted))
                terms.append((untouched, min(above - gpus(counted), 0)))
            if not self._terms.keep_quotas:
                lasts = {(program.variable(), size): its for size, its in self._parts(wanted, goes, whole).items()}
                for (last, size), variables in lasts.items():
                    program.at_least([(last, -1), *((one, 1) for one in variables)], 0)
                    terms.append((last, SLIVER - size))
                program.at_most(((last, 1) for last, _ in lasts), 1)
            program.at_most(terms, above)

    def _parts(self, pods: list[Member], goes: dict[Member, int], whole: dict[Gang, int]) -> dict[float, list[int]]:
        """Return the variables of the indivisible parts of these pods, by their GPUs."""
        found: dict[float, list[int]] = {}
        for piece in pieces_of(pods):
            found.setdefault(gpus(piece), []).append(goes[piece[0]])
        for gang in dict.fromkeys(one.gang for one in pods if one.gang in whole):
            found.setdefault(self._last_to_go(gang, gang.running), []).append(whole[gang])
        return found

    @cached_property
    def _unprotected(self) -> dict[Gang, set[Member]]:
        """The pods of each gang that nothing keeps but a quota or a budget."""
        gangs = (one for one in running_gangs(self._books) if one is not self._room.ask.gang and self._is_open(one))
        found = {gang: {one for one in gang.running if self._may_go(one)} for gang in gangs}
        return {gang: pods for gang, pods in found.items() if pods}

    def _is_open(self, gang: Gang) -> bool:
        """Whether it is ours to evict, and has had its minimum runtime."""
        job, pods = gang.workload, gang.running
        is_old = self._books.now >= max(one.bound_at for one in pods) + min_runtime(self._books, job, self._job)
        return bool(self._quotas.pools(job)) and is_old and not any(one in self._room.leaving for one in pods)

    def _may_go(self, pod: Member) -> bool:
        return not self._terms.spared(pod) and (self._is_unwanted(pod) or self._may_borrow(pod))

    def _respects(self, choice: Choice, gone: Pods) -> bool:
        gangs = {one.gang for one in gone if not self._is_unwanted(one)}
        return not any(one.is_broken_by(gone) for one in choice if one.gang in gangs)

    def _is_unwanted(self, pod: Member) -> bool:
        """Whether it goes whatever its queue holds."""
        return is_placeholder(pod.gang.workload) or self._books.now >= overrun_at(self._books, pod)

    def _may_leave(self, gone: Pods) -> bool:
        wanted = [one for one in gone if not self._is_unwanted(one)]
        left = [one for one in self._running if one not in gone]
        for gang in {one.gang for one in gone}:
            if (rest := [one for one in left if one.gang is gang]) and not has(rest, gang.floor):
                return False
            if sum(one.is_ready for one in left if one.gang.workload is gang.workload) < self._budget(gang.workload):
                return False
        return len(stopped(self._running, gone)) <= self._terms.outages and all(
            self._can_spare(quotas, pool, wanted, left)
            for quotas in self._quotas.by_model
            for pool in {pool for one in wanted if quotas.counts(one) for pool in quotas.pools(one.gang.workload)}
            if pool not in self._own_pools
        )

    def _may_borrow(self, pod: Member) -> bool:
        job = pod.gang.workload
        pool = self._quotas.pools(job)[0]
        if pool == self._own_pools[0] or self._grants.is_fixed(job):
            return False
        if pod.made.gpus or not self._books.has_only_cpus(job):
            return bool(gpus(pod.gang.running)) and not self._is_of_other_model(pod.gang)
        # No queue here has a quota of CPUs but `default-queue`, as it is shipped.
        return pool != REMAINDER and job.priority < NON_PREEMPTIBLE and not job.is_semi

    def _is_of_other_model(self, gang: Gang) -> bool:
        """Whether it fills a department's limit with other models, which a team that borrows in sum does not get."""
        if not any(self._books.below(one, gang.running) for one in self._room.full_departments):
            return False
        ask, queue, by_model = self._room.ask, self._job.queue, self._quotas.by_model
        usable = {model for model, left in ask.most if left > 0}
        pools = [one for one in self._quotas.pools(gang.workload) if one not in self._own_pools]
        used = (its for its in by_model if its.model in usable and any(map(its.counts, gang.running)))
        if not usable or any(its.used(pool, self._running) > its.most[pool] for its in used for pool in pools):
            return False
        return sum(ask.sizes) > sum(its.most[queue] - its.used(queue, self._running) for its in by_model)

    def _counted(self, pods: list[Member]) -> list[Member]:
        """A pod that starts at this moment may have been placed after the decision that is compared."""
        return [one for one in pods if not self._terms.keep_quotas or one.bound_at < self._books.now]

    def _can_spare(self, quotas: Quotas, pool: str, wanted: list[Member], left: list[Member]) -> bool:
        after = quotas.used(pool, self._counted(left))
        if after >= quotas.most[pool]:
            return True
        lost = {one.gang for one in wanted if pool in quotas.pools(one.gang.workload) and quotas.counts(one)}
        last = max(self._last_to_go(gang, [one for one in wanted if one.gang is gang]) for gang in lost)
        return not self._terms.keep_quotas and after + last > quotas.most[pool]

    def _last_to_go(self, gang: Gang, gone: list[Member]) -> float:
        """Return the GPUs of the largest indivisible part of these pods."""
        core = core_of(gone, gang.floor) if len(gone) == len(gang.running) else []
        return gpus(core) if core else max(map(gpus, pieces_of(gone)))


def names(pods: Iterable[Member]) -> str:
    """Return the pods' names, and for a whole gang of several its own."""
    pods = list(pods)
    whole = {one.gang for one in pods if one.gang.running[2:] and {*one.gang.running} <= {*pods}}
    return " ".join(dict.fromkeys(f"{one.gang.name}-*" if one.gang in whole else one.made.pod for one in pods))


def lost_work(books: Books, pods: Iterable[Member]) -> float:
    """Return the GPU-seconds that these pods have run, and take to start again. A placeholder does no work."""
    working = (one for one in pods if not is_placeholder(one.gang.workload))
    return sum(one.made.gpus * (one.worked(books.now) + RESTART_SECONDS) for one in working)


def stopped(running: Collection[Member], gone: Collection[Member]) -> list[ev.Submitted]:
    """Return the services that have a ready replica, and none once these pods are gone. A head alone is none."""
    jobs = dict.fromkeys(one.gang.workload for one in gone if one.gang.workload.serves)
    ready = {job: [one for one in running if one.gang.workload is job and one.is_ready] for job in jobs}
    left = {job: [one for one in pods if one not in gone] for job, pods in ready.items() if _serving(pods)}
    return [job for job, pods in left.items() if not _serving(pods) or (gpus(ready[job]) and not gpus(pods))]


def broken_budgets(running: Collection[Member], gone: Collection[Member]) -> list[ev.Submitted]:
    """Return the workloads that lose one of these pods, and keep fewer than their budget demands."""
    jobs = dict.fromkeys(one.gang.workload for one in gone if one.gang.workload.budget and one.is_ready)
    return [job for job in jobs if sum(one.gang.workload is job for one in running if one not in gone) < job.budget]


def _serving(ready: list[Member]) -> list[Gang]:
    gangs = dict.fromkeys(one.gang for one in ready)
    return [gang for gang in gangs if has([one for one in ready if one.gang is gang], gang.floor)]


def overrun_at(books: Books, pod: Member) -> float:
    """Return from when on the pod is surely over its queue's maximum run time or idle time."""
    job = pod.gang.workload
    if (limit := books.max_idle_time(job)) == inf:
        return _outrun_at(books, pod)
    run = [one for one in books.pods.values() if one.runs and one.gang.workload is job]
    # A proof that will lapse may do so before anybody has the room.
    since = books.idle_since(run) if all(one.idle[1] == inf for one in run) else inf
    return min(since + limit + ROUNDING, _outrun_at(books, pod))


def _outrun_at(books: Books, pod: Member) -> float:
    """An edit may leave the pod its old terms."""
    job = pod.gang.workload
    if (limit := books.max_run_time(job)) == inf or any(one.name in books.limited_at for one in books.path(job.queue)):
        return inf
    return max(one.bound_at for one in pod.gang.running or [pod]) + limit + ROUNDING
