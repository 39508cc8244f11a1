"""Evicts a gang that has fallen below its minimum, once its grace period is over: its other members do no work.

Each subgroup has its own period. It does not run while the owner is replacing the lost member, and a gang is spared
beyond it if members that are being bound, or that wait for victims, a new node or a delay, will complete it.

The scheduler evicts these itself. There is no pod to bind, and the permission adds nothing: a promise can name any pod.

A gang is not evicted because its minimum was raised after its later members, if any, were placed, or because its
Deployment, ReplicaSet or StatefulSet was scaled down. It is spared while the lost member is within its termination
grace period, and while an unknown field refuses the replacement or closes a pool that it could use. A Job's back-off, a
scheduling gate and a new node, planned here or by an autoscaler, spare it for up to 20 minutes. A cool-down, a
preemption delay, and the victims' minimum runtime or eviction back-off do so for up to an hour.

A replacement that gives way to another scheduler's pod spares its gang for up to an hour too.
"""

import math
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from functools import partial

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.gang_health.awaited_fields import awaits_field
from dra_scheduling.cycle.gang_health.delayed_repairs import DelayedRepairs
from dra_scheduling.cycle.gang_health.gang_timers import GangTimers
from dra_scheduling.cycle.holds.held_moves import is_moving
from dra_scheduling.cycle.part import ObservedChange, hears
from dra_scheduling.gangs.foreign_members import is_shared
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.members.reached_minimums import ReachedMinimums, reached_minimums
from dra_scheduling.jobs.staleness import Losses, grace_of, noted_since, stale_message
from dra_scheduling.model.base import Value
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.gangs.waiting import pending_members
from dra_scheduling.victims.occupants import is_bystander

CHECK_SECONDS = 1.0
"""A gang is counted at most this often, however many of its members change."""
RETRY_SECONDS = 10.0
"""Pods that are still there, for example because of a PodDisruptionBudget, are evicted again after this time."""
LAUNCH_SECONDS = 1200.0
"""So long a gang waits for new nodes, or for its owner to release a replacement. A Job backs off for 600 s at most."""
DELAY_SECONDS = 3600.0
"""So long a gang waits for a delay of this scheduler. That covers the longest eviction back-off."""
AwaitsNode = Callable[[Pod, float], bool]


class StaleState(Value, frozen=True):
    """The fields of `StaleGangs`, for recordings."""

    due: tuple[tuple[JobKey, float], ...] = ()
    changed: tuple[tuple[JobKey, float], ...] = ()
    since: tuple[tuple[JobKey, dict[str, float]], ...] = ()
    reached: tuple[tuple[JobKey, ReachedMinimums], ...] = ()
    held_back: tuple[tuple[JobKey, dict[str, float]], ...] = ()
    is_leading: bool = False


class StaleGangs(GangTimers):
    """The grace periods of gangs. `grace` is for those that have none of their own; with None nothing is evicted."""

    def __init__(
        self,
        cluster: Cluster,
        grace: float | None,
        state: StaleState,
        awaits_node: AwaitsNode | None,
        delayed: DelayedRepairs | None = None,
    ) -> None:
        super().__init__(state.due)
        self._cluster, self._grace, self._awaits_node = cluster, grace, awaits_node
        self._delayed = delayed
        self._changed = dict(state.changed)
        self._since = dict(state.since)
        """By gang and part, since when its grace period runs."""
        self._held_back = dict(state.held_back)
        """By gang and part, since when its owner holds back a replacement."""
        self._reached = cluster.reached_minimums
        self._reached |= dict(state.reached)
        self._is_leading = state.is_leading
        self._touched_groups: set[JobKey] = set()
        cluster.jobs.watchers.append(partial(self.touch, is_regrouped=True))
        cluster.jobs.group_watchers.append(self._touched_groups.add)

    @property
    def state(self) -> StaleState:
        """What another loop needs to go on."""
        return StaleState(
            due=tuple(self._due.items()),
            changed=tuple(self._changed.items()),
            since=tuple(self._since.items()),
            reached=tuple(self._reached.items()),
            held_back=tuple(self._held_back.items()),
            is_leading=self._is_leading,
        )

    def saved(self) -> Mapping[str, object]:
        """Return the clocks."""
        return {"stale": self.state}

    @hears(Pod, foreign=False)
    def before_change(self, change: ObservedChange) -> None:
        """Note a pod that is about to be removed, while its job is still known."""
        if change.is_removed and isinstance(change.value, Pod):
            self.touch((change.value,))

    @hears(Pod, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Note a pod that is new or different."""
        if not change.is_removed and isinstance(change.value, Pod):
            self.touch((change.value,))
            was_bound = isinstance(change.before, Pod) and change.before.spec.node_name
            if (self._since or self._held_back) and change.value.spec.node_name and not was_bound:
                self._stop_clocks_of_whole_parts(change.value)
        self.after_other_change(change, wake)

    def after_other_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Forget a gang whose group has gone before its last pod."""
        jobs = self._cluster.jobs
        while self._touched_groups:
            key = self._touched_groups.pop()
            if not self._is_leading and jobs.get(key) is None:
                # A standby never checks.
                self._due.pop(key, None)
                self._changed.pop(key, None)
            if key in self._reached and key not in self._due and jobs.get(key) is None and not jobs.size(Job(key=key)):
                del self._reached[key]

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Take over when the leadership changes."""
        self.take_over(is_leading=is_leading)

    def touch(self, pods: Sequence[Pod], *, is_regrouped: bool = False) -> None:
        """Note that these pods or their jobs have changed, or that the pods are about to be removed."""
        jobs = self._cluster.jobs
        noted: set[JobKey] = set()
        for pod in pods:
            job = jobs.group_of(pod) if pod.spec.node_name or self._held_back or self._since else None
            if job is None or self._grace_of(job) == math.inf:
                continue
            if pod.spec.node_name or job.key in self._held_back or job.key in self._since:
                self._changed[job.key] = self.now
                self._check_by(job.key, self.now + CHECK_SECONDS)
            # A start, a growth or a completion may be over before the next check.
            if self._is_leading and pod.spec.node_name and job.key not in noted and self._is_news(job, pod):
                noted.add(job.key)
                # Pods that become a gang while they run were not placed by its minimum.
                is_new_gang = is_regrouped and job.key not in self._reached
                self._note_reached(replace(job, may_grow=True) if is_new_gang else job)

    def take_over(self, *, is_leading: bool = True) -> None:
        """Continue from what the last leader has noted in the conditions of PodGroups."""
        self._is_leading = is_leading
        self._reached.clear()
        self._held_back.clear()
        self._since.clear()
        # What a standby noted is overdue, and would evict a gang before its repair has been tried.
        self._due.clear()
        self._changed.clear()
        self._next = math.inf
        jobs = self._cluster.jobs
        for job in (one for one in jobs if is_leading and self._grace_of(one) < math.inf):
            if self._note_reached(job) is not None:
                self._check_by(job.key, self.now + CHECK_SECONDS)
                self._changed[job.key] = self.now
                if since := noted_since(jobs, job):
                    self._since[job.key] = since

    def _grace_of(self, job: Job) -> float:
        return math.inf if self._grace is None or not job.is_gang else grace_of(job, self._grace)

    def _is_news(self, job: Job, pod: Pod) -> bool:
        known = self._reached.get(job.key)
        jobs = self._cluster.jobs
        if known is None:
            return not (pod.is_finished or pod.metadata.is_deleting or jobs.is_left_over(pod))
        if jobs.raised.is_newly_met(job):
            return True
        return has_completed(pod) and not jobs.is_left_over(pod) and jobs.leaf_of(job, pod) not in known.completed

    def _stop_clocks_of_whole_parts(self, bound: Pod) -> None:
        """A part may lose another member before the next check, and has a whole grace period for that."""
        jobs = self._cluster.jobs
        job = jobs.group_of(bound)
        if job is None or (job.key not in self._since and job.key not in self._held_back):
            return
        if (reached := self._reached.get(job.key)) is None:
            return
        tally, leaf = jobs.tally(job), jobs.leaf_of(job, bound)
        if tally.being_bound:
            # Of members that are placed together only the last one has the whole tree counted.
            whole = {leaf} if tally.bound_by_leaf.get(leaf, 0) >= reached.minimums.get(leaf, math.inf) else set()
        else:
            parts = reached.applied_to(job.root, job.replicated).walk()
            whole = {part.name for part in parts if part.is_satisfied(tally.bound_by_leaf)}
        for clocks in (self._since, self._held_back):
            starts = clocks.get(job.key, {})
            exchange(clocks, job.key, {part: start for part, start in starts.items() if part not in whole} or None)

    def _note_reached(self, job: Job) -> ReachedMinimums | None:
        self._cluster.charges.settle_protection()
        granted = self._cluster.charges.protection.as_granted(job)
        reached = reached_minimums(self._cluster.jobs, granted, self._reached.get(job.key))
        if exchange(self._reached, job.key, reached) != reached:
            self._cluster.blocked.touch_gang(job.key)
        return reached

    def _check(self, key: JobKey) -> Iterator[EvictionRequest]:
        cluster, changed = self._cluster, self._changed.pop(key, self.now)
        before, held_back = self._since.pop(key, {}), self._held_back.pop(key, {})
        job = cluster.jobs.get(key)
        if job is None or (grace := self._grace_of(job)) == math.inf or (reached := self._note_reached(job)) is None:
            self._reached.pop(key, None)
            return
        losses = Losses(cluster.jobs, job, reached, cluster.blocked.delays_staleness)
        placed = cluster.jobs.placed(job) if losses.parts else []
        if not placed or is_shared(cluster, job):
            return
        held_back = {part: held_back.get(part, changed) for part in losses.held_back(self.now)}
        awaited = self._awaited(key, losses, before, held_back)
        awaited |= self._awaiting_fields(job, losses.parts.keys() - awaited)
        # A node's agent would only be created again.
        awaited |= {part for part, pods in losses.parts.items() if pods and all(is_bystander(cluster, x) for x in pods)}
        since = {part: before.get(part, changed) for part in losses.parts if part not in awaited}
        if not since:
            return
        self._since[key] = since
        ends = {part: start + grace for part, start in since.items()}
        self._check_by(key, min(end if end > self.now else self.now + RETRY_SECONDS for end in ends.values()))
        # A part is spared if members that are being bound, or that wait for victims or new nodes, will complete it.
        coming = [pod for pod in placed if not pod.spec.node_name]
        coming += (pod for pod in cluster.jobs.members(job) if cluster.placements.promise_of(pod.metadata.uid))
        coming += self._planned(job, {part for part, end in ends.items() if self.now < end + LAUNCH_SECONDS})
        for part in () if is_moving(cluster, key) else sorted(ends.keys() - losses.completed_by(coming)):
            delayed = self._after_delays(job, part, ends[part] + DELAY_SECONDS)
            if ends[part] <= self.now and part not in losses.completed_by((*coming, *delayed)):
                pods = losses.parts[part]
                message = f"{stale_message(cluster.jobs, job, part, pods)}, and its grace period of {grace:g}s is over"
                yield EvictionRequest(key, tuple(pods), message, EvictionCause.STALE)

    def _awaited(self, key: JobKey, losses: Losses, stale: Container[str], held_back: dict[str, float]) -> set[str]:
        """Return the parts whose replacements are on their way, and check again when that ends by itself."""
        exchange(self._held_back, key, held_back or None)
        ends = {part: since + LAUNCH_SECONDS for part, since in held_back.items() if self.now < since + LAUNCH_SECONDS}
        gone = (seconds_of(pod.metadata.deletion_timestamp) for pod in losses.terminating(self.now))
        for end in (*ends.values(), *gone):
            self._check_by(key, end)
        return ends.keys() | losses.being_replaced(self.now, stale)

    def _awaiting_fields(self, job: Job, parts: set[str]) -> set[str]:
        """Return the parts whose replacements wait for what no eviction mends. No watcher reports the end of that."""
        names = (one.name for one in job.root.walk() if one.name in parts)
        pending = zip(names, self._pending(job, parts, with_blocked=True), strict=True)
        if found := {name for name, pods in pending if awaits_field(self._cluster, pods)}:
            self._check_by(job.key, self.now + RETRY_SECONDS)
        return found

    def _planned(self, job: Job, parts: set[str]) -> Iterator[Pod]:
        """Yield the pending members of parts with a node on its way. A plan has places for a whole minimum or none."""
        for pods in self._pending(job, parts):
            if self._awaits_node and any(self._awaits_node(pod, self.now) for pod in pods):
                yield from pods

    def _after_delays(self, job: Job, part: str, until: float) -> Iterator[Pod]:
        """Yield the pending members of a part that wait only for delays which end by then."""
        if self._delayed is not None and self.now < until:
            for pods in self._pending(job, {part}):
                yield from self._delayed.placed_by(job, pods, self.now, until)

    def _pending(self, job: Job, parts: set[str], *, with_blocked: bool = False) -> Iterator[list[Pod]]:
        """Yield the members without a place, for each of the parts."""
        cluster = self._cluster
        members = (
            filter(cluster.is_pending, cluster.jobs.members(job)) if with_blocked else pending_members(cluster, job)
        )
        pending = [pod for pod in members if not cluster.placements.takes_room(pod.metadata.uid)]
        for group in (one for one in job.root.walk() if one.name in parts):
            leaves = {leaf.name for leaf in group.leaves()}
            yield [pod for pod in pending if cluster.jobs.leaf_of(job, pod) in leaves]
