"""Finds a required topology on a pod that the pod's job does not honour."""

from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.pods import Pod

REQUIRED_PLACEMENT = "kai.scheduler/topology-required-placement"
SEGMENT_REQUIRED_PLACEMENT = "kai.scheduler/segment-topology-required-placement"


def required_levels(pod: Pod) -> tuple[tuple[str, str], ...]:
    """Return the pod's annotations that require a level, with their values."""
    terms = OwnerTerms.of(pod.metadata)
    found = (REQUIRED_PLACEMENT, terms.required_level), (SEGMENT_REQUIRED_PLACEMENT, terms.segment_required_level)
    return tuple(one for one in found if one[1])


def ignored_levels(job: Job, leaf: str, pod: Pod) -> list[tuple[str, str]]:
    """Return those of the `required_levels` that no group above the pod has."""
    asked = required_levels(pod)
    honoured = _levels_above(job.root, leaf) if asked else None
    if honoured is None:
        return []
    # The leader's template may be that of the workers, but the leader need not be in a segment.
    return [
        (key, level)
        for key, level in asked
        if level not in honoured and (key == REQUIRED_PLACEMENT or not (job.segments or job.part_segments))
    ]


def _levels_above(group: MemberGroup, leaf: str) -> set[str] | None:
    """Return the required levels from the group down to the leaf; None if there is no such leaf."""
    below = (_levels_above(child, leaf) for child in group.children)
    found = set() if group.name == leaf else next((one for one in below if one is not None), None)
    return None if found is None else {*found, group.constraint.required_topology_level}
