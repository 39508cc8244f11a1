"""Who is expected to bring the node of a pending pod, in a cluster with NodePools of Karpenter."""

from enum import StrEnum

import msgspec

from dra_cli.reports.instance_type_views import ProvisioningExplanation
from dra_cli.sources.written_state import written_reason
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.provisioning import who_provisions
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight, nominated_nodeclaim
from dra_scheduling.provisioning.who_provisions import karpenter_pools, may_be_for, suits


class Who(StrEnum):
    """The program that plans the node."""

    SCHEDULER = "dra-scheduler"
    KARPENTER = "Karpenter"
    NOBODY = "nobody"


class NodeSource(msgspec.Struct, frozen=True):
    """Who brings the node, and why."""

    who: Who
    why: str

    def __str__(self) -> str:
        return f"A new node is expected from {self.who}: {self.why}"


def node_source(cluster: Cluster, pod: Pod, supply: ProvisioningExplanation | None) -> NodeSource | None:
    """Return who brings the node; None without Karpenter, or if the pod is not known to need one.

    What the scheduler wrote on the pod decides, since it follows from settings that are not known here.
    """
    if not cluster.is_pending(pod) or not karpenter_pools(cluster):
        return None
    if claim := nominated_nodeclaim(cluster, pod):
        launcher = "" if claim.spec.node_class_ref.group == OWN_GROUP else ", which Karpenter launches"
        return NodeSource(Who.SCHEDULER, f"it has planned NodeClaim {claim.name}{launcher}")
    if node := pod.status.nominated_node_name:
        return NodeSource(Who.NOBODY, f"the pod waits for room on node {node}")
    if written := written_reason([pod]):
        return _as_written(cluster, pod, written.reason)
    return None if supply is None else _by_rule(cluster, pod, supply)


def _as_written(cluster: Cluster, pod: Pod, reason: str) -> NodeSource:
    if reason == UNSCHEDULABLE:
        return _of_karpenter(cluster, pod, f"the pod shows {reason}")
    if reason == who_provisions.WAITING_FOR_NODE:
        return NodeSource(Who.SCHEDULER, "the pod's node is there, or is about to be launched again")
    if reason == who_provisions.NO_NEW_NODE:
        return NodeSource(Who.SCHEDULER, "it has no plan now, and Karpenter could not plan for the pod")
    return NodeSource(Who.NOBODY, f"the pod shows {reason}, and Karpenter acts only on {UNSCHEDULABLE}")


def _by_rule(cluster: Cluster, pod: Pod, supply: ProvisioningExplanation) -> NodeSource:
    pools = [cluster.inventory.pools[one.view.node_pool] for one in supply.groups if one.fits]
    if own := [one.name for one in pools if one.spec.template.spec.node_class_ref.group == OWN_GROUP]:
        return NodeSource(Who.SCHEDULER, f"NodePool {own[0]} serves the pod, with DRA_NODECLAIMS=own or karpenter")
    theirs = _of_karpenter(cluster, pod, "no NodePool of dra-scheduler serves the pod")
    if pools and who_provisions.is_beyond_karpenter(cluster, pod):
        why = f"with DRA_NODECLAIMS=karpenter it plans in NodePool {pools[0].name}; otherwise from {theirs.who}"
        return NodeSource(Who.SCHEDULER, f"{why}: {theirs.why}")
    return theirs


def _of_karpenter(cluster: Cluster, pod: Pod, why: str) -> NodeSource:
    if not any(suits(pool, pod) for pool in karpenter_pools(cluster)):
        return NodeSource(Who.NOBODY, f"{why}, but taints or its node selector rule out every NodePool of Karpenter")
    flying = (one for one in in_flight(cluster) if one.spec.node_class_ref.group != OWN_GROUP)
    if claim := next((one for one in flying if may_be_for(one, pod)), None):
        why += f", and NodeClaim {claim.name} may be for it"
    elif pod.spec.resource_claims:
        why += ", but Karpenter skips pods with claims unless IGNORE_DRA_REQUESTS=false (see `dra doctor`)"
    return NodeSource(Who.KARPENTER, why)
