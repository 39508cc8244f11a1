"""Deprecated methods of `Scheduler`, which only old programs call."""

from collections.abc import Iterable
from typing import Any

from dra_deprecated.old_members import warn
from dra_scheduling.model.pods import Pod


class OldScheduler:
    """What `Scheduler` had before `freeze`."""

    def pass_over(self: Any, pods: Iterable[Pod]) -> None:
        """Take pending pods out of the queue until they change, except those of jobs with a reservation."""
        warn("Scheduler", "pass_over", "freeze")
        for pod in pods:
            if self.cluster.jobs.job_of(pod).key not in self.cluster.reservations.terms:
                self._loop.pods.queue.withdraw(pod.metadata.uid)
