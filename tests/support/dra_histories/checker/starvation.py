"""Finds the jobs that only small jobs keep waiting, and the events after which one of them has to wait anew."""

from collections.abc import Mapping
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, can_start, is_in_quota, victims_of
from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.kept_room import goes_first
from dra_histories.checker.promise.late import HELD_BACK_SECONDS, HOLD_BACK_SECONDS, may_evict
from dra_histories.checker.room import serves
from dra_histories.checker.shares import fair_parts


def lasting_pods(books: Books, ask: Ask, running: list[Member]) -> list[Member] | None:
    """Return the pods beside which the job could start once the small jobs have ended, or None if it could not."""
    if ask.job.is_small or ask.gang.running or not any(one.gang.workload.is_small for one in books.pods.values()):
        return None
    staying = [one for one in running if not one.gang.workload.is_small]
    if can_start(books, ask, staying):
        return staying
    victims = [one for one in victims_of(books, ask, staying) if not books.is_spared(one.made.workload)]
    left = [one for one in staying if one not in victims]
    return left if victims and not books.has_yielded(ask.job) and can_start(books, ask, left) else None


def awaits_long_job(books: Books, ask: Ask, lasting: list[Member], waiting: Mapping[Gang, Ask | None]) -> bool:
    """Whether its reservation, or one ahead of it, counts on a job that is not small. The scheduler cannot tell."""
    ending = [one for one in lasting if not books.is_endless(one)]
    reserving = books.reserving
    for gang in dict.fromkeys(reserving.values()):
        holder, nodes = waiting.get(gang), {node for node, one in reserving.items() if one is gang}
        if gang is not ask.gang:
            is_passed = holder is not None and goes_first(books, ask, holder, lasting)
            if is_passed or not any(_competes(books, ask, gang, node) for node in nodes):
                continue
        if holder is None or not can_start(books, holder, lasting):
            return True
        in_queues = any(node.startswith(ev.IN_QUEUES) for node in nodes)
        others = (one for one in ending if in_queues and books.share_a_queue(gang.workload, one.gang.workload))
        there = [one for one in ending if one.node in nodes]
        # Small jobs may use the room until a declared end.
        if any(books.has_estimate(one.gang.workload) for one in (*there, *others)):
            return True
        if there and not can_start(books, holder, lasting, dict.fromkeys(books.nodes.keys() - nodes, inf)):
            return True
    return False


def is_set_back(books: Books, ask: Ask, event: ev.Event) -> bool:
    """Whether the event changes the job, its queues or its nodes, or gives its room to a job that goes first."""
    match event:
        case ev.Needs(gang):
            return gang == ask.gang.name
        case ev.QueueSet(name):
            return any(one.name == name for one in books.path(ask.job.queue))
        case ev.NodeSet(name):
            return name in books.nodes and _needs_node(books, ask, name)
        case ev.Bound(name, node):
            pod = books.pods[name]
            takes_room = bool(pod.made.gpus or (pod.gang.workload.cpus and ask.job.cpus))
            return takes_room and _competes(books, ask, pod.gang, node) and _may_pass(books, pod, node, ask)
    return False


def _needs_node(books: Books, ask: Ask, node: str) -> bool:
    own = [name for name, gang in books.reserving.items() if gang is ask.gang and name in books.nodes]
    return node in own if own else node in books.nodes and serves(books.nodes[node], ask.gang, ask.sizes)


def _competes(books: Books, ask: Ask, gang: Gang, node: str) -> bool:
    return _needs_node(books, ask, node) or books.share_a_queue(ask.job, gang.workload)


def _may_pass(books: Books, pod: Member, node: str, ask: Ask) -> bool:
    job, other = ask.job, pod.gang.workload
    if other.is_rivals or other.is_system:
        return True
    if not other.is_small and (pod.gang.has_reserved or pod.gang.running):
        # Large jobs take turns, and one that runs gets its further pods.
        return True
    running = [one for one in books.pods.values() if one.runs]
    has_quota = other.queue in books.queues and is_in_quota(books, Ask(pod.gang, [pod.made.gpus]), running)
    has_quota = has_quota and not _holds_back(books, ask, pod)
    if has_quota and not (
        job.queue in books.queues and is_in_quota(books, ask, running) and not books.has_yielded(job)
    ):
        # The promise lets a job within its quota wait only for one that is within its own.
        return True
    if other.queue == job.queue or other.is_guest or job.is_guest or job.priority < 0:
        return other.priority > job.priority
    lasting = [one for one in running if not one.gang.workload.is_small]
    if is_in_quota(books, ask, lasting):
        return False
    queue = books.queues.get(other.queue)
    return queue is None or (bool(pod.made.gpus) and _is_within_share(books, queue, pod, node))


def _holds_back(books: Books, ask: Ask, pod: Member) -> bool:
    """Whether the job surely keeps its room from the pod, be it above its quota: no other queue is in its way."""
    job, since = ask.job, max(one.created_at for one in ask.gang.members)
    nodes = {node for node, gang in books.reserving.items() if gang is ask.gang}
    if not nodes or pod.gang.workload.queue != job.queue or not may_evict(books, job):
        return False
    if not since + HOLD_BACK_SECONDS < pod.created_at <= books.now < pod.created_at + HELD_BACK_SECONDS:
        return False
    others = (one for one in books.pods.values() if one.gang.workload.queue != job.queue)
    return not any(
        one.is_nominated or one.node in nodes or (one.node and books.share_a_queue(job, one.gang.workload))
        for one in others
    )


def _is_within_share(books: Books, queue: ev.QueueSet, pod: Member, node: str) -> bool:
    account = books.account_of(books.nodes[node].model)
    parts = fair_parts(books, Ask(pod.gang, [pod.made.gpus], account=account), books.pods.values())
    held = books.below(queue, (one for one in books.pods.values() if one.runs and one.node in parts.nodes))
    return gpus(held) + pod.made.gpus <= max(books.quota(queue, account), ceil(parts.most[queue.name]))
