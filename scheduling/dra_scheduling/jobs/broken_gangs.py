"""Which running gangs have lost a member."""

from collections.abc import Mapping

from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.reached_minimums import ReachedMinimums, running_members
from dra_scheduling.jobs.staleness import stale_parts
from dra_scheduling.model.crds.holds import REPLACEMENT
from dra_scheduling.state.hold_book import HoldBook


class Repairs:
    """The gangs under repair. One that only grows is not: anybody could raise a minimum to jump the queue."""

    def __init__(self, jobs: JobIndex, holds: HoldBook, reached: Mapping[JobKey, ReachedMinimums]) -> None:
        self._jobs, self._holds, self._reached = jobs, holds, reached
        self.is_on = True

    def is_under_repair(self, job: Job) -> bool:
        """Whether the gang, or a subgroup that runs, is below a minimum that it had reached."""
        if not (self.is_on and job.is_gang):
            return False
        jobs, tally = self._jobs, self._jobs.tally(job)
        if not tally.bound:
            return self._holds.has_kind_for(job.key, REPLACEMENT)
        if tally.victims and not job.root.is_satisfied(tally.counts):
            # It is being evicted.
            return False
        short = (one for one in job.root.walk() if not one.is_satisfied(tally.counts))
        if not any(leaf.name in tally.bound_by_leaf for one in short for leaf in one.leaves()):
            return False
        own = jobs.get(job.key) or job
        return bool(stale_parts(jobs, own, running_members(jobs, own), self._reached.get(job.key)))
