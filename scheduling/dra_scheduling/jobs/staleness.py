"""Finds the pods that run in vain because their gang, or their subgroup, is below its minimum."""

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.job_index import JobIndex, has_completed
from dra_scheduling.model.pods import Pod

DEFAULT_GRACE = 60.0
STALE, BELOW_MINIMUM, SUBGROUP_BELOW_MINIMUM = "Stale", "BelowMinimum", "SubGroupBelowMinimum"
"""A condition of PodGroups, and its reasons."""


def grace_of(job: Job, default: float = DEFAULT_GRACE) -> float:
    """Return for how many seconds the job may run below its minimum, which may be infinite."""
    seconds = default if job.staleness_grace is None else job.staleness_grace
    return math.inf if seconds < 0 else seconds


def stale_parts(jobs: JobIndex, job: Job, running: Sequence[Pod]) -> dict[str, list[Pod]]:
    """Return the running pods of the topmost groups below their minimum, by subgroup; the whole gang has no name.

    A gang of which a member has completed is winding down, and has no stale parts.
    """
    if not running or job.fault is not None or any(map(has_completed, jobs.members(job))):
        return {}
    by_leaf: dict[str, list[Pod]] = {}
    for pod in running:
        by_leaf.setdefault(jobs.leaf_of(job, pod), []).append(pod)
    parts = _below_minimum(job.root, {leaf: len(pods) for leaf, pods in by_leaf.items()})
    found = {part.name: [pod for leaf in part.leaves() for pod in by_leaf.get(leaf.name, ())] for part in parts}
    return {name: pods for name, pods in found.items() if pods}


def progress(jobs: JobIndex, job: Job, part: str, pods: Sequence[Pod]) -> str:
    """Return how far these pods take a part of the job, such as `2 of 3 pods` or `1 of 2 subgroups`."""
    group = next(one for one in job.root.walk() if one.name == part)
    counts = Counter(jobs.leaf_of(job, pod) for pod in pods)
    if not group.children:
        return f"{counts[part]} of {group.minimum} pods"
    return f"{sum(child.is_satisfied(counts) for child in group.children)} of {group.minimum} subgroups"


def stale_message(jobs: JobIndex, job: Job, part: str, pods: Sequence[Pod]) -> str:
    """Return what a stale part lacks."""
    subject = f"subgroup {part} of {job.key}" if part else job.key
    return f"{subject} runs below its minimum, with {progress(jobs, job, part, pods)}"


def _below_minimum(group: MemberGroup, counts: Mapping[str, int]) -> Iterator[MemberGroup]:
    if not group.is_satisfied(counts):
        yield group
        return
    for child in group.children:
        yield from _below_minimum(child, counts)
