"""The bad nodes that use up their NodePool's limits, so that a waiting pod gets no other.

An empty one is given up, which `disruption/unfit_nodes.py` sees to. One that stays is named to the pod.
"""

from collections.abc import Callable, Hashable, Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.basics.refusals import Refusal, framed
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.replacements import UNFIT, is_to_go
from dra_scheduling.model.crds.instancetypes import Failure
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, INITIALIZED, has_taint, is_own
from dra_scheduling.nodeclaims.initialization import is_given_up
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.nodeclaims.launch_failures import has_failed, shortfall
from dra_scheduling.nodeclaims.running_jobs import is_empty
from dra_scheduling.provisioning.hosts.existing_hosts import host_of_node
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import as_promised
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.provisioning.loop_guard import answer_of
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import PlanContext

MOST_ASKED = 25
"""The empty nodes that one plan asks, only for the sake of a message."""


def empty_node(cluster: Cluster, claim: NodeClaim) -> Node | None:
    """Return the NodeClaim's node if it is initialized and empty."""
    state = cluster.nodes.get(claim.status.node_name)
    if state is None or state.node.is_being_set_up or not claim.holds(INITIALIZED):
        return None
    return state.node if is_empty(cluster.placements.pods_on(state.node.name)) else None


def is_spoken_for(cluster: Cluster, node: Node) -> bool:
    """Whether pods count on the node, or somebody has closed it: to remove it, or perhaps to examine it."""
    # A job that has reserved the node's part of the limits only waits for it to go.
    holds = cluster.holds.on(node.name)
    is_held = any(hold.pod or (hold.reservation and not hold.reservation.is_emptied) for hold in holds)
    return is_held or node.spec.unschedulable or has_taint(node, DISRUPTED_TAINT) or cluster.is_closing(node.name)


def stays_at_limits(cluster: Cluster, claim: NodeClaim, node: Node) -> bool:
    """Whether the node is not given up for a pod that waits for its NodePool's limits."""
    return is_kept(claim, node) or is_spoken_for(cluster, node) or node.name in cluster.maintenance.by_node


def is_pool_full(cluster: Cluster, limits: Limits, claim: NodeClaim) -> bool:
    """Whether the limits of the NodeClaim's pool leave no room for another machine of its type."""
    template = cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    if template is None or not template.limits or (machine := cluster.inventory.machine_of_claim(claim)) is None:
        return False
    return bool(limits.in_the_way(template, cluster.inventory.table(template), machine))


def broken_promise(cluster: Cluster, claim: NodeClaim, asked: PendingPod, context: PlanContext) -> Refusal | None:
    """Return why the NodeClaim's node refuses a pod that it would take if it were as promised, None if it does not."""
    why = answer_of(host_of_node(cluster.nodes[claim.status.node_name]), asked, context)
    if why is None or why.reason == OUT_OF_BUDGET or why.is_by_other_pods:
        return None
    promised = as_promised(cluster, claim)
    return why if promised is not None and answer_of(promised, asked, context) is None else None


def suspect_claims(cluster: Cluster, limits: Limits) -> Iterator[NodeClaim]:
    """Yield those that are empty in a full pool, and marked or spared from the mark. Others are marked in a moment."""
    for claim in cluster.inventory.claims.values():
        if not is_own(claim) or is_to_go(claim) or (node := empty_node(cluster, claim)) is None:
            continue
        is_staying = UNFIT in claim.metadata.annotations or stays_at_limits(cluster, claim, node)
        if is_staying and is_pool_full(cluster, limits, claim):
            yield claim


class BlockingNodes:
    """Names such nodes in the refusals of one plan. `is_used` says whether the plan has pods on a node."""

    def __init__(
        self, cluster: Cluster, limits: Limits, context: PlanContext, is_used: Callable[[str], bool] = lambda _: False
    ) -> None:
        self._cluster, self._limits, self._context, self._is_used = cluster, limits, context, is_used
        self._by_group: dict[Hashable, str] = {}

    def named_in(self, asked: PendingPod, refusals: Sequence[Refusal]) -> tuple[Refusal, ...]:
        """Return the refusals of a pod. If a bad node uses up a limit, the refusal that says so comes first."""
        limit = next((refusal for refusal in refusals if refusal.reason == LIMIT_REACHED.reason), None)
        if limit is None or not (blocker := self._kept_by_others(asked) or self._empty_for(asked)):
            return tuple(refusals)
        # A pod's condition is short. It loses what is in brackets, but keeps the cause.
        cause = f"{blocker}: delete it, or raise the limit"
        named = framed(replace(limit, facts=replace(limit.facts, cause=cause)), after=f" ({cause})")
        return (named, *(refusal for refusal in refusals if refusal is not limit))

    def _kept_by_others(self, asked: PendingPod) -> str:
        for claim, state in self._cluster.nodes_made_for(asked.pod):
            is_bad = is_given_up(claim) or has_failed(claim, Failure.DEVICES) or shortfall(claim, state.node)
            if is_bad and not is_to_go(claim) and not is_empty(self._cluster.placements.pods_on(state.node.name)):
                return f"NodeClaim {claim.name} is faulty and stays for other pods"
        return ""

    def _empty_for(self, asked: PendingPod) -> str:
        if asked.group not in self._by_group:
            found = (claim for claim in self._suspects if broken_promise(self._cluster, claim, asked, self._context))
            texts = (f"NodeClaim {claim.name} is empty but refuses the pod" for claim in found)
            self._by_group[asked.group] = next(texts, "")
        return self._by_group[asked.group]

    @cached_property
    def _suspects(self) -> list[NodeClaim]:
        found = sorted(suspect_claims(self._cluster, self._limits), key=lambda claim: claim.name)
        return [claim for claim in found if not self._is_used(claim.status.node_name)][:MOST_ASKED]
