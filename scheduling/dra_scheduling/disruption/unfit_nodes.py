"""Finds the empty nodes that refuse a pod which they would take if they were as promised, whatever the reason.

It is a pod that the node was launched for, or one that gets no new node because the NodePool is at its limits.
Of the latter nodes only so many are marked that sound ones in their place would take the waiting pods.
A node that took its pod and never started it is marked too, once that pod is evicted.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain

from msgspec.structs import replace

from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal, as_reason
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.inventory.delegation import is_delegated
from dra_scheduling.inventory.replacements import UNFIT, is_to_go
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.nodeclaims.conditions import INITIALIZED, is_own
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.nodeclaims.launch_failures import failure_at, is_counted, shortfall
from dra_scheduling.nodeclaims.lifecycle import COUNTING_SECONDS, gate_begins
from dra_scheduling.nodeclaims.unfit_mark import UnfitMark, unfit_mark
from dra_scheduling.provisioning.blocking_nodes import (
    broken_promise,
    empty_node,
    is_pool_full,
    is_spoken_for,
    stays_at_limits,
)
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts, host_of_node
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import as_promised
from dra_scheduling.provisioning.loop_guard import OF_DEVICES, answer_of, bought_in_vain, foreign_taint
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.provisioning.planned_node import PlannedNode
from dra_scheduling.provisioning.pods_at_limits import PodsAtLimits
from dra_scheduling.provisioning.topology.promised_domains import misplacement
from dra_scheduling.state.unstarted_pods import StartMove
from dra_scheduling.waits import WaitKind

_Shape = tuple[PendingPod, Iterable[PendingPod]]
"""A waiting pod, and those like it, which are only asked when they are needed."""


def concerned_claims(view: DisruptionView, at_limits: PodsAtLimits) -> Mapping[str, NodeClaim]:
    """Return the NodeClaims that are marked, or whose empty node a pod may wait for, in the order of their names."""
    return view.cache.of_pods.each(_if_concerned_at_limits if at_limits else _if_concerned, view)


def changed_marks(
    view: DisruptionView, claims: Iterable[NodeClaim], at_limits: PodsAtLimits, now: str
) -> Iterator[tuple[NodeClaim, UnfitMark | None]]:
    """Yield the NodeClaims whose mark is to be written or, with None, removed. `now` is RFC 3339 text."""
    moves = (move for move in view.cluster.failures.unstarted.moved.values() if move.closed_until)
    in_vain = {claim.name: (claim, move) for move in moves if (claim := bought_in_vain(view.cluster, move))}
    concerned = {claim.name: (claim, None) for claim in claims}
    every, served = concerned | in_vain, set[str]()
    marked = view.cache.of_node.each(_if_marked_for_limits, view) if at_limits and every else {}
    for name, claim in marked.items():
        if name not in every and not _is_stuck(claim, now):
            _serve(view, claim, _unserved(view, claim, at_limits, served, now), served, now)
    # Marked ones first, so that no deadline begins anew.
    for claim, move in sorted(every.values(), key=lambda entry: entry[0].name not in marked):
        before = unfit_mark(claim)
        since = before.since if before else now
        found = _overdue_mark(view, claim, move, since) if move else _mark(view, claim, since=since, now=now)
        if found is None and move is None and at_limits:
            found = _limits_mark(view, claim, at_limits, served, since=since, now=now)
        if found is not None:
            found = replace(found, seen=before.seen if before and before.is_fresh(now) else now)
        if found != before:
            yield claim, found


def _overdue_mark(view: DisruptionView, claim: NodeClaim, move: StartMove, since: str) -> UnfitMark | None:
    node, doubt = view.cluster.nodes[move.node].node, view.cluster.failures.doubts.get(move.node)
    if doubt is None or is_kept(claim, node) or _is_spoken_for(view, node):
        return None
    message = f"node {move.node} did not start pod {move.pod}"
    return UnfitMark(
        since=since,
        pod_uid="",
        message=message,
        fault="devices" if doubt.of_devices else "node",
        is_overdue=True,
    )


def _if_concerned(view: DisruptionView, claim: NodeClaim) -> NodeClaim | None:
    if is_to_go(claim) or not (is_own(claim) or is_delegated(claim)):
        return None
    return claim if UNFIT in claim.metadata.annotations or _waiting_beside(view, claim) else None


def _if_concerned_at_limits(view: DisruptionView, claim: NodeClaim) -> NodeClaim | None:
    return claim if _spare_node(view, claim) else _if_concerned(view, claim)


def _spare_node(view: DisruptionView, claim: NodeClaim) -> Node | None:
    """Return an empty node of ours that counts towards limits, and that no pod of its own waits for."""
    template = view.cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    if template is None or not template.limits or not is_own(claim) or is_to_go(claim):
        return None
    return None if _waiting_beside(view, claim) else empty_node(view.cluster, claim)


def _waiting_beside(view: DisruptionView, claim: NodeClaim) -> list[Pod]:
    """Return the pending pods of a NodeClaim whose node is initialized and empty."""
    waiting = list(filter(view.cluster.is_pending, view.cluster.nominated_pods(claim)))
    return waiting if waiting and empty_node(view.cluster, claim) else []


def _mark(view: DisruptionView, claim: NodeClaim, *, since: str, now: str) -> UnfitMark | None:
    cluster, name = view.cluster, claim.status.node_name
    # Failed binds have a way out of their own.
    pods = [pod for pod in _waiting_beside(view, claim) if name not in cluster.failures.avoided_by(pod)]
    if not pods or _is_spoken_for(view, node := cluster.nodes[name].node):
        return None
    mark = _refusal_mark(view, claim, pods, since=since, now=now)
    if mark is None or not (is_kept(claim, node) and any(foreign_taint(claim, node, pod) for pod in pods)):
        return mark
    # Somebody may be examining it, so it stays. Its pod gets another node once the type has backed off.
    begun = claim.since(INITIALIZED)
    end = max(seconds_of(begun), gate_begins(claim, node)) + view.gate_seconds + COUNTING_SECONDS
    machine = cluster.inventory.machine_of_claim(claim)
    kind = None if machine is None else cluster.inventory.instance_type(machine.instance_type)
    if kind is None or seconds_of(now) >= end or is_counted(kind, claim, failure_at(mark.awaited)):
        return None
    return replace(mark, since=begun, is_kept=True)


def _refusal_mark(
    view: DisruptionView, claim: NodeClaim, pods: Sequence[Pod], *, since: str, now: str
) -> UnfitMark | None:
    cluster, name = view.cluster, claim.status.node_name
    if (promised := as_promised(cluster, claim)) is None:
        return None
    state, answers = cluster.nodes[name], (ask(cluster, pod, view.situation.replanning) for pod in pods)
    asked = [answer for answer in answers if not isinstance(answer, Refusal)]
    labels = promised.requirements
    unplanned = _refusals(view, promised, asked, now)
    planned = [pending for pending in asked if pending not in unplanned]
    for pending, why in _refusals(view, host_of_node(state), planned, now).items():
        if why.reason != OUT_OF_BUDGET:
            return _mark_for(claim, state.node, pending, why, since)
    for pending in planned:
        if message := misplacement(cluster, pending, labels, state.node):
            return UnfitMark(since=since, pod_uid=pending.pod.metadata.uid, message=message, fault="node")
    return None


def _limits_mark(
    view: DisruptionView, claim: NodeClaim, at_limits: PodsAtLimits, served: set[str], *, since: str, now: str
) -> UnfitMark | None:
    cluster, node = view.cluster, _spare_node(view, claim)
    if node is None or stays_at_limits(cluster, claim, node) or view.held_by_others(node.name):
        return None
    if not is_pool_full(cluster, view.limits, claim):
        return None
    shapes = _unserved(view, claim, at_limits, served, now)
    with cluster.statement():
        context = Hosts(cluster, SearchBudget(), now, view.situation.without_hosts).context
        broken = ((asked, why) for asked, _ in shapes if (why := broken_promise(cluster, claim, asked, context)))
        if (found := next(broken, None)) is None:
            return None
    _serve(view, claim, [(found[0], ()), *shapes], served, now)
    return replace(_mark_for(claim, node, *found, since), fills_limits=True)


def _if_marked_for_limits(_: DisruptionView, claim: NodeClaim) -> NodeClaim | None:
    return claim if (mark := unfit_mark(claim)) and mark.fills_limits else None


def _is_stuck(claim: NodeClaim, now: str) -> bool:
    """Whether its deletion takes so long that no pod should count on its part of the limits."""
    deadline = seconds_of(claim.metadata.deletion_timestamp) + WaitKind.PROMISED_NODE.seconds
    return claim.metadata.is_deleting and seconds_of(now) >= deadline


def _unserved(
    view: DisruptionView, claim: NodeClaim, at_limits: PodsAtLimits, served: set[str], now: str
) -> list[_Shape]:
    """Return, for a few shapes, the pods at the limits that no other marked node makes way for."""
    cluster, node = view.cluster, claim.status.node_name

    def of_shape(first: Pod) -> Iterator[PendingPod]:
        for pod in at_limits.like(first):
            if pod.metadata.uid not in served and node not in cluster.failures.avoided_by(pod):
                if isinstance(asked := ask(cluster, pod, view.situation.replanning), Refusal):
                    return
                yield asked

    # The pod of the last mark comes first, since the sample may not have it again.
    known = at_limits.waiting(before.pod_uid) if (before := unfit_mark(claim)) else None
    shapes = (of_shape(pod) for pod in (known, *at_limits.sample(now)) if pod)
    return [(first, pods) for pods in shapes if (first := next(pods, None))]


def _serve(view: DisruptionView, claim: NodeClaim, shapes: Iterable[_Shape], served: set[str], now: str) -> None:
    """Add to `served` the UIDs of the pods that a sound node in this one's place would take."""
    if (successor := as_promised(view.cluster, claim)) is None:
        return
    with view.cluster.statement():
        context = Hosts(view.cluster, SearchBudget(), now, view.situation.without_hosts).context
        for first, others in shapes:
            # Two shapes may begin with the same pod.
            for asked in chain(() if first.pod.metadata.uid in served else (first,), others):
                if answer_of(successor, asked, context, reserves=True):
                    break
                served.add(asked.pod.metadata.uid)


def _mark_for(claim: NodeClaim, node: Node, asked: PendingPod, why: Refusal, since: str) -> UnfitMark:
    of_devices = asked.pod_class.has_devices and (why.wake & OF_DEVICES or shortfall(claim, node))
    uid, cause = asked.pod.metadata.uid, as_reason(why).message
    return UnfitMark(since=since, pod_uid=uid, message=cause, fault="devices" if of_devices else "node")


def _is_spoken_for(view: DisruptionView, node: Node) -> bool:
    return is_spoken_for(view.cluster, node) or bool(view.held_by_others(node.name))


def _refusals(
    view: DisruptionView, host: PlannedNode, pods: Sequence[PendingPod], now: str
) -> dict[PendingPod, Refusal]:
    """Return whom the host refuses if it takes the pods in turn: the members of a gang start together or not at all."""
    with view.cluster.statement():
        context = Hosts(view.cluster, SearchBudget(), now, view.situation.without_hosts).context
        return {asked: why for asked in pods if (why := answer_of(host, asked, context, reserves=True))}
