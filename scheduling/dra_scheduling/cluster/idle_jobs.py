"""Which jobs hold GPUs that are idle, and which have done so for longer than their queue's `maxIdleTime`.

As for `maxRunTime`, a *run* is a gang, or a driver with its workers; any other pod is a run by itself. Only the pods'
conditions say what is idle. Nothing is inferred for a pod without one, so a share is idle only if its card is.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import IntEnum
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.extended_resources.resource_names import may_have_accelerators
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.gpu_idle import SKEW_SECONDS, IdleSpell, differs_only_in_proof, idle_spell
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.state.commitments import Commitments


class IdleStage(IntEnum):
    """How far an idle run is on its way to the `maxIdleTime`. Without one it stays at the first stage."""

    IDLE = 1
    HALF_TIME = 2
    OVER = 3


class Idleness(NamedTuple):
    """Since when a run is idle, and for how many seconds it may be by the `maxIdleTime` of the queue `set_by`."""

    since: float
    stage: IdleStage
    limit: float = inf
    set_by: str = ""


class IdleJobs:
    """The idle runs as of the last `update`. Only pods with the condition are followed."""

    def __init__(self, jobs: JobIndex, placements: Commitments, queues: QueueTree) -> None:
        self._jobs, self._placements, self._queues = jobs, placements, queues
        self.pods: set[ObjectKey] = set()
        """Our running pods with the condition, void or not."""
        self.over: set[JobKey] = set()
        """The runs that are idle for longer than they may be."""
        self.woken_victims: set[ObjectKey] = set()
        """The pods that were victims when they lost the condition. Their promise may end before the next `update`."""
        self.renewed_at = 0.0
        """When a proof was last renewed, which needs no `update`."""
        self.watchers: list[Callable[[Pod], object]] = []
        """Each is called with the running pods of a run that is over its limit no more."""
        self._limits: Mapping[str, tuple[float, str]] = {}
        self._run_of: dict[ObjectKey, JobKey] = {}
        self._pods_of: dict[JobKey, set[ObjectKey]] = {}
        self._idle: dict[JobKey, Idleness] = {}
        self._due: KeyedHeap[JobKey, float] = KeyedHeap()
        self._touched: set[ObjectKey] = set()
        self._touched_runs: set[JobKey] = set()
        jobs.watchers.append(self._touch)
        jobs.replacement_watchers.append(self._touch)
        jobs.group_watchers.append(self._touch_group)

    def of(self, pod: Pod, job: Job | None = None) -> Idleness | None:
        """Return the idleness of the run of a placed pod, as of the last `update`. Only a held place needs a `job`."""
        return self._idle.get(run_key(pod, job or self._jobs.job_of(pod))) if self._idle else None

    def is_over(self, pod: Pod, job: Job | None = None) -> bool:
        """Whether that run is idle for longer than it may be."""
        return bool(self.over) and run_key(pod, job or self._jobs.job_of(pod)) in self.over

    def read(self, pod: Pod, now: float) -> Idleness | None:
        """Return the idleness of a pod's run from the objects as they are. It is idle only if all its GPUs are."""
        return self._read(pod, now)[0] if self.pods else None

    def not_over(self, pods: Iterable[Pod], now: float) -> list[Pod]:
        """Return a pod of each of their runs that, by `read`, may not be evicted for its idleness."""
        runs = {run_key(pod, self._jobs.job_of(pod)): pod for pod in pods}
        return [pod for pod in runs.values() if not (one := self.read(pod, now)) or one.stage is not IdleStage.OVER]

    def pod_changed(self, key: ObjectKey, pod: Pod | None) -> None:
        """Take note of a pod's new state, or with None of its removal."""
        if pod is not None and idle_spell(pod) and not pod.metadata.is_deleting and self._jobs.is_ours(pod):
            self.pods.add(key)
            self._touched.add(key)
        elif key in self.pods:
            self.pods.remove(key)
            if pod and not pod.metadata.is_deleting and self._placements.is_victim(pod.metadata.uid):
                self.woken_victims.add(key)
            (self._touched.add if key in self._run_of else self._touched.discard)(key)

    def renew(self, pod: Pod, now: float) -> bool:
        """Take over a pod if it only has a later proof of a spell that holds, and return whether it does."""
        before = self._placements.pods[pod.key] if pod.key in self.pods else None
        if before is None or not differs_only_in_proof(before, pod):
            return False
        old, new = idle_spell(before), idle_spell(pod)
        if not (old and new and old <= new and old.holds_at(now) and new.holds_at(now)):
            return False
        self._placements.pods[pod.key], self.renewed_at = pod, now
        return True

    def next_time(self) -> float | None:
        """Return when `update` has work."""
        if self._touched or self._touched_runs or (self.pods and self._queues.idle_times is not self._limits):
            return 0.0
        return self._due.peek()[0] if self._due else None

    def update(self, now: float) -> list[tuple[Pod, Idleness | None, Idleness]]:
        """Follow the time and all changes. Return a pod of each idle run that has changed, with what it was and is."""
        if self.pods and (limits := self._queues.idle_times) is not self._limits:
            self._touched.update(() if limits == self._limits else self.pods)
            self._limits = limits
        runs, pods, self._touched_runs = self._touched_runs, self._placements.pods, set()
        while self._due and self._due.peek()[0] <= now:
            runs.add(self._due.pop())
        while self._touched:
            key = self._touched.pop()
            run = run_key(pods[key], self._jobs.job_of(pods[key])) if key in self.pods else None
            move_member(self._pods_of, key, before := exchange(self._run_of, key, run), run)
            runs.update(filter(None, (before, run)))
        return [change for run in sorted(runs) if (change := self._follow(run, now))]

    def _follow(self, run: JobKey, now: float) -> tuple[Pod, Idleness | None, Idleness] | None:
        keys, pods = self._pods_of.get(run), self._placements.pods
        found, due = self._read(pods[min(keys)], now) if keys else (None, inf)
        self._due.discard(run)
        if due < inf:
            self._due.push(run, due)
        if (before := exchange(self._idle, run, found)) == found:
            return None
        was_over, is_over = run in self.over, found is not None and found.stage is IdleStage.OVER
        (self.over.add if is_over else self.over.discard)(run)
        lone = pods.get(ObjectKey(run.namespace, run.name)) if run.kind == LONE_POD else None
        members = [lone] if lone else list(self._jobs.members(Job(key=run)))
        if (before is None) != (found is None) or was_over != is_over:
            self._jobs.retime(pod.key for pod in members)
        for one in filter(self._holds_devices, members) if was_over and not is_over else ():
            for watcher in self.watchers:
                watcher(one)
        return (pods[min(keys)], before, found) if keys and found else None

    def _read(self, pod: Pod, now: float) -> tuple[Idleness | None, float]:
        """Return the idleness of the pod's run, and when time alone changes that."""
        jobs, job = self._jobs, self._jobs.job_of(pod)
        members = jobs.members(job) if run_key(pod, job).kind != LONE_POD else (self._placements.pods.get(pod.key),)
        spells: list[IdleSpell] = []
        for one in members:
            if one is None or not self._holds_devices(one):
                continue
            if one.key not in self.pods or (spell := idle_spell(one)) is None or jobs.is_exempt_from_idle_time(one):
                return None, inf
            spells.append(spell)
        if not spells or (lapse := min(one.lapses_at for one in spells)) <= now:
            return None, inf
        if (begin := max(one.proved for one in spells) - SKEW_SECONDS) > max(now, self.renewed_at):
            return None, begin
        since, (limit, set_by) = max(spells).since, self._queues.idle_times.get(job.charged_queue, (inf, ""))
        ahead = [time for time in (since + limit / 2, since + limit) if now < time]
        return Idleness(since, IdleStage(IdleStage.OVER - len(ahead)), limit, set_by), min([lapse, *ahead])

    def _holds_devices(self, pod: Pod) -> bool:
        if pod.is_finished or pod.metadata.is_deleting or not may_have_accelerators(pod):
            return False
        return bool(pod.spec.node_name) or self._placements.is_committed(pod.key)

    def _touch(self, pods: Iterable[Pod]) -> None:
        if self.pods:
            self._touched.update(pod.key for pod in pods if pod.key in self.pods)

    def _touch_group(self, key: JobKey) -> None:
        if key in self._pods_of:
            self._touched_runs.add(key)


def run_key(pod: Pod, job: Job) -> JobKey:
    """Return the key of the pod's run: its job, or the pod itself."""
    return job.key if job.is_one_run else JobKey(*pod.key, LONE_POD)
