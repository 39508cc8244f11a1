"""The rule for who brings a pending pod's node in a cluster that has NodePools of Karpenter.

Karpenter acts on every pod whose condition `PodScheduled` has the reason `Unschedulable`, whatever its scheduler. This
scheduler writes that reason, and so decides: it plans first, and shows the reason only on pods that it leaves.
"""

from collections.abc import Iterable, Mapping

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import FORMER_NAMES, Requirements
from dra_scheduling.basics.resources import base_units
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.plugins.taint_toleration import untolerated
from dra_scheduling.inventory import PoolTemplate, requested_drivers
from dra_scheduling.inventory.nodepool_templates import required, template_of
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.provisioning.pending_pod import ask
from dra_scheduling.state.assignments import Nominated, OutOfBudget, Refused
from kube_cel.quantity import Quantity

WAITING_FOR_NODE = "WaitingForNode"
"""This scheduler brings the node."""
NO_NEW_NODE = "NoNewNode"
"""Only this scheduler could bring the node, and it has no plan."""
NOT_SCHEDULED = "NotScheduled"
"""No node would help."""

LEFT_TO_KARPENTER = "LeftToKarpenter"
_IN_HAND = frozenset(
    {
        "NodeDoesNotHelp",
        "NodeTainted",
        "NoNodeNeeded",
        "NotLaunched",
        "WaitingForCooldown",
        "WaitingForNodesOfGang",
        "WaitingForPlannedPods",
        "WaitingForResourceSlices",
    }
)
"""Refusals of a plan which say that the pod's node is there already, or is about to be launched again."""


def karpenter_pools(cluster: Cluster) -> list[NodePool]:
    """Return the NodePools of other groups in which Karpenter makes nodes for pods."""
    others = (
        one for one in cluster.inventory.pools.values() if one.spec.template.spec.node_class_ref.group != OWN_GROUP
    )
    return [one for one in others if one.spec.replicas is None and not one.metadata.is_deleting]


def needs_dra(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod has claims, or asks for an extended resource that a DeviceClass serves."""
    return bool(pod.spec.resource_claims) or any(map(cluster.classes.serving, extended_names(pod_requests(pod))))


def is_beyond_karpenter(cluster: Cluster, pod: Pod) -> bool:
    """Whether Karpenter skips the pod or misjudges it: it knows neither our InstanceTypes' devices nor gangs."""
    return needs_dra(cluster, pod) or cluster.jobs.job_of(pod).is_gang


def may_plan_in(cluster: Cluster, template: PoolTemplate, pod: Pod) -> bool:
    """Whether a NodeClaim may be made in the pool for the pod: in Karpenter's, only for DRA and for gangs."""
    return not template.is_delegated or is_beyond_karpenter(cluster, pod)


def is_never_left(cluster: Cluster, pod: Pod) -> bool:
    """Whether Karpenter's pools are planned with, and Karpenter would not know which of their nodes the pod needs."""
    if not any(map(cluster.inventory.is_delegated, karpenter_pools(cluster))):
        return False
    groups = cluster.jobs.job_of(pod).root.walk()
    return needs_dra(cluster, pod) or any(one.constraint.required_topology_level for one in groups)


def reason_beside_karpenter(cluster: Cluster, outcome: Refused | Nominated, *, creates: bool) -> str:
    """Return the reason of `PodScheduled`. `creates` says whether this scheduler creates NodeClaims at all."""
    if isinstance(outcome, Nominated):
        return WAITING_FOR_NODE if creates or outcome.node else UNSCHEDULABLE
    if _no_node_helps(cluster, outcome):
        return NOT_SCHEDULED
    said = {one.reason for one in outcome.reasons}
    if not creates or LEFT_TO_KARPENTER in said:
        return UNSCHEDULABLE
    if said & _IN_HAND:
        return WAITING_FOR_NODE
    return NO_NEW_NODE if is_never_left(cluster, outcome.pod) else UNSCHEDULABLE


def is_left(pod: Pod, pools: Iterable[NodePool]) -> bool:
    """Whether Karpenter may be at work for the pod as the API shows it, in one of these pools."""
    return asks_for_node(pod) and any(suits(pool, pod) for pool in pools)


def asks_for_node(pod: Pod) -> bool:
    """Whether autoscalers act on the pod as the API shows it."""
    is_marked = pod.scheduled_reason == UNSCHEDULABLE
    return is_marked and not pod.status.nominated_node_name


def suits(pool: NodePool, pod: Pod) -> bool:
    """Whether neither the pod's tolerations nor its node selector rule the pool out."""
    template = template_of(pool)
    return _admits(template.taints, template.requirements, pod)


def may_be_for(claim: NodeClaim, pod: Pod) -> bool:
    """Whether Karpenter may have made the NodeClaim for the pod: it does not write down for whom."""
    return claim.metadata.creation_timestamp >= pod.metadata.creation_timestamp and has_room_for(claim, pod)


def has_room_for(claim: NodeClaim, pod: Pod) -> bool:
    """Whether a NodeClaim of Karpenter requests enough for the pod, and neither its taints nor its labels refuse it."""
    return _fits(claim, _room(claim.spec.resources.requests), {}, pod)


def would_take(claim: NodeClaim, pod: Pod) -> bool:
    """Whether Karpenter may count on a launched NodeClaim for the pod: it goes by the machine, not by the request."""
    return _fits(claim, machine_room(claim), claim.metadata.labels, pod)


def machine_room(claim: NodeClaim) -> dict[str, int]:
    """Return what Karpenter expects the machine of a launched NodeClaim to have, in base units."""
    return _room(claim.spec.resources.requests | claim.status.allocatable)


def _room(resources: Mapping[str, Quantity]) -> dict[str, int]:
    return base_units({name: amount.nano for name, amount in resources.items()}).amounts


def _fits(claim: NodeClaim, room: Mapping[str, int], labels: Mapping[str, str], pod: Pod) -> bool:
    if pod.spec.resource_claims and not requested_drivers(claim):
        return False
    labelled = Requirements.of_labels(labels).by_key.values()
    requirements = Requirements.of_new_node(*required(claim.spec.requirements), *labelled)
    return pod_requests(pod).has_room_in(room) and _admits(claim.spec.taints, requirements, pod)


def _admits(taints: Iterable[Taint], requirements: Requirements, pod: Pod) -> bool:
    # Of labels that the pool does not name, only Karpenter's cloud provider knows.
    selected = pod.spec.node_selector.items()
    known = ((requirements.by_key.get(FORMER_NAMES.get(key, key)), value) for key, value in selected)
    return all(one is None or one.has(value) for one, value in known) and not any(untolerated(taints, pod))


def _no_node_helps(cluster: Cluster, outcome: Refused) -> bool:
    """Whether the pod or its gang is refused as such, or the search among the existing nodes is still going on."""
    if cluster.jobs.job_of(outcome.pod).is_gang:
        return bool(outcome.reasons) and not outcome.reasons[0].nodes and not isinstance(outcome, OutOfBudget)
    if outcome.reasons and outcome.reasons[0].nodes:
        return False
    return isinstance(outcome, OutOfBudget) or isinstance(ask(cluster, outcome.pod), Refusal)
