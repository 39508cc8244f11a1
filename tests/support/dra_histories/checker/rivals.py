"""Finds a GPU that both schedulers have given out, and says whether the manual allows that."""

from collections.abc import Callable, Iterator

from dra_histories.checker.books import Books, Gang, Member, card, gpus

PAUSE_SECONDS = 3600.0
"""So long a job evicts no more, once the other scheduler has taken its promised place."""
Excuse = Callable[[Member, Member], str]
"""Why our pod and theirs may collide; nothing if they may not."""


def was_dead(_ours: Member, theirs: Member) -> str:
    return "its scheduler was dead" if theirs.is_overdue else ""


def collisions(books: Books, pod: Member, plugin_gpus: int | None, excuse: Excuse = was_dead) -> Iterator[str]:
    """Yield the excuse for each collision of a pod that was just bound. It is empty if there is none."""
    on_node = [one for one in books.pods.values() if one.node == pod.node]
    ours, theirs = ([one for one in on_node if one.gang.workload.is_rivals == side] for side in (False, True))
    # Only what was bound after the other's decision can have been unknown to it.
    raced = {(one, other): excuse(one, other) for one in ours for other in theirs if one.bound_at >= other.assumed_at}
    if plugin_gpus is None:
        for pair in ((one, other) for one in ours for other in theirs if pod in {one, other}):
            if {*map(card, pair[0].devices)} & {*pair[1].devices}:
                yield raced.get(pair, "")
    elif theirs and pod.made.gpus and gpus(on_node) > plugin_gpus:
        yield max((why for (one, _), why in raced.items() if pod in theirs or one is pod), default="")


def has_lost_promise(books: Books, gang: Gang) -> bool:
    """Whether its promised place went lately to a pod of the other scheduler, of whose kind more are waiting."""
    winners = (one.lost_to for one in gang.members if one.lost_to)
    kinds = {_kind(one) for one in winners if books.now < one.bound_at + PAUSE_SECONDS}
    return any(not one.node and one.gang.workload.is_rivals and _kind(one) in kinds for one in books.pods.values())


def _kind(pod: Member) -> tuple:
    job = pod.gang.workload
    return pod.made.gpus, job.cpus, job.model, job.needs_dra, job.needs_mig


def collision_fault(pod: Member) -> tuple[str, str]:
    return "device", f"{pod.made.pod} gets a GPU of {pod.node} that a pod of the other scheduler has"
