"""Which running gangs have lost a member, and which of them cannot be made whole where they run."""

from collections.abc import Callable, Mapping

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
        self.blocked: set[JobKey] = set()
        """The gangs for whose lost members the last search found no place in their domain, free or of victims."""
        self.watchers: list[Callable[[JobKey], object]] = []
        """Each is called with a gang that has become `blocked`."""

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

    def set_blocked(self, key: JobKey, *, is_blocked: bool) -> None:
        """Take note of what a search for the places of a gang's lost members has found."""
        if not is_blocked:
            self.blocked.discard(key)
        elif key not in self.blocked:
            self.blocked.add(key)
            for watcher in self.watchers:
                watcher(key)
