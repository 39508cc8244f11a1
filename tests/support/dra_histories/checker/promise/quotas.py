"""Whose quota a pod counts against, and how large that is."""

from collections.abc import Iterable
from functools import cached_property

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus

REMAINDER = "the work without a written quota"


class Quotas:
    """A *pool* is a queue, a parent's own pods, or the `REMAINDER`.

    Where the size of one can be read in two ways, it is surely no more than `most` and no less than `least`.
    With a `model`, only its nodes and quotas count.
    """

    def __init__(self, books: Books, model: str = "") -> None:
        self._books, self.model = books, model
        self._written = written = {name: one for name, one in books.queues.items() if one.quota != ev.UNLIMITED}
        written |= {name: one._replace(quota=books.quota(one, model)) for name, one in written.items() if model}
        self._pools: dict[str, tuple[str, ...]] = {}
        self.most = {name: float(one.quota) for name, one in written.items()}
        self.least = dict(self.most)
        self.add_up = all(one.parent in {"", *written} for one in written.values())
        """Whether the queues form a tree in which no children have more than their parent."""
        for name in {one.parent for one in written.values()} & written.keys():
            parent, given = written[name], sum(books.quota(one, model) for one in books.children(name))
            # A limit stops starts, and takes no quota from what runs.
            self.most[_own_pods(name)], self.least[_own_pods(name)] = max(parent.quota - given, 0), 0
            self.add_up &= given <= min(parent.quota, parent.limit)
        promised = sum(one.quota for one in written.values() if not one.parent)
        nodes = [one for one in books.nodes.values() if model in {"", one.model}]
        usable = sum(one.gpus - len(one.uncounted) for one in nodes if not one.is_cordoned)
        outside = [one for one in books.pods.values() if one.node and not self.pools(one.gang.workload)]
        rivals = gpus(one for one in outside if one.runs and one.gang.workload.is_rivals)
        self.most[REMAINDER] = max(sum(one.gpus for one in books.all_nodes()) - rivals - promised, 0)
        self.least[REMAINDER] = max(usable - gpus(outside) - promised, 0)
        self._keep_whole_gpus(usable)
        self._fit = self.add_up and promised <= usable

    @cached_property
    def by_model(self) -> list[Quotas]:
        """The quotas by which reclaim goes: those of each model, or else these."""
        books = self._books
        return [Quotas(books, one) for one in books.accounts()] if has_models(books) and not self.model else [self]

    @property
    def fit(self) -> bool:
        """Whether the quotas fit the cluster."""
        return self._fit and all(one is self or (one.model and one.fit) for one in self.by_model)

    def counts(self, pod: Member) -> bool:
        """Whether it takes GPUs of these quotas. Placeholders only keep nodes warm, and take nothing."""
        if not pod.made.gpus or is_placeholder(pod.gang.workload):
            return False
        return not self.model or self.is_here(pod.node or pod.nomination[1])

    def is_here(self, node: str) -> bool:
        """Whether the node's GPUs count for these quotas."""
        return not self.model or node not in self._books.nodes or self._books.nodes[node].model == self.model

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
        if job.queue not in self._pools:
            own = [_own_pods(job.queue)] if _own_pods(job.queue) in self.most else []
            self._pools[job.queue] = (*own, *(one.name for one in self._books.path(job.queue)))
        return self._pools[job.queue]

    def has_own(self, job: ev.Submitted) -> bool:
        """Whether the job is in a queue without children whose quota is written."""
        return self.pools(job)[:1] == (job.queue,) and not is_placeholder(job)

    def used(self, pool: str, pods: Iterable[Member]) -> float:
        """Return what these pods take of the pool."""
        return gpus(one for one in pods if pool in self.pools(one.gang.workload) and self.counts(one))

    def held(self, pool: str) -> float:
        """Return the GPUs of the places that are held for the pool's jobs."""
        places = (one for one in self._books.held.places if self.is_here(one.node))
        return sum(one.gpus for one in places if pool in self.pools(ev.Submitted("", one.queue)))


def has_models(books: Books) -> bool:
    """Whether a queue has terms for a GPU model."""
    return any(one.models for one in books.queues.values())


def is_placeholder(job: ev.Submitted) -> bool:
    return job.priority < 0


def _own_pods(parent: str) -> str:
    return f"{parent} itself"
