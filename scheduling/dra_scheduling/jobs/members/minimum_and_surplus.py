"""Divides the members of a job into its minimum and the parts that it can lose."""

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import chain

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.job import DisruptionMode, Job, MemberGroup
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.membership import task_order
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.model.pods import Pod

Parts = list[list[Pod]]


def minimum_and_surplus(jobs: JobIndex, job: Job, placed: Sequence[Pod]) -> Parts:
    """Return the pods of the minimum, and after them each further pod or subgroup. Those that started first stay."""
    if job.disruption is DisruptionMode.ALL:
        return [list(placed)]

    job, pods = jobs.whole(job), sorted(placed, key=partial(seniority, jobs))
    by_leaf = grouped_by(pods, lambda pod: jobs.leaf_of(job, pod))
    counts = {leaf: len(some) for leaf, some in by_leaf.items()}
    places = {pod.key: place for place, pod in enumerate(pods)}

    def divided(group: MemberGroup) -> Parts:
        if group.is_whole:
            return [_below(group, by_leaf)]
        if not group.children:
            own = _below(group, by_leaf)
            return [own[: group.minimum], *([pod] for pod in own[group.minimum :])]
        children = [(child.lacking(counts), divided(child)) for child in group.children]
        children.sort(key=lambda one: (one[0], max((places[pod.key] for pod in one[1][0]), default=len(pods))))
        needed = [parts for _, parts in children[: group.minimum]]
        # The further pods of an optional subgroup run only with its own minimum, if it has one.
        optional = ([list(chain(*parts))] if parts[0][1:] else parts for _, parts in children[group.minimum :])
        others = chain(*optional)
        return [[pod for parts in needed for pod in parts[0]], *(one for parts in needed for one in parts[1:]), *others]

    minimum, *surplus = divided(job.root)
    return [minimum, *sorted(filter(None, surplus), key=lambda part: max(places[pod.key] for pod in part))]


def seniority(jobs: JobIndex, pod: Pod) -> tuple[object, ...]:
    """Return a key by which the members that stay longest sort first."""
    start, is_down = pod.status.start_time, jobs.serves(pod) and not is_up(pod)
    ordinal = 0
    # The members of training keep what they were granted. Those of one numbered replica are alike.
    if (counted := jobs.ordinals.starts.get(pod.key)) and jobs.serves(pod):
        (start, ordinal), is_down = counted, jobs.ordinals.turns[pod.key].is_unready
    return task_order(pod), not pod.spec.node_name, is_down, not start, start, ordinal, pod.rank


def open_end(jobs: JobIndex, job: Job, parts: Parts) -> Pod | None:
    """Return the last pod, if a junior one of its subgroup would be one more part, and change no other."""
    match parts:
        # One alone may be the beginning of an optional subgroup's minimum.
        case [_, *_, [before], [last]] if jobs.leaf_of(whole := jobs.whole(job), before) == jobs.leaf_of(whole, last):
            return last
    return None


def _below(group: MemberGroup, by_leaf: Mapping[str, list[Pod]]) -> list[Pod]:
    return [pod for leaf in group.leaves() for pod in by_leaf.get(leaf.name, ())]
