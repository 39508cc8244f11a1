"""Gangs that ask another program for nodes: whether it is launching any, and which of the new nodes they can use.

Within one priority, gangs with running members get fresh nodes first, then the oldest. The first gang gets all that it
needs before the next gets any. A restart does not prolong a gang's holds, but ends the hour in which it gets none.
While members wait for devices, no node is held for those without, such as a launcher.

A gang asks for nodes as a whole. One that has lost a member does not wait for a launch if free room or victims can
repair it at once. A new node that is held for another gang counts as a launch too, if the missing member would fit it.
"""

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Sequence
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.inventory.foreign_launches import NOT_TRIGGERED, TRIGGERED
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning.gangs.waiting import gangs_of, pending_members
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import is_in_flight
from dra_scheduling.provisioning.who_provisions import asks_for_node, has_room_for
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.waits import WaitKind

LAUNCH_SECONDS = WaitKind.ANNOUNCED_LAUNCH.seconds
"""So long a launch may take. Both autoscalers give a machine 15 minutes to register, and its drivers come later."""


class ShortGang(NamedTuple):
    """A gang below a minimum, with its pending `pods` there, stand-ins included. Autoscalers see those `asking`."""

    job: Job
    pods: list[Pod]
    asking: list[Pod]
    bound: int


def short_gangs(cluster: Cluster) -> list[ShortGang]:
    """Return such gangs by priority, and within one those first that have running members."""
    jobs, found = cluster.jobs, []
    for job in gangs_of(cluster, cluster.placements.unbound.values()):
        tally = jobs.tally(job)
        leaves = [(pod, jobs.leaf_of(job, pod)) for pod in pending_members(cluster, job)]
        met = {leaf for leaf in {leaf for _, leaf in leaves} if job.root.is_satisfied_above((leaf,), tally.counts)}
        if pods := sorted((pod for pod, leaf in leaves if leaf not in met), key=lambda pod: pod.rank):
            found.append(ShortGang(job, pods, list(filter(asks_for_node, pods)), sum(tally.bound_by_leaf.values())))
    return sorted(found, key=lambda one: (-one.job.priority, not one.bound, one.job.rank))


def is_fresh(value: Node | NodeClaim, now: float) -> bool:
    """Whether it is young enough to belong to a launch that is still going on."""
    return now < seconds_of(value.metadata.creation_timestamp) + LAUNCH_SECONDS


def foreign_claims_in_flight(cluster: Cluster, now: float) -> list[NodeClaim]:
    """Return the NodeClaims that Karpenter has planned, and that are neither nodes yet nor overdue."""
    return [
        one for one in cluster.inventory.foreign.claims.values() if is_in_flight(cluster, one) and is_fresh(one, now)
    ]


def has_launch(cluster: Cluster, gang: ShortGang, claims: Sequence[NodeClaim], now: float, *, is_assumed: bool) -> bool:
    """Whether a node seems to be on its way for the gang. If that `is_assumed`, each new pod triggers a scale-up."""
    # A NodeClaim may be older than its pod: Karpenter launches as soon as it begins to drain a node.
    if claims and any(has_room_for(claim, pod) for pod in one_of_each_kind(gang.asking) for claim in claims):
        return True
    foreign, jobs, job = cluster.inventory.foreign, cluster.jobs, gang.job
    times = [foreign.last_time(pod, TRIGGERED) for pod in gang.asking]
    times += (seconds_of(pod.metadata.creation_timestamp) for pod in gang.asking if is_assumed)
    last = max((one for one in times if abs(now - one) < LAUNCH_SECONDS), default=0.0)
    if not last:
        return False
    # A member that fits an existing node gets no Event at all.
    hopeful = Counter(jobs.leaf_of(job, pod) for pod in gang.pods if foreign.last_time(pod, NOT_TRIGGERED) <= last)
    counts = jobs.counts(job) + hopeful
    return any(job.root.is_satisfied_above((leaf,), counts) for leaf in hopeful)


def place_some(
    cluster: Cluster, trial: Statement, pods: Iterable[Pod], budget: SearchBudget, within: Collection[str] | None = None
) -> dict[str, set[str]]:
    """Assume those of the pods that fit, one by one as an autoscaler does, and return their UIDs by node."""
    nodes, refused = dict[str, set[str]](), set[Hashable]()
    for pod in (one for one in pods if not (refused and _kind_of(one) in refused)):
        if isinstance(outcome := decide_pod(cluster, pod, budget, NodeHints(within=within))[0], Assignment):
            trial.assume(outcome)
            nodes.setdefault(outcome.node, set()).add(pod.metadata.uid)
        else:
            refused.add(_kind_of(pod))
    return nodes


def one_of_each_kind(pods: Iterable[Pod]) -> Collection[Pod]:
    """Return one of all members that ask for the same."""
    return {_kind_of(pod): pod for pod in pods}.values()


def _kind_of(pod: Pod) -> Hashable:
    return pod_requests(pod), pod.spec.resource_claims, tuple(pod.spec.node_selector.items()), pod.spec.tolerations
