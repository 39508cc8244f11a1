"""Whether pods fit on free GPUs, within the CPUs of the nodes and what their queues may hold of each model."""

from collections.abc import Collection, Mapping
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.services import safe_pods


def usable_room(
    books: Books, job: ev.Submitted, sizes: list[float], free: Mapping[ev.NodeSet, float], staying: Collection[Member]
) -> dict[str, float]:
    """Return by node how many of the `free` GPUs the job can take; nothing if pods of these sizes do not fit.

    A fraction takes a whole one. For a job without GPUs, pods are counted instead.
    """
    if any(sizes):
        free = {node: 0 if books.other_way(node, job, staying) else room for node, room in free.items()}
    # Every pod asks for some CPU, and promises can take a node beyond its size.
    free = {node: room if _free_cpus(node, staying) > 0 else 0 for node, room in free.items()}
    if job.cpus:
        slots = {node: _free_cpus(node, staying) // job.cpus for node in free}
        if not any(sizes):
            return {node.name: count for node, count in slots.items()} if sum(slots.values()) >= len(sizes) else {}
        free = {node: min(room, slots[node] * ceil(max(sizes))) for node, room in free.items()}
    allowed = {model: model_room(books, job, model, staying) for model in {one.model for one in free}}
    if not _packs(sorted(sizes, reverse=True), [(node.model, room) for node, room in free.items()], allowed):
        return {}
    each = min(max(sizes), 1) or 1
    return {node.name: min(room, allowed[node.model] / each) for node, room in free.items()}


def model_room(books: Books, job: ev.Submitted, model: str, staying: Collection[Member]) -> float:
    """Return how many more GPUs of the model the job's queues allow it."""
    room = inf
    for queue in books.path(job.queue) if model else ():
        held = books.below(queue, staying, model)
        room = min(room, queue.terms(model).limit - gpus(held))
        if books.account_of(model) and not books.is_preemptible(job):
            if _names(queue, model):
                room = min(room, books.quota(queue, model) - gpus(safe_pods(books, held)))
            elif queue.name == job.queue:
                room = min(room, _left_of_model(books, queue, model, staying))
    return room


def _names(queue: ev.QueueSet, model: str) -> bool:
    return any(one.name == model for one in queue.models)


def _left_of_model(books: Books, queue: ev.QueueSet, model: str, staying: Collection[Member]) -> float:
    """Return what the quotas leave of a model, less what is kept of it by all who have written none."""

    def above(name: str) -> ev.QueueSet | None:
        return next((one for one in books.path(name) if _names(one, model)), None)

    parent = above(queue.name)
    nodes = [one for one in books.nodes.values() if one.model == model and not one.is_cordoned]
    size = books.quota(parent, model) if parent else sum(one.gpus - len(one.tainted) for one in nodes)
    given = (one for one in books.queues.values() if _names(one, model) and above(one.parent) == parent)
    others = {name for name, one in books.nodes.items() if one.model != model}
    held = [one for one in staying if (one.node or one.nomination[1]) not in others]
    kept = [one for one in safe_pods(books, held) if above(one.gang.workload.queue) == parent]
    foreign = [one for one in held if not parent and one not in kept and one.gang.workload.is_rivals]
    return max(size - sum(books.quota(one, model) for one in given) - gpus(kept) - gpus(foreign), 0)


def _free_cpus(node: ev.NodeSet, staying: Collection[Member]) -> int:
    return ev.NODE_CPUS - sum(one.gang.workload.cpus for one in staying if one.node == node.name)


def _packs(sizes: list[float], rooms: list[tuple[str, float]], allowed: dict[str, float]) -> bool:
    if not sizes or not (size := sizes[0]):
        return True
    places = {one: at for at, one in enumerate(rooms) if one[1] >= ceil(size) and allowed[one[0]] >= size}
    return any(
        _packs(
            sizes[1:],
            [*rooms[:at], (model, room - ceil(size)), *rooms[at + 1 :]],
            allowed | {model: allowed[model] - size},
        )
        for (model, room), at in places.items()
    )
