"""The pods that reservations await, for those who have to know what these need in order to end."""

from collections.abc import Iterator, Mapping
from math import inf

from dra_scheduling.fit.backfill import ReservedNodes
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.owners.owner_kinds import application_of
from dra_scheduling.jobs.relatives import RelativesKey
from dra_scheduling.model.crds.holds import Hold, ReservationTerms
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.change_log import ChangeLog


class AwaitedPods:
    """Reads the holds of reserving jobs, and tells the job index whose relatives and applications they await."""

    def __init__(self, reserved: ReservedNodes, changes: ChangeLog) -> None:
        self._reserved, self._changes = reserved, changes
        self._jobs, self._placements = reserved.sources.jobs, reserved.sources.placements
        self._known: dict[RelativesKey, tuple[JobKey, ...]] = {}
        self._known_at: int | None = None
        self._jobs.relatives.awaited = self._needed
        self._jobs.drivers.blocking_jobs = self._blocking_jobs
        if reserved.sources.holds is not None:
            reserved.sources.holds.watchers.append(self._changed)

    def by(self, job: JobKey) -> Iterator[tuple[Pod, str]]:
        """Yield the pods that a job awaits, each with the time at which that job was created."""
        for hold in (*self._reserved.holds_of(job), self._reserved.quotas.get(job)):
            yield from self._of_hold(hold)

    def _of_hold(self, hold: Hold | None) -> Iterator[tuple[Pod, str]]:
        if hold is None or (kept := hold.reservation or hold.quota) is None:
            return
        if (since := self._created(JobKey(*hold.beneficiary))) is not None:
            yield from ((pod, since) for pod in filter(None, map(self._placements.pod_with, kept.awaited)))

    def _created(self, key: JobKey) -> str | None:
        lone = self._placements.pods.get(ObjectKey(key.namespace, key.name))
        holder = self._jobs.get(key) or (self._jobs.job_of(lone) if lone else None)
        return holder.created if holder else None

    def _blocking_jobs(self, pod: Pod, driver: Pod) -> tuple[JobKey, ...]:
        """Return the reserving jobs that are older than an executor's application, unless any job awaits that."""
        application = application_of(driver.metadata)
        if application is None or application != application_of(pod.metadata) or application in self._needed():
            return ()
        # A gang outlives its pods, which are replaced. Any other group may be shared by a stream of applications.
        job = self._jobs.job_of(driver)
        since = job.created if job.is_gang else driver.metadata.creation_timestamp
        holders = sorted(JobKey(*key) for key in self._reserved.terms)
        return tuple(key for key in holders if (self._created(key) or since) < since)

    def _needed_by(self, pod: Pod, since: str, terms: ReservationTerms | None = None) -> Iterator[RelativesKey]:
        if pod.is_finished or pod.metadata.is_deleting:
            return
        if application := application_of(pod.metadata):
            yield application
        # A gang says itself what it needs. Borrowers leave in any case, and new ones keep coming.
        if not (self._jobs.job_of(pod).is_gang or (terms and self._reserved.is_borrower(pod, terms))):
            yield from self._jobs.relatives.needed_by(pod, since)

    def _needed(self) -> Mapping[RelativesKey, tuple[JobKey, ...]]:
        if self._known_at != self._changes.end:
            self._known, self._known_at = {}, self._changes.end
            terms = self._reserved.terms
            by_age = tuple(sorted((JobKey(*key) for key in terms), key=lambda key: (self._created(key) or "", key)))
            for place, key in enumerate(by_age):
                for pod, since in self.by(key):
                    for shared in self._needed_by(pod, since, terms[key]):
                        self._known.setdefault(shared, by_age[:place])
        return self._known

    def _changed(self, before: Hold | None, now: Hold | None) -> None:
        self._known_at, indexes = None, (self._jobs.relatives.pending, self._jobs.drivers.executors)
        if any(indexes) and self._reserved.now < inf and not self._changes.journal.is_open:
            old, new = (
                {shared for one in self._of_hold(hold) for shared in self._needed_by(*one)} for hold in (before, now)
            )
            keys = sorted(key for shared in new - old for index in indexes for key in index.get(shared, ()))
            if pods := [pod for pod in map(self._placements.pods.get, keys) if pod and not pod.spec.node_name]:
                self._jobs.relatives.on_needed(pods, self._reserved.now)
