"""Proves by counting that a job is too large for the nodes even if all of them were empty.

No selector of devices is evaluated: that would fill caches of the loop, whose work a replay must repeat. So the count
is an upper bound, and a job that passes it may still never fit.
"""

from collections import Counter
from collections.abc import Callable, Container, Hashable, Iterable, Iterator
from typing import NamedTuple

from dra_scheduling.allocation.claims.validation import class_selector_texts, selector_texts
from dra_scheduling.basics.mappings import grouped_by, keep_bounded
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.blocked.gang_shapes import Levels
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.device_criteria import Selection, selection
from dra_scheduling.fit.rules import static_refusals
from dra_scheduling.gangs.topology_domains import DomainPath, named_levels, path_of
from dra_scheduling.model.claims import EXACT_COUNT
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


class RoomQuestion(NamedTuple):
    """Whether one domain of these `labels` holds so many pods, on the nodes that their `terms` allow."""

    demands: tuple[LeastAmount, ...]
    labels: tuple[str, ...]
    wanted: int
    terms: Hashable
    evaluated: Hashable


class TooLarge(NamedTuple):
    """Empty nodes have room for at most so many `pods` like this `member`."""

    pods: int
    member: Pod
    question: RoomQuestion

    @property
    def wanted(self) -> int:
        """How many such pods have to start together."""
        return self.question.wanted

    @property
    def level(self) -> str:
        """The topology level in one domain of which they have to be, if any."""
        return "".join(self.question.labels[-1:])

    def text(self, subject: str) -> str:
        """Return the sentence about a job."""
        if not self.pods:
            # Nodes outside of every domain were not counted.
            return f"no node{self.level and f' in any {self.level}'} has what {subject} needs, even an empty one"
        where = f"in one {self.level}, even an empty one" if self.level else "even on empty nodes"
        return f"{subject} does not fit {where}: there is room for at most {self.pods} of {self.wanted} pods"


def too_large(cluster: Cluster, pod: Pod, evaluated: Hashable = None) -> TooLarge | None:
    """Return the proof for a pending pod, or for the minimum of its gang; None if there is none.

    Counts are kept. A caller who may have had more selectors `evaluated` meanwhile passes another value.
    """
    jobs, job = cluster.jobs, cluster.jobs.job_of(pod)
    lacking = job.root.lacking(jobs.counts(job)) if job.is_gang else 0
    pods = list(filter(cluster.is_pending, jobs.members(job))) if lacking else [pod]
    levels = named_levels(cluster, job.root.constraint) if lacking else None
    labels = levels.labels[: levels.required] if isinstance(levels, Levels) else ()
    users = Counter(key for one in pods for key in claim_keys(one).values())
    shared = {key for key, count in users.items() if count > 1}
    spare = max(len(pods) - max(lacking, 1), 0)
    for (demands, terms), alike in grouped_by(pods, lambda one: shape_of(cluster, one, shared)).items():
        if (wanted := len(alike) - spare) <= 0:
            continue
        question = RoomQuestion(demands, labels, wanted, terms, evaluated)
        if not isinstance(most := cluster.of_empty_nodes.get(question), int):
            refusals = static_refusals(alike[0])
            most = most_pods(cluster, cluster.nodes.values(), question, lambda node: not refusals(node))  # noqa: B023
            keep_bounded(cluster.of_empty_nodes, question, most, MOST_KEPT)
        if most < wanted:
            return TooLarge(most, alike[0], question)
    return None


def shape_of(cluster: Cluster, pod: Pod, shared: Container[ObjectKey] = ()) -> tuple[tuple[LeastAmount, ...], Hashable]:
    """Return all that the count reads of a pod: its demands, and its terms for nodes."""
    spec = pod.spec
    terms = tuple(spec.node_selector.items()), spec.affinity.node_affinity, spec.tolerations
    return demands_of(cluster, pod, shared), terms


def may_fit_when_empty(cluster: Cluster, state: NodeState, pod: Pod) -> bool:
    """Whether the node has as much of everything as the pod takes."""
    return bool(pods_when_empty(cluster, state, demands_of(cluster, pod), 1))


def pods_when_empty(cluster: Cluster, state: NodeState, demands: tuple[LeastAmount, ...], wanted: int) -> int:
    """Return how many of the `wanted` pods with these demands the node could hold."""
    return min((wanted, *(_pods_on(cluster, state, one, wanted) for one in demands)))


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
    claims = filter(None, (cluster.claims.get(key) for key in claim_keys(pod).values() if key not in shared))
    for claim in (one for one in claims if one.status.allocation is None):
        for one in filter(None, (request.exactly for request in claim.spec.devices.requests)):
            known = classes.classes.get(one.device_class_name)
            if known and one.mode == EXACT_COUNT and not one.admin_access:
                yield LeastAmount(one.wanted, devices=selection(selector_texts(one, known)))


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


def _pods_on(cluster: Cluster, state: NodeState, demand: LeastAmount, wanted: int) -> int:
    if demand.resource in state.offered:
        return state.allocatable[demand.resource] // demand.amount
    if demand.devices is None:
        return 0
    pools = [(pool, pool.may_match(demand.devices)) for pool in cluster.pools.on_node(state.place)]
    if any(matching & pool.shareable for pool, matching in pools):
        return wanted
    return sum(matching.bit_count() for _, matching in pools) // demand.amount
