"""Finds jobs that wait without a good reason: in a deadlock, starving, beside wasted room, or for victims.

Each is a state that may pass, and must not last. Where the events leave a doubt, the scheduler is right.
"""

from collections.abc import Iterator
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, asks, can_start, fits, is_allowed, is_in_quota, min_runtime, victims_of
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.places import HARMLESS

LOOK_SECONDS = 100.0
PATIENCE = {"deadlock": 300.0, "waste": 300.0, "invert": 150.0, "starve": 900.0 + 3 * ev.SMALL_SECONDS}
"""So long a state may last. A starving job reserves after 15 minutes, awaits a small job ahead, and then the rest."""
OLD_SECONDS = 28 * 86_400.0
"""A pod that declares no run time and has run for so long cannot be expected to end."""
Faults = Iterator[tuple[str, str]]


class Waits:
    """Is shown each event before the books are."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._since: dict[tuple[str, str], float] = {}
        self._evictions: list[tuple[Member, Member | None]] = []
        """Each victim with the pod that it made room for."""
        self._shrunk_at = -inf

    @property
    def has_suspects(self) -> bool:
        """Whether there is a state that must not last."""
        return bool(self._since)

    def see(self, event: ev.Event) -> None:
        books = self._books
        match event:
            case ev.Evicted(pod, _, preemptor):
                self._evictions.append((books.pods[pod], books.known.get(preemptor)))
            case ev.Acted(verb) if verb not in HARMLESS:
                self._shrunk_at = books.now
                self._since.clear()
            case ev.Bound(pod) if not books.pods[pod].gang.workload.is_small:
                # Large jobs take turns.
                self._since = {key: time for key, time in self._since.items() if key[0] != "starve"}

    def until(self, end: float) -> Faults:
        """Let time pass without an event."""
        books = self._books
        waiting = asks(books) if books.now < end else []
        while books.now < end:
            is_up = books.now >= books.down_until
            found = list(self._states(waiting)) if waiting and is_up and not books.keeps_rejecting() else []
            self._since = {one: self._since.get(one, books.now) for one in found}
            books.now = min(books.now + LOOK_SECONDS, end) if waiting else end
            for (invariant, text), since in self._since.items():
                if books.now > since + PATIENCE[invariant]:
                    yield invariant, f"{text}, since {since:.0f}s"

    def _states(self, waiting: list[Ask]) -> Faults:
        books = self._books
        running = [one for one in books.pods.values() if one.runs]
        reserving = {
            node: books.known[one].gang for node, pods in books.held.reserved for one in pods if one in books.known
        }
        by_gang = {one.gang: one for one in waiting}
        # Without an ask, as for a gang that runs in part, it is not known what the reservation is for.
        holders = {node: by_gang.get(gang) for node, gang in reserving.items()}
        yield from self._starving(waiting, running, holders)
        if books.held.has_others or books.terminating:
            return
        if promised := books.promised:
            # A victim on a dead node has its grace period, too.
            if not any(one.is_leaving for one in books.pods.values()):
                yield "invert", f"{promised[0].made.pod} still waits, though its victims are gone"
            return
        yield from self._stuck_drivers(waiting)
        for ask in waiting if None not in holders.values() else ():
            others = {node: one for node, one in holders.items() if one is not ask}
            if can_start(books, ask, running):
                yield from self._kept_out(ask, running, others)
            elif ask.driver is None:
                yield from self._inverted(ask, running, others)

    def _starving(self, waiting: list[Ask], running: list[Member], holders: dict[str, Ask | None]) -> Faults:
        books = self._books
        small = {one.gang.workload for one in books.pods.values() if one.gang.workload.is_small}
        staying = [one for one in running if one.gang.workload not in small]
        large = [one for one in waiting if small and not one.job.is_small]
        for ask in (one for one in large if self._is_owed_quota(one, staying, small, holders)):
            yield "starve", f"{ask.gang.name} waits while small jobs keep it from its victims or its quota"
        due = [one for one in large if self._has_right(one, staying, small)]
        # A job may rightly await a long pod, and so may one that is ahead of it.
        limited = [one for node, one in holders.items() if one and node.startswith(ev.IN_QUEUES)]
        in_queues = [
            pod for one in limited for queue in books.path(one.job.queue) for pod in books.below(queue, staying)
        ]
        is_excused = any((one.node in holders or one in in_queues) and not self._is_endless(one) for one in staying)
        if not is_excused and all(one is not None and (one in due or one.job.is_small) for one in holders.values()):
            yield from (("starve", f"{one.gang.name} waits while small jobs keep passing it") for one in due)

    def _is_owed_quota(
        self, ask: Ask, staying: list[Member], small: set[ev.Submitted], holders: dict[str, Ask | None]
    ) -> bool:
        """Whether only small jobs keep it from evicting for its room, or from passing the reservations of borrowers."""
        books, queue = self._books, ask.job.queue
        others = [one for one in holders.values() if one is not ask and not (one and one.job.is_small)]
        if any(one is None or one.job.queue == queue or is_in_quota(books, one, staying) for one in others):
            return False
        victims = [one for one in victims_of(books, ask, staying) if not books.is_spared(one.made.workload)]
        left = [one for one in staying if one not in victims]
        awaited = (one for one in left if holders.get(one.node) is ask or one.gang.workload.queue == queue)
        has_cause = bool(victims or others) and all(map(self._is_endless, awaited))
        return has_cause and is_in_quota(books, ask, staying) and self._has_right(ask, left, small)

    def _has_right(self, ask: Ask, staying: list[Member], small: set[ev.Submitted]) -> bool:
        books, job = self._books, ask.job
        if any(one.queue == job.queue and one.priority > job.priority for one in small):
            return False
        is_own = all(one.queue == job.queue for one in small)
        return (is_own or is_in_quota(books, ask, staying)) and can_start(books, ask, staying)

    def _stuck_drivers(self, waiting: list[Ask]) -> Faults:
        books, stuck = self._books, [one for one in waiting if one.driver and one.driver.made.gpus]
        drivers = [one.driver for one in stuck]
        if len(stuck) > 1 and self._shrunk_at < max(one.bound_at for one in drivers):
            # The scheduler cannot know how large a child will be.
            least = [one._replace(sizes=[1]) for one in stuck]
            if all(can_start(books, one, [one.driver]) and not can_start(books, one, drivers) for one in least):
                yield "deadlock", f"{', '.join(one.made.pod for one in drivers)} leave no room for a child of any"

    def _kept_out(self, ask: Ask, running: list[Member], holders: dict[str, Ask]) -> Faults:
        books = self._books
        for one in holders.values() if ask.driver else ():
            if not self._may_start(one, [ask.driver, *filter(self._is_endless, running)]):
                yield "deadlock", f"{one.gang.name} waits for {ask.driver.made.pod}, and keeps its children out"
                return
        rightful = {node: one for node, one in holders.items() if self._could_delay(ask, one, running)}
        kept = {node: self._most_taken(one, node) for node, one in rightful.items()}
        has_quota = all(
            is_allowed(books, ask, running, one)
            and (not self._share_a_queue(ask, one) or is_allowed(books, one, running, ask))
            and not self._takes_quota(ask, one, running)
            for one in rightful.values()
        )
        if has_quota and fits(books, ask, running, kept) and not self._follows_children(ask, running, rightful):
            whom = ", ".join(sorted({one.gang.name for one in holders.values()})) or "nobody"
            yield "waste", f"{ask.gang.name} waits beside room that is kept for {whom} in vain"

    def _takes_quota(self, ask: Ask, holder: Ask, running: list[Member]) -> bool:
        """Whether the job would keep the holder out of their queue's quota, for lack of which others have passed it."""
        books, queue = self._books, self._books.queues.get(holder.job.queue)
        if queue is None or ask.job.queue != queue.name or not holder.gang.was_passed:
            return False
        endless = books.below(queue, filter(self._is_endless, running))
        room = queue.quota - sum(holder.sizes)
        return gpus(endless) <= room < gpus(books.below(queue, running)) + sum(ask.sizes)

    def _follows_children(self, ask: Ask, running: list[Member], holders: dict[str, Ask]) -> bool:
        """Whether it is a new driver, and children of a later job are in a holder's way already. Its own would pass."""
        order = list(self._books.workloads)
        children = (
            one for one in running if one.made.parent or "head" in one.gang.needs.minimum.keys() - {one.made.part}
        )
        later = (
            order.index(one.made.workload) > order.index(holders[one.node].job.workload)
            for one in children
            if one.node in holders
        )
        return bool(ask.job.child_gpus) and ask.driver is None and any(later)

    def _could_delay(self, ask: Ask, holder: Ask, running: list[Member]) -> bool:
        """Whether the holder can be expected to start, and might start later if the job ran."""
        books, job = self._books, ask.job
        is_protected = job.budget or min_runtime(books, job) or books.is_spared(job.workload)
        if (books.outranks(holder.job, job) or self._only_borrows(ask, holder, running)) and not is_protected:
            return False
        staying = [one for one in running if self._is_endless(one) or (job.declared and self._outlasts(one, job))]
        return self._may_start(holder, [one for one in staying if not self._may_lose(one, holder)])

    def _only_borrows(self, ask: Ask, holder: Ask, running: list[Member]) -> bool:
        """Whether each pod of the job is above its quotas, and the holder within its own once it has room."""
        books = self._books
        side = [one for one in books.path(ask.job.queue) if one not in books.path(holder.job.queue)]
        if not side or not self._may_reclaim(holder, ask.job) or any(one.quota >= min(ask.sizes) for one in side):
            return False
        return is_in_quota(books, holder, [one for one in running if self._may_start(holder, [one])])

    def _outlasts(self, pod: Member, job: ev.Submitted) -> bool:
        """Whether the pod declares that it ends well after the job would, if that started now."""
        declared = pod.gang.workload.declared
        is_single = not (pod.gang.needs.later or job.child_gpus)
        return (
            is_single
            and bool(declared)
            and pod.bound_at + declared > self._books.now + job.declared + PATIENCE["waste"]
        )

    def _may_lose(self, pod: Member, holder: Ask) -> bool:
        """Whether the holder might evict the pod once the rest of its room is free."""
        return self._books.outranks(holder.job, pod.gang.workload) or self._may_reclaim(holder, pod.gang.workload)

    def _may_reclaim(self, holder: Ask, victim: ev.Submitted) -> bool:
        """Whether the holder could reclaim from the job if the quotas allowed it. Nobody is evicted for Kueue's."""
        is_outside = holder.job.is_kueues or holder.job.is_guest or victim.is_guest
        return not is_outside and victim.queue != holder.job.queue and self._books.is_preemptible(victim)

    def _may_start(self, ask: Ask, staying: list[Member]) -> bool:
        # `fits` is not exact for these.
        return ask.is_fraction or ask.job.is_lws or bool(ask.job.child_gpus) or can_start(self._books, ask, staying)

    def _is_endless(self, pod: Member) -> bool:
        job = pod.gang.workload
        return not job.declared and (job.is_service or self._books.now > pod.bound_at + OLD_SECONDS)

    def _most_taken(self, holder: Ask, node: str) -> float:
        """Return the most GPUs that the holder could take of a node."""
        sizes, room = [ceil(one) for one in holder.sizes if one], self._books.nodes.get(node)
        if room is None or len({*sizes}) != 1:
            return sum(sizes)
        return min(room.gpus // sizes[0], len(sizes)) * sizes[0]

    def _share_a_queue(self, ask: Ask, other: Ask) -> bool:
        return not {*self._books.path(ask.job.queue)}.isdisjoint(self._books.path(other.job.queue))

    def _inverted(self, ask: Ask, running: list[Member], holders: dict[str, Ask]) -> Faults:
        books = self._books
        looping = set(filter(books.is_spared, self._looping())) if books.spared_until else ()
        victims = [one for one in victims_of(books, ask, running) if one.made.workload not in looping]
        staying = [one for one in running if one not in victims]
        ahead = {node: one for node, one in holders.items() if not books.outranks(ask.job, one.job)}
        is_behind = any(self._share_a_queue(ask, one) for one in ahead.values())
        if victims and not is_behind and can_start(books, ask, staying, dict.fromkeys(ahead, inf)):
            yield "invert", f"{ask.gang.name} waits, though it may evict pods that would make room"

    def _looping(self) -> set[str]:
        """Return the workloads that the back-off may spare: evicted for nobody who started, or in turn with others."""
        pairs = {(one.made.workload, by.made.workload) for one, by in self._evictions if by}
        while longer := {(first, last) for first, one in pairs for other, last in pairs if one == other} - pairs:
            pairs |= longer
        in_vain = {one.made.workload for one, by in self._evictions if by is None or not by.node}
        return in_vain | {victim for victim, by in pairs if victim == by}
