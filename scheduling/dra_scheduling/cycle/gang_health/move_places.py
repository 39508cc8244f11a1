"""The places that a search finds for the members of a moving gang."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold, HoldCharge
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment


class NewPlace(NamedTuple):
    """The place for the next pod like `member`, which is running, pending or a stand-in."""

    member: Pod
    subgroup: str
    place: Assignment
    charge: HoldCharge


class Relocation(NamedTuple):
    """The running pods that have to go, and the places that make their parts whole."""

    pods: Sequence[Pod]
    places: Sequence[NewPlace]


def lift_holds(cluster: Cluster, job: Job, pods: Iterable[Pod]) -> list[Hold]:
    """Free and return the places that are held for the subgroups of these pods. Other subgroups keep their spares."""
    others = {leaf.name for leaf in job.root.leaves()} - {cluster.jobs.leaf_of(job, pod) for pod in pods}
    held = [one for one in cluster.holds.held_for(job.key) if one.kind == REPLACEMENT and one.subgroup not in others]
    cluster.holds.lift(held)
    return held


def new_places(
    cluster: Cluster, job: Job, members: Mapping[ObjectKey, Pod], places: Iterable[Assignment]
) -> list[NewPlace]:
    """Return the places with their charges. `members` has, by the key of each placed pod, the one it stands for."""
    return [
        NewPlace(members[one.pod.key], cluster.jobs.leaf_of(job, one.pod), one, charge_for(cluster, one.pod))
        for one in places
    ]
