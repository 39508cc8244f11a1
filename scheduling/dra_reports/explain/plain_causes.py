"""What the nodes have against a job, in one plain sentence. The lasting reason comes before the passing one."""

from collections.abc import Iterator, Sequence

from dra_reports.explain.node_rows import NodeGroup, NodeView, ResourceServer, wanted_groups
from dra_reports.explain.request_counts import RequestCount
from dra_reports.listings.wait_causes import NO_SUCH_DEVICE, devices_text, free_text, shortage_text
from dra_reports.status.wait_messages import unserved_in
from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import Refusal, Wording, as_reason, in_words
from dra_scheduling.basics.resources import amount_text
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.remedies import UnservedResource
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.gang_refusals import GangRefusal, ObstacleKind

EACH_POD = "each pod"


def is_only_busy(cluster: Cluster, pod: Pod, group: NodeGroup) -> bool:
    """Whether the nodes have nothing against the pod that would stay once other pods have left."""
    return not _lasting(cluster, pod, group)


def unserved_resources(cluster: Cluster, groups: Sequence[NodeGroup]) -> list[UnservedResource]:
    """Return the pod's extended resources that some node has neither a device plugin nor a class for."""
    names = {one.resource for group in groups for one in group.view.served if one.server is ResourceServer.NOBODY}
    return [unserved_in(cluster, name) for name in sorted(names)]


def level_of(job: Job) -> str:
    """Return the required topology level as a noun: `rack` for the label `example.com/rack`."""
    return _noun(job.root.constraint.required_topology_level)


def nodes_cause(cluster: Cluster, pod: Pod, groups: Sequence[NodeGroup], who: str) -> str:
    """Return why none of these nodes takes the pod, by the nearest one. `who` is the subject of the sentence."""

    def distance(group: NodeGroup) -> tuple[object, ...]:
        lasting = _lasting(cluster, pod, group)
        return group.view.shortage in lasting, len(lasting), group.view.distance

    group = min(wanted_groups(groups), key=distance)
    shortage, lasting = group.view.shortage, _lasting(cluster, pod, group)
    candidates = lasting or group.view.refusals
    refusal = shortage if shortage and shortage in candidates else candidates[0]
    if refusal is shortage and (text := _device_shortage(group.view, groups)):
        return f"{who} {text}"
    if (name := refusal.facts.resource) and (wanted := pod_requests(pod).get(name)):
        return f"{who} {_room_shortage(cluster, (name, wanted), refusal, groups, is_busy=not lasting)}"
    if refusal.reason == OUT_OF_BUDGET:
        return "the search for its devices ran out of time"
    said = refusal.after_name or in_words(as_reason(refusal), Wording.NO_REQUEST)
    return f"no node takes {'its pods' if who == EACH_POD else who}; the best candidate is {group.view.node}: {said}"


def gang_cause(refusal: GangRefusal, view: NodeView | None) -> str:
    """Return why a gang does not fit although a node takes one of its pods, as this `view` says."""
    obstacle, domain = refusal.obstacle, refusal.domain
    if obstacle.kind is ObstacleKind.MEMBER:
        return obstacle.detail
    if refusal.gave_up:
        return "the search for nodes for the whole gang ran out of time"
    if obstacle.kind is not ObstacleKind.ROOM or obstacle.wanted == 1 or refusal.placed > 0 or refusal.later:
        return f"the gang {refusal.text(is_job_known=True)}"
    limit = f" (limited by {obstacle.detail})" if obstacle.detail else ""
    counts = view.requests if view and not limit else ()
    each = f", each with {_need(view, counts[0])}" if view and len(counts) == 1 and counts[0].wanted else ""
    if domain is None:
        return f"it needs {obstacle.wanted} pods at once{each}; there is room for {obstacle.pods}{limit}"
    who, level = f"subgroup {domain.subgroup}" if domain.subgroup else "it", _noun(domain.level)
    which = "that of its running pods" if domain.has_members else "the best one"
    room = f"{which}, {domain.name}, has room for {obstacle.pods}{limit}"
    return f"{who} needs {obstacle.wanted} pods in one {level}{each}; {room}"


def _noun(level: str) -> str:
    return level.rpartition("/")[2]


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


def _need(view: NodeView, count: RequestCount) -> str:
    served = (one.resource for one in view.served if one.device_class == count.device_class)
    if count.called != count.request and (resource := next(served, "")):
        return f"{count.wanted} {resource}"
    return devices_text(count.wanted or 1, count.device_class, " ".join(one.expression for one in count.selectors))


def _device_shortage(view: NodeView, groups: Sequence[NodeGroup]) -> str:
    """Return what completes "it"; nothing where counts do not tell the story."""
    count = min(_short(view), key=lambda one: _had(one) - (one.wanted or 1), default=None)
    if count is None or count.wanted is None or count.needing_feature or count.pool_not_ready:
        return ""
    if (count.lacking_capacity and not _had(count)) or any(one.failed and not one.left for one in count.selectors):
        return ""
    every = (other for group in groups for other in group.view.requests)
    same = [other for other in every if (other.claim, other.request) == (count.claim, count.request)]
    most = max(map(_had, same))
    if _had(count) >= count.wanted:
        elsewhere = " where it may run" if any(one.available > count.available for one in same) else ""
        left = "none has enough left" if count.without_room and not count.available else free_text(count.available)
        left += elsewhere
    elif count.tainted:
        left = f"{view.node} has {_had(count)}, and {count.tainted} with a taint that it does not tolerate"
    elif most >= count.wanted:
        left = f"{view.node}, the best node where it may run, has {_had(count) or 'none'}"
    else:
        left = f"no node has more than {most}" if most else NO_SUCH_DEVICE
    return shortage_text(_need(view, count), left, count.wanted)


def _room_shortage(
    cluster: Cluster, wanted: tuple[str, int], refusal: Refusal, groups: Sequence[NodeGroup], *, is_busy: bool
) -> str:
    name, amount = wanted
    need = f"{amount_text(name, amount)} {name}"
    largest = _largest_node(cluster, name, [node for one in groups for node in one.names])
    if largest < amount:
        return shortage_text(need, f"no node has more than {amount_text(name, largest)}")
    if not is_busy:
        return shortage_text(need, "no node that it may run on is that large")
    is_everywhere = all(any(one.message == refusal.message for one in group.view.refusals) for group in groups)
    free = max(one.found or 0 for group in groups for one in group.view.refusals if one.message == refusal.message)
    left = free_text(free, amount_text(name, free))
    return shortage_text(need, left if is_everywhere else f"{left} where it may run")
