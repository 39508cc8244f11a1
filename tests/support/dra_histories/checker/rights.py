"""Judges the evictions of one moment, against the cluster as it was before them."""

from collections import Counter
from collections.abc import Callable, Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus, halves, has
from dra_histories.checker.causes import Causes, charged_before_last
from dra_histories.checker.launches import LAUNCH_SECONDS
from dra_histories.checker.outages import outages
from dra_histories.checker.reclaim_delays import must_spare
from dra_histories.checker.rivals import collisions
from dra_histories.checker.room import packs, serves
from dra_histories.checker.run_limits import idleness_faults, overrun_faults, return_faults
from dra_histories.checker.services import is_safe, is_safe_in_quota, may_cede, may_surge
from dra_histories.checker.shortage import least_kept

UNASKED = frozenset({ev.FAULTY, ev.COLLISION, ev.NODE_DRAINED})
"""The causes that lie in a pod's node or device."""
GRACE_SECONDS = 60.0
DELAY_SECONDS = 3600.0
"""So long after its grace period a gang may await its victims."""
ROUNDING = 1.0
"""Objects have their times in whole seconds."""


InWay = Callable[[str, str], bool]
"""Whether the first pod has something that the second lacks, and that the books do not know."""


def never_in_way(_victim: str, _preemptor: str) -> bool:
    return False


class Evictions:
    """`disturbed_at` is the last time that something came from outside, or was evicted."""

    def __init__(
        self, books: Books, evicted: list[ev.Evicted], disturbed_at: float, is_in_way: InWay = never_in_way
    ) -> None:
        self._books, self._disturbed_at, self._is_in_way = books, disturbed_at, is_in_way
        self._victims = {books.pods[one.pod]: one for one in evicted if one.reason not in UNASKED}
        self._evicted = evicted
        self._giving_way = [one.pod for one in evicted if one.reason == ev.COLLISION]
        self._faulty = [books.pods[one.pod] for one in evicted if one.reason == ev.FAULTY]

    def faults(self) -> Iterator[tuple[str, str]]:
        """Yield the invariants that are broken, each with a sentence."""
        yield from outages(self._books, self._victims)
        yield from Causes(self._books, self._evicted).faults()
        for pod in (one for one in self._faulty if one.gang.workload.is_guest or not self._books.is_faulty(one)):
            why = "it is a guest" if pod.gang.workload.is_guest else "its GPUs have none"
            yield "right", f"{pod.made.pod} is evicted for a fault, though {why}"
        contested = {one.node for one in self._books.colliding}
        for name in self._giving_way:
            pod = self._books.pods[name]
            # A device plugin's GPUs have no names, so any pod may go that has not started.
            is_alike = not pod.devices and pod.node in contested and self._books.now <= pod.bound_at + ROUNDING
            has_rival = [*collisions(self._books, pod, None if pod.devices else self._books.nodes[pod.node].gpus)]
            if pod not in self._books.colliding and not is_alike and not has_rival:
                yield "right", f"{name} gives way, though it has started or collides with nobody"
        for pod, eviction in self._victims.items():
            by = self._books.known.get(eviction.preemptor)
            if pod.gang.workload.is_kueues or (by and by.gang.workload.is_kueues and pod.gang.workload.priority >= 0):
                yield "right", f"{eviction.pod} is evicted ({eviction.reason}), though that is for Kueue to decide"
            found = self._stale(pod) if eviction.reason == ev.STALE else self._for_job(pod, eviction)
            found = self._drained(pod) if eviction.reason == ev.DRAINED else found
            yield from ((invariant, f"{eviction.pod} is evicted ({eviction.reason}) {why}") for invariant, why in found)
        for gang in dict.fromkeys(pod.gang for pod in self._victims):
            left = self._left(gang)
            if (left and gang.is_whole and not has(left, gang.floor)) or {*halves(left)} - {*halves(gang.running)}:
                yield "part", f"the evictions leave a part of {gang.name} running"
        # No budget covers a pod that has not started.
        started = (one for one in (*self._victims, *self._faulty) if one not in self._books.colliding)
        for workload in dict.fromkeys(pod.gang.workload for pod in started):
            pods = [one for one in self._books.pods.values() if one.runs and one.gang.workload == workload]
            gone = [one for one in (*self._victims, *self._faulty) if one.gang.workload == workload]
            if len({*pods} - {*gone}) < workload.budget and (why := max(map(self.why_budget_holds, gone))):
                yield "right", f"the evictions break the budget of {workload.workload}, though {why}"

    def why_budget_holds(self, pod: Member) -> str:
        """Return why the victim may not go against a budget; empty if it has borrowed GPUs from a job within quota."""
        books, victim, eviction = self._books, pod.gang.workload, self._victims.get(pod)
        if not (eviction and eviction.reason != ev.MOVED and (by := books.known.get(eviction.preemptor))):
            return f"{pod.made.pod} is not reclaimed"
        job = by.gang.workload
        if job.is_system or job.is_kueues or job.is_guest or job.queue == victim.queue or not books.queues:
            return f"{pod.made.pod} is only preempted"
        if not (gpus(pod.gang.members) and gpus(by.gang.members)):
            return "no GPUs change hands"
        if job.queue in books.queues and not self._may_be_in_quota(by):
            return f"{by.made.pod} is above its quota"
        if victim.queue in books.queues and not self._may_have_borrowed(pod, by):
            return f"{pod.made.pod} is within its quota"
        return ""

    def _may_be_in_quota(self, by: Member) -> bool:
        books, gang, job = self._books, by.gang, by.gang.workload
        # A pod that starts at this moment may have borrowed after the decision.
        older = (one for one in books.pods.values() if one.runs and one.bound_at < books.now)
        staying = [one for one in older if one.gang.workload.priority >= 0]
        lacking = sum(gang.needs.minimum.values()) - len(gang.running)
        asked = max(by.made.gpus, lacking * min((one.made.gpus for one in gang.members), default=0))
        queue = books.queues[job.queue]
        accounts = books.accounts(job.model)
        left = (books.quota(queue, one) - gpus(books.below(queue, staying, one)) for one in accounts)
        return queue.quota == ev.UNLIMITED or asked <= sum(max(one, 0) for one in left)

    def _may_have_borrowed(self, pod: Member, by: Member) -> bool:
        books, queue = self._books, _side(self._books, pod.gang.workload, by.gang.workload)[0]
        placed = {*(one for one in books.pods.values() if one.runs or one.is_nominated), *books.displaced_by(by.gang)}
        held = books.held_for_later(queue) + books.held_for_lost(queue)
        return queue.quota == ev.UNLIMITED or any(
            gpus(books.below(queue, placed, one)) + held > books.quota(queue, one)
            for one in books.accounts_of(pod.gang.running)
        )

    def _left(self, gang: Gang) -> list[Member]:
        return [one for one in gang.running if one not in self._victims]

    def _drained(self, pod: Member) -> Iterator[tuple[str, str]]:
        if self._books.stop_policy(pod.gang) != ev.DRAIN:
            yield "right", "though its queue is not drained"

    def _stale(self, pod: Member) -> Iterator[tuple[str, str]]:
        gang, now = pod.gang, self._books.now
        since = gang.lost_at
        if gang.reached is None:
            # A leader whose group has lost its room must go, too.
            began = min(one.bound_at for one in gang.running)
            since = began if self._disturbed_at >= began else since
            # So must one whose later pods have got no nodes.
            since = min(since, began + LAUNCH_SECONDS) if gang.needs.later else since
        if gang.workload.is_never_stale:
            yield "right", "though its gang is never stale"
        elif has(gang.running, gang.needs.minimum) and pod not in halves(gang.running):
            yield "right", "though its gang has its minimum"
        elif since == inf:
            yield "right", "though its gang has lost no member"
        elif now + ROUNDING < since + GRACE_SECONDS:
            yield "right", "within the grace period of its gang"
        elif now < gang.waits_until:
            yield "right", "while its owner backs off"

    def _for_job(self, pod: Member, eviction: ev.Evicted) -> Iterator[tuple[str, str]]:  # noqa: C901, PLR0912  one case a right
        books, victim = self._books, pod.gang.workload
        if (preemptor := books.known.get(eviction.preemptor)) is None:
            yield "right", "for nobody"
            return
        job = preemptor.gang.workload
        yield from return_faults(books, preemptor)
        if preemptor.node and not preemptor.gang.is_in_part:
            yield "right", f"for the replacement of {eviction.preemptor}, whose gang needs none"
        if books.yielded.get(preemptor.gang, inf) < preemptor.created_at:
            yield "right", f"for {eviction.preemptor}, which was itself evicted for an overrun"
        may_move = eviction.reason == ev.MOVED and is_safe_in_quota(books, victim) and not victim.is_semi
        is_exempt = job.is_system or may_move
        if preemptor.gang is pod.gang:
            yield "right", "for its own gang"
        elif eviction.reason == ev.OVERRUN:
            yield from overrun_faults(books, pod, preemptor)
        elif eviction.reason == ev.IDLE:
            yield from idleness_faults(books, pod, preemptor)
        elif victim.is_guest or job.is_guest:
            yield from self._with_guest(eviction, job, victim)
        elif not is_exempt and is_safe(books, pod.gang, preemptor.gang) and not self._is_marked_surplus(pod):
            yield "right", "though it is not preemptible"
        elif eviction.reason == ev.MOVED:
            if victim.priority > job.priority:
                yield "right", f"for {eviction.preemptor}, whose priority is lower"
        elif job.is_system or job.is_kueues or job.queue == victim.queue or min(job.priority, victim.priority) < 0:
            if not _may_preempt(books, job, victim):
                yield "right", f"for {eviction.preemptor}, whose priority is not higher"
        else:
            yield from self._reclaimed(pod, preemptor)
        yield from self._against_terms(pod, job, is_move=eviction.reason == ev.MOVED)

    def _against_terms(self, pod: Member, job: ev.Submitted, *, is_move: bool) -> Iterator[tuple[str, str]]:
        books, victim = self._books, pod.gang.workload
        if is_move and victim.is_pinned:
            yield "right", "though it is not safe to disrupt"
        if is_move and (move_after := _move_after(books, victim)) is not None:
            if books.now + ROUNDING < pod.bound_at + move_after:
                yield "right", "within the consolidationMinRuntime of its queue"
        elif not job.is_system and self._is_too_young(pod.gang, job):
            yield "right", "within the min-runtime of its queue"

    def _with_guest(self, eviction: ev.Evicted, job: ev.Submitted, victim: ev.Submitted) -> Iterator[tuple[str, str]]:
        """The promise says which jobs may reclaim from guests, and how much."""
        may_reclaim = job.queue in self._books.queues and self._books.is_preemptible(victim)
        if eviction.reason == ev.MOVED or not (self._books.outranks(job, victim) or may_reclaim):
            yield "right", f"for {eviction.preemptor}, though guests only preempt, and are never moved"

    def _is_marked_surplus(self, pod: Member) -> bool:
        gang = pod.gang
        return (
            gang.workload.is_semi
            and not self._books.is_preemptible(gang.workload)
            and has(self._left(gang), gang.floor)
        )

    def _reclaimed(self, pod: Member, preemptor: Member) -> Iterator[tuple[str, str]]:
        books, victim, job = self._books, pod.gang.workload, preemptor.gang.workload
        if books.has_only_cpus(job):
            yield "right", f"for {preemptor.made.pod}, which asks for no GPUs"
        if books.has_only_cpus(victim):
            if not job.cpus and not self._is_in_way(pod.made.pod, preemptor.made.pod):
                yield "right", f"for {preemptor.made.pod}, which lacks no CPUs"
        else:
            accounts = books.accounts_of([one for one in pod.gang.running if one in self._victims])
            for queue in dict.fromkeys([_side(books, victim, job)[0], books.queues[victim.queue]]):
                if not any(self._is_above_quota(queue, one, preemptor, victim) for one in accounts):
                    yield "quota", f"for {preemptor.made.pod}, though queue {queue.name} is within its quota"
        own = (one for one, by in self._victims.items() if by.preemptor == preemptor.made.pod)
        if must_spare(books, preemptor.gang, filter(self._is_reclaimed, own)):
            yield "right", f"for {preemptor.made.pod}, which gains far less and has not waited for free room"
        for queue in books.path(preemptor.gang.workload.queue):
            if books.used(queue) - gpus(books.below(queue, self._victims)) + preemptor.made.gpus > queue.limit:
                yield "right", f"for {preemptor.made.pod}, which is over the limit of queue {queue.name}"

    def _is_above_quota(self, queue: ev.QueueSet, account: str, preemptor: Member, victim: ev.Submitted) -> bool:
        """Whether it is so until the last victim goes. Only that may take its queue below the quota."""
        books, lost = self._books, Counter[Gang]()
        for one in books.below(queue, self._victims, account):
            if account in books.accounts_of([one]):
                lost[one.gang] += one.made.gpus * self._is_reclaimed(one)
        kept = least_kept(books, queue, account, preemptor.gang.workload, self._victims)
        kept = books.quota(queue, account) if victim.serves else kept
        return charged_before_last(books, queue, account, preemptor.gang, lost) > kept

    def _is_reclaimed(self, pod: Member) -> bool:
        eviction = self._victims[pod]
        if eviction.reason in {ev.STALE, ev.MOVED, ev.DRAINED, ev.OVERRUN, ev.IDLE}:
            return False
        return not _may_preempt(self._books, self._books.known[eviction.preemptor].gang.workload, pod.gang.workload)

    def _is_too_young(self, gang: Gang, job: ev.Submitted) -> bool:
        if not gang.is_whole or ((left := self._left(gang)) and has(left, gang.floor)):
            return False
        # A StatefulSet is one job with a minimum of one pod, as a plain Job is.
        own = [one for one in self._books.pods.values() if one.gang.workload is gang.workload]
        if any(one.made.ordinal for one in own) and any(self._left(one.gang) for one in own):
            return False
        return self._books.now + ROUNDING < _old_enough_at(self._books, gang, job)


def awaits_victims_until(books: Books, gang: Gang) -> float:
    """Return when the last min-runtime or back-off ends of victims who would give a gang's replacements room."""
    job, pending = gang.workload, [one for one in gang.members if not one.node and not one.is_leaving]
    if job.is_system or gang.lost_at == inf or not pending or not has([*gang.running, *pending], gang.floor):
        return -inf
    lacking = Counter(gang.floor) - Counter(one.made.part for one in gang.running)
    sizes = [size for part, count in lacking.items() for size in _sizes(pending, part)[:count]]
    sizes = sizes or [min(one.made.gpus for one in pending)]
    racks = {books.nodes[one.node].rack for one in gang.running}
    nodes = [one for one in books.nodes.values() if one.gpus and not one.is_cordoned and serves(one, gang, sizes)]
    nodes = [one for one in nodes if one.rack in racks or not job.in_one_rack]
    latest = max(gang.lost_at, gang.waits_until, books.down_until) + GRACE_SECONDS + DELAY_SECONDS
    others = (one for one in books.gangs.values() if one is not gang and one.running and _may_take(books, job, one))
    ends = {
        one: max(_old_enough_at(books, one, job), books.spared_until.get(one.workload.workload, 0)) for one in others
    }
    for one, end in ends.items():
        moves_at = max(pod.bound_at for pod in one.running) + (_move_after(books, one.workload) or -inf)
        ends[one] = max(end, moves_at) if moves_at <= latest else end
    ends = {one: end for one, end in ends.items() if end <= latest}
    staying = [one for one in books.pods.values() if one.runs and one.gang not in ends]
    if not _have_room(books, nodes, staying, sizes):
        return -inf
    names = {one.name for one in nodes}
    full = [one for one in books.path(job.queue) if books.used(one) + sum(sizes) > one.limit]
    if any(gpus(books.below(one, staying)) + sum(sizes) > one.limit for one in full):
        return -inf
    useful = (
        end
        for victim, end in ends.items()
        if any(one.node in names for one in victim.running) or any(books.below(one, victim.running) for one in full)
    )
    return max((end for end in useful if end > books.now), default=-inf)


def _have_room(books: Books, nodes: list[ev.NodeSet], staying: list[Member], sizes: list[float]) -> bool:
    if 0 < min(sizes) < 1:
        left = (one.gpus - len(one.tainted) - gpus(pod for pod in staying if pod.node == one.name) for one in nodes)
        return packs(sizes, [*left])
    return packs(sizes, [books.free(one, staying) for one in nodes])


def _sizes(pods: list[Member], part: str) -> list[float]:
    return sorted(one.made.gpus for one in pods if one.made.part == part)


def _may_preempt(books: Books, job: ev.Submitted, victim: ev.Submitted) -> bool:
    """Whether the job goes before those of the victim's pods that are not safe."""
    if job.queue != victim.queue or job.queue not in books.queues:
        return books.outranks(job, victim._replace(is_semi=False))
    wins_ties = is_safe_in_quota(books, job) and not job.names_priority and job is not victim
    return job.priority + wins_ties > victim.priority


def _may_take(books: Books, job: ev.Submitted, gang: Gang) -> bool:
    """Whether the job may preempt, reclaim or move the gang once that is old enough."""
    victim = gang.workload
    may_borrow = victim.is_semi or may_surge(books, victim) or may_cede(books, gang)
    if job.is_kueues or not (books.is_preemptible(victim) or may_borrow):
        return False
    if job.is_guest or victim.is_guest:
        return books.outranks(job, victim) or job.queue in books.queues
    side = _side(books, victim, job)[:1] if victim.queue != job.queue else ()
    borrows = any(
        books.charged(one, account) + books.held_for_later(one) > least_kept(books, one, account, job)
        for one in side
        for account in books.accounts_of(gang.running)
    )
    if _may_preempt(books, job, victim) or borrows or books.has_only_cpus(victim):
        return True
    running = [one for one in books.pods.values() if one.runs]
    nodes = (one for one in books.nodes.values() if not one.is_cordoned)
    has_room = any(gpus(pod for pod in running if pod.node == one.name) < one.gpus - len(one.tainted) for one in nodes)
    return victim.priority <= job.priority and has_room


def _side(books: Books, victim: ev.Submitted, job: ev.Submitted) -> list[ev.QueueSet]:
    """Return the victim's path in the tree, from where it parts from the job's upwards."""
    path, other = books.path(victim.queue), books.path(job.queue)
    return path[max(sum(one not in other for one in path) - 1, 0) :]


def _move_after(books: Books, victim: ev.Submitted) -> int | None:
    return next((one.move_after for one in books.path(victim.queue) if one.move_after is not None), None)


def _old_enough_at(books: Books, gang: Gang, job: ev.Submitted) -> float:
    is_own = job.queue == gang.workload.queue
    terms = (one.preempt_after if is_own else one.reclaim_after for one in _side(books, gang.workload, job))
    return min(one.bound_at for one in gang.running) + next((one for one in terms if one is not None), 0)
