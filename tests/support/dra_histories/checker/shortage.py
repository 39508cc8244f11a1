"""While nodes are missing, a service within its quota leaves other queues only their part of the remaining GPUs.

All queues have one priority here, so the parts are in proportion to the quotas that are in use.
"""

from collections.abc import Collection
from math import ceil, floor

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.services import safe_pods


def missing_nodes(books: Books) -> list[ev.NodeSet]:
    closed = (one for one in books.nodes.values() if one.gpus and one.is_cordoned and not one.is_closed)
    return [
        one for one in closed if one.is_dead or one.fault or not one.maintenance or one.maintenance[0] <= books.now + 1
    ]


def least_kept(
    books: Books, queue: ev.QueueSet, account: str, job: ev.Submitted, gone: Collection[Member] = ()
) -> float:
    """Return the GPUs that a queue surely keeps from the job: its quota, or its part. `gone` are the victims."""
    quota, own = books.quota(queue, account), books.queues.get(job.queue)
    missing = [one for one in missing_nodes(books) if account in {"", one.model}]
    if not (missing and job.serves and own) or quota == ev.UNLIMITED:
        return quota
    staying = [one for one in books.pods.values() if one.runs and one.bound_at < books.now and one not in gone]
    held = (one for one in books.below(own, staying, account) if one.gang.workload.queue == job.queue)
    if gpus(one for one in held if one.gang.workload.priority >= 0) >= books.quota(own, account):
        return quota
    pods = [one for one in books.pods.values() if not one.is_leaving]
    # Pods that are yet to be created ask for GPUs, too.
    is_open = any(one.needs.later or one.lost_gpus for one in books.gangs.values())
    # A promised pod is charged already, and would run in a moment.
    running = min(quota, books.charged(queue, account))
    asked = {
        one.name: books.quota(one, account) if is_open else gpus(books.below(one, pods, account))
        for one in books.queues.values()
    }
    asked |= {one.name: books.charged(one, account) for one in books.path(queue.name)}
    safe = [one for one in safe_pods(books, pods) if (one.node or one.is_nominated) and not books.below(queue, [one])]
    part = floor(_parts(books, account, asked, _left(books, account), safe).get(queue.name, 0))
    part = max(part, running - sum(one.gpus for one in missing))
    return part if part < running else quota


def surely_shares_loss(books: Books, gang: Gang) -> bool:
    """Whether a service may take its pods within their quota. Their replacements must not pass the loss on."""
    job = gang.workload
    lower = (one for one in books.gangs.values() if one.workload.queue == job.queue and one.running)
    return all(map(_is_harmless, (gang, *(one for one in lower if one.workload.priority < job.priority))))


def _is_harmless(gang: Gang) -> bool:
    return gang.workload.comes_back and not gang.workload.serves and sum(gang.needs.minimum.values()) <= 1


def sure_parts(books: Books, job: ev.Submitted, demand: float) -> dict[str, float]:
    """Return the most that each queue keeps from a waiting service, where that is beyond doubt; else nothing.

    That is so for top queues without models, if one node is missing and the quotas fit with it.
    """
    queues, missing = books.queues.values(), missing_nodes(books)
    closed = [one for one in books.nodes.values() if one.gpus and (one.is_cordoned or one.tainted or one.has_mig)]
    if not job.serves or len(missing) != 1 or closed != missing or missing[0].tainted or missing[0].has_mig:
        return {}
    if any(
        one.parent or one.models or one.quota == ev.UNLIMITED or one.limit < one.quota or one.stop_policy
        for one in queues
    ):
        return {}
    pods = [one for one in books.pods.values() if not one.is_leaving]
    if sum(one.quota for one in queues) > sum(one.gpus for one in books.nodes.values()) or books.held.places:
        return {}
    if any(one.gang.workload.queue not in books.queues or one.gang.needs.later for one in pods):
        return {}
    left, own = _left(books, ""), books.queues[job.queue]
    safe = safe_pods(books, [one for one in pods if one.node or one.is_nominated])
    everything = {one.name: gpus(books.below(one, pods)) for one in queues}
    if books.charged(own) + demand > _parts(books, "", everything, left, safe).get(own.name, 0):
        return {}
    kept = {one.name: min(gpus(books.below(one, safe)), one.quota) for one in queues}
    least = {one.name: books.charged(one) + demand * (one is own) for one in queues}
    most = {one.name: _parts(books, "", least | {one.name: one.quota}, left, []).get(one.name, 0) for one in queues}
    return {name: max(ceil(part), kept[name]) for name, part in most.items()}


def _left(books: Books, account: str) -> float:
    """Return the sound GPUs of open nodes less what other schedulers hold, and those still in use on missing ones."""
    nodes = {name: one for name, one in books.nodes.items() if account in {"", one.model}}
    missing = {one.name for one in missing_nodes(books)}
    pods = [one for one in books.pods.values() if one.node in nodes]
    kept = gpus(one for one in pods if one.runs and one.node in missing)
    outside = gpus(one for one in pods if one.gang.workload.queue not in books.queues)
    # The winner of a collision is another scheduler's pod, which the history does not list.
    outside += gpus(one for one in books.colliding if one.node in nodes and one.node not in missing)
    return sum(one.gpus - len(one.uncounted) for name, one in nodes.items() if name not in missing) + kept - outside


def _parts(
    books: Books, account: str, asked: dict[str, float], total: float, safe: list[Member], parent: str = ""
) -> dict[str, float]:
    """Divide the total among the children, and each part among theirs. Nobody gets less than its `safe` pods hold."""
    quotas = {one: books.quota(one, account) for one in books.children(parent)}
    bids = {one: min(quota, asked[one.name]) for one, quota in quotas.items() if quota > 0}
    kept = {one: gpus(books.below(one, safe, account)) for one in bids}
    # Raise a common level until the total is given out.
    low, high = 0.0, 1.0
    for _ in range(40):
        level = (low + high) / 2
        parts = {one: min(max(level * quotas[one], kept[one]), bid) for one, bid in bids.items()}
        low, high = (level, high) if sum(parts.values()) < total else (low, level)
    found = {queue.name: round(part, 6) for queue, part in parts.items()}
    for name in list(found):
        own = gpus(one for one in books.pods.values() if one.gang.workload.queue == name)
        found |= _parts(books, account, asked, floor(found[name]) - own, safe, name)
    return found
