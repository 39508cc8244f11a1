"""Whose quota a pod counts against, and how large that is."""

from collections.abc import Iterable

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus

REMAINDER = "the work without a written quota"


class Quotas:
    """A *pool* is a queue, a parent's own pods, or the `REMAINDER`.

    Where the size of one can be read in two ways, it is surely no more than `most` and no less than `least`.
    """

    def __init__(self, books: Books) -> None:
        self._books = books
        self._written = written = {name: one for name, one in books.queues.items() if one.quota != ev.UNLIMITED}
        self.most = {name: float(one.quota) for name, one in written.items()}
        self.least = dict(self.most)
        self.add_up = all(one.parent in {"", *written} for one in written.values())
        """Whether the queues form a tree in which no children have more than their parent."""
        for name in {one.parent for one in written.values()} & written.keys():
            parent, given = written[name], sum(one.quota for one in books.children(name))
            # A limit stops starts, and takes no quota from what runs.
            self.most[_own_pods(name)], self.least[_own_pods(name)] = max(parent.quota - given, 0), 0
            self.add_up &= given <= min(parent.quota, parent.limit)
        promised = sum(one.quota for one in written.values() if not one.parent)
        usable = sum(one.gpus - len(one.tainted) for one in books.nodes.values() if not one.is_cordoned)
        outside = [one for one in books.pods.values() if one.node and not self.pools(one.gang.workload)]
        rivals = gpus(one for one in outside if one.runs and one.gang.workload.is_rivals)
        self.most[REMAINDER] = max(sum(one.gpus for one in books.all_nodes()) - rivals - promised, 0)
        self.least[REMAINDER] = max(usable - gpus(outside) - promised, 0)
        self._keep_whole_gpus(usable)
        self.fit = self.add_up and promised <= usable and not has_models(books)
        """Whether the quotas fit the cluster."""

    def _keep_whole_gpus(self, usable: float) -> None:
        """A quota may be asked for in whole GPUs, so split ones are left over only for the work that runs on them."""
        books = self._books
        split = {name: one for name, one in books.nodes.items() if one.is_split and one.gpus}
        if not split or not any(one.gpus for name, one in books.nodes.items() if name not in split):
            return
        own = [one for one in books.pods.values() if self.pools(one.gang.workload) == (REMAINDER,)]
        own = [one for one in own if one.gang.workload.needs_mig and (one.node or one.is_nominated)]
        size = sum(one.gpus for one in split.values() if not one.is_cordoned)
        self.least[REMAINDER] = max(self.least[REMAINDER] - size, 0)
        if usable > size:
            self.most[REMAINDER] = min(self.most[REMAINDER], max(self.most[REMAINDER] - size, 0) + gpus(own))

    def pools(self, job: ev.Submitted) -> tuple[str, ...]:
        """Return the job's pool and those above it; none if the job is not ours to charge."""
        if job.is_system or job.is_kueues or job.is_rivals:
            return ()
        if job.queue not in self._written:
            return (REMAINDER,)
        path = tuple(one.name for one in self._books.path(job.queue))
        return (_own_pods(job.queue), *path) if _own_pods(job.queue) in self.most else path

    def has_own(self, job: ev.Submitted) -> bool:
        """Whether the job is in a queue without children whose quota is written."""
        return self.pools(job)[:1] == (job.queue,) and not is_placeholder(job)

    def used(self, pool: str, pods: Iterable[Member]) -> float:
        """Return what these pods take of the pool. Placeholders only keep nodes warm, and take nothing."""
        jobs = ((one, one.gang.workload) for one in pods)
        return gpus(one for one, job in jobs if pool in self.pools(job) and not is_placeholder(job))

    def held(self, pool: str) -> float:
        """Return the GPUs of the places that are held for the pool's jobs."""
        return sum(one.gpus for one in self._books.held.places if pool in self.pools(ev.Submitted("", one.queue)))


def has_models(books: Books) -> bool:
    """Whether a queue has terms for a GPU model. The pools here count GPUs of any model."""
    return any(one.models for one in books.queues.values())


def is_placeholder(job: ev.Submitted) -> bool:
    return job.priority < 0


def _own_pods(parent: str) -> str:
    return f"{parent} itself"
