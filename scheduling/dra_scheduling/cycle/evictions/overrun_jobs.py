"""Reports the jobs that outrun their queue's maximum, and forgets them once they are gone. Nobody is evicted here."""

from collections.abc import Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of, written_duration
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.cycle.pending.new_eviction_rights import NEW_RANK
from dra_scheduling.jobs.run_times import queue_run_times
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.eviction_backoff import WINDOW_SECONDS, overrun_of, record_key


class OverrunState(Value, frozen=True):
    """When limits were last checked, and records last swept. The jobs of the `idle` records had no pods then."""

    checked_at: float = 0.0
    swept_at: float = 0.0
    idle: tuple[ObjectKey, ...] = ()


class OverrunJobs(LoopPart):
    """The part that keeps `cluster.run_limits` up to date."""

    def __init__(self, cluster: Cluster, evictions: DecidedEvictions, state: OverrunState) -> None:
        self._cluster, self._evictions = cluster, evictions
        self._checked_at, self._swept_at, self._idle = state.checked_at, state.swept_at, state.idle

    def saved(self) -> Mapping[str, object]:
        """Return the times and the idle records."""
        return {"overruns": OverrunState(self._checked_at, self._swept_at, self._idle)}

    def next_time(self) -> float | None:
        """Return when the next run is over its limit."""
        return self._cluster.run_limits.next_time()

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
                    f"{name.short} has outrun the maxRunTime of queue {rule.set_by} "
                    f"({written_duration(limit.seconds)}), and can be evicted when another job waits for its room"
                )
                self._evictions.note_overrun(pod, now, message=message)
        if self._is_sweep_due(now):
            self._sweep(now)
        # A job that only a reservation keeps out waits for `CHARGES`.
        return NEW_RANK | ClusterEvent.CHARGES if found else ClusterEvent.NOTHING

    def _is_sweep_due(self, now: float) -> bool:
        return bool(self._cluster.eviction_records) and self._swept_at + WINDOW_SECONDS <= now

    def _sweep(self, now: float) -> None:
        """Forget the jobs without pods at two sweeps in a row: a controller may take minutes to recreate them."""
        cluster, at = self._cluster, self._cluster.placements
        if idle := {key for key, one in cluster.eviction_records.items() if one.spec.overrun}:
            idle.difference_update(record_key(cluster, at.pods[key]) for key in (*at.unbound, *cluster.run_limits.pods))
        for key in sorted(idle.intersection(self._idle)):
            self._evictions.forget_overrun(key, now)
        self._swept_at, self._idle = now, tuple(sorted(idle))
