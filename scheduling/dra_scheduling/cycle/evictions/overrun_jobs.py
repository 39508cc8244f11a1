"""Reports the jobs that outrun their queue's `maxRunTime` or near its `maxIdleTime`. Nobody is evicted here."""

from collections.abc import Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of, time_of, written_duration
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.idle_jobs import Idleness, IdleStage
from dra_scheduling.cycle.evictions.eviction_tracker import GPUS_IDLE, DecidedEvictions
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.cycle.pending.new_eviction_rights import NEW_RANK
from dra_scheduling.jobs.run_times import queue_run_times
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import (
    WINDOW_SECONDS,
    has_started_since,
    idleness_of,
    overrun_of,
    record_key,
    records_of,
)


class OverrunState(Value, frozen=True):
    """When limits were last checked, and records last swept. The jobs of the `idle` records had no pods then."""

    checked_at: float = 0.0
    swept_at: float = 0.0
    idle: tuple[ObjectKey, ...] = ()
    renewed_at: float = 0.0
    """That of `IdleJobs`."""


class OverrunJobs(LoopPart):
    """The part that keeps `cluster.run_limits` and `cluster.idle_jobs` up to date."""

    def __init__(self, cluster: Cluster, evictions: DecidedEvictions, state: OverrunState) -> None:
        self._cluster, self._evictions = cluster, evictions
        self._checked_at, self._swept_at, self._idle = state.checked_at, state.swept_at, state.idle
        self._woken: list[Pod] = []
        cluster.idle_jobs.watchers.append(self._woken.append)

    def saved(self) -> Mapping[str, object]:
        """Return the times and the idle records."""
        renewed_at = self._cluster.idle_jobs.renewed_at
        return {"overruns": OverrunState(self._checked_at, self._swept_at, self._idle, renewed_at)}

    def next_time(self) -> float | None:
        """Return when the next run is over its limit."""
        run, idle = self._cluster.run_limits.next_time(), self._cluster.idle_jobs.next_time()
        return idle if run is None else run if idle is None else min(run, idle)

    def is_due(self, now: float) -> bool:
        """Whether there are limits to check or records to sweep. A sweep waits for a call that comes anyway."""
        return super().is_due(now) or self._is_sweep_due(now)

    def check(self, now: float) -> ClusterEvent:
        """Report the new overruns; return whom to wake for them."""
        cluster, self._checked_at = self._cluster, now
        for pod in (found := cluster.run_limits.update(now)):
            limit, known = cluster.run_limits.limit_of(pod), overrun_of(cluster, pod)
            if limit and (known is None or seconds_of(known.time) < limit.start):
                name, rule = cluster.jobs.name_of(cluster.jobs.job_of(pod).key), queue_run_times(cluster.jobs, pod)
                message = (
                    f"{name.short} has exceeded the maxRunTime of queue {rule.set_by} "
                    f"({written_duration(limit.seconds)}), and can be evicted when another job waits for its room"
                )
                self._evictions.note_overrun(pod, now, message=message)
        has_idle = self._check_idle(now)
        if self._is_sweep_due(now):
            self._sweep(now)
        # A job that only a reservation keeps out waits for `CHARGES`.
        return NEW_RANK | ClusterEvent.CHARGES if found or has_idle else ClusterEvent.NOTHING

    def _check_idle(self, now: float) -> bool:
        """Warn the jobs at half of their `maxIdleTime`; return whether any is newly over it."""
        is_any_over = False
        for pod, before, idle in self._cluster.idle_jobs.update(now):
            is_any_over |= idle.stage is IdleStage.OVER and (before is None or before.stage is not IdleStage.OVER)
            if idle.stage >= IdleStage.HALF_TIME:
                self._warn(pod, idle, now)
        if self._woken:
            self._pardon(now)
        self._cluster.idle_jobs.woken_victims.clear()
        return is_any_over

    def _warn(self, pod: Pod, idle: Idleness, now: float) -> None:
        cluster, known = self._cluster, idleness_of(self._cluster, pod)
        if known is None or seconds_of(known.time) < idle.since:
            name = cluster.jobs.name_of(cluster.jobs.job_of(pod).key).short
            message = (
                f"the GPUs of {name} have been idle since {time_of(idle.since)}; by the maxIdleTime of queue "
                f"{idle.set_by} ({written_duration(idle.limit)}) it can be evicted from "
                f"{time_of(idle.since + idle.limit)} on, when another job waits for its room"
            )
            self._evictions.warn_owner(pod, GPUS_IDLE, message)
            self._evictions.note_idle(pod, now, has_timed_out=bool(known and known.has_yielded))

    def _pardon(self, now: float) -> None:
        """Give their rights back to the victims that woke before any pod of their job was evicted."""
        cluster, at = self._cluster, self._cluster.placements
        chosen = (
            pod for pod in self._woken if at.is_victim(pod.metadata.uid) or pod.key in cluster.idle_jobs.woken_victims
        )
        victims = {record_key(cluster, pod): pod for pod in chosen}
        self._woken.clear()
        for key, pod in sorted(victims.items()):
            known, members = idleness_of(cluster, pod), cluster.jobs.members(cluster.jobs.job_of(pod))
            has_lost = any(one.metadata.is_deleting for one in members) or key in self._waiting_jobs()
            # A pod that is younger than the mark has come after an earlier eviction.
            if known and known.has_yielded and not (has_lost or has_started_since(known.since or known.time, members)):
                self._evictions.note_idle(pod, now, has_timed_out=False)

    def _waiting_jobs(self) -> set[ObjectKey]:
        return records_of(self._cluster, self._cluster.placements.unbound.values())

    def _is_sweep_due(self, now: float) -> bool:
        return bool(self._cluster.eviction_records) and self._swept_at + WINDOW_SECONDS <= now

    def _sweep(self, now: float) -> None:
        """Forget the jobs without pods at two sweeps in a row: a controller may take minutes to recreate them."""
        cluster, at = self._cluster, self._cluster.placements
        if idle := {key for key, one in cluster.eviction_records.items() if one.spec.overrun}:
            idle -= records_of(cluster, (at.pods[key] for key in (*at.unbound, *cluster.run_limits.pods)))
        for key in sorted(idle.intersection(self._idle)):
            self._evictions.forget_overrun(key, now)
        self._swept_at, self._idle = now, tuple(sorted(idle))
        self._sweep_idleness(now)

    def _sweep_idleness(self, now: float) -> None:
        """Forget the idleness of jobs that neither wait nor are idle, an hour after their warning or eviction."""
        cluster, at = self._cluster, self._cluster.placements
        noted = ((key, one.spec.idle) for key, one in cluster.eviction_records.items() if one.spec.idle)
        if old := {key for key, idle in noted if seconds_of(idle.time) + WINDOW_SECONDS <= now}:
            old -= self._waiting_jobs()
            old -= records_of(cluster, (at.pods[key] for key in cluster.idle_jobs.pods))
        for key in sorted(old):
            self._evictions.forget_idle(key, now)
