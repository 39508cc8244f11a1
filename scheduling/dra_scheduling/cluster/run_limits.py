"""A Queue's `maxRunTime`: the limit of each running job, and which jobs have outrun theirs.

A *run* is a gang, or a driver with its workers, while any member runs; any other pod is a run by itself. Its limit is
the larger of the queue's present maximum and the one in its pods' annotation, so no edit of a Queue shortens a run.
"""

from collections.abc import Iterable, Mapping
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.times import duration_of, seconds_of, time_of, written_duration
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.cpu_jobs import is_foreign_launcher
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.run_times import overlong_seconds, queue_run_times, too_long_refusal
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.metadata.run_limit import SINCE, run_limit
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_tree import QueueRunTimes
from dra_scheduling.state.commitments import Commitments


class RunLimit(NamedTuple):
    """For how many `seconds` a pod may run from the `start` of its run, which is 0 until kubelet has reported one."""

    seconds: float
    start: float


class RunLimits:
    """The runs that are over their limit, as of the last `update`. Only pods with the annotation are followed."""

    def __init__(self, jobs: JobIndex, placements: Commitments) -> None:
        self._jobs, self._placements = jobs, placements
        self._rules: Mapping[str, QueueRunTimes] = {}
        self.pods: set[ObjectKey] = set()
        """The running pods with the annotation."""
        self._touched: set[ObjectKey] = set()
        self._ends: KeyedHeap[ObjectKey, float] = KeyedHeap()
        self._late: set[ObjectKey] = set()
        self._touched_gangs: set[JobKey] = set()
        self._late_gangs: dict[JobKey, bool] = {}
        """For each gang with a late member, whether all running members are late."""
        self._begun: set[JobKey] = set()
        self._inherited: dict[JobKey, str | None] = {}
        jobs.watchers.append(self._touch)
        jobs.replacement_watchers.append(self._touch)
        jobs.group_watchers.append(self._touch_group)

    def is_over(self, pod: Pod, job: Job | None = None) -> bool:
        """Whether the run of a placed pod is over its limit. Only a held place needs a `job`."""
        if not self._late:
            return False
        job = job or self._jobs.job_of(pod)
        return self._late_gangs.get(job.key, False) if job.is_one_run else pod.key in self._late

    def limit_of(self, pod: Pod) -> RunLimit | None:
        """Return the limit of a bound pod, None if it is exempt."""
        own, longest = _annotated(pod), queue_run_times(self._jobs, pod).longest
        return own._replace(seconds=max(own.seconds, longest)) if own and longest < inf else None

    def end_of(self, pod: Pod, now: float) -> float:
        """Return when a bound pod is over its limit; infinite if it is exempt."""
        limit = self.limit_of(pod) if pod.key in self.pods else None
        return (limit.start or now) + limit.seconds if limit else inf

    def end_of_run(self, pod: Pod) -> float:
        """Like `end_of`, but also for a pod that terminates, and infinite before its start."""
        limit = self.limit_of(pod)
        return limit.start + limit.seconds if limit and limit.start else inf

    def written_end(self, pod: Pod) -> float:
        """Like `end_of_run`, by the pod's annotation alone: for a reader who does not know the Queues."""
        limit = _annotated(pod)
        return limit.start + limit.seconds if limit and limit.start else inf

    def annotation_for(self, pod: Pod) -> str:
        """Return the limit that a pending pod is bound with. A member takes over that of its gang or sweep."""
        if (longest := queue_run_times(self._jobs, pod).longest) == inf:
            return ""
        if (job := self._jobs.job_of(pod)).is_one_run:
            if job.key not in self._inherited:
                self._inherited = {job.key: self._of_members(job)}
            if (inherited := self._inherited[job.key]) is not None:
                return inherited
        else:
            longest = max(longest, self._jobs.sweeps.longest(pod, job.queue))
        return written_duration(longest) if longest < inf else ""

    def pod_changed(self, key: ObjectKey, pod: Pod | None) -> None:
        """Take note of a pod's new state, or with None of its removal."""
        for sweep in self._jobs.sweeps.set_pod(key, pod):
            self._follow_sweep(sweep)
        if pod is not None and run_limit(pod) and _runs(pod):
            self.pods.add(key)
            self._touched.add(key)
        elif key in self.pods:
            self.pods.remove(key)
            self._touched.discard(key)
            self._ends.discard(key)
            self._late.discard(key)

    def next_time(self) -> float | None:
        """Return when `update` has work."""
        rules = self._jobs.run_time_rules()
        if self._touched or self._touched_gangs or (rules is not self._rules and (rules or self._rules)):
            return 0.0
        return self._ends.peek()[0] if self._ends else None

    def update(self, now: float) -> list[Pod]:
        """Follow the time and all changes; return a pod of each run that is newly over its limit."""
        self._follow_rules()
        jobs, found = self._jobs, list[Pod]()
        while self._ends and self._ends.peek()[0] <= now:
            self._touched.add(self._ends.pop())
        touched, self._touched = self._touched, set()
        for key in sorted(touched):
            pod, was_late = self._placements.pods[key], key in self._late
            is_late = self._read(pod, now)
            if (is_late or was_late) and (job := jobs.job_of(pod)).is_one_run:
                self._touched_gangs.add(job.key)
                self._late_gangs.setdefault(job.key, False)
            elif is_late != was_late:
                jobs.retime((key,))
                found += [pod] if is_late else []
        for gang in sorted(self._touched_gangs):
            self._follow_start(gang)
            found += self._read_gang(gang) if gang in self._late_gangs else []
        self._touched_gangs.clear()
        return found

    def _read(self, pod: Pod, now: float) -> bool:
        end = self.end_of_run(pod)
        self._ends.discard(pod.key)
        if now < end < inf:
            self._ends.push(pod.key, end)
        (self._late.add if end <= now else self._late.discard)(pod.key)
        return end <= now

    def _read_gang(self, key: JobKey) -> list[Pod]:
        members = self._members(Job(key=key))
        running = self._deciding(list(filter(_runs, members)))
        late = [pod for pod in running if pod.key in self._late]
        is_over = len(late) == len(running) if late else None
        was_over = exchange(self._late_gangs, key, is_over)
        if bool(was_over) == bool(is_over):
            return []
        self._jobs.retime(pod.key for pod in members)
        self._jobs.touch_group(key)
        return late[:1] if is_over else []

    def _follow_start(self, key: JobKey) -> None:
        """Have the pending members judged again once their gang has stopped, so that refused ones claim no share."""
        jobs, job = self._jobs, self._jobs.get(key)
        if job and job.queue in self._rules and job.is_one_run and jobs.tally(job).has_begun:
            self._begun.add(key)
        elif key in self._begun:
            self._begun.remove(key)
            jobs.retime(pod.key for pod in jobs.members(Job(key=key)) if too_long_refusal(jobs, pod))

    def _follow_sweep(self, key: ObjectKey) -> None:
        """Have the pending pods judged again that depend on the terms of their Job."""
        if (jobs := self._jobs).run_time_rules():
            pending = filter(None, map(self._placements.unbound.get, jobs.pods_of_batch_job(key)))
            if keys := [pod.key for pod in pending if overlong_seconds(jobs, pod)]:
                jobs.retime(keys)

    def _follow_rules(self) -> None:
        before, rules = self._rules, self._jobs.run_time_rules()
        self._rules = rules
        if before is not rules and (queues := {name for name, _ in before.items() ^ rules.items()}):
            keys = [key for key, pod in self._placements.pods.items() if self._jobs.job_of(pod).queue in queues]
            self._touched |= self.pods.intersection(keys)
            self._touched_gangs.update(job.key for job in self._jobs if job.queue in queues)
            self._jobs.retime(keys)

    def _members(self, job: Job) -> list[Pod]:
        return [pod for pod in self._jobs.members(job) if not is_foreign_launcher(self._jobs, pod)]

    def _deciding(self, members: list[Pod]) -> list[Pod]:
        """Return those of the members whose limits are the run's: beside one with devices, none without prolongs it."""
        return self._jobs.with_devices(members) or members

    def _of_members(self, job: Job) -> str | None:
        jobs = self._jobs
        members = [pod for pod in self._members(job) if not jobs.is_left_over(pod)]
        # A pod that we did not bind has no limit. If it runs ahead of the workers, they must not take that over.
        best = max(map(jobs.device_rank, (*members, *(one.template for one in jobs.later_members(job)))), default=0)
        members = [pod for pod in members if kept_queue(pod) or jobs.device_rank(pod) == best]
        running = self._deciding(list(filter(_runs, members)))
        unlimited = [pod for pod in members if has_completed(pod) and not _annotated(pod)]
        if not all(map(_annotated, self._deciding(running + unlimited) if unlimited else running)):
            return ""
        if not (limits := list(filter(None, map(_annotated, running)))):
            return None
        seconds, start = map(max, zip(*limits, strict=True))
        return written_duration(seconds) + (SINCE + time_of(start) if start else "")

    def _touch(self, pods: Iterable[Pod]) -> None:
        if self.pods:
            self._touched.update(pod.key for pod in pods if pod.key in self.pods)

    def _touch_group(self, key: JobKey) -> None:
        self._inherited.pop(key, None)
        if self._rules:
            self._touched_gangs.add(key)


def _annotated(pod: Pod) -> RunLimit | None:
    length, _, since = run_limit(pod).partition(SINCE)
    seconds = duration_of(length)
    return RunLimit(seconds, seconds_of(since or pod.status.start_time)) if seconds else None


def _runs(pod: Pod) -> bool:
    return bool(pod.spec.node_name) and not (pod.is_finished or pod.metadata.is_deleting)
