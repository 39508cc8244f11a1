"""Whether a waiting job would have its GPUs, CPUs and limits once some pods are gone."""

from collections import Counter
from collections.abc import Collection, Iterable
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, fits
from dra_histories.checker.books import Books, Member, gpus


class Room:
    """Terminating pods keep their room, as do the promises and places of other jobs. The `closed` nodes are no option.

    The pods `leaving` are about to terminate for other jobs, and those `ahead` wait and count against limits.
    """

    def __init__(
        self,
        books: Books,
        ask: Ask,
        own: Collection[Member] = (),
        closed: Iterable[str] = (),
        leaving: Collection[Member] = (),
        ahead: Collection[Member] = (),
    ) -> None:
        self._books, self.ask, self.leaving = books, ask, leaving
        self._bound = [one for one in books.pods.values() if one.node]
        promised = [one for one in books.promised if one not in own]
        coming = Counter[str]()
        for node, amount in ((one.nomination[1], one.made.gpus) for one in promised):
            coming[node] += amount
        for pod in (one for one in leaving if one.node and not one.is_leaving):
            # These may have been chosen later, so they free nothing but the room that is promised.
            coming[pod.node] = max(coming[pod.node] - pod.made.gpus, 0)
        ending, free = [one for one in self._bound if one.is_leaving], Counter[str]()
        for place in books.held.places:
            # A place is not in the room of a pod that began to terminate later.
            awaits = any(one.node == place.node and one.leaving_since <= books.held_since[place] for one in ending)
            # Room for a fraction is counted in GPUs that have any, and each held fraction may fill another one.
            (coming if awaits else free)[place.node] += (ceil(place.gpus) if ask.is_fraction else place.gpus) or inf
        for pod in ending:
            coming[pod.node] -= pod.made.gpus
        # No event shows for whom a machine is being launched.
        machines = (one.name for one in books.all_nodes() if one.name not in books.nodes)
        self._kept = {**(+coming + free), **dict.fromkeys((*closed, *machines), inf)}
        self._cpus = [Member(one.made._replace(gpus=0), one.gang, one.nomination[1]) for one in promised]
        self._unbound = [*promised, *ahead]
        self._answers: dict[tuple, bool] = {}

    def keep(self, node: str, amount: float) -> None:
        """Leave so many more GPUs of the node to others."""
        self._kept[node] = self._kept.get(node, 0) + amount

    def fits(self, gone: Collection[Member]) -> bool:
        key = likeness(gone)
        if key not in self._answers:
            staying = [one for one in self._bound if one not in gone]
            is_allowed = all(self._is_below_limit(one, staying) for one in self._books.path(self.ask.job.queue))
            self._answers[key] = is_allowed and fits(self._books, self.ask, [*staying, *self._cpus], self._kept)
        return self._answers[key]

    def fits_with(self, moved: Collection[Member]) -> bool:
        """Whether the job and these pods, which have its `ties`, would all fit if they were placed anew."""
        both = self.ask._replace(sizes=[*self.ask.sizes, *(one.made.gpus for one in moved)])
        staying = [one for one in self._bound if one not in moved]
        is_allowed = all(self._is_below_limit(one, self._bound) for one in self._books.path(self.ask.job.queue))
        return is_allowed and fits(self._books, both, [*staying, *self._cpus], self._kept)

    def _is_below_limit(self, queue: ev.QueueSet, staying: list[Member]) -> bool:
        books = self._books
        if queue.limit == inf:
            return True
        held = sum(one.gpus for one in books.held.places if queue in books.path(one.queue))
        return gpus(books.below(queue, [*staying, *self._unbound])) + held + sum(self.ask.sizes) <= queue.limit


def ties(job: ev.Submitted) -> tuple:
    """Return what keeps its pods from some nodes. Moved pods are placed with the job only if that is the same."""
    return job.needs_dra, job.needs_mig, job.model, job.cpus, job.in_one_rack and job.workload


def likeness(pods: Iterable[Member]) -> tuple:
    """Return what is equal for sets of pods that free the same room, of the same workloads."""
    return tuple(
        sorted((one.made.workload, one.node, one.made.gpus, one.devices * (one.made.gpus < 1)) for one in pods)
    )
