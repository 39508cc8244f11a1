"""The minimum of a semi-preemptible job is a number of members, within what it was granted.

A pod that was bound as part of the minimum had quota, and stays protected. Any other one that is part of it now has
moved up, after an edit or a member's failure, and is protected only if the quota covers it.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import reduce
from operator import or_

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.job import DisruptionMode, Job, MemberGroup
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts


def granted_and_moved_up(job: Job, minimum: Sequence[Pod], succeeded: int = 0) -> tuple[list[Pod], list[list[Pod]]]:
    """Divide a minimum, the most senior pod first. Members that have `succeeded` keep their places in it.

    What is in neither part has no place in the minimum as it was granted.
    """
    granted, others = list[Pod](), list[Pod]()
    for pod in minimum:
        (granted if (grant := grant_of(pod)) and not grant.above else others).append(pod)
    if others and job.disruption is not DisruptionMode.MINIMUM:
        # One protected member would shield the others.
        return [], [list(minimum)]
    places = enumerate(others, len(granted) + succeeded)
    return granted, [[pod] for place, pod in places if not (grant := grant_of(pod)) or place < grant.above]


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
