"""Follows for how long jobs wait within quota, and has the cause found for one job of each queue."""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from dra_operator.host import cpu_seconds
from dra_operator.logs import log
from dra_operator.metrics import QUEUE_WAITING_WITHIN_QUOTA
from dra_operator.roles.scheduler.background import FOREGROUND_SECONDS, CopyBackground
from dra_operator.roles.scheduler.samplers.queue_positions import FEW_PODS, LONGEST_WAIT, TIME_SHARE
from dra_reports.status.jobs_within_quota import JobWithinQuota, jobs_within_quota
from dra_reports.status.quota_obstacles import quota_obstacles
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.queues.quota_waits import PATIENCE_SECONDS, QuotaWait, QuotaWaitCause, stored_wait
from dra_scheduling.victims.settings import EvictionSettings

SCAN_SECONDS, RENEW_SECONDS = 15.0, 120.0
ROUND_STEPS = 100_000
"""After so many search steps, the other queues wait for the next round."""
_Round = tuple[dict[JobKey, QuotaWait], float]
"""The causes by job, and the CPU seconds."""

_log = log("queues")


class _Shown(NamedTuple):
    """What a Queue says, of which job, and when that was found out."""

    wait: QuotaWait
    waiting: JobWithinQuota
    time: float


@dataclass(eq=False)
class QuotaWaitSampler:
    """The sampler of waits within quota. It works only in the leader. `mark_pods` gets all causes, by pod UID."""

    cluster: Cluster
    settings: EvictionSettings
    is_leading: Callable[[], bool]
    mark_pods: Callable[[Mapping[str, QuotaWaitCause]], None]
    background: CopyBackground | None = None
    cpu_seconds: Callable[[], float] = cpu_seconds

    def __post_init__(self) -> None:
        self._waits: dict[str, QuotaWait] | None = None
        self._marked: dict[str, QuotaWaitCause] | None = None
        self._shown: dict[str, _Shown] = {}
        self._since: dict[JobKey, float] = {}
        self._unsuited: set[JobKey] = set()
        """The jobs that no node suits. Each would hide the causes of its queue's other jobs for good."""
        self._ended: _Round | None = None
        self._scan_at = self._scan_rest = self._round_rest = self._took = 0.0
        self._tried_since = math.inf

    def run(self, now: float) -> Mapping[str, QuotaWait] | None:
        """Return the waits by queue; None while those that are stored are to stay. No statement may be open."""
        if not (self.is_leading() and self.cluster.queues):
            if self._waits is not None:
                self._measure({})
                self.__post_init__()
            return None
        has_news = self._ended is not None or not all(self._is_unbound(one.waiting) for one in self._shown.values())
        if now >= self._scan_rest and (has_news or now >= self._scan_at):
            self._scan_at = now + SCAN_SECONDS
            try:
                self._scan(now)
            except Exception as error:  # noqa: BLE001  the figures of the queues go on without
                self._scan_rest = now + RENEW_SECONDS
                _log.error("could not find out why jobs wait within quota", exc_info=error)
        return self._waits

    def _scan(self, now: float) -> None:
        began = self.cpu_seconds()
        found = jobs_within_quota(self.cluster)
        self._scan_rest = now + (self.cpu_seconds() - began) / TIME_SHARE
        if self._waits is None:
            self._take_over(found)
        # A bind may still fail, so the wait goes on until the pods have their node.
        binding = {name: one for name, one in self._shown.items() if self._is_being_bound(one.waiting)}
        keys = [one.key for some in found.values() for one in some] + [one.waiting.key for one in binding.values()]
        self._since = {key: self._since.get(key, now) for key in keys}
        overdue = {name: one for name, some in found.items() if name not in binding and (one := self._first(some, now))}
        # Until the cause of the next job is known, the Queue keeps that of the last one.
        self._shown = binding | {name: self._shown[name] for name in overdue if name in self._shown}
        causes = self._causes(overdue, now)
        self._shown |= {name: _Shown(causes[one.key], one, now) for name, one in overdue.items() if one.key in causes}
        unsuited = (key for key, one in causes.items() if one.cause is QuotaWaitCause.NO_SUITABLE_NODE)
        self._unsuited = {*(self._unsuited - causes.keys()), *unsuited}.intersection(keys)
        self._publish(overdue)

    def _take_over(self, found: Mapping[str, Sequence[JobWithinQuota]]) -> None:
        """Go on with what an earlier leader has written, as far as those jobs still wait.

        A wait that names no job stays, as that of the queue's oldest one, until the cause of that job is found.
        """
        for name, some in found.items():
            wait = stored_wait(self.cluster.queues.objects[name].status)
            meant = (one for one in some if wait and wait.may_be_of(one.name))
            waiting = min(meant, key=lambda one: one.pods[0].metadata.creation_timestamp, default=None)
            if wait and waiting:
                self._shown[name], self._since[waiting.key] = _Shown(wait, waiting, -math.inf), -math.inf

    def _first(self, jobs: Sequence[JobWithinQuota], now: float) -> JobWithinQuota | None:
        overdue = (one for one in jobs if now >= self._since[one.key] + PATIENCE_SECONDS)
        return min(overdue, key=lambda one: (one.key in self._unsuited, self._since[one.key]), default=None)

    def _is_unbound(self, waiting: JobWithinQuota) -> bool:
        return any(pod.key in self.cluster.placements.unbound for pod in waiting.pods)

    def _is_being_bound(self, waiting: JobWithinQuota) -> bool:
        placements = self.cluster.placements
        return any(pod.key in placements.unbound and placements.is_committed(pod.key) for pod in waiting.pods)

    def _causes(self, overdue: Mapping[str, JobWithinQuota], now: float) -> Mapping[JobKey, QuotaWait]:
        """Return the causes that were found by now, and have a round if one is due."""

        def found_at(name: str) -> float:
            shown = self._shown.get(name)
            return shown.time if shown and shown.waiting.key == overdue[name].key else -math.inf

        ended, self._ended = self._ended, None
        due = [overdue[name] for name in sorted(overdue, key=found_at) if found_at(name) + RENEW_SECONDS <= now]
        if ended is None and due and (now < self._round_rest or self._in_background(due, now)):
            return {}
        self._tried_since = math.inf
        if ended is None and not due:
            return {}
        causes, self._took = ended or self._round(due, now)
        self._round_rest = now + self._took / TIME_SHARE
        return causes

    def _round(self, due: Sequence[JobWithinQuota], now: float) -> _Round:
        began = self.cpu_seconds()
        with quota_obstacles(self.cluster, self.settings, now) as finder:
            causes = {one.key: finder.of(one) for one in due if finder.steps < ROUND_STEPS}
        return causes, self.cpu_seconds() - began

    def _in_background(self, due: Sequence[JobWithinQuota], now: float) -> bool:
        """Return whether the round is left to the background for now. Searches go first there, but not for ever."""
        background, self._tried_since = self.background, min(self._tried_since, now)
        is_long = len(self.cluster.placements.pods) > FEW_PODS or self._took > FOREGROUND_SECONDS
        if background is None or not is_long or now > self._tried_since + LONGEST_WAIT:
            return False
        return not background.is_idle or background.run(partial(self._round, due, now), self._take)

    def _take(self, ended: _Round | None) -> None:
        self._ended = ended

    def _publish(self, overdue: Mapping[str, JobWithinQuota]) -> None:
        marked: dict[str, QuotaWaitCause] = {}
        for name, (wait, waiting, time) in self._shown.items():
            if name in overdue and overdue[name].key == waiting.key:
                # A controller may have replaced the members of a gang.
                self._shown[name] = _Shown(wait, overdue[name], time)
            marked |= {pod.metadata.uid: wait.cause for pod in self._shown[name].waiting.pods}
        if marked != self._marked:
            self._marked = marked
            self.mark_pods(marked)
        self._measure(waits := {name: one.wait for name, one in self._shown.items()})
        self._waits = waits

    def _measure(self, waits: Mapping[str, QuotaWait]) -> None:
        before, now = ({(name, one.cause.value) for name, one in some.items()} for some in (self._waits or {}, waits))
        for labels in before - now:
            QUEUE_WAITING_WITHIN_QUOTA.remove(*labels)
        for labels in now - before:
            QUEUE_WAITING_WITHIN_QUOTA.labels(*labels).set(1)
