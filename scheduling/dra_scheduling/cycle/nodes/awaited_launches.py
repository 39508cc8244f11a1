"""Follows the gangs for which another program is launching nodes, and holds the first of these nodes for them.

No autoscaler records for whom a node is. So each review deals all fresh nodes out again, to the gangs in their order:
two gangs never keep a part each of what would start the first. Room on older nodes is not held.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.cycle.allocate import by_steps
from dra_scheduling.cycle.holds.lent_holds import passing_reservations
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.gangs.empty_nodes import may_fit_when_empty
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.inventory.foreign_launches import TRIGGERED
from dra_scheduling.jobs.gang_nodes import NodeHold, fresh_node_hold
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.opt_in import asks_for_devices
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import FRESH_NODE, Hold
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.gangs.autoscaled import (
    LAUNCH_SECONDS,
    ShortGang,
    foreign_claims_in_flight,
    has_launch,
    is_fresh,
    one_of_each_kind,
    place_some,
    short_gangs,
)
from dra_scheduling.provisioning.gangs.waiting import gang_of
from dra_scheduling.provisioning.who_provisions import asks_for_node
from dra_scheduling.settings.table import AutoscalerMode

REVIEW_SECONDS = 5.0
LINGER_SECONDS = 60.0
"""So long a launch counts after its last sign: a failed one is repeated, and a driver publishes after its node."""
PAUSE_SECONDS = 3600.0
"""So long nothing is held for a gang whose holds have run out. In a busy cluster some launch is always going on."""


class LaunchesState(Value, frozen=True):
    """The fields of `AwaitedLaunches` and its holds, for recordings."""

    due: float | None = None
    awaited: tuple[tuple[JobKey, float], ...] = ()
    hold_ends: tuple[tuple[JobKey, tuple[float, int]], ...] = ()
    holds: tuple[Hold, ...] = ()


class AwaitedLaunches(LoopPart):
    """The gangs that wait for an autoscaler's nodes. After a restart they follow from its signs and from the holds."""

    def __init__(self, cluster: Cluster, mode: AutoscalerMode, state: LaunchesState, reporter: CycleReporter) -> None:
        self._cluster, self._mode, self._reporter, self._due = cluster, mode, reporter, state.due
        self._awaited = dict(state.awaited)
        """By gang, until when its launch counts."""
        self._hold_ends = dict(state.hold_ends)
        """By gang, when its holds end, and how many members were bound when they began."""
        self._fresh: set[str] | None = None
        """The nodes that may still be fresh; None until a gang first needs them."""
        cluster.holds.put(*state.holds)

    def saved(self) -> Mapping[str, object]:
        """Return the times and the holds."""
        holds = tuple(sorted(self._cluster.holds.of_kind(FRESH_NODE), key=lambda one: one.key))
        return {"launches": LaunchesState(self._due, (*self._awaited.items(),), (*self._hold_ends.items(),), holds)}

    def awaits_node(self, pod: Pod, now: float) -> bool:
        """Whether another program is launching a node for the pod's gang."""
        return bool(self._awaited) and now < self._awaited.get(self._cluster.jobs.job_of(pod).key, 0.0)

    def next_time(self) -> float | None:
        """Return when the next review is due."""
        # Holds that nobody awaits are those of the last leader.
        return 0.0 if self._due is None and self._cluster.holds.count_of(FRESH_NODE) else self._due

    def set_leading(self, now: float, *, is_leading: bool) -> None:
        """Start over, before any gang is evicted or any node is given away."""
        self._awaited, self._hold_ends, self._due = {}, {}, now if is_leading and self._may_have_launches else None

    @hears(Pod, Node, ResourceSlice, NodeClaim, KubernetesEvent, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Bring the next review forward."""
        if self._fresh is not None and isinstance(node := change.value, Node):
            is_kept = not change.is_removed and is_fresh(node, change.now)
            (self._fresh.add if is_kept else self._fresh.discard)(node.name)
        if (self._awaited or self._may_have_launches) and (delay := self._delay_after(change, wake)) is not None:
            self._due = change.now + delay if self._due is None else min(self._due, change.now + delay)

    def update(self, now: float) -> None:
        """Find the gangs that have a launch, and bring their holds up to date."""
        book = self._cluster.holds
        before = book.of_kind(FRESH_NODE)
        try:
            after = {one.key: one for one in self._holds(self._awaiting(before, now), before, now)}
        except Exception as error:  # noqa: BLE001  whatever it is, scheduling goes on without these holds
            after = {}
            self._reporter.failed(Phase.ALLOCATE, error, ())
        book.end(*(one for one in before if after.get(one.key) != one))
        book.put(*(one for key, one in after.items() if book.get(key) is None))
        self._due = now + REVIEW_SECONDS if self._awaited else None

    @property
    def _may_have_launches(self) -> bool:
        foreign = self._cluster.inventory.foreign
        has_signs = bool(foreign.claims or foreign.events)
        return has_signs if self._mode is AutoscalerMode.AUTO else self._mode is AutoscalerMode.ASSUME

    def _delay_after(self, change: ObservedChange, wake: ClusterEvent) -> float | None:
        """Return how long the review may wait; None if the change needs none."""
        cluster, value = self._cluster, change.value
        if isinstance(value, KubernetesEvent):
            pod = cluster.pod(ObjectKey(value.metadata.namespace, value.involved_object.name))
            job = gang_of(cluster, pod) if pod is not None and value.reason == TRIGGERED else None
            return 0.0 if job is not None and job.key not in self._awaited else None
        if isinstance(value, Pod):
            job = gang_of(cluster, value)
            if job is not None and value.spec.node_name and job.key in self._awaited:
                return None if isinstance(change.before, Pod) and change.before.spec.node_name else 0.0
            return REVIEW_SECONDS if job is not None and asks_for_node(value) else None
        # A node is held before the pods are tried that it has woken.
        return 0.0 if wake and (self._due is not None or isinstance(value, NodeClaim)) else None

    def _awaiting(self, holds: Sequence[Hold], now: float) -> list[ShortGang]:
        """Return the gangs that have a launch, and forget the times of those that no longer wait."""
        cluster, is_assumed = self._cluster, self._mode is AutoscalerMode.ASSUME
        gangs = [] if self._mode is AutoscalerMode.IGNORE else short_gangs(cluster)
        claims = foreign_claims_in_flight(cluster, now) if gangs else []
        inherited = {key: one.until for one in holds if (key := JobKey(*one.beneficiary)) not in self._awaited}
        awaited, ends, self._awaited, self._hold_ends = self._awaited, self._hold_ends, {}, {}
        for gang in gangs:
            key = gang.job.key
            has_sign = key in inherited or has_launch(cluster, gang, claims, now, is_assumed=is_assumed)
            if has_sign or (gang.bound and _seems_to_fit(cluster, gang, holds)):
                self._awaited[key] = now + LINGER_SECONDS
            elif now < awaited.get(key, 0.0):
                self._awaited[key] = awaited[key]
            end, bound = ends.get(key) or (inherited.get(key), gang.bound)
            if end is not None and bound == gang.bound and now < end + PAUSE_SECONDS:
                self._hold_ends[key] = (end, bound)
        return [one for one in gangs if one.job.key in self._awaited]

    def _fresh_nodes(self, now: float) -> set[str]:
        nodes = self._cluster.nodes
        names = nodes.keys() if self._fresh is None else self._fresh
        self._fresh = {name for name in names if name in nodes and is_fresh(nodes[name].node, now)}
        return self._fresh

    def _holds(self, gangs: Sequence[ShortGang], before: Sequence[Hold], now: float) -> list[Hold]:
        cluster, found = self._cluster, list[Hold]()
        held = {one.node for one in before if one.node in cluster.nodes}
        if not gangs or not (fresh := self._fresh_nodes(now) | held):
            return found
        with cluster.statement() as trial:
            cluster.holds.lift(before)
            promised = {one.assignment.node for one in cluster.placements.promised()}
            fresh = {name for name in fresh - promised if not _is_planned_for_pods(cluster, name)}
            for gang in gangs:
                job = gang.job
                end, _ = self._hold_ends.get(job.key, (now + LAUNCH_SECONDS, 0))
                if end <= now or not (within := _nodes_for(cluster, gang, fresh)):
                    continue
                nodes = _still_right(cluster, gang, (one for one in before if one.node in within))
                needed = _needed(cluster, gang, {uid for uids in nodes.values() for uid in uids})
                if new := within - nodes.keys():
                    with passing_reservations(cluster, gang.pods, ()):
                        nodes |= place_some(cluster, trial, needed, by_steps(), new)
                for node, uids in sorted(nodes.items()):
                    self._hold_ends[job.key] = (end, gang.bound)
                    found.append(fresh_node_hold(node, NodeHold(job.key, job.priority, frozenset(uids)), end))
                    fresh.remove(node)
        return found


def _seems_to_fit(cluster: Cluster, gang: ShortGang, holds: Iterable[Hold]) -> bool:
    """Whether an autoscaler sees room for a member on a node that is held for another gang, and so gives it no sign."""
    nodes = [one.node for one in holds if JobKey(*one.beneficiary) != gang.job.key]
    return any(
        is_usable(cluster, node, pod) and may_fit_when_empty(cluster, cluster.nodes[node], pod)
        for pod in one_of_each_kind(gang.asking)
        for node in nodes
    )


def _is_planned_for_pods(cluster: Cluster, node: str) -> bool:
    claims = (cluster.inventory.claims[name] for name in cluster.inventory.claims_of_node(cluster.nodes[node].node))
    return any(cluster.is_pending(pod) for claim in claims for pod in cluster.nominated_pods(claim))


def _nodes_for(cluster: Cluster, gang: ShortGang, fresh: Collection[str]) -> set[str]:
    """Return the nodes on which nothing is held for another job; of one domain, if the gang requires that."""
    free = {
        name
        for name in fresh
        if all(one.queue or one.size or JobKey(*one.beneficiary) == gang.job.key for one in cluster.holds.on(name))
    }
    domains = required_domains(cluster, gang.job) if free else None
    return free if domains is None else max(map(free.intersection, domains.values()), key=len, default=set())


def _still_right(cluster: Cluster, gang: ShortGang, holds: Iterable[Hold]) -> dict[str, set[str]]:
    """Return the members of each held node that is still empty and open: a large gang is not placed at each review."""
    pods = {pod.metadata.uid: pod for pod in gang.pods}
    return {
        one.node: set(one.passing_pods)
        for one in holds
        if one.passing_pods
        and one.passing_pods <= pods.keys()
        and all(charge.is_daemon for charge in cluster.nodes[one.node].charges.values())
        and is_usable(cluster, one.node, pods[min(one.passing_pods)])
    }


def _needed(cluster: Cluster, gang: ShortGang, served: Collection[str]) -> Iterator[Pod]:
    """Yield the members whose subgroup still lacks one, besides the `served` UIDs and those assumed meanwhile."""
    jobs, job = cluster.jobs, gang.job
    wanted = Counter({leaf.name: leaf.minimum for leaf in job.root.leaves()})
    of_served = Counter(jobs.leaf_of(job, pod) for pod in gang.pods if pod.metadata.uid in served)
    # A launcher or head fits any node, and would keep a whole one from the pods that it was bought for.
    pods = [pod for pod in gang.pods if asks_for_devices(pod, cluster.opt_in.terms)] or gang.pods
    for pod in (one for one in pods if one.metadata.uid not in served):
        leaf, counts = jobs.leaf_of(job, pod), jobs.tally(job).counts
        is_lacking = counts[leaf] + of_served[leaf] < wanted[leaf]
        is_lacking = is_lacking or bool(job.root.total and job.root.lacking_anywhere(counts + of_served))
        if is_lacking and not cluster.placements.plan_of(pod.metadata.uid):
            yield pod
