"""Which of all that the nodes have against a pod would stay once other pods have left."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_reports.explain.node_rows import NodeGroup, NodeView, ResourceServer, wanted_groups
from dra_reports.explain.request_counts import RequestCount
from dra_reports.waits.causes import cause_named
from dra_reports.waits.phrases import level_noun
from dra_reports.waits.verdicts import unserved_in
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, fold
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.remedies import UnservedResource
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Unschedulable


def is_only_busy(cluster: Cluster, pod: Pod, group: NodeGroup) -> bool:
    """Whether the nodes have nothing against the pod that would stay once other pods have left."""
    return not _lasting(cluster, pod, group)


def as_refused(cluster: Cluster, pod: Pod, groups: Sequence[NodeGroup]) -> Unschedulable:
    """Return the outcome of an attempt in which each node names what lasts. The scheduler hears its first refusal."""

    def telling(group: NodeGroup) -> Refusal:
        if not (lasting := _lasting(cluster, pod, group)):
            return group.view.refusals[0]
        return replace(lasting[0], facts=replace(lasting[0].facts, is_short_when_empty=True))

    reasons = fold((), ((telling(one), len(one.names)) for one in groups if one.view.refusals))
    return Unschedulable(pod=pod, message="", reasons=reasons, wake=ClusterEvent.NOTHING)


def nearest_node(groups: Sequence[NodeGroup], cause: str) -> str:
    """Return the node that lacks least among those that refuse the pod for this cause, else nothing."""
    views = (one.view for one in wanted_groups(groups))
    refusing = [one for one in views if any(cause_named(each.reason) == cause for each in one.refusals)]
    return min(refusing, key=lambda one: one.distance).node if refusing else ""


def unserved_resources(cluster: Cluster, groups: Sequence[NodeGroup]) -> list[UnservedResource]:
    """Return the pod's extended resources that some node has neither a device plugin nor a class for."""
    names = {one.resource for group in groups for one in group.view.served if one.server is ResourceServer.NOBODY}
    return [unserved_in(cluster, name) for name in sorted(names)]


def unserved_everywhere(cluster: Cluster, groups: Sequence[NodeGroup]) -> list[UnservedResource]:
    """Return those that no node has either for."""
    served = {one.resource for group in groups for one in group.view.served if one.server is not ResourceServer.NOBODY}
    return [one for one in unserved_resources(cluster, groups) if one.resource not in served]


def level_of(job: Job) -> str:
    """Return the required topology level as a noun: `rack` for the label `example.com/rack`."""
    return level_noun(job.root.constraint.required_topology_level)


def _lasting(cluster: Cluster, pod: Pod, group: NodeGroup) -> list[Refusal]:
    """Return the refusals that last by their kind, and the shortages that these nodes have even when they are empty."""

    def lasts(refusal: Refusal) -> bool:
        if name := refusal.facts.resource:
            return _largest_node(cluster, name, group.names) < pod_requests(pod).get(name)
        short = _short(group.view) if refusal is group.view.shortage else ()
        return refusal.is_lasting or any(_had(count) < (count.wanted or 1) for count in short)

    return list(filter(lasts, group.view.refusals))


def _largest_node(cluster: Cluster, name: str, nodes: Sequence[str]) -> int:
    return max((cluster.nodes[node].allocatable.get(name, 0) for node in nodes), default=0)


def _had(count: RequestCount) -> int:
    """Return how many devices the request could have on the node if no other claim had any."""
    return count.available + count.taken + count.without_room + count.without_counters


def _short(view: NodeView) -> Iterator[RequestCount]:
    """Yield the nearest alternative of each request that lacks devices."""
    for place in dict.fromkeys(one.place for one in view.requests):
        every = (one for one in view.requests if one.place == place)
        nearest = min(every, key=lambda one: (_had(one) < (one.wanted or 1), one.missing))
        if nearest.missing:
            yield nearest
