"""Lets a leader start without room for its gang beside an autoscaler, which buys nodes only for pods that exist.

The autoscaler may be at its limit. So a lone leader evicts nobody, and takes no node that another started gang still
needs: leaders would otherwise fill the last nodes, and no gang could ever become whole. `idle_leaders` ends its wait.

An idle Cluster Autoscaler leaves no trace that this scheduler may read, but it needs a `providerID` on its nodes. On
such nodes a leader also starts without any sign, if its gang would otherwise never start.

A sign is a NodePool of Karpenter that admits a later pod, or any Event of Cluster Autoscaler. For a leader with
devices, a node that suits the gang must also be fresh or belong to a NodePool, unless the gang would wait in vain. If
the gang requires a topology level, the leader's own node must be such a node. A gang waits in vain if it would not fit
today's nodes after their jobs have ended; services and other pods that are not expected to end stay. The queue's room
for the later pods is checked, but not held.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.cycle.allocate import by_steps
from dra_scheduling.cycle.gang_health.leader_admission import Leaders
from dra_scheduling.cycle.holds.lent_holds import lent_by_trial
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.pending.queue_state import EntryState
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.gangs.empty_nodes import may_fit_when_empty
from dra_scheduling.gangs.room_after_jobs import nodes_that_suit, waits_in_vain
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.opt_in import asks_for_devices
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.provisioning.gangs.autoscaled import ShortGang, is_fresh, one_of_each_kind, place_some, short_gangs
from dra_scheduling.provisioning.gangs.waiting import awaits_nodes
from dra_scheduling.provisioning.who_provisions import karpenter_pools, suits
from dra_scheduling.settings.table import AutoscalerMode
from dra_scheduling.victims.eviction_backoff import group_record_key

PATIENCE_SECONDS = 30.0
"""So long a new leader waits for room for its whole gang, and for this scheduler's own plan."""
REVIEW_SECONDS = 5.0
HOPE_SECONDS = 300.0
"""So long the finding holds that a gang will get room on today's nodes."""


class LoneState(Value, frozen=True):
    """The time of the next review, and the gang whose leader may start alone until then; for recordings."""

    due: float | None = None
    gang: JobKey | None = None
    hopes: tuple[tuple[JobKey, float], ...] = ()


def _may_be_autoscaled(node: Node, now: float) -> bool:
    return is_fresh(node, now) or NODE_POOL_LABEL in node.metadata.labels


def may_be_in_node_group(node: Node) -> bool:
    """Whether the node may be one of Cluster Autoscaler's."""
    return bool(node.spec.provider_id) and NODE_POOL_LABEL not in node.metadata.labels


def may_have_autoscaler(cluster: Cluster, mode: AutoscalerMode) -> bool:
    """Whether any leader could start alone."""
    if mode is AutoscalerMode.IGNORE:
        return False
    is_possible = mode is AutoscalerMode.ASSUME or cluster.has_machines
    return is_possible or bool(cluster.inventory.foreign.events or karpenter_pools(cluster))


class LoneLeaders(LoopPart):
    """Chooses `Cluster.lone_leader`, one gang at a time. `state_of` says where a pod of this UID is in the queue."""

    def __init__(
        self,
        cluster: Cluster,
        leaders: Leaders,
        state_of: Callable[[str], EntryState | None],
        mode: AutoscalerMode,
        state: LoneState,
        reporter: CycleReporter,
    ) -> None:
        self._cluster, self._leaders, self._state_of, self._reporter = cluster, leaders, state_of, reporter
        self._mode, self._due, cluster.lone_leader = mode, state.due, state.gang
        self._hopes = dict(state.hopes)
        """By gang, when it was found to get room by waiting."""
        self._hope_seconds = HOPE_SECONDS

    def saved(self) -> Mapping[str, object]:
        """Return the times and the gang."""
        return {"lone_leader": LoneState(self._due, self._cluster.lone_leader, tuple(self._hopes.items()))}

    def next_time(self) -> float | None:
        """Return when the waiting leaders are reviewed."""
        return self._due

    @hears(Pod, HoldSet, EvictionRecord, KubernetesEvent, wakes=True, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Have the waiting leaders reviewed soon, if there may be an autoscaler."""
        soon = change.now + REVIEW_SECONDS
        is_later = self._due is None or soon < self._due
        if is_later and self._leaders.has_stand_ins and may_have_autoscaler(self._cluster, self._mode):
            self._due = soon

    def update(self, now: float) -> None:
        """End the turn of the last leader, or give one to the next."""
        cluster, last = self._cluster, self._cluster.lone_leader
        self._due = cluster.lone_leader = None
        try:
            # The last one's stand-ins come back first: they show what its gang still needs.
            cluster.lone_leader = None if last else self._next_gang(now)
        except Exception as error:  # noqa: BLE001  whatever it is, it concerns the leaders alone
            self._reporter.failed(Phase.ALLOCATE, error, ())
        if changed := last or cluster.lone_leader:
            self._leaders.touch(changed)
            self._due = now + REVIEW_SECONDS

    def _review_by(self, when: float) -> None:
        self._due = when if self._due is None else min(self._due, when)

    def _next_gang(self, now: float) -> JobKey | None:
        cluster = self._cluster
        gangs = short_gangs(cluster) if self._leaders.has_stand_ins else []
        started = [one for one in gangs if cluster.jobs.placed(one.job)]
        paused = {one.job.key: one for one in gangs if now < self._pause_end(one)}
        # A long backlog keeps its findings until each gang has had a search.
        self._hope_seconds = max(HOPE_SECONDS, 2 * REVIEW_SECONDS * len(gangs))
        self._hopes = {key: since for key, since in self._hopes.items() if now < since + self._hope_seconds}
        for gang in paused.values():
            self._review_by(self._pause_end(gang))
        for gang in (one for one in gangs if one.job.key not in paused and self._lacks_only_nodes(one)):
            is_new = now < seconds_of(gang.asking[0].metadata.creation_timestamp) + PATIENCE_SECONDS
            if is_new or self._state_of(gang.asking[0].metadata.uid) is EntryState.READY:
                self._review_by(now + REVIEW_SECONDS)
            elif self._may_start(gang, _pods_ahead(gang, started, paused.values()), now):
                return gang.job.key
        return None

    def _pause_end(self, gang: ShortGang) -> float:
        record = self._cluster.eviction_records.get(group_record_key(gang.job.key))
        return 0.0 if record is None else seconds_of(record.spec.lone_start.retry_at)

    def _lacks_only_nodes(self, gang: ShortGang) -> bool:
        """Whether its queue has room for all of the gang, and only an autoscaler could bring the nodes."""
        cluster, has_leader = self._cluster, bool(gang.asking) and any(map(is_stand_in, gang.pods))
        return has_leader and not (awaits_nodes(cluster, gang.job) or cluster.limits.would_exceed(gang.pods))

    def _may_start(self, gang: ShortGang, ahead: Iterable[Pod], now: float) -> bool:
        has_sign = self._has_sign(gang)
        if not has_sign and self._has_hope(gang):
            return False
        nodes = self._nodes_for_leader(gang, ahead)
        if not nodes or self._mode is AutoscalerMode.ASSUME:
            return bool(nodes)
        is_pinned = any(one.constraint.required_topology_level for one in gang.job.root.walk())
        # The leader ties such a gang to its domain, so a sign counts only if nodes are added there.
        if has_sign and (not is_pinned or all(_may_be_autoscaled(one, now) for one in nodes)):
            return not self._idles_fixed_devices(gang, now) or self._waits_in_vain(gang, now)
        return all(map(may_be_in_node_group, nodes)) and self._waits_in_vain(gang, now)

    def _has_sign(self, gang: ShortGang) -> bool:
        """Whether an autoscaler is seen that may serve the later pods. Cluster Autoscaler's groups are unknown."""
        later, pools = one_of_each_kind(filter(is_stand_in, gang.pods)), karpenter_pools(self._cluster)
        return bool(self._cluster.inventory.foreign.events) or any(suits(pool, pod) for pod in later for pool in pools)

    def _idles_fixed_devices(self, gang: ShortGang, now: float) -> bool:
        """Whether the leader takes devices, and nobody is seen to add to the nodes that suit its gang."""
        cluster, has_devices = self._cluster, partial(asks_for_devices, terms=self._cluster.opt_in.terms)
        return any(map(has_devices, gang.asking)) and not any(
            _may_be_autoscaled(cluster.nodes[name].node, now)
            for pod in filter(has_devices, one_of_each_kind(gang.pods))
            for name in nodes_that_suit(cluster, gang.job, pod)
        )

    def _has_hope(self, gang: ShortGang) -> bool:
        """Whether the gang was lately found to get room by waiting. It is reviewed when that runs out."""
        if (since := self._hopes.get(gang.job.key)) is not None:
            self._review_by(since + self._hope_seconds)
        return since is not None

    def _waits_in_vain(self, gang: ShortGang, now: float) -> bool:
        if self._has_hope(gang):
            return False
        self._review_by(now + REVIEW_SECONDS)
        if now in self._hopes.values():
            # One search in each review, so that a backlog does not stall the loop.
            return False
        if waits_in_vain(self._cluster, gang.pods, [*one_of_each_kind(gang.pods)], by_steps(), now):
            return True
        self._hopes[gang.job.key] = now
        return False

    def _nodes_for_leader(self, gang: ShortGang, ahead: Iterable[Pod]) -> list[Node]:
        """Return where the pods that exist would start; nothing if they do not fit, or one `ahead` could run there."""
        cluster, real = self._cluster, [pod for pod in gang.pods if not is_stand_in(pod)]
        with cluster.statement() as trial, lent_by_trial(cluster, real):
            places = place_some(cluster, trial, real, by_steps())
        if sum(map(len, places.values())) < len(real) or any(
            is_usable(cluster, name, pod) and may_fit_when_empty(cluster, cluster.nodes[name], pod)
            for pod in ahead
            for name in places
        ):
            return []
        return [cluster.nodes[name].node for name in places]


def _pods_ahead(gang: ShortGang, started: Iterable[ShortGang], paused: Iterable[ShortGang]) -> Iterator[Pod]:
    """Yield the pods whose nodes the gang's leader must not take."""
    for one in started:
        yield from () if one is gang else one_of_each_kind(one.pods)
    for one in paused:
        # Otherwise the replicas of a workload would keep the same devices idle in turns.
        if one.job.key.namespace == gang.job.key.namespace and len(one.pods) <= len(gang.pods):
            yield from one_of_each_kind(filter(is_stand_in, one.pods))
