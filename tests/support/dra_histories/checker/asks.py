"""What waiting jobs ask for, and whether nodes and queues would have it if only some pods stayed."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, halves, has, loads
from dra_histories.checker.packing import usable_room
from dra_histories.checker.room import lacks_remainder, serves, sizes_of
from dra_histories.checker.services import is_safe_in_quota, may_be_safe, may_surge, safe_pods


class Ask(NamedTuple):
    """The GPUs of each pod that a gang needs in order to start or to grow. With a `driver`, that of its first child."""

    gang: Gang
    sizes: list[float]
    driver: Member | None = None
    account: str | None = None
    """If set, only the GPUs of this account are looked at."""
    is_borrowing: bool = False
    """It needs no quota for idle room, even if its job is not preemptible."""
    is_passing: bool = False
    """On idle room it does not wait for the quota of replicas that could borrow."""
    opened_by: float = -inf
    """The nodes whose maintenance ends by then count as open."""
    most: tuple[tuple[str, float], ...] = ()
    """Models of which it is to take no more than so many GPUs."""

    @property
    def job(self) -> ev.Submitted:
        return self.gang.workload

    @property
    def is_fraction(self) -> bool:
        return any(0 < one < 1 for one in self.sizes)


def ask_of(books: Books, gang: Gang) -> Ask | None:
    """Return what the gang waits for next; None if not all of those pods exist."""
    running, pending = gang.running, [one for one in gang.members if not one.node and not one.is_leaving]
    children = [one for one in pending if one.made.parent]
    # A later stage whose controller backs off has no pod to be placed with the others.
    if not pending or (gang.needs.later and books.now < gang.waits_until):
        return None
    if children and [one.made.pod for one in running] == [children[0].made.parent]:
        return Ask(gang, [children[0].made.gpus], running[0])
    sizes = _further_sizes(gang, pending) if running else [] if children else sizes_of(gang)
    return Ask(gang, sizes) if sizes else None


def is_new_replica(books: Books, gang: Gang) -> bool:
    """Whether a rollout waits for the gang."""
    rollout = books.rollouts.get(gang.workload.workload)
    return rollout is not None and all(one.made.revision == rollout.revision for one in gang.members)


def on_idle_room(books: Books, ask: Ask, staying: Collection[Member]) -> Ask:
    """Return the ask as a borrower's, for a marked gang's surplus or a rollout whose result is within the quota."""
    job = ask.job
    ask = ask._replace(is_passing=job.serves and job.priority > NON_PREEMPTIBLE and not may_surge(books, job))
    if not (may_surge(books, job) and is_new_replica(books, ask.gang)):
        return ask._replace(is_borrowing=job.is_semi and has(ask.gang.running, ask.gang.needs.minimum))
    others = safe_pods(books, (one for one in staying if one.gang.workload is not job))
    room = min(one.quota - gpus(books.below(one, others)) for one in books.path(job.queue))
    return ask._replace(is_borrowing=books.rollouts[job.workload].gpus <= room)


def _further_sizes(gang: Gang, pending: list[Member]) -> list[float]:
    """Return the GPUs of the pods that a running gang lacks of its minimum, or else of one more pod or replica."""
    useless = halves([*gang.running, *pending])
    running, pending = ([one for one in pods if one not in useless] for pods in (gang.running, pending))
    if not has([*running, *pending], gang.needs.minimum):
        return []
    lacking = Counter(gang.needs.minimum) - Counter(one.made.part for one in running)
    chosen = [
        pod for part, count in lacking.items() for pod in [one for one in pending if one.made.part == part][:count]
    ]
    chosen = chosen or pending[:1]
    replicas = {one.made.replica for one in (*chosen, *running) if one.made.hosts > 1}
    return [one.made.gpus for one in pending if one in chosen or one.made.replica in replicas]


def fits(books: Books, ask: Ask, staying: Collection[Member], kept: Mapping[str, float] | None = None) -> bool:
    """Whether the pods and their volumes fit beside those that stay, on present and new nodes.

    Of some nodes, so many GPUs are `kept`. It is exact for whole GPUs, and gives each fraction a GPU of its own.
    """
    for free in free_gpus(books, ask, staying, kept or {}):
        room = usable_room(books, ask.job, ask.sizes, free, staying, ask.most)
        if room and books.can_mount(ask.gang, len(ask.sizes), room):
            return True
    return False


def free_gpus(
    books: Books, ask: Ask, staying: Collection[Member], kept: Mapping[str, float]
) -> Iterable[dict[ev.NodeSet, float]]:
    """Yield the GPUs that the job could take of each node, for each set of nodes over which it may spread."""
    on: dict[str, list[Member]] = {}
    for pod in staying:
        on.setdefault(pod.node, []).append(pod)
    for nodes in _domains(books, ask, staying):
        open_ = (one for one in nodes if kept.get(one.name) != inf)
        yield {one: _room(one, ask, on.get(one.name, ())) - kept.get(one.name, 0) for one in open_}


def may_start(books: Books, ask: Ask, staying: Collection[Member]) -> bool:
    """Whether the job could start at best: with fractions side by side, any volumes, and a driver with no child."""
    if ask.job.child_gpus and not ask.gang.running:
        ask = ask._replace(sizes=ask.sizes[:-1])
    room = _slots if ask.is_fraction else _room
    rooms = ({one: room(one, ask, staying) for one in nodes} for nodes in _domains(books, ask, staying))
    return is_allowed(books, ask, staying) and any(
        usable_room(books, ask.job, ask.sizes, free, staying) for free in rooms
    )


def _opens(node: ev.NodeSet, ask: Ask) -> bool:
    return bool(node.maintenance) and node.maintenance[1] <= ask.opened_by


def _domains(books: Books, ask: Ask, staying: Collection[Member]) -> Iterable[list[ev.NodeSet]]:
    """Return each set of nodes over which the job may spread."""
    job = ask.job
    nodes = [one for one in books.all_nodes() if one.gpus and (not one.is_cordoned or _opens(one, ask))]
    nodes = [one for one in nodes if ask.account in {None, books.account_of(one.model)}]
    rivals = [
        one for one in staying if job.is_lws and one.gang.workload.is_lws and one.node and one.gang is not ask.gang
    ]
    closed = {books.nodes[one.node].rack for one in rivals if one.gang.workload.in_one_rack or job.in_one_rack}
    own = {books.nodes[one.node].rack for one in ask.gang.running if job.in_one_rack}
    racks: dict[int, list[ev.NodeSet]] = {}
    for node in nodes:
        if node.rack not in closed and own <= {node.rack} and serves(node, ask.gang, ask.sizes):
            racks.setdefault(node.rack * job.in_one_rack, []).append(node)
    return racks.values()


def is_allowed(books: Books, ask: Ask, staying: Collection[Member], beside: Ask | None = None) -> bool:
    """Whether limits, and the quotas of non-preemptible jobs, allow the job beside these pods and another job."""
    safe = [] if books.is_preemptible(ask.job) else safe_pods(books, staying)
    if ask.is_passing:
        safe = [one for one in safe if not is_safe_in_quota(books, one.gang.workload)]
    for queue in books.path(ask.job.queue):
        amount = sum(ask.sizes) + (sum(beside.sizes) if beside and queue in books.path(beside.job.queue) else 0)
        if gpus(books.below(queue, staying)) + amount > queue.limit:
            return False
        if (
            not (books.is_preemptible(ask.job) or ask.is_borrowing)
            and gpus(books.below(queue, safe)) + amount > queue.quota
        ):
            return False
    if lacks_remainder(books, ask.job, sum(ask.sizes), staying):
        return False
    return not books.is_detached(ask.job) and not books.is_too_long(ask.gang)


def is_in_quota(books: Books, ask: Ask, staying: Collection[Member]) -> bool:
    """Whether it is so on every model that it may use. A queue guarantees no CPUs, and nothing to placeholders."""
    return not (books.has_only_cpus(ask.job) or ask.job.priority < 0) and all(
        gpus(books.below(one, staying, account)) + sum(ask.sizes) <= books.quota(one, account)
        for one in books.path(ask.job.queue)
        for account in (books.accounts(ask.job.model) if ask.account is None else [ask.account])
    )


def can_start(books: Books, ask: Ask, staying: Collection[Member], kept: Mapping[str, float] | None = None) -> bool:
    return is_allowed(books, ask, staying) and fits(books, ask, staying, kept)


def victims_of(books: Books, ask: Ask, running: list[Member]) -> list[Member]:
    """Return whole gangs that the job surely may evict together, by priority or to get its quota."""
    job, found = ask.job, []
    may_reclaim = job.queue in books.queues and is_in_quota(books, ask, running)
    for gang in dict.fromkeys(one.gang for one in running):
        victim, pods = gang.workload, gang.running
        path = books.path(victim.queue)
        is_young = books.now < max(one.bound_at for one in pods) + min_runtime(books, victim, job)
        if is_young or may_be_safe(books, gang) or not gang.is_whole:
            continue
        left = [one for one in running if one not in found and one not in pods]
        is_borrowed = victim.queue != job.queue and all(
            gpus(books.below(one, left, account)) >= books.quota(one, account)
            for one in path
            for account in books.accounts_of(pods)
        )
        is_owed = may_reclaim and is_borrowed and not victim.is_guest
        if (
            (is_owed and gpus(pods) and victim.priority >= 0)
            if victim.budget
            else (books.outranks(job, victim) or is_owed)
        ):
            found += pods
    return found


def min_runtime(books: Books, job: ev.Submitted, against: ev.Submitted) -> int:
    """Return the longest time for which a queue may protect the job against another."""
    terms = (one.preempt_after if job.queue == against.queue else one.reclaim_after for one in books.path(job.queue))
    return max(filter(None, terms), default=0)


def _room(node: ev.NodeSet, ask: Ask, staying: Collection[Member]) -> float:
    """Return how many GPUs could take a pod's whole GPU, or its fraction."""
    if node.has_plugin and not (node.has_dra and ask.job.needs_dra):
        return node.gpus - gpus(one for one in staying if one.node == node.name)
    most = 1 - min(max(ask.sizes), 1) if ask.is_fraction else 0
    return node.gpus - len({*node.tainted, *(name for name, load in loads(staying, node.name).items() if load > most)})


def _slots(node: ev.NodeSet, ask: Ask, staying: Collection[Member]) -> float:
    """Return how many of the job's fractions the node could take."""
    taken = {**loads(staying, node.name), **dict.fromkeys(node.tainted, 1)}
    return sum(max(1 - load, 0) // max(ask.sizes) for load in (*taken.values(), *[0] * (node.gpus - len(taken))))
