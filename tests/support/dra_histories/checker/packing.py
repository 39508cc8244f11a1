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
            room = min(room, books.quota(queue, model) - gpus(safe_pods(books, held)))
    return room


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
