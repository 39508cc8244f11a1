"""Which expired and drifted nodes take no new pods, so that they can go once their jobs have ended.

An expired node closes at once. One edit makes all nodes of a pool drift, and nobody knows beforehand whether new ones
can be launched. So these close in turns, as many as the budget allows. A node gives up its turn when it is gone, or
after a day, but never more than half of the pool is closed for drift. While no successor can be launched, a node is
open: the pool would otherwise run empty. A closed node is not among those that use up the budget for removals.
"""

from collections.abc import Iterator, Sequence
from functools import cache, partial
from math import inf

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.disruption.awaited_jobs import closed_since, end_of_wait, has_jobs
from dra_scheduling.disruption.candidates import lifetime_of
from dra_scheduling.disruption.methods import DRIFTED, differences
from dra_scheduling.disruption.nodepool_budgets import Tally, allowed, tallies
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.inventory import Inventory
from dra_scheduling.inventory.replacements import CLOSED, is_to_go
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL, Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, is_own
from dra_scheduling.nodeclaims.decision_annotations import DecisionRecord
from dra_scheduling.nodeclaims.kept_nodes import is_protected
from dra_scheduling.nodeclaims.launch_failures import FAILURES_FOR_WHOLE_TYPE

EXPIRED = "Expired"
TURN_SECONDS = 86_400.0
"""So long a drifted node that is closed keeps another one from closing."""
FOR_JOBS, FOR_QUEUES = "its jobs have ended", "the queues of its pods would admit them again"
FOR_OTHERS = "no other node's pods use its devices"


def expired(view: DisruptionView, now: float) -> list[NodeClaim]:
    """Return our NodeClaims that have lived as long as they may, and about which nothing is decided yet."""
    times = view.cache.of_node.each(_if_mortal, view)
    return [view.cluster.inventory.claims[name] for name, time in times.items() if now >= time]


def expiry_of(claim: NodeClaim, now: float) -> DecisionRecord:
    """Return the decision that an expired NodeClaim goes."""
    message = f"it has lived for {claim.spec.expire_after}"
    return DecisionRecord(reason=EXPIRED, message=message, since=time_of(now), node_claims=(claim.name,))


def awaited_by_expired(view: DisruptionView, claim: NodeClaim, now: float) -> str:
    """Return in words what has to happen before an expired node goes, empty if nothing has to."""
    cluster, node = view.cluster, claim.status.node_name
    if node not in cluster.nodes or now >= end_of_wait(view, claim, _expires_at(claim)):
        return ""
    if has_jobs(view, claim) or any(_is_for_gang(cluster, hold) for hold in cluster.holds.on(node)):
        return FOR_JOBS
    if view.held_by_others(node):
        return FOR_OTHERS
    return FOR_QUEUES if view.refused_by_queues((node,)) else ""


def closed_nodes(view: DisruptionView, now: float) -> dict[str, DecisionRecord]:
    """Return why and since when nodes are to be closed, by the names of their NodeClaims. None is to go already."""
    found, aged = dict[str, DecisionRecord](), expired(view, now)
    for claim in aged:
        if awaited := awaited_by_expired(view, claim, now):
            found[claim.name] = _waiting(view, claim, expiry_of(claim, _expires_at(claim)), awaited)
    names = {claim.name for claim in aged}
    drifted = [(claim, pool, why) for claim, pool, why in _drifted(view, now) if claim.name not in names]
    counts = tallies(view.cluster, view.cache) if drifted else {}
    pools = {pool.name: pool for _, pool, _ in drifted}
    times = grouped((pool.name, closed_since(claim)) for claim, pool, _ in drifted)
    turns = {name: _free_turns(pool, counts.get(name, Tally()), times[name], now) for name, pool in pools.items()}
    for claim, pool, why in drifted:
        if (since := closed_since(claim)) == inf:
            if turns[pool.name] <= 0 or not has_jobs(view, claim):
                continue
            turns[pool.name], since = turns[pool.name] - 1, now
        record = DecisionRecord(reason=DRIFTED, message=why, since=time_of(since), node_claims=(claim.name,))
        found[claim.name] = _waiting(view, claim, record, FOR_JOBS)
    return found


def has_held_place(cluster: Cluster, node: str) -> bool:
    """Whether a pod is expected on the node, which therefore is open for now."""
    return any(hold.pod is not None for hold in cluster.holds.on(node))


def keeps_place(cluster: Cluster, hold: Hold) -> bool:
    """Whether the pod of a held place could use it. A closed node opens again for a member that its gang has lost.

    The whole gang would otherwise stop where no other node can be had.
    """
    pod, state, inventory = hold.pod, cluster.nodes.get(hold.node), cluster.inventory
    if pod is None or state is None:
        return False
    claims = (inventory.claims[name] for name in inventory.claims_of_node(state.node)) if state.node.spec.taints else ()
    if any(CLOSED in one.metadata.annotations and not is_to_go(one) for one in claims) and _is_for_gang(cluster, hold):
        tolerations = (*pod.spec.tolerations, Toleration(key=DISRUPTED_TAINT.key, operator="Exists"))
        pod = replace(pod, spec=replace(pod.spec, tolerations=tolerations))
    return is_usable(cluster, hold.node, pod)


def _is_for_gang(cluster: Cluster, hold: Hold) -> bool:
    job = cluster.jobs.get(JobKey(*hold.beneficiary)) if hold.kind == REPLACEMENT else None
    return job is not None and job.is_gang


def _drifted(view: DisruptionView, now: float) -> Iterator[tuple[NodeClaim, NodePool, str]]:
    """Yield the drifted NodeClaims that would be replaced if they had no jobs, with their pools and differences."""
    cluster = view.cluster
    has_successor = cache(partial(_has_successor, cluster.inventory, now))
    for name, difference in differences(view).items():
        claim = cluster.inventory.claims[name]
        pool, state = cluster.inventory.pools[claim.metadata.labels[NODE_POOL_LABEL]], cluster.node_of(claim)
        kind = claim.metadata.labels.get(INSTANCE_TYPE_LABEL, "")
        if state is None or is_to_go(claim) or not has_successor(pool.name, kind):
            continue
        if not is_protected(claim, state.node):
            yield claim, pool, difference.message


def _has_successor(inventory: Inventory, now: float, pool: str, kind: str) -> bool:
    """Whether the pool may be able to launch a node of this type, or of any other if it no longer offers that."""
    tables = (inventory.table(one) for one in inventory.templates() if one.name == pool)
    offered = [one for table in tables for one in table.machines if one.offerings]
    machines = [one for one in offered if one.name == kind] or offered
    return any(not _keeps_failing(inventory.instance_types[one.instance_type], now) for one in machines)


def _keeps_failing(instance_type: InstanceType, now: float) -> bool:
    """Only a launch ends a row of failures, so one that nobody has added to for a day no longer counts."""
    rows = map(instance_type.status.row, Failure)
    return any(count >= FAILURES_FOR_WHOLE_TYPE and now < seconds_of(until) + TURN_SECONDS for count, until in rows)


def _free_turns(pool: NodePool, tally: Tally, times: Sequence[float], now: float) -> int:
    """Return how many more nodes may close. `times` are those at which the pool's drifted nodes have, or infinite."""
    closed = [time for time in times if time < inf]
    in_turn = sum(now < time + TURN_SECONDS for time in closed)
    return min(allowed(pool, DRIFTED, tally, now) - in_turn, (tally.nodes + 1) // 2 - len(closed))


def _waiting(view: DisruptionView, claim: NodeClaim, record: DecisionRecord, awaited: str) -> DecisionRecord:
    end = end_of_wait(view, claim, seconds_of(record.since))
    latest = "" if end == inf else f", or from {time_of(end)}"
    return replace(record, message=f"{record.message}; it goes once {awaited}{latest}")


def _expires_at(claim: NodeClaim) -> float:
    seconds, created = lifetime_of(claim), seconds_of(claim.metadata.creation_timestamp)
    return created + seconds if seconds and created else inf


def _if_mortal(_: DisruptionView, claim: NodeClaim) -> float | None:
    return _expires_at(claim) if is_own(claim) and not is_to_go(claim) else None
