"""What autoscaling adds to the reason of a wait: why no NodePool launches a node, or that one may still come."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_reports.waits.causes import NOT_WANTED, WITHOUT_DEVICES
from dra_reports.waits.existing_values import has_its_classes
from dra_scheduling.allocation.refusals import NO_MATCH
from dra_scheduling.basics.refusals import SHOWN_REASONS, FoldedReason, Wording, in_words
from dra_scheduling.basics.requirements import on_new_nodes
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.gang_health.lone_leaders import may_be_in_node_group
from dra_scheduling.cycle.nodes.nomination_messages import BEHIND_NODES_OF_GANG, NOMINATED
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED
from dra_scheduling.inventory.foreign_launches import NOT_TRIGGERED, TRIGGERED
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.pods import NODE_POOL_LABEL, Pod
from dra_scheduling.provisioning.gangs.plan import NOT_PLANNED
from dra_scheduling.provisioning.hosts.labels import pinned
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.provisioning.hosts.refusals import REQUIREMENTS_CONFLICT
from dra_scheduling.provisioning.who_provisions import suits
from dra_scheduling.state.assignments import RefusalRemark, Refused, RemarkKind
from dra_scheduling.template_devices.placement_trials import NO_OFFERING

_OTHER_TYPE = "ask for what an instance type has, or have an administrator add or describe such a type"
_OTHER_TERMS = "widen the pod's node selector or affinity, or have an administrator widen the NodePool"
_LASTING = {
    **dict.fromkeys((NO_MATCH, NOT_SERVED, "NoInstanceType", "DaemonSetsContend"), _OTHER_TYPE),
    **dict.fromkeys(("NotEnoughDevices", "InsufficientResource", "ConstraintNotMet"), _OTHER_TYPE),
    **dict.fromkeys((REQUIREMENTS_CONFLICT, "NodeAffinityMismatch", "MinValues"), _OTHER_TERMS),
    "UntoleratedTaint": "tolerate the taints of the NodePool",
    "NodePoolNotUsable": "have an administrator correct the NodePool",
    "NoNodePool": "",
}
"""The refusals of a plan that stay until somebody acts, with their remedies. A limit or a failed launch may pass."""
_IF_NO_TYPE_HAS_LABELS = dict.fromkeys((NO_OFFERING, LIMIT_REACHED.reason), _OTHER_TERMS)
"""These may pass, but that helps only a pod whose labels some instance type has."""
_HIGHER_LIMITS = "if a type of the NodePool would suit it, have an administrator raise the limits"
"""A plan stops at the limits of a full NodePool, and may not have looked at its types."""


def refused_plan(outcome: Refused) -> tuple[RefusalRemark | None, Sequence[FoldedReason]]:
    """Return the remark that no new node is launched, and its first reasons."""
    remark = next((one for one in reversed(outcome.remarks) if one.kind is RemarkKind.NEW_NODE), None)
    return remark, outcome.reasons[len(outcome.reasons) - remark.reasons :][:SHOWN_REASONS] if remark else ()


def main_obstacle(reasons: Sequence[FoldedReason]) -> FoldedReason | None:
    """Return what has stopped a plan. That a gang is planned as a whole says less."""
    return next((one for one in reasons if one.reason != NOT_PLANNED), reasons[-1] if reasons else None)


def with_new_nodes(cluster: Cluster, outcome: Refused, found: WaitReason) -> WaitReason:
    """Return the value with the obstacle to a launch. Without a lasting one, other nodes may yet come."""
    if found.outlook is WaitOutlook.NEEDS_OTHER_NODES and _may_scale_up(cluster, outcome):
        found = replace(found, outlook=WaitOutlook.MAY_START, remedy="")
    if not cluster.inventory.pools:
        return found
    every = refused_plan(outcome)[1]
    reasons, main = [one for one in every if one.reason != NOT_PLANNED], main_obstacle(every)
    if main and main.reason == BEHIND_NODES_OF_GANG:
        return WaitReason(cause=NOMINATED, detail=main.message)
    found = replace(found, no_new_node=_lack(cluster, main)) if main else found
    if found.outlook is not WaitOutlook.NEEDS_OTHER_NODES:
        return found
    has_labels = _has_type_with_labels(cluster, outcome.pod)
    lasting = _LASTING if has_labels else _LASTING | _IF_NO_TYPE_HAS_LABELS
    if reasons and all(one.reason in lasting for one in reasons):
        is_for_pool = (
            not cluster.nodes
            or (has_labels and (found.cause in NOT_WANTED or NODE_POOL_LABEL in outcome.pod.spec.node_selector))
            or (has_labels and found.cause in WITHOUT_DEVICES and not has_its_classes(cluster, outcome.pod))
        )
        # Otherwise the NodePool may have nothing to do with the pod.
        return replace(found, remedy=(is_for_pool and lasting[reasons[0].reason]) or found.remedy)
    is_limited = any(one.reason == LIMIT_REACHED.reason for one in reasons)
    return replace(found, outlook=WaitOutlook.MAY_START, remedy=_HIGHER_LIMITS if is_limited else "")


def _has_type_with_labels(cluster: Cluster, pod: Pod) -> bool:
    """Whether a new node could meet the pod's node selector and affinity, whatever is available or within limits."""
    selected = [pinned(*one) for one in pod.spec.node_selector.items()]
    required = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    terms = [on_new_nodes(one) for one in required.node_selector_terms] if required else [()]
    choices = [(*selected, *one) for one in terms if one is not None]
    return any(
        template.requirements.narrowed(machine.requirements).conflict(choice) is None
        for template in cluster.inventory.templates()
        for machine in cluster.inventory.table(template).machines
        for choice in choices
    )


def _may_scale_up(cluster: Cluster, outcome: Refused) -> bool:
    """Whether another program may bring a node: one with a NodePool, or Cluster Autoscaler unless it has refused."""
    inventory, pod = cluster.inventory, outcome.pod
    foreign = (one for one in inventory.pools.values() if one.spec.template.spec.node_class_ref.group != OWN_GROUP)
    if any(suits(one, pod) for one in foreign if not inventory.is_delegated(one)):
        return True
    # On such nodes a leader starts alone, so that an autoscaler without any sign sees its workers.
    if outcome.gang and outcome.gang.later and any(may_be_in_node_group(one.node) for one in cluster.nodes.values()):
        return True
    last_time = inventory.foreign.last_time
    return bool(inventory.foreign.events) and last_time(pod, NOT_TRIGGERED) <= last_time(pod, TRIGGERED)


def _lack(cluster: Cluster, reason: FoldedReason) -> str:
    text, types = reason.facts.without_lead or in_words(reason, Wording.BRIEF), cluster.inventory.instance_types
    if reason.reason == NO_MATCH and types and not any(one.spec.devices.groups for one in types.values()):
        which = f"InstanceType {min(types)} has no" if len(types) == 1 else "no InstanceType has"
        return f"{text}, since {which} spec.devices"
    return text
