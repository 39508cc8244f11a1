"""The functions and values of reservations as release 0.12.9 offered them."""

from collections.abc import Callable

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, NodeHints, decide_pod
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.state.assignments import Assignment


def pod_without_borrowing(
    cluster: Cluster, place: Assignment, budget: SearchBudget, hints: NodeHints
) -> tuple[Assignment, int]:
    """Return the place, or the best one if the pod would be evicted from it for a reservation; and the steps."""
    if not _borrows(cluster, place, hints):
        return place, 0
    other, steps = decide_pod(cluster, place.pod, budget, hints)
    return other if isinstance(other, Assignment) else place, steps


def job_without_borrowing(
    cluster: Cluster, found: JobPlacement, hints: HintsOf, place_again: Callable[[], JobPlacement]
) -> JobPlacement:
    """Return the same for the places of a job, which are not assumed."""
    if not any(_borrows(cluster, one, hints(one.pod)) for one in found.assignments):
        return found
    other = place_again()
    return replace(other if other.assignments else found, steps=found.steps + other.steps)


def _borrows(cluster: Cluster, place: Assignment, hints: NodeHints) -> bool:
    is_settled = place.node in (*hints.nominated, hints.only) or cluster.placements.promise_of(place.pod.metadata.uid)
    return not is_settled and cluster.reservations.would_be_victim(place.pod, place.node)
