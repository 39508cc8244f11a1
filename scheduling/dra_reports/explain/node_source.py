"""Who is expected to bring the node of a pending pod, or why no NodePool can."""

from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum

import msgspec

from dra_reports.explain.request_counts import RequestCount, missing_of
from dra_reports.listings.instance_type_tables import reasons_text
from dra_reports.listings.instance_type_views import ProvisioningExplanation, TypeGroup
from dra_reports.snapshots.written_state import written_reason
from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.basics.refusals import fold, in_short
from dra_scheduling.basics.resources import amount_text
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.device_criteria import SelectorText, selection
from dra_scheduling.inventory import Machine, PoolTemplate
from dra_scheduling.model.crds.instancetypes import DeviceGroup
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.provisioning import PlanOptions, plan, who_provisions
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight, nominated_nodeclaim
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.who_provisions import karpenter_pools, may_be_for, suits

MOST_NAMED = 3
WORDS = {"attributes": "attribute", "capacity": "capacity"}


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


class LaunchObstacle(msgspec.Struct, frozen=True):
    """Why no node can be launched for a job, and what would remove that obstacle, if that is plain."""

    why: str
    step: str = ""


def no_new_node(
    cluster: Cluster, supply: ProvisioningExplanation, gang: Sequence[Pod], now: str
) -> LaunchObstacle | None:
    """Return what the nearest instance type lacks, None if a plan has nodes. The pods in `gang` start together."""
    if not supply.refusals:
        refused = plan(cluster, gang, PlanOptions(now=now)).refused if gang[1:] else ()
        return LaunchObstacle(reasons_text(refused[0].reasons)) if refused else None
    miss = supply.nearest_miss
    template = miss and not miss.view.is_foreign and cluster.inventory.template(miss.view.node_pool)
    if miss is None or not template:
        return LaunchObstacle(reasons_text(fold(supply.refusals)))
    table = cluster.inventory.table(template)
    (machine,) = table.members(table.named((miss.view.name,)))
    if lack := _lack_of_devices(cluster, miss, machine):
        return lack
    # To name a limit beside another obstacle would suggest that raising it is enough.
    if not (reasons := [one for one in miss.reasons if one.reason != LIMIT_REACHED.reason]):
        return _at_limit(template, machine, Limits(cluster).in_the_way(template, table, machine))
    nearest = f"InstanceType {machine.instance_type} of NodePool {template.name}"
    return LaunchObstacle(f"{nearest}{' comes closest' if supply.groups[1:] else ''}: {reasons_text(reasons)}")


def _at_limit(template: PoolTemplate, machine: Machine, needed: dict[str, int]) -> LaunchObstacle:
    present = ", ".join(f"{name}: {amount_text(name, template.limits[name])}" for name in needed)
    raised = ", ".join(f"{name}: {amount_text(name, amount)}" for name, amount in needed.items())
    return LaunchObstacle(
        f"the limits of NodePool {template.name} ({present}) leave no room for InstanceType {machine.instance_type}",
        f"raise the limits of NodePool {template.name} to at least {raised}",
    )


def _lack_of_devices(cluster: Cluster, miss: TypeGroup, machine: Machine) -> LaunchObstacle | None:
    """Return what the type leaves unsaid of the devices that the pod asks for, None if it describes them."""
    if not missing_of(miss.view.requests):
        return None
    named = f"InstanceType {machine.instance_type}"
    subject = f"{named} of NodePool {miss.view.node_pool}"
    groups = cluster.inventory.instance_types[machine.instance_type].spec.devices.groups
    if not groups:
        step = f"describe the devices of {named} in its spec.devices; `dra instancetype from-node` prints them"
        return LaunchObstacle(f"{subject} has no spec.devices", step)
    unsaid = (name for count in miss.view.requests if count.missing for name in _unsaid(cluster, count, groups))
    if names := in_short(list(dict.fromkeys(unsaid)), MOST_NAMED):
        step = f"if its devices have {names}, say so in the spec.devices of {named}"
        return LaunchObstacle(f"no device of {subject} has {names}, which a selector reads", step)
    return None


def _unsaid(cluster: Cluster, count: RequestCount, groups: Sequence[DeviceGroup]) -> Iterator[str]:
    """Yield what no device has, of what the selectors read that leave the request no device."""
    texts: Iterable[SelectorText] = [SelectorText("", one.expression) for one in count.selectors if not one.left][:1]
    if not count.of_class:
        texts = class_selector_texts(cluster.classes.classes[count.device_class])
    said = {
        (field, full_name(name, group.driver))
        for group in groups
        for field, names in (
            ("attributes", (*group.attributes, *group.attributes_by_index)),
            ("capacity", group.capacity),
        )
        for name in names
    }
    drivers = {group.driver for group in groups}
    for field, domain, name in sorted(one for one in selection(tuple(texts)).reads or () if one[0] in WORDS):
        # The devices of another driver lack more than an attribute.
        if (field, f"{domain}/{name}") not in said and (count.of_class or domain in drivers):
            yield f"the {WORDS[field]} {domain}/{name}"
