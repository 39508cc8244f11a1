"""How long pods run, and when they end. Times are seconds since 1970.

Nothing is kept here: each answer is read from the pod, its group, owners and queue, so an edit counts at once.
"""

import math
from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import seconds_of, written_duration
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION, TimeTerms, time_terms
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_tree import QueueRunTimes

TOO_LONG = "RunTimeTooLong"
_DAY = 86_400.0
ENDLESS_AFTER = {Lifetime.SERVICE: -math.inf, Lifetime.UNKNOWN: 3 * _DAY, Lifetime.JOB: 14 * _DAY}
"""The age from which a pod without a known end is not expected to end: the longer one has run, the longer it will."""


class ExpectedEnd(NamedTuple):
    """When a pod ends at the latest (`is_limit`: Kubernetes stops it then), or by its owner's estimate."""

    time: float
    is_limit: bool


class RunTime(NamedTuple):
    """What is known of the length of a run; the rest is infinite.

    `estimate` and `limit` are seconds from the pod's start. `deadline` is a time: that of a Job runs while it waits.
    """

    estimate: float = math.inf
    limit: float = math.inf
    deadline: float = math.inf

    def end(self, start: float, now: float = -math.inf) -> ExpectedEnd | None:
        """Return the end of a run from `start`, None if unknown. A limit replaces an estimate that is past at `now`."""
        latest, expected = min(start + self.limit, self.deadline), start + self.estimate
        if latest < math.inf and (latest <= expected or expected < now):
            return ExpectedEnd(latest, is_limit=True)
        return ExpectedEnd(expected, is_limit=False) if expected < math.inf else None


UNDECLARED, _NO_RULE = RunTime(), QueueRunTimes()


def run_time_of(jobs: JobIndex, pod: Pod) -> RunTime:
    """Return how long a pod runs, placed or not. If it declares nothing, its queue's default is its estimate."""
    declared = declared_run_time(jobs, pod)
    return RunTime(queue_run_times(jobs, pod).default) if jobs.run_time_rules() and declared == UNDECLARED else declared


def planned_run_time(jobs: JobIndex, pod: Pod, run_time: RunTime | None = None) -> RunTime:
    """Return for how long a node has to stay up for a pending pod, whose `run_time_of` may be given.

    Its queue's maximum is an estimate too, unless it keeps longer terms. A service outlives any estimate.
    """
    run_time = run_time_of(jobs, pod) if run_time is None else run_time
    if run_time.estimate < math.inf and jobs.lifetime(pod) is Lifetime.SERVICE:
        return run_time._replace(estimate=math.inf)
    if (longest := queue_run_times(jobs, pod).longest) == math.inf or overlong_seconds(jobs, pod):
        return run_time
    longest = max(longest, jobs.sweeps.longest(pod, jobs.job_of(pod).queue))
    return run_time._replace(estimate=min(run_time.estimate, longest))


def queue_run_times(jobs: JobIndex, pod: Pod) -> QueueRunTimes:
    """Return the run times that the pod's queue sets for it. Services and system pods are exempt."""
    rules = jobs.run_time_rules()
    rule = rules.get(jobs.job_of(pod).charged_queue) if rules and jobs.is_ours(pod) else None
    if rule is None or jobs.serves(pod) or jobs.lifetime(pod) is Lifetime.SERVICE or is_system_pod(pod):
        return _NO_RULE
    return rule


def declared_run_time(jobs: JobIndex, pod: Pod) -> RunTime:
    """Return the run time that a pod declares. The pod's own estimate wins over its group's and its owners'."""
    terms, limit = _terms(jobs, pod), pod.spec.active_deadline_seconds
    return RunTime(terms.estimate or math.inf, min(limit or math.inf, terms.limit), terms.deadline)


def overlong_seconds(jobs: JobIndex, pod: Pod) -> float:
    """Return the run time that a pod declares if it exceeds the maximum of its queue, else 0."""
    if (longest := queue_run_times(jobs, pod).longest) == math.inf:
        return 0.0
    declared = declared_run_time(jobs, pod)
    return seconds if longest < (seconds := min(declared.estimate, declared.limit)) < math.inf else 0.0


def too_long_refusal(jobs: JobIndex, pod: Pod) -> Refusal | None:
    """Return why a pending pod does not start, if it declares more than the maximum. A job that has begun goes on."""
    if not (seconds := overlong_seconds(jobs, pod)):
        return None
    rule, job = queue_run_times(jobs, pod), jobs.job_of(pod)
    goes_on = jobs.tally(job).has_begun if job.is_one_run else seconds <= jobs.sweeps.longest(pod, job.queue)
    if goes_on or jobs.is_needed_by_running_job(pod):
        return None
    longest = written_duration(rule.longest)
    message = (
        f"its run time of {written_duration(seconds)} exceeds the maxRunTime of queue {rule.set_by}: "
        f"declare at most {longest} in the annotation {RUN_TIME_ANNOTATION}, or use another queue"
    )
    return Refusal(reason=TOO_LONG, message=message, wake=ClusterEvent.QUEUES | ClusterEvent.POD | ClusterEvent.MEMBERS)


def start_of(pod: Pod, now: float) -> float:
    """Return when a placed pod started; `now` until kubelet has reported that."""
    return min(seconds_of(pod.status.start_time) or now, now)


def end_of(jobs: JobIndex, pod: Pod, now: float) -> ExpectedEnd | None:
    """Return when a placed pod ends, or a pending one if it starts now; None if unknown.

    The time is past for a pod that is overdue. A terminating pod ends with its grace period.
    """
    if pod.metadata.is_deleting:
        return ExpectedEnd(seconds_of(pod.metadata.deletion_timestamp), is_limit=True)
    end = run_time_of(jobs, pod).end(start_of(pod, now), now)
    # Whatever its estimate says, an old replica stays until the new one is ready.
    return None if end and not end.is_limit and pod.spec.node_name and jobs.rollouts.of(pod) else end


def endless_from(jobs: JobIndex, pod: Pod, now: float, waiting_since: float = math.inf) -> float:
    """Return from when on a placed pod whose end is unknown is no longer expected to end, by its kind and its age.

    One that has passed a job which is `waiting_since` before counts as a job, or a stream of them could starve that.
    """
    start, lifetime = start_of(pod, now), jobs.lifetime(pod)
    has_passed = start > waiting_since and lifetime is not Lifetime.SERVICE
    return start + ENDLESS_AFTER[Lifetime.JOB if has_passed else lifetime]


def last_end(jobs: JobIndex, pods: Iterable[Pod], now: float) -> ExpectedEnd | None:
    """Return when the last of these pods ends; None if that is unknown of one, or there are none."""
    ends: list[ExpectedEnd] = []
    for pod in pods:
        if (end := end_of(jobs, pod, now)) is None:
            return None
        ends.append(end)
    return ExpectedEnd(max(ends).time, all(end.is_limit for end in ends)) if ends else None


def outlives_estimate_at(jobs: JobIndex, pod: Pod) -> float:
    """Return from when on the pod has run for longer than its estimate; infinite without one, or before its start."""
    start = seconds_of(pod.status.start_time)
    return start + (_terms(jobs, pod).estimate or math.inf) if start else math.inf


def work_since(jobs: JobIndex, pod: Pod, now: float) -> float:
    """Return since when the work of a placed pod would be lost: its last checkpoint, or its start if that is later."""
    return min(max(start_of(pod, now), _terms(jobs, pod).checkpoint), now)


def _terms(jobs: JobIndex, pod: Pod) -> TimeTerms:
    terms, member = time_terms(pod.metadata.annotations), jobs.membership(pod)
    if member is not None and (group := jobs.groups.get(member.job)) is not None:
        terms = terms.over(time_terms(group.metadata.annotations))
        if (job := jobs.get(member.job)) is not None and job.deadline is not None:
            terms = terms.over(TimeTerms(deadline=job.deadline))
    return terms.over(jobs.owner_times(pod))
