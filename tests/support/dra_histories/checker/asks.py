"""What waiting jobs ask for, and whether nodes and queues would have it if only some pods stayed."""

from collections.abc import Collection, Mapping
from math import ceil, inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus, loads
from dra_histories.checker.room import serves, sizes_of


class Ask(NamedTuple):
    """The GPUs of each pod that a gang needs in order to start. With a `driver`, that of its first child."""

    gang: Gang
    sizes: list[float]
    driver: Member | None = None

    @property
    def job(self) -> ev.Submitted:
        return self.gang.workload

    @property
    def is_fraction(self) -> bool:
        return any(0 < one < 1 for one in self.sizes)


def asks(books: Books) -> list[Ask]:
    found = []
    for gang in dict.fromkeys(one.gang for one in books.pods.values() if not one.node):
        if gang.workload.workload in books.confined or gang.workload.is_rivals:
            continue
        running = gang.running
        children = [one for one in gang.members if one.made.parent and not one.node]
        # A later stage whose controller backs off has no pod to be placed with the others.
        is_incomplete = gang.needs.later and books.now < gang.waits_until
        if not running and not children and not is_incomplete and (sizes := sizes_of(gang)):
            found.append(Ask(gang, sizes))
        elif children and [one.made.pod for one in running] == [children[0].made.parent]:
            found.append(Ask(gang, [children[0].made.gpus], running[0]))
    return found


def fits(books: Books, ask: Ask, staying: Collection[Member], kept: Mapping[str, float] | None = None) -> bool:
    """Whether the pods fit beside those that stay, on present and new nodes, of which so many GPUs are `kept`.

    It is exact for whole GPUs, except that it errs towards no beside an exclusive LWS.
    """
    job, kept = ask.job, kept or {}
    nodes = [one for one in books.nodes.values() if one.gpus and not one.is_cordoned]
    nodes += (books.pool.like._replace(name=f"new-{index}") for index in range(books.machines_left()))
    rivals = [one for one in staying if job.is_lws and one.gang.workload.is_lws]
    closed = {books.nodes[one.node].rack for one in rivals if one.gang.workload.in_one_rack or job.in_one_rack}
    racks: dict[int, list[float]] = {}
    for node in nodes:
        if node.rack not in closed and kept.get(node.name) != inf and serves(node, ask.gang, ask.sizes):
            racks.setdefault(node.rack * job.in_one_rack, []).append(_room(node, ask, staying) - kept.get(node.name, 0))
    return any(_packs(sorted(map(ceil, ask.sizes), reverse=True), free) for free in racks.values())


def is_allowed(books: Books, ask: Ask, staying: Collection[Member], beside: Ask | None = None) -> bool:
    """Whether limits, and the quotas of non-preemptible jobs, allow the job beside these pods and another job."""
    safe = [one for one in staying if not books.is_preemptible(one.gang.workload)]
    for queue in books.path(ask.job.queue):
        amount = sum(ask.sizes) + (sum(beside.sizes) if beside and queue in books.path(beside.job.queue) else 0)
        if gpus(books.below(queue, staying)) + amount > queue.limit:
            return False
        if not books.is_preemptible(ask.job) and gpus(books.below(queue, safe)) + amount > queue.quota:
            return False
    return True


def is_in_quota(books: Books, ask: Ask, staying: Collection[Member]) -> bool:
    return all(gpus(books.below(one, staying)) + sum(ask.sizes) <= one.quota for one in books.path(ask.job.queue))


def can_start(books: Books, ask: Ask, staying: Collection[Member], kept: Mapping[str, float] | None = None) -> bool:
    return is_allowed(books, ask, staying) and fits(books, ask, staying, kept)


def victims_of(books: Books, ask: Ask, running: list[Member]) -> list[Member]:
    """Return whole gangs that the job surely may evict together, by priority or to get its quota."""
    job, found = ask.job, []
    may_reclaim = job.queue in books.queues and is_in_quota(books, ask, running)
    for gang in dict.fromkeys(one.gang for one in running):
        victim, pods = gang.workload, gang.running
        path = books.path(victim.queue)
        is_young = books.now < max(one.bound_at for one in pods) + min_runtime(books, victim)
        if victim.budget or is_young or not books.is_preemptible(victim) or not gang.is_whole:
            continue
        left = [one for one in running if one not in found and one not in pods]
        is_borrowed = victim.queue != job.queue and all(gpus(books.below(one, left)) >= one.quota for one in path)
        if books.outranks(job, victim) or (may_reclaim and is_borrowed and not victim.is_guest):
            found += pods
    return found


def min_runtime(books: Books, job: ev.Submitted) -> int:
    """Return the longest time for which a queue may protect the job."""
    return max((n or 0 for one in books.path(job.queue) for n in (one.preempt_after, one.reclaim_after)), default=0)


def _room(node: ev.NodeSet, ask: Ask, staying: Collection[Member]) -> float:
    """Return how many GPUs could take a pod's whole GPU, or its fraction."""
    if not node.has_dra:
        return node.gpus - gpus(one for one in staying if one.node == node.name)
    most = 1 - min(max(ask.sizes), 1) if ask.is_fraction else 0
    return node.gpus - len({*node.tainted, *(name for name, load in loads(staying, node.name).items() if load > most)})


def _packs(sizes: list[int], free: list[float]) -> bool:
    if not sizes or not sizes[0]:
        return True
    places = {room: index for index, room in enumerate(free) if room >= sizes[0]}
    return any(_packs(sizes[1:], [*free[:at], room - sizes[0], *free[at + 1 :]]) for room, at in places.items())
