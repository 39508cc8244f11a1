"""Counts of a job's members, kept between questions so that one more pod of a large gang costs as much as any pod."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from itertools import islice
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.ids import ObjectKey


class CountedMember(NamedTuple):
    """A member that counts towards the minimum. One that has succeeded has no node."""

    leaf: str
    node: str = ""
    is_bound: bool = False
    follows: bool = False
    is_victim: bool = False


class MemberTally:
    """The counts of one job. Touched members are read again before the next question, also after a rollback."""

    __slots__ = (
        "_gone", "_members", "being_bound", "bound", "bound_by_leaf", "counts", "followers", "job", "nodes", "touched",
        "victims",
    )  # fmt: skip

    def __init__(self, job: Job, members: Iterable[ObjectKey]) -> None:
        self.job, self.touched = job, set(members)
        self.counts = Counter[str]()
        self.nodes: dict[str, dict[str, int]] = {}
        """By leaf and node, the number of placed members."""
        self.bound = 0
        self.bound_by_leaf: dict[str, int] = {}
        self.being_bound: dict[str, int] = {}
        """The keys are the names of the placed members that are not bound yet, but for the followers."""
        self.followers = Counter[str]()
        """By leaf, the surplus that waits for the minimum to be bound."""
        self.victims = Counter[str]()
        self._members: dict[ObjectKey, CountedMember] = {}
        self._gone: dict[str, int] = {}

    @property
    def has_begun(self) -> bool:
        """Whether a member is bound, or has done its work."""
        return bool(self.bound) or self.counts.total() > sum(sum(one.values()) for one in self.nodes.values())

    @property
    def succeeded(self) -> Counter[str]:
        """By leaf, the members that count because they have done their work."""
        return self.counts - Counter({leaf: sum(nodes.values()) for leaf, nodes in self.nodes.items()})

    @property
    def unbound(self) -> Counter[str]:
        """By leaf, the placed members that are not bound yet."""
        return Counter({leaf: sum(nodes.values()) for leaf, nodes in self.nodes.items()}) - Counter(self.bound_by_leaf)

    @property
    def any_bound(self) -> list[ObjectKey]:
        """One of the bound members, if there are any."""
        return list(islice((key for key, one in self._members.items() if one.is_bound), 1))

    def counts_for(self, job: Job) -> bool:
        """Whether the members are in the same leaves of that job."""
        own = self.job
        has_leaves = bool(own.root.children) == bool(job.root.children)
        return has_leaves and (own.segments, own.replicated, own.tasks) == (job.segments, job.replicated, job.tasks)

    def set_gone(self, gone: Mapping[str, int]) -> None:
        """Count, by subgroup, the members that have completed and whose pods no longer exist."""
        if self._gone != gone:
            for counts, sign in ((self._gone, -1), (gone, 1)):
                for subgroup, count in counts.items():
                    add_count(self.counts, self.job.leaf_at(subgroup, 0, ""), sign * count)
            self._gone = dict(gone)

    def refresh(self, read: Callable[[Job, ObjectKey], CountedMember | None]) -> None:
        """Read the touched members again."""
        while self.touched:
            key = self.touched.pop()
            now = read(self.job, key)
            if before := exchange(self._members, key, now):
                self._count(key.name, before, -1)
            if now:
                self._count(key.name, now, 1)

    def _count(self, name: str, member: CountedMember, step: int) -> None:
        add_count(self.counts, member.leaf, step)
        if member.is_victim:
            add_count(self.victims, member.leaf, step)
        if member.node:
            add_count(self.nodes.setdefault(member.leaf, {}), member.node, step)
            if member.is_bound:
                self.bound += step
                add_count(self.bound_by_leaf, member.leaf, step)
            elif member.follows:
                add_count(self.followers, member.leaf, step)
            else:
                add_count(self.being_bound, name, step)
