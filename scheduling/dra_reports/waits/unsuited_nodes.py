"""Why a job would not start even on empty nodes, by counting. A full node reports only its lack of room."""

from collections import Counter
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_reports.text.blocks import counted
from dra_reports.waits.causes import BEING_SET_UP, FAULTY, NOT_WANTED, TOO_LARGE, terms_of
from dra_reports.waits.existing_values import in_place_of, names_hardware
from dra_reports.waits.phrases import NO_SUCH_DEVICE, asked_devices, models_named, on_one_node
from dra_scheduling.allocation import refusals
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import Refusal, did_you_mean
from dra_scheduling.basics.resources import amount_text
from dra_scheduling.blocked.reasons import LABEL_MISSING
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.node_view import PoolState
from dra_scheduling.devices.pool_validity import INCOMPLETE
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED
from dra_scheduling.fit.plugins.node_unschedulable import window_refusal
from dra_scheduling.fit.rules import static_refusals
from dra_scheduling.gangs.empty_nodes import (
    MOST_KEPT,
    LeastAmount,
    TooLarge,
    demands_of,
    most_pods,
    pods_when_empty,
    selected_devices,
    too_large,
)
from dra_scheduling.gangs.joint_requests import JointRequests, devices_for
from dra_scheduling.gangs.topology_domains import path_of
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.node_faults import mark_text
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.node_state import NodeState

_OF_CONDITIONS = frozenset(
    f"node.kubernetes.io/{one}"
    for one in ("not-ready", "unreachable", "network-unavailable", "disk-pressure", "memory-pressure", "pid-pressure")
)
"""Kubernetes removes these taints when the node recovers."""
_UNCOUNTED = 1 << 62


def unsuited_nodes(cluster: Cluster, pod: Pod) -> WaitReason | None:
    """Return what the nodes lack for the pod or its gang; None if counting proves nothing."""
    if not cluster.nodes or (size := too_large(cluster, pod)) is None:
        return None
    key = size.question, asked_devices(cluster, size.member)
    if key not in cluster.of_empty_nodes:
        keep_bounded(cluster.of_empty_nodes, key, _why(cluster, size), MOST_KEPT)
    found = cluster.of_empty_nodes[key]
    return found if isinstance(found, WaitReason) else _lasting(TOO_LARGE, size.text())


def needed_in_maintenance(cluster: Cluster, pod: Pod) -> WaitReason | None:
    """Return the maintenance without whose nodes a gang is too large; None if counting proves nothing."""
    size = too_large(cluster, pod, with_maintenance=True) if cluster.maintenance.windows else None
    closed = closed_by_maintenance(cluster, size.member) if size else ()
    return _closed(closed, size) if size and closed else None


def closed_by_maintenance(cluster: Cluster, pod: Pod) -> list[Refusal]:
    """Return the refusal of each node that a maintenance closes to the pod, and that is not too small for it."""
    planned = cluster.maintenance
    if not (names := planned.nodes_refusing([pod], planned.now)):
        return []
    demands, refusals_of = demands_of(cluster, pod), static_refusals(pod)
    states = filter(None, map(cluster.nodes.get, sorted(names)))
    useful = (one.node for one in states if pods_when_empty(cluster, one, demands, 1) and not refusals_of(one.node))
    return [window_refusal(planned.by_node[one.name], planned.now) for one in useful]


def _why(cluster: Cluster, size: TooLarge) -> WaitReason | None:
    """Return what says more than the number of pods that there is room for, if anything."""
    member, demands = size.member, size.question.demands
    refusals_of = static_refusals(member)
    refused = {name: refusals_of(state.node) for name, state in cluster.nodes.items()}
    chosen = [
        cluster.nodes[name] for name, some in refused.items() if all(one.reason not in NOT_WANTED for one in some)
    ]
    if not chosen:
        first = next(one for one in next(iter(refused.values())) if one.reason in NOT_WANTED)
        detail, instead = _lack_of_labels(cluster, member)
        return replace(_lasting(first.reason, detail or first.message), instead=instead)
    selected = len(chosen)
    if labels := size.question.labels:
        chosen = [one for one in chosen if path_of(cluster, labels, one.node.name)]
        if not chosen:
            return _lasting(LABEL_MISSING, f"no node that it selects has the label {' and '.join(labels)}")
    if coming := [one for one in chosen if one.node.is_being_set_up]:
        lack = _first_lack(cluster, size, chosen) if not size.pods and any(map(_names_model, demands)) else None
        if lack and lack.cause == refusals.NO_MATCH:
            # Nothing says that the new nodes are of that model.
            detail = f"{NO_SUCH_DEVICE} yet ({counted(len(coming), 'node')} being set up)"
            return WaitReason(cause=lack.cause, needs=lack.needs, detail=detail)
        return WaitReason(cause=BEING_SET_UP, detail=refused[coming[0].node.name][0].message, nodes=len(coming))
    # A node that is cordoned, tainted or faulty is the cause only if the job would fit with it.
    closed = [one for one in chosen if refused[one.node.name] and pods_when_empty(cluster, one, demands, 1)]
    if closed and most_pods(cluster, chosen, size.question) >= size.wanted:
        found = _closed([_why_closed(cluster, one.node, member, refused[one.node.name][0]) for one in closed], size)
        is_ailing = any(taint.key in _OF_CONDITIONS for one in closed for taint in one.node.spec.taints)
        return _passing(found, "have an administrator repair the nodes") if is_ailing else found
    # Nodes outside of every domain may well have what the others lack.
    return None if size.pods or len(chosen) < selected else _first_lack(cluster, size, chosen)


def _names_model(demand: LeastAmount | JointRequests) -> bool:
    devices = demand.devices if isinstance(demand, LeastAmount) else None
    return devices is not None and bool(models_named(" ".join(one.source for one in devices.programs)))


def _first_lack(cluster: Cluster, size: TooLarge, chosen: Sequence[NodeState]) -> WaitReason | None:
    """Return the demand that none of these nodes meets; None if they lack different things."""
    for demand in size.question.demands:
        if isinstance(demand, JointRequests):
            if not any(pods_when_empty(cluster, one, (demand,), 1) for one in chosen):
                return _unless_lost(cluster, _joint_lack(cluster, demand, chosen), chosen)
        elif (largest := max(_amount_on(cluster, one, demand) for one in chosen)) < demand.amount:
            found = _lack(cluster, size.member, demand, largest)
            return found if largest else _unless_lost(cluster, found, chosen, demand.resource)
    return None


def _lasting(cause: str, detail: str, needs: str = "", nodes: int = 0) -> WaitReason:
    _, outlook, remedy, _ = terms_of(cause, is_of_nodes=True)
    return WaitReason(cause=cause, detail=detail, needs=needs, nodes=nodes, outlook=outlook, remedy=remedy)


def _passing(found: WaitReason, remedy: str) -> WaitReason:
    return replace(found, outlook=WaitOutlook.MAY_START, remedy=f"if that lasts, {remedy}")


def _unless_lost(cluster: Cluster, found: WaitReason, nodes: Sequence[NodeState], resource: str = "") -> WaitReason:
    is_away = any(_has_lost(cluster, one, resource) for one in nodes)
    return _passing(found, "have an administrator check the driver on the nodes") if is_away else found


def is_being_updated(pools: Iterable[PoolState]) -> bool:
    """Whether slices of one of the pools are still to come."""
    return any(one.problem and one.problem.reason == INCOMPLETE for one in pools)


def _has_lost(cluster: Cluster, state: NodeState, resource: str) -> bool:
    """Whether the node announces only a part of its devices, as while its driver or device plugin restarts."""
    pods, pools = cluster.placements.pods_on(state.node.name), cluster.pools.on_node(state.place)
    if is_being_updated(one.pool for one in pools):
        return True
    if resource:
        return any(pod_requests(one).get(resource) for one in pods)
    return not any(one.width for one in pools) and any(one.has_claims for one in pods)


def _why_closed(cluster: Cluster, node: Node, pod: Pod, refusal: Refusal) -> Refusal:
    """Return the refusal, or the fault behind it. Nobody is to be told to tolerate the taint of a fault."""
    marks = cluster.faults.nodes.get(node.name)
    if marks and not static_refusals(pod)(cluster.faults.marks.repaired(node)):
        return replace(refusal, reason=FAULTY, message=f"faulty by the {mark_text(marks[0])}")
    return refusal


def _closed(found: Sequence[Refusal], size: TooLarge) -> WaitReason:
    ((cause, text), nodes), *_ = Counter((one.reason, one.message) for one in found).most_common()
    if not size.pods:
        return _lasting(cause, text, nodes=nodes)
    others = f"even empty, the others have room for at most {size.pods} of {size.wanted} pods"
    return _lasting(cause, f"on {counted(nodes, 'node')}: {text}; {others}")


def _lack_of_labels(cluster: Cluster, pod: Pod) -> tuple[str, str]:
    """Return the first label that the pod requires and no node has, and what nodes have in its place."""
    required = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    terms = required.node_selector_terms if required and len(required.node_selector_terms) == 1 else ()
    asked = [(one.key, one.values) for term in terms for one in term.match_expressions if one.operator == "In"]
    labels = [one.node.metadata.labels for one in cluster.nodes.values()]
    for key, wanted in (*((key, (value,)) for key, value in pod.spec.node_selector.items()), *asked):
        if (values := Counter(one[key] for one in labels if key in one)).keys().isdisjoint(wanted) and wanted:
            is_public = names_hardware(key)
            # A value may be the name of another team.
            known = Counter({one: count for one, count in values.items() if is_public or one not in cluster.namespaces})
            near = "" if values else did_you_mean(key, set[str]().union(*labels)).removeprefix("; ")
            lack = f"no node has the label {key}={' or '.join(wanted)}"
            return lack, near or in_place_of(wanted[0], known, is_public=is_public)
    return "", ""


def _amount_on(cluster: Cluster, state: NodeState, demand: LeastAmount) -> int:
    return pods_when_empty(cluster, state, (demand._replace(amount=1),), _UNCOUNTED)


def _lack(cluster: Cluster, pod: Pod, demand: LeastAmount, largest: int) -> WaitReason:
    """Return that no node which the pod selects has more of something than the `largest` amount."""
    name, amount = demand.resource, demand.amount
    need = f"{amount_text(name, amount)} {name}" if name else asked_devices(cluster, pod, amount)
    need = need or refusals.devices(amount, "matching")
    is_elsewhere = any(_amount_on(cluster, one, demand) > largest for one in cluster.nodes.values())
    which = "no node that it selects" if is_elsewhere else "no node"
    if largest or not (demand.devices or "/" in name):
        most = amount_text(name, largest) if name else largest
        return _lasting(TOO_LARGE, f"{which} has more than {most}", on_one_node(need))
    if is_elsewhere:
        found = _lasting(refusals.NO_MATCH, f"{which} has such a device", need)
        return replace(found, remedy="select the nodes that have the device, or ask for one that these have")
    return _lasting(NOT_SERVED if demand.devices is None else refusals.NO_MATCH, NO_SUCH_DEVICE, need)


def _joint_lack(cluster: Cluster, asked: JointRequests, chosen: Sequence[NodeState]) -> WaitReason:
    """Return that none of the nodes which the pod selects can serve these requests."""
    which = "no node" if len(chosen) == len(cluster.nodes) else "no node that it selects"
    largest = max(devices_for(cluster.pools.on_node(one.place), asked, selected_devices(cluster)) for one in chosen)
    need = refusals.devices(asked.least, "matching")
    has_choice = any(one[1:] for one in asked.choices)
    need = f"at least {need}" if has_choice else need
    if asked.attribute:
        need += f" with {'different' if asked.is_distinct else 'one'} {asked.attribute}"
    elif asked.choices[1:]:
        need += " for its requests together"
    elif has_choice:
        need += " by any alternative"
    if not largest and len(asked.choices) == 1:
        what = "a matching device with that attribute" if asked.attribute else "such a device"
        return _lasting(refusals.NO_MATCH, f"{which} has {what}", need)
    # A request that may get a share of a device is not counted, and so the figure may be too low for several.
    is_figure = asked.least > largest and not (asked.choices[1:] and _has_shares(cluster, chosen))
    lack = f"more than {largest}" if is_figure else "enough of the right ones, even an empty one"
    found = _lasting(TOO_LARGE, f"{which} has {lack}", need)
    return replace(found, remedy="ask for fewer devices, or loosen the constraint") if asked.attribute else found


def _has_shares(cluster: Cluster, nodes: Sequence[NodeState]) -> bool:
    return any(pool.shareable for one in nodes for pool in cluster.pools.on_node(one.place))
