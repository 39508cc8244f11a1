"""The minimums that a running gang has reached. Only a gang that falls below these has lost a member.

They are stored in a condition of the PodGroup, since KAI's CRDs would prune a field of ours.
"""

from collections import Counter
from collections.abc import Container, Iterator, Mapping
from itertools import accumulate

from msgspec.structs import replace

from dra_scheduling.jobs.job import ALL_TASKS, Job, MemberGroup
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.membership import GroupSource
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.owners.owner_kinds import is_vital
from dra_scheduling.model.base import Value
from dra_scheduling.model.conditions import Condition, condition_of
from dra_scheduling.model.pods import Pod

REACHED = "MinimumReached"
LONGEST_MESSAGE = 32_000
"""Subgroups that do not fit into the message are judged after a restart like those of a gang without a record."""
_ROOT, _DONE, _MOST_DIGITS = "*", "done", 9


class ReachedMinimums(Value, frozen=True):
    """The minimum that each subgroup last met; the root has no name. In `completed` leaves a member has succeeded."""

    minimums: dict[str, int] = {}  # noqa: RUF012  msgspec copies it
    completed: tuple[str, ...] = ()

    @property
    def condition(self) -> Condition:
        """The stored form, such as `*=2 init=done worker=4`."""
        values: dict[str, object] = {**self.minimums, **dict.fromkeys(self.completed, _DONE)}
        words = [f"{name or _ROOT}={value}" for name, value in values.items()]
        ends = accumulate(len(word) + 1 for word in words)
        message = " ".join(word for word, end in zip(words, ends, strict=True) if end <= LONGEST_MESSAGE)
        return Condition(REACHED, "True", REACHED, message)

    @staticmethod
    def read(stored: Condition) -> ReachedMinimums:
        """Return the minimums in a `condition`. What cannot be read is left out."""
        words = (word.rpartition("=") for word in stored.message.split())
        values = {"" if name == _ROOT else name: value for name, _, value in words if name}
        completed = tuple(name for name, value in values.items() if value == _DONE)
        numbers = {name: int(text) for name, text in values.items() if text.isdecimal() and len(text) <= _MOST_DIGITS}
        return ReachedMinimums(dict.fromkeys(completed, 0) | numbers, completed)

    def applied_to(self, group: MemberGroup, replicated: Container[str]) -> MemberGroup:
        """Return the tree without what was added to it, or has completed, since the gang was whole."""
        children = tuple(self.applied_to(one, replicated) for one in group.children if one.name in self.minimums)
        minimum = 0 if group.name in self.completed else min(group.minimum, self.minimums.get(group.name, 0))
        if group.children and group.name not in replicated:
            # A subgroup that was taken out of the spec is not lost. A replica has its leaf only while it has pods.
            minimum = min(minimum, len(children))
        total = 0 if self.completed else min(group.total, self.minimums.get(ALL_TASKS, 0))
        return replace(group, minimum=minimum, total=total, children=children)


def running_members(jobs: JobIndex, job: Job) -> list[Pod]:
    """Return the members that are bound and at work. Those of an earlier run are their owner's to delete."""
    return [pod for pod in jobs.placed(job) if pod.spec.node_name and not jobs.is_left_over(pod)]


def reached_minimums(jobs: JobIndex, job: Job, known: ReachedMinimums | None) -> ReachedMinimums | None:
    """Return the `known` record, or else the stored one, brought up to date; None if no member runs."""
    tally = jobs.tally(job)
    if not tally.bound:
        return None
    before, done = known or _stored(jobs, job), tally.succeeded
    counts = Counter(tally.bound_by_leaf) + done
    # While a known gang has its minimum, any member shows its owner, and a large one need not be read.
    is_whole = before is not None and job.root.is_satisfied(counts)
    pods = jobs.rollouts.pods(tally.any_bound) if is_whole else running_members(jobs, job)
    if before is None:
        # Pods that ran before their owner asked for a gang were not placed by its minimum.
        is_older = any("" < pod.status.start_time < job.created for pod in pods)
        had = jobs.counts(job) + _lost_vital_members(jobs, job)
        minimums = dict(_first_seen(replace(job, may_grow=job.may_grow or is_older), had))
    else:
        # A minimum is placed as a whole, so a subgroup with one bound member has been whole.
        started = {one.name for one in job.root.walk() if _members(one, counts)}
        minimums = {name: minimum for name, minimum in _first_seen(job, counts) if name in started} | before.minimums
    groups = {one.name: one for one in job.root.walk()}
    later = {one.leaf for one in jobs.later_members(job)}
    met = {name: one.minimum for name, one in groups.items() if one.is_satisfied(counts)}
    # A stage whose pods are being created anew has no minimum for the moment.
    minimums |= {name: minimum for name, minimum in met.items() if name not in later or name not in minimums}
    if _has_grown_before_start(jobs, job, minimums):
        # The later members wait for all of a raised minimum, so the gang cannot work by the earlier one.
        minimums = {name: group.minimum for name, group in groups.items()}
    if "" in minimums and (replicas := _replicas_of_owner(jobs, job, pods[0])) is not None:
        # The pods that a scale-down takes away are not lost.
        minimums[""] = min(minimums[""], replicas)
    is_short = counts.total() < job.root.total
    # The pod that completed may have been deleted since.
    lasting = (name for name in (before.completed if before else ()) if name not in met or is_short)
    total = {ALL_TASKS: minimums.get(ALL_TASKS, 0) if is_short else job.root.total} if job.root.total else {}
    return ReachedMinimums(
        {name: minimums[name] for name in groups if name in minimums} | total,
        tuple(sorted(groups.keys() & {*done, *lasting})),
    )


def _has_grown_before_start(jobs: JobIndex, job: Job, minimums: Mapping[str, int]) -> bool:
    """Whether a minimum was raised while later members that the gang needs, created or not, have had no place."""
    unplaced = {name for name in jobs.starting_leaves(job.key) if not (minimums.get(name) or jobs.counts(job)[name])}
    root = jobs.whole(job).root
    others = {leaf.name: leaf.minimum for leaf in job.root.leaves() if leaf.name not in unplaced} if unplaced else {}
    return any(0 < minimums.get(name, 0) < now for name, now in others.items()) and not root.is_satisfied(others)


def _replicas_of_owner(jobs: JobIndex, job: Job, pod: Pod) -> int | None:
    """Return the replicas of a gang's only owner. A group that pods name may have members of other owners."""
    membership, wanted = jobs.membership(pod), jobs.wanted_pods(pod)
    is_of_owner = membership is not None and membership.source is not GroupSource.USER and not job.root.children
    return wanted[1] if wanted and is_of_owner else None


def _lost_vital_members(jobs: JobIndex, job: Job) -> Counter[str]:
    """Return, by leaf, the heads and launchers that wait for a place. No scale-up adds one."""
    placed = {pod.key for pod in jobs.placed(job)}
    waiting = (pod for pod in jobs.members(job) if not (pod.spec.node_name or pod.key in placed or is_stand_in(pod)))
    return Counter({jobs.leaf_of(job, pod) for pod in waiting if is_vital(pod)})


def _members(group: MemberGroup, counts: Mapping[str, int]) -> int:
    return sum(counts.get(leaf.name, 0) for leaf in group.leaves())


def _first_seen(job: Job, counts: Mapping[str, int]) -> Iterator[tuple[str, int]]:
    """Yield what was reached, as far as the members show. If the minimum may have grown, nothing counts as lost."""
    replicas = {leaf.name for one in job.root.walk() if one.name in job.replicated for leaf in one.children}
    if total := job.root.total:
        yield ALL_TASKS, min(total, _members(job.root, counts)) if job.may_grow else total
    for one in job.root.walk():
        there = sum(bool(_members(child, counts)) for child in one.children) or _members(one, counts)
        if not job.may_grow or (there and one.name in replicas):
            yield one.name, one.minimum
        elif there:
            yield one.name, min(one.minimum, there)


def _stored(jobs: JobIndex, job: Job) -> ReachedMinimums | None:
    group = jobs.groups.get(job.key)
    noted = None if group is None else condition_of(group.status.conditions, REACHED)
    return None if noted is None else ReachedMinimums.read(noted)
