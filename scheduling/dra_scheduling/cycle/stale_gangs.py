"""Times gangs that run below their minimum, and decides to evict them when their grace period is over."""

import math
from collections.abc import Callable, Iterator, Sequence

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import StaleGang
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.job_index import has_completed
from dra_scheduling.jobs.staleness import BELOW_MINIMUM, STALE, grace_of, stale_message, stale_parts
from dra_scheduling.model.base import Value
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.waiting_gangs import pending_members

LOOK_SECONDS = 1.0
"""A gang is counted at most this often, however many of its members change."""
RETRY_SECONDS = 10.0
"""Pods that are still there, for example because of a PodDisruptionBudget, are evicted again after this time."""
LAUNCH_SECONDS = 1200.0
"""So long after its grace period a gang waits for new nodes. Launches that keep failing must not hold its devices."""
AwaitsNode = Callable[[Pod, float], bool]


class StaleState(Value, frozen=True):
    """The fields of `StaleGangs`, for recordings."""

    due: tuple[tuple[JobKey, float], ...] = ()
    changed: tuple[tuple[JobKey, float], ...] = ()
    since: tuple[tuple[JobKey, dict[str, float]], ...] = ()
    completing: tuple[JobKey, ...] = ()


class StaleGangs:
    """`grace` is for gangs that have none of their own; with None nothing is evicted. The loop keeps `now` current."""

    def __init__(
        self, cluster: Cluster, grace: float | None, state: StaleState, awaits_node: AwaitsNode | None
    ) -> None:
        self._awaits_node = awaits_node
        self._cluster = cluster
        self._grace = grace
        self.now = 0.0
        self._due = dict(state.due)
        self._changed = dict(state.changed)
        self._since = dict(state.since)
        """By gang and part, since when it is below its minimum."""
        self._completing = set(state.completing)
        """Gangs with a member that has completed. Its pod may have been deleted since."""
        self._next = min(self._due.values(), default=math.inf)
        cluster.jobs.watchers.append(self.touch)

    @property
    def state(self) -> StaleState:
        """What another loop needs to go on."""
        completing = tuple(sorted(self._completing))
        return StaleState(
            tuple(self._due.items()), tuple(self._changed.items()), tuple(self._since.items()), completing
        )

    def next_time(self) -> float | None:
        """Return when a gang is to be looked at next."""
        return self._next if self._due else None

    def touch(self, pods: Sequence[Pod]) -> None:
        """Note that these pods or their jobs have changed, or that the pods are about to be removed."""
        for pod in pods:
            job = self._cluster.jobs.group_of(pod) if pod.spec.node_name else None
            if job is not None and self._grace_of(job) < math.inf:
                self._changed[job.key] = self.now
                self._look_by(job.key, self.now + LOOK_SECONDS)
                if has_completed(pod):
                    self._completing.add(job.key)

    def take_over(self) -> None:
        """Continue the grace periods that the last leader has noted in the conditions of PodGroups."""
        self._since.clear()
        for key in self._due:
            group = self._cluster.jobs.groups.get(key)
            noted = None if group is None else condition_of(group.status.conditions, STALE)
            if noted is not None and noted.is_true and noted.reason == BELOW_MINIMUM:
                self._since[key] = {"": seconds_of(noted.last_transition_time) or self.now}

    def decide(self) -> tuple[StaleGang, ...]:
        """Return the gangs and subgroups whose time is up."""
        if self.now < self._next:
            return ()
        due = sorted(key for key, when in self._due.items() if when <= self.now)
        found = tuple(one for key in due for one in self._look_at(key))
        self._next = min(self._due.values(), default=math.inf)
        return found

    def _grace_of(self, job: Job) -> float:
        return math.inf if self._grace is None or not job.is_gang else grace_of(job, self._grace)

    def _look_by(self, key: JobKey, when: float) -> None:
        self._due[key] = min(self._due.get(key, math.inf), when)
        self._next = min(self._next, when)

    def _lacking(self, job: Job, bound: Sequence[Pod]) -> dict[str, list[Pod]]:
        """Return the stale parts whose clock runs. A replacement may need the name or devices of a terminating pod."""
        jobs = self._cluster.jobs
        parts = stale_parts(jobs, job, bound)
        running = [pod for pod in jobs.members(job) if pod.spec.node_name and not pod.is_finished] if parts else []
        leaving = [pod for pod in running if seconds_of(pod.metadata.deletion_timestamp) > self.now]
        if not leaving:
            return parts
        self._look_by(job.key, min(seconds_of(pod.metadata.deletion_timestamp) for pod in leaving))
        return {part: parts[part] for part in stale_parts(jobs, job, [*bound, *leaving]) if part in parts}

    def _look_at(self, key: JobKey) -> Iterator[StaleGang]:
        del self._due[key]
        jobs, before, changed = self._cluster.jobs, self._since.pop(key, {}), self._changed.pop(key, self.now)
        job = jobs.get(key)
        placed = [] if job is None else jobs.placed(job)
        if not placed:
            self._completing.discard(key)
        if job is None or key in self._completing or (grace := self._grace_of(job)) == math.inf:
            return
        # Only a Binding stops the clock: a member whose binds fail again and again must not restart it.
        parts = self._lacking(job, [pod for pod in placed if pod.spec.node_name])
        if not parts or any(pod.spec.scheduler_name not in self._cluster.scheduler_names for pod in placed):
            return
        self._since[key] = {part: before.get(part, changed) for part in parts}
        ends = {part: since + grace for part, since in self._since[key].items()}
        self._look_by(key, min(end if end > self.now else self.now + RETRY_SECONDS for end in ends.values()))
        # A part is spared if members that are being bound, or that wait for victims or new nodes, will complete it.
        promised = [pod for pod in jobs.members(job) if self._cluster.placements.promise_of(pod.metadata.uid)]
        promised += self._planned(job, {part for part, end in ends.items() if self.now < end + LAUNCH_SECONDS})
        for part in sorted(parts.keys() & stale_parts(jobs, job, [*placed, *promised]).keys()):
            if ends[part] <= self.now:
                message = f"{stale_message(jobs, job, part, parts[part])}, and its grace period of {grace:g}s is over"
                yield StaleGang(key, tuple(parts[part]), message)

    def _planned(self, job: Job, parts: set[str]) -> Iterator[Pod]:
        """Yield the pending members of parts with a node on its way. A plan has places for a whole minimum or none."""
        if self._awaits_node is None:
            return
        cluster = self._cluster
        pending = [pod for pod in pending_members(cluster, job) if not cluster.placements.takes_room(pod.metadata.uid)]
        for group in (one for one in job.root.walk() if one.name in parts):
            leaves = {leaf.name for leaf in group.leaves()}
            pods = [pod for pod in pending if cluster.jobs.leaf_of(job, pod) in leaves]
            if any(self._awaits_node(pod, self.now) for pod in pods):
                yield from pods
