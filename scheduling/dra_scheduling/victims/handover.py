"""A job that displaces a nominee ends its promise. The victims of that promise stay then, and are not inherited."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.pods import Pod


def has_running_victims(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod has a promise with a victim that is not evicted yet."""
    at = cluster.placements
    promise = at.promise_of(pod.metadata.uid)
    terms = None if promise is None else promise.assignment.promise
    return terms is not None and any(at.takes_room(one.uid) and not at.is_terminating(one.uid) for one in terms.victims)


def evicting_nominees(cluster: Cluster, pods: Iterable[Pod]) -> frozenset[str]:
    """Return the UIDs of those pods for which `has_running_victims` is true."""
    return frozenset(pod.metadata.uid for pod in pods if not pod.spec.node_name and has_running_victims(cluster, pod))


@contextmanager
def victims_staying(cluster: Cluster, nominees: Iterable[str]) -> Iterator[None]:
    """Let the promises of these pods keep their room, but evict nobody, in a statement around the block."""
    at = cluster.placements
    with cluster.statement():
        for plan in filter(None, map(at.plan_of, sorted(nominees))):
            if plan.promise is not None and (terms := plan.assignment.promise) is not None:
                idle = replace(plan.assignment, promise=replace(terms, victims=()))
                at.set_plan(idle.pod, replace(plan, assignment=idle, promise=replace(plan.promise, assignment=idle)))
                # A pod that stays needs no new place.
                staying = {
                    one.uid for one in terms.victims if at.takes_room(one.uid) and not at.is_terminating(one.uid)
                }
                cluster.holds.lift([one for one in cluster.holds.of_kind(MOVE) if one.id in staying])
        yield
