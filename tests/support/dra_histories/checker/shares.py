"""Fair shares in GPUs: each queue gets its quota as far as it asks for it, and its weighted part of the rest."""

from collections.abc import Collection

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus


def fair_shares(books: Books, pods: Collection[Member]) -> dict[str, float]:
    """Return the share of each queue, not rounded, if these pods run or wait."""
    closed = {name for name, one in books.nodes.items() if one.is_cordoned}
    total = sum(one.gpus - len(one.tainted) for one in books.nodes.values() if one.gpus and not one.is_cordoned)
    for pod in (one for one in pods if one.node):
        is_on_open_gpu = pod.node not in closed and not books.is_faulty(pod)
        total -= pod.made.gpus * (is_on_open_gpu and pod.gang.workload.queue not in books.queues)
        total += pod.made.gpus * (not is_on_open_gpu and pod.gang.workload.queue in books.queues)
    return _below(books, "", total, pods)


def _below(books: Books, parent: str, total: float, pods: Collection[Member]) -> dict[str, float]:
    asked = {one: _request(books, one, pods) for one in books.queues.values() if one.parent == parent}
    safe = [one for one in pods if one.node and not books.is_preemptible(one.gang.workload)]
    # A quota may have been lowered beneath pods that nobody can evict.
    parts = {one: max(min(one.quota, amount), gpus(books.below(one, safe))) for one, amount in asked.items()}
    left, weights = max(total - sum(parts.values()), 0), sum(one.weight for one in asked)
    shares = {}
    for queue in sorted(asked, key=lambda one: (asked[one] - parts[one]) / one.weight):
        more = min(max(asked[queue] - parts[queue], 0), left * queue.weight / weights)
        left, weights = left - more, weights - queue.weight
        shares[queue.name] = round(parts[queue] + more, 6)
        shares |= _below(books, queue.name, shares[queue.name], pods)
    return shares


def _request(books: Books, queue: ev.QueueSet, pods: Collection[Member]) -> float:
    of_children = sum(_request(books, one, pods) for one in books.queues.values() if one.parent == queue.name)
    return min(queue.limit, of_children + gpus(one for one in pods if one.gang.workload.queue == queue.name))
