"""Prevents creating node after node for a pod that the first one did not help.

If an empty node differs from what its InstanceType promised, the next one may, too. So the pod gets no other until that
node has been given up, which backs its type off; `disruption/unfit_nodes.py` sees to that. If a node that stays has a
taint that its NodePool did not give it, the pod waits for its end until the gate's deadline, then gets another node.
"""

from collections.abc import Callable, Iterator

import msgspec

from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.plugins.taint_toleration import taint_text, untolerated
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.nodeclaims.lifecycle import gate_begins
from dra_scheduling.nodeclaims.running_jobs import is_emptied
from dra_scheduling.provisioning.gangs.waiting import gang_of
from dra_scheduling.provisioning.hosts.evaluation import evaluate_host
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts, host_of_node
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import as_promised, unused_nodes_for
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.state.node_failures import controller_name
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.state.unstarted_pods import StartMove

OF_DEVICES = ClusterEvent.DEVICES | ClusterEvent.SLICES
NODE_TAINTED = "NodeTainted"
GIVING_UP_SECONDS = 60.0
"""So long at most a moved pod's replacement waits for its type's back-off: the next machine might be no better."""
GIVING_UP = Refusal(
    reason="NodeDoesNotHelp",
    message="the node that was launched for it did not start it, and is given up first",
    wake=ClusterEvent.SUPPLY | ClusterEvent.NODE,
)


def would_repeat_failure(
    cluster: Cluster, asked: PendingPod, context: PlanContext, is_excused: Callable[[str], bool] | None = None
) -> Refusal | None:
    """Return why a node made for the pod does not take it, where another one is promised to be no different.

    What keeps the pod from that node would keep it from the next one: it is not what was promised. Where the promise
    has changed, or does not hold for the pod any more, there is another node to plan. The same goes for a node that
    `is_excused`.
    """
    for claim, node in unused_nodes_for(cluster, asked.pod):
        # A machine on which binds fail says nothing of its type. Such a pod has a pause of its own.
        if (is_excused and is_excused(node.name)) or node.name in cluster.failures.avoided_by(asked.pod):
            continue
        promised = as_promised(cluster, claim)
        if promised is None or answer_of(promised, asked, context) is not None:
            continue
        if _is_odd_and_too_small(cluster, claim, cluster.nodes[node.name], asked, context):
            continue
        waits_for_others = context.topology.terms or gang_of(cluster, asked.pod)
        if waits_for_others and answer_of(host_of_node(cluster.nodes[node.name]), asked, context) is None:
            # The node takes the pod once other planned pods are bound.
            continue
        kind = claim.metadata.labels.get(INSTANCE_TYPE_LABEL, "its type")
        return _refusal(cluster.nodes[node.name], kind, asked, context)
    return None


def bought_in_vain(cluster: Cluster, move: StartMove) -> NodeClaim | None:
    """Return the NodeClaim that was made for a moved pod, if nothing else is on its node and it is still there."""
    state = cluster.nodes.get(move.node)
    if state is None or not is_emptied(cluster.placements.pods_on(move.node)):
        return None
    claims = filter(None, map(cluster.inventory.claims.get, cluster.inventory.claims_of_node(state.node)))
    made = (claim for claim in claims if any(nominee.key == move.pod for nominee in nominees_of(claim)))
    return next((claim for claim in made if not is_to_go(claim)), None)


def awaits_back_off_until(cluster: Cluster, pod: Pod) -> float:
    """Return until when the pod waits for the failure of its predecessor's machine to be counted; 0 if it does not."""
    unstarted = cluster.failures.unstarted
    move = unstarted.closing(controller_name(pod)) if unstarted.moved else None
    return move.evicted_at + GIVING_UP_SECONDS if move and bought_in_vain(cluster, move) else 0.0


def may_have_use_for(cluster: Cluster, pod: Pod, claim: NodeClaim, situation: PendingChanges, now: float) -> bool:
    """Whether the node made for a pending pod may take it, or would as promised, and so guards against a loop."""
    asked = ask(cluster, pod, situation.replanning)
    if isinstance(asked, Refusal):
        # What its ResourceClaims wait for may pass at any moment.
        return not isinstance(cluster.limits.verdict(pod), Refusal) and cluster.pod_classes.rule_refusal(pod) is None
    promised, state = as_promised(cluster, claim), cluster.node_of(claim)
    if promised is None or state is None:
        return True
    with cluster.statement():
        context = Hosts(cluster, SearchBudget(), time_of(now), situation.without_hosts).context
        if _is_odd_and_too_small(cluster, claim, state, asked, context):
            return False
        answers = (answer_of(host, asked, context) for host in (promised, host_of_node(state)))
        return any(one is None or one.reason == OUT_OF_BUDGET for one in answers)


def _is_odd_and_too_small(
    cluster: Cluster, claim: NodeClaim, state: NodeState, asked: PendingPod, context: PlanContext
) -> bool:
    """Whether the node lacks room for the pod that other nodes of its type have, so that the next one may help."""
    why = answer_of(host_of_node(state), asked, context) if cluster.inventory.is_odd(claim, state.node) else None
    return why is not None and ClusterEvent.ROOM in why.wake


def answer_of(host: PlannedNode, asked: PendingPod, context: PlanContext, *, reserves: bool = False) -> Refusal | None:
    """Return what the host says to the variant of the pod that asks least, None if it takes any.

    If it `reserves`, the pod then has its room there.
    """
    context.effort.of_pod = 0
    point = len(context.journal)
    found: Refusal | None = None
    for variant in asked.variants:
        answer = evaluate_host(host, asked, variant, context)
        if reserves and isinstance(answer, HostPlacement):
            host.reserve(asked, answer, context)
            return None
        found = None if isinstance(answer, HostPlacement) else answer
        if found is None:
            break
    context.journal.rollback(point)
    return found


def _refusal(state: NodeState, kind: str, asked: PendingPod, context: PlanContext) -> Refusal:
    why = answer_of(host_of_node(state), asked, context)
    text = f"node {state.node.name} was launched for it and is empty, but does not fit it"
    wake = ClusterEvent.SUPPLY | ClusterEvent.NODE | OF_DEVICES
    if why is None:
        return Refusal(reason="NodeDoesNotHelp", message=text, wake=wake)
    hint = f": compare what its drivers publish with InstanceType {kind}" if why.wake & OF_DEVICES else ""
    # The empty node is why no other is made, whatever it has against the pod.
    facts = msgspec.structs.replace(why.facts, cause="")
    return framed(msgspec.structs.replace(why, reason="NodeDoesNotHelp", wake=wake, facts=facts), f"{text}: ", hint)


class TaintedNode(msgspec.Struct, frozen=True, kw_only=True):
    """A node that was made for a pod, and the taint that keeps the pod off it. `until` is in seconds since 1970."""

    claim: NodeClaim
    state: NodeState
    taint: Taint
    until: float


def tainted_nodes(cluster: Cluster, pod: Pod, gate_seconds: float) -> Iterator[TaintedNode]:
    """Yield the nodes made for the pod with a taint that it does not tolerate and that no NodePool gave them."""
    for claim, state in cluster.nodes_made_for(pod):
        node = state.node
        if node.is_being_set_up or node.metadata.is_deleting or node.spec.unschedulable or is_to_go(claim):
            continue
        if (taint := foreign_taint(claim, node, pod)) is not None:
            until = gate_begins(claim, node) + gate_seconds
            yield TaintedNode(claim=claim, state=state, taint=taint, until=until)


def has_stayed_closed(claim: NodeClaim, node: Node, pod: Pod, *, now: float, gate_seconds: float) -> bool:
    """Whether such a taint or a cordon keeps the pod off its node beyond the deadline, so that it gets another one."""
    is_closed = node.spec.unschedulable or foreign_taint(claim, node, pod) is not None
    return is_closed and now >= gate_begins(claim, node) + gate_seconds


def foreign_taint(claim: NodeClaim, node: Node, pod: Pod) -> Taint | None:
    """Return a taint that keeps the pod off the node, and that its NodePool did not give it."""
    return next((one for one in untolerated(node.spec.taints, pod) if one not in claim.spec.taints), None)


def awaits_tainted_node(
    cluster: Cluster, asked: PendingPod, context: PlanContext, *, now: str, gate_seconds: float
) -> Refusal | None:
    """Return that the pod waits for a node made for it that would take it without such a taint, None if it does not."""
    for one in tainted_nodes(cluster, asked.pod, gate_seconds):
        if one.until <= seconds_of(now):
            continue
        host = host_of_node(one.state)
        planned = tuple(taint for taint in host.spec.taints if taint in one.claim.spec.taints)
        host.spec = msgspec.structs.replace(host.spec, taints=planned)
        if answer_of(host, asked, context) is None:
            pool = one.claim.metadata.labels.get(NODE_POOL_LABEL, "")
            message = (
                f"node {one.state.node.name} was launched for it and has {taint_text(one.taint)}, which NodePool "
                f"{pool} did not give it: the pod waits for that node until {time_of(one.until)}"
            )
            return Refusal(reason=NODE_TAINTED, message=message, wake=ClusterEvent.SUPPLY | ClusterEvent.NODE)
    return None
