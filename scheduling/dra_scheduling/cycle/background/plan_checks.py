"""What is left of a plan from the background once the cluster has moved on.

While nodes come up, some NodeClaim or pod changes during every long plan. So a change costs only the host that it
concerns, whose pods are planned again. Gangs are planned as a whole, so a change that concerns one costs the plan.
"""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.digests import digest_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.background.result_checks import asked_by, pods_basis
from dra_scheduling.cycle.background.search_results import BackgroundResult
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.nominations import with_decided
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import Nomination, ProvisioningResult, is_in_flight
from dra_scheduling.provisioning.gangs.waiting import gang_of
from dra_scheduling.topology.pod_terms import terms_of

Host = tuple[str, str]
"""The names of a NodeClaim and of a node, one of them empty."""


def plan_basis(cluster: Cluster, pods: Sequence[Pod], plan: ProvisioningResult) -> str:
    """Return a digest of what the whole plan rests on: the members of gangs, and the NodePools with their limits."""
    inventory = cluster.inventory
    pools = {name: (pool.spec, pool.metadata.is_deleting) for name, pool in inventory.pools.items()}
    members = pods_basis(pod for pod in pods if gang_of(cluster, pod))
    # Any NodeClaim that has appeared since counts towards the limits.
    return digest_of((members, pools, bool(plan.created) and sorted(inventory.claims)))


def checked_plan(cluster: Cluster, pods: Sequence[Pod], found: BackgroundResult) -> ProvisioningResult | None:
    """Return the part of the plan that still holds, with pods and NodeClaims as they are now; None without any."""
    if (plan := found.plan) is None or found.basis != plan_basis(cluster, pods, plan):
        return None
    present = {pod.metadata.uid: pod for pod in pods}
    if lost := set(_lost_hosts(cluster, present, plan)):
        # The pod that one of these follows may be on a lost host, and the next plan may put it into another domain.
        lost |= {_host_of(nomination) for nomination in plan.nominations if terms_of(nomination.pod).affinity}
    if any(gang_of(cluster, nomination.pod) for nomination in plan.nominations if _host_of(nomination) in lost):
        return None
    nominations = [nomination for nomination in plan.nominations if _host_of(nomination) not in lost]
    # What a lost host took of a limit may have been the reason for a refusal.
    refusals = [] if lost else [refusal for refusal in plan.refused if _is_unchanged(refusal.pod, present)]
    if not nominations and not refusals:
        return None
    claims = cluster.inventory.claims
    return replace(
        plan,
        created=tuple(claim for claim in plan.created if (claim.name, "") not in lost),
        extended=tuple(with_decided(claims[one.name], one) for one in plan.extended if (one.name, "") not in lost),
        nominations=tuple(replace(one, pod=present[one.pod.metadata.uid]) for one in nominations),
        refused=tuple(replace(one, pod=present[one.pod.metadata.uid]) for one in refusals),
    )


def _lost_hosts(cluster: Cluster, present: Mapping[str, Pod], plan: ProvisioningResult) -> Iterator[Host]:
    """Yield the hosts that cannot be counted on any more, and those with a pod that has changed or gone."""
    claims, created = cluster.inventory.claims, {claim.name for claim in plan.created}
    for nomination in plan.nominations:
        if nomination.node:
            is_there = nomination.node in cluster.nodes
        else:
            name = nomination.node_claim
            is_there = name in created or (name in claims and is_in_flight(cluster, claims[name]))
        if not is_there or not _is_unchanged(nomination.pod, present):
            yield _host_of(nomination)
    # A launch does no harm, since each type of a NodeClaim has room for all of its pods. Further pods would.
    for planned in plan.extended:
        claim = claims.get(planned.name)
        if claim is None or claim.spec != planned.spec or not set(nominees_of(claim)) <= set(nominees_of(planned)):
            yield planned.name, ""


def _host_of(nomination: Nomination) -> Host:
    return nomination.node_claim, nomination.node


def _is_unchanged(planned: Pod, present: Mapping[str, Pod]) -> bool:
    pod = present.get(planned.metadata.uid)
    # Digests would differ: they leave out a default only if it is the very object, which a pickled pod's is not.
    return pod is not None and asked_by(pod) == asked_by(planned)
