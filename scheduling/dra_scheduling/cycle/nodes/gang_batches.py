"""Keeps gangs whole in the batches of the provisioner, and holds their first nodes for them.

A node that is ready early is held until ten seconds after the last one is ready. Only its planned pods, DaemonSet pods
and higher priorities may use it. Room on older nodes and the queue's limit are not held.
"""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.batch_window import PlanBatch
from dra_scheduling.disruption.excess_nodes import awaiting_successors, excess_nodes
from dra_scheduling.inventory import nominees_of
from dra_scheduling.jobs.gang_nodes import NodeHold
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.provisioning.gangs.waiting import gang_of, gangs_of, pending_members
from dra_scheduling.provisioning.result import ProvisioningResult, unplaced
from dra_scheduling.state.assignments import OutOfBudget, Refused

NO_NODE_NEEDED = Refusal(reason="NoNodeNeeded", message="the existing nodes have room", wake=ClusterEvent.ROOM)


def with_whole_gangs(
    cluster: Cluster, batch: PlanBatch, taken: Mapping[str, Refused | None], not_before: Mapping[str, float], now: float
) -> tuple[str, ...]:
    """Return the UIDs of the taken pods and of all pending members of their gangs.

    A gang goes back into the batch as a whole while one member must not be planned: its node has only just come up, or
    its launch is backed off.
    """
    uids = dict.fromkeys(taken)
    for job in gangs_of(cluster, (one.pod for one in taken.values() if one is not None)):
        members = [pod.metadata.uid for pod in pending_members(cluster, job)]
        until = max((not_before.get(uid, 0.0) for uid in members), default=0.0)
        for uid in members:
            if until <= now:
                batch.drop(uid)
                uids[uid] = None
            elif (refused := taken.get(uid)) is not None:
                batch.postpone(uid, until, refused)
                del uids[uid]
    return tuple(uids)


def halves(cluster: Cluster, pods: Sequence[Pod]) -> tuple[list[Pod], list[Pod]]:
    """Return the pods in two parts that divide no gang. Of a single gang or pod, the second is empty."""
    jobs = list(grouped_by(pods, lambda pod: gang.key if (gang := gang_of(cluster, pod)) else pod.key).values())
    half = (len(jobs) + 1) // 2
    return [pod for job in jobs[:half] for pod in job], [pod for job in jobs[half:] for pod in job]


def with_stuck_gangs_refused(
    cluster: Cluster, plan: ProvisioningResult, of_nodes: Mapping[str, Refused]
) -> ProvisioningResult:
    """Refuse the gangs that get no new node, and whose own search ran out of steps.

    Nothing would come of waiting. Once refused, they may search for victims, which also finds free room.
    """
    undecided = [one for one in plan.nominations if isinstance(of_nodes[one.pod.metadata.uid], OutOfBudget)]
    helped = {cluster.jobs.job_of(one.pod).key for one in undecided if one.node_claim}
    stuck = {one.pod.key: one.pod for one in undecided if cluster.jobs.job_of(one.pod).key not in helped}
    return replace(
        plan,
        nominations=tuple(one for one in plan.nominations if one.pod.key not in stuck),
        refused=(*plan.refused, *(unplaced(pod, (NO_NODE_NEEDED,)) for pod in stuck.values())),
    )


def awaits_node(cluster: Cluster, pod: Pod, not_before: Mapping[str, float], now: float) -> bool:
    """Whether the pod's new node is in flight, has only just come up, or is to be launched again."""
    return not_before.get(pod.metadata.uid, 0.0) > now or nominated_nodeclaim(cluster, pod) is not None


def node_holds(
    cluster: Cluster, planned: Iterable[Pod], not_before: Mapping[str, float], now: float
) -> dict[str, NodeHold]:
    """Return the ready nodes of gangs below a minimum that have a node in flight, or one that has just come up.

    The replacements that exceed the limits of their NodePools are held, too.
    """
    holds = dict((*excess_nodes(cluster), *awaiting_successors(cluster, now)))
    for job in sorted(gangs_of(cluster, planned), key=lambda job: job.rank) if any(cluster.jobs) else ():
        members = pending_members(cluster, job)
        is_waiting = any(awaits_node(cluster, pod, not_before, now) for pod in members)
        leaves = {cluster.jobs.leaf_of(job, pod) for pod in members}
        if not is_waiting or job.root.is_satisfied_above(leaves, cluster.jobs.counts(job)):
            continue
        for claim, state in (one for pod in members for one in cluster.nodes_made_for(pod)):
            if state.node.name not in holds and not state.node.is_being_set_up:
                nominees = frozenset(one.uid for one in nominees_of(claim))
                holds[state.node.name] = NodeHold(job.key, job.priority, nominees)
    return holds
