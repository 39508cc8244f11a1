"""The minimum of a semi-preemptible job is a number of members, within what it was granted.

A pod that was bound as part of the minimum had quota, and stays protected. Any other one that is part of it now has
moved up, after an edit or a member's failure, and is protected only if the quota covers it.

A member that succeeds keeps its place in the minimum, unless its Job has more completions than it runs at once. Pods
without the annotation of their grant go by their present fields, but such a gang is protected only as far as the quota
goes, in the order of binding.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import reduce
from math import inf
from operator import or_

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.families.built_in import is_sweep
from dra_scheduling.jobs.job import DisruptionMode, Job, MemberGroup
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts


def granted_and_moved_up(jobs: JobIndex, job: Job, minimum: Sequence[Pod]) -> tuple[list[Pod], list[list[Pod]]]:
    """Divide a minimum, the most senior pod first. What is in neither part has no place in it as it was granted."""
    granted, others = list[Pod](), list[Pod]()
    for pod in minimum:
        (granted if (grant := grant_of(pod)) and not grant.above else others).append(pod)
    if not others:
        return granted, []
    if job.disruption is not DisruptionMode.MINIMUM:
        # One protected member would shield the others.
        return [], [list(minimum)]
    root, owner = jobs.whole(job).root, jobs.batch_job_of(others[0])
    # A member that has succeeded keeps its place, unless the next pod of a sweep follows it.
    done = 0 if owner and is_sweep(owner) else root.lacking({}) - root.lacking(jobs.tally(job).succeeded)
    size, places = root.lacking({}) if done else inf, enumerate(others, len(granted) + done)
    return granted, [[pod] for place, pod in places if place < (one.above if (one := grant_of(pod)) else size)]


def exchangeable(
    job: Job, kept: Sequence[Pod], spare: Sequence[Pod], leaf_of: Callable[[Pod], str], size: Callable[[Pod], Amounts]
) -> Iterator[Pod]:
    """Yield the kept members that may go instead of a spare one: whoever then takes their place is no larger."""
    if job.disruption is not DisruptionMode.MINIMUM:
        return
    optional = [one.children for one in job.root.walk() if one.minimum < len(one.children)]
    if any(len({child.lacking({}) for child in children}) > 1 for children in optional):
        return
    place = (lambda _pod: "") if optional else leaf_of
    largest = {one: reduce(or_, map(Counter, map(size, pods))) for one, pods in grouped_by(spare, place).items()}
    yield from (pod for pod in kept if place(pod) in largest and largest[place(pod)] <= Counter(size(pod)))


def lowered(group: MemberGroup, kept: Mapping[str, int]) -> MemberGroup:
    """Return the tree whose minimum is met by so many pods of each leaf."""
    if group.is_satisfied(kept):
        return group
    if not group.children:
        return replace(group, minimum=kept.get(group.name, 0))
    # A subgroup without a kept pod is optional.
    has_kept = [any(kept.get(leaf.name) for leaf in one.leaves()) for one in group.children]
    children = tuple(lowered(one, kept) if has else one for one, has in zip(group.children, has_kept, strict=True))
    minimum = min(group.minimum, sum(one.is_satisfied(kept) for one in children))
    return replace(group, minimum=minimum, children=children, total=min(group.total, sum(kept.values())))
