"""Notices the jobs that keep losing room to the pods of another scheduler, and says so in their messages.

Such a pod can also take the room of a job's victims. The job then stops evicting for a while, since it would otherwise
evict one victim after another for that scheduler's backlog.
"""

from collections import Counter
from collections.abc import Mapping, Sequence

from msgspec import field

from dra_scheduling.basics.refusals import PASSING, ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import is_usable
from dra_scheduling.cluster.pod_prechecks import nodes_that_may_help
from dra_scheduling.cycle.holds.hold_messages import worded
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.pending.scheduling_queue import SchedulingQueue
from dra_scheduling.inbound.inbound_pods import InboundPods, Win
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome, PreemptionDelay, RefusalRemark, RemarkKind, Topic, Unschedulable

REPEATED = 2
REPORT_SECONDS, SECONDS_A_POD = 10.0, 0.1
"""How long after a loss the waiting pods are tried again, for their messages. A backlog waits longer."""
EVICTION_PAUSE = 3_600.0


class LostState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    promises: dict[str, Win] = field(default_factory=dict)
    report_at: float | None = None


class LostRoom(LoopPart):
    """Follows the room that other schedulers win while pods of ours wait."""

    def __init__(self, cluster: Cluster, inbound: InboundPods, queue: SchedulingQueue, state: LostState) -> None:
        self._cluster, self._inbound, self._queue = cluster, inbound, queue
        self._promises = dict(state.promises)
        """By pod UID, the last win on a node that was promised to it."""
        self._report_at = state.report_at
        self._last = inbound.wins[-1] if inbound.wins else None

    def saved(self) -> Mapping[str, object]:
        """Return who has lost a promised place."""
        return {"lost_room": LostState(promises=dict(self._promises), report_at=self._report_at)}

    @hears(Pod, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Take note that another scheduler has bound a pod, and of the promises on its node."""
        if not (wins := self._inbound.wins) or wins[-1] is self._last:
            return
        win = self._last = wins[-1]
        at = self._cluster.placements
        self._promises = {uid: one for uid, one in self._promises.items() if uid in self._queue}
        self._promises.update((uid, win) for uid in at.charges_on(win.node) if at.promise_of(uid))
        if self._queue and self._report_at is None:
            self._report_at = change.now + max(REPORT_SECONDS, SECONDS_A_POD * len(self._queue))

    def next_time(self) -> float | None:
        """Return when the messages are brought up to date."""
        return self._report_at

    def advance(self, now: float) -> ClusterEvent | None:
        """Wake the pods that lack room, to update their messages.

        The other scheduler may take freed room before any of them has an attempt. They would then never show the loss.
        """
        if self._report_at is None or now < self._report_at:
            return None
        self._report_at = None
        for equal in self._queue.sets:
            self._queue.retry_at(equal.first[0].uid, now)
        return PASSING

    def remark(self, outcomes: Sequence[Outcome]) -> RefusalRemark | None:
        """Return the remark for a refused job that another scheduler has passed repeatedly."""
        refused, cluster = outcomes[0] if outcomes else None, self._cluster
        if not self._inbound.wins or not isinstance(refused, Unschedulable) or not refused.wake & PASSING:
            return None
        pod, arrived = refused.pod, self._queue.arrival_or_zero(refused.pod)
        wins = [one for one in self._inbound.wins if one.time >= arrived and one.node in cluster.nodes]
        if len(wins) < REPEATED or not any(one.nodes for one in refused.reasons):
            return None
        nodes = dict.fromkeys((one.node for one in wins), PASSING)
        helping = nodes if refused.gang else nodes_that_may_help(cluster, pod, nodes)
        wanted = {node for node in helping if is_usable(cluster, node, pod)}
        for scheduler, count in Counter(one.scheduler for one in wins if one.node in wanted).most_common(1):
            if count >= REPEATED:
                text = f"it keeps losing room to {scheduler} (see `dra doctor`)"
                return worded(RemarkKind.HINT, text, topic=Topic.LOST_ROOM)
        return None

    def delay(self, pods: Sequence[Pod], now: float) -> PreemptionDelay | None:
        """Return the job's delay if another scheduler's pod took its victims' room, and equal pods still wait."""
        for win in filter(None, (self._promises.get(pod.metadata.uid) for pod in pods)):
            if win.key in self._inbound.waiting.by_key and now < win.time + EVICTION_PAUSE:
                return PreemptionDelay(win.time + EVICTION_PAUSE, lost_to=win.scheduler)
        return None
