"""Whether pods fit on free GPUs, within the CPUs of the nodes and what their queues may hold of each model."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.services import safe_pods


def usable_room(
    books: Books,
    job: ev.Submitted,
    sizes: list[float],
    free: Mapping[ev.NodeSet, float],
    staying: Collection[Member],
    most: Iterable[tuple[str, float]] = (),
) -> dict[str, float]:
    """Return by node how many of the `free` GPUs the job can take; nothing if pods of these sizes do not fit.

    A fraction takes a whole one. For a job without GPUs, pods are counted instead. Of some models it takes at `most`
    so many.
    """
    if any(sizes):
        free = {node: 0 if books.other_way(node, job, staying) else room for node, room in free.items()}
    # Every pod asks for some CPU, and promises can take a node beyond its size.
    cpus, memory = taken_by(staying)
    free = {node: room if cpus[node.name] < ev.NODE_CPUS else 0 for node, room in free.items()}
    if job.cpus:
        slots = {node: max(ev.NODE_CPUS - cpus[node.name], 0) // job.cpus for node in free}
        if job.memory:
            slots = {node: min(count, (ev.NODE_GIB - memory[node.name]) // job.memory) for node, count in slots.items()}
        if not any(sizes):
            return {node.name: count for node, count in slots.items()} if sum(slots.values()) >= len(sizes) else {}
        free = {node: min(room, slots[node] * ceil(max(sizes))) for node, room in free.items()}
    allowed = {model: model_room(books, job, model, staying) for model in {one.model for one in free}}
    allowed |= {model: min(allowed[model], amount) for model, amount in most if model in allowed}
    rooms = tuple(sorted((node.model, room) for node, room in free.items() if room >= 1))
    if not _packs(tuple(sorted(filter(None, sizes), reverse=True)), rooms, tuple(sorted(allowed.items()))):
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
    size = books.quota(parent, model) if parent else sum(one.gpus - len(one.uncounted) for one in nodes)
    given = (one for one in books.queues.values() if _names(one, model) and above(one.parent) == parent)
    others = {name for name, one in books.nodes.items() if one.model != model}
    held = [one for one in staying if (one.node or one.nomination[1]) not in others]
    kept = [one for one in safe_pods(books, held) if above(one.gang.workload.queue) == parent]
    foreign = [one for one in held if not parent and one not in kept and one.gang.workload.is_rivals]
    return max(size - sum(books.quota(one, model) for one in given) - gpus(kept) - gpus(foreign), 0)


def taken_by(pods: Iterable[Member]) -> tuple[Counter[str], Counter[str]]:
    """Return the CPUs and the memory that these pods take of each node."""
    cpus, memory = Counter[str](), Counter[str]()
    for pod in pods:
        if (job := pod.gang.workload).cpus:
            cpus[pod.node] += job.cpus
            memory[pod.node] += job.memory
    return cpus, memory


@lru_cache(maxsize=10_000)
def _packs(sizes: tuple[float, ...], rooms: tuple[tuple[str, float], ...], allowed: tuple) -> bool:
    """The sizes fall, and `allowed` has each model with its GPUs."""
    if not sizes:
        return True
    size, left = sizes[0], dict(allowed)
    slots = {model: sum(room // ceil(size) for its, room in rooms if its == model) for model in left}
    if sum(min(count, max(min(left[one], 1e9), 0) // size) for one, count in slots.items()) < sizes.count(size):
        return False
    if sizes[-1] == size or sum(room for _, room in rooms) < sum(map(ceil, sizes)):
        return sizes[-1] == size
    places = {one: at for at, one in enumerate(rooms) if one[1] >= ceil(size) and left[one[0]] >= size}
    return any(
        _packs(
            sizes[1:],
            tuple(sorted((*rooms[:at], (model, room - ceil(size)), *rooms[at + 1 :]))),
            tuple((left | {model: left[model] - size}).items()),
        )
        for (model, room), at in places.items()
    )
