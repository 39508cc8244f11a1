"""Weighs what a job gains by a move against the work that the moved pods lose.

The job is taken to start an hour earlier, plus the time of its `IdleWaits` since those pods started: GPUs that have
idled for so long will probably idle as long again. It gains no more than it runs, or than the pods have left.

Waiting would make any job movable again and again, and a long one might never end. So it does not count against a job
that a move has set back lately.
"""

from collections.abc import Sequence
from math import floor, inf

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import RESTART_SECONDS
from dra_scheduling.devices.pool_shares import ONE
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.run_times import last_end
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.idle_waits import UNSEEN_SECONDS
from dra_scheduling.victims.eviction_backoff import is_set_back, set_back_until
from dra_scheduling.victims.eviction_units import Cost
from dra_scheduling.victims.lost_work import ON_TIME, STOP_WORK
from dra_scheduling.victims.occupants import Occupant, Occupants

GAINED_SECONDS = 3_600.0
"""How much earlier a job that has not waited is taken to start by a move."""
FEW_MOVES = 8


def limiting_run_time(cluster: Cluster, pods: Sequence[Pod]) -> float:
    """Return for how long pending pods run; infinity if that limits no gain before their next search."""
    now = cluster.clock.now
    if (end := last_end(cluster.jobs, pods, now)) is None:
        return inf
    waited = cluster.idle_waits.shortest((pod.metadata.uid for pod in pods), now)
    return end.time - now if end.time - now < GAINED_SECONDS + waited + UNSEEN_SECONDS else inf


class MoveGain:
    """The gain of one job with so many devices. `retry_at` is when it will first suffice for a move that it refused."""

    def __init__(self, occupants: Occupants, pods: Sequence[Pod], weight: float, *, has_devices: bool) -> None:
        self._cluster, self._now, self._weight = occupants.cluster, occupants.now, weight
        end = last_end(self._cluster.jobs, pods, self._now)
        self._longest = inf if end is None else end.time - self._now
        uids = [pod.metadata.uid for pod in pods if not is_stand_in(pod)]
        self._grows = bool(has_devices and uids)
        self._is_counting = self._grows and not self._cluster.blocked.lacks_share(pods[0])
        self._waited = self._cluster.idle_waits.shortest(uids, self._now) if self._grows else 0.0
        self._least = weight * min(GAINED_SECONDS, self._longest)
        self._most = weight * min(GAINED_SECONDS + self._waited, self._longest)
        self._patience = (GAINED_SECONDS + self._waited) / 2
        self.retry_at, self._coming = inf, 0

    @property
    def patient_retry_at(self) -> float:
        """Like `retry_at`, but where many moves will be worth it, not before the gain has grown by half.

        In a large cluster the next of them is always seconds away, and rarely enough. The job would search without end.
        """
        return max(self.retry_at, self._now + self._patience) if self._coming > FEW_MOVES else self.retry_at

    def may_cover(self, least: Cost) -> bool:
        """Whether victims that cost at least so much may be worth moving."""
        if (lost := least.loss // ON_TIME) < self._most:
            return True
        # The loss of the pods is their devices times their ages, and a bound knows only the greatest age.
        devices = (lost - least.jobs * STOP_WORK) / (RESTART_SECONDS + max(self._now + least.age, 0.0))
        # For several pods that is too few, and the gain would seem about to suffice for ever.
        self._note(lost, devices, self._waited, inf, self._patience if least.pods > 1 else 0.0)
        return False

    def covers(self, lost: int, pods: Sequence[Occupant], left: float = inf) -> bool:
        """Whether the job gains more than these pods lose. They end in `left` seconds anyway."""
        if lost < self._least and lost < self._weight * left:
            return True
        end = last_end(self._cluster.jobs, (one.pod for one in pods), self._now) if left < inf else None
        if end and not end.is_limit:
            # A pod that outlives its estimate may run for any time.
            self.retry_at = min(self.retry_at, end.time + 1)
        if not self._grows:
            return False
        waited = min(self._waited, max(self._now - max([one.started for one in pods]), 0.0))
        if lost < self._weight * min(GAINED_SECONDS + waited, self._longest, left):
            if spared := [one.pod for one in pods if is_set_back(self._cluster, one.pod, self._now)]:
                self.retry_at = min(self.retry_at, max(set_back_until(self._cluster, pod) for pod in spared))
            return not spared
        self._note(lost, sum([one.weight for one in pods if one.works_since < inf]) / ONE, waited, left)
        return False

    def _note(self, lost: int, devices: float, waited: float, left: float, pause: float = 0.0) -> None:
        """Note when the gain overtakes a loss that grows with so many devices, if it does before either side ends."""
        if self._is_counting and devices < self._weight:
            seconds = floor((lost - self._weight * (GAINED_SECONDS + waited)) / (self._weight - devices)) + 1
            if seconds > 0 and lost + devices * seconds < self._weight * min(self._longest, left - seconds):
                self.retry_at, self._coming = min(self.retry_at, self._now + max(seconds, pause)), self._coming + 1
