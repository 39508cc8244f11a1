"""Proves by counting that a job is too large for the nodes even if all of them were empty.

The count is an upper bound: a job that passes it may still never fit. Reports evaluate selectors for it, apart from the
loop. Decisions go by what the loop has evaluated, and ask only `may_hold` and `may_fit_when_empty`.
"""

from collections import Counter
from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from dra_scheduling.allocation.claims.validation import class_selector_texts, selector_texts
from dra_scheduling.basics.mappings import grouped_by, keep_bounded
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.blocked.gang_shapes import Levels
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.device_criteria import Selection, selection
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.fit.rules import static_refusals
from dra_scheduling.gangs.joint_requests import JointRequests, Matching, joint_requests, pods_served
from dra_scheduling.gangs.selected_devices import SelectedDevices
from dra_scheduling.gangs.topology_domains import DomainPath, named_levels, path_of
from dra_scheduling.jobs.job import MemberGroup
from dra_scheduling.model.claims import EXACT_COUNT, DeviceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod, claim_keys
from dra_scheduling.state.node_state import NodeState
from kube_cel import CompileError

MOST_KEPT = 4_096


class LeastAmount(NamedTuple):
    """An amount of a node's `resource`; of `devices` on a node that does not offer that."""

    amount: int
    resource: str = ""
    devices: Selection | None = None


Demands = tuple[LeastAmount | JointRequests, ...]


class RoomQuestion(NamedTuple):
    """Whether one domain of these `labels` holds so many pods, on the nodes that their `terms` allow."""

    demands: Demands
    labels: tuple[str, ...]
    wanted: int
    terms: Hashable
    closed: frozenset[str] = frozenset()
    """The nodes that do not count, for a maintenance."""


class TooLarge(NamedTuple):
    """Empty nodes have room for at most so many `pods` like this `member`, of a job or one `subgroup`."""

    pods: int
    member: Pod
    question: RoomQuestion
    subgroup: str = ""

    @property
    def wanted(self) -> int:
        """How many such pods have to start together."""
        return self.question.wanted

    @property
    def level(self) -> str:
        """The topology level in one domain of which they have to be, if any."""
        return "".join(self.question.labels[-1:])

    def text(self) -> str:
        """Return the sentence about a job."""
        subject = f"subgroup {self.subgroup}" if self.subgroup else "it"
        if not self.pods:
            # Nodes outside of every domain were not counted.
            return f"no node{self.level and f' in any {self.level}'} has what {subject} needs, even an empty one"
        where = f"in one {self.level}, even an empty one" if self.level else "even on empty nodes"
        return f"{subject} does not fit {where}: there is room for at most {self.pods} of {self.wanted} pods"


def too_large(cluster: Cluster, pod: Pod, *, with_maintenance: bool = False) -> TooLarge | None:
    """Return the proof for a pending pod, or for the members that must start with it; None if there is none.

    Counts are kept. `with_maintenance`, nodes do not count while a maintenance closes them.
    """
    jobs, job, planned = cluster.jobs, cluster.jobs.job_of(pod), cluster.maintenance

    def of_pods(pods: Sequence[Pod], lacking: int, labels: tuple[str, ...], subgroup: str = "") -> TooLarge | None:
        users = Counter(key for one in pods for key in claim_keys(one).values())
        shared, spare = {key for key, count in users.items() if count > 1}, max(len(pods) - lacking, 0)
        for (demands, terms), alike in grouped_by(pods, lambda one: shape_of(cluster, one, shared)).items():
            if (wanted := len(alike) - spare) > 0:
                closed = frozenset(planned.nodes_refusing(alike, planned.now) if with_maintenance else ())
                question = RoomQuestion(demands, labels, wanted, terms, closed)
                if (most := _kept_count(cluster, alike[0], question)) < wanted:
                    return TooLarge(most, alike[0], question, subgroup)
        return None

    counts = jobs.counts(job) if job.is_gang else Counter[str]()
    above = job.root.above({jobs.leaf_of(job, pod)}) if job.is_gang else ()
    if (unit := next((one for one in above if one.lacking(counts)), None)) is None:
        return of_pods([pod], 1, ())
    by_leaf = grouped_by(filter(cluster.is_pending, jobs.members(job)), lambda one: jobs.leaf_of(job, one))

    def of_group(group: MemberGroup) -> TooLarge | None:
        levels = named_levels(cluster, group.constraint)
        labels = levels.labels[: levels.required] if isinstance(levels, Levels) else ()
        pods = [one for leaf in group.leaves() for one in by_leaf.get(leaf.name, ())]
        if found := of_pods(pods, group.lacking(counts), labels, group.name):
            return found
        proofs = filter(None, (of_group(one) for one in group.children if one.lacking(counts)))
        # So many of its subgroups may stay out.
        return next(islice(proofs, max(len(group.children) - group.minimum, 0), None), None)

    return of_group(unit)


def _kept_count(cluster: Cluster, pod: Pod, question: RoomQuestion) -> int:
    if not isinstance(most := cluster.of_empty_nodes.get(question), int):
        refusals, closed = static_refusals(pod), question.closed
        most = most_pods(
            cluster, cluster.nodes.values(), question, lambda one: not (one.name in closed or refusals(one))
        )
        keep_bounded(cluster.of_empty_nodes, question, most, MOST_KEPT)
    return most


def shape_of(cluster: Cluster, pod: Pod, shared: Container[ObjectKey] = ()) -> tuple[Demands, Hashable]:
    """Return all that the count reads of a pod: its demands, and its terms for nodes."""
    spec = pod.spec
    terms = tuple(spec.node_selector.items()), spec.affinity.node_affinity, spec.tolerations
    return demands_of(cluster, pod, shared) + _joint_demands(cluster, pod, shared), terms


def may_fit_when_empty(cluster: Cluster, state: NodeState, pod: Pod) -> bool:
    """Whether the node has as much of everything as the pod takes."""
    return may_hold(cluster, state, demands_of(cluster, pod))


def may_hold(cluster: Cluster, state: NodeState, demands: Demands) -> bool:
    """Whether the empty node could hold a pod with these demands, as far as the loop has evaluated selectors."""
    return all(_pods_on(cluster, state, one, 1, PoolOnNode.may_match) for one in demands)


def selected_devices(cluster: Cluster) -> SelectedDevices:
    """Return what tells reports which devices are selected."""
    if not isinstance(found := cluster.of_empty_nodes.get(SelectedDevices), SelectedDevices):
        found = cluster.of_empty_nodes[SelectedDevices] = SelectedDevices()
    return found


def pods_when_empty(cluster: Cluster, state: NodeState, demands: Demands, wanted: int) -> int:
    """Return how many of the `wanted` pods with these demands the node could hold. Only for reports."""
    matching = selected_devices(cluster)
    return min((wanted, *(_pods_on(cluster, state, one, wanted, matching) for one in demands)))


def demands_of(cluster: Cluster, pod: Pod, shared: Container[ObjectKey] = ()) -> tuple[LeastAmount, ...]:
    """Return what the pod takes wherever it goes. The `shared` claims, and requests with a choice, are left out."""
    try:
        return tuple(_demands(cluster, pod, shared))
    except CompileError:
        return ()


def _demands(cluster: Cluster, pod: Pod, shared: Container[ObjectKey]) -> Iterator[LeastAmount]:
    classes = cluster.classes
    for name, amount in pod_requests(pod).items():
        if amount:
            served = classes.serving(name)
            yield LeastAmount(amount, name, selection(class_selector_texts(served)) if served else None)
    for claim in _unallocated(cluster, pod, shared):
        for one in filter(None, (request.exactly for request in claim.requests)):
            known = classes.classes.get(one.device_class_name)
            if known and one.mode == EXACT_COUNT and not one.admin_access:
                yield LeastAmount(one.wanted, devices=selection(selector_texts(one, known)))


def _unallocated(cluster: Cluster, pod: Pod, shared: Container[ObjectKey]) -> list[DeviceClaim]:
    claims = (cluster.claims.get(key) for key in dict.fromkeys(claim_keys(pod).values()) if key not in shared)
    return [one.spec.devices for one in claims if one and one.status.allocation is None]


def _joint_demands(cluster: Cluster, pod: Pod, shared: Container[ObjectKey]) -> Demands:
    """Return what only reports count. Decisions go by `demands_of`."""
    if not pod.spec.resource_claims:
        return ()
    try:
        return tuple(joint_requests(_unallocated(cluster, pod, shared), cluster.classes.classes))
    except CompileError:
        return ()


def most_pods(
    cluster: Cluster, nodes: Iterable[NodeState], question: RoomQuestion, is_open: Callable[[Node], bool] = bool
) -> int:
    """Return how many of the wanted pods the largest domain holds on the open ones of these nodes."""
    demands, labels, wanted = question[:3]
    found = Counter[DomainPath]()
    for state in nodes:
        if (path := path_of(cluster, labels, state.node.name)) or not labels:
            pods = pods_when_empty(cluster, state, demands, wanted)
            found[path] += pods if pods and is_open(state.node) else 0
            if found[path] >= wanted:
                return wanted
    # Without any domain, the size of the nodes is not the cause.
    return max(found.values(), default=wanted)


def _pods_on(
    cluster: Cluster, state: NodeState, demand: LeastAmount | JointRequests, wanted: int, matching: Matching
) -> int:
    if isinstance(demand, JointRequests):
        return pods_served(cluster.pools.on_node(state.place), demand, wanted, matching)
    if demand.resource in state.offered:
        return state.allocatable[demand.resource] // demand.amount
    if demand.devices is None:
        return 0
    pools = [(pool, matching(pool, demand.devices)) for pool in cluster.pools.on_node(state.place)]
    if any(devices & pool.shareable for pool, devices in pools):
        return wanted
    return sum(devices.bit_count() for _, devices in pools) // demand.amount
